/* The agent's requests (mysql/conn/local.c), and with them the blocking client, on a real mariadbd. */
#include <errno.h>
#include <setjmp.h>

#include "lib/subprocess.h"
#include "mysql/conn/local.h"
#include "tests/unit/mariadb_fixture.h"

#include <cmocka.h>

#define RUN(...) local_run(&login, &(struct local_request){.sql = __VA_ARGS__}, &e)

static struct mariadb_server *server;
static struct db_endpoint login = {.user = "root"};
static struct err e;

static void the_last_rows_are_kept_until_the_next_request(void **state)
{
    (void)state;
    assert_int_equal(RUN("SELECT 1 AS a; SELECT 2 AS a, NULL AS b; DO 0"), 0);
    assert_string_equal(local_cell("A"), "2");
    assert_string_equal(local_cell("b"), "");
    assert_int_equal(RUN("SELECT 1 AS a; SELECT nothing"), -EIO);
    assert_non_null(strstr(e.text, "error 1054: "));
    assert_string_equal(local_cell("a"), "");
}

static void failures_are_told_apart(void **state)
{
    const struct local_request request = {.sql = "DO 0"};
    struct db_endpoint other = login;
    (void)state;
    assert_int_equal(RUN("DO SLEEP(60)", .timeout_s = 1), -EIO);
    (void)TEXT_COPY(other.password, "wrong");
    (void)TEXT_COPY(other.user, FIXTURE_USER);
    assert_int_equal(local_run(&other, &request, &e), -EACCES);
    other.host[strlen(other.host) - 1] = '\0';
    assert_int_equal(local_run(&other, &request, &e), -ECONNREFUSED);
    mariadb_signal(server, SIGSTOP);
    int rv = RUN("DO 0");
    mariadb_signal(server, SIGCONT);
    assert_int_equal(rv, -ECONNREFUSED);
}

static void let_it_end(void *arg)
{
    (void)arg;
    assert_int_equal(RUN("SET GLOBAL server_id = 77; SELECT 'tick' AS a"), 0);
}

static void a_tick_makes_requests_of_its_own(void **state)
{
    const char *sql = "WHILE @@GLOBAL.server_id != 77 DO DO SLEEP(0.01); END WHILE; SELECT 'long' AS a";
    (void)state;
    assert_int_equal(RUN(sql, .timeout_s = 60, .tick = let_it_end), 0);
    assert_string_equal(local_cell("a"), "long");
}

static void a_child_asks_beside_its_parent(void **state)
{
    int status = -1, rv = RUN("DO 0");
    (void)state;
    pid_t pid = subprocess_fork(SUBPROCESS_WORKER);
    for (unsigned i = 0; i < 20 && rv == 0; i++) rv = RUN("DO 0");
    if (pid == 0) _exit(rv != 0);
    assert_int_equal(rv, 0);
    assert_true(subprocess_reap(pid, 60000, &status));
    assert_int_equal(status, 0);
}

int main(void)
{
    static struct mariadb_fixture fixture;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_rows_are_kept_until_the_next_request),
        cmocka_unit_test(failures_are_told_apart),
        cmocka_unit_test(a_tick_makes_requests_of_its_own),
        cmocka_unit_test(a_child_asks_beside_its_parent),
    };
    struct text path = TEXT_ON(login.host);
    mariadb_fixture_begin(&fixture);
    server = mariadb_start(&fixture, NULL);
    text_addf(&path, "%s/s.sock", server->dir);
    int failed_n = cmocka_run_group_tests(tests, NULL, NULL);
    mariadb_fixture_end(&fixture);
    return failed_n;
}
