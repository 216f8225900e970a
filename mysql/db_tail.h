/* Fetches the tail of a server's binary log (mysql/tail.h). In a connection's thread; blocks. Private to mysql/. */
#ifndef REGENT_MYSQL_DB_TAIL_H
#define REGENT_MYSQL_DB_TAIL_H

#include "mysql/db_impl.h"
#include "mysql/tail.h"
#include "mysql/undo.h"

struct db_tail {
    size_t size;
    uint32_t transactions;
    bool is_cut;       /* It is longer than 'file'. */
    const char *doubt; /* Why it may not belong to the reign that wrote the transaction before it; NULL: it does. */
    uint8_t file[TAIL_BYTES_MAX];
};

/* Fills the zeroed '*tail', in a session of the replication account. False: 'result' has the error. */
bool db_tail_fetch(const struct db_session *session, const struct undo *u, struct db_tail *tail,
                   struct db_result *result);

#endif
