/* Keeps the report up to date: the process of mysqld in every turn, all else at longer periods. */
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/gauges.h"
#include "agent/lifted.h"
#include "agent/package.h"
#include "agent/program.h"
#include "agent/role.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/log.h"

enum { FIND_MS = 1000, DISK_MS = 5000, FILES_MS = 60000, SITE_MS = 30000, POSITIONS_MS = 500, REFRESH_MS = 500 };

static bool is_due(struct mono *at, int64_t period_ms)
{
    struct mono now = clock_mono();
    if (mono_before(now, *at)) return false;
    *at = mono_add_ms(now, period_ms);
    return true;
}

static void watch_process(struct agent *a)
{
    if (mysqld_runs(a->mysqld)) return;
    if (a->mysqld.pid > 0) a->find_at = MONO_NEVER;
    if (!is_due(&a->find_at, FIND_MS)) return;
    a->mysqld = mysqld_find(&a->site);
    if (a->report.is_running == (a->mysqld.pid != 0)) return;
    a->report.is_running = a->mysqld.pid != 0;
    a->has_news = true;
    /* The failover of a master goes first, unless its package may have stopped it: the leader would order a start. */
    bool can_wait = a->order.is_master && package_changed_at_ns() == a->package_changed_at_ns && !package_is_locked();
    a->package_at = can_wait ? mono_add_ms(clock_mono(), FIND_MS) : MONO_NEVER;
    log_info("agent.mysqld", "text=\"mysqld %s\"", a->report.is_running ? "runs" : "has ended");
}

static void watch_package(struct agent *a)
{
    char why[FSM_TEXT_SIZE];
    if (mono_before(clock_mono(), a->package_at)) return;
    a->package_changed_at_ns = package_changed_at_ns();
    bool has_problem = package_has_problem(&a->site, a->report.is_running, why) || orders_have_problem(a, why);
    a->package_at = mono_add_ms(clock_mono(), has_problem || !a->report.is_running ? FIND_MS : SITE_MS);
    if (text_equal(why, a->report.package_problem)) return;
    (void)TEXT_COPY(a->report.package_problem, why);
    a->has_news = true;
    if (!has_problem) a->site_at = MONO_NEVER; /* It may be another version now. */
    log_info("agent.package", "text=\"%s\"", has_problem ? why : "the agent takes jobs again");
}

static void read_site(struct agent *a)
{
    struct host_gauges *g = &a->report.gauges;
    struct err e = {0};
    uint64_t id = 0;
    bool is_read = site_read(&a->site, a->config, &e) == 0;
    if (is_read) site_note_places(&a->site);
    const char *given = site_option(&a->site, "server_id");
    g->server_id = given != NULL && text_to_u64(given, &id) && id <= UINT32_MAX ? (uint32_t)id : 0;
    (void)TEXT_COPY(a->report.version, a->site.version);
    (void)TEXT_COPY(a->report.unit, a->config->runs_mysqld ? "" : a->site.unit);
    (void)TEXT_COPY(a->report.option_file, a->site.option_file);
    mysqld_check_unit(&a->site, g);
    if (is_read) e = a->place_error;
    if (e.code == 0 && a->is_placed) (void)role_has_problem(&a->site, true, &e);
    if (e.code != 0) (void)TEXT_COPY(g->problem, e.text);
}

static void begin_gauging(struct agent *a)
{
    a->is_gauging_files = is_due(&a->files_at, FILES_MS);
    a->gauging_since = clock_mono();
    a->shared->gauges = a->report.gauges;
    pid_t pid = agent_fork(a);
    if (pid > 0) a->gauger = pid;
    if (pid != 0) return;
    if (a->is_gauging_files) gauges_read_files(&a->site, &a->shared->gauges);
    gauges_read_disk(&a->site, &a->shared->gauges);
    _exit(0);
}

static void take_gauges(struct agent *a)
{
    struct host_gauges *g = &a->report.gauges, measured = a->shared->gauges;
    measured.ends_by_kill = g->ends_by_kill;
    measured.server_id = g->server_id;
    measured.positions = g->positions;
    memcpy(measured.problem, g->problem, sizeof(measured.problem));
    *g = measured;
}

static void watch_disk(struct agent *a)
{
    uint64_t so_far_us = (uint64_t)(clock_mono().us - a->gauging_since.us);
    if (a->gauger == 0 && is_due(&a->disk_at, DISK_MS)) begin_gauging(a);
    else if (a->gauger != 0 && !a->is_gauging_files && so_far_us > 1000000) a->report.gauges.sync_us = so_far_us;
}

static void watch_positions(struct agent *a)
{
    if (!a->order.wants_positions) {
        a->report.gauges.positions = (struct host_positions){0};
    } else if (a->positioner == 0 && is_due(&a->positions_at, POSITIONS_MS)) {
        a->positioner_since = clock_mono();
        pid_t pid = agent_fork(a);
        if (pid > 0) a->positioner = pid;
        if (pid != 0) return;
        gauges_read_positions(&a->site, &a->shared->positions);
        _exit(0);
    }
}

/* A job that was cancelled, or given up while the agent was away, is not repeated. */
static void watch_limits(struct agent *a)
{
    enum { LIMITS_MS = 5000 };
    struct err e = {0};
    if (a->worker != 0 || a->limiter != 0 || !is_due(&a->limits_at, LIMITS_MS) || !lifted_is_noted(&a->site)) return;
    pid_t pid = agent_fork(a);
    if (pid > 0) a->limiter = pid;
    if (pid != 0) return;
    if (lifted_end(&a->site, &e) != 0)
        log_warn("agent.limits", "text=\"the limits that were lifted for mariadb-upgrade are not back: %s\"", e.text);
    _exit(0);
}

void watch_run(struct agent *a)
{
    if (is_due(&a->site_at, SITE_MS)) {
        if (a->place_error.code != 0) a->is_placed = false; /* It is tried again. */
        read_site(a);
    }
    if (is_due(&a->programs_at, FIND_MS)) program_list(a->config, &a->report);
    watch_process(a);
    watch_package(a);
    watch_disk(a);
    watch_positions(a);
    watch_limits(a);
}

void watch_ended(struct agent *a, pid_t pid, int status)
{
    if (pid == a->gauger) {
        a->gauger = 0;
        if (status == 0) take_gauges(a);
    } else if (pid == a->limiter) {
        a->limiter = 0;
    } else if (pid == a->positioner) {
        a->positioner = 0;
        if (status == 0) {
            a->report.gauges.positions = a->shared->positions;
            a->positions_read_at = a->positioner_since;
        }
        a->has_news = true;
    }
}

/* The next report is to have what the job has made, such as its backup; but a slow disk must not hold it up. */
void watch_refresh(struct agent *a)
{
    struct mono deadline = mono_add_ms(clock_mono(), REFRESH_MS);
    int status = 0;
    if (a->gauger != 0) (void)kill(a->gauger, SIGKILL);
    read_site(a);
    a->site_at = mono_add_ms(clock_mono(), SITE_MS);
    a->find_at = a->files_at = MONO_NEVER;
    watch_process(a);
    begin_gauging(a);
    struct mono now = clock_mono();
    int64_t left_ms = mono_before(now, deadline) ? mono_since_ms(deadline, now) : 0;
    if (subprocess_reap(a->gauger, left_ms, &status)) watch_ended(a, a->gauger, status);
}
