/* A primary site east and its standby west, of four servers each, as the leader sees them. */
#ifndef REGENT_TESTS_SITES_FIXTURE_H
#define REGENT_TESTS_SITES_FIXTURE_H

#include "fsm/channel.h"
#include "plan/plan.h"
#include "tests/unit/proto_fixture.h"

enum { EAST, WEST, SITES_N, SERVERS_N = 4, MANAGERS_N = 3, MASTER = 0, ACKER = 1, ALL = 15, LATE_MS = 70000 };

static struct fixture *x;
static struct view views[SITES_N];
static struct verb_outcome outcomes[FSM_SERVERS_MAX];
static struct plan_input in;
static struct plan_update update;
static struct fsm_cluster *east, *west;
[[maybe_unused]] static const struct fsm_plan *plan;
[[maybe_unused]] static char said[2048];

static struct view_facts *facts(uint8_t site, uint8_t server)
{
    return &views[site].managers[0].servers[server].facts;
}

static void observe(uint8_t site, fsm_set servers, enum view_outcome outcome)
{
    for (uint8_t m = 0; m < MANAGERS_N; m++) {
        views[site].managers[m].heard = true;
        for (uint8_t i = 0; i < SERVERS_N; i++) {
            if (!fsm_set_has(servers, i)) continue;
            views[site].managers[m].servers[i].outcome = outcome;
            views[site].managers[m].servers[i].facts = *facts(site, i);
        }
    }
}

static void add_site(uint8_t site, const char *name)
{
    struct fsm_cluster *c = &x->state->clusters[site];
    (void)TEXT_COPY(c->name, name);
    c->site = (struct fsm_site){.primary = "east", .epoch = 1};
    views[site].managers_n = MANAGERS_N;
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        struct view_facts *f = facts(site, i);
        c->servers[i].server_id = 10u * site + i + 1;
        *f = (struct view_facts){.set = true, .supported = true, .durable = true, .started_s = 1000u + i,
                                 .read_only = site == WEST || i != MASTER, .channels_n = i != MASTER,
                                 .binlog_on = true, .log_replica_updates = true, .gtid_strict = true,
                                 .binlog = "0-1-10", .executed = "0-1-10"};
        (void)TEXT_COPY(f->identity, c->servers[i].identity);
    }
    observe(site, ALL, VIEW_OK);
}

static int setup(void **arg)
{
    (void)fixture_setup(arg);
    x = *arg;
    fixture_enrolled(x);
    x->state->version = 3;
    x->state->version_since = x->index;
    east = &x->state->clusters[EAST];
    west = &x->state->clusters[WEST];
    *west = *east;
    memset(views, 0, sizeof(views));
    memset(outcomes, 0, sizeof(outcomes));
    add_site(EAST, "east");
    add_site(WEST, "west");
    west->channels[west->channels_n++].spec = (struct fsm_channel_spec){
        "site-west", "east", "west", POSITIONING_GTID, FSM_SOURCE_ACKER, .timeout_ms = FSM_LOST_MAX_MS};
    fsm_graph_update(x->state);
    in = (struct plan_input){.state = x->state, .view = &views[EAST], .others = {[WEST] = &views[WEST]},
                             .outcomes = outcomes, .may_act = true, .try_ms = 10, .led_ms = LATE_MS};
    return 0;
}

static inline void decide(void)
{
    plan_step(&in, &update);
    if (!update.propose) return;
    x->command = update.command;
    fixture_ok(x);
}

/* The verbs of one round end so, and the next round follows. */
static inline void perform(enum verb_state state)
{
    decide();
    assert_true(update.verbs_n > 0);
    for (const struct verb *v = update.verbs; v < update.verbs + update.verbs_n; v++) {
        outcomes[v->server] = (struct verb_outcome){v->kind, v->token, v->step, state, .attempts = 2};
        (void)TEXT_COPY(views[EAST].readings[v->server].executed, facts(EAST, v->server)->binlog);
    }
    decide();
}

static inline struct work turn_to_west(void)
{
    in.cluster = WEST;
    in.view = &views[WEST];
    in.others[EAST] = &views[EAST];
    memset(&update, 0, sizeof(update));
    return (struct work){.in = &in, .cluster = west, .update = &update};
}

#endif
