/* Connects by names that are remembered. A name server that does not answer must not cost a master its lease,
 * or its virtual IP. */
#ifndef REGENT_AGENT_LOOKUP_H
#define REGENT_AGENT_LOOKUP_H

#include "agent/line.h"

/* As line_dial(). A look-up takes at most the patience of the line, and is rare for a name that is known. */
int lookup_dial(struct line *line, struct tls *tls, const char *address, enum frame_protocol protocol,
                struct err *e) MUST_CHECK;

#endif
