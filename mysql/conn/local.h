/* Blocking requests to a server of this host, through its Unix socket, each in a session of its own. For the agent. */
#ifndef REGENT_MYSQL_CONN_LOCAL_H
#define REGENT_MYSQL_CONN_LOCAL_H

#include "lib/base/err.h"
#include "lib/base/text.h"

enum { LOCAL_COLUMNS_MAX = 96 };

struct local_login {
    char socket[256];
    char user[128];
    char password[256];
};

struct local_request {
    const char *sql;    /* One or several statements. */
    unsigned timeout_s; /* 0: none. */
    void (*tick)(void *arg); /* Called five times a second while the first statement runs. May be NULL. */
    void *arg;
};

/* The first row of the last statement that has returned rows. */
struct local_row {
    unsigned columns_n;
    char *names[LOCAL_COLUMNS_MAX];
    char *cells[LOCAL_COLUMNS_MAX];
};

/* Takes user and password from the group [client] of an option file. */
int local_login_read(struct local_login *login, const char *path, struct err *e) MUST_CHECK;

/* 'row' may be NULL; else local_row_fini() it, also after a failure. Returns 0; -ECONNREFUSED: no server answers;
 * -EACCES: it refuses the login; -EIO: a statement has failed. */
int local_run(const struct local_login *login, const struct local_request *request, struct local_row *row,
              struct err *e) MUST_CHECK;

/* "" for a column that is missing, or NULL. */
const char *local_cell(const struct local_row *row, const char *name);
void local_row_fini(struct local_row *row);

/* When the applier has stopped for a missing row, and its relay log can be read: appends table and key. */
void local_add_missing_row(const struct local_login *login, bool says_replica, struct text *to);

#endif
