/* regent agent list, regent backup, and the commands of regent server that its agent carries out. */
#include <string.h>
#include <time.h>

#include "cmd/regent/question.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/server/jobs.h"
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
    enum client_code code = target_ask_to_stop(t, false);
    if (code != CLIENT_MORE) return code;
    code = target_stop(t, JOB_STOP);
    if (code == CLIENT_OK && !t->cli->json)
        printf("regent server start %s %s brings it back.\n", t->cluster, t->server);
    return code;
}

static enum client_code restart(struct target *t)
{
    enum client_code code = target_ask_to_stop(t, true);
    if (code != CLIENT_MORE) return code;
    const struct cli *given = t->cli;
    struct cli first = *given;
    first.json = false; /* The start prints the one JSON object. */
    t->cli = &first;
    code = target_stop(t, JOB_STOP);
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

/* The request for the copy that the command line describes. False after an error on stderr. */
static bool take_copy(const struct target *t, const char *backup, struct client_request *r)
{
    *r = (struct client_request){.op = CLIENT_JOB, .anyway = t->cli->anyway};
    r->job = (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD};
    (void)TEXT_COPY(r->cluster, t->cluster);
    (void)TEXT_COPY(r->server, t->server);
    if (!take_name(r->job.peer, t->cli->from) || !take_name(r->job.backup, backup)) return false;
    if (backup != NULL && backup[0] == '\0') {
        fputs("regent: the name of the backup is empty\n", stderr);
        return false;
    }
    if (t->cli->discard) r->job.flags |= JOB_DISCARDS;
    if (t->cli->dump) r->job.flags |= JOB_BY_DUMP;
    return true;
}

static enum client_code rebuild_from(struct target *t, const char *backup)
{
    struct client_request r;
    if (!take_copy(t, backup, &r)) return CLIENT_USAGE;
    const struct question q = {.request = &r, .verb = "Replace the data of", .name = t->server};
    enum client_code code = question_ask(t->cli, &q);
    return code != CLIENT_MORE ? code : target_run(t, &r.job);
}

static enum client_code rebuild(struct target *t)
{
    return rebuild_from(t, NULL);
}

static enum client_code restore(struct target *t)
{
    return rebuild_from(t, t->cli->args[2]);
}

static enum client_code declare(struct target *t, struct client_request *r)
{
    struct client_answer a;
    if (ask_after_reading(&t->asker, r, &a) == CLIENT_OK) fprintf(stderr, "%s\n", a.text);
    enum client_code code = print_failure(&a);
    client_answer_fini(&a);
    return code;
}

static enum client_code add(struct target *t)
{
    struct client_request r;
    if (!take_copy(t, NULL, &r)) return CLIENT_USAGE;
    r.op = CLIENT_SERVER_ADD;
    if (!TEXT_COPY(r.text, t->cli->args[2])) {
        fprintf(stderr, "regent: \"%.40s...\" is too long\n", t->cli->args[2]);
        return CLIENT_USAGE;
    }
    if (t->cli->dry_run) return show_dry_run(t->cli, &r);
    enum client_code code = declare(t, &r);
    if (code != CLIENT_OK) return code;
    code = target_run(t, &r.job);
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
