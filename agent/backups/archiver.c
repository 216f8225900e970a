/* The loop's part in archiving: it passes orders on, and answers into the report. See archiver.h. */
#include "agent/backups/archiver.h"

#include <signal.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "proto/agent.h"

enum {
    SUMMARY_MIN_MS = 1000, SUMMARY_MAX_MS = 30000,
    SUMMARY_PAUSES = 20, /* Times its duration: on a remote a summary costs several processes of rclone. */
    UNLED_MS = 10000, /* After so long without an order another agent may have been chosen. */
    HANGS_MS = 30000,
    /* After a failure the leader passes this agent over for so long, which is more than it waits before a gap. That
     * doubles, because each try ends the timeline of another agent. */
    FAILED_MS = 45000, DOUBLINGS_MAX = 5,
};

static void note_problem(struct agent *a, const char *problem, uint64_t lacks)
{
    struct archiver *x = &a->archiver;
    struct host_archiver *r = &a->report.archiver;
    bool is_failing = problem[0] != '\0';
    if (is_failing && !text_equal(problem, x->problem)) log_warn("agent.archive", "text=\"%s\"", problem);
    (void)TEXT_COPY(x->problem, problem);
    bool has_failed_again = is_failing && lacks == 0 && mono_before(x->failed_at, x->began_at);
    if (!is_failing) x->doublings_n = 0;
    if (r->is_failing == is_failing && r->lacks == lacks && !has_failed_again) return;
    r->is_failing = is_failing;
    r->lacks = lacks;
    x->failed_at = clock_mono();
    a->has_news = true;
}

/* --- the processes --- */

static void start(struct agent *a, struct archiver_process *p, void (*live)(const struct site *, const char *, int))
{
    int ends[2] = {-1, -1};
    pid_t pid = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0 ? agent_fork(a) : -1;
    if (pid == 0) live(&a->site, a->archiver.store, ends[1]);
    (void)close(ends[1]);
    if (pid > 0) {
        *p = (struct archiver_process){.pid = pid, .socket = ends[0]};
        return;
    }
    (void)close(ends[0]);
    note_problem(a, "the agent cannot start a process", 0);
}

/* Without waiting: on a mount that hangs, a process may not end for long. */
static void end(struct archiver_process *p)
{
    if (p->pid == 0) return;
    (void)kill(-p->pid, SIGKILL);
    (void)close(p->socket);
    *p = (struct archiver_process){0};
}

/* A message for which a busy process has no room is dropped: the next one replaces it. */
static void ask(struct archiver_process *p, const void *message, size_t size)
{
    if (p->pid == 0) return;
    (void)send(p->socket, message, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (!mono_is_set(p->asked_at)) p->asked_at = clock_mono();
}

static bool has_answered(struct archiver_process *p, void *answer, size_t size)
{
    if (p->pid == 0 || recv(p->socket, answer, size, MSG_DONTWAIT) != (ssize_t)size) return false;
    p->asked_at = MONO_NEVER;
    return true;
}

static void end_writer(struct archiver *x)
{
    end(&x->writer);
    x->status = (struct archiver_status){0};
}

void archiver_stop(struct agent *a)
{
    struct archiver *x = &a->archiver;
    if (x->store[0] == '\0') return;
    end_writer(x);
    end(&x->reader);
    x->store[0] = '\0';
    x->summary = (struct archiver_summary){0};
    a->report.archive = x->summary.archive;
    a->has_news = true;
}

void archiver_ended(struct agent *a, pid_t pid)
{
    if (pid != a->archiver.writer.pid && pid != a->archiver.reader.pid) return;
    if (pid == a->archiver.writer.pid) end_writer(&a->archiver);
    else end(&a->archiver.reader);
    note_problem(a, "a process of the archiver was ended by a signal", 0);
}

int archiver_take(struct agent *a, const void *order, size_t size, struct err *e)
{
    static struct host_archiver_order decoded;
    struct archiver *x = &a->archiver;
    if (agent_archiver_order_decode(&decoded, order, size, e) != 0) return e->code;
    if (!text_equal(x->store, decoded.store)) {
        archiver_stop(a);
        (void)TEXT_COPY(x->store, decoded.store);
        x->began_at = x->summary_at = clock_mono();
        a->has_news = true;
    }
    x->ordered_at = clock_mono();
    x->keep_s = decoded.keep_s;
    x->history_id = decoded.history_id;
    x->branches_n = decoded.branches_n;
    x->is_summary_stale |= x->job_token != decoded.job_token;
    x->job_token = decoded.job_token;
    if (x->writer.pid == 0) start(a, &x->writer, archiver_write);
    if (x->reader.pid == 0) start(a, &x->reader, archiver_read);
    ask(&x->writer, order, size);
    return 0;
}

/* --- their answers --- */

static void hear_writer(struct agent *a)
{
    struct archiver *x = &a->archiver;
    struct archiver_status status;
    while (has_answered(&x->writer, &status, sizeof status)) {
        x->is_summary_stale |= !text_equal(status.timeline, x->status.timeline);
        a->has_news |= status.branches_n != a->report.archiver.branches_n || status.until.us != x->status.until.us;
        a->report.archiver.branches_n = status.branches_n;
        x->status = status;
        if (status.has_tried) note_problem(a, status.problem, status.lacks);
    }
    int64_t silent_ms = mono_is_set(x->writer.asked_at) ? mono_since_ms(clock_mono(), x->writer.asked_at) : 0;
    if (silent_ms > HANGS_MS + x->status.patience_ms) note_problem(a, "the store does not answer", 0);
}

static bool has_newest_timeline(const struct archiver *x)
{
    return x->status.timeline[0] != '\0' && text_equal(x->status.timeline, x->summary.timeline);
}

static void hear_reader(struct agent *a)
{
    struct archiver *x = &a->archiver;
    int64_t took_ms = mono_since_ms(clock_mono(), x->reader.asked_at);
    if (!has_answered(&x->reader, &x->summary, sizeof x->summary)) return;
    bool has_failed = x->summary.archive.problem[0] != '\0';
    int64_t pause_ms = has_failed ? SUMMARY_MIN_MS : MAX(took_ms * SUMMARY_PAUSES, SUMMARY_MIN_MS);
    x->summary_at = mono_add_ms(clock_mono(), MIN(pause_ms, SUMMARY_MAX_MS));
    a->has_news = true;
    if (has_failed || x->is_summary_stale || x->status.timeline[0] == '\0') return;
    /* The archiver before this one was late with its own timeline, or the store was emptied. */
    if (!has_newest_timeline(x)) end_writer(x);
}

/* It needs no timeline of its own, which a full store would not take. */
static bool may_expire(const struct archiver *x)
{
    if (x->summary.timeline[0] == '\0') return false;
    if (x->summary.history_id != x->history_id) return false; /* The store may be another cluster's. */
    return x->summary.branches_n == x->branches_n;            /* Else a branch may leave the newest backup behind. */
}

static void ask_reader(struct archiver *x, const struct site *site)
{
    if (mono_is_set(x->reader.asked_at)) return;
    if (!x->is_summary_stale && mono_before(clock_mono(), x->summary_at)) return;
    const struct archiver_question question = {may_expire(x) ? x->keep_s : 0, site->is_mariadb, site->release,
                                               archive_clock_advance(&x->clock, clock_wall(), clock_mono())};
    ask(&x->reader, &question, sizeof question);
    x->is_summary_stale = false;
}

static void report_archive(const struct archiver *x, struct host_archive *to)
{
    *to = x->summary.archive;
    if (has_newest_timeline(x)) to->to = x->status.until;
    int64_t lag_us = clock_wall().us - to->to.us;
    if (to->to.us != 0 && lag_us > 0) to->lag_ms = (uint64_t)lag_us / 1000;
    if (x->problem[0] != '\0') (void)TEXT_COPY(to->problem, x->problem);
}

static void forget_failure(struct archiver *x, struct host_archiver *r)
{
    if (r->failing_ms <= (uint64_t)FAILED_MS << x->doublings_n) return;
    *r = (struct host_archiver){0};
    x->problem[0] = '\0';
    x->doublings_n = MIN(x->doublings_n + 1, DOUBLINGS_MAX);
}

void archiver_run(struct agent *a)
{
    struct archiver *x = &a->archiver;
    struct host_archiver *r = &a->report.archiver;
    if (mono_since_ms(clock_mono(), x->ordered_at) > UNLED_MS) archiver_stop(a);
    r->runs = x->store[0] != '\0';
    if (r->runs) {
        hear_writer(a);
        hear_reader(a);
        ask_reader(x, &a->site);
        report_archive(x, &a->report.archive);
    } else {
        forget_failure(x, r);
    }
    r->running_ms = r->runs ? (uint64_t)mono_since_ms(clock_mono(), x->began_at) : 0;
    r->failing_ms = r->is_failing ? (uint64_t)mono_since_ms(clock_mono(), x->failed_at) : 0;
}
