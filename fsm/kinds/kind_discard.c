/* DISCARD: the transactions that a lost cluster had not sent are saved, and undone on all its servers. PURE. R4, S5.
 *
 * SHUT closes the master; PREPARE saves them (fsm/salvage.c); CATCH_UP brings the replicas to the master's end; APPLY
 * undoes the rows; REPOINT removes them from the binary logs. From APPLY on there is no way back: the next plan
 * continues there. */
#include "fsm/channel.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/salvage.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    if (cluster->ring.absence != ABSENCE_DISCARDING || a->command->u.plan_begin.from != cluster->master) {
        return FSM_REFUSE(a, FSM_INVALID, "discard: no operator has asked for it in %s", cluster->name);
    }
    if (cluster->reigns_n == 1) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "discard: a failover of %s did not finish", cluster->name);
}

static void describe(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, aim_discard, s->cluster->name);
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    switch ((int)plan->step) {
    case STEP_SHUT: return c->next == STEP_PREPARE || c->next == STEP_APPLY;
    case STEP_PREPARE: return c->next == STEP_CATCH_UP;
    case STEP_CATCH_UP: return c->next == STEP_APPLY;
    case STEP_APPLY: return c->next == STEP_REPOINT;
    default: return c->next == STEP_DONE;
    }
}

static enum fsm_code check_shut(const struct fsm_step_context *s)
{
    if (s->cluster->ring.is_undoing == (s->c->next == STEP_APPLY)) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_UNSAFE, "discard: the undoing continues exactly when it has begun");
}

static enum fsm_code check_saved(const struct fsm_step_context *s)
{
    const struct fsm_salvage *saved = fsm_salvage_of_discard(s->a->state, s->cluster);

    if (saved != NULL && fsm_salvage_is_whole(saved) && saved->tail.size > 0 && saved->tail.obstacle[0] == '\0') {
        return FSM_OK;
    }
    return FSM_REFUSE(s->a, FSM_UNSAFE, "discard: the transactions of %s are not saved, or must stay",
                      s->cluster->name);
}

static fsm_set needs(const struct fsm_step_context *s)
{
    return fsm_set_one(s->plan->from);
}

/* The proof begins at a position that is about to be undone. */
static void enact_catch_up(const struct fsm_step_context *s)
{
    s->cluster->ring.is_undoing = true;
    s->cluster->reigns[0].lossless = false;
    FSM_TEXT_SET(s->cluster->reigns[0].since, "");
    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        bool is_replica = i != s->cluster->master && s->cluster->servers[i].state == SERVER_MEMBER;

        if (is_replica) fsm_doubt_add(s->a, s->cluster, i, DOUBT_BY_UNDO);
    }
}

static void enact_apply(const struct fsm_step_context *s)
{
    struct fsm_state *state = s->a->state;
    const struct fsm_salvage *saved = fsm_salvage_of_discard(state, s->cluster);

    if (saved->is_undone) return;
    state->salvages[saved - state->salvages].is_undone = true;
    FSM_RECORD(s->a, s->cluster, unsent_undone, s->cluster->name, PHRASE_NUMBER(saved->id));
}

static void enact_repoint(const struct fsm_step_context *s)
{
    fsm_ring_set(s->a, s->cluster, ABSENCE_CATCHING_UP, "");
}

/* Before APPLY nothing is changed, so the operator decides again. */
static void undo(struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    (void)plan;
    if (!cluster->ring.is_undoing) cluster->ring.absence = ABSENCE_LOST;
}

static bool must_go_on(const struct fsm_plan *plan)
{
    return plan->step == STEP_APPLY || plan->step == STEP_REPOINT;
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    HOLDS(cluster->ring.absence == ABSENCE_DISCARDING && plan->from == cluster->master && cluster->reigns_n == 1,
          "transactions are discarded only in a cluster that an operator returns so (R4)");
    return NULL;
}

static const struct fsm_kind_step steps[] = {
    {STEP_SHUT, NULL, check_shut, NULL, NULL},
    {STEP_PREPARE, NULL, check_saved, NULL, NULL},
    {STEP_CATCH_UP, needs, check_saved, enact_catch_up, NULL},
    {STEP_APPLY, needs, check_saved, enact_apply, NULL},
    {STEP_REPOINT, needs, NULL, enact_repoint, NULL},
};

const struct fsm_kind fsm_kind_discard = {
    .version = 2,
    .locks = FSM_LOCK_REIGN,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM,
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
