/* Runs a command by its row: makes its request, sends it, and shows the answer. */
#include "cmd/regent/run.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

#include "cmd/regent/follow.h"
#include "cmd/regent/question.h"
#include "cmd/regent/render/render.h"
#include "config/config.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "manager/ops/report.h"

enum client_code exit_code_of(int rv, const struct err *e)
{
    if (rv == 0) return CLIENT_OK;
    return refuse(rv == -EEXIST ? CLIENT_REFUSED : rv == -EINVAL ? CLIENT_USAGE : CLIENT_FAILED, "%s", e->text);
}

enum client_code print_failure(const struct client_answer *a)
{
    if (a->code != CLIENT_OK && a->text[0] != '\0') {
        complain("%s", a->text);
        outcome_keep(client_refusal_of(a), a->text);
    }
    return a->code == CLIENT_REDIRECT || a->code == CLIENT_MORE ? CLIENT_FAILED : a->code;
}

json_t *answer_json(const struct client_answer *a)
{
    json_error_t error;
    json_t *json = a->json != NULL ? json_loads(a->json, 0, &error) : NULL;
    enum client_refusal refusal = client_refusal_of(a);
    if (json_is_object(json) && refusal != REFUSAL_none) report_add_failure(json, refusal, a->text);
    if (json_is_object(json)) return json;
    complain("the manager's answer cannot be read: %s",
             a->json == NULL ? "it is empty" : json == NULL ? error.text : "it is no JSON object");
    json_decref(json);
    return NULL;
}

void print_json(json_t *json)
{
    json_dumpf(json, stdout, JSON_INDENT(2));
    fputc('\n', stdout);
}

/* Under sudo, the person is of more use than root. */
static const char *find_login(void)
{
    if (getuid() == 0 && getenv("SUDO_USER") != NULL) return getenv("SUDO_USER");
    const struct passwd *user = getpwuid(getuid());
    return user != NULL ? user->pw_name : "";
}

bool start_asker(const struct cli *cli, struct asker *k)
{
    struct err e = {0};
    if (asker_init(k, cli->connect, &e) != 0) {
        complain("--connect or REGENT_CONNECT: %s", e.text);
        return false;
    }
    (void)TEXT_COPY(k->login, find_login());
    if (asker_set_tls_dir(k, cli->tls_dir, &e) == 0) return true;
    complain("--tls-dir or REGENT_TLS_DIR: %s", e.text);
    asker_fini(k);
    return false;
}

void ask_manager(struct asker *k, const char *address, const struct client_request *r, struct client_answer *a)
{
    struct mono deadline = mono_add_ms(clock_mono(), ASK_PATIENCE_MS);
    struct err e = {0};
    *a = (struct client_answer){0};
    link_close(&k->link);
    int rv = link_open(&k->link, address, deadline, &e);
    if (rv == 0) rv = link_send(&k->link, r, deadline, &e);
    if (rv == 0) rv = link_receive(&k->link, a, deadline, &e);
    link_close(&k->link);
    if (rv == 0) return;
    a->code = CLIENT_FAILED;
    (void)TEXT_COPY(a->text, e.text);
}

bool take_name(char to[FSM_NAME_SIZE], const char *name)
{
    if (name == NULL || text_copy(to, FSM_NAME_SIZE, name)) return true;
    complain("a name has at most %d characters: \"%.40s...\"", FSM_NAME_SIZE - 1, name);
    return false;
}

/* An unset variable of a script must not mean the whole cluster, or the leader's choice. For a failover it has always
 * meant the backup. Returns what 'p' names, or NULL when it may be empty. */
static const char *find_required_name(enum param p, const struct client_request *r)
{
    if (!client_op_is(r->op, OP_CHANGES) || r->op == CLIENT_FAILOVER) return NULL;
    /* For these the leader refuses it, as it does any unknown name. */
    if (client_op_is(r->op, OP_SERVER) || r->op == CLIENT_SERVER_CHANGE || r->job.act == JOB_ACT_END) return NULL;
    if (p == P_TO) return "server";
    return p == P_SERVER || p == P_BACKUP ? params[p].key : NULL;
}

static enum client_code take_value(enum param p, const char *text, struct client_request *r)
{
    struct err e = {0};
    int rv = param_put(p, text, true, r, &e);
    if (p == P_TOKEN && (rv != 0 || r->number == 0))
        rv = err_set(&e, -EINVAL, "a plan is named by its number, not \"%s\": see `regent plan list`", text);
    if (p == P_TABLE && (rv != 0 || text[0] == '\0'))
        rv = err_set(&e, -EINVAL, "--table wants DATABASE.TABLE, of at most %zu bytes", sizeof r->text - 1);
    if (text[0] == '\0' && find_required_name(p, r) != NULL)
        rv = err_set(&e, -EINVAL, "the name of the %s is empty", find_required_name(p, r));
    if (rv == 0) return CLIENT_OK;
    complain("%s", e.text);
    return p == P_CLUSTER_FILE || p == P_CHANNEL_FILE ? CLIENT_FAILED : CLIENT_USAGE;
}

enum client_code take_request(const struct cli *cli, struct client_request *r)
{
    const struct command *c = cli->command;
    enum client_code code = CLIENT_OK;
    int spare_n = (int)cli->args_n; /* For optional arguments, which may stand before required ones. */
    unsigned next = 0;
    for (size_t i = 0; i < ARRAY_LEN(c->needs); i++) spare_n -= params[c->needs[i]].is_argument;
    command_begin_request(c, r);
    for (enum param p = 0; p < PARAMS_N && code == CLIENT_OK; p++) {
        if (!command_has(c, p)) continue;
        const char *text = cli->given[params[p].option];
        bool is_left = next < cli->args_n; /* --channel may stand for the cluster. */
        if (params[p].is_argument && is_left && (command_needs(c, p) || spare_n-- > 0)) text = cli->args[next++];
        if (text != NULL) code = take_value(p, text, r);
    }
    return code;
}

/* --- reads --- */

enum client_code ask_read(const struct cli *cli, struct client_request *r, json_t **json)
{
    struct asker k;
    struct client_answer a;
    *json = NULL;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    enum client_code code = asker_ask(&k, r, !client_op_is(r->op, OP_FRESH), &a);
    asker_fini(&k);
    if (code == CLIENT_OK || (code == CLIENT_NO_LEADER && a.json != NULL)) *json = answer_json(&a);
    /* The text of a status or of the members begins by saying whose memory it is. */
    bool is_told = !cli->json && flag_at(*json, "stale") && json_object_get(*json, "from") != NULL;
    if (!is_told) code = print_failure(&a);
    client_answer_fini(&a);
    return code == CLIENT_OK && *json == NULL ? CLIENT_FAILED : code;
}

static enum client_code run_read(const struct cli *cli, show_fn *show)
{
    const struct style s = style_stdout();
    struct client_request r;
    json_t *json = NULL;
    enum client_code code = take_request(cli, &r);
    if (code == CLIENT_OK) code = ask_read(cli, &r, &json);
    if (json != NULL && cli->json) print_json(json);
    else if (json != NULL) show(&s, json);
    json_decref(json);
    return code;
}

enum client_code run_status(const struct cli *cli)
{
    return cli->all ? run_host_status(cli) : run_read(cli, render_status);
}

void show_tokens(const struct style *s, json_t *json)
{
    char now[32];
    clock_print(clock_wall(), now);
    render_tokens(s, json, now);
}

void show_declaration(const struct style *s, json_t *json)
{
    if (!render_declaration(s, json)) fputs("regent: the manager's answer is no declaration\n", stderr);
}

/* --- changes --- */

json_t *ask_about(struct asker *k, enum client_op op, const char *cluster, struct client_answer *a)
{
    struct client_request r = {.op = op};
    (void)TEXT_COPY(r.cluster, cluster);
    json_t *json = ask_patiently(k, END_AT_ONCE, &r, a);
    if (a->code == CLIENT_OK && json != NULL) return json;
    if (a->code == CLIENT_OK)
        *a = (struct client_answer){.code = CLIENT_FAILED, .text = "the manager's answer cannot be read"};
    json_decref(json);
    return NULL;
}

json_t *ask_once_about(const struct cli *cli, enum client_op op, const char *cluster, struct client_answer *a)
{
    struct asker k;
    *a = (struct client_answer){.code = CLIENT_USAGE, .text = "no manager was asked"};
    if (!start_asker(cli, &k)) return NULL;
    json_t *json = ask_about(&k, op, cluster, a);
    asker_fini(&k);
    return json;
}

enum client_code ask_change(const struct cli *cli, const struct client_request *r)
{
    json_t *result = NULL;
    enum client_code code = follow(cli, cli->command->end, r, cli->json ? NULL : stdout, &result);
    if (cli->json && result != NULL) print_json(result);
    json_decref(result);
    return code;
}

enum client_code run_change(const struct cli *cli)
{
    struct client_request r;
    enum client_code code = take_request(cli, &r);
    if (code != CLIENT_OK) return code;
    return cli->dry_run ? question_ask(cli, &(struct question){.request = &r}) : ask_change(cli, &r);
}

enum client_code run_command(const struct cli *cli)
{
    static const struct {
        command_fn *run;
        show_fn *show;
    } clients[] = {
#define PLAIN {.run = run_change},
#define SHOW(function) {.show = (function)},
#define RUN(function) {.run = (function)},
#define COMMAND(client, ...) client
#include "proto/operations.h"
    };
    size_t row = (size_t)(cli->command - commands);
    return clients[row].run != NULL ? clients[row].run(cli) : run_read(cli, clients[row].show);
}

/* Until the managers have read a new cluster, its status looks like that of a lost master. The wait is limited,
 * because the cluster may have a real problem. */
static void await_first_probes(const struct cli *cli, const char *cluster)
{
    enum { FIRST_PROBES_MS = 5000, POLL_US = 100000 };
    struct mono deadline = mono_add_ms(clock_mono(), FIRST_PROBES_MS);
    struct client_answer a;
    for (bool is_over = false; !is_over && mono_before(clock_mono(), deadline);) {
        (void)usleep(POLL_US);
        json_t *status = ask_once_about(cli, CLIENT_STATUS, cluster, &a);
        json_t *c = json_array_get(json_object_get(status, "clusters"), 0);
        is_over = c == NULL || (text_equal(text_at(c, "verdict"), "ok") && text_equal(text_at(c, "state"), "ok"));
        json_decref(status);
    }
}

enum client_code run_cluster_add(const struct cli *cli)
{
    struct client_request r;
    enum client_code code = take_request(cli, &r);
    if (code != CLIENT_OK) return code;
    if (!cli->anyway && !cli->watch_only && check_before_add(cli, &r.spec)) return CLIENT_REFUSED;
    code = ask_change(cli, &r);
    if (code == CLIENT_OK && cli->watch_only) await_first_probes(cli, r.spec.name);
    return code;
}

/* --- version --- */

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
