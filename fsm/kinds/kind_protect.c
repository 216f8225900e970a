/* PROTECT: commits wait for an acker again. PURE. A1, A2, A7; the order of commits and changes:
 * fsm/kinds/kind_degrade.c. */
#include "fsm/kinds/kind_parts.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (cluster->durability == DURABILITY_ASYNC) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is async: it has no semi-sync replica", cluster->name);
    }
    if (fsm_reign_current(cluster)->k > 0) {
        return FSM_REFUSE(a, FSM_INVALID, "commits of %s wait for a semi-sync replica already", cluster->name);
    }
    return fsm_check_replica(a, cluster, c->acker);
}

/* A1: it is a member of A before its flag is set. */
static void begin(struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    (void)a;
    fsm_reign_find(cluster, cluster->epoch)->ackers |= fsm_set_one(plan->acker);
}

static void describe(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, aim_protect, FSM_NAME_OF(s, acker), FSM_NAME_OF(s, to));
}

static enum fsm_code check_establish(const struct fsm_step_context *s)
{
    const struct fsm_reign *reign = fsm_reign_current(s->cluster);
    fsm_set kept = fsm_set_one(s->plan->acker);

    MUST(reign != NULL);
    if (!fsm_server_is(s->cluster, s->plan->acker, SERVER_MEMBER)) {
        return FSM_REFUSE(s->a, FSM_INVALID, "%s cannot acknowledge any more",
                          fsm_server_name(s->cluster, s->plan->acker));
    }
    if ((s->c->revoked & ~(reign->ackers & ~kept)) != 0) {
        return FSM_REFUSE(s->a, FSM_INVALID, "revoked at the end of protect: no such semi-sync replica, or the one "
                          "that is needed");
    }
    return FSM_OK;
}

static void enact_establish(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = fsm_reign_find(s->cluster, s->cluster->epoch);

    MUST(reign != NULL);
    fsm_reign_release(reign, s->c->revoked);
    reign->k = 1;
    fsm_lease_note_started(s->a, s->cluster, reign, s->c->started_s[reign->master]);
    fsm_reign_started_set(reign, s->c->started_s, s->c->no_tx);
    s->cluster->backup = s->plan->acker;
    fsm_roles_set(s->cluster);
}

static void describe_establish(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, commits_wait, FSM_NAME_OF(s, to), FSM_NAME_OF(s, acker));
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    const char *broken = fsm_protection_invariant(cluster, plan);

    if (broken != NULL) return broken;
    HOLDS(fsm_set_has(fsm_reign_current(cluster)->ackers, plan->acker),
          "a server that is to acknowledge is a member of A first (A1)");
    return NULL;
}

static const struct fsm_kind_step steps[] = {
    {STEP_ESTABLISH, NULL, check_establish, enact_establish, describe_establish},
};

const struct fsm_kind fsm_kind_protect = {
    .version = 2,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_REIGN,
    .check = check,
    .begin = begin,
    .describe = describe,
    .invariant = invariant,
};
