/* For --dry-run: how the candidates rank, the verbs of each server if nothing fails, and the steps. PURE. */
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

/* These append the steps of a command that was judged and found possible, one a line. 'input' is from before it.
 * 'move': the switchover of a master that goes into maintenance; else all zero. */
void preview_maintenance_on(const struct plan_input *input, const struct fsm_cmd_maintenance *c,
                            const struct fsm_cmd_plan_begin *move, struct plan_update *scratch, struct text *t);
void preview_maintenance_off(const struct plan_input *input, const struct fsm_cmd_maintenance *c, struct text *t);
void preview_rejoin(const struct plan_input *input, const struct fsm_cmd_plan_begin *begin, struct text *t);
void preview_rebuild(const struct plan_input *input, const struct fsm_cmd_job *job, struct plan_update *scratch,
                     struct text *t);

/* For such a rebuild. False when the reports show that its agent would refuse the copy; 'why' says what to do. */
bool preview_copy_fits(const struct plan_input *input, const struct fsm_cmd_job *job, struct text *why);

/* The steps of a removal that the rules allow. */
void preview_server_remove(const struct fsm_cluster *cluster, const struct fsm_cmd_server_change *c, struct text *t);
void preview_cluster_remove(const struct fsm_cluster *cluster, struct text *t);

#endif
