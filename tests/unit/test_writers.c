/* Which client the samples of a watch name (mysql/writers.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "mysql/writers.h"

static struct writers_watch watch;
static unsigned commits_n, queries_n;

static int set_up(void **state)
{
    (void)state;
    watch = (struct writers_watch){0};
    commits_n = queries_n = 0;
    return 0;
}

/* One sample for each letter. Since the one before: 'c' a commit, 's' a statement of the user, 'b' both, '.' nothing.
 * 'w': it is at a write. Returns the clients that are named then. */
static const char *play(const char *user, const char *host, const char *letters)
{
    static const char *const marks[] = {"own_before", "own_after"};
    static const char *const names[] = {"client_user", "client_host", "client_is_local", "client_query",
                                        "client_writes"};
    static char named[VIEW_CLIENTS_SIZE];
    for (const char *l = letters; *l != '\0'; l++) {
        char gtid[16], query[16];
        snprintf(gtid, sizeof gtid, "0-1-%u", commits_n += *l == 'c' || *l == 'b');
        snprintf(query, sizeof query, "%u", queries_n += *l == 's' || *l == 'b');
        const char *gtids[] = {gtid, gtid};
        const char *cells[] = {user, host, text_equal(host, "localhost") ? "1" : "0", query, *l == 'w' ? "1" : "0"};
        const struct db_result result = {.sets_n = 2, .sets = {{1, 2, marks, gtids, 0}, {1, 5, names, cells, 0}}};
        assert_true(writers_read_sample(&result, &watch));
    }
    struct text t = TEXT_ON(named);
    (void)writers_name(&watch, &t);
    return named;
}

static void test_quick_writes_count_from_the_second(void **state)
{
    (void)state;
    assert_string_equal(play("shop", "web1", ".b.."), "");
    assert_string_equal(play("shop", "web1", "b"), "shop@web1");
}

static void test_reader_beside_a_writer(void **state)
{
    (void)state;
    assert_string_equal(play("report", "web1", ".scsbcscb.s"), "");
}

static void test_local_root_has_to_be_caught(void **state)
{
    (void)state;
    assert_string_equal(play("root", "localhost", ".bbbb"), "");
    assert_string_equal(play("root", "localhost", "w"), "root@localhost");
}

static void test_write_that_is_not_logged(void **state)
{
    (void)state;
    assert_string_equal(play("shop", "web1", ".wsws"), "");
}

static void test_writer_among_many_users(void **state)
{
    (void)state;
    for (char user[] = "a"; user[0] <= 'a' + WRITERS_CLIENTS_MAX; user[0]++) (void)play(user, "web1", "c");
    assert_string_equal(play("shop", "web1", "w"), "shop@web1");
}

static void test_failed_request(void **state)
{
    const struct db_result lost = {.status = DB_LOST};
    struct view_privileged privileged = {.is_known = true};
    (void)state;
    assert_false(writers_read_sample(&lost, &watch));
    assert_false(writers_read_accounts(&lost, true, &privileged));
    assert_true(privileged.is_known);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_quick_writes_count_from_the_second, set_up),
        cmocka_unit_test_setup(test_reader_beside_a_writer, set_up),
        cmocka_unit_test_setup(test_local_root_has_to_be_caught, set_up),
        cmocka_unit_test_setup(test_write_that_is_not_logged, set_up),
        cmocka_unit_test_setup(test_writer_among_many_users, set_up),
        cmocka_unit_test_setup(test_failed_request, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
