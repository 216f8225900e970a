/* The limits of the server that are lifted while mariadb-upgrade runs. Blocking, except for lifted_is_noted().
 *
 * The job may be killed meanwhile, so their values are first noted in STATE_DIR/lifted. */
#ifndef REGENT_AGENT_LIFTED_H
#define REGENT_AGENT_LIFTED_H

#include "agent/site.h"

/* Notes the values, then lifts them. Call lifted_end() also after a failure. */
int lifted_begin(const struct site *site, struct err *e) MUST_CHECK;
/* Sets the noted values, if there are any. After a failure the note stays. */
int lifted_end(const struct site *site, struct err *e) MUST_CHECK;
bool lifted_is_noted(const struct site *site);

#endif
