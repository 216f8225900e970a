/* regent adopt: judges a server that was promoted by hand, for the request and again in plan/failover/kind_adopt.c.
 * PURE. */
#ifndef REGENT_PLAN_ADOPT_H
#define REGENT_PLAN_ADOPT_H

#include "plan/plan.h"

struct work;

struct adoption {
    uint8_t to;
    fsm_set stopped; /* Ackers that acknowledge no more for a listed reign, */
    bool is_closed;  /* and whether the old master is closed. For a request: what the plan can reach. */
    /* By adopt_judge(): */
    char target[FSM_GTID_SIZE]; /* What 'to' has replicated. */
    uint64_t started_s[FSM_SERVERS_MAX];
    fsm_set left;               /* Members with transactions that 'to' lacks, or that were promoted too. */
    char doubt[FSM_TEXT_SIZE];  /* Why --accept-loss is needed; empty: it is not. */
};

/* Why 'to' cannot be adopted, and what to do: a static text, or NULL. */
const char *adopt_problem(const struct work *w, uint8_t to);
/* True when an operator has made the old master a replica of 'to' already, and it has nothing that 'to' lacks. */
bool adopt_is_demoted(const struct work *w, uint8_t to);
void adopt_judge(const struct work *w, struct adoption *a);

/* True when a promotion by hand shows, and not only in the readings of other managers. */
bool adopt_is_seen(const struct fsm_cluster *cluster, const struct view *view);
/* As plan_operator_failover(). 'to' FSM_SERVER_NONE: the one server that was promoted by hand. */
enum fsm_code plan_operator_adopt(const struct plan_input *input, uint8_t to, bool accept_loss,
                                  struct fsm_command *command, struct text *dry);

#endif
