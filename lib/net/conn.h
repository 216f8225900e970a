/* One byte stream to another process: TCP, with mutual TLS or (on loopback only) in the clear, or the Unix socket.
 *
 * Happy path, accepting: conn_accept() takes a stream from a listener; when the peer and its protocol are known (TLS:
 * certificate and ALPN; else the preamble of lib/net/frame.h) 'ready' runs, then 'bytes' for the data received.
 * Dialling: conn_dial() looks the name up, tries each address, shakes hands; then the same. The owner of the connection
 * may change: conn_set_hooks() in 'ready'.
 *
 * Failure modes: each ends the connection, 'closed' runs once with the reason, always in a later turn of the loop.
 *   not ready within CONN_HANDSHAKE_MS, name look-up and slow bytes included     - a deadline set by the owner passes
 *   wrong preamble, refused certificate, broken TLS                             - end of stream, reset
 *   the other side does not take what is written (CONN_QUEUE_MAX)                - out of memory
 * The handshake of an accepted connection begins when its first message (ClientHello) is complete, and is delayed when
 * many from its address were refused lately (lib/net/conn_pace.h): until then it has cost nothing.
 * An accepted connection that ends within its handshake is logged as refused. The handshake is over when the owner
 * calls conn_set_deadline(): a protocol with a handshake of its own does that at the end of it.
 *
 * Back-pressure: conn_is_full() says when the writer should pause, 'drained' when to resume; conn_pause() and
 * conn_resume() are for the reader. Decrypted bytes that wait for conn_resume() are at most CONN_READ_SIZE.
 *
 * Loop thread only. */
#ifndef REGENT_CONN_H
#define REGENT_CONN_H

#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "lib/base/mtime.h"
#include "lib/base/must.h"
#include "lib/net/conn_pace.h"
#include "lib/net/refusal_log.h"
#include "lib/net/frame.h"
#include "lib/tls/tls.h"
#include "lib/tls/tls_public.h"

struct uv_loop_s;
struct uv_stream_s;
struct uv_write_s;
struct conn;

enum {
    CONN_HANDSHAKE_MS = 3000,
    CONN_QUEUE_HIGH = 1 << 20,  /* conn_is_full() from here on, */
    CONN_QUEUE_LOW = 256 << 10, /* and 'drained' when it has fallen to this. */
    CONN_QUEUE_MAX = 8 << 20,   /* A write beyond this ends the connection. */
    CONN_READ_SIZE = 64 << 10,
    CONN_ADDRESSES_MAX = 8,     /* Addresses of a name that are tried. */
    CONN_NAMES_MAX = 16,        /* Names whose last addresses are kept. */
    CONN_HOST_SIZE = 256,
    CONN_TEXT_SIZE = 256,
    CONN_AGE_MAX_S = 3600,      /* A dialled connection is then replaced, so that keys and certificates are fresh. */
};

struct conn_addresses {
    unsigned n;
    struct sockaddr_storage all[CONN_ADDRESSES_MAX]; /* Without a port. */
};

/* The last answer of the name server. */
struct conn_known_name {
    char host[CONN_HOST_SIZE];
    struct conn_addresses addresses;
};

/* Shared by the connections of this process. The owner's memory, which outlives them and the last turn of the loop. */
struct conn_net {
    struct uv_loop_s *loop;
    struct tls *tls;   /* Borrowed. NULL: TCP in the clear, with loopback addresses only. */
    /* It accepts programs of others, from any address: there is no preamble and no ALPN, and 'tls' is NULL. */
    bool is_public;
    struct tls_public *public_tls; /* Borrowed. NULL: a public port is plaintext. */
    struct conn *list; /* All that are not ended. */
    struct conn_pace pace; /* Addresses that failed: their next handshakes are paced. */
    struct refusal_log refusals; /* Those that were logged last. */
    struct conn_known_name names[CONN_NAMES_MAX];
    unsigned next_name; /* The place that a new name takes. */
};

struct conn_hooks {
    void *arg;
    /* The peer is known; from here on conn_write() may be called. The deadline of the handshake runs until
     * conn_set_deadline(). NULL for an owner that takes over a connection that is ready. */
    void (*ready)(void *arg, struct conn *conn);
    /* 'data' is borrowed until the callee returns. None come before 'ready': NULL for an owner that hands the
     * connection on there, or refuses it. */
    void (*bytes)(void *arg, struct conn *conn, const uint8_t *data, size_t size);
    /* After conn_is_full(): there is room again. */
    void (*drained)(void *arg, struct conn *conn);
    /* The last call; 'conn' is freed after it. 'why' is borrowed. */
    void (*closed)(void *arg, struct conn *conn, const char *why);
    /* The connection, which we dialled, is older than CONN_AGE_MAX_S: make another one at a good moment. May be
     * NULL. */
    void (*old)(void *arg, struct conn *conn);
};

/* Why a connection is refused: each kind has its own limit on lines in the log. A refusal for its certificate or
 * membership is logged once, until it changes (lib/net/refusal_log.h); the other kinds are logged for each
 * connection. */
enum conn_refusal {
    CONN_NOT_REFUSED = 0,  /* Not logged. */
    CONN_REFUSED_TLS,      /* Certificate or handshake. */
    CONN_REFUSED_END,      /* It ended by itself before it was ready. */
    CONN_REFUSED_DEADLINE,
    CONN_REFUSED_BYTES,    /* It does not speak a protocol of ours. */
    CONN_REFUSED_LIMIT,    /* Too many. */
    CONN_REFUSED_ID,       /* Its certificate belongs to another member. */
    CONN_REFUSED_GROUP,
    CONN_REFUSED_REMOVED,  /* No longer a member. */
    CONN_REFUSED_LATER,    /* Certificate expired or revoked meanwhile. */
    CONN_REFUSED_PACE,     /* Too many handshakes from its address have failed. */
    CONN_REFUSALS_N,
};

/* Nothing is connected yet. Borrows 'loop' and 'tls'. */
void conn_net_init(struct conn_net *net, struct uv_loop_s *loop, struct tls *tls);

/* Checks all connections again: ends those whose certificate has expired or was revoked since (tls_check_again()),
 * calls 'old' of those that are too old. For a timer and after tls_reload(). */
void conn_net_check(struct conn_net *net);

/* conn_close() of all connections. */
void conn_net_close(struct conn_net *net, const char *why);

/* Our own certificate was replaced: calls 'old' of all connections that we dialled. */
void conn_net_renew(struct conn_net *net);

enum conn_idle {
    CONN_IDLE_NEW,   /* Its handshake has not begun. */
    CONN_IDLE_READY, /* Its owner has set a deadline, and so waits for the other side. */
};
/* Closes the accepted connection that was idle in that way for longest. False: there is none. */
bool conn_net_make_room(struct conn_net *net, enum conn_idle kind);

/* Takes over a just accepted stream whose memory came from malloc (uv_tcp_t or uv_pipe_t). 'local': a Unix socket,
 * plaintext, client protocol only. No hook runs before this returns. Copies 'hooks'. NULL when memory is out; the
 * stream is then closed. */
struct conn *conn_accept(struct conn_net *net, struct uv_stream_s *stream, bool local,
                         const struct conn_hooks *hooks);

/* Closes and frees such a stream that is no connection's. */
void conn_discard(struct uv_stream_s *stream);

/* Connects to "host:port" and will speak 'protocol'. No hook runs before this returns. Copies its arguments. NULL when
 * memory is out; 'closed' reports every other failure. */
struct conn *conn_dial(struct conn_net *net, const char *address, enum frame_protocol protocol,
                       const struct conn_hooks *hooks);

/* Changes the owner: from now on these hooks are called. 'closed' must be set. */
void conn_set_hooks(struct conn *conn, const struct conn_hooks *hooks);

/* Ends the connection in 'ms' because of 'why' (static text) unless set again; 0: no deadline. Logged by 'kind'. */
void conn_set_deadline(struct conn *conn, uint64_t ms, enum conn_refusal kind, const char *why);

/* Queues bytes (copied when they can not be sent at once). Returns 0; -EPIPE: closing or not ready; -ENOBUFS, -ENOMEM:
 * it closes now. */
int conn_write(struct conn *conn, const void *data, size_t size) MUST_CHECK;
int conn_writev(struct conn *conn, const struct iovec *parts, unsigned parts_n) MUST_CHECK; /* The same, gathered. */

/* Bytes that are queued and not yet taken by the kernel, encrypted. */
size_t conn_queued(const struct conn *conn);
bool conn_is_full(const struct conn *conn);

/* Stop and resume calling 'bytes'. Harmless when repeated. conn_resume() never calls it itself. */
void conn_pause(struct conn *conn);
void conn_resume(struct conn *conn);

/* Ends the connection now; what is queued is lost. 'closed' follows with 'why' (copied). Harmless when repeated. */
void conn_close(struct conn *conn, const char *why);
/* The same after the queue was sent. Nothing more can be written; a deadline bounds the wait. */
void conn_finish(struct conn *conn, const char *why);
/* conn_close(), and one line in the log with the refused peer and the reason, limited per kind. */
void conn_refuse(struct conn *conn, enum conn_refusal kind, const char *format, ...) REGENT_PRINTF(3, 4);

/* TCP_USER_TIMEOUT: sent data or a full window of the other side for that long ends the connection. */
void conn_set_user_timeout(struct conn *conn, int ms);

/* Once ready. Plaintext: role TLS_NO_ROLE. */
const struct tls_identity *conn_identity(const struct conn *conn);
enum frame_protocol conn_protocol(const struct conn *conn);
/* Of the other side of an accepted connection that is not local. Borrowed. */
const struct sockaddr_storage *conn_address(const struct conn *conn);
/* On a public port: the common name of the client's verified certificate. False: it has shown none. */
bool conn_common_name(const struct conn *conn, char name[TLS_COMMON_NAME_SIZE]);
/* As round_trip_ms() (lib/net/round_trip.h); -1 also when it is not connected. */
int64_t conn_round_trip_ms(const struct conn *conn);
/* The time at which it was accepted, or dialled: before anything was read. */
struct mono conn_begun(const struct conn *conn);
struct uv_loop_s *conn_loop(const struct conn *conn);
/* "manager m2 (id 2) at 10.0.0.2:4711": for texts. Borrowed until the next call. */
const char *conn_name(const struct conn *conn);

/* For any stream of libuv: writes what the kernel takes at once, and queues a copy of the rest. Only then 'written'
 * follows, which frees its request. Returns 0 or an error of libuv. */
int conn_write_or_queue(struct uv_stream_s *stream, const void *data, size_t size,
                        void (*written)(struct uv_write_s *request, int status)) MUST_CHECK;

#endif
