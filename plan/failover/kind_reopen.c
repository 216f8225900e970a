/* REOPEN: a restarted master is opened again in its epoch. plan/due/restarted.c decides when. PURE. A4, A5, S1.
 *
 * Happy path: REVOKE stops the acker's receiver, and finds no follower ahead of the master; PROMOTE gives the master
 * its semi-sync settings; ESTABLISH attaches the acker, which acknowledges a reign row; OPEN. The other replicas
 * connect again by themselves, or by a plan FOLLOW.
 * For the head of a site that has become primary, REVOKE only empties and drops the link from the other site.
 * Failure modes: a follower is ahead, the master is lost again, the acker does not attach: the plan fails, and a
 * failover or the next attempt follows. An operator opens the master first: the plan ends. */
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "plan/due/received.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/restarted.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/events.h"
#include "plan/rules/head.h"
#include "plan/rules/kind.h"
#include "plan/rules/proof.h"

enum {
    STEP_MS = 6000,  /* Of a step, beside the time for its probes. */
    SALVAGE_MS = 3000, /* For a restarted acker to execute its relay log. */
    ACKER_LOST_MS = 1000,
    AHEAD_MS = 1000, /* A follower may only seem ahead: read_only does not stop every account from writing. */
};

/* True for an acker that is lost, and that the next plan can do without. */
static bool is_to_replace(const struct work *w, uint8_t server)
{
    if (!fsm_set_has(fsm_plan_ackers(w->plan), server) || !work_is_lost(w, server, ACKER_LOST_MS)) return false;
    if (ackers_are_too_few(w, w->plan->to, FSM_BIT(server))) return false;
    MARK(reopen_loses_acker);
    return true;
}

static void wait_for(struct work *w, uint8_t server, const char *what)
{
    enum diagnosis_row row = w->update->diagnosis.row;
    bool is_lost = row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT || work_has_met_restart(w, w->plan->to);
    WORK_WHY(w, "%s: waiting for %s (%s)", work_doing(w), work_name(w, server), what);
    bool has_time = work_step_ms(w) < STEP_MS + evidence_fresh_ms(w->cluster) || head_needs_time(w);
    if (!is_lost && has_time && !is_to_replace(w, server)) return;
    if (is_lost) WORK_FAIL(w, lost_again, work_name(w, w->plan->to));
    else WORK_FAIL(w, not_reopened, work_name(w, w->plan->to), work_name(w, server), what);
}

/* True when the verb is done; else waits for it, or ends the plan. */
static bool await(struct work *w, uint8_t server, enum verb_kind kind)
{
    if (work_is_done(w, server, kind)) return true;
    wait_for(w, server, work_error(w, server, kind));
    return false;
}

static bool end_if_open(struct work *w)
{
    if (!work_is_read_after(w, w->plan->to, work_step_ms(w)) || facts_of(w, w->plan->to)->read_only) return false;
    WORK_FAIL(w, opened_by_hand, work_name(w, w->plan->to));
    return true;
}

/* The evidence of the proposal may be old, so nothing is stopped before all were read again (S6). */
static bool are_all_read(struct work *w)
{
    fsm_set servers = restarted_followers(w) | FSM_BIT(w->plan->to);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(servers, i) || work_is_read_after(w, i, work_step_ms(w))) continue;
        wait_for(w, i, "no answer to a probe");
        return false;
    }
    return true;
}

static void fail_behind(struct work *w, fsm_set ahead)
{
    WORK_WHY(w, "a replica seems ahead of %s: reading both again", work_name(w, w->plan->to));
    if (work_step_ms(w) < AHEAD_MS) return;
    struct text reason = work_fail(w);
    WORK_SAY(w, &reason, lost_transactions, work_name(w, w->plan->to));
    work_names(&reason, w->cluster, ahead);
}

/* A durable master has all that the relay log of a restarted acker holds, so its clients wait neither for a long one
 * nor for a damaged one (A10). On MariaDB only executing it would show a master whose disk has lost commits. */
static bool does_without_relay_log(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!work_is_read_after(w, server, work_step_ms(w)) || !facts_of(w, w->plan->to)->durable) return false;
    if (f->channels_n != 1 || f->channels[0].io != VIEW_IO_NO || f->channels[0].sql_errno != 0) return false;
    if (received_before_restart(w, server)) return true;
    if (work_outcome(w, server, VERB_SALVAGE) == NULL || work_step_ms(w) < SALVAGE_MS) return false;
    /* Each attempt clears the error for a moment, but its reading shows what the relay log has. */
    if (!restarted_lacks(w, server, w->in->view->readings[server].received)) return true;
    MARK(reopen_keeps_relay_log);
    return false;
}

/* MariaDB without workers: while one link's applier waits for an acknowledgement, another one with the same transaction
 * waits behind it, and holds up SHOW ALL SLAVES STATUS. Without its acker such a master could never be read again. */
static bool must_stay_attached(const struct work *w, uint8_t server)
{
    const struct view_facts *master = facts_of(w, w->plan->to);
    unsigned appliers_n = 0;
    for (unsigned c = 0; c < master->outside_n; c++) appliers_n += master->channels[master->channels_n + c].applier;
    if (!master->ring.has_no_workers || appliers_n < 2) return false;
    return master->source_enabled && repair_is_attached(w, server);
}

/* Stops the receivers of the plan's ackers. False while it waits for one. */
static bool stop_ackers(struct work *w, const struct view_reading *stopped[FSM_SERVERS_MAX])
{
    uint8_t late = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(fsm_plan_ackers(w->plan), i) || does_without_relay_log(w, i)) continue;
        if (must_stay_attached(w, i)) continue; /* restarted_ahead() compares its last reading. */
        stopped[i] = received_ask(w, i);
        if (stopped[i] == NULL) late = i;
    }
    if (late != FSM_SERVER_NONE) wait_for(w, late, received_error(w, late));
    return late == FSM_SERVER_NONE;
}

static void compare(struct work *w)
{
    const struct view_reading *stopped[FSM_SERVERS_MAX] = {0};
    uint8_t master = w->plan->to;
    if (end_if_open(w) || !are_all_read(w) || !stop_ackers(w, stopped)) return;
    fsm_set ahead = restarted_ahead(w);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (stopped[i] != NULL && restarted_lacks(w, i, stopped[i]->received)) ahead |= FSM_BIT(i);
    }
    if (ahead != 0 && !MUTANT(reopen_behind)) {
        fail_behind(w, ahead);
        return;
    }
    struct fsm_cmd_plan_step *next = work_advance(w, STEP_PROMOTE);
    struct text evidence = TEXT_ON(next->evidence);
    text_addf(&evidence, "%s: read-only, at %s\n", work_name(w, master), facts_of(w, master)->binlog);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(fsm_plan_ackers(w->plan), i)) continue;
        if (stopped[i] == NULL) {
            next->started_s[i] = facts_of(w, i)->started_s;
            text_addf(&evidence, "%s: %s\n", work_name(w, i),
                      must_stay_attached(w, i) ? "stays attached" : "restarted; it fetches its relay log again");
            continue;
        }
        next->started_s[i] = stopped[i]->started_s;
        text_addf(&evidence, "%s: received %s\n", work_name(w, i), stopped[i]->received);
    }
}

/* G1: its position no longer moves, and is judged once more. */
static void leave_former_primary(struct work *w)
{
    uint8_t head = w->plan->to;
    if (head_salvages_link(w)) {
        wait_for(w, head, HEAD_SALVAGING);
        return;
    }
    struct verb *v = work_ask(w, head, VERB_UNLINK);
    if (v != NULL) {
        v->ends_locks = true; /* No site takes writes, so a backup gives way as it does in a failover. */
        v->started_s = work_reign(w)->started_s[head]; /* G4: after a restart, a MariaDB link looks drained. */
    }
    if (!await(w, head, VERB_UNLINK)) return;
    const struct view_reading *r = work_reading(w, head, VERB_UNLINK);
    if (!head_has_due(w, r->executed)) {
        WORK_FAIL(w, lacks_due, work_name(w, head));
        return;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(fsm_plan_ackers(w->plan), i)) continue;
        if (position_contains(w->cluster->flavour, r->executed, choose_received(w, i))) continue;
        fail_behind(w, FSM_BIT(i)); /* A6: it has followed an earlier head further. */
        return;
    }
    struct fsm_cmd_plan_step *next = work_advance(w, STEP_PROMOTE);
    (void)TEXT_COPY(next->target, r->executed);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) next->started_s[i] = facts_of(w, i)->started_s;
    TEXT_FORMAT(next->evidence, "%s: read-only, at %s\n", work_name(w, head), r->executed);
}

/* One attempt, since clients wait. True while it lasts. */
static bool drops_old_channel(struct work *w)
{
    const struct verb_outcome *cleared = work_outcome(w, w->plan->to, VERB_CLEAR);
    if (cleared != NULL) return cleared->state == VERB_STATE_RUNNING;
    if (work_outcome(w, w->plan->to, VERB_PROMOTE) != NULL || !repair_has_old_channel(w)) return false;
    MARK(reopen_drops_old_channel);
    (void)work_ask(w, w->plan->to, VERB_CLEAR);
    return true;
}

static void promote(struct work *w)
{
    if (end_if_open(w)) return;
    if (drops_old_channel(w)) {
        work_wait_for(w, w->plan->to, VERB_CLEAR);
        return;
    }
    uint8_t master = w->plan->to;
    struct verb *v = work_ask(w, master, VERB_PROMOTE);
    if (v != NULL) v->is_async = w->plan->acker == FSM_SERVER_NONE;
    /* G3: only that incarnation was seen to have all that is due. */
    if (v != NULL && text_equal(w->plan->verdict, FSM_SITE_PRIMARY)) v->started_s = work_reign(w)->started_s[master];
    if (!await(w, master, VERB_PROMOTE)) return;
    work_advance(w, STEP_ESTABLISH)->started_s[master] = work_reading(w, master, VERB_PROMOTE)->started_s;
}

/* True when no client can write without the plan's ackers. The failover after this plan would end their locks too. */
static bool needs_these_ackers(const struct work *w)
{
    if (fsm_site_stays_closed(w->cluster) || text_equal(w->plan->verdict, FSM_STAYS_CLOSED)) return false;
    if (fsm_durability_now(w->cluster) != DURABILITY_LOSSLESS) return false;
    return work_select(w, ~(fsm_plan_ackers(w->plan) | FSM_BIT(w->plan->to)), work_reads_replica) == 0;
}

/* An attempt may end behind its STOP. If the next one only switched the flag off, an operator would seem to have
 * stopped the receiver. */
static bool is_to_keep_receiving(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (w->cluster->servers[server].stopped != fsm_thread_none) return false; /* An operator's stop holds. */
    if (f->channels[0].io != VIEW_IO_NO) return true;
    if (!work_may_touch(w, server)) return false; /* An operator's stop there is never recorded. */
    return f->token == w->plan->token;            /* Otherwise it was stopped before the first attempt. */
}

/* Only the plan's ackers may be attached (A6). Later plans attach the others again, or take them out of A. */
static bool attach_acker(struct work *w)
{
    fsm_set others = restarted_followers(w) & ~fsm_plan_ackers(w->plan);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool is_one = proof_may_acknowledge(w, facts_of(w, i), w->plan->to);
        struct verb *detach = fsm_set_has(others, i) && is_one ? work_ask(w, i, VERB_DETACH) : NULL;
        if (detach != NULL) detach->resumes = is_to_keep_receiving(w, i);
    }
    uint8_t late = w->plan->acker;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(fsm_plan_ackers(w->plan), i) || work_is_done(w, i, VERB_FOLLOW)) continue;
        struct verb *v = work_ask_follow(w, i, w->plan->to, true);
        received_allow_refetch(w, v);
        if (v != NULL) v->ends_locks = needs_these_ackers(w);
        late = i;
    }
    return await(w, late, VERB_FOLLOW);
}

static void establish(struct work *w)
{
    uint8_t acker = w->plan->acker, master = w->plan->to;
    if (acker != FSM_SERVER_NONE && !attach_acker(w)) return;
    if (!await(w, master, failover_ask_reign_row(w))) return;
    const struct view_reading *row = work_reading(w, master, failover_proving_verb(w));
    bool stays_closed = text_equal(w->plan->verdict, FSM_STAYS_CLOSED);
    struct fsm_cmd_plan_step *next = work_advance(w, stays_closed ? STEP_DONE : STEP_OPEN);
    (void)TEXT_COPY(next->target, row->executed);
    next->no_tx = row->no_tx;
    if (fsm_site_stays_closed(w->cluster)) next->started_s[master] = row->started_s;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(fsm_plan_ackers(w->plan), i)) next->started_s[i] = work_reading(w, i, VERB_FOLLOW)->started_s;
    }
}

/* True when CLOSE has made this master read-only since it was last opened. */
static bool was_closed_for_binlog(const struct work *w)
{
    bool is_closed = false;
    uint64_t newest = 0;
    FOR_EACH_PLAN(w, p) {
        bool is_close = p->kind == PLAN_CLOSE && p->from == w->plan->to && text_equal(p->verdict, FSM_BINLOG_FAILED);
        bool has_opened = (p->kind == PLAN_REOPEN || fsm_plan_is_promotion(p)) && p->state == PLAN_STATE_FINISHED;
        if (p->token < newest || (!is_close && !has_opened)) continue;
        newest = p->token;
        is_closed = is_close;
    }
    return is_closed;
}

/* They are parked on a new primary site, after a restore, after a discard, and after a failure of the binary log. */
static bool starts_events(const struct work *w)
{
    const struct fsm_plan *discard = work_newest_ended(w, PLAN_DISCARD);
    if (fsm_is_opening(w->cluster) || was_closed_for_binlog(w)) return true;
    return w->cluster->ring.absence == ABSENCE_OPENING && discard != NULL && discard->epoch == w->cluster->epoch;
}

static void open_master(struct work *w)
{
    uint8_t master = w->plan->to;
    const struct verb_outcome *cleared = work_outcome(w, master, VERB_CLEAR);
    if (cleared == NULL) failover_ask_open(w);
    if (cleared == NULL && !await(w, master, VERB_OPEN)) return;
    /* The scheduled events get one attempt: status reports those that stay parked. */
    if (starts_events(w) && (cleared == NULL || cleared->state == VERB_STATE_RUNNING)) {
        struct verb *v = work_ask(w, master, VERB_CLEAR);
        events_hand_over(w, v);
        /* If that attempt ended between a STOP and its START, the channel would look stopped by hand. */
        if (v != NULL) v->spares_outside = true;
        return;
    }
    const struct view_reading *last = work_reading(w, master, cleared != NULL ? VERB_CLEAR : VERB_OPEN);
    /* It may have been restarted before CLEAR, and must not look closed by hand then. */
    uint64_t opened_s = w->plan->to_started_s != 0 ? w->plan->to_started_s : last->started_s;
    work_advance(w, STEP_DONE)->started_s[master] = opened_s;
}

static void step(struct work *w)
{
    if (w->plan->step == STEP_REVOKE && text_equal(w->plan->verdict, FSM_SITE_PRIMARY)) leave_former_primary(w);
    else if (w->plan->step == STEP_REVOKE) compare(w);
    else if (w->plan->step == STEP_PROMOTE) promote(w);
    else if (w->plan->step == STEP_ESTABLISH) establish(w);
    else open_master(w);
}

const struct plan_kind plan_kind_reopen = {.step = step, .servers = plan_kind_servers};
