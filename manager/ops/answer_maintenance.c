/* Requests about maintenance, and the release of a brake: maintenance.h. No sockets. */
#include "fsm/brake.h"
#include "manager/ops/answer_private.h"
#include "manager/ops/maintenance.h"
#include "plan/maintenance.h"

const struct fsm_cluster *answer_resolve(const struct fsm_state *state, struct client_request *r,
                                         struct client_answer *a)
{
    const struct fsm_cluster *found = fsm_cluster_find(state, r->cluster);
    bool may_be_server = r->server[0] == '\0' && client_op_is(r->op, OP_ONE_NAME);
    if (found != NULL) return found;
    for (unsigned i = 0; may_be_server && i < FSM_CLUSTERS_MAX; i++) {
        const struct fsm_cluster *c = &state->clusters[i];
        if (!c->used || fsm_server_find(c, r->cluster) == FSM_SERVER_NONE) continue;
        if (found != NULL) {
            say(a, CLIENT_FAILED, "clusters %s and %s both have a server %s: name the cluster before the server",
                found->name, c->name, r->cluster);
            return NULL;
        }
        found = c;
    }
    if (found == NULL) {
        a->refusal = REFUSAL_NO_CLUSTER;
        say(a, CLIENT_FAILED, "no cluster%s \"%s\": see `regent status`", may_be_server ? " or server" : "",
            r->cluster);
        return NULL;
    }
    TEXT_COPY(r->server, r->cluster);
    TEXT_COPY(r->cluster, found->name);
    return found;
}

/* A new reading shows the temporary tables. But with a server in trouble, the pause must come before the repair. */
static bool whole_awaits_reading(const struct plan_input *input, const struct answer_world *w,
                                 struct client_request *read, struct client_answer *a)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    struct plan_input again;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (input->view->managers[input->view->self].servers[i].outcome != VIEW_OK) return false;
    }
    TEXT_COPY(read->server, cluster->servers[0].name);
    return answer_awaits_reading(w, read, &again, a);
}

static enum answer_kind judge(const struct answer_world *w, const struct fsm_cluster *cluster,
                              struct client_request *r, struct fsm_cmd_maintenance *c, struct client_answer *a)
{
    struct plan_input input;
    struct client_request read = *r;
    if (r->in_place && r->server[0] == '\0')
        return say(a, CLIENT_FAILED, "--in-place is for a master, and %s is a cluster", r->cluster);
    if (fsm_server_find(cluster, r->server) == FSM_SERVER_NONE) r->number = 0; /* No reading is judged. */
    if (answer_awaits_reading(w, r, &input, a)) return ANSWER_NOW;
    if (r->server[0] == '\0' && whole_awaits_reading(&input, w, &read, a)) return ANSWER_NOW;
    if (!maintenance_can_judge(&input)) {
        attach(a, json_pack("{s:s}", "result", fsm_code_name(FSM_BUSY)));
        return say(a, CLIENT_REFUSED, "plans run on %s: see `regent plan list`, and try again", cluster->name);
    }
    const char *problem = maintenance_judge(&input, c);
    if (problem == NULL) return ANSWER_PROPOSE;
    attach(a, json_pack("{s:s}", "result", fsm_code_name(FSM_UNSAFE)));
    return SAY_UNSAFE(a, "%s: %s", r->server, problem);
}

enum answer_kind answer_maintenance(const struct answer_world *w, const struct client_request *r,
                                    struct fsm_command *command, struct client_answer *a)
{
    struct client_request named = *r;
    const struct fsm_cluster *cluster = answer_resolve(w->state, &named, a);
    if (cluster == NULL) return ANSWER_NOW;
    if (r->op == CLIENT_ACK) {
        command->kind = CMD_ACK;
        TEXT_COPY(command->u.ack.cluster, cluster->name);
        return ANSWER_PROPOSE;
    }
    struct fsm_cmd_maintenance *c = &command->u.maintenance;
    if (!TEXT_COPY(c->reason, r->text))
        return say(a, CLIENT_FAILED, "a reason has at most %d bytes", FSM_REASON_SIZE - 1);
    command->kind = CMD_MAINTENANCE;
    TEXT_COPY(c->cluster, named.cluster);
    TEXT_COPY(c->server, named.server);
    c->act = r->op == CLIENT_MAINTENANCE_ON ? MAINTENANCE_ON : MAINTENANCE_OFF;
    c->for_s = r->for_s;
    c->is_in_place = r->in_place;
    return c->act == MAINTENANCE_ON ? judge(w, cluster, &named, c, a) : ANSWER_PROPOSE;
}

static void say_released(const struct fsm_cluster *cluster, bool was_set, struct text *t)
{
    enum fsm_brake other = fsm_brake_find(cluster);
    text_addf(t, "the brake %s of %s %s", fsm_brake_name(BRAKE_FAILOVERS), cluster->name,
              was_set ? "is released" : "was not set");
    if (other == BRAKE_NONE) return;
    text_add(t, "; still set: ");
    fsm_brake_describe(cluster, other, t);
}

/* It must not say that a server is back: Regent has not looked at it yet. 'server' is NULL for the cluster. */
static void say_ended(const struct fsm_cluster *cluster, const char *server, bool was_on, struct text *t)
{
    const char *name = server != NULL ? server : cluster->name;
    if (was_on) text_addf(t, "the maintenance of %s has ended", name);
    else text_addf(t, "%s was not in maintenance", name);
    if (fsm_window_runs(&cluster->window)) text_addf(t, "; the cluster %s still is in maintenance", cluster->name);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct fsm_server *s = &cluster->servers[i];
        if (s->window.phase == WINDOW_RETURNING && server != NULL && text_equal(s->name, server))
            text_addf(t, "; Regent checks %s before it takes it back", s->name);
        if (fsm_window_runs(&s->window)) text_addf(t, "; %s still is in maintenance", s->name);
        if (s->stopped != fsm_thread_none) text_addf(t, "; %s was stopped by hand, and stays so", s->name);
    }
}

void answer_maintenance_applied(const struct answer_world *w, const struct client_request *r,
                                const struct fsm_result *result, struct client_answer *a)
{
    struct client_request named = *r;
    const struct fsm_cluster *cluster = answer_resolve(w->state, &named, a);
    if (cluster == NULL) return;
    struct text t = TEXT_ON(a->text);
    const char *server = named.server[0] != '\0' ? named.server : NULL;
    if (r->op == CLIENT_ACK) say_released(cluster, result->value != 0, &t);
    if (r->op == CLIENT_MAINTENANCE_OFF) say_ended(cluster, server, result->value != 0, &t);
    json_t *json = json_pack("{s:s, s:I, s:b, s:s, s:s?}", "result", fsm_code_name(FSM_OK), "index",
                             (json_int_t)result->index, "repeated", (int)result->repeated, "cluster", cluster->name,
                             "server", server);
    answer_add_warning(r, cluster, NULL, json);
    attach(a, json);
}
