/* Blocking requests, on the connections of mysql/conn/db.h and libuv's default loop: session.h. */
#include "mysql/conn/session.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

enum { SQL_SIZE = 4 << 20 }; /* Below the smallest default of max_allowed_packet. */
enum { SORT_ABORTED = 1028, MARIADB_TOOK_TOO_LONG = 1969, MYSQL_TOOK_TOO_LONG = 3024 };
enum { CLOSE_MS = 500 };

static uv_timer_t timer;
static unsigned open_n, closing_n;

static void prepare_process(void)
{
    static pid_t prepared;
    if (prepared == 0) {
        db_library_init();
        MUST(uv_default_loop() != NULL && uv_timer_init(uv_default_loop(), &timer) == 0);
    } else if (prepared != getpid()) {
        MUST(open_n + closing_n == 0 && uv_loop_fork(uv_default_loop()) == 0); /* A fork copies no thread. */
    }
    prepared = getpid();
}

/* Without uv_stop() a turn of the loop may still sleep after the callback that was waited for. */
static void on_timer(uv_timer_t *t)
{
    uv_stop(t->loop);
}

static void set_timer(uint32_t wait_ms)
{
    uv_update_time(uv_default_loop());
    MUST(uv_timer_start(&timer, on_timer, wait_ms, 0) == 0);
}

void session_open(struct session *s, const struct db_endpoint *endpoint, enum fsm_flavour flavour)
{
    prepare_process();
    *s = (struct session){.conn = db_open(uv_default_loop(), endpoint, NULL, NULL, NULL), .flavour = flavour};
    MUST(s->conn != NULL);
    open_n++;
}

static void on_closed(void *arg)
{
    (void)arg;
    closing_n--;
}

/* The last one waits until all have said goodbye. A thread that hangs, as in the lookup of a name, is left behind. */
void session_close(struct session *s)
{
    MUST(!s->is_busy);
    db_close(s->conn, on_closed, NULL);
    s->conn = NULL;
    closing_n++;
    if (--open_n > 0) return;
    set_timer(CLOSE_MS);
    while (closing_n > 0 && uv_is_active((uv_handle_t *)&timer)) (void)uv_run(uv_default_loop(), UV_RUN_ONCE);
}

void session_forget(struct session *s)
{
    arena_free(&s->arena);
    s->rows_n = 0;
    s->names = NULL;
}

void session_drop(struct session *s)
{
    db_drop(s->conn);
    if (s->relay != NULL) s->drop_relay(s->relay);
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

static const char **keep_texts(struct session *s, const char *const *texts, size_t n)
{
    const char **kept = arena_alloc(&s->arena, (n + 1) * sizeof *kept);
    for (size_t i = 0; i < n; i++) {
        const char *text = texts[i] != NULL ? texts[i] : "";
        size_t size = strlen(text) + 1;
        kept[i] = memcpy(arena_alloc(&s->arena, size), text, size);
    }
    return kept;
}

static void keep_rows(struct session *s, const struct db_set *set)
{
    s->rows_n = set->rows_n;
    s->columns_n = set->columns_n;
    s->names = keep_texts(s, set->names, set->columns_n);
    s->cells = keep_texts(s, set->cells, (size_t)set->rows_n * set->columns_n);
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
    uv_stop(uv_default_loop());
    if (s->on_answer != NULL) s->on_answer(s->arg, result);
}

bool session_begin(struct session *s, const struct text *request)
{
    session_forget(s);
    if (request->cut) {
        (void)session_fail(s, "the rows are too large for a statement");
        s->is_too_much = true;
        return false;
    }
    /* Notices a session that its server has closed meanwhile. Not from 'on_answer', which runs inside the loop. */
    if (s->on_answer == NULL) (void)uv_run(uv_default_loop(), UV_RUN_NOWAIT);
    return true;
}

void session_send(struct session *s, const struct text *sql, uint32_t deadline_ms)
{
    if (!session_begin(s, sql)) return;
    s->is_busy = true;
    MUST(db_query(s->conn, sql->base, deadline_ms, answered, s) == 0);
}

bool session_ends_within(struct session *s, uint32_t wait_ms)
{
    set_timer(wait_ms);
    while (s->is_busy && uv_is_active((uv_handle_t *)&timer)) (void)uv_run(uv_default_loop(), UV_RUN_ONCE);
    return !s->is_busy;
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
