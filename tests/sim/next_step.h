/* Asks status what an operator is to do about a quarantined server. */
#ifndef REGENT_TESTS_SIM_NEXT_STEP_H
#define REGENT_TESTS_SIM_NEXT_STEP_H

#include "manager/ops/report.h"

/* True when status names a step, or says that Regent takes the server back by itself. */
bool next_step_is_told(const struct report_cluster *c, uint8_t server);

#endif
