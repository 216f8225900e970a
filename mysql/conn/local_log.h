/* Follows the binary log of this host's server by GTID, and copies whole transactions. Blocks. For the agent.
 *
 * It never acknowledges (A6), and its memory does not grow with an event. After any error it can only be closed.
 * -ENODATA: the log of this server does not continue the position. */
#ifndef REGENT_MYSQL_CONN_LOCAL_LOG_H
#define REGENT_MYSQL_CONN_LOCAL_LOG_H

#include <stdio.h>

#include "lib/base/mtime.h"
#include "lib/longtext.h"
#include "mysql/conn/db.h"

struct local_log;

struct local_log_start {
    bool is_mariadb;
    bool is_master;
    const char *position;
};

struct local_log_limit {
    const char *position; /* The server must have executed all of it. */
    struct wall time;     /* When that was read. */
};

struct local_log_copy {
    uint64_t bytes; /* 0: there was no transaction. */
    struct wall latest_time; /* Of its transactions, without those that SET timestamp has put far beyond the limit. */
    bool is_at_limit;
    bool has_more; /* Under the same limit. With neither, the next transaction is beyond it. */
    char end[LONGTEXT_MAX + 1];
};

/* Sets '*log' also when it fails. */
int local_log_open(struct local_log **log, const struct db_endpoint *login, const struct local_log_start *start,
                   struct err *e) MUST_CHECK;
/* The same on a socket on which the log was asked for. That stays the caller's. */
int local_log_attach(struct local_log **log, int fd, const struct local_log_start *start, struct err *e) MUST_CHECK;
/* Harmless for NULL. */
void local_log_close(struct local_log *log);

/* Writes the next transactions as a binary log of their own. */
int local_log_copy(struct local_log *log, struct local_log_limit limit, FILE *to, struct local_log_copy *copy,
                   struct err *e) MUST_CHECK;

#endif
