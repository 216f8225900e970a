/* See query.h. */
#include "cmd/regent/query.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/net/address.h"
#include "mysql/conn/session.h"
#include "mysql/flavour.h"

enum { CONNECT_MS = 5000, ANSWER_MS = 20000 };

struct line {
    struct session session;
    const struct talk *talk;
    unsigned step;
    uint32_t answer_ms;
};

static void proceed(void *arg, const struct db_result *answer)
{
    struct line *line = arg;
    struct text sql = session_sql();
    line->talk->next(line->talk->arg, line->step++, answer, &sql);
    MUST(!sql.cut);
    if (sql.len > 0) session_send(&line->session, &sql, line->answer_ms);
    else session_drop(&line->session);
    explicit_bzero(sql.base, sql.len);
}

static void begin(struct line *line, enum fsm_flavour flavour)
{
    struct db_endpoint endpoint = *line->talk->account;
    if (line->talk->address != NULL) {
        /* The address was checked when it was declared, or found. */
        MUST(address_split(line->talk->address, endpoint.host, sizeof endpoint.host, &endpoint.port) == 0);
        (void)TEXT_COPY(endpoint.program, "regent-check");
    }
    if (endpoint.connect_timeout_ms == 0) endpoint.connect_timeout_ms = line->answer_ms;
    endpoint.init_sql = flavour_find(flavour)->session_settings;
    session_open(&line->session, &endpoint, flavour);
    explicit_bzero(&endpoint, sizeof endpoint);
    line->session.on_answer = proceed;
    line->session.arg = line;
    proceed(line, NULL);
}

void talks_run(enum fsm_flavour flavour, const struct talk *talks, unsigned n, uint32_t answer_ms)
{
    struct line *lines = calloc(n + 1, sizeof *lines);
    MUST(lines != NULL);
    for (unsigned i = 0; i < n; i++) {
        lines[i] = (struct line){.talk = &talks[i], .answer_ms = answer_ms};
        begin(&lines[i], flavour);
    }
    for (unsigned i = 0; i < n; i++) {
        (void)session_await(&lines[i].session);
        session_close(&lines[i].session);
        session_forget(&lines[i].session);
    }
    free(lines);
}

struct request {
    const struct query *query;
    struct err *error;
};

static void ask_once(void *arg, unsigned step, const struct db_result *answer, struct text *sql)
{
    const struct request *r = arg;
    if (step == 0) {
        text_add(sql, r->query->sql);
    } else if (answer->status != DB_OK) {
        (void)err_set(r->error, -EIO, "%s", answer->error);
    } else if (r->query->read != NULL && !r->query->read(r->query->arg, answer)) {
        (void)err_set(r->error, -EIO, "its answer does not have the expected shape");
    }
}

int query_run(const struct query *query, struct err *e)
{
    struct db_endpoint endpoint = *query->endpoint;
    const struct talk talk = {&endpoint, NULL, ask_once, &(struct request){query, e}};
    *e = (struct err){0};
    endpoint.connect_timeout_ms = CONNECT_MS;
    talks_run(query->flavour, &talk, 1, query->patience_ms != 0 ? query->patience_ms : ANSWER_MS);
    explicit_bzero(&endpoint, sizeof endpoint);
    return e->code;
}
