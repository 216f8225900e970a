/* Requests about a cluster that is only watched: what it refuses, its opinions, and `cluster manage`. No sockets. */
#include <stdlib.h>

#include "manager/ops/answer_private.h"
#include "plan/watch.h"

bool answer_is_only_watched(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    const struct fsm_cluster *c = fsm_cluster_find(w->state, r->cluster);
    char why[FSM_TEXT_SIZE];
    if (c == NULL || !c->watch_only || client_op_is(r->op, OP_WHILE_WATCHED)) return false;
    if (!client_op_is(r->op, OP_CHANGES) && r->op != CLIENT_BINLOG_FIND) return false; /* A search needs an agent. */
    TEXT_FORMAT(why, FSM_ONLY_WATCHED, c->name, c->name);
    answer_refuse(a, FSM_UNSAFE, why);
    return true;
}

enum answer_kind answer_opinions(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    return answer_give(w, a, report_opinions(fsm_cluster_find(w->state, r->cluster)));
}

/* A cluster whose enrolment cannot begin would be neither watched nor protected. */
static bool is_ready(const struct answer_world *w, const struct plan_input *input, struct text *why)
{
    const struct fsm_cluster *c = &w->state->clusters[input->cluster];
    char group[FSM_NAME_SIZE + sizeof "-replication"];
    struct err e = {0};
    TEXT_FORMAT(group, "%s-replication", c->group);
    if (!w->reads_account(c->defaults_file, group, &e)) {
        text_addf(why, "%s lacks Regent's other accounts (%s): regent cluster manage %s --credentials FILE creates "
                       "them", w->node->name, e.text, c->name);
        return false;
    }
    struct plan_update *scratch = calloc(1, sizeof *scratch);
    MUST(scratch != NULL);
    bool can_enrol = watch_can_enrol(input, scratch);
    text_add(why, scratch->why);
    free(scratch);
    return can_enrol;
}

enum answer_kind answer_manage(const struct answer_world *w, const struct client_request *r,
                               struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *c = fsm_cluster_find(w->state, r->cluster);
    struct plan_input input;
    char buffer[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    if (answer_awaits_reading(w, r, &input, a)) return ANSWER_NOW;
    text_addf(&why, "%s stays watched: ", c->name);
    if (c->watch_only && !is_ready(w, &input, &why)) {
        answer_refuse(a, FSM_UNSAFE, buffer);
        return ANSWER_NOW;
    }
    command->kind = CMD_WATCH;
    (void)TEXT_COPY(command->u.watch.cluster, c->name);
    command->u.watch.act = WATCH_MANAGE;
    command->u.watch.changed = c->watch.changed;
    return ANSWER_PROPOSE;
}

void say_managed(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                 struct client_answer *a)
{
    (void)result;
    say(a, CLIENT_OK, "cluster %s is managed, and no other tool may change its replication; its servers are registered "
                      "now: `regent status %s`", r->cluster, r->cluster);
    answer_add_units(fsm_cluster_find(w->state, r->cluster), ". ", a);
}
