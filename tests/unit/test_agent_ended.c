/* A confirmer stores the end of a lease also on a full disk (agent/lease.c). No process is started. */
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mount.h>

#include <cmocka.h>

#include "agent/lease.c"
#include "agent/tool.c"
#include "agent/tree.c"

static struct agent_config config;
static struct agent agent;
static struct shared shared;

pid_t agent_fork(struct agent *a)
{
    (void)a;
    abort();
}

int line_listen(const char *address, const char *key, struct err *e)
{
    (void)address, (void)key, (void)e;
    abort();
}

[[noreturn]] void lease_hold(struct agent *a)
{
    (void)a;
    abort();
}

[[noreturn]] void lease_confirm_serve(struct agent *a, int port)
{
    (void)a, (void)port;
    abort();
}

static int set_up(void **state)
{
    (void)state;
    (void)TEXT_COPY(config.state_dir, "/tmp/regent-ended-XXXXXX");
    return mkdtemp(config.state_dir) == NULL ? -1 : 0;
}

static int tear_down(void **state)
{
    (void)state;
    (void)umount2(config.state_dir, MNT_DETACH);
    return rmdir(config.state_dir);
}

/* In a namespace of our own the mount ends with this process. */
static void mount_small_disk(void)
{
    if (unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
        mount("tmpfs", config.state_dir, "tmpfs", 0, "size=256k") == 0) {
        return;
    }
    print_message("SKIP: no tmpfs can be mounted here (%s), so no disk is full\n", strerror(errno));
    skip();
}

static void fill_disk(void)
{
    static const char zeros[4096];
    int fd = open(PATH("%s/ballast", config.state_dir), O_WRONLY | O_CREAT | O_APPEND, 0600);
    assert_true(fd >= 0);
    while (write(fd, zeros, sizeof zeros) > 0) continue;
    assert_int_equal(errno, ENOSPC);
    close(fd);
}

static void restart(void)
{
    struct err e = {0};
    agent = (struct agent){.config = &config, .shared = &shared};
    assert_int_equal(lease_load(&agent, &e), 0);
}

/* Orders that end, and returns the one that the agent reports, which its file must have. */
static uint64_t order_end(uint64_t ended)
{
    uint64_t stored;
    lease_take(&agent, &(struct host_order){.has_leases = true, .lease_ended = ended});
    assert_int_equal(lease_read_ended(&config, &stored, NULL), 0);
    assert_int_equal(stored, agent.report.lease_ended);
    return stored;
}

static void ends_are_stored_on_a_full_disk(void **state)
{
    (void)state;
    mount_small_disk();
    restart();
    assert_int_equal(order_end(0), 0);
    for (uint64_t ended = 9; ended < 100000; ended *= 10) {
        fill_disk();
        assert_int_equal(order_end(ended), ended);
        assert_int_equal(agent.lease.error.code, 0);
    }
    restart();
    assert_int_equal(agent.report.lease_ended, 90000);
}

static void a_file_without_a_spare_gets_one_at_the_start(void **state)
{
    (void)state;
    mount_small_disk();
    assert_int_equal(file_write_atomic(ENDED_PATH(&config), "7\n", 2, 0600, NULL), 0);
    restart();
    fill_disk();
    assert_int_equal(order_end(8), 8);
}

static void an_end_that_is_not_stored_is_not_reported(void **state)
{
    (void)state;
    mount_small_disk();
    restart();
    assert_int_equal(order_end(7), 7);
    assert_int_equal(mount(NULL, config.state_dir, NULL, MS_REMOUNT | MS_RDONLY, NULL), 0);
    restart();
    assert_int_equal(order_end(8), 7);
    assert_int_equal(agent.lease.error.code, -EROFS);
    assert_int_equal(mount(NULL, config.state_dir, NULL, MS_REMOUNT, NULL), 0);
    assert_int_equal(order_end(8), 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(ends_are_stored_on_a_full_disk, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_file_without_a_spare_gets_one_at_the_start, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_end_that_is_not_stored_is_not_reported, set_up, tear_down),
    };
    log_init(LOG_LEVEL_ERR, false, "test");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
