/* NDB's module of mysql/flavour.h, and the functions of its files. PURE.
 *
 * An SQL node is a MySQL server, so it has MySQL's fence row, guards and probe. Its verbs are others: N1 to N6. */
#ifndef REGENT_MYSQL_NDB_MODULE_H
#define REGENT_MYSQL_NDB_MODULE_H

#include "mysql/flavour.h"
#include "mysql/ndb_tables.h"
#include "mysql/verbs/dialect.h"

extern const struct flavour flavour_ndb;

#define NDB_ASK_ENGINE "SHOW ENGINE NDB STATUS;\n"
#define NDB_ASK_LOG "SHOW " MY_SINCE(80200, "BINARY LOG", "MASTER") " STATUS"
#define NDB_NEEDS_GRANT                                                                                               \
    "the binary logs cannot be searched for statements: on each SQL node, GRANT REPLICATION SLAVE ON *.* to the "     \
    "control account"
#define NDB_ORIGIN(k) (1u << (k))
#define U64(n) ((unsigned long long)(n))

/* For script_once(). */
enum {
    NDB_STAGE_INSTALLED = 1u << 0,
    NDB_STAGE_FENCE = 1u << 1,
    NDB_STAGE_PULSE = 1u << 2,
    NDB_STAGE_STARTED = 1u << 3,
    NDB_STAGE_DROPPED = 1u << 4,
    NDB_STAGE_POINTED = 1u << 5,
};

/* probe.c: members of flavour_ndb and its dialect. */
void ndb_write_probe(struct text *sql);
void ndb_write_probe_for_verb(struct text *sql, const struct verb *verb, bool with_events);
bool ndb_is_answered(const struct db_result *result);
enum view_outcome ndb_read_probe(const struct db_result *result, struct view_facts *facts, struct text *error);
/* A number in the answer to NDB_ASK_ENGINE; 'missing' when there is none of that name. */
uint64_t ndb_engine_number(const struct db_result *result, const char *name, uint64_t missing);
/* Of the link, in its source's log: how far it has executed, and its UNTIL. False: there is no such place. */
bool ndb_read_executed(const struct db_result *result, struct ndb_place *place);
bool ndb_read_bound(const struct db_result *result, struct ndb_place *place);

/* verbs.c */
script_fn ndb_enlist, ndb_route, ndb_unroute;
void ndb_outline(const struct verb *verb, const struct view_facts *facts, struct text *sql);
/* Each sets a row of ndb_apply_status. The second that of the source, so that ndb_binlog_index shows it too. */
void ndb_add_row(struct text *sql, uint32_t id, uint64_t epoch);
void ndb_log_position(struct script *s, uint64_t epoch);
/* Ends the last request of a ROUTE: starts the link, up to run->ndb.end. */
script_fn ndb_start_link;

/* echo.c */
enum verb_next ndb_pass_echoes(struct script *s, const struct view_channel *link);
enum verb_next ndb_end_echoes(struct script *s, const struct view_channel *link);
void ndb_set_filter(struct script *s, bool skips_status);

/* position.c: where a link begins in the binary log of its source. statements.c has the last word. */
script_fn ndb_find_position;
ndb_step ndb_check_statements;
/* Fills run->ndb.has and .pinned from the facts. */
void ndb_read_has(struct script *s);

/* scan.c: the first begins run->ndb.scan, the second takes its answers. */
ndb_step ndb_scan, ndb_scan_read;
/* Searches the sink's own log for statements of 'origins', from where it had applied 'epoch' of origin 'k'. */
void ndb_scan_executed(struct script *s, unsigned k, uint64_t epoch, ndb_origins origins, ndb_step *then);

/* ask.c. A script begins its questions by ndb_take_step(), and is called again when a step asks no more. */
enum verb_next ndb_take_step(struct script *s, ndb_step *step);
void ndb_ask(struct script *s, bool asks_source, ndb_step *then);
bool ndb_takes_answer(struct script *s, enum verb_next *next);
/* Appends "11, 12". */
void ndb_add_ids(struct text *sql, const struct verb_origin *origin);
/* Appends FROM and WHERE for the epochs with updates of 'origin', through whichever of its SQL nodes. 'is_backwards':
 * the last one is wanted, which is near; the optimizer would sort them all. */
void ndb_add_rows_of(struct text *sql, const struct verb_origin *origin, bool is_backwards);
/* Sets @top to the last epoch of 'origin', up to 'has', that was logged before @needed; and @at to where that was. */
void ndb_add_search(struct text *sql, const struct verb_origin *origin, uint64_t has);
/* Selects base_K: the last epoch of origin 'k' that was logged by @start. */
void ndb_add_base(struct text *sql, const struct verb_route *route, unsigned k);
/* The column NAME_K of the answer; 0: none. */
uint64_t ndb_number(const struct script *s, const char *name, unsigned k);
#define NDB_END_OF_EPOCH(name)                                                                                        \
    "SUBSTRING_INDEX(next_file, '/', -1) AS " name "_file, next_position AS " name "_offset FROM " NDB_INDEX
#define NDB_READ_PLACE(s, name, place) ndb_read_place((s)->result, name "_file", name "_offset", place)
bool ndb_read_place(const struct db_result *result, const char *file, const char *offset, struct ndb_place *place);
bool ndb_is_before(const struct ndb_place *a, const struct ndb_place *b);
/* The origin that has the SQL node with that id; 0: none. */
ndb_origins ndb_origin_of(const struct verb_route *route, uint64_t id);
/* The origins that the link does not ignore. */
ndb_origins ndb_let_through(const struct verb_run *run);

#endif
