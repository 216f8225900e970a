/* How the clusters of a world belong together: not at all, as a ring, or as a primary site and its standbys. */
#ifndef REGENT_TESTS_SIM_TOPOLOGY_H
#define REGENT_TESTS_SIM_TOPOLOGY_H

#include "tests/sim/world.h"

/* The UUIDs of all their servers must fit into one position. */
enum { LINKED_CLUSTERS_MAX = 3, LINKED_SERVERS_MAX = MYSQLD_DOMAINS_MAX / LINKED_CLUSTERS_MAX };

static inline bool topology_is_linked(const struct world *world)
{
    return world->options.topology != TOPOLOGY_SEPARATE;
}

/* The operator adds the channels of a ring, as soon as its clusters are enrolled. */
void topology_start(struct world *world);
/* The cluster that 'site' reads while nothing is broken; NULL: none. */
const struct site *topology_source(const struct site *site);

#endif
