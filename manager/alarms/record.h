/* Writes an event of the leader's own into the log. */
#ifndef REGENT_MANAGER_ALARMS_RECORD_H
#define REGENT_MANAGER_ALARMS_RECORD_H

#include "manager/group/consensus.h"

/* Proposes it once; without its cluster, if that was removed. True: 'done' runs later. */
bool record_event(struct consensus *consensus, const struct fsm_cmd_event *event, port_proposed_fn *done, void *arg);

/* Events that are proposed again, in order, while this manager leads in their term: a hand-over that fails and a full
 * disk refuse proposals, and the leader stays. All zero: none. */
struct records {
    struct record *first;
    struct mono held_until; /* After a refusal. */
};

/* Copies the event, and proposes it at once unless a refusal was just now. It is left out if too many wait. */
void records_add(struct records *records, struct consensus *consensus, const struct fsm_cmd_event *event);
/* Once a round. */
void records_run(struct records *records, struct consensus *consensus);
/* After the consensus has ended all proposals. */
void records_free(struct records *records);

#endif
