/* The proof of a backup: prove.h.
 *
 * A comparison needs a replica that keeps up. The restored backup replicates from the server of this host, so the
 * master never sees it, it cannot acknowledge (A6), and a failover need not move it. */
#include "agent/backups/prove.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/backups/relay.h"
#include "agent/backups/replay.h"
#include "agent/backups/stored.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"

enum { POLL_US = 500000, CONNECT_MS = 60000, CLOSE_MS = 5000, SQL_SIZE = 2 * MANIFEST_POSITION_SIZE };

enum { ROW_NOT_FOUND = 1032, DUPLICATE_KEY = 1062 };

/* From RUN to CLEAN: the duration of the restore, a space, and the name of the backup. */
#define NOTE(task) PATH("%s/proof", (task)->site->config->state_dir)

struct follower {
    struct task *task;
    struct scratch *restored;
    struct mono received_at; /* When its receiver last ran. */
    struct archive_faults *faults;
};

static int start_replication(const struct follower *f, struct err *e)
{
    return scratch_sql(f->restored, site_has_new_words(f->task->site) ? "START REPLICA" : "START SLAVE", e);
}

static int attach(const struct follower *f, struct err *e)
{
    int rv = task_change_source(f->task, &f->restored->login, e);
    return rv != 0 ? rv : start_replication(f, e);
}

static int check_replication(struct follower *f, struct err *e)
{
    bool has_new_words = site_has_new_words(f->task->site);
    int rv = scratch_check_runs(f->restored, e);
    /* It grows, on the disk of a server in production. */
    if (rv == 0) rv = task_check_space(f->task, f->restored->dir.text, 0, 0, e);
    if (rv == 0) rv = scratch_sql(f->restored, has_new_words ? "SHOW REPLICA STATUS" : "SHOW SLAVE STATUS", e);
    if (rv != 0) return rv;
    if (text_equal(local_cell(has_new_words ? "Replica_SQL_Running" : "Slave_SQL_Running"), "No")) {
        struct err cause = {0};
        uint64_t code = 0;
        (void)text_to_u64(local_cell("Last_SQL_Errno"), &code);
        f->faults->in_rows = code == ROW_NOT_FOUND || code == DUPLICATE_KEY;
        (void)!relay_take_error(f->restored, &cause);
        return task_refuse(f->task, e, "the master's later transactions fail on it: %s", cause.text);
    }
    const char *receiver = local_cell(has_new_words ? "Replica_IO_Running" : "Slave_IO_Running");
    if (text_equal(receiver, "Yes")) f->received_at = clock_mono();
    if (mono_since_ms(clock_mono(), f->received_at) > CONNECT_MS) {
        return err_set(e, -EIO, "it cannot replicate from %s: %s", f->task->order->peer, local_cell("Last_IO_Error"));
    }
    /* MariaDB refuses a replica that is ahead of it, as the archive may be. */
    return text_equal(receiver, "No") ? start_replication(f, e) : 0;
}

/* Waits until it has executed what the server of this host has now. */
static int reach_server(struct follower *f, struct err *e)
{
    static char sql[SQL_SIZE];
    const struct site *site = f->task->site;
    struct text t = TEXT_ON(sql);
    int rv = site_sql(site, site->is_mariadb ? "SELECT @@gtid_binlog_pos AS now" : "SELECT @@gtid_executed AS now", e);
    text_add(&t, site->is_mariadb ? "SELECT MASTER_GTID_WAIT(" : "SELECT WAIT_FOR_EXECUTED_GTID_SET(");
    text_add_sql(&t, local_cell("now"));
    text_add(&t, ", 1) AS lacks");
    while (rv == 0) {
        rv = scratch_sql(f->restored, sql, e);
        if (rv != 0 || text_equal(local_cell("lacks"), "0")) break;
        rv = check_replication(f, e);
    }
    return rv;
}

/* A restore of hours leaves a backlog, and each round brings what was written during the one before. When it gains no
 * more, the comparison finds out whether that is close enough. */
static int catch_up(struct follower *f, struct err *e)
{
    for (int64_t last_ms = INT64_MAX;;) {
        struct mono began = clock_mono();
        int rv = reach_server(f, e);
        int64_t took_ms = mono_since_ms(clock_mono(), began);
        if (rv != 0 || took_ms < CLOSE_MS || took_ms >= last_ms) return rv;
        last_ms = took_ms;
    }
}

/* Returns only with a failure. */
static int follow(struct task *task, struct replay *r, struct archive_faults *faults, struct err *e)
{
    struct follower f = {.task = task, .restored = &r->scratch, .received_at = clock_mono(), .faults = faults};
    int rv = attach(&f, e);
    if (rv == 0) rv = catch_up(&f, e);
    task->result->progress = (struct host_progress){.awaits_comparison = rv == 0};
    for (; rv == 0; rv = check_replication(&f, e)) (void)usleep(POLL_US);
    task->result->progress.awaits_comparison = false;
    return rv;
}

/* --- the result --- */

static int store_proof(const struct task *task, struct archive_proof *proof, struct err *e)
{
    struct archive *a;
    if (stored_open(&a, task->site, task->order->store, e) != 0) return e->code;
    proof->time = clock_wall();
    int rv = archive_put_proof(a, proof, e);
    archive_close(a);
    return rv;
}

/* 'e' has the reason. The managers raise the alarm also when the store does not take it. */
static int fail(const struct task *task, struct archive_proof *proof, struct err *e)
{
    if (proof->backup[0] == '\0') return e->code;
    (void)TEXT_COPY(proof->text, e->text);
    if (task->result->is_final) (void)!store_proof(task, proof, &(struct err){0});
    return err_wrap(e, e->code, "backup %s", proof->backup);
}

static int restore_and_follow(struct task *task, struct err *e)
{
    static struct replay r;
    struct mono began = clock_mono();
    int rv = replay_run(task, &r, PROVE_DIR(task->site), NULL, e);
    struct archive_proof proof = {.faults = r.faults, .restore_ms = (uint64_t)mono_since_ms(clock_mono(), began)};
    (void)TEXT_COPY(proof.backup, r.backup);
    if (rv != 0) return fail(task, &proof, e);
    const char *note = PATH("%llu %s", (unsigned long long)proof.restore_ms, proof.backup);
    if (file_write_atomic(NOTE(task), note, strlen(note), 0600, e) == 0) (void)follow(task, &r, &proof.faults, e);
    scratch_remove(&r.scratch);
    return fail(task, &proof, e);
}

static int read_note(const struct task *task, struct archive_proof *proof, struct err *e)
{
    char *note, *rest;
    size_t size;
    if (file_read(NOTE(task), FSM_TEXT_SIZE, &note, &size, e) != 0) return e->code;
    proof->restore_ms = strtoull(note, &rest, 10);
    bool is_whole = rest[0] == ' ' && TEXT_COPY(proof->backup, rest + 1);
    free(note);
    return is_whole ? 0 : err_set(e, -EINVAL, "%s is damaged", NOTE(task));
}

static int take_verdict(struct task *task, struct err *e)
{
    struct archive_proof proof = {.has_passed = (task->order->flags & JOB_IS_PROVEN) != 0,
                                  .faults.in_rows = (task->order->flags & JOB_FINDS_OTHER_ROWS) != 0};
    if (read_note(task, &proof, e) != 0) return e->code;
    if (!proof.has_passed) {
        (void)task_refuse(task, e, "%s", task->order->verdict);
        return fail(task, &proof, e);
    }
    (void)TEXT_COPY(proof.text, task->order->verdict);
    task_say(task, "backup %s is proven: the restore took %.1f s; %s", proof.backup, (double)proof.restore_ms / 1000,
             proof.text);
    return store_proof(task, &proof, e);
}

int task_prove(struct task *task, struct err *e)
{
    return task->order->step == JOB_STEP_CLEAN ? take_verdict(task, e) : restore_and_follow(task, e);
}
