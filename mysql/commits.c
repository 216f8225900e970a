/* Reads from the process list which sessions hang at their commit: commits.h. PURE. */
#include "mysql/commits.h"

#include <string.h>
#include <strings.h>

#include "lib/base/text.h"

/* A row of the process list. */
struct session {
    const char *id, *user, *host, *command, *state, *info; /* Never NULL. */
    uint32_t time_s;
};

static struct session read_session(struct db_reader *in, uint32_t r)
{
    struct session s = {.id = db_text(in, r, "Id"), .user = db_text(in, r, "User"), .host = db_text(in, r, "Host")};
    s.command = db_text(in, r, "Command");
    s.time_s = db_read_u32(in, r, "Time");
    s.state = db_text(in, r, "State");
    s.info = db_text(in, r, "Info");
    return s;
}

static bool begins(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

/* True for a wait for a lock of the whole server, not of a table. The name of that lock differs between versions. */
static bool waits_for_lock(const struct session *s)
{
    return text_equal(s->state, "Waiting for backup lock") || text_equal(s->state, "Waiting for commit lock") ||
           text_equal(s->state, "Waiting for global read lock");
}

/* How likely the session holds the lock; 0: it does not. MariaDB does not report the holder of such a lock. The order
 * is that of a candidate (holder.c): first a statement that locks or dumps, then sessions that have been idle since
 * before the first wait began; of equal ones, name_holder() takes the youngest. */
static unsigned suspicion(const struct session *s, uint64_t waited_s)
{
    static const char *const jobs[] = {"FLUSH", "BACKUP", "LOCK", "SELECT /*!40001 SQL_NO_CACHE"};
    bool is_idle = text_equal(s->command, "Sleep");
    if (text_equal(s->user, "system user") || text_equal(s->info, "SHOW PROCESSLIST")) return 0;
    if (!is_idle && !text_equal(s->command, "Query")) return 0;
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++)
        if (begins(s->info, jobs[i])) return 3;
    if (waits_for_lock(s) || s->time_s < waited_s) return 0;
    return is_idle ? 2 : 1;
}

static void name_holder(const struct db_result *result, uint64_t waited_s, struct text *text)
{
    struct db_reader in = db_reader_of(result, "Command");
    struct session best = {.time_s = 0};
    unsigned most = 0;
    for (uint32_t r = 0; r < in.set->rows_n; r++) {
        struct session s = read_session(&in, r);
        unsigned much = suspicion(&s, waited_s);
        if (much < most || much == 0 || (much == most && s.time_s > best.time_s)) continue;
        most = much;
        best = s;
    }
    if (most == 0) return;
    text_addf(text, "%s of %s@%s, %s for %u s", best.id, best.user, best.host,
              best.info[0] != '\0' ? "busy" : "idle", best.time_s);
}

static bool is_writing(const struct session *s)
{
    static const char *const verbs[] = {"INSERT", "UPDATE", "DELETE", "REPLACE"};
    if (strstr(s->state, " lock") != NULL) return false;
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (strncasecmp(s->info, verbs[i], strlen(verbs[i])) == 0) return true;
    /* A statement may begin with a comment. */
    return db_is_name(s->state, "update") || db_is_name(s->state, "updating");
}

static uint64_t counter(struct db_reader *in, const char *name)
{
    for (uint32_t r = 0; in->set != NULL && r < in->set->rows_n; r++)
        if (db_is_name(db_text(in, r, "sync_name"), name)) return db_read_u64(in, r, "sync_value", 0);
    return 0;
}

static void read_syncs(const struct db_result *result, struct view_commits *commits)
{
    struct db_reader in = db_reader_of(result, "sync_name");
    uint64_t flushed = counter(&in, "Innodb_lsn_flushed");
    /* MariaDB does not count a sync of its redo log as pending. By default it begins one each second. */
    bool is_log_due = counter(&in, "Innodb_lsn_current") > flushed && db_read_u32(&in, 0, "period_s") <= 1;
    bool is_due = is_log_due || counter(&in, "Innodb_data_pending_fsyncs") > 0;
    if (is_due) commits->sync_mark = 1 + flushed + counter(&in, "Innodb_data_fsyncs");
    /* The process list does not show a wait for a row lock. */
    uint64_t locked_n = counter(&in, "Innodb_row_lock_current_waits");
    commits->writing_n = locked_n < commits->writing_n ? commits->writing_n - (uint32_t)locked_n : 0;
}

bool commits_read(const struct db_result *result, struct view_commits *commits)
{
    struct db_reader in = db_reader_of(result, "Command"); /* Only the process list has this column. */
    uint64_t waited_s = 0;

    *commits = (struct view_commits){.hung_ms = -1};
    if (in.set == NULL) return false;
    struct db_reader open = db_reader_of(result, "open_rows");
    commits->open_rows = db_read_u32(&open, 0, "open_rows");
    for (uint32_t r = 0; r < in.set->rows_n; r++) {
        struct session s = read_session(&in, r);
        bool is_pending = text_equal(s.state, "Commit") || text_equal(s.state, "waiting for handler commit");
        commits->pending_n += is_pending;
        if (is_pending && s.time_s > commits->oldest_s) commits->oldest_s = s.time_s;
        bool lacks_space = text_equal(s.state, VIEW_WAITS_FOR_SPACE) || text_equal(s.state, COMMITS_MYSQL_NO_SPACE);
        commits->space_n += lacks_space;
        bool is_before = !is_pending && !lacks_space && is_writing(&s);
        commits->writing_n += is_before;
        if (is_before && s.time_s > commits->writing_s) commits->writing_s = s.time_s;
        commits->has_locked_worker |= text_equal(s.command, "Slave_worker") && strstr(s.state, " lock") != NULL;
        if (!waits_for_lock(&s)) continue;
        commits->locked_n++;
        if (s.time_s > waited_s) waited_s = s.time_s;
    }
    read_syncs(result, commits);
    struct text holder = TEXT_ON(commits->holder);
    /* A list that is cut lacks the youngest sessions, such as that of a backup job. */
    if (commits->locked_n > 0 && !result->cut) name_holder(result, waited_s, &holder);
    return true;
}
