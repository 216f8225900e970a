/* Makes this host reject mysqld's new connections to a silent master, for a moment (plan/reject.h says why).
 *
 * The address is an element of an nftables set with a time-out, so the kernel ends it also when the agent has died.
 * Failure modes: no nft, no right to use it, a mysqld that runs as root, a name that is not resolved in time. Then
 * nothing is rejected, and the failover takes a second longer. Loopback addresses are never rejected. */
#ifndef REGENT_AGENT_REJECT_H
#define REGENT_AGENT_REJECT_H

#include <stdio.h>
#include <sys/types.h>

#include "config/agent.h"
#include "lib/clock.h"

enum reject_task { REJECT_TRY, REJECT_ADD, REJECT_REMOVE };

struct reject {
    pid_t pid; /* Of the process that does 'task'; 0: there is none. */
    enum reject_task task;
    pid_t tried_for; /* The mysqld. */
    bool has_advised;
    uint64_t token;        /* Of the last order that was begun. */
    struct mono remove_at; /* Set while the table may exist. */
};

struct agent;

/* Once in a turn of the loop. */
void reject_run(struct agent *a);
/* Its process has ended. */
void reject_ended(struct agent *a, int status);
/* At the agent's end: removes the table. */
void reject_stop(struct agent *a);
/* Prints advice if it would not work for that process of MariaDB. Leaves the firewall as it is. */
void reject_check(const struct agent_config *config, pid_t mysqld, FILE *out);

#endif
