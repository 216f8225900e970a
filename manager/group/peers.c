/* Exchange of observations. See peers.h. */
#include "manager/group/peers.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "lib/base/bytes.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/net/stream.h"
#include "manager/group/report_delay.h"

/* A connection to a voter that may be the next leader. Without 'out' and 'dialling' the entry is unused. */
struct spare {
    uint64_t id;
    struct stream *out;
    struct conn *dialling;
};

struct peers {
    struct conn_net *net;
    struct peers_hooks hooks;
    uint64_t id, term;
    char name[FSM_NAME_SIZE];
    char zone[HELLO_ZONE_SIZE], users_error[HELLO_ERROR_SIZE]; /* For our hello. */
    uint64_t leader_id;  /* The manager to which we connect; 0: none. */
    char leader_address[FSM_ADDRESS_SIZE];
    char first_address[FSM_ADDRESS_SIZE]; /* Of the leader, as libraft has it: a move does not change that. */
    struct stream *out;  /* NULL: none. */
    struct conn *dialling; /* A connection under way; NULL: none. */
    unsigned failures_n; /* In a row. */
    uv_timer_t retry;
    bool expects_change; /* Of the leader. */
    struct spare spares[RAFT_NODE_MEMBERS_MAX];
    unsigned refs;       /* Handles, connections and streams that still point here. */
    bool stopping;
    struct stream *incoming[PEERS_INCOMING_MAX];
    struct hello hellos[PEERS_INCOMING_MAX]; /* Of incoming[i]; id 0: no hello yet. */
    struct report_delay transits[PEERS_INCOMING_MAX];
    struct proto_observation observation; /* Encoded from, decoded into. */
};

static void peers_unref(struct peers *p)
{
    MUST(p->refs > 0);
    if (--p->refs == 0) free(p);
}

struct peers *peers_new(struct conn_net *net, const char *self_name, const char *zone, const struct peers_hooks *hooks)
{
    struct peers *p = calloc(1, sizeof *p);
    if (!p) return NULL;
    p->net = net;
    p->hooks = *hooks;
    TEXT_COPY(p->name, self_name);
    TEXT_COPY(p->zone, zone);
    uv_timer_init(net->loop, &p->retry);
    p->retry.data = p;
    p->refs = 1;
    return p;
}

/* --- to the leader ---------------------------------------------------------------------------------------------- */

static void dial(struct peers *p);

static void on_retry(uv_timer_t *timer)
{
    dial(timer->data);
}

/* A random time, so that the managers do not connect all at once; longer after each failure. */
static void retry_later(struct peers *p)
{
    unsigned shift = p->failures_n < 4 ? p->failures_n : 4;
    uint64_t ms = ((uint64_t)PEERS_RETRY_MS << shift) * (100 + clock_random() % 100) / 100;
    if (!p->stopping && p->leader_id != 0) uv_timer_start(&p->retry, on_retry, ms, 0);
}

static void out_frame(void *arg, struct stream *stream, const struct frame_header *header, const uint8_t *body)
{
    (void)arg; /* The leader sends nothing on this connection. */
    (void)header;
    (void)body;
    stream_close(stream);
}

static void out_closed(void *arg, struct stream *stream, const char *why)
{
    struct peers *p = arg;
    log_debug("peers.closed", "address=%s text=\"%s\"", p->leader_address, why);
    if (p->out == stream) {
        p->out = NULL;
        retry_later(p);
    }
    for (unsigned i = 0; i < RAFT_NODE_MEMBERS_MAX; i++)
        if (p->spares[i].out == stream) p->spares[i].out = NULL;
    peers_unref(p);
}

static struct spare *find_spare(struct peers *p, const struct conn *dialling)
{
    for (unsigned i = 0; i < RAFT_NODE_MEMBERS_MAX; i++)
        if (p->spares[i].dialling == dialling) return &p->spares[i];
    return NULL;
}

static void dial_closed(void *arg, struct conn *conn, const char *why)
{
    struct peers *p = arg;
    struct spare *spare = find_spare(p, conn);
    if (spare != NULL) spare->dialling = NULL;
    if (p->dialling == conn) {
        p->dialling = NULL;
        p->failures_n++;
        log_limited(LOG_LEVEL_INFO, "peers.unreachable", "address=%s text=\"%s\"", p->leader_address, why);
        retry_later(p);
    }
    peers_unref(p);
}

/* True when the other side is that member, as far as it can be known. */
static bool is_member(const struct peers *p, struct conn *conn, uint64_t id)
{
    return p->net->tls == NULL || conn_identity(conn)->id == id;
}

/* Sent first, so that the leader knows which versions this manager speaks while it is connected, and from when on it
 * could have sent a report. */
static void say_hello(struct peers *p, struct stream *out)
{
    struct hello hello = hello_own(p->id);
    hello.sent = clock_mono();
    (void)TEXT_COPY(hello.zone, p->zone);
    (void)TEXT_COPY(hello.users_error, p->users_error);
    struct frame_header header = {.type = PEERS_FRAME_HELLO};
    void *data = NULL;
    size_t size = 0;
    int rc = hello_encode(&hello, &data, &size);
    header.body_size = (uint32_t)size;
    if (rc == 0) rc = stream_send(out, &header, data);
    if (rc != 0) log_limited(LOG_LEVEL_WARN, "peers.send", "errno=%d text=\"no hello was sent\"", -rc);
    free(data);
}

void peers_set_users_error(struct peers *peers, const char *error)
{
    char cut[HELLO_ERROR_SIZE];
    (void)TEXT_COPY(cut, error);
    if (text_equal(peers->users_error, cut)) return;
    (void)TEXT_COPY(peers->users_error, cut);
    if (peers->out != NULL) say_hello(peers, peers->out);
}

static void dial_ready(void *arg, struct conn *conn)
{
    struct peers *p = arg;
    struct spare *spare = find_spare(p, conn);
    uint64_t id = spare != NULL ? spare->id : p->leader_id;
    if (!is_member(p, conn, id)) {
        char why[CONN_TEXT_SIZE + 64];
        TEXT_FORMAT(why, "%s answers, member %llu is wanted: check the addresses of the group", conn_name(conn),
                    (unsigned long long)id);
        conn_close(conn, why);
        return;
    }
    struct stream *out = stream_take(conn, out_frame, out_closed, p);
    if (!out) return; /* dial_closed() follows. */
    say_hello(p, out);
    if (spare != NULL) {
        *spare = (struct spare){.id = id, .out = out};
        return;
    }
    p->dialling = NULL;
    p->failures_n = 0;
    p->out = out;
    p->hooks.connected(p->hooks.arg);
}

static struct conn *dial_address(struct peers *p, const char *address)
{
    const struct conn_hooks hooks = {.arg = p, .ready = dial_ready, .closed = dial_closed};
    struct conn *conn = conn_dial(p->net, address, FRAME_PEER, &hooks);
    if (conn) p->refs++;
    return conn;
}

static void dial(struct peers *p)
{
    if (p->stopping || p->leader_id == 0 || p->out || p->dialling) return;
    /* The leader may not have moved yet, or its new address is mistyped. Raft's connections do the same. */
    bool tries_first = p->failures_n % 4 == 3 && p->first_address[0] != '\0';
    p->dialling = dial_address(p, tries_first ? p->first_address : p->leader_address);
    if (!p->dialling) retry_later(p);
}

static void close_spares(struct peers *p)
{
    for (unsigned i = 0; i < RAFT_NODE_MEMBERS_MAX; i++) {
        struct spare was = p->spares[i];
        p->spares[i] = (struct spare){0};
        if (was.out) stream_close(was.out);
        if (was.dialling) conn_close(was.dialling, "no other leader is expected");
    }
}

/* Makes the spare connection to the leader, if there is one, the one in use. */
static void take_spare(struct peers *p)
{
    for (unsigned i = 0; i < RAFT_NODE_MEMBERS_MAX && p->leader_id != 0; i++) {
        if (p->spares[i].id != p->leader_id) continue;
        p->out = p->spares[i].out;
        p->dialling = p->spares[i].dialling;
        p->spares[i] = (struct spare){0};
    }
    if (!p->out) return;
    say_hello(p, p->out); /* It may have changed. */
    p->hooks.connected(p->hooks.arg);
}

void peers_expect_change(struct peers *peers, const struct raft_node_status *status, bool is_expected)
{
    if (peers->stopping || is_expected == peers->expects_change) return;
    peers->expects_change = is_expected;
    close_spares(peers);
    for (unsigned i = 0; is_expected && i < status->members_n; i++) {
        const struct raft_node_member *m = &status->members[i];
        if (m->id == status->id || m->id == peers->leader_id) continue;
        peers->spares[i] = (struct spare){.id = m->id, .dialling = dial_address(peers, m->address)};
    }
}

static void hang_up(struct peers *p)
{
    uv_timer_stop(&p->retry);
    if (p->out) {
        struct stream *out = p->out;
        p->out = NULL;
        stream_close(out);
    }
    if (p->dialling) {
        struct conn *dialling = p->dialling;
        p->dialling = NULL;
        conn_close(dialling, "another manager leads");
    }
}

void peers_run(struct peers *peers, const struct raft_node_status *status)
{
    peers->id = status->id;
    peers->term = status->term;
    uint64_t wanted = status->leader_id == status->id ? 0 : status->leader_id;
    bool is_same = text_equal(peers->leader_address, status->leader_address);
    if (wanted == peers->leader_id && (wanted == 0 || is_same)) return;
    TEXT_COPY(peers->leader_address, status->leader_address);
    if (wanted == peers->leader_id && peers->out) return; /* Only its address is new. */
    hang_up(peers);
    peers->failures_n = 0;
    peers->leader_id = wanted;
    peers->first_address[0] = '\0';
    for (unsigned i = 0; i < status->members_n; i++) {
        if (status->members[i].id == wanted) TEXT_COPY(peers->first_address, status->members[i].address);
    }
    take_spare(peers);
    dial(peers);
}

void peers_push(struct peers *peers, const struct fsm_cluster *cluster, const struct view_manager *mine,
                struct mono as_of)
{
    if (!peers->out || stream_queued(peers->out) > PEERS_QUEUE_MAX) return;
    struct proto_observation *o = &peers->observation;
    memset(o, 0, proto_observation_size(0));
    o->manager_id = peers->id;
    o->term = peers->term;
    TEXT_COPY(o->manager, peers->name);
    TEXT_COPY(o->cluster, cluster->name);
    o->declaration = cluster->version;
    o->sent = as_of;
    o->servers_n = cluster->servers_n;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        TEXT_COPY(o->names[i], cluster->servers[i].name);
        o->servers[i] = mine->servers[i];
    }
    void *data = NULL;
    size_t size = 0;
    if (proto_observation_encode(o, &data, &size) != 0 || size > FRAME_BODY_MAX) {
        log_limited(LOG_LEVEL_WARN, "peers.encode", "cluster=%s text=\"observations could not be encoded\"",
                    cluster->name);
        free(data);
        return;
    }
    struct frame_header header = {.body_size = (uint32_t)size, .type = PEERS_FRAME_OBSERVATION};
    int rc = stream_send(peers->out, &header, data); /* On failure the stream closes, and we connect again. */
    if (rc != 0) log_limited(LOG_LEVEL_WARN, "peers.send", "cluster=%s errno=%d", cluster->name, -rc);
    free(data);
}

/* The body of PEERS_FRAME_DIGEST: manager, index, digest. */
enum { DIGEST_BODY_SIZE = 16 + PROTO_DIGEST_SIZE };

bool peers_digest_decode(const uint8_t *body, size_t size, uint64_t *id, struct agreement_digest *out)
{
    if (size != DIGEST_BODY_SIZE) return false;
    memcpy(out->digest, body + 16, PROTO_DIGEST_SIZE);
    *id = bytes_u64(body);
    out->index = bytes_u64(body + 8);
    return true;
}

bool peers_send_digest(struct peers *peers, const struct agreement_digest *digest)
{
    uint8_t body[DIGEST_BODY_SIZE];
    if (!peers->out || stream_queued(peers->out) > PEERS_QUEUE_MAX) return false;
    bytes_put_u64(body, peers->id);
    bytes_put_u64(body + 8, digest->index);
    memcpy(body + 16, digest->digest, PROTO_DIGEST_SIZE);
    struct frame_header header = {.body_size = sizeof body, .type = PEERS_FRAME_DIGEST};
    return stream_send(peers->out, &header, body) == 0;
}

/* --- from the others -------------------------------------------------------------------------------------------- */

/* With TLS the sender must be the manager that it names; false: the connection is refused. */
static bool is_sender(const struct peers *p, struct stream *stream, uint64_t id)
{
    struct conn *conn = stream_conn(stream);
    if (!p->net->tls || id == conn_identity(conn)->id) return true;
    conn_refuse(conn, CONN_REFUSED_ID, "it sends observations in the name of member %llu", (unsigned long long)id);
    return false;
}

static int64_t late_ms(struct peers *p, struct stream *stream, struct mono sent)
{
    unsigned i = 0;
    while (i < PEERS_INCOMING_MAX && p->incoming[i] != stream) i++;
    MUST(i < PEERS_INCOMING_MAX); /* It is listed from peers_accept() to in_closed(), its last call. */
    return report_delay_late_ms(&p->transits[i], sent, clock_mono());
}

static void in_hello(struct peers *p, struct stream *stream, const struct frame_header *header, const uint8_t *body)
{
    struct err e = {0};
    struct hello hello;
    if (hello_decode(&hello, body, header->body_size, &e) != 0) {
        log_limited(LOG_LEVEL_WARN, "peers.bad", "text=\"a manager sent an invalid hello: %s\"", e.text);
        stream_close(stream);
        return;
    }
    if (!is_sender(p, stream, hello.manager_id)) return;
    (void)late_ms(p, stream, hello.sent); /* The first report may follow hours later, with the first cluster. */
    hello.not_after_s = conn_identity(stream_conn(stream))->not_after_s;
    for (unsigned i = 0; i < PEERS_INCOMING_MAX; i++)
        if (p->incoming[i] == stream) p->hellos[i] = hello;
}

unsigned peers_hellos(const struct peers *peers, struct hello *out, unsigned max)
{
    unsigned n = 0;
    for (unsigned i = 0; i < PEERS_INCOMING_MAX && n < max; i++)
        if (peers->incoming[i] && peers->hellos[i].manager_id != 0) out[n++] = peers->hellos[i];
    return n;
}

static void in_digest(struct peers *p, struct stream *stream, const struct frame_header *header, const uint8_t *body)
{
    struct agreement_digest digest;
    uint64_t id;
    if (!peers_digest_decode(body, header->body_size, &id, &digest)) {
        log_limited(LOG_LEVEL_WARN, "peers.bad", "text=\"a manager sent a digest of %u bytes\"", header->body_size);
        stream_close(stream);
        return;
    }
    if (is_sender(p, stream, id)) p->hooks.digest(p->hooks.arg, id, &digest);
}

static void in_frame(void *arg, struct stream *stream, const struct frame_header *header, const uint8_t *body)
{
    struct peers *p = arg;
    struct err e = {0};
    if (p->stopping) return;
    if (header->type == PEERS_FRAME_DIGEST) in_digest(p, stream, header, body);
    if (header->type == PEERS_FRAME_HELLO) in_hello(p, stream, header, body);
    if (header->type != PEERS_FRAME_OBSERVATION) return; /* Of a newer version: observations are best effort. */
    if (proto_observation_decode(&p->observation, body, header->body_size, &e) != 0) {
        log_limited(LOG_LEVEL_WARN, "peers.bad", "text=\"a manager sent an invalid observation: %s\"", e.text);
        stream_close(stream);
        return;
    }
    if (!is_sender(p, stream, p->observation.manager_id)) return;
    p->observation.late_ms = late_ms(p, stream, p->observation.sent);
    p->observation.round_trip_ms = conn_round_trip_ms(stream_conn(stream));
    p->hooks.received(p->hooks.arg, &p->observation);
}

static void in_closed(void *arg, struct stream *stream, const char *why)
{
    struct peers *p = arg;
    (void)why;
    for (unsigned i = 0; i < PEERS_INCOMING_MAX; i++) {
        if (p->incoming[i] != stream) continue;
        p->incoming[i] = NULL;
        p->hellos[i] = (struct hello){0};
    }
    peers_unref(p);
}

/* A manager that connects again has ended its old connection, whether we see that yet or not. */
static void drop_older(struct peers *p, uint64_t id)
{
    for (unsigned i = 0; i < PEERS_INCOMING_MAX; i++)
        if (p->incoming[i] && conn_identity(stream_conn(p->incoming[i]))->id == id) stream_close(p->incoming[i]);
}

void peers_accept(struct peers *peers, struct conn *conn)
{
    unsigned i = 0;
    while (i < PEERS_INCOMING_MAX && peers->incoming[i]) i++;
    if (i == PEERS_INCOMING_MAX || peers->stopping) {
        conn_refuse(conn, CONN_REFUSED_LIMIT, "more than %d managers are connected", PEERS_INCOMING_MAX);
        return;
    }
    if (peers->net->tls) drop_older(peers, conn_identity(conn)->id);
    peers->incoming[i] = stream_take(conn, in_frame, in_closed, peers);
    if (!peers->incoming[i]) return;
    report_delay_begin(&peers->transits[i], conn_begun(conn));
    peers->refs++;
}

static void retry_closed(uv_handle_t *handle)
{
    peers_unref(handle->data);
}

void peers_stop(struct peers *peers)
{
    peers->stopping = true;
    hang_up(peers);
    close_spares(peers);
    for (unsigned i = 0; i < PEERS_INCOMING_MAX; i++)
        if (peers->incoming[i]) stream_close(peers->incoming[i]);
    uv_close((uv_handle_t *)&peers->retry, retry_closed);
}
