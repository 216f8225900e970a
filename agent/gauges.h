/* Measures the host. Each function may hang with a disk, so the agent calls it in a process of its own. */
#ifndef REGENT_AGENT_GAUGES_H
#define REGENT_AGENT_GAUGES_H

#include "agent/site.h"

/* Free space, and the time of a small write. */
void gauges_read_disk(const struct site *site, struct host_gauges *g);
/* The size of the data, and the backups. */
void gauges_read_files(const struct site *site, struct host_gauges *g);
void gauges_read_positions(const struct site *site, struct host_positions *p);

/* True when that data directory has a database of users. */
bool gauges_has_data(const char *dir);

#endif
