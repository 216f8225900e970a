/* The details of a dry run of a failover or switchover, as JSON: the candidates, and the SQL for each server. */
#include <stdlib.h>

#include "manager/ops/answer_private.h"
#include "mysql/outline.h"
#include "plan/preview.h"

static json_t *list_candidates(const struct plan_input *input, const struct client_request *r)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    struct preview_candidate all[FSM_SERVERS_MAX];
    enum fsm_plan_kind kind = r->op == CLIENT_SWITCHOVER ? PLAN_SWITCHOVER : PLAN_FAILOVER;
    unsigned n = preview_candidates(input, kind, fsm_server_find(cluster, r->server), all);
    json_t *list = json_array();
    for (unsigned i = 0; i < n; i++) {
        json_t *one = json_pack("{s:s, s:o, s:s}", "server", cluster->servers[all[i].server].name, "rank",
                                all[i].rank != 0 ? json_integer(all[i].rank) : json_null(), "reason", all[i].reason);
        MUST(json_array_append_new(list, one) == 0);
    }
    return list;
}

struct statements {
    enum fsm_flavour flavour;
    struct text sql;
};

static void add_verb(void *arg, const struct verb *verb, const struct view_facts *facts)
{
    struct statements *s = arg;
    verb_outline(s->flavour, verb, facts, &s->sql);
}

static json_t *list_statements(const struct plan_input *input, const struct fsm_command *command)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    json_t *list = json_array();
    for (uint8_t i = 0; command->kind == CMD_PLAN_BEGIN && i < cluster->servers_n; i++) {
        char buffer[2048];
        struct statements s = {cluster->flavour, TEXT_ON(buffer)};
        preview_verbs(input, &command->u.plan_begin, i, add_verb, &s);
        json_t *one = json_pack("{s:s, s:o}", "server", cluster->servers[i].name, "statements", report_lines(buffer));
        MUST(json_array_append_new(list, one) == 0);
    }
    return list;
}

void answer_add_preview(const struct plan_input *input, const struct client_request *r,
                        const struct fsm_command *command, struct client_answer *a)
{
    json_t *json = json_loads(a->json, 0, NULL);
    json_int_t epoch = (json_int_t)input->state->clusters[input->cluster].epoch;
    MUST(json_object_set_new(json, "epoch", json_integer(epoch)) == 0);
    if (r->op != CLIENT_ADOPT) { /* There the operator has chosen the server, and promoted it. */
        MUST(json_object_set_new(json, "candidates", list_candidates(input, r)) == 0);
        MUST(json_object_set_new(json, "sql", list_statements(input, command)) == 0);
    }
    free(a->json);
    attach(a, json);
}
