/* Forks: a standby site may have transactions that its primary has lost in a failover. PURE. G5. Since version 3.
 *
 * Such a standby gets no source until plan DISCARD has checked it, so all that it has beyond the fork is from the
 * history that was given up. A server that misses that check takes the fork along, and is checked when it is back. */
#ifndef REGENT_FSM_FORK_H
#define REGENT_FSM_FORK_H

#include "fsm/site.h"

static inline bool fsm_is_forked(const struct fsm_cluster *cluster)
{
    return cluster->fork.stage != fsm_fork_stage_none;
}

/* True when the primary may have continued otherwise than this site. A fork without a position is only announced. */
static inline bool fsm_has_other_history(const struct fsm_cluster *cluster)
{
    return cluster->fork.at[0] != '\0' || cluster->fork.stage == FORK_DIVERGED;
}

/* The fork of the head is that of its cluster, and stands for all members. */
static inline const struct fsm_fork *fsm_fork_of(const struct fsm_cluster *cluster, uint8_t server)
{
    return server == cluster->master ? &cluster->fork : &cluster->servers[server].fork;
}

/* False while the primary of its set may still move the fork. */
bool fsm_fork_is_settled(const struct fsm_state *state, const struct fsm_cluster *cluster);

/* Why it has diverged, as a sentence. */
const char *fsm_fork_show_cause(const struct fsm_fork *fork);

/* For a site that has diverged only because it keeps its own writes: the plan by which the old master has continued,
 * since that failover did not finish. NULL: there is none, or the fork must stay. */
const struct fsm_plan *fsm_fork_find_continuation(const struct fsm_state *state, const struct fsm_cluster *cluster);

/* --- for the other files of fsm/ --- */

/* After fsm_site_set_primary() in a site failover. The position comes when the new primary has caught up. */
void fsm_fork_site(struct fsm_apply *a, const struct fsm_cluster *old, struct fsm_cluster *primary);
/* The next master of 'primary', which may be in no set, begins at that position. */
void fsm_fork_note(struct fsm_apply *a, const struct fsm_cluster *primary, const char *position);
/* The same for a master that was promoted by hand, and has written already. */
void fsm_fork_note_adopted(struct fsm_apply *a, const struct fsm_cluster *primary, const struct fsm_plan *plan);
/* These servers, and the former masters and heads, miss the check of their cluster. */
void fsm_fork_leave_behind(struct fsm_apply *a, struct fsm_cluster *cluster, fsm_set servers);
/* The site undoes its tail. A server that an agent rebuilds is no member yet and misses that, so it is copied again. */
void fsm_fork_outdate_copies(struct fsm_apply *a, struct fsm_cluster *cluster);
/* The same for a copy that began under a head which has not returned: that one may have had more than 'position'. */
void fsm_fork_outdate_copies_of_former_head(struct fsm_apply *a, struct fsm_cluster *cluster, const char *position);
/* fsm_fork_of(), to be changed. */
struct fsm_fork *fsm_fork_change(struct fsm_cluster *cluster, uint8_t server);
/* RING_ACT_FORK and RING_ACT_DIVERGE. */
enum fsm_code fsm_fork_apply(struct fsm_apply *a, struct fsm_cluster *cluster);
/* RING_ACT_LIFT. */
enum fsm_code fsm_fork_lift(struct fsm_apply *a, struct fsm_cluster *cluster);
/* FSM_OK, or the refusal of the plan that is to begin. */
enum fsm_code fsm_fork_check_plan(struct fsm_apply *a, const struct fsm_cluster *cluster);

/* True while an agent rebuilds that quarantined server, or has left it with a copy that was never in service. */
bool fsm_has_unused_copy(const struct fsm_server *server);

#endif
