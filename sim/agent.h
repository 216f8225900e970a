/* Simulated agents (--agents): one beside each server. They take the real orders of the real leaders.
 *
 * An agent exchanges report and order with every manager that believes that it leads and that the network lets it
 * reach, so deposed leaders too. It dies with its host and now and then by itself, and keeps its token. A step takes a
 * drawn time, and has its effect at the end. Not simulated: the files of a swap, dumps, backups, operators' jobs. */
#ifndef REGENT_SIM_AGENT_H
#define REGENT_SIM_AGENT_H

#include "sim/world.h"

/* Starts the agents of all sites. Never NULL. */
struct agents *sim_agents_new(struct world *world);
/* NULL is accepted. */
void sim_agents_free(struct agents *agents);
/* As in struct ports_agents, for 'manager'. */
void sim_agents_hosts(struct agents *agents, const struct manager *manager, uint8_t cluster,
                      const struct host_view **hosts);

#endif
