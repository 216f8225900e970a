/* Gives a job to an agent, and follows it: jobs.h. The managers continue when the command is interrupted. */
#include "cmd/regent/server/jobs.h"

#include <string.h>
#include <unistd.h>

#include "cmd/regent/question.h"
#include "cmd/regent/render/render.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "manager/ops/stop_steps.h"

enum { POLL_US = 100000, PROGRESS_MS = 2000, PATIENCE_MS = 60000, AGENT_MS = 3000 };

bool target_open(struct target *t, const struct cli *cli, const char *cluster, const char *server)
{
    *t = (struct target){.cli = cli, .is_quiet = cli->json};
    if (server != NULL && server[0] == '\0') {
        fputs("regent: the name of the server is empty\n", stderr);
        return false;
    }
    return take_name(t->cluster, cluster) && take_name(t->server, server) && start_asker(cli, &t->asker);
}

void target_close(struct target *t)
{
    json_decref(t->status);
    asker_fini(&t->asker);
}

json_t *target_cluster(const struct target *t)
{
    return json_array_get(json_object_get(t->status, "clusters"), 0);
}

json_t *target_server(const struct target *t, const char *name)
{
    json_t *server;
    size_t i;
    json_array_foreach(json_object_get(target_cluster(t), "servers"), i, server)
        if (text_equal(field(server, "name"), name)) return server;
    return NULL;
}

enum client_code target_read(struct target *t)
{
    struct client_answer a;
    json_decref(t->status);
    t->status = ask_about(&t->asker, CLIENT_STATUS, t->cluster, &a);
    if (t->status == NULL) return a.code == CLIENT_OK ? CLIENT_FAILED : print_failure(&a);
    if (t->server[0] == '\0' || target_server(t, t->server) != NULL) return CLIENT_OK;
    fprintf(stderr, "regent: cluster %s has no server \"%s\": see `regent status`\n", t->cluster, t->server);
    return CLIENT_FAILED;
}

/* --- following a job --- */

struct following {
    struct target *t;
    json_int_t id;
    const char *kind;
    char shown[3 * FSM_TEXT_SIZE];
    struct mono shown_at, stalled_at;
};

/* The job keeps its kind through its retries, which have greater ids. */
static json_t *find_server(const struct following *f)
{
    json_t *server;
    size_t i;
    json_array_foreach(json_object_get(target_cluster(f->t), "servers"), i, server)
    {
        json_t *job = json_object_get(server, "job");
        json_int_t id = json_integer_value(json_object_get(job, "id"));
        bool is_ours = f->t->server[0] != '\0' ? text_equal(field(server, "name"), f->t->server) && id >= f->id
                                               : id == f->id;
        if (is_ours && text_equal(field(job, "kind"), f->kind)) return server;
    }
    return NULL;
}

static void show(struct following *f, json_t *server)
{
    char line[sizeof f->shown];
    struct text t = TEXT_ON(line);
    describe_job(json_object_get(server, "job"), &t);
    size_t same = strcspn(line, ",");
    bool is_progress = strncmp(line, f->shown, same) == 0 && line[same] == ',';
    if (f->t->is_quiet || text_equal(line, f->shown)) return;
    if (is_progress && mono_since_ms(clock_mono(), f->shown_at) < PROGRESS_MS) return;
    (void)TEXT_COPY(f->shown, line);
    f->shown_at = clock_mono();
    printf("%s: ", field(server, "name"));
    put_safe(stdout, line);
    putchar('\n');
    (void)fflush(stdout);
}

static enum client_code finish(const struct following *f, json_t *server)
{
    json_t *job = json_object_get(server, "job");
    if (f->t->cli->json) {
        MUST(json_object_set_new(job, "server", json_string(field(server, "name"))) == 0);
        print_json(job);
    }
    if (text_equal(field(job, "state"), "finished")) return CLIENT_OK;
    fprintf(stderr, "regent: the %s of %s %s: ", f->kind, field(server, "name"),
            text_equal(field(job, "state"), "failed") ? "has failed" : "was cancelled");
    put_safe(stderr, field(job, "text"));
    fputc('\n', stderr);
    return CLIENT_FAILED;
}

/* CLIENT_MORE while it runs. A job that only waits ends the command after some time, with the reason. */
static enum client_code look(struct following *f)
{
    struct client_answer a;
    json_decref(f->t->status);
    f->t->status = ask_about(&f->t->asker, CLIENT_STATUS, f->t->cluster, &a);
    json_t *server = find_server(f), *job = json_object_get(server, "job"), *agent = json_object_get(server, "agent");
    bool runs = text_equal(field(job, "state"), "running");
    if (f->t->status != NULL && server == NULL) {
        fputs("regent: the job has ended, and another one has begun: `regent events` has its result\n", stderr);
        return CLIENT_UNKNOWN;
    }
    if (server != NULL && !runs && !field_is_true(job, "retries")) {
        if (text_equal(field(job, "state"), "finished")) show(f, server);
        return finish(f, server);
    }
    if (server != NULL) show(f, server);
    if (runs && field_is_true(job, "working")) f->stalled_at = clock_mono();
    if (mono_since_ms(clock_mono(), f->stalled_at) < PATIENCE_MS) return CLIENT_MORE;
    const char *problem = json_string_value(json_array_get(field_array(agent, "problems"), 0));
    fputs("regent: the job waits, and the managers continue it; see `regent status`: ", stderr);
    put_safe(stderr, server == NULL ? a.text : problem != NULL ? problem : field(server, "reason"));
    fputc('\n', stderr);
    return CLIENT_UNKNOWN;
}

enum client_code target_run(struct target *t, const struct fsm_cmd_job *job)
{
    struct client_request r = {.op = CLIENT_JOB, .job = *job, .anyway = t->cli->anyway};
    struct client_answer a;
    r.job.act = JOB_ACT_BEGIN;
    (void)TEXT_COPY(r.cluster, t->cluster);
    (void)TEXT_COPY(r.server, t->server);
    json_t *begun = ask_after_reading(&t->asker, &r, &a) == CLIENT_OK ? answer_json(&a) : NULL;
    struct following f = {.t = t, .kind = fsm_job_kind_name(job->kind), .stalled_at = clock_mono()};
    f.id = json_integer_value(json_object_get(begun, "token"));
    print_warning(begun);
    json_decref(begun);
    enum client_code code = a.code == CLIENT_OK ? CLIENT_MORE : print_failure(&a);
    client_answer_fini(&a);
    while (code == CLIENT_MORE && (code = look(&f)) == CLIENT_MORE) (void)usleep(POLL_US);
    return code;
}

/* --- stopping and starting --- */

enum client_code run_aside(command_fn *run, const struct cli *cli)
{
    (void)fflush(stdout);
    int out = dup(STDOUT_FILENO);
    if (out >= 0) (void)dup2(STDERR_FILENO, STDOUT_FILENO);
    enum client_code code = run(cli);
    (void)fflush(stdout);
    if (out >= 0) (void)dup2(out, STDOUT_FILENO);
    if (out >= 0) close(out);
    return code;
}

static enum client_code begin_maintenance(const struct target *t, const char *reason, bool anyway)
{
    const struct cli cli = {.connect = t->cli->connect, .tls_dir = t->cli->tls_dir, .args = {t->cluster, t->server},
                            .args_n = 2, .reason = reason, .for_s = FSM_WINDOW_MAX_S,
                            .kill_after_s = t->cli->kill_after_s, .anyway = anyway};
    return run_aside(run_maintenance_on, &cli);
}

static enum client_code end_maintenance(const struct target *t, bool keeps_stop)
{
    const struct cli cli = {.connect = t->cli->connect, .tls_dir = t->cli->tls_dir, .args = {t->cluster, t->server},
                            .args_n = 2, .in_place = keeps_stop};
    return run_aside(run_maintenance_off, &cli);
}

static json_t *window_of(const struct target *t)
{
    json_t *window = json_object_get(target_server(t, t->server), "maintenance");
    return json_is_object(window) && !text_equal(field(window, "phase"), "returning") ? window : NULL;
}

/* Before the server gives up its duties. After an election the agents need a moment. */
static enum client_code check_agent(struct target *t)
{
    struct mono began = clock_mono();
    enum client_code code;
    while ((code = target_read(t)) == CLIENT_OK) {
        if (field_is_true(json_object_get(target_server(t, t->server), "agent"), "connected")) break;
        if (mono_since_ms(clock_mono(), began) > AGENT_MS) {
            fprintf(stderr, "regent: %s has no agent: start regent-agent on its host\n", t->server);
            return CLIENT_REFUSED;
        }
        (void)usleep(POLL_US);
    }
    return code;
}

static bool is_in_maintenance(const struct target *t)
{
    return !stop_needs_maintenance(target_cluster(t), target_server(t, t->server));
}

enum client_code target_ask_to_stop(struct target *t, bool restarts)
{
    struct client_request r = {.op = CLIENT_MAINTENANCE_ON, .for_s = FSM_WINDOW_MAX_S, .anyway = t->cli->anyway,
                               .kill_after_s = (uint32_t)t->cli->kill_after_s};
    char steps[STOP_STEPS_SIZE];
    struct text text = TEXT_ON(steps);
    enum client_code code = check_agent(t);
    if (code != CLIENT_OK) return code;
    bool is_master = text_equal(field(target_cluster(t), "master"), t->server);
    if (!is_master && !t->cli->dry_run) return CLIENT_MORE;
    (void)TEXT_COPY(r.cluster, t->cluster);
    (void)TEXT_COPY(r.server, t->server);
    snprintf(r.text, FSM_REASON_SIZE, CLIENT_STOPPED_BY "%s", t->cli->command->words);
    stop_add_steps(target_cluster(t), target_server(t, t->server), restarts, &text);
    const struct question q = {.request = is_in_maintenance(t) ? NULL : &r, .more_steps = steps,
                               .verb = restarts ? "Restart the master" : "Stop the master", .name = t->server};
    return question_ask(t->cli, &q);
}

enum client_code target_stop(struct target *t, enum fsm_job_kind kind)
{
    char reason[FSM_REASON_SIZE];
    enum client_code code = check_agent(t);
    if (code != CLIENT_OK) return code;
    snprintf(reason, sizeof reason, CLIENT_STOPPED_BY "%s", t->cli->command->words);
    bool anyway = t->cli->anyway || kind == JOB_PAUSE; /* A server that keeps running keeps its temporary tables. */
    if (!is_in_maintenance(t)) code = begin_maintenance(t, reason, anyway);
    return code != CLIENT_OK ? code : target_run(t, &(struct fsm_cmd_job){.kind = kind});
}

/* A server that was away for long may need new data, which it gets by itself. Else the result stays 'code'. */
static enum client_code follow_rebuild(struct target *t, enum client_code code)
{
    json_t *job = target_read(t) == CLIENT_OK ? json_object_get(target_server(t, t->server), "job") : NULL;
    if (!text_equal(field(job, "kind"), "rebuild") || !text_equal(field(job, "state"), "running")) return code;
    struct cli quiet = *t->cli;
    const struct cli *given = t->cli;
    struct following f = {.t = t, .kind = "rebuild", .stalled_at = clock_mono()};
    f.id = json_integer_value(json_object_get(job, "id"));
    quiet.json = false; /* The start has printed the one JSON object. */
    t->cli = &quiet;
    fprintf(stderr, "regent: its agent rebuilds %s, and this command waits for that\n", t->server);
    while ((code = look(&f)) == CLIENT_MORE) (void)usleep(POLL_US);
    t->cli = given;
    return code;
}

enum client_code target_resume(struct target *t, bool is_forced)
{
    enum client_code code = target_read(t);
    if (code != CLIENT_OK || (window_of(t) == NULL && !is_forced)) return code;
    if (window_of(t) == NULL) {
        code = begin_maintenance(t, CLIENT_STOPPED_BY "for a moment, to start it", true);
    } else if (strncmp(field(window_of(t), "reason"), CLIENT_STOPPED_BY, strlen(CLIENT_STOPPED_BY)) != 0) {
        fprintf(stderr, "regent: %s stays in an operator's maintenance: regent maintenance off %s %s\n", t->server,
                t->cluster, t->server);
        return is_forced ? CLIENT_REFUSED : CLIENT_OK;
    }
    if (code != CLIENT_OK) return code;
    code = end_maintenance(t, !is_forced);
    return code == CLIENT_OK ? code : follow_rebuild(t, code);
}

enum client_code target_start(struct target *t)
{
    enum client_code code = target_run(t, &(struct fsm_cmd_job){.kind = JOB_START});
    return code != CLIENT_OK ? code : target_resume(t, false);
}
