/* A look into a connection, for tests that wait until it is idle. */
#ifndef REGENT_TESTS_DB_IDLE_H
#define REGENT_TESTS_DB_IDLE_H

#include "mysql/db_impl.h"

/* True when a session is established and no request is outstanding. */
static inline bool db_is_idle(const struct db_conn *conn)
{
    struct db_conn *c = (struct db_conn *)conn; /* The mutex is not part of what is const. */
    uv_mutex_lock(&c->mutex);
    bool is_idle = conn->done == NULL && db_is_resting(conn);
    uv_mutex_unlock(&c->mutex);
    return is_idle;
}

#endif
