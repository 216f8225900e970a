/* The only place that starts processes: other programs, without a shell, and copies of this process.
 *
 * The end of a program is that of its process, not of its output: a daemon that it has left may keep that open. */
#ifndef REGENT_LIB_SUBPROCESS_H
#define REGENT_LIB_SUBPROCESS_H

#include <poll.h>
#include <sys/types.h>

#include "lib/base/err.h"
#include "lib/base/mtime.h"

enum { SUBPROCESS_CHUNK_SIZE = 2048, SUBPROCESS_EXTRA_FD = 3, SUBPROCESS_EXIT_NOT_RUN = 127 };
enum { SUBPROCESS_DISCARD = -1, SUBPROCESS_FOREVER = -1, SUBPROCESS_NO_EXIT = -1 };

struct owner {
    uid_t uid;
    gid_t gid;
};

/* Gets up to SUBPROCESS_CHUNK_SIZE bytes, with a NUL behind them. */
typedef void subprocess_reader(void *arg, const char *bytes, size_t size);

/* Only 'argv' is required. Nothing but 'arg' is used after the start. */
struct subprocess_options {
    const char *const *argv;
    const char *path;               /* NULL: argv[0], a path or a name in PATH. */
    const char *const *environment; /* NULL: ours. */
    const char *input;              /* It becomes a file, so the program need not read it. */
    size_t input_size;              /* 0: up to the NUL. */
    int in;                         /* A descriptor instead. With neither there is nothing to read. */
    int out, errors;                /* Descriptors, or SUBPROCESS_DISCARD; 0: ours. */
    int extra;                      /* A descriptor that it gets as SUBPROCESS_EXTRA_FD. */
    subprocess_reader *on_output;   /* Instead of 'out' and 'errors'. */
    subprocess_reader *on_errors;   /* NULL: 'on_output' gets both. */
    void *arg;
    int64_t limit_ms;       /* Then it is killed. 0: never. */
    bool closes_other_fds;  /* A manager's session with a server would live on in the program, with its lock. */
    bool has_own_group;     /* And no signal blocked or ignored. The whole group is killed when the program ends. */
    /* These need a fork, which a manager cannot afford: it would stall its loop. A program that cannot be executed then
     * says so on its stderr, and ends with SUBPROCESS_EXIT_NOT_RUN. */
    bool ends_with_parent;
    const struct owner *owner; /* It runs as that user. */
    char *variable;            /* NAME=VALUE, added to our environment. */
    /* A socket that gets its pid before it runs, whatever becomes of us meanwhile. That needs a fork too, and is only
     * for a program with its own group and without other descriptors. */
    int pid_socket;
};

/* All zero: none runs. */
struct subprocess {
    pid_t pid;
    bool has_own_group;
    struct mono deadline;
    struct pollfd pipes[2]; /* Its output and its errors; -1: closed. */
    subprocess_reader *readers[2];
    void *arg;
    /* When it has ended. */
    bool is_late;
    int exit_code; /* SUBPROCESS_NO_EXIT: it has not started, or was killed. */
    int signal;
};

#define SUBPROCESS_NO_SCRIPT "its first line must be #! and an interpreter, without a carriage return"

/* Without running it. Returns 0, or negative errno with "cannot execute PATH: why". 'by_shell': a shell starts it, and
 * so runs a script without #! too. */
int subprocess_check(const char *path, bool by_shell, struct err *e) MUST_CHECK;
/* Returns 0, or negative errno with "cannot run NAME: why". */
int subprocess_start(struct subprocess *p, const struct subprocess_options *options, struct err *e) MUST_CHECK;
/* Passes on its output and enforces its limit, without blocking. True when it has ended, or none runs. */
bool subprocess_poll(struct subprocess *p);
/* The same until it has ended. Returns its exit code. */
int subprocess_wait(struct subprocess *p);
/* SIGKILL; one of the two above then finds its end. Harmless when none runs. */
void subprocess_kill(const struct subprocess *p);
/* Start and wait. Returns the exit code; else as the start, -ETIMEDOUT after the limit, or -EIO after a signal. */
int subprocess_run(const struct subprocess_options *options, struct err *e) MUST_CHECK;

/* --- copies of this process --- */

enum subprocess_kind {
    SUBPROCESS_PLAIN,
    SUBPROCESS_WORKER,   /* It ends with its parent, and leads a process group. */
    SUBPROCESS_DETACHED, /* No signal for its parent's group reaches it, and no handler of its parent runs in it. */
};

/* As fork(). */
pid_t subprocess_fork(enum subprocess_kind kind);
/* Turns a copy into a program. Not for options with 'input' or a reader. */
[[noreturn]] void subprocess_exec(const struct subprocess_options *options);
/* True when the copy has ended within 'wait_ms', which may be SUBPROCESS_FOREVER. 'status' is that of waitpid(). */
bool subprocess_reap(pid_t pid, int64_t wait_ms, int *status);
/* Kills the copy and the group that it leads, and waits for it, but only briefly: on a mount that hangs it may not end
 * for long. It then finishes one system call at most, and is left to waitpid(-1). Harmless unless 'pid' is positive. */
void subprocess_cancel(pid_t pid);
/* Reaps those that have ended since. Only for a process that never calls waitpid(-1): after that, another child may
 * have the same number. */
void subprocess_reap_cancelled(void);

#endif
