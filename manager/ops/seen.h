/* What this manager makes of one cluster now: the input of reports, alarms and metrics. */
#ifndef REGENT_MANAGER_OPS_SEEN_H
#define REGENT_MANAGER_OPS_SEEN_H

#include "manager/ops/answer.h"
#include "plan/foresee.h"
#include "plan/watch.h"

/* The report points into the rest, so the struct is not moved. */
struct seen {
    struct report_cluster report;
    struct diagnosis diagnosis;
    struct foresight foresight;
    struct watch_outlook outlook;
    struct plan_input input;
};

/* Fills '*out', which is valid until the next round. report.view stays NULL while the cluster is not observed. */
void seen_fill(const struct answer_world *world, const struct fsm_cluster *cluster, struct seen *out);

#endif
