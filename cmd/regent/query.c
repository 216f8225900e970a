/* See query.h. Failure mode: the thread of a connection to a frozen server does not end; it is left behind. */
#include "cmd/regent/query.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "mysql/flavour.h"

enum { CONNECT_MS = 5000, ANSWER_MS = 20000 };

struct request {
    uv_loop_t loop;
    const struct query *query;
    struct db_conn *conn;
    struct err *error;
};

static void answered(void *arg, const struct db_result *result)
{
    struct request *r = arg;
    if (result->status != DB_OK) {
        (void)err_set(r->error, -EIO, "%s", result->error);
    } else if (r->query->read != NULL && !r->query->read(r->query->arg, result)) {
        (void)err_set(r->error, -EIO, "its answer does not have the expected shape");
    }
    if (result->status == DB_TIMED_OUT) uv_stop(&r->loop);
    db_close(r->conn, NULL, NULL);
}

int query_run(const struct query *query, struct err *e)
{
    struct request *r = calloc(1, sizeof *r);
    struct db_endpoint endpoint = *query->endpoint;
    MUST(r != NULL && uv_loop_init(&r->loop) == 0);
    *e = (struct err){0};
    r->query = query;
    r->error = e;
    endpoint.connect_timeout_ms = CONNECT_MS;
    endpoint.init_sql = flavour_find(query->flavour)->session_settings;
    r->conn = db_open(&r->loop, &endpoint, NULL, NULL, e);
    explicit_bzero(&endpoint, sizeof endpoint);
    uint32_t patience_ms = query->patience_ms != 0 ? query->patience_ms : ANSWER_MS;
    if (r->conn != NULL) MUST(db_query(r->conn, query->sql, patience_ms, answered, r) == 0);
    (void)uv_run(&r->loop, UV_RUN_DEFAULT);
    if (uv_loop_close(&r->loop) == 0) free(r); /* Else a thread still uses it, until this program ends. */
    return e->code;
}
