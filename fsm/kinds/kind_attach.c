/* ATTACH: another replica acknowledges, as the new backup or beside the backup. PURE. A1.
 *
 * The reign stays lossless: A only grows, and the new acker counts in the incarnation in which it joins. The former
 * backup stays in A until a plan DETACH has taken it out. */
#include "fsm/kinds/kind_parts.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    if (cluster->durability != DURABILITY_ASYNC && fsm_reign_current(cluster)->k == 0) {
        return FSM_REFUSE(a, FSM_INVALID, "attach: commits of %s wait for no semi-sync replica", cluster->name);
    }
    return fsm_check_replica(a, cluster, a->command->u.plan_begin.acker);
}

static bool keeps_backup(const struct fsm_plan *plan)
{
    return text_equal(plan->verdict, FSM_ACKER_JOINS);
}

static void describe(const struct fsm_step_context *s)
{
    if (keeps_backup(s->plan)) FSM_SAY(s->a, aim_acker, FSM_NAME_OF(s, acker), FSM_NAME_OF(s, to));
    else FSM_SAY(s->a, aim_backup, FSM_NAME_OF(s, acker), FSM_NAME_OF(s, to));
    if (s->cluster->backup != FSM_SERVER_NONE && !keeps_backup(s->plan)) {
        FSM_SAY(s->a, aim_in_place_of, fsm_server_name(s->cluster, s->cluster->backup));
    }
}

static enum fsm_code check_member(const struct fsm_step_context *s)
{
    return fsm_check_replica(s->a, s->cluster, s->plan->acker);
}

static enum fsm_code check_prepare(const struct fsm_step_context *s)
{
    if (s->c->started_s[s->plan->acker] != 0) return check_member(s);
    return FSM_REFUSE(s->a, FSM_INVALID, "the start time of %s is missing",
                      fsm_server_name(s->cluster, s->plan->acker));
}

/* A server that is in A already keeps its incarnation: it may have lost acknowledged writes in a restart (A4). */
static void enact_prepare(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = fsm_step_reign(s);
    uint8_t acker = s->plan->acker;

    if (fsm_has_no_ackers(s) || fsm_set_has(reign->ackers, acker)) return;
    reign->ackers |= fsm_set_one(acker);
    reign->started_s[acker] = s->c->started_s[acker];
}

static void enact_establish(const struct fsm_step_context *s)
{
    if (keeps_backup(s->plan)) return;
    s->cluster->backup = s->plan->acker;
    fsm_roles_set(s->cluster);
}

static void describe_establish(const struct fsm_step_context *s)
{
    if (keeps_backup(s->plan)) FSM_SAY(s->a, is_acker, FSM_NAME_OF(s, acker));
    else FSM_SAY(s->a, is_backup, FSM_NAME_OF(s, acker));
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);

    HOLDS(plan->to == cluster->master && reign != NULL, "an acker attaches to the master");
    HOLDS(plan->step == STEP_PREPARE || cluster->durability == DURABILITY_ASYNC ||
              fsm_set_has(reign->ackers, plan->acker),
          "a server that is to acknowledge is a member of A first (A1)");
    return NULL;
}

static const struct fsm_kind_step steps[] = {
    {STEP_PREPARE, NULL, check_prepare, enact_prepare, fsm_describe_ackers},
    {STEP_ESTABLISH, NULL, check_member, enact_establish, describe_establish},
};

const struct fsm_kind fsm_kind_attach = {
    .version = 2,
    .locks = FSM_LOCK_CHANNEL,
    .stops_receivers = true,
    .servers = FSM_PLAN_TO | FSM_PLAN_ACKER,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_REIGN,
    .check = check,
    .describe = describe,
    .invariant = invariant,
};
