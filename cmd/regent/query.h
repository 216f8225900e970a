/* One request to one server from the command line, in a session of its own. Blocks, with time limits. */
#ifndef REGENT_CMD_QUERY_H
#define REGENT_CMD_QUERY_H

#include "fsm/state.h"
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

#endif
