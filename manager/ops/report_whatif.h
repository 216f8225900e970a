/* The answer of `regent whatif` for one cluster: its hosts and zones, and what the loss of each would do. */
#ifndef REGENT_MANAGER_OPS_REPORT_WHATIF_H
#define REGENT_MANAGER_OPS_REPORT_WHATIF_H

#include "manager/ops/report.h"
#include "plan/plan.h"

/* A new object. Without a view in 'input' it has no cases. 'note' is the first of its notes; NULL: none. */
json_t *report_whatif(const struct report_node *node, const struct plan_input *input, const char *note);

#endif
