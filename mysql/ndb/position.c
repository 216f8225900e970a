/* Where a link begins in the binary log of its source: two questions to that source. PURE. N3.
 *
 * The sink says which epoch it has of each cluster, and the source where that is. A link always begins at the end of an
 * epoch that the sink has, never at the beginning of the first that it lacks: statements and gaps lie between epochs.
 * Failure modes: the log does not reach back so far (refused: another source may do); the source has not logged yet
 * what its cluster has applied (the verb waits). */
#include "mysql/mysql/module.h"
#include "mysql/ndb/module.h"

#define U64(n) ((unsigned long long)(n))
#define PLACE "SUBSTRING_INDEX(next_file, '/', -1) AS %s_file, next_position AS %s_offset FROM " NDB_INDEX

void ndb_add_ids(struct text *sql, const struct verb_origin *origin)
{
    for (uint8_t i = 0; i < origin->ids_n; i++) text_addf(sql, "%s%u", i > 0 ? ", " : "", origin->ids[i]);
}

/* The rows of the epochs in which the source has logged updates of 'origin', through whichever of its SQL nodes.
 * 'is_backwards': the last one is wanted, which is near; the optimizer would sort them all. */
static void add_rows_of(struct text *sql, const struct verb_origin *origin, bool is_backwards)
{
    text_addf(sql, " FROM " NDB_INDEX "%s WHERE orig_server_id IN (", is_backwards ? " FORCE INDEX (PRIMARY)" : "");
    ndb_add_ids(sql, origin);
    text_add(sql, ")");
}

/* An origin that the link did not carry from this cluster before: the source's own position says nothing about it. */
static bool is_searched(const struct verb_route *route, unsigned k)
{
    return k != route->source && route->origins[k].is_new && route->origins[k].ids_n > 0;
}

static uint64_t number(const struct script *s, const char *name, unsigned k)
{
    char column[FSM_NAME_SIZE];
    struct text t = TEXT_ON(column);
    uint64_t n = 0;

    text_addf(&t, "%s_%u", name, k);
    const char *cell = script_cell(s->result, 0, column);
    return cell != NULL && text_to_u64(cell, &n) ? n : 0;
}

static enum verb_next ask(struct script *s, enum ndb_question question)
{
    MUST(!s->sql.cut);
    s->run->ndb.awaited = question;
    return VERB_SEND_TO_SOURCE;
}

/* --- the epochs --- */

/* "needed": the first epoch with something that the sink lacks. "known": the last one of that origin before it. */
static void add_origin(struct script *s, unsigned k)
{
    const struct verb_origin *origin = &s->run->verb.route.origins[k];

    text_add(&s->sql, "SET @needed = (SELECT MIN(epoch + 0)"); /* Else the optimizer may walk the primary key. */
    add_rows_of(&s->sql, origin, false);
    text_addf(&s->sql, " AND orig_epoch > %llu);\nSELECT @needed AS needed_%u, (SELECT epoch",
              U64(s->run->ndb.has[k]), k);
    add_rows_of(&s->sql, origin, true);
    text_addf(&s->sql, " AND epoch < IFNULL(@needed, ~0) ORDER BY epoch DESC LIMIT 1) AS known_%u;\n", k);
    if (!origin->is_fetched) return;
    text_addf(&s->sql, "SELECT epoch AS last_%u, orig_epoch AS newest_%u", k, k);
    add_rows_of(&s->sql, origin, true);
    text_add(&s->sql, " ORDER BY epoch DESC LIMIT 1;\n");
}

static bool is_fresh(const struct verb_run *run)
{
    return run->verb.route.may_be_fresh && run->ndb.has[run->verb.route.source] == 0;
}

enum verb_next ndb_find_position(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;

    for (unsigned k = 0; k < route->origins_n; k++) {
        const struct verb_origin *o = &route->origins[k];
        ndb->has[k] = o->has != 0 ? o->has : view_ndb_applied(&s->facts->ndb, o->ids, o->ids_n);
    }
    uint64_t own = !is_fresh(s->run) ? ndb->has[route->source] : route->seeded_at != 0 ? route->seeded_at : UINT64_MAX;
    text_addf(&s->sql, NDB_ASK_ENGINE "SELECT @@GLOBAL.server_id AS id_0, (SELECT MAX(epoch) FROM " NDB_INDEX " WHERE"
                       " epoch <= %llu) AS own_0, (SELECT MAX(epoch) FROM " NDB_INDEX " WHERE epoch <= %llu) AS"
                       " by_0;\n", U64(own), U64(route->logged_by));
    for (unsigned k = 0; k < route->origins_n; k++) {
        if (is_searched(route, k) && ndb->has[k] != 0) add_origin(s, k);
    }
    text_add(&s->sql, "SHOW " MY_SINCE(80200, "BINARY LOG", "MASTER") " STATUS");
    return ask(s, NDB_ASKS_EPOCHS);
}

static enum verb_next refuse(struct script *s, unsigned k)
{
    uint64_t epoch = s->run->ndb.has[k];

    s->run->outcome.refused = true;
    if (epoch == 0 && !is_fresh(s->run)) {
        return script_fail(s, NDB_STATUS " has no epoch of %s, so the place to continue is not known",
                           s->run->verb.route.origins[k].name);
    }
    s->run->outcome.cause = PHRASE_log_too_short;
    return script_fail(s, "its binary log does not reach back to epoch %llu/%llu of %s", U64(epoch >> 32),
                       U64(epoch & UINT32_MAX), s->run->verb.route.origins[k].name);
}

/* False: the source has still to log what is due. */
static bool find_until(struct script *s, unsigned k)
{
    const struct verb_route *route = &s->run->verb.route;
    bool has_row = number(s, "newest", k) >= route->due;

    /* An epoch of which nothing was applied has no row. */
    s->run->ndb.until = has_row ? number(s, "last", k) : number(s, "by", 0);
    return ndb_engine_number(s->result, "latest_handled_binlog_epoch", 0) >= route->logged_by;
}

static enum verb_next ask_place(struct script *s);

static enum verb_next judge_epochs(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;
    uint64_t own = route->only_fetches ? UINT64_MAX : number(s, "own", 0);

    if (number(s, "id", 0) != route->source_id) return script_fail(s, "another server answers at its source's address");
    if (own == 0) return refuse(s, route->source);
    ndb->start = own;
    for (unsigned k = 0; k < route->origins_n; k++) {
        uint64_t needed = number(s, "needed", k), known = number(s, "known", k);
        bool is_fetched = route->origins[k].is_fetched;

        if (is_fetched && !find_until(s, k)) {
            text_add(&s->error, "not in time: its source has not logged what its cluster has applied");
            s->run->wait_ms = 10;
            return VERB_WAIT;
        }
        if (!is_fetched && (needed == 0 || needed > own)) continue;
        if (known == 0) return refuse(s, k);
        if (known < ndb->start) ndb->start = known;
    }
    ndb->rewinds = ndb->start < own;
    if (ndb->until <= ndb->start) ndb->until = 0;
    if (is_fresh(s->run) && route->seeded_at == 0 && !ndb->rewinds) { /* Earlier statements are not for this sink. */
        struct db_reader in = db_reader_of(s->result, "Binlog_Do_DB");
        (void)TEXT_COPY(ndb->begin.file, db_text(&in, 0, "File"));
        ndb->begin.offset = db_read_u64(&in, 0, "Position", 0);
    }
    return ask_place(s);
}

/* --- the place --- */

static enum verb_next ask_place(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    const struct ndb_run *ndb = &s->run->ndb;

    for (unsigned k = 0; k < route->origins_n; k++) {
        if (!is_searched(route, k)) continue;
        text_addf(&s->sql, "SELECT orig_epoch AS base_%u", k);
        add_rows_of(&s->sql, &route->origins[k], true);
        text_addf(&s->sql, " AND epoch <= %llu ORDER BY epoch DESC LIMIT 1;\n", U64(ndb->start));
    }
    if (route->only_fetches) {
        text_addf(&s->sql, "SELECT " PLACE " WHERE epoch = %llu LIMIT 1;\n", "end", "end",
                  U64(ndb->until != 0 ? ndb->until : ndb->start));
        text_addf(&s->sql, "SELECT SUM(inserts + updates + deletes) AS mixed_0 FROM " NDB_INDEX " WHERE orig_epoch = 0"
                           " AND epoch > %llu AND epoch <= %llu;\n", U64(ndb->start), U64(ndb->until));
    }
    text_addf(&s->sql, "SELECT " PLACE " WHERE epoch = %llu LIMIT 1", "begin", "begin", U64(ndb->start));
    return ask(s, NDB_ASKS_PLACE);
}

static bool read_place(const struct script *s, const char *file, const char *offset, struct ndb_place *place)
{
    struct db_reader in = db_reader_of(s->result, file);

    place->offset = db_read_u64(&in, 0, offset, 0);
    return TEXT_COPY(place->file, db_text(&in, 0, file)) && place->file[0] != '\0' && place->offset != 0;
}

static enum verb_next judge_place(struct script *s)
{
    const struct verb_route *route = &s->run->verb.route;
    struct ndb_run *ndb = &s->run->ndb;

    if (ndb->begin.offset == 0 && !read_place(s, "begin_file", "begin_offset", &ndb->begin)) {
        return refuse(s, route->source);
    }
    if (route->only_fetches && !read_place(s, "end_file", "end_offset", &ndb->end)) return refuse(s, route->source);
    if (number(s, "mixed", 0) > 0 && !route->may_mix) {
        s->run->outcome.refused = true;
        s->run->outcome.cause = PHRASE_would_mix;
        return script_fail(s, "it would also send %llu row changes of its own cluster", U64(number(s, "mixed", 0)));
    }
    for (unsigned k = 0; k < route->origins_n; k++) ndb->base[k] = number(s, "base", k);
    ndb->is_found = true;
    s->run->wait_ms = 0;
    return VERB_WAIT;
}

bool ndb_takes_answer(struct script *s, enum verb_next *next)
{
    enum ndb_question awaited = s->run->ndb.awaited;

    s->run->ndb.awaited = NDB_ASKS_NOTHING;
    if (awaited == NDB_ASKS_NOTHING) return false;
    if (s->result->status != DB_OK) *next = script_fail(s, "its source answers: %s", s->result->error);
    else *next = awaited == NDB_ASKS_EPOCHS ? judge_epochs(s) : judge_place(s);
    return true;
}
