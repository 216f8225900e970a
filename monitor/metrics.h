/* The metrics of a manager in the text format of Prometheus (docs/monitoring.md).
 *
 * Every manager has its own probes and counters. Verdicts need the probes of all, so only the leader has those. */
#ifndef REGENT_MONITOR_METRICS_H
#define REGENT_MONITOR_METRICS_H

#include <stdio.h>

#include "monitor/alarms.h"
#include "monitor/tally.h"

/* Writes all of them. */
void metrics_write(const struct answer_world *world, const struct tally *tally, const struct alarms *alarms, FILE *out);

#endif
