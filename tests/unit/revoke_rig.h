/* A failover at its step REVOKE, with answers that a test gives.
 *
 * "shop" of handmade.h: db1 was its master and is gone, A = {db2}, db3 and db4 follow; plan 117 replaces db1. */
#ifndef REGENT_TESTS_UNIT_REVOKE_RIG_H
#define REGENT_TESTS_UNIT_REVOKE_RIG_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "plan/failover/failover.h"
#include "plan/reject.h"
#include "tests/unit/handmade.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2, DB4 = 3 };
enum { LATE_MS = 400, SOON_MS = 100, SEEN_MS = 10 }; /* Ages: others are waited for no longer; a while; of the view. */

static struct handmade *h;
static struct fsm_cluster *cluster;
static struct fsm_plan *plan;
static struct plan_update update;
static int64_t step_ms;
static struct host_view agent; /* Of each server; it counts while it is connected. */

static inline int setup(void **state)
{
    (void)state;
    h = handmade_new();
    cluster = &h->state.clusters[0];
    plan = handmade_plan(h, PLAN_STATE_RUNNING, STEP_REVOKE);
    plan->revoked = 0;
    memset(plan->found, 0, sizeof(plan->found));
    plan->target[0] = '\0';
    plan->epoch = 9;
    handmade_fails(h, DB1, VIEW_REFUSED);
    step_ms = 0;
    agent = (struct host_view){0};
    return 0;
}

static inline int teardown(void **state)
{
    (void)state;
    free(h);
    return 0;
}

static inline struct verb_outcome *says(uint8_t server, enum verb_kind kind, enum verb_state state, int64_t age_ms)
{
    struct verb_outcome *o = &h->outcomes[server];
    *o = (struct verb_outcome){.kind = kind, .token = 117, .step = STEP_REVOKE, .state = state, .age_ms = age_ms};
    h->view.readings[server] = (struct view_reading){.set = true, .started_s = HANDMADE_STARTED_S};
    return o;
}

static inline struct verb_outcome *is_revoked(uint8_t server, int64_t age_ms, const char *received,
                                              const char *executed)
{
    struct verb_outcome *o = says(server, VERB_REVOKE, VERB_STATE_DONE, age_ms);
    TEXT_COPY(h->view.readings[server].received, received);
    TEXT_COPY(h->view.readings[server].executed, executed);
    return o;
}

static inline struct verb_outcome *is_closed(uint8_t server, int64_t age_ms, const char *executed)
{
    struct verb_outcome *o = says(server, VERB_CLOSE, VERB_STATE_DONE, age_ms);
    TEXT_COPY(h->view.readings[server].received, executed);
    TEXT_COPY(h->view.readings[server].executed, executed);
    return o;
}

/* It receives no more, and has forgotten how far it had. */
static inline void has_forgotten(uint8_t server, const char *executed)
{
    struct verb_outcome *o = says(server, VERB_REVOKE, VERB_STATE_FAILED, LATE_MS);
    o->forgotten = true;
    TEXT_COPY(h->view.readings[server].executed, executed);
}

/* The old master answers again, read-only, in the incarnation that acknowledged. */
static inline void master_returns(void)
{
    for (uint8_t m = 0; m < 3; m++) {
        struct view_observation *o = &h->view.managers[m].servers[DB1];
        *o = (struct view_observation){.outcome = VIEW_OK, .age_ms = SEEN_MS, .ok_age_ms = SEEN_MS,
                                       .alive_age_ms = SEEN_MS};
        handmade_facts(&o->facts, cluster, DB1);
        o->facts.read_only = true;
    }
}

/* A candidate of an earlier plan, which was asked to open: epoch 2, with 'ackers'. */
static inline struct fsm_reign *was_promoted(uint8_t server, fsm_set ackers)
{
    struct fsm_reign *r = &cluster->reigns[cluster->reigns_n++];
    *r = (struct fsm_reign){.epoch = cluster->epoch + cluster->reigns_n - 1u, .master = server, .k = 1,
                            .ackers = ackers, .lossless = true, .since = "0-11-3", .token = 60, .opened = true};
    for (uint8_t i = 0; i < 4; i++) r->started_s[i] = HANDMADE_STARTED_S;
    return r;
}

static inline void decide(void)
{
    struct plan_input in = {.state = &h->state, .cluster = 0, .view = &h->view, .outcomes = h->outcomes,
                            .step_ms = step_ms, .try_ms = step_ms, .may_act = true,
                            .wall = {HANDMADE_TIME + step_ms * 1000}};
    struct work w = {.in = &in, .cluster = cluster, .plan = plan, .update = &update};
    for (uint8_t i = 0; agent.is_connected && i < cluster->servers_n; i++) in.hosts[i] = &agent;
    memset(&update, 0, sizeof(update));
    revoke_step(&w);
}

/* What is asked of 'server' now; VERB_none: nothing. */
static inline enum verb_kind asked(uint8_t server)
{
    decide();
    for (uint8_t i = 0; i < update.verbs_n; i++) {
        if (update.verbs[i].server == server) return update.verbs[i].kind;
    }
    return VERB_none;
}

static inline void assert_waits(void)
{
    decide();
    assert_false(update.propose);
}

static inline const char *assert_fails(void)
{
    decide();
    assert_true(update.propose);
    assert_int_equal(update.command.kind, CMD_PLAN_END);
    return update.command.u.plan_end.reason;
}

/* The step ends with 'to' as the candidate. */
static inline const struct fsm_cmd_plan_step *assert_goes_on(uint8_t to, const char *target)
{
    const struct fsm_cmd_plan_step *s = &update.command.u.plan_step;
    decide();
    if (!update.propose) fail_msg("waits: %s", update.why);
    if (update.command.kind != CMD_PLAN_STEP) fail_msg("%s", PHRASE_SHOWN(update.command.u.plan_end.reason));
    assert_int_equal(update.verbs_n, 0); /* Nothing is done beside what is yet to be committed (S1). */
    assert_int_equal(s->next, STEP_APPLY);
    assert_int_equal(s->to, to);
    assert_string_equal(s->target, target);
    return s;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif
