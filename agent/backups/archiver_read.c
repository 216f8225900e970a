/* The process that says what the store can restore, and deletes what has expired: archiver.h. */
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/backups/archiver.h"
#include "agent/backups/stored.h"
#include "archive/summary.h"
#include "lib/clock.h"
#include "plan/host_versions.h"

enum { EXPIRE_MAX_MS = 600000, EXPIRES_IN_KEEP = 10 };

/* 0: its manifest cannot be read, which its proof says. */
static unsigned release_of(const struct archive_backup *backup)
{
    static struct manifest m;
    return stored_read_manifest(backup, &m, &(struct err){0}) == 0 ? host_release(m.version) : 0;
}

static bool is_outdated(const void *arg, const struct archive_backup *backup)
{
    const struct archiver_question *question = arg;
    unsigned release = release_of(backup);
    return release != 0 && host_backup_is_outdated(!question->is_mariadb, release, question->release);
}

static int summarise(struct archive *archive, const struct archiver_question *question, struct archiver_summary *answer,
                     struct err *e)
{
    struct host_archive *to = &answer->archive;
    struct archive_summary s;
    const struct archive_backup *backup;
    if (archive_summarise(archive, &(struct archive_filter){is_outdated, question}, &s, e) != 0) return e->code;
    (void)TEXT_COPY(answer->timeline, s.timeline);
    answer->history_id = s.history_id;
    answer->branches_n = s.branches_n;
    *to = (struct host_archive){.is_read = true, .from = s.from, .to = s.to, .has_gap = s.has_gap,
                                .backed_up = s.backup_time, .proven = s.passed.time, .restore_ms = s.passed.restore_ms};
    (void)TEXT_COPY(to->damage, s.damage);
    while (to->backups_n < HOST_BACKUPS_MAX && (backup = archive_backup_at(archive, to->backups_n)) != NULL) {
        struct host_backup *listed = &to->backups[to->backups_n++];
        (void)TEXT_COPY(listed->name, backup->name);
        if (text_equal(backup->name, s.backup)) to->release = release_of(backup);
        listed->time = backup->time;
        listed->bytes = backup->bytes;
        listed->is_proven = backup->proof.has_passed && !archive_lacks_file(archive, backup);
        listed->has_failed_proof = archive_has_failed_proof(backup);
    }
    return 0;
}

/* '*e' keeps the last error of retention. */
static void maintain_if_due(struct archive *archive, const struct archiver_question *question, struct mono *last_at,
                            struct err *e)
{
    uint32_t keep_s = question->keep_s;
    int64_t period_ms = MIN((int64_t)keep_s * 1000 / EXPIRES_IN_KEEP, EXPIRE_MAX_MS);
    if (e->code != 0) period_ms = 0; /* Its alarm is to end with its cause. */
    if (keep_s == 0 || (mono_is_set(*last_at) && mono_since_ms(clock_mono(), *last_at) < period_ms)) return;
    archive_check_next_backup(archive);
    if (archive_expire(archive, question->now, keep_s, e) == 0) *e = (struct err){0};
    *last_at = clock_mono();
}

[[noreturn]] void archiver_read(const struct site *site, const char *store, int socket)
{
    struct archive *archive = NULL;
    struct archiver_summary answer = {0}; /* What was last read stays while the store is down. */
    struct mono expired_at = MONO_NEVER;
    struct err expiry = {0};
    for (struct archiver_question question; recv(socket, &question, sizeof question, 0) == sizeof question;) {
        struct err e = {0};
        int rv = archive == NULL ? stored_open(&archive, site, store, &e) : 0;
        if (rv == 0) maintain_if_due(archive, &question, &expired_at, &expiry);
        if (rv == 0) rv = summarise(archive, &question, &answer, &e);
        if (rv != 0) (void)TEXT_COPY(answer.archive.problem, e.text);
        if (rv == 0 && answer.archive.damage[0] == '\0') (void)TEXT_COPY(answer.archive.damage, expiry.text);
        (void)send(socket, &answer, sizeof answer, MSG_NOSIGNAL);
    }
    _exit(0);
}
