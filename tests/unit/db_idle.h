/* A look into a connection, for tests that wait until it is idle. */
#ifndef REGENT_TESTS_DB_IDLE_H
#define REGENT_TESTS_DB_IDLE_H

#include "mysql/conn/db_impl.h"

/* True when a session is established and no request is outstanding. */
static inline bool db_is_idle(const struct db_conn *conn)
{
    if (conn->done != NULL || conn->is_lent) return false;
    return conn->fd >= 0 && conn->running == NULL && !conn->must_drop;
}

#endif
