/* NEUTRALISE: judges the transactions that a replica has and its master lacks. PURE.
 *
 * PREPARE reads them; its reason is their statement. If the plan ends there, the replica is quarantined. Else they
 * change no row: at CATCH_UP the master takes their GTIDs, or at APPLY the replica forgets them. An end without a
 * reason changes no server; its target has the GTIDs that a failover may pass over. */
#include "fsm/kinds/kind_parts.h"
#include "fsm/version.h"

bool fsm_server_is_errant(const struct fsm_server *server)
{
    return server->state == SERVER_QUARANTINED && phrase_has(server->reason, PHRASE_errant);
}

/* This quarantine may end by itself, so it must not replace another one. */
static bool may_judge(const struct fsm_server *server)
{
    return !server->maintenance && (server->state == SERVER_MEMBER || fsm_server_is_errant(server));
}

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (c->from >= cluster->servers_n || c->from == c->to || c->to != cluster->master ||
        !may_judge(&cluster->servers[c->from])) {
        return FSM_REFUSE(a, FSM_INVALID, "neutralise: %s is not a replica of %s", fsm_server_name(cluster, c->from),
                          fsm_server_name(cluster, c->to));
    }
    return FSM_OK;
}

static void describe(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, aim_neutralise, FSM_NAME_OF(s, from), FSM_NAME_OF(s, to));
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    return c->next == STEP_DONE || (plan->step == STEP_PREPARE && (c->next == STEP_CATCH_UP || c->next == STEP_APPLY));
}

static void quarantine(const struct fsm_step_context *s)
{
    char buffer[FSM_TEXT_SIZE];
    struct text reason = TEXT_ON(buffer);

    if (!may_judge(&s->cluster->servers[s->plan->from])) return;
    PHRASE_ADD(&reason, s->a->state->version, errant);
    PHRASE_ADD(&reason, s->a->state->version, why);
    text_add(&reason, s->c->reason);
    fsm_quarantine(s->a, s->cluster, s->plan->from, buffer);
    s->cluster->servers[s->plan->from].is_judged = s->c->next == STEP_DONE;
}

static void enact_prepare(const struct fsm_step_context *s)
{
    /* MySQL has no position in the middle of its reset. */
    bool loses_position = s->c->next == STEP_APPLY && s->cluster->flavour != FLAVOUR_MARIADB;

    if (s->c->reason[0] != '\0' && (s->c->next == STEP_DONE || loses_position)) quarantine(s);
    if (s->c->next == STEP_DONE && s->c->reason[0] != '\0') return;
    FSM_TEXT_SET(s->plan->target, s->c->target);
    FSM_TEXT_SET(s->plan->reason, s->c->reason);
    /* S9: MariaDB refuses a transaction that was under way only when it logs it. DDL and changes of tables without
     * transactions are done by then, and are done again after the reset. */
    if (s->cluster->flavour == FLAVOUR_MARIADB && s->c->reason[0] != '\0') {
        fsm_doubt_add(s->a, s->cluster, s->plan->from, DOUBT_BY_REPEAT);
    }
}

static void enact_cure(const struct fsm_step_context *s)
{
    if (s->plan->reason[0] == '\0') return; /* It had executed none, and only had to replicate again. */
    if (s->plan->step == STEP_APPLY) FSM_RECORD(s->a, s->cluster, errant_reset, FSM_NAME_OF(s, from), s->plan->reason);
    else FSM_RECORD(s->a, s->cluster, errant_taken, FSM_NAME_OF(s, from), s->plan->reason);
    FSM_TEXT_SET(s->plan->reason, "");
}

static const struct fsm_kind_step steps[] = {
    {STEP_PREPARE, NULL, NULL, enact_prepare, NULL},
    {STEP_APPLY, NULL, NULL, enact_cure, NULL},
    {STEP_CATCH_UP, NULL, NULL, enact_cure, NULL},
};

const struct fsm_kind fsm_kind_neutralise = {
    .version = FSM_VERSION_NEUTRALISE,
    .locks = FSM_LOCK_CHANNEL,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO,
    .required = FSM_PLAN_FROM | FSM_PLAN_TO,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = describe,
    .may_follow = may_follow,
};
