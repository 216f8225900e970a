/* The verbs of an SQL node: ENLIST, UNROUTE, ROUTE. PURE.
 *
 * NDB accepts only the default channel. Its place in the source's log is never kept: each ROUTE finds it again, by
 * ndb_apply_status, which is written in one transaction with the rows, and which all SQL nodes of a cluster share. */
#include "mysql/mysql/verbs.h"
#include "mysql/ndb/module.h"

#define U64(n) ((unsigned long long)(n))

enum {
    STAGE_INSTALLED = 1u << 0,
    STAGE_FENCE = 1u << 1,
    STAGE_PULSE = 1u << 2,
    STAGE_STARTED = 1u << 3,
    STAGE_DROPPED = 1u << 4,
    STAGE_POINTED = 1u << 5,
};

enum { IDLE_READINGS = 3, CONNECT_MS = 3000 };

static const char pulse[] =
    "INSERT INTO regent.pulse VALUES (@@GLOBAL.server_id, 1) ON DUPLICATE KEY UPDATE beats = beats + 1;\n";

/* --- ENLIST --- */

/* The table is created logged, so that it precedes its rows on every replica, also on one that Regent does not know. */
static enum verb_next write_pulse(struct script *s)
{
    script_statement(s, "SET SESSION sql_log_bin = 1;\n");
    if (!text_equal(script_cell(s->result, 0, "has_pulse"), "1")) {
        text_addf(&s->sql, "%sCREATE TABLE IF NOT EXISTS regent.pulse (server_id INT UNSIGNED NOT NULL PRIMARY KEY,"
                           " beats BIGINT UNSIGNED NOT NULL) ENGINE=NDB;\n", script_schema);
    }
    text_addf(&s->sql, "%sSET SESSION sql_log_bin = 0;\n", pulse);
    return script_send(s);
}

enum verb_next ndb_enlist(struct script *s)
{
    struct verb_run *run = s->run;

    if (script_cell(s->result, 0, "has_pulse") == NULL) return script_fail(s, "its tables cannot be listed");
    if (s->facts->identity[0] == '\0' && script_once(s, STAGE_INSTALLED)) return my_install(s);
    if (script_once(s, STAGE_FENCE)) {
        my_add_fence(s);
        return script_send(s);
    }
    if (!script_is_stored(s)) return script_fail(s, "the fence row does not show after it was written");
    run->locked = true;
    return script_once(s, STAGE_PULSE) ? write_pulse(s) : script_done(s);
}

/* --- UNROUTE --- */

/* By default RESET REPLICA deletes the positions of the whole cluster. */
static enum verb_next drop_link(struct script *s, const struct view_channel *link)
{
    if (!script_once(s, STAGE_DROPPED)) return script_fail(s, "its link is still there after RESET REPLICA ALL");
    if (link->io != VIEW_IO_NO) my_on_channel(s, "STOP", "", "IO_THREAD");
    my_stop_link(s, link);
    script_statement(s, "SET GLOBAL ndb_clear_apply_status = OFF;\n");
    my_on_channel(s, "RESET", "", "ALL");
    return script_send(s);
}

/* The executed position does not show the end: the relay log may end with half an epoch. */
static bool is_drained(struct script *s)
{
    const char *busy_n = script_cell(s->result, 0, "busy_n");
    struct ndb_run *ndb = &s->run->ndb;

    ndb->idle_n = busy_n != NULL && text_equal(busy_n, "0") ? ndb->idle_n + 1 : 0;
    return ndb->idle_n >= IDLE_READINGS;
}

enum verb_next ndb_unroute(struct script *s)
{
    const struct view_channel *link = view_find_default(s->facts);

    if (link == NULL) return script_done(s);
    if (!s->run->verb.route.drains || link->sql_errno == VIEW_LOST_EVENTS) return drop_link(s, link);
    if (link->sql_errno != 0) return script_fail(s, "its SQL thread has error %u: %s", link->sql_errno, link->error);
    if ((link->io != VIEW_IO_NO || !link->applier) && script_once(s, STAGE_STARTED)) {
        my_on_channel(s, "STOP", "", "IO_THREAD");
        if (!link->applier) my_start_applier(s, "");
        return script_send(s);
    }
    if (link->applier && is_drained(s)) return drop_link(s, link);
    s->run->outcome.busy = link->applier;
    return script_poll_applier(s, "the SQL thread to execute its relay log");
}

/* --- ROUTE --- */

static void add_ignored(struct text *sql, const struct verb_route *route)
{
    const char *between = "";

    text_add(sql, "IGNORE_SERVER_IDS=(");
    for (const struct verb_origin *o = route->origins; o < route->origins + route->origins_n; o++) {
        if (o->is_carried || o->ids_n == 0) continue;
        text_add(sql, between);
        ndb_add_ids(sql, o);
        between = ", ";
    }
    text_add(sql, ")");
}

static void add_row(struct text *sql, uint32_t id, uint64_t epoch)
{
    text_addf(sql, "INSERT INTO " NDB_STATUS " VALUES (%u, %llu, '', 0, 0) ON DUPLICATE KEY UPDATE epoch = %llu;\n", id,
              U64(epoch), U64(epoch));
}

/* N3: rows that are applied again are old until the link has passed them all. A later link must not skip the rest, so
 * no row of ndb_apply_status may stay ahead. The first position of a channel is logged with a pulse, so that this
 * cluster's own index shows where the updates of those clusters begin. */
static void write_positions(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    const struct ndb_run *ndb = &s->run->ndb;
    bool is_first = ndb->has[route->source] == 0;

    script_guard(s);
    text_addf(&s->sql, "%sBEGIN;\n", is_first ? "SET SESSION sql_log_bin = 1;\n" : "");
    for (unsigned k = 0; k < route->origins_n; k++) {
        const struct verb_origin *o = &route->origins[k];
        bool is_source = k == route->source;
        uint64_t epoch = !is_source ? ndb->base[k] : ndb->rewinds || is_first ? ndb->start : ndb->has[k];

        if (epoch == 0 || !(o->is_new || (is_source && ndb->rewinds))) continue;
        if (is_source || ndb->has[k] == 0) add_row(&s->sql, is_source ? route->source_id : o->ids[0], epoch);
        text_addf(&s->sql, "UPDATE " NDB_STATUS " SET epoch = %llu WHERE epoch > %llu AND server_id IN (", U64(epoch),
                  U64(epoch));
        ndb_add_ids(&s->sql, o);
        text_add(&s->sql, ");\n");
    }
    text_addf(&s->sql, "%sCOMMIT;\nSET SESSION sql_log_bin = 0;\n", is_first ? pulse : "");
}

static void add_place(struct text *sql, const struct ndb_place *place)
{
    text_add(sql, "SOURCE_LOG_FILE=");
    text_add_sql(sql, place->file);
    text_addf(sql, ", SOURCE_LOG_POS=%llu", U64(place->offset));
}

static enum verb_next point_link(struct script *s)
{
    struct verb_run *run = s->run;

    if (!run->verb.route.only_fetches) write_positions(s);
    if (s->facts->net_timeout_s > VIEW_NET_TIMEOUT_S) script_set_net_timeout(s);
    my_begin_change(s, run->repl_user, run->repl_password, true);
    text_add(&s->sql, " ");
    add_place(&s->sql, &run->ndb.begin);
    text_add(&s->sql, ", ");
    add_ignored(&s->sql, &run->verb.route);
    text_add(&s->sql, ",");
    my_end_change(s, "", true);
    script_statement(s, "START REPLICA");
    if (run->verb.route.only_fetches) text_add(&s->sql, " UNTIL ");
    if (run->verb.route.only_fetches) add_place(&s->sql, &run->ndb.end);
    text_add(&s->sql, " FOR CHANNEL '';\n");
    run->secret = true;
    return script_send(s);
}

static enum verb_next pass_gap(struct script *s, const struct view_channel *link)
{
    if (link == NULL || link->sql_errno != VIEW_LOST_EVENTS) return script_fail(s, "its link is not at a gap any more");
    script_statement(s, "SET GLOBAL sql_replica_skip_counter = 1;\n");
    my_on_channel(s, "START", "", "");
    return script_send(s);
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

    if ((s->run->stage & STAGE_POINTED) != 0) return await_receiver(s, link);
    if (!s->run->verb.route.passes_gap && link != NULL) {
        s->run->ndb = (struct ndb_run){0}; /* It may have applied more since the position was found. */
        return drop_link(s, link);
    }
    if (!s->run->verb.route.passes_gap && !s->run->ndb.is_found) return ndb_find_position(s);
    s->run->stage |= STAGE_POINTED;
    return s->run->verb.route.passes_gap ? pass_gap(s, link) : point_link(s);
}

void ndb_outline(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    if (view_find_default(facts) != NULL) text_add(sql, "STOP REPLICA;\nRESET REPLICA ALL;\n");
    if (verb->kind != VERB_ROUTE) return;
    text_add(sql, "SELECT server_id, epoch FROM " NDB_STATUS ";\nCHANGE REPLICATION SOURCE TO SOURCE_HOST=");
    text_add_sql(sql, verb->source_host);
    text_addf(sql, ", SOURCE_PORT=%u, SOURCE_LOG_FILE=..., SOURCE_LOG_POS=..., ", (unsigned)verb->source_port);
    add_ignored(sql, &verb->route);
    text_addf(sql, ";\nSTART REPLICA%s;\n", verb->route.only_fetches ? " UNTIL ..." : "");
}
