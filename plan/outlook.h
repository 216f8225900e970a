/* What the planner will do about a quarantined server, for those who tell an operator. PURE. */
#ifndef REGENT_PLAN_OUTLOOK_H
#define REGENT_PLAN_OUTLOOK_H

#include "plan/plan.h"

/* The act of an operator that a server waits for. Each is graver than the one before. */
enum returning_needs { RETURNING_NOTHING, RETURNING_COMMAND, RETURNING_DISCARD, RETURNING_SETTING, RETURNING_REBUILD };

struct outlook_return {
    enum returning_needs needs;
    char obstacle[2 * FSM_TEXT_SIZE]; /* Why it needs that. */
    uint64_t salvage;                 /* Its saved transactions; 0: none. */
    bool has_failed;                  /* An attempt to make it a replica. */
};

/* False unless it is a former master that this manager reads, closed. 'view' may be NULL. */
bool outlook_of_return(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                       uint8_t server, struct outlook_return *out);
/* The former master after which this quarantined replica rejoins by itself; FSM_SERVER_NONE: it does not. */
uint8_t outlook_rejoins_after(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                              uint8_t server);
/* True while its errant transactions are still to be read, and may turn out to be harmless. '*failed': the last
 * attempt if that failed, else NULL. */
bool outlook_reads_errant(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                          uint8_t server, const struct fsm_plan **failed);

#endif
