/* FAILOVER, step REPOINT: the other replicas follow the new master. PURE.
 *
 * Failure modes: a replica does not follow in time, because it still applies what it received or is away (it stays a
 * member, and plan/repair/kind_follow.c repoints it when possible); a replica has transactions that the new master
 * lacks (it is quarantined). */
#include "lib/base/mark.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/outside.h"
#include "plan/rules/choose.h"
#include "plan/rules/events.h"
#include "plan/rules/filter.h"
#include "plan/rules/proof.h"
#include "plan/rules/stopped.h"
#include "plan/series.h"

enum {
    REPOINT_MS = 5000,  /* For replicas to follow, */
    APPLYING_MS = 1000, /* and for replicas with a backlog to apply first: a plan FOLLOW repoints them later. */
};

static bool is_to_follow(const struct work *w, uint8_t server)
{
    bool is_attached = fsm_set_has(fsm_plan_ackers(w->plan), server) && failover_acks(w) > 0;
    if (server == w->plan->to || is_attached || server == w->plan->from) return false;
    return work_may_touch(w, server);
}

/* True when it has transactions that the new master never had: it would stop, or diverge. */
static bool is_ahead(const struct work *w, uint8_t server)
{
    const struct fsm_finding *f = &w->plan->found[server];
    return f->set && !position_contains(w->cluster->flavour, w->plan->target, f->received);
}

/* Returns the replicas that do not follow yet; '*hopeless' gets those that never will instead. */
static fsm_set find_missing(const struct work *w, fsm_set *hopeless)
{
    fsm_set missing = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_to_follow(w, i) || work_is_done(w, i, VERB_FOLLOW)) continue;
        if (is_ahead(w, i)) {
            MARK(repoint_hopeless);
            *hopeless |= FSM_BIT(i);
        } else {
            missing |= FSM_BIT(i);
        }
    }
    return missing;
}

static void add_hopeless(const struct work *w, fsm_set hopeless, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(hopeless, i)) continue;
        WORK_SAY(w, t, ahead_of_successor, work_name(w, i), work_name(w, w->plan->to));
    }
}

/* On MySQL each attempt starts the applier again, so a probe may find a broken one running. */
static bool is_broken(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct verb_outcome *o = work_outcome(w, server, VERB_FOLLOW);
    if (o != NULL && o->broken) return true;
    return f->channels_n > 0 && !f->channels[0].applier && f->channels[0].sql_errno != 0;
}

/* Replicas that stay members and follow later (plan/repair/kind_follow.c). */
static void add_later(const struct work *w, fsm_set later, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(later, i)) continue;
        if (stopped_is_spared(w, i)) {
            text_addf(t, "%s was %s, and follows %s when it is started\n", work_name(w, i), stopped_words(w, i),
                      work_name(w, w->plan->to));
            continue;
        }
        if (is_broken(w, i)) {
            /* The verb's advice is for a relay log that may be the last copy. Only status knows whether it is. */
            text_addf(t, "%s does not follow %s yet: its SQL thread has stopped with an error; see regent status\n",
                      work_name(w, i), work_name(w, w->plan->to));
            continue;
        }
        text_addf(t, "%s does not follow %s yet, and is repointed as soon as it can: %s\n", work_name(w, i),
                  work_name(w, w->plan->to),
                  failover_is_applying(w, i) ? "it still applies what it received" : work_error(w, i, VERB_FOLLOW));
    }
}

/* For how long a replaced acker is known to acknowledge no more: it follows as a plain replica; or the attempt to make
 * it one has ended, and it applies its backlog with its receiver stopped and its flag off. -1: not known. */
static int64_t off_ms(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = work_outcome(w, server, VERB_FOLLOW);
    if (o == NULL || (o->state == VERB_STATE_RUNNING && o->attempts < 2)) return -1;
    bool is_off = failover_is_applying(w, server) && !facts_of(w, server)->replica_enabled;
    return o->state == VERB_STATE_DONE || is_off ? o->age_ms : -1;
}

/* Ackers that were replaced before they attached, and cannot acknowledge any more. They leave A when the acker has
 * received all that the master had committed after that (A2). */
static fsm_set confirmed_off(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    fsm_set off = 0;
    int64_t youngest_ms = INT64_MAX;
    if (reign == NULL || w->plan->acker == FSM_SERVER_NONE) return 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(reign->ackers & ~fsm_plan_ackers(w->plan), i) || off_ms(w, i) < 0) continue;
        off |= FSM_BIT(i);
        if (off_ms(w, i) < youngest_ms) youngest_ms = off_ms(w, i);
    }
    if (off == 0) return 0;
    MARK(repoint_shrinks);
    bool is_caught_up = proof_has_caught_up(w, reign->master, fsm_plan_ackers(w->plan), youngest_ms);
    return is_caught_up ? off : 0;
}

/* True while a replaced acker is still to leave A. */
static bool is_shrinking(const struct work *w, fsm_set off)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (reign == NULL || reign->k == 0 || w->plan->acker == FSM_SERVER_NONE) return false;
    return (reign->ackers & ~off) != fsm_plan_ackers(w->plan);
}

/* By the wall clock, which may have been set back. */
static int64_t plan_age_ms(const struct work *w)
{
    int64_t age_ms = (w->in->wall.us - w->plan->started.us) / 1000;
    return age_ms > work_step_ms(w) ? age_ms : work_step_ms(w);
}

/* An earlier candidate that this plan has not closed. */
static bool may_be_open(const struct fsm_plan *plan, uint8_t server)
{
    for (const struct fsm_reign *r = plan->ended_reigns; r < plan->ended_reigns + plan->ended_reigns_n; r++) {
        if (r->master == server && r->opened) return !plan->found[server].set;
    }
    return false;
}

/* MySQL takes a replica that has a part of the old master's tail, and so does MariaDB with gtid_ignore_duplicates. So
 * one that REVOKE has missed is read first. */
static bool may_follow(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    /* An operator may have stopped it a moment before the switchover. */
    bool is_unread = w->plan->kind == PLAN_SWITCHOVER && !evidence_is_after(o, plan_age_ms(w));
    if (is_unread || !o->facts.set) return false;
    /* Its relay log may have acknowledged writes, and FOLLOW would discard it, since no position shows them. */
    if (w->plan->fence != FENCE_F1_ACKS_REVOKED && relay_log_is_salvaged_after_restart(&o->facts.channels[0])) {
        if (w->plan->kind == PLAN_SWITCHOVER) MARK(switchover_leaves_salvaging_replica);
        return false;
    }
    if (w->plan->kind != PLAN_FAILOVER) return true; /* No other plan leaves a tail. */
    if (may_be_open(w->plan, server)) return false; /* With this epoch it would pass for one promoted by hand. */
    if (w->plan->fence == FENCE_NOT_NEEDED && !w->plan->found[server].set) return false; /* It may be ahead. */
    if (traits_of(w->cluster)->refuses_replica_ahead && !o->facts.ring.ignores_duplicates) return true;
    if (w->plan->found[server].set || work_outcome(w, server, VERB_FOLLOW) != NULL) return true;
    if (!evidence_ok(w->cluster, o) || !evidence_is_after(o, work_step_ms(w))) return false;
    if (traits_of(w->cluster)->has_gtid_sets) return !errant_is_in(w, choose_received(w, server));
    return !position_is_own(w->cluster->flavour, choose_received(w, server), w->plan->target,
                            w->cluster->servers[w->plan->from].server_id);
}

bool failover_repoint_others(struct work *w)
{
    fsm_set hopeless = 0, awaited = find_missing(w, &hopeless);
    events_hand_over(w, work_ask(w, w->plan->to, VERB_CLEAR));
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (stopped_is_spared(w, i)) awaited &= ~FSM_BIT(i);
        if (facts_of(w, i)->set && filter_logging_problem(facts_of(w, i)) != NULL) awaited &= ~FSM_BIT(i); /* A gap. */
        if (fsm_set_has(awaited, i) && may_follow(w, i)) (void)failover_ask_follow(w, i, false);
    }
    if (work_step_ms(w) >= APPLYING_MS) awaited &= ~work_select(w, awaited, failover_is_applying);
    WORK_WHY(w, "%s is %s; the other replicas are repointed to it", work_name(w, w->plan->to),
             work_master_mode(w));
    bool is_clear = work_is_done(w, w->plan->to, VERB_CLEAR) && !events_are_unread(w);
    return !is_shrinking(w, confirmed_off(w)) && awaited == 0 && is_clear;
}

void failover_repoint(struct work *w)
{
    MUST(w->plan->step == STEP_REPOINT);
    /* The new master is open; when it must be replaced itself, nothing else is worth waiting for. (The verdict
     * "restarted" does not count: the last probes may be from before the opening.) */
    enum diagnosis_row row = w->update->diagnosis.row;
    bool is_lost = (row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT) && !work_has_older_failure(w, work_step_ms(w));
    bool is_time = work_step_ms(w) >= REPOINT_MS || is_lost;
    if (failover_repoint_others(w) || is_time) failover_repoint_end(w);
}

void failover_repoint_end(struct work *w)
{
    fsm_set hopeless = 0, later = find_missing(w, &hopeless), off = confirmed_off(w);
    if (later != 0) MARK(repoint_leaves_behind);
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_DONE);
    /* The plan's acker cannot be quarantined here: in an async cluster it is the backup, and a later plan handles
     * it. */
    step->set_aside = hopeless & ~fsm_plan_ackers(w->plan);
    step->revoked = off;
    struct text reason = TEXT_ON(step->reason), evidence = TEXT_ON(step->evidence);
    add_hopeless(w, hopeless, &reason);
    add_later(w, later, &evidence);
    series_warn(w->cluster, w->in->view, w->plan->to, &evidence);
    events_add_result(w, &evidence);
    outside_add_result(w->cluster, w->in->view, w->plan->from, w->plan->to, &evidence);
}
