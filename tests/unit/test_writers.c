/* Which client the samples of a watch name (mysql/writers.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "mysql/writers.h"

static struct writers_watch watch;
static unsigned commits_n, queries_n, others_n, connections_n;
static struct view_writers known;
static struct mono now;

static int set_up(void **state)
{
    (void)state;
    watch = (struct writers_watch){0};
    known = (struct view_writers){0};
    now = (struct mono){1};
    commits_n = queries_n = others_n = connections_n = 0;
    return 0;
}

/* One sample for each letter. Since the one before: 'c' a commit, 's' a statement of the user, 'b' both, '.' nothing.
 * As 'b', with more: 'o' a statement of another session, 'u' a session that came and went, 'n' the user's login.
 * 'w': it is at a write. 'l': a statement of the user, and a commit while the list is read. 'x': only a statement of
 * another session. Returns the clients that are named then. */
static const char *play(const char *user, const char *host, const char *letters)
{
    static const char *const marks[] = {"own_before", "own_after", "Value"};
    static const char *const names[] = {"client_user",  "client_host",   "client_is_local",
                                        "client_state", "client_writes", "new_n"};
    static char named[VIEW_CLIENTS_SIZE];
    for (const char *l = letters; *l != '\0'; l++) {
        char before[16], after[16], query[16], other[16], connections[16];
        snprintf(before, sizeof before, "0-1-%u", commits_n += strchr("cboun", *l) != NULL);
        snprintf(after, sizeof after, "0-1-%u", commits_n += *l == 'l');
        snprintf(query, sizeof query, "%u", queries_n += strchr("sbounl", *l) != NULL);
        snprintf(other, sizeof other, "%u", others_n += strchr("ox", *l) != NULL);
        snprintf(connections, sizeof connections, "%u", connections_n += strchr("un", *l) != NULL);
        const char *counters[] = {before, after, connections}, *is_local = text_equal(host, "localhost") ? "1" : "0";
        const char *cells[] = {"",   "",   "0",      other, "0",                   "0",
                               user, host, is_local, query, *l == 'w' ? "1" : "0", *l == 'n' ? "1" : "0"};
        const struct db_result result = {.sets_n = 2, .sets = {{1, 3, marks, counters, 0}, {2, 6, names, cells, 0}}};
        assert_true(writers_read_sample(&result, &watch));
        writers_note(&watch, now, &known.activity);
    }
    struct text t = TEXT_ON(named);
    (void)writers_name(&watch, &t);
    return named;
}

static void test_one_quick_write_counts(void **state)
{
    (void)state;
    assert_string_equal(play("shop", "web1", "b.s.s"), "");
    assert_string_equal(play("shop", "web1", "b"), "shop@web1");
}

static void test_client_that_connects_to_write(void **state)
{
    (void)state;
    assert_string_equal(play("shop", "web1", ".n"), "shop@web1");
}

static void test_session_that_is_counted_before_it_writes(void **state)
{
    (void)state;
    assert_string_equal(play("report", "web1", ".ub.b"), "");
    assert_string_equal(play("report", "web1", "......b"), "report@web1");
}

static void test_commit_during_a_list_waits_for_the_next(void **state)
{
    (void)state;
    assert_string_equal(play("shop", "web1", ".lx.l"), "");
    assert_string_equal(play("shop", "web1", "."), "shop@web1");
}

static uint32_t watch_ms_later(const char *user, const char *host, const char *letters)
{
    now = mono_add_ms(now, 10000);
    watch = (struct writers_watch){0};
    connections_n++;
    (void)play(user, host, letters);
    return writers_watch_ms(&watch, &known, now);
}

static void test_length_of_a_watch(void **state)
{
    (void)state;
    assert_int_equal(watch_ms_later("", "", "u"), 0);
    assert_int_equal(watch_ms_later("root", "localhost", "u"), 500);
    (void)TEXT_COPY(known.privileged.names, "shop");
    assert_int_equal(watch_ms_later("", "", "u"), 6000);
    watch.has_missed = true;
    assert_int_equal(writers_watch_ms(&watch, &known, now), 9000);
    assert_int_equal(watch_ms_later("", "", "c"), 500);
    assert_int_equal(watch_ms_later("shop", "localhost", "c"), 9000);
    assert_int_equal(watch_ms_later("shop", "web1", "s"), 500);
}

static void test_reader_beside_a_writer(void **state)
{
    (void)state;
    assert_string_equal(play("report", "web1", ".scsooocsuuu.s"), "");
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
        cmocka_unit_test_setup(test_one_quick_write_counts, set_up),
        cmocka_unit_test_setup(test_client_that_connects_to_write, set_up),
        cmocka_unit_test_setup(test_session_that_is_counted_before_it_writes, set_up),
        cmocka_unit_test_setup(test_commit_during_a_list_waits_for_the_next, set_up),
        cmocka_unit_test_setup(test_length_of_a_watch, set_up),
        cmocka_unit_test_setup(test_reader_beside_a_writer, set_up),
        cmocka_unit_test_setup(test_local_root_has_to_be_caught, set_up),
        cmocka_unit_test_setup(test_write_that_is_not_logged, set_up),
        cmocka_unit_test_setup(test_writer_among_many_users, set_up),
        cmocka_unit_test_setup(test_failed_request, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
