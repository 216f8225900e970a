/* The lease on one database host (--leases): a model of agent/lease*.c and agent/guard.c, and of manager/leases.c.
 *
 * The holder starts a timer of its kernel, asks one manager and the leader that it names, else each confirmer in turn,
 * and then switches the gate of its host (net.h) to that timer. Managers answer by the real lease_answer() after a real
 * barrier. A message is late or lost as on a stream of that link. Not simulated: failures of nft and of the agent's
 * disk, handshakes, clients on the Unix socket. */
#ifndef REGENT_TESTS_SIM_LEASE_H
#define REGENT_TESTS_SIM_LEASE_H

#include "tests/sim/agent.h"

/* Never NULL. 'faults' must outlive it. */
struct holder *holder_new(struct site *site, uint8_t server, struct agent_faults *faults);
/* NULL is accepted. */
void holder_free(struct holder *h);
/* The agent's loop has an order. */
void holder_take(struct holder *h, const struct host_order *order);
/* It stores what its last order says has ended, and then fills in the lease's part of its report. */
void holder_report(struct holder *h, struct host_report *report);

/* For plots: fn(arg) is called once, in place of an earlier one, when the next request reaches the host of a manager
 * that believes that it leads; or when the next such answer has reached the holder's host, and is not read yet. */
enum holder_moment { HOLDER_ASKS, HOLDER_IS_GRANTED, HOLDER_IS_LIFTED, HOLDER_MOMENTS_N };
void holder_watch(struct holder *h, enum holder_moment moment, sim_fn *fn, void *arg);

#endif
