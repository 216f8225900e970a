/* A link passes echoes: module.h. PURE. N6.
 *
 * An echo is a row of ndb_apply_status with an old epoch of the source, which another reader has sent back there. An
 * applier takes it for an epoch out of order, and stops. So one verb lets the link leave that table out, up to a place
 * before the next statement or gap; there a second one writes the positions that the link has not brought.
 * Failure modes: either server is lost in between: the next link applies those rows again, and no statement. */
#include "mysql/mysql/verbs.h"
#include "mysql/ndb/module.h"

enum { PAGES_MAX = 100 };

/* Sets @start to the last epoch that ends at 'place' or before it. */
static void add_last_epoch(struct text *sql, const struct ndb_place *place, uint64_t most)
{
    text_addf(sql, "SET @start = (SELECT epoch FROM " NDB_INDEX " WHERE epoch <= %llu AND (CAST(SUBSTRING_INDEX("
                   "next_file, '.', -1) AS UNSIGNED), next_position) <= (CAST(SUBSTRING_INDEX(", U64(most));
    text_add_sql(sql, place->file);
    text_addf(sql, ", '.', -1) AS UNSIGNED), %llu) ORDER BY epoch DESC LIMIT 1);\n", U64(place->offset));
}

void ndb_set_filter(struct script *s, bool skips_status)
{
    script_guard(s);
    text_addf(&s->sql, "CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = (%s) FOR CHANNEL '';\n",
              skips_status ? NDB_STATUS : "");
}

/* --- the beginning --- */

static void take_end(struct script *s)
{
    s->run->ndb.is_found = NDB_READ_PLACE(s, "end", &s->run->ndb.end);
    if (!s->run->ndb.is_found) (void)script_fail(s, "its source does not list the epoch with the echo");
}

static void ask_end(struct script *s)
{
    const struct ndb_run *ndb = &s->run->ndb;
    uint64_t most = s->run->verb.route.echoes_until;

    if (ndb->scan.is_denied) {
        (void)script_fail(s, NDB_NEEDS_GRANT);
        return;
    }
    add_last_epoch(&s->sql, &ndb->scan.at, most >= ndb->start ? most : UINT64_MAX);
    text_add(&s->sql, "SELECT " NDB_END_OF_EPOCH("end") " WHERE epoch = @start LIMIT 1");
    ndb_ask(s, true, take_end);
}

static void find_statement(struct script *s)
{
    struct ndb_run *ndb = &s->run->ndb;

    ndb->start = ndb_number(s, "own", 0);
    ndb->scan = (struct ndb_scan){.on_source = true, .origins = ndb_let_through(s->run), .wanted_n = 1,
                                  .pages_max = PAGES_MAX, .ends_at_gap = true, .then = ask_end};
    if (NDB_READ_PLACE(s, "end", &ndb->scan.at)) ndb_scan(s);
    else take_end(s);
}

static void ask_next_epoch(struct script *s)
{
    text_addf(&s->sql, "SELECT epoch AS own_0, " NDB_END_OF_EPOCH("end") " WHERE epoch > %llu ORDER BY epoch LIMIT 1",
              U64(s->run->ndb.has[s->run->verb.route.source]));
    ndb_ask(s, true, find_statement);
}

/* The rows to come are logged with the old position. Readers of this cluster take the first epoch that shows a position
 * (ndb_add_search()), so one without those rows must show it first. */
enum verb_next ndb_pass_echoes(struct script *s, const struct view_channel *link)
{
    struct ndb_run *ndb = &s->run->ndb;

    if (link == NULL || link->sql_errno == 0) return script_fail(s, "its link is not at an echo any more");
    if (!text_equal(script_cell(s->result, 0, "Replicate_Ignore_Table"), "")) {
        return script_fail(s, "it has replicate_ignore_table, which Regent needs for itself: use "
                              "replicate_wild_ignore_table");
    }
    if (script_once(s, NDB_STAGE_PULSE)) {
        ndb_read_has(s);
        script_guard(s);
        ndb_log_position(s, ndb->has[s->run->verb.route.source]);
        return script_send(s);
    }
    if (ndb->awaited_epoch == 0) ndb->awaited_epoch = ndb_engine_number(s->result, "latest_trans_epoch", 0);
    if (ndb_engine_number(s->result, "latest_epoch", 0) < ndb->awaited_epoch) return script_poll(s, "an epoch to end");
    if (!ndb->is_found) return ndb_take_step(s, ask_next_epoch);
    struct ndb_place bound;
    if (ndb_read_bound(s->result, &bound) && ndb_is_before(&bound, &ndb->end)) ndb->end = bound;
    ndb_set_filter(s, true);
    return ndb_start_link(s);
}

/* --- the end --- */

static void take_positions(struct script *s)
{
    struct ndb_run *ndb = &s->run->ndb;

    ndb->start = ndb_number(s, "own", 0);
    for (unsigned k = 0; k < s->run->verb.route.origins_n; k++) ndb->base[k] = ndb_number(s, "base", k);
    ndb->is_found = ndb->start != 0;
    if (!ndb->is_found) (void)script_fail(s, "its source does not list the epoch that it has reached");
}

static void ask_positions(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_place executed;

    (void)ndb_read_executed(s->result, &executed);
    add_last_epoch(&s->sql, &executed, UINT64_MAX);
    for (unsigned k = 0; k < route->origins_n; k++) {
        if (k != route->source && route->origins[k].is_carried) ndb_add_base(&s->sql, route, k);
    }
    text_add(&s->sql, "SELECT @start AS own_0");
    ndb_ask(s, true, take_positions);
}

enum verb_next ndb_end_echoes(struct script *s, const struct view_channel *link)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;

    if (link == NULL || !s->facts->ndb.skips_status) return script_fail(s, "its link passes no echoes any more");
    if (link->applier) {
        my_on_channel(s, "STOP", "", "SQL_THREAD");
        return script_send(s);
    }
    if (!ndb->is_found) return ndb_take_step(s, ask_positions);
    ndb_read_has(s);
    script_guard(s);
    for (unsigned k = 0; k < route->origins_n; k++) {
        if (ndb->base[k] > ndb->has[k]) ndb_add_row(&s->sql, route->origins[k].ids[0], ndb->base[k]);
    }
    if (ndb->start > ndb->has[route->source]) ndb_log_position(s, ndb->start);
    ndb_set_filter(s, false);
    if (ndb->pinned != 0) (void)ndb_read_bound(s->result, &ndb->end); /* The next plan finds how far it may go. */
    return ndb_start_link(s);
}
