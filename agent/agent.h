/* regent-agent: reports on its mysqld to the leader, and does the jobs that the managers have committed.
 *
 * It decides nothing itself, so it changes nothing while it reaches no leader; a step that has begun is finished. Its
 * own end leaves mysqld alone. */
#ifndef REGENT_AGENT_AGENT_H
#define REGENT_AGENT_AGENT_H

#include "config/agent.h"

/* Runs until SIGTERM or SIGINT. Returns 0, or negative errno when it cannot start. */
int agent_run(const struct agent_config *config, struct err *e) MUST_CHECK;

/* Checks certificates and server, and prints what the agent would work with. */
int agent_check(const struct agent_config *config, FILE *out, struct err *e) MUST_CHECK;

/* Shuts mysqld down if that is safe: mysqld_stop_if_closed(). Needs neither a running agent nor a manager. */
int agent_stop_replica(const struct agent_config *config, struct err *e) MUST_CHECK;

#endif
