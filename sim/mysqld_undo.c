/* The tail of a simulated server's binlog is undone (mysql/undo.h), and the binlog is reset. See mysqld_private.h. */
#include "mysql/undo.h"
#include "sim/mysqld_private.h"

/* Index of the first entry after the position. */
static size_t find_tail(const struct log *log, const char *after)
{
    struct pos pos;
    size_t n = log->n;
    MUST(pos_parse(&pos, after));
    for (; n > log->purged_n; n--) {
        const struct gtid_domain *last = pos_find(&pos, log->e[n - 1].t.domain);
        if (last && log->e[n - 1].t.seq <= last->seq) break;
    }
    return n;
}

/* As mysql/db_tail.c; here every new file counts as a restart. */
static bool is_doubtful(const struct log *log, size_t first)
{
    return first == 0 || log->e[first - 1].file_n != log->e[log->n - 1].file_n;
}

void undo_perform(struct session *s, const struct undo *u)
{
    struct mysqld *m = s->m;
    struct log *log = &m->log;
    size_t first = find_tail(log, u->after);
    if (is_doubtful(log, first)) {
        s->frame.error = UNDO_IMPOSSIBLE;
        (void)TEXT_COPY(s->frame.error_text, "they were written after a restart of the server");
        return;
    }
    for (size_t i = first; i < log->n; i++) {
        if (m->on_undo) m->on_undo(m->on_undo_arg, m, &log->e[i].t);
        log->e[i].t.flags |= F_LOST | F_UNDONE;
    }
    log_rebuild(log);
}

void undo_reset_log(struct mysqld *m)
{
    struct log *log = &m->log;
    size_t n = log->n;
    for (; n > 0 && (log->e[n - 1].t.flags & F_UNDONE); n--) {
        if (m->on_undo) m->on_undo(m->on_undo_arg, m, &log->e[n - 1].t);
    }
    log->purged_n = log->published_n = log->synced_n = m->flushed_n = n;
    log_truncate(log, n);
}
