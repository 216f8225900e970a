/* The verbs of an SQL node: ENLIST, UNROUTE, ROUTE. PURE.
 *
 * NDB accepts only the default channel. Its place in the source's log is never kept: each ROUTE finds it again, by
 * ndb_apply_status, which is written in one transaction with the rows, and which all SQL nodes of a cluster share. */
#include "mysql/mysql/verbs.h"
#include "mysql/ndb/module.h"

enum { IDLE_READINGS = 3, CONNECT_MS = 10000, NEXT_EPOCH_MS = 500 };

static const char pulse[] =
    "INSERT INTO regent.pulse VALUES (@@GLOBAL.server_id, 1) ON DUPLICATE KEY UPDATE beats = beats + 1;\n";

/* N3: before each start of an applier. A server keeps this number until then, also across RESET REPLICA, so one that
 * was set and not used would cost an epoch. */
static void set_skip(struct script *s, bool passes_gap)
{
    script_set_global(s, "sql_replica_skip_counter", passes_gap ? "1" : "0");
}

/* --- ENLIST --- */

/* The table is created logged, so that it precedes its rows on every replica, also on one that Regent does not know. */
static enum verb_next write_pulse(struct script *s)
{
    script_statement(s, "SET SESSION sql_log_bin = 1;\n");
    if (!text_equal(script_cell(s->result, 0, "has_pulse"), "1")) {
        text_addf(&s->sql, "%s" NDB_CREATE_PULSE ";\n", script_schema);
    }
    text_addf(&s->sql, "%sSET SESSION sql_log_bin = 0;\n", pulse);
    return script_send(s);
}

enum verb_next ndb_enlist(struct script *s)
{
    struct verb_run *run = s->run;

    if (script_cell(s->result, 0, "has_pulse") == NULL) return script_fail(s, "its tables cannot be listed");
    if (s->facts->identity[0] == '\0' && script_once(s, NDB_STAGE_INSTALLED)) return my_install(s);
    if (script_once(s, NDB_STAGE_FENCE)) {
        my_add_fence(s);
        return script_send(s);
    }
    if (!script_is_stored(s)) return script_fail(s, "the fence row does not show after it was written");
    run->locked = true;
    return script_once(s, NDB_STAGE_PULSE) ? write_pulse(s) : script_done(s);
}

/* --- UNROUTE --- */

/* By default RESET REPLICA deletes the positions of the whole cluster. */
static enum verb_next drop_link(struct script *s, const struct view_channel *link)
{
    if (!script_once(s, NDB_STAGE_DROPPED)) return script_fail(s, "its link is still there after RESET REPLICA ALL");
    if (link->io != VIEW_IO_NO) my_on_channel(s, "STOP", "", "IO_THREAD");
    my_stop_link(s, link);
    if (s->facts->ndb.skips_status) ndb_set_filter(s, false);
    script_statement(s, "SET GLOBAL ndb_clear_apply_status = OFF;\n");
    my_on_channel(s, "RESET", "", "ALL");
    return script_send(s);
}

static void start_applier(struct script *s)
{
    set_skip(s, false);
    my_start_applier(s, "");
}

/* The executed position does not show the end: the relay log may end with half an epoch. */
static bool is_drained(struct script *s)
{
    const char *busy_n = script_cell(s->result, 0, "busy_n");
    struct ndb_run *ndb = &s->run->ndb;

    ndb->idle_n = busy_n != NULL && text_equal(busy_n, "0") ? ndb->idle_n + 1 : 0;
    return ndb->idle_n >= IDLE_READINGS;
}

static void note_executed(struct script *s)
{
    s->run->ndb.is_found = true;
}

static void ask_executed(struct script *s)
{
    ndb_scan_executed(s, s->run->verb.route.source, UINT64_MAX, ndb_let_through(s->run), note_executed);
}

/* N5: in the log of another cluster only an epoch can be found again. One follows each statement soon (N4). */
static enum verb_next drop_behind_epoch(struct script *s, const struct view_channel *link)
{
    struct ndb_run *ndb = &s->run->ndb;

    s->run->outcome.busy = true;
    if (link->applier && ndb->is_found) {
        ndb->is_found = false;
        text_add(&s->error, "not in time: waited for an epoch behind its last statement");
        return script_pause(s, NEXT_EPOCH_MS);
    }
    if (link->applier) my_on_channel(s, "STOP", "", "SQL_THREAD");
    else if (!ndb->is_found) return ndb_take_step(s, ask_executed);
    else if (ndb->scan.n == 0) return drop_link(s, link);
    else start_applier(s);
    return script_send(s);
}

enum verb_next ndb_unroute(struct script *s)
{
    const struct view_channel *link = view_find_default(s->facts);

    if (link == NULL) return script_done(s);
    if (s->run->verb.route.ends_behind_epoch && link->sql_errno == 0) return drop_behind_epoch(s, link);
    if (!s->run->verb.route.drains || link->sql_errno == VIEW_LOST_EVENTS) return drop_link(s, link);
    if (link->sql_errno != 0) return script_fail(s, "its SQL thread has error %u: %s", link->sql_errno, link->error);
    if ((link->io != VIEW_IO_NO || !link->applier) && script_once(s, NDB_STAGE_STARTED)) {
        my_on_channel(s, "STOP", "", "IO_THREAD");
        if (!link->applier) start_applier(s);
        return script_send(s);
    }
    if (link->applier && is_drained(s)) return drop_link(s, link);
    s->run->outcome.busy = link->applier;
    return script_poll_applier(s, "the SQL thread to execute its relay log");
}

/* --- ROUTE --- */

static void add_ignored(struct text *sql, const struct verb_route *route, ndb_origins withheld)
{
    const char *between = "";

    text_add(sql, "IGNORE_SERVER_IDS=(");
    for (const struct verb_origin *o = route->origins; o < route->origins + route->origins_n; o++) {
        if ((o->is_carried && (withheld & NDB_ORIGIN(o - route->origins)) == 0) || o->ids_n == 0) continue;
        text_add(sql, between);
        ndb_add_ids(sql, o);
        between = ", ";
    }
    text_add(sql, ")");
}

void ndb_add_row(struct text *sql, uint32_t id, uint64_t epoch)
{
    text_addf(sql, "INSERT INTO " NDB_STATUS " VALUES (%u, %llu, '', 0, 0) ON DUPLICATE KEY UPDATE epoch = %llu,"
                   " start_pos = NOT start_pos;\n", /* A row that does not change is not logged. */
              id, U64(epoch), U64(epoch));
}

/* Only the row of the source may be logged. Any other would go round the ring, and be an echo in its own cluster. */
void ndb_log_position(struct script *s, uint64_t epoch)
{
    text_add(&s->sql, "SET SESSION sql_log_bin = 1;\nBEGIN;\n");
    ndb_add_row(&s->sql, s->run->verb.route.source_id, epoch);
    text_addf(&s->sql, "%sCOMMIT;\nSET SESSION sql_log_bin = 0;\n", pulse);
}

/* N3: rows that are applied again are old until the link has passed them all. A later link must not skip the rest, so
 * no row of ndb_apply_status may stay ahead. */
static void write_position(struct script *s, unsigned k)
{
    const struct verb_route *route = &s->run->verb.route;
    const struct verb_origin *o = &route->origins[k];
    const struct ndb_run *ndb = &s->run->ndb;
    bool is_source = k == route->source, is_pinned = (ndb->pinned & NDB_ORIGIN(k)) != 0;
    bool continues = !ndb->rewinds && (is_source || (ndb->detoured & NDB_ORIGIN(k)) != 0);
    uint64_t epoch = continues ? ndb->has[k] : is_source ? ndb->start : ndb->base[k];

    if (is_pinned) {
        text_addf(&s->sql, "UPDATE " NDB_STATUS " SET epoch = 0 WHERE server_id ^ %u IN (", VIEW_NDB_PINNED);
        ndb_add_ids(&s->sql, o);
        text_add(&s->sql, ");\n");
    }
    if (epoch == 0 || !(o->is_new || is_pinned || (is_source && ndb->rewinds))) return;
    if (is_source) ndb_add_row(&s->sql, route->source_id, epoch);
    else if (is_pinned || ndb->has[k] == 0) ndb_add_row(&s->sql, o->ids[0], epoch);
    text_addf(&s->sql, "UPDATE " NDB_STATUS " SET epoch = %llu WHERE epoch > %llu AND server_id IN (", U64(epoch),
              U64(epoch));
    ndb_add_ids(&s->sql, o);
    text_add(&s->sql, ");\n");
}

/* The first position of a channel is logged, so that this cluster's own index shows where those updates begin. */
static void write_positions(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    const struct ndb_run *ndb = &s->run->ndb;

    script_statement(s, "BEGIN;\n");
    for (unsigned k = 0; k < route->origins_n; k++) {
        if ((ndb->withheld & NDB_ORIGIN(k)) == 0) write_position(s, k);
        else ndb_add_row(&s->sql, route->origins[k].ids[0] | VIEW_NDB_PINNED, ndb->has[k]);
    }
    text_add(&s->sql, "COMMIT;\n");
    if (ndb->has[route->source] == 0) ndb_log_position(s, ndb->start);
}

/* N5: this link may execute more statements before the next epoch, so an operator's number of them holds no longer. The
 * row stays, since it shows that the sink's log could not tell. */
static void use_up_decision(struct script *s)
{
    ndb_origins origin = ndb_origin_of(&s->run->verb.route, ndb_number(s, "decided_source", 0));

    if ((origin & ndb_let_through(s->run)) == 0) return; /* There is none, or it is meant for another channel. */
    if (ndb_number(s, "decided_used", 0) != 0) return;
    script_guard(s);
    text_addf(&s->sql, "UPDATE " NDB_STATUS " SET log_name = 'used' WHERE server_id = %u;\n", VIEW_NDB_DECISION_ID);
}

static void add_place(struct text *sql, const struct ndb_place *place)
{
    text_add(sql, "SOURCE_LOG_FILE=");
    text_add_sql(sql, place->file);
    text_addf(sql, ", SOURCE_LOG_POS=%llu", U64(place->offset));
}

enum verb_next ndb_start_link(struct script *s)
{
    s->run->stage |= NDB_STAGE_POINTED;
    set_skip(s, s->run->verb.route.act == ROUTE_PASS_GAP);
    script_statement(s, "START REPLICA");
    if (s->run->ndb.end.offset != 0) {
        text_add(&s->sql, " UNTIL ");
        add_place(&s->sql, &s->run->ndb.end);
    }
    text_add(&s->sql, " FOR CHANNEL '';\n");
    return script_send(s);
}

static enum verb_next point_link(struct script *s)
{
    struct verb_run *run = s->run;

    use_up_decision(s);
    if (!run->verb.route.only_fetches) write_positions(s);
    if (s->facts->net_timeout_s > VIEW_NET_TIMEOUT_S) script_set_net_timeout(s);
    my_begin_change(s, run->repl_user, run->repl_password, true);
    text_add(&s->sql, " ");
    add_place(&s->sql, &run->ndb.begin);
    text_add(&s->sql, ", ");
    add_ignored(&s->sql, &run->verb.route, run->ndb.withheld);
    text_add(&s->sql, ",");
    my_end_change(s, "", true);
    run->secret = true;
    return ndb_start_link(s);
}

static enum verb_next pass_gap(struct script *s, const struct view_channel *link)
{
    if (link == NULL || link->sql_errno != VIEW_LOST_EVENTS) return script_fail(s, "its link is not at a gap any more");
    (void)ndb_read_bound(s->result, &s->run->ndb.end);
    return ndb_start_link(s);
}

static enum verb_next await_receiver(struct script *s, const struct view_channel *link)
{
    if (link == NULL) return script_fail(s, "its link does not show after it was set up");
    s->run->outcome.until = s->run->ndb.until;
    s->run->outcome.incarnation = s->facts->ndb.incarnation;
    if (link->io == VIEW_IO_YES) return script_done(s);
    if (link->io_errno != 0) return script_fail(s, "its IO thread has error %u: %s", link->io_errno, link->error);
    if (script_waited_ms(s) >= CONNECT_MS) return script_fail(s, "its IO thread does not connect");
    return script_poll(s, "the IO thread to connect");
}

enum verb_next ndb_route(struct script *s)
{
    const struct view_channel *link = view_find_default(s->facts);

    if ((s->run->stage & NDB_STAGE_POINTED) != 0) return await_receiver(s, link);
    if (s->run->verb.route.act == ROUTE_PASS_GAP) return pass_gap(s, link);
    if (s->run->verb.route.act == ROUTE_PASS_ECHOES) return ndb_pass_echoes(s, link);
    if (s->run->verb.route.act == ROUTE_END_ECHOES) return ndb_end_echoes(s, link);
    if (link != NULL) {
        s->run->ndb = (struct ndb_run){0}; /* It may have applied more since the position was found. */
        return drop_link(s, link);
    }
    return s->run->ndb.is_found ? point_link(s) : ndb_find_position(s);
}

void ndb_outline(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    if (view_find_default(facts) != NULL) text_add(sql, "STOP REPLICA;\nRESET REPLICA ALL;\n");
    if (verb->kind != VERB_ROUTE) return;
    text_add(sql, "SELECT server_id, epoch FROM " NDB_STATUS ";\nCHANGE REPLICATION SOURCE TO SOURCE_HOST=");
    text_add_sql(sql, verb->source_host);
    text_addf(sql, ", SOURCE_PORT=%u, SOURCE_LOG_FILE=..., SOURCE_LOG_POS=..., ", (unsigned)verb->source_port);
    add_ignored(sql, &verb->route, 0);
    text_addf(sql, ";\nSTART REPLICA%s;\n", verb->route.only_fetches ? " UNTIL ..." : "");
}
