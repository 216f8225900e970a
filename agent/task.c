/* From an order to its step, and what the steps share: task.h. */
#include "agent/task.h"

#include <errno.h>
#include <stdarg.h>
#include <sys/statvfs.h>

#include "agent/backups/beside.h"
#include "agent/backups/prove.h"
#include "agent/mysqld.h"
#include "agent/package.h"
#include "agent/program.h"
#include "lib/clock.h"
#include "lib/log.h"

enum { ESTIMATE_AFTER_MS = 500 };

int task_refuse(const struct task *task, struct err *e, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(e->text, sizeof(e->text), format, args);
    va_end(args);
    task->result->is_final = true;
    return e->code = -EPERM;
}

void task_say(const struct task *task, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(task->result->text, sizeof(task->result->text), format, args);
    va_end(args);
}

void task_progress(const struct task *task, uint64_t done_bytes)
{
    struct host_progress *p = &task->result->progress;
    int64_t ms = mono_since_ms(clock_mono(), task->began);
    p->done_bytes = done_bytes;
    if (p->total_bytes < done_bytes) p->total_bytes = done_bytes; /* The total is an estimate. */
    if (ms < ESTIMATE_AFTER_MS || done_bytes == 0) return;
    p->left_s = 1 + (uint64_t)((double)(p->total_bytes - done_bytes) / (double)done_bytes * (double)ms / 1000);
}

void task_end_phase(struct task *task, const char *name)
{
    struct mono now = clock_mono();
    log_info("agent.phase", "name=%s took_ms=%lld", name, (long long)mono_since_ms(now, task->phase_began));
    task->phase_began = now;
}

uint64_t task_discardable_bytes(const struct task *task)
{
    /* On a mount point the data of earlier rebuilds is inside, and stays. */
    uint64_t kept = tree_bytes(PATH("%s/.regent", task->site->datadir), false);
    uint64_t all = tree_bytes(task->site->datadir, false);
    return all > kept ? all - kept : 0;
}

int task_check_space(const struct task *task, const char *dir, uint64_t bytes, uint64_t freed_bytes, struct err *e)
{
    struct statvfs disk;
    if (statvfs(dir, &disk) != 0) return err_errno(e, -errno, "cannot read the free space of %s", dir);
    unsigned long long needed = host_copy_needs(bytes);
    unsigned long long room = (unsigned long long)disk.f_bavail * disk.f_frsize + freed_bytes;
    if (room >= needed) return 0;
    bool has_option = task->order->kind == JOB_REBUILD && (task->order->flags & JOB_FROM_STORE) == 0;
    bool may_discard = has_option && freed_bytes == 0 && room + task_discardable_bytes(task) >= needed;
    return task_refuse(task, e, "the copy needs %llu MB, and %s has %llu MB: make room%s", needed / 1000000, dir,
                       room / 1000000, may_discard ? ", or rebuild with --discard, which deletes the old data first"
                                                   : "");
}

static int rebuild(struct task *task, struct err *e)
{
    switch (task->order->step) {
    case JOB_STEP_RUN: return task_foresee(task, e);
    case JOB_STEP_DISCARD: return task_discard(task, e);
    case JOB_STEP_COPY: return task_copy(task, e);
    case JOB_STEP_SWAP: return task_swap(task, e);
    case JOB_STEP_FOLLOW: return task_follow(task, e);
    case JOB_STEP_CLEAN: return task_clean(task, e);
    case fsm_job_step_none:
    case fsm_job_step_count: break;
    }
    return task_refuse(task, e, "the order has no step");
}

int task_run(struct task *task, struct err *e)
{
    enum fsm_job_kind kind = task->order->kind;
    if (kind == JOB_START || kind == JOB_REBUILD) {
        if (program_await(task, e) != 0) return e->code;
        /* The leader begins no job then, but this one may be older than the change of the package. */
        package_await(task->site, kind == JOB_START);
    }
    /* A program may be replacing mysqld. */
    int rv = kind != JOB_PROGRAM ? site_read(task->site, task->site->config, e) : 0;
    if (rv != 0) return rv;
    task->began = task->phase_began = clock_mono();
    switch (kind) {
    case JOB_START: return program_needs_check(task) ? task_upgrade(task, e) : task_start(task, e);
    case JOB_PROGRAM: return program_run(task, e);
    case JOB_STOP: return mysqld_stop(task->site, e);
    case JOB_PAUSE: return task_pause(task, e);
    case JOB_REBUILD: return rebuild(task, e);
    case JOB_DONATE: return task_donate(task, e);
    case JOB_BACKUP: return task_backup(task, e);
    case JOB_BESIDE: return beside_run(task, e);
    case JOB_PROVE: return task_prove(task, e);
    case fsm_job_kind_none:
    case fsm_job_kind_count: break;
    }
    return task_refuse(task, e, "the order has no job");
}
