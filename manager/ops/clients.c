/* The client server. See clients.h. */
#include "manager/ops/clients.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "lib/log.h"
#include "lib/net/stream.h"

/* One connection. Memory lives until the stream is closed and no barrier or proposal points here. */
struct client {
    struct clients *owner;
    struct stream *stream; /* NULL: closed. */
    bool busy;             /* A barrier or a proposal is under way. */
    bool following;
    uint64_t frame_request; /* Request id of the frame to answer. */
    struct serve_call call;
};

struct clients {
    struct serve serve;
    struct client *all[CLIENTS_MAX];
    unsigned all_n;
    bool stopping;
};

struct clients *clients_new(struct consensus *consensus, const struct serve_hooks *hooks)
{
    struct clients *c = calloc(1, sizeof *c);
    if (!c) return NULL;
    c->serve.consensus = consensus;
    c->serve.hooks = *hooks;
    return c;
}

static void client_release(struct client *client)
{
    if (client->stream || client->busy) return;
    struct clients *c = client->owner;
    for (unsigned i = 0; i < CLIENTS_MAX; i++)
        if (c->all[i] == client) c->all[i] = NULL;
    c->all_n--;
    free(client);
}

/* A client that waits for our answer may be silent; any other only for a limited time. */
static void set_idle(struct client *client)
{
    if (client->stream) stream_set_idle(client->stream, client->busy || client->following ? 0 : CLIENTS_IDLE_MS);
}

/* Sends and releases the answer. */
static void send_answer(struct client *client, struct client_answer *answer)
{
    void *data = NULL;
    size_t size = 0;
    /* Everything in the answer is committed, so the client may use the index as 'since' of its next request. */
    answer->index = consensus_state(client->owner->serve.consensus)->index;
    int rc = client->stream ? client_answer_encode(answer, &data, &size) : -EPIPE;
    if (rc == 0) {
        struct frame_header header = {
            .body_size = (uint32_t)size, .type = CLIENT_FRAME_ANSWER, .request = client->frame_request};
        rc = size > FRAME_BODY_MAX ? -EMSGSIZE : stream_send(client->stream, &header, data);
    }
    if (rc == -EMSGSIZE || rc == -ENOMEM) {
        log_limited(LOG_LEVEL_WARN, "clients.answer", "text=\"an answer could not be sent: errno %d\"", -rc);
        stream_close(client->stream);
    }
    free(data);
    client_answer_fini(answer);
    set_idle(client);
}

static void on_answered(void *arg, struct client_answer *answer, bool follows)
{
    struct client *client = arg;
    client->busy = false;
    client->following = follows;
    send_answer(client, answer);
    client_release(client);
}

static void begin(struct client *client)
{
    client->busy = true;
    set_idle(client);
    serve_begin(&client->call);
}

/* Operators may request everything, and so may clients on the Unix socket, or on this host without TLS. Another manager
 * may only request what it needs to join; a member, which could write the log anyway, also forwards for its API. */
static bool may_ask(const struct client *client, const struct client_request *request, bool is_forwarded)
{
    const struct tls_identity *who = conn_identity(stream_conn(client->stream));
    const struct fsm_member *member = fsm_member_find(consensus_state(client->owner->serve.consensus), who->id);
    switch (who->role) {
    case TLS_NO_ROLE:
    case TLS_OPERATOR: return true;
    case TLS_MANAGER:
        if (is_forwarded) return member != NULL && !client_op_is(request->op, OP_SECRET);
        /* The other managers would refuse a certificate without the id of the token. */
        return request->op == CLIENT_VERSION || (request->op == CLIENT_MEMBER_JOIN && request->number == who->id);
    case TLS_AGENT: return false;
    }
    MUST_NOT_REACH();
}

static void tell_not_allowed(const struct client *client, struct text *text)
{
    const struct tls_identity *who = conn_identity(stream_conn(client->stream));
    unsigned long long id = client->call.request.number;
    if (who->role == TLS_MANAGER && client->call.request.op == CLIENT_MEMBER_JOIN) {
        text_addf(text, "The join token is for the id %llu, and the certificate of %s has the id %llu: issue one with "
                  "`regent pki issue manager %s --id %llu`.", id, who->name,
                  (unsigned long long)who->id, who->name, id);
        return;
    }
    text_addf(text, "The certificate of %s does not allow this: use that of an operator.", who->name);
}

/* The certificate is proven. The login is the client's word: the sandbox of the service hides the users of its host. A
 * member that forwards a request has named its client already. */
static void name_client(struct client *client, bool is_forwarded)
{
    const struct tls_identity *who = conn_identity(stream_conn(client->stream));
    struct client_request *request = &client->call.request;
    char login[FSM_BY_SIZE];
    if (is_forwarded && who->role != TLS_OPERATOR) return;
    (void)TEXT_COPY(login, request->by);
    for (char *c = login; *c != '\0'; c++) {
        if (!isgraph((unsigned char)*c) || *c == ':') *c = '?'; /* It must not look like a second name. */
    }
    struct text by = TEXT_ON(request->by);
    if (who->role != TLS_NO_ROLE) text_addf(&by, "certificate:%s", who->name);
    if (login[0] != '\0') text_addf(&by, "%slogin:%s", by.len > 0 ? " " : "", login);
    if (by.len == 0) text_add(&by, "login:?");
}

static void on_frame(void *arg, struct stream *stream, const struct frame_header *header, const uint8_t *body)
{
    struct client *client = arg;
    struct client_request *request = &client->call.request;
    struct err e = {0};
    if (client->busy || client->following) { /* One request at a time: our clients wait for the answer. */
        stream_close(stream);
        return;
    }
    client->frame_request = header->request;
    bool is_forwarded = header->type == CLIENT_FRAME_FORWARDED;
    int rc = header->type == CLIENT_FRAME_REQUEST || is_forwarded
                 ? client_request_decode(request, body, header->body_size, &e)
                 : err_set(&e, -EPROTO, "not a request");
    if (rc == 0 && may_ask(client, request, is_forwarded)) {
        name_client(client, is_forwarded);
        begin(client);
        return;
    }
    struct client_answer answer = {.code = rc == 0 ? CLIENT_REFUSED : CLIENT_USAGE};
    struct text text = TEXT_ON(answer.text);
    if (rc == 0) tell_not_allowed(client, &text);
    else text_addf(&text, "the manager does not understand the request (%s): is regent of another version?", e.text);
    send_answer(client, &answer);
}

static void on_closed(void *arg, struct stream *stream, const char *why)
{
    struct client *client = arg;
    (void)stream;
    (void)why;
    client->stream = NULL;
    client->call.is_abandoned = true;
    client_release(client);
}

void clients_accept(struct clients *clients, struct conn *conn)
{
    unsigned i = 0;
    while (i < CLIENTS_MAX && clients->all[i]) i++;
    struct client *client = i < CLIENTS_MAX && !clients->stopping ? calloc(1, sizeof *client) : NULL;
    if (!client) {
        conn_refuse(conn, CONN_REFUSED_LIMIT, "%d clients are connected", CLIENTS_MAX);
        return;
    }
    client->owner = clients;
    client->call = (struct serve_call){.serve = &clients->serve, .answered = on_answered, .arg = client};
    clients->all[i] = client;
    clients->all_n++;
    client->stream = stream_take(conn, on_frame, on_closed, client);
    if (client->stream) set_idle(client);
    else client_release(client);
}

static void serve_follower(struct client *client, const struct answer_world *world)
{
    struct client_answer answer;
    if (!world->node->established) {
        answer_not_leader(world, &answer);
        client->following = false;
        send_answer(client, &answer);
        return;
    }
    while (client->stream && stream_queued(client->stream) < FRAME_BODY_MAX &&
           answer_events_since(world, &client->call.request, &client->call.next_index, &answer))
        send_answer(client, &answer);
}

void clients_run(struct clients *clients)
{
    struct answer_world world;
    bool filled = false;
    for (unsigned i = 0; i < CLIENTS_MAX && clients->all_n > 0; i++) {
        struct client *client = clients->all[i];
        if (!client || !client->stream || !client->following) continue;
        if (!filled) serve_world(&clients->serve, &world);
        filled = true;
        serve_follower(client, &world);
    }
}

void clients_stop(struct clients *clients)
{
    clients->stopping = true;
    for (unsigned i = 0; i < CLIENTS_MAX; i++)
        if (clients->all[i] && clients->all[i]->stream) stream_close(clients->all[i]->stream);
}

void clients_free(struct clients *clients)
{
    if (!clients) return;
    for (unsigned i = 0; i < CLIENTS_MAX; i++) free(clients->all[i]);
    free(clients);
}
