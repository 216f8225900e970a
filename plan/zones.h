/* The rules of a cluster file for masters and semi-sync replicas: `zone`, `promote`, `ackers_in` and
 * `failover_to`. PURE.
 *
 * They only choose among servers that are fit, so no proof rests on them. `promote: never` and `failover_to` rule
 * servers out. The others are preferences: an acker in the master's zone is better than none. */
#ifndef REGENT_PLAN_ZONES_H
#define REGENT_PLAN_ZONES_H

#include "fsm/state.h"

/* Why the rules keep 'server' from replacing 'master': a static text, or NULL. 'is_named': by an operator's --to. */
const char *zones_promotion_problem(const struct fsm_cluster *cluster, uint8_t master, uint8_t server, bool is_named);
/* True when `promote` ranks 'server' before 'other'. */
bool zones_is_preferred(const struct fsm_cluster *cluster, uint8_t server, uint8_t other);
/* The servers that `ackers_in` allows to acknowledge for 'master'. Without that rule: all. */
fsm_set zones_allowed_ackers(const struct fsm_cluster *cluster, uint8_t master);

enum zones_fault {
    ZONES_NO_CANDIDATE,
    ZONES_NO_ACKER,      /* No plan can meet `ackers_in`. */
    ZONES_ACKER_IN_ZONE, /* It is not met now, and can be. */
    ZONES_MISSING,
    ZONES_MASTER_NEVER,
    ZONES_FAULTS_N,
};

/* All texts are static. */
struct zones_finding {
    enum zones_fault fault;
    const char *key;                 /* Of the cluster file. */
    const char *what, *doing, *next; /* Whole sentences. */
};

/* The rules that are not met, by the state alone; returns their number. 'master' FSM_SERVER_NONE: the declared one. */
unsigned zones_check(const struct fsm_cluster *cluster, uint8_t master, struct zones_finding out[ZONES_FAULTS_N]);

/* For a dry run: appends a warning for each rule that a change of the master to 'to' would leave unmet. */
void zones_warn_of_promotion(const struct fsm_cluster *cluster, uint8_t to, fsm_set ackers, struct text *dry);

#endif
