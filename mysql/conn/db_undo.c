/* Fetches or undoes the tail of a server's binary log: mysql/binlog/undo.h. In a thread of the pool; blocks.
 *
 * Happy path: the request's SQL, its guard, passes; the tail is fetched; one transaction replays the reversed events,
 * keeps the tail in regent.undone, passes the guard again, and commits. Failure modes:
 * - The tail holds something else than whole rows of InnoDB, or a change that InnoDB may have passed on to other tables
 *   (a cascading foreign key), which the binary log leaves out: nothing is changed, error UNDO_IMPOSSIBLE.
 * - Any statement fails, or the session is lost: the transaction is rolled back.
 * - The tail was undone before, and the manager or the server was lost then: the row in regent.undone shows it.
 * - MySQL: the session is lost while super_read_only is lifted. read_only stays on; the next attempt sets both. */
#include <mysql.h>
#include <mysqld_error.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "mysql/binlog/tail_event.h"
#include "mysql/conn/db_catalogue.h"
#include "mysql/conn/db_tail.h"

enum { STATEMENT_SIZE = 2 * FSM_GTID_SIZE + 256, CHANGES_MAX = TAIL_BYTES_MAX / TAIL_EVENT_HEAD, TABLES_KEPT = 128 };

static const char ask_runs_triggers[] = "SELECT 1 FROM DUAL WHERE @@GLOBAL.slave_run_triggers_for_rbr = 'ENFORCE'";

struct job {
    const char *position; /* The variable with the end of the binary log. */
    struct db_session *session;
    const struct undo *request;
    struct db_reply *reply;
    char obstacle[DB_ERROR_SIZE]; /* Why the tail cannot be undone; empty: it can. */
    struct tail_copy tail;
    size_t asked_n;
    struct catalogue_table tables[TABLES_KEPT]; /* The last ones that were asked for. */
    size_t changes_n;
    struct change {
        struct tail_event map, rows;
        const uint8_t *zone; /* As in struct tail_query. */
        size_t zone_n;
    } changes[CHANGES_MAX];
};

static bool refuse(struct job *j, const char *why)
{
    j->reply->result.status = DB_ERROR;
    j->reply->result.code = UNDO_IMPOSSIBLE;
    (void)TEXT_COPY(j->reply->result.error, why);
    return false;
}

static bool fail(struct job *j)
{
    db_reply_error(&j->reply->result, j->session->mysql);
    return false;
}

static bool run(struct job *j, const char *sql)
{
    return mysql_query(j->session->mysql, sql) == 0 || fail(j);
}

/* Runs "<head>'<base64 of bytes>'<end>". */
static bool run_with(struct job *j, const char *head, const uint8_t *bytes, size_t size, const char *end)
{
    char *sql = malloc(strlen(head) + 4 * ((size + 2) / 3) + strlen(end) + 3);
    MUST(sql != NULL);
    char *at = stpcpy(stpcpy(sql, head), "'");
    at += EVP_EncodeBlock((unsigned char *)at, bytes, (int)size);
    (void)stpcpy(stpcpy(at, "'"), end);
    bool is_good = run(j, sql);
    free(sql);
    return is_good;
}

static bool find(struct job *j, const char *sql, bool *is_there)
{
    MYSQL_RES *rows = run(j, sql) ? mysql_store_result(j->session->mysql) : NULL;
    if (rows == NULL) return fail(j);
    *is_there = mysql_num_rows(rows) > 0;
    mysql_free_result(rows);
    return true;
}

static bool pass_guard(struct job *j)
{
    j->reply->result.sets_n = 0;
    db_session_run(j->session, j->request->sql, j->reply);
    return j->reply->result.status == DB_OK;
}

/* --- judging --- */

/* NULL: the question has failed. */
static const struct catalogue_table *find_table(struct job *j, const struct tail_event *map)
{
    struct row_table name;
    row_image_table(map, &name);
    for (size_t i = 0; i < j->asked_n && i < TABLES_KEPT; i++) {
        if (memcmp(&j->tables[i].name, &name, sizeof(name)) == 0) return &j->tables[i];
    }
    struct catalogue_table *table = &j->tables[j->asked_n++ % TABLES_KEPT];
    table->name = name;
    return db_catalogue_read(j->session, undo_is_mysql(j->request), table) || fail(j) ? table : NULL;
}

static bool may_have_cascaded(const struct catalogue_table *table, const struct tail_reader *r)
{
    if (r->type == TAIL_UPDATE) return row_image_changes(&r->map, &r->event, &table->cascades_update);
    return r->type == TAIL_DELETE && table->cascades_delete;
}

/* Says in 'why' what keeps the rows that 'r' has read from being undone. An engine is the most certain reason, and
 * replaces an earlier one. */
static void judge_change(const struct catalogue_table *table, const struct tail_reader *r, bool runs_triggers,
                         struct text *why)
{
    const char *schema = table->name.schema, *name = table->name.name;
    if (!table->is_innodb) {
        *why = text_on(why->base, why->size);
        text_addf(why, "they change a table that is not transactional, or not of InnoDB: %s.%s", schema, name);
    } else if (why->len > 0) {
        return;
    } else if (may_have_cascaded(table, r)) {
        text_addf(why, "the binary log may leave out what a cascading foreign key on %s.%s changed", schema, name);
    } else if (runs_triggers && row_image_has_triggers(&r->map)) {
        text_addf(why, "slave_run_triggers_for_rbr is ENFORCE, so the triggers of %s.%s would run", schema, name);
    }
}

/* Fills j->obstacle and j->changes. */
static bool judge(struct job *j)
{
    struct text why = TEXT_ON(j->obstacle);
    const char *obstacle = j->tail.is_cut ? "they are longer than 1 MiB, and so they are not saved either"
                                          : tail_obstacle(j->tail.file, j->tail.size);
    struct tail_query begin = {0};
    struct tail_reader r;
    bool runs_triggers = false;
    if (obstacle == NULL) obstacle = tail_copy_obstacle(&j->tail, j->request->is_mixed);
    if (obstacle != NULL) text_add(&why, obstacle);
    if (!undo_is_mysql(j->request) && !find(j, ask_runs_triggers, &runs_triggers)) return false;
    for (tail_begin(&r, j->tail.file, j->tail.size); obstacle == NULL && tail_next(&r);) {
        if (r.type == TAIL_QUERY && r.is_mysql) MUST(tail_read_query(&r.event, &begin)); /* tail_obstacle() */
        if (r.map.bytes == NULL) continue;
        const struct catalogue_table *table = find_table(j, &r.map);
        if (table == NULL) return false;
        /* A sequence stays where it is, as after a rollback. The master's next value of it replaces this one. */
        if (table->is_sequence) continue;
        judge_change(table, &r, runs_triggers, &why);
        j->changes[j->changes_n++] = (struct change){r.map, r.event, begin.zone, begin.zone_n};
    }
    return true;
}

/* --- fetching --- */

static const char *number_cell(struct arena *arena, size_t n)
{
    enum { NUMBER_SIZE = 24 };
    char *cell = arena_alloc(arena, NUMBER_SIZE);
    struct text text = text_on(cell, NUMBER_SIZE);
    text_add_u64(&text, n, 0);
    return cell;
}

static bool fetch(struct job *j)
{
    struct arena *arena = &j->reply->arena;
    struct db_result *result = &j->reply->result;
    if (!db_tail_fetch(j->session, j->request, &j->tail, result) || !judge(j)) return false;
    size_t size = j->tail.is_cut ? 0 : j->tail.size, room = sizeof(char *) * FSM_PIECES_MAX * UNDO_COLUMNS_N;
    const char **cells = memset(arena_alloc(arena, room), 0, room);
    db_result_add(result, &(struct db_set){.columns_n = UNDO_COLUMNS_N, .names = undo_columns, .cells = cells});
    if (result->cut) return refuse(j, "the server's answer is too long");
    struct db_set *set = &result->sets[result->sets_n - 1];
    cells[UNDO_SIZE] = number_cell(arena, size);
    cells[UNDO_TRANSACTIONS] = number_cell(arena, j->tail.is_cut ? 0 : j->tail.transactions);
    cells[UNDO_OBSTACLE] = memcpy(arena_alloc(arena, sizeof(j->obstacle)), j->obstacle, sizeof(j->obstacle));
    cells[UNDO_DOUBT] = j->tail.doubt;
    for (size_t at = 0; at == 0 || at < size; at += FSM_PIECE_BYTES) {
        size_t n = size - at < FSM_PIECE_BYTES ? size - at : FSM_PIECE_BYTES;
        char *piece = arena_alloc(arena, (n + 2) / 3 * 4 + 1);
        (void)EVP_EncodeBlock((unsigned char *)piece, j->tail.file + at, (int)n);
        cells[(size_t)set->rows_n++ * UNDO_COLUMNS_N + UNDO_PIECE] = piece;
    }
    return true;
}

/* --- undoing --- */

static bool undo_change(struct job *j, const struct change *c)
{
    uint8_t *both = malloc(c->map.size + c->rows.size);
    MUST(both != NULL);
    uint8_t *rows = both + c->map.size;
    memcpy(both, c->map.bytes, c->map.size);
    MUST(row_image_reverse(&c->map, &c->rows, rows) == NULL); /* judge() */
    if (c->rows.checksum_n > 0) tail_copy_sign(rows, c->rows.size);
    bool is_good = run_with(j, "BINLOG ", both, c->map.size + c->rows.size, "");
    free(both);
    return is_good;
}

/* After a format MySQL expects a GTID, and would take the rows for an anonymous transaction. */
static bool replay_format(struct job *j, const struct tail_event *format)
{
    struct db_result *result = &j->reply->result;
    if (run_with(j, "BINLOG ", format->bytes, format->size, "")) {
        return !undo_is_mysql(j->request) || run(j, "SET gtid_next = 'AUTOMATIC'");
    }
    if (result->code != ER_SPECIFIC_ACCESS_DENIED_ERROR) return false;
    result->code = UNDO_DENIED;
    (void)TEXT_COPY(result->error, "the control account may not replay events");
    return false;
}

/* Generated columns are computed again, so the session needs the zone that a replica would use for these rows. */
static bool take_zone(struct job *j, const struct change *c)
{
    char sql[STATEMENT_SIZE], zone[UINT8_MAX + 1] = "";
    struct text text = TEXT_ON(sql);
    if (c->zone == NULL) return run(j, "SET time_zone = @@GLOBAL.time_zone");
    memcpy(zone, c->zone, c->zone_n);
    text_add(&text, "SET time_zone = ");
    text_add_sql(&text, zone);
    return run(j, sql);
}

/* Leaves its transaction open. */
static bool undo_changes(struct job *j)
{
    struct tail_reader r;
    tail_begin(&r, j->tail.file, j->tail.size);
    MUST(tail_next(&r));
    bool is_good = replay_format(j, &r.event) && run(j, "BEGIN");
    for (size_t n = j->changes_n; is_good && n > 0; n--) {
        const struct change *c = &j->changes[n - 1];
        if (n == j->changes_n || c->zone != c[1].zone) is_good = take_zone(j, c);
        is_good = is_good && undo_change(j, c);
    }
    /* The events have set the first two. */
    return is_good && run(j, "SET timestamp = DEFAULT, foreign_key_checks = 1, time_zone = '+00:00'");
}

static bool keep_tail(struct job *j)
{
    char head[STATEMENT_SIZE];
    struct text text = TEXT_ON(head);
    text_add(&text, "INSERT INTO regent.undone (at, after_position, until_position, events) VALUES (SYSDATE(6), ");
    undo_add_after(j->request, &text);
    text_addf(&text, ", %s, FROM_BASE64(", j->position);
    return run_with(j, head, j->tail.file, j->tail.size, "))");
}

static bool find_undone(struct job *j, bool is_whole, bool *is_there)
{
    char sql[STATEMENT_SIZE];
    struct text text = TEXT_ON(sql);
    text_add(&text, "SELECT 1 FROM regent.undone WHERE ");
    if (is_whole) text_addf(&text, "until_position = %s AND ", j->position);
    text_add(&text, "after_position = ");
    undo_add_after(j->request, &text);
    text_add(&text, " LIMIT 1 FOR UPDATE"); /* Waits for the commit of a session that was just ended. */
    return find(j, sql, is_there);
}

static bool undo(struct job *j)
{
    bool is_done = false, was_begun = false;
    if (!find_undone(j, true, &is_done)) return false;
    if (is_done) return true;
    if (!find_undone(j, false, &was_begun)) return false;
    if (was_begun) return refuse(j, "some were undone, and more were written after that");
    if (!db_tail_fetch(j->session, j->request, &j->tail, &j->reply->result) || !judge(j)) return false;
    if (j->obstacle[0] != '\0') return refuse(j, j->obstacle);
    if (undo_changes(j) && keep_tail(j) && pass_guard(j) && run(j, "COMMIT")) return true;
    /* Nothing was begun then, and a grant of MySQL's privilege reaches a session that is open. */
    if (undo_is_mysql(j->request) && j->reply->result.code == UNDO_DENIED) return false;
    /* The end of the session rolls back. The next one also has the privileges that were granted meanwhile. */
    j->reply->result.session_lost = true;
    return false;
}

/* super_read_only stops unlogged writes, too. It is set again without the guard, whose deadline may have passed: while
 * this session lives it holds the lock, so no newer leader has opened the server (S3). */
static bool undo_lifted(struct job *j)
{
    static const char closes[] = "SET GLOBAL super_read_only = 1";
    if (!run(j, "SET GLOBAL super_read_only = 0")) return false;
    if (run(j, undo_table) && undo(j)) return run(j, closes);
    if (mysql_query(j->session->mysql, "ROLLBACK") == 0) (void)mysql_query(j->session->mysql, closes);
    return false;
}

void db_session_undo(struct db_session *session, const struct undo *u, struct db_reply *reply)
{
    struct job *j = calloc(1, sizeof(*j));
    MUST(j != NULL);
    j->position = undo_is_mysql(u) ? "@@GLOBAL.gtid_executed" : "@@GLOBAL.gtid_binlog_pos";
    j->session = session;
    j->request = u;
    j->reply = reply;
    if (pass_guard(j)) (void)(u->only_fetches ? fetch(j) : undo_is_mysql(u) ? undo_lifted(j) : undo(j));
    /* With the guard's answer, an error of the undo could pass for one that a probe may end with. */
    if (reply->result.status != DB_OK) reply->result.sets_n = 0;
    free(j);
}
