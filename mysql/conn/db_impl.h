/* Private to the connections to servers: what the loop's part (db.c, db_exchange.c), the threads' part (db_thread.c)
 * and the client library's part (db_session.c, db_greeting.c, db_run.c) share.
 *
 * Ownership: a connection's session belongs to the loop, unless it is lent to a thread. Fields under 'mutex' belong to
 * both sides. The loop uses a duplicate of the session's socket, which only the loop closes: the client library closes
 * its own at any error, and the number may be reused at once. */
#ifndef REGENT_MYSQL_CONN_DB_IMPL_H
#define REGENT_MYSQL_CONN_DB_IMPL_H

#include <uv.h>

#include "mysql/conn/db.h"
#include "mysql/conn/db_packets.h"
#include "mysql/conn/db_pool.h"
#include "mysql/conn/db_tls.h"

enum { DB_QUERY_HEAD = DB_PACKET_HEAD + 1 }; /* With the command. */

struct db_job {
    bool abandoned;            /* The request has ended: the reply is dropped. Under the connection's mutex. */
    struct db_reply *reply;    /* NULL: it has not begun. */
    size_t size, sent;         /* Of 'records' if there are any, else of 'packet'. */
    char *records;             /* 'packet' under TLS. */
    struct db_packets packets; /* The answer, while the loop reads it. */
    char packet[];             /* DB_QUERY_HEAD bytes, the text and a NUL. */
};

/* The client library's part: one MYSQL. */
struct db_session {
    struct st_mysql *mysql; /* NULL: no session, unless 'is_direct'. */
    const struct db_endpoint *endpoint; /* Borrowed. */
    bool fresh;             /* No result of this session has been handed over yet. */
    bool is_direct;         /* The loop itself can send SQL and read the answer, */
    struct ssl_st *tls;     /* through this, if the session has TLS. */
};

/* Connects. Returns true with a session, or false with status, code and error of 'result' set. Blocks; long, when a
 * server accepts the connection but does not greet (db_greeting.c). */
bool db_session_connect(struct db_session *session, struct db_conn *conn, struct db_result *result);
/* Ends a request for lack of a file descriptor. */
void db_note_no_files(struct db_result *result);
/* The session's socket; -1 without a session. */
int db_session_fd(const struct db_session *session);
/* Runs 'sql' and copies every result into 'reply', within the bounds of mysql/result.h. Blocks until the server has
 * answered or the socket was shut down. With reply->result.session_lost the caller must close the session. */
void db_session_run(struct db_session *session, const char *sql, struct db_reply *reply);
/* The same for an acknowledgement, which is not SQL (mysql/acknowledge.h). The session is lost afterwards. */
struct acknowledge;
void db_session_acknowledge(struct db_session *session, const struct acknowledge *a, struct db_reply *reply);
/* Undoes the tail of the server's binary log (mysql/binlog/undo.h). */
struct undo;
void db_session_undo(struct db_session *session, const struct undo *u, struct db_reply *reply);
/* Connects to the same server with another account. Never NULL: mysql_errno() of it says whether it succeeded. */
struct st_mysql *db_session_second(const struct db_session *session, const char *user, const char *password,
                                   unsigned timeout_s);
/* Puts the last error of 'mysql' into the result. */
void db_reply_error(struct db_result *result, struct st_mysql *mysql);
/* False for the two requests that are more than SQL. */
bool db_is_sql(const char *request);
/* Frees the client library's part of a direct session, which lives on in the duplicate of its socket. */
void db_session_lighten(struct db_session *session);
/* Closes the session, if any. */
void db_session_close(struct db_session *session);

/* The server as a connect has seen it, before the client library. */
struct db_greeting {
    struct db_conn *conn;
    int error;        /* errno of the TCP connect; 0: it was established, or not begun. */
    bool is_accepted; /* It was established, and the server then greeted or closed it. */
    bool is_heard;    /* The server sent something: it is alive. */
    bool needs_tls;   /* Set by the caller: nothing is sent to a server that offers none. */
    bool lacks_tls;   /* That has happened. */
    bool has_turn;    /* For its handshake. */
    unsigned code;    /* Number of the error that it sent instead of a greeting; 0: none. */
    char text[DB_ERROR_SIZE]; /* Of that error. */
};

/* Lets this thread's waits for 'mysql' fill '*greeting', until db_greeting_end(). */
void db_greeting_begin(struct db_greeting *greeting, struct db_conn *conn, struct st_mysql *mysql);
/* In its place, for a connect that keeps the library's time limits: only sends nothing to a server without TLS. */
void db_greeting_demand_tls(struct st_mysql *mysql);
void db_greeting_end(void);

/* The last handshake that failed although the server is alive (db_session.c). */
struct db_broken {
    bool was_lost;     /* The server cut one login off; the next was tried without a pause. */
    uint64_t pause_ms; /* 0: logins are not paced. */
    uint64_t until_ns; /* No login is tried before this. */
    unsigned code;
    char error[DB_ERROR_SIZE];
};

/* The loop's watch of one session: for the answer, and for the end of the idle session. */
struct db_watch {
    uv_poll_t poll;
    struct db_conn *conn;
    uint32_t far_ms; /* As in db_result. */
    uint16_t own_port;
    int events; /* That it waits for; 0: it is stopped. */
};

struct db_conn {
    struct db_endpoint endpoint; /* The loop changes nothing in it. */

    /* The thread's while 'is_lent', else the loop's. */
    struct db_session session;
    struct db_job *running; /* Has begun, in a thread or on the loop. NULL while 'is_lent': the session is closed. */
    unsigned mute_n;        /* Connects in a row that were given up because the server did not greet. */
    struct db_broken broken;

    /* Loop side. */
    uv_loop_t *loop;
    struct db_pool *pool;
    bool is_lent;
    struct db_job *next; /* Waits for the end of an abandoned job, or of a session. */
    uv_timer_t timer;    /* Deadline of the outstanding request, or 0 ms for one that is already decided. */
    unsigned hung_n;     /* Sessions given up in a row while they ran a statement. */
    uint32_t rest_ms;    /* Time between the connect timeout, at which the timer fires first, and the deadline. */
    unsigned trips_n;    /* Round trips that are still to be added to the deadline, if the server is far. */
    struct db_watch *watch; /* NULL: no session is known to the loop. */
    db_hangup_fn *on_hangup;
    void *on_hangup_arg;
    db_done_fn *done; /* NULL: no request is outstanding. */
    void *done_arg;
    bool is_canceled;   /* The outstanding request ends with DB_CANCELED, */
    bool lacks_thread;  /* and this is why. */
    unsigned handles_n; /* Handles that libuv still knows; the memory is freed at 0. */
    void (*closed)(void *arg);
    void *closed_arg;

    /* Both sides. Each field has one writer at a time, which holds 'mutex' while 'is_lent'. */
    uv_mutex_t mutex;
    int fd;       /* Duplicate of the session's socket; -1: none, or still connecting. Set by the thread. */
    bool is_mute; /* During a connect: the server has accepted the connection, and does not greet. */
    uint32_t trip_ms; /* Allowance for one round trip, from the last TCP connect on (lib/net/round_trip.h). */
    bool must_drop;
    bool must_quit; /* db_close() was called. */
};

/* A thread's part; 'arg' is the struct db_conn. Runs conn->running, or closes the session when there is none. */
void db_thread_work(void *arg);

/* Copies the text. Never NULL. */
struct db_job *db_job_new(const char *request);
/* NULL is accepted. */
void db_job_free(struct db_job *job);

static inline const char *db_job_text(const struct db_job *job)
{
    return job->packet + DB_QUERY_HEAD;
}

/* A request on a direct session (db_exchange.c). None of these blocks. */
bool db_exchange_can_run(const struct db_job *job);
/* Sends as much of conn->running as the socket takes. True: there is nothing more to send. */
bool db_exchange_send(const struct db_conn *conn);
/* Reads up to 'reads_n' times what has arrived. True: its reply is complete. */
bool db_exchange_receive(const struct db_conn *conn, unsigned reads_n);
/* Tells the server that the session ends. Afterwards db_session_close() does not block. */
void db_exchange_quit(const struct db_session *session, int fd);

#endif
