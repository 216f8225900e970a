/* Orders: the step of each token is done once, and an older token is refused. S3.
 *
 * STATE_DIR/job has the greatest token and how its step went, and is written before either has any effect. A step that
 * was cut short by the agent's end is begun again when the leader repeats its order. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/backups/beside.h"
#include "agent/backups/prove.h"
#include "agent/role.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/log.h"

enum { STATE_SIZE = 2 * FSM_TEXT_SIZE };

#define STATE_PATH(a) PATH("%s/job", (a)->config->state_dir)

/* One line: token, state, whether a failure is final; then the text. */
int orders_load(struct agent *a, struct err *e)
{
    char *text, *end;
    size_t size;
    beside_report(&a->site, &a->report);
    if (!tree_exists(STATE_PATH(a))) return 0;
    int rv = file_read(STATE_PATH(a), STATE_SIZE, &text, &size, e);
    if (rv != 0) return rv;
    a->report.token = strtoull(text, &end, 10);
    unsigned long state = strtoul(end, &end, 10);
    a->report.is_final = strtoul(end, &end, 10) != 0;
    if (a->report.token == 0 || state >= fsm_plan_state_count || *end != '\n') {
        rv = err_set(e, -EINVAL, "%s is damaged: delete it while no job runs on this server", STATE_PATH(a));
    } else {
        a->report.state = (enum fsm_plan_state)state;
        (void)TEXT_COPY(a->report.text, end + 1);
    }
    free(text);
    return rv;
}

/* a->store_error has the reason of a failure. */
static int store(struct agent *a)
{
    const struct host_report *r = &a->report;
    char text[STATE_SIZE];
    int len = snprintf(text, sizeof text, "%llu %d %d\n%s", (unsigned long long)r->token, (int)r->state, r->is_final,
                       r->text);
    a->has_news = true;
    a->store_error = (struct err){0};
    int rv = file_write_atomic(STATE_PATH(a), text, (size_t)len, 0600, &a->store_error);
    if (rv != 0) a->package_at = MONO_NEVER; /* The leader would take more failed starts for damaged data. */
    return rv;
}

bool orders_have_problem(struct agent *a, char why[FSM_TEXT_SIZE])
{
    if (a->store_error.code == 0 || store(a) == 0) return false;
    (void)snprintf(why, FSM_TEXT_SIZE, "its agent cannot write to %.80s (%s), so it is neither restarted nor rebuilt: "
                   "free space on that disk, or make it writable",
                   a->config->state_dir, strerror(-a->store_error.code));
    return true;
}

void orders_cancel(struct agent *a)
{
    subprocess_cancel(a->worker);
    a->worker = 0;
}

static void fail(struct agent *a, const char *text)
{
    a->report.state = PLAN_STATE_FAILED;
    (void)TEXT_COPY(a->report.text, text);
    a->has_news = true;
    log_err("agent.failed", "token=%llu text=\"%s\"", (unsigned long long)a->report.token, text);
}

[[noreturn]] static void work(struct agent *a, const struct host_order *order)
{
    struct task task = {.site = &a->site, .order = order, .tls = a->tls, .result = &a->shared->result};
    struct err e = {0};
    int rv = task_run(&task, &e);
    if (rv != 0) (void)TEXT_COPY(task.result->text, e.text);
    _exit(rv != 0);
}

static void begin(struct agent *a, const struct host_order *order)
{
    memset(&a->shared->result, 0, sizeof(a->shared->result));
    log_info("agent.job", "token=%llu kind=%s step=%s", (unsigned long long)order->token,
             fsm_job_kind_name(order->kind), fsm_job_step_name(order->step));
    subprocess_cancel(a->limiter);
    a->limiter = 0;
    pid_t pid = agent_fork(a);
    if (pid == 0) work(a, order);
    if (pid > 0) a->worker = pid;
    else fail(a, "the agent cannot start a process");
}

void orders_ended(struct agent *a, int status)
{
    const struct task_result *result = &a->shared->result;
    (void)kill(-a->worker, SIGKILL); /* Its tools, if it has crashed. */
    a->worker = 0;
    a->report.state = PLAN_STATE_FINISHED;
    a->report.is_final = result->is_final;
    (void)TEXT_COPY(a->report.text, result->text);
    if (a->order.kind == JOB_BESIDE) beside_report(&a->site, &a->report);
    if (status != 0) fail(a, WIFSIGNALED(status) ? "the agent's worker was ended by a signal" : result->text);
    /* Without the file the step would be done once more after a restart, which each step allows. */
    if (store(a) != 0) log_err("agent.state", "text=\"%s\"", a->store_error.text);
    options_load(a);
    watch_refresh(a);
}

/* Removing it may take long. */
static void remove_in_background(struct agent *a, const char *dir)
{
    const char *gone = PATH("%s.gone", dir);
    if (!tree_exists(gone) && rename(dir, gone) != 0) return;
    if (agent_fork(a) != 0) return;
    (void)!tree_remove(gone, NULL);
    _exit(0);
}

/* An unfinished copy is as large as the data, and would fill the disk. */
static void remove_leftovers(struct agent *a)
{
    const struct agent_config *c = a->config;
    const char *backup = PATH("%s/.partial-%s-%s", c->backup_dir, c->cluster, c->server);
    const char *dirs[] = {PATH("%s/new", a->site.work), PATH("%s/scratch", a->site.work), backup};
    if (tree_exists(backup) && agent_fork(a) == 0) _exit(task_end_clone(&a->site, NULL) != 0);
    for (unsigned i = 0; i < ARRAY_LEN(dirs); i++) remove_in_background(a, dirs[i]);
}

static void take_token(struct agent *a, const struct host_order *order)
{
    if (a->worker != 0) log_info("agent.cancelled", "token=%llu", (unsigned long long)a->report.token);
    orders_cancel(a);
    a->is_placed = false;
    a->report.token = order->token;
    a->report.state = order->kind != fsm_job_kind_none ? PLAN_STATE_RUNNING : fsm_plan_state_none;
    a->report.is_final = false;
    a->report.text[0] = '\0';
    if (store(a) != 0 && order->kind != fsm_job_kind_none) fail(a, a->store_error.text);
    remove_in_background(a, PROVE_DIR(&a->site));
    if (order->kind != fsm_job_kind_none) return;
    remove_leftovers(a);
    beside_report(&a->site, &a->report); /* Its job may have been cancelled at its very end. */
}

/* For a start by systemd, after a boot. A job that starts mysqld places the file itself. */
static void place_role(struct agent *a)
{
    a->is_placed = true;
    a->place_error = (struct err){0};
    if (role_place(&a->site, a->order.is_master, NULL, &a->place_error) != 0) {
        log_err("agent.option_file", "text=\"%s\"", a->place_error.text);
    }
    watch_refresh(a);
}

/* Checking the file runs mysqld's program several times, which would slow the first writes on a new master. The file
 * of either role starts a server read-only, so it can wait. */
static void note_new_role(struct agent *a)
{
    enum { FIRST_WRITES_MS = 500 };
    if (a->is_placed) a->place_at = mono_add_ms(clock_mono(), FIRST_WRITES_MS);
    a->is_placed = false;
}

void orders_take(struct agent *a, const struct host_order *order)
{
    if (order->token != 0 && order->token < a->report.token) {
        log_limited(LOG_LEVEL_WARN, "agent.stale_order", "token=%llu held=%llu text=\"an older order is refused\"",
                    (unsigned long long)order->token, (unsigned long long)a->report.token);
        a->order.writes = TRAFFIC_UNSURE; /* As without a leader; otherwise the last order would hold for ever. */
        return;
    }
    if (order->is_master != a->order.is_master) note_new_role(a);
    a->order = *order;
    explicit_bzero(a->order.password, sizeof(a->order.password));
    explicit_bzero(a->order.accounts, sizeof(a->order.accounts));
    if (order->token > a->report.token) take_token(a, order);
    options_take(a, order);
    bool is_due = order->token != 0 && order->kind != fsm_job_kind_none && a->report.state == PLAN_STATE_RUNNING;
    bool owns_file = order->kind == JOB_START || (order->kind == JOB_REBUILD && order->step != JOB_STEP_COPY &&
                                                  order->step != JOB_STEP_RUN);
    bool may_place = !owns_file && order->flavour != fsm_flavour_none && !mono_before(clock_mono(), a->place_at);
    if (!a->is_placed && may_place) place_role(a);
    if (a->options.updater != 0) return; /* A job may start mysqld, which is to get the new options. */
    if (is_due && a->worker == 0) begin(a, order);
}
