/* Keeps the leader logged in at the replicas, so that a failover waits for no login.
 *
 * A server ends a control session 30 s after its last verb, and a new leader has none. With TLS the logins would take
 * as long as the rest of step `revoke`, and a third of the leader's time when many masters fail at once.
 *
 * Happy path: every 20 s one question goes to each replica, one after the other, and logs in where needed. A session
 * keeps the privileges of its login, so it is replaced when the account's grants have changed, or when a verb has
 * opened it under unknown ones. Failure mode: a server that does not answer is left to the next pass; a verb without a
 * session logs in by itself. Loop thread only. */
#ifndef REGENT_MANAGER_KEEP_ALIVE_H
#define REGENT_MANAGER_KEEP_ALIVE_H

#include "manager/execute.h"
#include "manager/observe.h"
#include "manager/sessions.h"

struct keep_alive;

/* Keeps all arguments. NULL when memory is out. */
struct keep_alive *keep_alive_new(const struct ports *ports, struct sessions *sessions, struct observe *observe,
                                  struct execute *execute);

/* Called once per round. */
void keep_alive_run(struct keep_alive *k, bool leads);

/* Only after the sessions have closed. */
void keep_alive_free(struct keep_alive *keep_alive);

#endif
