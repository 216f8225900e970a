/* The dry runs of maintenance, rejoin, rebuild, restore, add, remove; and the first half of a real add. No sockets. */
#include <stdlib.h>
#include <string.h>

#include "manager/ops/answer_private.h"
#include "manager/ops/maintenance.h"
#include "manager/ops/trial.h"
#include "plan/dry_run.h"
#include "plan/preview.h"
#include "plan/restore.h"

enum {
    STEPS_SIZE = 4096,
    AGENT_MS = 20000, /* From the beginning of a command, for an agent's answer. Clients give up after 30 s. */
};

/* A second line is a warning. */
static void add_outcome(const char *outcome, struct text *steps)
{
    size_t len = strcspn(outcome, "\n");
    if (len > 0) text_addf(steps, "%.*s\n", (int)len, outcome);
    if (outcome[len] != '\0') text_addf(steps, DRY_WARNING "%s\n", outcome + len + 1);
}

/* Only the agent can read a backup. False: '*a' has its refusal, or lets the client ask again. */
static bool try_restore(const struct trial *t, const struct client_request *r, struct text *steps,
                        struct client_answer *a)
{
    const struct fsm_cmd_job *job = &t->command.u.job;
    if (r->op != CLIENT_JOB || (job->flags & JOB_REMOVES) != 0) return true;
    bool must_catch_up = (job->flags & (JOB_FROM_STORE | JOB_RESTORES_CLUSTER)) == 0;
    if (must_catch_up && job->backup[0] == '\0') return true;
    const struct host_view *host = t->input.hosts[fsm_server_find(t->cluster, job->server)];
    struct host_question question = {.flags = job->flags, .server_id = job->server_id, .restore_to = job->restore_to};
    const struct host_answer *answer = NULL;
    const char *doubt = "its agent has not answered in time";
    (void)TEXT_COPY(question.backup, job->backup);
    if (!host->report.can_answer) {
        doubt = "its agent is too old to check that, also in the restore: upgrade it first";
    } else if (r->number != 0 && r->number < AGENT_MS) {
        answer = t->real->ask_agent(t->real->ctx, host, &question, (int64_t)r->number);
        if (answer == NULL) {
            attach(a, json_pack("{s:s}", "result", fsm_code_name(FSM_BUSY)));
            SAY_UNCHANGED(a, CLIENT_REFUSED, "the agent of %s checks the backup; try again", job->server);
            return false;
        }
        doubt = answer->text;
    }
    if (answer != NULL && answer->is_refused) {
        char why[2 * FSM_TEXT_SIZE];
        snprintf(why, sizeof why, "%s: %s", job->server, answer->text);
        answer_refuse(a, FSM_UNSAFE, why);
        return false;
    }
    if (!must_catch_up) {
        if (doubt[0] != '\0') text_addf(steps, DRY_WARNING "it is not known whether that can be restored: %s\n", doubt);
        else add_outcome(answer->outcome, steps);
        return true;
    }
    if (doubt[0] != '\0') {
        text_addf(steps, DRY_WARNING "it is not known whether the backup %s can catch up: %s\n", job->backup, doubt);
        return true;
    }
    text_addf(steps, "the backup %s can catch up with the master\n", job->backup);
    add_outcome(answer->outcome, steps);
    return true;
}

void describe_maintenance_on(struct trial *t, const struct client_request *r, struct text *steps)
{
    (void)r;
    preview_maintenance_on(&t->input, &t->command.u.maintenance, &t->move, &t->scratch, steps);
}

void describe_maintenance_off(struct trial *t, const struct client_request *r, struct text *steps)
{
    (void)r;
    preview_maintenance_off(&t->input, &t->command.u.maintenance, steps);
}

void describe_rejoin(struct trial *t, const struct client_request *r, struct text *steps)
{
    (void)r;
    preview_rejoin(&t->input, &t->command.u.plan_begin, steps);
}

void describe_rebuild_by_hand(struct trial *t, const struct client_request *r, struct text *steps)
{
    text_addf(steps, "%s is quarantined until you have done these steps:\n", r->server);
    plan_report_rebuild(t->cluster, t->input.view, r->server, steps);
}

void describe_server_remove(struct trial *t, const struct client_request *r, struct text *steps)
{
    (void)r;
    preview_server_remove(t->cluster, &t->command.u.server_change, steps);
}

void describe_cluster_remove(struct trial *t, const struct client_request *r, struct text *steps)
{
    (void)r;
    preview_cluster_remove(t->cluster, steps);
}

void describe_add(struct trial *t, const struct client_request *r, struct text *steps)
{
    const struct plan_input after = trial_input(t);
    text_addf(steps, "%s is declared in %s at %s; add it to the cluster file too\n", r->server, r->cluster,
              r->text);
    preview_rebuild(&after, &t->command.u.job, &t->scratch, steps);
}

void describe_rebuild(struct trial *t, const struct client_request *r, struct text *steps)
{
    (void)r;
    if ((t->command.u.job.flags & JOB_RESTORES_CLUSTER) != 0) restore_preview(&t->input, &t->command.u.job, steps);
    else if (t->command.u.job.kind == JOB_BESIDE) restore_preview_beside(&t->command.u.job, steps);
    else preview_rebuild(&t->input, &t->command.u.job, &t->scratch, steps);
}

/* Keeps the keys of a refusal, by which a client knows that it is to ask again. */
static enum answer_kind give_steps(struct client_answer *a, const char *steps)
{
    enum fsm_code code = a->code == CLIENT_OK ? FSM_OK : a->code == CLIENT_REFUSED ? FSM_UNSAFE : FSM_INVALID;
    json_t *json = json_pack("{s:b, s:s, s:o}", "dry_run", 1, "result", fsm_code_name(code), "steps",
                             report_lines(steps));
    if (a->json != NULL) MUST(json_object_update_new(json, json_loads(a->json, 0, NULL)) == 0);
    free(a->json);
    attach(a, json);
    return ANSWER_NOW;
}

/* A new server has no reading to wait for, so that of the master stands in. */
static bool add_awaits_reading(const struct answer_world *w, const struct client_request *r,
                               const struct fsm_cluster *cluster, struct client_answer *a)
{
    struct client_request read = *r;
    struct plan_input input;
    if (r->op != CLIENT_SERVER_ADD || cluster->master >= cluster->servers_n) return false;
    (void)TEXT_COPY(read.server, cluster->servers[cluster->master].name);
    return answer_awaits_reading(w, &read, &input, a);
}

enum answer_kind answer_dry_run(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    struct client_request named = *r;
    char buffer[STEPS_SIZE];
    struct text steps = TEXT_ON(buffer);
    bool has_steps = client_request_rebuilds(r) || (r->job.act == JOB_ACT_BEGIN && r->job.kind == JOB_BESIDE);
    if (r->op == CLIENT_JOB && !has_steps) return say(a, CLIENT_FAILED, "this job has no dry run");
    if (r->op == CLIENT_SERVER_CHANGE && r->act != SERVER_ACT_LEAVE)
        return say(a, CLIENT_FAILED, "this change has no dry run");
    const struct fsm_cluster *cluster =
        client_op_is(r->op, OP_ONE_NAME) ? answer_resolve(w->state, &named, a) : answer_find_cluster(w, r, a);
    if (cluster == NULL || add_awaits_reading(w, r, cluster, a)) return give_steps(a, "");
    struct trial *t = trial_new(w, cluster);
    bool is_possible = trial_run(t, r, a) && try_restore(t, r, &steps, a);
    if (is_possible && t->move.kind == PLAN_SWITCHOVER)
        is_possible = !answer_is_held_by_writer(w, &named, cluster, t->input.view, a);
    if (is_possible) operations[r->op].describe(t, r, &steps);
    trial_free(t);
    return give_steps(a, buffer);
}

/* The rebuild is tried out before the server is declared, so that a refusal leaves nothing behind. */
enum answer_kind answer_add(const struct answer_world *w, const struct client_request *r, struct fsm_command *command,
                            struct client_answer *a)
{
    const struct fsm_cluster *cluster = answer_find_cluster(w, r, a);
    if (cluster == NULL || add_awaits_reading(w, r, cluster, a)) return ANSWER_NOW;
    struct trial *t = trial_new(w, cluster);
    bool is_possible = trial_run(t, r, a);
    trial_free(t);
    if (!is_possible) return ANSWER_NOW;
    struct client_request enrol = *r;
    enrol.act = SERVER_ACT_ENROL;
    enrol.number = 0;
    return answer_server(w, &enrol, command, a);
}
