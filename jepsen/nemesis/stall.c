/* Slow or stalled storage for one process. Preloaded, it lets every sync wait while the file $REGENT_STALL_FILE exists:
 * for a millisecond for each byte of that file, or, if it is empty, until it is gone. Unlike a frozen file system it
 * needs no privilege, and leaves no process that cannot be killed. */
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int sync_late(long call, int fd)
{
    const char *file = getenv("REGENT_STALL_FILE");
    struct stat st = {0};
    while (st.st_size == 0 && file != NULL && stat(file, &st) == 0) {
        (void)usleep(1000 * (useconds_t)(st.st_size > 0 ? st.st_size : 10));
    }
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
