/* Between a task and the backups in its cluster's store. */
#ifndef REGENT_AGENT_BACKUPS_STORED_H
#define REGENT_AGENT_BACKUPS_STORED_H

#include "agent/manifest.h"
#include "agent/task.h"
#include "archive/backup.h"

/* archive_open() for the cluster of this host. */
int stored_open(struct archive **a, const struct site *site, const char *store, struct err *e) MUST_CHECK;
int stored_read_manifest(const struct archive_backup *backup, struct manifest *m, struct err *e) MUST_CHECK;
/* archive_fetch_backup() for the user of mysqld, with the task's progress. */
int stored_fetch(struct task *task, struct archive *a, const struct archive_backup *backup, const char *to,
                 struct err *e) MUST_CHECK;

/* Records that the cluster continues from this data, which was rolled forward. It may be repeated.
 * -ETIMEDOUT: the store has not taken that within 'limit_ms'. */
int stored_note_restore(const struct task *task, const struct manifest *m, int64_t limit_ms, struct err *e) MUST_CHECK;

struct stored_upload {
    struct archive *archive;
    /* Before the copy: */
    struct archive_point end;
    char position[ARCHIVE_POSITION_SIZE];
};

/* Waits until the archive has the server's present position, so that no copy is made that cannot be stored. */
int stored_await_archive(const struct task *task, struct stored_upload *upload, struct err *e) MUST_CHECK;
/* Waits until it has that of the copy in 'dir' too, and stores the copy as the order's backup. */
int stored_put(struct task *task, const struct stored_upload *upload, const struct manifest *m, const char *dir,
               struct err *e) MUST_CHECK;

#endif
