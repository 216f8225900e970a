/* DISCARD: the transactions that a lost cluster had not sent, or that a standby site has beyond a fork, are saved and
 * undone on all its servers. PURE. R4, G5, S5.
 *
 * Happy path: SHUT closes the master and drops its links; PREPARE saves the transactions; CATCH_UP lets the replicas
 * execute all that the master has, and drops their channels, so that all servers have the same tail; APPLY undoes its
 * rows, on the master first; REPOINT removes it from the binary logs, and the replicas follow again. A latecomer
 * takes the master's part in these steps, alone, and then follows its head.
 * Failure modes: the tail cannot be undone: the plan fails before anything is changed, and a standby is rebuilt; a
 * replica does not keep up with a step: it is quarantined; the master is lost after APPLY has begun: the next plan
 * continues there. */
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "fsm/site_move.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/fork.h"
#include "plan/due/repair.h"
#include "plan/due/returning.h"
#include "plan/due/saving.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"
#include "plan/rules/kind.h"
#include "plan/rules/ring.h"
#include "plan/rules/stopped.h"

enum {
    GIVE_UP_MS = 30000,
    BOOT_MS = 10000, /* The servers of a site do not come back at the same moment. */
    DRAIN_MS = 2000,
    RETRY_MS = 2000,
    LINK_AGAIN_MS = 250, /* Doubled, it grows beyond the time in which a check is found hopeless. */
    ATTEMPTS_MAX = 3,
};

void discard_begin(struct work *w)
{
    if (repair_pauses(w, PLAN_DISCARD, w->cluster->master, RETRY_MS, true) && w->cluster->ring.is_undoing) return;
    (void)work_begin(w, PLAN_DISCARD, w->cluster->master, FSM_SERVER_NONE, "policy-discard");
}

static bool is_for_fork(const struct work *w)
{
    return text_equal(w->plan->verdict, FSM_FORKED);
}

static bool is_latecomer(const struct work *w)
{
    return w->plan->from != w->cluster->master;
}

static const struct fsm_fork *fork_of(const struct work *w)
{
    return fsm_fork_of(w->cluster, w->plan->from);
}

static bool is_undoing(const struct work *w)
{
    return w->cluster->ring.is_undoing || fork_of(w)->stage == FORK_UNDOING;
}

/* True in the step REPOINT of a plan that has found nothing to undo. */
static bool has_no_tail(const struct work *w)
{
    return w->plan->step == STEP_REPOINT && !is_undoing(w);
}

static const struct fsm_salvage *saved_of(const struct work *w)
{
    return fsm_salvage_of_discard(w->in->state, w->cluster, w->plan->from);
}

/* The fork of a site that has diverged no longer tells whether the undo had begun. */
static void give_up(struct work *w, const char *why)
{
    if (fork_of(w)->stage == FORK_DIVERGED) WORK_FAIL(w, discard_given_up, why);
    else if (is_undoing(w)) WORK_FAIL(w, discard_unfinished, why);
    else WORK_FAIL(w, not_discarded, why);
}

/* Another attempt would end the same way. */
static void give_up_for_good(struct work *w, const char *why)
{
    if (is_for_fork(w)) fork_propose_diverged(w, w->plan->from, why);
    else give_up(w, why);
}

/* With a code, since the site is checked again if the old master continues: fsm_fork_find_continuation(). */
static void keep_own_writes(struct work *w)
{
    char why[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    WORK_SAY(w, &t, keeps_own_writes);
    fork_propose_diverged(w, w->plan->from, why);
}

/* The applier of a former head would wait for ackers that have left it. */
static bool executes_link(const struct work *w)
{
    return is_latecomer(w) ? head_lacks_source(w) : fork_needs_relay_log(w);
}

static void fill(const struct work *w, struct verb *v)
{
    const struct fsm_salvage *saved = saved_of(w);
    v->is_mixed = !is_for_fork(w);
    v->may_refetch = v->kind != VERB_UNLINK || !executes_link(w); /* Its relay log may be the last copy. */
    v->is_async = v->kind == VERB_UNLINK;
    v->patience_ms = DRAIN_MS;
    if (v->server != w->cluster->master) work_source(w, v, w->cluster->master);
    if (has_no_tail(w)) work_target(v, w->plan->target);
    if (has_no_tail(w) || saved == NULL || v->kind == VERB_FOLLOW) return;
    work_target(v, v->kind == VERB_DRAIN ? saved->tail.until : saved->tail.after);
    (void)TEXT_COPY(v->until, saved->tail.until);
}

#define PERFORM(w, server, ...) work_perform((w), (server), (const enum verb_kind[]){__VA_ARGS__, VERB_none}, fill)

/* Its binary log lacks the fork, or a row is not as it was logged. A refusal names a missing grant. */
static bool keeps_failing(const struct work *w, uint8_t server, const struct verb_outcome *o)
{
    return !o->refused && o->attempts >= ATTEMPTS_MAX && work_step_ms(w) >= WORK_GIVE_UP_MS && work_reads(w, server);
}

static bool is_hopeless(const struct work *w, const struct verb_outcome *o)
{
    if (!work_has_failed(w, w->plan->from, o->kind)) return false;
    if (o->diverged) return true;
    if (!is_for_fork(w)) return false; /* There an operator decides. */
    if (o->kind == VERB_REJOIN) return o->refused; /* The head lacks the binary logs that it needs. */
    if (o->kind == VERB_SALVAGE) return o->stuck;
    if (o->kind != VERB_FETCH_TAIL && o->kind != VERB_UNDO) return false;
    return keeps_failing(w, w->plan->from, o);
}

/* The master holds the step up: the plan waits for it, or ends. */
static void await_master(struct work *w)
{
    const struct verb_outcome *o = &w->in->outcomes[w->plan->from];
    const char *error = repair_error(w, w->plan->from, o->kind);
    bool is_lost = is_for_fork(w) && work_is_lost(w, w->plan->from, w->cluster->timeout_ms);
    WORK_WHY(w, "%s: waiting for %s (%s)", work_doing(w), work_name(w, w->plan->from), error);
    if (is_hopeless(w, o)) give_up_for_good(w, error);
    else if (is_lost || work_is_overdue(w, GIVE_UP_MS)) give_up(w, error);
}

/* --- SHUT, PREPARE --- */

static bool is_delayed(const struct work *w, uint8_t server)
{
    return facts_of(w, server)->channels_n > 0 && facts_of(w, server)->channels[0].delay_s > 0;
}

/* S5: the relay log of a latecomer may have the last copy of a write, so it is executed, to be saved with the rest. */
static bool is_shut(struct work *w, uint8_t server)
{
    if (!is_for_fork(w) || is_undoing(w)) return PERFORM(w, server, VERB_CLOSE, VERB_UNLINK);
    if (!is_latecomer(w)) return PERFORM(w, server, VERB_CLOSE, VERB_UNLINK, VERB_CLEAR);
    bool has_restarted = work_has_failed(w, server, VERB_REVOKE) && w->in->outcomes[server].forgotten;
    if (has_restarted) return PERFORM(w, server, VERB_SALVAGE);
    return PERFORM(w, server, VERB_CLOSE, VERB_UNLINK, VERB_REVOKE, VERB_SALVAGE, VERB_CLEAR);
}

/* S5: only executed transactions can be saved. A rebuild keeps the relay log with the old data. */
static bool has_stuck_tail(const struct work *w)
{
    if (!is_for_fork(w) || is_latecomer(w)) return false;
    return work_has_failed(w, w->plan->from, VERB_UNLINK) && fork_has_stuck_tail(w);
}

static bool is_link_due(const struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    struct link_choice choice;
    if (channel == NULL) return false;
    link_choose(w, channel, &choice);
    return choice.verdict != NULL;
}

/* The whole site would receive nothing while one server executes its relay log, which it does without a plan too. */
static bool holds_up_channel(const struct work *w)
{
    if (!is_latecomer(w) || work_step_ms(w) < DRAIN_MS) return false;
    if (work_outcome(w, w->plan->from, VERB_SALVAGE) == NULL) return false;
    return facts_of(w, w->plan->from)->backlog.age_ms >= DRAIN_MS && is_link_due(w);
}

static void shut(struct work *w)
{
    if (is_latecomer(w) && is_delayed(w, w->plan->from)) {
        give_up_for_good(w, "it is a delayed replica, whose relay log cannot be checked");
    } else if (has_stuck_tail(w)) {
        give_up_for_good(w, "the relay log of its head cannot be executed, and may have transactions that the primary "
                            "site lacks");
    } else if (is_shut(w, w->plan->from)) {
        (void)work_advance(w, is_undoing(w) ? STEP_APPLY : STEP_PREPARE);
    } else if (holds_up_channel(w) && !is_hopeless(w, &w->in->outcomes[w->plan->from])) {
        MARK(discard_yields_to_channel);
        give_up(w, "it still executes its relay log; Regent connects the site's channel first, then retries");
    } else {
        await_master(w);
    }
}

static const char *doubt_of(const struct work *w)
{
    if (is_for_fork(w) && !fork_of(w)->was_primary) return "the primary site has lost them in a failover";
    return "its cluster was lost before it had sent them";
}

static bool is_saved(const struct work *w, const struct fsm_salvage *saved)
{
    if (saved == NULL || !fsm_salvage_is_whole(saved)) return false;
    return text_equal(saved->tail.until, facts_of(w, w->plan->from)->binlog);
}

static void refuse_tail(struct work *w, const char *obstacle)
{
    char why[FSM_TEXT_SIZE];
    TEXT_FORMAT(why, "it has transactions that the primary site lacks, and they cannot be undone: %s", obstacle);
    give_up_for_good(w, is_for_fork(w) ? why : obstacle);
}

/* S5: a former master whose writes were not protected. Only a site failover has given those up, no switchover. */
static bool may_have_answered(const struct work *w)
{
    const struct fsm_plan *move = NULL;
    if (!is_latecomer(w) || !fork_of(w)->was_primary) return false;
    FOR_EACH_PLAN(w, p) {
        bool has_moved = p->state == PLAN_STATE_FINISHED || p->step == STEP_OPEN; /* That step only waits. */
        if (!fsm_plan_moves_site(p) || !has_moved || p->token > fork_of(w)->since) continue;
        if (move == NULL || p->token > move->token) move = p;
    }
    bool is_given_up = move != NULL ? move->kind == PLAN_SITE_FAILOVER : w->cluster->site.failover != 0;
    if (is_given_up) return false;
    if (returning_find_lossless_end(w, w->plan->from) != NULL) return false;
    MARK(discard_keeps_answered);
    return true;
}

static void save(struct work *w, const char *kept)
{
    uint8_t master = w->plan->from;
    const struct fsm_salvage *saved = saved_of(w);
    if (is_saved(w, saved)) {
        if (saved->tail.obstacle[0] != '\0') refuse_tail(w, saved->tail.obstacle);
        else if (may_have_answered(w)) refuse_tail(w, "a client may have received OK for them");
        else if (is_latecomer(w) && returning_is_tail_back(w, master, kept))
            give_up_for_good(w, RETURNING_TAIL_IS_BACK);
        else if (is_for_fork(w) && fork_may_get_own_back(w, master, kept))
            keep_own_writes(w);
        else (void)work_advance(w, STEP_CATCH_UP);
    } else if (work_is_done(w, master, VERB_FETCH_TAIL)) {
        const char *problem = saving_propose(w, saved, work_outcome(w, master, VERB_FETCH_TAIL));
        if (problem != NULL) give_up(w, problem);
        else (void)TEXT_COPY(w->update->command.u.salvage.tail.doubt, doubt_of(w));
    } else {
        struct verb *v = work_ask(w, master, VERB_FETCH_TAIL);
        work_target(v, kept);
        if (v != NULL) v->is_mixed = !is_for_fork(w);
        await_master(w);
    }
}

/* A6: it would acknowledge what it has never received from there. Its relay log may have taken it so far. */
static bool is_ahead_of_head(const struct work *w)
{
    if (!is_for_fork(w) || !is_latecomer(w) || fork_head_has_shared(w, w->plan->from)) return false;
    MARK(discard_latecomer_is_ahead);
    return true;
}

static void prepare(struct work *w)
{
    struct fork_verdict verdict = {.has_tail = true};
    const char *problem = NULL;
    if (!work_is_read_after(w, w->plan->from, work_step_ms(w))) problem = "the master is not read";
    else if (is_for_fork(w)) fork_judge(w, w->plan->from, &verdict);
    else if (ring_find_absent_reader(w) != NULL) problem = "a cluster that gets its updates is out of the ring too";
    else problem = ring_sent(w, facts_of(w, w->plan->from)->binlog, verdict.kept);
    if (problem == NULL && !is_for_fork(w) && ring_find_holder(w, verdict.kept) != NULL) {
        problem = "a replica or former master of another cluster may have some of those transactions";
    }
    if (problem != NULL) {
        WORK_WHY(w, "prepare: %s", problem);
        if (work_is_overdue(w, GIVE_UP_MS)) give_up(w, problem);
    } else if (verdict.obstacle != NULL) {
        give_up_for_good(w, verdict.obstacle);
    } else if (is_ahead_of_head(w)) {
        give_up(w, "its head has not received all that it has yet");
    } else if (verdict.has_tail) {
        save(w, verdict.kept);
    } else {
        (void)TEXT_COPY(work_advance(w, STEP_REPOINT)->target, verdict.kept);
    }
}

/* --- CATCH_UP, APPLY, REPOINT --- */

/* A server that an earlier plan has taken back already must not be undone again. */
static bool is_undone(struct work *w, uint8_t server)
{
    bool is_begun = work_outcome(w, server, VERB_UNDO) != NULL;
    if (!is_begun && !work_is_read_after(w, server, work_step_ms(w))) return false;
    return (!is_begun && !text_equal(facts_of(w, server)->binlog, saved_of(w)->tail.until)) ||
           PERFORM(w, server, VERB_UNDO);
}

static bool is_through(struct work *w, uint8_t server)
{
    if (has_no_tail(w) && !is_latecomer(w)) return work_is_read_after(w, server, work_step_ms(w));
    if (w->plan->step == STEP_APPLY) return is_undone(w, server);
    if (w->plan->step == STEP_REPOINT) return PERFORM(w, server, VERB_REJOIN);
    if (server == w->plan->from) return true;
    return PERFORM(w, server, VERB_FOLLOW, VERB_DRAIN, VERB_REVOKE, VERB_CLEAR);
}

/* True when a replica may have more than a head that is at 'position'. */
static bool may_have_more(const struct work *w, uint8_t server, const char *position)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *feed = evidence_feed(w->cluster, f);
    enum fsm_flavour flavour = w->cluster->flavour;
    if (!position_contains(flavour, position, f->binlog)) return true;
    if (position_conflicts(flavour, position, f->binlog)) return true;
    if (feed == NULL) return f->channels_n > 0; /* Its relay log is from a former head, and a restart hides its end. */
    return !position_contains(flavour, position, feed->received);
}

/* MariaDB: it has written since it last replicated, under a number that the tail has too. No waiting cures that. */
static bool is_kept_out_by_own_writes(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!work_has_failed(w, server, VERB_FOLLOW) || !work_is_read_after(w, server, work_step_ms(w))) return false;
    if (!position_has_own(w->cluster->flavour, f->binlog, f->executed, f)) return false;
    MARK(discard_leaves_own_writes);
    return true;
}

/* The other replicas receive nothing while the plan waits for it. */
static bool cannot_undo(const struct work *w, uint8_t server)
{
    if (!is_for_fork(w) || !work_has_failed(w, server, VERB_UNDO)) return false;
    if (!keeps_failing(w, server, work_outcome(w, server, VERB_UNDO))) return false;
    MARK(discard_leaves_failing_undo);
    return true;
}

static bool is_left_behind(const struct work *w, uint8_t server)
{
    bool is_first_look = is_for_fork(w) && !is_undoing(w);
    if (!has_no_tail(w) && w->cluster->servers[server].maintenance) { /* S7: also while it is down. */
        MARK(discard_leaves_maintenance);
        return true;
    }
    if (repair_is_lost(w, server)) return is_undoing(w) || work_step_ms(w) >= BOOT_MS;
    if (is_kept_out_by_own_writes(w, server) || cannot_undo(w, server)) return true;
    if (is_first_look && work_is_read_after(w, server, work_step_ms(w))) {
        if (has_no_tail(w)) return may_have_more(w, server, facts_of(w, w->plan->from)->executed);
        if (is_delayed(w, server) || may_have_more(w, server, saved_of(w)->tail.until)) return true;
    }
    return !has_no_tail(w) && stopped_is_spared(w, server);
}

/* MySQL: such a quarantine ends by itself, and the transactions of another site never count as errant. */
static bool is_errant_with_tail(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!is_for_fork(w) || !traits_of(w->cluster)->has_gtid_sets) return false;
    if (!fsm_server_is_errant(&w->cluster->servers[server])) return false;
    if (!has_no_tail(w)) return true; /* It still replicates, so it gets the tail of its head. */
    if (!work_reads(w, server) || evidence_feed(w->cluster, f) == NULL) return true;
    return position_has_others(choose_received(w, server), facts_of(w, w->plan->from)->executed, f);
}

/* An earlier plan may have made a latecomer follow, and then failed. It was no member when its head was checked against
 * a later fork, so it may have kept a part of that tail. */
static bool may_have_later_tail(const struct work *w)
{
    if (!is_latecomer(w) || !is_undoing(w)) return false;
    if (w->plan->step_at[STEP_PREPARE].us != 0) return false; /* This plan has judged it. */
    if (w->cluster->last_forked < saved_of(w)->id) return false;
    MARK(discard_checks_later_fork);
    return true;
}

static void advance(struct work *w, enum fsm_step next, fsm_set left_behind)
{
    struct fsm_cmd_plan_step *step = work_advance(w, next);
    struct text reason = TEXT_ON(step->reason);
    step->set_aside = left_behind;
    if (!is_for_fork(w)) {
        WORK_SAY(w, &reason, has_discarded);
        return;
    }
    WORK_SAY(w, &reason, not_checked);
    /* If the fork has moved back meanwhile, another plan follows. */
    bool has_passed = next == STEP_DONE && fork_admits(w, w->plan->from, w->plan->target);
    if (has_passed && !may_have_later_tail(w)) (void)TEXT_COPY(step->target, fork_of(w)->at);
}

/* The master first, then all replicas side by side. */
static void walk(struct work *w, enum fsm_step next)
{
    fsm_set late = 0, lost = 0;
    if (!is_through(w, w->plan->from)) {
        await_master(w);
        return;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n && !is_latecomer(w); i++) {
        if (is_errant_with_tail(w, i)) {
            MARK(discard_leaves_errant_behind);
            lost |= FSM_BIT(i);
        }
        if (i == w->plan->from || w->cluster->servers[i].state != SERVER_MEMBER) continue;
        /* FOLLOW would discard a relay log that has not been judged yet. */
        bool is_unread = is_for_fork(w) && !work_is_read_after(w, i, work_step_ms(w));
        if (is_left_behind(w, i)) lost |= FSM_BIT(i);
        else if (is_unread || !is_through(w, i)) late |= FSM_BIT(i);
    }
    struct text why = work_why(w);
    text_addf(&why, "%s: waiting for ", work_doing(w));
    work_names(&why, w->cluster, late);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (late == FSM_BIT(i)) text_addf(&why, " (%s)", repair_error(w, i, w->in->outcomes[i].kind));
    }
    if (late == 0 || work_is_overdue(w, GIVE_UP_MS)) advance(w, next, late | lost);
}

/* The undo would be refused, and from APPLY on there is no way back. */
static void catch_up(struct work *w)
{
    char why[FSM_TEXT_SIZE];
    if (work_is_read_after(w, w->plan->from, work_step_ms(w)) && !is_saved(w, saved_of(w))) {
        TEXT_FORMAT(why, "%s was written to after its transactions were saved", work_name(w, w->plan->from));
        give_up(w, why);
    } else {
        walk(w, STEP_APPLY);
    }
}

/* A head that is only closed may gain an acker by this check, so one that makes progress continues. */
static bool yields_to_head(struct work *w)
{
    if (w->update->diagnosis.row != DIAGNOSIS_RESTARTED) return repair_yields_to_replacement(w);
    if (work_step_ms(w) < DRAIN_MS || !fork_head_comes_first(w)) return false;
    MARK(discard_yields_to_head);
    give_up(w, "the master is read-only after a restart, and Regent brings that back first");
    return true;
}

/* A first attempt may just be long, as an undo is. Ending the plan would waste it. */
static bool is_stuck(const struct work *w)
{
    const struct verb_outcome *o = work_outcome(w, w->plan->from, w->in->outcomes[w->plan->from].kind);
    if (work_step_ms(w) < DRAIN_MS) return false;
    if (o == NULL) return true;
    if (o->state == VERB_STATE_DONE || is_hopeless(w, o)) return false; /* The step ends by itself. */
    return o->state != VERB_STATE_RUNNING || o->attempts > 1;
}

/* Clients, or the whole site, would wait for one replica whose check does not get on. */
static bool yields_to_repair(struct work *w)
{
    if (!is_stuck(w)) return false;
    if (stall_comes_first(w) || fork_proof_comes_first(w)) {
        MARK(discard_yields_to_acker);
        give_up(w, "commits on the master wait, and Regent releases them first");
        return true;
    }
    if (!follow_has_master(w) || !is_link_due(w)) return false;
    /* A channel that keeps failing must not end each check. */
    if (repair_pauses(w, PLAN_LINK, w->cluster->master, LINK_AGAIN_MS, false)) return false;
    MARK(discard_yields_to_link);
    give_up(w, "the site's channel has to be connected, and Regent does that first");
    return true;
}

/* True when it has ended the plan. */
static bool ends_early(struct work *w)
{
    if (fork_of(w)->stage == FORK_DIVERGED) give_up(w, fsm_fork_show_cause(fork_of(w)));
    else if (fork_of(w)->stage == fsm_fork_stage_none) give_up(w, "it needs no check any more");
    else if (is_latecomer(w)) return yields_to_head(w) || yields_to_repair(w);
    return w->update->propose;
}

static void step(struct work *w)
{
    bool has_saved = w->plan->step != STEP_SHUT && w->plan->step != STEP_PREPARE && !has_no_tail(w);
    if (is_for_fork(w) && ends_early(w)) return;
    if (has_saved && saved_of(w) == NULL) {
        give_up_for_good(w, "it was renamed after its transactions were saved");
        return;
    }
    switch ((int)w->plan->step) {
    case STEP_SHUT: shut(w); return;
    case STEP_PREPARE: prepare(w); return;
    case STEP_CATCH_UP: catch_up(w); return;
    case STEP_APPLY: walk(w, STEP_REPOINT); return;
    default: walk(w, STEP_DONE);
    }
}

const struct plan_kind plan_kind_discard = {.step = step, .servers = plan_kind_from};
