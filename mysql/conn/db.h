/* Connections to database servers: the only interface to the client library.
 *
 * Nothing outside mysql/ includes <mysql.h>. One db_conn is one session with one server for one kind of work (probe,
 * control, reign). libmariadb's non-blocking API blocks under TLS, so the library runs in threads
 * (mysql/conn/db_pool.h): for the login, and for requests that are more than SQL. The loop itself runs the others.
 * All functions below are called on the loop thread only; results come back on the loop thread.
 *
 * The happy path of a request: db_query() copies the text; a thread connects if there is no session; the text is sent
 * and all results are copied; the loop calls 'done' once. Failure modes:
 * - The deadline passes: the loop shuts the session's socket down, 'done' gets DB_TIMED_OUT at once, and the session
 *   ends. During a connect there is no socket to shut down yet: 'done' is called nevertheless, and the thread's late
 *   result is dropped. New requests wait for the thread or end with DB_TIMED_OUT at their own deadline; that may last
 *   as long as the server is frozen (db_greeting.c).
 * - Statements hang: while a statement waits for a lock or a full disk, its server does not notice that the client has
 *   disconnected, so each new session would hang there, too. After 'hung_max' hung sessions in a row no new one is
 *   made; requests end with DB_TIMED_OUT until the last one answers. That one is then used again: a server that is
 *   only overloaded would spend on logins the time that it needs to answer.
 * - The server closes an idle session: 'on_hangup' is called once, within a loop turn (the socket is watched).
 * - No thread can be started: the request ends with DB_CANCELED and an error number, since that says nothing about the
 *   server. The same when there is no file descriptor; the number is then DB_NO_FILES.
 * - db_close() is called: a running request ends with DB_CANCELED. */
#ifndef REGENT_MYSQL_CONN_DB_H
#define REGENT_MYSQL_CONN_DB_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/err.h"
#include "mysql/result.h"

struct uv_loop_s;
struct db_conn;

struct db_endpoint {
    char host[256];
    uint16_t port;           /* 0: 'host' is the path of a Unix socket. */
    char user[128];
    char password[256];      /* From a file or a my.cnf group; wiped by db_close(). */
    char tls_ca[256];        /* Non-empty: TLS with verification of the server against this CA. */
    char tls_cert[256], tls_key[256];
    bool tls_is_demanded;        /* The server has refused a login in the clear: TLS also without tls_ca. */
    bool tls_verify_host;        /* False: only the CA is checked. libmariadb 3.4 and later always checks both. */
    uint32_t connect_timeout_ms; /* Of the TCP connect. The greeting of a server that accepted it may take longer. */
    char program[64];            /* Connection attribute program_name. */
    unsigned hung_max;           /* See "Statements hang" above; 0: no limit. */
    bool is_light;               /* For probes, which are many and short: see db_session_lighten() and await_turn(). */
    const char *init_sql;        /* Static text run after each connect (session settings), or NULL. */
};

static inline bool db_asks_for_tls(const struct db_endpoint *endpoint)
{
    return endpoint->tls_ca[0] != '\0' || endpoint->tls_cert[0] != '\0';
}

/* Fills user, password and TLS of '*to' from group 'group' of the option file 'path' (keys user, password, ssl-ca,
 * ssl-cert, ssl-key, ssl-verify-server-cert). Returns 0, or -ENOENT, -EACCES, -EMFILE, -ENFILE, -EINVAL with a text
 * that names file, line and key. Never logs a secret. */
int db_endpoint_read(struct db_endpoint *to, const char *path, const char *group, struct err *e) MUST_CHECK;
/* The same for a person's own file: [client] alone if it names a user, else all groups that the programs mariadb and
 * mysql read. Those may also have that user's missing password. */
int db_endpoint_read_client(struct db_endpoint *to, const char *path, struct err *e) MUST_CHECK;
/* 1 when the password that 'path' gives the group is a line of 'file', by whatever links and includes; else 0. Errors
 * as db_endpoint_read(), but a missing group is none. */
int db_password_is_from(const char *path, const char *group, const char *file, struct err *e) MUST_CHECK;

/* Once per process, before the first db_open(). */
void db_library_init(void);
void db_library_end(void);

/* 'result' is freed when the callee returns. */
typedef void db_done_fn(void *arg, const struct db_result *result);
typedef void db_hangup_fn(void *arg);

/* Makes a connection, which connects at the first request. Copies 'endpoint'. Keeps 'loop' and 'arg'.
 * Returns NULL with errno text in 'e' when no handle can be created. */
struct db_conn *db_open(struct uv_loop_s *loop, const struct db_endpoint *endpoint, db_hangup_fn *on_hangup, void *arg,
                        struct err *e);

/* Runs 'sql' (one or several statements separated by ';'; all results are returned) with a deadline of 'deadline_ms'
 * from now, connecting first if needed. At most one request is outstanding (else -EBUSY). 'done' runs once, later. */
int db_query(struct db_conn *conn, const char *sql, uint32_t deadline_ms, db_done_fn *done, void *arg) MUST_CHECK;

/* For the next login; the session stays. False: a thread may be reading the old one, so try again later. */
bool db_set_password(struct db_conn *conn, const char *password) MUST_CHECK;

/* Drops the session, if any (the next request connects again). An outstanding request ends with DB_CANCELED. */
void db_drop(struct db_conn *conn);

/* Ends session and handles, then frees the memory and calls 'closed' (may be NULL) once on the loop. */
void db_close(struct db_conn *conn, void (*closed)(void *arg), void *arg);

#endif
