/* A process that kills a program when the manager dies or is frozen.
 *
 * A program outlives its parent, and runs on while that is frozen. One that powers off a host must not: another manager
 * leads by then, and the host may be in use again (S3). Nor must a hook that yields (yield.h). */
#ifndef REGENT_MANAGER_HOOKS_GUARD_H
#define REGENT_MANAGER_HOOKS_GUARD_H

#include <sys/types.h>

enum { GUARD_MS = 2000 };

/* All zero: none runs. */
struct guard {
    pid_t pid;
    int socket; /* For subprocess_options.pid_socket: the program is then guarded from its start. */
};

/* Starts it. False, with errno, when it cannot. */
bool guard_start(struct guard *guard);
/* The process group 'group' is killed when no call follows within GUARD_MS, of its start or of the last call. */
void guard_renew(const struct guard *guard, pid_t group);
/* Ends it, and kills nothing else. */
void guard_stop(struct guard *guard);

#endif
