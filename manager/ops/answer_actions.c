/* What an operator can do with a cluster now, and why not the rest. Each action is tried out: trial.h. No sockets. */
#include "manager/ops/answer_private.h"
#include "manager/ops/trial.h"
#include "plan/privileged.h"

/* A request needs these, and any value gets the same answer. */
#define ANY_REASON "a trial"
#define ANY_ADDRESS "new.invalid:3306"

struct action {
    const char *command;
    enum client_op op;
    enum fsm_job_act act;
    bool is_for_cluster, is_for_server;
    const char *option; /* The parameter that accepts a loss. */
    const char *idle;   /* After a name: why it would do nothing. */
};

static const struct action actions[] = {
    {"switchover", CLIENT_SWITCHOVER, 0, true, true, NULL, NULL},
    {"failover", CLIENT_FAILOVER, 0, true, true, "accept_loss", NULL},
    {"maintenance on", CLIENT_MAINTENANCE_ON, 0, true, true, NULL, NULL},
    {"maintenance off", CLIENT_MAINTENANCE_OFF, 0, true, true, NULL, "is not in maintenance"},
    {"cluster pause", CLIENT_CLUSTER_PAUSE, 0, true, false, NULL, "is paused already"},
    {"cluster resume", CLIENT_CLUSTER_RESUME, 0, true, false, NULL, "is not paused"},
    {"ack", CLIENT_ACK, 0, true, false, NULL, "is not braked after too many failovers"},
    {"server add", CLIENT_SERVER_ADD, 0, true, false, NULL, NULL},
    {"server rejoin", CLIENT_SERVER_REJOIN, 0, false, true, "discard", NULL},
    {"server rebuild", CLIENT_JOB, JOB_ACT_BEGIN, false, true, "discard", NULL},
    {"server cancel", CLIENT_JOB, JOB_ACT_END, false, true, NULL, NULL},
};

static bool is_possible(struct trial *t, const struct client_request *r, struct client_answer *a)
{
    bool is = trial_run(t, r, a);
    client_answer_fini(a);
    return is;
}

/* The operator has not named a host yet, so one whose agent waits is enough. Its databases only need --anyway. */
static bool can_add(struct trial *t, struct client_request *r, struct client_answer *a)
{
    const struct host_view *host;
    if (answer_is_not_for_ndb(t->real, r, a)) return false;
    say(a, CLIENT_REFUSED, "no new host waits: start regent-agent on one, with `cluster: %s` and a new name as "
                           "`server`", r->cluster);
    r->anyway = true;
    for (unsigned i = 0; (host = t->real->agent_at(t->real->ctx, i)) != NULL; i++) {
        uint8_t server = fsm_server_find(t->cluster, host->report.server);
        const struct fsm_server *s = server != FSM_SERVER_NONE ? &t->cluster->servers[server] : NULL;
        if (!host->is_connected || !text_equal(host->report.cluster, r->cluster)) continue;
        if (s != NULL && s->identity[0] != '\0') continue;
        (void)TEXT_COPY(r->server, host->report.server);
        (void)TEXT_COPY(r->text, s != NULL ? s->address : ANY_ADDRESS);
        if (is_possible(t, r, a)) return true;
    }
    return false;
}

static bool is_possible_with_loss(struct trial *t, struct client_request *r)
{
    struct client_answer a;
    r->accept_loss = true;
    r->job.flags = JOB_DISCARDS;
    return is_possible(t, r, &a);
}

static json_t *judge(struct trial *t, const struct action *action, const char *server)
{
    struct client_request r = {.op = action->op, .for_s = 1, .text = ANY_REASON, .job.act = action->act};
    struct client_answer a = {0};
    char buffer[sizeof a.text];
    struct text reason = TEXT_ON(buffer);
    if (action->act == JOB_ACT_BEGIN) r.job.kind = JOB_REBUILD;
    (void)TEXT_COPY(r.cluster, t->cluster->name);
    (void)TEXT_COPY(r.server, server != NULL ? server : "");
    bool is = r.op == CLIENT_SERVER_ADD ? can_add(t, &r, &a) : is_possible(t, &r, &a);
    if (!is) text_add(&reason, answer_reason(&a));
    if (is && action->idle != NULL && !trial_has_effect(t)) {
        text_addf(&reason, "%s %s", server != NULL ? server : r.cluster, action->idle);
        is = false;
    }
    bool switches_over = is && (r.op == CLIENT_SWITCHOVER || t->move.kind == PLAN_SWITCHOVER);
    bool is_held = switches_over && privileged_refuses_switchover(t->cluster, t->input.view, &reason);
    if (is_held) is = false;
    json_t *json = json_pack("{s:s, s:s?, s:b, s:o}", "command", action->command, "server", server, "possible", (int)is,
                             "reason", report_string(buffer));
    if (is_held) MUST(json_object_set_new(json, "needs", json_string("anyway")) == 0);
    if (!is && action->option != NULL && is_possible_with_loss(t, &r))
        MUST(json_object_set_new(json, "needs", json_string(action->option)) == 0);
    return json;
}

enum answer_kind answer_actions(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    if (!w->node->established)
        return say(a, CLIENT_NO_LEADER, "%s knows no leader, so nothing can be done now", w->node->name);
    const struct fsm_cluster *cluster = answer_find_cluster(w, r, a);
    if (cluster == NULL) return ANSWER_NOW;
    struct trial *t = trial_new(w, cluster);
    json_t *list = json_array();
    for (size_t i = 0; i < ARRAY_LEN(actions); i++) {
        if (actions[i].is_for_cluster) MUST(json_array_append_new(list, judge(t, &actions[i], NULL)) == 0);
    }
    for (uint8_t s = 0; s < cluster->servers_n; s++) {
        for (size_t i = 0; i < ARRAY_LEN(actions); i++) {
            if (!actions[i].is_for_server) continue;
            MUST(json_array_append_new(list, judge(t, &actions[i], cluster->servers[s].name)) == 0);
        }
    }
    trial_free(t);
    attach(a, json_pack("{s:s, s:I, s:o}", "cluster", cluster->name, "epoch", (json_int_t)cluster->epoch, "actions",
                        list));
    return ANSWER_NOW;
}
