/* The worker's process: verifier_child.h. The passwords reach it through its socket, never by its arguments. */
#include "manager/verifier_child.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "manager/verify/frames.h"

static_assert((int)WORKER_RELAY_FD == (int)SUBPROCESS_EXTRA_FD, "the worker finds its second socket there");

int child_start(struct child *c, json_t *order, struct relays *relays, struct err *e)
{
    int pair[2], relay_fd = relays_open(relays);
    int rv = relay_fd < 0 ? -relay_fd : socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0 ? 0 : errno;
    if (rv == 0) {
        /* The program is this one, also after an upgrade has replaced its file. */
        const struct subprocess_options options = {.argv = (const char *[]){"regentd", WORKER_ARGUMENT, NULL},
                                                   .path = "/proc/self/exe", .in = pair[1], .extra = relay_fd,
                                                   .closes_other_fds = true};
        rv = -subprocess_start(&c->process, &options, NULL);
        close(pair[1]);
        if (rv != 0) close(pair[0]);
    }
    if (relay_fd >= 0) close(relay_fd);
    if (rv != 0) {
        json_decref(order);
        return err_errno(e, -rv, "the leader cannot start a process");
    }
    c->fd = pair[0];
    child_write(c, order);
    return 0;
}

json_t *child_read(struct child *c)
{
    char *end = memchr(c->line, '\n', c->used);
    if (end == NULL) {
        ssize_t n = recv(c->fd, c->line + c->used, sizeof c->line - c->used, MSG_DONTWAIT);
        c->is_lost |= n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR);
        if (n > 0) c->used += (size_t)n;
        end = memchr(c->line, '\n', c->used);
    }
    if (end == NULL) return NULL;
    size_t len = (size_t)(end - c->line) + 1;
    json_t *line = json_loadb(c->line, len, 0, NULL);
    c->used -= len;
    memmove(c->line, c->line + len, c->used);
    c->is_lost |= line == NULL;
    return line;
}

/* The worker reads each line before it gets the next, so the socket has room. */
void child_write(struct child *c, json_t *line)
{
    static char text[WORKER_LINE_SIZE];
    size_t len = json_dumpb(line, text, sizeof text - 1, JSON_COMPACT);
    json_decref(line);
    MUST(len > 0 && len < sizeof text - 1);
    text[len++] = '\n';
    c->is_lost |= send(c->fd, text, len, MSG_DONTWAIT | MSG_NOSIGNAL) != (ssize_t)len;
    explicit_bzero(text, len);
}

bool child_end(struct child *c, bool may_wait)
{
    if (c->process.pid == 0) return true;
    if (!c->is_killed) {
        subprocess_kill(&c->process);
        close(c->fd);
        c->is_killed = true;
    }
    if (may_wait) (void)subprocess_wait(&c->process);
    if (!subprocess_poll(&c->process)) return false;
    memset(c, 0, sizeof *c);
    return true;
}
