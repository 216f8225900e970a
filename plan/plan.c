/* One update of one cluster: continue the running plan, or begin one, or say why not. PURE.
 *
 * Failure modes: the round's clock is in doubt (diagnose only); a server holds a greater token than ours (we are the
 * deposed leader: nothing more is asked); a plan failed lately (back off). */
#include "plan/rules/work.h"

#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "plan/broken.h"
#include "plan/doubt.h"
#include "plan/due/brake.h"
#include "plan/due/fork.h"
#include "plan/due/neutralise.h"
#include "plan/due/returning.h"
#include "plan/errant.h"
#include "plan/jobs.h"
#include "plan/maintenance.h"
#include "plan/members/fence.h"
#include "plan/ndb/ndb.h"
#include "plan/promoted.h"
#include "plan/restarted.h"
#include "plan/restore.h"
#include "plan/rules/ahead.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/kind.h"
#include "plan/rules/overrun.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"
#include "plan/rules/skipped.h"
#include "plan/rules/stopped.h"
#include "plan/servers.h"
#include "plan/sick.h"
#include "plan/site/move.h"
#include "plan/switchover/switchover.h"

/* A server that holds a greater token than the plan's: a newer leader acts. */
static uint8_t stale_server(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct verb_outcome *o = &w->in->outcomes[i];
        if (o->kind != VERB_none && o->token == w->plan->token && o->stale) return i;
    }
    return FSM_SERVER_NONE;
}

static bool is_reported(const struct work *w, const char *text)
{
    const struct fsm_state *state = w->in->state;
    for (uint64_t n = state->events_n, first = fsm_events_first(state); n > first; n--) {
        const struct fsm_event *e = fsm_event_at(state, n - 1);
        if (text_equal(e->kind, "session.ended") && text_equal(e->text, text)) return true;
    }
    return false;
}

/* Records the sessions that a verb ended because of their locks, each as an event. True when it proposed one. */
static bool report_ended(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct verb_outcome *o = &w->in->outcomes[i];
        char buffer[FSM_TEXT_SIZE];
        struct text text = TEXT_ON(buffer);
        if (o->kind == VERB_none || o->token != w->plan->token || o->ended[0] == '\0') continue;
        WORK_SAY(w, &text, ended, work_name(w, i));
        text_add(&text, o->ended);
        if (is_reported(w, buffer)) continue;
        struct fsm_cmd_event *e = &work_propose(w, CMD_EVENT)->u.event;
        (void)TEXT_COPY(e->cluster, w->cluster->name);
        (void)TEXT_COPY(e->kind, "session.ended");
        (void)TEXT_COPY(e->text, buffer);
        WORK_WHY(w, "%s", PHRASE_SHOWN(buffer));
        return true;
    }
    return false;
}

static void carry_on(struct work *w)
{
    uint8_t stale = stale_server(w);
    if (stale != FSM_SERVER_NONE && work_step_ms(w) >= WORK_GIVE_UP_MS) {
        MARK(stale_given_up);
        /* We still commit, so no newer leader of this group wrote it. */
        WORK_FAIL(w, greater_token, work_name(w, stale));
        return;
    }
    if (stale != FSM_SERVER_NONE) {
        MARK(stale_waits);
        WORK_WHY(w, "%s has seen a newer plan than %llu: this leader is deposed and stops acting",
                 work_name(w, stale), (unsigned long long)w->plan->token);
        return;
    }
    if (report_ended(w) || (!traits_of(w->cluster)->has_sql_nodes && promoted_holds(w))) return;
    const struct plan_kind *kind = plan_kind_find(w->plan->kind);
    if (kind != NULL) {
        kind->step(w);
        return;
    }
    WORK_WHY(w, "this version does not know the kind of plan %llu", (unsigned long long)w->plan->token);
}

/* True when the basis of the proof can be checked. While the master cannot be read, only the incarnations of the ackers
 * count. */
static bool is_master_read(enum diagnosis_row row)
{
    return row == DIAGNOSIS_OK || row == DIAGNOSIS_BLOCKED || row == DIAGNOSIS_UNUSABLE || row == DIAGNOSIS_CLOSED ||
           row == DIAGNOSIS_PAUSED;
}

/* A pause hides the verdict. Closing it has moved the counter of its unacknowledged commits, but answered none. */
static bool is_closed_by_failover(const struct work *w)
{
    if (!w->cluster->paused || !fsm_has_unfinished_move(w->cluster)) return false;
    const struct view_observation *o = evidence_asked_last(w->cluster, w->in->view, w->cluster->master);
    if (o == NULL || !o->facts.read_only) return false;
    MARK(proof_outlasts_pause);
    return true;
}

static bool is_master_open(enum diagnosis_row row)
{
    return row == DIAGNOSIS_OK || row == DIAGNOSIS_BLOCKED;
}

static void begin_enrolment(struct work *w)
{
    struct text why = TEXT_ON(w->update->why);
    if (fsm_is_restoring(w->cluster) && restore_waits(w->in, &why)) work_look_again(w);
    else if (jobs_find_site_copies(w->in) != 0) WORK_WHY(w, "not registered: its servers get their copies first");
    else if (!work_backs_off(w, PLAN_ENROL)) enrol_begin(w);
}

static void begin(struct work *w)
{
    const struct diagnosis *d = &w->update->diagnosis;
    if (!w->cluster->paused && (ring_lose(w) || ring_return(w))) return;
    if (restarted_open_site(w)) return;
    if (w->cluster->epoch != 0 && filter_set_aside(w)) return;
    if (is_master_open(d->row) && (doubt_set_aside(w) || overrun_keep_out(w))) return;
    if (is_master_open(d->row) && (ahead_set_aside(w) || errant_set_aside(w) || errant_release(w))) return;
    if (is_master_open(d->row) && (skipped_set_aside(w) || returning_set_aside_candidate(w))) return;
    if (is_master_open(d->row) && fence_set_aside(w)) return;
    if (is_master_read(d->row) && !is_closed_by_failover(w) && proof_withdraw(w)) return;
    if (switchover_begin_back(w) || restarted_begin(w)) return;
    if (d->acts && !w->cluster->paused && neutralise_precedes_failover(w)) {
        w->update->about_why.brief = "errant transactions have to be read first";
        return;
    }
    if (w->cluster->paused) {
        brake_name(w, fsm_brake_find(w->cluster));
    } else if (w->cluster->epoch == 0) {
        begin_enrolment(w);
    } else if (d->acts && fsm_awaits_confirmation(w->cluster) && choose_unfinished_successor(w) == FSM_SERVER_NONE) {
        brake_name(w, BRAKE_UNCONFIRMED);
    } else if (d->acts || choose_unfinished_successor(w) != FSM_SERVER_NONE) {
        if (!work_backs_off(w, PLAN_FAILOVER)) failover_begin(w);
        if (d->acts && !w->update->propose) neutralise_retry(w);
    } else if (!failover_begin_early(w) && !plan_kind_begin(w)) {
        WORK_WHY(w, "no action");
        sick_say_next(w);
    }
    if (d->acts && !w->cluster->paused && !w->update->propose) close_begin_replaced(w);
    if (d->acts && !w->cluster->paused && !w->update->propose) fence_begin_for_failover(w);
    if (d->acts && !w->cluster->paused && !w->update->propose) rejoin_begin_for_failover(w);
    if (d->acts && !w->cluster->paused && !w->update->propose) link_begin_after_fetch(w);
}

/* True while the check of a forked site holds the other plans back. */
static bool begin_fork_check(struct work *w)
{
    if (!fork_begin(w)) return false;
    if (!w->update->propose) (void)close_begin(w);
    return true;
}

static void begin_ndb(struct work *w)
{
    if (w->cluster->paused) {
        brake_name(w, fsm_brake_find(w->cluster));
    } else if (!ring_lose(w) && !route_begin(w) && !enlist_begin(w) && !ndb_return(w) && !enlist_begin_pulse(w)) {
        WORK_WHY(w, "its SQL nodes and channels are watched");
    }
    if (!w->update->propose && !servers_drop(w)) maintenance_step(w);
}

/* Not all of it: it is large, and work_propose() and work_ask() clear what they hand out. */
static void clear(struct plan_update *update)
{
    update->propose = false;
    update->command.kind = CMD_NONE;
    update->verbs_n = 0;
    update->rejecting = 0;
    update->wake_ms = 0;
    update->why[0] = '\0';
    update->about_why = (struct plan_why){0};
    update->diagnosis = (struct diagnosis){.row = DIAGNOSIS_NOT_ENROLLED};
}

void plan_step(const struct plan_input *input, struct plan_update *update)
{
    MUST(input->cluster < FSM_CLUSTERS_MAX);
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    struct work w = {.in = input, .cluster = cluster, .update = update};
    clear(update);
    if (!cluster->used) {
        WORK_WHY(&w, "no such cluster");
        return;
    }
    if (cluster->watch_only) {
        WORK_WHY(&w, "no action: the cluster is only watched");
        return;
    }
    w.plan = fsm_plan_running(input->state, input->cluster);
    diagnose_verdict(cluster, input->view, &update->diagnosis);
    if (input->state->version < 2 && is_master_read(update->diagnosis.row)) update->diagnosis.acts = false;
    if (w.plan != NULL) update->diagnosis.suspicious = true; /* Its steps wait for the next probes. */
    if (move_awaits_probes(&w)) update->diagnosis.suspicious = true;
    if (update->diagnosis.suspicious) update->wake_ms = WORK_WAKE_MS;

    if (!input->may_act) {
        MARK(clock_in_doubt);
        WORK_WHY(&w, "the clock has jumped or stalled: this manager observes and does not act");
    } else if (fork_move_back(&w)) {
        return;
    } else if (w.plan != NULL) {
        carry_on(&w);
    } else if (traits_of(cluster)->has_sql_nodes) {
        begin_ndb(&w);
    } else if (!move_close_returned(&w) && !doubt_note_relaxed(&w) && !doubt_note_readers(&w) &&
               !begin_fork_check(&w)) {
        if (!promoted_holds(&w)) begin(&w);
        restarted_begin_anyway(&w);
        if (!update->propose) link_begin_awaited_cut(&w);
        if (!update->propose) fork_begin_latecomer(&w);
        if (!update->propose) stopped_step(&w);
        if (!update->propose && !brake_report(&w)) maintenance_step(&w);
        /* Last, and not while the master may fail: no decision waits for it. */
        if (!update->propose && !update->diagnosis.suspicious && !doubt_note_start(&w)) (void)doubt_note_error(&w);
    }
    if (update->command.kind == CMD_PLAN_BEGIN) update->command.u.plan_begin.removals = cluster->removals;
}

void plan_step_broken(const struct plan_input *input, const char *rule, struct plan_update *update)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    struct work w = {.in = input, .cluster = cluster, .update = update};
    struct text why = TEXT_ON(update->why);
    clear(update);
    broken_add_problem(rule, &why);
    w.plan = fsm_plan_running(input->state, input->cluster);
    diagnose_verdict(cluster, input->view, &update->diagnosis);
    update->diagnosis.acts = update->diagnosis.suspicious = false;
    if (!input->may_act) return;
    if (w.plan != NULL) {
        if (text_equal(w.plan->verdict, FSM_CHANNEL_REMOVED)) carry_on(&w);
    } else if (traits_of(cluster)->has_sql_nodes ? route_begin_removal(&w) : link_begin_removal(&w)) {
        update->command.u.plan_begin.removals = cluster->removals;
    }
}

/* A plan asks nothing of a server that does not answer, so there no new verb replaces the old one. */
bool plan_overtakes(const struct fsm_plan *plan, const struct verb *verb)
{
    bool replaces_master = fsm_plan_moves_master(plan) || plan->kind == PLAN_SITE_FAILOVER;
    if (verb->token == plan->token) return false;
    /* The old master would be writable beside its successor. */
    if (verb->kind == VERB_OPEN || verb->kind == VERB_THAW) return replaces_master;
    /* With semi-sync off it would answer commits that its successor never gets. */
    if (verb->kind == VERB_ATTACHED && verb->k == 0) return replaces_master;
    /* A2: when its own account is locked, it would acknowledge by the shared one. */
    if (verb->kind == VERB_FOLLOW && verb->is_acker) return plan->kind == PLAN_DETACH && plan->from == verb->server;
    return false;
}
