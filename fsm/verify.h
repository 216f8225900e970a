/* Verifications: comparisons of the replicas' data with the master's (docs/operate/verify.md). PURE. Since version 2.
 *
 * The state holds the running or the last one of each cluster, and for each server whether its data is known to differ.
 * The work is the leader's (manager/verifier.h). */
#ifndef REGENT_FSM_VERIFY_H
#define REGENT_FSM_VERIFY_H

#include "fsm/state.h"

#define FSM_REMEDY_NAMES "report", "repair", "rebuild"
#define FSM_VERIFY_EVERY_MAX_MS (30 * UINT32_C(86400000))

/* A static text. */
const char *fsm_remedy_name(enum fsm_remedy v);
/* 0 for another name. */
enum fsm_remedy fsm_remedy_parse(const char *name);

/* For messages. */
static inline const char *fsm_difference_place(const struct fsm_difference *difference)
{
    return difference->table[0] != '\0' ? difference->table : "several tables";
}

#endif
