/* Listener: listen.h. */
#include "lib/net/listen.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <uv.h>

#include "lib/base/text.h"
#include "lib/log.h"
#include "lib/net/address.h"
#include "lib/net/conn_private.h"

enum { LISTEN_BACKLOG = 128 };

struct listen {
    uv_tcp_t tcp;
    uv_pipe_t pipe;
    struct conn_net *net;
    bool pipe_bound, closing;
    unsigned refs;      /* Open handles and pending connections: memory is freed with the last one. */
    unsigned pending_n; /* Connections within their handshake. */
    char path[108];
    listen_accept_fn *accept;
    void *arg;
};

static void listen_unref(struct listen *l)
{
    MUST(l->refs > 0);
    if (--l->refs == 0) free(l);
}

static void listener_closed(uv_handle_t *handle)
{
    listen_unref(handle->data);
}

/* --- one connection --------------------------------------------------------------------------------------------- */

static void pending_end(struct listen *l)
{
    l->pending_n--;
    listen_unref(l);
}

static void unowned_closed(void *arg, struct conn *conn, const char *why)
{
    (void)arg;
    (void)conn;
    (void)why;
}

static void on_closed(void *arg, struct conn *conn, const char *why)
{
    (void)conn;
    (void)why;
    pending_end(arg);
}

/* Hands the connection over. An owner that refuses it at once never sets hooks: 'unowned' is for that. */
static void on_ready(void *arg, struct conn *conn)
{
    struct listen *l = arg;
    const struct conn_hooks unowned = {.closed = unowned_closed};
    conn_set_hooks(conn, &unowned);
    l->accept(l->arg, conn_protocol(conn), conn);
    pending_end(l);
}

static void pending_begin(struct listen *l, uv_stream_t *stream, bool local)
{
    bool has_room = l->pending_n < LISTEN_PENDING_MAX || conn_net_make_room(l->net, CONN_IDLE_NEW);
    if (!has_room) {
        log_limited(LOG_LEVEL_WARN, "listen.full", "text=\"more than %d connections are in their handshake: the newest "
                    "was closed\"", LISTEN_PENDING_MAX);
        conn_discard(stream);
        return;
    }
    const struct conn_hooks hooks = {.arg = l, .ready = on_ready, .closed = on_closed};
    if (conn_accept(l->net, stream, local, &hooks) == NULL) return;
    l->pending_n++;
    l->refs++;
}

static void on_connection(uv_stream_t *server, int status)
{
    struct listen *l = server->data;
    bool local = server == (uv_stream_t *)&l->pipe;
    if (status != 0 || l->closing) return;
    uv_stream_t *stream = malloc(local ? sizeof(uv_pipe_t) : sizeof(uv_tcp_t));
    MUST(stream); /* A few hundred bytes. */
    int rc;
    if (local) rc = uv_pipe_init(server->loop, (uv_pipe_t *)stream, 0);
    else rc = uv_tcp_init(server->loop, (uv_tcp_t *)stream);
    MUST(rc == 0);
    rc = uv_accept(server, stream);
    if (rc == 0) {
        pending_begin(l, stream, local);
        return;
    }
    log_limited(LOG_LEVEL_WARN, "listen.accept", "text=\"a connection was not accepted: %s\"", uv_strerror(rc));
    conn_discard(stream);
}

/* --- the sockets ------------------------------------------------------------------------------------------------ */

/* Binds and listens without libuv, which reports a port in use only in uv_listen(). The error must come before the
 * other modules start. */
static int open_tcp(uv_tcp_t *tcp, const char *address)
{
    int fd = address_listen(address, LISTEN_BACKLOG);
    if (fd < 0) return fd;
    int rc = uv_tcp_open(tcp, fd);
    if (rc != 0) close(fd);
    return rc;
}

static int bind_tcp(struct listen *l, const char *address, struct err *e)
{
    int rc = open_tcp(&l->tcp, address);
    if (rc == -EBADMSG) return err_set(e, -EINVAL, "listen address '%s' is not host:port", address);
    if (rc == -ENXIO)
        return err_set(e, -EINVAL, "listen address '%s': the host has no address here (DNS, /etc/hosts); 0.0.0.0 and "
                       "[::] are all addresses of this host", address);
    if (rc == -EADDRINUSE && !l->net->is_public)
        return err_set(e, rc, "listen address %s is taken by another process: stop it (ss -ltnp shows it) or give this"
                              " node another port, in its 'listen' and in the 'group' of all managers", address);
    if (rc != 0) return err_set(e, rc, "cannot listen on %s: %s", address, uv_strerror(rc));
    return 0;
}

/* True when a process answers on the Unix socket. */
static bool path_answers(const char *path)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (!TEXT_COPY(to.sun_path, path)) return false;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return false;
    bool answers = connect(fd, (struct sockaddr *)&to, sizeof to) == 0;
    close(fd);
    return answers;
}

static int bind_path(struct listen *l, const char *path, struct err *e)
{
    if (!TEXT_COPY(l->path, path))
        return err_set(e, -ENAMETOOLONG, "socket path %s is longer than 107 characters", path);
    struct stat st;
    if (lstat(path, &st) == 0) {
        if (!S_ISSOCK(st.st_mode))
            return err_set(e, -EEXIST, "socket path %s exists and is not a socket: remove it or choose another", path);
        if (path_answers(path))
            return err_set(e, -EADDRINUSE, "another regentd answers on socket %s: stop it or use another path", path);
        unlink(path);
    }
    int rc = uv_pipe_bind(&l->pipe, path);
    if (rc != 0) return err_set(e, rc, "cannot create socket %s: %s", path, uv_strerror(rc));
    l->pipe_bound = true;
    if (chmod(path, 0660) != 0) return err_errno(e, -errno, "cannot set the mode of socket %s", path);
    return 0;
}

struct listen *listen_start(struct conn_net *net, const char *address, const char *path, struct err *e)
{
    struct listen *l = calloc(1, sizeof *l);
    if (!l) {
        err_set(e, -ENOMEM, "out of memory");
        return NULL;
    }
    l->net = net;
    uv_tcp_init(net->loop, &l->tcp);
    l->tcp.data = l;
    uv_pipe_init(net->loop, &l->pipe, 0);
    l->pipe.data = l;
    l->refs = 2;
    int rc = bind_tcp(l, address, e);
    if (rc == 0 && path[0] != '\0') rc = bind_path(l, path, e);
    if (rc == 0) return l;
    listen_stop(l);
    return NULL;
}

int listen_open(struct listen *listen, listen_accept_fn *accept, void *arg, struct err *e)
{
    listen->accept = accept;
    listen->arg = arg;
    int rc = uv_listen((uv_stream_t *)&listen->tcp, LISTEN_BACKLOG, on_connection);
    if (rc == 0 && listen->pipe_bound) rc = uv_listen((uv_stream_t *)&listen->pipe, LISTEN_BACKLOG, on_connection);
    return rc == 0 ? 0 : err_set(e, rc, "cannot accept connections: %s", uv_strerror(rc));
}

void listen_stop(struct listen *listen)
{
    listen->closing = true;
    for (struct conn *c = listen->net->list; c != NULL; c = c->next)
        if (c->hooks.arg == listen) conn_close(c, "this manager is stopping");
    if (listen->pipe_bound) unlink(listen->path);
    uv_close((uv_handle_t *)&listen->pipe, listener_closed);
    uv_close((uv_handle_t *)&listen->tcp, listener_closed);
}
