/* Collects what a run finds, and what it has to leave out: run.h. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "manager/verify/relay.h"
#include "manager/verify/run.h"

enum { LISTED_MAX = 100, RETRY_MS = 700 };

static void leave_out(struct run *run, const struct server *server, const char *label, const char *why)
{
    if (run->left_out_n++ >= LISTED_MAX) return;
    json_t *one = json_pack("{s:s?, s:o, s:o}", "server", server != run->servers ? server->name : NULL, "table",
                            label != NULL ? leader_string(label) : json_null(), "reason", leader_string(why));
    MUST(json_array_append_new(run->left_out, one) == 0);
}

static bool was_found_in(const struct server *server, const char *label)
{
    return strncmp(server->differed_in, label, FSM_TEXT_SIZE - 1) == 0;
}

void result_leave_table(struct run *run, struct server *server, const char *label, const char *why, bool is_always)
{
    leave_out(run, server, label, why);
    run->incomparable_n += is_always;
    for (struct server *s = run->servers; s < run->servers + run->servers_n; s++) {
        if (s != server && s != run->servers && server != run->servers) continue;
        s->has_gap |= s->differed_in[0] == '\0' ? !is_always : was_found_in(s, label);
        s->is_in_table = s->has_table = false;
    }
}

void result_leave_engine(struct run *run, const struct table *t)
{
    char why[FSM_TEXT_SIZE];
    if (text_equal(t->engine, "MEMORY") && run->memory_n++ == 0) (void)TEXT_COPY(run->memory_first, t->label);
    /* Such rows are no part of what was copied, undone or lost. */
    if (run->check != fsm_check_none && table_keeps_no_rows(t)) return;
    TEXT_FORMAT(why, "the rows of the engine %s are not compared", t->engine);
    result_leave_table(run, run->servers, t->label, why, true);
}

void result_leave_row(struct run *run, struct server *replica, const struct table *t, const char *key)
{
    char why[2 * FSM_TEXT_SIZE];
    struct text text = TEXT_ON(why);
    text_add(&text, t->index != NULL ? "the row " : "it");
    if (t->index != NULL) table_show_key(t, key, &text);
    text_add(&text, " is written faster than the channel carries it: verify it in a quiet moment");
    leave_out(run, replica, t->label, why);
    replica->has_gap |= replica->differed_in[0] == '\0' || was_found_in(replica, t->label);
}

void result_leave_server(struct run *run, struct server *replica, const char *why)
{
    leave_out(run, replica, NULL, why);
    (void)TEXT_COPY(replica->why_out, why);
    replica->is_out = replica->has_gap = true;
    replica->is_in_table = replica->has_table = false;
    session_drop(&replica->session);
}

/* Each further table would fail in the same way. */
static void leave_without_agent(struct run *run, struct server *server)
{
    char why[FSM_TEXT_SIZE];
    TEXT_FORMAT(why, "%s: %s", server->name, server->session.error);
    FOR_REPLICAS(r, run) if (!r->is_out && (r == server || server == run->servers)) result_leave_server(run, r, why);
}

bool result_may_retry(struct run *run, const char *label, bool has_tries_left)
{
    struct server *failed = run->failed;
    struct permit permit;
    if (failed->is_out) return false;
    run_pause_ms(RETRY_MS);
    if (!leader_ask(failed, false, &permit) && failed != run->servers) result_leave_server(run, failed, permit.problem);
    else if (!has_tries_left && relay_is_unreached(&failed->session)) leave_without_agent(run, failed);
    else if (!has_tries_left) result_leave_table(run, failed, label, failed->session.error, false);
    else return true;
    return false;
}

void result_begin_table(struct run *run, const char *label)
{
    for (struct server *s = run->servers; s < run->servers + run->servers_n; s++) {
        s->is_in_table = s->has_table = !s->is_out;
        s->has_seen_old |= was_found_in(s, label);
        s->passed_n = s->table_found_n = 0;
    }
}

bool result_forget_table(struct run *run)
{
    bool keeps_some = false;
    run->rows_n -= run->servers[0].passed_n;
    for (struct server *s = run->servers; s < run->servers + run->servers_n; s++) {
        for (; s->has_table && s->table_found_n > 0; s->table_found_n--) free(s->differences[--s->differences_n].text);
        keeps_some |= s->table_found_n > 0;
        s->is_in_table = s->has_table;
        s->passed_n = 0;
    }
    return keeps_some;
}

/* A chunk that is tried again finds its rows again. */
static bool is_recorded(const struct server *replica, const char *text)
{
    for (unsigned i = replica->differences_n - replica->table_found_n; i < replica->differences_n; i++)
        if (text_equal(replica->differences[i].text, text)) return true;
    return false;
}

void result_add(struct run *run, struct server *replica, struct difference difference, const char *text)
{
    if (!replica->is_in_table || is_recorded(replica, text)) return;
    if (replica->differences == NULL) replica->differences = calloc(RUN_DIFFERENCES_MAX, sizeof difference);
    difference.text = strdup(text);
    MUST(replica->differences != NULL && difference.text != NULL);
    replica->table_found_n++;
    bool is_last = replica->differences_n + 1 == RUN_DIFFERENCES_MAX;
    difference.has_more = is_last || replica->table_found_n == RUN_TABLE_ROWS_MAX;
    replica->differences[replica->differences_n++] = difference;
    if (is_last) result_leave_server(run, replica, "10,000 rows differ, and the rest was not compared: rebuild it");
    else if (difference.has_more)
        result_leave_table(run, replica, difference.table->label, "1,000 rows differ, and the rest was not compared",
                           false);
}

void result_describe(const struct server *s, struct text *text)
{
    const struct difference *d = s->differences;
    static const char *const whats[] = {
        [DIFFERENCE_EXTRA] = "an extra row",      [DIFFERENCE_CHANGED] = "a changed row",
        [DIFFERENCE_MISSING] = "a missing row",   [DIFFERENCE_CONTENT] = "other content",
        [DIFFERENCE_NO_TABLE] = "a missing table", [DIFFERENCE_EXTRA_TABLE] = "an extra table",
        [DIFFERENCE_DEFINITION] = "another definition"};
    text_addf(text, "%s: %s", d->table->label, whats[d->kind]);
    if (difference_has_key(d)) {
        text_add(text, ", ");
        table_show_key_names(d->table, text);
        text_add(text, " = ");
        table_show_key(d->table, d->text, text);
    } else if (d->text[0] != '\0') {
        text_addf(text, ", %s", d->text);
    }
    if (s->differences_n > 1) text_addf(text, ", and %u more", s->differences_n - 1);
}

void result_note(struct run *run, const char *format, ...)
{
    char text[2 * FSM_TEXT_SIZE];
    va_list args;
    if (json_array_size(run->notes) == LISTED_MAX) return;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    MUST(json_array_append_new(run->notes, leader_string(text)) == 0);
}
