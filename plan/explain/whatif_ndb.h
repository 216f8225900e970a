/* The part of plan/whatif.h for NDB, which has no master. PURE. Private to plan/. */
#ifndef REGENT_PLAN_EXPLAIN_WHATIF_NDB_H
#define REGENT_PLAN_EXPLAIN_WHATIF_NDB_H

#include "plan/whatif.h"

/* '*out' is cleared already. */
void whatif_judge_ndb(const struct plan_input *input, const struct whatif_loss *loss, struct whatif *out);

#endif
