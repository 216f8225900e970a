/* regent-host-add REGENT LOCK SECONDS: the service behind regent-host-add.socket (docs/operate/dashboard.md).
 *
 * It runs as root, with a connection as its stdin, so it trusts nothing in the request (manager/http/host_request.h),
 * and runs only `REGENT host add`. All output goes to the journal, too. Failure modes: the request is wrong or late
 * (exit code 2 for the client); another run has the LOCK (5); the command takes more than SECONDS (it is killed; 1);
 * the client leaves or does not read (the command continues). */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/subprocess.h"
#include "manager/http/host_request.h"
#include "proto/client.h"

enum { CLIENT_FD = STDIN_FILENO, CLIENT_WAIT_S = 5, POLL_MS = 100, LIMIT_MAX_S = 86400 };

/* After a part is lost nothing more is sent, so that the client does not take the rest for the whole. */
static void send_to_client(const char *data, size_t size)
{
    if (send(CLIENT_FD, data, size, MSG_NOSIGNAL) != (ssize_t)size) (void)shutdown(CLIENT_FD, SHUT_RDWR);
}

/* What a host prints must not control a terminal, or pass for the exit code. */
static void tell(void *arg, const char *text, size_t size)
{
    char plain[SUBPROCESS_CHUNK_SIZE] = "";
    size_t kept = 0;
    (void)arg;
    MUST(size <= sizeof plain);
    for (size_t i = 0; i < size; i++) {
        bool is_plain = text[i] == '\n' || text[i] == '\t' || (text[i] >= ' ' && text[i] <= '~');
        if (text[i] != '\r') plain[kept++] = is_plain ? text[i] : '?';
    }
    (void)!write(STDOUT_FILENO, plain, kept);
    send_to_client(plain, kept);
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

/* Returns the exit code of the command, or a negative errno. */
static int run(const char *regent, const struct host_request *r, unsigned limit_s, struct err *e)
{
    const char *argv[] = {regent, "host", "add", r->host, "--cluster", r->cluster, r->is_dry ? "--dry-run" : NULL,
                          NULL};
    dprintf(STDOUT_FILENO, "regent host add %s --cluster %s%s\n", r->host, r->cluster, r->is_dry ? " --dry-run" : "");
    MUST(setenv("REGENT_REPORT_PROGRESS", "1", 1) == 0);
    int code = subprocess_run(&(struct subprocess_options){.argv = argv, .on_output = tell, .has_own_group = true,
                                                           .limit_ms = limit_s * INT64_C(1000)}, e);
    if (code != -ETIMEDOUT) return code;
    return err_set(e, code, "the command was ended after %u s; it continues when it is repeated", limit_s);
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
        tell(NULL, line, (size_t)snprintf(line, sizeof line, "regent-host-add: %s\n", e.text));
        code = code == -EINVAL ? CLIENT_USAGE : code == -EBUSY ? CLIENT_REFUSED : CLIENT_FAILED;
    }
    dprintf(STDOUT_FILENO, "exit code %d\n", code);
    send_to_client((const char[]){'\0', (char)code}, 2);
    return 0; /* A host that is refused is no failure of this unit. */
}
