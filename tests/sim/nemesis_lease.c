/* Faults, plots and trials of clusters with leases (--leases), beside all others. See nemesis.h. */
#include <stdlib.h>

#include "tests/sim/lease.h"
#include "tests/sim/nemesis_private.h"
#include "tests/sim/net.h"
#include "tests/sim/site.h"

enum { DRIFT_PPM = 9000 }; /* Of two hosts, one fast and one slow, together just below the 2 % that a leader allows. */

/* From the managers and the other servers, but not from its clients or from 'but'. */
static void cut_off(const struct victim *v, uint64_t but, int64_t for_us)
{
    uint64_t side = UINT64_C(1) << v->node | but, all = nemesis_all_managers(v->nemesis);
    for (unsigned i = 0; i < v->site->servers_n; i++) all |= UINT64_C(1) << mysqld_node(v->site->servers[i]);
    nemesis_cut_both(v->nemesis, side, all & ~side, for_us);
}

static int64_t length_us(const struct site *site)
{
    return site->fence.lease_ms * (int64_t)SIM_MS;
}

/* Longer than a failover that waits for the lease. */
static int64_t long_us(const struct lease_plot *p, struct line *fault)
{
    return length_us(p->master.site) + draw_time(fault, "beyond_lease", 3 * SIM_S, 12 * SIM_S);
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

void nemesis_agent(struct nemesis *n)
{
    struct site *site = nemesis_site(n);
    if (!n->world->options.has_agents) line_refuse(n->fault, "the fault", "a world with agents");
    struct rng rng = line_rng(n->fault, "who");
    unsigned drawn = (unsigned)rng_below(&rng, site->servers_n);
    if (n->world->options.has_leases && rng_chance(&rng, 500000)) drawn = check_master(n->world->check, site);
    struct victim v = nemesis_who(n, site, "who", drawn);
    struct agent_faults *f = sim_agent_faults(site, server_of(&v));
    int64_t *untils[] = {&f->dead_until_us, &f->frozen_until_us, &f->deaf_until_us};
    unsigned kind = draw_word(n->fault, "is", "dead,frozen,deaf");
    *untils[kind] = sim_now_us(n->sim) + nemesis_time(n, "for", 300 * SIM_MS, 20 * SIM_S);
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
    site_take_lease(p->master.site, p->master.fault);
    site_apply(p->master.site);
}

/* A pause that got no answer may be committed much later, by another leader. */
static void resume_after_healing(void *arg)
{
    struct lease_plot *p = arg;
    if (p->master.nemesis->is_over) (void)site_pause(p->master.site, false);
    sim_after(p->master.nemesis->sim, SIM_WORLD, SIM_S, resume_after_healing, p);
}

static void resume_cluster(void *arg)
{
    struct lease_plot *p = arg;
    bool is_resumed = site_pause(p->master.site, false);
    sim_after(p->master.nemesis->sim, SIM_WORLD, SIM_S, is_resumed ? resume_after_healing : resume_cluster, p);
}

static void freeze_agent(void *arg)
{
    struct lease_plot *p = arg;
    if (p->master.nemesis->is_over) return;
    SIM_TRACE(p->master.nemesis->sim, p->master.node, "FAULT its agent is frozen before it lifts the lease");
    sim_agent_faults(p->master.site, server_of(&p->master))->frozen_until_us = in_us(p, long_us(p, p->waiting));
}

/* That lifts the lease. If the agent is frozen just then, the ports close although the managers know of no lease. */
static void pause_cluster(struct lease_plot *p)
{
    struct holder *holder = sim_agent_holder(p->master.site, server_of(&p->master));
    if (draw_flag(p->master.fault, "agent_freezes", 500000)) {
        p->waiting = p->master.fault;
        holder_watch(holder, HOLDER_IS_LIFTED, freeze_agent, p);
    }
    (void)site_pause(p->master.site, true);
    int64_t for_us = draw_time(p->master.fault, "for", SIM_S, 6 * SIM_S);
    sim_after(p->master.nemesis->sim, SIM_WORLD, for_us, resume_cluster, p);
}

/* --- plots --- */

static void plot_cut(struct lease_plot *p)
{
    cut_off(&p->master, 0, long_us(p, p->master.fault));
}

/* The agents hear no leader, so they confirm the lease of a mysqld that is frozen, and wakes up later. */
static void plot_deaf(struct lease_plot *p)
{
    int64_t for_us = long_us(p, p->master.fault);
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
    int64_t for_us = length_us(p->master.site) * draw_number(p->waiting, "frozen_percent", 50, 90) / 100;
    sim_agent_faults(p->master.site, server_of(&p->master))->frozen_until_us = in_us(p, for_us);
    cut_off(&p->master, 0, long_us(p, p->waiting));
}

/* A grant is read long after it was given. */
static void plot_late(struct lease_plot *p)
{
    p->waiting = p->master.fault;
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
    int64_t for_us = long_us(p, p->master.fault);
    int64_t asleep_us = length_us(p->master.site) * draw_number(p->master.fault, "asleep_percent", 20, 60) / 100;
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
    struct nemesis *n = p->master.nemesis;
    struct world *w = n->world;
    int64_t for_us = long_us(p, p->master.fault);
    for (unsigned i = 0; i < w->managers_n; i++) {
        uint64_t one = UINT64_C(1) << w->managers[i].node;
        nemesis_cut_both(n, one, (nemesis_all_managers(n) & ~one) | UINT64_C(1) << p->master.node, for_us);
    }
}

void nemesis_lease(struct nemesis *n)
{
    static void (*const kinds[])(struct lease_plot *) = {
        plot_cut, plot_deaf, plot_late, plot_deposed, lose_managers, drift, pause_cluster, change_policy,
    };
    struct site *site = nemesis_site(n);
    struct lease_plot *p = &n->lease_plots[site->index];
    if (!n->world->options.has_leases) line_refuse(n->fault, "the fault", "a world with leases");
    p->master = nemesis_server(n, site, check_master(n->world->check, site));
    kinds[draw_word(n->fault, "kind", NEMESIS_LEASE_PLOTS ",managers-lost,drift,pause,policy")](p);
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
    if (!site->fence.is_strict && nemesis_flag(n, "only_managers", 400000)) {
        nemesis_cut_both(n, UINT64_C(1) << master->node, nemesis_all_managers(n), NEMESIS_TRIAL_US);
        nemesis_later(master, judged_us, expect_same);
        return;
    }
    cut_off(master, 0, NEMESIS_TRIAL_US);
    if (can_fail_over || site->durability == DURABILITY_ASYNC) nemesis_later(master, judged_us, expect_other);
}
