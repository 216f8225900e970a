/* regent maintenance on and off, regent cluster pause's wait for the lease, and regent ack.
 *
 * Scripts rely on exit code 0: after `on` the server may be stopped, after `off` it works again. So both commands read
 * the status until that is true. If it takes too long they end with exit code 4, and the managers continue. */
#include <string.h>
#include <unistd.h>

#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/base/text.h"
#include "lib/clock.h"

enum { DEFAULT_S = 3600, PATIENCE_MS = 30000, POLL_US = 100000 };

struct job {
    const struct cli *cli;
    struct asker asker;
    struct client_request request; /* After its answer, with the names that the leader has resolved. */
    json_t *result;                /* Of the request; NULL: none. */
    json_t *status;                /* The newest; NULL: the leader did not answer. */
    char why[2048];                /* Why the command has not succeeded. */
};

static json_t *cluster_of(const struct job *j)
{
    return json_array_get(json_object_get(j->status, "clusters"), 0);
}

/* The status of the server or the cluster that the command is about. */
static json_t *subject_of(const struct job *j)
{
    json_t *server;
    size_t i;
    if (j->request.server[0] == '\0') return cluster_of(j);
    json_array_foreach(json_object_get(cluster_of(j), "servers"), i, server)
        if (text_equal(field(server, "name"), j->request.server)) return server;
    return NULL;
}

static const char *window_field(json_t *subject, const char *key)
{
    return field(json_object_get(subject, "maintenance"), key);
}

static void print_line(FILE *out, const char *first, const char *text)
{
    fputs(first, out);
    put_safe(out, text);
    fputc('\n', out);
    (void)fflush(out);
}

static enum client_code send_request(struct job *j)
{
    struct client_answer a;
    (void)ask_after_reading(&j->asker, &j->request, &a);
    json_decref(j->result);
    j->result = a.json != NULL ? answer_json(&a) : NULL;
    enum client_code code = print_failure(&a);
    client_answer_fini(&a);
    if (code != CLIENT_OK) return code;
    if (!j->cli->json && a.text[0] != '\0') print_line(stdout, "", a.text);
    (void)TEXT_COPY(j->request.cluster, field(j->result, "cluster"));
    (void)TEXT_COPY(j->request.server, field(j->result, "server"));
    return j->result != NULL ? CLIENT_OK : CLIENT_FAILED;
}

/* Reads the status while 'judge' returns CLIENT_UNKNOWN. */
static enum client_code await(struct job *j, enum client_code (*judge)(const struct job *j, struct text *why))
{
    struct mono began = clock_mono();
    for (;;) {
        struct client_answer a;
        struct text why = TEXT_ON(j->why);
        json_decref(j->status);
        j->status = ask_about(&j->asker, CLIENT_STATUS, j->request.cluster, &a);
        text_add(&why, a.text);
        enum client_code code = j->status != NULL ? judge(j, &why) : CLIENT_UNKNOWN;
        if (code == CLIENT_OK) return code;
        if (code != CLIENT_UNKNOWN || mono_since_ms(clock_mono(), began) > PATIENCE_MS) {
            print_line(stderr, "regent: ", j->why);
            return code;
        }
        (void)usleep(POLL_US);
    }
}

/* --- on --- */

/* From then on an agent that is stopped removes the rules of its lease. */
static enum client_code judge_lifted(const struct job *j, struct text *why)
{
    const char *master = field(cluster_of(j), "master");
    const char *state = field(json_object_get(cluster_of(j), "lease"), "state");
    if (j->request.server[0] != '\0' && !text_equal(j->request.server, master)) return CLIENT_OK;
    if (!text_equal(state, "asked") && !text_equal(state, "held")) return CLIENT_OK;
    text_addf(why, "the lease of %s is not lifted yet, so do not stop its agent: see `regent status`", master);
    return CLIENT_UNKNOWN;
}

enum client_code await_lifted_lease(const struct cli *cli, const char *cluster)
{
    struct job j = {.cli = cli};
    if (!take_name(j.request.cluster, cluster) || !start_asker(cli, &j.asker)) return CLIENT_USAGE;
    enum client_code code = await(&j, judge_lifted);
    json_decref(j.status);
    asker_fini(&j.asker);
    return code;
}

static bool has_temporary_tables(const struct job *j)
{
    return json_integer_value(json_object_get(json_object_get(subject_of(j), "maintenance"), "temporary_tables")) > 0;
}

static enum client_code judge_granted(const struct job *j, struct text *why)
{
    json_t *subject = subject_of(j);
    bool is_on = text_equal(window_field(subject, "phase"), "on");
    if (!is_on && !text_equal(window_field(subject, "phase"), "preparing")) {
        text_add(why, "the maintenance has ended already, so stop no server: see `regent events`");
        return CLIENT_FAILED;
    }
    if (is_on && judge_lifted(j, why) != CLIENT_OK) return CLIENT_UNKNOWN;
    text_addf(why, "%s is %s", field(subject, "name"), window_field(subject, "text"));
    return is_on && (j->cli->anyway || !has_temporary_tables(j)) ? CLIENT_OK : CLIENT_UNKNOWN;
}

static bool is_to_switch_over(const struct job *j)
{
    return text_equal(field(cluster_of(j), "master"), j->request.server) &&
           text_equal(window_field(subject_of(j), "phase"), "preparing");
}

static enum client_code judge_granted_or_master(const struct job *j, struct text *why)
{
    return is_to_switch_over(j) ? CLIENT_OK : judge_granted(j, why);
}

/* The request came first, so that the old master does not become the backup. A master that stays must not keep it. */
static enum client_code step_down(struct job *j)
{
    enum client_code code = switch_over(j->cli, j->request.cluster);
    if (code == CLIENT_OK) return await(j, judge_granted);
    fprintf(stderr, "regent: %s may still be the master, so do not stop it\n", j->request.server);
    if (code == CLIENT_UNKNOWN) return code;
    j->request.op = CLIENT_MAINTENANCE_OFF;
    (void)TEXT_COPY(j->request.text, "its switchover did not succeed");
    (void)send_request(j);
    json_decref(j->result);
    j->result = json_pack("{s:s}", "result", fsm_code_name(FSM_UNSAFE));
    json_decref(j->status);
    j->status = NULL;
    return code;
}

static void print_costs(const struct job *j)
{
    json_t *cluster = cluster_of(j), *failover = json_object_get(cluster, "failover");
    bool has_acker = json_array_size(json_object_get(cluster, "ackers")) > 0;
    if (!has_acker && !text_equal(field(cluster, "durability"), "async"))
        printf("No replica acknowledges meanwhile: writes may be lost if %s fails.\n", field(cluster, "master"));
    if (json_is_object(failover) && !field_is_true(failover, "possible"))
        print_line(stdout, "No failover is possible meanwhile: ", field(failover, "reason"));
}

static enum client_code enter(struct job *j)
{
    enum client_code code = await(j, judge_granted_or_master);
    if (code == CLIENT_OK && is_to_switch_over(j)) code = step_down(j);
    if (code != CLIENT_OK || j->cli->json) return code;
    print_line(stdout, "", j->why);
    if (j->request.server[0] == '\0') return code;
    print_costs(j);
    if (!has_temporary_tables(j)) printf("%s may be stopped now.\n", j->request.server);
    return code;
}

/* --- off --- */

static enum client_code judge_back(const struct job *j, struct text *why)
{
    json_t *server;
    size_t i;
    json_array_foreach(json_object_get(cluster_of(j), "servers"), i, server)
    {
        if (j->request.server[0] != '\0' && server != subject_of(j)) continue;
        if (!text_equal(window_field(server, "phase"), "returning")) continue;
        text_addf(why, "%s is %s: %s", field(server, "name"), field(server, "health"), field(server, "reason"));
        /* Only a former master leaves its quarantine by itself. */
        bool is_replaced = strncmp(field(server, "reason"), FSM_REPLACED, strlen(FSM_REPLACED)) == 0;
        return text_equal(field(server, "state"), "quarantined") && !is_replaced ? CLIENT_FAILED : CLIENT_UNKNOWN;
    }
    return CLIENT_OK;
}

static enum client_code leave(struct job *j)
{
    return await(j, judge_back);
}

/* --- the commands --- */

static enum client_code run(const struct cli *cli, enum client_op op, enum client_code (*follow)(struct job *j))
{
    struct job j = {.cli = cli, .request = {.op = op, .in_place = cli->in_place, .anyway = cli->anyway}};
    struct client_request *r = &j.request;
    if (op == CLIENT_MAINTENANCE_ON) r->for_s = cli->for_s != 0 ? (uint32_t)cli->for_s : DEFAULT_S;
    if (!take_name(r->cluster, cli->args[0]) || !take_name(r->server, cli->args[1])) return CLIENT_USAGE;
    if (cli->args_n > 1 && r->server[0] == '\0') { /* An unset variable of a script must not mean the whole cluster. */
        fputs("regent: the name of the server is empty\n", stderr);
        return CLIENT_USAGE;
    }
    if (cli->reason != NULL && !text_copy(r->text, FSM_REASON_SIZE, cli->reason)) {
        fprintf(stderr, "regent: --reason has at most %d bytes\n", FSM_REASON_SIZE - 1);
        return CLIENT_USAGE;
    }
    r->kill_after_s = (uint32_t)cli->kill_after_s;
    if (cli->dry_run) return show_dry_run(cli, r);
    if (!start_asker(cli, &j.asker)) return CLIENT_USAGE;
    enum client_code code = send_request(&j);
    if (code == CLIENT_OK) code = follow(&j);
    if (cli->json && j.result != NULL) {
        json_t *window = json_object_get(subject_of(&j), "maintenance");
        MUST(json_object_set(j.result, "maintenance", window != NULL ? window : json_null()) == 0);
        print_json(j.result);
    }
    json_decref(j.result);
    json_decref(j.status);
    asker_fini(&j.asker);
    return code;
}

enum client_code run_maintenance_on(const struct cli *cli)
{
    if (cli->reason != NULL && cli->reason[0] != '\0') return run(cli, CLIENT_MAINTENANCE_ON, enter);
    fputs("regent: `maintenance on` wants --reason TEXT, which other operators see in the status\n", stderr);
    return CLIENT_USAGE;
}

enum client_code run_maintenance_off(const struct cli *cli)
{
    return run(cli, CLIENT_MAINTENANCE_OFF, leave);
}

enum client_code run_ack(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_ACK};
    return take_name(r.cluster, cli->args[0]) ? ask_change(cli, &r) : CLIENT_USAGE;
}
