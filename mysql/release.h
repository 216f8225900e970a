/* One server of a cluster that was removed: what is to be restored there. PURE; the module of its flavour writes the
 * statements (mysql/flavour.h).
 *
 * Each statement is guarded as those of a verb are (S3), by the token of the removal. Storing it keeps late statements
 * of the managers out; a cluster that is added again stores a greater one, which keeps these out.
 * No commit may come to wait: semi-sync is never switched on, and an acker stays one while its master waits for it.
 * No replica is opened: super_read_only is never switched off. */
#ifndef REGENT_MYSQL_RELEASE_H
#define REGENT_MYSQL_RELEASE_H

#include "lib/base/text.h"
#include "model/words.h"
#include "mysql/result.h"

enum { RELEASE_SETTINGS_MAX = 8, RELEASE_SQL_SIZE = 64 << 10, RELEASE_POSITION_SIZE = 50 << 10 };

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
    bool bars_admins;    /* It has super_read_only, and is to keep it. */
    const char *endless; /* The setting by which a master will still wait for an acker without a limit; NULL: none. */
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
    RELEASE_CLOSE, /* With bars_admins, after a DROP that failed: it may have lifted super_read_only. */
    RELEASE_RESTORE_BY_HAND,
    RELEASE_DROP_BY_HAND,
};

/* Reads the answer to RELEASE_ASK. False: it does not have the expected shape. */
bool release_read(const struct db_result *result, struct release *release);

/* --- for the modules of flavours --- */

#define RELEASE_NOT_OURS "it is managed again, or is another server: look at that first"
/* A replaced master would answer OK to its waiting commits when semi-sync is switched off. */
#define RELEASE_IS_OPEN "it is writable, and not the master: make it read-only first"
#define RELEASE_IS_HELD "a manager still controls it"
#define RELEASE_IS_BEHIND "it has not caught up with the master, and needs the tables until then"

/* The settings, in the order in which they are restored. Only MySQL has those behind the shared ones. */
enum { RELEASE_SHARED_N = 6 };
extern const enum word release_words[RELEASE_SETTINGS_MAX];

/* True for a replica whose master still waits for acknowledgements. */
bool release_keeps_acker(const struct release *release);
/* Writes the condition that the server is the one that was removed, and was not added again. */
void release_add_is_ours(const struct release *release, struct text *sql);
/* Writes the statements that restore the settings, each between guards. */
typedef void release_guard_fn(const struct release *release, struct text *sql);
void release_add_settings(const struct release *release, release_guard_fn *add_guard, struct text *sql);

#endif
