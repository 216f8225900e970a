/* The data and management nodes of an NDB cluster, as it is declared. PURE. */
#include <string.h>

#include "fsm/internal.h"

static const char *find_problem(const struct fsm_nodes *nodes, uint8_t at)
{
    const struct fsm_node *node = &nodes->list[at];

    if (!fsm_name_is_valid(node->name)) return "has no valid name";
    if (node->role <= fsm_node_role_none || node->role >= fsm_node_role_count) return "has no role";
    if (node->id == 0 || node->id > FSM_NODE_ID_MAX) return "has no valid id";
    if (node->role == NODE_DATA && node->address[0] != '\0') return "is a data node, and needs no address";
    if (node->role == NODE_MANAGEMENT && !fsm_address_is_valid(node->address)) {
        return "is a management node, and needs its address (host:1186)";
    }
    for (uint8_t i = 0; i < at; i++) {
        if (text_equal(nodes->list[i].name, node->name)) return "is declared twice";
        if (nodes->list[i].id == node->id) return "has the id of another node";
    }
    return NULL;
}

bool fsm_nodes_are_valid(const struct fsm_nodes *nodes, struct text *why)
{
    for (uint8_t i = 0; i < nodes->n; i++) {
        if (find_problem(nodes, i) == NULL) continue;
        text_addf(why, "node \"%s\" %s", nodes->list[i].name, find_problem(nodes, i));
        return false;
    }
    return true;
}

bool fsm_nodes_set(struct fsm_nodes *to, const struct fsm_nodes *from)
{
    struct fsm_nodes before = *to;

    if (to->n > 0) memset(to, 0, sizeof(*to)); /* Room that was never written costs no memory. */
    for (; to->n < from->n; to->n++) {
        struct fsm_node *node = &to->list[to->n];

        FSM_TEXT_SET(node->name, from->list[to->n].name);
        FSM_TEXT_SET(node->address, from->list[to->n].address);
        FSM_TEXT_SET(node->zone, from->list[to->n].zone);
        node->role = from->list[to->n].role;
        node->id = from->list[to->n].id;
    }
    return before.n != to->n || memcmp(before.list, to->list, sizeof(to->list)) != 0;
}
