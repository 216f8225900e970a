/* FAILOVER, steps APPLY and CATCH_UP: the candidate gets all that was acknowledged. PURE. A4.
 *
 * It executes what it received, then fetches the rest from the server that holds it. Failure modes: it executes nothing
 * (another candidate that has executed it is tried, or the old master if it is back); it is slow (that master too);
 * the holder is lost (the plan continues without it when the candidate proves everything, and has other ackers). */
#include "fsm/filters.h"
#include "lib/base/mark.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"

enum { IDLE_MS = 15000 }; /* Of a candidate that applies nothing, before another one is tried. */

/* --- APPLY --- */

/* A server that is at the same long statement, or has only just finished it, would be no faster. */
static bool can_replace_candidate(const struct work *w, uint8_t server)
{
    if (server == w->plan->to || server == w->plan->from || choose_problem_of_holder(w, server) != NULL) return false;
    if (choose_rule_problem(w, server, false) != NULL) return false;
    const struct view_facts *f = facts_of(w, server);
    const char *wanted = w->plan->step == STEP_APPLY ? w->plan->found[w->plan->to].received : w->plan->target;
    return f->unmoved_ms >= IDLE_MS && position_contains(w->cluster->flavour, f->executed, wanted);
}

/* The old master is back. Only another plan can use it (plan/failover/reopen.c). */
static bool is_master_back(const struct work *w)
{
    return w->plan->from != w->plan->to && work_reads(w, w->plan->from);
}

/* The candidate executes nothing: its applier hangs, or runs one long transaction. */
static bool is_idle(const struct work *w)
{
    const struct view_observation *seen = evidence_self(w->in->view, w->plan->to);
    if (!evidence_ok(w->cluster, seen) || seen->facts.unmoved_ms < IDLE_MS) return false;
    if (!work_is_overdue(w, IDLE_MS)) return false;
    if (work_step_ms(w) < IDLE_MS) MARK(candidate_idle_by_turns);
    return true;
}

/* Regent never replaces the candidate of a manual failover, so it only suggests a better one. True if there is one. */
static bool advise_other(struct work *w, enum verb_kind kind)
{
    for (uint8_t i = 0; w->plan->by_operator && is_idle(w) && i < w->cluster->servers_n; i++) {
        if (!can_replace_candidate(w, i)) continue;
        MARK(operator_candidate_idle);
        WORK_WHY(w, "%s executes nothing, and Regent waits for it; to fail over to %s, which is ahead, first run "
                    "regent plan abort %llu (%s)",
                 work_name(w, w->plan->to), work_name(w, i), (unsigned long long)w->plan->token,
                 work_error(w, w->plan->to, kind));
        return true;
    }
    if (!w->plan->by_operator || !is_idle(w) || !is_master_back(w)) return false;
    MARK(operator_candidate_idle_beside_master);
    WORK_WHY(w, "%s executes nothing, and Regent waits for it; to let %s continue, which answers, run regent plan "
                "abort %llu (%s)",
             work_name(w, w->plan->to), work_name(w, w->plan->from), (unsigned long long)w->plan->token,
             work_error(w, w->plan->to, kind));
    return true;
}

/* If another server has executed all of it, the next plan tries that server first (choose_candidate). */
static bool fail_idle(struct work *w, enum verb_kind kind)
{
    if (w->plan->by_operator || !is_idle(w)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!can_replace_candidate(w, i)) continue;
        WORK_FAIL(w, other_is_ready, work_name(w, w->plan->to), PHRASE_NUMBER(IDLE_MS / 1000), work_name(w, i),
                  work_error(w, w->plan->to, kind));
        return true;
    }
    if (!is_master_back(w)) return false;
    MARK(apply_master_is_back);
    WORK_FAIL(w, master_is_back, work_name(w, w->plan->to), PHRASE_NUMBER(IDLE_MS / 1000), work_name(w, w->plan->from),
              work_error(w, w->plan->to, kind));
    return true;
}

/* The candidate still needs long, and the old master is back and could continue at once. The candidate can then be its
 * acker without having executed its relay log. */
static bool fail_slow(struct work *w)
{
    const struct fsm_plan *p = w->plan;
    const struct view_facts *master = facts_of(w, p->from), *candidate = facts_of(w, p->to);
    if (p->by_operator || work_step_ms(w) < IDLE_MS || candidate->backlog.least_ms < IDLE_MS) return false;
    if (text_equal(p->verdict, diagnosis_name(DIAGNOSIS_RESTARTED))) return false; /* It was passed over already. */
    if (w->cluster->paused) return false; /* No further plan would begin. */
    if (!is_master_back(w) || !reopen_is_fit(w, p->from)) return false;
    if (!master->durable || !position_contains(w->cluster->flavour, master->binlog, p->target)) return false; /* A4 */
    if (evidence_channel_from(w->cluster, candidate, p->from) == NULL) return false; /* A new source has to wait. */
    if (ackers_are_too_few(w, p->from, choose_given_up(w))) return false; /* It could not open. */
    MARK(slow_candidate_yields_to_master);
    uint64_t backlog_s = (uint64_t)candidate->backlog.least_ms / 1000;
    WORK_FAIL(w, candidate_is_slow, work_name(w, p->to), PHRASE_NUMBER(backlog_s), work_name(w, p->from));
    return true;
}

/* Reports how far the candidate has applied and, when it does not progress, what the verb found out. */
static void describe_applying(struct work *w)
{
    uint8_t to = w->plan->to;
    const struct view_facts *f = facts_of(w, to);
    if (failover_is_moving(w)) {
        WORK_WHY(w, "%s executes what it received: %s of %s", work_name(w, to),
                 POSITION_PAIR(f->executed, w->plan->found[to].received));
        return;
    }
    WORK_WHY(w, "%s executes nothing at the moment: %s; executed %s of %s", work_name(w, to),
             work_error(w, to, VERB_APPLY), POSITION_PAIR(f->executed, w->plan->found[to].received));
}

void failover_apply(struct work *w)
{
    MUST(w->plan->step == STEP_APPLY);
    uint8_t to = w->plan->to;
    work_target(work_ask(w, to, VERB_APPLY), w->plan->found[to].received);
    if (work_is_done(w, to, VERB_APPLY)) {
        (void)work_advance(w, w->plan->holder != FSM_SERVER_NONE ? STEP_CATCH_UP : STEP_PROMOTE);
        return;
    }
    if (failover_fail_if_stuck(w, VERB_APPLY) || fail_idle(w, VERB_APPLY) || fail_slow(w)) return;
    if (!advise_other(w, VERB_APPLY)) describe_applying(w);
}

/* --- CATCH_UP --- */

/* Stops the candidate's receiver, which still tries to reach the holder: PROMOTE refuses a server that receives. */
static bool has_hung_up(struct work *w)
{
    uint8_t to = w->plan->to;
    (void)work_ask(w, to, VERB_REVOKE);
    const struct verb_outcome *o = work_outcome(w, to, VERB_REVOKE);
    /* It never connected, so its received position is gone; what it had received is executed (APPLY). */
    if (o != NULL && (o->state == VERB_STATE_DONE || o->forgotten)) return true;
    work_wait_for(w, to, VERB_REVOKE);
    return false;
}

/* MariaDB refuses a replica that has more than its source, so it could not acknowledge. */
static bool would_be_refused(const struct work *w, uint8_t server)
{
    const struct fsm_finding *found = w->plan->found;
    if (!traits_of(w->cluster)->refuses_replica_ahead || !found[server].set) return false;
    return !position_contains(w->cluster->flavour, found[w->plan->to].received, found[server].received);
}

/* G4: no primary site would send again what it has. */
static bool has_holder_last_copy(const struct work *w)
{
    if (w->plan->accept_loss || !head_is_alone(w)) return false;
    if (!work_reads(w, w->plan->holder) && !work_has_missed_probe(w, w->plan->holder)) return false;
    MARK(standby_needs_holder);
    return true;
}

/* A4: the closed master may have stood in for an acker that was restarted, and has lost what it acknowledged. */
static bool rests_on_closed_master(const struct work *w)
{
    const struct fsm_plan *p = w->plan;
    if (p->accept_loss || p->fence != FENCE_F2_CLOSED || !p->found[p->from].set) return false;
    MARK(holder_stands_in_for_master);
    return true;
}

/* A holder that is left behind is quarantined, and a lossless cluster does not open without ackers. */
static bool is_holder_needed(const struct work *w)
{
    if (!fsm_holder_is_dispensable(w->cluster, w->plan) || has_holder_last_copy(w)) return true;
    if (rests_on_closed_master(w)) return true;
    fsm_set left = FSM_BIT(w->plan->holder) | work_select(w, ~(fsm_set)0, would_be_refused);
    if (!ackers_are_too_few(w, w->plan->to, left | choose_given_up(w))) return false;
    MARK(holder_is_next_acker);
    return true;
}

static void fail_without_holder(struct work *w)
{
    char advice[FSM_TEXT_SIZE] = "bring it back";
    const char *to = work_name(w, w->plan->to);
    const char *error = work_error(w, w->plan->to, VERB_CATCH_UP);
    if (!failover_is_refused(w, w->plan->to, VERB_CATCH_UP)) {
        if (work_reads(w, w->plan->holder)) TEXT_FORMAT(advice, "let %s reach it", to);
    } else if (passing_says_purged(error)) {
        (void)TEXT_COPY(advice, "its binary logs are purged");
    } else {
        TEXT_FORMAT(advice, "it refuses %s, whose history may differ; rebuild neither before a master is writable", to);
    }
    WORK_FAIL(w, cannot_fetch, to, work_name(w, w->plan->holder), advice, error);
}

static void leave_holder(struct work *w)
{
    uint8_t holder = w->plan->holder;
    if (is_holder_needed(w) || holder == w->cluster->master) {
        MARK(holder_needed);
        fail_without_holder(w);
        return;
    }
    if (!has_hung_up(w)) return;
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_PROMOTE);
    MARK(holder_left_behind);
    step->set_aside = FSM_BIT(holder);
    struct text reason = TEXT_ON(step->reason);
    WORK_SAY(w, &reason, not_fetched, work_name(w, w->plan->to));
}

static bool is_past(const struct work *w, uint8_t server, enum verb_kind kind)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    return o != NULL && o->state == VERB_STATE_FAILED && o->diverged;
}

/* The holder was written to by hand, and the candidate fetched those writes in place of the acknowledged ones. The next
 * plan uses neither server: their positions show it (choose_is_errant). */
static void fail_past(struct work *w)
{
    const char *fetched = work_reading(w, w->plan->to, VERB_CATCH_UP)->executed;
    const char *holder = work_name(w, w->plan->holder), *to = work_name(w, w->plan->to);
    WORK_FAIL(w, fetched_other, to, fetched, holder, w->plan->target, work_name(w, w->plan->from));
}

/* True while the other possible ackers wait for their backlogs too: the holder may be ready before them. */
static bool awaits_other_acker(const struct work *w)
{
    fsm_set unready = FSM_BIT(w->plan->holder) | work_select(w, ~(fsm_set)0, choose_attaches_late);
    return ackers_are_too_few(w, w->plan->to, unready | choose_given_up(w));
}

/* The holder can send only what it has executed. Clients wait for that only if they must. */
static bool awaits_holder(const struct work *w)
{
    /* An operator has accepted only the loss that cannot be avoided. */
    if (!is_holder_needed(w) && !awaits_other_acker(w) && !w->plan->accept_loss) return false;
    return failover_is_busy(w, w->plan->holder) || work_has_missed_probe(w, w->plan->holder);
}

/* The leader or the candidate could not reach the holder for long, or the holder has sent nothing. */
static bool is_holder_lost(const struct work *w)
{
    if (work_is_lost(w, w->plan->holder, FAILOVER_LOST_MS)) return true;
    if (failover_is_busy(w, w->plan->to) || awaits_holder(w)) return false;
    if (work_has_missed_probe(w, w->plan->to)) return false; /* It may be fetching. */
    return work_step_ms(w) >= WORK_GIVE_UP_MS && !failover_is_moving(w);
}

/* Its backlog takes, or has stalled, longer than a holder is waited for. */
static bool is_slow(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!work_reads(w, server) || position_contains(w->cluster->flavour, f->executed, choose_received(w, server)))
        return false;
    bool is_stalled = f->unmoved_ms > WORK_GIVE_UP_MS && f->backlog.age_ms > WORK_GIVE_UP_MS;
    return is_stalled || f->backlog.least_ms > WORK_GIVE_UP_MS;
}

/* The first failure may have been the fault of the candidate. */
static bool has_sent_nothing(const struct work *w, uint8_t server)
{
    return choose_failed_fetches_n(w, server) >= 2;
}

fsm_set failover_slow_replicas(const struct work *w, uint8_t to)
{
    bool is_ended = w->plan->step != STEP_REVOKE;
    const struct fsm_reign *reign = is_ended ? w->plan->ended_reigns : w->cluster->reigns;
    if ((is_ended ? w->plan->ended_reigns_n : w->cluster->reigns_n) != 1) return 0;
    if (reign->ackers == FSM_BIT(to)) return 0; /* CATCH_UP itself leaves them: fsm_holder_is_dispensable(). */
    if (!reign->lossless || w->plan->accept_loss) return 0; /* Any replica may have the last copy of a write. */
    if (!fsm_fences_by_acks(w->cluster, reign->master)) return 0; /* Likewise. */
    fsm_set others = ~(reign->ackers | FSM_BIT(reign->master) | FSM_BIT(to));
    fsm_set slow = work_select(w, others, is_slow) | (is_ended ? 0 : work_select(w, others, has_sent_nothing));
    if (slow != 0 && head_is_alone(w)) { /* G4: it may have the last copy of a write. */
        MARK(standby_awaits_slow_replica);
        return 0;
    }
    return ackers_are_too_few(w, to, slow | choose_given_up(w)) ? 0 : slow;
}

static bool could_send_at_once(const struct work *w, uint8_t server)
{
    if (server == w->plan->to || server == w->plan->from || choose_problem_of_holder(w, server) != NULL) return false;
    return position_contains(w->cluster->flavour, facts_of(w, server)->executed, w->plan->target);
}

static bool is_holder_too_slow(const struct work *w)
{
    if (!failover_is_applying(w, w->plan->holder) || !is_slow(w, w->plan->holder)) return false;
    if (!awaits_holder(w)) return true;
    if (w->plan->by_operator || work_step_ms(w) < FAILOVER_LOST_MS) return false; /* It is not repeated; L3. */
    /* It has stalled since REVOKE. The plan fails, and the next one fetches from another, or leaves it behind. */
    if (is_holder_needed(w) && work_select(w, ~FSM_BIT(w->plan->holder), could_send_at_once) != 0) return true;
    if (choose_failed_fetches_n(w, w->plan->holder) > 0) return false; /* REVOKE could not leave it behind. */
    return fsm_set_has(failover_slow_replicas(w, w->plan->to), w->plan->holder);
}

/* MariaDB refuses a replica that has executed more than its source, with the error of purged logs. */
static bool would_holder_refuse(const struct work *w)
{
    const struct fsm_plan *p = w->plan;
    const struct fsm_finding *holder = &p->found[p->holder];
    enum fsm_flavour flavour = w->cluster->flavour;
    if (!traits_of(w->cluster)->refuses_replica_ahead) return false;
    if (position_contains(flavour, holder->executed, holder->received)) return false; /* It has no backlog. */
    if (position_contains(flavour, holder->executed, p->found[p->to].received)) return false;
    return !position_contains(flavour, facts_of(w, p->holder)->executed, p->found[p->to].received);
}

/* False while nothing can be fetched from the holder. APPLY waits for its backlog, and ends a lock there if clients
 * wait. Where filters leave gaps, only that verb brings its binary log to the target. */
static bool prepare_holder(struct work *w)
{
    uint8_t holder = w->plan->holder;
    const struct view_facts *f = facts_of(w, holder);
    bool must_apply = fsm_filters_leave_gaps(w->cluster->filters, w->cluster->flavour) || would_holder_refuse(w);
    if (!must_apply && !(awaits_holder(w) && failover_is_applying(w, holder))) return true;
    if (position_contains(w->cluster->flavour, f->binlog, w->plan->target)) return true;
    struct verb *v = work_ask(w, holder, VERB_APPLY);
    work_target(v, w->plan->target);
    if (v != NULL) v->ends_locks = awaits_holder(w);
    return !must_apply || work_is_done(w, holder, VERB_APPLY);
}

/* MariaDB: the old master of a switchover has no position as a replica until it has followed once. FOLLOW sets it. */
static bool lacks_replica_position(const struct work *w)
{
    uint8_t to = w->plan->to;
    const struct fsm_plan *demotion = work_demotion(w, to);
    if (!traits_of(w->cluster)->has_gtid_domains || demotion == NULL) return false;
    if (work_outcome(w, to, VERB_FOLLOW) != NULL) return !work_is_done(w, to, VERB_FOLLOW);
    if (work_outcome(w, to, VERB_CATCH_UP) != NULL || facts_of(w, to)->channels_n > 0) return false;
    if (!position_contains(w->cluster->flavour, demotion->target, facts_of(w, to)->binlog)) return false;
    MARK(candidate_has_never_followed);
    return true;
}

static void ask_to_fetch(struct work *w)
{
    if (!prepare_holder(w)) return;
    if (lacks_replica_position(w)) {
        (void)work_ask_follow(w, w->plan->to, w->plan->holder, false);
        return;
    }
    struct verb *v = work_ask(w, w->plan->to, VERB_CATCH_UP);
    work_source(w, v, w->plan->holder);
    work_target(v, w->plan->target);
}

void failover_catch_up(struct work *w)
{
    MUST(w->plan->step == STEP_CATCH_UP);
    uint8_t to = w->plan->to;
    if (work_is_done(w, to, VERB_CATCH_UP)) {
        MARK(caught_up_from_holder);
        (void)work_advance(w, STEP_PROMOTE);
        return;
    }
    if (is_past(w, to, VERB_CATCH_UP)) {
        fail_past(w);
        return;
    }
    if (failover_is_refused(w, to, VERB_CATCH_UP)) MARK(holder_has_purged);
    bool is_leaving = work_outcome(w, to, VERB_REVOKE) != NULL; /* That verb has replaced the refusal. */
    bool is_useless =
        is_leaving || is_holder_lost(w) || is_holder_too_slow(w) || failover_is_refused(w, to, VERB_CATCH_UP);
    if (is_useless && !work_is_lost(w, to, FAILOVER_LOST_MS)) {
        leave_holder(w);
        return;
    }
    if (fail_idle(w, VERB_CATCH_UP) || fail_slow(w)) return;
    ask_to_fetch(w);
    if (advise_other(w, VERB_CATCH_UP)) return;
    if (work_is_lost(w, to, FAILOVER_LOST_MS)) (void)failover_fail_if_stuck(w, VERB_CATCH_UP);
    else if (!failover_is_busy(w, w->plan->holder)) work_wait_for(w, to, VERB_CATCH_UP);
    else WORK_WHY(w, "%s still executes what %s needs", work_name(w, w->plan->holder), work_name(w, to));
}
