/* S1 and S6 where masters have leases (F3). See check.h. */
#include "fsm/fencing.h"
#include "tests/sim/agent.h"
#include "tests/sim/check_private.h"
#include "tests/sim/net.h"
#include "tests/sim/site.h"

enum { CALM_LATENCY_US = 5 * SIM_MS };

static const char *name_of(const struct check_site *cs, unsigned server)
{
    return sim_node_name(cs->site->world->sim, mysqld_node(cs->site->servers[server]));
}

bool check_is_barred(const struct check_site *cs, unsigned server)
{
    return sim_is_barred(cs->site->world->sim, mysqld_node(cs->site->servers[server]));
}

/* --- S1 --- */

void check_lease_reopens(struct check_site *cs, uint8_t server)
{
    cs->lease.stopped &= ~FSM_BIT(server);
    cs->lease.outlived &= ~FSM_BIT(server);
}

void check_lease_follow(struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    struct check_lease *l = &cs->lease;
    if (c->lease.ended != l->ended) l->ended_epoch = c->lease.epoch;
    l->ended = c->lease.ended;
    if (!plan || plan->step != STEP_OPEN || plan->to >= CLUSTER_SERVERS_MAX) return;
    check_lease_reopens(cs, plan->to);
    bool is_whole = plan->fence == FENCE_F3_LEASE || !fsm_fence_suffices(c, FENCE_F1_ACKS_REVOKED);
    if (plan->kind != PLAN_FAILOVER || plan->from == plan->to || plan->fence == fsm_fence_none || !is_whole) return;
    l->stopped |= FSM_BIT(plan->from);
}

void check_lease_stopped(struct check_site *cs)
{
    struct check_lease *l = &cs->lease;
    for (uint8_t i = 0; l->stopped != 0 && i < cs->site->servers_n; i++) {
        if (!fsm_set_has(l->stopped, i) && mysqld_is_open(cs->site->servers[i])) l->outlived |= l->stopped;
    }
    for (uint8_t i = 0; l->outlived != 0 && i < cs->site->servers_n; i++) {
        if (!fsm_set_has(l->outlived, i) || !mysqld_is_open(cs->site->servers[i]) || check_is_barred(cs, i)) continue;
        world_break(cs->site->world, WORLD_SAFETY, "S1: clients reach %s, open, after its successor was opened",
                    name_of(cs, i));
    }
}

/* --- S6 --- */

static bool is_calm(struct sim *sim, sim_node from, sim_node to)
{
    const struct sim_link *link = sim_link(sim, from, to);
    return !link->cut && link->loss_ppm == 0 && link->latency_us + link->jitter_us < CALM_LATENCY_US;
}

static bool agent_runs(const struct site *site, uint8_t server)
{
    sim_node node = mysqld_node(site->servers[server]);
    return sim_agent_process(site->world->sim, node, sim_agent_faults(site, server)) == SIM_RUNNING;
}

/* All that the failsafe needs is well, whatever has become of the managers. */
static bool is_confirmable(const struct check_site *cs, uint8_t server, const struct host_lease *lease)
{
    const struct site *site = cs->site;
    struct sim *sim = site->world->sim;
    sim_node node = mysqld_node(site->servers[server]);
    if (!lease || lease->confirmers_n == 0 || lease->token <= cs->lease.ended) return false;
    for (uint32_t i = 0; i < lease->confirmers_n; i++) {
        sim_node other = world_node_named(site->world, lease->confirmers[i].name);
        if (!agent_runs(site, site_server_at(site, other))) return false;
        if (!is_calm(sim, node, other) || !is_calm(sim, other, node)) return false;
    }
    return agent_runs(site, server);
}

void check_lease_look(struct check *check, struct site *site, uint8_t server, const struct host_lease *lease)
{
    struct check_site *cs = &check->sites[site->index];
    int64_t now_us = sim_now_us(site->world->sim), *since_us = &cs->lease.confirmable_us[server];
    check_lease_stopped(cs);
    if (!is_confirmable(cs, server, lease)) *since_us = now_us;
    else if (check_is_barred(cs, server) && now_us - *since_us > lease->length_ms * (int64_t)SIM_MS)
        world_break(site->world, WORLD_SAFETY, "S6: the lease of %s has run out, and all its confirmers agree",
                    name_of(cs, server));
}

void check_lease_kills(struct check *check, struct site *site, uint8_t server, uint64_t token, bool is_refused)
{
    const struct check_site *cs = &check->sites[site->index];
    if (!is_refused || server != cs->master || !mysqld_is_open(site->servers[server])) return;
    if (token <= cs->lease.ended && cs->lease.ended_epoch == cs->epoch) return;
    world_break(site->world, WORLD_SAFETY, "S6: the master %s is killed for lease %llu, which no failover of its reign "
                "has ended", name_of(cs, server), (unsigned long long)token);
}
