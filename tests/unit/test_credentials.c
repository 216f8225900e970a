/* The manager's copy of a credentials file: it grows by groups, replaces nothing, and stays in the data directory. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/base/text.h"
#include "lib/file.h"
#include "manager/credentials.h"
#include "raft/storage.h"

static char dir[64], path[128];
static struct err e;

static int setup(void **state)
{
    (void)state;
    (void)TEXT_COPY(dir, "/tmp/regent-credentials-XXXXXX");
    assert_non_null(mkdtemp(dir));
    (void)snprintf(path, sizeof path, "%s/my.cnf", dir);
    credentials_init(dir);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return storage_remove(dir, &e);
}

static int store(const char *group, const char *password)
{
    struct client_account account = {.user = "u"};
    (void)TEXT_COPY(account.file, path);
    (void)TEXT_COPY(account.group, group);
    (void)TEXT_COPY(account.password, password);
    return credentials_store(&account, &e);
}

static const char *password_of(const char *group)
{
    static struct db_endpoint to;
    return credentials_read(&to, path, group, &e) == 0 ? to.password : "(none)";
}

static void groups_are_added_and_never_replaced(void **state)
{
    (void)state;
    assert_int_equal(store("a", " x\"#'\\n\\"), 0);
    assert_int_equal(store("b", "two"), 0);
    assert_int_equal(store("b", "two"), 0);
    assert_int_equal(store("b", "s3cret"), -EEXIST);
    assert_null(strstr(e.text, "s3cret"));
    assert_string_equal(password_of("a"), " x\"#'\\n\\");
    assert_string_equal(password_of("b"), "two");
    assert_int_equal(access(path, F_OK), -1);
}

static void the_file_of_the_operator_comes_first(void **state)
{
    static const char own[] = "[a]\nuser=u\npassword=own\n";
    (void)state;
    assert_int_equal(store("a", "one"), 0);
    assert_int_equal(file_write_atomic(path, own, strlen(own), 0600, &e), 0);
    assert_string_equal(password_of("a"), "own");
    assert_int_equal(store("a", "one"), -EEXIST);
    assert_int_equal(store("b", "two"), 0);
    assert_string_equal(password_of("b"), "two");
}

static void bad_texts_are_refused(void **state)
{
    (void)state;
    assert_int_equal(store("a]\n[b", "x"), -EINVAL);
    assert_int_equal(store("", "x"), -EINVAL);
    assert_int_equal(store("a", "x\n[b]"), -EINVAL);
    assert_string_equal(password_of("a"), "(none)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(groups_are_added_and_never_replaced, setup, teardown),
        cmocka_unit_test_setup_teardown(the_file_of_the_operator_comes_first, setup, teardown),
        cmocka_unit_test_setup_teardown(bad_texts_are_refused, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
