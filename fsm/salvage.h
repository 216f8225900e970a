/* Salvages: the saved transactions that only a former master had (S5). PURE.
 *
 * Each is a binary log file, which comes through the log in pieces. The state holds the names of the pieces
 * (lib/longtext.h), so it stays small. When room is needed the oldest salvages go, each with an event; but none whose
 * server still waits for a decision. */
#ifndef REGENT_FSM_SALVAGE_H
#define REGENT_FSM_SALVAGE_H

#include "fsm/state.h"

static inline uint32_t fsm_tail_pieces(const struct fsm_tail *tail)
{
    return tail->size / FSM_PIECE_BYTES + (tail->size % FSM_PIECE_BYTES != 0);
}

static inline bool fsm_salvage_is_whole(const struct fsm_salvage *s)
{
    return s->pieces_n == fsm_tail_pieces(&s->tail);
}

/* True for a replica that is quarantined with a part of the tail of a replaced master (plan/rules/overrun.h). */
bool fsm_server_has_overrun(const struct fsm_server *server);
/* True while the quarantine lasts that a failover gave to its old master, or that of such a replica. */
bool fsm_server_is_replaced(const struct fsm_server *server);
/* True when the server is master or acker of a listed reign (A8). Reigns whose loss was accepted count if 'is_any'. */
bool fsm_rejoin_is_listed(const struct fsm_cluster *cluster, uint8_t server, bool is_any);
/* NULL: there is none. */
const struct fsm_salvage *fsm_salvage_find(const struct fsm_state *state, uint64_t id);
const struct fsm_salvage *fsm_salvage_newest(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                             uint8_t server);
/* The salvage that a plan DISCARD is to undo on that server; NULL: there is none yet, or nothing is discarded. */
const struct fsm_salvage *fsm_salvage_of_discard(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                                 uint8_t server);
/* True when room can be made for a tail of 'size' bytes. */
bool fsm_salvage_fits(const struct fsm_state *state, uint32_t size);
/* Returns NULL, or the broken rule. */
const char *fsm_salvage_invariant(const struct fsm_state *state);

#endif
