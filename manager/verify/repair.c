/* Gives a replica the master's rows where its own differ: run.h. S3, S5.
 *
 * A few rows at a time. They are locked on the master and read; the replica reaches that point (point.c). There one
 * transaction outside the binary log saves the old rows and replaces them; the master's locks are released. It is
 * committed if their checksums are now the master's.
 *
 * The session is one of the control account, so every plan that takes the server ends it first. The transaction holds
 * a lock on the server's token, and refuses one that is newer than the leader's word. Whatever fails, it is rolled
 * back, and the rows stay reported. */
#include "manager/verify/run.h"
#include "model/words.h"
#include "mysql/binlog/zoned.h"
#include "mysql/survey_sql.h"

enum { TRIES_MAX = 5, LOCKED_DEADLINE_MS = 400, SAVED_SIZE = 2 << 20, GUARD_REFUSES = 1242, DUPLICATE = 1062 };

/* Fails with GUARD_REFUSES, which ends the request. */
#define REQUIRE(condition) "SET @regent = (SELECT 1 UNION SELECT 2 FROM DUAL WHERE NOT ((" condition ") <=> 1));\n"
/* A new connection has no such variable, and no transaction. */
#define STILL_HELD \
    REQUIRE("UNIX_TIMESTAMP(SYSDATE(6)) < @regent_until AND " WORDS_IS_READ_ONLY " AND NOT @@sql_log_bin")

#define SAVED_TABLE                                                                                                   \
    "CREATE TABLE IF NOT EXISTS regent.replaced (id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,"             \
    " verification BIGINT UNSIGNED NOT NULL, at DATETIME(6) NOT NULL, table_name VARCHAR(129) NOT NULL,"              \
    " undo_sql LONGTEXT NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4"

struct repair {
    struct run *run;
    struct server *replica;
    struct session control;
    const struct table *t;
    struct scope scope;
    struct permit permit;
    json_t *checksums;       /* The master's. */
    char why[FSM_TEXT_SIZE]; /* Of the last failure, */
    bool is_final;           /* which another try would meet again, */
    bool needs_rebuild;      /* and whose text, a server's, does not say what to do. */
    char insert[SAVED_SIZE], undo[SAVED_SIZE];
};

static bool refuse(struct repair *x, const char *why)
{
    (void)TEXT_COPY(x->why, why);
    x->is_final = true;
    x->needs_rebuild = false;
    return false;
}

static bool fail(struct repair *x, const struct session *s)
{
    (void)TEXT_COPY(x->why, s->code == GUARD_REFUSES ? "a plan or another leader has taken the server, or it is open"
                                                     : s->error);
    x->is_final = s->is_too_much || s->code == DUPLICATE;
    x->needs_rebuild = x->is_final;
    return false;
}

static bool ask(struct repair *x, const struct text *sql)
{
    return session_ask(&x->control, sql) || fail(x, &x->control);
}

static void add_guard(const struct repair *x, const char *lock, struct text *sql)
{
    text_add(sql, "SELECT COUNT(*) INTO @regent_is_ours FROM regent.fence WHERE id = 1 AND identity = ");
    text_add_sql(sql, x->replica->identity);
    text_addf(sql, " AND token <= %llu AND term <= %llu%s;\n", (unsigned long long)x->permit.token,
              (unsigned long long)x->permit.term, lock);
    text_add(sql, REQUIRE("@regent_is_ours AND " WORDS_IS_READ_ONLY " AND NOT @@sql_log_bin"));
}

/* read_only stays on. Should the worker end before it has restored super_read_only, the plan TUNE does. */
static bool prepare(struct repair *x)
{
    struct text sql = session_sql();
    add_guard(x, "", &sql);
    if (x->run->flavour == FLAVOUR_MYSQL) text_add(&sql, "CALL regent.lift_1();\n");
    text_add(&sql, SAVED_TABLE);
    return ask(x, &sql);
}

/* --- one point on both servers --- */

static bool read_master(struct repair *x)
{
    struct session *s = &x->run->servers[0].session;
    struct text insert = TEXT_ON(x->insert);
    if (!point_lock(x->run, x->run->servers, x->t, &x->scope, QUERY_LOCK_VALUES)) return fail(x, s);
    if (!table_add_insert(x->t, s, &insert)) return refuse(x, "a row of the master is too large to be fetched");
    struct text sql = session_sql();
    table_add_listing(x->t, &x->scope, &sql);
    if (!session_ask(s, &sql)) return fail(x, s);
    if (s->is_fresh) return session_fail(s, "the session that held the locks has ended") || fail(x, s);
    json_decref(x->checksums);
    x->checksums = rows_take(s);
    return true;
}

/* An idle session is ended, so that a frozen worker does not hold up the applier. */
static bool hold_replica(struct repair *x)
{
    if (!point_join(x->run, x->run->servers, x->replica)) return fail(x, &x->run->failed->session);
    struct text sql = session_sql(), undo = TEXT_ON(x->undo);
    text_add(&sql, "SET SESSION wait_timeout = 2; BEGIN;\n");
    add_guard(x, " LOCK IN SHARE MODE", &sql);
    text_add(&sql, "SET @regent_until = UNIX_TIMESTAMP(SYSDATE(6)) + 5;\n");
    table_add_values(x->t, &x->scope, &sql);
    text_add(&sql, " FOR UPDATE NOWAIT");
    session_send(&x->control, &sql, LOCKED_DEADLINE_MS);
    if (!session_await(&x->control)) return fail(x, &x->control);
    text_add(&undo, "DELETE FROM ");
    table_add_name(x->t, &undo);
    table_add_where(x->t, &x->scope, &undo);
    text_add(&undo, ";\n");
    return (table_add_insert(x->t, &x->control, &undo) && !undo.cut) || refuse(x, "a row is too large to be saved");
}

/* --- the change --- */

static bool check_table(struct repair *x)
{
    struct table *now = table_read(&x->control, x->t->schema, x->t->name);
    if (now == NULL) return fail(x, &x->control);
    bool is_same = json_equal(now->definition, x->t->definition);
    table_free(now);
    if (!is_same) return refuse(x, "the table was altered meanwhile: verify it again");
    struct text sql = session_sql();
    text_add(&sql, "SELECT 1 FROM information_schema.TRIGGERS WHERE EVENT_MANIPULATION <> 'UPDATE' AND"
                   " EVENT_OBJECT_SCHEMA = ");
    text_add_sql(&sql, x->t->schema);
    text_add(&sql, " AND EVENT_OBJECT_TABLE = ");
    text_add_sql(&sql, x->t->name);
    if (!ask(x, &sql)) return false;
    return x->control.rows_n == 0 || refuse(x, "its triggers would run, and change other rows: rebuild the server");
}

/* The time zone in which the master's row was written is not known. */
static bool check_zone(struct repair *x)
{
    char condition[2 * TABLE_NAME_SIZE + 64];
    struct text text = TEXT_ON(condition), sql = session_sql();
    text_add(&text, "TABLE_SCHEMA = ");
    text_add_sql(&text, x->t->schema);
    text_add(&text, " AND TABLE_NAME = ");
    text_add_sql(&text, x->t->name);
    zoned_add_select(condition, x->run->flavour == FLAVOUR_MYSQL, &sql);
    if (!ask(x, &sql)) return false;
    return x->control.rows_n == 0 || refuse(x, "a generated column depends on the time zone: rebuild the server");
}

static bool replace(struct repair *x)
{
    struct text sql = session_sql();
    text_addf(&sql, STILL_HELD "INSERT INTO regent.replaced (verification, at, table_name, undo_sql) VALUES (%llu,"
                    " UTC_TIMESTAMP(6), ", (unsigned long long)x->run->id);
    text_add_sql(&sql, x->t->label);
    text_add(&sql, ", ");
    text_add_sql(&sql, x->undo);
    text_add(&sql, ");\nDELETE FROM ");
    table_add_name(x->t, &sql);
    table_add_where(x->t, &x->scope, &sql);
    text_addf(&sql, ";\n%s", x->insert);
    table_add_listing(x->t, &x->scope, &sql);
    if (!ask(x, &sql)) return false;
    json_t *written = rows_take(&x->control);
    bool is_same = json_equal(written, x->checksums);
    json_decref(written);
    return is_same || refuse(x, "a value of the master cannot be written exactly: rebuild the server");
}

/* The master stays locked until the rows are written: a replicated statement would pass a missing row silently. */
static bool replace_at_one_point(struct repair *x)
{
    bool is_written = read_master(x) && hold_replica(x) && replace(x);
    bool was_locked = point_unlock(x->run, x->run->servers);
    return is_written && (was_locked || fail(x, &x->run->servers[0].session));
}

/* Only now can no statement alter the table, since its rows are held. */
static bool commit(struct repair *x)
{
    return check_table(x) && (session_askf(&x->control, STILL_HELD "COMMIT") || fail(x, &x->control));
}

static bool try_scope(struct repair *x)
{
    if (!point_read(x->run)) return fail(x, &x->run->servers[0].session);
    if (!point_await(x->run, x->replica)) return refuse(x, "it has stopped following the master");
    if (!leader_ask(x->replica, true, &x->permit)) return refuse(x, x->permit.problem);
    bool is_done = prepare(x) && check_table(x) && check_zone(x) && replace_at_one_point(x) && commit(x);
    if (!session_askf(&x->control, "ROLLBACK; SET @regent_until = NULL, SESSION wait_timeout = 600%s",
                      x->run->flavour == FLAVOUR_MYSQL ? "; CALL regent.restore_1()" : "")) session_drop(&x->control);
    return is_done;
}

static bool try_rows(struct repair *x, struct difference *const *rows, unsigned rows_n, unsigned tries_n)
{
    const char *keys[RUN_BATCH_ROWS];
    for (unsigned i = 0; i < rows_n; i++) keys[i] = rows[i]->text;
    x->scope = (struct scope){.keys = keys, .keys_n = rows_n};
    bool is_done = try_scope(x);
    for (unsigned i = 1; !is_done && !x->is_final && i < tries_n; i++) {
        run_pause_ms(200 * i);
        is_done = try_scope(x);
    }
    x->scope = (struct scope){0};
    for (unsigned i = 0; i < rows_n; i++) rows[i]->is_repaired = is_done;
    return is_done;
}

/* Row by row when one of them is in a client's hands, or together they are too large. */
static bool repair_batch(struct repair *x, struct difference *const *rows, unsigned rows_n)
{
    leader_progress("repairs %s on %s", x->t->label, x->replica->name);
    if (rows_n > 1 && try_rows(x, rows, rows_n, 2)) return true;
    for (unsigned i = 0; i < rows_n; i++)
        if (!try_rows(x, &rows[i], 1, TRIES_MAX)) return false;
    return true;
}

static const char *find_problem(const struct difference *first, const struct difference *last)
{
    if (first->kind > DIFFERENCE_CONTENT) return "Regent changes no definition: correct it, or rebuild the server";
    if (first->table->is_sequence) return "it is a sequence: raise it on the master by SETVAL(), which replicates";
    if (last->has_more) return "too many rows differ: rebuild the server";
    if (!table_has_row_locks(first->table)) return "its engine cannot roll a repair back: rebuild the server";
    return first->table->is_versioned ? "a repair would falsify its history: rebuild the server" : NULL;
}

/* Extra rows go first: they may hold a unique value that another row needs. */
static bool repair_table(struct repair *x, struct difference *first, const struct difference *last)
{
    struct difference *rows[RUN_BATCH_ROWS];
    unsigned rows_n = 0;
    const char *problem = find_problem(first, last);
    if (problem != NULL) return refuse(x, problem);
    for (enum difference_kind kind = DIFFERENCE_EXTRA; kind <= DIFFERENCE_CONTENT; kind++) {
        for (struct difference *d = first; d <= last; d++) {
            if (d->kind == kind) rows[rows_n++] = d;
            if (rows_n < RUN_BATCH_ROWS) continue;
            if (!repair_batch(x, rows, rows_n)) return false;
            rows_n = 0;
        }
    }
    return repair_batch(x, rows, rows_n);
}

/* Names all grants that are missing: each further try would compare the data again. Without TRIGGER the control account
 * would not see that a table has triggers. An agent gives out no rows, so the probe account has to read the master. */
static bool is_permitted(struct repair *x)
{
    struct session *master = &x->run->servers[0].session;
    char why[FSM_TEXT_SIZE], account[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(why);
    if (!leader_ask(x->replica, true, &x->permit)) return refuse(x, x->permit.problem);
    if (!session_askf(&x->control, "SELECT " SURVEY_ACCOUNT ", " SURVEY_HAS("SELECT") " AND " SURVEY_HAS("INSERT")
                      " AND " SURVEY_HAS("DELETE") " AND " SURVEY_HAS("TRIGGER"))) return fail(x, &x->control);
    text_addf(&text, "run on %s: ", x->run->grant_on);
    (void)TEXT_COPY(account, session_cell(&x->control, 0, 0));
    bool may_write = text_equal(session_cell(&x->control, 0, 1), "1") && !query_is_restricted(&x->control, "TRIGGER");
    if (!x->control.is_ok) return fail(x, &x->control);
    if (!may_write) text_addf(&text, "GRANT SELECT, INSERT, DELETE, TRIGGER ON *.* TO %s", account);
    if (master->relay != NULL) {
        if (!session_askf(master, "SELECT " SURVEY_ACCOUNT)) return fail(x, master);
        text_addf(&text, "%sGRANT SELECT ON *.* TO %s", may_write ? "" : "; ", session_cell(master, 0, 0));
    }
    return (may_write && master->relay == NULL) || refuse(x, why);
}

static void repair_server(struct repair *x)
{
    struct server *r = x->replica;
    if (!is_permitted(x)) {
        result_note(x->run, "%s was not repaired: %s", r->name, x->why);
        return;
    }
    for (unsigned first = 0, last = 0; first < r->differences_n; first = ++last) {
        x->t = r->differences[first].table;
        while (last + 1 < r->differences_n && r->differences[last + 1].table == x->t) last++;
        if (repair_table(x, &r->differences[first], &r->differences[last])) continue;
        bool is_begun = false;
        for (unsigned i = first; i <= last; i++) is_begun |= r->differences[i].is_repaired;
        result_note(x->run, "%s on %s was %s: %s%s", x->t->label, r->name,
                    is_begun ? "repaired only in part" : "not repaired", x->why,
                    x->needs_rebuild ? ": rebuild the server" : "");
    }
}

void repair_all(struct run *run)
{
    static char settings[2048];
    static struct repair x;
    struct text text = TEXT_ON(settings);
    /* Without the checks of foreign keys nothing cascades. */
    text_addf(&text, "%s, sql_log_bin = 0, foreign_key_checks = 0, unique_checks = 1",
              run->servers[0].endpoint.init_sql);
    x.run = run;
    FOR_REPLICAS(r, run) {
        if (r->differences_n == 0) continue;
        struct db_endpoint endpoint = run->control;
        (void)TEXT_COPY(endpoint.host, r->endpoint.host);
        endpoint.port = r->endpoint.port;
        endpoint.init_sql = settings;
        x.replica = r;
        r->is_repair_tried = true;
        session_open(&x.control, &endpoint, run->flavour);
        repair_server(&x);
        session_drop(&x.control);
    }
}
