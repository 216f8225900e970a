/* The listener: one TCP address and one Unix socket for Raft, managers and clients; or a public port (conn_net).
 *
 * Every accepted connection first does its handshake (lib/net/conn.h: TLS with ALPN, or the preamble of
 * lib/net/frame.h), then goes to the owner of its protocol. Failure modes: a handshake fails or takes too long:
 * lib/net/conn.c closes and logs the connection; more than LISTEN_PENDING_MAX connections are in their handshake: the
 * oldest silent one is closed, else the newest; out of descriptors: accepting pauses until the next connection event.
 * Loop thread only. */
#ifndef REGENT_LISTEN_H
#define REGENT_LISTEN_H

#include "lib/base/err.h"
#include "lib/net/conn.h"

struct listen;

enum { LISTEN_PENDING_MAX = 128 };

/* Hands over 'conn', whose handshake is complete: the callee sets its hooks. */
typedef void listen_accept_fn(void *arg, enum frame_protocol protocol, struct conn *conn);

/* Binds 'address' (host:port) and, unless empty, the Unix socket 'path' (mode 0660). A dead socket file is replaced;
 * a socket that answers gives -EADDRINUSE. Raft and peer connections are refused on the Unix socket. Borrows 'net'.
 * Returns NULL with the operator's text in 'e'. */
struct listen *listen_start(struct conn_net *net, const char *address, const char *path, struct err *e);

/* Begins to accept: connections go to 'accept' from now on. Returns 0 or negative errno. */
int listen_open(struct listen *listen, listen_accept_fn *accept, void *arg, struct err *e) MUST_CHECK;

/* Closes everything and removes the socket file; memory is freed on the loop. */
void listen_stop(struct listen *listen);

#endif
