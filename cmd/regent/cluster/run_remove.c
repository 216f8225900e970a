/* `regent cluster remove`: the group forgets a cluster, then its servers get their former settings.
 *
 * Happy path: the removal is committed, so no manager relies on semi-sync any more (A7); this host restores the master,
 * then the replicas (mysql/release.h). Failure modes: a server cannot be reached, or refuses: it is named, with the
 * statements for an operator; when it is the master, the replicas stay as they are, for it may wait for one of them. */
#include <errno.h>
#include <string.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/query.h"
#include "cmd/regent/question.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/net/address.h"
#include "manager/credentials.h"
#include "mysql/flavour.h"
#include "plan/dry_run.h"

struct job {
    const struct cli *cli;
    struct fsm_cluster_spec spec;
    struct db_endpoint account;
    struct err obstacle; /* Why no further server is tried; code 0: there is none. */
    uint64_t token;
    struct release_master master;
    struct release release; /* Of the current server, */
    json_t *report;         /* and what is reported of it. */
    char sql[RELEASE_SQL_SIZE];
};

static int read_account(struct job *job, struct err *e)
{
    const char *given = job->cli->credentials, *path = given != NULL ? given : job->spec.defaults_file;
    int rv = credentials_read_for(&job->account, path, job->spec.group, "-control", e);
    if (rv == -ENOENT) rv = credentials_read_for(&job->account, path, job->spec.group, "", e);
    return rv == -ENOENT ? db_endpoint_read_client(&job->account, path, e) : rv;
}

/* --- one server --- */

static const char *write_part(struct job *job, enum release_part part)
{
    struct text sql = TEXT_ON(job->sql);
    flavour_find(job->spec.flavour)->write_release(&job->release, part, &sql);
    MUST(!sql.cut);
    return job->sql;
}

static bool read_former(void *arg, const struct db_result *result)
{
    struct job *job = arg;
    return release_read(result, &job->release);
}

static int run_part(struct job *job, enum release_part part, struct err *e)
{
    struct query query = {job->spec.flavour, &job->account, write_part(job, part), NULL, job, 0};
    if (part == RELEASE_ASK) query.read = read_former;
    return query_run(&query, e);
}

/* 'text' is NULL when a server's error is no UTF-8. */
static void note(const struct job *job, const char *list, json_t *text)
{
    if (text == NULL) text = json_string("it failed with an error that cannot be shown");
    MUST(json_array_append_new(json_object_get(job->report, list), text) == 0);
}

static void note_statements(struct job *job, enum release_part part)
{
    for (const char *line = write_part(job, part); *line != '\0'; line += strcspn(line, "\n") + 1) {
        note(job, "statements", json_stringn(line, strcspn(line, "\n")));
    }
}

static void note_settings(struct job *job)
{
    const struct release *r = &job->release;
    if (!r->is_saved) note(job, "not_done", json_string("semi-sync stays as it is: no former values are saved there"));
    else if (r->settings_n == 0) note(job, "done", json_string("its settings are as before"));
    for (unsigned i = 0; i < r->settings_n; i++) {
        const struct release_setting *s = &r->settings[i];
        if (s->kept == NULL) note(job, "done", json_sprintf("%s is %s again", s->name, s->was));
        else note(job, "not_done", json_sprintf("%s is not set back to %s, on purpose: %s", s->name, s->was, s->kept));
    }
    if (r->endless == NULL) return;
    note(job, "not_done", json_string("its commits would wait for ever for a lost semi-sync replica"));
    note(job, "statements", json_sprintf("SET GLOBAL %s = 10000;", r->endless));
}

/* The agent's file has these lines for certain. It reports no other, so the operator gets a search for the rest. */
static void note_option_files(struct job *job, json_t *agent)
{
    bool is_mysql = job->spec.flavour != FLAVOUR_MARIADB, is_master = job->release.is_master;
    const char *file = field(agent, "option_file"), *unit = field(agent, "unit"), *slash = strrchr(file, '/');
    const char *closed = is_mysql ? "read_only = 1 and super_read_only = 1" : "read_only = 1";
    const char *stopped = is_mysql ? "skip_replica_start = 1 (or skip_slave_start)" : "skip_slave_start = 1";
    char line[4 * FSM_PATH_SIZE];
    struct text t = TEXT_ON(line);
    text_addf(&t, "so that it %s after a restart, delete %s from ", is_master ? "is writable" : "replicates",
              is_master ? closed : stopped);
    if (slash == NULL) { /* It has no agent, or that was removed before this leader was elected. */
        const char *usual = is_mysql ? "/etc/mysql/mysql.conf.d" : "/etc/mysql/mariadb.conf.d";
        text_addf(&t, "its option files: after `regent deploy` %s/zz-regent.cnf and %s/90-regent.cnf", usual, usual);
        if (!is_mysql) text_add(&t, " (on RHEL: /etc/my.cnf.d/*-regent.cnf)");
    } else {
        text_addf(&t, "%s, and after `regent deploy` also from %.*s/%s90-regent.cnf", file, (int)(slash - file), file,
                  strstr(file, "/my.cnf.d/") != NULL ? "z" : "");
    }
    note(job, "files", json_string(line));
    if (unit[0] == '\0') return;
    note(job, "files", json_sprintf("so that systemd restarts it after a crash, delete Restart=no%s from the files in "
                                    "/etc/systemd/system/%s%s.d, and run systemctl daemon-reload",
                                    is_mysql ? " and KillSignal=SIGKILL" : "", unit,
                                    strstr(unit, ".service") != NULL ? "" : ".service"));
}

static int restore(struct job *job, const char *address, struct err *e)
{
    struct db_endpoint *to = &job->account;
    *e = job->obstacle;
    if (e->code != 0) return e->code;
    if (address_split(address, to->host, sizeof to->host, &to->port) != 0) {
        return err_set(e, -EINVAL, "%s is no address", address);
    }
    int rv = run_part(job, RELEASE_ASK, e);
    return rv != 0 ? rv : run_part(job, RELEASE_RESTORE, e);
}

static json_t *release_server(struct job *job, json_t *server, bool is_master)
{
    struct err e;
    job->release = (struct release){.token = job->token, .identity = field(server, "identity"), .is_master = is_master,
                                    .master = &job->master};
    job->report = json_pack("{s:s, s:[], s:[], s:[], s:[]}", "name", field(server, "name"), "done", "not_done",
                            "statements", "files");
    /* A replaced master, or a server with other rows, must not begin to replicate by itself. */
    if (!text_equal(field(server, "state"), "quarantined")) note_option_files(job, json_object_get(server, "agent"));
    if (restore(job, field(server, "address"), &e) != 0) {
        note(job, "not_done", json_sprintf("its settings are not restored: %s", e.text));
        if (!is_master) note(job, "not_done", json_string("make sure that it is read-only first: a replaced master "
                                                          "would accept writes again without semi-sync"));
        note_statements(job, RELEASE_RESTORE_BY_HAND);
        if (job->cli->drop_schema) note_statements(job, RELEASE_DROP_BY_HAND);
        if (is_master) (void)err_set(&job->obstacle, -EAGAIN, "the master comes first, for its commits may wait");
        return job->report;
    }
    note_settings(job);
    if (!job->cli->drop_schema) return job->report;
    if (run_part(job, RELEASE_DROP, &e) == 0) {
        note(job, "done", json_string("the schema regent is dropped"));
    } else {
        note(job, "not_done", json_sprintf("the schema regent is not dropped: %s", e.text));
        if (job->release.bars_admins && run_part(job, RELEASE_CLOSE, &e) != 0) {
            note(job, "not_done", json_sprintf("super_read_only may be off there: %s", e.text));
        }
        note_statements(job, RELEASE_DROP_BY_HAND);
    }
    return job->report;
}

/* --- all servers --- */

/* A server without an identity was never enrolled, and may belong to another cluster. */
static void release_those(struct job *job, json_t *cluster, bool is_master, json_t *reports)
{
    size_t i;
    json_t *server;
    json_array_foreach(json_object_get(cluster, "servers"), i, server)
    {
        if (text_equal(field(server, "name"), field(cluster, "master")) != is_master) continue;
        if (field(server, "identity")[0] == '\0') continue;
        MUST(json_array_append_new(reports, release_server(job, server, is_master)) == 0);
        if (is_master && json_object_get(cluster, "site") != NULL) {
            note(job, "done", json_string("it stays read-only, and keeps its channel from the primary site: stop and "
                                          "reset that channel before you make it writable"));
        }
    }
}

static json_t *release_all(struct job *job, json_t *cluster)
{
    json_t *reports = json_array();
    if (job->spec.flavour == FLAVOUR_NDB) return reports; /* Regent has changed no setting there for good. */
    release_those(job, cluster, true, reports);
    release_those(job, cluster, false, reports);
    return reports;
}

static void print_reports(struct job *job, json_t *reports)
{
    size_t i;
    json_t *report;
    json_array_foreach(reports, i, report)
    {
        json_t *statements = json_object_get(report, "statements");
        char name[FSM_NAME_SIZE + 2];
        snprintf(name, sizeof name, "%s: ", field(report, "name"));
        print_lines(stdout, name, json_object_get(report, "done"));
        print_lines(stdout, name, json_object_get(report, "not_done"));
        print_lines(stdout, name, json_object_get(report, "files"));
        if (json_array_size(statements) > 0) printf("Run on %s:\n", field(report, "name"));
        print_lines(stdout, "    ", statements);
    }
    if (json_array_size(reports) == 0) return;
    bool is_mysql = job->spec.flavour != FLAVOUR_MARIADB;
    printf("Replication continues as it is, with GTID and heartbeats. An agent's option file also switches semi-sync\n"
           "off at each start. On a host, this finds all such lines:\n"
           "    grep -RsnE --include='*.cnf' '^ *((super.)?read.only|skip.(slave|replica).start|[a-z_]*semi.sync)' "
           "/etc/my*\n%s"
           "The accounts of Regent stay, because the replicas log in with them; so does `regent salvage list`.\n",
           is_mysql ? "Review KillSignal=SIGKILL and Restart=no in the units, too.\n" : "");
    if (job->cli->drop_schema) return;
    printf("The schema regent stays. To drop it, on each server: %s", write_part(job, RELEASE_DROP_BY_HAND));
}

static enum client_code remove_cluster(struct job *job, struct asker *k)
{
    struct client_answer a;
    json_t *status = ask_about(k, CLIENT_STATUS, job->spec.name, &a);
    json_t *result = status != NULL ? ask_about(k, CLIENT_CLUSTER_REMOVE, job->spec.name, &a) : NULL;
    if (result != NULL) {
        if (job->spec.watch_only) TEXT_FORMAT(a.text, "%s is no longer watched", job->spec.name);
        if (!job->cli->json) puts(a.text);
        job->token = (uint64_t)json_integer_value(json_object_get(result, "token"));
        json_t *reports = release_all(job, json_array_get(json_object_get(status, "clusters"), 0));
        MUST(json_object_set_new(result, "servers", reports) == 0);
        if (job->cli->json) print_json(result);
        else print_reports(job, reports);
        if (job->spec.server_options[0] != '\0') {
            fprintf(stderr, "regent: WARNING: if you add %s again, its file needs these as `server_options`, or the "
                            "agents take them out of the option files:\n%s", job->spec.name, job->spec.server_options);
        }
    }
    json_decref(result);
    json_decref(status);
    return print_failure(&a);
}

static enum client_code ask_first(const struct job *job)
{
    struct client_request r = {.op = CLIENT_CLUSTER_REMOVE};
    char steps[1024 + ERR_TEXT_SIZE];
    struct text t = TEXT_ON(steps);
    (void)TEXT_COPY(r.cluster, job->spec.name);
    if (job->spec.watch_only)
        return question_ask(job->cli, &(struct question){.request = &r, .verb = "Stop watching", .name = r.cluster});
    if (job->obstacle.code != 0) {
        text_addf(&t, DRY_WARNING "this host cannot restore the settings of the servers, and prints the "
                                  "statements: %s\n", job->obstacle.text);
    } else {
        text_add(&t, "each server gets the semi-sync settings that it had before; replication continues\n");
        if (job->cli->drop_schema) text_add(&t, "the schema regent is dropped on each server\n");
    }
    text_add(&t, "option files stay as they are; the lines that keep a restarted server read-only are named\n");
    const struct question q = {.request = &r, .more_steps = job->spec.flavour != FLAVOUR_NDB ? steps : NULL,
                               .verb = "Stop managing", .name = job->spec.name};
    return question_ask(job->cli, &q);
}

enum client_code run_cluster_remove(const struct cli *cli)
{
    static struct job job; /* Large; holds a secret. */
    struct client_answer a;
    struct asker k;
    enum client_code code = CLIENT_FAILED;
    job.cli = cli;
    if (!take_name(job.spec.name, cli->args[0]) || !start_asker(cli, &k)) return CLIENT_USAGE;
    json_t *declaration = ask_about(&k, CLIENT_CLUSTER_SHOW, job.spec.name, &a);
    if (declaration == NULL) {
        code = print_failure(&a);
    } else if (!declaration_read(declaration, &job.spec)) {
        complain("this program does not understand the cluster's declaration: upgrade it");
    } else if (job.spec.flavour == FLAVOUR_NDB && cli->drop_schema) {
        complain("nothing is removed: --drop-schema is not for NDB. Leave it out, and then run on one SQL node: "
                 "SET sql_log_bin = 0; DROP DATABASE regent;");
    } else if (job.spec.watch_only && cli->drop_schema) {
        complain("nothing is removed: Regent changes no server of a watched cluster. Leave --drop-schema out");
    } else if (read_account(&job, &job.obstacle) != 0 && cli->credentials != NULL) {
        complain("nothing is removed: %s", job.obstacle.text);
    } else if ((code = ask_first(&job)) == CLIENT_MORE) {
        code = remove_cluster(&job, &k);
    }
    explicit_bzero(&job.account, sizeof job.account);
    json_decref(declaration);
    asker_fini(&k);
    return code;
}
