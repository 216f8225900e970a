/* For --dry-run: how the candidates rank, and the verbs that each server would get if nothing fails. PURE. */
#ifndef REGENT_PLAN_PREVIEW_H
#define REGENT_PLAN_PREVIEW_H

#include "plan/plan.h"

struct preview_candidate {
    uint8_t server;
    uint8_t rank; /* From 1; 0: it cannot be promoted. */
    char reason[FSM_TEXT_SIZE];
};

/* Fills 'out' with all servers but the master, the best first, and returns their number. 'named': by --to, or
 * FSM_SERVER_NONE. */
unsigned preview_candidates(const struct plan_input *input, enum fsm_plan_kind kind, uint8_t named,
                            struct preview_candidate out[FSM_SERVERS_MAX]);

/* Calls 'each' for the verbs of 'server' in the failover or switchover that 'begin' would begin, in their order. */
typedef void preview_verb_fn(void *arg, const struct verb *verb, const struct view_facts *facts);
void preview_verbs(const struct plan_input *input, const struct fsm_cmd_plan_begin *begin, uint8_t server,
                   preview_verb_fn *each, void *arg);

#endif
