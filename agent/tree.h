/* Directories with all that is in them. No function follows a symbolic link. */
#ifndef REGENT_AGENT_TREE_H
#define REGENT_AGENT_TREE_H

#include <stdint.h>

#include "agent/tool.h"

enum { PATH_SIZE = 768 };

struct path {
    char text[PATH_SIZE];
};

/* printf-formatted; valid until the end of the block. Configured paths have at most 255 characters. */
struct path *path_fill(struct path *to, const char *format, ...) REGENT_PRINTF(2, 3);
#define PATH(...) (path_fill(&(struct path){{0}}, __VA_ARGS__)->text)

/* Also true for a link that leads nowhere. */
bool tree_exists(const char *path);
/* The size of the files. 'data_only': without logs, temporary files and what is hidden, which no copy has. */
uint64_t tree_bytes(const char *path, bool data_only);
/* A checksum of the names and contents of all files, whatever their order. */
int tree_checksum(const char *path, uint64_t *sum, struct err *e) MUST_CHECK;

/* Creates a directory that only 'owner' may enter. An existing one stays as it is. */
int tree_make(const char *path, const struct owner *owner, struct err *e) MUST_CHECK;
/* A missing one is fine. */
int tree_remove(const char *path, struct err *e) MUST_CHECK;
/* Copies a file or a directory to a new name, and gives it to 'owner'. */
int tree_copy(const char *from, const char *to, const struct owner *owner, struct err *e) MUST_CHECK;
/* Moves the entries that match the glob 'pattern' into 'to'; not hidden ones, nor lost+found. */
int tree_move(const char *from, const char *pattern, const char *to, struct err *e) MUST_CHECK;
/* Makes all that was written to its file system durable. */
int tree_sync(const char *path, struct err *e) MUST_CHECK;

/* Does that in a child process all through a copy. The kernel would leave the disk idle for a long time, and the final
 * sync would then write it all at once. */
struct tree_syncer {
    const char *path;
    int fd;
    pid_t pid;
};
int tree_begin_syncing(struct tree_syncer *s, const char *path, struct err *e) MUST_CHECK;
/* As tree_sync(); it also fails for an error that the child has met. */
int tree_end_syncing(struct tree_syncer *s, struct err *e) MUST_CHECK;

#endif
