/* Finds the accounts that read_only does not stop, and the client that writes on a server. PURE: writes SQL, reads
 * results.
 *
 * With its default settings MariaDB does not record which session wrote. So a watch samples the process list many times
 * in one session, together with the server's own GTIDs. A client has written when a sample shows it at a write, when no
 * other client was at work while a transaction came, or when userstat is on and says so. */
#ifndef REGENT_MYSQL_WRITERS_H
#define REGENT_MYSQL_WRITERS_H

#include "lib/base/text.h"
#include "model/view.h"
#include "mysql/result.h"

enum { WRITERS_SQL_SIZE = 8192, WRITERS_CLIENTS_MAX = 16 };

/* The sessions of one user, either on the server's socket or from the network. */
struct writers_client {
    char user[VIEW_USER_SIZE], host[FSM_NAME_SIZE];
    bool is_local;
    bool is_caught;  /* A sample showed it at a write. */
    bool was_alone;  /* A transaction came while no other client was at work. */
    uint32_t idle_s; /* The least of all samples. */
};

/* What one process list shows. The sets have a bit for each client, and a last one for all other sessions. */
struct writers_list {
    uint32_t states[WRITERS_CLIENTS_MAX + 1]; /* Hashes that change with each statement; 0: it has no session. */
    uint32_t running;
    uint64_t newest;                          /* The greatest id of a session so far. */
    uint64_t unseen_n;                        /* Recent sessions that no list has shown. */
    uint32_t calm_n;                          /* Lists since the last login. */
    uint64_t logins_n, ended_n;               /* Sessions since the server's start. */
};

/* Begins all zero. */
struct writers_watch {
    uint32_t samples_n;
    uint64_t first_mark, mark; /* Hashes of the own GTIDs: at first, and after the last process list. */
    struct writers_list list;  /* The last one. */
    bool is_pending;           /* A transaction came while that was read, so perhaps after it. */
    bool has_missed;           /* A session came, wrote and left between two lists. */
    uint32_t worked;           /* Those at work between the last two lists. */
    uint8_t clients_n;
    struct writers_client clients[WRITERS_CLIENTS_MAX];
};

/* MariaDB: asks for the accounts. It precedes the first sample of a session. */
void writers_write_accounts(struct text *sql);
/* 'is_control': the account that asked is Regent's, and is left out. False when the answer lacks that part. */
bool writers_read_accounts(const struct db_result *result, bool is_control, struct view_privileged *privileged);

/* 'is_any': also the clients without the privilege. On MySQL a sample always has those. */
void writers_write_sample(enum fsm_flavour flavour, bool is_any, const struct writers_watch *watch, struct text *sql);
/* False when the answer has no sample. */
bool writers_read_sample(const struct db_result *result, struct writers_watch *watch);

/* Notes in 'past' what has happened on the master since the sample before, which may be of an earlier watch. */
void writers_note(const struct writers_watch *watch, struct mono now, struct view_activity *past);
/* For how long a master is worth watching, by the samples so far. */
uint32_t writers_watch_ms(const struct writers_watch *watch, const struct view_writers *known, struct mono began_at);
/* Appends "shop@10.0.0.7" for a client that has written during the watch. False: none is known. */
bool writers_name(const struct writers_watch *watch, struct text *t);
/* The same for those that may have written shortly before it. */
bool writers_name_suspects(const struct writers_watch *watch, struct text *t);

#endif
