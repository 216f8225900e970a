/* agent/package.c with the real dpkg-query, on a database of this test that changes while it is read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "agent/package.c"
#include "agent/tool.c"
#include "agent/tree.c"
#include "lib/file.h"

#define RECORD(state) \
    "Package: mariadb-server\nStatus: install ok " state "\nVersion: 1\nArchitecture: all\nMaintainer: m\n" \
    "Description: d\n"

static struct site installed;
static char why[FSM_TEXT_SIZE];

/* Not needed while mysqld runs. */
struct mysqld mysqld_find(const struct site *site)
{
    (void)site;
    abort();
}

bool mysqld_is_masked(const struct site *site)
{
    (void)site;
    abort();
}

const char *site_find_program(const struct site *site)
{
    (void)site;
    abort();
}

static void put(const char *path, const char *text)
{
    MUST(file_write_atomic(path, text, strlen(text), 0644, NULL) == 0);
}

/* A named pipe holds dpkg-query in the reading of that file, while the command does what dpkg would. */
static bool has_problem_during(const char *command, const char *file, const char *text)
{
    const char *script = PATH("while [ -p %s ]; do { %s; echo '%s'; } >%s; done", file, command, text, file);
    const struct subprocess_options options = {.argv = (const char *[]){"sh", "-c", script, NULL}};
    struct subprocess dpkg;
    (void)unlink(file);
    assert_int_equal(mkfifo(file, 0644), 0);
    assert_int_equal(subprocess_start(&dpkg, &options, NULL), 0);
    bool has_problem = package_has_problem(&installed, true, why);
    subprocess_kill(&dpkg);
    (void)subprocess_wait(&dpkg);
    return has_problem;
}

static void test_journal_is_merged_while_the_old_status_is_read(void **state)
{
    (void)state;
    put("updates/0000", RECORD("unpacked"));
    assert_true(has_problem_during("mv updates/0000 status", "status", RECORD("installed")));
    assert_non_null(strstr(why, "mariadb-server is being changed"));
}

/* The pause lets the clock of the file system advance. */
static void test_journal_is_removed_while_it_is_read(void **state)
{
    (void)state;
    put("status", RECORD("unpacked"));
    put("updates/0001", RECORD("unpacked"));
    assert_true(has_problem_during("sleep 0.02; rm updates/000?", "updates/0000", RECORD("installed")));
    assert_non_null(strstr(why, "mariadb-server is being changed"));
}

static void test_status_that_changes_each_time_is_not_believed(void **state)
{
    (void)state;
    assert_true(has_problem_during("mkfifo next; mv next status", "status", RECORD("installed")));
    assert_non_null(strstr(why, "dpkg is busy"));
}

static void test_quiet_or_damaged_database_holds_nothing_up(void **state)
{
    (void)state;
    put("status", RECORD("installed"));
    assert_false(package_has_problem(&installed, true, why));
    put("status", "damaged");
    assert_false(package_has_problem(&installed, true, why));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_journal_is_merged_while_the_old_status_is_read),
        cmocka_unit_test(test_journal_is_removed_while_it_is_read),
        cmocka_unit_test(test_status_that_changes_each_time_is_not_believed),
        cmocka_unit_test(test_quiet_or_damaged_database_holds_nothing_up),
    };
    char dir[] = "/tmp/regent-dpkg-XXXXXX";
    MUST(mkdtemp(dir) != NULL && chdir(dir) == 0 && mkdir("updates", 0755) == 0);
    MUST(setenv("DPKG_ADMINDIR", dir, 1) == 0);
    int failed_n = cmocka_run_group_tests(tests, NULL, NULL);
    file_remove_tree(dir);
    return failed_n;
}
