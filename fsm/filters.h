/* Filters that a cluster file declares as intended. PURE. Since version 3.
 *
 * They are written as a probe reports them: "binlog_ignore_db=cache,scratch, replicate_wild_ignore_table=tmp.%". */
#ifndef REGENT_FSM_FILTERS_H
#define REGENT_FSM_FILTERS_H

#include "fsm/state.h"

/* What is expected in place of 'declared': a static text; NULL: it is valid, or empty. 'is_chained': the replicas
 * follow the backup. */
const char *fsm_filters_problem(const char *declared, enum fsm_flavour flavour, bool is_chained);

/* True when 'found', the filters of one binary log or one channel, are none, or exactly the declared ones of that
 * kind, in any order. Fewer would not do: a shorter list of what to keep leaves out more. */
bool fsm_filters_allow(const char *declared, const char *found);

/* True when a replica's binary log lacks the GTIDs of what it leaves out (mysql/mariadb/gaps.c). MySQL logs empty
 * transactions instead. */
bool fsm_filters_leave_gaps(const char *declared, enum fsm_flavour flavour);

/* True when the rows of that table do not reach the replicas. */
bool fsm_filters_leave_out(const char *declared, const char *schema, const char *table);
/* True when a change of an account does not. It has no default database, so only the rules for tables count. */
bool fsm_filters_leave_out_accounts(const char *declared);

#endif
