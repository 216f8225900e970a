/* Blocking requests of the agent, each in a session of its own: mostly to its own server, by the Unix socket. */
#ifndef REGENT_MYSQL_CONN_LOCAL_H
#define REGENT_MYSQL_CONN_LOCAL_H

#include "mysql/conn/session.h"

struct local_request {
    const char *sql;    /* One or several statements. */
    unsigned timeout_s; /* 0: none. */
    void (*tick)(void *arg); /* Called five times a second while it runs. May be NULL. */
    void *arg;
};

/* Returns 0; -ECONNREFUSED: no server answers; -EACCES: it refuses the login; -EIO: a statement has failed. */
int local_run(const struct db_endpoint *login, const struct local_request *request, struct err *e) MUST_CHECK;
/* A session for several requests; errors as above. It is to be closed after a failure too. */
int local_open(struct session *s, const struct db_endpoint *login, struct err *e) MUST_CHECK;

/* From the first row of the last statement that has returned rows; valid until the next request. "" for NULL, for a
 * column that is missing, and after a failure. */
const char *local_cell(const char *name);

/* When the applier has stopped for a missing row, and its relay log can be read: appends table and key. */
void local_add_missing_row(const struct db_endpoint *login, bool says_replica, struct text *to);

#endif
