/* The procedures that clients have handed to this manager as the leader. They continue when their client has left.
 *
 * A client sends its order again and again, and gets a report each time. An order that is new here begins behind those
 * of its changes that the replicated state remembers, so it may come from a former leader. Failure modes: this manager
 * loses the lead: it hands each procedure to its successor. It dies: the client does that. Both die, or no leader is
 * elected in time: the changes that were made stay, and no other one comes by surprise later. Loop thread only. */
#ifndef REGENT_MANAGER_OPS_PROCEDURE_LEADER_H
#define REGENT_MANAGER_OPS_PROCEDURE_LEADER_H

#include "manager/ops/ask.h"

enum { PROCEDURES_MAX = 256 };

/* All zero but for 'serve' and forward.net. */
struct procedures {
    struct serve serve;
    struct forward forward;
    struct led_procedure *all[PROCEDURES_MAX];
    unsigned all_n;
};

/* Answers a request that has an 'end'. */
void procedures_answer(struct procedures *procedures, const struct answer_world *world,
                       const struct client_request *order, struct client_answer *answer);
/* Once a round. Returns when it wants the next one, or MONO_NEVER. */
struct mono procedures_run(struct procedures *procedures);
/* Closes its connections. */
void procedures_stop(struct procedures *procedures);
/* After the loop has closed them, and the consensus has ended all proposals. */
void procedures_fini(struct procedures *procedures);

#endif
