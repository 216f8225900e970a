/* Trials: one lasting trouble of a master that answers, in a world where nothing else fails, so that the right outcome
 * is known and is due by a deadline. Among other faults such trouble seldom lasts long enough. See nemesis.h. */
#include <stdlib.h>

#include "tests/sim/nemesis_private.h"

enum { JUDGED_US = NEMESIS_TRIAL_US - SIM_S, TWIN_US = 2 * SIM_S, SLOW_US = 4 * SIM_S };

static void expect_writes(void *arg)
{
    struct victim *v = arg;
    check_writes_flow(v->nemesis->world->check, v->site);
    free(v);
}

static void expect_master(void *arg)
{
    struct victim *v = arg;
    struct world *w = v->nemesis->world;
    if (v->site->servers[check_master(w->check, v->site)] != v->m)
        world_break(w, WORLD_SAFETY, "S6: %s was replaced, and its disk is only slow", sim_node_name(w->sim, v->node));
    free(v);
}

/* True when a failover is possible with so many sound replicas. */
static bool can_fail_over(const struct site *site, unsigned sound_n)
{
    if (site->flavour == FLAVOUR_MYSQL && !site->stops_by_kill) return false; /* F1 does not count. */
    unsigned ackers_n = site->durability == DURABILITY_LOSSLESS ? site->acks_n : 0;
    return site->durability != DURABILITY_ASYNC && sound_n > ackers_n;
}

static void hang(void *arg)
{
    struct victim *v = arg;
    mysqld_hang_log(v->m, NEMESIS_TRIAL_US, draw_flag(v->fault, "full", 500000));
    free(v);
}

/* The storage of the master hangs; that of its twin, the backup, a little earlier. */
static void try_storage(const struct victim *master, bool has_twin)
{
    struct victim backup = nemesis_server(master->nemesis, master->site, 1);
    /* Replicas below the backup lack what it has not logged, and no server can send them that. */
    bool is_starved = has_twin && master->site->is_chained;
    if (has_twin) nemesis_later(&backup, 0, hang);
    nemesis_later(master, has_twin ? TWIN_US : 0, hang);
    if (!is_starved && can_fail_over(master->site, master->site->servers_n - 1 - has_twin))
        nemesis_later(master, JUDGED_US, expect_writes);
}

static void try_slow(const struct victim *master)
{
    SIM_TRACE(master->nemesis->sim, master->node, "FAULT disk is very slow");
    mysqld_slow_disk(master->m, SLOW_US);
    nemesis_later(master, JUDGED_US - SLOW_US, nemesis_trouble_ends);
    nemesis_later(master, JUDGED_US, expect_master);
}

/* No replica reaches the master: it continues alone, or is replaced. */
static void try_cut(const struct victim *master)
{
    const struct site *site = master->site;
    uint64_t replicas = 0;
    for (unsigned i = 1; i < site->servers_n; i++) replicas |= UINT64_C(1) << mysqld_node(site->servers[i]);
    nemesis_cut_both(master->nemesis, UINT64_C(1) << master->node, replicas, NEMESIS_TRIAL_US);
    if (site->durability != DURABILITY_LOSSLESS || can_fail_over(site, site->servers_n - 1))
        nemesis_later(master, JUDGED_US, expect_writes);
}

void nemesis_trial(struct nemesis *n)
{
    enum { STORAGE, TWO_STORAGES, SLOW, CUT, LEASE };
    struct victim master = nemesis_server(n, nemesis_site(n), 0);
    struct rng rng = line_rng(n->fault, "kind");
    uint64_t draw = rng_below(&rng, master.site->durability == DURABILITY_PREFER_LOSSLESS ? 12 : 7);
    unsigned kind = draw < 6 ? (unsigned)draw / 2 : CUT;
    if (n->world->options.has_leases && rng_chance(&rng, 700000)) kind = LEASE;
    kind = line_word(n->fault, "kind", "storage,two-storages,slow,cut,lease", kind);
    if (kind == LEASE) nemesis_lease_trial(&master, can_fail_over(master.site, master.site->servers_n - 1));
    else if (kind == SLOW) try_slow(&master);
    else if (kind == CUT) try_cut(&master);
    else try_storage(&master, kind == TWO_STORAGES);
}
