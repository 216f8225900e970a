/* A cluster of simulated servers and its clients, and what an operator does with it. */
#ifndef REGENT_TESTS_SIM_SITE_H
#define REGENT_TESTS_SIM_SITE_H

#include "tests/sim/world.h"

/* Makes the cluster that the scenario calls 'letter'. Its servers replicate as an operator has set them up, and
 * run. */
void site_init(struct site *site, struct world *world, unsigned index, char letter);
void site_free(struct site *site);
/* The operator declares it (regent cluster add), again and again until a leader has taken it; clients begin to
 * write. */
void site_start(struct site *site);
/* Takes the length and the mode of its lease from 'line'. */
void site_take_lease(struct site *site, struct line *line);
/* For its server or client number 'i': no other cluster has that id. */
unsigned site_id(const struct site *site, unsigned i);
/* True when that is the id of one of its servers. */
bool site_has_id(const struct site *site, uint32_t server_id);
/* As the leader knows it; NULL: none leads, or it is not declared. */
const struct fsm_cluster *site_cluster(const struct site *site);
/* The operator sends the leader a command, once. */
void site_send(struct site *site, struct fsm_command *command);
/* The operator applies its declaration again, once. */
void site_apply(struct site *site);
/* The operator pauses or resumes it, once. True: it was so already. */
bool site_pause(struct site *site, bool is_paused);
/* Index of the server that lives on 'node', or FSM_SERVER_NONE. */
uint8_t site_server_at(const struct site *site, sim_node node);

#endif
