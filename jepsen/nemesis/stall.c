/* Stalled storage for one process: preloaded, it lets every sync wait while the file $REGENT_STALL_FILE exists. Unlike
 * a frozen file system it needs no privilege, and leaves no process that cannot be killed. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int sync_late(long call, int fd)
{
    const struct timespec pause = {.tv_nsec = 10000000};
    const char *file = getenv("REGENT_STALL_FILE");
    while (file != NULL && access(file, F_OK) == 0) (void)nanosleep(&pause, NULL);
    return (int)syscall(call, fd);
}

int fsync(int fd)
{
    return sync_late(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    return sync_late(SYS_fdatasync, fd);
}
