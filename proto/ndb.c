/* Nodes and routes between structs and messages: ndb.h. */
#include "proto/ndb.h"

#include "fsm/channel.h"

Regent__Command__Nodes *nodes_write(struct nodes_message *room, const struct fsm_nodes *nodes)
{
    MUST(nodes->n <= FSM_NODES_MAX);
    regent__command__nodes__init(&room->body);
    for (uint8_t i = 0; i < nodes->n; i++) {
        Regent__Command__Node *m = room->pointers[i] = &room->nodes[i];

        regent__command__node__init(m);
        m->name = fields_bytes(nodes->list[i].name);
        m->role = (uint32_t)nodes->list[i].role;
        m->id = nodes->list[i].id;
        m->address = fields_bytes(nodes->list[i].address);
    }
    room->body.n_list = nodes->n;
    room->body.list = room->pointers;
    return nodes->n > 0 ? &room->body : NULL;
}

void nodes_read(struct fields *f, const Regent__Command__Nodes *m, struct fsm_nodes *nodes)
{
    if (m == NULL || !fields_message(f, "nodes", &m->base)) return;
    nodes->n = (uint8_t)fields_count(f, "nodes", m->n_list, FSM_NODES_MAX);
    for (uint8_t i = 0; i < nodes->n; i++) {
        if (!fields_message(f, "node", &m->list[i]->base)) return;
        FIELDS_TEXT(f, m->list[i]->name, nodes->list[i].name);
        nodes->list[i].role = FIELDS_ENUM(f, m->list[i]->role, fsm_node_role);
        nodes->list[i].id = fields_below(f, "node's id", m->list[i]->id, FSM_NODE_ID_MAX + 1);
        FIELDS_TEXT(f, m->list[i]->address, nodes->list[i].address);
    }
}

#define ROUTE_FIELDS(X)                                                                                               \
    X(sink_id) X(ids_mark) X(carries) X(fetches) X(due) X(until) X(carried) X(carried_from) X(has) X(has_at)

Regent__Command__Route *ndb_route_write(Regent__Command__Route *room, const struct fsm_route *route)
{
    regent__command__route__init(room);
#define X(field) room->field = route->field;
    ROUTE_FIELDS(X)
#undef X
    return fsm_route_is_set(route) ? room : NULL;
}

void ndb_route_read(struct fields *f, const Regent__Command__Route *m, struct fsm_route *route)
{
    if (m == NULL || !fields_message(f, "route", &m->base)) return;
#define X(field) route->field = m->field;
    ROUTE_FIELDS(X)
#undef X
}
