/* Leader driver: runs the pure planner for every cluster while this manager leads, and carries out its decisions.
 *
 * Its only interfaces are manager/ports.h, manager/observe.h and manager/execute.h. Happy path: an observation, an
 * outcome or the replicated state changed, or a wake time passed; plan_step() decides; its command is proposed, or its
 * verbs go to the executor. jobs_step() then decides about the agents. Failure modes:
 * - The outcome of a proposal is unknown: the replicated state is read again, and the planner decides again. Commands
 *   name the token and step that they end, so if the first one was committed, a repeated one is stale.
 * - This manager is deposed: verbs are cancelled, and their outcomes forgotten.
 * - The loop was frozen for more than a second, or the clock jumped: that round diagnoses and does not act.
 * All functions run on the loop thread. */
#ifndef REGENT_MANAGER_DRIVER_H
#define REGENT_MANAGER_DRIVER_H

#include "manager/execute.h"
#include "manager/observe.h"
#include "plan/plan.h"

struct driver;

/* Makes a driver. Borrows all arguments. NULL when memory is out. */
struct driver *driver_new(const struct ports *ports, struct observe *observe, struct execute *execute);
/* No proposal of the driver may be outstanding. */
void driver_free(struct driver *driver);

/* One round over the clusters that are due. */
void driver_run(struct driver *d);

/* Makes the driver decide about a cluster in the next round, because something changed. */
void driver_poke(struct driver *driver, uint8_t cluster);
void driver_poke_all(struct driver *driver);
/* Commands were applied: pokes the clusters that they may concern. */
void driver_note_applied(struct driver *driver);
/* True when commands that may concern the cluster were applied since the last call. */
bool driver_take_news(struct driver *driver, uint8_t cluster);

/* What is kept of a struct plan_update when its command or its verbs are on their way. */
struct driver_decision {
    const char *broken; /* The invariant that the cluster breaks (plan/broken.h), or NULL. Static. */
    fsm_set rejecting;
    struct diagnosis diagnosis;
    char why[FSM_TEXT_SIZE];
};

/* The planner's last decision about a cluster; NULL when this manager does not lead. Borrowed until the next round. */
const struct driver_decision *driver_update(const struct driver *driver, uint8_t cluster);

/* Fills the input that plan_step() would get for a cluster now. On a manager that does not lead it has only this
 * manager's observations. Borrowed until the next round. False when the cluster is not observed yet. */
bool driver_input(struct driver *driver, uint8_t cluster, struct plan_input *input);

/* The next request id of this process, also for commands that other modules propose. */
struct fsm_request_id driver_request_id(struct driver *driver);

#endif
