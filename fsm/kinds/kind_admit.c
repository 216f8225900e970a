/* ADMIT: a server that was declared later, or was not ready at the enrolment, becomes a member. PURE. */
#include <string.h>

#include "fsm/kinds/kind_parts.h"
#include "fsm/version.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (!fsm_server_is(cluster, c->from, SERVER_NEW) || cluster->servers[c->from].maintenance) {
        return FSM_REFUSE(a, FSM_INVALID, "admit: %s is not a new server of %s", fsm_server_name(cluster, c->from),
                          cluster->name);
    }
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    bool lacks_acker = reign != NULL && reign->k == 0;
    bool may_be_acker = c->acker == c->from && lacks_acker && a->state->version >= FSM_VERSION_ADMIT_ACKER;
    if (c->acker != FSM_SERVER_NONE && !may_be_acker) {
        return FSM_REFUSE(a, FSM_UNSAFE, "admit: %s may acknowledge only while no other server of %s does",
                          fsm_server_name(cluster, c->from), cluster->name);
    }
    return fsm_job_check_release(a, &cluster->servers[c->from]);
}

static enum fsm_code check_prepare(const struct fsm_step_context *s)
{
    uint8_t from = s->plan->from;
    const char *identity = s->c->identity[from];
    uint32_t server_id = s->c->server_id[from];

    if (identity[0] == '\0') {
        return FSM_REFUSE(s->a, FSM_INVALID, "%s has no identity", fsm_server_name(s->cluster, from));
    }
    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        const struct fsm_server *other = &s->cluster->servers[i];
        bool is_same_id = server_id != 0 && server_id == other->server_id;

        if (i == from || (!is_same_id && !text_equal(identity, other->identity))) continue;
        return FSM_REFUSE(s->a, FSM_INVALID, "%s and %s have the same %s", fsm_server_name(s->cluster, i),
                          fsm_server_name(s->cluster, from), is_same_id ? "server_id" : "identity");
    }
    return FSM_OK;
}

static void enact_prepare(const struct fsm_step_context *s)
{
    struct fsm_server *server = &s->cluster->servers[s->plan->from];

    FSM_TEXT_SET(server->identity, s->c->identity[s->plan->from]);
    server->server_id = s->c->server_id[s->plan->from];
    if (server->state == SERVER_NEW) server->state = SERVER_MEMBER;
    /* A6: a member outside A is taken to have its flag off, also while it cannot be read. */
    struct fsm_reign *reign = fsm_reign_find(s->cluster, s->cluster->epoch);
    if (reign != NULL) reign->ackers |= fsm_set_one(s->plan->acker);
    memset(&server->fork, 0, sizeof(server->fork)); /* An operator may have made its copy. */
    /* With the option file of an earlier master it has skipped that one's transactions, for their server_id. */
    bool is_by_hand = server->doubt.state == fsm_doubt_state_none; /* An agent's copy is in doubt already. */
    if (is_by_hand && s->cluster->epoch > 1) fsm_doubt_add(s->a, s->cluster, s->plan->from, DOUBT_BY_HAND);
}

static const struct fsm_kind_step steps[] = {{STEP_PREPARE, NULL, check_prepare, enact_prepare, NULL}};

const struct fsm_kind fsm_kind_admit = {
    .version = 2,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_MASTER,
    .check = check,
    .aim = PHRASE_aim_member,
};
