/* The shell of regentd: joins loop, consensus, sessions, observer, driver, executor and listeners.
 *
 * One round runs the modules in a fixed order: raft -> observe -> driver -> execute -> clients. Callbacks of libuv only
 * record and wake; a round follows in the same turn of the loop. Failure modes: an error at the start ends the process
 * with one text; so does a fatal error of the log; SIGINT and SIGTERM end it in order. */
#ifndef REGENT_MANAGER_SHELL_H
#define REGENT_MANAGER_SHELL_H

#include "config/config.h"
#include "lib/base/err.h"

/* Runs the manager of 'config' until it is stopped. Returns 0, or negative errno with the operator's text;
 * -ESHUTDOWN: this manager was removed from the group. */
int shell_run(const struct config *config, struct err *e) MUST_CHECK;

/* Initialises the empty data directory of this node for the group of 'config'. */
int shell_bootstrap(const struct config *config, struct err *e) MUST_CHECK;

/* Checks the files that the configuration names for the API and the hooks. */
int shell_check(const struct config *config, struct err *e) MUST_CHECK;

#endif
