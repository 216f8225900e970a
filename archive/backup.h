/* Backups in the store, and their proofs. */
#ifndef REGENT_ARCHIVE_BACKUP_H
#define REGENT_ARCHIVE_BACKUP_H

#include "archive/log.h"
#include "lib/base/text.h"
#include "lib/subprocess.h"

/* What a proof has found wrong. None is set by a failure of the host, or by a comparison that did not end. */
struct archive_faults {
    bool in_backup; /* A file is damaged, or an archived transaction fails on it. */
    bool in_log;    /* A segment since the backup is damaged. Each older backup needs that too. */
    bool in_rows;   /* Its rows differ from the master's, or a transaction fails on them. */
};

struct archive_proof {
    char backup[FSM_NAME_SIZE];
    struct wall time; /* 0: there is none. */
    bool has_passed;
    struct archive_faults faults;
    uint64_t restore_ms;
    char text[FSM_TEXT_SIZE]; /* What was compared, or why it failed. */
};

struct archive_backup {
    char name[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    uint64_t job, bytes;
    struct wall time; /* The end of the copy: it has no later transaction. */
    /* The data has all of the first position, and nothing beyond the second. They differ for MySQL, whose clone tells
     * its position only to a server that starts on it. */
    const char *at_least, *at_most;
    const char *manifest;        /* The text of agent/manifest.h. */
    uint64_t first_segment;      /* The first that may have a transaction which it lacks. */
    struct archive_place anchor; /* The first place that contains 'at_most'. */
    uint64_t list_checksum;      /* Of the list of its files. */
    struct archive_proof proof;  /* Its last. */
    bool may_have_wrong_rows;    /* A later backup of its server has wrong rows, and no proof clears this one. */
};

/* A name can be used again. */
static inline bool archive_is_proof_of(const struct archive_proof *proof, const struct archive_backup *backup)
{
    return text_equal(proof->backup, backup->name) && proof->time.us >= backup->time.us;
}

static inline bool archive_has_failed_proof(const struct archive_backup *backup)
{
    return backup->proof.time.us != 0 && !backup->proof.has_passed;
}

static inline bool archive_is_suspect(const struct archive_backup *backup)
{
    return archive_has_failed_proof(backup) || backup->may_have_wrong_rows;
}

/* Tells an operator why a backup is suspect. */
void archive_add_suspicion(const struct archive_backup *backup, struct text *t);

/* The complete backups of all branches, the newest first; NULL behind the last. Borrowed. */
const struct archive_backup *archive_backup_at(const struct archive *a, size_t i);
/* -ENOENT: there is none of that name. */
int archive_find_backup(const struct archive *a, const char *name, const struct archive_backup **backup,
                        struct err *e) MUST_CHECK;

/* True when a restore or a failover has since gone back before a transaction of the backup, or the archive has begun
 * again without one. */
bool archive_has_left_backup(const struct archive *a, const struct archive_backup *backup);

/* Checks that the store has all its files with their sizes. It reads no data. */
int archive_check_backup(const struct archive *a, const struct archive_backup *backup, struct err *e) MUST_CHECK;

/* A local data directory. */
struct archive_files {
    const char *dir;
    const struct owner *owner;                           /* Of what is fetched; NULL: this process. */
    void (*on_progress)(void *arg, uint64_t done_bytes); /* May be NULL. */
    void *arg;
};

/* Creates and fills to->dir, and checks each file. The caller syncs it, or removes it after a failure. */
int archive_fetch_backup(struct archive *a, const struct archive_backup *backup, const struct archive_files *to,
                         struct err *e) MUST_CHECK;

/* Sets first_segment and anchor from time and positions. 'before' is the archive's end before the copy; NULL: now.
 * -EAGAIN: the archive has not come so far. -ERANGE: it never will, so the copy is of no use. */
int archive_anchor_backup(struct archive *a, struct archive_backup *backup, const struct archive_point *before,
                          struct err *e) MUST_CHECK;
/* Stores an anchored backup. It counts only when this has succeeded. */
int archive_put_backup(struct archive *a, const struct archive_backup *backup, const struct archive_files *from,
                       struct err *e) MUST_CHECK;

/* proof->backup is empty if the proof found none. A failed proof keeps the faults of that backup's last one. */
int archive_put_proof(struct archive *a, const struct archive_proof *proof, struct err *e) MUST_CHECK;

#endif
