/* Simulated agents (--agents): one beside each server. They take the real orders of the real leaders.
 *
 * An agent exchanges report and order with every manager that believes that it leads and that the network lets it
 * reach, so deposed leaders too. It dies with its host and now and then by itself, and keeps its token. A step takes a
 * drawn time, and has its effect at the end. Not simulated: the files of a swap, dumps, backups, operators' jobs. */
#ifndef REGENT_TESTS_SIM_AGENT_H
#define REGENT_TESTS_SIM_AGENT_H

#include "tests/sim/world.h"

struct holder;

/* True times, to be changed freely. */
struct agent_faults {
    int64_t dead_until_us, frozen_until_us;
    int64_t deaf_until_us; /* It reaches no manager, although they may reach its mysqld. */
};

/* Of the agent of a server. The holder (lease.h) is NULL without --leases. */
struct agent_faults *sim_agent_faults(const struct site *site, uint8_t server);
struct holder *sim_agent_holder(const struct site *site, uint8_t server);
/* The state of the agent that has these faults, on the host of 'node'. */
enum sim_process sim_agent_process(struct sim *sim, sim_node node, const struct agent_faults *faults);

/* Starts the agents of all sites. Never NULL. */
struct agents *sim_agents_new(struct world *world);
/* NULL is accepted. */
void sim_agents_free(struct agents *agents);
/* As in struct ports_agents, for 'manager'. */
void sim_agents_hosts(struct agents *agents, const struct manager *manager, uint8_t cluster,
                      const struct host_view **hosts);

#endif
