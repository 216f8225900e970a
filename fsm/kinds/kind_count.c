/* COUNT: changes how many acknowledgements a commit waits for, or sets the committed number again. PURE. A9.
 *
 * A lower k is committed as the plan begins, a higher one as it ends. So the master never waits for fewer ackers than
 * the state says, and the reign stays proven. The way to 0 and back is that of DEGRADE and PROTECT. */
#include "fsm/kinds/kind_parts.h"
#include "fsm/site.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    unsigned k = a->command->u.plan_begin.k, declared = fsm_acks(cluster->acks_n);
    const struct fsm_reign *reign = fsm_reign_current(cluster);

    if (k == 0 || reign->k == 0 || k > declared || k > fsm_set_count(reign->ackers)) {
        return FSM_REFUSE(a, FSM_INVALID, "count: commits of %s cannot wait for %u semi-sync replicas",
                          cluster->name, k);
    }
    if (k < reign->k && k < declared && fsm_durability_now(cluster) == DURABILITY_LOSSLESS) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is lossless: its commits wait for %u semi-sync replicas",
                          cluster->name, declared);
    }
    return FSM_OK;
}

static void begin(struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    struct fsm_reign *reign = fsm_reign_find(cluster, cluster->epoch);

    if (plan->k >= reign->k) return;
    reign->k = plan->k;
    fsm_note_lowered(a, cluster, reign);
}

static void describe(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, aim_count, FSM_NAME_OF(s, to), PHRASE_NUMBER(s->plan->k));
}

/* The command has the incarnations of the ackers that have received its target. */
static enum fsm_code check_establish(const struct fsm_step_context *s)
{
    const struct fsm_reign *reign = fsm_reign_current(s->cluster);
    fsm_set holders = reign->ackers & fsm_started_known(s->c->started_s);

    if (reign->lossless) holders &= fsm_reign_intact(reign, s->c->started_s);
    if (s->plan->k == reign->k || (s->c->target[0] != '\0' && fsm_set_count(holders) >= s->plan->k)) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_UNSAFE, "fewer than %u semi-sync replicas are known to have all that %s has "
                                        "acknowledged",
                      (unsigned)s->plan->k, fsm_server_name(s->cluster, s->plan->to));
}

static void enact_establish(const struct fsm_step_context *s)
{
    fsm_step_reign(s)->k = s->plan->k;
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);

    HOLDS(plan->to == cluster->master && reign != NULL && reign->k <= plan->k,
          "the master is given no lower k than the committed one (A9)");
    return NULL;
}

static const struct fsm_kind_step steps[] = {
    {STEP_ESTABLISH, NULL, check_establish, enact_establish, fsm_describe_ackers},
};

const struct fsm_kind fsm_kind_count = {
    .version = 2,
    .servers = FSM_PLAN_TO,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_REIGN,
    .check = check,
    .begin = begin,
    .describe = describe,
    .invariant = invariant,
};
