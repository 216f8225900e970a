/* The TCP ports on which a process listens, as the kernel has them: no option file can hide one. */
#ifndef REGENT_AGENT_PORTS_H
#define REGENT_AGENT_PORTS_H

#include <sys/types.h>

#include "lib/base/err.h"

/* Writes them as "3306, 33060"; 'to' stays as it is after a failure. It fails when there is none, or the process has
 * another network namespace than the agent. */
int ports_read(pid_t pid, char *to, size_t size, struct err *e) MUST_CHECK;

#endif
