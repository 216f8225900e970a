/* What the two plans that change the primary site have in common. PURE. G3, G4.
 *
 * Both run on the old primary, so no other plan can open it or change its epoch meanwhile. 'from' and 'to' are its
 * master, and 'site' is the new primary. The commit of step OPEN changes the primary. That step opens no server: it
 * waits for the plans of the new primary. */
#ifndef REGENT_FSM_SITE_MOVE_H
#define REGENT_FSM_SITE_MOVE_H

#include "fsm/kind.h"
#include "fsm/site.h"

/* The verdict of a site failover to a site that is primary already, and is to open without what it cannot fetch. */
#define FSM_SITE_STOPS_WAITING "site-stops-waiting"
/* The verdict of a plan CLOSE for a server that a site failover could not close. */
#define FSM_OLD_PRIMARY "old-primary"

/* 'plan' may be NULL. */
static inline bool fsm_plan_moves_site(const struct fsm_plan *plan)
{
    return plan != NULL && (plan->kind == PLAN_SITE_SWITCHOVER || plan->kind == PLAN_SITE_FAILOVER);
}

/* True when such a plan has passed its point of no return. */
bool fsm_site_has_moved(const struct fsm_plan *plan);
/* The newest such plan that runs in the set of 'cluster', or NULL. */
const struct fsm_plan *fsm_site_running_move(const struct fsm_state *state, const struct fsm_cluster *cluster);
/* The servers that may be open, or could be promoted: a site failover must fence each. */
fsm_set fsm_site_to_fence(const struct fsm_cluster *cluster);
/* FSM_OK when the cluster named 'site' may take over from 'primary'; else 'why' gets the reason. */
enum fsm_code fsm_site_check_move(const struct fsm_state *state, const struct fsm_cluster *primary, const char *site,
                                  enum fsm_plan_kind kind, struct text *why);

/* --- for the two kinds --- */

/* fsm_site_check_move() for the command that begins the plan, and for the one that enters OPEN. */
enum fsm_code fsm_site_check_begin(struct fsm_apply *a, const struct fsm_cluster *cluster);
enum fsm_code fsm_site_check_commit(const struct fsm_step_context *s);
/* Changes the primary. The target of the command is what the new one must have before it opens. */
void fsm_site_commit(const struct fsm_step_context *s);
void fsm_site_describe_aim(const struct fsm_step_context *s);

#endif
