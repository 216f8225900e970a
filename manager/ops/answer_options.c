/* `cluster set`: judged by the rules, then by each agent, and only then begun. No sockets. */
#include <string.h>

#include "manager/ops/answer_private.h"
#include "model/settable.h"
#include "plan/options.h"
#include "plan/roll.h"

/* From the beginning of a command: so long it waits for an obstacle that may pass. */
enum { PASSING_MS = 5000, STEPS_SIZE = 16 << 10 };

static void refuse_for_now(const struct client_request *r, const struct plan_input *input, enum fsm_code code,
                           const char *why, struct client_answer *a)
{
    bool may_pass = (r->number != 0 && r->number < PASSING_MS) || input->led_ms < ANSWER_GREETED_MS;
    answer_refuse(a, code, why);
    attach(a, json_pack("{s:s}", "result", fsm_code_name(may_pass ? FSM_BUSY : code)));
}

static void ask_agents(const struct answer_world *w, const struct client_request *r, const struct plan_input *input,
                       const char *wanted, const struct host_answer **answers)
{
    const struct fsm_cluster *cluster = &w->state->clusters[input->cluster];
    struct host_question question = {.is_about_options = true};
    (void)TEXT_COPY(question.options, wanted);
    for (uint8_t i = 0; i < cluster->servers_n; i++)
        answers[i] = w->ask_agent(w->ctx, input->hosts[i], &question, (int64_t)r->number);
}

/* False: '*a' refuses the request, or lets the client ask again. */
static bool do_all_agree(const struct fsm_cluster *cluster, const struct host_answer **answers, struct client_answer *a)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const char *name = cluster->servers[i].name;
        if (answers[i] == NULL) {
            attach(a, json_pack("{s:s}", "result", fsm_code_name(FSM_BUSY)));
            SAY_UNCHANGED(a, CLIENT_REFUSED, "the agent of %s has not checked the options yet; try again", name);
            return false;
        }
        if (answers[i]->text[0] == '\0') continue;
        a->refusal = REFUSAL_INVALID;
        SAY_UNCHANGED(a, CLIENT_FAILED, "%s: %s", name, answers[i]->text);
        return false;
    }
    return true;
}

static fsm_set find_restarted(const struct fsm_cluster *cluster, const struct host_answer **answers)
{
    fsm_set restarted = 0;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (answers[i]->needs_restart) restarted |= FSM_BIT(i);
    }
    return restarted;
}

static void add_changes(const char *server, const char *outcome, json_t *lines)
{
    char line[FSM_NAME_SIZE + sizeof ": " + HOST_OUTCOME_SIZE];
    for (const char *rest = outcome[0] != '\0' ? outcome : "it has these values"; *rest != '\0';) {
        size_t len = strcspn(rest, "\n");
        TEXT_FORMAT(line, "%s: %.*s", server, (int)len, rest);
        MUST(json_array_append_new(lines, report_string(line)) == 0);
        rest += len + (rest[len] == '\n');
    }
}

static json_t *list_changes(const struct plan_input *input, const struct host_answer **answers)
{
    json_t *lines = json_array();
    fsm_set left = ~(fsm_set)0;
    for (uint8_t i; (i = options_choose(input, left)) != FSM_SERVER_NONE; left &= ~FSM_BIT(i))
        add_changes(input->state->clusters[input->cluster].servers[i].name, answers[i]->outcome, lines);
    return lines;
}

/* Takes 'lines', which come before 'steps'. */
static enum answer_kind give_steps(json_t *lines, const char *steps, struct client_answer *a)
{
    json_t *more = report_lines(steps);
    MUST(json_array_extend(lines, more) == 0);
    json_decref(more);
    attach(a, json_pack("{s:b, s:s, s:o}", "dry_run", 1, "result", fsm_code_name(FSM_OK), "steps", lines));
    return ANSWER_NOW;
}

static enum answer_kind judge_servers(const struct answer_world *w, const struct client_request *r,
                                      const struct fsm_cmd_options *c, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    const struct host_answer *answers[FSM_SERVERS_MAX] = {0};
    struct client_request read = *r;
    struct plan_input input;
    struct fsm_cmd_roll roll;
    char why_room[sizeof a->text], steps_room[STEPS_SIZE];
    struct text why = TEXT_ON(why_room), steps = TEXT_ON(steps_room);
    (void)TEXT_COPY(read.server, cluster->servers[0].name); /* All are read with it. */
    if (answer_awaits_reading(w, &read, &input, a)) return ANSWER_NOW;
    enum fsm_code code = options_judge(&input, &why);
    if (code == FSM_OK) ask_agents(w, r, &input, c->wanted, answers);
    if (code == FSM_OK && !do_all_agree(cluster, answers, a)) return ANSWER_NOW;
    fsm_set restarted = code == FSM_OK ? find_restarted(cluster, answers) : 0;
    if (restarted != 0) {
        options_fill_roll(cluster, &c->roll, restarted, &roll);
        text_add(&why, "it needs a rolling restart, which cannot begin: ");
        code = roll_judge(&input, &roll, &why);
    }
    if (code != FSM_OK) {
        refuse_for_now(r, &input, code, why_room, a);
        return ANSWER_NOW;
    }
    if (!r->dry_run) return ANSWER_PROPOSE;
    text_add(&steps, "each agent keeps them in its option file\n");
    if (restarted != 0) roll_preview(&input, &roll, &steps);
    else text_add(&steps, "no server is restarted\n");
    return give_steps(list_changes(&input, answers), steps_room, a);
}

static enum answer_kind join(const struct answer_world *w, const struct client_request *r,
                             const struct fsm_options_change *change, const char *wanted, struct client_answer *a)
{
    if (!text_equal(change->wanted, wanted))
        return SAY_UNSAFE(a, "another change of the options of %s runs: wait for its end", r->cluster);
    if (r->dry_run) return give_steps(json_array(), "this change runs already, and the command only follows it\n", a);
    answer_result(w, r, 0, &(struct fsm_result){.index = w->state->index, .value = change->id, .repeated = true}, a);
    return ANSWER_NOW;
}

/* A mistyped name must not look like a success. */
static bool removes_undeclared(const struct fsm_cluster *cluster, const char *changes, const char *wanted,
                               struct text *why)
{
    for (struct fsm_option o; fsm_options_next(&changes, &o);) {
        if (fsm_options_has(wanted, o.name) || fsm_options_has(cluster->server_options, o.name)) continue;
        text_addf(why, "%s is not declared: see regent cluster show %s", o.name, cluster->name);
        return true;
    }
    return false;
}

enum answer_kind answer_options(const struct answer_world *w, const struct client_request *r,
                                struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    const struct fsm_options_change *change = &cluster->options_change;
    struct fsm_cmd_options *c = &command->u.options;
    char buffer[sizeof a->text];
    command->kind = CMD_OPTIONS;
    *c = (struct fsm_cmd_options){.token = change->token};
    c->roll = (struct fsm_roll_options){.returns = r->returns, .anyway = r->anyway, .kill_after_s = r->kill_after_s};
    (void)TEXT_COPY(c->cluster, r->cluster);
    struct text why = TEXT_ON(buffer), wanted = TEXT_ON(c->wanted);
    if (!fsm_options_merge(cluster->server_options, r->options, &wanted, &why) ||
        removes_undeclared(cluster, r->options, c->wanted, &why)) {
        a->refusal = REFUSAL_INVALID;
        return SAY_UNCHANGED(a, CLIENT_FAILED, "%s", buffer);
    }
    if (!settable_check(c->wanted, &why)) return SAY_UNSAFE(a, "%s", buffer);
    return fsm_options_change_runs(change) ? join(w, r, change, c->wanted, a) : judge_servers(w, r, c, a);
}

void say_options_begun(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                       struct client_answer *a)
{
    (void)w, (void)result;
    say(a, CLIENT_OK, "the managers change the options of %s, also if this command is interrupted", r->cluster);
}
