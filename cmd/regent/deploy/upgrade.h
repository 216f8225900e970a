/* The parts of `regent upgrade` (run_upgrade.c): which hosts, what is done on them, and whether all is well. */
#ifndef REGENT_CMD_UPGRADE_H
#define REGENT_CMD_UPGRADE_H

#include "cmd/regent/deploy/ssh.h"
#include "fsm/state.h"
#include "lib/base/text.h"
#include "lib/json.h"

enum { UPGRADE_HOSTS_MAX = FSM_MEMBERS_MAX + FSM_CLUSTERS_MAX * FSM_SERVERS_MAX, UPGRADE_WORD_SIZE = 160 };
enum { UPGRADE_INSTALL_LIMIT_S = 600, UPGRADE_FILES_MAX = 8 };

/* One machine, with a manager, an agent, or both. */
struct upgrade_host {
    char address[FSM_ADDRESS_SIZE];                     /* Without a port. */
    char manager[FSM_NAME_SIZE];                        /* Empty: none. */
    char cluster[FSM_NAME_SIZE], server[FSM_NAME_SIZE]; /* Of its agent; empty: none. */
    bool is_done;
    /* What upgrade_inspect() has found: */
    unsigned file;                   /* Which of the package's files it takes. */
    bool is_here;                    /* This command runs on it. */
    char machine[UPGRADE_WORD_SIZE]; /* The same for all addresses of a host. */
    char installed[UPGRADE_WORD_SIZE], offered[UPGRADE_WORD_SIZE];
    char manager_unit[UPGRADE_WORD_SIZE], agent_unit[UPGRADE_WORD_SIZE]; /* down, foreign, old or current */
    bool has_package;                                                    /* With exactly these files. */
    bool is_unfinished;                                                  /* An upgrade has stopped here. */
};

struct upgrade_hosts {
    struct upgrade_host list[UPGRADE_HOSTS_MAX];
    unsigned n;
};

/* The package is in memory, so that all hosts get the same, whatever happens to its file. */
struct upgrade_package {
    const char *login; /* --ssh */
    struct upgrade_file {
        char *data;
        size_t size;
    } files[UPGRADE_FILES_MAX]; /* Of one release: regent or regent-agent, for apt or dnf. */
    unsigned files_n;
};

/* The leader's `member list` and `status`. Only keys that the first release has too may be required. */
struct upgrade_look {
    json_t *members, *status;
    json_int_t earlier_index; /* Of the leader's log at the look before this one; 0: there was none. */
};

/* ---- upgrade_hosts.c ---- */

/* The hosts of all managers, and of all servers that have an agent. Returns 0, or -EINVAL with a text. */
int upgrade_find_hosts(struct upgrade_hosts *hosts, const struct upgrade_look *look, struct err *e) MUST_CHECK;
/* After upgrade_inspect(): joins the addresses of one machine, and checks that it runs what the group says. */
int upgrade_match_hosts(struct upgrade_hosts *hosts, struct err *e) MUST_CHECK;
/* Sorts the hosts into the order of the upgrade; those that are done come first. */
void upgrade_sort_hosts(struct upgrade_hosts *hosts, const struct upgrade_look *look);
/* Appends "10.0.0.1 (manager m1, agent of db1)". */
void upgrade_describe_host(const struct upgrade_host *host, struct text *t);

/* ---- upgrade_remote.c: each returns 0, or a negative errno with a text that names the host ---- */

/* Checks that one of the files can be installed there, and fills in the findings. Changes nothing. */
int upgrade_inspect(const struct upgrade_package *package, struct upgrade_host *host, struct err *e) MUST_CHECK;
/* Installs it, and starts the new programs. From here on the host is unfinished. 'pids': of these programs. */
int upgrade_install(const struct upgrade_package *package, const struct upgrade_host *host,
                    char pids[UPGRADE_WORD_SIZE], struct err *e) MUST_CHECK;
/* Checks that the same processes still run, unless 'pids' is empty, and keeps a copy of the package. */
int upgrade_finish(const struct upgrade_package *package, const struct upgrade_host *host, const char *pids,
                   struct err *e) MUST_CHECK;

/* ---- upgrade_health.c: judges JSON, and appends the first reason for a doubt to 'why' ---- */

/* The cluster in the status, if the agent of 'host' is its master's; else NULL. Borrowed, as is the next. */
json_t *upgrade_mastered_by(const struct upgrade_look *look, const struct upgrade_host *host);
/* The master in the status of a cluster, or NULL. */
json_t *upgrade_master_of(json_t *cluster);
/* All managers and agents are there, but for those of 'excused' (may be NULL); all servers work; nothing runs. */
bool upgrade_is_calm(const struct upgrade_look *look, const struct upgrade_hosts *hosts,
                     const struct upgrade_host *excused, struct text *why);
/* No cluster has another master than 'before'. */
bool upgrade_has_same_masters(const struct upgrade_look *before, const struct upgrade_look *now, struct text *why);
/* No cluster has lost its acker or its lease. With 'is_same_judge', also: none has a worse state, or no failover. */
bool upgrade_is_no_worse(const struct upgrade_look *before, const struct upgrade_look *now, bool is_same_judge,
                         struct text *why);

#endif
