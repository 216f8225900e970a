/* Masters that answer and commit nothing: when the verdicts "unusable" and "blocked" replace them (S6). PURE. */
#ifndef REGENT_PLAN_SICK_H
#define REGENT_PLAN_SICK_H

#include "plan/diagnose.h"

struct work;

/* True when this verdict is one of the two, and a majority of the managers has seen enough to replace the master. */
bool sick_is_due(const struct fsm_cluster *cluster, const struct view *view, enum diagnosis_row row);

/* True while commits hang on the storage of 'server', so that it must not be asked to close: read_only would wait
 * behind them, and ending a session that waits for space leaves GTIDs that no binary log has. */
bool sick_cannot_close(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);

/* Why the storage of a replica keeps it from becoming master or acker: a static text, or NULL. */
const char *sick_replica_problem(const struct work *w, uint8_t server);

/* How long a commit has to hang before an unusable master is replaced; -1: it is not. */
int64_t sick_replaced_after_ms(const struct fsm_cluster *cluster, const struct view *view);
/* Appends what Regent will do about an unusable master, and when. */
void sick_add_outlook(const struct fsm_cluster *cluster, const struct view *view, struct text *t);

/* Adds the outlook to the reason why no plan begins under one of the two verdicts. */
void sick_say_next(struct work *w);

#endif
