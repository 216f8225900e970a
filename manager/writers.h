/* The leader's watch for clients that write despite read_only (mysql/writers.h), in short sessions of the control
 * account. Loop thread only.
 *
 * Happy path: a MariaDB master is asked for its privileged accounts every ten seconds, and is watched before a
 * switchover. Any other server is watched while it gets transactions of its own. The results are in view.writers.
 * Failure modes: a verb ends the session, as it does all of that account: the watch begins again. The server does not
 * answer: that is logged, and is the result of a watch before a switchover. */
#ifndef REGENT_MANAGER_WRITERS_H
#define REGENT_MANAGER_WRITERS_H

#include "manager/observe.h"

struct uv_loop_s;
struct writers;

/* Keeps 'loop', 'ports' and 'observe'. NULL when memory is out. */
struct writers *writers_new(struct uv_loop_s *loop, const struct ports *ports, struct observe *observe);
/* Called once per round. */
void writers_run(struct writers *writers);

/* False while the master of 'cluster' is being watched: ask again. Else view.writers.watch has the result.
 * 'may_repeat': the same request may come again, as it does while a hook runs. */
bool writers_await(struct writers *writers, uint8_t cluster, bool may_repeat);

/* Ends the sessions; their handles leave the loop soon after. */
void writers_stop(struct writers *writers);
void writers_free(struct writers *writers);

#endif
