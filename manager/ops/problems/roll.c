/* A rolling restart that runs, or is halted. */
#include "fsm/roll.h"
#include "manager/ops/problems/private.h"
#include "plan/roll.h"

static void offer_resumption(const struct fsm_cluster *cluster, struct problem *p)
{
    const struct fsm_roll_options *options = &cluster->roll.options;
    struct text t = TEXT_ON(p->command);
    text_addf(&t, "regent cluster restart %s", cluster->name);
    if (options->program[0] != '\0') text_addf(&t, " --run %s", options->program);
    if (options->returns) text_add(&t, " --back");
}

/* While a replica needs that, a resumption is refused, unless it brings back a server that was left down. */
static void advise_upgrade_first(const struct report_cluster *c, struct problem *p)
{
    uint8_t current = fsm_roll_find_current(c->cluster);
    if (current != FSM_SERVER_NONE && c->cluster->servers[current].maintenance) return;
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        if (!problem_advise_upgrade(c, i, p)) continue;
        problem_doing(p, "Regent cannot resume it until %s is upgraded, and replicates again.", name_of(c->cluster, i));
        return;
    }
}

/* The server whose stop, start or catch-up takes too long; or FSM_SERVER_NONE. Those have no time limit. */
static uint8_t find_stuck(const struct report_cluster *c)
{
    enum { STUCK_S = 1800 };
    uint8_t current = fsm_roll_find_current(c->cluster);
    if (!fsm_roll_runs(c->cluster) || current == FSM_SERVER_NONE || c->input == NULL) return FSM_SERVER_NONE;
    const struct fsm_server *s = &c->cluster->servers[current];
    if ((!s->maintenance && s->roll_step != ROLL_RETURN) || s->roll_step == ROLL_PROGRAM) return FSM_SERVER_NONE;
    return (c->input->wall.us - c->cluster->roll.changed.us) / 1000000 >= STUCK_S ? current : FSM_SERVER_NONE;
}

void problems_of_roll(const struct problem_search *search, const struct report_cluster *c)
{
    struct problem p;
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    if (!fsm_roll_runs(c->cluster) && c->cluster->roll.state != PLAN_STATE_FAILED) return;
    report_roll_text(c->cluster, observed_by_leader(c) ? c->input : NULL, &t);
    problem_clear(&p, "");
    uint8_t stuck = find_stuck(c);
    if (stuck != FSM_SERVER_NONE) {
        problem_is(&p, PROBLEM_RESTART_STUCK, "A rolling restart has been at one step for half an hour: %s.", buffer);
        problem_doing(&p, "Regent waits, and the cluster does without that server meanwhile.");
        problem_next(&p, "Read the error log of %s, and the log of its agent.", name_of(c->cluster, stuck));
    } else if (fsm_roll_runs(c->cluster)) {
        problem_is(&p, PROBLEM_RESTART, "A rolling restart runs: %s.", buffer);
        problem_doing(&p, "Regent restarts one server at a time.");
    } else {
        problem_is(&p, PROBLEM_RESTART_HALTED, "The rolling restart is %s.", buffer);
        problem_doing(&p, "Regent restarts no other server.");
        problem_next(&p, "Remove the cause, and %s; regent cluster cancel %s gives it up.",
                     roll_is_halted_and_partial(c->cluster) ? "restart all servers" : "resume it", c->cluster->name);
        offer_resumption(c->cluster, &p);
        advise_upgrade_first(c, &p);
    }
    search->found(search->arg, &p);
}
