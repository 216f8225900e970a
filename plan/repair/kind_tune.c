/* TUNE: keeps the settings that Regent has made on a member, after a restart or a change by hand. PURE.
 *
 * Happy path: PREPARE corrects one setting; DONE. Failure modes: the server refuses, or the master needs attention: the
 * plan ends at once, because every other plan is more urgent, unless commits may wait for this very change. It is
 * repeated after a pause that doubles. */
#include "fsm/words.h"
#include "lib/base/mark.h"
#include "model/words.h"
#include "plan/due/admit.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/members/fence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/kind.h"
#include "plan/rules/overrun.h"
#include "plan/rules/stopped.h"

enum {
    GIVE_UP_MS = 5000,
    RETRY_MS = 30000, /* The group remembers a limited number of plans, failovers among them. */
    AGAIN_MS = 500,   /* Likewise, where a tool keeps changing a setting back. */
    HELD_UP_MS = 100, /* Of an applier that has a backlog, and commits nothing. */
    GRACE_MS = 10000, /* For an operator who has just switched semi-sync off, to pause the cluster. */
};

static const char net_timeout[] = "long-net-timeout", semi_sync[] = "semi-sync-changed", channel[] = "channel-changed";
static const char guards[] = "procedures-missing", admins[] = "super-read-only-off", old_channel[] = "old-channel";
static const char fence[] = FENCE_LOST_VERDICT;

static const char *find_source_problem(const struct work *w)
{
    return proof_master_problem(facts_of(w, w->cluster->master), work_reign(w)->k);
}

/* Ackers that are attached beyond k, and may be. */
static uint8_t count_spares(const struct work *w)
{
    unsigned k = work_reign(w)->k, attached_n = fsm_set_count(ackers_attached(w));
    return ackers_are_several(w) && attached_n > k ? (uint8_t)(attached_n - k) : 0;
}

/* Only while the acker is attached: an operator may have released commits that waited for a lost one. And only after
 * the proof was withdrawn, or the commits that did not wait would never show (A7). */
static bool lacks_semi_sync(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    const struct view_facts *f = facts_of(w, w->cluster->master);
    uint8_t backup = w->cluster->backup;
    if (reign->lossless || find_source_problem(w) == NULL) return false;
    if (!fsm_set_has(fsm_reign_awaited(w->cluster, reign), backup)) return false;
    if (f->source_clients != (unsigned)reign->k + count_spares(w)) return false;
    int64_t unproven_ms = work_event_ms(w, "reign.unproven");
    work_look_again(w);
    if (!repair_is_attached(w, backup) || fsm_set_count(ackers_attached(w)) < reign->k) return false;
    if (fsm_durability_now(w->cluster) != DURABILITY_LOSSLESS && !repair_is_current(w, backup)) return false;
    /* A master that starts writable loses semi-sync by a restart, not by an operator's decision. */
    return unproven_ms < 0 || unproven_ms >= GRACE_MS || fsm_awaits_confirmation(w->cluster);
}

/* Its receiver is restarted for the change, so it must run, and with the flag that it would get again. */
static const char *find_channel_problem(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (f->channels_n != 1 || f->outside_n > 0 || f->channels[0].io != VIEW_IO_YES) return NULL;
    if (!repair_has_no_lag(f) || f->replica_enabled != f->replica_on) return NULL;
    return admit_first(w, ADMIT_OF_CHANNEL, server, w->cluster->master);
}

/* Regent lifts super_read_only for a moment to store a token, and so may an operator: one probe proves nothing. */
static bool lets_admins_write(const struct work *w, uint8_t server)
{
    const struct view *view = w->in->view;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (view->managers[m].heard && o->outcome == VIEW_OK && !o->facts.mysql.admins_write) return false;
    }
    const struct view_observation *own = evidence_self(view, server);
    if (!own->facts.mysql.admins_write) return false;
    /* The setting waits for the applier's statement, and a long pause follows a plan that fails. Once the replica
     * follows the master, no other plan would set it meanwhile. */
    return repair_receiver(w, server) == NULL || own->facts.held_up_ms - own->age_ms < HELD_UP_MS;
}

/* One that runs is an operator's, and is reported. */
static bool has_stopped_old_channel(const struct work *w)
{
    const struct view_channel *ch = &facts_of(w, w->cluster->master)->channels[0];
    if (!repair_has_old_channel(w) || ch->io != VIEW_IO_NO || ch->applier) return false;
    MARK(tune_drops_old_channel);
    return true;
}

/* MySQL: a procedure reads its reign rows. Without them all that later masters wrote looks like a tail, and no plan
 * repoints it, which would install the procedure. */
static bool may_only_seem_past(const struct work *w, uint8_t server)
{
    if (!facts_of(w, server)->mysql.lacks_guards || stopped_by_hand(w, server)) return false;
    if (overrun_find(w, server) == NULL) return false;
    MARK(tune_shows_reign_rows);
    return true;
}

/* The verdict of the plan that 'server' needs; NULL: none. */
static const char *find_cause(struct work *w, uint8_t server)
{
    if (!work_may_touch(w, server)) return NULL;
    if (repair_lacks_fence_elsewhere(w, server) && work_is_read_since(w, server)) return fence;
    if (!work_reads(w, server)) return NULL;
    if (may_only_seem_past(w, server)) return guards;
    /* A verb would replace the token, which shows whether a plan stopped this replica. */
    if (stopped_by_hand(w, server) || stopped_awaits_repointing(w, server)) return NULL;
    if (facts_of(w, server)->mysql.lacks_guards) return guards;
    bool is_replica = server != w->cluster->master && facts_of(w, server)->channels_n > 0;
    if ((is_replica || fsm_site_stays_closed(w->cluster)) && lets_admins_write(w, server)) return admins;
    if (view_is_to_tune(facts_of(w, server))) return net_timeout;
    if (server != w->cluster->master) return find_channel_problem(w, server) != NULL ? channel : NULL;
    if (lacks_semi_sync(w)) return semi_sync;
    return has_stopped_old_channel(w) ? old_channel : NULL;
}

static void add_evidence(const struct work *w, uint8_t server, const char *cause, struct text *t)
{
    const struct view_facts *f = facts_of(w, server);
    if (cause == guards || cause == admins) {
        text_addf(t, "%s: %s\n", work_name(w, server),
                  cause == guards ? "a stored procedure of the schema regent is missing, and is installed again"
                                  : "super_read_only is off and is set, so that no account writes on a replica");
        return;
    }
    if (cause == fence) {
        MARK(tune_restores_fence);
        text_addf(t, "%s: the table regent.fence is missing, and is created again\n", work_name(w, server));
        return;
    }
    if (cause == old_channel) {
        text_addf(t, "%s: the stopped channel from before its promotion is dropped\n", work_name(w, server));
        return;
    }
    if (cause == net_timeout) {
        text_addf(t, "%s: %s is %u and is set to %d, so that an IO thread leaves a silent master soon\n",
                  work_name(w, server), words_for(f, WORD_NET_TIMEOUT), f->net_timeout_s, VIEW_NET_TIMEOUT_S);
        return;
    }
    text_addf(t, "%s: %s; Regent does that now\n", work_name(w, server),
              cause == semi_sync ? find_source_problem(w) : find_channel_problem(w, server));
}

/* Waiting commits may need this replica as their acker, and it cannot follow without its procedures. */
static bool may_hold_up_commits(const struct work *w, uint8_t server, const char *cause)
{
    if (!text_equal(cause, guards) || server == w->cluster->master) return false;
    if (facts_of(w, server)->channels[0].io == VIEW_IO_YES) return false;
    return !degrade_is_due(w) && !attach_is_urgent(w); /* Those release the commits without it. */
}

static bool begin(struct work *w)
{
    bool is_blocked = w->update->diagnosis.row == DIAGNOSIS_BLOCKED;
    if (w->update->diagnosis.row != DIAGNOSIS_OK && !is_blocked) return false;
    if (w->in->state->version < 2 || !follow_has_master(w)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const char *cause = find_cause(w, i);
        if (cause == NULL || !work_is_read_since(w, i)) continue;
        if (is_blocked && !(may_only_seem_past(w, i) && may_hold_up_commits(w, i, cause))) continue;
        if (repair_pauses(w, PLAN_TUNE, i, RETRY_MS, true) || repair_pauses(w, PLAN_TUNE, i, AGAIN_MS, false)) continue;
        if (is_blocked) MARK(tune_for_waiting_commits);
        struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_TUNE, i, FSM_SERVER_NONE, cause);
        struct text evidence = TEXT_ON(b->evidence);
        add_evidence(w, i, cause, &evidence);
        WORK_WHY(w, "a setting of %s is corrected (%s)", work_name(w, i), words_cause(cause));
        return true;
    }
    return false;
}

static void step(struct work *w)
{
    uint8_t from = w->plan->from;
    bool is_channel = text_equal(w->plan->verdict, channel);
    enum verb_kind kind = text_equal(w->plan->verdict, semi_sync) ? VERB_PROTECT : VERB_TUNE;
    if (text_equal(w->plan->verdict, old_channel)) kind = VERB_CLEAR;
    if (text_equal(w->plan->verdict, fence)) kind = VERB_ENROL;
    if (work_is_done(w, from, kind)) {
        (void)work_advance(w, STEP_DONE);
        return;
    }
    bool is_acker = ackers_are_several(w) && fsm_set_has(work_reign(w)->ackers, from);
    bool is_awaited = is_channel && (from == w->cluster->backup || is_acker); /* Commits wait for this very change. */
    is_awaited = is_awaited || may_hold_up_commits(w, from, w->plan->verdict);
    bool is_urgent = w->update->diagnosis.acts || (w->update->diagnosis.row == DIAGNOSIS_BLOCKED && !is_awaited);
    if (is_urgent || work_step_ms(w) >= GIVE_UP_MS) {
        WORK_FAIL(w, not_tuned, work_name(w, from), is_urgent ? "a problem of the master is handled first"
                                                              : repair_error(w, from, kind));
        return;
    }
    WORK_WHY(w, "correcting a setting of %s", work_name(w, from));
    struct verb *v = repair_may_act(w) ? work_ask(w, from, kind) : NULL;
    if (v == NULL) return;
    v->k = work_reign(w)->k;
    v->spares_n = count_spares(w);
    v->is_to_adjust = is_channel;
    if (is_channel) work_target(v, facts_of(w, w->cluster->master)->binlog);
}

const struct plan_kind plan_kind_tune = {.begin = begin, .step = step, .servers = plan_kind_from};
