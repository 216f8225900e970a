/* DISCARD: the transactions that a lost cluster had not sent, or that a standby site has beyond a fork, are saved and
 * undone on all its servers. PURE. R4, G5, S5.
 *
 * SHUT closes the master; PREPARE saves them (fsm/salvage.c); CATCH_UP brings the replicas to the master's end; APPLY
 * undoes the rows; REPOINT removes them from the binary logs. From APPLY on there is no way back: the next plan
 * continues there. A standby may have none, and then skips those steps. A latecomer, a server that has missed the
 * check of its site, goes through them alone. */
#include <string.h>

#include "fsm/channel.h"
#include "fsm/fork.h"
#include "fsm/history.h"
#include "fsm/job.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/salvage.h"
#include "fsm/version.h"

static bool is_for_fork(const struct fsm_plan *plan)
{
    return text_equal(plan->verdict, FSM_FORKED);
}

static bool is_latecomer(const struct fsm_step_context *s)
{
    return s->plan->from != s->cluster->master;
}

static const char *subject_of(const struct fsm_step_context *s)
{
    return is_latecomer(s) ? FSM_NAME_OF(s, from) : s->cluster->name;
}

static enum fsm_code check_fork(struct fsm_apply *a, const struct fsm_cluster *cluster, uint8_t server)
{
    enum fsm_fork_stage stage = server < cluster->servers_n ? fsm_fork_of(cluster, server)->stage : fsm_fork_stage_none;

    if (stage != FORK_UNCHECKED && stage != FORK_UNDOING) {
        return FSM_REFUSE(a, FSM_STALE, "discard: %s waits for no check", fsm_server_name(cluster, server));
    }
    if (server != cluster->master) return fsm_job_check_release(a, &cluster->servers[server]);
    if (fsm_has_one_reign(cluster)) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "discard: a failover of %s did not finish", cluster->name);
}

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (text_equal(c->verdict, FSM_FORKED)) return check_fork(a, cluster, c->from);
    if (cluster->ring.absence != ABSENCE_DISCARDING || c->from != cluster->master) {
        return FSM_REFUSE(a, FSM_INVALID, "discard: no operator has asked for it in %s", cluster->name);
    }
    if (cluster->reigns_n == 1) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "discard: a failover of %s did not finish", cluster->name);
}

static void describe(const struct fsm_step_context *s)
{
    if (is_for_fork(s->plan)) FSM_SAY(s->a, aim_check_fork, FSM_NAME_OF(s, from));
    else FSM_SAY(s->a, aim_discard, s->cluster->name);
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    switch ((int)plan->step) {
    case STEP_SHUT: return c->next == STEP_PREPARE || c->next == STEP_APPLY;
    case STEP_PREPARE: return c->next == STEP_CATCH_UP || (is_for_fork(plan) && c->next == STEP_REPOINT);
    case STEP_CATCH_UP: return c->next == STEP_APPLY;
    case STEP_APPLY: return c->next == STEP_REPOINT;
    default: return c->next == STEP_DONE;
    }
}

static enum fsm_code check_shut(const struct fsm_step_context *s)
{
    bool is_undoing = s->cluster->ring.is_undoing || fsm_fork_of(s->cluster, s->plan->from)->stage == FORK_UNDOING;

    if (is_undoing == (s->c->next == STEP_APPLY)) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_UNSAFE, "discard: the undoing continues exactly when it has begun");
}

static enum fsm_code check_saved(const struct fsm_step_context *s)
{
    const struct fsm_salvage *saved = fsm_salvage_of_discard(s->a->state, s->cluster, s->plan->from);

    if (saved != NULL && fsm_salvage_is_whole(saved) && saved->tail.size > 0 && saved->tail.obstacle[0] == '\0') {
        return FSM_OK;
    }
    return FSM_REFUSE(s->a, FSM_UNSAFE, "discard: the transactions of %s are not saved, or must stay",
                      s->cluster->name);
}

static enum fsm_code check_prepare(const struct fsm_step_context *s)
{
    return s->c->next == STEP_REPOINT ? FSM_OK : check_saved(s);
}

/* In REPOINT the target of a check is where the binary log is to end. */
static void enact_prepare(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_REPOINT) FSM_TEXT_SET(s->plan->target, s->c->target);
}

static void leave_behind(const struct fsm_step_context *s)
{
    if (fsm_is_forked(s->cluster) && !is_latecomer(s)) fsm_fork_leave_behind(s->a, s->cluster, s->c->set_aside);
}

static fsm_set needs(const struct fsm_step_context *s)
{
    return fsm_set_one(s->plan->from);
}

/* For a server that is no member. */
static bool may_keep_tail(const struct fsm_server *server)
{
    if (server->fork.stage != fsm_fork_stage_none) return false; /* It is checked on its return. */
    if (fsm_has_unused_copy(server)) return true;
    return server->state == SERVER_QUARANTINED && !fsm_server_is_replaced(server); /* A rejoin looks for a tail. */
}

/* S9. Once the master has used those GTIDs again, no position shows who has missed the undo. */
static void doubt_replica(const struct fsm_step_context *s, uint8_t i)
{
    struct fsm_server *server = &s->cluster->servers[i];
    bool is_copying = server->job.kind == JOB_REBUILD && fsm_job_runs(&server->job);

    if (server->state == SERVER_MEMBER) fsm_doubt_add(s->a, s->cluster, i, DOUBT_BY_UNDO);
    else if (may_keep_tail(server)) fsm_doubt_add(s->a, s->cluster, i, DOUBT_BY_MISSED_UNDO);
    if (is_copying && s->a->state->version >= FSM_VERSION_DOUBTS) server->job.flags |= JOB_MISSES_UNDO;
}

/* The proof begins at a position that is about to be undone. */
static void enact_catch_up(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = &s->cluster->reigns[fsm_reign_current(s->cluster) - s->cluster->reigns];

    if (is_for_fork(s->plan)) {
        fsm_fork_change(s->cluster, s->plan->from)->stage = FORK_UNDOING;
        fsm_doubt_add(s->a, s->cluster, s->plan->from, DOUBT_BY_UNDO);
    } else {
        s->cluster->ring.is_undoing = true;
    }
    if (is_latecomer(s)) return;
    fsm_history_branch(s->a, s->cluster, fsm_salvage_of_discard(s->a->state, s->cluster, s->plan->from)->tail.after);
    leave_behind(s);
    if (is_for_fork(s->plan)) fsm_fork_outdate_copies(s->a, s->cluster);
    reign->lossless = false;
    FSM_TEXT_SET(reign->since, "");
    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        if (i != s->cluster->master) doubt_replica(s, i);
    }
}

static void enact_apply(const struct fsm_step_context *s)
{
    struct fsm_state *state = s->a->state;
    const struct fsm_salvage *saved = fsm_salvage_of_discard(state, s->cluster, s->plan->from);

    leave_behind(s);
    if (is_for_fork(s->plan)) FSM_TEXT_SET(s->plan->target, saved->tail.after);
    if (saved->is_undone) return;
    state->salvages[saved - state->salvages].is_undone = true;
    if (is_for_fork(s->plan)) FSM_RECORD(s->a, s->cluster, forked_undone, subject_of(s), PHRASE_NUMBER(saved->id));
    else FSM_RECORD(s->a, s->cluster, unsent_undone, s->cluster->name, PHRASE_NUMBER(saved->id));
}

/* The step names the fork that it has checked. */
static bool is_check_current(const struct fsm_step_context *s, const struct fsm_fork *fork)
{
    if (!text_equal(s->c->target, fork->at)) return false;
    if (is_latecomer(s)) return true; /* It follows its head already, and shares any later fork with it. */
    return s->plan->token > s->cluster->last_forked && fsm_fork_is_settled(s->a->state, s->cluster);
}

static void end_check(const struct fsm_step_context *s)
{
    struct fsm_fork *fork = fsm_fork_change(s->cluster, s->plan->from);
    struct fsm_server *server = &s->cluster->servers[s->plan->from];

    if (fork->stage != FORK_UNCHECKED && fork->stage != FORK_UNDOING) return; /* A site failover came in between. */
    leave_behind(s);
    if (!is_latecomer(s)) fsm_fork_outdate_copies_of_former_head(s->a, s->cluster, fork->at);
    if (!is_check_current(s, fork)) {
        fork->stage = FORK_UNCHECKED;
        fork->since = fsm_token_at(s->a->state, s->a->index);
        return;
    }
    FSM_RECORD(s->a, s->cluster, site_checked, subject_of(s));
    if (is_latecomer(s)) {
        server->state = SERVER_MEMBER;
        FSM_TEXT_SET(server->reason, "");
        fsm_reigns_clear(s->cluster, s->plan->from);
        FSM_RECORD(s->a, s->cluster, rejoined, server->name, fsm_server_name(s->cluster, s->cluster->master));
    } else { /* R1: SHUT has dropped its link. */
        fsm_channel_cut(&s->cluster->channels[0]);
        FSM_TEXT_SET(s->cluster->channels[0].received, s->plan->target);
    }
    memset(fork, 0, sizeof(*fork));
}

static void enact_repoint(const struct fsm_step_context *s)
{
    if (is_for_fork(s->plan)) end_check(s);
    else fsm_ring_set(s->a, s->cluster, ABSENCE_CATCHING_UP, "");
}

/* Before APPLY nothing is changed, so the operator decides again. */
static void undo(const struct fsm_state *state, struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    (void)state;
    if (!is_for_fork(plan) && !cluster->ring.is_undoing) cluster->ring.absence = ABSENCE_LOST;
}

static bool must_go_on(const struct fsm_plan *plan)
{
    return plan->step == STEP_APPLY || plan->step == STEP_REPOINT;
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    if (is_for_fork(plan)) return NULL;
    HOLDS(cluster->ring.absence == ABSENCE_DISCARDING && plan->from == cluster->master && cluster->reigns_n == 1,
          "transactions are discarded only in a cluster that an operator returns so (R4)");
    return NULL;
}

static const struct fsm_kind_step steps[] = {
    {STEP_SHUT, NULL, check_shut, NULL, NULL},
    {STEP_PREPARE, NULL, check_prepare, enact_prepare, NULL},
    {STEP_CATCH_UP, needs, check_saved, enact_catch_up, NULL},
    {STEP_APPLY, needs, check_saved, enact_apply, NULL},
    {STEP_REPOINT, needs, NULL, enact_repoint, NULL},
};

const struct fsm_kind fsm_kind_discard = {
    .version = 2,
    .locks = FSM_LOCK_REIGN,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM,
    .required = FSM_PLAN_FROM,
    .moves_mode = true,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = describe,
    .may_follow = may_follow,
    .undo = undo,
    .must_go_on = must_go_on,
    .invariant = invariant,
};
