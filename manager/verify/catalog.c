/* Lists the tables of all servers, compares their definitions, and has their rows compared: run.h.
 *
 * DDL may run meanwhile. So a definition differs only when it stays as it is on both servers for several looks, and a
 * table that is altered while its rows are compared is begun again. */
#include <string.h>

#include "fsm/filters.h"
#include "lib/clock.h"
#include "manager/verify/run.h"

enum { TABLES_MAX = 200000, LOOKS_N = 5, PAUSE_MS = 60, TRIES_MAX = 3, RELIST_MS = 700 };

static bool is_asked_for(const struct run *run, const char *schema, const char *name)
{
    size_t len = strlen(schema);
    if (run->only[0] == '\0' || text_equal(run->only, name)) return true;
    return strncmp(run->only, schema, len) == 0 && run->only[len] == '.' && text_equal(run->only + len + 1, name);
}

/* Other engines cannot take a change back, and a trigger may have reached any of their tables. */
static bool is_in_scope(const struct run *run, const char *schema, const char *name, const char *engine)
{
    if (fsm_filters_leave_out(run->filters, schema, name)) return false;
    if (!run->is_partial || run->has_catalogue) return is_asked_for(run, schema, name);
    return !text_equal(engine, "InnoDB") || touched_has_table(run, schema, name);
}

static bool ask_page(struct session *s, const char *after)
{
    query_send(s, &(struct query){.kind = QUERY_TABLES, .scope.after = after}, QUERY_LIST_MS + SESSION_DEADLINE_MS);
    return session_await(s);
}

static bool list_tables(struct run *run, struct session *s, json_t *tables)
{
    char after[2 * TABLE_NAME_SIZE] = "";
    do {
        if (!ask_page(s, after)) return false;
        for (uint32_t i = 0; i < s->rows_n; i++) {
            const char *schema = session_cell(s, i, 0), *name = session_cell(s, i, 1);
            (void)TEXT_COPY(after, session_cell(s, i, 2));
            if (json_object_get(tables, after) != NULL) continue;
            if (!is_in_scope(run, schema, name, session_cell(s, i, 3))) continue;
            run->is_hopeless = json_object_size(tables) == TABLES_MAX;
            if (run->is_hopeless) return session_fail(s, "it has over 200,000 tables");
            json_t *names = json_pack("[o, o]", json_string_nocheck(schema), json_string_nocheck(name));
            MUST(json_object_set_new_nocheck(tables, after, names) == 0);
        }
    } while (s->rows_n == QUERY_PAGE_ROWS);
    return true;
}

/* --- definitions --- */

static bool has_line(const struct table *t, const char *line)
{
    for (size_t i = 0; i < json_array_size(t->definition); i++)
        if (text_equal(json_string_value(json_array_get(t->definition, i)), line)) return true;
    return false;
}

/* The first line that differs. */
static void add_definitions(const char *source, const struct table *ours, const struct table *theirs, struct text *text)
{
    size_t i = 0;
    while (json_equal(json_array_get(ours->definition, i), json_array_get(theirs->definition, i))) i++;
    const char *our = json_string_value(json_array_get(ours->definition, i));
    const char *their = json_string_value(json_array_get(theirs->definition, i));
    if (has_line(theirs, our) && !has_line(ours, their)) text_addf(text, "%.100s, which %s lacks", their, source);
    else if (has_line(ours, their) && !has_line(theirs, our)) text_addf(text, "it lacks %.100s", our);
    else text_addf(text, "%.100s, %s has %.100s", their, source, our);
}

static void record(struct run *run, struct server *replica, const struct table *ours, const struct table *theirs)
{
    struct difference d = {.table = ours, .kind = DIFFERENCE_DEFINITION};
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    if (!table_exists(theirs)) d.kind = DIFFERENCE_NO_TABLE;
    else if (!table_exists(ours)) d.kind = DIFFERENCE_EXTRA_TABLE;
    else add_definitions(run_source_name(run), ours, theirs, &text);
    bool is_its_own = d.kind == DIFFERENCE_EXTRA_TABLE && run->reader == READER_ONE_WAY;
    if (is_its_own) result_note(run, "%s: only %s has this table, which counts as its own", ours->label, replica->name);
    else result_add(run, replica, d, buffer);
    replica->is_in_table = false;
}

static bool is_unchanged(struct run *run, struct server *server, const struct table *before)
{
    struct table *now = table_read(&server->session, before->schema, before->name);
    bool is_same = now != NULL && json_equal(now->definition, before->definition);
    if (now != NULL && !is_same) (void)session_fail(&server->session, "it is altered again and again");
    table_free(now);
    return is_same || run_blame(run, server);
}

/* False: it is not known yet. */
static bool compare_definition(struct run *run, struct server *replica, const struct table *ours)
{
    if (!point_await(run, replica)) return true; /* It is out. */
    struct table *theirs = table_read(&replica->session, ours->schema, ours->name);
    if (theirs == NULL) return run_blame(run, replica);
    bool is_alike = json_equal(ours->definition, theirs->definition), is_known = true;
    for (unsigned i = 0; !is_alike && is_known && i < LOOKS_N; i++) {
        run_pause_ms(PAUSE_MS + (unsigned)(clock_random() % PAUSE_MS));
        is_known = is_unchanged(run, run->servers, ours) && point_exchange(run, replica) &&
                   is_unchanged(run, replica, theirs);
    }
    if (!is_alike && is_known) record(run, replica, ours, theirs);
    table_free(theirs);
    return is_known || replica->is_out;
}

/* --- tables --- */

static bool compare_once(struct run *run, const struct table *t)
{
    if (!point_read(run)) return false;
    FOR_REPLICAS(r, run) if (r->is_in_table && !compare_definition(run, r, t)) return false;
    if (!table_exists(t)) return true;
    if (t->is_sequence) return sequence_compare(run, t);
    if (run->is_partial && table_has_row_locks(t)) return touched_compare(run, t);
    if (table_is_stored(t)) return chunks_compare(run, t);
    result_leave_engine(run, t);
    return true;
}

/* The master may be the server that is wrong, unless it and the replicas that agree outnumber those that differ. A
 * replica that was left out confirms nothing. A pair has no third server to ask. */
static void judge_master(struct run *run)
{
    unsigned differing_n = 0, same_n = 1;
    FOR_REPLICAS(r, run) {
        differing_n += r->table_found_n > 0;
        same_n += r->table_found_n == 0 && r->is_in_table;
    }
    if (same_n > differing_n || run->servers_n == 2 || run->is_by_operator) return;
    run->doubt = "too few replicas agree with the master in one table, so the master may be the one that was changed";
    if (run->remedy == REMEDY_REPORT) return;
    run->remedy = REMEDY_REPORT;
    run->hindrance = run->doubt;
}

static void compare_table(struct run *run, const char *schema, const char *name)
{
    char label[TABLE_NAME_SIZE];
    struct text text = TEXT_ON(label);
    struct table *t = NULL;
    bool is_done = false, is_named = false;
    text_addf(&text, "%s.%s", schema, name);
    result_begin_table(run, label);
    for (unsigned tries_n = 1; !is_done && run_replicas_in_table_n(run) > 0; tries_n++) {
        table_free(t);
        run->own_rows_n = 0;
        t = table_read(&run->servers[0].session, schema, name);
        is_done = t != NULL ? compare_once(run, t) : run_blame(run, run->servers);
        if (is_done) break;
        if (result_forget_table(run)) t = NULL;
        if (!result_may_retry(run, label, tries_n < TRIES_MAX)) tries_n = 0;
    }
    FOR_REPLICAS(r, run) is_named |= r->table_found_n > 0;
    run->tables_n += is_named || (is_done && table_exists(t) && run_replicas_in_table_n(run) > 0);
    if (run->own_rows_n > 0) {
        result_note(run, "%s: only %s has %llu of its rows, which count as its own", label, run->servers[1].name,
                    (unsigned long long)run->own_rows_n);
    }
    judge_master(run);
    if (!is_named) table_free(t); /* Else its differences keep it. */
}

static bool has_replica(const struct run *run)
{
    for (unsigned i = 1; i < run->servers_n; i++)
        if (!run->servers[i].is_out) return true;
    return false;
}

static bool list_master(struct run *run)
{
    struct server *master = run->servers;
    for (unsigned tries_n = 0; tries_n < TRIES_MAX; tries_n++) {
        if (tries_n > 0) run_pause_ms(RELIST_MS);
        if (list_tables(run, &master->session, run->tables)) return true;
        if (json_object_size(run->tables) == TABLES_MAX) break;
    }
    TEXT_FORMAT(run->failure, "the tables of %s cannot be listed: %s", master->name, master->session.error);
    return false;
}

/* In the order in which they were listed. */
static void compare_tables(struct run *run, size_t first)
{
    const char *id;
    json_t *names;
    size_t n = 0;
    json_object_foreach(run->tables, id, names)
    {
        if (!has_replica(run)) return;
        if (n++ < first) continue;
        compare_table(run, json_string_value(json_array_get(names, 0)), json_string_value(json_array_get(names, 1)));
    }
}

void catalog_compare(struct run *run)
{
    struct text failure = TEXT_ON(run->failure);
    run->tables = json_object();
    if (!list_master(run)) return;
    FOR_REPLICAS(r, run) {
        if (!r->is_out && !list_tables(run, &r->session, run->tables)) result_leave_server(run, r, r->session.error);
    }
    if (run->only[0] != '\0' && json_object_size(run->tables) == 0)
        text_addf(&failure, "no server has a table %s: name it as DATABASE.TABLE, without quotes. Views and the "
                            "server's own schemas are not compared, nor is what `filters` leaves out", run->only);
    compare_tables(run, 0);
    /* A table that was renamed before its turn has a name that is not listed yet. */
    size_t listed_n = json_object_size(run->tables);
    if (run->failure[0] == '\0' && has_replica(run) && list_master(run)) compare_tables(run, listed_n);
}
