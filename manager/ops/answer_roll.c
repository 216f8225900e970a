/* Requests about a rolling restart. No sockets. */
#include "manager/ops/answer_private.h"
#include "manager/ops/trial.h"
#include "plan/roll.h"

/* A command waits so long before it is refused: an agent may be connecting, or not have reported a new program yet. */
enum { PASSING_MS = 3000 };

enum answer_kind answer_roll(const struct answer_world *w, const struct client_request *r, struct fsm_command *command,
                             struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    struct fsm_cmd_roll *c = &command->u.roll;
    struct client_request read = *r;
    struct plan_input input;
    char buffer[sizeof a->text];
    struct text why = TEXT_ON(buffer);
    command->kind = CMD_ROLL;
    c->act = ROLL_ACT_BEGIN;
    c->options = (struct fsm_roll_options){.returns = r->returns, .anyway = r->anyway, .kill_after_s = r->kill_after_s};
    (void)TEXT_COPY(c->options.program, r->program);
    (void)TEXT_COPY(c->cluster, r->cluster);
    /* The operator asks for all servers. While options are on trial, only their change may begin a new roll. */
    c->is_anew = roll_is_halted_and_partial(cluster) && !fsm_options_are_on_trial(&cluster->options_change);
    if (fsm_roll_runs(cluster) && !fsm_options_change_runs(&cluster->options_change)) return ANSWER_PROPOSE;
    (void)TEXT_COPY(read.server, cluster->servers[0].name); /* All are read with it. */
    if (answer_awaits_reading(w, &read, &input, a)) return ANSWER_NOW;
    enum fsm_code code = roll_judge(&input, c, &why);
    if (code == FSM_OK) return ANSWER_PROPOSE;
    bool may_pass = (r->number != 0 && r->number < PASSING_MS) || input.led_ms < ANSWER_GREETED_MS;
    answer_refuse(a, code, buffer);
    attach(a, json_pack("{s:s}", "result", fsm_code_name(may_pass ? FSM_BUSY : code)));
    return ANSWER_NOW;
}

void describe_roll(struct trial *t, const struct client_request *r, struct text *steps)
{
    (void)r;
    roll_preview(&t->input, &t->command.u.roll, steps);
}

enum answer_kind answer_roll_cancel(const struct answer_world *w, const struct client_request *r,
                                    struct fsm_command *command, struct client_answer *a)
{
    (void)w, (void)a;
    command->kind = CMD_ROLL;
    command->u.roll = (struct fsm_cmd_roll){.act = ROLL_ACT_CANCEL, .text = "an operator has cancelled it"};
    (void)TEXT_COPY(command->u.roll.cluster, r->cluster);
    return ANSWER_PROPOSE;
}

void say_roll_cancelled(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                        struct client_answer *a)
{
    const struct fsm_cluster *cluster = answer_find_cluster(w, r, a);
    (void)result;
    if (cluster == NULL) return;
    struct text t = TEXT_ON(a->text);
    if (fsm_roll_runs(cluster)) text_addf(&t, "the restart of %s halts as soon as no server is down", cluster->name);
    else report_roll_text(cluster, NULL, &t);
}
