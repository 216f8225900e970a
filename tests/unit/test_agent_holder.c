/* Which mysqld agent/lease_holder.c ends before closed ports open again, and what it leaves for the next agent. This
 * test plays nft, the processes and the disk. */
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
static struct agent_config config;
static struct shared shared;
static struct agent agent = {.config = &config, .shared = &shared};
static unsigned syncs_n;

int fsync(int fd)
{
    (void)fd;
    syncs_n++;
    return 0;
}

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
    (void)script, (void)e;
    return 0;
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

static const struct host_lease granted = {HOST_LEASE_GRANTED, "", 7, 10000, 1, {{"db2", "db2:7406"}}};
static struct holder holder;

static int begin(void **state)
{
    (void)state;
    (void)TEXT_COPY(config.state_dir, "/tmp/regent-holder-XXXXXX");
    running = leased;
    holder = (struct holder){.a = &agent, .guard = {.token = granted.token, .process = leased, .ports = "3306"}};
    holder.until = mono_add_ms(clock_mono(), granted.length_ms);
    return mkdtemp(config.state_dir) == NULL;
}

static int end(void **state)
{
    (void)state;
    file_remove_tree(config.state_dir);
    return 0;
}

static void take(const struct host_lease *lease)
{
    assert_true(enforce(&holder, lease, clock_mono(), NULL));
}

static void assert_next_agent_asks(const char *address)
{
    struct holder next = {.a = &agent, .guard = holder.guard};
    load(&next);
    assert_string_equal(next.lease.confirmers[0].address, address);
}

/* A disk that takes seconds for each sync would keep the holder from the next renewal. */
static void a_new_lease_waits_for_no_disk(void **state)
{
    (void)state;
    syncs_n = 0;
    take(&granted);
    assert_int_equal(syncs_n, 0);
    assert_next_agent_asks("db2:7406");
}

/* `regent server move` and `rename` of a confirmer give the lease no new token. */
static void the_next_agent_knows_that_a_confirmer_has_moved(void **state)
{
    struct host_lease moved = granted;
    (void)state;
    take(&granted);
    (void)TEXT_COPY(moved.confirmers[0].address, "elsewhere:7406");
    take(&moved);
    assert_next_agent_asks("elsewhere:7406");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mysqld_that_was_gone_counts_as_no_kill),
        cmocka_unit_test(the_mysqld_after_a_kill_behind_closed_ports_is_spared),
        cmocka_unit_test_setup_teardown(a_new_lease_waits_for_no_disk, begin, end),
        cmocka_unit_test_setup_teardown(the_next_agent_knows_that_a_confirmer_has_moved, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
