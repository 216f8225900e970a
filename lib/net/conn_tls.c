/* TLS of a connection, over memory BIOs: OpenSSL never sees the socket.
 *
 * Happy path: received bytes go into one ('in'), from which the handshake and then SSL_read() take them; the output of
 * OpenSSL is in the other after each step and is written at once. Failure modes: a refused certificate or a broken
 * record ends the connection, after an alert for the other side; a close-notify ends it as an end of the stream does.
 * While the owner has paused, at most one read lies in 'in'.
 *
 * An accepted handshake begins when the first record is whole, so that slow bytes and silence cost nothing, and when
 * its address may have one (lib/net/conn_pace.h). Data that is no TLS goes to OpenSSL at once, which refuses it without
 * any cryptography. */
#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>

#include "lib/net/conn_private.h"
#include "lib/thread_buffer.h"

enum { RECORD_SIZE_MAX = CONN_PIECE_SIZE + 1024 };

static SSL *make_ssl(const struct conn *conn)
{
    if (conn->net->is_public) return tls_public_accept_new(conn->net->public_tls);
    return conn->accepted ? tls_accept_new(conn->net->tls) : tls_connect_new(conn->net->tls, conn->protocol);
}

int conn_tls_begin(struct conn *conn)
{
    SSL *ssl = make_ssl(conn);
    if (!tls_use_memory(ssl)) {
        SSL_free(ssl);
        return -ENOMEM;
    }
    conn->ssl = ssl;
    return 0;
}

void conn_tls_free(struct conn *conn)
{
    SSL_free(conn->ssl);
    conn->ssl = NULL;
}

/* Writes the output of OpenSSL. */
static int flush(struct conn *conn)
{
    static thread_local uint8_t *own;
    uint8_t *record = thread_buffer(&own, RECORD_SIZE_MAX);
    BIO *out = SSL_get_wbio(conn->ssl);
    int n, rc = 0;
    while (rc == 0 && !conn->closing && (n = BIO_read(out, record, RECORD_SIZE_MAX)) > 0)
        rc = conn_raw_write(conn, record, (size_t)n);
    return rc;
}

/* Sends the last message, if the kernel takes it at once; the result does not matter. */
static void send_last(struct conn *conn)
{
    uint8_t record[256];
    int n = conn_queued(conn) > 0 ? 0 : BIO_read(SSL_get_wbio(conn->ssl), record, sizeof record);
    if (n <= 0) return;
    uv_buf_t buf = uv_buf_init((char *)record, (unsigned)n);
    (void)uv_try_write(conn->stream, &buf, 1);
}

static void fail(struct conn *conn)
{
    struct err e = {0};
    if (conn->net->is_public) tls_public_why(conn->ssl, &e);
    else (void)tls_why(conn->ssl, &e);
    send_last(conn); /* The alert. */
    conn_fail(conn, CONN_REFUSED_TLS, e.text);
}

static void shake_hands(struct conn *conn)
{
    struct err e = {0};
    ERR_clear_error();
    int rc = SSL_do_handshake(conn->ssl);
    int code = rc == 1 ? 0 : SSL_get_error(conn->ssl, rc);
    if (rc != 1 && code != SSL_ERROR_WANT_READ) {
        fail(conn);
        return;
    }
    if (flush(conn) != 0 || rc != 1) return;
    if (conn->net->is_public) {
        conn_become_ready(conn);
        return;
    }
    enum frame_protocol agreed;
    if (tls_peer(conn->ssl, &conn->identity, &agreed, &e) != 0) {
        conn_fail(conn, CONN_REFUSED_TLS, e.text);
        return;
    }
    /* The handshake went by the files in force when it began, and conn_net_check() leaves it out until it is ready. */
    if (tls_check_again(conn->net->tls, &conn->identity, &e) != 0) {
        conn_fail(conn, CONN_REFUSED_TLS, e.text);
        return;
    }
    if (!conn->accepted && agreed != conn->protocol) {
        conn_fail(conn, CONN_REFUSED_TLS, "it agreed on another protocol than was asked for");
        return;
    }
    conn->protocol = agreed;
    conn_become_ready(conn);
}

/* One record at most. False when there is nothing more for now. */
static bool read_some(struct conn *conn)
{
    static thread_local uint8_t *own;
    uint8_t *plain = thread_buffer(&own, CONN_PIECE_SIZE);
    ERR_clear_error();
    int n = SSL_read(conn->ssl, plain, CONN_PIECE_SIZE);
    if (n > 0) {
        MUST(conn->hooks.bytes != NULL);
        conn->hooks.bytes(conn->hooks.arg, conn, plain, (size_t)n);
        return true;
    }
    int code = SSL_get_error(conn->ssl, n);
    if (code == SSL_ERROR_ZERO_RETURN) conn_close(conn, "the other side closed the connection");
    else if (code != SSL_ERROR_WANT_READ) fail(conn);
    return false;
}

void conn_tls_run(struct conn *conn)
{
    if (conn->state == CONN_GREETING) shake_hands(conn);
    while (conn->state == CONN_READY && !conn->closing && !conn->paused)
        if (!read_some(conn)) break;
    if (!conn->closing) (void)flush(conn); /* Automatic answers of TLS to the other side. */
}

/* --- admission ---------------------------------------------------------------------------------------------------- */

enum { HANDSHAKE_RECORD = 22, RECORD_HEADER_SIZE = 5 };

enum hello { HELLO_PART, HELLO_WHOLE, HELLO_NONE };

/* The content of 'in': the first record of a handshake, or no TLS at all. */
static enum hello look_at_hello(struct conn *conn)
{
    char *bytes = NULL;
    long n = BIO_get_mem_data(SSL_get_rbio(conn->ssl), &bytes);
    const uint8_t *b = (const uint8_t *)bytes;
    if (n < 1) return HELLO_PART;
    if (b[0] != HANDSHAKE_RECORD) return HELLO_NONE;
    if (n < RECORD_HEADER_SIZE) return HELLO_PART;
    long length = (long)b[3] << 8 | b[4];
    if (length > SSL3_RT_MAX_ENCRYPTED_LENGTH) return HELLO_NONE;
    return n >= RECORD_HEADER_SIZE + length ? HELLO_WHOLE : HELLO_PART;
}

/* Ends a connection whose other side gave up while this process was stalled, or in the queue. Its handshake could only
 * fail, and the debt for that would make the next try wait too long again. */
static bool drop_if_abandoned(struct conn *conn)
{
    struct pollfd peer = {.events = POLLRDHUP};
    if (uv_fileno((uv_handle_t *)conn->stream, &peer.fd) != 0 || poll(&peer, 1, 0) != 1) return false;
    conn_fail(conn, CONN_REFUSED_END, "the other side closed the connection before its handshake began");
    return true;
}

static void on_turn(uv_timer_t *timer)
{
    struct conn *conn = timer->data;
    if (conn->closing || drop_if_abandoned(conn)) return;
    conn->admitted = true;
    conn_tls_run(conn);
    if (!conn->closing && !conn->paused) conn_start_reading(conn);
}

/* True when the handshake may continue now. Else it continues in on_turn(), or is refused. */
static bool admit(struct conn *conn)
{
    enum hello hello = look_at_hello(conn);
    if (hello != HELLO_WHOLE) return hello == HELLO_NONE; /* That costs nothing. */
    if (drop_if_abandoned(conn)) return false;
    uv_update_time(conn->net->loop);
    int wait_ms = conn_pace_take(&conn->net->pace, &conn->from, uv_now(conn->net->loop));
    if (wait_ms < 0) {
        conn_fail(conn, CONN_REFUSED_PACE, "too many connections from its address were refused lately: try again in "
                                           "some seconds");
        return false;
    }
    conn->admitted = wait_ms == 0;
    if (conn->admitted) return true;
    (void)uv_read_stop(conn->stream);
    MUST(uv_timer_start(&conn->kick, on_turn, (uint64_t)wait_ms, 0) == 0);
    return false;
}

void conn_tls_input(struct conn *conn, const uint8_t *data, size_t size)
{
    if (BIO_write(SSL_get_rbio(conn->ssl), data, (int)size) != (int)size) {
        conn_close(conn, "out of memory");
        return;
    }
    if (!conn->accepted || conn->admitted || admit(conn)) conn_tls_run(conn);
}

bool conn_tls_has_more(const struct conn *conn)
{
    return BIO_ctrl_pending(SSL_get_rbio(conn->ssl)) > 0 || SSL_pending(conn->ssl) > 0;
}

int conn_tls_write(struct conn *conn, const void *data, size_t size)
{
    ERR_clear_error();
    if (SSL_write(conn->ssl, data, (int)size) == (int)size) return flush(conn);
    fail(conn);
    return -EPIPE;
}

void conn_tls_bye(struct conn *conn)
{
    if (conn->state != CONN_READY || conn_queued(conn) > 0) return;
    ERR_clear_error();
    (void)SSL_shutdown(conn->ssl);
    ERR_clear_error();
    send_last(conn);
}
