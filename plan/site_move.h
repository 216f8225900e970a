/* An operator changes the primary site. PURE. G3, G4. */
#ifndef REGENT_PLAN_SITE_MOVE_H
#define REGENT_PLAN_SITE_MOVE_H

#include "plan/plan.h"

/* 'in' is that of the primary, and 'to' the place of a standby. Each fills the command that begins the plan, and 'dry'
 * gets its steps, one a line. Or it refuses: then the last line is the reason. */
enum fsm_code plan_operator_site_switchover(const struct plan_input *in, uint8_t to, uint32_t kill_after_s,
                                            struct fsm_command *command, struct text *dry);
/* 'is_down': the operator states that the servers which cannot be closed take no writes, and will take none. */
enum fsm_code plan_operator_site_failover(const struct plan_input *in, uint8_t to, bool is_down,
                                          struct fsm_command *command, struct text *dry);
/* For a new primary that is still catching up: it is to open with what it has. */
enum fsm_code plan_operator_site_stop_waiting(const struct plan_input *in, bool accept_loss,
                                              struct fsm_command *command, struct text *dry);

/* How far a standby is behind the primary, by their last readings. */
struct site_gap {
    int64_t unreceived_n; /* Transactions; -1: not known. */
    int64_t seen_ms;      /* Since a server of the primary was last read; -1: never. */
};

/* 'in' is that of the primary. */
struct site_gap site_measure_gap(const struct plan_input *in, uint8_t standby);
/* The servers of in->cluster that a site failover has left open, as far as is known. */
fsm_set site_find_unclosed(const struct plan_input *in);

#endif
