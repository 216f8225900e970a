/* The policy of a cluster for fencing, and the lease of its master (F3). PURE. Since version 2.
 *
 * The leader counts on a lease only after the master's agent has reported that its kernel enforces exactly that one:
 *
 *   none -> ASKED -> HELD -> ENDED
 *
 * Each change of its length or its confirmers, each plan that may open a restarted master, each restarted master that
 * is found open, and a recovery of the group, makes it ASKED again, under a new token. So HELD and ENDED mean: the
 * master is closed, or its ports close when the renewals end. */
#ifndef REGENT_FSM_FENCING_H
#define REGENT_FSM_FENCING_H

#include "fsm/state.h"

/* True when the cluster file lets a promotion rest on this layer. A closed master always suffices. */
bool fsm_fence_suffices(const struct fsm_cluster *cluster, enum fsm_fence fence);
/* True for a layer that stops the old master from outside, and says nothing about its data. */
bool fsm_fence_stops(enum fsm_fence fence);
/* True for the reign of a candidate that its plan has never asked to open: it has had no client. An acker of it that
 * is away becomes a stray (fsm/strays.c). Since version 3. Planner and FSM must both use this function. */
bool fsm_reign_needs_no_fence(const struct fsm_state *state, const struct fsm_cluster *cluster,
                              const struct fsm_reign *reign);
/* What is wrong with it: a static text, or NULL. */
const char *fsm_fence_policy_problem(const struct fsm_fence_policy *policy);
/* The name of bit 'i' of ruled_out. */
extern const char *const fsm_fence_layers[FSM_LAYERS_N];

/* The phase of the present master's lease; none when the lease is that of an earlier one. */
enum fsm_lease_phase fsm_lease_phase(const struct fsm_cluster *cluster);
/* True while the lease can be neither asked for nor held, since this running plan (NULL: none) may open or close the
 * master. Planner and FSM must both use this function. */
bool fsm_lease_waits_for(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct fsm_plan *plan);
/* The servers whose agents must all confirm while no leader answers; empty: only a leader renews it. */
fsm_set fsm_lease_confirmers(const struct fsm_lease *lease);

#endif
