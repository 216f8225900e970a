/* Answers the agents that ask for the lease of their server. F3.
 *
 * Each answer is read from the state after a barrier that began after its request had arrived: a leader that was
 * deposed without knowing it grants nothing. Failure modes: this manager does not lead (it names the leader); the
 * certificate is that of another server, or the bytes are no request (refused). Loop thread only. */
#ifndef REGENT_MANAGER_LEASES_H
#define REGENT_MANAGER_LEASES_H

#include "manager/group/consensus.h"

struct conn;
struct leases;

/* Borrows 'consensus'. NULL when memory is out. */
struct leases *leases_new(struct consensus *consensus);
/* Takes an accepted connection that speaks FRAME_LEASE. */
void leases_accept(struct leases *leases, struct conn *conn);
/* Closes all connections. */
void leases_stop(struct leases *leases);
/* After the loop has closed them, and the consensus has ended all barriers. */
void leases_free(struct leases *leases);

#endif
