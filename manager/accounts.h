/* Checks the accounts that only a failover needs: logs in to each server with the control and the replication account.
 * These, and more rarely the probe account and the server's own, are asked whether their passwords will last.
 *
 * Happy path: one login at a time, each account on each reachable server once in ten seconds, at once after a cluster
 * was declared or changed. A refusal is kept with the server's observation (view_observation.accounts) and shown by
 * `regent status`. Failure modes: no answer, or a leader ends the session: that says nothing about the account, and the
 * login is retried later. Each try reads the option file again, so a changed password is used. Loop thread only. */
#ifndef REGENT_MANAGER_ACCOUNTS_H
#define REGENT_MANAGER_ACCOUNTS_H

#include "manager/observe.h"

struct uv_loop_s;
struct accounts;

/* Keeps 'loop', 'ports' and 'observe'. NULL when memory is out. */
struct accounts *accounts_new(struct uv_loop_s *loop, const struct ports *ports, struct observe *observe);

/* Called once per round. */
void accounts_run(struct accounts *a);

/* Ends the running login; its handles leave the loop soon after. */
void accounts_stop(struct accounts *accounts);
void accounts_free(struct accounts *accounts);

#endif
