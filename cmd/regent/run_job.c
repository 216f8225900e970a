/* regent agent list, regent backup, and the commands of regent server that its agent carries out. */
#include <string.h>
#include <time.h>

#include "cmd/regent/jobs.h"
#include "cmd/regent/render.h"
#include "lib/base/text.h"
#include "lib/clock.h"

static enum client_code list(const struct cli *cli, void (*render)(const struct style *s, json_t *agents))
{
    struct target t;
    struct client_answer a;
    if (!target_open(&t, cli, cli->args[0], NULL)) return CLIENT_USAGE;
    json_t *json = ask_about(&t.asker, CLIENT_AGENT_LIST, t.cluster, &a);
    const struct style s = style_stdout();
    if (json != NULL && cli->json) print_json(json);
    else if (json != NULL) render(&s, json);
    json_decref(json);
    target_close(&t);
    return json == NULL && a.code == CLIENT_OK ? CLIENT_FAILED : print_failure(&a);
}

enum client_code run_agent_list(const struct cli *cli)
{
    return list(cli, render_agents);
}

enum client_code run_backup_list(const struct cli *cli)
{
    return list(cli, render_backups);
}

static enum client_code with_target(const struct cli *cli, enum client_code (*run)(struct target *t))
{
    struct target t;
    if (!target_open(&t, cli, cli->args[0], cli->args[1])) return CLIENT_USAGE;
    enum client_code code = run(&t);
    target_close(&t);
    return code;
}

/* --- mysqld --- */

static enum client_code stop(struct target *t)
{
    enum client_code code = target_stop(t, JOB_STOP);
    if (code == CLIENT_OK && !t->cli->json)
        printf("regent server start %s %s brings it back.\n", t->cluster, t->server);
    return code;
}

static enum client_code restart(struct target *t)
{
    const struct cli *given = t->cli;
    struct cli first = *given;
    first.json = false; /* The start prints the one JSON object. */
    t->cli = &first;
    enum client_code code = target_stop(t, JOB_STOP);
    t->cli = given;
    return code != CLIENT_OK ? code : target_start(t);
}

enum client_code run_server_start(const struct cli *cli)
{
    return with_target(cli, target_start);
}

enum client_code run_server_stop(const struct cli *cli)
{
    return with_target(cli, stop);
}

enum client_code run_server_restart(const struct cli *cli)
{
    return with_target(cli, restart);
}

enum client_code run_server_cancel(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_JOB, .job = {.act = JOB_ACT_END}};
    if (!take_name(r.cluster, cli->args[0]) || !take_name(r.server, cli->args[1])) return CLIENT_USAGE;
    return ask_change(cli, &r);
}

/* --- data --- */

static enum client_code rebuild_from(struct target *t, const char *backup)
{
    struct fsm_cmd_job job = {.kind = JOB_REBUILD};
    if (!take_name(job.peer, t->cli->from) || !take_name(job.backup, backup)) return CLIENT_USAGE;
    if (backup != NULL && backup[0] == '\0') {
        fputs("regent: the name of the backup is empty\n", stderr);
        return CLIENT_USAGE;
    }
    if (t->cli->discard) job.flags |= JOB_DISCARDS;
    if (t->cli->dump) job.flags |= JOB_BY_DUMP;
    return target_run(t, &job);
}

static enum client_code rebuild(struct target *t)
{
    return rebuild_from(t, NULL);
}

static enum client_code restore(struct target *t)
{
    return rebuild_from(t, t->cli->args[2]);
}

/* Before the server is declared, so that a refusal leaves nothing behind. */
static enum client_code check_new_host(struct target *t)
{
    struct client_answer a;
    json_t *all = ask_about(&t->asker, CLIENT_AGENT_LIST, t->cluster, &a), *entry, *found = NULL;
    size_t i;
    if (all == NULL) return a.code == CLIENT_OK ? CLIENT_FAILED : print_failure(&a);
    json_array_foreach(field_array(all, "servers"), i, entry)
        if (text_equal(field(entry, "server"), t->server)) found = entry;
    json_t *agent = json_object_get(found, "agent");
    enum client_code code = CLIENT_REFUSED;
    if (field_is_true(found, "enrolled")) {
        fprintf(stderr, "regent: %s is a server of %s already: regent server rebuild gives it new data\n", t->server,
                t->cluster);
    } else if (!field_is_true(agent, "connected")) {
        fprintf(stderr, "regent: no agent reports for %s: on its host, start regent-agent with `cluster: %s` and "
                        "`server: %s` (docs/agent.md)\n", t->server, t->cluster, t->server);
    } else if (field_is_true(agent, "has_data") && !t->cli->anyway && json_object_get(found, "job") == NULL) {
        fprintf(stderr, "regent: the host of %s has databases, which the copy would replace: with --anyway they are "
                        "moved aside, and kept\n", t->server);
    } else {
        code = CLIENT_OK;
    }
    json_decref(all);
    return code;
}

static enum client_code add(struct target *t)
{
    struct cli declaration = *t->cli;
    declaration.json = false;
    enum client_code code = check_new_host(t);
    if (code == CLIENT_OK) code = run_aside(run_server_enrol, &declaration);
    if (code != CLIENT_OK) return code;
    code = rebuild(t);
    if (code == CLIENT_OK || code == CLIENT_UNKNOWN) return code;
    fprintf(stderr, "regent: %s stays declared: repeat this command, or regent server remove %s %s\n", t->server,
            t->cluster, t->server);
    return CLIENT_FAILED; /* A refusal would say that nothing has changed. */
}

static enum client_code take_backup(struct target *t)
{
    struct fsm_cmd_job job = {.kind = JOB_BACKUP};
    time_t now = (time_t)(clock_wall().us / 1000000);
    struct tm utc;
    MUST(strftime(job.backup, sizeof(job.backup), "%Y%m%d-%H%M%S", gmtime_r(&now, &utc)) > 0);
    return take_name(job.backup, t->cli->name) ? target_run(t, &job) : CLIENT_USAGE;
}

enum client_code run_server_rebuild(const struct cli *cli)
{
    return with_target(cli, rebuild);
}

enum client_code run_server_add(const struct cli *cli)
{
    return with_target(cli, add);
}

enum client_code run_backup_take(const struct cli *cli)
{
    return with_target(cli, take_backup);
}

enum client_code run_backup_restore(const struct cli *cli)
{
    return with_target(cli, restore);
}
