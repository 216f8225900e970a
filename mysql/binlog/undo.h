/* A request to fetch or to undo the tail of a server's binary log: all after a GTID position (mysql/binlog/tail.h).
 *
 * An undo runs in the control session of that server, in one transaction that is not logged: the changed rows are
 * put back, and the events are kept in table regent.undone, so nothing is lost. It is not SQL; like an acknowledgement
 * it travels like a statement (mysql/acknowledge.h), and mysql/conn/db_undo.c performs it. */
#ifndef REGENT_MYSQL_BINLOG_UNDO_H
#define REGENT_MYSQL_BINLOG_UNDO_H

#include "fsm/state.h"
#include "lib/base/text.h"

/* Error numbers: the account may not replay events; the tail cannot be undone, and the error's text says why. */
enum { UNDO_DENIED = 30009, UNDO_IMPOSSIBLE = 30014 };

struct undo {
    bool only_fetches;             /* Nothing is changed; the answer has one more set, of undo_columns. */
    bool is_mixed;                 /* Transactions of other clusters may follow the tail, and stay. */
    uint64_t own_n, own_domain;    /* Not 0: they are only judged (struct own); the set is of undo_own_columns. */
    uint64_t own_author;           /* MariaDB, not 0: as in struct own. 'after' may then name a GTID that never was. */
    char user[128], password[256]; /* The replication account: it may read the binary log. */
    char after[FSM_GTID_SIZE];     /* MariaDB: the last transaction that stays. */
    char gtids[FSM_GTID_SIZE];     /* MySQL: the tail itself, since the set of all others can be very long. */
    const char *sql;               /* The guard: runs first, and again before the commit. Its result is the answer. */
};

/* One row for each piece of the tail, at least one. The other columns, of struct fsm_tail, count in the first row. */
enum { UNDO_PIECE, UNDO_SIZE, UNDO_TRANSACTIONS, UNDO_OBSTACLE, UNDO_DOUBT, UNDO_COLUMNS_N };
extern const char *const undo_columns[UNDO_COLUMNS_N];
enum { UNDO_OWN_STATEMENT, UNDO_OWN_IS_HARMLESS, UNDO_OWN_COLUMNS_N };
extern const char *const undo_own_columns[UNDO_OWN_COLUMNS_N];

static inline bool undo_is_mysql(const struct undo *u) { return u->gtids[0] != '\0'; }

/* Creates regent.undone, if it is missing. */
extern const char undo_table[];

/* Appends an expression for the position before the tail. */
void undo_add_after(const struct undo *u, struct text *sql);
/* Writes a request up to its SQL, which is to be appended. */
void undo_write(const struct undo *u, struct text *to);
/* Reads a request; u->sql points into 'text'. Returns false when 'text' is SQL. */
bool undo_read(const char *text, struct undo *u);

#endif
