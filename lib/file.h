/* Files that are whole or absent. */
#ifndef REGENT_FILE_H
#define REGENT_FILE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "lib/base/err.h"

/* Replaces 'path' by 'size' bytes at 'data': write to path.new, fsync, rename, fsync of the directory. 'path' is whole
 * (old or new) at any moment. Returns 0 or negative errno (-ENOSPC also for a short write). */
int file_write_atomic(const char *path, const void *data, size_t size, mode_t mode, struct err *e) MUST_CHECK;
/* The same for a regular file that exists. It keeps its mode, and, when root does this, its owner. */
int file_replace(const char *path, const void *data, size_t size, struct err *e) MUST_CHECK;
/* As file_write_atomic(), but without fsync: after a crash of the host 'path' may be old or empty. */
int file_write_unsynced(const char *path, const void *data, size_t size, mode_t mode, struct err *e) MUST_CHECK;

/* As file_write_atomic(), for a few bytes that must be stored on a full disk too: path.spare holds a block for them.
 * That helps only where an overwrite needs no room, so not on btrfs or ZFS. One process writes 'path'. */
int file_write_with_spare(const char *path, const void *data, size_t size, mode_t mode, struct err *e) MUST_CHECK;
/* Creates that spare if it is missing and there is room, as each such write does. */
void file_keep_spare(const char *path, mode_t mode);

/* Reads a whole file of at most 'max' bytes into malloc'd memory with a NUL behind. The caller frees '*data'. */
int file_read(const char *path, size_t max, char **data, size_t *size, struct err *e) MUST_CHECK;

/* As write() and read(), but until all is written, and until 'to' is full or the file ends. Errors: negative errno. */
int file_write_all(int fd, const char *data, size_t size) MUST_CHECK;
ssize_t file_read_all(int fd, void *to, size_t size) MUST_CHECK;

/* The result of stat(): enough to see that a file was replaced or rewritten. All zero: there is none. */
struct file_look {
    uint64_t device, inode, size;
    int64_t changed_ns;
};
/* 'path' may be empty. */
struct file_look file_look_at(const char *path);
/* Looks again. True when the file differs from '*look', which is then updated. */
bool file_has_changed(const char *path, struct file_look *look);

/* Creates 'path' and its missing parents (mode for the last). Existing directories are fine. */
int file_make_dirs(const char *path, mode_t mode, struct err *e) MUST_CHECK;

/* Removes a directory of our own making with all that is in it, as far as that works. Follows no link. */
void file_remove_tree(const char *path);

/* Opens (creating) and locks 'path' for this process: returns the fd (keep it open), -EBUSY when another holds it. */
int file_lock(const char *path, struct err *e) MUST_CHECK;
/* The same, and on a read-only disk it locks the file that is there. */
int file_lock_even_read_only(const char *path, struct err *e) MUST_CHECK;

/* -EPERM when 'dir' belongs to another user: what we write there would be ours, and regentd could not read it. A
 * missing 'dir' is no error here. */
int file_check_owner(const char *dir, struct err *e) MUST_CHECK;

#endif
