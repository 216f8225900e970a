/* The command line's uses of mysql/conn/session.h: one request, or a series on each of several servers at once. */
#ifndef REGENT_CMD_QUERY_H
#define REGENT_CMD_QUERY_H

#include "fsm/state.h"
#include "lib/base/text.h"
#include "mysql/conn/db.h"

struct query {
    enum fsm_flavour flavour;
    const struct db_endpoint *endpoint;
    const char *sql;
    bool (*read)(void *arg, const struct db_result *result); /* False: not the expected shape. May be NULL. */
    void *arg;
    uint32_t patience_ms; /* 0: 20 s. */
};

/* Returns 0, or negative errno with the server's text. */
int query_run(const struct query *query, struct err *e) MUST_CHECK;

enum { TALKS_MAX = FSM_SERVERS_MAX };

struct talk {
    const struct db_endpoint *account; /* Without a connect timeout, that of an answer counts. */
    const char *address;               /* NULL: that of the account. */
    /* Takes the answer to request number 'step' - 1 (NULL at step 0), and writes the next one; none ends the talk. */
    void (*next)(void *arg, unsigned step, const struct db_result *answer, struct text *sql);
    void *arg;
};

/* Returns when all have ended. */
void talks_run(enum fsm_flavour flavour, const struct talk *talks, unsigned n, uint32_t answer_ms);

#endif
