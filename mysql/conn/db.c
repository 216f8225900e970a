/* The loop's part of a connection: requests, deadlines, the watch for a closed session, and the shutdown.
 *
 * The happy path of a request: db_query() starts the timer and the job. The loop sends SQL on a direct session itself,
 * and reads the answer when the watch wakes it. For all else it lends the session to a thread of the pool. end_job()
 * then calls 'done'. Failure modes:
 * - The timer fires: the job is abandoned and the socket shut down (give_up()), 'done' gets DB_TIMED_OUT at once. The
 *   timer fires first at the connect timeout: a request whose server accepted the connection but does not greet ends
 *   then.
 * - db_drop(), db_close(): the same, but 'done' gets DB_CANCELED from the timer, which is set to 0 ms, since a callback
 *   is never made from inside a call.
 * - The watched socket becomes readable while no job runs: that is not an answer, whatever the server sent. The session
 *   is dropped and 'on_hangup' called.
 * The shutdown: db_close() sets must_quit; when the session has ended, the timer closes the handles; the last close
 * callback frees the memory. */
#include "mysql/conn/db_impl.h"

#include <errmsg.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/net/round_trip.h"

enum {
    NO_THREAD_MS = 100, /* A request without a thread ends after this pause, since its caller may repeat it at once. */
    LAST_READS_N = 64,  /* At the deadline: more than DB_BYTES_MAX. */
    /* Greeting, login, settings, request, and two to spare: else a far server would seem silent whenever a session is
     * made, and that session would be dropped half made. */
    FRESH_TRIPS_N = 6,
};

static void on_timer(uv_timer_t *timer);
static void on_socket(uv_poll_t *poll, int status, int events);

static void on_closed(struct db_conn *conn)
{
    if (--conn->handles_n > 0) return;
    void (*closed)(void *arg) = conn->closed;
    void *closed_arg = conn->closed_arg;
    uv_mutex_destroy(&conn->mutex);
    explicit_bzero(&conn->endpoint, sizeof(conn->endpoint));
    free(conn);
    if (closed != NULL) closed(closed_arg);
}

static void on_handle_closed(uv_handle_t *handle)
{
    on_closed(handle->data);
}

static void on_watch_closed(uv_handle_t *handle)
{
    struct db_watch *watch = handle->data;
    struct db_conn *conn = watch->conn;
    free(watch);
    on_closed(conn);
}

/* --- the session --- */

static uint16_t own_port(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } own = {0};
    socklen_t size = sizeof own;
    if (getsockname(fd, &own.any, &size) != 0) return 0;
    if (own.any.sa_family == AF_INET) return ntohs(own.v4.sin_port);
    return own.any.sa_family == AF_INET6 ? ntohs(own.v6.sin6_port) : 0;
}

/* libuv makes the socket non-blocking, and the duplicate shares that flag with the client library's socket. The flag is
 * restored, since the library's behaviour with a non-blocking socket under TLS differs by version. */
static void begin_watch(struct db_conn *conn)
{
    struct db_watch *watch = calloc(1, sizeof(*watch));
    MUST(watch != NULL);
    int flags = fcntl(conn->fd, F_GETFL);
    if (flags < 0 || uv_poll_init(conn->loop, &watch->poll, conn->fd) != 0) {
        free(watch);
        return;
    }
    (void)fcntl(conn->fd, F_SETFL, flags);
    watch->conn = conn;
    watch->far_ms = round_trip_allowance_ms(round_trip_ms(conn->fd));
    watch->own_port = own_port(conn->fd);
    watch->poll.data = watch;
    conn->watch = watch;
    conn->handles_n++;
    if (conn->endpoint.is_light && conn->session.is_direct) db_session_lighten(&conn->session);
}

/* Each change costs system calls, so the watch of a direct session runs on from request to request. */
static void watch_for(struct db_conn *conn, int events)
{
    struct db_watch *watch = conn->watch;
    if (watch == NULL || watch->events == events) return;
    watch->events = events;
    MUST((events != 0 ? uv_poll_start(&watch->poll, events, on_socket) : uv_poll_stop(&watch->poll)) == 0);
}

static void on_returned(void *arg);

/* False: there is no thread. */
static bool lend(struct db_conn *conn)
{
    watch_for(conn, 0);
    conn->is_lent = db_pool_run(conn->pool, db_thread_work, on_returned, conn) == 0;
    return conn->is_lent;
}

/* Unless the session is direct, the goodbye goes through the client library, which may block. */
static void end_session(struct db_conn *conn)
{
    int fd = conn->fd;
    conn->fd = -1;
    conn->must_drop = false;
    if (conn->watch != NULL) uv_close((uv_handle_t *)&conn->watch->poll, on_watch_closed);
    conn->watch = NULL;
    if (conn->session.is_direct) {
        db_exchange_quit(&conn->session, fd);
        db_session_close(&conn->session);
    } else if (conn->session.mysql != NULL && !lend(conn)) {
        (void)shutdown(fd, SHUT_RDWR);
        db_session_close(&conn->session);
    }
    if (fd >= 0) (void)close(fd);
}

/* --- jobs --- */

static void cancel(struct db_conn *conn, uint64_t in_ms)
{
    conn->is_canceled = conn->done != NULL;
    if (conn->is_canceled) MUST(uv_timer_start(&conn->timer, on_timer, in_ms, 0) == 0);
}

static void send_job(struct db_conn *conn)
{
    watch_for(conn, db_exchange_send(conn) ? UV_READABLE : UV_READABLE | UV_WRITABLE);
}

static void begin_job(struct db_conn *conn)
{
    struct db_job *job = conn->running = conn->next;
    conn->next = NULL;
    job->reply = db_reply_new();
    if (conn->session.is_direct && conn->watch != NULL && db_exchange_can_run(job)) {
        job->reply->result.connected = conn->session.fresh;
        conn->session.fresh = false;
        send_job(conn);
        return;
    }
    if (conn->session.mysql == NULL) end_session(conn); /* The library cannot take a light session back. */
    if (lend(conn)) return;
    db_job_free(job);
    conn->running = NULL;
    conn->lacks_thread = true;
    end_session(conn);
    cancel(conn, NO_THREAD_MS);
}

/* Does the next thing, unless the session is in use. Makes no callback. */
static void advance(struct db_conn *conn)
{
    if (conn->is_lent || conn->running != NULL) return;
    if (conn->must_drop) end_session(conn);
    if (conn->is_lent) return;
    if (conn->fd >= 0 && conn->watch == NULL) begin_watch(conn);
    if (conn->must_quit) MUST(uv_timer_start(&conn->timer, on_timer, 0, 0) == 0);
    else if (conn->next != NULL) begin_job(conn);
    else watch_for(conn, UV_READABLE);
}

/* Ends the outstanding request. 'done' may call db_close(), so afterwards 'conn' lives only as long as its handles. */
static void finish(struct db_conn *conn, const struct db_result *result)
{
    db_done_fn *done = conn->done;
    conn->done = NULL;
    conn->is_canceled = conn->lacks_thread = false;
    (void)uv_timer_stop(&conn->timer);
    done(conn->done_arg, result);
}

static void finish_canceled(struct db_conn *conn)
{
    struct db_result result = {.status = DB_CANCELED, .session_lost = true};
    result.code = conn->lacks_thread ? CR_OUT_OF_MEMORY : 0;
    (void)TEXT_COPY(result.error, conn->lacks_thread ? "this process cannot start another thread" : "canceled");
    finish(conn, &result);
}

static void finish_late(struct db_conn *conn, bool is_mute)
{
    struct db_result result = {.status = DB_TIMED_OUT, .session_lost = true, .is_mute = is_mute};
    (void)TEXT_COPY(result.error, is_mute ? "connected, but the server does not greet: it hangs, or waits for its "
                                            "name server (if skip_name_resolve is off)"
                                          : "no answer within the deadline");
    finish(conn, &result);
}

/* The reply is complete. */
static void end_job(struct db_conn *conn)
{
    struct db_job *job = conn->running;
    conn->running = NULL;
    if (job->reply->result.session_lost) conn->must_drop = true;
    if (!job->abandoned) {
        conn->hung_n = 0;
        job->reply->result.far_ms = conn->watch != NULL ? conn->watch->far_ms : 0;
        job->reply->result.own_port = conn->watch != NULL ? conn->watch->own_port : 0;
        finish(conn, &job->reply->result);
    }
    db_job_free(job);
    advance(conn);
}

static void on_returned(void *arg)
{
    struct db_conn *conn = arg;
    conn->is_lent = false;
    if (conn->running != NULL) end_job(conn);
    else advance(conn);
}

static void on_socket(uv_poll_t *poll, int status, int events)
{
    struct db_watch *watch = poll->data;
    struct db_conn *conn = watch->conn;
    if (status < 0) watch->events = 0; /* libuv has stopped it. What has arrived before the error can still be read. */
    if (conn->running == NULL) {
        conn->must_drop = true;
        advance(conn);
        if (conn->on_hangup != NULL) conn->on_hangup(conn->on_hangup_arg);
        return;
    }
    if (status < 0 || (events & UV_WRITABLE) != 0) send_job(conn);
    if (db_exchange_receive(conn, 1)) end_job(conn);
}

/* --- deadlines --- */

/* Must be called with the mutex held. True when hung_max sessions hang, so that the end of this one is waited for. */
static bool must_wait_for_hung(struct db_conn *conn)
{
    if (conn->endpoint.hung_max == 0 || conn->running == NULL || conn->fd < 0) return false;
    if (!conn->running->abandoned) conn->hung_n++;
    return conn->hung_n >= conn->endpoint.hung_max;
}

/* Must be called with the mutex held, and advance() after that. Abandons the outstanding job. 'must_drop': ends the
 * session, too, also when it is only now being made. 'must_end': does not wait for the session's statement; else
 * the session is kept, and its late answer discarded. */
static void give_up(struct db_conn *conn, bool must_drop, bool must_end)
{
    db_job_free(conn->next);
    conn->next = NULL;
    if (must_drop || (conn->fd >= 0 && must_end)) conn->must_drop = true;
    if (conn->running == NULL) return;
    conn->running->abandoned = true;
    if (conn->fd < 0 || !must_end) return;
    (void)shutdown(conn->fd, SHUT_RDWR);
    if (conn->is_lent) return;
    db_job_free(conn->running);
    conn->running = NULL;
}

/* Must be called with the mutex held. True when the deadline is put off. A greeting takes only one round trip. */
static bool allow_round_trip(struct db_conn *conn)
{
    if (conn->trip_ms == 0 || conn->trips_n == 0 || (conn->is_mute && conn->trips_n < FRESH_TRIPS_N)) return false;
    conn->trips_n--;
    if (conn->rest_ms == 0) conn->rest_ms = conn->trip_ms;
    return true;
}

static void on_deadline(struct db_conn *conn)
{
    /* The answer may have arrived while the loop was busy. */
    if (conn->is_lent) db_pool_collect(conn->pool);
    else if (conn->running != NULL && db_exchange_receive(conn, LAST_READS_N)) end_job(conn);
    if (conn->done == NULL || uv_is_active((uv_handle_t *)&conn->timer)) return;
    uv_mutex_lock(&conn->mutex);
    bool is_mute = conn->is_mute, is_late = is_mute || conn->rest_ms == 0;
    if (is_late && allow_round_trip(conn)) is_late = false;
    if (is_late) give_up(conn, false, !must_wait_for_hung(conn));
    uv_mutex_unlock(&conn->mutex);
    if (!is_late) {
        MUST(uv_timer_start(&conn->timer, on_timer, conn->rest_ms, 0) == 0);
        conn->rest_ms = 0;
        return;
    }
    advance(conn);
    finish_late(conn, is_mute);
}

static void on_timer(uv_timer_t *timer)
{
    struct db_conn *conn = timer->data;
    if (conn->is_canceled) finish_canceled(conn);
    else if (conn->done != NULL) on_deadline(conn);
    if (!conn->must_quit || conn->is_lent || conn->done != NULL) return;
    uv_close((uv_handle_t *)&conn->timer, on_handle_closed);
    db_pool_leave(conn->pool);
}

/* --- calls --- */

struct db_conn *db_open(struct uv_loop_s *loop, const struct db_endpoint *endpoint, db_hangup_fn *on_hangup, void *arg,
                        struct err *e)
{
    struct db_pool *pool;
    int rv = db_pool_join(loop, &pool);
    if (rv != 0) {
        (void)err_errno(e, rv, "handle for %s:%u", endpoint->host, endpoint->port);
        return NULL;
    }
    struct db_conn *conn = calloc(1, sizeof(*conn));
    MUST(conn != NULL);
    conn->endpoint = *endpoint;
    conn->loop = loop;
    conn->pool = pool;
    conn->on_hangup = on_hangup;
    conn->on_hangup_arg = arg;
    conn->fd = -1;
    conn->handles_n = 1;
    MUST(uv_mutex_init(&conn->mutex) == 0 && uv_timer_init(loop, &conn->timer) == 0);
    conn->timer.data = conn;
    return conn;
}

/* Time since the start of the loop turn: libuv counts timers from there, so it is added to them. */
static uint64_t turn_ms(const uv_loop_t *loop)
{
    uint64_t now_ms = uv_hrtime() / 1000000;
    uint64_t turn_start_ms = uv_now(loop);
    return now_ms > turn_start_ms ? now_ms - turn_start_ms : 0;
}

int db_query(struct db_conn *conn, const char *sql, uint32_t deadline_ms, db_done_fn *done, void *arg)
{
    MUST(!conn->must_quit && done != NULL);
    if (conn->done != NULL) return -EBUSY;
    conn->done = done;
    conn->done_arg = arg;
    uint32_t connect_ms = conn->endpoint.connect_timeout_ms;
    uint32_t first_ms = deadline_ms < connect_ms ? deadline_ms : connect_ms;
    conn->rest_ms = deadline_ms - first_ms;
    conn->trips_n = conn->watch == NULL ? FRESH_TRIPS_N : 1;
    MUST(uv_timer_start(&conn->timer, on_timer, first_ms + turn_ms(conn->loop), 0) == 0);
    MUST(conn->next == NULL);
    conn->next = db_job_new(sql);
    advance(conn);
    return 0;
}

bool db_set_password(struct db_conn *conn, const char *password)
{
    if (text_equal(conn->endpoint.password, password)) return true;
    return !conn->is_lent && TEXT_COPY(conn->endpoint.password, password);
}

static void drop(struct db_conn *conn, bool must_quit)
{
    MUST(!conn->must_quit);
    uv_mutex_lock(&conn->mutex);
    conn->must_quit = must_quit;
    give_up(conn, true, true);
    uv_mutex_unlock(&conn->mutex);
    cancel(conn, 0);
    advance(conn);
}

void db_drop(struct db_conn *conn)
{
    drop(conn, false);
}

void db_close(struct db_conn *conn, void (*closed)(void *arg), void *arg)
{
    conn->closed = closed;
    conn->closed_arg = arg;
    drop(conn, true);
}
