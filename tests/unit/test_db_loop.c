/* mysql/conn/db.c on a real mariadbd: requests that the loop runs without a thread, and the pool for the others. */
#include "tests/unit/db_fixture.h"

#include <sys/resource.h>

static void print_result(void *arg, const struct db_result *r)
{
    FILE *out = arg;
    fprintf(out, "%d %u lost=%d cut=%d %s\n", (int)r->status, r->code, r->session_lost, r->cut, r->error);
    for (const struct db_set *set = r->sets; set < r->sets + r->sets_n; set++) {
        fprintf(out, "set affected=%llu", (unsigned long long)set->affected);
        for (size_t c = 0; c < set->columns_n; c++) fprintf(out, " %s", set->names[c]);
        for (size_t c = 0; c < (size_t)set->rows_n * set->columns_n; c++)
            fprintf(out, " [%s]", set->cells[c] != NULL ? set->cells[c] : "(null)");
    }
    fclose(out);
}

/* The caller frees it. */
static char *printed(struct db_conn *conn, const char *sql)
{
    char *text = NULL;
    size_t size;
    assert_int_equal(db_query(conn, sql, 15000, print_result, open_memstream(&text, &size)), 0);
    WAIT_FOR(conn->done == NULL);
    return text;
}

/* The library reads the first answer of a session, the loop all later ones. */
static void loop_reads_as_the_library(void **state)
{
    (void)state;
    static const char *const REQUESTS[] = {
        "",
        "SELECT '' AS '', NULL, 'a' AS b FROM mysql.seq_1_to_40; SELECT 1 FROM DUAL WHERE 0; DO 1",
        "SELECT REPEAT('a', 250) a, REPEAT('b', 251) b, REPEAT('c', 65535) c, REPEAT('d', 65536) d",
        "SELECT UNHEX('FE') a; SELECT UNHEX('FF') a; SELECT UNHEX('FB') a",
        "SELECT 1; SELECT (SELECT seq FROM mysql.seq_1_to_2 WHERE seq < t.seq) x FROM mysql.seq_1_to_9 t; SELECT 2",
        "SELECT 1; SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31999, MESSAGE_TEXT = '#1 is no state'",
        "SHOW ALL SLAVES STATUS; SHOW GLOBAL VARIABLES LIKE 'innodb%size'; SET NAMES utf8mb4, autocommit = 1",
        "CREATE OR REPLACE TEMPORARY TABLE mysql.t SELECT * FROM mysql.seq_1_to_70000; ALTER TABLE mysql.t FORCE",
        "CREATE OR REPLACE TEMPORARY TABLE mysql.t (a INT); LOAD DATA LOCAL INFILE 'none' INTO TABLE mysql.t",
        "SELECT REPEAT('x', 2000000) x; SELECT 2",
        "SELECT 1; KILL CONNECTION_ID(); SELECT 2",
    };
    struct db_conn *conn = open_port(server->port);
    for (size_t i = 0; i < sizeof(REQUESTS) / sizeof(*REQUESTS); i++) {
        db_drop(conn);
        char *by_library = printed(conn, REQUESTS[i]);
        free(printed(conn, "DO 1"));
        assert_true(conn->session.is_direct);
        char *by_loop = printed(conn, REQUESTS[i]);
        assert_string_equal(by_loop, by_library);
        free(by_library);
        free(by_loop);
    }
}

/* The first fills the socket, the second goes through the library, the third has an answer of several packets. */
static void long_requests(void **state)
{
    (void)state;
    static char sql[3 << 20];
    struct answer a;
    struct db_conn *conn = open_port(server->port);
    ask(conn, "SELECT 1", 5000, &a);
    assert_int_equal(setsockopt(conn->fd, SOL_SOCKET, SO_SNDBUF, &(int){65536}, sizeof(int)), 0);
    for (int length = 1000000; length <= 2000000; length += 1000000) {
        snprintf(sql, sizeof(sql), "SELECT LENGTH('%*s') AS n", length, "");
        ask(conn, sql, 15000, &a);
        assert_int_equal(atoi(a.first[0]), length);
        assert_false(a.connected);
    }
    ask(conn, "SELECT REPEAT('x', 9000000), REPEAT('y', 9000000)", 15000, &a);
    assert_int_equal(a.status, DB_LOST);
    ask(conn, "SELECT 1", 5000, &a);
    assert_true(a.connected);
}

static void light_session(void **state)
{
    (void)state;
    static char sql[2 << 20];
    struct answer a;
    struct db_endpoint e = endpoint_of(server->port);
    e.is_light = true;
    struct db_conn *conn = open_endpoint(&e);
    ask(conn, "SET @v = 7", 5000, &a);
    assert_null(conn->session.mysql);
    ask(conn, "SELECT @v", 5000, &a);
    assert_string_equal(a.first[0], "7");
    assert_false(a.connected);
    snprintf(sql, sizeof(sql), "SELECT '%*s' IS NULL", 1 << 20, "");
    ask(conn, sql, 15000, &a);
    assert_int_equal(a.status, DB_OK);
    assert_true(a.connected);
    assert_int_equal(hangups_n, 0);
    mariadb_kill(server);
    WAIT_FOR(hangups_n == 1);
}

/* The server has answered in time; that the loop looks late is not its fault. */
static void answer_during_a_long_turn(void **state)
{
    (void)state;
    struct answer a;
    struct db_conn *conn = open_port(server->port);
    ask(conn, "SELECT 1", 5000, &a);
    start(conn, "SELECT REPEAT('x', 50000)", 50, &a);
    mariadb_sleep_ms(50 + LATE_MS);
    WAIT_FOR(a.done_n == 1);
    assert_int_equal(a.status, DB_OK);
}

static unsigned threads_n(void)
{
    struct stat st;
    assert_int_equal(stat("/proc/self/task", &st), 0);
    return (unsigned)st.st_nlink - 2;
}

/* Logins that hang hold up no other, and sessions that are established keep no thread. */
static void threads_come_and_go(void **state)
{
    (void)state;
    enum { N = 15 };
    struct answer hung[N], a;
    uint16_t port;
    int fd = listen_silently(&port, N);
    unsigned before_n = threads_n();
    for (unsigned i = 0; i < N; i++) start(open_port(port), "SELECT 1", 15000, &hung[i]);
    struct db_conn *conn = open_port(server->port);
    ask(conn, "SELECT 1", 5000, &a);
    assert_int_equal(a.status, DB_OK);
    assert_int_equal(threads_n(), before_n + N + 1);
    close(fd);
    for (unsigned i = 0; i < N; i++) WAIT_FOR(hung[i].done_n == 1);
    WAIT_FOR(threads_n() < before_n + N / 2);
    each_teardown(NULL);
    WAIT_FOR(threads_n() == before_n);
}

/* First there is no descriptor for the socket, then none for its duplicate. Neither is the server's fault. */
static void no_files(void **state)
{
    (void)state;
    struct answer a;
    struct rlimit usual;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
    ask(open_port(server->port), "SELECT 1", 15000, &a); /* The first login may read files. */
    struct db_conn *conn = open_port(server->port);
    for (rlim_t spare_n = 0; spare_n < 2; spare_n++) {
        struct db_endpoint unread;
        struct err e = {0};
        int first_free = dup(2);
        close(first_free);
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)first_free + spare_n, usual.rlim_max}), 0);
        int rc = db_endpoint_read(&unread, "/dev/null", "regent", &e);
        ask(conn, "SELECT 1", 15000, &a);
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
        assert_int_equal(a.status, DB_CANCELED);
        assert_int_equal(a.code, DB_NO_FILES);
        if (spare_n > 0) continue;
        assert_int_equal(rc, -EMFILE);
        assert_string_equal(e.text, "/dev/null: Too many open files");
    }
    ask(conn, "SELECT 1", 15000, &a);
    assert_int_equal(a.status, DB_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(loop_reads_as_the_library),
        TEST(long_requests),
        TEST(light_session),
        TEST(answer_during_a_long_turn),
        TEST(threads_come_and_go),
        TEST(no_files),
    };
    return cmocka_run_group_tests(tests, group_setup, group_teardown);
}
