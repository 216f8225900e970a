/* The nodes of NDB clusters and their channels' routes, in commands, snapshots and requests. Private to proto/. */
#ifndef REGENT_PROTO_NDB_H
#define REGENT_PROTO_NDB_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/fields.h"

/* Room for the message. It borrows the texts of the struct that it was written from. */
struct nodes_message {
    Regent__Command__Nodes body;
    Regent__Command__Node nodes[FSM_NODES_MAX], *pointers[FSM_NODES_MAX];
};

/* The writers return NULL for a struct that is all zero, and the readers take NULL: only NDB has these parts. */
Regent__Command__Nodes *nodes_write(struct nodes_message *room, const struct fsm_nodes *nodes);
void nodes_read(struct fields *f, const Regent__Command__Nodes *m, struct fsm_nodes *nodes);
Regent__Command__Route *ndb_route_write(Regent__Command__Route *room, const struct fsm_route *route);
void ndb_route_read(struct fields *f, const Regent__Command__Route *m, struct fsm_route *route);

#endif
