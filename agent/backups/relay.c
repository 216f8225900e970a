/* Relay logs out of archived segments: relay.h. */
#include "agent/backups/relay.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/bytes.h"
#include "lib/clock.h"

enum {
    FILE_BYTES = 64 << 20, /* Then the next segment begins a new file; mysqld deletes those that it has executed. */
    PIECE_BYTES = 64 << 10,
    SQL_SIZE = 256,
    POLL_US = 50000,
};

/* A channel reads the index of its relay logs when it is created. So it is a new one, not the default channel. */
#define CHANNEL "archive"
#define BASE_NAME SCRATCH_RELAY "-" CHANNEL
#define FILE_NAME BASE_NAME ".%06u"

/* --- writing --- */

static int fail_to_write(const struct relay *r, struct err *e)
{
    return err_errno(e, -errno, "cannot write the relay logs in %s", r->scratch->dir.text);
}

static int put(struct relay *r, const void *bytes, size_t size, struct err *e)
{
    r->file_bytes += size;
    r->bytes += size;
    return r->file == NULL || fwrite(bytes, 1, size, r->file) == size ? 0 : fail_to_write(r, e);
}

static int close_file(struct relay *r, struct err *e)
{
    FILE *file = r->file;
    r->file = NULL;
    return file == NULL || fclose(file) == 0 ? 0 : fail_to_write(r, e);
}

static int begin_file(struct relay *r, struct err *e)
{
    if (close_file(r, e) != 0) return e->code;
    int fd = scratch_create(r->scratch, PATH(FILE_NAME, ++r->files_n), e);
    if (fd < 0) return fd;
    r->file = fdopen(fd, "a");
    MUST(r->file != NULL);
    r->file_bytes = 0;
    return put(r, "\376bin", TAIL_MAGIC_SIZE, e);
}

static size_t piece_of(size_t bytes)
{
    return bytes < PIECE_BYTES ? bytes : PIECE_BYTES;
}

/* Returns as an archive_reader; for -EBADMSG the caller has the words. */
static int copy_event(struct relay *r, FILE *from, struct err *e)
{
    static uint8_t piece[PIECE_BYTES];
    uint8_t preface[EXCERPT_PREFACE_BYTES];
    if (fread(piece, TAIL_EVENT_HEAD, 1, from) != 1) return -EBADMSG;
    size_t left = bytes_u32(piece + TAIL_EVENT_LENGTH), size = piece_of(left);
    if (size < TAIL_EVENT_HEAD) return -EBADMSG;
    if (fread(piece + TAIL_EVENT_HEAD, 1, size - TAIL_EVENT_HEAD, from) != size - TAIL_EVENT_HEAD) return -EBADMSG;
    enum excerpt_verdict verdict = excerpt_judge(r->excerpt, piece, size);
    if (verdict == EXCERPT_DAMAGED) return -EBADMSG;
    if (verdict == EXCERPT_STOP) return ARCHIVE_STOP;
    size_t preface_n = r->file_bytes == TAIL_MAGIC_SIZE ? excerpt_write_preface(r->excerpt, piece, preface) : 0;
    while (left > 0) {
        if (verdict == EXCERPT_KEEP && put(r, piece, size, e) != 0) return e->code;
        left -= size;
        size = piece_of(left);
        if (fread(piece, 1, size, from) != size) return -EBADMSG;
    }
    return put(r, preface, preface_n, e);
}

static bool is_at_end(FILE *file)
{
    return ungetc(getc(file), file) == EOF && ferror(file) == 0;
}

static int copy_segment(void *arg, const struct archive_segment *segment, struct err *e)
{
    struct relay *r = arg;
    /* MariaDB's position would not show the hole afterwards. */
    if (r->scratch != NULL && !excerpt_has(r->excerpt, segment->start)) {
        return err_set(e, -EBADMSG, "transactions are missing before %s", segment->name);
    }
    bool needs_file = r->scratch != NULL && (r->file == NULL || r->file_bytes >= FILE_BYTES);
    if (needs_file && begin_file(r, e) != 0) return e->code;
    int fd = dup(segment->fd);
    if (fd < 0) return err_errno(e, -errno, "cannot read %s", segment->name);
    FILE *from = fdopen(fd, "r");
    MUST(from != NULL);
    int rv = fseeko(from, (off_t)segment->offset + TAIL_MAGIC_SIZE, SEEK_SET) == 0 ? 0 : -EBADMSG;
    if (!excerpt_begin_log(r->excerpt, segment->limit, segment->until)) rv = -EBADMSG;
    while (rv == 0 && !is_at_end(from)) rv = copy_event(r, from, e);
    (void)fclose(from);
    return rv == -EBADMSG ? err_set(e, rv, "%s has an event that cannot be read", segment->name) : rv;
}

static int write_index(const struct relay *r, struct err *e)
{
    int rv = 0, fd = scratch_create(r->scratch, BASE_NAME ".index", e);
    if (fd < 0) return fd;
    for (unsigned i = 1; rv == 0 && i <= r->files_n; i++) {
        if (dprintf(fd, "%s/" FILE_NAME "\n", r->scratch->dir.text, i) < 0) rv = fail_to_write(r, e);
    }
    close(fd);
    return rv;
}

/* The applier stops before the log that this may add, so 'r' does not count it. */
static int finish_files(const struct relay *r, struct err *e)
{
    uint8_t events[EXCERPT_LAST_LOG_MAX];
    struct relay all = *r;
    size_t size = excerpt_write_last_log(r->excerpt, events);
    int rv = size > 0 ? begin_file(&all, e) : 0;
    if (rv == 0) rv = put(&all, events, size, e);
    int closed = close_file(&all, rv == 0 ? e : NULL);
    if (rv == 0) rv = closed;
    return rv != 0 ? rv : write_index(&all, e);
}

int relay_write(struct relay *r, struct archive *a, const struct archive_span *span, struct err *e)
{
    int rv = archive_read(a, span, copy_segment, r, e);
    int closed = close_file(r, rv == 0 ? e : NULL);
    if (rv == 0) rv = closed;
    return rv != 0 || r->files_n == 0 ? rv : finish_files(r, e);
}

/* --- applying --- */

static const char *replica_word(const struct scratch *s)
{
    return site_has_new_words(s->site) ? "REPLICA" : "SLAVE";
}

int relay_reset(const struct scratch *s, struct err *e)
{
    return scratch_sql(s, PATH("RESET %s ALL", replica_word(s)), e);
}

/* The backup has no row of a MEMORY table, so a later change of one must not stop the applier. A filter for those
 * tables would also pass over their DDL, and over a later table of the same name. */
int relay_allow_for_memory_tables(const struct scratch *s, bool *has_any, struct err *e)
{
    int rv = scratch_sql(s, "SELECT EXISTS (SELECT 1 FROM information_schema.TABLES WHERE ENGINE = 'MEMORY'"
                            " AND TABLE_SCHEMA <> 'information_schema') AS has_any", e);
    *has_any = text_equal(local_cell("has_any"), "1");
    return *has_any ? scratch_sql(s, PATH("SET GLOBAL %s_exec_mode = IDEMPOTENT", replica_word(s)), e) : rv;
}

int relay_take_error(const struct scratch *s, struct err *e)
{
    static const char ask_worker[] = "SELECT LAST_ERROR_MESSAGE AS error FROM"
                                     " performance_schema.replication_applier_status_by_worker"
                                     " WHERE LAST_ERROR_NUMBER <> 0";
    char error[ERR_TEXT_SIZE];
    (void)TEXT_COPY(error, local_cell("Last_SQL_Error"));
    if (error[0] == '\0') return 0;
    /* MySQL 9 always has a worker. Its channel only says that this has failed, and the worker first says where. */
    if (!s->site->is_mariadb && scratch_sql(s, ask_worker, NULL) == 0) {
        const char *said = local_cell("error"), *cause = strstr(said, "; ");
        if (cause != NULL && strncmp(said, "Worker ", strlen("Worker ")) == 0) (void)TEXT_COPY(error, cause + 2);
    }
    char *query = strstr(error, " Query: ");
    if (query != NULL) *query = '\0'; /* A statement may have a password. */
    return err_set(e, -ENOTRECOVERABLE, "%s", error);
}

static int ask_channel(const struct scratch *s, const char *statement, struct err *e)
{
    char sql[2 * SQL_SIZE];
    if (s->site->is_mariadb) TEXT_FORMAT(sql, "SET default_master_connection = '" CHANNEL "'; %s", statement);
    else TEXT_FORMAT(sql, "%s FOR CHANNEL '" CHANNEL "'", statement);
    return scratch_sql(s, sql, e);
}

/* A channel needs the name of a source. Its receiver is never started. */
static int start_applier(const struct relay *r, struct err *e)
{
    const struct scratch *s = r->scratch;
    char sql[SQL_SIZE];
    struct text t = TEXT_ON(sql);
    text_addf(&t, "CHANGE %s = 'archive.invalid', ",
              site_has_new_words(s->site) ? "REPLICATION SOURCE TO SOURCE_HOST" : "MASTER TO MASTER_HOST");
    if (s->site->is_mariadb) text_add(&t, "MASTER_USE_GTID = no, "); /* Else it deletes the relay logs first. */
    text_addf(&t, "RELAY_LOG_FILE = '" FILE_NAME "', RELAY_LOG_POS = %d", 1U, TAIL_MAGIC_SIZE);
    MUST(!t.cut);
    if (ask_channel(s, sql, e) != 0) return e->code;
    TEXT_FORMAT(sql, "SET GLOBAL relay_log_purge = 1; START %s SQL_THREAD UNTIL RELAY_LOG_FILE = '" FILE_NAME "', "
                     "RELAY_LOG_POS = %llu", replica_word(s), r->files_n, (unsigned long long)r->file_bytes);
    return ask_channel(s, sql, e);
}

/* These three read the status that was just asked for. */
static uint64_t applied_file(void)
{
    const char *dot = strrchr(local_cell("Relay_Log_File"), '.');
    return dot != NULL ? strtoull(dot + 1, NULL, 10) : 0;
}

/* MariaDB looks at UNTIL only before a further event of the source, so its applier does not stop at the end. */
static bool has_applied_all(const struct relay *r)
{
    if (applied_file() != r->files_n) return applied_file() > r->files_n;
    return strtoull(local_cell("Relay_Log_Pos"), NULL, 10) >= r->file_bytes;
}

/* It takes all files before the last for equally long. */
static uint64_t estimate_done_bytes(const struct relay *r)
{
    uint64_t file = applied_file();
    if (has_applied_all(r)) return r->bytes;
    uint64_t before_bytes = file > 1 ? (r->bytes - r->file_bytes) / (r->files_n - 1) * (file - 1) : 0;
    return before_bytes + strtoull(local_cell("Relay_Log_Pos"), NULL, 10);
}

static int await_applier(const struct relay *r, struct task *task, struct err *e)
{
    struct scratch *s = r->scratch;
    const char *runs = site_has_new_words(s->site) ? "Replica_SQL_Running" : "Slave_SQL_Running";
    task->began = clock_mono();
    task->result->progress = (struct host_progress){.total_bytes = r->bytes};
    do {
        (void)usleep(POLL_US);
        if (scratch_check_runs(s, e) != 0) return e->code;
        /* The data grows, on the disk of a server in production. */
        if (task_check_space(task, s->dir.text, 0, 0, e) != 0) return e->code;
        if (ask_channel(s, PATH("SHOW %s STATUS", replica_word(s)), e) != 0) return e->code;
        task_progress(task, estimate_done_bytes(r));
    } while (text_equal(local_cell(runs), "Yes") && !has_applied_all(r));
    return relay_take_error(s, e);
}

int relay_apply(const struct relay *r, struct task *task, struct err *e)
{
    if (r->files_n == 0) return 0;
    int rv = start_applier(r, e);
    if (rv == 0) rv = await_applier(r, task, e);
    if (rv == 0) rv = ask_channel(r->scratch, PATH("STOP %s", replica_word(r->scratch)), e);
    return rv != 0 ? rv : ask_channel(r->scratch, PATH("RESET %s ALL", replica_word(r->scratch)), e);
}
