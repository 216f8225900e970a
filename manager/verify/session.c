/* Blocking requests, on the connections of mysql/conn/db.h and a loop of the worker's own: session.h. */
#include "manager/verify/session.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "manager/verify/relay.h"
#include "mysql/flavour.h"

enum { SQL_SIZE = 4 << 20 }; /* Below the smallest default of max_allowed_packet. */
enum { SORT_ABORTED = 1028, MARIADB_TOOK_TOO_LONG = 1969, MYSQL_TOOK_TOO_LONG = 3024 };

/* A statement holds a metadata lock, behind which a client's DDL would queue all others: so none runs for long. */
const char *session_settings(enum fsm_flavour flavour)
{
    static char settings[1536];
    struct text text = TEXT_ON(settings);
    text_addf(&text, "%s;\nSET SESSION sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', sql_auto_is_null = 0,"
                     " lock_wait_timeout = 1, innodb_lock_wait_timeout = 1, %s",
              flavour_find(flavour)->session_settings,
              flavour == FLAVOUR_MARIADB ? "max_statement_time = 2" : "max_execution_time = 2000");
    MUST(!text.cut);
    return settings;
}

void session_open(struct session *s, const struct db_endpoint *endpoint, enum fsm_flavour flavour)
{
    struct err e = {0};
    *s = (struct session){.conn = db_open(uv_default_loop(), endpoint, NULL, NULL, &e), .flavour = flavour};
    MUST(s->conn != NULL); /* The leader reports a worker that has ended. */
}

void session_drop(struct session *s)
{
    db_drop(s->conn);
    if (s->relay != NULL) relay_close(s->relay);
}

struct text session_sql(void)
{
    static char buffer[SQL_SIZE];
    return TEXT_ON(buffer);
}

bool session_fail(struct session *s, const char *why)
{
    s->is_ok = s->is_too_much = false;
    s->code = 0;
    (void)TEXT_COPY(s->error, why);
    return false;
}

static void keep_rows(struct session *s, const struct db_set *set)
{
    size_t cells_n = (size_t)set->rows_n * set->columns_n;
    s->rows_n = set->rows_n;
    s->columns_n = set->columns_n;
    s->cells = arena_alloc(&s->arena, (cells_n + 1) * sizeof *s->cells);
    for (size_t i = 0; i < cells_n; i++) {
        const char *cell = set->cells[i] != NULL ? set->cells[i] : "";
        size_t size = strlen(cell) + 1;
        s->cells[i] = memcpy(arena_alloc(&s->arena, size), cell, size);
    }
}

static void answered(void *arg, const struct db_result *result)
{
    struct session *s = arg;
    unsigned last = result->sets_n;
    s->is_busy = false;
    s->is_fresh = result->connected;
    s->is_ok = result->status == DB_OK && !result->cut;
    s->code = result->code;
    s->is_too_much = result->cut || s->code == MARIADB_TOOK_TOO_LONG || s->code == MYSQL_TOOK_TOO_LONG ||
                     s->code == SORT_ABORTED;
    (void)TEXT_COPY(s->error, result->cut ? "the rows are too large to be fetched" : result->error);
    while (last > 0 && result->sets[last - 1].columns_n == 0) last--;
    if (s->is_ok && last > 0) keep_rows(s, &result->sets[last - 1]);
}

bool session_begin(struct session *s, const struct text *request)
{
    arena_free(&s->arena);
    s->rows_n = 0;
    if (request->cut) {
        (void)session_fail(s, "the rows are too large for a statement");
        s->is_too_much = true;
        return false;
    }
    (void)uv_run(uv_default_loop(), UV_RUN_NOWAIT); /* Notices a session that its server has closed meanwhile. */
    return true;
}

void session_send(struct session *s, const struct text *sql, uint32_t deadline_ms)
{
    if (!session_begin(s, sql)) return;
    s->is_busy = true;
    MUST(db_query(s->conn, sql->base, deadline_ms, answered, s) == 0);
}

bool session_await(struct session *s)
{
    while (s->is_busy) (void)uv_run(uv_default_loop(), UV_RUN_ONCE);
    return s->is_ok;
}

bool session_ask(struct session *s, const struct text *sql)
{
    session_send(s, sql, SESSION_DEADLINE_MS);
    return session_await(s);
}

bool session_askf(struct session *s, const char *format, ...)
{
    struct text sql = session_sql();
    va_list args;
    va_start(args, format);
    int len = vsnprintf(sql.base, sql.size, format, args);
    va_end(args);
    sql.cut = len < 0 || (size_t)len >= sql.size;
    return session_ask(s, &sql);
}

const char *session_cell(const struct session *s, uint32_t row, uint16_t column)
{
    return row < s->rows_n && column < s->columns_n ? s->cells[(size_t)row * s->columns_n + column] : "";
}
