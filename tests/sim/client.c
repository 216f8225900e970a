/* Clients that write. See client.h.
 *
 * Happy path: connect, log in, INSERT, OK, think, INSERT. Failure modes: refused, closed, an error (read-only, ...), or
 * no answer in time: the connection is closed, and the next server is tried after a short pause. A row is never sent
 * twice: each attempt has an id of its own, so that a row whose answer was lost may be there or not. */
#include "tests/sim/client.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/text.h"
#include "tests/sim/check.h"
#include "tests/sim/site.h"
#include "tests/sim/wire.h"

enum client_stage { CLIENT_IDLE, CLIENT_CONNECTING, CLIENT_LOGIN, CLIENT_READY, CLIENT_WRITING };

struct client {
    struct site *site;
    struct sim *sim;
    sim_node node;
    struct rng rng;
    uint64_t next_id, written_id;
    unsigned server;
    enum client_stage stage;
    struct sim_stream *stream;
    sim_event timer;
    int64_t think_us, patience_us;
};

static void begin(void *arg);

static void later(struct client *c, int64_t us)
{
    sim_cancel(c->sim, &c->timer);
    c->timer = sim_after(c->sim, c->node, us, begin, c);
}

static void give_up(struct client *c)
{
    if (c->stream) sim_stream_close(c->stream);
    c->stream = NULL;
    c->stage = CLIENT_IDLE;
    c->server = (c->server + 1) % c->site->servers_n;
    bool is_mostly_refused = c->site->world->options.topology == TOPOLOGY_SITES; /* That would take most of the run. */
    later(c, rng_between(&c->rng, 10 * SIM_MS, is_mostly_refused ? 300 * SIM_MS : 60 * SIM_MS));
}

static void on_patience_ends(void *arg)
{
    struct client *c = arg;
    c->timer = 0;
    give_up(c);
}

static void wait_for_answer(struct client *c)
{
    sim_cancel(c->sim, &c->timer);
    c->timer = sim_after(c->sim, c->node, c->patience_us, on_patience_ends, c);
}

static void write_row(struct client *c)
{
    char sql[96];
    c->written_id = c->next_id++;
    struct text t = TEXT_ON(sql);
    text_add(&t, "INSERT INTO t.t VALUES (");
    text_add_u64(&t, c->written_id, 0);
    text_add(&t, ")");
    c->stage = CLIENT_WRITING;
    c->site->world->stats.writes++;
    (void)sim_stream_send(c->stream, &wire_query_new(sql)->head.blob);
    wait_for_answer(c);
}

/* Only one of the sites takes writes, so they count together. */
static int64_t *last_ok_us(struct site *site)
{
    return site->world->options.topology == TOPOLOGY_SITES ? &site->world->sites[0].acked_us : &site->acked_us;
}

void client_end_outage(struct site *site)
{
    struct world_stats *stats = &site->world->stats;
    int64_t *since_us = last_ok_us(site);
    int64_t outage_us = *since_us == 0 ? 0 : sim_now_us(site->world->sim) - *since_us;
    if (outage_us > stats->outage_us) stats->outage_us = outage_us;
    *since_us = 0;
}

static void on_opened(void *arg)
{
    struct client *c = arg;
    c->stage = CLIENT_LOGIN;
    (void)sim_stream_send(c->stream, &wire_login_new(WIRE_USER_CLIENT, WIRE_PASSWORD, "client")->head.blob);
    wait_for_answer(c);
}

static void on_received(void *arg, struct sim_blob *blob)
{
    struct client *c = arg;
    const struct wire_reply *reply = (const struct wire_reply *)blob;
    if (reply->result.status != DB_OK) {
        give_up(c);
    } else if (c->stage == CLIENT_LOGIN) {
        write_row(c);
    } else {
        c->site->world->stats.acks++;
        client_end_outage(c->site);
        *last_ok_us(c->site) = sim_now_us(c->sim);
        check_acked(c->site->world->check, c->site, c->server, c->written_id);
        c->stage = CLIENT_READY;
        int64_t think_us = rng_between(&c->rng, c->think_us / 2, c->think_us * 3 / 2);
        later(c, think_us);
    }
}

static void on_closed(void *arg, enum sim_closed why)
{
    struct client *c = arg;
    (void)why;
    c->stream = NULL;
    give_up(c);
}

static void begin(void *arg)
{
    static const struct sim_stream_ops ops = {on_opened, on_received, on_closed};
    struct client *c = arg;
    c->timer = 0;
    if (c->stage == CLIENT_READY) {
        write_row(c);
        return;
    }
    c->stage = CLIENT_CONNECTING;
    c->stream = sim_connect(c->sim, c->node, mysqld_node(c->site->servers[c->server]), &ops, c);
    wait_for_answer(c);
}

struct client *client_new(struct site *site, unsigned index)
{
    static const struct sim_node_hooks no_hooks;
    struct client *c = calloc(1, sizeof *c);
    char name[SIM_NAME_SIZE];
    MUST(c);
    c->site = site;
    c->sim = site->world->sim;
    (void)snprintf(name, sizeof name, "%c-c%u", site->name[0], index + 1);
    c->node = sim_node_add(c->sim, name, &no_hooks);
    sim_node_rng(c->sim, c->node, "client", &c->rng);
    c->next_id = (uint64_t)site_id(site, index) << 32 | 1;
    struct line *line = scenario_line(site->world->scenario, "client", name);
    c->think_us = draw_time(line, "thinks", 50 * SIM_MS * (int64_t)site->clients_n,
                            80 * SIM_MS * (int64_t)site->clients_n);
    c->patience_us = draw_log_time(line, "waits", 500 * SIM_MS, 10 * SIM_S);
    sim_boot(c->sim, c->node);
    return c;
}

void client_free(struct client *client)
{
    free(client);
}

void client_start(struct client *client)
{
    later(client, rng_between(&client->rng, 0, 200 * SIM_MS));
}

void client_stop(struct client *client)
{
    client_end_outage(client->site);
    sim_kill(client->sim, client->node);
}

bool client_waits_elsewhere(const struct client *client, unsigned server)
{
    return client->stage == CLIENT_WRITING && client->server != server;
}
