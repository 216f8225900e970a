/* Whether a rolling restart can begin, and its dry run: plan/roll.h. PURE. */
#include "fsm/brake.h"
#include "plan/dry_run.h"
#include "plan/due/repair.h"
#include "plan/maintenance.h"
#include "plan/privileged.h"
#include "plan/ring_graph.h"
#include "plan/roll/ready.h"
#include "plan/rules/choose.h"
#include "plan/switchover/switchover.h"

/* The servers that a BEGIN has yet to restart. */
struct rest {
    uint8_t current; /* Its restart has begun; or FSM_SERVER_NONE. */
    fsm_set waiting, done;
};

static struct rest find_rest(const struct work *w, const struct fsm_cmd_roll *begin)
{
    struct rest rest = {.current = FSM_SERVER_NONE};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        enum fsm_roll_step step = fsm_roll_first_step(w->cluster, begin, i);
        if (step == ROLL_WAIT) rest.waiting |= FSM_BIT(i);
        else if (step >= ROLL_RETURN) rest.done |= FSM_BIT(i);
        else if (step != fsm_roll_step_none) rest.current = i;
    }
    return rest;
}

bool roll_is_halted_and_partial(const struct fsm_cluster *cluster)
{
    if (cluster->roll.state != PLAN_STATE_FAILED) return false;
    for (const struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        /* A server that was added since the roll began has no step either, but has had no turn in a change. */
        if (s->roll_step == fsm_roll_step_none && s->options_change != 0) return true;
    }
    return false;
}

/* --- refusals --- */

static bool can_switch_over(const struct work *w, struct text *why)
{
    if (!switchover_is_ready(w, why)) return false;
    if (switchover_choose(w, ~(fsm_set)0) != FSM_SERVER_NONE) return true;
    text_addf(why, "no server can take over from %s: see regent switchover %s --dry-run",
              work_name(w, w->cluster->master), w->cluster->name);
    return false;
}

static bool can_spare_each(const struct work *w, fsm_set servers, const struct fsm_roll_options *options,
                           struct text *why)
{
    struct fsm_cmd_maintenance on;
    char buffer[2 * FSM_TEXT_SIZE];
    struct text problem = TEXT_ON(buffer);
    if (ready_cluster(w, FSM_SERVER_NONE, &problem) == NOT_READY) {
        text_add(why, buffer);
        return false;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(servers, i) && ready_maintenance(w, i, &on, why) != READY) return false;
        if (fsm_set_has(servers, i) && ready_managers(w, i, options, why) != READY) return false;
    }
    return !fsm_set_has(servers, w->cluster->master) || can_switch_over(w, why);
}

static bool disturbs_options(const struct work *w, const struct fsm_cmd_roll *begin, const struct rest *rest)
{
    const struct fsm_options_change *change = &w->cluster->options_change;
    if (change->step == OPTIONS_SET) return true; /* That change would take the stop of a server for a crash. */
    /* It would take this restart for its own; or this command would follow that one, which leaves servers out. */
    if (change->step == OPTIONS_RESTART) return !begin->is_anew;
    /* It may cancel this restart, but not before a server that was left down is back. */
    return change->step == OPTIONS_UNDO && rest->current == FSM_SERVER_NONE;
}

static enum fsm_code check_quiet(const struct work *w, const struct rest *rest, struct text *why)
{
    const struct fsm_plan *plan = fsm_plan_running(w->in->state, w->in->cluster);
    /* A failover may wait without end for the server that was left down. */
    if (plan != NULL && plan->kind == PLAN_FAILOVER && rest->current != FSM_SERVER_NONE) return FSM_OK;
    enum fsm_code code = operator_check_cluster(w, why);
    if (code != FSM_OK || maintenance_can_judge(w->in)) return code;
    text_addf(why, "the servers of %s were not read since its last plan: try again", w->cluster->name);
    return FSM_BUSY;
}

enum fsm_code roll_judge(const struct plan_input *input, const struct fsm_cmd_roll *begin, struct text *why)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct rest rest = find_rest(&w, begin);
    if (disturbs_options(&w, begin, &rest)) {
        text_addf(why, "the options of %s are being changed: wait for the end of that", w.cluster->name);
        return FSM_UNSAFE;
    }
    if (fsm_roll_runs(w.cluster)) return FSM_OK; /* The state tells a repeated command from another one. */
    enum fsm_code code = check_quiet(&w, &rest, why);
    if (code != FSM_OK) return code;
    /* A server keeps its step after the end of a roll, so the state takes any later stop for that of the roll. */
    if (rest.current != FSM_SERVER_NONE && !roll_owns_window(&w.cluster->servers[rest.current])) {
        const char *name = work_name(&w, rest.current);
        text_addf(why, "%s: an operator has stopped it, so no restart begins: when it may run again, regent server "
                       "start %s %s", name, w.cluster->name, name);
        return FSM_UNSAFE;
    }
    /* A server that was left down is brought back, however the others are. */
    fsm_set needed = rest.current != FSM_SERVER_NONE ? FSM_BIT(rest.current) : rest.waiting;
    for (uint8_t i = 0; i < w.cluster->servers_n; i++) {
        if (fsm_set_has(needed, i) && ready_agent(&w, i, begin->options.program, why) != READY) return FSM_UNSAFE;
    }
    if (rest.current != FSM_SERVER_NONE) return FSM_OK;
    return can_spare_each(&w, rest.waiting, &begin->options, why) ? FSM_OK : FSM_UNSAFE;
}

/* --- the dry run --- */

static bool can_acknowledge(const struct work *w, uint8_t server)
{
    return choose_fitness_problem(w, server) == NULL && attach_is_fit(w, server);
}

static bool can_be_promoted(const struct work *w, uint8_t server)
{
    return choose_rule_problem(w, server, false) == NULL;
}

/* A failover needs a replica to promote, and in a lossless cluster k others that acknowledge for it. While the old
 * master is down, its successor is the replica that is missing. */
static void add_risks(const struct work *w, const struct rest *rest, struct text *t)
{
    const struct fsm_cluster *c = w->cluster;
    unsigned needed_n = 1u + (fsm_durability_now(c) == DURABILITY_LOSSLESS ? fsm_acks(c->acks_n) : 0u);
    fsm_set fit = work_select(w, ~FSM_BIT(c->master), can_acknowledge) | fsm_set_one(rest->current);
    fsm_set exposing = 0, degrading = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (i != rest->current && !fsm_set_has(rest->waiting, i)) continue;
        fsm_set left = fit & ~fsm_set_one(i == c->master ? switchover_choose(w, fit) : i);
        if (fsm_set_count(left) < needed_n || work_select(w, left, can_be_promoted) == 0) exposing |= FSM_BIT(i);
        if (left == 0 && c->durability != DURABILITY_ASYNC) degrading |= FSM_BIT(i);
    }
    if (exposing != 0) {
        text_add(t, DRY_WARNING "no failover is possible while one of these is down: ");
        work_names(t, c, exposing);
        text_add(t, ". It needs a replica that may be promoted");
        if (needed_n > 1) text_addf(t, ", and %u more to acknowledge", needed_n - 1);
        text_add(t, ". If the master fails then, writes stop until one of the two is back\n");
    } else if (fsm_brake_find(c) != BRAKE_NONE) {
        text_add(t, DRY_WARNING "a brake is set, so no failover begins by itself\n");
    } else {
        text_add(t, "a failover stays possible all the time\n");
    }
    if (degrading != 0) text_add(t, DRY_WARNING "no replica acknowledges meanwhile, so writes are on one host only\n");
}

static void add_switchover(const struct work *w, const struct fsm_roll_options *options, struct text *t)
{
    uint8_t successor = switchover_choose(w, ~(fsm_set)0);
    char buffer[2 * FSM_TEXT_SIZE];
    struct text warning = TEXT_ON(buffer);
    text_addf(t, "%s is switched over to a restarted replica; ", work_name(w, w->cluster->master));
    if (options->kill_after_s == 0) text_add(t, "a long transaction, DDL or a lock halts the restart there\n");
    else text_addf(t, "long transactions, DDL and locks are ended after %u s\n", options->kill_after_s);
    privileged_add_warnings(w->in->view, t);
    ready_warn_of_upgrade(w, successor, &warning);
    if (warning.len == 0 && options->program[0] != '\0') {
        text_addf(&warning, "if %s installs a newer release series, this switchover is the point of no return",
                  options->program);
    }
    if (warning.len == 0) return;
    text_addf(t, DRY_WARNING "%s", buffer);
    ring_set readers = ring_readers(w->in->state, w->in->cluster);
    RING_EACH(c, readers) text_addf(t, "; upgrade %s first, which replicates from it", w->in->state->clusters[c].name);
    text_add(t, "\n");
}

static void add_server(const struct work *w, uint8_t server, const struct fsm_roll_options *options, struct text *t)
{
    const struct view_channel *ch = evidence_feed(w->cluster, facts_of(w, server));
    if (server == w->cluster->master) add_switchover(w, options, t);
    text_addf(t, "%s ", work_name(w, server));
    if (server == w->cluster->backup) text_add(t, "gives up its duties as backup master, ");
    text_add(t, "is stopped, ");
    if (options->program[0] != '\0') text_addf(t, "runs %s, ", options->program);
    if (w->cluster->servers[server].stopped != fsm_thread_none)
        text_add(t, "and is started; its replication stays stopped\n");
    else text_addf(t, "is started, and %s\n", ch != NULL && ch->delay_s > 0 ? "keeps its delay" : "catches up");
}

void roll_preview(const struct plan_input *input, const struct fsm_cmd_roll *begin, struct text *steps)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct rest rest = find_rest(&w, begin);
    if (fsm_roll_runs(w.cluster)) {
        text_add(steps, "this restart runs already, and the command only follows it\n");
        return;
    }
    if (rest.done != 0) {
        text_add(steps, "the halted restart is resumed; restarted already: ");
        work_names(steps, w.cluster, rest.done);
        text_add(steps, "\n");
    }
    if (rest.current != FSM_SERVER_NONE) add_server(&w, rest.current, &begin->options, steps);
    for (fsm_set left = rest.waiting; left != 0; left &= ~fsm_set_one(ready_choose(&w, left)))
        add_server(&w, ready_choose(&w, left), &begin->options, steps);
    if (begin->options.returns) text_add(steps, "the first master takes over again\n");
    add_risks(&w, &rest, steps);
}
