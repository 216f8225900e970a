/* The state of an NDB cluster, and the health of its SQL nodes and other nodes: report.h. PURE. */
#include "fsm/channel.h"
#include "manager/ops/report.h"
#include "plan/channels.h"

const char *report_sql_node_health(const struct report_cluster *c, uint8_t server, const struct view_facts *facts,
                                   struct text *text)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    const char *obstacle = c->input != NULL ? ring_sql_node_obstacle(c->input, server, facts) : NULL;
    const struct fsm_plan *last = NULL;
    if (obstacle != NULL) text_add(text, obstacle);
    if (obstacle != NULL) return "attention";
    if (s->state == SERVER_MEMBER && text_equal(s->identity, facts->identity)) return "ok";
    const struct fsm_plan *plans = fsm_plans_of(c->state, fsm_cluster_index(c->state, c->cluster));
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        bool is_its = p->kind == PLAN_ENLIST && &c->state->clusters[p->cluster] == c->cluster && p->from == server;
        if (is_its && p->state != PLAN_STATE_RUNNING && (last == NULL || p->token > last->token)) last = p;
    }
    text_add(text, "it is not registered yet");
    if (last != NULL && last->state == PLAN_STATE_FAILED)
        text_addf(text, "; Regent retries: %s", PHRASE_SHOWN(last->reason));
    return "new";
}

const char *report_node_health(const struct report_cluster *c, const struct fsm_node *node, struct text *text)
{
    bool is_known = false;
    if (c->input != NULL && ring_node_works(c->input, node, &is_known)) return "ok";
    if (!is_known) text_add(text, "no SQL node can be asked about it");
    else if (node->role == NODE_DATA) text_add(text, "it is down or still starting, so its data has fewer copies");
    else text_add(text, "it is not connected to the data nodes, so no node can start, and none arbitrates: start it");
    return is_known ? "down" : "unknown";
}

json_t *report_nodes(const struct fsm_cluster *cluster, const struct report_cluster *c)
{
    json_t *list = json_array();
    for (const struct fsm_node *node = cluster->nodes.list; node < cluster->nodes.list + cluster->nodes.n; node++) {
        char reason[REPORT_TEXT_SIZE];
        struct text text = TEXT_ON(reason);
        json_t *one = json_pack("{s:s, s:s, s:i, s:o}", "name", node->name, "role", fsm_node_role_name(node->role),
                                "id", (int)node->id, "address", report_string(node->address));
        if (node->zone[0] != '\0') MUST(json_object_set_new(one, "zone", report_string(node->zone)) == 0);
        if (c != NULL) {
            MUST(json_object_set_new(one, "health", json_string(report_node_health(c, node, &text))) == 0);
            MUST(json_object_set_new(one, "reason", report_string(reason)) == 0);
        }
        MUST(json_array_append_new(list, one) == 0);
    }
    return list;
}

json_t *report_sql_node_ids(const struct fsm_cluster *cluster)
{
    uint32_t ids[FSM_SQL_NODE_IDS_MAX];
    if (cluster->flavour != FLAVOUR_NDB) return NULL;
    json_t *list = json_array();
    for (uint8_t i = 0, n = fsm_sql_node_ids(cluster, ids); i < n; i++) {
        MUST(json_array_append_new(list, json_integer(ids[i])) == 0);
    }
    return list;
}

bool report_ndb_is_down(const struct report_cluster *c, struct text *text)
{
    bool is_detached = false, is_tried = c->view != NULL;
    for (uint8_t i = 0; is_tried && i < c->cluster->servers_n; i++) {
        enum view_outcome outcome = c->view->managers[c->view->self].servers[i].outcome;
        if (report_facts(c->view, i) != NULL || view_outcome_is_alive(outcome)) return false;
        is_tried = outcome != VIEW_NONE;
        is_detached |= outcome == VIEW_DETACHED;
    }
    if (is_tried) text_add(text, is_detached ? "no SQL node reaches the data nodes" : "no SQL node answers");
    return is_tried;
}
