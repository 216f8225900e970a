/* Sessions with database servers: fills ports.servers from the declared addresses and the managers' option files.
 *
 * Happy path: the first request of a kind opens a connection (mysql/conn/db.h) with the account of its kind; it stays
 * open.
 * Failure modes:
 * - The option file cannot be read: -ENOENT, logged; retried at the next request.
 * - The server refuses the login: the file is read again, at most every 2 s, since an operator may have changed the
 *   password.
 * - The declaration changed: all connections of the cluster are closed and opened again.
 * - Open files are short (file_budget.h): a probe gets -ENOENT. Another request gets the room of an idle session, which
 *   is closed with a 'hangup', or else -EBUSY.
 * Loop thread only. */
#ifndef REGENT_MANAGER_SESSIONS_H
#define REGENT_MANAGER_SESSIONS_H

#include "lib/base/err.h"
#include "manager/ports.h"

struct uv_loop_s;
struct sessions;

struct sessions_hooks {
    void *arg;
    const struct fsm_state *(*state)(void *arg);
    void (*hangup)(void *arg, uint8_t cluster, uint8_t server, enum port_session session);
};

/* Copies 'hooks'; keeps 'loop'. NULL when memory is out. */
struct sessions *sessions_new(struct uv_loop_s *loop, const struct sessions_hooks *hooks);

/* Keeps the sessions within their part of so many open files. Without this call there is no bound. */
void sessions_limit_files(struct sessions *sessions, unsigned files_max);

/* True when a request in that server's control session would take the room of no other session. */
bool sessions_has_room(const struct sessions *sessions, uint8_t cluster, uint8_t server);

/* As ports.servers. */
int sessions_query(struct sessions *sessions, const struct port_request *request) MUST_CHECK;
void sessions_drop(struct sessions *sessions, uint8_t cluster, uint8_t server, enum port_session session);
bool sessions_replication_account(struct sessions *sessions, uint8_t cluster, const char **user, const char **password);
const struct account *sessions_own_accounts(struct sessions *sessions, uint8_t cluster);

/* Reads the passwords again, so that no later login is refused first. No session ends. -EBUSY: call it again. */
int sessions_reload(struct sessions *sessions, uint8_t cluster, struct err *e) MUST_CHECK;

/* True when this manager can read an account from the group of this option file. Otherwise '*e' names the cause. */
bool sessions_reads_account(const char *defaults_file, const char *group, struct err *e);

/* Closes all connections: outstanding requests end with DB_CANCELED on the loop, then 'closed' runs once and the memory
 * is freed. */
void sessions_stop(struct sessions *sessions, void (*closed)(void *arg), void *arg);

#endif
