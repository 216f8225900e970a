/* regent-host-add REGENT LOCK SECONDS: the service behind regent-host-add.socket (docs/dashboard.md).
 *
 * It runs as root, with a connection as its stdin, so it trusts nothing in the request (manager/http/host_request.h),
 * and runs only `REGENT host add`. All output goes to the journal, too. Failure modes: the request is wrong or late
 * (exit code 2 for the client); another run has the LOCK (5); the command takes more than SECONDS (it is killed; 1);
 * the client leaves or does not read (the command continues). */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "manager/http/host_request.h"
#include "proto/client.h"

enum { CLIENT_FD = STDIN_FILENO, CLIENT_WAIT_S = 5, POLL_MS = 100, LIMIT_MAX_S = 86400 };

/* After a part is lost nothing more is sent, so that the client does not take the rest for the whole. */
static void send_to_client(const char *data, size_t size)
{
    if (send(CLIENT_FD, data, size, MSG_NOSIGNAL) != (ssize_t)size) (void)shutdown(CLIENT_FD, SHUT_RDWR);
}

/* What a host prints must not control a terminal, or pass for the exit code. */
static void tell(char *text, size_t size)
{
    size_t kept = 0;
    for (size_t i = 0; i < size; i++) {
        bool is_plain = text[i] == '\n' || text[i] == '\t' || (text[i] >= ' ' && text[i] <= '~');
        if (text[i] != '\r') text[kept++] = is_plain ? text[i] : '?';
    }
    (void)!write(STDOUT_FILENO, text, kept);
    send_to_client(text, kept);
}

static int read_request(struct host_request *request, struct err *e)
{
    char line[HOST_LINE_SIZE] = "";
    const struct mono end = mono_add_ms(clock_mono(), CLIENT_WAIT_S * 1000);
    for (size_t len = 0; len < sizeof line - 1 && strchr(line, '\n') == NULL && mono_before(clock_mono(), end);) {
        if (poll(&(struct pollfd){.fd = CLIENT_FD, .events = POLLIN}, 1, POLL_MS) <= 0) continue;
        ssize_t n = read(CLIENT_FD, line + len, sizeof line - 1 - len);
        if (n <= 0) break;
        len += (size_t)n;
    }
    return host_request_parse(request, line, e);
}

/* In a group of its own, and without the connection. Returns its pid, or a negative errno. */
static pid_t start(const char *regent, const struct host_request *r, int output, struct err *e)
{
    const char *argv[] = {regent, "host", "add", r->host, "--cluster", r->cluster, r->is_dry ? "--dry-run" : NULL,
                          NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    pid_t pid;
    dprintf(STDOUT_FILENO, "regent host add %s --cluster %s%s\n", r->host, r->cluster, r->is_dry ? " --dry-run" : "");
    MUST(posix_spawnattr_init(&attributes) == 0 && posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP) == 0);
    MUST(posix_spawn_file_actions_init(&actions) == 0);
    MUST(posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0) == 0);
    MUST(posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO) == 0);
    MUST(posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO) == 0);
    int rv = posix_spawn(&pid, regent, &actions, &attributes, (char *const *)argv, environ);
    MUST(posix_spawn_file_actions_destroy(&actions) == 0 && posix_spawnattr_destroy(&attributes) == 0);
    return rv == 0 ? pid : err_set(e, -EIO, "cannot run %s: %s", regent, strerror(rv));
}

/* False: nothing has come. */
static bool pass_on(int output, int wait_ms)
{
    char text[4096] = "";
    if (poll(&(struct pollfd){.fd = output, .events = POLLIN}, 1, wait_ms) <= 0) return false;
    ssize_t n = read(output, text, sizeof text);
    if (n > 0) tell(text, (size_t)n);
    return n > 0;
}

/* The end of the output says nothing: a shared connection of ssh may keep it open. Returns as run(). */
static int follow(pid_t pid, int output, unsigned limit_s, struct err *e)
{
    const struct mono end = mono_add_ms(clock_mono(), (int64_t)limit_s * 1000);
    int status = 0;
    while (waitpid(pid, &status, WNOHANG) != pid) {
        (void)pass_on(output, POLL_MS);
        if (mono_before(clock_mono(), end)) continue;
        (void)kill(-pid, SIGKILL);
        (void)waitpid(pid, NULL, 0);
        return err_set(e, -ETIMEDOUT, "the command was ended after %u s; it continues when it is repeated", limit_s);
    }
    while (mono_before(clock_mono(), end) && pass_on(output, 0)) continue;
    if (WIFEXITED(status)) return WEXITSTATUS(status);
    return err_set(e, -EIO, "the command was ended by signal %d", WTERMSIG(status));
}

/* Returns the exit code of the command, or a negative errno. */
static int run(const char *regent, const struct host_request *request, unsigned limit_s, struct err *e)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return err_errno(e, -errno, "cannot run %s", regent);
    pid_t pid = start(regent, request, ends[1], e);
    int rv = pid < 0 ? pid : follow(pid, ends[0], limit_s, e);
    (void)close(ends[0]);
    (void)close(ends[1]);
    return rv;
}

static int serve(const char *regent, const char *lock_path, unsigned limit_s, struct err *e)
{
    struct host_request request;
    if (read_request(&request, e) != 0) return -EINVAL;
    int lock = file_lock(lock_path, e);
    if (lock == -EBUSY) return err_set(e, lock, "another host is being added: see journalctl -t regent-host-add");
    if (lock < 0) return lock;
    int rv = run(regent, &request, limit_s, e);
    (void)close(lock); /* Before the result, which the next request may follow at once. */
    return rv;
}

int main(int argc, char **argv)
{
    const struct timeval wait = {.tv_sec = CLIENT_WAIT_S};
    uint64_t limit_s = 0;
    struct err e = {0};
    if (argc != 4 || !text_to_u64(argv[3], &limit_s) || limit_s > LIMIT_MAX_S ||
        setsockopt(CLIENT_FD, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait) != 0) {
        fputs("regent-host-add is started by regent-host-add.socket; people use `regent host add`\n", stderr);
        return CLIENT_USAGE;
    }
    int code = serve(argv[1], argv[2], (unsigned)limit_s, &e);
    if (code < 0) {
        char line[ERR_TEXT_SIZE + 32] = "";
        tell(line, (size_t)snprintf(line, sizeof line, "regent-host-add: %s\n", e.text));
        code = code == -EINVAL ? CLIENT_USAGE : code == -EBUSY ? CLIENT_REFUSED : CLIENT_FAILED;
    }
    dprintf(STDOUT_FILENO, "exit code %d\n", code);
    send_to_client((const char[]){'\0', (char)code}, 2);
    return 0; /* A host that is refused is no failure of this unit. */
}
