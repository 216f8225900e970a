/* The checks of one server in doubt (fsm/doubt.h) that compare no rows, and the result of each check: run.h.
 *
 * A server that shuts down cleanly ends its binary log with a Stop event, after its engines have all commits. Events
 * are asked for only at offsets that the server has named: it does not check others. */
#include <stdlib.h>
#include <string.h>

#include "manager/verify/run.h"

enum { HOP_EVENTS = 4096, LOGS_MAX = 16, EVENT_OFFSET = 1, EVENT_TYPE = 2, FIRST_EVENTS = 16 };

static bool fail(struct run *run, const struct session *s)
{
    TEXT_FORMAT(run->failure, "%s: %s", run->servers[0].name, s->error);
    return false;
}

static void open_as(struct session *s, const struct db_endpoint *account, const struct server *server)
{
    struct db_endpoint endpoint = *account;
    (void)TEXT_COPY(endpoint.host, server->endpoint.host);
    endpoint.port = server->endpoint.port;
    session_open(s, &endpoint, server->session.flavour);
}

void check_flush(struct run *run)
{
    static struct session s;
    open_as(&s, &run->control, run->servers);
    bool is_done = session_askf(&s, "SET SESSION lock_wait_timeout = 1; SELECT @@sync_binlog = 1 AND"
                                    " @@innodb_flush_log_at_trx_commit = 1; FLUSH LOCAL ENGINE LOGS, BINARY LOGS");
    if (is_done && !text_equal(session_cell(&s, 0, 0), "1")) is_done = session_fail(&s, "it is not durable");
    if (!is_done) (void)fail(run, &s);
    session_drop(&s);
}

/* --- how the last run has ended --- */

static bool ask_events(struct session *s, const char *log, const char *offset, unsigned skipped_n, unsigned events_n)
{
    struct text sql = session_sql();
    text_add(&sql, "SHOW BINLOG EVENTS IN ");
    text_add_sql(&sql, log);
    text_addf(&sql, " FROM %llu LIMIT %u, %u", strtoull(offset, NULL, 10), skipped_n, events_n);
    return session_ask(s, &sql);
}

/* The type of the last event of a file, in hops that get shorter at its end. */
static bool find_last_event(struct session *s, const char *log, char type[FSM_NAME_SIZE])
{
    char offset[FSM_NAME_SIZE] = "4";
    type[0] = '\0';
    for (unsigned hop = HOP_EVENTS; hop > 0;) {
        if (!ask_events(s, log, offset, hop, 1)) return false;
        if (s->rows_n == 0) {
            hop /= 2;
            continue;
        }
        struct text text = text_on(type, FSM_NAME_SIZE);
        text_add(&text, session_cell(s, 0, EVENT_TYPE));
        (void)TEXT_COPY(offset, session_cell(s, 0, EVENT_OFFSET));
    }
    return true;
}

static bool find_transaction(struct session *s, const char *log, bool *is_found)
{
    *is_found = false;
    for (unsigned i = 0; i < FIRST_EVENTS && !*is_found; i++) { /* One by one: a statement may be long. */
        if (!ask_events(s, log, "4", i, 1)) return false;
        if (s->rows_n == 0) return true;
        *is_found = text_equal(session_cell(s, 0, EVENT_TYPE), "Gtid");
    }
    *is_found = true;
    return true;
}

/* A crash may be followed by a run that no manager has seen. That one did not replicate, so its files have no
 * transaction. */
static bool walk_logs(struct session *s, json_t *logs, bool *is_clean)
{
    bool has_stop = false, has_transaction = false;
    size_t logs_n = json_array_size(logs);
    *is_clean = false;
    for (size_t back = 2; back <= logs_n && !(has_stop && has_transaction); back++) { /* The newest one is open. */
        const char *log = json_string_value(json_array_get(logs, logs_n - back));
        char last[FSM_NAME_SIZE];
        if (back > LOGS_MAX) return true;
        if (!find_last_event(s, log, last) || !find_transaction(s, log, &has_transaction)) return false;
        if (!text_equal(last, "Stop") && !text_equal(last, "Rotate")) return true;
        has_stop |= text_equal(last, "Stop");
    }
    *is_clean = has_stop;
    return true;
}

/* Only the replication account may read MySQL's events. */
void check_shutdown(struct run *run)
{
    static struct session reader;
    struct session *probe = &run->servers[0].session, *s = run->flavour == FLAVOUR_MYSQL ? &reader : probe;
    json_t *logs = json_array();
    bool is_clean = false;
    open_as(&reader, &run->replication, run->servers);
    if (!session_askf(probe, "SHOW BINARY LOGS")) s = probe;
    for (uint32_t i = 0; probe->is_ok && i < probe->rows_n; i++)
        MUST(json_array_append_new(logs, json_string_nocheck(session_cell(probe, i, 0))) == 0);
    if (!probe->is_ok || !walk_logs(s, logs, &is_clean)) {
        (void)fail(run, s);
        run->is_hopeless = s->is_too_much || session_was_refused(s); /* As for a file that a crash has torn. */
    } else if (!is_clean) {
        (void)TEXT_COPY(run->failure, "its binary log does not end with a shutdown");
        run->is_hopeless = true;
    }
    session_drop(&reader);
    json_decref(logs);
}

/* --- the result --- */

static void add_left_out(json_t *one, struct text *text)
{
    const char *table = json_string_value(json_object_get(one, "table"));
    if (table != NULL) text_addf(text, "%s: ", table);
    text_add(text, json_string_value(json_object_get(one, "reason")));
}

/* Such a table says nothing against the backup, and an alarm that never ends would hide the next real one. */
static bool may_leave_out(const struct run *run)
{
    return run->is_proof && run->left_out_n == run->incomparable_n && run->tables_n > 0;
}

static enum fsm_outcome judge(const struct run *run, struct text *text)
{
    const struct server *s = &run->servers[run->servers_n - 1];
    if (s->differences_n > 0) {
        result_describe(s, text);
        return OUTCOME_DIFFERS;
    }
    if (run->failure[0] != '\0' || s->is_out) {
        text_add(text, s->is_out ? s->why_out : run->failure);
        return run->is_hopeless ? OUTCOME_NOT_BEGUN : OUTCOME_RETRY;
    }
    if (run->left_out_n > 0 && !may_leave_out(run)) {
        add_left_out(json_array_get(run->left_out, 0), text);
        return OUTCOME_IMPOSSIBLE;
    }
    text_addf(text, "no difference %s (%llu row%s of %llu table%s)",
              run->is_proof ? "from the master" : "in the data that was in doubt",
              (unsigned long long)run->rows_n, run->rows_n == 1 ? "" : "s",
              (unsigned long long)run->tables_n, run->tables_n == 1 ? "" : "s");
    if (run->left_out_n > 0) {
        text_addf(text, "; %llu not compared: ", (unsigned long long)run->left_out_n);
        add_left_out(json_array_get(run->left_out, 0), text);
    }
    if (run->memory_n > 0) text_addf(text, "; left out: the rows of the MEMORY table %s", run->memory_first);
    if (run->memory_n > 1) text_addf(text, " and of %llu more", (unsigned long long)run->memory_n - 1);
    return OUTCOME_PASSED;
}

json_t *check_line(const struct run *run)
{
    const struct server *s = &run->servers[run->servers_n - 1];
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    enum fsm_outcome outcome = judge(run, &text);
    const struct table *first = s->differences_n > 0 ? s->differences[0].table : NULL;
    bool is_cut_short = s->is_out || run->failure[0] != '\0'; /* Other tables may differ too. */
    bool is_one = first != NULL && first == s->differences[s->differences_n - 1].table && !is_cut_short &&
                  strlen(first->label) < FSM_TEXT_SIZE;
    return json_pack("{s:s, s:o, s:o}", "outcome", fsm_outcome_name(outcome), "text", leader_string(buffer), "table",
                     leader_string(is_one ? first->label : ""));
}
