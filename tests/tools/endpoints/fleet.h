/* Simulated clusters that run in real time: each is a world of the simulator, with its servers and one client. */
#ifndef REGENT_ENDPOINTS_FLEET_H
#define REGENT_ENDPOINTS_FLEET_H

#include "tests/sim/mysqld.h"
#include "tests/sim/net.h"

enum { FLEET_SERVERS_N = 4 }; /* Master, backup and two replicas. */

struct fleet_cluster {
    unsigned number; /* From 1. Its servers are 127.1.NUMBER.1 to 4. */
    struct sim *sim;
    int64_t ahead_us; /* Of the real monotonic clock. */
    sim_node outside; /* Stands for all that connect over TCP; the client runs there, too. */
    struct mysqld *servers[FLEET_SERVERS_N];
    struct sim_stream *client;
    unsigned client_at; /* The server that it tries. */
    sim_event client_timer;
    uint64_t writes_n;
    uint64_t acknowledged; /* The last write that was, and */
    uint64_t before_kill;  /* the last before the kill. */
    int64_t killed_us;     /* 0: no kill, or the client writes again. */
};

/* The real monotonic clock. */
int64_t fleet_now_us(void);

/* Boots its servers and its client. */
void fleet_start(struct fleet_cluster *c, unsigned number, uint16_t port);
/* Lets its time catch up with the real one. Returns when that is needed again, in real time. */
int64_t fleet_run(struct fleet_cluster *c);
/* Kills the first master. When the client can write again, stdout gets "back NUMBER MICROSECONDS kept|lost". */
void fleet_kill_master(struct fleet_cluster *c);

#endif
