/* The questions of a verb to ndb_binlog_index, on its source or on its own server: module.h. PURE. */
#include <string.h>

#include "mysql/ndb/module.h"

void ndb_ask(struct script *s, bool asks_source, ndb_step *then)
{
    MUST(!s->sql.cut);
    s->run->ndb.awaited = then;
    s->run->ndb.asks_source = asks_source;
}

enum verb_next ndb_take_step(struct script *s, ndb_step *step)
{
    struct ndb_run *ndb = &s->run->ndb;

    ndb->awaited = NULL;
    s->run->wait_ms = 0;
    step(s);
    if (s->run->outcome.state == VERB_STATE_FAILED) return VERB_END;
    if (ndb->awaited == NULL) return VERB_WAIT;
    return ndb->asks_source ? VERB_SEND_TO_SOURCE : VERB_SEND;
}

bool ndb_takes_answer(struct script *s, enum verb_next *next)
{
    const struct ndb_run *ndb = &s->run->ndb;
    bool is_for_scan = s->result->status == DB_ERROR && ndb->awaited == ndb_scan_read;

    if (ndb->awaited == NULL) return false;
    if (s->result->status == DB_OK || is_for_scan) *next = ndb_take_step(s, ndb->awaited);
    else *next = script_fail(s, "%s answers: %s", ndb->asks_source ? "its source" : "it", s->result->error);
    return true;
}

/* --- parts of questions --- */

void ndb_add_ids(struct text *sql, const struct verb_origin *origin)
{
    for (uint8_t i = 0; i < origin->ids_n; i++) text_addf(sql, "%s%u", i > 0 ? ", " : "", origin->ids[i]);
}

void ndb_add_rows_of(struct text *sql, const struct verb_origin *origin, bool is_backwards)
{
    text_addf(sql, " FROM " NDB_INDEX "%s WHERE orig_server_id IN (", is_backwards ? " FORCE INDEX (PRIMARY)" : "");
    ndb_add_ids(sql, origin);
    text_add(sql, ")");
}

/* The first epoch that shows @top counts: while a cluster passes echoes (echo.c), later updates show it too. */
void ndb_add_search(struct text *sql, const struct verb_origin *origin, uint64_t has)
{
    text_add(sql, "SET @at = (SELECT epoch");
    ndb_add_rows_of(sql, origin, true);
    text_addf(sql, " AND orig_epoch BETWEEN 1 AND %llu AND epoch < IFNULL(@needed, ~0) ORDER BY epoch DESC LIMIT 1);\n"
                   "SET @top = (SELECT MAX(orig_epoch)", U64(has));
    ndb_add_rows_of(sql, origin, true);
    text_addf(sql, " AND epoch = @at AND orig_epoch <= %llu);\nSET @at = (SELECT epoch", U64(has));
    ndb_add_rows_of(sql, origin, true);
    text_add(sql, " AND orig_epoch > 0 AND orig_epoch < @top AND epoch <= @at ORDER BY epoch DESC LIMIT 1);\n"
                  "SET @at = (SELECT MIN(epoch)");
    ndb_add_rows_of(sql, origin, true);
    text_add(sql, " AND orig_epoch = @top AND epoch >= IFNULL(@at, 0));\n");
}

void ndb_add_base(struct text *sql, const struct verb_route *route, unsigned k)
{
    text_add(sql, "SET @at = (SELECT epoch");
    ndb_add_rows_of(sql, &route->origins[k], true);
    text_addf(sql, " AND orig_epoch > 0 AND epoch <= @start ORDER BY epoch DESC LIMIT 1);\n"
                   "SELECT MAX(orig_epoch) AS base_%u", k);
    ndb_add_rows_of(sql, &route->origins[k], true);
    text_add(sql, " AND epoch = @at;\n");
}

/* --- answers --- */

uint64_t ndb_number(const struct script *s, const char *name, unsigned k)
{
    char column[FSM_NAME_SIZE];
    uint64_t n = 0;

    TEXT_FORMAT(column, "%s_%u", name, k);
    const char *cell = script_cell(s->result, 0, column);
    return cell != NULL && text_to_u64(cell, &n) ? n : 0;
}

bool ndb_read_place(const struct db_result *result, const char *file, const char *offset, struct ndb_place *place)
{
    struct db_reader in = db_reader_of(result, file);

    place->offset = db_read_u64(&in, 0, offset, 0);
    return TEXT_COPY(place->file, db_text(&in, 0, file)) && place->file[0] != '\0' && place->offset != 0;
}

/* The number of a file gets a seventh digit after 999999. */
bool ndb_is_before(const struct ndb_place *a, const struct ndb_place *b)
{
    if (strlen(a->file) != strlen(b->file)) return strlen(a->file) < strlen(b->file);
    return text_equal(a->file, b->file) ? a->offset < b->offset : strcmp(a->file, b->file) < 0;
}

ndb_origins ndb_origin_of(const struct verb_route *route, uint64_t id)
{
    for (unsigned k = 0; k < route->origins_n; k++) {
        for (uint8_t i = 0; i < route->origins[k].ids_n; i++) {
            if (route->origins[k].ids[i] == id) return NDB_ORIGIN(k);
        }
    }
    return 0;
}

ndb_origins ndb_let_through(const struct verb_run *run)
{
    ndb_origins carried = 0;

    for (unsigned k = 0; k < run->verb.route.origins_n; k++) {
        if (run->verb.route.origins[k].is_carried) carried |= NDB_ORIGIN(k);
    }
    return carried & ~run->ndb.withheld;
}
