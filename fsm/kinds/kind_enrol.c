/* ENROL: a running cluster is adopted, and its first reign listed. PURE.
 *
 * PREPARE gives each server its identity and lists the reign of the running master; VERIFY proves that its acker
 * acknowledges (A7). */
#include <string.h>

#include "fsm/history.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/restore.h"
#include "fsm/version.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (cluster->epoch != 0) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s is registered already", cluster->name);
    }
    if (c->to >= cluster->servers_n || cluster->servers[c->to].state == SERVER_QUARANTINED) {
        return FSM_REFUSE(a, FSM_INVALID, "registration of %s: %s cannot be adopted as its master", cluster->name,
                          fsm_server_name(cluster, c->to));
    }
    fsm_set others = cluster->acks_n > 1 ? fsm_set_all(cluster) & ~fsm_set_one(c->to) : 0;
    if (!fsm_acker_is_possible(cluster, c) || (c->partners & ~others) != 0) {
        return FSM_REFUSE(a, FSM_INVALID, "registration of %s: no such semi-sync replica", cluster->name);
    }
    return fsm_restore_check_enrol(a, cluster);
}

static fsm_set prepare_needs(const struct fsm_step_context *s)
{
    return fsm_set_one(s->plan->to);
}

static enum fsm_code check_prepare(const struct fsm_step_context *s)
{
    const struct fsm_cmd_plan_step *c = s->c;

    if (c->identity[s->plan->to][0] == '\0') {
        return FSM_REFUSE(s->a, FSM_INVALID, "the master %s has no identity", fsm_server_name(s->cluster, s->plan->to));
    }
    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        const struct fsm_server *server = &s->cluster->servers[i];

        if (c->identity[i][0] != '\0' && server->is_abandoned) return fsm_job_check_release(s->a, server);
        for (uint8_t j = 0; j < i && c->identity[i][0] != '\0'; j++) {
            bool is_same_id = c->server_id[i] != 0 && c->server_id[i] == c->server_id[j];

            if (c->identity[j][0] == '\0') continue;
            if (!is_same_id && !text_equal(c->identity[i], c->identity[j])) continue;
            return FSM_REFUSE(s->a, FSM_INVALID, "%s and %s have the same %s", fsm_server_name(s->cluster, j),
                              fsm_server_name(s->cluster, i), is_same_id ? "server_id" : "identity");
        }
    }
    if (!fsm_reign_fits(s->cluster, s->plan, s->plan->to)) {
        return FSM_REFUSE(s->a, FSM_FULL, "%d old masters may still commit: that is the limit", FSM_REIGNS_MAX);
    }
    return FSM_OK;
}

/* An enrolment that failed has listed the master that was declared then. Regent has promised nothing for that one, and
 * its reign has no proof, so it would hinder every failover. */
static void forget_other_master(const struct fsm_step_context *s)
{
    if (s->a->state->version < FSM_VERSION_ENROL_AGAIN || s->cluster->master == s->plan->to) return;
    s->cluster->reigns_n = 0;
    memset(s->cluster->reigns, 0, sizeof(s->cluster->reigns));
}

static void enact_prepare(const struct fsm_step_context *s)
{
    struct fsm_plan *plan = s->plan;

    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        struct fsm_server *server = &s->cluster->servers[i];

        if (s->c->identity[i][0] == '\0') continue;
        FSM_TEXT_SET(server->identity, s->c->identity[i]);
        server->server_id = s->c->server_id[i];
        s->cluster->boots_open |= s->c->boots_open & FSM_BIT(i);
        if (server->state == SERVER_NEW) server->state = SERVER_MEMBER;
        memset(&server->fork, 0, sizeof(server->fork)); /* An operator may have made its copy. */
    }
    if (!fsm_server_is(s->cluster, plan->acker, SERVER_MEMBER)) plan->acker = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        bool is_member = fsm_server_is(s->cluster, i, SERVER_MEMBER);
        if (!is_member || plan->acker == FSM_SERVER_NONE) plan->partners &= ~FSM_BIT(i);
    }
    forget_other_master(s);
    s->cluster->master = plan->to;
    s->cluster->backup = plan->acker;
    fsm_reign_begin(s, plan->acker);
    /* A6: from here on they have an identity, which otherwise says that the flag is off. */
    struct fsm_reign *reign = fsm_reign_find(s->cluster, plan->epoch);
    MUST(reign != NULL);
    reign->flagged |= s->c->flagged & fsm_set_all(s->cluster) & ~(reign->ackers | FSM_BIT(plan->to));
}

static void enact_verify(const struct fsm_step_context *s)
{
    fsm_reign_prove(s);
    struct fsm_reign *reign = fsm_step_reign(s);
    if (reign->lossless) reign->flagged = 0; /* The proof has seen that none of them acknowledges. */
    s->cluster->epoch = s->plan->epoch;
    if (s->cluster->history.id == 0) fsm_history_begin(s->a, s->cluster);
    fsm_roles_set(s->cluster);
}

static const struct fsm_kind_step steps[] = {
    {STEP_PREPARE, prepare_needs, check_prepare, enact_prepare, fsm_describe_choice},
    {STEP_VERIFY, fsm_step_reign_servers, NULL, enact_verify, fsm_describe_master},
};

const struct fsm_kind fsm_kind_enrol = {
    .version = 1,
    .locks = FSM_LOCK_REIGN,
    .servers = FSM_PLAN_TO | FSM_PLAN_ACKER | FSM_PLAN_PARTNERS,
    .has_epoch = true,
    .moves_mode = true,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_NOTHING,
    .check = check,
    .describe = fsm_describe_aim,
};
