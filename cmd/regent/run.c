/* The commands that send one request and show one answer. failover and events have files of their own. */
#include "cmd/regent/run.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/render/render.h"
#include "config/config.h"
#include "lib/base/text.h"
#include "lib/clock.h"

enum client_code print_failure(const struct client_answer *a)
{
    if (a->code != CLIENT_OK && a->text[0] != '\0') fprintf(stderr, "regent: %s\n", a->text);
    return a->code == CLIENT_REDIRECT || a->code == CLIENT_MORE ? CLIENT_FAILED : a->code;
}

void print_warning(json_t *answer)
{
    if (field(answer, "warning")[0] == '\0') return;
    fputs("regent: WARNING: ", stderr);
    put_safe(stderr, field(answer, "warning"));
    fputc('\n', stderr);
}

json_t *answer_json(const struct client_answer *a)
{
    json_error_t error;
    json_t *json = a->json != NULL ? json_loads(a->json, 0, &error) : NULL;
    if (json_is_object(json)) return json;
    fprintf(stderr, "regent: the manager's answer cannot be read: %s\n",
            a->json == NULL ? "it is empty" : json == NULL ? error.text : "it is no JSON object");
    json_decref(json);
    return NULL;
}

void print_json(json_t *json)
{
    json_dumpf(json, stdout, JSON_INDENT(2));
    fputc('\n', stdout);
}

bool start_asker(const struct cli *cli, struct asker *k)
{
    struct err e = {0};
    if (asker_init(k, cli->connect, &e) != 0) {
        fprintf(stderr, "regent: --connect or REGENT_CONNECT: %s\n", e.text);
        return false;
    }
    if (asker_set_tls_dir(k, cli->tls_dir, &e) == 0) return true;
    fprintf(stderr, "regent: --tls-dir or REGENT_TLS_DIR: %s\n", e.text);
    asker_fini(k);
    return false;
}

bool take_name(char to[FSM_NAME_SIZE], const char *name)
{
    if (name == NULL || text_copy(to, FSM_NAME_SIZE, name)) return true;
    fprintf(stderr, "regent: a name has at most %d characters: \"%.40s...\"\n", FSM_NAME_SIZE - 1, name);
    return false;
}

typedef void show_fn(const struct style *s, json_t *json, const struct cli *cli);

/* Sends 'r' (with the cluster named first on the command line) and shows the JSON of the answer, also a stale one. */
static enum client_code ask_and_show(const struct cli *cli, struct client_request *r, show_fn *show)
{
    struct asker k;
    struct client_answer a;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    enum client_code code = asker_ask(&k, r, true, &a);
    asker_fini(&k);
    json_t *json = code == CLIENT_OK || (code == CLIENT_NO_LEADER && a.json != NULL) ? answer_json(&a) : NULL;
    if (json == NULL) {
        code = print_failure(&a);
        if (code == CLIENT_OK) code = CLIENT_FAILED; /* answer_json() reported the error. */
    } else if (cli->json) {
        (void)print_failure(&a);
        print_json(json);
    } else {
        struct style s = style_stdout();
        show(&s, json, cli);
    }
    json_decref(json);
    client_answer_fini(&a);
    return code;
}

static void show_status(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    render_status(s, json);
}

static void show_topology(const struct style *s, json_t *json, const struct cli *cli)
{
    render_topology(s, json, cli->args[0]);
}

static void show_explain(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    render_explain(s, json);
}

static void show_plans(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    render_plans(s, json);
}

static void show_plan(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    render_plan(s, json);
}

static void show_members(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    render_members(s, json);
}

static void show_tokens(const struct style *s, json_t *json, const struct cli *cli)
{
    char now[32];
    (void)cli;
    clock_print(clock_wall(), now);
    render_tokens(s, json, now);
}

static void show_declaration(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    if (!render_declaration(s, json)) fputs("regent: the manager's answer is no declaration\n", stderr);
}

static void show_alarms(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    render_alarms(s, json);
}

static void show_limits(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    render_limits(s, json);
}

static void show_history(const struct style *s, json_t *json, const struct cli *cli)
{
    (void)cli;
    render_history(s, json);
}

/* A read of a cluster, or of all. */
static enum client_code read_cluster(const struct cli *cli, enum client_op op, show_fn *show)
{
    struct client_request r = {.op = op};
    if (!take_name(r.cluster, cli->args[0])) return CLIENT_USAGE;
    return ask_and_show(cli, &r, show);
}

enum client_code run_status(const struct cli *cli)
{
    if (cli->all) return run_host_status(cli);
    return read_cluster(cli, CLIENT_STATUS, show_status);
}

enum client_code run_topology(const struct cli *cli)
{
    return read_cluster(cli, CLIENT_STATUS, show_topology);
}

enum client_code run_explain(const struct cli *cli)
{
    return read_cluster(cli, CLIENT_EXPLAIN, show_explain);
}

enum client_code run_alarm_list(const struct cli *cli)
{
    return ask_and_show(cli, &(struct client_request){.op = CLIENT_ALARM_LIST}, show_alarms);
}

enum client_code run_limits_show(const struct cli *cli)
{
    return ask_and_show(cli, &(struct client_request){.op = CLIENT_LIMITS}, show_limits);
}

enum client_code run_history(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_HISTORY};
    if (!take_name(r.cluster, cli->args[0]) || !take_name(r.server, cli->args[1])) return CLIENT_USAGE;
    return ask_and_show(cli, &r, show_history);
}

enum client_code run_plan_list(const struct cli *cli)
{
    return read_cluster(cli, CLIENT_PLAN_LIST, show_plans);
}

enum client_code run_cluster_show(const struct cli *cli)
{
    return read_cluster(cli, CLIENT_CLUSTER_SHOW, show_declaration);
}

enum client_code run_member_list(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_MEMBER_LIST};
    return ask_and_show(cli, &r, show_members);
}

enum client_code run_token_list(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_MEMBER_LIST};
    return ask_and_show(cli, &r, show_tokens);
}

static bool take_token(const struct cli *cli, uint64_t *token)
{
    if (text_to_u64(cli->args[0], token) && *token != 0) return true;
    fprintf(stderr, "regent: a plan is named by its number, not \"%s\": see `regent plan list`\n", cli->args[0]);
    return false;
}

enum client_code run_plan_show(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_PLAN_SHOW};
    if (!take_token(cli, &r.number)) return CLIENT_USAGE;
    return ask_and_show(cli, &r, show_plan);
}

enum client_code ask_between_plans(struct asker *k, struct client_request *r, struct client_answer *a)
{
    enum { PATIENCE_MS = 5000, POLL_US = 100000 };
    struct mono began = clock_mono();
    bool has_told = false;
    while (asker_ask(k, r, false, a) == CLIENT_REFUSED && mono_since_ms(clock_mono(), began) < PATIENCE_MS) {
        json_t *json = a->json != NULL ? json_loads(a->json, 0, NULL) : NULL;
        uint64_t epoch = (uint64_t)json_integer_value(json_object_get(json, "retry_epoch"));
        if (json_is_true(json_object_get(json, "awaits_hook"))) { /* It has a time limit of its own. */
            if (!has_told) fprintf(stderr, "regent: waiting for the hooks\n");
            has_told = true;
            began = clock_mono();
        }
        if (json_is_true(json_object_get(json, "awaits_watch"))) began = clock_mono(); /* So has that. */
        json_decref(json);
        if (epoch == 0) break;
        if (r->number == 0) r->number = epoch;
        client_answer_fini(a);
        (void)usleep(POLL_US);
    }
    return a->code;
}

json_t *ask_about(struct asker *k, enum client_op op, const char *cluster, struct client_answer *a)
{
    struct client_request r = {.op = op};
    (void)TEXT_COPY(r.cluster, cluster);
    json_t *json = ask_between_plans(k, &r, a) == CLIENT_OK ? answer_json(a) : NULL;
    if (json == NULL && a->code == CLIENT_OK) a->code = CLIENT_FAILED;
    client_answer_fini(a);
    return json;
}

/* The text of an answer is too short for the steps of a rebuild. */
static void print_done(const struct client_request *r, const struct client_answer *a)
{
    json_t *json = r->op == CLIENT_SERVER_REBUILD ? answer_json(a) : NULL, *steps = json_object_get(json, "steps");
    if (steps == NULL) puts(a->text);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const char *line = json_string_value(json_array_get(steps, i));
        if (line != NULL) puts(line);
    }
    json_decref(json);
}

enum client_code ask_change(const struct cli *cli, struct client_request *r)
{
    struct asker k;
    struct client_answer a;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    enum client_code code = ask_between_plans(&k, r, &a);
    asker_fini(&k);
    if (cli->json && a.json != NULL) {
        json_t *json = answer_json(&a);
        if (json != NULL) print_json(json);
        json_decref(json);
    }
    if (code == CLIENT_OK && !cli->json) print_done(r, &a);
    code = print_failure(&a);
    client_answer_fini(&a);
    return code;
}

enum client_code run_plan_abort(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_PLAN_ABORT};
    if (!take_token(cli, &r.number)) return CLIENT_USAGE;
    return ask_change(cli, &r);
}

enum client_code run_note(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_NOTE};
    if (!take_name(r.cluster, cli->args_n > 1 ? cli->args[0] : NULL)) return CLIENT_USAGE;
    if (!TEXT_COPY(r.text, cli->args[cli->args_n - 1])) {
        fprintf(stderr, "regent: a note has at most %d bytes\n", FSM_TEXT_SIZE - 1);
        return CLIENT_USAGE;
    }
    return ask_change(cli, &r);
}

static enum client_code change_cluster(const struct cli *cli, enum client_op op)
{
    struct client_request r = {.op = op};
    return take_name(r.cluster, cli->args[0]) ? ask_change(cli, &r) : CLIENT_USAGE;
}

enum client_code run_cluster_pause(const struct cli *cli)
{
    enum client_code code = change_cluster(cli, CLIENT_CLUSTER_PAUSE);
    return code == CLIENT_OK ? await_lifted_lease(cli, cli->args[0]) : code;
}

enum client_code run_cluster_confirm(const struct cli *cli)
{
    return change_cluster(cli, CLIENT_CLUSTER_CONFIRM);
}

enum client_code run_cluster_resume(const struct cli *cli)
{
    return change_cluster(cli, CLIENT_CLUSTER_RESUME);
}

static enum client_code set_cluster(const struct cli *cli, bool create)
{
    struct client_request r = {.op = CLIENT_CLUSTER_SET, .create = create};
    struct err e = {0};
    if (config_read_cluster(&r.spec, cli->args[0], &e) != 0) {
        fprintf(stderr, "regent: %s\n", e.text);
        return CLIENT_FAILED;
    }
    r.spec.untested_version = cli->untested;
    if (create && !cli->anyway && check_before_add(cli, &r.spec)) return CLIENT_REFUSED;
    return create ? ask_change(cli, &r) : apply_declaration(cli, &r);
}

enum client_code run_cluster_add(const struct cli *cli)
{
    return set_cluster(cli, true);
}

enum client_code run_cluster_apply(const struct cli *cli)
{
    return set_cluster(cli, false);
}

static void print_versions(json_t *manager)
{
    json_t *list = json_object_get(manager, "managers"), *m;
    size_t i;
    printf("regentd %s (%s)\n", field(manager, "version"), field(manager, "node"));
    printf("the group runs at version %s\n", field(manager, "group_version"));
    if (json_array_size(list) < 2) return; /* Only a leader knows the others. */
    json_array_foreach(list, i, m)
    {
        json_t *speaks = json_object_get(m, "speaks");
        printf("manager %s: regentd %s, speaks versions %lld to %lld\n", field(m, "id"), field(m, "version"),
               json_integer_value(json_array_get(speaks, 0)), json_integer_value(json_array_get(speaks, 1)));
    }
}

/* Without a manager this program's own version is still an answer, so that is no failure. */
enum client_code run_version(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_VERSION};
    struct client_answer a;
    struct asker k;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    enum client_code code = asker_ask(&k, &r, false, &a);
    asker_fini(&k);
    json_t *manager = code == CLIENT_OK ? answer_json(&a) : NULL;
    if (cli->json) {
        json_t *json = json_pack("{s:s, s:O?}", "version", REGENT_VERSION, "manager", manager);
        MUST(json != NULL);
        print_json(json);
        json_decref(json);
    } else {
        printf("regent %s\n", REGENT_VERSION);
        if (manager != NULL) print_versions(manager);
        else printf("no manager reached at %s\n", cli->connect);
    }
    json_decref(manager);
    client_answer_fini(&a);
    return CLIENT_OK;
}
