/* One round of the modules that watch servers and change them, in the order that the safety rules need. The daemon
 * (manager/shell.c) and the simulator (tests/sim/manager.c) run it after the log was applied.
 *
 * The order: the driver learns that commands were committed; the probes run; the leader decides; its verbs are sent; at
 * last it checks whether another manager would be the better leader. */
#ifndef REGENT_MANAGER_ROUND_H
#define REGENT_MANAGER_ROUND_H

#include "manager/driver.h"
#include "manager/execute.h"
#include "manager/hand_over.h"
#include "manager/observe.h"

struct round {
    struct observe *observe;
    struct driver *driver;
    struct execute *execute;
    struct hand_over *hand_over;
};

/* 'has_applied': commands were applied since the last round. */
void round_run(const struct round *round, bool has_applied);

#endif
