/* Finds the accounts that read_only does not stop, and the client that writes on a server. PURE: writes SQL, reads
 * results.
 *
 * With its default settings MariaDB does not record which session wrote. So a watch samples the process list many times
 * in one session, together with the server's own GTIDs. */
#ifndef REGENT_MYSQL_WRITERS_H
#define REGENT_MYSQL_WRITERS_H

#include "lib/base/text.h"
#include "mysql/result.h"
#include "plan/view.h"

enum { WRITERS_SQL_SIZE = 6144, WRITERS_CLIENTS_MAX = 16 };

/* The sessions of one user, either on the server's socket or from the network. */
struct writers_client {
    char user[VIEW_USER_SIZE], host[FSM_NAME_SIZE];
    bool is_local;
    bool is_caught;            /* A sample showed it at a write. */
    uint32_t idle_s;           /* The least of all samples. */
    uint64_t query;            /* MariaDB: the number of its last statement that has ended. */
    uint32_t with_n, without_n; /* Its statements that ended together with a transaction, and without one. */
};

/* Begins all zero. */
struct writers_watch {
    uint32_t samples_n;
    uint64_t first_mark, mark_before, mark; /* Hashes of the own GTIDs: at first, and around the last process list. */
    uint8_t clients_n;
    struct writers_client clients[WRITERS_CLIENTS_MAX];
};

/* MariaDB: asks for the accounts. It precedes the first sample of a session. */
void writers_write_accounts(struct text *sql);
/* 'is_control': the account that asked is Regent's, and is left out. False when the answer lacks that part. */
bool writers_read_accounts(const struct db_result *result, bool is_control, struct view_privileged *privileged);

/* 'is_any': also the clients without the privilege. On MySQL a sample always has those. */
void writers_write_sample(enum fsm_flavour flavour, bool is_any, struct text *sql);
/* False when the answer has no sample. */
bool writers_read_sample(const struct db_result *result, struct writers_watch *watch);

/* For how long a master is worth watching, by the samples so far. */
uint32_t writers_watch_ms(const struct writers_watch *watch, const struct view_privileged *privileged);
/* Appends "shop@10.0.0.7" for a client that has written during the watch. False: none is known. */
bool writers_name(const struct writers_watch *watch, struct text *t);
/* The same for those that may have written shortly before it. */
bool writers_name_suspects(const struct writers_watch *watch, struct text *t);

#endif
