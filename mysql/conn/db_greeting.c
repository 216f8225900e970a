/* Waits for the server during a connect, and reads its first packet. In a thread of the pool; blocks.
 *
 * The client library does not report why a connect failed: a refused connect and a missing route have the same error
 * number (2002). With TLS, so has every error that the server sends before the handshake: too many connections (1040),
 * host blocked (1129), host not allowed (1130). But the library lets us wait for the socket in its place
 * (MARIADB_OPT_IO_WAIT), so this file sees the errno of the connect, and the server's first packet before the library.
 *
 * A server counts a connect that is given up before its greeting as a connection error. After max_connect_errors of
 * them in a row it blocks this host; a server that was frozen then blocks all managers at once. So a connect is given
 * up late: one connection waits for the greeting, even when the requests behind it have timed out, and it ends when the
 * server ends. The long wait also reaches a server whose name server does not answer, which takes 10 s and more for
 * each client.
 *
 * Happy path: the library's first wait is for the TCP connect; once that is established, we also wait for the greeting.
 * Failure modes: refused, no route, no answer: the errno is kept, and the library tries the next address of the host;
 * the server sends nothing: given up after patience_ms(); db_close(): given up within SLICE_MS. */
#include <errno.h>
#include <mysql.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/base/bytes.h"
#include "lib/base/text.h"
#include "lib/net/round_trip.h"
#include "mysql/conn/db_impl.h"

enum {
    SLICE_MS = 100,          /* Interval at which a wait checks whether the connection is to be closed. */
    PATIENCE_MS = 15000,     /* With a server that does not greet; doubles with each further such connect, */
    PATIENCE_MAX_MS = 60000, /* up to this. Not for ever: a connection may be lost without a sign. */
    HANDSHAKE_MS = 10000,    /* For each answer between greeting and login. */
    TURNS_N = 4,             /* TLS handshakes that run at once. Since those may hang, or be far, */
    TURN_US = 500,           /* one more begins after so long for each that runs. */
    HEADER_BYTES = 4,
    ERROR_PACKET = 0xff,
    CAPABILITIES_AT = 14, /* Behind the version: its NUL, the session's id, 8 bytes of the challenge, a filler. */
    SQLSTATE_BYTES = 6, /* "#HY000"; absent in most errors before the handshake. */
};

/* Of the connect that runs in this thread: the library passes no argument to wait_io(). */
static thread_local struct db_greeting *greeting;
static thread_local bool awaits_tls_offer; /* db_greeting_demand_tls() */

/* Publishes 'is_mute' (the server has accepted the connection and sends nothing) for the loop. Returns false when the
 * connection is to be closed. */
static bool may_wait(struct db_conn *conn, bool is_mute)
{
    uv_mutex_lock(&conn->mutex);
    conn->is_mute = is_mute;
    bool must_quit = conn->must_quit;
    uv_mutex_unlock(&conn->mutex);
    return !must_quit;
}

static void note_round_trip(struct db_conn *conn, int64_t ms)
{
    uv_mutex_lock(&conn->mutex);
    conn->trip_ms = round_trip_allowance_ms(ms);
    uv_mutex_unlock(&conn->mutex);
}

/* As poll() with one socket. */
static int wait_for(int fd, short events, int timeout_ms, bool is_mute)
{
    uint64_t end_ms = uv_hrtime() / 1000000 + (uint64_t)timeout_ms;
    struct pollfd p = {.fd = fd, .events = events};
    for (uint64_t now_ms = 0; now_ms < end_ms && may_wait(greeting->conn, is_mute); now_ms = uv_hrtime() / 1000000) {
        int n = poll(&p, 1, SLICE_MS);
        if (n > 0 || (n < 0 && errno != EINTR)) return n;
    }
    errno = ETIMEDOUT;
    return 0;
}

/* Unless it checks the host name, the library logs in unencrypted where the greeting offers no TLS, whatever its
 * options say. On a socket that is shut for writing it cannot. Returns true when that was done. */
static bool shut_without_tls(int fd)
{
    char packet[DB_ERROR_SIZE] = "";
    ssize_t n = recv(fd, packet, sizeof(packet) - 1, MSG_PEEK | MSG_DONTWAIT);
    if (n <= 0 || (unsigned char)packet[HEADER_BYTES] == ERROR_PACKET) return false; /* No login follows. */
    size_t at = HEADER_BYTES + 1 + strlen(packet + HEADER_BYTES + 1) + CAPABILITIES_AT;
    if (at + 2 <= (size_t)n && (bytes_u16((const uint8_t *)packet + at) & CLIENT_SSL) != 0) return false;
    (void)shutdown(fd, SHUT_WR);
    return true;
}

/* Peeks at the server's first packet, a greeting or an error, and leaves it for the library. */
static void read_first_packet(int fd)
{
    unsigned char packet[DB_ERROR_SIZE];
    ssize_t n = recv(fd, packet, sizeof(packet) - 1, MSG_PEEK | MSG_DONTWAIT);
    greeting->is_heard = n > 0;
    if (n < HEADER_BYTES + 3 || packet[HEADER_BYTES] != ERROR_PACKET) return;
    greeting->code = (unsigned)(packet[HEADER_BYTES + 1] | packet[HEADER_BYTES + 2] << 8);
    packet[n] = '\0';
    const char *text = (const char *)packet + HEADER_BYTES + 3;
    if (text[0] == '#' && strlen(text) >= SQLSTATE_BYTES) text += SQLSTATE_BYTES;
    (void)TEXT_COPY(greeting->text, text);
}

/* A host counts as refusing only when all its addresses refuse. */
static void note_errno(int error)
{
    if (greeting->error == 0 || greeting->error == ECONNREFUSED) greeting->error = error;
}

static int patience_ms(const struct db_conn *conn)
{
    int ms = PATIENCE_MS;
    for (unsigned i = 0; i < conn->mute_n && ms < PATIENCE_MAX_MS; i++) ms *= 2;
    return ms;
}

static struct {
    pthread_mutex_t probes, others, mutex; /* Two queues, whose holders wait for 'ended'. */
    pthread_cond_t ended;
    unsigned n;
} turns = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER,
           PTHREAD_COND_INITIALIZER, 0};

/* Hundreds of handshakes at once would leave the loop no processor, and the managers would lose their leader. The wait
 * comes after the greeting, so it delays no news of a dead server. A verb does not queue behind probes. */
static void await_turn(void)
{
    pthread_mutex_t *queue = greeting->conn->endpoint.is_light ? &turns.probes : &turns.others;
    MUST(pthread_mutex_lock(queue) == 0 && pthread_mutex_lock(&turns.mutex) == 0);
    uint64_t end_ns = uv_hrtime() + (uint64_t)turns.n * TURN_US * 1000;
    struct timespec end = {.tv_sec = (time_t)(end_ns / 1000000000), .tv_nsec = (long)(end_ns % 1000000000)};
    int rv = may_wait(greeting->conn, false) ? 0 : ECANCELED;
    while (turns.n >= TURNS_N && rv == 0)
        rv = pthread_cond_clockwait(&turns.ended, &turns.mutex, CLOCK_MONOTONIC, &end);
    turns.n++;
    greeting->has_turn = true;
    MUST(pthread_mutex_unlock(&turns.mutex) == 0 && pthread_mutex_unlock(queue) == 0);
}

static void end_turn(void)
{
    MUST(pthread_mutex_lock(&turns.mutex) == 0);
    turns.n--;
    MUST(pthread_cond_signal(&turns.ended) == 0 && pthread_mutex_unlock(&turns.mutex) == 0);
}

/* Called while the library waits for its TCP connect. Returns as poll() does. */
static int await_greeting(int fd)
{
    struct db_conn *conn = greeting->conn;
    int error = 0;
    socklen_t size = sizeof(error);
    note_round_trip(conn, -1); /* A host that does not answer gets no more time. */
    int n = wait_for(fd, POLLOUT, (int)conn->endpoint.connect_timeout_ms, false);
    if (n == 0) error = ETIMEDOUT;
    if (n < 0 || (n > 0 && getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0)) error = errno;
    if (error != 0) {
        note_errno(error);
        errno = error;
        return -1;
    }
    note_round_trip(conn, round_trip_ms(fd));
    n = wait_for(fd, POLLIN, patience_ms(conn), true);
    (void)may_wait(conn, false);
    greeting->is_accepted = n > 0;
    if (n > 0) read_first_packet(fd);
    if (n > 0 && greeting->needs_tls) greeting->lacks_tls = shut_without_tls(fd);
    if (greeting->is_heard && (greeting->needs_tls || conn->endpoint.tls_is_demanded)) await_turn();
    if (n == 0) note_errno(ETIMEDOUT);
    conn->mute_n = n == 0 ? conn->mute_n + 1 : 0;
    return n;
}

/* Waits as the library does itself, except during a connect. */
static int wait_io(my_socket fd, my_bool is_read, int timeout_ms)
{
    struct pollfd p = {.fd = fd, .events = is_read || awaits_tls_offer ? POLLIN : POLLOUT};
    int n;
    if (greeting != NULL && !greeting->is_accepted) return await_greeting(fd);
    if (greeting != NULL) return wait_for(fd, p.events, HANDSHAKE_MS, false);
    do {
        n = poll(&p, 1, timeout_ms == 0 ? -1 : timeout_ms);
    } while (n < 0 && errno == EINTR);
    if (n == 0) errno = ETIMEDOUT;
    if (n > 0 && awaits_tls_offer && (p.revents & POLLERR) == 0) { /* After an error the next address is tried. */
        awaits_tls_offer = false;
        (void)shut_without_tls(fd);
    }
    return n;
}

void db_greeting_begin(struct db_greeting *g, struct db_conn *conn, MYSQL *mysql)
{
    *g = (struct db_greeting){.conn = conn};
    greeting = g;
    MUST(mysql_optionsv(mysql, MARIADB_OPT_IO_WAIT, wait_io) == 0);
}

void db_greeting_demand_tls(MYSQL *mysql)
{
    awaits_tls_offer = true;
    MUST(mysql_optionsv(mysql, MARIADB_OPT_IO_WAIT, wait_io) == 0);
}

void db_greeting_end(void)
{
    if (greeting != NULL && greeting->has_turn) end_turn();
    awaits_tls_offer = false;
    greeting = NULL;
}
