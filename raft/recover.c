/* Makes a new group from one survivor, when the majority of the old one is lost for ever (Raft itself has no solution
 * for that).
 *
 * It works in place, so that no files have to be moved: first a copy of everything, then the file 'node' with the new
 * group id and the mark "recovering", then libraft appends a configuration of this node alone to its log, then the mark
 * is removed. A crash leaves the directory unchanged, perhaps with a copy that the next call replaces; or marked: then
 * every start refuses it, and the next call continues.
 * A configuration that was written twice does no harm. fsm/recover.c adapts the replicated state. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/file.h"
#include "raft/internal.h"
#include "raft/log_read.h"

enum { COPY_FILE_MAX = 64 << 20 };

static int copy_file(const char *from_dir, const char *to_dir, const char *name, struct err *e)
{
    char from[STORAGE_PATH_MAX + 256], to[STORAGE_PATH_MAX + 256];
    char *data = NULL;
    size_t size = 0;
    (void)snprintf(from, sizeof from, "%s/%s", from_dir, name);
    (void)snprintf(to, sizeof to, "%s/%s", to_dir, name);
    int rc = file_read(from, COPY_FILE_MAX, &data, &size, e);
    if (rc == 0) rc = file_write_atomic(to, data, size, 0600, e);
    free(data);
    return rc;
}

static bool is_file(DIR *d, const char *name)
{
    struct stat st;
    return fstatat(dirfd(d), name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode);
}

static int copy_raft(const char *from, const char *to, struct err *e)
{
    int rc = 0;
    DIR *d = opendir(from);
    if (d == NULL) return err_errno(e, -errno, "open %s", from);
    for (struct dirent *entry = readdir(d); entry != NULL && rc == 0; entry = readdir(d)) {
        if (is_file(d, entry->d_name)) rc = copy_file(from, to, entry->d_name, e);
    }
    closedir(d);
    return rc;
}

static int remove_copy(const char *copy, struct err *e)
{
    char raft[STORAGE_PATH_MAX + 16];
    (void)snprintf(raft, sizeof raft, "%s/raft", copy);
    int rc = storage_remove(raft, e);
    return rc == 0 ? storage_remove(copy, e) : rc;
}

/* An existing copy is from a call that ended before the mark. The node may have run since, so the copy is removed,
 * complete or not, and none of its files gets into the new one. Its original still exists. */
static int back_up(const char *dir, const char *backup, struct err *e)
{
    char raft[STORAGE_PATH_MAX], to[STORAGE_PATH_MAX + 8], to_raft[STORAGE_PATH_MAX + 16];
    int rc = storage_path(raft, dir, "raft", e);
    if (rc != 0) return rc;
    (void)snprintf(to, sizeof to, "%s.new", backup);
    (void)snprintf(to_raft, sizeof to_raft, "%s/raft", to);
    rc = remove_copy(to, e);
    if (rc == 0) rc = file_make_dirs(to_raft, 0700, e);
    if (rc == 0) rc = copy_file(dir, to, "node", e);
    if (rc == 0) rc = copy_file(dir, to, "seal", e);
    if (rc == 0) rc = copy_raft(raft, to_raft, e);
    if (rc == 0) rc = remove_copy(backup, e);
    if (rc != 0) return rc;
    if (rename(to, backup) != 0) return err_errno(e, -errno, "rename %s to %s", to, backup);
    return 0;
}

/* Lets libraft append the configuration of this node alone. */
static int append_configuration(const char *dir, const struct raft_node_identity *who, struct err *e)
{
    char raft[STORAGE_PATH_MAX];
    int rc = storage_path(raft, dir, "raft", e);
    return rc == 0 ? bootstrap_write(dir, raft, who, raft_recover, e) : rc;
}

/* Only what a start would accept can be a survivor. */
static int check_log(const char *dir, const struct raft_node_identity *who, struct err *e)
{
    struct seal_state sealed;
    if (who->joining) {
        return err_set(e, -ENOENT, "data_dir %s is of a node that never got the group's log: take another one", dir);
    }
    return preflight(dir, who->id, &sealed, e);
}

static void make_alone(struct raft_node_identity *who)
{
    struct raft_node_member self = {.id = who->id};
    for (unsigned i = 0; i < who->members_n; i++) {
        if (who->members[i].id == who->id) self = who->members[i];
    }
    (void)TEXT_COPY(self.address, who->address);
    if (self.name[0] == '\0') (void)snprintf(self.name, sizeof self.name, "node-%" PRIu64, who->id);
    memset(who->members, 0, sizeof who->members);
    who->members[0] = self;
    who->members_n = 1;
    who->recovering = true;
}

static int recover_locked(const char *dir, uint64_t group_id, uint64_t generation, char *backup, struct err *e)
{
    char name[48];
    struct raft_node_identity who;
    int rc = raft_node_identity(dir, &who, e);
    if (rc == 0) rc = check_log(dir, &who, e);
    if (rc != 0) return rc;
    /* Else an earlier call has not taken effect yet, and its copy is the one to keep. */
    bool is_new = !who.recovering && who.generation < generation;
    (void)snprintf(name, sizeof name, "before-recovery-%" PRIu64, generation);
    rc = storage_path(backup, dir, name, e);
    if (rc == 0 && is_new) rc = back_up(dir, backup, e);
    if (rc != 0) return rc;
    make_alone(&who);
    who.generation = generation;
    if (is_new) who.group_id = group_id;
    rc = storage_save(dir, &who, e);
    if (rc == 0) rc = append_configuration(dir, &who, e);
    if (rc != 0) return rc;
    who.recovering = false;
    return storage_save(dir, &who, e);
}

int raft_node_recover(const char *data_dir, uint64_t group_id, uint64_t generation, char *backup, struct err *e)
{
    int fd = storage_lock(data_dir, e);
    if (fd < 0) return fd;
    int rc = recover_locked(data_dir, group_id, generation, backup, e);
    close(fd);
    return rc;
}
