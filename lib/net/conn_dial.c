/* The connecting side: name look-up and attempts.
 *
 * Happy path: a numeric address at once, else a look-up, repeated at every dial; then one attempt at each address in
 * order, until one connects. Each attempt gets its share of the rest of CONN_HANDSHAKE_MS, so that a silent first
 * address leaves time for the next. Failure modes: no address, refused, silent: the next address; after the last one
 * the connection closes with the reason of the last attempt. A running look-up can not be stopped: it continues without
 * its connection. libuv lets look-ups use half of its threads at most, so that they never hold up writes to the log.
 *
 * When a look-up fails or is slow, the last answer for that name is used, also one that came too late for its own
 * connection. All connections are replaced within an hour, so a lost name server would otherwise end the quorum. An old
 * address does no harm: the certificate says who answers there. */
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/text.h"
#include "lib/net/address.h"
#include "lib/net/conn_private.h"

enum { ATTEMPT_MS_MIN = 200, KNOWN_NAME_MS = 200 };

struct lookup {
    uv_getaddrinfo_t request;
    struct conn_net *net;
    struct conn *conn; /* NULL: it waits no more. */
    char host[CONN_HOST_SIZE];
};

/* libuv's stream comes first: the connection keeps and frees it as such. */
struct attempt {
    uv_tcp_t tcp;
    uv_connect_t request;
    struct conn *conn; /* NULL: the attempt was abandoned. */
};

struct dial {
    uint16_t port;
    unsigned next;
    struct conn_addresses addresses;
    struct lookup *lookup;   /* NULL: none runs. */
    struct attempt *attempt; /* NULL: none runs. */
    char why[CONN_TEXT_SIZE]; /* Why the last attempt failed. */
};

void conn_sockaddr_print(const struct sockaddr_storage *sa, char *to, size_t size)
{
    char host[INET6_ADDRSTRLEN] = "?";
    bool v6 = sa->ss_family == AF_INET6;
    uint16_t port = v6 ? ((const struct sockaddr_in6 *)sa)->sin6_port : ((const struct sockaddr_in *)sa)->sin_port;
    (void)uv_ip_name((const struct sockaddr *)sa, host, sizeof host);
    (void)snprintf(to, size, v6 ? "[%s]:%u" : "%s:%u", host, ntohs(port));
}

static void give_up_attempt(struct dial *d)
{
    struct attempt *a = d->attempt;
    if (a == NULL) return;
    d->attempt = NULL;
    a->conn = NULL;
    conn_discard((uv_stream_t *)&a->tcp);
}

static void give_up_lookup(struct dial *d)
{
    if (d->lookup == NULL) return;
    d->lookup->conn = NULL;
    (void)uv_cancel((uv_req_t *)&d->lookup->request);
    d->lookup = NULL;
}

void conn_dial_stop(struct conn *conn)
{
    struct dial *d = conn->dial;
    give_up_lookup(d);
    give_up_attempt(d);
    (void)uv_timer_stop(&conn->kick);
    conn->dial = NULL;
    free(d);
}

static void try_next(struct conn *conn);

static void attempt_failed(struct conn *conn, const char *why)
{
    struct dial *d = conn->dial;
    char address[80];
    give_up_attempt(d);
    conn_sockaddr_print(&d->addresses.all[d->next - 1], address, sizeof address);
    (void)snprintf(d->why, sizeof d->why, "%s: %s", address, why);
    try_next(conn);
}

static void on_attempt_late(uv_timer_t *timer)
{
    attempt_failed(timer->data, "no answer");
}

static void on_connected(uv_connect_t *request, int status)
{
    struct attempt *a = request->data;
    struct conn *conn = a->conn;
    if (conn == NULL) return;
    if (status != 0) {
        attempt_failed(conn, uv_strerror(status));
        return;
    }
    conn->dial->attempt = NULL;
    conn_dial_stop(conn);
    conn_greet(conn, (uv_stream_t *)&a->tcp);
}

/* Returns 0 or an error of libuv. */
static int start_attempt(struct conn *conn, const struct sockaddr_storage *to)
{
    struct dial *d = conn->dial;
    struct attempt *a = calloc(1, sizeof *a);
    if (a == NULL) return UV_ENOMEM;
    MUST(uv_tcp_init(conn->net->loop, &a->tcp) == 0);
    a->conn = conn;
    a->request.data = a;
    d->attempt = a;
    int rc = uv_tcp_connect(&a->request, &a->tcp, (const struct sockaddr *)to, on_connected);
    if (rc != 0) return rc;
    uint64_t left_ms = uv_timer_get_due_in(&conn->deadline) / (d->addresses.n - d->next + 1);
    uv_update_time(conn->net->loop);
    MUST(uv_timer_start(&conn->kick, on_attempt_late, left_ms > ATTEMPT_MS_MIN ? left_ms : ATTEMPT_MS_MIN, 0) == 0);
    return 0;
}

static void try_next(struct conn *conn)
{
    struct dial *d = conn->dial;
    int rc = 0;
    while (d->next < d->addresses.n) {
        struct sockaddr_storage *to = &d->addresses.all[d->next++];
        if (to->ss_family == AF_INET6) ((struct sockaddr_in6 *)to)->sin6_port = htons(d->port);
        else ((struct sockaddr_in *)to)->sin_port = htons(d->port);
        if (conn->net->tls == NULL && !address_is_loopback((const struct sockaddr *)to)) {
            (void)TEXT_COPY(d->why, "without TLS only loopback addresses are connected to");
            continue;
        }
        rc = start_attempt(conn, to);
        if (rc == 0) return;
        give_up_attempt(d);
        (void)snprintf(d->why, sizeof d->why, "%s", uv_strerror(rc));
    }
    conn_close(conn, d->why);
}

static void add_address(struct conn_addresses *list, const struct sockaddr *sa, size_t size)
{
    if (list->n == CONN_ADDRESSES_MAX || size > sizeof list->all[0]) return;
    memcpy(&list->all[list->n++], sa, size);
}

static struct conn_known_name *find_name(struct conn_net *net, const char *host)
{
    for (unsigned i = 0; i < CONN_NAMES_MAX; i++)
        if (text_equal(net->names[i].host, host)) return &net->names[i];
    return NULL;
}

static void keep_answer(struct conn_net *net, const char *host, const struct addrinfo *found)
{
    struct conn_addresses addresses = {0};
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next)
        if (a->ai_family == AF_INET || a->ai_family == AF_INET6) add_address(&addresses, a->ai_addr, a->ai_addrlen);
    if (addresses.n == 0) return;
    struct conn_known_name *name = find_name(net, host);
    if (name == NULL) name = &net->names[net->next_name++ % CONN_NAMES_MAX];
    (void)TEXT_COPY(name->host, host);
    name->addresses = addresses;
}

/* Ends the wait for the look-up. 'why' is the reason to close when no address of the name is known. */
static void try_known(struct conn *conn, const char *why)
{
    struct dial *d = conn->dial;
    const struct conn_known_name *name = find_name(conn->net, d->lookup->host);
    if (name != NULL) d->addresses = name->addresses;
    give_up_lookup(d);
    (void)snprintf(d->why, sizeof d->why, "%s: %s", conn->peer, why);
    try_next(conn);
}

static void on_lookup_late(uv_timer_t *timer)
{
    try_known(timer->data, "the name server does not answer");
}

static void on_looked_up(uv_getaddrinfo_t *request, int status, struct addrinfo *found)
{
    struct lookup *lookup = request->data;
    if (status == 0) keep_answer(lookup->net, lookup->host, found);
    if (lookup->conn != NULL) try_known(lookup->conn, status == 0 ? "the name has no address" : uv_strerror(status));
    uv_freeaddrinfo(found);
    free(lookup);
}

static void start_lookup(struct conn *conn, const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct lookup *lookup = calloc(1, sizeof *lookup);
    int rc = UV_ENOMEM;
    if (lookup != NULL) {
        lookup->net = conn->net;
        lookup->conn = conn;
        lookup->request.data = lookup;
        (void)TEXT_COPY(lookup->host, host);
        rc = uv_getaddrinfo(conn->net->loop, &lookup->request, on_looked_up, host, NULL, &hints);
    }
    if (rc != 0) {
        free(lookup);
        conn_close(conn, uv_strerror(rc));
        return;
    }
    conn->dial->lookup = lookup;
    if (find_name(conn->net, host) != NULL) MUST(uv_timer_start(&conn->kick, on_lookup_late, KNOWN_NAME_MS, 0) == 0);
}

static void on_dial(uv_timer_t *timer)
{
    try_next(timer->data);
}

/* Numeric addresses need no look-up; the first attempt is made in the next turn, so that no hook runs inside
 * conn_dial(). */
static void start_dial(struct conn *conn, const char *host)
{
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    struct conn_addresses *list = &conn->dial->addresses;
    if (uv_ip4_addr(host, 0, &v4) == 0) add_address(list, (const struct sockaddr *)&v4, sizeof v4);
    else if (uv_ip6_addr(host, 0, &v6) == 0) add_address(list, (const struct sockaddr *)&v6, sizeof v6);
    if (list->n > 0) MUST(uv_timer_start(&conn->kick, on_dial, 0, 0) == 0);
    else start_lookup(conn, host);
}

struct conn *conn_dial(struct conn_net *net, const char *address, enum frame_protocol protocol,
                       const struct conn_hooks *hooks)
{
    char host[CONN_HOST_SIZE];
    struct conn *conn = conn_new(net, hooks);
    if (conn == NULL) return NULL;
    conn->protocol = protocol;
    conn->dial = calloc(1, sizeof *conn->dial);
    (void)TEXT_COPY(conn->peer, address);
    if (conn->dial == NULL) conn_close(conn, "out of memory");
    else if (address_split(address, host, sizeof host, &conn->dial->port) == 0) start_dial(conn, host);
    else conn_close(conn, "the address is not host:port");
    return conn;
}
