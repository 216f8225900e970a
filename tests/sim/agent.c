/* Simulated agents: agent.h. */
#include "tests/sim/agent.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/text.h"
#include "plan/jobs.h"
#include "tests/sim/check.h"
#include "tests/sim/lease.h"
#include "tests/sim/net.h"

enum { TICK_US = 250 * SIM_MS, CONNECTED_US = 3 * SIM_S };

/* What one life of a manager has heard of an agent. */
struct heard {
    uint32_t incarnation;
    int64_t at_us, down_us; /* 0: nothing. */
    struct mono ended_at;   /* By its own clock, on which a lease's end rests. */
    struct host_view view;
};

struct agent {
    struct world *world;
    struct site *site;
    uint8_t server;
    struct mysqld *m;
    struct rng rng;
    struct host_report report; /* Its token and state are on disk. */
    struct host_order order;
    struct agent_faults faults;
    struct holder *holder;
    int64_t step_ends_us; /* 0 while no step runs. */
    struct mysqld_copy *copy;
    bool has_own_rows; /* The data that was moved aside has an acknowledged write that the master lacks. */
    struct manager *manager; /* Of the present exchange. */
    struct heard heard[MANAGERS_MAX];
};

struct agents {
    struct agent all[CLUSTERS_MAX][CLUSTER_SERVERS_MAX];
};

static struct sim *sim_of(const struct agent *a)
{
    return a->world->sim;
}

static bool is_dead(const struct agent *a)
{
    return sim_process(sim_of(a), mysqld_node(a->m)) == SIM_DEAD;
}

static bool reaches(struct sim *sim, sim_node from, sim_node to)
{
    return sim_host(sim, to) == SIM_HOST_UP && !sim_link(sim, from, to)->cut && !sim_link(sim, to, from)->cut;
}

/* --- steps --- */

static struct mysqld *find_peer(const struct agent *a)
{
    struct mysqld *peer = mysqld_at(sim_of(a), world_node_named(a->world, a->order.peer));
    bool runs = mysqld_is_up(peer) && sim_process(sim_of(a), mysqld_node(peer)) == SIM_RUNNING;
    return runs && reaches(sim_of(a), mysqld_node(a->m), mysqld_node(peer)) ? peer : NULL;
}

static enum fsm_plan_state start(struct agent *a)
{
    if (!is_dead(a)) return mysqld_is_up(a->m) ? PLAN_STATE_FINISHED : PLAN_STATE_RUNNING;
    if ((a->order.flags & JOB_DROPS_TAIL) != 0 && a->order.kind == JOB_START) {
        check_agent_cuts(a->world->check, a->site, a->server, a->order.target);
        mysqld_drop_tail(a->m, a->order.target);
    }
    mysqld_start(a->m);
    return PLAN_STATE_RUNNING;
}

static enum fsm_plan_state rebuild(struct agent *a)
{
    struct mysqld *peer = a->order.step == JOB_STEP_COPY || a->order.step == JOB_STEP_FOLLOW ? find_peer(a) : a->m;
    if (peer == NULL) return PLAN_STATE_FAILED;
    if (a->order.step == JOB_STEP_COPY) {
        mysqld_copy_free(a->copy);
        a->copy = mysqld_copy_new(peer);
    } else if (a->order.step == JOB_STEP_SWAP) {
        a->has_own_rows = check_agent_swaps(a->world->check, a->site, a->server);
        mysqld_take_copy(a->m, a->copy);
    } else if (a->order.step == JOB_STEP_FOLLOW) {
        if (start(a) == PLAN_STATE_RUNNING || sim_process(sim_of(a), mysqld_node(a->m)) != SIM_RUNNING) {
            return PLAN_STATE_RUNNING;
        }
        bool is_head = a->order.peer_site[0] != '\0'; /* It gets its source from a plan. */
        if (mysqld_fence(a->m)->identity[0] == '\0' && !is_head) mysqld_follow_copy(a->m, peer);
    } else if ((a->order.flags & JOB_KEEPS_OLD) == 0 || a->order.step != JOB_STEP_CLEAN) {
        check_agent_deletes(a->world->check, a->site, a->server, a->has_own_rows);
    }
    return PLAN_STATE_FINISHED;
}

static void work(struct agent *a)
{
    if (a->step_ends_us == 0 || sim_now_us(sim_of(a)) < a->step_ends_us || a->order.kind == JOB_DONATE) return;
    a->report.state = a->order.kind == JOB_START ? start(a) : rebuild(a);
    if (a->report.state == PLAN_STATE_RUNNING) return;
    a->step_ends_us = 0;
    (void)TEXT_COPY(a->report.text, a->report.state == PLAN_STATE_FAILED ? "its peer was lost" : "");
}

/* --- the exchange with a leader --- */

static void take(struct agent *a, const struct host_order *order)
{
    if (order->token == 0 || order->token < a->report.token) return;
    if (order->token > a->report.token) {
        a->report.token = order->token;
        a->report.state = order->kind != fsm_job_kind_none ? PLAN_STATE_RUNNING : fsm_plan_state_none;
        a->step_ends_us = 0;
    }
    if (a->report.state != PLAN_STATE_RUNNING || a->step_ends_us != 0) return;
    a->order = *order;
    a->step_ends_us = sim_now_us(sim_of(a)) + rng_log_between(&a->rng, SIM_MS, order->step == JOB_STEP_COPY ? 8 * SIM_S
                                                                                                           : SIM_S);
}

static void exchange(void *arg)
{
    struct agent *a = arg;
    struct manager *m = a->manager;
    struct heard *h = &a->heard[m->index];
    const struct fsm_cluster *cluster = fsm_cluster_find(manager_state(m), a->site->name);
    struct plan_input input;
    struct host_order order;
    if (cluster == NULL) return;
    uint32_t incarnation = sim_incarnation(m->sim, m->node);
    bool is_first = h->at_us == 0 || h->incarnation != incarnation;
    if (is_first || h->view.report.is_running) h->down_us = sim_now_us(m->sim);
    if (is_first || h->view.report.lease_ended != a->report.lease_ended) h->ended_at = sim_mono(m->sim, m->node);
    h->incarnation = incarnation;
    h->at_us = sim_now_us(m->sim);
    h->view.report = a->report;
    if (!driver_input(m->driver, fsm_cluster_index(manager_state(m), cluster), &input)) return;
    jobs_order(&input, a->server, &order);
    take(a, &order);
    if (a->holder) holder_take(a->holder, &order);
}

static void tick(void *arg)
{
    struct agent *a = arg;
    struct world *w = a->world;
    sim_node node = mysqld_node(a->m);
    int64_t now_us = sim_now_us(w->sim);
    sim_after(w->sim, SIM_WORLD, TICK_US, tick, a);
    if (w->is_healing) a->faults = (struct agent_faults){.dead_until_us = world_in_core(w, node) ? 0 : INT64_MAX};
    enum sim_process process = sim_agent_process(w->sim, node, &a->faults);
    if (process == SIM_DEAD) a->step_ends_us = 0;
    if (process != SIM_RUNNING) return;
    work(a);
    if (a->holder) holder_report(a->holder, &a->report);
    a->report.is_running = !is_dead(a);
    for (unsigned i = 0; now_us >= a->faults.deaf_until_us && i < w->managers_n; i++) {
        a->manager = &w->managers[i];
        bool runs = sim_process(w->sim, a->manager->node) == SIM_RUNNING && !a->manager->is_dying;
        if (runs && manager_leads(a->manager) && reaches(w->sim, node, a->manager->node)) {
            sim_run_as(w->sim, a->manager->node, exchange, a);
        }
    }
}

void sim_agents_hosts(struct agents *agents, const struct manager *manager, uint8_t cluster,
                      const struct host_view **hosts)
{
    const struct world *w = manager->world;
    const struct fsm_cluster *c = &manager_state(manager)->clusters[cluster];
    for (unsigned s = 0; s < w->sites_n; s++) {
        for (uint8_t i = 0; text_equal(w->sites[s].name, c->name) && i < c->servers_n; i++) {
            struct heard *h = &agents->all[s][i].heard[manager->index];
            if (h->at_us == 0 || h->incarnation != sim_incarnation(w->sim, manager->node)) continue;
            h->view.age_ms = (sim_now_us(w->sim) - h->at_us) / SIM_MS;
            h->view.down_ms = h->view.report.is_running ? 0 : (sim_now_us(w->sim) - h->down_us) / SIM_MS;
            h->view.ended_ms = mono_since_ms(sim_mono(w->sim, manager->node), h->ended_at);
            h->view.is_connected = sim_now_us(w->sim) - h->at_us < CONNECTED_US;
            hosts[i] = &h->view;
        }
    }
}

struct agent_faults *sim_agent_faults(const struct site *site, uint8_t server)
{
    return &site->world->agents->all[site->index][server].faults;
}

struct holder *sim_agent_holder(const struct site *site, uint8_t server)
{
    return site->world->agents->all[site->index][server].holder;
}

enum sim_process sim_agent_process(struct sim *sim, sim_node node, const struct agent_faults *faults)
{
    if (sim_now_us(sim) < faults->dead_until_us || sim_host(sim, node) == SIM_HOST_OFF) return SIM_DEAD;
    return sim_now_us(sim) < faults->frozen_until_us || sim_host(sim, node) != SIM_HOST_UP ? SIM_PAUSED : SIM_RUNNING;
}

struct agents *sim_agents_new(struct world *world)
{
    struct agents *agents = calloc(1, sizeof *agents);
    MUST(agents);
    for (unsigned s = 0; s < world->sites_n; s++) {
        for (uint8_t i = 0; i < world->sites[s].servers_n; i++) {
            struct agent *a = &agents->all[s][i];
            *a = (struct agent){.world = world, .site = &world->sites[s], .server = i, .m = world->sites[s].servers[i]};
            a->report.may_rebuild = a->report.can_use_store = true;
            (void)TEXT_COPY(a->report.version, mysqld_file(a->m)->version);
            sim_node_rng(world->sim, mysqld_node(a->m), "agent", &a->rng);
            sim_after(world->sim, SIM_WORLD, rng_between(&a->rng, 0, TICK_US), tick, a);
            if (world->options.has_leases) a->holder = holder_new(a->site, i, &a->faults);
        }
    }
    return agents;
}

void sim_agents_free(struct agents *agents)
{
    for (unsigned s = 0; agents && s < CLUSTERS_MAX; s++) {
        for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
            mysqld_copy_free(agents->all[s][i].copy);
            holder_free(agents->all[s][i].holder);
        }
    }
    free(agents);
}
