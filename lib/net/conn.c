/* Connections: life, reading, writing, deadlines. See conn.h.
 *
 * Happy path: conn_greet() starts to read; the preamble or the TLS handshake makes it ready; each read goes to the
 * owner's 'bytes', through TLS or not. Writes go to the kernel at once when nothing is queued; only bytes that it does
 * not take are copied. Failure modes: all go through conn_close(), which closes the handles; when the last one is
 * closed, 'closed' runs and the memory is freed. So no callback of libuv finds freed memory, and 'closed' never runs
 * inside a call of the owner. */
#include "lib/net/conn.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/net/address.h"
#include "lib/net/conn_private.h"
#include "lib/net/round_trip.h"
#include "lib/thread_buffer.h"

enum {
    KEEPALIVE_S = 1, /* Silence before the first probe, then between probes; given up after the second. */
    KEEPALIVE_PROBES = 2,
    USER_TIMEOUT_MS = 2000,         /* Between managers: so that a healed network is used at once. */
    CLIENT_USER_TIMEOUT_MS = 30000, /* An operator may pause a client that follows events. */
    DEADLINE_ROUND_TRIPS = 4,       /* Between regions: a question and its answer, and one loss. */
    USER_TIMEOUT_ROUND_TRIPS = 8,   /* There TCP must be able to send a packet again as often as within a site. */
};

struct queued {
    uv_write_t request; /* First: it is freed as such. */
    uint8_t data[];
};

/* libuv fills this buffer and passes it on at once, so one buffer serves all connections of a thread. */
static thread_local uint8_t *read_buffer;

/* --- life --------------------------------------------------------------------------------------------------------- */

void conn_net_init(struct conn_net *net, struct uv_loop_s *loop, struct tls *tls)
{
    *net = (struct conn_net){.loop = loop, .tls = tls};
}

static void on_discarded(uv_handle_t *handle)
{
    free(handle);
}

void conn_discard(struct uv_stream_s *stream)
{
    uv_close((uv_handle_t *)stream, on_discarded);
}

/* A handle of 'conn' has closed. */
static void conn_unref(struct conn *conn)
{
    MUST(conn->handles_n > 0);
    if (--conn->handles_n != 0) return;
    *conn->link = conn->next;
    if (conn->next != NULL) conn->next->link = conn->link;
    conn->hooks.closed(conn->hooks.arg, conn, conn->why);
    conn_tls_free(conn);
    free(conn);
}

static void on_timer_closed(uv_handle_t *handle)
{
    conn_unref(handle->data);
}

static void on_stream_closed(uv_handle_t *handle)
{
    struct conn *conn = handle->data;
    free(handle);
    conn_unref(conn);
}

void conn_close(struct conn *conn, const char *why)
{
    if (conn->closing) return;
    conn->closing = true;
    (void)TEXT_COPY(conn->why, why);
    if (conn->dial != NULL) conn_dial_stop(conn);
    if (conn->stream != NULL) {
        if (conn->ssl != NULL) conn_tls_bye(conn);
        uv_close((uv_handle_t *)conn->stream, on_stream_closed);
    }
    uv_close((uv_handle_t *)&conn->deadline, on_timer_closed);
    uv_close((uv_handle_t *)&conn->kick, on_timer_closed);
}

void conn_fail(struct conn *conn, enum conn_refusal kind, const char *why)
{
    if (conn->closing) return;
    /* Proxies check a port by connecting to it, and browsers connect in advance. */
    bool is_usual = conn->net->is_public && !conn->admitted && kind != CONN_REFUSED_TLS;
    if (conn->accepted && !conn->settled && !is_usual) conn_note_refused(conn, kind, why);
    conn_close(conn, why);
}

void conn_finish(struct conn *conn, const char *why)
{
    if (conn->closing) return;
    conn->finishing = true;
    (void)TEXT_COPY(conn->why, why);
    if (conn->stream == NULL || conn_queued(conn) == 0) conn_close(conn, why);
}

static void on_deadline(uv_timer_t *timer)
{
    struct conn *conn = timer->data;
    if (conn->settled) {
        if (conn->deadline_kind != CONN_NOT_REFUSED) conn_note_refused(conn, conn->deadline_kind, conn->deadline_why);
        conn_close(conn, conn->deadline_why);
        return;
    }
    conn_fail(conn, CONN_REFUSED_DEADLINE,
              conn->accepted ? "its handshake was not complete within 3 s" : "no connection within 3 s");
}

static void start_deadline(struct conn *conn, uint64_t ms)
{
    uv_update_time(conn->net->loop);
    conn->idle_since_ms = uv_now(conn->net->loop);
    MUST(uv_timer_start(&conn->deadline, on_deadline, ms + conn->far_ms, 0) == 0);
}

void conn_set_deadline(struct conn *conn, uint64_t ms, enum conn_refusal kind, const char *why)
{
    if (conn->closing) return;
    if (!conn->settled && conn->accepted) conn_note_welcome(conn);
    conn->settled = true;
    conn->deadline_kind = kind;
    conn->deadline_why = why;
    if (ms == 0) (void)uv_timer_stop(&conn->deadline);
    else start_deadline(conn, ms);
}

struct conn *conn_new(struct conn_net *net, const struct conn_hooks *hooks)
{
    struct conn *conn = calloc(1, sizeof *conn);
    if (conn == NULL) return NULL;
    conn->net = net;
    conn->begun = clock_mono();
    conn_set_hooks(conn, hooks);
    conn->next = net->list;
    conn->link = &net->list;
    if (conn->next != NULL) conn->next->link = &conn->next;
    net->list = conn;
    MUST(uv_timer_init(net->loop, &conn->deadline) == 0 && uv_timer_init(net->loop, &conn->kick) == 0);
    conn->deadline.data = conn->kick.data = conn;
    conn->handles_n = 2;
    start_deadline(conn, CONN_HANDSHAKE_MS);
    return conn;
}

void conn_set_hooks(struct conn *conn, const struct conn_hooks *hooks)
{
    MUST(hooks->closed != NULL);
    conn->hooks = *hooks;
}

void conn_net_check(struct conn_net *net)
{
    uint64_t now_ms = uv_now(net->loop);
    for (struct conn *c = net->list, *next; c != NULL; c = next) {
        struct err e = {0};
        next = c->next; /* Nothing is freed here: 'closed' comes later. */
        if (c->closing || c->state != CONN_READY) continue;
        if (c->ssl != NULL && net->tls != NULL && tls_check_again(net->tls, &c->identity, &e) != 0) {
            conn_refuse(c, CONN_REFUSED_LATER, "%s", e.text);
            continue;
        }
        /* Each connection up to an eighth earlier, at random, so that not all are renewed at once. */
        uint64_t age_max_ms = CONN_AGE_MAX_S * 1000ULL - ((uintptr_t)c / 64 * 7919) % (CONN_AGE_MAX_S * 125ULL);
        if (!c->accepted && c->hooks.old != NULL && now_ms - c->born_ms > age_max_ms) c->hooks.old(c->hooks.arg, c);
    }
}

void conn_net_close(struct conn_net *net, const char *why)
{
    for (struct conn *c = net->list; c != NULL; c = c->next) conn_close(c, why);
}

static bool is_idle(const struct conn *c, enum conn_idle kind)
{
    if (!c->accepted || c->closing) return false;
    /* A handshake that has begun stays: a crowd of good peers would else end each other's. */
    if (kind == CONN_IDLE_NEW) return c->state == CONN_GREETING && !c->admitted;
    return c->settled && uv_is_active((const uv_handle_t *)&c->deadline);
}

bool conn_net_make_room(struct conn_net *net, enum conn_idle kind)
{
    struct conn *oldest = NULL;
    for (struct conn *c = net->list; c != NULL; c = c->next) {
        if (is_idle(c, kind) && (oldest == NULL || c->idle_since_ms <= oldest->idle_since_ms)) oldest = c;
    }
    if (oldest != NULL) conn_refuse(oldest, CONN_REFUSED_LIMIT, "its port is full, and it was idle for longest");
    return oldest != NULL;
}

void conn_net_renew(struct conn_net *net)
{
    for (struct conn *c = net->list, *next; c != NULL; c = next) {
        next = c->next;
        bool is_ours = !c->closing && c->state == CONN_READY && !c->accepted;
        if (is_ours && c->hooks.old != NULL) c->hooks.old(c->hooks.arg, c);
    }
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static bool is_plain_greeting(const struct conn *conn)
{
    return conn->state == CONN_GREETING && conn->ssl == NULL && !conn->net->is_public;
}

/* Without TLS only the preamble is read first: the bytes after it belong to the next owner. */
static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct conn *conn = handle->data;
    (void)suggested;
    if (is_plain_greeting(conn)) *buf = uv_buf_init((char *)conn->preamble + conn->have,
                                                    (unsigned)(sizeof conn->preamble - conn->have));
    else *buf = uv_buf_init((char *)thread_buffer(&read_buffer, CONN_READ_SIZE), CONN_READ_SIZE);
}

static void on_preamble(struct conn *conn, size_t n)
{
    conn->have += n;
    if (conn->have < sizeof conn->preamble) return;
    int protocol = frame_preamble_read(conn->preamble);
    if (protocol < 0 || (conn->local && protocol != FRAME_CLIENT)) {
        conn_fail(conn, CONN_REFUSED_BYTES, "it does not speak a protocol of Regent");
        return;
    }
    conn->protocol = (enum frame_protocol)protocol;
    conn_become_ready(conn);
}

static void on_read_end(struct conn *conn, ssize_t n)
{
    char why[CONN_TEXT_SIZE];
    struct text text = TEXT_ON(why);
    if (n == UV_EOF) text_add(&text, "the other side closed the connection");
    else text_addf(&text, "reading failed: %s", uv_strerror((int)n));
    if (!conn->settled) text_add(&text, " within its handshake");
    conn_fail(conn, CONN_REFUSED_END, why);
}

/* A public port in plaintext has no handshake: its first bytes make it ready. */
static void on_plain(struct conn *conn, size_t n)
{
    if (conn->state == CONN_GREETING) conn_become_ready(conn);
    MUST(conn->closing || conn->hooks.bytes != NULL);
    if (!conn->closing) conn->hooks.bytes(conn->hooks.arg, conn, read_buffer, n);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct conn *conn = stream->data;
    (void)buf;
    if (conn->closing || n == 0) return;
    if (n < 0) on_read_end(conn, n);
    else if (is_plain_greeting(conn)) on_preamble(conn, (size_t)n);
    else if (conn->ssl != NULL) conn_tls_input(conn, read_buffer, (size_t)n);
    else on_plain(conn, (size_t)n);
}

void conn_start_reading(struct conn *conn)
{
    int rc = uv_read_start(conn->stream, on_alloc, on_read);
    if (rc != 0 && rc != UV_EALREADY) conn_close(conn, "the stream can not be read");
}

void conn_pause(struct conn *conn)
{
    conn->paused = true;
    if (!conn->closing && conn->stream != NULL) (void)uv_read_stop(conn->stream);
}

static void on_kick(uv_timer_t *timer)
{
    struct conn *conn = timer->data;
    if (conn->closing || conn->paused) return;
    conn_tls_run(conn);
    if (!conn->closing && !conn->paused) conn_start_reading(conn);
}

void conn_resume(struct conn *conn)
{
    if (!conn->paused) return;
    conn->paused = false;
    if (conn->closing || conn->stream == NULL) return;
    if (conn->ssl != NULL && conn_tls_has_more(conn)) MUST(uv_timer_start(&conn->kick, on_kick, 0, 0) == 0);
    else conn_start_reading(conn);
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

size_t conn_queued(const struct conn *conn)
{
    return conn->stream == NULL ? 0 : uv_stream_get_write_queue_size(conn->stream);
}

bool conn_is_full(const struct conn *conn)
{
    return conn->full;
}

static int fail_writing(struct conn *conn, int status)
{
    char why[CONN_TEXT_SIZE];
    (void)snprintf(why, sizeof why, "writing failed: %s", uv_strerror(status));
    conn_fail(conn, CONN_REFUSED_END, why);
    return -EPIPE;
}

static void on_written(uv_write_t *request, int status)
{
    struct conn *conn = request->handle->data;
    free(request);
    if (conn->closing) return;
    if (status != 0) {
        (void)fail_writing(conn, status);
    } else if (conn->finishing && conn_queued(conn) == 0) {
        conn_close(conn, conn->why);
    } else if (conn->full && conn_queued(conn) <= CONN_QUEUE_LOW) {
        conn->full = false;
        if (conn->hooks.drained != NULL) conn->hooks.drained(conn->hooks.arg, conn);
    }
}

static int close_unread(struct conn *conn)
{
    conn_close(conn, "the other side does not read what it is sent");
    return -ENOBUFS;
}

int conn_write_or_queue(uv_stream_t *stream, const void *data, size_t size, uv_write_cb written)
{
    uv_buf_t buf = uv_buf_init((char *)data, (unsigned)size);
    int n = uv_try_write(stream, &buf, 1); /* UV_EAGAIN too while anything is queued. */
    if (n < 0 && n != UV_EAGAIN) return n;
    size_t done = n < 0 ? 0 : (size_t)n;
    if (done == size) return 0;
    struct queued *q = malloc(sizeof *q + size - done);
    if (q == NULL) return UV_ENOMEM;
    memcpy(q->data, buf.base + done, size - done);
    buf = uv_buf_init((char *)q->data, (unsigned)(size - done));
    int rc = uv_write(&q->request, stream, &buf, 1, written);
    if (rc != 0) free(q);
    return rc;
}

/* The limit is for the automatic answers of TLS, which the other side can request again and again: the owner's writes
 * were limited before, without the overhead of encryption. */
int conn_raw_write(struct conn *conn, const void *data, size_t size)
{
    if (conn_queued(conn) + size > CONN_QUEUE_MAX + CONN_QUEUE_HIGH) return close_unread(conn);
    int rc = conn_write_or_queue(conn->stream, data, size, on_written);
    if (rc == UV_ENOMEM) {
        conn_close(conn, "out of memory");
        return -ENOMEM;
    }
    if (rc != 0) return fail_writing(conn, rc);
    if (conn_queued(conn) > CONN_QUEUE_HIGH) conn->full = true;
    return 0;
}

/* Up to 'size' bytes of the parts from *offset on, in one piece: small parts leave in one packet or record. */
static size_t gather(const struct iovec *parts, unsigned parts_n, size_t offset, uint8_t *to, size_t size)
{
    size_t n = 0;
    for (unsigned i = 0; i < parts_n && n < size; i++) {
        size_t len = parts[i].iov_len;
        if (offset >= len) {
            offset -= len;
            continue;
        }
        size_t take = len - offset < size - n ? len - offset : size - n;
        memcpy(to + n, (const uint8_t *)parts[i].iov_base + offset, take);
        n += take;
        offset = 0;
    }
    return n;
}

int conn_writev(struct conn *conn, const struct iovec *parts, unsigned parts_n)
{
    static thread_local uint8_t *piece;
    size_t size = 0, done = 0;
    int rc = 0;
    if (conn->closing || conn->finishing || conn->state != CONN_READY) return -EPIPE;
    for (unsigned i = 0; i < parts_n; i++) size += parts[i].iov_len;
    if (conn_queued(conn) + size > CONN_QUEUE_MAX) return close_unread(conn);
    while (rc == 0 && done < size) {
        size_t n = gather(parts, parts_n, done, thread_buffer(&piece, CONN_PIECE_SIZE), CONN_PIECE_SIZE);
        rc = conn->ssl != NULL ? conn_tls_write(conn, piece, n) : conn_raw_write(conn, piece, n);
        done += n;
    }
    return rc;
}

int conn_write(struct conn *conn, const void *data, size_t size)
{
    struct iovec part = {(void *)data, size};
    return conn_writev(conn, &part, 1);
}

/* --- greeting ----------------------------------------------------------------------------------------------------- */

int64_t conn_round_trip_ms(const struct conn *conn)
{
    int fd = -1;
    if (conn->closing || conn->stream == NULL || uv_fileno((uv_handle_t *)conn->stream, &fd) != 0) return -1;
    return round_trip_ms(fd);
}

void conn_set_user_timeout(struct conn *conn, int ms)
{
    int fd = -1;
    if (conn->closing || conn->stream == NULL || conn->stream->type != UV_TCP) return;
    if (uv_fileno((uv_handle_t *)conn->stream, &fd) != 0) return;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
}

/* Sets low latency, and an end for peers that vanish. A Unix socket needs neither. */
static void tune(struct conn *conn)
{
    int fd = -1, interval_s = KEEPALIVE_S, probes = KEEPALIVE_PROBES;
    if (conn->stream->type != UV_TCP || uv_fileno((uv_handle_t *)conn->stream, &fd) != 0) return;
    (void)uv_tcp_nodelay((uv_tcp_t *)conn->stream, 1);
    (void)uv_tcp_keepalive((uv_tcp_t *)conn->stream, 1, KEEPALIVE_S);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
    uint32_t trip_ms = round_trip_allowance_ms(round_trip_ms(fd));
    conn_set_user_timeout(conn, (int)(USER_TIMEOUT_MS + USER_TIMEOUT_ROUND_TRIPS * trip_ms));
    if (conn->accepted || trip_ms == 0) return;
    conn->far_ms = DEADLINE_ROUND_TRIPS * trip_ms;
    if (uv_is_active((uv_handle_t *)&conn->deadline)) start_deadline(conn, uv_timer_get_due_in(&conn->deadline));
}

void conn_become_ready(struct conn *conn)
{
    conn->state = CONN_READY;
    conn->born_ms = uv_now(conn->net->loop);
    if (conn->protocol == FRAME_CLIENT || conn->net->is_public) conn_set_user_timeout(conn, CLIENT_USER_TIMEOUT_MS);
    MUST(conn->hooks.ready != NULL);
    conn->hooks.ready(conn->hooks.arg, conn);
}

static void greet_plain(struct conn *conn)
{
    uint8_t preamble[FRAME_PREAMBLE_SIZE];
    if (conn->accepted) return; /* on_preamble() follows. */
    frame_preamble(preamble, conn->protocol);
    if (conn_raw_write(conn, preamble, sizeof preamble) == 0) conn_become_ready(conn);
}

void conn_greet(struct conn *conn, uv_stream_t *stream)
{
    conn->stream = stream;
    conn->stream->data = conn;
    conn->handles_n++;
    conn->state = CONN_GREETING;
    tune(conn);
    bool encrypted = (conn->net->tls != NULL && !conn->local) || conn->net->public_tls != NULL;
    if (encrypted && conn_tls_begin(conn) != 0) {
        conn_close(conn, "out of memory");
        return;
    }
    conn_start_reading(conn);
    if (conn->closing) return;
    if (!encrypted) greet_plain(conn);
    else if (!conn->accepted) conn_tls_run(conn);
}

/* False when the other side may not connect without TLS. */
static bool note_peer(struct conn *conn, uv_stream_t *stream)
{
    struct sockaddr_storage *sa = &conn->from;
    int size = sizeof *sa;
    (void)TEXT_COPY(conn->peer, "the local socket");
    if (conn->local) return true;
    bool is_open = conn->net->tls != NULL || conn->net->is_public;
    if (uv_tcp_getpeername((uv_tcp_t *)stream, (struct sockaddr *)sa, &size) != 0) return is_open;
    conn_sockaddr_print(sa, conn->peer, sizeof conn->peer);
    return is_open || address_is_loopback((const struct sockaddr *)sa);
}

struct conn *conn_accept(struct conn_net *net, struct uv_stream_s *stream, bool local, const struct conn_hooks *hooks)
{
    struct conn *conn = conn_new(net, hooks);
    if (conn == NULL) {
        conn_discard(stream);
        return NULL;
    }
    conn->accepted = true;
    conn->local = local;
    bool allowed = note_peer(conn, stream);
    conn_greet(conn, stream);
    if (!allowed) conn_fail(conn, CONN_REFUSED_BYTES, "without TLS only this host may connect");
    return conn;
}

/* --- peer --------------------------------------------------------------------------------------------------------- */

const struct tls_identity *conn_identity(const struct conn *conn)
{
    return &conn->identity;
}

enum frame_protocol conn_protocol(const struct conn *conn)
{
    return conn->protocol;
}

const struct sockaddr_storage *conn_address(const struct conn *conn)
{
    return &conn->from;
}

bool conn_common_name(const struct conn *conn, char name[TLS_COMMON_NAME_SIZE])
{
    return conn->ssl != NULL && tls_public_client(conn->ssl, name);
}

struct mono conn_begun(const struct conn *conn)
{
    return conn->begun;
}

struct uv_loop_s *conn_loop(const struct conn *conn)
{
    return conn->net->loop;
}
