/* Writes an event of the leader's own into the log. */
#ifndef REGENT_MANAGER_ALARMS_RECORD_H
#define REGENT_MANAGER_ALARMS_RECORD_H

#include "manager/group/consensus.h"

/* Proposes it once; without its cluster, if that was removed. True: 'done', which may be NULL, runs later. */
bool record_event(struct consensus *consensus, const struct fsm_cmd_event *event, port_proposed_fn *done, void *arg);

#endif
