/* A standby site as operators declare and see it. PURE. G1, G2.
 *
 * 'in' is that of the standby, with the view of its primary among plan_input.others. */
#ifndef REGENT_PLAN_STANDBY_H
#define REGENT_PLAN_STANDBY_H

#include "plan/plan.h"

/* True when the cluster cannot become a standby of 'primary' with that head; 't' gets why, and what to do. */
bool standby_is_unfit(const struct plan_input *in, const struct fsm_cluster *primary, uint8_t head, struct text *t);
/* True when its head has transactions that were written in this site while it was a standby. 'own' gets the position
 * of all that was ever written there. */
bool standby_was_written_to(const struct plan_input *in, char own[FSM_GTID_SIZE]);
/* True when a site that has become primary must still fetch transactions, and its source keeps refusing it. */
bool standby_is_refused(const struct plan_input *in);
/* True when no server of its primary site has answered any manager for that site's detect.timeout. */
bool standby_has_lost_primary(const struct plan_input *in);
/* MariaDB: the head's stopped link, if its relay log has to be executed before the link is changed; else NULL. */
const struct view_channel *standby_stranded_link(const struct plan_input *in);
/* The link of a former head, while its relay log may have the last copy of writes of a lost site; else NULL. The
 * same for a former master in a ring. */
const struct view_channel *standby_kept_link(const struct plan_input *in, uint8_t server);

#endif
