/* The rules by which the kernel closes the ports of mysqld when its lease runs out. F3.
 *
 * The ports are open while a timer runs: the elements of a set of nftables, which have a time-out. There are two. A
 * renewal starts the spare one, then asks for the lease, and switches the rules to that timer when it is granted. So
 * the lease counts from before the request, however long the agent is held up at any point. */
#ifndef REGENT_AGENT_GUARD_H
#define REGENT_AGENT_GUARD_H

#include "agent/mysqld.h"

enum { GUARD_PORTS_SIZE = 256 };

struct guard {
    char table[3 * FSM_NAME_SIZE];
    uint64_t token;        /* Of the lease that the rules enforce; 0: there are no rules. */
    struct mysqld process; /* That they guard. */
    unsigned timer;        /* That they use: 0 or 1. */
    bool is_unsure;        /* nft has failed, perhaps after its commit. */
    char ports[GUARD_PORTS_SIZE]; /* "3306, 33060"; empty: not read yet. */
};

/* Fills '*guard' by what an earlier agent has left in the kernel. '*is_open': its timer still runs. */
int guard_find(struct guard *guard, const struct agent_config *config, bool *is_open, struct err *e) MUST_CHECK;
/* Asks the kernel. '*is_open' is false when its timer has run out. */
int guard_read_open(const struct guard *guard, bool *is_open, struct err *e) MUST_CHECK;
/* Starts the spare timer. */
int guard_start_timer(struct guard *guard, uint32_t length_ms, struct err *e) MUST_CHECK;
/* Switches the rules to that timer, for guard->process. */
int guard_switch(struct guard *guard, uint64_t token, struct err *e) MUST_CHECK;
/* Ends the connections at its ports. Those of a process that is gone still send what it had written, such as an OK. */
int guard_reset_connections(const struct guard *guard, struct err *e) MUST_CHECK;
/* Removes rules and timers, which opens the ports. */
int guard_remove(struct guard *guard, struct err *e) MUST_CHECK;

#endif
