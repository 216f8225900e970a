/* What the status asks about a standby site that may have left its primary's history. PURE. G5. */
#ifndef REGENT_PLAN_FORK_H
#define REGENT_PLAN_FORK_H

#include "fsm/fork.h"
#include "plan/plan.h"

/* Why all servers of the cluster need the data of the primary site; NULL: they do not. It lives as the state does. */
const char *fork_report_rebuild_cause(const struct plan_input *input);
/* A server of the primary site that may have the binary logs which the others lack, and cannot send; else NULL. */
const struct fsm_server *fork_report_unasked(const struct plan_input *input);

#endif
