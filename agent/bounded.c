/* Work with a time limit: bounded.h. */
#include "agent/bounded.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/subprocess.h"

static int await(pid_t pid, const struct err *failure, int64_t limit_ms, struct err *e)
{
    int status = 0;
    if (!subprocess_reap(pid, limit_ms, &status)) {
        (void)kill(-pid, SIGKILL); /* Without waiting: on a mount that hangs, a process may not end for long. */
        return err_set(e, -ETIMEDOUT, "no answer within %lld s", (long long)(limit_ms / 1000));
    }
    if (status == 0) return 0;
    return failure->code != 0 ? (*e = *failure).code : err_set(e, -EIO, "a process of the agent has ended early");
}

int bounded_run(bounded_work *work, const void *arg, int64_t limit_ms, struct err *e)
{
    struct err *failure = mmap(NULL, sizeof(*failure), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (failure == MAP_FAILED) return err_set(e, -ENOMEM, "out of memory");
    pid_t pid = subprocess_fork(SUBPROCESS_WORKER);
    if (pid == 0) {
        struct err own = {0};
        own.code = work(arg, &own);
        *failure = own;
        _exit(own.code != 0);
    }
    int rv = pid > 0 ? await(pid, failure, limit_ms, e) : err_errno(e, -errno, "the agent cannot start a process");
    (void)munmap(failure, sizeof(*failure));
    return rv;
}
