/* deploy/script/ssh.sh and its caller in C, with mocks of ssh, id and sudo that run all here. No packet is sent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "cmd/regent/deploy/ssh.c"
#include "lib/file.h"

#define FAR "192.0.2.1" /* Reserved for documentation, so never this machine. */
#define LOGGED_IN "regent: logged in"
#define LOGIN "for last; do :; done; echo Welcome; printf back; exec sh -c \"$last\""

static char dir[] = "/tmp/regent-test-ssh-XXXXXX";
static const char *const programs[] = {"ssh", "id", "sudo"};
static struct ssh_result result;
static struct err error;

static void stand_in(const char *program, const char *script)
{
    char path[128], text[512];
    (void)snprintf(path, sizeof path, "%s/%s", dir, program);
    (void)snprintf(text, sizeof text, "#!/bin/sh\n%s\n", script);
    assert_int_equal(file_write_atomic(path, text, strlen(text), 0700, NULL), 0);
}

static int with_mocks(void **state)
{
    (void)state;
    stand_in("ssh", LOGIN);
    stand_in("id", "echo 0");
    stand_in("sudo", "echo 'sudo: a password is required' >&2; exit 1");
    return unsetenv("REGENT_SSH");
}

static int run_with(const char *login, struct ssh_command command)
{
    if (command.host == NULL) command.host = FAR;
    assert_int_equal(ssh_check(login, &error), 0);
    command.login = login;
    return ssh_run(&command, &result, &error);
}

static int run_script(const char *script)
{
    return run_with(NULL, (struct ssh_command){.words = {"sh", "-c", script}});
}

static void text_stays_text(void **state)
{
    (void)state;
    struct ssh_command command = {.words = {"sh", "-c", "printf '[%s]' \"$@\"; cat", "sh", "it's",
                                            "$(echo no) `echo no` \"a  b\"\\", "", "-n\n*"},
                                  .input = "in", .input_size = 2};
    assert_int_equal(run_with(NULL, command), 0);
    assert_string_equal(result.out, "[it's][$(echo no) `echo no` \"a  b\"\\][][-n\n*]in");
}

static void our_options_follow_the_users(void **state)
{
    (void)state;
    stand_in("ssh", "printf '[%s]' \"$@\" >&2; " LOGIN);
    assert_int_equal(setenv("REGENT_SSH", "ssh -l other", 1), 0);
    assert_int_equal(run_with("ssh  -i 'my key' -l \"ad\"min", (struct ssh_command){.words = {"true"}}), 0);
    assert_non_null(strstr(result.errors, "[-i][my key][-l][admin][-T][-o][BatchMode=yes]"));
    assert_non_null(strstr(result.errors, "[--][" FAR "]"));
    assert_int_equal(run_script("true"), 0);
    assert_non_null(strstr(result.errors, "[-l][other][-T]"));
}

static void bad_input_runs_nothing(void **state)
{
    (void)state;
    const char *const logins[] = {"", " ", "-l admin", "ssh 'open"}, *const hosts[] = {"", "-v", "a b", "me@host"};
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(ssh_check(logins[i], &error), -EINVAL);
        assert_int_equal(run_with(NULL, (struct ssh_command){.host = hosts[i], .words = {"true"}}), -EINVAL);
    }
    assert_int_equal(run_with("/no/such/ssh", (struct ssh_command){.words = {"true"}}), -EINVAL);
}

static void failures_are_told_apart(void **state)
{
    (void)state;
    assert_int_equal(run_script("echo first >&2; echo last >&2; exit 255"), -EIO);
    assert_string_equal(error.text, "the command on " FAR " has failed with exit code 254: last");
    stand_in("id", "echo 1000");
    assert_int_equal(run_script("true"), -EPERM);
    assert_non_null(strstr(error.text, "a password is required"));
    stand_in("sudo", "[ \"$1 $2\" = '-n --' ] && shift 2 && exec \"$@\"");
    assert_int_equal(run_script("true"), 0);
    stand_in("ssh", "echo '" LOGGED_IN "'; exit 255");
    assert_int_equal(run_script("true"), -ECONNRESET);
    stand_in("ssh", "echo 'Host key verification failed.' >&2; exit 255");
    assert_int_equal(run_script("true"), -EHOSTUNREACH);
    assert_non_null(strstr(error.text, "can not log in to " FAR ": Host key verification failed;"));
    assert_int_equal(result.exit_code, -1);
}

static void output_and_time_are_bounded(void **state)
{
    (void)state;
    assert_int_equal(run_script("seq 100000; seq 100000 >&2"), 0);
    assert_true(strlen(result.out) == SSH_OUT_SIZE - 1 && strncmp(result.out, "1\n2\n", 4) == 0);
    assert_string_equal(result.errors + strlen(result.errors) - 7, "100000\n");
    stand_in("ssh", "echo '" LOGGED_IN "'; exec sleep 20");
    assert_int_equal(run_with(NULL, (struct ssh_command){.words = {"true"}, .limit_s = 1}), -ETIMEDOUT);
}

static void root_needs_no_ssh_for_this_machine(void **state)
{
    (void)state;
    stand_in("ssh", "exit 255");
    const struct ssh_command here = {.host = "127.0.0.1", .words = {"sh", "-c", "echo \"$HOME$APT_CONFIG\""}};
    assert_int_equal(setenv("APT_CONFIG", "/of/the/operator", 1), 0);
    assert_int_equal(run_with(NULL, here), 0);
    assert_string_equal(result.out, "/root\n");
    stand_in("id", "echo 1000");
    assert_int_equal(run_with(NULL, here), -EHOSTUNREACH);
    assert_true(ssh_is_this_machine("localhost") && !ssh_is_this_machine(FAR));
}

static int make_dir(void **state)
{
    char path[128];
    (void)state;
    if (mkdtemp(dir) == NULL) return -1;
    (void)snprintf(path, sizeof path, "%s:/usr/bin:/bin", dir);
    return setenv("PATH", path, 1);
}

static int remove_dir(void **state)
{
    char path[128];
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir, programs[i]);
        (void)unlink(path);
    }
    return rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(text_stays_text, with_mocks),
        cmocka_unit_test_setup(our_options_follow_the_users, with_mocks),
        cmocka_unit_test_setup(bad_input_runs_nothing, with_mocks),
        cmocka_unit_test_setup(failures_are_told_apart, with_mocks),
        cmocka_unit_test_setup(output_and_time_are_bounded, with_mocks),
        cmocka_unit_test_setup(root_needs_no_ssh_for_this_machine, with_mocks),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
