/* agent/lifted.c, with a server that this test plays. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define local_cell played_cell
#include "agent/lifted.c"
#include "agent/tool.c"
#include "agent/tree.c"

static struct agent_config host;
static const struct site installed = {.config = &host};
static struct server {
    char limit[16];
    unsigned started, boots_n;
    bool refuses;
} server;

void mysqld_name_boot(char to[MYSQLD_BOOT_SIZE])
{
    snprintf(to, MYSQLD_BOOT_SIZE, "boot %u\n", server.boots_n);
}

struct mysqld mysqld_find(const struct site *site)
{
    (void)site;
    return (struct mysqld){1, server.started};
}

int site_sql(const struct site *site, const char *sql, struct err *e)
{
    (void)site;
    if (server.refuses) return err_set(e, -EIO, "too many connections");
    (void)sscanf(sql, "SET GLOBAL max_statement_time = %15[^,]", server.limit);
    return 0;
}

const char *played_cell(const char *name)
{
    (void)name;
    return server.limit;
}

#define ASSERT_LEAVES(call, rv, value)                                                                                \
    do {                                                                                                              \
        assert_int_equal(call(&installed, NULL), rv);                                                                 \
        assert_string_equal(server.limit, value);                                                                     \
    } while (0)

static int setup(void **state)
{
    (void)state;
    host = (struct agent_config){.state_dir = "/tmp/regent-lifted-XXXXXX"};
    server = (struct server){.limit = "7"};
    return mkdtemp(host.state_dir) == NULL;
}

static int teardown(void **state)
{
    (void)state;
    return tree_remove(host.state_dir, NULL);
}

static void the_first_values_outlast_a_kill_and_a_refusal(void **state)
{
    (void)state;
    ASSERT_LEAVES(lifted_begin, 0, "DEFAULT");
    ASSERT_LEAVES(lifted_begin, 0, "DEFAULT");
    server.refuses = true;
    ASSERT_LEAVES(lifted_begin, -EIO, "DEFAULT");
    ASSERT_LEAVES(lifted_end, -EIO, "DEFAULT");
    server.refuses = false;
    ASSERT_LEAVES(lifted_end, 0, "7");
    assert_false(lifted_is_noted(&installed));
}

static void a_later_process_keeps_its_own(void **state)
{
    (void)state;
    ASSERT_LEAVES(lifted_begin, 0, "DEFAULT");
    server = (struct server){"8", .started = 1};
    ASSERT_LEAVES(lifted_end, 0, "8");
    ASSERT_LEAVES(lifted_begin, 0, "DEFAULT");
    server = (struct server){"9", .started = 1, .boots_n = 1};
    ASSERT_LEAVES(lifted_end, 0, "9");
    assert_false(lifted_is_noted(&installed));
}

static void nothing_is_lifted_without_a_note(void **state)
{
    const char damaged[2 * NOTE_SIZE] = "";
    server.refuses = true;
    ASSERT_LEAVES(lifted_begin, -EIO, "7");
    server.refuses = false;
    assert_int_equal(file_write_atomic(NOTE_PATH(&installed), damaged, sizeof damaged, 0600, NULL), 0);
    ASSERT_LEAVES(lifted_begin, -EFBIG, "7");
    assert_int_equal(teardown(state), 0);
    ASSERT_LEAVES(lifted_begin, -ENOENT, "7");
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {T(the_first_values_outlast_a_kill_and_a_refusal),
                                       T(a_later_process_keeps_its_own), T(nothing_is_lifted_without_a_note)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
