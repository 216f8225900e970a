/* The parts of fsm_invariant() (fsm/apply.h). PURE. S4.
 *
 * The structure makes a state safe to read: counts are within their limits, enums known, texts end, and each reference
 * leads to one thing. A snapshot without it is refused. The invariants are the rules of the protocol. Only a fault of
 * Regent breaks one, but then every manager has that state, so it must load: plan/broken.h says what follows.
 *
 * Each function returns NULL, or a static text that names what does not hold. */
#ifndef REGENT_FSM_INVARIANT_H
#define REGENT_FSM_INVARIANT_H

#include "fsm/state.h"

/* Of the whole state, which may be hostile. */
const char *fsm_structure_problem(const struct fsm_state *state);

/* These need the structure. Of one cluster with its plans, */
const char *fsm_cluster_invariant(const struct fsm_state *state, const struct fsm_cluster *cluster);
/* and of what belongs to no cluster: members, events, request ids, salvages, limits. */
const char *fsm_group_invariant(const struct fsm_state *state);

#endif
