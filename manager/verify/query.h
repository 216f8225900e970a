/* What a comparison reads of the users' tables and of the catalogue, as data. The worker turns a query into SQL for a
 * session of its own; an agent does the same for its local one, and so never runs SQL that a manager wrote. */
#ifndef REGENT_MANAGER_VERIFY_QUERY_H
#define REGENT_MANAGER_VERIFY_QUERY_H

#include "manager/verify/table.h"

enum { QUERY_PAGE_ROWS = 1000, QUERY_LIST_MS = 60000, QUERY_KEYS_MAX = 32 };

/* Agents of other releases know these numbers. */
enum query_kind {
    QUERY_ACCESS = 1,    /* The server's identity, whether the account may read all tables, and its name. */
    QUERY_TABLES,        /* Schema, name, id and engine of a page of tables, behind the id 'scope.after'. */
    QUERY_UNLOCK,
    QUERY_ENGINE,        /* From here on of one table: the parts of its definition. */
    QUERY_COLUMNS,
    QUERY_KEYS,
    QUERY_OPEN,          /* No rows. It has no time limit on the server. */
    QUERY_BOUNDARY,      /* From here on of its rows, as in table.h. */
    QUERY_CHECKSUM,
    QUERY_LISTING,
    QUERY_DIRTY_LISTING, /* With what is not committed yet. */
    QUERY_LOCK,          /* A listing under shared locks, which end after an idle second at the latest. */
    QUERY_SEQUENCE,      /* Its settings, next value and cycles, and whether these are behind 'next' and 'cycles'. */
    QUERY_PRIVATE,       /* Of no table: whether the server has no network, and whether the account may read all. */
    QUERY_AWAIT,         /* Of no table: 0 when the server has executed 'position' within 'wait_ms'. */
    QUERY_LOCK_VALUES,   /* As QUERY_LOCK, with the rows themselves. No agent answers it. */
};

struct query {
    enum query_kind kind;
    const struct table *t;
    struct scope scope;
    uint32_t rows_n; /* Of a boundary. */
    const char *next, *cycles;
    const char *position;
    uint32_t wait_ms;
};

static inline bool query_reads_rows(const struct query *q)
{
    return q->kind >= QUERY_BOUNDARY && q->kind != QUERY_PRIVATE && q->kind != QUERY_AWAIT;
}

/* As session_send() and session_ask(); through the agent if the session has one. */
void query_send(struct session *s, const struct query *q, uint32_t deadline_ms);
bool query_ask(struct session *s, const struct query *q);
/* As query_send(), never through the agent. */
void query_send_direct(struct session *s, const struct query *q, uint32_t deadline_ms);

/* For endpoint->init_sql. Static. */
const char *query_settings(enum fsm_flavour flavour);
/* True when MySQL's partial_revokes may take a global privilege of the session's account away for a schema of the
 * users. information_schema does not show that. Not for a session through an agent. */
bool query_is_restricted(struct session *s, const char *privilege);

#endif
