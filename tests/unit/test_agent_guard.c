/* Which table agent/guard.c works on. This test plays nft. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/guard.c"
#include "agent/ports.c"
#include "agent/tool.c"
#include "agent/tree.c"

static struct agent_config host = {.cluster = "my-shop.1", .server = "main"};

/* Every table has the rules of a lease. */
int nft_read(const char *script, char *to, size_t size, struct err *e)
{
    (void)script;
    (void)e;
    (void)text_copy(to, size, "comment \"token 7 pid 8 started 9\"");
    return 0;
}

int nft_run(const char *script, struct err *e)
{
    (void)e;
    assert_ptr_equal(strstr(script, "add table inet regent_lease_"), script);
    return 0;
}

static void expect_table(const char *noted, const char *expected)
{
    struct guard g;
    bool is_open;
    assert_int_equal(file_write_atomic(PATH("%s/lease-table", host.state_dir), noted, strlen(noted), 0600, NULL), 0);
    assert_int_equal(guard_find(&g, &host, &is_open, NULL), 0);
    assert_string_equal(g.table, expected);
}

static void only_the_table_of_a_lease_is_taken_from_the_file(void **state)
{
    static const char *const damaged[] = {"", "filter", "regent_lease_a b", "regent_lease_a;b", "regent_lease_a\nb"};
    (void)state;
    TEXT_COPY(host.state_dir, "/tmp/regent-guard-XXXXXX");
    assert_non_null(mkdtemp(host.state_dir));
    expect_table("regent_lease_my-shop.1_2nd_db", "regent_lease_my-shop.1_2nd_db");
    for (unsigned i = 0; i < ARRAY_LEN(damaged); i++) expect_table(damaged[i], "regent_lease_my-shop.1_main");
    assert_int_equal(tree_remove(host.state_dir, NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_the_table_of_a_lease_is_taken_from_the_file)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
