/* REJOIN: a replaced master becomes a replica, and a member again. PURE.
 *
 * During PREPARE the transactions that only it has are saved (fsm/salvage.c); APPLY undoes them, up to the plan's
 * target; REPOINT lets it follow the plan's 'to': the master, or a replica that waits for an acker to succeed it. */
#include "fsm/kinds/kind_parts.h"
#include "fsm/salvage.h"
#include "fsm/version.h"

bool fsm_rejoin_is_listed(const struct fsm_cluster *cluster, uint8_t server, bool is_any)
{
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        const struct fsm_reign *reign = &cluster->reigns[i];

        if (reign->loss_accepted && !is_any) continue;
        if (reign->master == server || fsm_set_has(reign->ackers, server)) return true;
    }
    return false;
}

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    bool is_replica = a->state->version >= FSM_VERSION_REJOIN_SOURCE && fsm_server_is(cluster, c->to, SERVER_MEMBER);

    if (c->to != cluster->master && !is_replica) {
        return FSM_REFUSE(a, FSM_INVALID, "rejoin: %s is not the master of %s", fsm_server_name(cluster, c->to),
                          cluster->name);
    }
    if (!fsm_server_is(cluster, c->from, SERVER_QUARANTINED) || cluster->servers[c->from].maintenance ||
        cluster->servers[c->from].identity[0] == '\0') {
        return FSM_REFUSE(a, FSM_INVALID, "rejoin: %s is not a quarantined server of %s",
                          fsm_server_name(cluster, c->from), cluster->name);
    }
    if (fsm_job_check_release(a, &cluster->servers[c->from]) != FSM_OK) return FSM_UNSAFE;
    if (fsm_rejoin_is_listed(cluster, c->from, false)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "rejoin: %s belongs to an epoch that has not ended",
                          fsm_server_name(cluster, c->from));
    }
    return FSM_OK;
}

static void describe(const struct fsm_step_context *s)
{
    const struct fsm_server *server = &s->cluster->servers[s->plan->from];

    if (fsm_server_has_overrun(server)) FSM_SAY(s->a, aim_rejoin_replica, server->name, FSM_NAME_OF(s, to));
    else FSM_SAY(s->a, aim_rejoin, server->name, FSM_NAME_OF(s, to));
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    if (plan->step == STEP_REPOINT) return c->next == STEP_DONE;
    return c->next == STEP_REPOINT || (plan->step == STEP_PREPARE && c->next == STEP_APPLY);
}

/* The whole salvage that ends at 'until'; NULL: there is none. */
static struct fsm_salvage *find_saved(const struct fsm_step_context *s, const char *until)
{
    struct fsm_state *state = s->a->state;
    const struct fsm_salvage *saved = fsm_salvage_newest(state, s->cluster, s->plan->from);

    if (saved == NULL || saved->tail.size == 0 || !fsm_salvage_is_whole(saved)) return NULL;
    return text_equal(saved->tail.until, until) ? &state->salvages[saved - state->salvages] : NULL;
}

/* S5: nothing is undone before it is saved, and only an operator gives up a write that may be acknowledged. */
static enum fsm_code check_prepare(const struct fsm_step_context *s)
{
    const struct fsm_salvage *saved = find_saved(s, s->c->target);
    const char *name = fsm_server_name(s->cluster, s->plan->from);

    if (fsm_rejoin_is_listed(s->cluster, s->plan->from, true) && !s->plan->by_operator) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "rejoin: %s belongs to an epoch whose master was not fenced", name);
    }
    if (s->c->next != STEP_APPLY) return FSM_OK;
    if (saved == NULL) return FSM_REFUSE(s->a, FSM_UNSAFE, "rejoin: the transactions of %s are not saved", name);
    bool is_decided = saved->is_undone || (s->plan->by_operator && s->plan->accept_loss);
    if (saved->tail.obstacle[0] == '\0' && (saved->tail.doubt[0] == '\0' || is_decided)) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_UNSAFE, "rejoin: the transactions of %s must stay", name);
}

static void enact_prepare(const struct fsm_step_context *s)
{
    if (s->c->next != STEP_APPLY) return;
    FSM_TEXT_SET(s->plan->target, s->c->target);
    fsm_doubt_add(s->a, s->cluster, s->plan->from, DOUBT_BY_UNDO);
}

static void enact_apply(const struct fsm_step_context *s)
{
    struct fsm_salvage *saved = find_saved(s, s->plan->target);

    if (saved == NULL || saved->is_undone) return;
    saved->is_undone = true;
    FSM_RECORD(s->a, s->cluster, salvage_undone, saved->server, PHRASE_NUMBER(saved->id));
}

static void enact_repoint(const struct fsm_step_context *s)
{
    struct fsm_server *server = &s->cluster->servers[s->plan->from];

    if (server->state != SERVER_QUARANTINED) return;
    server->state = SERVER_MEMBER;
    FSM_TEXT_SET(server->reason, "");
    fsm_reigns_clear(s->cluster, s->plan->from);
    FSM_RECORD(s->a, s->cluster, rejoined, server->name, FSM_NAME_OF(s, to));
}

static const struct fsm_kind_step steps[] = {
    {STEP_PREPARE, NULL, check_prepare, enact_prepare, NULL},
    {STEP_APPLY, NULL, NULL, enact_apply, NULL},
    {STEP_REPOINT, NULL, NULL, enact_repoint, NULL},
};

const struct fsm_kind fsm_kind_rejoin = {
    .version = 2,
    .locks = FSM_LOCK_CHANNEL,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = describe,
    .may_follow = may_follow,
};
