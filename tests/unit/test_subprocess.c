/* lib/subprocess.c and the guard of a hook, with real processes. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/base/text.h"
#include "lib/subprocess.h"
#include "manager/hooks/guard.h"

enum { PATIENCE_MS = 30000 };

#define SH(script) .argv = (const char *[]){"sh", "-c", (script), NULL}
#define RUN(...) run((struct subprocess_options){__VA_ARGS__})

static char output[256], errors[256];
static size_t output_size;
static struct err e;

static void on_output(void *arg, const char *bytes, size_t size)
{
    text_add(arg, bytes);
    output_size += size;
}

static void on_errors(void *arg, const char *bytes, size_t size)
{
    (void)arg;
    (void)text_copy(errors, size + 1, bytes);
}

static int run(struct subprocess_options options)
{
    struct text t = TEXT_ON(output);
    options.on_output = on_output;
    options.arg = &t;
    output_size = 0;
    return subprocess_run(&options, &e);
}

/* A pipe ends when the last process that holds it has. */
static void assert_holders_end(const int ends[2])
{
    close(ends[1]);
    assert_int_equal(poll(&(struct pollfd){.fd = ends[0]}, 1, PATIENCE_MS), 1);
    close(ends[0]);
}

static void test_streams(void **state)
{
    (void)state;
    for (int forks = 0; forks < 2; forks++) {
        assert_int_equal(RUN(SH("cat; echo b >&2; exit 3"), .input = "a", .ends_with_parent = forks), 3);
        assert_string_equal(output, "ab\n");
        assert_int_equal(RUN(SH("cat; echo b >&2"), .on_errors = on_errors, .ends_with_parent = forks), 0);
        assert_string_equal(output, "");
        assert_string_equal(errors, "b\n");
    }
    assert_int_equal(RUN(SH("cat; head -c 1000000 /dev/zero"), .input = "a\0b", .input_size = 3), 0);
    assert_int_equal(output_size, 1000003);
}

static void test_environment_and_user(void **state)
{
    (void)state;
    assert_int_equal(RUN(SH("exit $A$HOME"), .environment = (const char *[]){"A=4", NULL}), 4);
    assert_int_equal(RUN(SH("exit $A"), .variable = (char[]){"A=5"}), 5);
    (void)RUN(SH("id -u; id -G"), .owner = &(struct owner){65533, 65532});
    assert_string_equal(output, geteuid() == 0 ? "65533\n65532\n" : "ERROR: Operation not permitted\n");
}

static void test_failures(void **state)
{
    const char *missing[] = {"/nowhere/program", NULL};
    struct rlimit before;
    (void)state;
    assert_int_equal(RUN(.argv = missing), -ENOENT);
    assert_string_equal(e.text, "cannot run /nowhere/program: No such file or directory");
    assert_int_equal(RUN(.argv = missing, .ends_with_parent = true), SUBPROCESS_EXIT_NOT_RUN);
    assert_string_equal(output, "ERROR: it is not installed\n");
    assert_int_equal(RUN(SH("kill -9 $$")), -EIO);
    assert_string_equal(e.text, "sh was ended by signal 9");
    assert_int_equal(RUN(SH("exec yes"), .limit_ms = 50), -ETIMEDOUT);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, before.rlim_max}), 0);
    int rv = RUN(SH("true"));
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(rv, -EMFILE);
}

static void test_descriptors(void **state)
{
    (void)state;
    assert_int_equal(dup2(STDERR_FILENO, 77), 77);
    assert_int_equal(RUN(SH("test -e /dev/fd/77")), 0);
    assert_int_equal(RUN(SH("test -e /dev/fd/77"), .closes_other_fds = true), 1);
    assert_int_equal(RUN(SH("test -e /dev/fd/3"), .closes_other_fds = true, .extra = 77), 0);
    close(77);
}

static void test_group_ends_with_its_program(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(RUN(SH("sleep 100 &"), .has_own_group = true), 0);
    assert_int_equal(RUN(SH("sleep 100 & wait"), .has_own_group = true, .limit_ms = 50), -ETIMEDOUT);
    assert_holders_end(ends);
}

static void test_children_end_with_their_parent(void **state)
{
    int ends[2];
    char byte;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    pid_t pid = subprocess_fork(SUBPROCESS_PLAIN);
    if (pid == 0) {
        const struct subprocess_options o = {SH("echo; exec sleep 100"), .out = ends[1], .ends_with_parent = true};
        _exit(subprocess_fork(SUBPROCESS_WORKER) == 0 ? subprocess_run(&o, NULL) : (int)sleep(100));
    }
    assert_int_equal(read(ends[0], &byte, 1), 1);
    assert_false(subprocess_reap(pid, 5, NULL));
    subprocess_cancel(pid);
    assert_holders_end(ends);
}

static bool holds_signals_back;

/* In place of the C library's. A process that waits for a dead mount gets its signals only afterwards. */
int kill(pid_t pid, int number)
{
    return holds_signals_back ? 0 : (int)syscall(SYS_kill, pid, number);
}

static void test_cancel_leaves_a_child_that_cannot_end(void **state)
{
    (void)state;
    pid_t pid = subprocess_fork(SUBPROCESS_WORKER);
    if (pid == 0) _exit(poll(NULL, 0, PATIENCE_MS));
    holds_signals_back = true;
    subprocess_cancel(pid);
    holds_signals_back = false;
    assert_int_equal(waitpid(pid, NULL, WNOHANG), 0);
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_true(subprocess_reap(pid, PATIENCE_MS, NULL));
}

static void test_child_that_ends_after_its_cancel_is_no_zombie(void **state)
{
    siginfo_t end;
    (void)state;
    pid_t pid = subprocess_fork(SUBPROCESS_WORKER);
    if (pid == 0) _exit(poll(NULL, 0, PATIENCE_MS));
    pid_t other = subprocess_fork(SUBPROCESS_PLAIN);
    if (other == 0) _exit(0);
    holds_signals_back = true;
    subprocess_cancel(pid);
    holds_signals_back = false;
    subprocess_reap_cancelled();
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitid(P_PID, (id_t)pid, &end, WEXITED | WNOWAIT), 0);
    subprocess_reap_cancelled();
    assert_int_equal(kill(pid, 0), -1);
    assert_true(subprocess_reap(other, PATIENCE_MS, NULL)); /* Its end is for its owner. */
}

static void test_detached_copy_becomes_a_program_that_gets_signals(void **state)
{
    int status = 0;
    (void)state;
    pid_t pid = subprocess_fork(SUBPROCESS_DETACHED);
    if (pid == 0 && getsid(0) != getpid()) _exit(1);
    if (pid == 0) subprocess_exec(&(struct subprocess_options){.argv = (const char *[]){"sleep", "100", NULL}});
    assert_true(pid > 0 && kill(pid, SIGTERM) == 0);
    assert_true(subprocess_reap(pid, PATIENCE_MS, &status));
    assert_int_equal(WTERMSIG(status), SIGTERM);
}

/* Two descriptors are free: enough for the parent's pipe, but not for the child's /dev/null. */
static void test_child_without_a_free_descriptor_says_so(void **state)
{
    (void)state;
    int ends[2], spare[2];
    struct rlimit before;
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
    assert_int_equal(pipe(spare), 0);
    close(spare[0]);
    close(spare[1]);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)spare[1] + 1, before.rlim_max}), 0);
    const struct subprocess_options o = {SH("true"), .pid_socket = ends[1], .has_own_group = true,
                                         .closes_other_fds = true, .limit_ms = PATIENCE_MS};
    int rv = subprocess_run(&o, &e);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    pid_t told;
    assert_int_equal(recv(ends[0], &told, sizeof told, MSG_DONTWAIT), sizeof told); /* There was a child. */
    close(ends[0]);
    close(ends[1]);
    assert_int_equal(rv, -EMFILE);
}

/* The program itself looks whether its pid has arrived, so the parent has no part in that. */
static void test_pid_is_sent_before_the_program_runs(void **state)
{
    (void)state;
    int ends[2];
    pid_t told;
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
    struct subprocess_options o = {
        SH("[ $(dd bs=4 count=1 2>/dev/null | od -An -td4) = $$ ] && kill -0 -$$ && echo $(ls /proc/self/fd)"),
        .in = ends[0], .pid_socket = ends[1], .has_own_group = true, .closes_other_fds = true, .limit_ms = PATIENCE_MS};
    assert_int_equal(run(o), 0);
    assert_string_equal(output, "0 1 2 3\n"); /* The last one is the directory. */

    o.argv = (const char *[]){"/no/such/program", NULL};
    assert_int_equal(run(o), -ENOENT);
    assert_int_equal(read(ends[0], &told, sizeof told), sizeof told);
    assert_int_equal(kill(told, 0), -1);

    close(ends[0]); /* The guard is gone, so the program must not run. */
    o.in = 0;
    o.argv = (const char *[]){"true", NULL};
    assert_int_equal(run(o), -EPIPE);
    close(ends[1]);
}

static bool stops_children;

static void stop_child(void)
{
    if (stops_children) (void)raise(SIGSTOP);
}

/* As a signal for the manager's group may do. The alarm ends a test that would wait for ever. */
static int stop_children(void **state)
{
    (void)state;
    stops_children = true;
    (void)alarm(PATIENCE_MS / 1000);
    return pthread_atfork(NULL, NULL, stop_child);
}

static int let_children_run(void **state)
{
    (void)state;
    stops_children = false;
    (void)alarm(0);
    return 0;
}

static void test_child_that_hangs_before_its_program_is_ended_at_its_limit(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
    assert_int_equal(RUN(SH("true"), .pid_socket = ends[1], .has_own_group = true, .closes_other_fds = true,
                         .limit_ms = 50), -ETIMEDOUT);
    close(ends[0]);
    close(ends[1]);
}

static void test_guard_that_hangs_does_not_count_as_started(void **state)
{
    struct guard guard = {0};
    (void)state;
    assert_false(guard_start(&guard));
    assert_int_equal(errno, ETIMEDOUT);
    assert_int_equal(guard.pid, 0);
    stops_children = false;
    assert_true(guard_start(&guard));
    guard_stop(&guard);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_streams),
        cmocka_unit_test(test_environment_and_user),
        cmocka_unit_test(test_failures),
        cmocka_unit_test(test_descriptors),
        cmocka_unit_test(test_child_without_a_free_descriptor_says_so),
        cmocka_unit_test(test_pid_is_sent_before_the_program_runs),
        cmocka_unit_test(test_group_ends_with_its_program),
        cmocka_unit_test(test_children_end_with_their_parent),
        cmocka_unit_test(test_cancel_leaves_a_child_that_cannot_end),
        cmocka_unit_test(test_child_that_ends_after_its_cancel_is_no_zombie),
        cmocka_unit_test(test_detached_copy_becomes_a_program_that_gets_signals),
        cmocka_unit_test_setup_teardown(test_child_that_hangs_before_its_program_is_ended_at_its_limit, stop_children,
                                        let_children_run),
        cmocka_unit_test_setup_teardown(test_guard_that_hangs_does_not_count_as_started, stop_children,
                                        let_children_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
