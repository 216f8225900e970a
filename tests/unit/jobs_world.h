/* The world of plan_world.h with an agent on each host, for the tests of plan/jobs/. */
#ifndef REGENT_TEST_JOBS_WORLD_H
#define REGENT_TEST_JOBS_WORLD_H

#include "plan/jobs.h"
#include "plan/jobs/jobs_private.h"
#include "plan_world.h"
#include "proto/convert.h"

enum { DB1, DB2, DB3, DB4, SERVERS_N };

static struct world *w;
static struct host_view hosts[SERVERS_N];
static int64_t lag_ms; /* Of db4. */
static fsm_set with_temporary_tables;

static inline struct fsm_job *job_of(uint8_t server)
{
    return &world_cluster(w)->servers[server].job;
}

static inline int setup(void **state)
{
    (void)state;
    w = world_begin(SERVERS_N, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    lag_ms = 0;
    with_temporary_tables = 0;
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        hosts[i] =
            (struct host_view){.is_connected = true, .report = {.version = "10.11-MariaDB", .may_rebuild = true}};
    }
    return 0;
}

/* Whatever a test leaves is in a snapshot. */
static inline int teardown(void **state)
{
    struct fsm_state *back = malloc(sizeof(*back));
    void *data;
    size_t size;
    (void)state;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode(back, data, size, NULL), 0);
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        assert_memory_equal(&back->clusters[0].servers[i].job, job_of(i), sizeof(struct fsm_job));
        assert_int_equal(back->clusters[0].servers[i].agent, world_cluster(w)->servers[i].agent);
    }
    assert_int_equal(back->clusters[0].has_vip, world_cluster(w)->has_vip);
    free(data);
    free(back);
    return world_end_clean(w);
}

static inline void run(int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end;) {
        struct plan_input in;
        struct verb_outcome outcomes[FSM_SERVERS_MAX];
        world_tick(w);
        world_input(w, &in, outcomes);
        for (uint8_t i = 0; i < SERVERS_N; i++) {
            hosts[i].report.is_running = w->servers[i].alive;
            hosts[i].down_ms = w->servers[i].alive ? 0 : w->now - w->servers[i].down_at;
            in.hosts[i] = &hosts[i];
            w->view->managers[w->view->self].servers[i].facts.temporary_n = fsm_set_has(with_temporary_tables, i);
        }
        w->view->managers[w->view->self].servers[DB4].facts.channels[0].lag_ms = lag_ms;
        jobs_step(&in, w->update);
        if (w->update->propose) (void)world_propose(w, &w->update->command);
    }
}

/* The agent reports how its step went. */
static inline void report(uint8_t server, enum fsm_plan_state state)
{
    hosts[server].report.token = job_of(server)->token;
    hosts[server].report.state = state;
    run(WORLD_TICK_MS);
    hosts[server].report.token = fsm_job_runs(job_of(server)) ? hosts[server].report.token : job_of(server)->token;
}

static inline void kill_server(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
}

static inline int64_t await_job(uint8_t server, enum fsm_job_kind kind)
{
    int64_t began = w->now;
    while (!fsm_job_runs(job_of(server)) && w->now - began < 100000) run(WORLD_TICK_MS);
    assert_true(fsm_job_runs(job_of(server)));
    assert_int_equal(job_of(server)->kind, kind);
    return w->now - began;
}

static inline void diverge(uint8_t server)
{
    w->servers[server].applier = false;
    w->servers[server].sql_errno = 1062;
}

static inline enum fsm_code ask(uint8_t server, struct fsm_cmd_job job)
{
    static struct fsm_command c;
    c = (struct fsm_command){.kind = CMD_JOB, .time.us = w->now * 1000, .u.job = job};
    (void)TEXT_COPY(c.u.job.cluster, "shop");
    (void)TEXT_COPY(c.u.job.server, world_name(w, server));
    if (job.token == 0) c.u.job.token = job_of(server)->token;
    enum fsm_code code = world_propose(w, &c);
    w->refused_n -= code != FSM_OK;
    return code;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif
