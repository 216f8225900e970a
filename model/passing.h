/* Temporary errors of replication: a retry helps, and no operator has to correct anything. PURE. */
#ifndef REGENT_MODEL_PASSING_H
#define REGENT_MODEL_PASSING_H

#include "model/view.h"

enum { PASSING_TOO_MANY_CONNECTIONS = 1040 }; /* The server's error number. */

/* True when the receiver's 'error' says that its source was away, full, or refused the login. */
bool passing_receiver_error(uint32_t error);

/* True when the source refuses the receiver's account. */
bool passing_is_login_refused(uint32_t error);
bool passing_is_over_limit(uint32_t error);
bool passing_is_account_locked(uint32_t error);

/* True when the source has purged the binary log that the replica asks for, or never had it. */
bool passing_source_refuses(uint32_t error);
/* Only the text of that error tells purged logs from a replica with another history. */
bool passing_says_purged(const char *error);

/* True when the applier was stopped by a lock, a time limit, a killed session, or an errant transaction that is gone,
 * not by the data; and its receiver runs, so the relay log stays when the applier is started again. */
bool passing_is_halted(const struct view_facts *facts, const struct view_channel *channel);

/* True when the applier's 'error' says that it, or one of its workers, was killed. */
bool passing_is_killed(uint32_t error);

/* True when the applier was stopped by a transaction that it will fail on again. */
bool passing_is_lasting(const struct view_channel *channel);

/* Advice when the applier was stopped by an error of any other kind, while its receiver runs or when no start can
 * help: a static text; else NULL. */
const char *passing_applier_advice(const struct view_facts *facts, const struct view_channel *channel);
/* The problem and what to do before the master is back, when the applier was stopped by an error of any other kind: a
 * static text; else NULL. */
const char *passing_applier_problem(const struct view_facts *facts, const struct view_channel *channel);

/* A row, a table or a column is missing, or is there already; or the GTIDs are out of order. */
bool passing_is_divergence(uint32_t error);

#endif
