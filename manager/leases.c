/* Answers requests for leases: leases.h. */
#include "manager/leases.h"

#include <stdlib.h>

#include "lib/net/stream.h"
#include "plan/lease.h"
#include "proto/agent.h"

enum { HOLDERS_MAX = 8 * FSM_CLUSTERS_MAX, FIRST_MS = 5000 };

struct holder {
    struct leases *owner;
    struct stream *stream; /* NULL: closed. */
    bool is_waiting;       /* For a barrier. */
    uint64_t number;
    struct host_lease_request request;
};

struct leases {
    struct consensus *consensus;
    struct holder all[HOLDERS_MAX];
    bool is_stopping;
};

struct leases *leases_new(struct consensus *consensus)
{
    struct leases *leases = calloc(1, sizeof *leases);
    if (leases != NULL) leases->consensus = consensus;
    return leases;
}

static void on_barrier(void *arg, int status, uint64_t index)
{
    struct holder *h = arg;
    struct host_lease answer = {.verdict = HOST_LEASE_UNKNOWN};
    struct raft_node_status node;
    void *data = NULL;
    size_t size = 0;
    (void)index;
    h->is_waiting = false;
    if (h->stream == NULL || h->owner->is_stopping) return;
    if (status == 0) {
        lease_answer(consensus_state(h->owner->consensus), &h->request, &answer);
    } else {
        raft_node_status(consensus_node(h->owner->consensus), &node);
        if (node.leader_id != 0 && node.leader_id != node.id) (void)TEXT_COPY(answer.leader, node.leader_address);
    }
    if (answer.length_ms > FIRST_MS) stream_set_idle(h->stream, answer.length_ms);
    int rv = agent_lease_encode(&answer, &data, &size);
    struct frame_header header = {.body_size = (uint32_t)size, .type = LEASE_FRAME_ANSWER, .request = h->number};
    if (rv != 0 || stream_send(h->stream, &header, data) != 0) stream_close(h->stream);
    free(data);
}

static void on_frame(void *arg, struct stream *stream, const struct frame_header *header, const uint8_t *body)
{
    struct holder *h = arg;
    struct conn *conn = stream_conn(stream);
    struct host_lease_request request;
    struct err e = {.text = "no request for a lease, or a second one"};
    if (header->type != LEASE_FRAME_REQUEST || h->is_waiting ||
        agent_lease_request_decode(&request, body, header->body_size, &e) != 0) {
        conn_refuse(conn, CONN_REFUSED_BYTES, "%s", e.text);
    } else if (!host_is_named(conn_identity(conn)->name, request.cluster, request.server)) {
        conn_refuse(conn, CONN_REFUSED_ID, "it asks for the lease of another server than its certificate names");
    } else {
        h->request = request;
        h->number = header->request;
        h->is_waiting = true;
        int rv = raft_node_barrier(consensus_node(h->owner->consensus), on_barrier, h);
        if (rv != 0) on_barrier(h, rv, 0);
    }
}

static void on_closed(void *arg, struct stream *stream, const char *why)
{
    (void)stream;
    (void)why;
    ((struct holder *)arg)->stream = NULL;
}

void leases_accept(struct leases *leases, struct conn *conn)
{
    struct holder *h = leases->all;
    while (h < leases->all + HOLDERS_MAX && (h->stream != NULL || h->is_waiting)) h++;
    if (h == leases->all + HOLDERS_MAX || leases->is_stopping) {
        conn_refuse(conn, CONN_REFUSED_LIMIT, "%d agents ask for leases", HOLDERS_MAX);
        return;
    }
    h->owner = leases;
    h->stream = stream_take(conn, on_frame, on_closed, h);
    if (h->stream != NULL) stream_set_idle(h->stream, FIRST_MS);
}

void leases_stop(struct leases *leases)
{
    leases->is_stopping = true;
    for (struct holder *h = leases->all; h < leases->all + HOLDERS_MAX; h++)
        if (h->stream != NULL) stream_close(h->stream);
}

void leases_free(struct leases *leases)
{
    free(leases);
}
