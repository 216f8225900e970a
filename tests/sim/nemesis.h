/* Faults: each is a line of the world's scenario. With "faults=listed" there are no others. Otherwise the seed draws
 * them (nemesis_mix.c): every kind of fault is in its mix or not, and comes at a rate of its own. */
#ifndef REGENT_TESTS_SIM_NEMESIS_H
#define REGENT_TESTS_SIM_NEMESIS_H

#include "tests/sim/world.h"

/* How long a trial's trouble lasts (nemesis_trial.c); and how long nothing else may fail, with the time for repairs. */
enum { NEMESIS_TRIAL_US = 30 * SIM_S, NEMESIS_TRIAL_END_US = 40 * SIM_S };

/* Never NULL. */
struct nemesis *nemesis_new(struct world *world);
/* After the world's end. */
void nemesis_free(struct nemesis *nemesis);
/* The safety phase begins: faults come, and some go. Returns how long it lasts. */
int64_t nemesis_start(struct nemesis *nemesis);
/* A leader has proposed a failover: it may be committed much later, by another one. */
void nemesis_propose(struct nemesis *nemesis, struct manager *leader);
/* A failover begins: the next blow may come while it runs. */
void nemesis_strike(struct nemesis *nemesis, struct site *site);
/* A step of a plan is committed: every process that takes part in it may be hit. */
void nemesis_step(struct nemesis *nemesis, struct site *site, const struct fsm_plan *plan);
/* No fault comes any more, and none goes; a core is healed: a majority of the managers, and of each cluster any
 * set of servers. The rest stays broken. Fills world->core. (tests/sim/nemesis_core.c) */
void nemesis_heal(struct nemesis *nemesis);

#endif
