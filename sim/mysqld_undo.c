/* The tail of a simulated server's binlog is undone (mysql/undo.h), and the binlog is reset. See mysqld_private.h. */
#include <string.h>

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

/* The bytes are not modelled. Transactions count as large, so that most tails have several pieces. */
static void fetch(struct session *s, size_t first)
{
    enum { TRX_BYTES = 20000 };
    struct answer {
        const char *cells[FSM_PIECES_MAX * UNDO_COLUMNS_N];
        char size[24], transactions[24];
    } *a = arena_alloc(&s->reply->arena, sizeof(*a));
    struct db_result *r = &s->reply->result;
    size_t n = s->m->log.n - first;
    bool is_cut = n * TRX_BYTES >= (size_t)FSM_PIECES_MAX * FSM_PIECE_BYTES;
    memset(a, 0, sizeof(*a));
    struct text size = TEXT_ON(a->size), transactions = TEXT_ON(a->transactions);
    text_add_u64(&size, is_cut ? 0 : n * TRX_BYTES + 1, 0);
    text_add_u64(&transactions, n, 0);
    a->cells[UNDO_SIZE] = a->size;
    a->cells[UNDO_TRANSACTIONS] = a->transactions;
    if (is_cut) a->cells[UNDO_OBSTACLE] = "they are too long";
    if (is_doubtful(&s->m->log, first)) a->cells[UNDO_DOUBT] = "they were written after a restart of the server";
    for (size_t i = 0; i < FSM_PIECES_MAX; i++) a->cells[i * UNDO_COLUMNS_N + UNDO_PIECE] = "dGFpbA==";
    MUST(r->sets_n < DB_SETS_MAX);
    r->sets[r->sets_n++] = (struct db_set){FSM_PIECES_MAX, UNDO_COLUMNS_N, undo_columns, a->cells, 0};
}

void undo_perform(struct session *s, const struct undo *u)
{
    struct mysqld *m = s->m;
    struct log *log = &m->log;
    size_t first = find_tail(log, u->after);
    if (u->only_fetches) {
        fetch(s, first);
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
