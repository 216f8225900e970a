/* A standby site that gets the data of its primary, on empty hosts or in place of its own. PURE. G5, S8. */
#ifndef REGENT_FSM_SITE_COPY_H
#define REGENT_FSM_SITE_COPY_H

#include "fsm/site.h"

/* The head of a standby, also before it is enrolled. */
uint8_t fsm_site_head(const struct fsm_cluster *cluster);
/* True for a standby that is not enrolled yet, and whose head has its copy. */
bool fsm_site_is_copied(const struct fsm_cluster *cluster);
/* Why the data of the site cannot be replaced: a static text, or NULL. */
const char *fsm_site_copy_problem(const struct fsm_state *state, const struct fsm_cluster *cluster);
/* Why the copy that this job makes of another site must not be used: a static text, or NULL. */
const char *fsm_site_copy_flaw(const struct fsm_cluster *cluster, const struct fsm_job *job);
/* Before the data of its head is taken away: no server stays a member, and each needs a copy. */
void fsm_site_unenrol(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t head);

#endif
