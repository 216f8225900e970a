/* One server of a cluster that was removed: what is to be restored there. PURE data; the module of its flavour writes
 * the statements (mysql/flavour.h). */
#ifndef REGENT_MYSQL_RELEASE_H
#define REGENT_MYSQL_RELEASE_H

#include "fsm/state.h"

enum { RELEASE_SETTINGS_MAX = 6, RELEASE_SQL_SIZE = 64 << 10, RELEASE_POSITION_SIZE = 50 << 10 };

/* The state of the master once its settings are restored. The replicas come after it, and depend on it. */
struct release_master {
    bool awaits_acks;
    char position[RELEASE_POSITION_SIZE];
};

struct release {
    uint64_t token; /* Of the committed removal: greater than that of every plan of the cluster. */
    const char *identity;
    bool is_master;
    struct release_master *master;
    /* From the server's answer: */
    bool is_saved;       /* It has former values. An earlier release saved none. */
    bool waits_for_ever; /* A master whose commits will still wait for an acker without a limit. */
    unsigned settings_n;
    struct release_setting {
        const char *name;
        char was[FSM_NAME_SIZE];
        const char *kept; /* Why it is not restored; NULL: it is. */
    } settings[RELEASE_SETTINGS_MAX]; /* Those that differ from their former values. */
};

/* The requests, in their order; and the statements that an operator runs in their place, one per line. */
enum release_part {
    RELEASE_ASK,
    RELEASE_RESTORE,
    RELEASE_DROP,
    RELEASE_RESTORE_BY_HAND,
    RELEASE_DROP_BY_HAND,
    RELEASE_LIMIT_BY_HAND,
};

#endif
