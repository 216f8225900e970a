/* The reign of a model whose servers are filled in. PURE. Private to plan/. */
#ifndef REGENT_PLAN_EXPLAIN_WHATIF_MODEL_H
#define REGENT_PLAN_EXPLAIN_WHATIF_MODEL_H

#include "plan/whatif.h"

/* Gives it a reign of its master with these ackers, the semi-sync settings for that, and the declared lease. */
void whatif_model_set_reign(struct whatif_model *m, fsm_set ackers);
/* The ackers and the backup with which the plans ATTACH would end. The model has a reign. */
fsm_set whatif_model_choose_ackers(struct whatif_model *m, uint8_t *backup);

#endif
