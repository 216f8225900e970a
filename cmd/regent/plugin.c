/* See plugin.h. The line names the worst problem; of equal ones, the first. */
#include "cmd/regent/plugin.h"

#include <string.h>

#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"

enum level { LEVEL_OK, LEVEL_WARNING, LEVEL_CRITICAL, LEVEL_UNKNOWN }; /* The exit codes. */

struct result {
    enum level level;
    unsigned problems_n;
    char text[1024];
};

static void add(struct result *r, enum level level, const char *subject, const char *what)
{
    r->problems_n++;
    if (level <= r->level) return;
    r->level = level;
    TEXT_FORMAT(r->text, "%s: %s", subject, what);
}

/* False when there is none, other than for information. */
static bool add_problems(struct result *r, const char *subject, json_t *holder)
{
    unsigned before_n = r->problems_n;
    json_t *problem;
    size_t i;
    json_array_foreach(field_array(holder, "problems"), i, problem)
    {
        const char *severity = text_at(problem, "severity");
        if (text_equal(severity, "info")) continue;
        add(r, text_equal(severity, "warning") ? LEVEL_WARNING : LEVEL_CRITICAL, subject, text_at(problem, "what"));
    }
    return r->problems_n > before_n;
}

/* Older managers send no problems. And a cluster that takes no writes, or would not survive its master, is never OK. */
static void add_state(struct result *r, json_t *cluster)
{
    const char *name = text_at(cluster, "name"), *state = text_at(cluster, "state");
    json_t *failover = json_object_get(cluster, "failover"), *brake = json_array_get(field_array(cluster, "brakes"), 0);
    bool is_ok = text_equal(state, "ok"), is_older = json_object_get(cluster, "problems") == NULL;
    bool takes_writes = is_ok || text_equal(state, "degraded") || text_equal(state, "paused");
    char what[sizeof r->text];
    if (!takes_writes || (is_older && !is_ok)) TEXT_FORMAT(what, "%s: %s", state, text_at(cluster, "text"));
    else if (brake != NULL) (void)TEXT_COPY(what, text_at(brake, "text"));
    else if (json_is_object(failover) && !flag_at(failover, "possible"))
        TEXT_FORMAT(what, "no failover is possible: %s", text_at(failover, "reason"));
    else return;
    /* A newer manager names each outage as a problem. What is left here is planned, such as a switchover. */
    add(r, is_older && !takes_writes ? LEVEL_CRITICAL : LEVEL_WARNING, name, what);
}

static void judge(struct result *r, json_t *status)
{
    json_t *clusters = field_array(status, "clusters"), *cluster;
    size_t i, servers_n = 0, n = json_array_size(clusters);
    (void)add_problems(r, "managers", status);
    if (flag_at(status, "stale") && r->level < LEVEL_CRITICAL)
        add(r, LEVEL_CRITICAL, "managers", "no quorum, so no failover is possible");
    json_array_foreach(clusters, i, cluster)
    {
        if (!add_problems(r, text_at(cluster, "name"), cluster)) add_state(r, cluster);
        servers_n += json_array_size(field_array(cluster, "servers"));
    }
    if (r->level != LEVEL_OK) return;
    TEXT_FORMAT(r->text, "%zu cluster%s, %zu server%s", n, n == 1 ? "" : "s", servers_n, servers_n == 1 ? "" : "s");
}

/* NULL after a complaint. */
static json_t *ask_status(const struct cli *cli)
{
    struct client_request request;
    json_t *status = NULL;
    if (cli->command == NULL) complain("--check is an option of `status`");
    else if (cli->json || cli->all) complain("--check goes with neither --json nor --all");
    else if (take_request(cli, &request) == CLIENT_OK) (void)ask_read(cli, &request, &status);
    if (status == NULL || json_is_array(json_object_get(status, "clusters"))) return status;
    complain("the manager's answer is no status");
    json_decref(status);
    return NULL;
}

static void print_result(struct result *r)
{
    static const char *const names[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};
    for (char *bar; (bar = strchr(r->text, '|')) != NULL;) *bar = '/'; /* A bar would begin performance data. */
    printf("REGENT %s - ", names[r->level]);
    put_safe(stdout, r->text);
    if (r->problems_n > 1) printf(" (and %u more)", r->problems_n - 1);
    putchar('\n');
}

int plugin_run(const struct cli *cli, enum client_code parsed)
{
    json_t *status = parsed == CLIENT_OK ? ask_status(cli) : NULL;
    struct result r = {.level = status != NULL ? LEVEL_OK : LEVEL_UNKNOWN};
    if (status != NULL) judge(&r, status);
    else (void)TEXT_COPY(r.text, outcome_cause());
    json_decref(status);
    if (cli->json) outcome_print_json(CLIENT_USAGE);
    else print_result(&r);
    return (int)r.level;
}
