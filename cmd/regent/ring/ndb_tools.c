/* Running ndb_mgm and ndb_restore: ndb_tools.h. No shell sees a name or a path. */
#include "cmd/regent/ring/ndb_tools.h"

#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/subprocess.h"

enum { ARGUMENTS_MAX = 16, LINE_SIZE = 512, CONNECT_SIZE = 4 * FSM_ADDRESS_SIZE + 32, DEPTH_MAX = 6 };
enum { SLOT_TRIES = 40, SLOT_PAUSE_US = 500000 };

/* What is kept of a program's output. */
struct said {
    char error[LINE_SIZE]; /* The first line that reads like one, else the last line. */
    bool has_error;
    uint64_t backup;
    char line[LINE_SIZE]; /* The one that arrives. */
    size_t len;
};

static void hear(struct said *said, char *line)
{
    const char *completed = strstr(line, " completed"), *backup = strstr(line, "Backup ");
    line[strcspn(line, "\r\n")] = '\0';
    if (completed != NULL && backup != NULL) said->backup = strtoull(backup + strlen("Backup "), NULL, 10);
    /* ndb_mgm says only that it has failed, and gives the cause in the last of the lines that follow with a star. */
    if (said->has_error && line[0] == '*') (void)TEXT_COPY(said->error, line + strspn(line, "* "));
    if (said->has_error || line[0] == '\0') return;
    (void)TEXT_COPY(said->error, line);
    said->has_error = strcasestr(line, "error") != NULL || strcasestr(line, "fail") != NULL ||
                      strcasestr(line, "unable") != NULL;
}

static void split_lines(void *arg, const char *bytes, size_t size)
{
    struct said *said = arg;
    for (size_t i = 0; i < size; i++) {
        said->line[said->len++] = bytes[i];
        if (bytes[i] != '\n' && said->len < LINE_SIZE - 1) continue;
        said->line[said->len] = '\0';
        said->len = 0;
        hear(said, said->line);
    }
}

static int run(const char *const *argv, struct said *said, struct err *e)
{
    struct subprocess_options options = {.argv = argv, .on_output = split_lines, .arg = said};
    const char *home = getenv("NDB_HOME");
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/bin/%s", home != NULL ? home : "", argv[0]);
    if (home != NULL && access(path, X_OK) == 0) options.path = path;
    int rv = subprocess_run(&options, e);
    split_lines(said, "\n", 1);
    if (rv == -ENOENT) return err_set(e, rv, "%s is not on this host: put it into PATH, or set NDB_HOME", argv[0]);
    if (rv <= 0 && rv != -EIO) return rv;
    return err_set(e, -EIO, "%s has failed: %s", argv[0], said->error);
}

/* False: it has no management node. */
static bool write_connect(const struct fsm_cluster_spec *cluster, char option[CONNECT_SIZE])
{
    struct text t = text_on(option, CONNECT_SIZE);
    unsigned n = 0;
    text_add(&t, "--ndb-connectstring=");
    for (const struct fsm_node *node = cluster->nodes.list; node < cluster->nodes.list + cluster->nodes.n; node++) {
        if (node->role == NODE_MANAGEMENT && n < 4) text_addf(&t, "%s%s", n++ > 0 ? "," : "", node->address);
    }
    return n > 0;
}

int ndb_tools_check(const struct fsm_cluster_spec *source, const struct fsm_cluster_spec *target, struct err *e)
{
    char connect[CONNECT_SIZE];
    struct said said = {0};
    if (!write_connect(source, connect) || !write_connect(target, connect)) {
        return err_set(e, -EINVAL, "%s declares no management node: add it to `nodes` in its cluster file",
                       write_connect(source, connect) ? target->name : source->name);
    }
    int rv = run((const char *const[]){"ndb_mgm", "--no-defaults", "--version", NULL}, &said, e);
    return rv != 0 ? rv : run((const char *const[]){"ndb_restore", "--no-defaults", "--version", NULL}, &said, e);
}

/* The id is the time. Each cluster would count from 1, also again after a loss of its data, and only the id tells the
 * files of two backups apart. A backup may take less than a second, so each waits for a second of its own. */
static unsigned take_backup_id(void)
{
    enum { SECOND_US = 1000000 };
    int64_t now_us = clock_wall().us;
    (void)usleep((useconds_t)(SECOND_US - now_us % SECOND_US));
    return (unsigned)(now_us / SECOND_US + 1);
}

int ndb_tools_back_up(const struct fsm_cluster_spec *cluster, uint64_t *id, struct err *e)
{
    char connect[CONNECT_SIZE], command[64];
    struct said said = {0};
    (void)write_connect(cluster, connect);
    TEXT_FORMAT(command, "START BACKUP %u WAIT COMPLETED", take_backup_id());
    int rv = run((const char *const[]){"ndb_mgm", "--no-defaults", connect, "--connect-retries=1", "-e", command, NULL},
                 &said, e);
    *id = said.backup;
    return rv != 0 || *id != 0 ? rv : err_set(e, -EIO, "ndb_mgm names no completed backup: %s", said.error);
}

/* A data node with several threads writes BACKUP-n/BACKUP-n-PART-1-OF-2/. */
int ndb_tools_find(struct ndb_part *part, const char *dir, struct err *e)
{
    char name[FSM_NAME_SIZE];
    TEXT_FORMAT(name, "BACKUP-%llu.%u.ctl", (unsigned long long)part->backup, part->node);
    FTS *tree = fts_open((char *const[]){(char *)(uintptr_t)dir, NULL}, FTS_LOGICAL | FTS_NOCHDIR, NULL);
    part->path[0] = '\0';
    for (FTSENT *f; tree != NULL && part->path[0] == '\0' && (f = fts_read(tree)) != NULL;) {
        if (f->fts_level >= DEPTH_MAX) (void)fts_set(tree, f, FTS_SKIP);
        if (f->fts_info != FTS_F || f->fts_level == 0 || !text_equal(f->fts_name, name)) continue;
        const FTSENT *home = f->fts_parent;
        if (home->fts_level > 0 && strstr(home->fts_name, "-PART-") != NULL) home = home->fts_parent;
        if (home->fts_pathlen < sizeof part->path) (void)text_copy(part->path, home->fts_pathlen + 1u, f->fts_path);
    }
    if (tree != NULL) (void)fts_close(tree);
    return part->path[0] != '\0' ? 0 : err_set(e, -ENOENT, "%s is not below %s", name, dir);
}

int ndb_tools_restore(const struct fsm_cluster_spec *cluster, const struct ndb_part *part, const char *const *options,
                      struct err *e)
{
    char connect[CONNECT_SIZE], node[FSM_NAME_SIZE], backup[FSM_NAME_SIZE], path[PATH_MAX + FSM_NAME_SIZE];
    const char *argv[ARGUMENTS_MAX] = {"ndb_restore", "--no-defaults", connect, "--connect-retries=1", node, backup,
                                       path, "--no-binlog", "--exclude-databases=regent"};
    size_t n = 0;
    (void)write_connect(cluster, connect);
    (void)snprintf(node, sizeof node, "--nodeid=%u", part->node);
    (void)snprintf(backup, sizeof backup, "--backupid=%llu", (unsigned long long)part->backup);
    (void)snprintf(path, sizeof path, "--backup-path=%s", part->path);
    while (argv[n] != NULL) n++;
    for (; *options != NULL; options++) {
        MUST(n + 1 < ARGUMENTS_MAX);
        argv[n++] = *options;
    }
    /* The slot of the run before this one is free only a moment later. Without a slot nothing was restored. */
    for (unsigned tries = 1;; tries++) {
        struct said said = {0};
        struct err cause = {0};
        int rv = run(argv, &said, &cause);
        if (rv == 0) return 0;
        if (tries == SLOT_TRIES || strstr(said.error, "alloc node id") == NULL) return err_set(e, rv, "%s", cause.text);
        (void)usleep(SLOT_PAUSE_US);
    }
}
