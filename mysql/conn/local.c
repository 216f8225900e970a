/* Requests through the Unix socket: local.h. */
#include "mysql/conn/local.h"

#include <errmsg.h>
#include <errno.h>

enum { CONNECT_MS = 5000, TICK_MS = 200 };

/* Defaults for sessions may have any value. Each flavour skips the comment of the other. */
static const char session_settings[] =
    "SET NAMES utf8mb4, SESSION sql_mode = '', autocommit = 1, sql_safe_updates = 0, sql_big_selects = 1,"
    " sql_select_limit = 18446744073709551615, wait_timeout = 28800"
    " /*M! , max_statement_time = 0, max_session_mem_used = 9223372036854775807,"
    " tmp_disk_table_size = 18446744073709551615 */ /*!80000 , max_execution_time = 0 */";

static struct session last; /* Closed; it has the last answer. */

/* By a request of its own, so that a server that is away is told from a statement that fails or takes long. */
int local_open(struct session *s, const struct db_endpoint *login, struct err *e)
{
    struct db_endpoint endpoint = *login;
    endpoint.connect_timeout_ms = CONNECT_MS;
    endpoint.init_sql = session_settings;
    session_open(s, &endpoint, fsm_flavour_none);
    if (session_askf(s, "DO 0")) return 0;
    bool is_away = s->code == 0 || (s->code >= CR_MIN_ERROR && s->code <= CR_SERVER_LOST);
    if (is_away) return err_set(e, -ECONNREFUSED, "mysqld does not answer on %s", login->host);
    return err_set(e, -EACCES, "mysqld refuses the agent (%s): set mysqld.login", s->error);
}

static int ask(struct session *s, const struct local_request *request, struct err *e)
{
    const struct text sql = {.base = (char *)request->sql};
    session_send(s, &sql, request->timeout_s > 0 ? request->timeout_s * 1000 : UINT32_MAX);
    while (request->tick != NULL && !session_ends_within(s, TICK_MS)) request->tick(request->arg);
    if (session_await(s)) return 0;
    return s->code != 0 ? err_set(e, -EIO, "error %u: %s", s->code, s->error) : err_set(e, -EIO, "%s", s->error);
}

int local_run(const struct db_endpoint *login, const struct local_request *request, struct err *e)
{
    struct session s; /* A tick may make a request of its own. */
    int rv = local_open(&s, login, e);
    if (rv == 0) rv = ask(&s, request, e);
    session_close(&s);
    session_forget(&last);
    last = s;
    return rv;
}

const char *local_cell(const char *name)
{
    for (uint16_t i = 0; last.names != NULL && i < last.columns_n; i++) {
        if (db_is_name(last.names[i], name)) return session_cell(&last, 0, i);
    }
    return "";
}
