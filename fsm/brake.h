/* Brakes: reasons for which only an operator replaces a master. PURE. S7. */
#ifndef REGENT_FSM_BRAKE_H
#define REGENT_FSM_BRAKE_H

#include "fsm/state.h"
#include "lib/base/text.h"

/* In the order in which they are reported. */
enum fsm_brake {
    BRAKE_NONE = 0,
    BRAKE_MAINTENANCE, /* Of the whole cluster, or of its master in place. */
    BRAKE_PAUSED,
    BRAKE_UNCONFIRMED,
    BRAKE_FAILOVERS,
    BRAKES_N
};

/* As operators see it: "too-many-failovers". */
const char *fsm_brake_name(enum fsm_brake brake);
/* True while it is set; several can be. */
bool fsm_brake_is_on(const struct fsm_cluster *cluster, enum fsm_brake brake);
/* The first brake that forbids an automatic replacement of the master now. */
enum fsm_brake fsm_brake_find(const struct fsm_cluster *cluster);
/* Appends its name, its cause, and the command that releases it. */
void fsm_brake_describe(const struct fsm_cluster *cluster, enum fsm_brake brake, struct text *t);
/* True when an unfinished plan may have opened another server than the master. */
bool fsm_has_open_successor(const struct fsm_cluster *cluster);

#endif
