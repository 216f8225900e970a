/* An operator who switches over again and again, in one of three clusters, whatever else happens. See nemesis.h. */
#include <stdlib.h>

#include "sim/nemesis_private.h"

struct habit {
    struct nemesis *n;
    struct site *site;
    struct rng rng; /* Of its own: the other faults of a seed do not depend on it. */
};

static void ignore_result(void *arg, int status, const struct fsm_result *result)
{
    (void)arg, (void)status, (void)result;
}

static void ask(void *arg)
{
    static struct fsm_command command;
    static struct plan_input input;
    struct habit *h = arg;
    struct manager *m = world_leader(h->n->world);
    char base[2048];
    struct text dry = TEXT_ON(base);
    const struct fsm_cluster *c = fsm_cluster_find(manager_state(m), h->site->name);
    if (!c || !driver_input(m->driver, fsm_cluster_index(manager_state(m), c), &input)) return;
    uint8_t to = rng_chance(&h->rng, 300000) ? (uint8_t)rng_below(&h->rng, c->servers_n) : FSM_SERVER_NONE;
    enum fsm_code code = plan_operator_switchover(&input, to, 0, &command, &dry);
    SIM_TRACE(m->sim, m->node, "an operator asks for a switchover of %s: %s", c->name, fsm_code_name(code));
    if (code != FSM_OK) return;
    command.id = driver_request_id(m->driver);
    (void)manager_propose(m, &command, ignore_result, NULL);
}

static void switch_over(void *arg)
{
    struct habit *h = arg;
    struct manager *leader = world_leader(h->n->world);
    if (h->n->is_over) {
        free(h);
        return;
    }
    if (leader) sim_run_as(h->n->sim, leader->node, ask, h);
    sim_after(h->n->sim, SIM_WORLD, rng_log_between(&h->rng, SIM_S, 25 * SIM_S), switch_over, h);
}

void nemesis_begin_switchovers(struct nemesis *n, struct site *site)
{
    if ((n->world->seed + site->index) % 3 != 0) return;
    struct habit *h = malloc(sizeof *h);
    MUST(h);
    *h = (struct habit){.n = n, .site = site};
    rng_init(&h->rng, n->world->seed, "switchovers", site->index);
    sim_after(n->sim, SIM_WORLD, rng_log_between(&h->rng, SIM_MS, 5 * SIM_S), switch_over, h);
}
