/* For tests of mysql/conn/db.h: a real mariadbd, a loop, and requests that are waited for. */
#ifndef REGENT_TESTS_DB_FIXTURE_H
#define REGENT_TESTS_DB_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <uv.h>

#include "mysql/conn/db.h"
#include "tests/unit/db_idle.h"
#include "tests/unit/mariadb_fixture.h"

enum {
    WAIT_MS = 20000, /* Longest wait for anything; a test that needs it has failed. */
    LATE_MS = 250,   /* Scheduling on a loaded machine. */
};

static struct mariadb_fixture fixture;
static struct mariadb_server *server;
static uv_loop_t loop;
static uv_timer_t ticker; /* So that uv_run(ONCE) always returns. */

/* What one request answered. */
struct answer {
    unsigned done_n;
    enum db_status status;
    unsigned code;
    bool session_lost, connected, is_mute, cut;
    unsigned sets_n;
    uint32_t rows_n[DB_SETS_MAX];
    char first[DB_SETS_MAX][64]; /* First cell of each set. */
    uint64_t affected;           /* Of the last set. */
    char error[DB_ERROR_SIZE];
    int64_t start_ms, took_ms;
};

static unsigned hangups_n;
static unsigned closed_n;

enum { CONNS_MAX = 16 };
static struct db_conn *conns_open[CONNS_MAX]; /* So that a failed test does not leave any to the next one. */

static inline void count_hangup(void *arg)
{
    (void)arg;
    hangups_n++;
}

static inline void count_closed(void *arg)
{
    (void)arg;
    closed_n++;
}

static inline void keep_answer(void *arg, const struct db_result *r)
{
    struct answer *a = arg;
    a->done_n++;
    a->status = r->status;
    a->code = r->code;
    a->session_lost = r->session_lost;
    a->connected = r->connected;
    a->is_mute = r->is_mute;
    a->cut = r->cut;
    a->sets_n = r->sets_n;
    a->took_ms = mariadb_now_ms() - a->start_ms;
    snprintf(a->error, sizeof(a->error), "%s", r->error);
    for (unsigned s = 0; s < r->sets_n; s++) {
        const struct db_set *set = &r->sets[s];
        bool has_cell = set->rows_n > 0 && set->columns_n > 0 && set->cells[0] != NULL;
        a->rows_n[s] = set->rows_n;
        a->affected = set->affected;
        snprintf(a->first[s], sizeof(a->first[s]), "%s", has_cell ? set->cells[0] : "");
    }
}

static inline void tick(uv_timer_t *timer)
{
    (void)timer;
}

#define WAIT_FOR(condition)                                                                                           \
    do {                                                                                                              \
        int64_t end_ms_ = mariadb_now_ms() + WAIT_MS;                                                                 \
        while (!(condition)) {                                                                                        \
            if (mariadb_now_ms() > end_ms_) fail_msg("waited in vain for %s", #condition);                            \
            uv_run(&loop, UV_RUN_ONCE);                                                                               \
        }                                                                                                             \
    } while (0)

static inline struct db_endpoint endpoint_of(uint16_t port)
{
    struct db_endpoint e = {.host = "127.0.0.1",
                            .port = port,
                            .user = FIXTURE_USER,
                            .password = FIXTURE_PASSWORD,
                            .connect_timeout_ms = 1000,
                            .program = "regent-test"};
    return e;
}

static inline struct db_conn *open_endpoint(const struct db_endpoint *endpoint)
{
    struct err e = {0};
    struct db_conn *conn = db_open(&loop, endpoint, count_hangup, NULL, &e);
    assert_non_null(conn);
    unsigned i = 0;
    while (conns_open[i] != NULL) assert_true(++i < CONNS_MAX);
    conns_open[i] = conn;
    return conn;
}

static inline struct db_conn *open_port(uint16_t port)
{
    struct db_endpoint e = endpoint_of(port);
    return open_endpoint(&e);
}

static inline void start(struct db_conn *conn, const char *sql, uint32_t deadline_ms, struct answer *a)
{
    *a = (struct answer){.start_ms = mariadb_now_ms()};
    assert_int_equal(db_query(conn, sql, deadline_ms, keep_answer, a), 0);
}

static inline void ask(struct db_conn *conn, const char *sql, uint32_t deadline_ms, struct answer *a)
{
    start(conn, sql, deadline_ms, a);
    WAIT_FOR(a->done_n > 0);
    assert_int_equal(a->done_n, 1);
}

static inline void forget(const struct db_conn *conn)
{
    for (unsigned i = 0; i < CONNS_MAX; i++) {
        if (conns_open[i] == conn) conns_open[i] = NULL;
    }
}

static inline void close_and_wait(struct db_conn *conn)
{
    closed_n = 0;
    forget(conn);
    db_close(conn, count_closed, NULL);
    WAIT_FOR(closed_n == 1);
}

static inline void assert_about(int64_t took_ms, int64_t expected_ms)
{
    if (took_ms < expected_ms - 5 || took_ms > expected_ms + LATE_MS) {
        fail_msg("took %lld ms, expected about %lld", (long long)took_ms, (long long)expected_ms);
    }
}

/* Server as it should be for the next test. */
static inline int each_setup(void **state)
{
    (void)state;
    if (server->pid == 0) mariadb_boot(server);
    hangups_n = 0;
    return 0;
}

static inline int each_teardown(void **state)
{
    (void)state;
    for (unsigned i = 0; i < CONNS_MAX; i++) {
        if (conns_open[i] != NULL) close_and_wait(conns_open[i]);
    }
    if (server->pid != 0) mariadb_signal(server, SIGCONT);
    return 0;
}

/* Sockets that listen and never answer, or are full. */
static inline int listen_silently(uint16_t *port, int backlog)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(a);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&a, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &size), 0);
    assert_int_equal(listen(fd, backlog), 0);
    *port = ntohs(a.sin_port);
    return fd;
}

static inline int group_setup(void **state)
{
    (void)state;
    db_library_init();
    mariadb_fixture_begin(&fixture);
    server = mariadb_start(&fixture, (const char *const[]){"--performance-schema=ON", NULL});
    assert_int_equal(uv_loop_init(&loop), 0);
    uv_timer_init(&loop, &ticker);
    uv_timer_start(&ticker, tick, 5, 5);
    return 0;
}

static inline int group_teardown(void **state)
{
    (void)state;
    mariadb_fixture_end(&fixture);
    uv_close((uv_handle_t *)&ticker, NULL);
    for (unsigned i = 0; i < 100 && uv_loop_close(&loop) != 0; i++) uv_run(&loop, UV_RUN_ONCE);
    db_library_end();
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, each_setup, each_teardown)

#endif
