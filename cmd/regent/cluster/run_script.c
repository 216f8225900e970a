/* The scripts of older runbooks, under their names and with their lines: repl-status, start-repl, stop-repl,
 * failover-repl, start-mysqld, stop-mysqld, start-slave, stop-slave, and status -a.
 *
 * Each is a request to the leader. Only those lines go to stdout; all that Regent adds goes to stderr. */
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/follow.h"
#include "cmd/regent/render/render.h"
#include "fsm/phrase.h"
#include "lib/clock.h"
#include "lib/json.h"
#include "lib/net/address.h"
#include "lib/subprocess.h"

enum { POLL_US = 50000, POSITIONS_MS = 3000, FOLLOW_MS = 30000, STOP_S = 60 };

/* --- hosts --- */

/* The server that a script is about. */
struct target {
    const struct cli *cli;
    struct asker asker;
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    json_t *status; /* Of its cluster, after target_read(). */
};

static enum client_code target_read(struct target *t)
{
    struct client_answer a;
    json_decref(t->status);
    t->status = ask_about(&t->asker, CLIENT_STATUS, t->cluster, &a);
    return print_failure(&a);
}

static json_t *target_cluster(const struct target *t)
{
    return json_array_get(json_object_get(t->status, "clusters"), 0);
}

static json_t *target_server(const struct target *t, const char *name)
{
    return find_named(target_cluster(t), "servers", name);
}

static struct client_request request_for(const struct target *t, enum client_op op, const char *server)
{
    struct client_request r = {.op = op, .anyway = t->cli->anyway};
    (void)TEXT_COPY(r.cluster, t->cluster);
    (void)TEXT_COPY(r.server, server);
    return r;
}

/* 'result' as for follow(). */
static enum client_code run_job(const struct target *t, enum fsm_job_kind kind, json_t **result)
{
    struct client_request r = request_for(t, CLIENT_JOB, t->server);
    r.job = (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = kind};
    (void)TEXT_COPY(r.text, t->cli->command->words);
    return follow(t->cli, kind == JOB_START ? END_OF_START : END_OF_STOP, &r, NULL, result);
}

static bool is_named(json_t *server, const char *name)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    if (text_equal(field(server, "name"), name) || text_equal(field(server, "address"), name)) return true;
    return address_split(field(server, "address"), host, sizeof host, &port) == 0 && strcasecmp(host, name) == 0;
}

/* Finds the one server that has this name, host or address. Sets t->cluster, so a second name is looked up there. */
static enum client_code resolve(struct target *t, const char *option, const char *name, char found[FSM_NAME_SIZE])
{
    json_t *cluster, *server;
    size_t i, j;
    unsigned n = 0;
    if (name == NULL || name[0] == '\0') {
        return refuse(CLIENT_USAGE, "`%s` wants %s HOST", t->cli->command->words, option);
    }
    enum client_code code = target_read(t);
    json_array_foreach(field_array(t->status, "clusters"), i, cluster)
    {
        json_array_foreach(field_array(cluster, "servers"), j, server)
        {
            if (!is_named(server, name)) continue;
            (void)TEXT_COPY(t->cluster, field(cluster, "name"));
            (void)text_copy(found, FSM_NAME_SIZE, field(server, "name"));
            n++;
        }
    }
    if (code != CLIENT_OK || n == 1) return code != CLIENT_OK ? code : target_read(t);
    if (n == 0) return refuse(CLIENT_FAILED, "no server is called %s, or has that host: see `regent status`", name);
    return refuse(CLIENT_FAILED, "%s means %u servers: give the name of one, and --cluster NAME", name, n);
}

static enum client_code script(const struct cli *cli, enum client_code (*run)(struct target *t))
{
    struct target t = {.cli = cli};
    if (cli->json) return refuse(CLIENT_USAGE, "this command has no JSON: `regent status` and `regent server` have");
    if (!take_name(t.cluster, cli->cluster != NULL ? cli->cluster : cli->args[0])) return CLIENT_USAGE;
    if (!start_asker(cli, &t.asker)) return CLIENT_USAGE;
    enum client_code code = run(&t);
    json_decref(t.status);
    asker_fini(&t.asker);
    return code;
}

static bool has_role(const struct target *t, const char *server, const char *role)
{
    return text_equal(field(target_cluster(t), role), server);
}

static bool replicates(json_t *server)
{
    return text_equal(field(server, "receiver"), "running") && text_equal(field(server, "applier"), "running");
}

static bool is_returning(json_t *server)
{
    return text_equal(field(json_object_get(server, "maintenance"), "phase"), "returning");
}

/* The return from a maintenance lasts until the lag is gone, which may take hours. A script promises only the start. */
static enum client_code accept_lag(struct target *t, const char *name, enum client_code code)
{
    if (code != CLIENT_UNKNOWN || target_read(t) != CLIENT_OK) return code;
    return is_returning(target_server(t, name)) && replicates(target_server(t, name)) ? CLIENT_OK : code;
}

/* --- start-mysqld, stop-mysqld, start-slave, stop-slave --- */

static enum client_code resolve_host(struct target *t, bool is_slave)
{
    if (t->cli->hosts_n > 1) return refuse(CLIENT_USAGE, "`%s` takes one host", t->cli->command->words);
    enum client_code code = resolve(t, "-h", t->cli->hosts[0], t->server);
    if (code != CLIENT_OK || !is_slave || !has_role(t, t->server, "master")) return code;
    return refuse(CLIENT_REFUSED, "%s is the master: start-mysqld and stop-mysqld take a server of any role",
                  t->server);
}

static json_t *agent_of(const struct target *t)
{
    return json_object_get(target_server(t, t->server), "agent");
}

static void print_executed(const struct target *t, const char *verb, const char *by_agent, enum client_code code)
{
    const char *unit = field(agent_of(t), "unit");
    printf("%s: Executing '", t->server);
    if (unit[0] != '\0') printf("systemctl %s ", verb);
    put_safe(stdout, unit[0] != '\0' ? unit : by_agent);
    printf("' [%s]\n", code == CLIENT_OK ? "ok" : "failed");
}

static enum client_code stop(struct target *t, bool is_slave)
{
    enum client_code code = resolve_host(t, is_slave);
    if (code != CLIENT_OK) return code;
    code = run_job(t, JOB_STOP, NULL);
    print_executed(t, "stop", "kill -TERM mysqld", code);
    if (code != CLIENT_OK || is_slave) return code;
    printf("%s: Waiting 'mysqld' to stop (timeout=%d): [ok]\n%s: stopped mysql server\n", t->server, STOP_S, t->server);
    return code;
}

static enum client_code start(struct target *t, bool is_slave)
{
    enum client_code code = resolve_host(t, is_slave);
    if (code != CLIENT_OK) return code;
    json_t *job = NULL;
    code = run_job(t, JOB_START, &job);
    bool has_started = text_equal(field(job, "state"), "finished");
    json_decref(job);
    (void)target_read(t); /* Its agent may have connected only meanwhile. */
    if (has_started) {
        printf("%s: Copying 'my.cnf.%s' [ok]\n%s: Executing 'mv ", t->server,
               has_role(t, t->server, "master") ? "master" : "slave", t->server);
        put_safe(stdout, field(agent_of(t), "option_file"));
        fputs(".new ", stdout);
        put_safe(stdout, field(agent_of(t), "option_file"));
        puts("' [ok]");
    }
    print_executed(t, "start", "mysqld", has_started ? CLIENT_OK : code);
    return has_started ? accept_lag(t, t->server, code) : code;
}

#define SCRIPT(name, call)                                                                                            \
    static enum client_code do_##name(struct target *t) { return call; }                                              \
    enum client_code run_##name(const struct cli *cli) { return script(cli, do_##name); }

SCRIPT(stop_mysqld, stop(t, false))
SCRIPT(stop_slave, stop(t, true))
SCRIPT(start_mysqld, start(t, false))
SCRIPT(start_slave, start(t, true))

/* --- start-repl, stop-repl, failover-repl --- */

static enum client_code resolve_master(struct target *t, char master[FSM_NAME_SIZE])
{
    enum client_code code = resolve(t, "-m", t->cli->master, master);
    if (code != CLIENT_OK || has_role(t, master, "master") || has_role(t, master, "backup")) return code;
    return refuse(CLIENT_REFUSED,
                  "%s is neither the master nor the backup master of %s: to make it that, give it `role: "
                  "backup` in the cluster file, then regent cluster apply FILE",
                  master, t->cluster);
}

static bool is_reached(json_t *server)
{
    return json_is_boolean(json_object_get(server, "read_only"));
}

static bool is_replica(json_t *server)
{
    return text_equal(field(server, "role"), "replica");
}

static bool has_stopped_thread(json_t *server)
{
    return text_equal(field(server, "receiver"), "stopped") || text_equal(field(server, "applier"), "stopped");
}

static bool is_in_maintenance(json_t *server)
{
    return json_is_object(json_object_get(server, "maintenance")) && !is_returning(server);
}

static bool is_held_by_stop_repl(json_t *server)
{
    return is_in_maintenance(server) &&
           phrase_has(text_at(json_object_get(server, "maintenance"), "reason"), PHRASE_for_stop) &&
           text_equal(field(json_object_get(server, "job"), "kind"), fsm_job_kind_name(JOB_PAUSE));
}

/* Why no script gives it another source, or makes it one; or NULL. */
static const char *find_obstacle(json_t *server)
{
    if (!is_reached(server)) return "it does not answer";
    if (!text_equal(field(server, "state"), "member")) return "it is not in service";
    return is_in_maintenance(server) && !is_held_by_stop_repl(server) ? "it is in maintenance" : NULL;
}

static enum client_code read_declaration(struct target *t, struct fsm_cluster_spec *spec)
{
    struct client_answer a;
    json_t *declaration = ask_about(&t->asker, CLIENT_CLUSTER_SHOW, t->cluster, &a);
    bool is_read = declaration != NULL && declaration_read(declaration, spec);
    json_decref(declaration);
    if (a.code != CLIENT_OK) return print_failure(&a);
    return is_read ? CLIENT_OK : refuse(CLIENT_FAILED, "the declaration of %s cannot be read", t->cluster);
}

/* The managers keep replicas where `replicas_from` says, so a script that moves them has to change that key. */
static enum client_code declare_source(struct target *t, const struct fsm_cluster_spec *spec, const char *source)
{
    struct client_request r = {.op = CLIENT_CLUSTER_SET, .spec = *spec};
    const char *obstacle = find_obstacle(target_server(t, source));
    if (flag_at(target_cluster(t), "paused")) obstacle = "its cluster is paused or in maintenance";
    if (obstacle != NULL) return refuse(CLIENT_REFUSED, "no replica is moved to %s: %s", source, obstacle);
    r.spec.replicas_from_backup = has_role(t, source, "backup");
    enum client_code code = follow(t->cli, END_AT_ONCE, &r, NULL, NULL);
    if (code != CLIENT_OK) return code;
    fprintf(stderr, "%s now has `replicas_from: %s`. Put that into its cluster file, or the next `regent cluster "
            "apply` takes it back.\n", t->cluster, r.spec.replicas_from_backup ? "backup" : "master");
    return CLIENT_OK;
}

static bool has_other_replica(const struct target *t)
{
    json_t *server;
    size_t i;
    json_array_foreach(field_array(target_cluster(t), "servers"), i, server)
    {
        if (is_replica(server) && !text_equal(field(server, "name"), t->server)) return true;
    }
    return false;
}

/* Makes the declaration fit 'source' and t->server, unless that would move a replica that was not named. */
static enum client_code allow_source(struct target *t, const char *source)
{
    struct fsm_cluster_spec spec = {0};
    bool wants_chain = has_role(t, source, "backup");
    if (has_role(t, t->server, "master")) {
        return refuse(CLIENT_REFUSED, "%s is the master, and follows no server: regent switchover %s", t->server,
                      t->cluster);
    }
    if (has_role(t, t->server, "backup")) {
        return wants_chain ? refuse(CLIENT_USAGE, "%s cannot follow itself", t->server) : CLIENT_OK;
    }
    enum client_code code = read_declaration(t, &spec);
    bool is_chain = spec.replicas_from_backup && field(target_cluster(t), "backup")[0] != '\0';
    if (code != CLIENT_OK || is_chain == wants_chain) return code;
    if (has_other_replica(t)) {
        return refuse(CLIENT_REFUSED,
                      "the replicas of %s have one source, so %s cannot move alone: to move all, set `replicas_from: "
                      "%s` in the cluster file, then regent cluster apply FILE",
                      t->cluster, t->server, wants_chain ? "backup" : "master");
    }
    const char *obstacle = find_obstacle(target_server(t, t->server));
    if (wants_chain && spec.acks_n > 1) obstacle = "it is a semi-sync replica, which must follow the master";
    if (obstacle != NULL) return refuse(CLIENT_REFUSED, "%s is not moved: %s", t->server, obstacle);
    return declare_source(t, &spec, source);
}

static bool follows(json_t *server, const char *source)
{
    return text_equal(field(server, "source"), source) && replicates(server);
}

static enum client_code await_following(struct target *t, const char *slave, const char *master)
{
    struct mono began = clock_mono();
    enum client_code code;
    while ((code = target_read(t)) == CLIENT_OK && !follows(target_server(t, slave), master)) {
        if (mono_since_ms(clock_mono(), began) > FOLLOW_MS) {
            return refuse(CLIENT_UNKNOWN, "%s does not follow %s yet: see `regent status`", slave, master);
        }
        (void)usleep(POLL_US);
    }
    return code;
}

static void print_starting(const char *master, const char *slave, bool changes)
{
    printf("starting replication between %s --> %s (change master=%d, reset master=0)\n", master, slave, changes);
}

/* The managers start and repoint a replica whose maintenance ends, so one that needs that gets a short one. */
static enum client_code start_following(struct target *t, const char *slave, const char *source)
{
    struct client_request r = request_for(t, CLIENT_MAINTENANCE_OFF, slave);
    r.in_place = follows(target_server(t, slave), source);
    (void)TEXT_COPY(r.text, "for a moment, to start it");
    enum client_code code = accept_lag(t, slave, follow(t->cli, END_OF_RESUMPTION, &r, NULL, NULL));
    return code != CLIENT_OK ? code : await_following(t, slave, source);
}

static enum client_code start_repl(struct target *t)
{
    char master[FSM_NAME_SIZE];
    enum client_code code = resolve_master(t, master);
    if (code == CLIENT_OK) code = resolve(t, "-s", t->cli->slave, t->server);
    if (code == CLIENT_OK) code = allow_source(t, master);
    if (code != CLIENT_OK) return code;
    print_starting(master, t->server, !text_equal(field(target_server(t, t->server), "source"), master));
    return start_following(t, t->server, master);
}

/* The next script decides by the status, which shows the stop only after the next probe. False: it still replicates,
 * since the agent stops only the channel without a name. */
static bool await_stop_in_status(struct target *t)
{
    struct mono began = clock_mono();
    while (target_read(t) == CLIENT_OK && replicates(target_server(t, t->server))) {
        if (mono_since_ms(clock_mono(), began) > FOLLOW_MS) return false;
        (void)usleep(POLL_US);
    }
    return true;
}

static enum client_code stop_repl(struct target *t)
{
    char master[FSM_NAME_SIZE];
    enum client_code code = resolve_master(t, master);
    if (code == CLIENT_OK) code = resolve(t, "-s", t->cli->slave, t->server);
    if (code != CLIENT_OK) return code;
    if (!text_equal(field(target_server(t, t->server), "source"), master)) {
        return refuse(CLIENT_REFUSED, "%s does not replicate from %s: see `regent repl-status`", t->server, master);
    }
    printf("stopping replication between %s --> %s\n", master, t->server);
    code = run_job(t, JOB_PAUSE, NULL);
    if (code != CLIENT_OK) return code;
    if (!await_stop_in_status(t)) {
        return refuse(CLIENT_FAILED, "%s still replicates: if its channel has a name, stop that one there", t->server);
    }
    printf("replication [stopped] %s --> %s\n", master, t->server);
    return CLIENT_OK;
}

/* A master that answers hands over; only a lost one is replaced, and never with a loss. */
static enum client_code promote(struct target *t, const char *backup)
{
    json_t *old = target_server(t, field(target_cluster(t), "master"));
    bool is_writable = json_is_false(json_object_get(old, "read_only"));
    const struct client_request r = request_for(t, is_writable ? CLIENT_SWITCHOVER : CLIENT_FAILOVER, backup);
    return follow(t->cli, END_OF_PLAN, &r, stderr, NULL);
}

/* 'server' is from the status before the command. A promotion repoints the replicas itself. */
static enum client_code move_replica(struct target *t, json_t *server, const char *master, bool was_promoted)
{
    const char *slave = text_at(server, "name"), *obstacle = find_obstacle(server);
    if (was_promoted && is_held_by_stop_repl(server)) obstacle = "it stays stopped until start-repl";
    if (obstacle != NULL) {
        fprintf(stderr, "%s is not moved: %s.\n", slave, obstacle);
        return CLIENT_OK;
    }
    /* It may have been stopped by hand to keep its data, so only a command that names it starts it. */
    bool is_left_to_managers = was_promoted || (has_stopped_thread(server) && !is_held_by_stop_repl(server));
    printf("replication [stopped] --> %s\n", slave);
    print_starting(master, slave, true);
    enum client_code code = is_left_to_managers ? await_following(t, slave, master) : start_following(t, slave, master);
    if (code == CLIENT_OK) printf("replication [started] %s --> %s\n", master, slave);
    return code;
}

/* One that fails does not keep the others from the master. */
static enum client_code move_replicas(struct target *t, const char *master, bool was_promoted)
{
    json_t *before = json_incref(target_cluster(t)), *server;
    enum client_code first = CLIENT_OK;
    size_t i;
    json_array_foreach(field_array(before, "servers"), i, server)
    {
        if (!is_replica(server) || follows(server, master)) continue;
        enum client_code code = move_replica(t, server, master, was_promoted);
        if (first == CLIENT_OK) first = code;
    }
    json_decref(before);
    return first;
}

static enum client_code failover_repl(struct target *t)
{
    char master[FSM_NAME_SIZE];
    struct fsm_cluster_spec spec = {0};
    enum client_code code = resolve_master(t, master);
    if (code == CLIENT_OK) code = read_declaration(t, &spec);
    if (code != CLIENT_OK) return code;
    bool promotes = has_role(t, master, "backup");
    if (promotes) code = promote(t, master);
    else if (spec.replicas_from_backup) code = declare_source(t, &spec, master);
    /* A promotion keeps a chain: the replicas move on to the new backup. */
    if (code == CLIENT_OK && !(promotes && spec.replicas_from_backup)) code = move_replicas(t, master, promotes);
    if (code == CLIENT_OK) fprintf(stderr, "%s is the master of %s.\n", master, t->cluster);
    return code;
}

SCRIPT(start_repl, start_repl(t))
SCRIPT(stop_repl, stop_repl(t))
SCRIPT(failover_repl, failover_repl(t))

/* --- repl-status, status -a --- */

/* Positions that were read for an earlier command may be those of another source. */
static bool has_positions(json_t *server, int64_t within_ms)
{
    json_t *positions = json_object_get(json_object_get(server, "agent"), "positions");
    if (!json_is_object(positions) || number_at(positions, "age_ms") > (uint64_t)within_ms) return false;
    return !replicates(server) || text_at(positions, "source_log")[0] != '\0'; /* A new source has yet to name it. */
}

static bool lacks_positions(json_t *status, int64_t within_ms)
{
    json_t *cluster, *server;
    size_t i, j;
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        json_array_foreach(field_array(cluster, "servers"), j, server)
        {
            json_t *agent = json_object_get(server, "agent");
            bool may_have = flag_at(agent, "connected") && flag_at(agent, "mysqld_runs");
            if (may_have && !has_positions(server, within_ms)) return true;
        }
    }
    return false;
}

static enum client_code repl_status(struct target *t)
{
    struct client_request r = {.op = CLIENT_AGENT_LIST, .follow = true};
    struct client_answer a;
    struct mono began = clock_mono();
    const struct style s = style_stdout();
    (void)asker_ask(&t->asker, &r, false, &a);
    enum client_code code = print_failure(&a);
    client_answer_fini(&a);
    while (code == CLIENT_OK) {
        int64_t waited_ms = mono_since_ms(clock_mono(), began);
        code = target_read(t);
        if (!lacks_positions(t->status, waited_ms) || waited_ms > POSITIONS_MS) break;
        (void)usleep(POLL_US);
    }
    if (code == CLIENT_OK) render_repl_status(&s, t->status);
    return code;
}

SCRIPT(repl_status, repl_status(t))

static void start_ping(struct subprocess *ping, json_t *server)
{
    char host[FSM_ADDRESS_SIZE];
    const char *argv[] = {"ping", "-qnc1", "-W1", "--", host, NULL};
    uint16_t port;
    if (address_split(field(server, "address"), host, sizeof host, &port) != 0) return;
    (void)!subprocess_start(ping, &(struct subprocess_options){.argv = argv, .out = SUBPROCESS_DISCARD}, NULL);
}

/* Adds "ping" to each server whose host was pinged. The login is the leader's probe. */
static bool ping_hosts(json_t *servers)
{
    struct subprocess pings[FSM_SERVERS_MAX] = {0};
    size_t n = json_array_size(servers) < FSM_SERVERS_MAX ? json_array_size(servers) : FSM_SERVERS_MAX;
    for (size_t i = 0; i < n; i++) start_ping(&pings[i], json_array_get(servers, i));
    bool has_ping = n == 0 || pings[0].pid != 0;
    for (size_t i = 0; i < n; i++) {
        if (pings[i].pid == 0) continue;
        bool answers = subprocess_wait(&pings[i]) == 0;
        MUST(json_object_set_new(json_array_get(servers, i), "ping", json_boolean(answers)) == 0);
    }
    return has_ping;
}

static enum client_code host_status(struct target *t)
{
    const struct style s = style_stdout();
    enum client_code code = target_read(t);
    bool has_pinged = true;
    json_t *cluster;
    size_t i;
    json_array_foreach(field_array(t->status, "clusters"), i, cluster)
        has_pinged &= ping_hosts(field_array(cluster, "servers"));
    if (!has_pinged) fputs("regent: ping is not installed, so only the logins count\n", stderr);
    if (code == CLIENT_OK) render_host_status(&s, t->status);
    return code;
}

SCRIPT(host_status, host_status(t))
