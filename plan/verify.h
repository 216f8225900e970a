/* The leader's decisions about verifications (docs/operate/verify.md): when one is due, which servers take part, and
 * whether a replica that differs may be changed. PURE. */
#ifndef REGENT_PLAN_VERIFY_H
#define REGENT_PLAN_VERIFY_H

#include "plan/plan.h"

/* True when the schedule of the cluster, or of a 'channel' to it (may be NULL), asks for a run now. */
bool verify_is_due(const struct fsm_cluster *cluster, const struct fsm_channel *channel, struct wall now);
/* True while a plan moves the master: no session of a verification may exist then. */
bool verify_is_in_the_way(const struct fsm_state *state, const struct fsm_cluster *cluster);
/* True when no plan runs, and the leader reads the master. */
bool verify_is_calm(const struct plan_input *input);

/* True when the master was replaced, or opened again after a restart, since the running verification began. */
bool verify_has_new_master(const struct fsm_state *state, const struct fsm_cluster *cluster);
/* True when its agent has replaced the data that a worker has compared 'since' then. The state shows that only until
 * the next job, so ask in every round, with the last answer as 'had_other'. */
bool verify_has_other_data(const struct fsm_server *server, struct wall since, bool had_other);

/* Why a replica cannot be compared now; why its rows must not be repaired now. Static texts, or NULL. */
const char *verify_problem(const struct plan_input *input, uint8_t server);
const char *verify_repair_problem(const struct plan_input *input, uint8_t server);
/* Those of the reasons against a comparison that lie in how the replica is set up. */
const char *verify_lasting_problem(const struct plan_input *input, uint8_t server);

/* Why the clusters of a channel that leads to input->cluster cannot be compared now: a static text, or NULL. */
const char *verify_channel_problem(const struct plan_input *input, const struct fsm_channel *channel);
/* Likewise why its source would not catch up with the updates of other clusters. */
const char *verify_source_problem(const struct plan_input *input, const struct fsm_channel *channel);

/* Why the policy is not followed, so that differences are only reported: a static text, or NULL. */
const char *verify_policy_hindrance(const struct fsm_cluster *cluster);
/* What a run does about differences: by the operator's request, else by the policy. */
enum fsm_remedy verify_remedy(const struct fsm_cluster *cluster);
/* True when the policy asks for a rebuild of that server. */
bool verify_wants_rebuild(const struct fsm_cluster *cluster, uint8_t server);

/* Appends a line to the steps of a dry run when the server to be promoted is known to differ. */
void verify_warn_of_promotion(const struct fsm_cluster *cluster, uint8_t server, struct text *dry);

#endif
