/* Passes the queries of verifications' workers to the readers of agents, and the answers back
 * (manager/verify/frames.h).
 *
 * Happy path: a worker asks for a server; its agent gets a ticket, and a reader connects with it. Failure modes: there
 * is no such agent, or the reader's connection ends: the worker gets LINK_CLOSE. The worker ends: its readers are
 * closed. The deadlines are the worker's. Nothing here blocks. Loop thread only. */
#ifndef REGENT_MANAGER_RELAYS_H
#define REGENT_MANAGER_RELAYS_H

#include "lib/net/conn.h"
#include "manager/agents.h"

struct relays;

/* Borrows both. NULL when memory is out. */
struct relays *relays_new(struct conn_net *net, struct agents *agents);
/* For a new worker: returns its end of a socket, or negative errno. The rest ends with that. */
int relays_open(struct relays *relays) MUST_CHECK;
/* Takes an accepted connection that speaks FRAME_READER. */
void relays_accept(struct relays *relays, struct conn *conn);
/* Closes all connections. */
void relays_stop(struct relays *relays);
/* After the loop has ended; NULL is accepted. */
void relays_free(struct relays *relays);

#endif
