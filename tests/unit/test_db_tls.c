/* mysql/conn/db.c under TLS: certificates are checked, plain text is never used, and deadline and hang-up watch
 * work as without it (the library's own TLS waits do not). Needs the program openssl for
 * certificates. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <mysql.h>
#include <stdlib.h>
#include <uv.h>

#include "mysql/conn/db_impl.h"
#include "tests/unit/db_idle.h"
#include "tests/unit/mariadb_fixture.h"

enum { WAIT_MS = 20000, LATE_MS = 250 };

static struct mariadb_fixture fixture;
static struct mariadb_server *server, *plain;
static uv_loop_t loop;
static uv_timer_t ticker;
static bool has_openssl;

struct answer {
    unsigned done_n;
    enum db_status status;
    unsigned code;
    bool connected;
    char first[128];
    char error[DB_ERROR_SIZE];
    int64_t start_ms, took_ms;
};

static unsigned hangups_n;
static bool is_closed;

static void count_hangup(void *arg)
{
    (void)arg;
    hangups_n++;
}

static void set_closed(void *arg)
{
    (void)arg;
    is_closed = true;
}

static void keep_answer(void *arg, const struct db_result *r)
{
    struct answer *a = arg;
    bool has_cell = r->sets_n > 0 && r->sets[0].rows_n > 0 && r->sets[0].cells[0] != NULL;
    a->done_n++;
    a->status = r->status;
    a->code = r->code;
    a->connected = r->connected;
    a->took_ms = mariadb_now_ms() - a->start_ms;
    snprintf(a->first, sizeof(a->first), "%s", has_cell ? r->sets[0].cells[0] : "");
    snprintf(a->error, sizeof(a->error), "%s", r->error);
}

static void tick(uv_timer_t *timer)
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

static void start(struct db_conn *conn, const char *sql, uint32_t deadline_ms, struct answer *a)
{
    *a = (struct answer){.start_ms = mariadb_now_ms()};
    assert_int_equal(db_query(conn, sql, deadline_ms, keep_answer, a), 0);
}

static void ask(struct db_conn *conn, const char *sql, uint32_t deadline_ms, struct answer *a)
{
    start(conn, sql, deadline_ms, a);
    WAIT_FOR(a->done_n > 0);
}

/* 'ca' NULL: no TLS asked for. */
static struct db_conn *open_to(const struct mariadb_server *s, const char *host, const char *ca, bool must_verify_host)
{
    struct db_endpoint e = {.port = s->port,
                            .user = FIXTURE_USER,
                            .password = FIXTURE_PASSWORD,
                            .tls_verify_host = must_verify_host,
                            .connect_timeout_ms = 1000};
    struct err err = {0};
    snprintf(e.host, sizeof(e.host), "%s", host);
    if (ca != NULL) snprintf(e.tls_ca, sizeof(e.tls_ca), "%s/%s", fixture.dir, ca);
    struct db_conn *conn = db_open(&loop, &e, count_hangup, NULL, &err);
    assert_non_null(conn);
    return conn;
}

static void close_and_wait(struct db_conn *conn)
{
    is_closed = false;
    db_close(conn, set_closed, NULL);
    WAIT_FOR(is_closed);
}

/* One session; the answer is its cipher. */
static void once(const struct mariadb_server *s, const char *host, const char *ca, bool must_verify, struct answer *a)
{
    struct db_conn *conn = open_to(s, host, ca, must_verify);
    ask(conn, "SELECT variable_value FROM information_schema.session_status WHERE variable_name = 'SSL_CIPHER'", 5000,
        a);
    close_and_wait(conn);
}

#define NEEDS_OPENSSL()                                                                                               \
    do {                                                                                                              \
        if (!has_openssl) {                                                                                           \
            print_message("skipped: the program openssl is missing\n");                                               \
            skip();                                                                                                   \
        }                                                                                                             \
    } while (0)

static void trust(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    struct answer a;
    once(server, "localhost", "ca.pem", true, &a);
    assert_int_equal(a.status, DB_OK);
    assert_true(a.first[0] != '\0');
    once(server, "127.0.0.1", "ca.pem", false, &a); /* The certificate names localhost only. */
    assert_int_equal(a.status, DB_OK);
    assert_true(a.first[0] != '\0');
    once(server, "127.1", "ca.pem", true, &a); /* The same host; 3.4 trusts the name 127.0.0.1. */
    assert_int_equal(a.status, DB_ERROR);
    assert_int_equal(a.code, 2026);
    once(server, "localhost", "stranger.pem", true, &a);
    assert_int_equal(a.status, DB_ERROR);
    assert_int_equal(a.code, 2026);
    once(server, "localhost", "stranger.pem", false, &a);
    assert_int_equal(a.status, DB_ERROR);
    print_message("unknown CA: %s\n", a.error);
    once(server, "localhost", NULL, false, &a);
    assert_int_equal(a.status, DB_OK);
    assert_string_equal(a.first, "");
}

static void no_fallback(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    struct answer a;
    once(plain, "localhost", "ca.pem", true, &a);
    assert_int_equal(a.status, DB_ERROR);
    assert_int_equal(a.code, 2026);
    once(plain, "localhost", NULL, false, &a);
    assert_int_equal(a.status, DB_OK);
}

/* As for a binary log. Returns the library's error. */
static unsigned log_in_beside(const struct mariadb_server *s)
{
    struct db_endpoint e = {.host = "localhost", .port = s->port, .connect_timeout_ms = 5000};
    snprintf(e.tls_ca, sizeof(e.tls_ca), "%s/ca.pem", fixture.dir);
    MYSQL *mysql = db_session_second(&(struct db_session){.endpoint = &e}, FIXTURE_USER, FIXTURE_PASSWORD, 5);
    unsigned code = mysql_errno(mysql);
    mysql_close(mysql);
    return code;
}

static long count_logins(void)
{
    char n[16];
    assert_int_equal(mariadb_query(plain, "SELECT COUNT(*) FROM mysql.general_log WHERE command_type = 'Connect' AND"
                                          " argument LIKE '" FIXTURE_USER "@%TCP%'", n, sizeof(n)), 0);
    return strtol(n, NULL, 10);
}

static void no_login_reaches_a_server_without_tls(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    struct answer a;
    struct err err = {0};
    assert_int_equal(mariadb_query(plain, "SET GLOBAL log_output = 'TABLE', general_log = 1", NULL, 0), 0);
    once(plain, "localhost", "ca.pem", false, &a);
    assert_int_equal(a.status, DB_ERROR);
    assert_non_null(strstr(a.error, "offers none"));
    assert_int_not_equal(log_in_beside(plain), 0);
    assert_int_equal(log_in_beside(server), 0);

    struct db_endpoint e = {.host = "localhost", .port = plain->port, .user = FIXTURE_USER,
                            .password = FIXTURE_PASSWORD, .tls_cert = "client.pem", .connect_timeout_ms = 1000};
    struct db_conn *conn = db_open(&loop, &e, count_hangup, NULL, &err);
    ask(conn, "SELECT 1", 5000, &a);
    close_and_wait(conn);
    assert_non_null(strstr(a.error, "offers none"));
    assert_int_equal(count_logins(), 1); /* Each count logs in itself. */
    once(plain, "localhost", NULL, false, &a);
    assert_int_equal(count_logins(), 3);
}

static long status_of(const char *name)
{
    char sql[128], n[16];
    snprintf(sql, sizeof(sql), "SELECT variable_value FROM information_schema.global_status WHERE variable_name = '%s'",
             name);
    assert_int_equal(mariadb_query(server, sql, n, sizeof(n)), 0);
    return strtol(n, NULL, 10);
}

/* Each handshake that breaks off counts against this host, which is blocked after max_connect_errors: so while the
 * server's certificate does not suit us few are begun, and yet it is told at once whether the server lives. */
static void few_broken_handshakes(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    struct answer a;
    long before_n = status_of("Aborted_connects_preauth");
    struct db_conn *conn = open_to(server, "localhost", "stranger.pem", true);
    for (unsigned i = 0; i < 20; i++) {
        ask(conn, "SELECT 1", 5000, &a);
        assert_int_equal(a.status, DB_ERROR);
        assert_int_equal(a.code, 2026);
        assert_non_null(strstr(a.error, "certificate"));
    }
    assert_in_range(status_of("Aborted_connects_preauth") - before_n, 1, 5);
    mariadb_kill(server);
    ask(conn, "SELECT 1", 5000, &a);
    assert_int_equal(a.status, DB_REFUSED);
    mariadb_boot(server);
    close_and_wait(conn);
}

/* All connections are taken: the error comes before the TLS handshake, and the library makes 2002 of it. */
static void full_server(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    enum { N = 12 };
    int fds[N];
    struct answer a;
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons(server->port)};
    assert_int_equal(mariadb_query(server, "SET GLOBAL max_connections = 10", NULL, 0), 0);
    for (unsigned i = 0; i < N; i++) {
        char first[64];
        fds[i] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        assert_int_equal(connect(fds[i], (struct sockaddr *)&to, sizeof(to)), 0);
        assert_true(recv(fds[i], first, sizeof(first), 0) > 0);
    }
    once(server, "localhost", "ca.pem", true, &a);
    assert_int_equal(a.status, DB_ERROR);
    assert_int_equal(a.code, 1040);
    once(server, "localhost", NULL, false, &a);
    assert_int_equal(a.status, DB_ERROR);
    assert_int_equal(a.code, 1040);
    for (unsigned i = 0; i < N; i++) close(fds[i]);
    do {
        once(server, "localhost", "ca.pem", true, &a);
    } while (a.code == 1040);
    assert_int_equal(a.status, DB_OK);
    assert_int_equal(mariadb_query(server, "SET GLOBAL max_connections = DEFAULT", NULL, 0), 0);
}

static void deadlines(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    struct answer a;
    struct answer b;
    struct db_conn *conn = open_to(server, "localhost", "ca.pem", true);
    struct db_conn *fresh = open_to(server, "localhost", "ca.pem", true);
    for (unsigned i = 0; i < 300; i++) {
        ask(conn, "SELECT 1", 5000, &a);
        assert_int_equal(a.status, DB_OK);
        assert_true(a.connected == (i == 0));
    }
    ask(conn, "SELECT SLEEP(1.2)", 5000, &a); /* Longer than the connect timeout. */
    assert_int_equal(a.status, DB_OK);
    ask(conn, "SELECT SLEEP(10)", 200, &a);
    assert_int_equal(a.status, DB_TIMED_OUT);
    assert_true(a.took_ms < 200 + LATE_MS);
    ask(conn, "SELECT 1", 5000, &a);
    assert_int_equal(a.status, DB_OK);
    mariadb_signal(server, SIGSTOP);
    start(conn, "SELECT 1", 200, &a);
    start(fresh, "SELECT 1", 200, &b);
    WAIT_FOR(a.done_n > 0 && b.done_n > 0);
    mariadb_signal(server, SIGCONT);
    assert_int_equal(a.status, DB_TIMED_OUT);
    assert_int_equal(b.status, DB_TIMED_OUT);
    assert_true(a.took_ms < 200 + LATE_MS && b.took_ms < 200 + LATE_MS);
    ask(fresh, "SELECT 1", 5000, &b);
    assert_int_equal(b.status, DB_OK);
    close_and_wait(conn);
    close_and_wait(fresh);
}

static struct db_conn *open_and_log_in(bool is_light)
{
    struct answer a;
    struct db_conn *conn = open_to(server, "localhost", "ca.pem", true);
    conn->endpoint.is_light = is_light;
    ask(conn, "SELECT 1", 5000, &a);
    assert_int_equal(a.status, DB_OK);
    return conn;
}

/* The shorter request fills the socket; the longer one goes through the library. Answers have many records. */
static void loop_and_library_take_turns(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    static char sql[3 << 20];
    struct answer a;
    struct db_conn *conn = open_and_log_in(false);
    assert_int_equal(setsockopt(conn->fd, SOL_SOCKET, SO_SNDBUF, &(int){65536}, sizeof(int)), 0);
    for (int i = 0; i < 4; i++) {
        int length = 1000000 * (1 + i % 2);
        snprintf(sql, sizeof(sql), "SELECT LENGTH('%*s') AS n, REPEAT('x', 200000)", length, "");
        start(conn, sql, 15000, &a);
        assert_int_equal(conn->is_lent, i % 2);
        WAIT_FOR(a.done_n > 0);
        assert_int_equal(atoi(a.first), length);
        assert_false(a.connected);
    }
    assert_int_equal(mysql_change_user(conn->session.mysql, FIXTURE_USER, FIXTURE_PASSWORD, NULL), 0); /* As an ack. */
    close_and_wait(conn);
}

static void sessions_say_goodbye(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    struct answer a;
    long aborted_n = status_of("Aborted_clients");
    for (int is_light = 0; is_light < 2; is_light++) {
        struct db_conn *conn = open_and_log_in(is_light);
        assert_int_equal(conn->session.mysql == NULL, is_light);
        ask(conn, "SELECT 7", 5000, &a);
        assert_string_equal(a.first, "7");
        assert_false(a.connected);
        close_and_wait(conn);
    }
    WAIT_FOR(status_of("Threads_connected") == 1);
    assert_int_equal(status_of("Aborted_clients"), aborted_n);
}

/* First the answer lacks a byte, then the request cannot be encrypted. */
static void broken_tls_ends_the_session(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    struct answer a;
    struct db_conn *conn = open_and_log_in(true);
    for (int is_request = 0; is_request < 2; is_request++) {
        if (is_request) db_tls_mute(conn->session.tls);
        start(conn, "SELECT 1", 5000, &a);
        while (!is_request && recv(conn->fd, &(char){0}, 1, 0) != 1) assert_int_equal(errno, EAGAIN);
        WAIT_FOR(a.done_n > 0);
        assert_int_equal(a.status, DB_LOST);
        ask(conn, "SELECT 1", 5000, &a);
        assert_true(a.status == DB_OK && a.connected);
    }
    close_and_wait(conn);
}

/* A server greets, and then hangs. Probes begin their handshakes slowly, but all do, and other servers are reached. */
static void handshakes_take_turns(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    enum { N = 48, PACED_MS = 500 };
    static struct answer hung[N];
    struct db_conn *conns[N];
    char greeting[256];
    int fds[N], real = socket(AF_INET, SOCK_STREAM, 0), listener = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons(server->port)};
    assert_int_equal(connect(real, (struct sockaddr *)&at, sizeof(at)), 0);
    ssize_t size = recv(real, greeting, sizeof(greeting), 0);
    close(real);
    assert_int_equal(bind(listener, (struct sockaddr *)&(struct sockaddr_in){AF_INET, 0, at.sin_addr, {0}}, sizeof(at)),
                     0);
    assert_int_equal(listen(listener, N) | getsockname(listener, (struct sockaddr *)&at, &(socklen_t){sizeof(at)}), 0);
    for (unsigned i = 0; i < N; i++) {
        conns[i] = open_to(&(struct mariadb_server){.port = ntohs(at.sin_port)}, "127.0.0.1", "ca.pem", true);
        conns[i]->endpoint.is_light = true;
        start(conns[i], "SELECT 1", 15000, &hung[i]);
        fds[i] = accept(listener, NULL, NULL);
    }
    int64_t began_ms = mariadb_now_ms();
    for (unsigned i = 0; i < N; i++) assert_int_equal(send(fds[i], greeting, (size_t)size, 0), size);
    for (unsigned i = 0; i < N; i++) WAIT_FOR(recv(fds[i], &(char){0}, 1, MSG_DONTWAIT) == 1);
    assert_true(mariadb_now_ms() - began_ms >= PACED_MS);
    close_and_wait(open_and_log_in(true));
    for (unsigned i = 0; i < N; i++) close(fds[i]);
    for (unsigned i = 0; i < N; i++) close_and_wait(conns[i]);
    close(listener);
}

static void killed(void **state)
{
    (void)state;
    NEEDS_OPENSSL();
    struct answer a;
    struct db_conn *idle = open_to(server, "localhost", "ca.pem", true);
    struct db_conn *busy = open_to(server, "localhost", "ca.pem", true);
    ask(idle, "SELECT 1", 5000, &a);
    for (int64_t end_ms = mariadb_now_ms() + 200; mariadb_now_ms() < end_ms;) uv_run(&loop, UV_RUN_ONCE);
    assert_int_equal(hangups_n, 0); /* Late TLS messages are not a hang-up. */
    assert_true(db_is_idle(idle));
    ask(busy, "SELECT 1", 5000, &a);
    start(busy, "SELECT SLEEP(30)", 15000, &a);
    mariadb_kill(server);
    int64_t killed_ms = mariadb_now_ms();
    WAIT_FOR(a.done_n == 1 && hangups_n == 1);
    assert_int_equal(a.status, DB_LOST);
    assert_true(mariadb_now_ms() - killed_ms < LATE_MS);
    ask(busy, "SELECT 1", 5000, &a);
    assert_int_equal(a.status, DB_REFUSED);
    close_and_wait(idle);
    close_and_wait(busy);
}

static void make_certificates(const char *dir)
{
    char script[2048];
    snprintf(script, sizeof(script),
             "set -e; cd %s; for ca in ca stranger; do openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=$ca "
             "-keyout $ca.key -out $ca.pem; done; "
             "openssl req -newkey rsa:2048 -nodes -subj /CN=localhost -keyout s.key -out s.csr; "
             "printf 'subjectAltName=DNS:localhost' > s.ext; openssl x509 -req -in s.csr -CA ca.pem -CAkey ca.key "
             "-CAcreateserial -days 2 -extfile s.ext -out s.pem", dir);
    char log[128];
    snprintf(log, sizeof(log), "%s/openssl.log", dir);
    char *argv[] = {"sh", "-c", script, NULL};
    mariadb_run(argv, log);
}

static int group_setup(void **state)
{
    (void)state;
    db_library_init();
    has_openssl = system("command -v openssl > /dev/null") == 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    uv_timer_init(&loop, &ticker);
    uv_timer_start(&ticker, tick, 5, 5);
    if (!has_openssl) return 0;
    char args[3][128];
    mariadb_fixture_begin(&fixture);
    make_certificates(fixture.dir);
    snprintf(args[0], sizeof(args[0]), "--ssl-ca=%s/ca.pem", fixture.dir);
    snprintf(args[1], sizeof(args[1]), "--ssl-cert=%s/s.pem", fixture.dir);
    snprintf(args[2], sizeof(args[2]), "--ssl-key=%s/s.key", fixture.dir);
    server = mariadb_start(&fixture, (const char *const[]){args[0], args[1], args[2], NULL});
    plain = mariadb_start(&fixture, (const char *const[]){"--skip-ssl", NULL});
    return 0;
}

static int group_teardown(void **state)
{
    (void)state;
    if (has_openssl) mariadb_fixture_end(&fixture);
    uv_close((uv_handle_t *)&ticker, NULL);
    for (unsigned i = 0; i < 100 && uv_loop_close(&loop) != 0; i++) uv_run(&loop, UV_RUN_ONCE);
    db_library_end();
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(trust),
        cmocka_unit_test(loop_and_library_take_turns),
        cmocka_unit_test(sessions_say_goodbye),
        cmocka_unit_test(broken_tls_ends_the_session),
        cmocka_unit_test(handshakes_take_turns),
        cmocka_unit_test(no_fallback),
        cmocka_unit_test(no_login_reaches_a_server_without_tls),
        cmocka_unit_test(full_server),
        cmocka_unit_test(few_broken_handshakes),
        cmocka_unit_test(deadlines),
        cmocka_unit_test(killed),
    };
    return cmocka_run_group_tests(tests, group_setup, group_teardown);
}
