/* Faults, plots and trials of clusters with leases (--leases), beside all others. See nemesis.h. */
#include <stdlib.h>

#include "sim/lease.h"
#include "sim/nemesis_private.h"
#include "sim/net.h"
#include "sim/site.h"

enum { DRIFT_PPM = 9000 }; /* Of two hosts, one fast and one slow, together just below the 2 % that a leader allows. */

static uint64_t all_managers(const struct world *w)
{
    uint64_t bits = 0;
    for (unsigned i = 0; i < w->managers_n; i++) bits |= UINT64_C(1) << w->managers[i].node;
    return bits;
}

/* From the managers and the other servers, but not from its clients or from 'but'. */
static void cut_off(const struct victim *v, uint64_t but, int64_t for_us)
{
    uint64_t side = UINT64_C(1) << v->node | but, all = all_managers(v->site->world);
    for (unsigned i = 0; i < v->site->servers_n; i++) all |= UINT64_C(1) << mysqld_node(v->site->servers[i]);
    nemesis_cut_both(v->nemesis, side, all & ~side, for_us);
}

static int64_t length_us(const struct site *site)
{
    return site->fence.lease_ms * (int64_t)SIM_MS;
}

/* Longer than a failover that waits for the lease. */
static int64_t long_us(struct lease_plot *p)
{
    return length_us(p->master.site) + rng_between(&p->rng, 3000, 12000) * SIM_MS;
}

static int64_t in_us(const struct lease_plot *p, int64_t us)
{
    return sim_now_us(p->master.nemesis->sim) + us;
}

static uint8_t server_of(const struct victim *v)
{
    return site_server_at(v->site, v->node);
}

/* --- single faults --- */

static void trouble_agent(struct lease_plot *p)
{
    static const char *const names[] = {"is dead", "is frozen", "reaches no manager"};
    struct site *site = p->master.site;
    uint8_t any = (uint8_t)rng_below(&p->rng, site->servers_n);
    uint8_t server = rng_chance(&p->rng, 500000) ? server_of(&p->master) : any;
    struct agent_faults *f = sim_agent_faults(site, server);
    int64_t *untils[] = {&f->dead_until_us, &f->frozen_until_us, &f->deaf_until_us};
    uint64_t kind = rng_below(&p->rng, ARRAY_LEN(untils));
    int64_t for_us = rng_log_between(&p->rng, 300 * SIM_MS, 20 * SIM_S);
    SIM_TRACE(site->world->sim, mysqld_node(site->servers[server]), "FAULT its agent %s for %lld us", names[kind],
              (long long)for_us);
    *untils[kind] = in_us(p, for_us);
}

static void drift(struct lease_plot *p)
{
    struct world *w = p->master.site->world;
    const struct manager *leader = world_leader(w);
    SIM_TRACE(w->sim, p->master.node, "FAULT its clock is slow, and the leader's fast");
    sim_clock_drift(w->sim, p->master.node, -DRIFT_PPM);
    if (leader) sim_clock_drift(w->sim, leader->node, DRIFT_PPM);
}

static void change_policy(struct lease_plot *p)
{
    struct site *site = p->master.site;
    struct fsm_fence_policy other = site_draw_fence(&p->rng);
    site->fence.lease_ms = other.lease_ms;
    site->fence.is_strict = other.is_strict;
    site_apply(site);
}

static void resume_cluster(void *arg)
{
    struct lease_plot *p = arg;
    if (!site_pause(p->master.site, false)) sim_after(p->master.nemesis->sim, SIM_WORLD, SIM_S, resume_cluster, p);
}

static void freeze_agent(void *arg)
{
    struct lease_plot *p = arg;
    if (p->master.nemesis->is_over) return;
    SIM_TRACE(p->master.nemesis->sim, p->master.node, "FAULT its agent is frozen before it lifts the lease");
    sim_agent_faults(p->master.site, server_of(&p->master))->frozen_until_us = in_us(p, long_us(p));
}

/* That lifts the lease. If the agent is frozen just then, the ports close although the managers know of no lease. */
static void pause_cluster(struct lease_plot *p)
{
    struct holder *holder = sim_agent_holder(p->master.site, server_of(&p->master));
    if (rng_chance(&p->rng, 500000)) holder_watch(holder, HOLDER_IS_LIFTED, freeze_agent, p);
    (void)site_pause(p->master.site, true);
    sim_after(p->master.nemesis->sim, SIM_WORLD, rng_between(&p->rng, 1000, 6000) * SIM_MS, resume_cluster, p);
}

/* --- plots --- */

static void plot_cut(struct lease_plot *p)
{
    cut_off(&p->master, 0, long_us(p));
}

/* The agents hear no leader, so they confirm the lease of a mysqld that is frozen, and wakes up later. */
static void plot_deaf(struct lease_plot *p)
{
    int64_t for_us = long_us(p);
    SIM_TRACE(p->master.nemesis->sim, p->master.node, "FAULT is paused, and no agent reaches a manager");
    for (uint8_t i = 0; i < p->master.site->servers_n; i++)
        sim_agent_faults(p->master.site, i)->deaf_until_us = in_us(p, for_us);
    sim_pause(p->master.nemesis->sim, p->master.node);
    nemesis_later(&p->master, for_us, nemesis_go_on);
}

static void hold_grant(void *arg)
{
    struct lease_plot *p = arg;
    if (p->master.nemesis->is_over) return;
    SIM_TRACE(p->master.nemesis->sim, p->master.node, "FAULT its agent is frozen with a grant in its socket");
    int64_t for_us = length_us(p->master.site) * rng_between(&p->rng, 50, 90) / 100;
    sim_agent_faults(p->master.site, server_of(&p->master))->frozen_until_us = in_us(p, for_us);
    plot_cut(p);
}

/* A grant is read long after it was given. */
static void plot_late(struct lease_plot *p)
{
    holder_watch(sim_agent_holder(p->master.site, server_of(&p->master)), HOLDER_IS_GRANTED, hold_grant, p);
}

static void wake_at_request(void *arg)
{
    struct lease_plot *p = arg;
    holder_watch(sim_agent_holder(p->master.site, server_of(&p->master)), HOLDER_ASKS, nemesis_resume_manager,
                 p->leader);
}

/* The leader is cut off with the master, and frozen until it is deposed. It wakes up to a request. */
static void plot_deposed(struct lease_plot *p)
{
    struct sim *sim = p->master.nemesis->sim;
    int64_t for_us = long_us(p), asleep_us = length_us(p->master.site) * rng_between(&p->rng, 20, 60) / 100;
    struct manager *leader = world_leader(p->master.site->world);
    if (!leader) return;
    p->leader = leader;
    SIM_TRACE(sim, p->leader->node, "FAULT paused beside the master");
    cut_off(&p->master, UINT64_C(1) << p->leader->node, for_us);
    p->leader->is_held = true;
    sim_pause(sim, p->leader->node);
    sim_after(sim, SIM_WORLD, asleep_us, wake_at_request, p);
    sim_after(sim, SIM_WORLD, for_us, nemesis_resume_manager, p->leader);
}

static void lose_managers(struct lease_plot *p)
{
    struct world *w = p->master.site->world;
    int64_t for_us = long_us(p);
    for (unsigned i = 0; i < w->managers_n; i++) {
        uint64_t one = UINT64_C(1) << w->managers[i].node;
        nemesis_cut_both(p->master.nemesis, one, (all_managers(w) & ~one) | UINT64_C(1) << p->master.node, for_us);
    }
}

/* --- the mix --- */

static void next_fault(void *arg)
{
    static void (*const faults[])(struct lease_plot *) = {
        plot_cut, plot_deaf, plot_late, plot_deposed, lose_managers, drift, pause_cluster, change_policy,
        trouble_agent, trouble_agent, trouble_agent,
    };
    enum { PLOTS_N = 4 };
    struct lease_plot *p = arg;
    struct nemesis *n = p->master.nemesis;
    if (n->is_over) return;
    uint64_t kind = rng_below(&p->rng, p->has_begun ? ARRAY_LEN(faults) : PLOTS_N);
    p->has_begun = true;
    p->master = nemesis_server(n, p->master.site, check_master(n->world->check, p->master.site));
    n->world->stats.faults++;
    faults[kind](p);
    sim_after(n->sim, SIM_WORLD, rng_log_between(&p->rng, SIM_S, 50 * SIM_S), next_fault, p);
}

int64_t nemesis_leases_start(struct nemesis *n)
{
    int64_t wait_us = 0;
    for (unsigned i = 0; n->world->options.has_leases && i < n->world->sites_n; i++) {
        struct lease_plot *p = &n->lease_plots[i];
        p->master = nemesis_server(n, &n->world->sites[i], 0);
        rng_init(&p->rng, n->world->seed, "lease faults", i);
        if (rng_chance(&p->rng, 500000)) wait_us = length_us(p->master.site) + 5 * SIM_S;
        sim_after(n->sim, SIM_WORLD, rng_between(&p->rng, 0, SIM_S), next_fault, p);
    }
    return wait_us;
}

/* --- trials --- */

static void expect_same(void *arg)
{
    struct victim *v = arg;
    struct world *w = v->site->world;
    if (!mysqld_is_open(v->m) || sim_is_barred(w->sim, v->node))
        world_break(w, WORLD_SAFETY, "S6: %s is stopped, and only managers are lost", sim_node_name(w->sim, v->node));
    free(v);
}

static void expect_other(void *arg)
{
    struct victim *v = arg;
    struct world *w = v->site->world;
    if (w->options.checks_live && check_master(w->check, v->site) == server_of(v))
        world_break(w, WORLD_LIVENESS, "L1: %s is cut off, and its lease has not replaced it", v->site->name);
    check_writes_flow(w->check, v->site);
    free(v);
}

void nemesis_lease_trial(const struct victim *master, bool can_fail_over)
{
    struct nemesis *n = master->nemesis;
    const struct site *site = master->site;
    int64_t judged_us = NEMESIS_TRIAL_US - SIM_S;
    if (!site->fence.is_strict && rng_chance(&n->rng, 400000)) {
        nemesis_cut_both(n, UINT64_C(1) << master->node, all_managers(n->world), NEMESIS_TRIAL_US);
        nemesis_later(master, judged_us, expect_same);
        return;
    }
    cut_off(master, 0, NEMESIS_TRIAL_US);
    if (can_fail_over || site->durability == DURABILITY_ASYNC) nemesis_later(master, judged_us, expect_other);
}
