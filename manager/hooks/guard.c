/* The guard of a program: guard.h. A fork, which stalls the loop for a moment: only a power-off has one. */
#include "manager/hooks/guard.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* The manager has threads, so only system calls are made here. */
static _Noreturn void watch(int socket)
{
    struct pollfd manager = {.fd = STDIN_FILENO, .events = POLLIN};
    pid_t group = 0, told;
    (void)setsid(); /* A signal that freezes the manager's group leaves it running. */
    (void)dup2(socket, STDIN_FILENO);
    closefrom(STDIN_FILENO + 1);
    while (poll(&manager, 1, group != 0 ? GUARD_MS : -1) == 1 && read(manager.fd, &told, sizeof told) == sizeof told)
        group = told;
    if (group > 1) (void)kill(-group, SIGKILL);
    _exit(0);
}

bool guard_start(struct guard *g)
{
    int ends[2];
    sigset_t all, before;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return false;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before); /* The manager's handlers must not run there. */
    pid_t pid = fork();
    if (pid == 0) watch(ends[0]);
    int cause = errno;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    close(ends[0]);
    if (pid > 0) *g = (struct guard){pid, ends[1]};
    else close(ends[1]);
    errno = cause;
    return pid > 0;
}

void guard_renew(const struct guard *g, pid_t group)
{
    if (g->pid != 0) (void)send(g->socket, &group, sizeof group, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void guard_stop(struct guard *g)
{
    if (g->pid == 0) return;
    (void)kill(g->pid, SIGKILL);
    while (waitpid(g->pid, NULL, 0) < 0 && errno == EINTR) continue;
    close(g->socket);
    *g = (struct guard){0};
}
