/* The metrics of a manager in the text format of Prometheus; metric_table.h lists them. */
#ifndef REGENT_MANAGER_ALARMS_METRICS_H
#define REGENT_MANAGER_ALARMS_METRICS_H

#include <stdio.h>

#include "manager/alarms/alarms.h"
#include "manager/alarms/tally.h"

/* Writes all of them. */
void metrics_write(const struct answer_world *world, const struct tally *tally, const struct alarms *alarms, FILE *out);

#endif
