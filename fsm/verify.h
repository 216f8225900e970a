/* Verifications: comparisons of the replicas' data with the master's (docs/operate/verify.md). PURE. Since version 2.
 *
 * The state holds the running or the last one of each cluster, and for each server whether its data is known to differ.
 * It holds the same for each channel, whose verification compares the masters of its two clusters.
 * The work is the leader's (manager/verifier.h). */
#ifndef REGENT_FSM_VERIFY_H
#define REGENT_FSM_VERIFY_H

#include "fsm/state.h"

#define FSM_REMEDY_NAMES "report", "repair", "rebuild"
#define FSM_VERIFY_EVERY_MAX_MS (30 * UINT32_C(86400000))
#define FSM_VERIFY_NO_NDB "Regent cannot verify NDB clusters, which have no GTIDs to wait for"

/* The verification of a channel that leads to the cluster, or without a channel that of the cluster. */
static inline const struct fsm_verify *fsm_verify_of(const struct fsm_cluster *cluster,
                                                     const struct fsm_channel *channel)
{
    return channel != NULL ? &channel->verify : &cluster->verify;
}

/* A number that changes whenever one of the masters that it reads is replaced. */
uint64_t fsm_verify_epoch(const struct fsm_state *state, const struct fsm_cluster *cluster,
                          const struct fsm_channel *channel);
/* The time between its runs; 0: it has no schedule. */
uint32_t fsm_verify_every_ms(const struct fsm_cluster *cluster, const struct fsm_channel *channel);

/* A static text. */
const char *fsm_remedy_name(enum fsm_remedy v);
/* 0 for another name. */
enum fsm_remedy fsm_remedy_parse(const char *name);

/* For messages. */
static inline const char *fsm_difference_place(const struct fsm_difference *difference)
{
    return difference->table[0] != '\0' ? difference->table : "several tables";
}

#endif
