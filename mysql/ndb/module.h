/* NDB's module of mysql/flavour.h, and the functions of its files. PURE.
 *
 * An SQL node is a MySQL server, so it has MySQL's fence row, guards and probe. Its verbs are others: N1 to N4. */
#ifndef REGENT_MYSQL_NDB_MODULE_H
#define REGENT_MYSQL_NDB_MODULE_H

#include "mysql/flavour.h"
#include "mysql/verbs/dialect.h"

extern const struct flavour flavour_ndb;

#define NDB_INDEX "mysql.ndb_binlog_index"
#define NDB_STATUS "mysql.ndb_apply_status"
#define NDB_ASK_ENGINE "SHOW ENGINE NDB STATUS;\n"

/* probe.c: members of flavour_ndb and its dialect. */
void ndb_write_probe(struct text *sql);
void ndb_write_probe_for_verb(struct text *sql, enum verb_kind kind, bool with_events);
bool ndb_is_answered(const struct db_result *result);
enum view_outcome ndb_read_probe(const struct db_result *result, struct view_facts *facts, struct text *error);
/* A number in the answer to NDB_ASK_ENGINE; 'missing' when there is none of that name. */
uint64_t ndb_engine_number(const struct db_result *result, const char *name, uint64_t missing);

/* verbs.c */
script_fn ndb_enlist, ndb_route, ndb_unroute;
void ndb_outline(const struct verb *verb, const struct view_facts *facts, struct text *sql);

/* position.c: where a link begins in the binary log of its source. */
script_fn ndb_find_position;
bool ndb_takes_answer(struct script *s, enum verb_next *next);
/* Appends "11, 12". */
void ndb_add_ids(struct text *sql, const struct verb_origin *origin);

#endif
