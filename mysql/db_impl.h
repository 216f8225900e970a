/* Private to the connections to servers: what the loop's part (db.c), the thread's part (db_thread.c) and the client
 * library's part (db_session.c, db_greeting.c) share.
 *
 * Ownership: fields under 'mutex' belong to both sides; 'loop side' fields only to the loop thread; the session and its
 * MYSQL only to the connection's thread. The loop may shutdown(2) the published fd, always with the mutex held. The
 * thread takes the fd back under the mutex before it closes it, so the loop never shuts down a reused fd number. */
#ifndef REGENT_MYSQL_DB_IMPL_H
#define REGENT_MYSQL_DB_IMPL_H

#include <uv.h>

#include "lib/arena.h"
#include "mysql/db.h"

/* A result together with the memory that its names and cells live in. */
struct db_reply {
    struct db_result result;
    struct arena arena; /* Holds what 'result' points to. */
    size_t bytes;       /* Counted against DB_BYTES_MAX. */
};

/* Never NULL. */
struct db_reply *db_reply_new(void);
/* NULL is accepted. */
void db_reply_free(struct db_reply *reply);

struct db_job {
    char *sql;
    bool abandoned; /* The request has ended: the reply is dropped. */
};

/* The client library's part: one MYSQL, used only by the thread. */
struct db_session {
    struct st_mysql *mysql; /* NULL: no session. */
    const struct db_endpoint *endpoint; /* Borrowed. */
    bool fresh;             /* No result of this session has been handed over yet. */
};

/* Connects. Returns true with a session, or false with status, code and error of 'result' set. Blocks; long, when a
 * server accepts the connection but does not greet (db_greeting.c). */
bool db_session_connect(struct db_session *session, struct db_conn *conn, struct db_result *result);
/* The session's socket; -1 without a session. */
int db_session_fd(const struct db_session *session);
/* Runs 'sql' and copies every result into 'reply', within the bounds of mysql/result.h. Blocks until the server has
 * answered or the socket was shut down. With reply->result.session_lost the caller must close the session. */
void db_session_run(struct db_session *session, const char *sql, struct db_reply *reply);
/* The same for an acknowledgement, which is not SQL (mysql/acknowledge.h). The session is lost afterwards. */
struct acknowledge;
void db_session_acknowledge(struct db_session *session, const struct acknowledge *a, struct db_reply *reply);
/* Requests the binary log from file 'log' and position 'pos' on, up to its end. */
bool db_ask_for_log(struct st_mysql *mysql, const char *log, uint32_t pos);
/* Undoes the tail of the server's binary log (mysql/undo.h). */
struct undo;
void db_session_undo(struct db_session *session, const struct undo *u, struct db_reply *reply);
/* Connects to the same server with another account. Never NULL: mysql_errno() of it says whether it succeeded. */
struct st_mysql *db_session_second(const struct db_session *session, const char *user, const char *password,
                                   unsigned timeout_s);
/* Puts the last error of 'mysql' into the result. */
void db_reply_error(struct db_result *result, struct st_mysql *mysql);
/* True when the error number is the client library's own, false when a server sent it. */
bool db_is_client_error(unsigned code);
/* Closes the session, if any. */
void db_session_close(struct db_session *session);

/* The server as a connect has seen it, before the client library. */
struct db_greeting {
    struct db_conn *conn;
    int error;        /* errno of the TCP connect; 0: it was established, or not begun. */
    bool is_accepted; /* It was established, and the server then greeted or closed it. */
    bool is_heard;    /* The server sent something: it is alive. */
    unsigned code;    /* Number of the error that it sent instead of a greeting; 0: none. */
    char text[DB_ERROR_SIZE]; /* Of that error. */
};

/* Lets this thread's waits for 'mysql' fill '*greeting', until db_greeting_end(). */
void db_greeting_begin(struct db_greeting *greeting, struct db_conn *conn, struct st_mysql *mysql);
void db_greeting_end(void);

/* The last handshake that failed although the server is alive (db_session.c). */
struct db_broken {
    bool was_lost;     /* The server cut one login off; the next was tried without a pause. */
    uint64_t pause_ms; /* 0: logins are not paced. */
    uint64_t until_ns; /* No login is tried before this. */
    unsigned code;
    char error[DB_ERROR_SIZE];
};

/* The hang-up watch of one session: the loop polls a duplicate of its fd while the session is idle. */
struct db_watch {
    uv_poll_t poll;
    struct db_conn *conn;
    int fd;          /* Duplicate; closed together with the watch. */
    uint64_t serial; /* Of the session that it watches. */
};

struct db_conn {
    struct db_endpoint endpoint; /* Read-only while the thread lives. */

    /* Thread side. */
    unsigned mute_n; /* Connects in a row that were given up because the server did not greet. */
    struct db_broken broken;

    /* Loop side. */
    uv_loop_t *loop;
    uv_async_t async;
    uv_timer_t timer; /* Deadline of the outstanding request, or 0 ms for one that is already decided. */
    unsigned hung_n;  /* Sessions given up in a row while they ran a statement. */
    uint32_t rest_ms; /* Time between the connect timeout, at which the timer fires first, and the deadline. */
    uv_thread_t thread;
    struct db_watch *watch; /* NULL: no session is known to the loop. */
    db_hangup_fn *on_hangup;
    void *on_hangup_arg;
    db_done_fn *done; /* NULL: no request is outstanding. */
    void *done_arg;
    bool is_canceled; /* The outstanding request ends with DB_CANCELED, even if a reply arrives. */
    bool is_closing;
    bool is_joined;
    unsigned handles_n; /* Handles that libuv still knows; the memory is freed at 0. */
    void (*closed)(void *arg);
    void *closed_arg;

    /* Both sides, under 'mutex'. */
    uv_mutex_t mutex;
    uv_cond_t wake;         /* Signalled when next, must_drop or must_quit was set. */
    struct db_job *next;    /* Waits for the thread. */
    struct db_job *running; /* In the thread's hands. */
    struct db_reply *reply; /* Waits for the loop. */
    int fd;                 /* Published socket of the session; -1: none, or still connecting. */
    uint64_t serial;        /* Of the session behind 'fd'; counts up. */
    bool is_mute;           /* During a connect: the server has accepted the connection, and does not greet. */
    bool must_drop;
    bool must_quit;
    bool has_exited; /* The thread is about to return: uv_thread_join() does not block. */
};

/* The thread's part; 'arg' is the struct db_conn. Returns after must_quit was set. */
void db_thread_main(void *arg);

/* Frees a job; NULL is accepted. */
void db_job_free(struct db_job *job);

/* Must be called with the mutex held. True: the session is established, unused, and not about to be ended. */
static inline bool db_is_resting(const struct db_conn *conn)
{
    return conn->fd >= 0 && conn->next == NULL && conn->running == NULL && !conn->must_drop && !conn->must_quit;
}

#endif
