/* Searches a binary log for statements, page by page: module.h. PURE. ndb_binlog_index lists only epochs. */
#include <string.h>
#include <strings.h>

#include "mysql/mysql/module.h"
#include "mysql/ndb/module.h"

enum {
    PAGE_EVENTS = 2000,
    FIRST_OFFSET = 4,
    RESERVE_MS = 2000, /* Of the verb's time, for what follows the search. */
    ACCESS_DENIED = 1227,
};

static bool begins_with(const char *text, const char *words)
{
    return strncasecmp(text, words, strlen(words)) == 0;
}

/* What is the same in all logs. The SQL node that ran a statement adds a comment, and spells DROP TABLE its own way. */
static const char *find_core(const char *text, size_t *length)
{
    const char *end = strstr(text, " /* xid=");

    if (end == NULL) end = text + strlen(text);
    if (begins_with(text, "DROP TABLE") && strchr(text, '`') != strrchr(text, '`') && strchr(text, ',') == NULL) {
        text = end = strrchr(text, '`');
        while (text[-1] != '`') text--;
    }
    *length = (size_t)(end - text);
    return text;
}

static void count_statement(struct ndb_scan *scan, ndb_origins origin, const char *text)
{
    size_t length;

    if (begins_with(text, "use `") && strstr(text, "`; ") != NULL) text = strstr(text, "`; ") + strlen("`; ");
    const char *core = find_core(text, &length);
    for (size_t i = 0; i < length; i++) scan->hash = (scan->hash ^ (uint8_t)core[i]) * 16777619u & UINT32_MAX;
    scan->n++;
    scan->seen |= origin;
    if (begins_with(text, "CREATE ")) return; /* A second time it finds its object, and changes nothing. */
    if (scan->harmful == 0) { /* Not beyond a quote: the text may hold a password. */
        TEXT_FORMAT(scan->example, "%.*s", (int)strcspn(text, "'\"\n"), text);
    }
    scan->harmful |= origin;
}

static bool is_statement(const char *text)
{
    static const char *const of_transactions[] = {"BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT", "XA "};

    for (size_t i = 0; i < ARRAY_LEN(of_transactions); i++) {
        if (begins_with(text, of_transactions[i])) return false;
    }
    return true;
}

/* False: the search ends here. */
static bool pass_event(struct verb_run *run, struct db_reader *in, uint32_t row)
{
    struct ndb_scan *scan = &run->ndb.scan;
    const char *type = db_text(in, row, "Event_type"), *text = db_text(in, row, "Info");
    ndb_origins origin = ndb_origin_of(&run->verb.route, db_read_u32(in, row, "Server_id")) & scan->origins;
    uint64_t end = db_read_u64(in, row, "End_log_pos", 0);
    bool is_query = text_equal(type, "Query");

    scan->has_gap |= text_equal(type, "Incident");
    scan->has_failed = end < scan->at.offset; /* It counts in 32 bits. */
    if (scan->has_failed || (scan->has_gap && scan->ends_at_gap)) return false;
    bool is_at_last = scan->last.offset != 0 && !ndb_is_before(&scan->at, &scan->last);
    if (is_at_last && is_query && text_equal(text, "BEGIN")) return false;
    scan->at.offset = end;
    if (is_query && origin != 0 && is_statement(text)) count_statement(scan, origin, text);
    return scan->wanted_n == 0 || scan->n < scan->wanted_n;
}

/* A file that a crash has ended does not name the next one. */
static bool take_next_file(struct ndb_place *place)
{
    const struct ndb_place old = *place;
    const char *dot = strrchr(old.file, '.');
    uint64_t number;

    if (dot == NULL || !text_to_u64(dot + 1 + strspn(dot + 1, "0"), &number)) return false;
    TEXT_FORMAT(place->file, "%.*s.%06llu", (int)(dot - old.file), old.file, U64(number + 1));
    place->offset = FIRST_OFFSET;
    return true;
}

/* False: the search ends with this page. */
static bool pass_page(struct script *s)
{
    struct ndb_scan *scan = &s->run->ndb.scan;
    struct db_reader in = db_reader_of(s->result, "Event_type"), status = db_reader_of(s->result, "Binlog_Do_DB");
    uint32_t asked_n = (uint32_t)PAGE_EVENTS >> scan->halvings_n;

    if (s->result->cut && asked_n > 1) {
        scan->halvings_n++;
        return true;
    }
    scan->is_denied = s->result->code == ACCESS_DENIED;
    scan->has_failed = s->result->status != DB_OK || s->result->cut || in.set == NULL;
    if (scan->has_failed) return false;
    for (uint32_t row = 0; row < in.set->rows_n; row++) {
        if (!pass_event(s->run, &in, row)) return false;
    }
    bool is_at_end = in.set->rows_n < asked_n;
    if (is_at_end && text_equal(scan->at.file, db_text(&status, 0, "File"))) return false;
    if (++scan->pages_n == scan->pages_max) return false;
    scan->has_failed = s->run->left_ms < RESERVE_MS || (is_at_end && !take_next_file(&scan->at));
    return !scan->has_failed;
}

void ndb_scan_read(struct script *s)
{
    if (pass_page(s)) ndb_scan(s);
    else s->run->ndb.scan.then(s);
}

void ndb_scan(struct script *s)
{
    const struct ndb_scan *scan = &s->run->ndb.scan;

    text_add(&s->sql, NDB_ASK_LOG ";\nSHOW BINLOG EVENTS IN ");
    text_add_sql(&s->sql, scan->at.file);
    text_addf(&s->sql, " FROM %llu LIMIT %d", U64(scan->at.offset), PAGE_EVENTS >> scan->halvings_n);
    ndb_ask(s, scan->on_source, ndb_scan_read);
}

/* --- what the sink's cluster has executed --- */

static void scan_sink(struct script *s)
{
    struct ndb_run *ndb = &s->run->ndb;

    ndb->sink_has = ndb_number(s, "top", 0);
    ndb->scan.has_failed = !NDB_READ_PLACE(s, "begin", &ndb->scan.at);
    if (ndb->scan.has_failed) ndb->scan.then(s);
    else ndb_scan(s);
}

void ndb_scan_executed(struct script *s, unsigned k, uint64_t epoch, ndb_origins origins, ndb_step *then)
{
    s->run->ndb.scan = (struct ndb_scan){.origins = origins, .then = then};
    text_add(&s->sql, "SET @needed = NULL;\n");
    ndb_add_search(&s->sql, &s->run->verb.route.origins[k], epoch);
    text_add(&s->sql, "SELECT @top AS top_0, " NDB_END_OF_EPOCH("begin") " WHERE epoch = @at AND @@GLOBAL.ndb_log_bin"
                      " AND @@GLOBAL.log_replica_updates LIMIT 1");
    ndb_ask(s, false, scan_sink);
}
