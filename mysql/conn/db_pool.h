/* Threads for the work of connections that blocks. Each loop has one pool, as long as it has connections.
 *
 * Work never waits for other work, since that may hang on a server: when no thread is idle, one is started. So there
 * are at most as many threads as connections. Those that stay idle for some seconds end. Loop thread only. */
#ifndef REGENT_MYSQL_CONN_DB_POOL_H
#define REGENT_MYSQL_CONN_DB_POOL_H

#include "lib/base/must.h"

struct uv_loop_s;
struct db_pool;

typedef void db_pool_fn(void *arg);

/* Adds a user to the pool of the loop. Returns 0 or the error of libuv. */
int db_pool_join(struct uv_loop_s *loop, struct db_pool **pool) MUST_CHECK;
/* The user has no work outstanding. Not from inside 'after'. The last one ends the threads. */
void db_pool_leave(struct db_pool *pool);

/* Runs 'work' in a thread, and then 'after' on the loop. Returns 0, or an error when no thread can be started. */
int db_pool_run(struct db_pool *pool, db_pool_fn *work, db_pool_fn *after, void *arg) MUST_CHECK;
/* Calls 'after' for all work that has ended, without waiting for the loop to be woken. */
void db_pool_collect(struct db_pool *pool);

#endif
