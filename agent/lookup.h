/* Connects by names that are remembered. A name server that does not answer must not cost a master its lease,
 * or its virtual IP. */
#ifndef REGENT_AGENT_LOOKUP_H
#define REGENT_AGENT_LOOKUP_H

#include "agent/line.h"
#include "config/agent.h"

/* Begins to look up all managers, so that the next one is known when the name server is lost. Once in a process. */
void lookup_managers(const struct agent_config *config);
/* Looks the name up again, and waits for the answer: up to 30 s, but only briefly if an earlier one is known. */
void lookup_refresh(const char *address);
/* As line_dial(). It waits for a look-up at most the patience of the line, and rarely for a name that is known. */
int lookup_dial(struct line *line, struct tls *tls, const char *address, enum frame_protocol protocol,
                struct err *e) MUST_CHECK;

#endif
