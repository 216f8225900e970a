/* Sends requests to the group: finds the leader and stays with it, over elections and lost connections.
 *
 * The client library: `regent` and test tools use it. It is blocking, and one asker belongs to one thread. */
#ifndef REGENT_PROTO_CLIENT_ASK_H
#define REGENT_PROTO_CLIENT_ASK_H

#include "proto/client/connect.h"

enum { ASK_ENDPOINTS_MAX = 8, ASK_MEMBERS_MAX = 8, ASK_PATIENCE_MS = 5000, ASK_DEAD_MS = 1000 };

struct asker {
    int64_t patience_ms; /* Time limit of one asker_ask(); ASK_PATIENCE_MS unless the caller sets it. */
    int64_t dead_ms;     /* The same while no manager answered at all and no change was sent; ASK_DEAD_MS, likewise. */
    char login[FSM_NAME_SIZE]; /* Of the operator, if the caller sets it. */
    bool takes_login;          /* The group is of a version that does. */
    unsigned endpoints_n;
    char endpoints[ASK_ENDPOINTS_MAX][FSM_PATH_SIZE];
    unsigned members_n; /* Addresses of the group, as a manager reported them: tried after the endpoints. */
    char members[ASK_MEMBERS_MAX][FSM_ADDRESS_SIZE];
    bool has_said_hello;
    unsigned next;                 /* Endpoint or member to try next. */
    char leader[FSM_ADDRESS_SIZE]; /* The leader that a manager named; empty: not known. */
    struct link link;
    struct fsm_request_id id; /* Of the last request that changes something. */
    uint64_t index;           /* Highest index that a manager reported: everything up to it is committed. */
};

/* 'list': addresses separated by commas. Returns 0; or -EINVAL with a text. Then asker_fini(). */
int asker_init(struct asker *k, const char *list, struct err *e) MUST_CHECK;
/* TCP uses the certificates in 'dir' (link_set_tls_dir()). Returns 0, or -ENAMETOOLONG with a text. */
int asker_set_tls_dir(struct asker *k, const char *dir, struct err *e) MUST_CHECK;
/* Closes the connection and forgets certificates; harmless when repeated. */
void asker_fini(struct asker *k);

/* Asks until there is an answer of the leader, at most k->patience_ms. Returns the answer's code; or without any answer
 * CLIENT_NO_LEADER.
 *
 * A request that changes something gets a fresh id, and is repeated under that id when its answer was lost: it is done
 * once, or not at all. CLIENT_UNKNOWN when it was sent and no manager could report its result in time, or the managers
 * have forgotten it. r->id then identifies the request.
 * Before a change, and before it follows events, it asks a manager for the addresses of the group: when that manager
 * ends later, the others are asked in its place.
 * 'a' is always initialised and has a text then; client_answer_fini() it.
 * 'stale_ok': without a leader, take the memory of one manager (code CLIENT_NO_LEADER, with JSON). */
enum client_code asker_ask(struct asker *k, struct client_request *r, bool stale_ok, struct client_answer *a);
/* The same under the client and seq that r->id has, and without waiting for the group's version. */
enum client_code asker_ask_with_id(struct asker *k, struct client_request *r, bool stale_ok, struct client_answer *a);

/* After asker_ask() gave CLIENT_MORE: waits up to 'ms' for the next. CLIENT_MORE; or another code when the stream ended
 * (CLIENT_NO_LEADER with an empty text when nothing came: ask again from where you are). */
enum client_code asker_more(struct asker *k, int64_t ms, struct client_answer *a);

#endif
