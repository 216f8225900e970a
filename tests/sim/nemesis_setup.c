/* Mistakes in the set-up of servers and of their network. Only scenarios have them. See nemesis.h.
 *
 * Those that last for a time end after it, also in a world that has healed meanwhile. */
#include <stdlib.h>

#include "tests/sim/nemesis_private.h"
#include "tests/sim/site.h"
#include "tests/sim/wire.h"

static struct victim named(struct nemesis *n, const char *key)
{
    struct site *site = nemesis_site(n);
    struct rng rng = line_rng(n->fault, key);
    return nemesis_who(n, site, key, (unsigned)rng_below(&rng, site->servers_n));
}

static int64_t lasts_us(struct nemesis *n)
{
    return nemesis_time(n, "for", SIM_S, 20 * SIM_S);
}

/* That of the binary log counts from the next start. */
void nemesis_filter(struct nemesis *n)
{
    struct victim v = named(n, "who");
    if (draw_word(n->fault, "of", "channels,binlog") == 0) mysqld_filter_channels(v.m);
    else mysqld_file(v.m)->filters_binlog = true;
}

/* It is silent just when managers and replicas have to connect again. */
void nemesis_name_server(struct nemesis *n)
{
    struct victim v = named(n, "who");
    mysqld_delay_names(v.m, lasts_us(n));
    mysqld_end_sessions(v.m, NULL);
}

/* The managers' sessions with the server that was behind the address end. */
static void direct(const struct victim *v, sim_node to)
{
    sim_node *other = &v->site->world->misdirected[v->node];
    struct mysqld *was = *other != SIM_WORLD ? mysqld_at(v->nemesis->sim, *other) : v->m;
    *other = to;
    mysqld_end_sessions(was, WIRE_USER_PROBE);
    mysqld_end_sessions(was, WIRE_USER_CONTROL);
}

static void direct_back(void *arg)
{
    direct(arg, SIM_WORLD);
    free(arg);
}

/* The address of one server leads the managers to another, as a proxy with a wrong backend does. */
void nemesis_misdirect(struct nemesis *n)
{
    struct victim v = named(n, "who");
    direct(&v, named(n, "to").node);
    nemesis_later(&v, lasts_us(n), direct_back);
}

static void drop_fence(void *arg)
{
    struct victim *v = arg;
    mysqld_drop_fence(v->m);
    check_fence_dropped(v->site->world->check, v->site, site_server_at(v->site, v->node));
    free(v);
}

/* A second group of managers leaves a greater token. Later the operator does what Regent advises. */
void nemesis_other_group(struct nemesis *n)
{
    struct victim v = named(n, "who");
    mysqld_store_token(v.m, UINT64_C(1) << 60);
    nemesis_later(&v, lasts_us(n), drop_fence);
}

static void remove_channel(void *arg)
{
    mysqld_remove_channel(((struct victim *)arg)->m);
    free(arg);
}

/* A person lets the master replicate from one of its replicas, and later does what Regent advises. */
void nemesis_circle(struct nemesis *n)
{
    struct victim source = named(n, "from");
    uint8_t master = check_master(n->world->check, source.site);
    if (master >= source.site->servers_n) return;
    struct victim v = nemesis_server(n, source.site, master);
    if (v.m == source.m || sim_process(n->sim, v.node) != SIM_RUNNING || !mysqld_is_open(v.m)) return;
    mysqld_follow_copy(v.m, source.m);
    nemesis_later(&v, lasts_us(n), remove_channel);
}

/* A person makes a replica writable, and leaves it so. It still replicates. */
void nemesis_open_replica(struct nemesis *n)
{
    struct victim v = named(n, "who");
    uint8_t server = site_server_at(v.site, v.node);
    if (server == check_master(n->world->check, v.site)) return;
    if (sim_process(n->sim, v.node) != SIM_RUNNING || !mysqld_is_up(v.m)) return;
    mysqld_open(v.m);
    check_replica_opened(n->world->check, v.site, server);
}

/* A person reloads a replica from a dump of the application's schemas alone. */
void nemesis_drop_reigns(struct nemesis *n)
{
    mysqld_drop_reigns(named(n, "who").m);
}
