/* The result of a run as the leader commits it: a state, a sentence, a report, and the marks of the servers. run.h. */
#include <string.h>

#include "fsm/verify.h"
#include "manager/verify/run.h"

enum { RANGES_MAX = 100 };

static const char *const kinds[] = {
#define X(id, name) #name,
    DIFFERENCE_KINDS(X)
#undef X
};

/* The differences of one server that are not repaired. */
struct rest {
    unsigned n;
    const struct table *table; /* Of the first. */
    bool has_several_tables;
};

static struct rest find_rest(const struct server *s)
{
    struct rest rest = {0};
    for (unsigned i = 0; i < s->differences_n; i++) {
        if (s->differences[i].is_repaired) continue;
        if (rest.n++ == 0) rest.table = s->differences[i].table;
        rest.has_several_tables |= rest.table != s->differences[i].table;
    }
    return rest;
}

/* --- the report --- */

static bool continues(const struct difference *a, const struct difference *b)
{
    return a->table == b->table && a->kind == b->kind && a->is_repaired == b->is_repaired && a->place + 1 == b->place;
}

static json_t *shown_key(const struct difference *d, bool names_only)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    if (!difference_has_key(d)) return json_null();
    if (names_only) table_show_key_names(d->table, &text);
    else table_show_key(d->table, d->text, &text);
    return leader_string(buffer);
}

static json_t *range(const struct server *s, const struct difference *first, const struct difference *last)
{
    bool has_key = difference_has_key(first);
    return json_pack("{s:s, s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:b}", "server", s->name, "table",
                     leader_string(first->table->label), "kind", kinds[first->kind], "key", shown_key(first, true),
                     "from", shown_key(first, false), "to", shown_key(last, false), "rows",
                     has_key ? json_integer(last - first + 1) : json_null(), "text",
                     has_key ? json_null() : leader_string(first->text), "repaired", first->is_repaired);
}

/* Returns how many there are, listed or not. */
static json_int_t add_ranges(const struct server *s, json_t *list)
{
    json_int_t ranges_n = 0;
    for (unsigned first = 0, last = 0; first < s->differences_n; first = ++last, ranges_n++) {
        while (last + 1 < s->differences_n && continues(&s->differences[last], &s->differences[last + 1])) last++;
        if (json_array_size(list) == RANGES_MAX) continue;
        MUST(json_array_append_new(list, range(s, &s->differences[first], &s->differences[last])) == 0);
    }
    return ranges_n;
}

static json_t *server_entry(const struct run *run, const struct server *s)
{
    unsigned rest_n = find_rest(s).n;
    bool is_all_left_out = run->tables_n == 0 && run->left_out_n > 0;
    bool is_out = s->is_out || is_all_left_out || run->failure[0] != '\0';
    const char *state = rest_n > 0 ? "differs" : s->differences_n > 0 ? "repaired" : is_out ? "left_out" : "same";
    return json_pack("{s:s, s:s, s:i, s:i, s:b}", "name", s->name, "state", state, "found", (int)s->differences_n,
                     "repaired", (int)(s->differences_n - rest_n), "repair_tried", s->is_repair_tried);
}

/* The longest list loses its last entries. */
static void shorten(json_t *report)
{
    static const char *const keys[] = {"differences", "left_out", "notes"};
    while (json_dumpb(report, NULL, 0, JSON_COMPACT) >= FSM_REPORT_SIZE) {
        json_t *longest = NULL;
        for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
            json_t *list = json_object_get(report, keys[i]);
            if (json_array_size(list) > json_array_size(longest)) longest = list;
        }
        MUST(json_array_remove(longest, json_array_size(longest) - 1) == 0);
    }
}

static json_t *never_compared(const struct run *run)
{
    return json_pack("[s, s, s, s, s, s, s, s, s, s*]", "accounts", "views", "routines", "triggers", "events",
                     "indexes", "constraints", "partitioning", "virtual columns",
                     run->flavour == FLAVOUR_MARIADB ? "the history of versioned tables" : NULL);
}

static json_t *report(const struct run *run)
{
    json_t *servers = json_array(), *ranges = json_array(), *notes = json_copy(run->notes);
    json_int_t ranges_n = 0;
    for (unsigned i = 1; i < run->servers_n; i++) {
        MUST(json_array_append_new(servers, server_entry(run, &run->servers[i])) == 0);
        ranges_n += add_ranges(&run->servers[i], ranges);
    }
    if (run->hindrance != NULL && ranges_n > 0)
        MUST(json_array_append_new(notes, json_sprintf("the policy is not followed: %s", run->hindrance)) == 0);
    else if (run->doubt != NULL && ranges_n > 0)
        MUST(json_array_append_new(notes, json_sprintf("look at the rows before a repair: %s", run->doubt)) == 0);
    json_t *out = json_pack("{s:s, s:I, s:I, s:o, s:o, s:I, s:o, s:I, s:o}", "master", run->servers[0].name, "tables",
                            (json_int_t)run->tables_n, "rows", (json_int_t)run->rows_n, "servers", servers,
                            "differences", ranges, "differences_n", ranges_n, "left_out", json_copy(run->left_out),
                            "left_out_n", (json_int_t)run->left_out_n, "notes", notes);
    MUST(json_object_set_new(out, "never_compared", never_compared(run)) == 0);
    shorten(out);
    return out;
}

/* --- marks --- */

static bool has_covered_old(const struct run *run, const struct server *s)
{
    return run->failure[0] == '\0' && !s->has_gap && (run->only[0] == '\0' || s->has_seen_old);
}

static json_t *mark(const struct server *s, bool differs, const char *table, bool needs_rebuild)
{
    char first[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(first);
    if (needs_rebuild) result_describe(s, &text);
    return json_pack("{s:s, s:b, s:o, s:b, s:o}", "server", s->name, "differs", differs, "table", leader_string(table),
                     "needs_rebuild", needs_rebuild, "first", leader_string(first));
}

static json_t *mark_of_replica(const struct run *run, const struct server *s)
{
    struct rest rest = find_rest(s);
    bool keeps_old = s->differed && !has_covered_old(run, s);
    /* Without news it has no mark: the check of a doubt may have found a difference since this run began. */
    if (s->differences_n == 0 && (keeps_old || !s->differed)) return NULL;
    if (rest.n == 0) return mark(s, keeps_old, s->differed_in, false);
    bool is_one = !rest.has_several_tables && (!keeps_old || text_equal(s->differed_in, rest.table->label));
    bool fits = strlen(rest.table->label) < FSM_TEXT_SIZE;
    return mark(s, true, is_one && fits ? rest.table->label : "", run->remedy == REMEDY_REBUILD);
}

/* A replica that was left out may have the rows that this master lacks, unless an operator has decided for its data. */
static bool is_master_cleared(const struct run *run)
{
    unsigned same_n = 0;
    for (unsigned i = 1; i < run->servers_n; i++) {
        const struct server *s = &run->servers[i];
        if (find_rest(s).n > 0 || (s->is_out && !run->is_by_operator)) return false;
        same_n += !s->is_out;
    }
    return same_n > 0 && run->servers[0].differed && has_covered_old(run, run->servers);
}

/* The status names a row, and in which cluster it was found: sites may change their roles afterwards. */
static json_t *marks_of_channel(const struct run *run)
{
    const struct server *reader = &run->servers[1];
    json_t *news = mark_of_replica(run, reader);
    char first[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(first);
    if (reader->differences_n > 0) {
        text_addf(&text, "%s differs from %s in ", reader->name, run->servers[0].name);
        result_describe(reader, &text);
        MUST(json_object_set_new(news, "first", leader_string(first)) == 0);
    }
    return json_pack("[o*]", news);
}

static json_t *marks(const struct run *run)
{
    if (run->reader != READER_NONE) return marks_of_channel(run);
    json_t *list = json_array();
    if (is_master_cleared(run)) MUST(json_array_append_new(list, mark(run->servers, false, "", false)) == 0);
    for (unsigned i = 1; i < run->servers_n; i++) {
        json_t *news = mark_of_replica(run, &run->servers[i]);
        if (news != NULL) MUST(json_array_append_new(list, news) == 0);
    }
    return list;
}

/* --- the sentence --- */

static enum fsm_verify_state describe(const struct run *run, struct text *text)
{
    enum fsm_verify_state state = VERIFY_SAME;
    unsigned same_n = 0;
    for (const struct server *s = run->servers + 1; s < run->servers + run->servers_n; s++) {
        struct rest rest = find_rest(s);
        same_n += !s->is_out;
        if (s->differences_n == 0) continue;
        if (text->len > 0) text_add(text, "; ");
        if (rest.n == 0) text_addf(text, "%s had %u difference%s, now repaired", s->name, s->differences_n,
                                   s->differences_n == 1 ? "" : "s");
        else text_addf(text, "%s has %u difference%s, in %s%s", s->name, rest.n, rest.n == 1 ? "" : "s",
                       rest.table->label, rest.has_several_tables ? " and other tables" : "");
        state = rest.n > 0 || state == VERIFY_DIFFERS ? VERIFY_DIFFERS : VERIFY_REPAIRED;
    }
    if (state == VERIFY_SAME && same_n == 0) {
        json_t *first = json_array_get(run->left_out, 0);
        const char *name = json_string_value(json_object_get(first, "server"));
        text_addf(text, "%s could be compared", run->reader != READER_NONE ? "nothing" : "no replica");
        if (name != NULL) text_addf(text, "; %s: %s", name, json_string_value(json_object_get(first, "reason")));
        return VERIFY_FAILED;
    }
    if (state == VERIFY_SAME) {
        text_addf(text, "no difference in %llu table%s with %llu row%s", (unsigned long long)run->tables_n,
                  run->tables_n == 1 ? "" : "s", (unsigned long long)run->rows_n, run->rows_n == 1 ? "" : "s");
    }
    if (run->left_out_n == 0) return state;
    const char *part = run->reader != READER_NONE ? "row" : "replica";
    if (run->left_out_n == 1) text_addf(text, "; 1 table or %s was left out", part);
    else text_addf(text, "; %llu tables or %ss were left out", (unsigned long long)run->left_out_n, part);
    if (run->memory_n > 0) text_addf(text, ", such as the MEMORY table %s", run->memory_first);
    return state == VERIFY_DIFFERS ? state : VERIFY_INCOMPLETE;
}

json_t *summary_line(const struct run *run, bool is_final)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    enum fsm_verify_state state = run->failure[0] != '\0' ? VERIFY_FAILED : describe(run, &text);
    text_add(&text, run->failure);
    if (run->reader != READER_NONE) text_addf(&text, " (channel %s)", run->channel); /* For the event. */
    return json_pack("{s:s, s:o, s:o, s:o}", "state", fsm_verify_state_name(is_final ? state : VERIFY_RUNNING), "text",
                     leader_string(buffer), "report", report(run), "marks", marks(run));
}
