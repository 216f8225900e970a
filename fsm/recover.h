/* What a group that was recovered from one survivor may have missed (fsm/recover.c). PURE. */
#ifndef REGENT_FSM_RECOVER_H
#define REGENT_FSM_RECOVER_H

#include "fsm/state.h"

/* True when a server with this 'fence_epoch' has obeyed a failover or switchover from before the recovery, which may
 * have finished without the survivor. After very many failed failovers it is true without a recovery, too. */
bool fsm_may_have_missed_move(const struct fsm_cluster *cluster, uint64_t fence_epoch);

/* The replicas outside A that may acknowledge for the current master (A6): the lost managers may have made them
 * ackers, or they had their flag on at the enrolment. The next proof of the reign ends that doubt. */
fsm_set fsm_doubted_replicas(const struct fsm_state *state, const struct fsm_cluster *cluster);

#endif
