/* Stands in for manager/verifier.c and its workers: doubts.h.
 *
 * The model has no tables that a copy or an undo could spoil, so each check that the planner allows passes. A server
 * that waits for its comparison cannot be promoted; when the master stays away, the operator accepts it, as the status
 * advises. */
#include "tests/sim/doubts.h"

#include <string.h>

#include "plan/doubt.h"
#include "plan/verify.h"

enum { TICK_US = 200 * SIM_MS, OPERATOR_US = 5 * SIM_S };

static void ignore_result(void *arg, int status, const struct fsm_result *result)
{
    (void)arg, (void)status, (void)result; /* The next look shows it. */
}

/* False: there is nothing to propose. */
static bool fill(const struct site *site, const struct plan_input *input, uint8_t server, struct fsm_command *command)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    const struct fsm_server *s = &cluster->servers[server];
    enum fsm_check check = doubt_find_check(input, server);
    bool is_lasting = false;
    if (check == fsm_check_none) return false;
    memset(command, 0, sizeof *command);
    bool is_kept_out = s->state == SERVER_MEMBER && fsm_doubt_keeps_out(&s->doubt);
    if (is_kept_out && sim_now_us(site->world->sim) - site->calm_us > OPERATOR_US) {
        doubt_fill_release(input, server, DOUBT_ACT_TRUST, command);
        return true;
    }
    if (!verify_is_calm(input)) return false;
    if (doubt_check_problem(input, server, check, &is_lasting) != NULL && !is_lasting) return false;
    command->kind = CMD_DOUBT;
    command->u.doubt = (struct fsm_cmd_doubt){.act = DOUBT_ACT_RESULT, .id = s->doubt.id, .epoch = cluster->epoch,
                                              .check = check, .outcome = OUTCOME_PASSED};
    if (check == CHECK_SHUTDOWN || check == CHECK_FLUSH) command->u.doubt.id = s->relaxed_s;
    if (check == CHECK_SHUTDOWN) command->u.doubt.outcome = OUTCOME_DIFFERS; /* The model knows only crashes. */
    if (is_lasting) command->u.doubt.outcome = OUTCOME_NOT_BEGUN;
    (void)TEXT_COPY(command->u.doubt.cluster, cluster->name);
    (void)TEXT_COPY(command->u.doubt.server, s->name);
    return true;
}

static void look(void *arg)
{
    static struct fsm_command command;
    struct site *site = arg;
    struct manager *leader = world_leader(site->world);
    const struct fsm_cluster *cluster = fsm_cluster_find(manager_state(leader), site->name);
    struct plan_input input;
    if (!driver_input(leader->driver, fsm_cluster_index(manager_state(leader), cluster), &input)) return;
    bool is_open = !input.view->managers[input.view->self].servers[cluster->master].facts.read_only;
    if (verify_is_calm(&input) && is_open) site->calm_us = sim_now_us(leader->sim);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fill(site, &input, i, &command)) continue;
        command.id = driver_request_id(leader->driver);
        command.time = sim_wall(leader->sim, leader->node);
        (void)manager_propose(leader, &command, ignore_result, NULL);
        return;
    }
}

static bool has_doubt(const struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; cluster != NULL && i < cluster->servers_n; i++) {
        if (fsm_doubt_next_check(&cluster->servers[i].doubt) != fsm_check_none) return true;
    }
    return false;
}

static void tick(void *arg)
{
    struct site *site = arg;
    struct sim *sim = site->world->sim;
    const struct manager *leader = world_leader(site->world);
    sim_after(sim, SIM_WORLD, TICK_US, tick, site);
    if (leader == NULL || sim_process(sim, leader->node) != SIM_RUNNING || leader->is_dying) return;
    if (has_doubt(fsm_cluster_find(manager_state(leader), site->name))) sim_run_as(sim, leader->node, look, site);
    else site->calm_us = sim_now_us(sim);
}

void doubts_start(struct site *site)
{
    sim_after(site->world->sim, SIM_WORLD, TICK_US, tick, site);
}
