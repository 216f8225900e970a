/* libraft seeds its election timeouts with the member's id and the clock, so members that start together can get the
 * same seed. They then draw the same timeouts, and once they have split a vote they split every later one. */
#ifndef REGENT_RAFT_ELECTION_SEED_H
#define REGENT_RAFT_ELECTION_SEED_H

struct raft;

/* Seeds them from the kernel. Call it after raft_init(). */
void seed_elections(struct raft *r);

#endif
