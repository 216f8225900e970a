/* Sends requests to the leader, for a manager that does not lead. Connections are kept for the next request.
 *
 * The leader takes them from a member of its group; this manager has checked its own client's role. */
#ifndef REGENT_MANAGER_OPS_FORWARD_H
#define REGENT_MANAGER_OPS_FORWARD_H

#include "lib/net/conn.h"
#include "proto/client.h"

enum { FORWARD_LINES_MAX = 16 };

/* 'answer' is to be released. NULL: none came; then 'is_sent' says whether the request may have arrived. */
typedef void forward_done_fn(void *arg, struct client_answer *answer, bool is_sent);

/* One connection, with at most one request. */
struct forward_line {
    struct conn *conn; /* NULL: unused. */
    struct stream *stream;
    char address[FSM_ADDRESS_SIZE]; /* Empty: it is closing. */
    uint64_t number;                /* Of its last request. */
    void *unsent;
    size_t unsent_size;
    forward_done_fn *done; /* NULL: idle. */
    void *arg;
};

/* All zero but for 'net', which is borrowed. */
struct forward {
    struct conn_net *net;
    struct forward_line lines[FORWARD_LINES_MAX];
};

/* Returns 0, and 'done' runs once, later; or -EAGAIN when all lines are busy, or -ENOMEM. */
int forward_send(struct forward *forward, const char *address, const struct client_request *request,
                 forward_done_fn *done, void *arg) MUST_CHECK;
/* Closes all lines. */
void forward_stop(struct forward *forward);

#endif
