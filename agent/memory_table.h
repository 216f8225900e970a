/* Finds the MEMORY table at which an applier has stopped. The accounts of the managers do not see users' tables. */
#ifndef REGENT_AGENT_MEMORY_TABLE_H
#define REGENT_AGENT_MEMORY_TABLE_H

#include "agent/site.h"

/* The last answer is the status of a channel with an error. Sets p->is_error_read, unless a question fails, and
 * p->memory_table. Opens no table. */
void memory_table_find(const struct site *site, struct host_positions *p);

#endif
