/* The blocking SQL client, for every process but a manager: the command line, the agent, and those of a verification.
 *
 * Each request has a deadline. While one session is waited for, the requests of the others continue. */
#ifndef REGENT_MYSQL_CONN_SESSION_H
#define REGENT_MYSQL_CONN_SESSION_H

#include "fsm/state.h"
#include "lib/arena.h"
#include "lib/base/text.h"
#include "mysql/conn/db.h"

enum { SESSION_DEADLINE_MS = 5000 }; /* More than the limit of a statement on the server. */

struct session {
    struct db_conn *conn;
    struct relay *relay; /* Not NULL: the owner sends some requests that way, and fills in their answers itself. */
    void (*drop_relay)(struct relay *relay);
    db_done_fn *on_answer; /* May be NULL. It gets the whole result, and may send the next request, but not wait. */
    void *arg;
    enum fsm_flavour flavour;
    bool is_busy;
    /* Of the last request. */
    bool is_ok;
    bool is_fresh;    /* It went to a new connection: the locks of the one before are gone. */
    bool is_too_much; /* It has failed for the size of the request or the answer, or for the time that it took. */
    unsigned code;
    char error[DB_ERROR_SIZE];
    uint32_t rows_n; /* Of its last statement that has returned rows. */
    uint16_t columns_n;
    const char **names, **cells;
    struct arena arena;
};

/* Connects at the first request. Keeps endpoint->init_sql. */
void session_open(struct session *s, const struct db_endpoint *endpoint, enum fsm_flavour flavour);
/* The next request connects again. The server rolls back what was open. */
void session_drop(struct session *s);
/* Ends it, with no request under way. The last answer stays until session_forget(). */
void session_close(struct session *s);
void session_forget(struct session *s);

/* An empty text for a request. There is one buffer, which the next call takes back. */
struct text session_sql(void);
/* Forgets the last answer. False: the request is cut, and has failed. */
bool session_begin(struct session *s, const struct text *request);
/* Several sessions may have a request under way. */
void session_send(struct session *s, const struct text *sql, uint32_t deadline_ms);
/* True when the request has ended within that time. */
bool session_ends_within(struct session *s, uint32_t wait_ms);
/* Each returns s->is_ok. */
bool session_await(struct session *s);
bool session_ask(struct session *s, const struct text *sql);
bool session_askf(struct session *s, const char *format, ...) REGENT_PRINTF(2, 3);
/* Lets the last request count as failed. Returns false. */
bool session_fail(struct session *s, const char *why);

/* True when the server has answered the last request with an error of that statement. */
static inline bool session_was_refused(const struct session *s)
{
    enum { SERVER_FIRST = 1000, CLIENT_FIRST = 2000, TOO_MANY = 1040, SHUTS_DOWN = 1053, INTERRUPTED = 1317 };
    return s->code >= SERVER_FIRST && s->code < CLIENT_FIRST && s->code != TOO_MANY && s->code != SHUTS_DOWN &&
           s->code != INTERRUPTED;
}

/* "" for NULL, and beyond the result. Valid until the next request of that session. */
const char *session_cell(const struct session *s, uint32_t row, uint16_t column);

#endif
