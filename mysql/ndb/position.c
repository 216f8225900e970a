/* Where a link begins in the binary log of its source: two questions to that source. PURE. N3.
 *
 * The sink says which epoch it has of each cluster, and the source where that is. A link always begins at the end of an
 * epoch that the sink has, never at the beginning of the first that it lacks: statements and gaps lie between epochs.
 * After a detour the sink is ahead in the updates that the source passes on: the link ignores those, and stops where
 * the source had got as far (N5).
 * Failure modes: the log does not reach back so far (refused: another source may do); the source has not logged yet
 * what its cluster has applied, or what the sink has (the verb waits). */
#include "mysql/mysql/module.h"
#include "mysql/ndb/module.h"

enum { LOGGING_MS = 10, APPLYING_MS = 200 };

/* An origin that the link did not carry from this cluster before: the source's own position says nothing about it. */
static bool is_searched(const struct verb_run *run, unsigned k)
{
    const struct verb_origin *o = &run->verb.route.origins[k];

    return k != run->verb.route.source && o->ids_n > 0 && (o->is_new || (run->ndb.detoured & NDB_ORIGIN(k)) != 0);
}

/* The origin whose epochs say how far the sink is in 'k'. A detour has brought all in the order of one log. */
static unsigned measure_of(const struct verb_run *run, unsigned k)
{
    unsigned via = run->verb.route.origins[k].via;
    ndb_origins both = NDB_ORIGIN(k) | NDB_ORIGIN(via);

    return (run->ndb.detoured & both) == both ? via : k;
}

static bool is_fresh(const struct verb_run *run)
{
    return run->verb.route.may_be_fresh && run->ndb.has[run->verb.route.source] == 0;
}

static void refuse(struct script *s, unsigned k)
{
    uint64_t epoch = s->run->ndb.has[k];

    s->run->outcome.refused = true;
    if (epoch == 0 && !is_fresh(s->run)) {
        (void)script_fail(s, NDB_STATUS " has no epoch of %s, so the place to continue is not known",
                          s->run->verb.route.origins[k].name);
        return;
    }
    s->run->outcome.cause = PHRASE_log_too_short;
    (void)script_fail(s, "its binary log does not reach back to epoch %llu/%llu of %s", U64(epoch >> 32),
                      U64(epoch & UINT32_MAX), s->run->verb.route.origins[k].name);
}

/* --- the second question: the place --- */

/* The epoch behind which the applier stops; 0: none. */
static uint64_t find_last(const struct verb_run *run)
{
    if (!run->verb.route.only_fetches) return run->ndb.withheld_until;
    return run->ndb.until != 0 ? run->ndb.until : run->ndb.start;
}

static void judge_place(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;
    bool has_begin = ndb->begin.offset != 0 || NDB_READ_PLACE(s, "begin", &ndb->begin);
    bool has_end = find_last(s->run) == 0 || NDB_READ_PLACE(s, "end", &ndb->end);

    if (!has_begin || !has_end) {
        refuse(s, route->source);
        return;
    }
    if (ndb_number(s, "mixed", 0) > 0 && !route->may_mix) {
        s->run->outcome.refused = true;
        s->run->outcome.cause = PHRASE_would_mix;
        (void)script_fail(s, "it would also send %llu row changes of its own cluster", U64(ndb_number(s, "mixed", 0)));
        return;
    }
    for (unsigned k = 0; k < route->origins_n; k++) ndb->base[k] = ndb_number(s, "base", k);
    if (!NDB_READ_PLACE(s, "new", &ndb->overlap_end)) {
        (void)ndb_read_place(s->result, "File", "Position", &ndb->overlap_end);
    }
    ndb_check_statements(s);
}

static void ask_place(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    const struct ndb_run *ndb = &s->run->ndb;

    text_addf(&s->sql, NDB_ASK_LOG ";\nSET @start = %llu;\n", U64(ndb->start));
    for (unsigned k = 0; k < route->origins_n; k++) {
        if (is_searched(s->run, k)) ndb_add_base(&s->sql, route, k);
    }
    if (route->only_fetches) {
        text_addf(&s->sql, "SELECT SUM(inserts + updates + deletes) AS mixed_0 FROM " NDB_INDEX " WHERE orig_epoch = 0"
                           " AND epoch > @start AND epoch <= %llu;\n", U64(ndb->until));
    }
    text_addf(&s->sql, "SELECT " NDB_END_OF_EPOCH("end") " WHERE epoch = %llu LIMIT 1;\n", U64(find_last(s->run)));
    text_addf(&s->sql, "SELECT SUBSTRING_INDEX(File, '/', -1) AS new_file, Position AS new_offset FROM " NDB_INDEX
                       " WHERE epoch > %llu ORDER BY epoch LIMIT 1;\n", U64(ndb->overlap));
    text_add(&s->sql, "SELECT " NDB_END_OF_EPOCH("begin") " WHERE epoch = @start LIMIT 1");
    ndb_ask(s, true, judge_place);
}

/* --- the first question: the epochs --- */

/* False: the source has still to log what is due. */
static bool find_until(struct script *s, unsigned k)
{
    const struct verb_route *route = &s->run->verb.route;
    bool has_row = ndb_number(s, "newest", k) >= route->due;

    /* An epoch of which nothing was applied has no row. */
    s->run->ndb.until = has_row ? ndb_number(s, "last", k) : ndb_number(s, "by", 0);
    return ndb_engine_number(s->result, "latest_handled_binlog_epoch", 0) >= route->logged_by;
}

/* True when the source has logged all that the sink has of 'k'. If the last epoch has no row, a whole global checkpoint
 * must have been logged since it was applied. */
static bool has_reached_sink(struct script *s, unsigned k)
{
    struct ndb_run *ndb = &s->run->ndb;

    if (ndb_number(s, "needed", k) != 0 || ndb_number(s, "top", k) == ndb->has[k]) return true;
    if (ndb_number(s, "applied", k) < ndb->has[k]) return false;
    if (ndb->awaited_epoch == 0) ndb->awaited_epoch = ndb_engine_number(s->result, "latest_epoch", 0);
    return ndb_engine_number(s->result, "latest_handled_binlog_epoch", 0) >> 32 > (ndb->awaited_epoch >> 32) + 1;
}

static bool awaits_source(struct script *s, unsigned k)
{
    const struct verb_origin *origin = &s->run->verb.route.origins[k];
    bool is_detoured = (s->run->ndb.detoured & NDB_ORIGIN(k)) != 0;

    if (origin->is_fetched && !find_until(s, k)) {
        text_add(&s->error, "not in time: its source has not logged what its cluster has applied");
    } else if (is_detoured && !has_reached_sink(s, measure_of(s->run, k))) {
        text_addf(&s->error, "not in time: its source is still behind in the updates of %s", origin->name);
    } else {
        return false;
    }
    s->run->wait_ms = origin->is_fetched ? LOGGING_MS : APPLYING_MS;
    return true;
}

static void withhold(struct script *s, unsigned k)
{
    struct ndb_run *ndb = &s->run->ndb;
    uint64_t known = ndb_number(s, "known", measure_of(s->run, k));

    if (known == ndb->start && ndb_number(s, "merged", measure_of(s->run, k)) != 0) ndb->merged |= NDB_ORIGIN(k);
    if (known <= ndb->start) return;
    ndb->withheld |= NDB_ORIGIN(k);
    if (ndb->withheld_until == 0 || known < ndb->withheld_until) ndb->withheld_until = known;
}

/* False: the verb waits, or has failed. */
static bool find_start(struct script *s, uint64_t own)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;

    ndb->start = own;
    for (unsigned k = 0; k < route->origins_n; k++) {
        uint64_t needed = ndb_number(s, "needed", k), known = ndb_number(s, "known", k);

        if (awaits_source(s, k)) return false;
        if (!route->origins[k].is_fetched && (needed == 0 || needed > own)) continue;
        if (known == 0) {
            refuse(s, k);
            return false;
        }
        if (known < ndb->start) ndb->start = known;
    }
    return true;
}

/* N3: each SQL node logs at its own pace. Behind the last epoch of one that lags, the link would repeat epochs and
 * statements that another one has sent, while ndb_apply_status stays ahead. */
static bool awaits_log(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    uint64_t has = s->run->ndb.has[route->source];

    if (route->only_fetches || ndb_number(s, "own", 0) == has) return false;
    if (ndb_engine_number(s->result, "latest_handled_binlog_epoch", 0) >= has) return false;
    if (ndb_engine_number(s->result, "latest_epoch", 0) < has) return false; /* A crash has taken that epoch back. */
    text_add(&s->error, "not in time: its source has not logged yet what the sink has");
    s->run->wait_ms = APPLYING_MS;
    return true;
}

static void judge_epochs(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;
    uint64_t own = route->only_fetches ? UINT64_MAX : ndb_number(s, "own", 0);

    if (ndb_number(s, "id", 0) != route->source_id) {
        (void)script_fail(s, "another server answers at its source's address");
        return;
    }
    if (own == 0) refuse(s, route->source);
    if (own == 0 || awaits_log(s) || !find_start(s, own)) return;
    ndb->rewinds = ndb->start < own;
    ndb->overlap = route->only_fetches || ndb->until > own ? ndb->until : own;
    if (ndb->until <= ndb->start) ndb->until = 0;
    for (unsigned k = 0; k < route->origins_n; k++) {
        if ((ndb->detoured & NDB_ORIGIN(k)) != 0) withhold(s, k);
    }
    if (is_fresh(s->run) && route->seeded_at == 0 && !ndb->rewinds) { /* Earlier statements are not for this sink. */
        (void)ndb_read_place(s->result, "File", "Position", &ndb->begin);
    }
    ask_place(s);
}

/* "needed": the first epoch with something that the sink lacks. "known": the epoch by which the source had as much as
 * the sink. "merged": "needed" has both, and then "known" is the epoch before it. */
static void add_origin(struct script *s, unsigned k)
{
    const struct verb_origin *origin = &s->run->verb.route.origins[k];
    uint64_t has = s->run->ndb.has[k];

    text_add(&s->sql, "SET @needed = (SELECT MIN(epoch + 0)"); /* Else the optimizer may walk the primary key. */
    ndb_add_rows_of(&s->sql, origin, false);
    text_addf(&s->sql, " AND orig_epoch > %llu);\n", U64(has));
    ndb_add_search(&s->sql, origin, has);
    text_addf(&s->sql, "SELECT @needed AS needed_%u, @top AS top_%u, COUNT(*) AS merged_%u, IF(COUNT(*), (SELECT"
                       " MAX(epoch) FROM " NDB_INDEX " WHERE epoch < @needed), @at) AS known_%u, (SELECT MAX(epoch)"
                       " FROM " NDB_STATUS " WHERE server_id IN (", k, k, k, k);
    ndb_add_ids(&s->sql, origin);
    text_addf(&s->sql, ")) AS applied_%u", k);
    ndb_add_rows_of(&s->sql, origin, true);
    text_addf(&s->sql, " AND epoch = @needed AND orig_epoch > @top AND orig_epoch <= %llu;\n", U64(has));
    if (!origin->is_fetched) return;
    text_addf(&s->sql, "SELECT epoch AS last_%u, orig_epoch AS newest_%u", k, k);
    ndb_add_rows_of(&s->sql, origin, true);
    text_add(&s->sql, " ORDER BY epoch DESC LIMIT 1;\n");
}

static void ask_epochs(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    const struct ndb_run *ndb = &s->run->ndb;
    uint64_t own = !is_fresh(s->run) ? ndb->has[route->source] : route->seeded_at != 0 ? route->seeded_at : UINT64_MAX;

    text_addf(&s->sql, NDB_ASK_ENGINE "SELECT @@GLOBAL.server_id AS id_0, (SELECT MAX(epoch) FROM " NDB_INDEX " WHERE"
                       " epoch <= %llu) AS own_0, (SELECT MAX(epoch) FROM " NDB_INDEX " WHERE epoch <= %llu) AS"
                       " by_0;\n", U64(own), U64(route->logged_by));
    for (unsigned k = 0; k < route->origins_n; k++) {
        if (is_searched(s->run, k) && measure_of(s->run, k) == k && ndb->has[k] != 0) add_origin(s, k);
    }
    text_add(&s->sql, NDB_ASK_LOG);
    ndb_ask(s, true, judge_epochs);
}

void ndb_read_has(struct script *s)
{
    struct ndb_run *ndb = &s->run->ndb;

    for (unsigned k = 0; k < s->run->verb.route.origins_n; k++) {
        const struct verb_origin *o = &s->run->verb.route.origins[k];

        ndb->has[k] = o->has != 0 ? o->has : view_ndb_applied(&s->facts->ndb, o->ids, o->ids_n);
        if (o->is_carried && view_ndb_pinned(&s->facts->ndb, o->ids, o->ids_n) != 0) ndb->pinned |= NDB_ORIGIN(k);
    }
}

enum verb_next ndb_find_position(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;

    ndb_read_has(s);
    ndb->detoured = ndb->pinned & ~NDB_ORIGIN(route->source);
    for (unsigned k = 0; k < route->origins_n; k++) {
        if (route->origins[k].was_detoured && ndb->has[k] != 0) ndb->detoured |= NDB_ORIGIN(k);
    }
    const struct verb_origin *source = &route->origins[route->source];
    uint64_t applied = view_ndb_applied(&s->facts->ndb, source->ids, source->ids_n);
    uint64_t decided_for = ndb_number(s, "decided_source", 0);
    bool is_at_epoch = ndb_number(s, "decided_epoch", 0) == applied;
    ndb->was_in_doubt = is_at_epoch && ndb_origin_of(route, decided_for) == NDB_ORIGIN(route->source);
    ndb->is_decided = is_at_epoch && decided_for == route->source_id && ndb_number(s, "decided_used", 0) == 0;
    ndb->decided_n = ndb_number(s, "decided_n", 0);
    return ndb_take_step(s, ask_epochs);
}
