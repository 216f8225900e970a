/* A cluster of simulated servers and its clients, and what an operator does with it. */
#ifndef REGENT_SIM_SITE_H
#define REGENT_SIM_SITE_H

#include "sim/world.h"

/* Draws the cluster's size and policies; its servers replicate as an operator has set them up, and run. */
void site_init(struct site *site, struct world *world, unsigned index);
void site_free(struct site *site);
/* The operator declares it (regent cluster add), again and again until a leader has taken it; clients begin to
 * write. */
void site_start(struct site *site);
/* A policy with a lease. */
struct fsm_fence_policy site_draw_fence(struct rng *rng);
/* The operator applies its declaration again, once. */
void site_apply(struct site *site);
/* The operator pauses or resumes it, once. True: it was so already. */
bool site_pause(struct site *site, bool is_paused);
/* True when its replicas are to follow the backup. */
bool site_is_chained(const struct site *site);
/* Index of the server that lives on 'node', or FSM_SERVER_NONE. */
uint8_t site_server_at(const struct site *site, sim_node node);

#endif
