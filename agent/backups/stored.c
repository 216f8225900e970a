/* Between a task and the backups in its cluster's store: stored.h. */
#include "agent/backups/stored.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/bounded.h"
#include "archive/log.h"
#include "lib/clock.h"

/* How long a backup waits for the archive. After the copy there is more to lose. */
enum { BEFORE_COPY_MS = 60000, AFTER_COPY_MS = 600000 };
/* A look at a remote starts five processes of rclone, and a segment comes only every 2 s. */
enum { POLL_US = 300000, REMOTE_POLL_US = 2500000 };

int stored_open(struct archive **a, const struct site *site, const char *store, struct err *e)
{
    const struct archive_options options = {.store = store, .cluster = site->config->cluster,
                                            .flavour = site->is_mariadb ? FLAVOUR_MARIADB : FLAVOUR_MYSQL,
                                            .scratch = site->config->state_dir};
    return archive_open(a, &options, e);
}

int stored_read_manifest(const struct archive_backup *backup, struct manifest *m, struct err *e)
{
    int rv = manifest_parse_offer(m, &(struct losses){0}, backup->manifest, strlen(backup->manifest), e);
    return rv == 0 ? 0 : err_wrap(e, rv, "the backup %s", backup->name);
}

static void note_progress(void *task, uint64_t done_bytes)
{
    task_progress(task, done_bytes);
}

int stored_fetch(struct task *task, struct archive *a, const struct archive_backup *backup, const char *to,
                 struct err *e)
{
    return archive_fetch_backup(a, backup, &(struct archive_files){to, &task->site->owner, note_progress, task}, e);
}

/* --- taking one --- */

static int read_position(const struct site *site, char to[ARCHIVE_POSITION_SIZE], struct err *e)
{
    const char *variable = site->is_mariadb ? "gtid_current_pos" : "gtid_executed";
    int rv = site_sql(site, PATH("SELECT REPLACE(@@global.%s, '\\n', '') AS executed LIMIT 1", variable), e);
    if (rv != 0 || text_copy(to, ARCHIVE_POSITION_SIZE, local_cell("executed"))) return rv;
    return err_set(e, -E2BIG, "its %s has more than %d characters", variable, LONGTEXT_MAX);
}

static bool pauses_until(const struct task *task, struct mono deadline)
{
    (void)usleep(task->order->store[0] == '/' ? POLL_US : REMOTE_POLL_US);
    return mono_before(clock_mono(), deadline);
}

int stored_await_archive(const struct task *task, struct stored_upload *upload, struct err *e)
{
    struct archive_backup trial = {.time = clock_wall(), .at_least = upload->position, .at_most = upload->position};
    struct mono deadline = mono_add_ms(clock_mono(), BEFORE_COPY_MS);
    int rv = -ERANGE;
    do {
        /* A replica that lags may still be before the start of the archive. */
        if (rv == -ERANGE && read_position(task->site, upload->position, e) != 0) return e->code;
        rv = archive_anchor_backup(upload->archive, &trial, NULL, e);
    } while ((rv == -EAGAIN || rv == -ERANGE) && pauses_until(task, deadline));
    return rv != 0 ? rv : archive_find_end(upload->archive, &upload->end, e);
}

int stored_put(struct task *task, const struct stored_upload *upload, const struct manifest *m, const char *dir,
               struct err *e)
{
    bool is_exact = task->site->is_mariadb;
    struct archive_backup backup = {.job = m->job, .time = clock_wall(),
                                    .at_least = is_exact ? m->position : upload->position,
                                    .at_most = is_exact ? m->position : m->gtid_executed};
    struct mono deadline = mono_add_ms(clock_mono(), AFTER_COPY_MS);
    int rv;
    if (backup.at_most[0] == '\0') return task_refuse(task, e, "the copy has no GTID position");
    (void)TEXT_COPY(backup.name, task->order->backup);
    (void)TEXT_COPY(backup.server, task->site->config->server);
    do {
        rv = archive_anchor_backup(upload->archive, &backup, &upload->end, e);
    } while (rv == -EAGAIN && pauses_until(task, deadline));
    if (rv != 0) return rv;
    char *manifest = manifest_print_offer(m, &(struct losses){0});
    backup.manifest = manifest;
    task->began = clock_mono();
    rv = archive_put_backup(upload->archive, &backup, &(struct archive_files){dir, NULL, note_progress, task}, e);
    free(manifest);
    return rv;
}

/* --- after the restore of a cluster --- */

struct restored {
    const struct task *task;
    const struct manifest *manifest;
};

static int note_restore(const void *arg, struct err *e)
{
    static struct archive_point start;
    const struct restored *restored = arg;
    const struct task *task = restored->task;
    const struct manifest *m = restored->manifest;
    struct archive *a = NULL;
    start.history_id = task->order->history_id;
    start.until = clock_wall();
    (void)TEXT_COPY(start.position, task->site->is_mariadb ? m->position : m->gtid_executed);
    int rv = stored_open(&a, task->site, task->order->store, e);
    if (rv == 0) rv = archive_find_position(a, m->timeline, start.position, &start.place, e);
    if (rv == 0) rv = archive_begin_timeline(a, ARCHIVE_RESTORE, &start, e);
    archive_close(a);
    return rv;
}

int stored_note_restore(const struct task *task, const struct manifest *m, int64_t limit_ms, struct err *e)
{
    int rv = bounded_run(note_restore, &(struct restored){task, m}, limit_ms, e);
    return rv == -ETIMEDOUT ? err_wrap(e, rv, "the store %s", task->order->store) : rv;
}
