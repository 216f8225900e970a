/* The fields of the replicated state and its commands that hold positions. PURE.
 *
 * A position that is too long for its field is kept elsewhere and the field names it (lib/longtext.h). Code that has to
 * send or keep those texts (snapshots, commands, manager/sweep.c) finds all fields here. */
#ifndef REGENT_FSM_POSITIONS_H
#define REGENT_FSM_POSITIONS_H

#include "fsm/command.h"

typedef void fsm_position_fn(void *arg, const char *field);

/* True when the field holds the name of a long position. */
static inline bool fsm_position_is_name(const char *field) { return field[0] == '{'; }

/* Passes each position that a decision may still need to 'each'. Of an ended plan only the target stays readable; of
 * its findings only the names remain, which show the beginning of each position. */
void fsm_cluster_positions(const struct fsm_cluster *cluster, fsm_position_fn *each, void *arg);
void fsm_plan_positions(const struct fsm_plan *plan, fsm_position_fn *each, void *arg);
void fsm_tail_positions(const struct fsm_tail *tail, fsm_position_fn *each, void *arg);
void fsm_command_positions(const struct fsm_command *command, fsm_position_fn *each, void *arg);

#endif
