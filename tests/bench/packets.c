/* What a probe costs with mysql/conn/db_packets.c, and with the client library's non-blocking API in its place:
 *
 *     packets own|library
 *
 * One loop probes a real server through a thousand sessions, a few at a time. It prints its own processor time for each
 * probe, and its memory for each session. The library has the lighter task: no deadline is kept for it. */
#include <sys/resource.h>
#include <uv.h>

#include "mysql/conn/db.h"
#include "mysql/conn/db_reply.h"
#include "mysql/probe.h"
#include "tests/unit/mariadb_fixture.h"

enum { SESSIONS_N = 1000, AT_ONCE_N = 10, ROUNDS_N = 3, DEADLINE_MS = 60000 };

static struct prober {
    struct db_conn *conn;
    MYSQL *mysql;
    uv_poll_t poll;
    enum { QUERY, STORE, NEXT } call;
    struct db_reply *reply;
} probers[SESSIONS_N];
static char sql[PROBE_SQL_SIZE];
static unsigned waiting_n;

static void on_answer(void *arg, const struct db_result *result)
{
    (void)arg;
    if (result->status != DB_OK || result->sets_n == 0) mariadb_give_up("a probe has failed: %s", result->error);
    waiting_n--;
}

static void keep_rows(struct db_reply *reply, MYSQL_RES *rows)
{
    unsigned columns_n = mysql_num_fields(rows);
    const MYSQL_FIELD *fields = mysql_fetch_fields(rows);
    db_reply_begin_set(reply, columns_n);
    for (unsigned c = 0; c < columns_n; c++) db_reply_name(reply, c, fields[c].name, fields[c].name_length);
    for (MYSQL_ROW row; (row = mysql_fetch_row(rows)) != NULL && db_reply_begin_row(reply);) {
        const unsigned long *lengths = mysql_fetch_lengths(rows);
        for (unsigned c = 0; c < columns_n; c++) db_reply_cell(reply, c, row[c], lengths[c]);
    }
    db_reply_end_set(reply);
    mysql_free_result(rows);
}

/* Begins the current call, or continues it after 'events'. True: it has to wait. */
static bool call(struct prober *p, int events)
{
    MYSQL *m = p->mysql;
    MYSQL_RES *rows = NULL;
    int rv;
    if (p->call == NEXT) return events ? mysql_next_result_cont(&rv, m, events) : mysql_next_result_start(&rv, m);
    if (p->call == QUERY) return events ? mysql_query_cont(&rv, m, events) : mysql_query_start(&rv, m, sql);
    if (events ? mysql_store_result_cont(&rows, m, events) : mysql_store_result_start(&rows, m)) return true;
    if (rows != NULL) keep_rows(p->reply, rows);
    return false;
}

static void advance(struct prober *p, int events)
{
    for (; !call(p, events); events = 0) {
        if (mysql_errno(p->mysql) != 0) mariadb_give_up("a probe has failed: %s", mysql_error(p->mysql));
        if (p->call == STORE && !mysql_more_results(p->mysql)) {
            on_answer(p, &p->reply->result);
            db_reply_free(p->reply);
            return;
        }
        p->call = p->call == STORE ? NEXT : STORE;
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    advance(poll->data, MYSQL_WAIT_READ);
}

static void open_session(struct prober *p, uint16_t port, bool is_own)
{
    const struct db_endpoint to = {.host = "127.0.0.1", .port = port, .user = FIXTURE_USER, .is_light = true,
                                   .password = FIXTURE_PASSWORD, .connect_timeout_ms = DEADLINE_MS};
    if (is_own) {
        MUST((p->conn = db_open(uv_default_loop(), &to, NULL, NULL, NULL)) != NULL);
        return;
    }
    p->mysql = mysql_init(NULL);
    p->poll.data = p;
    MUST(mysql_options(p->mysql, MYSQL_OPT_NONBLOCK, NULL) == 0);
    MUST(mysql_real_connect(p->mysql, to.host, to.user, to.password, NULL, port, NULL, CLIENT_MULTI_STATEMENTS));
    MUST(uv_poll_init(uv_default_loop(), &p->poll, mysql_get_socket(p->mysql)) == 0);
    MUST(uv_poll_start(&p->poll, UV_READABLE, on_readable) == 0);
}

static void probe_all(void)
{
    for (unsigned i = 0; i < SESSIONS_N; i++) {
        struct prober *p = &probers[i];
        waiting_n++;
        if (p->conn != NULL) {
            MUST(db_query(p->conn, sql, DEADLINE_MS, on_answer, p) == 0);
        } else {
            p->reply = db_reply_new();
            p->call = QUERY;
            advance(p, 0);
        }
        while ((i + 1) % AT_ONCE_N == 0 && waiting_n > 0) uv_run(uv_default_loop(), UV_RUN_ONCE);
    }
}

int main(int argc, char **argv)
{
    static struct mariadb_fixture fixture;
    bool is_own = argc < 2 || text_equal(argv[1], "own");
    struct text text = TEXT_ON(sql);
    size_t before_bytes, after_bytes;
    MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){4 * SESSIONS_N, 4 * SESSIONS_N}) == 0);
    db_library_init();
    probe_write(FLAVOUR_MARIADB, &text);
    mariadb_fixture_begin(&fixture);
    struct mariadb_server *server = mariadb_start(&fixture, (const char *[]){"--max-connections=1100", NULL});
    MUST(uv_resident_set_memory(&before_bytes) == 0);
    for (unsigned i = 0; i < SESSIONS_N; i++) open_session(&probers[i], server->port, is_own);
    probe_all(); /* With the logins. */
    clock_t began = clock();
    for (unsigned i = 0; i < ROUNDS_N; i++) probe_all();
    double probe_us = (double)(clock() - began) * 1e6 / CLOCKS_PER_SEC / (ROUNDS_N * SESSIONS_N);
    MUST(uv_resident_set_memory(&after_bytes) == 0);
    printf("packets reader=%s probe_us=%.0f session_kb=%zu\n", is_own ? "own" : "library", probe_us,
           (after_bytes - before_bytes) / 1024 / SESSIONS_N);
    mariadb_fixture_end(&fixture);
    return 0;
}
