/* NDB's own programs, ndb_mgm and ndb_restore, as regent channel seed runs them on this host. They are searched in
 * $NDB_HOME/bin, then in PATH. Each function returns 0, or negative errno with 'e' set. */
#ifndef REGENT_CMD_NDB_TOOLS_H
#define REGENT_CMD_NDB_TOOLS_H

#include <limits.h>

#include "fsm/command.h"
#include "lib/base/err.h"

/* Fails when one is missing, or a cluster declares no management node. */
int ndb_tools_check(const struct fsm_cluster_spec *source, const struct fsm_cluster_spec *target, struct err *e)
    MUST_CHECK;

/* Takes a backup, and waits for its end. '*id' gets its number. */
int ndb_tools_back_up(const struct fsm_cluster_spec *cluster, uint64_t *id, struct err *e) MUST_CHECK;

/* The part of a backup that one data node has written. */
struct ndb_part {
    uint64_t backup;
    uint32_t node;
    char path[PATH_MAX]; /* Its directory BACKUP-n. */
};

/* Fills part->path by a search below 'dir'. -ENOENT: it is not there. */
int ndb_tools_find(struct ndb_part *part, const char *dir, struct err *e) MUST_CHECK;

/* Runs ndb_restore for that part with 'options', which end with NULL. Nothing that it restores is logged. */
int ndb_tools_restore(const struct fsm_cluster_spec *cluster, const struct ndb_part *part, const char *const *options,
                      struct err *e) MUST_CHECK;

#endif
