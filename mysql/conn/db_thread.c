/* A thread's part of a connection: connects when there is no session, and runs one job; or closes the session.
 *
 * Happy path: the thread connects, publishes a duplicate of the socket, runs the job, and leaves the reply in it.
 * Failure modes:
 * - The job was abandoned (deadline, db_drop) while it ran: the loop has shut the socket down, and the run returns with
 *   an error.
 * - The job was abandoned while the thread connected: a session that is established late is kept, set up and left idle.
 *   Otherwise a server whose connects take longer than the deadline would stay unreachable for ever.
 * - The session is lost: it is closed at once, and the next job connects again. */
#include "mysql/conn/db_impl.h"

#include <fcntl.h>
#include <sys/socket.h>

#include "lib/base/text.h"

/* Without a duplicate the loop could neither watch the session nor end it. */
static bool publish(struct db_conn *conn, struct db_result *result)
{
    int fd = fcntl(db_session_fd(&conn->session), F_DUPFD_CLOEXEC, 0);
    if (fd < 0) {
        db_note_no_files(result);
        return false;
    }
    uv_mutex_lock(&conn->mutex);
    conn->fd = fd;
    if (conn->must_drop) (void)shutdown(fd, SHUT_RDWR); /* The loop has dropped the connection meanwhile. */
    uv_mutex_unlock(&conn->mutex);
    return true;
}

/* Runs the endpoint's session settings. They are part of the connect: when they fail there is no session. */
static bool set_up(struct db_conn *conn, struct db_session *session, struct db_reply *reply)
{
    if (conn->endpoint.init_sql == NULL) return true;
    struct db_reply *init = db_reply_new();
    db_session_run(session, conn->endpoint.init_sql, init);
    bool is_ok = init->result.status == DB_OK;
    if (!is_ok) {
        reply->result.status = init->result.status;
        reply->result.code = init->result.code;
        TEXT_FORMAT(reply->result.error, "session settings: %s", init->result.error);
    }
    db_reply_free(init);
    return is_ok;
}

static bool is_abandoned(struct db_conn *conn)
{
    uv_mutex_lock(&conn->mutex);
    bool yes = conn->running->abandoned;
    uv_mutex_unlock(&conn->mutex);
    return yes;
}

void db_thread_work(void *arg)
{
    struct db_conn *conn = arg;
    struct db_session *session = &conn->session;
    if (conn->running == NULL) {
        db_session_close(session);
        return;
    }
    struct db_reply *reply = conn->running->reply;
    bool is_up = session->mysql != NULL || (db_session_connect(session, conn, &reply->result) &&
                                            publish(conn, &reply->result) && set_up(conn, session, reply));
    if (!is_up) {
        reply->result.session_lost = true;
    } else if (!is_abandoned(conn)) {
        reply->result.connected = session->fresh;
        session->fresh = false;
        db_session_run(session, db_job_text(conn->running), reply);
    }
    if (reply->result.session_lost) db_session_close(session);
}
