/* Simulated clusters in real time: fleet.h. */
#include "tests/tools/endpoints/fleet.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "tests/sim/wire.h"

enum {
    EARLY_US = 1500, /* Events run so much before their time: else each statement would need a wake-up of its own. */
    THINK_US = SIM_S,
    RETRY_US = 2 * SIM_MS,
};

static int64_t read_us(clockid_t clock)
{
    struct timespec t;
    MUST(clock_gettime(clock, &t) == 0);
    return (int64_t)t.tv_sec * SIM_S + t.tv_nsec / 1000;
}

int64_t fleet_now_us(void)
{
    return read_us(CLOCK_MONOTONIC);
}

int64_t fleet_run(struct fleet_cluster *c)
{
    int64_t now_us = fleet_now_us() + c->ahead_us;
    while (sim_next_us(c->sim) <= now_us + EARLY_US) (void)sim_step(c->sim, sim_next_us(c->sim));
    if (sim_now_us(c->sim) < now_us) (void)sim_step(c->sim, now_us);
    return sim_next_us(c->sim) - c->ahead_us;
}

/* --- the client: a write a second, and after an error the next server --- */

static void write_or_connect(void *arg);

static void later(struct fleet_cluster *c, int64_t us)
{
    sim_cancel(c->sim, &c->client_timer);
    c->client_timer = sim_after(c->sim, c->outside, us, write_or_connect, c);
}

static void on_closed(void *arg, enum sim_closed why)
{
    struct fleet_cluster *c = arg;
    (void)why;
    c->client = NULL;
    c->client_at = (c->client_at + 1) % FLEET_SERVERS_N;
    later(c, RETRY_US);
}

static void on_opened(void *arg)
{
    struct fleet_cluster *c = arg;
    (void)sim_stream_send(c->client, &wire_login_new(WIRE_USER_CLIENT, WIRE_PASSWORD, "client")->head.blob);
}

static void on_received(void *arg, struct sim_blob *blob)
{
    struct fleet_cluster *c = arg;
    const struct db_result *result = &((const struct wire_reply *)blob)->result;
    if (result->status != DB_OK) {
        sim_stream_close(c->client);
        on_closed(c, SIM_CLOSED_BY_PEER);
        return;
    }
    later(c, result->sets_n == 0 ? 0 : THINK_US); /* The answer to a login has none. */
    if (result->sets_n == 0) return;
    c->acknowledged = c->writes_n;
    if (c->killed_us == 0 || c->client_at == 0) return;
    printf("back %u %" PRId64 " %s\n", c->number, fleet_now_us() - c->killed_us,
           mysqld_has_write(c->servers[c->client_at], c->before_kill) ? "kept" : "lost");
    c->killed_us = 0;
}

static void write_or_connect(void *arg)
{
    static const struct sim_stream_ops ops = {on_opened, on_received, on_closed};
    struct fleet_cluster *c = arg;
    char sql[64];
    c->client_timer = 0;
    if (c->client == NULL && !mysqld_is_open(c->servers[c->client_at])) {
        on_closed(c, SIM_CLOSED_BY_PEER); /* As after the attempt, which would take the managers' processors. */
        return;
    }
    if (c->client == NULL) {
        c->client = sim_connect(c->sim, c->outside, mysqld_node(c->servers[c->client_at]), &ops, c);
        return;
    }
    (void)snprintf(sql, sizeof sql, "INSERT INTO t.t VALUES (%" PRIu64 ")", ++c->writes_n);
    (void)sim_stream_send(c->client, &wire_query_new(sql)->head.blob);
}

/* --- the servers --- */

void fleet_start(struct fleet_cluster *c, unsigned number, uint16_t port)
{
    *c = (struct fleet_cluster){.number = number, .sim = sim_new(number)};
    c->ahead_us = sim_now_us(c->sim) - fleet_now_us();
    c->outside = sim_node_add(c->sim, "outside", &(struct sim_node_hooks){0});
    sim_boot(c->sim, c->outside);
    for (unsigned i = 0; i < FLEET_SERVERS_N; i++) {
        struct mysqld_options options = mysqld_options(100 * number + i);
        char name[SIM_NAME_SIZE];
        options.port = port;
        options.boot_ms = 1;
        (void)snprintf(name, sizeof name, "127.1.%u.%u", number % 256, i + 1);
        c->servers[i] = mysqld_new(c->sim, name, &options);
        sim_node node = mysqld_node(c->servers[i]);
        sim_clock_jump(c->sim, node, read_us(CLOCK_REALTIME) - sim_wall(c->sim, node).us);
        *sim_link(c->sim, c->outside, node) = *sim_link(c->sim, node, c->outside) = (struct sim_link){.latency_us = 10};
        if (i == 0) mysqld_set_up_master(c->servers[0], true);
        else mysqld_set_up_replica(c->servers[i], c->servers[0], i == 1);
    }
    for (unsigned i = 0; i < FLEET_SERVERS_N; i++) mysqld_start(c->servers[i]);
    later(c, THINK_US / 4 + number * 3 * SIM_MS);
}

void fleet_kill_master(struct fleet_cluster *c)
{
    (void)fleet_run(c);
    c->killed_us = fleet_now_us();
    c->before_kill = c->acknowledged;
    sim_kill(c->sim, mysqld_node(c->servers[0]));
}
