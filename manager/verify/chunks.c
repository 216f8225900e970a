/* Walks through a table along its key, and compares the checksum of each chunk: run.h.
 *
 * The first chunk has no lower limit and the last no upper one, so they cover every row that any server can have. The
 * next chunk is read when all replicas have caught up, and after a pause as long as the last one took to read.
 *
 * Failure modes: a chunk is too large for a server, or differs and has too many rows to be listed: it is tried again,
 * smaller, with its end taken from that server. A request fails: it is repeated; then that server is left out. */
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "manager/verify/run.h"

enum {
    ROWS_FIRST = 250, /* Fewer only after a failure: a server that scans for each chunk would never finish. */
    ROWS_LISTED_MAX = 1000,
    ROWS_MAX = 64000,
    QUICK_MS = 50, /* A chunk that took less is doubled, */
    SLOW_MS = 200, /* and one that took more is halved. */
    FAILURES_MAX = 3,
    SHRINKS_MAX = 24,
};

struct walk {
    struct run *run;
    const struct table *t;
    struct server *master;
    struct server *guide; /* Gives the end of the chunk. */
    char *after, *until;
    uint32_t size_rows;
    unsigned failures_n, shrinks_n;   /* Of this chunk. */
    uint64_t rows_n[FSM_SERVERS_MAX]; /* In it, by server. */
    bool differs[FSM_SERVERS_MAX];
    int64_t took_ms;
};

static bool find_end(struct walk *w)
{
    struct session *s = &w->guide->session;
    const struct query end = {.kind = QUERY_BOUNDARY, .t = w->t, .scope.after = w->after, .rows_n = w->size_rows};
    free(w->until);
    w->until = NULL;
    if (w->t->index == NULL) return true;
    if (!query_ask(s, &end)) return run_blame(w->run, w->guide);
    if (s->rows_n == 0) return true;
    w->until = strdup(session_cell(s, 0, 0));
    MUST(w->until != NULL);
    if (w->after == NULL || !text_equal(w->after, w->until)) return true;
    return session_fail(s, "the server does not find the rows behind a key") || run_blame(w->run, w->guide);
}

static void send_checksum(const struct walk *w, struct server *server)
{
    const struct query sum = {.kind = QUERY_CHECKSUM, .t = w->t, .scope = {.after = w->after, .until = w->until}};
    query_send(&server->session, &sum, SESSION_DEADLINE_MS);
}

static bool take_checksum(struct walk *w, struct server *server)
{
    if (!session_await(&server->session)) return run_blame(w->run, server);
    w->rows_n[server - w->run->servers] = strtoull(session_cell(&server->session, 0, 0), NULL, 10);
    return true;
}

static bool read_checksums(struct walk *w)
{
    struct run *run = w->run;
    struct mono began = clock_mono();
    char ours[64];
    bool is_read = true;
    if (!find_end(w)) return false;
    send_checksum(w, w->master);
    if (!take_checksum(w, w->master)) return false;
    (void)TEXT_COPY(ours, session_cell(&w->master->session, 0, 1));
    w->took_ms = mono_since_ms(clock_mono(), began);
    if (!point_read(run)) return false;
    FOR_REPLICAS(r, run) if (r->is_in_table) (void)point_await(run, r);
    FOR_REPLICAS(r, run) if (r->is_in_table) send_checksum(w, r);
    FOR_REPLICAS(r, run) {
        if (r->is_in_table && !take_checksum(w, r)) is_read = false;
        w->differs[r - run->servers] = r->is_in_table && !text_equal(ours, session_cell(&r->session, 0, 1));
    }
    return is_read;
}

/* The server with too many rows in a chunk that differs, or NULL. */
static struct server *find_crowded(const struct walk *w)
{
    FOR_REPLICAS(r, w->run) {
        if (w->t->index == NULL || !w->differs[r - w->run->servers]) continue;
        if (w->rows_n[0] > ROWS_LISTED_MAX) return w->master;
        if (w->rows_n[r - w->run->servers] > ROWS_LISTED_MAX) return r;
    }
    return NULL;
}

static bool compare_chunk(struct walk *w)
{
    const struct scope chunk = {.after = w->after, .until = w->until};
    struct server *crowded = find_crowded(w);
    if (crowded != NULL) {
        (void)session_fail(&crowded->session, "too many rows are inserted at one place");
        crowded->session.is_too_much = true;
        return run_blame(w->run, crowded);
    }
    FOR_REPLICAS(r, w->run) {
        if (w->differs[r - w->run->servers] && !rows_compare(w->run, w->t, &chunk, r)) return false;
    }
    return true;
}

static void advance(struct walk *w)
{
    bool has_differed = false;
    for (unsigned i = 0; i < w->run->servers_n; i++) {
        w->run->servers[i].passed_n += w->rows_n[i];
        has_differed |= w->differs[i];
    }
    w->run->rows_n += w->rows_n[0];
    if (w->took_ms < QUICK_MS && 2 * w->size_rows <= (has_differed ? ROWS_LISTED_MAX : ROWS_MAX)) w->size_rows *= 2;
    if (w->took_ms > SLOW_MS && w->size_rows > ROWS_FIRST) w->size_rows /= 2;
    free(w->after);
    w->after = w->until;
    w->until = NULL;
    w->guide = w->master;
    w->failures_n = w->shrinks_n = 0;
    run_pause_ms((unsigned)w->took_ms);
}

/* The table, a column or the index is gone, or is another one now. */
static bool is_altered(unsigned code)
{
    return code == 1049 || code == 1054 || code == 1146 || code == 1176 || code == 1412;
}

static void recover(struct walk *w)
{
    struct server *failed = w->run->failed;
    const struct session *s = &failed->session;
    w->guide = w->master;
    if (failed->is_out) return;
    if (s->is_too_much && w->t->index == NULL) {
        result_leave_table(w->run, failed, w->t->label, "it has no key, and cannot be read in 2 s: give it a primary "
                           "key", true);
    } else if (s->is_too_much && ++w->shrinks_n < SHRINKS_MAX) {
        w->size_rows = w->size_rows > 2 * ROWS_LISTED_MAX ? ROWS_LISTED_MAX / 2 : (w->size_rows + 3) / 4;
        w->guide = failed;
    } else if (!result_may_retry(w->run, w->t->label, ++w->failures_n < FAILURES_MAX)) {
        w->failures_n = w->shrinks_n = 0;
    }
}

bool chunks_compare(struct run *run, const struct table *t)
{
    struct walk w = {.run = run, .t = t, .master = run->servers, .guide = run->servers, .size_rows = ROWS_FIRST};
    bool is_over = false, is_same_table = true;
    while (!is_over && is_same_table && run_replicas_in_table_n(run) > 0) {
        leader_progress("compares %s; %llu tables and %llu rows are done", t->label, (unsigned long long)run->tables_n,
                        (unsigned long long)run->rows_n);
        if (read_checksums(&w) && compare_chunk(&w)) {
            is_over = w.until == NULL;
            advance(&w);
        } else if (!run->failed->is_out && is_altered(run->failed->session.code)) {
            is_same_table = false;
        } else {
            recover(&w);
        }
    }
    free(w.after);
    free(w.until);
    return is_same_table;
}
