/* `regent cluster accounts --rotate`, on the operator's machine: rotation.h.
 *
 * Happy path: the table 'stages'. Each stage is complete on all hosts before the next begins, so every password that a
 * manager or a replica holds is valid on every server at every moment.
 * Failure modes: a host is away, a replica lags, the master or the leader changes: the stage is tried again for a
 * while, then the command stops. A later run finds the seed, and goes through all stages again. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "cmd/regent/cluster/password.h"
#include "cmd/regent/cluster/rotation.h"
#include "cmd/regent/deploy/ssh.h"
#include "cmd/regent/program.h"
#include "cmd/regent/render/render.h"
#include "fsm/version.h"
#include "lib/clock.h"
#include "lib/net/address.h"

enum { PATIENCE_S = 60, STEP_LIMIT_S = 600, PLAN_LIMIT_MS = 30000, POLL_MS = 50, PAUSE_MAX_MS = 5000, TELL_MS = 2000 };

struct rotation {
    const struct cli *cli;
    struct asker asker;
    json_t *order;
    json_t *relinked;  /* Keys: the servers and channels that this run has done. */
    bool is_resumed;
    bool is_overtaken; /* The order is out of date, so waiting does not help. */
    uint64_t accounts_n;
    char fingerprint[ACCOUNTS_PASSWORD_SIZE];
};

static void tell(const struct rotation *r, const char *first, const char *text)
{
    FILE *out = r->cli->json ? stderr : stdout;
    put_safe_line(out, first, text);
    (void)fflush(out);
}

/* --- the managers' hosts --- */

static int take_answer(struct rotation *r, json_t *answer, struct err *e)
{
    const char *seed = text_at(answer, "seed");
    if (text_at(answer, "error")[0] != '\0') return err_set(e, -EIO, "%s", text_at(answer, "error"));
    if (number_at(answer, "accounts") == 0) return err_set(e, -EPROTO, "its answer cannot be read");
    if (r->accounts_n == 0) {
        r->accounts_n = number_at(answer, "accounts");
        (void)TEXT_COPY(r->fingerprint, text_at(answer, "fingerprint"));
    }
    if (number_at(answer, "accounts") != r->accounts_n) {
        return err_set(e, -EINVAL, "it has other accounts than the first manager: give all the same groups in %s",
                       text_at(r->order, "file"));
    }
    if (seed[0] == '\0') return 0;
    if (json_object_get(r->order, "seed") == NULL) set_at(r->order, "seed", json_string(seed));
    return text_equal(seed, text_at(r->order, "seed")) ? 0 : err_set(e, -EBUSY, "another rotation is under way");
}

static int run_step(struct rotation *r, json_t *manager, const char *step, struct err *e)
{
    char host[FSM_ADDRESS_SIZE], program[PATH_MAX] = "regent";
    struct ssh_result result;
    uint16_t port;
    MUST(address_split(text_at(manager, "address"), host, sizeof host, &port) == 0);
    if (ssh_is_this_machine(host)) program_find("regent", program);
    set_at(r->order, "step", json_string(step));
    set_at(r->order, "manager", json_string(text_at(manager, "name")));
    char *input = json_dumps(r->order, JSON_COMPACT);
    MUST(input != NULL);
    int rv = ssh_run(&(struct ssh_command){.login = r->cli->ssh, .host = host, .words = {program, ROTATION_STEP_OPTION},
                                           .input = input, .input_size = strlen(input), .limit_s = STEP_LIMIT_S},
                     &result, e);
    free(input);
    json_t *answer = json_loads(result.out, 0, NULL);
    if (rv == 0) rv = take_answer(r, answer, e);
    json_decref(answer);
    return rv == 0 ? 0 : err_wrap(e, rv, "on the host of manager %s", text_at(manager, "name"));
}

static int run_on_all(struct rotation *r, const char *step, struct err *e)
{
    json_t *manager;
    size_t i;
    json_array_foreach(field_array(r->order, "managers"), i, manager)
    {
        if (run_step(r, manager, step, e) != 0) return e->code;
    }
    return 0;
}

/* --- the group --- */

static int ask_all(struct rotation *r, enum client_op op, struct err *e)
{
    json_t *manager;
    size_t i;
    json_array_foreach(field_array(r->order, "managers"), i, manager)
    {
        struct client_request request = {.op = op};
        struct client_answer a;
        (void)TEXT_COPY(request.cluster, r->cli->args[0]);
        ask_manager(&r->asker, text_at(manager, "address"), &request, &a);
        int rv = a.code == CLIENT_OK ? 0 : err_set(e, -EIO, "manager %s: %s", text_at(manager, "name"), a.text);
        client_answer_fini(&a);
        if (rv != 0) return rv;
    }
    return 0;
}

/* A new master is followed. A new manager, server or channel has missed the earlier stages. */
static int follow_group(struct rotation *r, struct err *e)
{
    static const char *const fixed[] = {"file", "group", "clusters", "managers"};
    struct client_answer a;
    json_t *now = rotation_find_scope(&r->asker, r->cli->args[0], &a);
    if (now == NULL) return err_set(e, -EAGAIN, "%s", a.text);
    for (size_t i = 0; i < ARRAY_LEN(fixed); i++) {
        r->is_overtaken |= !json_equal(json_object_get(now, fixed[i]), json_object_get(r->order, fixed[i]));
    }
    set_at(r->order, "masters", json_incref(json_object_get(now, "masters")));
    set_at(r->order, "other_files", json_incref(json_object_get(now, "other_files")));
    json_decref(now);
    return r->is_overtaken ? err_set(e, -ESTALE, "the managers, servers or channels have changed meanwhile") : 0;
}

/* Returns the JSON of the answer, or NULL. */
static json_t *ask_leader(struct rotation *r, struct client_request *request, struct err *e)
{
    struct client_answer a;
    json_t *json = asker_ask(&r->asker, request, false, &a) == CLIENT_OK ? answer_json(&a) : NULL;
    if (json == NULL) (void)err_set(e, -EAGAIN, "%s", a.text);
    client_answer_fini(&a);
    return json;
}

static int await_plan(struct rotation *r, uint64_t token, struct err *e)
{
    struct mono deadline = mono_add_ms(clock_mono(), PLAN_LIMIT_MS);
    for (bool is_running = true; is_running && mono_before(clock_mono(), deadline);) {
        (void)usleep(POLL_MS * 1000);
        json_t *plan = ask_leader(r, &(struct client_request){.op = CLIENT_PLAN_SHOW, .number = token}, e);
        if (plan == NULL) return e->code;
        bool is_finished = text_equal(text_at(plan, "state"), "finished");
        is_running = text_equal(text_at(plan, "state"), "running");
        json_decref(plan);
        if (is_finished) return 0;
    }
    return err_set(e, -EAGAIN, "its plan has not succeeded: see regent plan show %llu", (unsigned long long)token);
}

static int relink(struct rotation *r, enum client_op op, const char *cluster, const char *name, struct err *e)
{
    struct client_request request = {.op = op};
    char title[3 * FSM_NAME_SIZE];
    TEXT_FORMAT(title, "%s %s of %s", op == CLIENT_SERVER_RELINK ? "server" : "channel", name, cluster);
    if (flag_at(r->relinked, title)) return 0;
    (void)TEXT_COPY(request.cluster, cluster);
    (void)TEXT_COPY(request.server, name);
    json_t *receipt = ask_leader(r, &request, e);
    int rv = receipt != NULL ? await_plan(r, number_at(receipt, "token"), e) : e->code;
    json_decref(receipt);
    if (rv != 0) return err_wrap(e, rv, "%s", title);
    set_at(r->relinked, title, json_true());
    tell(r, "    ", title);
    return 0;
}

/* --- the stages --- */

static int begin(struct rotation *r, struct err *e)
{
    return run_on_all(r, "begin", e);
}

static int add(struct rotation *r, struct err *e)
{
    return run_on_all(r, "add", e);
}

static int switch_managers(struct rotation *r, struct err *e)
{
    if (rotation_switch_here(r->order, r->fingerprint, e) != 0) tell(r, "    this machine keeps old ones: ", e->text);
    int rv = run_on_all(r, "switch", e);
    return rv != 0 ? rv : ask_all(r, CLIENT_ACCOUNT_RELOAD, e);
}

/* A master has no link to change; if it becomes a replica, it gets the new password from the managers. */
static int relink_all(struct rotation *r, struct err *e)
{
    json_t *cluster, *item;
    size_t c, i;
    json_array_foreach(field_array(r->order, "clusters"), c, cluster)
    {
        const char *name = text_at(cluster, "name"), *master = text_at(json_object_get(r->order, "masters"), name);
        json_array_foreach(field_array(cluster, "servers"), i, item)
        {
            if (text_equal(text_at(item, "name"), master)) continue;
            if (relink(r, CLIENT_SERVER_RELINK, name, text_at(item, "name"), e) != 0) return e->code;
        }
        json_array_foreach(field_array(cluster, "channels"), i, item)
        {
            if (relink(r, CLIENT_CHANNEL_RELINK, name, json_string_value(item), e) != 0) return e->code;
        }
    }
    return 0;
}

static int discard(struct rotation *r, struct err *e)
{
    int rv = run_on_all(r, "confirm", e);
    return rv != 0 ? rv : run_step(r, json_array_get(field_array(r->order, "managers"), 0), "discard", e);
}

static int end(struct rotation *r, struct err *e)
{
    return run_on_all(r, "end", e);
}

static const struct stage {
    const char *text;
    int (*run)(struct rotation *r, struct err *e);
} stages[] = {
    {"1/6 note the rotation on the managers' hosts", begin},
    {"2/6 add new passwords beside the old ones, and try them on each server", add},
    {"3/6 give the new passwords to the managers", switch_managers},
    {"4/6 reconnect each replica and channel with its new password", relink_all},
    {"5/6 discard the old passwords", discard},
    {"6/6 remove the note", end},
};

static int run_stage(struct rotation *r, const struct stage *stage, struct err *e)
{
    int64_t patience_ms = 1000 * (r->cli->for_s != 0 ? (int64_t)r->cli->for_s : PATIENCE_S);
    struct mono since = clock_mono();
    struct err last_printed = {0};
    for (;;) {
        size_t done_n = json_object_size(r->relinked);
        if (follow_group(r, e) == 0 && stage->run(r, e) == 0) return 0;
        if (json_object_size(r->relinked) > done_n) since = clock_mono();
        int64_t waited_ms = mono_since_ms(clock_mono(), since);
        if (r->is_overtaken || waited_ms >= patience_ms) return e->code;
        if (waited_ms >= TELL_MS && !text_equal(last_printed.text, e->text)) {
            tell(r, "    waiting: ", e->text);
            last_printed = *e;
        }
        int64_t pause_ms = POLL_MS + waited_ms / 4;
        (void)usleep((useconds_t)(pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS) * 1000);
    }
}

/* --- the command --- */

static int check_cluster(json_t *cluster, struct err *e)
{
    const char *name = text_at(cluster, "name");
    json_t *server;
    size_t i;
    if (flag_at(cluster, "paused")) return err_set(e, -EBUSY, "%s is paused: regent cluster resume %s", name, name);
    json_array_foreach(field_array(cluster, "servers"), i, server)
    {
        bool is_master = text_equal(text_at(server, "name"), text_at(cluster, "master"));
        const char *problem = NULL;
        if (!is_master && !text_equal(text_at(server, "receiver"), "running")) problem = "does not receive";
        if (!is_master && !text_equal(text_at(server, "applier"), "running")) problem = "does not apply";
        if (!text_equal(text_at(server, "state"), "member")) problem = "is no member";
        if (json_is_object(json_object_get(server, "maintenance"))) problem = "is in maintenance";
        if (problem == NULL) continue;
        return err_set(e, -EAGAIN, "%s %s: see regent status %s", text_at(server, "name"), problem, name);
    }
    return 0;
}

/* What would hold up a later stage, although all logins work. */
static int check_status(struct rotation *r, struct err *e)
{
    json_t *status = ask_leader(r, &(struct client_request){.op = CLIENT_STATUS}, e), *cluster;
    size_t i;
    if (status == NULL) return e->code;
    int rv = 0;
    if (number_at(status, "group_version") < FSM_VERSION_RELINK)
        rv = err_set(e, -ENOTSUP, "upgrade all managers first");
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        bool is_concerned = find_named(r->order, "clusters", text_at(cluster, "name")) != NULL;
        if (rv == 0 && is_concerned) rv = check_cluster(cluster, e);
    }
    json_decref(status);
    return rv;
}

/* A replica may just be reconnecting, and a new leader has not read the servers yet. */
static int await_status(struct rotation *r, struct err *e)
{
    struct mono deadline = mono_add_ms(clock_mono(), ASK_PATIENCE_MS);
    int rv;
    while ((rv = check_status(r, e)) == -EAGAIN && mono_before(clock_mono(), deadline)) (void)usleep(POLL_MS * 1000);
    return rv;
}

/* Changes nothing. Only a whole group begins a rotation. */
static int prepare(struct rotation *r, struct err *e)
{
    char seed[ACCOUNTS_PASSWORD_SIZE];
    set_at(r->order, "config", json_string(r->cli->config != NULL ? r->cli->config : "/etc/regent/regentd.yaml"));
    int rv = run_on_all(r, "look", e);
    r->is_resumed = json_object_get(r->order, "seed") != NULL;
    if (rv != 0 || r->is_resumed) return rv;
    password_draw(seed);
    set_at(r->order, "seed", json_string(seed));
    rv = ask_all(r, CLIENT_VERSION, e);
    if (rv == 0) rv = await_status(r, e);
    return rv != 0 ? rv : run_on_all(r, "check", e);
}

static enum client_code rotate(struct rotation *r, json_t *report)
{
    json_t *cluster;
    struct err e = {0};
    size_t i;
    json_array_foreach(field_array(r->order, "clusters"), i, cluster)
    {
        MUST(json_array_append(json_object_get(report, "clusters"), json_object_get(cluster, "name")) == 0);
    }
    if (prepare(r, &e) != 0) return refuse(CLIENT_REFUSED, "nothing was changed: %s", e.text);
    set_at(report, "resumed", json_boolean(r->is_resumed));
    tell(r, r->is_resumed ? "Continuing the rotation for " : "New passwords for ", field_names(report, "clusters"));
    for (i = 0; i < ARRAY_LEN(stages); i++) {
        tell(r, "", stages[i].text);
        if (!r->cli->dry_run && run_stage(r, &stages[i], &e) != 0) {
            return refuse(CLIENT_FAILED, "%s. The rotation is unfinished, and all passwords in use are valid: repeat "
                                         "this command to continue", e.text);
        }
        MUST(json_array_append_new(json_object_get(report, "steps"), json_string(stages[i].text)) == 0);
    }
    tell(r, "", r->cli->dry_run ? "Dry run: nothing was changed." : "The passwords are changed.");
    return CLIENT_OK;
}

enum client_code run_rotation(const struct cli *cli)
{
    struct rotation r = {.cli = cli};
    struct client_answer a;
    struct err e = {0};
    char name[FSM_NAME_SIZE];
    if (ssh_check(cli->ssh, &e) != 0) return refuse(CLIENT_USAGE, "%s", e.text);
    if (!take_name(name, cli->args[0]) || !start_asker(cli, &r.asker)) return CLIENT_USAGE;
    json_t *report = json_pack("{s:b, s:[], s:[]}", "dry_run", cli->dry_run, "clusters", "steps");
    r.relinked = json_object();
    r.order = rotation_find_scope(&r.asker, name, &a);
    enum client_code code = r.order != NULL ? rotate(&r, report) : print_failure(&a);
    if (cli->json) print_json(report);
    json_decref(report);
    json_decref(r.relinked);
    json_decref(r.order);
    asker_fini(&r.asker);
    return code;
}
