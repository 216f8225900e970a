/* Connects by names that are remembered. A name server that does not answer must not cost a master its lease,
 * or its virtual IP. */
#ifndef REGENT_AGENT_LOOKUP_H
#define REGENT_AGENT_LOOKUP_H

#include "agent/line.h"

/* Looks the name up again, and waits up to 30 s for the answer. */
void lookup_refresh(const char *address);
/* As line_dial(). It waits for a look-up at most the patience of the line, and rarely for a name that is known. */
int lookup_dial(struct line *line, struct tls *tls, const char *address, enum frame_protocol protocol,
                struct err *e) MUST_CHECK;

#endif
