/* A master loses power and is back before it is missed; often its disk has lost what it had confirmed (A4).
 *
 * That is the loss of one host, which S2 covers only while no second one fails. So it happens in a healed world, to a
 * cluster that is whole. */
#include <stdlib.h>

#include "sim/nemesis_private.h"

enum { BOOT_MS = 100, LOST_MAX = 100 };

static bool is_all_healed(const struct world *w, const struct site *site)
{
    for (unsigned i = 0; i < w->managers_n; i++)
        if (!world_in_core(w, w->managers[i].node)) return false;
    for (unsigned i = 0; i < site->servers_n; i++)
        if (!world_in_core(w, mysqld_node(site->servers[i]))) return false;
    return true;
}

static bool is_whole(struct world *w, const struct site *site)
{
    const struct manager *leader = world_leader(w);
    const struct fsm_cluster *c = leader ? fsm_cluster_find(manager_state(leader), site->name) : NULL;
    if (!c || c->plan != 0 || c->reigns_n != 1 || !c->reigns[0].lossless || !is_all_healed(w, site)) return false;
    if (c->reigns[0].ackers != fsm_set_one(c->backup) || !mysqld_is_open(site->servers[c->master])) return false;
    return mysqld_follows(site->servers[c->backup], mysqld_node(site->servers[c->master]));
}

static void restart(void *arg)
{
    struct victim *v = arg;
    struct nemesis *n = v->nemesis;
    if (is_whole(n->world, v->site)) {
        struct mysqld *m = v->site->servers[check_master(n->world->check, v->site)];
        /* The disk loses data only where another server can take over alone. */
        bool loses = v->site->durability == DURABILITY_PREFER_LOSSLESS;
        SIM_TRACE(n->sim, mysqld_node(m), "FAULT restarts at once%s", loses ? ", without its last writes" : "");
        sim_host_off(n->sim, mysqld_node(m));
        if (loses) mysqld_lose_writes(m, LOST_MAX);
        mysqld_file(m)->boot_ms = BOOT_MS;
        nemesis_start_server(n->sim, m);
    }
    free(v);
}

void nemesis_restart_healed(struct nemesis *n, struct site *site)
{
    struct victim v = nemesis_server(n, site, 0);
    if (n->world->options.has_plots && rng_chance(&n->rng, 500000)) nemesis_later(&v, 35 * (int64_t)SIM_S, restart);
}
