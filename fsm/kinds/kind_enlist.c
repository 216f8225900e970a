/* ENLIST: an SQL node of an NDB cluster gets Regent's schema and its identity, and writes a pulse. PURE. N4. */
#include "fsm/channel.h"
#include "fsm/kinds/kind_parts.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    uint8_t from = a->command->u.plan_begin.from;

    if (from < cluster->servers_n) return FSM_OK;
    return FSM_REFUSE(a, FSM_INVALID, "enlist: %s has no such server", cluster->name);
}

static void describe(const struct fsm_step_context *s)
{
    if (fsm_server_is(s->cluster, s->plan->from, SERVER_NEW)) FSM_SAY(s->a, aim_member, FSM_NAME_OF(s, from));
    else FSM_SAY(s->a, aim_pulse, FSM_NAME_OF(s, from));
}

/* Positions are kept by server id, so an SQL node keeps its id for good. */
static enum fsm_code check_prepare(const struct fsm_step_context *s)
{
    const struct fsm_server *server = &s->cluster->servers[s->plan->from];
    uint32_t id = s->c->server_id[s->plan->from];

    if (s->c->identity[s->plan->from][0] != '\0' && id != 0 && (server->server_id == 0 || server->server_id == id)) {
        return FSM_OK;
    }
    return FSM_REFUSE(s->a, FSM_INVALID, "enlist: %s has no identity, or another server_id", server->name);
}

static void enact_prepare(const struct fsm_step_context *s)
{
    struct fsm_server *server = &s->cluster->servers[s->plan->from];

    FSM_TEXT_SET(server->identity, s->c->identity[s->plan->from]);
    server->server_id = s->c->server_id[s->plan->from];
    server->state = SERVER_MEMBER;
    fsm_removed_ids_replace(s->cluster, server->server_id, 0);
}

static const struct fsm_kind_step steps[] = {{STEP_PREPARE, NULL, check_prepare, enact_prepare, NULL}};

const struct fsm_kind fsm_kind_enlist = {
    .version = 2,
    .is_for_ndb = true,
    .servers = FSM_PLAN_FROM,
    .required = FSM_PLAN_FROM,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = describe,
};
