/* The times of an agent that the leader's rules count on. */
#ifndef REGENT_PLAN_HOST_TIMES_H
#define REGENT_PLAN_HOST_TIMES_H

enum {
    HOST_VIP_LIFETIME_S = 5, /* Of the virtual IP, from its last renewal. */
    HOST_SEARCH_MS = 15000,  /* Until every agent has found a new leader. */
};

#endif
