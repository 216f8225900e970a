/* From a chunk whose checksums differ to the rows that do: run.h.
 *
 * Under load a checksum often differs only because the replica was read later than the master. So the rows of
 * the chunk are listed, and those that differ are suspects. Most are cleared by a second look. The rest is looked at
 * under locks on the master (point.c), which is exact.
 *
 * Some rows cannot be locked: those of engines without row locks, and a large table without a key. They differ when
 * they stay as they are on both servers for several looks, with no write to them under way. Without row locks a write
 * is logged before a reader sees it, so there a look also counts when no write falls into it.
 *
 * Across a channel both servers may take writes, and may be seconds apart, so a lock on one proves no difference.
 * There a row differs when it stays as it is on the source while the two catch up with each other again and again,
 * and the reader never has it so. Locks serve to find a row equal that is written all the time. */
#include <stdlib.h>

#include "lib/clock.h"
#include "manager/verify/run.h"

enum {
    LOOKS_N = 2,  /* Before anything is locked. */
    TRIES_MAX = 6,
    STEADY_LOOKS_N = 6,
    STEADY_PAUSE_MS = 130,
    QUIET_LOOKS_N = 20, /* So many, because a write that is taken back within one look is not seen. */
    QUIET_TRIES_MAX = 200,
    QUIET_PAUSE_MS = 20,
    QUIET_MS = 20000,
    EXCHANGES_N = 12, /* So many, because a write that is taken back between two looks is not seen. */
    EXCHANGE_PAUSE_MS = 25,
    KEYLESS_LOCKED_MAX = 5000, /* Rows. */
    LOCKED_DEADLINE_MS = 400,
};

struct search {
    struct run *run;
    const struct table *t;
    struct server *master, *replica;
    json_t *ours, *theirs; /* The last look at master and replica. */
    json_t *places;        /* From the key of each suspect to its number in the table. */
};

json_t *rows_take(const struct session *s)
{
    json_t *rows = json_object();
    for (uint32_t i = 0; i < s->rows_n; i++)
        MUST(json_object_set_new_nocheck(rows, session_cell(s, i, 0), json_string_nocheck(session_cell(s, i, 1))) == 0);
    return rows;
}

static void replace(json_t **rows, const struct session *s)
{
    json_decref(*rows);
    *rows = rows_take(s);
}

static bool list(struct search *x, struct server *server, enum query_kind kind, const struct scope *scope,
                 uint32_t deadline_ms)
{
    query_send(&server->session, &(struct query){.kind = kind, .t = x->t, .scope = *scope}, deadline_ms);
    if (!session_await(&server->session)) return run_blame(x->run, server);
    replace(server == x->master ? &x->ours : &x->theirs, &server->session);
    return true;
}

/* 'kind': how the master is read. */
static bool look(struct search *x, enum query_kind kind, const struct scope *scope)
{
    return list(x, x->master, kind, scope, SESSION_DEADLINE_MS) && point_read(x->run) &&
           point_await(x->run, x->replica) && list(x, x->replica, QUERY_LISTING, scope, SESSION_DEADLINE_MS);
}

static bool is_alike(json_t *a, json_t *b, const char *key)
{
    json_t *in_a = json_object_get(a, key), *in_b = json_object_get(b, key);
    return in_a == in_b || json_equal(in_a, in_b);
}

/* A one-way reader may have rows of its own. */
static bool is_readers_own(const struct search *x, const char *key)
{
    return x->run->reader == READER_ONE_WAY && json_object_get(x->ours, key) == NULL;
}

static void suspect(struct search *x, json_t *rows, uint64_t place)
{
    const char *key;
    json_t *checksum;
    json_object_foreach(rows, key, checksum)
    {
        place++;
        x->run->own_rows_n += is_readers_own(x, key);
        if (is_readers_own(x, key)) continue;
        if (is_alike(x->ours, x->theirs, key) || json_object_get(x->places, key) != NULL) continue;
        MUST(json_object_set_new_nocheck(x->places, key, json_integer((json_int_t)place)) == 0);
    }
}

/* Keeps the keys that differ in the last look. Returns their number. */
static unsigned sift(const struct search *x, const char **keys, unsigned keys_n)
{
    unsigned kept_n = 0;
    for (unsigned i = 0; i < keys_n; i++)
        if (!is_alike(x->ours, x->theirs, keys[i]) && !is_readers_own(x, keys[i])) keys[kept_n++] = keys[i];
    return kept_n;
}

/* The number with which the text of a group of rows begins. */
static long long rows_in(const char *text)
{
    return strtoll(text, NULL, 10);
}

static void record(struct search *x, const char *key)
{
    const char *ours = json_string_value(json_object_get(x->ours, key));
    const char *theirs = json_string_value(json_object_get(x->theirs, key));
    struct difference d = {.table = x->t, .place = (uint64_t)json_integer_value(json_object_get(x->places, key))};
    char counts[128];
    struct text t = TEXT_ON(counts);
    if (is_alike(x->ours, x->theirs, key)) return;
    d.kind = ours == NULL ? DIFFERENCE_EXTRA : theirs == NULL ? DIFFERENCE_MISSING : DIFFERENCE_CHANGED;
    if (x->t->index == NULL && ours != NULL && theirs != NULL) {
        if (x->run->reader == READER_ONE_WAY && rows_in(theirs) > rows_in(ours)) {
            result_leave_table(x->run, x->replica, x->t->label, "it has more rows, and no key to identify the extra "
                               "ones: give it a primary key", true);
            return;
        }
        d.kind = DIFFERENCE_CONTENT;
        text_addf(&t, "%lld rows, %s has %lld; no key names them", rows_in(theirs), run_source_name(x->run),
                  rows_in(ours));
    }
    result_add(x->run, x->replica, d, d.kind == DIFFERENCE_CONTENT ? counts : key);
}

/* --- under locks --- */

static bool can_lock(const struct search *x)
{
    const char *all = json_string_value(json_object_get(x->ours, ""));
    return table_has_row_locks(x->t) && (x->t->index != NULL || (all != NULL && rows_in(all) <= KEYLESS_LOCKED_MAX));
}

static bool look_locked_on(struct search *x, struct server *holder, const struct scope *scope)
{
    struct server *other = holder == x->master ? x->replica : x->master;
    bool is_read = point_lock(x->run, holder, x->t, scope, QUERY_LOCK);
    if (is_read) replace(holder == x->master ? &x->ours : &x->theirs, &holder->session);
    is_read = is_read && point_join(x->run, holder, other) && list(x, other, QUERY_LISTING, scope, LOCKED_DEADLINE_MS);
    return point_unlock(x->run, holder) && is_read;
}

static bool look_locked(struct search *x, const struct scope *scope)
{
    return point_read(x->run) && point_await(x->run, x->replica) && look_locked_on(x, x->master, scope);
}

static bool settle_one(struct search *x, const char *key)
{
    for (unsigned tries_n = 1; !look_locked(x, &(struct scope){.keys = &key, .keys_n = 1}); tries_n++) {
        if (tries_n == TRIES_MAX || x->replica->is_out) return false;
        run_pause_ms(200 * tries_n);
    }
    record(x, key);
    return true;
}

static bool settle_by_locks(struct search *x, const struct scope *scope)
{
    bool is_read = scope->keys_n > 1 && look_locked(x, scope);
    for (unsigned i = 0; i < scope->keys_n && x->replica->is_in_table; i++) {
        if (is_read) record(x, scope->keys[i]);
        else if (!settle_one(x, scope->keys[i])) return false;
    }
    return true;
}

/* --- without locks --- */

static bool is_steady(const struct search *x, const struct search *first, const char *key)
{
    return is_alike(x->ours, first->ours, key) && is_alike(x->theirs, first->theirs, key);
}

/* '*has_moved': too few looks fell between two writes. */
static bool look_between_writes(struct search *x, const char **keys, unsigned *keys_n, bool *has_moved)
{
    struct mono began = clock_mono();
    unsigned quiet_n = 0;
    for (unsigned i = 0; i < QUIET_TRIES_MAX && quiet_n < QUIET_LOOKS_N && *keys_n > 0; i++) {
        if (mono_since_ms(clock_mono(), began) > QUIET_MS) break;
        run_pause_ms(1 + (unsigned)(clock_random() % QUIET_PAUSE_MS));
        if (!look(x, QUERY_LISTING, &(struct scope){.keys = keys, .keys_n = *keys_n})) return false;
        *keys_n = sift(x, keys, *keys_n);
        if (*keys_n == 0) break;
        json_t *before = json_incref(x->ours);
        bool is_read = list(x, x->master, QUERY_LISTING, &(struct scope){.keys = keys, .keys_n = *keys_n},
                            SESSION_DEADLINE_MS);
        bool is_quiet = true;
        for (unsigned k = 0; k < *keys_n; k++) is_quiet &= is_alike(before, x->ours, keys[k]);
        quiet_n += is_quiet;
        json_decref(before);
        if (!is_read) return false;
    }
    *has_moved = quiet_n < QUIET_LOOKS_N;
    return true;
}

static bool settle_by_time(struct search *x, const char **keys, unsigned keys_n)
{
    struct search first = {.ours = json_incref(x->ours), .theirs = json_incref(x->theirs)};
    bool is_read = true, has_moved = false;
    for (unsigned i = 0; i < STEADY_LOOKS_N && is_read && keys_n > 0; i++) {
        const struct scope scope = {.keys = keys, .keys_n = keys_n};
        run_pause_ms(STEADY_PAUSE_MS + (unsigned)(clock_random() % STEADY_PAUSE_MS)); /* Out of step with any job. */
        /* A replica may execute a commit that still waits on the master. A dirty read shows it there. */
        is_read = look(x, i % 2 == 1 ? QUERY_DIRTY_LISTING : QUERY_LISTING, &scope);
        if (is_read) keys_n = sift(x, keys, keys_n);
        for (unsigned k = 0; is_read && k < keys_n; k++) has_moved |= !is_steady(x, &first, keys[k]);
    }
    json_decref(first.ours);
    json_decref(first.theirs);
    if (is_read && has_moved && !table_has_row_locks(x->t)) is_read = look_between_writes(x, keys, &keys_n, &has_moved);
    if (is_read && keys_n > 0 && has_moved) {
        result_leave_table(x->run, x->replica, x->t->label, "it is written to all the time, and its rows cannot be "
                           "locked: give it a primary key and InnoDB, or verify it in a quiet moment", false);
        x->run->incomparable_n += x->t->index == NULL || !table_has_row_locks(x->t);
    }
    for (unsigned k = 0; is_read && !has_moved && k < keys_n; k++) record(x, keys[k]);
    return is_read;
}

/* --- across a channel --- */

struct batch {
    const char *keys[RUN_BATCH_ROWS];
    unsigned n;
};

static struct scope scope_of(const struct batch *b)
{
    return (struct scope){.keys = b->keys, .keys_n = b->n};
}

/* A commit that waits for its acknowledgement may be in the position already, and only a dirty read shows it. */
static bool look_across(struct search *x, struct batch *b, bool is_dirty)
{
    enum query_kind kind = is_dirty ? QUERY_DIRTY_LISTING : QUERY_LISTING;
    const struct scope scope = scope_of(b);
    if (!list(x, x->master, kind, &scope, SESSION_DEADLINE_MS)) return false;
    if (!list(x, x->replica, kind, &scope, SESSION_DEADLINE_MS)) return false;
    b->n = sift(x, b->keys, b->n);
    return true;
}

/* Drops the rows that are seen equal, and moves those that change on the source to 'busy'. */
static bool keep_steady(struct search *x, struct batch *b, struct batch *busy)
{
    bool is_read = point_exchange(x->run, x->replica) && look_across(x, b, false);
    json_t *first = json_incref(x->ours);
    for (unsigned i = 1; i <= EXCHANGES_N && is_read && b->n > 0; i++) {
        struct batch steady = {0};
        run_pause_ms(EXCHANGE_PAUSE_MS + (unsigned)(clock_random() % EXCHANGE_PAUSE_MS));
        is_read = point_exchange(x->run, x->replica) && look_across(x, b, i % 2 == 1);
        for (unsigned k = 0; is_read && k < b->n; k++) {
            struct batch *to = is_alike(first, x->ours, b->keys[k]) ? &steady : busy;
            to->keys[to->n++] = b->keys[k];
        }
        *b = steady;
    }
    json_decref(first);
    return is_read;
}

/* Holds the row still where it may be written. False: that has shown nothing, as when the channel lags. */
static bool settle_busy(struct search *x, const char *key)
{
    const struct scope scope = {.keys = &key, .keys_n = 1};
    if (!can_lock(x)) return false;
    bool is_read = look_locked_on(x, x->master, &scope);
    if (is_read && x->run->reader == READER_STANDBY) { /* As exact as for a replica. */
        record(x, key);
        return true;
    }
    if (is_read && sift(x, &key, 1) == 0) return true;
    return x->run->reader == READER_MUTUAL && look_locked_on(x, x->replica, &scope) && sift(x, &key, 1) == 0;
}

static bool settle_across(struct search *x, const char **keys, unsigned keys_n)
{
    struct batch open = {0};
    for (; open.n < keys_n; open.n++) open.keys[open.n] = keys[open.n];
    /* Most rows were only on their way, and have arrived while an earlier batch waited for the channels. */
    if (!look_across(x, &open, false)) return false;
    for (unsigned tries_n = 0; tries_n < TRIES_MAX && open.n > 0; tries_n++) {
        struct batch busy = {0};
        if (!keep_steady(x, &open, &busy)) return false;
        for (unsigned k = 0; k < open.n; k++) record(x, open.keys[k]);
        open.n = 0;
        for (unsigned k = 0; k < busy.n; k++)
            if (!settle_busy(x, busy.keys[k])) open.keys[open.n++] = busy.keys[k];
    }
    for (unsigned k = 0; k < open.n; k++) result_leave_row(x->run, x->replica, x->t, open.keys[k]);
    return true;
}

/* --- a chunk --- */

static bool settle(struct search *x, const char **keys, unsigned keys_n)
{
    if (x->run->reader != READER_NONE) return settle_across(x, keys, keys_n);
    for (unsigned i = 0; i < LOOKS_N && keys_n > 0; i++) {
        if (!look(x, QUERY_LISTING, &(struct scope){.keys = keys, .keys_n = keys_n})) return false;
        keys_n = sift(x, keys, keys_n);
    }
    if (keys_n == 0) return true;
    if (!can_lock(x)) return settle_by_time(x, keys, keys_n);
    return settle_by_locks(x, &(struct scope){.keys = keys, .keys_n = keys_n});
}

static bool settle_all(struct search *x)
{
    const char *keys[RUN_BATCH_ROWS];
    void *next = json_object_iter(x->places);
    while (next != NULL && x->replica->is_in_table) {
        unsigned keys_n = 0;
        for (; next != NULL && keys_n < RUN_BATCH_ROWS; next = json_object_iter_next(x->places, next))
            keys[keys_n++] = json_object_iter_key(next);
        if (!settle(x, keys, keys_n)) return false;
    }
    return true;
}

bool rows_compare(struct run *run, const struct table *t, const struct scope *chunk, struct server *replica)
{
    struct search x = {.run = run, .t = t, .master = &run->servers[0], .replica = replica, .places = json_object()};
    bool is_done = look(&x, QUERY_LISTING, chunk);
    if (is_done) {
        suspect(&x, x.ours, x.master->passed_n);
        suspect(&x, x.theirs, replica->passed_n);
        is_done = settle_all(&x);
    }
    json_decref(x.ours);
    json_decref(x.theirs);
    json_decref(x.places);
    return is_done;
}
