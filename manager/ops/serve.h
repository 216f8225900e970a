/* Carries out a request, whichever transport brought it: waits for the Raft barrier, the proposal or the hand-over
 * that manager/ops/answer.h asks for, then returns the answer.
 *
 * A transport (manager/ops/clients.c) decodes the request, checks that its client is allowed to make it, and encodes
 * the answer. Loop thread only. */
#ifndef REGENT_MANAGER_OPS_SERVE_H
#define REGENT_MANAGER_OPS_SERVE_H

#include "manager/group/consensus.h"
#include "manager/ops/answer.h"

struct serve_hooks {
    void *arg;
    /* Fills what the answers are made from, as of now; borrowed until the next round. */
    void (*world)(void *arg, struct answer_world *world);
    struct procedures *procedures;
};

/* Shared by the calls of a transport. */
struct serve {
    struct consensus *consensus;
    struct serve_hooks hooks;
    struct fsm_command command; /* Scratch. */
};

/* One request. The transport fills it, and keeps it until it is answered. */
struct serve_call {
    struct serve *serve;
    struct client_request request;
    /* Called once, possibly within serve_begin(). It releases '*answer', and may free the call. 'follows': the client
     * wants later events too, which answer_events_since() gives from 'next_index' on. */
    void (*answered)(void *arg, struct client_answer *answer, bool follows);
    void *arg;
    bool is_abandoned; /* The client has left: a request that still waits for its barrier is not carried out. */
    uint64_t next_index;
};

/* Begins call->request. */
void serve_begin(struct serve_call *call);
/* Fills '*world' as of now. */
void serve_world(const struct serve *serve, struct answer_world *world);

#endif
