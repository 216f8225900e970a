/* Files that are whole or absent.
 *
 * A file is replaced by writing a neighbour, making that durable, renaming it over the old one and making the rename
 * durable. A crash leaves the old file, or the new one; a left-over neighbour is overwritten next time. */
#include "lib/file.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/text.h"

enum { FILE_PARENT_MODE = 0755 };
#define NO_OWNER ((uid_t)-1)

struct manner {
    mode_t mode;
    uid_t uid;
    gid_t gid;
    bool syncs;
};

static int sync_parent(const char *path)
{
    char copy[PATH_MAX];
    int fd, rv = 0;

    (void)TEXT_COPY(copy, path);
    fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return -errno;
    if (fsync(fd) != 0) rv = -errno;
    (void)close(fd);
    return rv;
}

int file_write_all(int fd, const char *data, size_t size)
{
    while (size > 0) {
        ssize_t n = write(fd, data, size);

        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return -errno;
        if (n == 0) return -ENOSPC;
        data += n;
        size -= (size_t)n;
    }
    return 0;
}

static int fill(int fd, const void *data, size_t size, const struct manner *like)
{
    int rv = file_write_all(fd, data, size);

    if (rv == 0 && like->uid != NO_OWNER && fchown(fd, like->uid, like->gid) != 0) rv = -errno;
    if (rv == 0 && fchmod(fd, like->mode) != 0) rv = -errno; /* The umask is not asked. */
    if (rv == 0 && like->syncs && fsync(fd) != 0) rv = -errno;
    return rv;
}

static int write_like(const char *path, const void *data, size_t size, const struct manner *like, struct err *e)
{
    char neighbour[PATH_MAX];
    struct text t = TEXT_ON(neighbour);
    int fd, rv;

    text_addf(&t, "%s.new", path);
    if (t.cut) return err_errno(e, -ENAMETOOLONG, "save %s", path);
    (void)unlink(neighbour); /* Left over from a crash. */
    fd = open(neighbour, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, like->mode & S_IRWXU);
    if (fd < 0) return err_errno(e, -errno, "save %s: create %s", path, neighbour);
    rv = fill(fd, data, size, like);
    if (close(fd) != 0 && rv == 0) rv = -errno;
    if (rv == 0 && rename(neighbour, path) != 0) rv = -errno;
    if (rv == 0 && like->syncs) rv = sync_parent(path);
    if (rv == 0) return 0;
    (void)unlink(neighbour);
    return err_errno(e, rv, "save %s", path);
}

int file_write_atomic(const char *path, const void *data, size_t size, mode_t mode, struct err *e)
{
    return write_like(path, data, size, &(struct manner){.mode = mode, .uid = NO_OWNER, .syncs = true}, e);
}

int file_write_unsynced(const char *path, const void *data, size_t size, mode_t mode, struct err *e)
{
    return write_like(path, data, size, &(struct manner){.mode = mode, .uid = NO_OWNER}, e);
}

int file_replace(const char *path, const void *data, size_t size, struct err *e)
{
    struct stat old;

    if (lstat(path, &old) != 0) return err_errno(e, -errno, "replace %s", path);
    if (!S_ISREG(old.st_mode)) return err_set(e, -EINVAL, "%s is no regular file, so it is not replaced", path);
    old.st_mode &= ACCESSPERMS;
    if (geteuid() != 0) old.st_uid = NO_OWNER;
    return write_like(path, data, size, &(struct manner){old.st_mode, old.st_uid, old.st_gid, .syncs = true}, e);
}

static bool name_spare(const char *path, char spare[PATH_MAX])
{
    return snprintf(spare, PATH_MAX, "%s.spare", path) < PATH_MAX;
}

void file_keep_spare(const char *path, mode_t mode)
{
    char spare[PATH_MAX];

    if (name_spare(path, spare) && access(spare, F_OK) != 0) (void)!file_write_atomic(spare, "\n", 1, mode, NULL);
}

/* 'path' itself is never overwritten, so neither a reader nor a crash finds a part. The old file is the next spare. */
static bool exchange_with_spare(const char *path, const void *data, size_t size)
{
    char spare[PATH_MAX];

    if (!name_spare(path, spare)) return false;
    if (sync_parent(path) != 0) return false; /* Until the last exchange is durable, the spare may be 'path' on disk. */
    int fd = open(spare, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return false;
    bool is_written = file_write_all(fd, data, size) == 0 && ftruncate(fd, (off_t)size) == 0 && fsync(fd) == 0;
    if (close(fd) != 0 || !is_written) return false;
    return renameat2(AT_FDCWD, spare, AT_FDCWD, path, RENAME_EXCHANGE) == 0 && sync_parent(path) == 0;
}

int file_write_with_spare(const char *path, const void *data, size_t size, mode_t mode, struct err *e)
{
    struct err first = {0};
    int rv = file_write_atomic(path, data, size, mode, &first);

    if (rv == 0) file_keep_spare(path, mode);
    if (rv == 0 || ((rv == -ENOSPC || rv == -EDQUOT) && exchange_with_spare(path, data, size))) return 0;
    return err_set(e, rv, "%s", first.text);
}

ssize_t file_read_all(int fd, void *to, size_t size)
{
    size_t len = 0;

    while (len < size) {
        ssize_t n = read(fd, (char *)to + len, size - len);

        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return -errno;
        if (n == 0) break;
        len += (size_t)n;
    }
    return (ssize_t)len;
}

int file_read(const char *path, size_t max, char **data, size_t *size, struct err *e)
{
    char *buffer;
    ssize_t n;
    int fd;

    *data = NULL;
    *size = 0;
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0) return err_errno(e, -errno, "read %s", path);
    buffer = malloc(max + 2);
    if (buffer == NULL) {
        (void)close(fd);
        return err_errno(e, -ENOMEM, "read %s", path);
    }
    n = file_read_all(fd, buffer, max + 1);
    (void)close(fd);
    if (n < 0 || (size_t)n > max) {
        free(buffer);
        if (n < 0) return err_errno(e, (int)n, "read %s", path);
        return err_set(e, -EFBIG, "read %s: it has more than %zu bytes", path, max);
    }
    buffer[n] = '\0';
    *data = buffer;
    *size = (size_t)n;
    return 0;
}

/* Creates one directory; one that is there is fine. */
static int make_dir(const char *path, mode_t mode)
{
    struct stat st;

    if (mkdir(path, mode) == 0) return sync_parent(path);
    if (errno != EEXIST) return -errno;
    if (stat(path, &st) != 0) return -errno;
    return S_ISDIR(st.st_mode) ? 0 : -ENOTDIR;
}

int file_make_dirs(const char *path, mode_t mode, struct err *e)
{
    char part[PATH_MAX];
    size_t len;
    int rv;

    if (path[0] == '\0') return err_set(e, -EINVAL, "create directory: its name is empty");
    if (!TEXT_COPY(part, path)) return err_errno(e, -ENAMETOOLONG, "create directory %s", path);
    len = strlen(part);
    while (len > 1 && part[len - 1] == '/') part[--len] = '\0';
    for (size_t i = 1; i < len; i++) {
        if (part[i] != '/' || part[i - 1] == '/') continue;
        part[i] = '\0';
        rv = make_dir(part, FILE_PARENT_MODE);
        if (rv != 0) return err_errno(e, rv, "create directory %s", part);
        part[i] = '/';
    }
    rv = make_dir(part, mode);
    return rv == 0 ? 0 : err_errno(e, rv, "create directory %s", part);
}

/* The process that holds the lock, as it wrote itself into the file; for the message only. */
static void read_holder(int fd, char *to, size_t size)
{
    ssize_t n = pread(fd, to, size - 1, 0);

    to[n > 0 ? n : 0] = '\0';
    to[strspn(to, "0123456789")] = '\0';
}

static int open_and_lock(const char *path, int flags, struct err *e)
{
    char holder[16];
    int fd, rv;

    fd = open(path, flags | O_CLOEXEC, 0600);
    if (fd < 0) return err_errno(e, -errno, "lock %s", path);
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        rv = errno == EWOULDBLOCK ? -EBUSY : -errno;
        read_holder(fd, holder, sizeof holder);
        (void)close(fd);
        if (rv != -EBUSY) return err_errno(e, rv, "lock %s", path);
        if (holder[0] == '\0') return err_set(e, rv, "lock %s: another process holds it", path);
        return err_set(e, rv, "lock %s: process %s holds it", path, holder);
    }
    /* The number only helps a message: on a full disk the lock holds all the same. */
    if (ftruncate(fd, 0) == 0) (void)dprintf(fd, "%d\n", (int)getpid());
    return fd;
}

int file_lock(const char *path, struct err *e)
{
    return open_and_lock(path, O_RDWR | O_CREAT, e);
}

int file_lock_even_read_only(const char *path, struct err *e)
{
    int fd = file_lock(path, NULL);

    if (fd >= 0) return fd;
    return fd == -EROFS && access(path, F_OK) == 0 ? open_and_lock(path, O_RDONLY, e) : file_lock(path, e);
}

int file_check_owner(const char *dir, struct err *e)
{
    struct stat st;
    if (stat(dir, &st) != 0 || st.st_uid == geteuid()) return 0;
    const struct passwd *owner = getpwuid(st.st_uid);
    const char *name = owner != NULL ? owner->pw_name : "?";
    return err_set(e, -EPERM, "%s belongs to the user %s (%u): run this as that user (runuser -u %s -- ...), "
                   "or regentd can not read what is written there; nothing was changed",
                   dir, name, (unsigned)st.st_uid, name);
}

struct file_look file_look_at(const char *path)
{
    struct stat st;

    if (path[0] == '\0' || stat(path, &st) != 0) return (struct file_look){0};
    return (struct file_look){.device = st.st_dev,
                              .inode = st.st_ino,
                              .size = (uint64_t)st.st_size,
                              .changed_ns = st.st_ctim.tv_sec * INT64_C(1000000000) + st.st_ctim.tv_nsec};
}

bool file_has_changed(const char *path, struct file_look *look)
{
    struct file_look before = *look;

    *look = file_look_at(path);
    return memcmp(&before, look, sizeof before) != 0;
}

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *at)
{
    (void)status;
    (void)type;
    (void)at;
    return remove(path);
}

void file_remove_tree(const char *path)
{
    (void)nftw(path, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}
