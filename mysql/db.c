/* The loop's part of a connection: requests, deadlines, the watch for a closed session, and the shutdown.
 *
 * The happy path of a request: db_query() puts a job, signals the thread, starts the timer; the thread puts the reply
 * and wakes 'async'; take_reply() calls 'done', and the idle session is watched again. Failure modes:
 * - The timer fires: the job is abandoned and the socket shut down (give_up()), 'done' gets DB_TIMED_OUT at once. The
 *   timer fires first at the connect timeout: a request whose server accepted the connection but does not greet ends
 *   then.
 * - db_drop(), db_close(): the same, but 'done' gets DB_CANCELED from the timer, which is set to 0 ms, since a callback
 *   is never made from inside a call.
 * - The watched socket becomes readable while no request is outstanding: that is not an answer, whatever the server
 *   sent. The session is dropped and 'on_hangup' called.
 * The shutdown: db_close() sets must_quit; the thread closes its session and sets has_exited; on_async() joins it
 * (which does not block any more) and closes the handles; the last close callback frees the memory. */
#include "mysql/db_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/text.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define IS_SANITIZED 1
#endif
#endif

#ifdef IS_SANITIZED
enum { STACK_BYTES = 2 << 20 }; /* Sanitizers make frames several times larger. */
#else
enum { STACK_BYTES = 256 << 10 };
#endif

static void on_closed(struct db_conn *conn)
{
    if (--conn->handles_n > 0) return;
    void (*closed)(void *arg) = conn->closed;
    void *closed_arg = conn->closed_arg;
    uv_mutex_destroy(&conn->mutex);
    uv_cond_destroy(&conn->wake);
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

/* Stops watching. The duplicate is closed at once, so that the server sees the end of a dropped session. */
static void unwatch(struct db_conn *conn)
{
    struct db_watch *watch = conn->watch;
    if (watch == NULL) return;
    conn->watch = NULL;
    uv_close((uv_handle_t *)&watch->poll, on_watch_closed);
    (void)close(watch->fd);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status; /* An error of the socket ends the session like a close by the server. */
    (void)events;
    struct db_watch *watch = poll->data;
    struct db_conn *conn = watch->conn;
    uv_mutex_lock(&conn->mutex);
    bool is_ours = db_is_resting(conn) && conn->serial == watch->serial;
    if (is_ours) {
        conn->must_drop = true;
        uv_cond_signal(&conn->wake);
    }
    uv_mutex_unlock(&conn->mutex);
    unwatch(conn);
    if (is_ours && conn->on_hangup != NULL) conn->on_hangup(conn->on_hangup_arg);
}

/* Starts to watch 'fd', a duplicate that it takes over. libuv makes the socket non-blocking, and the duplicate shares
 * that flag with the client library's socket. The flag is restored, since the library's behaviour with a non-blocking
 * socket under TLS differs by version. */
static void watch_fd(struct db_conn *conn, int fd, uint64_t serial)
{
    struct db_watch *watch = calloc(1, sizeof(*watch));
    MUST(watch != NULL);
    int flags = fcntl(fd, F_GETFL);
    if (flags < 0 || uv_poll_init(conn->loop, &watch->poll, fd) != 0) {
        (void)close(fd);
        free(watch);
        return;
    }
    (void)fcntl(fd, F_SETFL, flags);
    watch->conn = conn;
    watch->fd = fd;
    watch->serial = serial;
    watch->poll.data = watch;
    conn->watch = watch;
    conn->handles_n++;
}

/* Ends the watch of a session that has ended, and watches the current session while it is idle. */
static void refresh_watch(struct db_conn *conn)
{
    uv_mutex_lock(&conn->mutex);
    bool is_stale = conn->watch != NULL && (conn->fd < 0 || conn->serial != conn->watch->serial);
    bool must_watch = conn->done == NULL && db_is_resting(conn);
    bool is_new = must_watch && (conn->watch == NULL || is_stale);
    uint64_t serial = conn->serial;
    int fd = is_new ? fcntl(conn->fd, F_DUPFD_CLOEXEC, 0) : -1;
    uv_mutex_unlock(&conn->mutex);
    if (is_stale) unwatch(conn);
    if (fd >= 0) watch_fd(conn, fd, serial);
    if (must_watch && conn->watch != NULL) {
        MUST(uv_poll_start(&conn->watch->poll, UV_READABLE | UV_DISCONNECT, on_readable) == 0);
    }
}

/* Must be called with the mutex held. True when hung_max sessions hang, so that the end of this one is waited for. */
static bool must_wait_for_hung(struct db_conn *conn)
{
    if (conn->endpoint.hung_max == 0 || conn->running == NULL || conn->fd < 0) return false;
    if (!conn->running->abandoned) conn->hung_n++;
    return conn->hung_n >= conn->endpoint.hung_max;
}

/* Must be called with the mutex held. Abandons the outstanding job. 'must_drop': ends the session, too, also when it
 * is only now being made. 'must_end': does not wait for the session's statement. */
static void give_up(struct db_conn *conn, bool must_drop, bool must_end)
{
    db_job_free(conn->next);
    conn->next = NULL;
    db_reply_free(conn->reply); /* The loop may not have been woken for it yet. */
    conn->reply = NULL;
    if (conn->running != NULL) {
        conn->running->abandoned = true;
        if (conn->fd >= 0 && must_end) (void)shutdown(conn->fd, SHUT_RDWR);
    }
    if (must_drop || conn->fd >= 0) conn->must_drop = true;
    uv_cond_signal(&conn->wake);
}

/* Ends the outstanding request. 'done' may call db_close(), so afterwards 'conn' lives only as long as its handles. */
static void finish(struct db_conn *conn, const struct db_result *result)
{
    db_done_fn *done = conn->done;
    conn->done = NULL;
    conn->is_canceled = false;
    (void)uv_timer_stop(&conn->timer);
    done(conn->done_arg, result);
}

static void finish_canceled(struct db_conn *conn)
{
    struct db_result result = {.status = DB_CANCELED, .session_lost = true};
    (void)TEXT_COPY(result.error, "canceled");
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

/* Calls 'done' when the thread has put a reply. A canceled request does not get its reply: it was canceled before. */
static void take_reply(struct db_conn *conn)
{
    uv_mutex_lock(&conn->mutex);
    struct db_reply *reply = conn->reply;
    conn->reply = NULL;
    uv_mutex_unlock(&conn->mutex);
    if (reply != NULL) conn->hung_n = 0;
    if (reply != NULL && conn->done != NULL && !conn->is_canceled) finish(conn, &reply->result);
    db_reply_free(reply);
}

static void on_timer(uv_timer_t *timer)
{
    struct db_conn *conn = timer->data;
    if (!conn->is_canceled) take_reply(conn); /* The reply may have arrived in the same loop turn. */
    if (conn->done == NULL || uv_is_active((uv_handle_t *)timer)) return;
    if (conn->is_canceled) {
        finish_canceled(conn);
        return;
    }
    uv_mutex_lock(&conn->mutex);
    bool is_mute = conn->is_mute, is_late = is_mute || conn->rest_ms == 0;
    if (is_late) give_up(conn, false, !must_wait_for_hung(conn));
    uv_mutex_unlock(&conn->mutex);
    if (!is_late) {
        MUST(uv_timer_start(timer, on_timer, conn->rest_ms, 0) == 0);
        conn->rest_ms = 0;
        return;
    }
    finish_late(conn, is_mute);
    if (!conn->is_closing) refresh_watch(conn);
}

static void close_handles(struct db_conn *conn)
{
    conn->is_joined = true;
    MUST(uv_thread_join(&conn->thread) == 0);
    if (conn->done != NULL) finish_canceled(conn);
    unwatch(conn);
    uv_close((uv_handle_t *)&conn->async, on_handle_closed);
    uv_close((uv_handle_t *)&conn->timer, on_handle_closed);
}

static void on_async(uv_async_t *async)
{
    struct db_conn *conn = async->data;
    take_reply(conn);
    uv_mutex_lock(&conn->mutex);
    bool has_exited = conn->has_exited;
    uv_mutex_unlock(&conn->mutex);
    if (has_exited && !conn->is_joined) {
        close_handles(conn);
    } else if (!conn->is_closing) {
        refresh_watch(conn);
    }
}

struct db_conn *db_open(struct uv_loop_s *loop, const struct db_endpoint *endpoint, db_hangup_fn *on_hangup, void *arg,
                        struct err *e)
{
    struct db_conn *conn = calloc(1, sizeof(*conn));
    MUST(conn != NULL);
    conn->endpoint = *endpoint;
    conn->loop = loop;
    conn->on_hangup = on_hangup;
    conn->on_hangup_arg = arg;
    conn->fd = -1;
    conn->handles_n = 2;
    MUST(uv_mutex_init(&conn->mutex) == 0);
    MUST(uv_cond_init(&conn->wake) == 0);
    int rv = uv_async_init(loop, &conn->async, on_async);
    if (rv != 0) {
        (void)err_errno(e, rv, "handle for %s:%u", endpoint->host, endpoint->port);
        conn->handles_n = 1;
        on_closed(conn);
        return NULL;
    }
    MUST(uv_timer_init(loop, &conn->timer) == 0);
    conn->timer.data = conn;
    conn->async.data = conn;
    uv_thread_options_t options = {.flags = UV_THREAD_HAS_STACK_SIZE, .stack_size = STACK_BYTES};
    rv = uv_thread_create_ex(&conn->thread, &options, db_thread_main, conn);
    if (rv != 0) {
        (void)err_errno(e, rv, "start of a thread for %s:%u", endpoint->host, endpoint->port);
        uv_close((uv_handle_t *)&conn->async, on_handle_closed);
        uv_close((uv_handle_t *)&conn->timer, on_handle_closed);
        return NULL;
    }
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
    MUST(!conn->is_closing && done != NULL);
    if (conn->done != NULL) return -EBUSY;
    struct db_job *job = calloc(1, sizeof(*job));
    MUST(job != NULL);
    job->sql = strdup(sql);
    MUST(job->sql != NULL);
    conn->done = done;
    conn->done_arg = arg;
    if (conn->watch != NULL) (void)uv_poll_stop(&conn->watch->poll);
    uint32_t connect_ms = conn->endpoint.connect_timeout_ms;
    uint32_t first_ms = deadline_ms < connect_ms ? deadline_ms : connect_ms;
    conn->rest_ms = deadline_ms - first_ms;
    MUST(uv_timer_start(&conn->timer, on_timer, first_ms + turn_ms(conn->loop), 0) == 0);
    uv_mutex_lock(&conn->mutex);
    MUST(conn->next == NULL);
    conn->next = job;
    uv_cond_signal(&conn->wake);
    uv_mutex_unlock(&conn->mutex);
    return 0;
}

/* Cancels the outstanding request, if any; 'done' is called in the next loop turn. */
static void cancel(struct db_conn *conn)
{
    if (conn->done == NULL) return;
    conn->is_canceled = true;
    MUST(uv_timer_start(&conn->timer, on_timer, 0, 0) == 0);
}

void db_drop(struct db_conn *conn)
{
    MUST(!conn->is_closing);
    uv_mutex_lock(&conn->mutex);
    give_up(conn, true, true);
    uv_mutex_unlock(&conn->mutex);
    unwatch(conn);
    cancel(conn);
}

void db_close(struct db_conn *conn, void (*closed)(void *arg), void *arg)
{
    MUST(!conn->is_closing);
    conn->is_closing = true;
    conn->closed = closed;
    conn->closed_arg = arg;
    uv_mutex_lock(&conn->mutex);
    conn->must_quit = true;
    give_up(conn, false, true);
    uv_mutex_unlock(&conn->mutex);
    unwatch(conn);
    cancel(conn);
}
