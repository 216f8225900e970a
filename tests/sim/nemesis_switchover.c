/* An operator asks for a switchover. See nemesis.h. */
#include "tests/sim/nemesis_private.h"
#include "tests/sim/site.h"

static void ignore_result(void *arg, int status, const struct fsm_result *result)
{
    (void)arg, (void)status, (void)result;
}

static void ask(void *arg)
{
    static struct fsm_command command;
    static struct plan_input input;
    struct nemesis *n = arg;
    struct site *site = nemesis_site(n);
    struct manager *m = world_leader(n->world);
    char base[2048];
    struct text dry = TEXT_ON(base);
    const struct fsm_cluster *c = fsm_cluster_find(manager_state(m), site->name);
    if (!c || !driver_input(m->driver, fsm_cluster_index(manager_state(m), c), &input)) return;
    struct rng rng = line_rng(n->fault, "to");
    uint8_t to = FSM_SERVER_NONE;
    if (nemesis_flag(n, "names_one", 300000))
        to = site_server_at(site, nemesis_who(n, site, "to", (unsigned)rng_below(&rng, site->servers_n)).node);
    enum fsm_code code = plan_operator_switchover(&input, to, 0, &command, &dry);
    SIM_TRACE(m->sim, m->node, "an operator asks for a switchover of %s: %s", c->name, fsm_code_name(code));
    if (code != FSM_OK) return;
    command.u.plan_begin.removals = c->removals;
    command.id = driver_request_id(m->driver);
    (void)manager_propose(m, &command, ignore_result, NULL);
}

void nemesis_switchover(struct nemesis *n)
{
    struct manager *leader = world_leader(n->world);
    if (leader) sim_run_as(n->sim, leader->node, ask, n);
}
