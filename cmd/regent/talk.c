/* See talk.h. Failure mode: the thread of a connection to a frozen server does not end; it is left behind. */
#include "cmd/regent/talk.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "config/config.h"
#include "mysql/flavour.h"
#include "mysql/probe.h"

struct line {
    struct lines *all;
    const struct talk *talk;
    struct db_conn *conn;
    unsigned step;
};

struct lines {
    uv_loop_t loop;
    struct line list[TALKS_MAX];
    unsigned open_n;
    uint32_t answer_ms;
    bool has_late; /* A request has timed out. */
    struct lines *next_left;
};

static struct lines *left_behind; /* Threads use them until this program ends. */

static void proceed(void *arg, const struct db_result *answer)
{
    struct line *line = arg;
    struct lines *all = line->all;
    char buffer[PROBE_SQL_SIZE];
    struct text sql = TEXT_ON(buffer);
    line->talk->next(line->talk->arg, line->step++, answer, &sql);
    MUST(!sql.cut);
    all->has_late |= answer != NULL && answer->status == DB_TIMED_OUT;
    if (sql.len > 0) {
        uv_update_time(&all->loop); /* 'next' may have taken its time. */
        MUST(db_query(line->conn, buffer, all->answer_ms, proceed, line) == 0);
        return;
    }
    db_close(line->conn, NULL, NULL);
    if (--all->open_n == 0 && all->has_late) uv_stop(&all->loop);
}

static void begin(struct line *line, enum fsm_flavour flavour)
{
    struct db_endpoint endpoint = *line->talk->account;
    struct err e = {0};
    /* The address was checked when it was declared. */
    MUST(config_split_address(line->talk->address, endpoint.host, sizeof endpoint.host, &endpoint.port) == 0);
    endpoint.connect_timeout_ms = line->all->answer_ms;
    endpoint.init_sql = flavour_find(flavour)->session_settings;
    (void)TEXT_COPY(endpoint.program, "regent-check");
    line->conn = db_open(&line->all->loop, &endpoint, NULL, NULL, &e);
    explicit_bzero(&endpoint, sizeof endpoint);
    MUST(line->conn != NULL);
    line->all->open_n++;
    proceed(line, NULL);
}

void talks_run(enum fsm_flavour flavour, const struct talk *talks, unsigned n, uint32_t answer_ms)
{
    struct lines *all = calloc(1, sizeof *all);
    MUST(n <= TALKS_MAX && all != NULL && uv_loop_init(&all->loop) == 0);
    all->answer_ms = answer_ms;
    for (unsigned i = 0; i < n; i++) {
        all->list[i] = (struct line){.all = all, .talk = &talks[i]};
        begin(&all->list[i], flavour);
    }
    (void)uv_run(&all->loop, UV_RUN_DEFAULT);
    if (uv_loop_close(&all->loop) == 0) {
        free(all);
        return;
    }
    all->next_left = left_behind;
    left_behind = all;
}
