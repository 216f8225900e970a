/* Keeps a link from executing a statement that its cluster has executed: module.h. PURE. N5.
 *
 * ndb_apply_status counts only epochs, and statements such as TRUNCATE lie between them. The sink's own binary log
 * shows which it has executed.
 * Happy path: no statement lies where the link begins. Or the sink's log has the first ones, and the link begins behind
 * them. Failure modes: the two logs do not match, or cannot be read; or the link goes back before an executed
 * statement. Skipping that one is no cure, since the rows before it are applied again. The verb is refused. */
#include "mysql/ndb/module.h"

static void allow(struct script *s)
{
    s->run->ndb.is_found = true;
}

static void refuse(struct script *s, const char *why)
{
    const struct ndb_run *ndb = &s->run->ndb;

    s->run->outcome.refused = true;
    if (ndb->scan.is_denied) {
        (void)script_fail(s, NDB_NEEDS_GRANT);
        return;
    }
    s->run->outcome.cause = PHRASE_would_repeat;
    text_add(&s->error, "it may repeat a statement");
    if (ndb->example[0] != '\0') text_addf(&s->error, " (%s)", ndb->example);
    (void)script_fail(s, " behind %s:%llu, %s", ndb->begin.file, U64(ndb->begin.offset), why);
}

static void scan_source(struct script *s, struct ndb_scan scan)
{
    scan.on_source = true;
    scan.origins = ndb_let_through(s->run);
    scan.last = s->run->ndb.overlap_end;
    s->run->ndb.scan = scan;
    ndb_scan(s);
}

/* --- a known number of statements is skipped --- */

static void begin_behind_them(struct script *s)
{
    struct ndb_run *ndb = &s->run->ndb;

    if (ndb->scan.n < ndb->scan.wanted_n) {
        refuse(s, "where there are fewer than are to be skipped");
        return;
    }
    if (ndb_is_before(&ndb->begin, &ndb->scan.at)) ndb->begin = ndb->scan.at;
    allow(s);
}

static void skip(struct script *s, uint64_t n)
{
    const struct ndb_scan scan = {.at = s->run->ndb.begin, .wanted_n = n, .ends_at_gap = true,
                                  .then = begin_behind_them};
    if (n == 0) allow(s);
    else scan_source(s, scan);
}

/* --- the link continues: the statements in the sink's log are looked up in the source's --- */

static void doubt(struct script *s, const char *why)
{
    if (s->run->ndb.is_harmless) allow(s);
    else refuse(s, why);
}

static void compare(struct script *s)
{
    const struct ndb_run *ndb = &s->run->ndb;

    if (ndb->scan.n == ndb->scan.wanted_n && ndb->scan.hash == ndb->sink_hash) begin_behind_them(s);
    else doubt(s, "and the sink's log has other ones");
}

static void look_up(struct script *s)
{
    struct ndb_scan scan = {.wanted_n = s->run->ndb.scan.n, .ends_at_gap = true, .then = compare};

    if (NDB_READ_PLACE(s, "begin", &scan.at)) scan_source(s, scan);
    else compare(s);
}

static void take_executed(struct script *s)
{
    struct ndb_run *ndb = &s->run->ndb;
    bool may_have_run_elsewhere = s->run->verb.route.is_new_sink || ndb->was_in_doubt;

    if (ndb->scan.has_failed || (ndb->scan.has_gap && may_have_run_elsewhere)) {
        doubt(s, "and the sink's log does not show whether it has run");
    } else if (ndb->scan.n == 0) {
        allow(s);
    } else {
        ndb->sink_hash = ndb->scan.hash;
        text_addf(&s->sql, "SELECT " NDB_END_OF_EPOCH("begin") " WHERE epoch = %llu LIMIT 1", U64(ndb->sink_has));
        ndb_ask(s, true, look_up);
    }
}

/* --- the link goes back, or joins two routes: the sink must have executed nothing that comes now --- */

static bool goes_back(const struct verb_run *run)
{
    return run->ndb.rewinds || run->verb.route.due != 0;
}

static void check_next_origin(struct script *s);

static void judge_origin(struct script *s)
{
    struct ndb_run *ndb = &s->run->ndb;

    if (ndb->scan.harmful != 0) {
        (void)TEXT_COPY(ndb->example, ndb->scan.example);
        refuse(s, "which the sink has executed");
    } else if (ndb->scan.has_failed || ndb->scan.has_gap) {
        refuse(s, "and the sink's log does not show whether it has run");
    } else {
        check_next_origin(s);
    }
}

static void check_next_origin(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;

    for (unsigned k = 0; k < route->origins_n; k++) {
        if ((ndb->unchecked & NDB_ORIGIN(k)) == 0) continue;
        unsigned via = route->origins[k].via;
        ndb->unchecked &= ~NDB_ORIGIN(k);
        if (ndb->base[via] != 0) ndb_scan_executed(s, via, ndb->base[via], NDB_ORIGIN(k), judge_origin);
        else ndb_scan_executed(s, route->source, ndb->start, NDB_ORIGIN(k), judge_origin);
        return;
    }
    allow(s);
}

/* --- the statements at the beginning of the link --- */

static void take_offered(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;
    const struct ndb_scan *scan = &ndb->scan;

    (void)TEXT_COPY(ndb->example, scan->example);
    ndb->is_harmless = scan->harmful == 0;
    if (scan->has_failed) { /* Older accounts lack the privilege. The index shows the room that a statement takes. */
        bool has_room = text_equal(ndb->begin.file, scan->last.file) && ndb->begin.offset < scan->last.offset;
        if (scan->is_denied && !goes_back(s->run) && !has_room) allow(s);
        else refuse(s, "since that log could not be searched to its end");
    } else if (goes_back(s->run)) {
        ndb->unchecked = scan->has_gap ? scan->origins : scan->harmful;
        if (route->only_fetches) ndb->unchecked &= ~NDB_ORIGIN(route->source); /* The sink never got its updates. */
        check_next_origin(s);
    } else if ((scan->seen & ~ndb->merged) == 0) {
        skip(s, scan->n);
    } else if ((scan->seen & ndb->detoured) != 0) {
        ndb->unchecked = scan->harmful;
        check_next_origin(s);
    } else {
        ndb_scan_executed(s, route->source, ndb->start, scan->origins & ~ndb->detoured, take_executed);
    }
}

/* A link that goes back would skip rows together with the statements. */
static void follow_decision(struct script *s)
{
    uint64_t n = s->run->ndb.decided_n;

    if (n == 0 || !goes_back(s->run)) skip(s, n);
    else refuse(s, "where none can be skipped: save their tables, and give 0 as N to repeat them");
}

void ndb_check_statements(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    const struct ndb_run *ndb = &s->run->ndb;
    bool is_first = ndb->has[route->source] == 0 && route->due == 0;

    if (is_first || route->may_mix) allow(s);
    else if (ndb->is_decided) follow_decision(s);
    else scan_source(s, (struct ndb_scan){.at = ndb->begin, .ends_at_gap = !goes_back(s->run), .then = take_offered});
}
