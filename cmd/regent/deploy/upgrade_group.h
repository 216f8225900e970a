/* What `regent upgrade` asks of the managers, and what it waits for. Each function blocks, with a time limit, and
 * returns false with the reason in 'why'. */
#ifndef REGENT_CMD_UPGRADE_GROUP_H
#define REGENT_CMD_UPGRADE_GROUP_H

#include "cmd/regent/deploy/upgrade.h"
#include "proto/client/ask.h"

/* The reason of the maintenance that lifts a lease. By it a later run knows its own, so never reword it. */
#define UPGRADE_REASON "regent upgrade"

enum { UPGRADE_WINDOW_S = 2 * UPGRADE_INSTALL_LIMIT_S, UPGRADE_WHY_SIZE = 2048 };

struct upgrade_group {
    struct asker asker;
    struct upgrade_hosts hosts;
    struct upgrade_look now;
    struct upgrade_look before; /* When all was well for the last time. */
    enum client_code code;      /* Of the last request. */
    char why[UPGRADE_WHY_SIZE];
};

struct upgrade_wait {
    int64_t limit_ms;
    int64_t steady_ms;                  /* For so long all must stay well. */
    const struct upgrade_host *excused; /* Its manager and agent may be away. May be NULL. */
    bool is_lifted;                     /* The clusters are not compared: we have put a master into maintenance. */
    bool has_new_judge;                 /* Another program may lead than 'before', and find faults that were there. */
};

/* Reads 'now'. */
bool upgrade_read(struct upgrade_group *g);
/* Waits until the group is calm and no cluster is worse than 'before'. Unless is_lifted, that is then renewed. */
bool upgrade_await(struct upgrade_group *g, struct upgrade_wait wait);
/* Hands the leadership over, if 'host' has it and there is another voter. */
bool upgrade_hand_over(struct upgrade_group *g, const struct upgrade_host *host);
/* Lifts each lease that would run out if the programs of 'host' did not come back. */
bool upgrade_lift_leases(struct upgrade_group *g, const struct upgrade_host *host);
/* True when the master of this cluster of a status is in our maintenance. */
bool upgrade_is_lifted(json_t *cluster);
/* Ends our maintenances, also those of an earlier run. */
bool upgrade_restore_leases(struct upgrade_group *g);
/* Waits until the group has the highest version that all managers speak, and writes it to '*version'. */
bool upgrade_await_version(struct upgrade_group *g, long long *version);
/* Releases the looks and the asker. */
void upgrade_group_fini(struct upgrade_group *g);

#endif
