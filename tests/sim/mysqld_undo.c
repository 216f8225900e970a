/* The tail of a simulated server's binlog is undone (mysql/binlog/undo.h), and the binlog is reset. See
 * mysqld_private.h. */
#include <string.h>

#include "model/verb.h"
#include "mysql/binlog/undo.h"
#include "tests/sim/mysqld_program.h"

static const char overtaken[] = "a transaction that stays was written after them";

/* '*first': the first entry after the position. Returns NULL, or why those cannot be undone. */
static const char *find_tail(const struct log *log, const char *after, size_t *first)
{
    struct pos pos, reached = {0};
    const char *obstacle = NULL;
    MUST(pos_parse(&pos, after));
    *first = log->n;
    for (size_t i = log->n; i-- > log->purged_n && reached.n < log->last.n;) {
        const struct mysqld_trx *t = &log->e[i].t;
        if (pos_has(&pos, t)) pos_set(&reached, t->domain, t->server, t->seq);
        if (pos_find(&reached, t->domain)) continue;
        if (reached.n > 0) obstacle = overtaken;
        *first = i;
    }
    return obstacle;
}

/* MariaDB sends no log from a position whose number it has given to another transaction (GT-4). */
static bool is_diverged(const struct log *log, const char *after)
{
    struct pos pos;
    MUST(pos_parse(&pos, after));
    for (size_t i = 0; i < log->n; i++) {
        const struct mysqld_trx *t = &log->e[i].t;
        const struct gtid_domain *last = pos_find(&pos, t->domain);
        if (last && last->seq == t->seq && last->server != t->server && log_find(log, last) == SIZE_MAX) return true;
    }
    return false;
}

/* Nor does it when it has purged a transaction after that position, as for any replica. */
static bool is_purged(const struct log *log, const char *after)
{
    struct pos pos;
    MUST(pos_parse(&pos, after));
    for (size_t i = 0; i < log->purged_n; i++)
        if (!pos_has(&pos, &log->e[i].t)) return true;
    return false;
}

/* MySQL names the tail itself. Returns NULL, or why it cannot be undone. */
static const char *find_tail_of_set(const struct log *log, const char *gtids, size_t *first)
{
    struct pos after, until;
    MUST(set_parse(&after, &until, gtids));
    *first = log->n;
    for (size_t i = 0; i < log->n; i++) {
        bool is_of_tail = pos_has(&until, &log->e[i].t) && !pos_has(&after, &log->e[i].t);
        if (is_of_tail && i < *first) *first = i;
        if (!is_of_tail && i > *first) return overtaken;
    }
    return *first < log->purged_n || *first == log->n ? "its binary log no longer has them" : NULL;
}

/* As mysql/binlog/tail_copy.c; here every new file counts as a restart. NULL: there is no doubt. */
static const char *find_doubt(const struct mysqld *m, size_t first)
{
    const struct log *log = &m->log;
    const char *weakest = NULL;
    for (size_t i = first; is_mysql(m) && i < log->n; i++) {
        if (log->e[i].file_n == m->shut_down_file_n) return "the server was shut down";
        if (log->e[i].t.server != m->now.server_id) weakest = VERB_FROM_ELSEWHERE;
    }
    bool has_new_file = first == 0 || log->e[first - 1].file_n != log->e[log->n - 1].file_n;
    return has_new_file ? "they were written after a restart of the server" : weakest;
}

/* The bytes are not modelled. Transactions count as large, so that most tails have several pieces. */
static void fetch(struct session *s, size_t first, const char *obstacle)
{
    size_t trx_bytes = s->m->now.trx_bytes;
    struct answer {
        const char *cells[FSM_PIECES_MAX * UNDO_COLUMNS_N];
        char size[24], transactions[24];
    } *a = arena_alloc(&s->reply->arena, sizeof(*a));
    size_t n = s->m->log.n - first;
    bool is_cut = n * trx_bytes >= (size_t)FSM_PIECES_MAX * FSM_PIECE_BYTES;
    memset(a, 0, sizeof(*a));
    struct text size = TEXT_ON(a->size), transactions = TEXT_ON(a->transactions);
    text_add_u64(&size, is_cut ? 0 : n * trx_bytes + 1, 0);
    text_add_u64(&transactions, n, 0);
    a->cells[UNDO_SIZE] = a->size;
    a->cells[UNDO_TRANSACTIONS] = a->transactions;
    a->cells[UNDO_OBSTACLE] = is_cut ? "they are too long" : obstacle;
    a->cells[UNDO_DOUBT] = find_doubt(s->m, first);
    for (size_t i = 0; i < FSM_PIECES_MAX; i++) a->cells[i * UNDO_COLUMNS_N + UNDO_PIECE] = "dGFpbA==";
    *reply_set(s) = (struct db_set){FSM_PIECES_MAX, UNDO_COLUMNS_N, undo_columns, a->cells, 0};
}

static bool is_harmless(const struct log *log, const struct undo *u)
{
    struct pos after, until;
    uint64_t n = 0;
    MUST(undo_is_mysql(u) ? set_parse(&after, &until, u->gtids) : pos_parse(&after, u->after));
    for (size_t i = 0; i < log->n; i++) {
        const struct mysqld_trx *t = &log->e[i].t;
        if (pos_has(&after, t) || (undo_is_mysql(u) && !pos_has(&until, t))) continue;
        if (t->kind != MYSQLD_TRX_NO_ROWS || i < log->purged_n) return false;
        n++;
    }
    return n > 0;
}

static void judge_own(struct session *s, const struct undo *u)
{
    static const char *cells[][UNDO_OWN_COLUMNS_N] = {{"a change of rows in shop.writes", "0"}, {"FLUSH", "1"}};
    *reply_set(s) = (struct db_set){1, UNDO_OWN_COLUMNS_N, undo_own_columns, cells[is_harmless(&s->m->log, u)], 0};
}

void undo_perform(struct session *s, const struct undo *u)
{
    struct mysqld *m = s->m;
    struct log *log = &m->log;
    if (u->own_n > 0) {
        judge_own(s, u);
        return;
    }
    size_t first = 0;
    const char *obstacle = undo_is_mysql(u) ? find_tail_of_set(log, u->gtids, &first)
                                            : find_tail(log, u->after, &first);
    if (!undo_is_mysql(u) && (is_diverged(log, u->after) || is_purged(log, u->after))) {
        s->frame.error = 1236;
        (void)TEXT_COPY(s->frame.error_text, "the GTID to start from is not in the master's binlog");
        return;
    }
    if (u->only_fetches) {
        fetch(s, first, obstacle);
        return;
    }
    if (obstacle) {
        s->frame.error = UNDO_IMPOSSIBLE;
        (void)TEXT_COPY(s->frame.error_text, obstacle);
        return;
    }
    m->undone_until = log->executed;
    m->undone_after = (struct pos){0};
    for (size_t i = 0; i < first; i++)
        pos_set(&m->undone_after, log->e[i].t.domain, log->e[i].t.server, log->e[i].t.seq);
    for (size_t i = first; i < log->n; i++) {
        if (m->on_undo) m->on_undo(m->on_undo_arg, m, &log->e[i].t);
        log->e[i].t.flags |= F_LOST | F_UNDONE;
    }
    log_rebuild(log);
}

bool mysqld_has_undone_tail(const struct mysqld *m)
{
    return m->log.n > 0 && (m->log.e[m->log.n - 1].t.flags & F_UNDONE);
}

static bool leaves_nothing(const struct mysqld *m, const struct mysqld_trx *t)
{
    return (t->flags & F_UNDONE) || (!is_mysql(m) && t->kind == MYSQLD_TRX_NO_ROWS);
}

void undo_reset_log(struct mysqld *m)
{
    struct log *log = &m->log;
    size_t n = log->n;
    for (; n > 0 && leaves_nothing(m, &log->e[n - 1].t); n--) {
        if (m->on_undo) m->on_undo(m->on_undo_arg, m, &log->e[n - 1].t);
    }
    log->purged_n = log->published_n = log->synced_n = m->flushed_n = n;
    for (size_t i = 0; is_mysql(m) && i < n; i++) log->e[i].t.flags |= F_NO_GTID;
    log_truncate(log, n);
    /* No acknowledgement from before the reset holds for the transactions that take those places. */
    struct commits *cs = &m->commits;
    if (cs->acked_n > n) cs->acked_n = n;
    for (unsigned i = 0; i < ACKERS_MAX; i++) {
        if (cs->acks[i].n > n) cs->acks[i].n = n;
    }
}

unsigned undo_set_purged(struct mysqld *m, const struct value *set)
{
    struct pos after, pos;
    if (set->kind != VALUE_TEXT || !set_parse(&after, &pos, set->text)) return 1772;
    if (!pos_contains(&pos, &m->log.last) || m->log.n > m->log.purged_n) return 3546;
    for (size_t i = 0; i < m->log.n; i++)
        if (pos_has(&pos, &m->log.e[i].t)) m->log.e[i].t.flags &= (uint8_t)~F_NO_GTID;
    log_rebuild(&m->log);
    return 0;
}
