/* The guard of a program: guard.h. A fork, which stalls the loop for a moment, so most hooks have none. */
#include "manager/hooks/guard.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/subprocess.h"

/* The manager has threads, so only system calls are made here. */
[[noreturn]] static void watch(int socket)
{
    struct pollfd manager = {.fd = STDIN_FILENO, .events = POLLIN};
    pid_t group = 0, told;
    (void)dup2(socket, STDIN_FILENO);
    closefrom(STDIN_FILENO + 1);
    (void)send(manager.fd, "", 1, MSG_NOSIGNAL);
    while (poll(&manager, 1, group != 0 ? GUARD_MS : -1) == 1 && read(manager.fd, &told, sizeof told) == sizeof told)
        group = told;
    if (group > 1) (void)kill(-group, SIGKILL);
    _exit(0);
}

/* Returns 0 or errno. It waits so briefly that no other guard takes the manager for frozen. */
static int await_ready(int socket)
{
    char ready;
    if (TEMP_FAILURE_RETRY(poll(&(struct pollfd){.fd = socket, .events = POLLIN}, 1, GUARD_MS / 2)) != 1)
        return ETIMEDOUT;
    return read(socket, &ready, 1) == 1 ? 0 : EPIPE;
}

bool guard_start(struct guard *g)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return false;
    pid_t pid = subprocess_fork(SUBPROCESS_DETACHED); /* It runs on when the manager's group is frozen. */
    if (pid == 0) watch(ends[0]);
    int cause = errno;
    close(ends[0]);
    /* Until it has a group of its own, a signal to that of the manager would hit it too. */
    if (pid > 0) cause = await_ready(ends[1]);
    if (cause == 0) {
        *g = (struct guard){pid, ends[1]};
        return true;
    }
    subprocess_cancel(pid);
    close(ends[1]);
    errno = cause;
    return false;
}

void guard_renew(const struct guard *g, pid_t group)
{
    if (g->pid != 0) (void)send(g->socket, &group, sizeof group, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void guard_stop(struct guard *g)
{
    if (g->pid == 0) return;
    subprocess_cancel(g->pid);
    close(g->socket);
    *g = (struct guard){0};
}
