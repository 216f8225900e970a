/* Conditions for a server before Regent adopts it, and before a failover can rely on it: each condition once. PURE.
 * Private to plan/.
 *
 * The enrolment (plan/members/kind_enrol.c) asks for the first condition that is not met, `regent cluster check`
 * (plan/check/check.c) for all of them, so both say the same. Conditions are judged by the leader's own readings. */
#ifndef REGENT_PLAN_DUE_ADMIT_H
#define REGENT_PLAN_DUE_ADMIT_H

#include "plan/rules/work.h"

/* In the order in which they are judged. */
#define ADMIT_POINTS(X)                                                                                               \
    X(VERSION) X(BINLOG) X(GTID_STRICT) X(PLUGINS) X(OWNER) X(UNLOGGED) X(OPEN) X(NO_SOURCE) X(WRITES) X(LOG_UPDATES) \
    X(SOURCE) X(CHANNELS) X(GTID) X(HEARTBEAT) X(RECEIVER) X(APPLIER) X(OUTSIDE) X(CLOSED) X(SERVER_ID) X(UUID)       \
    X(IDENTITY) X(SOURCE_ON) X(FALLEN_BACK) X(WAIT_POINT) X(WAIT_ALONE) X(TIMEOUT) X(NO_ACKER) X(ACKERS) X(DURABLE)   \
    X(ACKNOWLEDGES) X(DELAY) X(RELAY_DURABLE) X(FILTER)

enum admit_point {
#define X(id) ADMIT_##id,
    ADMIT_POINTS(X)
#undef X
    ADMIT_POINTS_N
};

/* The topic of a condition. Source and acker are those of a lossless reign (A6, A7); what is about the channel is set
 * by the enrolment itself (mysql/mariadb/verb_adjust.c). */
enum admit_part {
    ADMIT_OF_MASTER = 1,
    ADMIT_OF_REPLICA = 2,
    ADMIT_OF_SOURCE = 4,
    ADMIT_OF_ACKER = 8,
    ADMIT_OF_CHANNEL = 16,
};

/* The parts, as bits, for which the point is a condition. */
unsigned admit_parts(enum admit_point point);

/* Why 'server' does not meet the condition, under the declared 'master': a static text, or NULL. Both were read; the
 * caller has seen that the point is one of that server's part. */
const char *admit_problem(const struct work *w, enum admit_point point, uint8_t server, uint8_t master);

/* The first problem of a server that was read, for these parts: a static text, or NULL. */
const char *admit_first(const struct work *w, unsigned parts, uint8_t server, uint8_t master);

/* True when the enrolment may change the channel of this replica. Not that of a lossless cluster's backup: commits wait
 * for it already. Nor with channels from outside beside it. */
bool admit_may_adjust(const struct work *w, uint8_t server);

/* Advice on a server that could not be read. */
const char *admit_unread_advice(enum fsm_flavour flavour, enum view_outcome outcome);

/* The first server declared with that role, or FSM_SERVER_NONE. */
uint8_t admit_with_role(const struct fsm_cluster *cluster, enum fsm_role declared);

/* The channel of 'server' from 'master' or, where replicas are to follow the backup, from a replica of 'master'; NULL:
 * it has none. */
const struct view_channel *admit_channel(const struct work *w, uint8_t server, uint8_t master);

#endif
