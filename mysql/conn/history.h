/* Can a server that starts on older data catch up? Asks its master, with the replication account, which needs no
 * further grant for that. Blocks, and changes nothing. For the agent. */
#ifndef REGENT_MYSQL_CONN_HISTORY_H
#define REGENT_MYSQL_CONN_HISTORY_H

#include <stdint.h>

#include "lib/base/err.h"

struct history_question {
    const char *address, *user, *password; /* Of the master. */
    bool is_mariadb;
    const char *position; /* Of the data: MariaDB's GTID position, or MySQL's gtid_executed. */
    uint32_t server_id;   /* With which the server would replicate. */
};

enum history_verdict {
    HISTORY_FITS,
    HISTORY_DIVERGED, /* The data has transactions that the master lacks. */
    HISTORY_PURGED,   /* The master's binary logs begin after it. */
    HISTORY_OWN,      /* It lacks transactions with that server_id, which a replica skips without an error. */
};

struct history_answer {
    enum history_verdict verdict;
    bool is_read_only; /* So the server that was asked may be master no more. */
};

/* Returns 0, or negative errno when the master has given no answer. */
int history_ask(const struct history_question *q, struct history_answer *answer, struct err *e) MUST_CHECK;

#endif
