/* Executor: performs the verbs that a committed plan step asks for, one at a time on each server.
 *
 * Its only interface to the outside is manager/ports.h. Each server has a slot for its verb; a party performs the verb
 * (manager/execute_party.h). Happy path: execute_verb() begins the verb, execute_run() lets the party continue until
 * the outcome is complete, and the driver reads the outcome. The facts that the verb read go to the observer
 * (manager/observe.h): the executor keeps none. Failure modes:
 * - The session is lost, or the verb's deadline passes, after something was sent: outcome UNKNOWN, session dropped.
 * - The server cannot be reached: FAILED, nothing was sent. If the driver asks again, the verb is retried after a short
 *   pause, which grows.
 * - The driver asks for another verb than the running one, since the plan has progressed or a new one has begun: the
 *   old verb is cancelled.
 * All functions run on the loop thread. */
#ifndef REGENT_MANAGER_EXECUTE_H
#define REGENT_MANAGER_EXECUTE_H

#include "fsm/positions.h"
#include "manager/ports.h"
#include "model/verb.h"

struct execute;
struct observe;

/* Called with the index of a cluster when a verb's outcome is complete. */
typedef void execute_changed_fn(void *arg, uint8_t cluster);

/* Makes an executor. Borrows 'ports' and 'observe' for its life. NULL when memory is out. */
struct execute *execute_new(const struct ports *ports, struct observe *observe, execute_changed_fn *changed, void *arg);
/* No verb may run any more: call execute_cancel_all() before, and wait for the answers that it causes. */
void execute_free(struct execute *execute);

/* Asks for a verb. Ignored when the same verb (kind, token, step, source) runs, is done, or failed a moment ago. */
void execute_verb(struct execute *execute, const struct verb *verb);

/* One round: sends what is due, ends verbs whose deadline has passed, sets the next wake time. */
void execute_run(struct execute *execute);

/* To be called when the idle control session with a server has ended, and the user lock with it. */
void execute_hangup(struct execute *execute, uint8_t cluster, uint8_t server);

/* Stops everything and forgets all outcomes: this manager no longer leads, or is stopping. A statement that was sent
 * may still act, until the next leader takes the server's control session (S3). */
void execute_cancel_all(struct execute *execute);
/* The same for one cluster. */
void execute_cancel_cluster(struct execute *execute, uint8_t cluster);

/* Stops the verbs of earlier plans that would work against the running one (plan_overtakes()). */
void execute_cancel_overtaken(struct execute *execute, uint8_t cluster, const struct fsm_plan *plan);

/* Outcomes of a cluster's servers with ages as of now: [FSM_SERVERS_MAX]; borrowed until the next call. */
const struct verb_outcome *execute_outcomes(struct execute *execute, uint8_t cluster);

/* Calls 'each' for each position that the executor holds (manager/sweep.h). */
void execute_positions(const struct execute *execute, fsm_position_fn *each, void *arg);

#endif
