/* Which mysqld agent/lease_holder.c ends before closed ports open again. This test plays nft and the processes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define kill played_kill
#include "agent/guard.c"
#include "agent/lease_holder.c"
#include "agent/line.c"
#include "agent/lookup.c"
#include "agent/ports.c"
#include "agent/tool.c"
#include "agent/tree.c"

static const struct mysqld leased = {8, 1}, later = {9, 2};
static struct mysqld running;
static struct agent agent;

int played_kill(pid_t pid, int number)
{
    assert_int_equal(pid, running.pid);
    assert_int_equal(number, SIGKILL);
    running = (struct mysqld){0};
    return 0;
}

bool mysqld_runs(struct mysqld process)
{
    return process.pid != 0 && process.pid == running.pid;
}

struct mysqld mysqld_find(const struct site *site)
{
    (void)site;
    return running;
}

int nft_read(const char *script, char *to, size_t size, struct err *e)
{
    (void)script, (void)size;
    to[0] = '\0';
    return err_set(e, -EIO, "no test asks the kernel");
}

int nft_run(const char *script, struct err *e)
{
    (void)script;
    return err_set(e, -EIO, "no test asks the kernel");
}

uint32_t lease_confirm_ask(struct agent *a, const struct host_lease *lease, int64_t wait_ms, struct err *e)
{
    (void)a, (void)lease, (void)wait_ms, (void)e;
    return 0;
}

/* The holder ends its lease behind closed ports while 'found' runs. True: it then ends the later mysqld too. */
static bool ends_later_mysqld(struct mysqld found)
{
    struct holder h = {.a = &agent, .guard = {.token = 7, .process = leased}, .until = clock_mono()};
    running = found;
    end_mysqld(&h, "the leader has ended its lease");
    running = later;
    guard_later_mysqld(&h);
    end_mysqld(&h, "its lease has run out");
    return !mysqld_runs(later);
}

/* It was replaced while the holder waited for the leader, perhaps before the ports closed. */
static void a_mysqld_that_was_gone_counts_as_no_kill(void **state)
{
    (void)state;
    assert_true(ends_later_mysqld(later));
}

/* No manager can have opened it. */
static void the_mysqld_after_a_kill_behind_closed_ports_is_spared(void **state)
{
    (void)state;
    assert_false(ends_later_mysqld(leased));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_mysqld_that_was_gone_counts_as_no_kill),
                                       cmocka_unit_test(the_mysqld_after_a_kill_behind_closed_ports_is_spared)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
