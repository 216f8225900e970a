/* DEGRADE: a master continues although no server acknowledges. PURE. A7, A9.
 *
 * A change that weakens a reign is committed as the plan begins, before the master is changed; a change that
 * strengthens it (PROTECT) as the plan ends, when it is in force. So a leader that dies in between leaves a reign that
 * promises too little, never too much. The proof of the reign is separate (fsm/proof.c). */
#include "fsm/kinds/kind_parts.h"
#include "fsm/site.h"
#include "lib/base/mutant.h"

const char *fsm_protection_invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    const struct fsm_reign *current = fsm_reign_current(cluster);

    HOLDS(plan->to == cluster->master && plan->epoch == cluster->epoch && current != NULL && current->k == 0,
          "a master whose protection changes has no acker that counts (A7, A9)");
    return NULL;
}

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    if (fsm_durability_now(cluster) == DURABILITY_LOSSLESS) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is lossless: its commits wait for a semi-sync replica", cluster->name);
    }
    return FSM_OK;
}

static void begin(struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    struct fsm_reign *reign = fsm_reign_find(cluster, cluster->epoch);
    bool was_protected = reign->k > 0;

    (void)plan;
    reign->k = 0;
    if (!MUTANT(degrade_unsaid)) {
        reign->lossless = false;
        FSM_TEXT_SET(reign->since, "");
    }
    if (!was_protected || fsm_site_is_standby(cluster)) return;
    FSM_RECORD(a, cluster, degraded, PHRASE_NUMBER(reign->epoch), cluster->name,
               fsm_server_name(cluster, reign->master));
}

static void describe(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, aim_degrade, FSM_NAME_OF(s, to));
}

static void describe_open(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, commits_do_not_wait, FSM_NAME_OF(s, to));
}

static const struct fsm_kind_step steps[] = {{STEP_OPEN, NULL, NULL, NULL, describe_open}};

const struct fsm_kind fsm_kind_degrade = {
    .version = 2,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_REIGN,
    .check = check,
    .begin = begin,
    .describe = describe,
    .invariant = fsm_protection_invariant,
};
