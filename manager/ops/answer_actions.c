/* What an operator can do with a cluster now, and why not the rest. Each action is tried out: trial.h. No sockets. */
#include "fsm/job.h"
#include "manager/ops/answer_private.h"
#include "manager/ops/trial.h"
#include "plan/privileged.h"

/* A request needs these, and any value gets the same answer. */
#define ANY_REASON "a trial"
#define ANY_BACKUP "a-trial-of-regent-actions"
#define ANY_ADDRESS "new.invalid:3306"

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
    if (answer_is_ruled_out(t->real, r, a)) return false;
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

/* NULL after a refusal. */
static const struct host_report *find_agent(const struct trial *t, const struct client_request *r,
                                            struct client_answer *a)
{
    const struct host_view *host = t->input.hosts[fsm_server_find(t->cluster, r->server)];
    if (answer_is_ruled_out(t->real, r, a)) return NULL;
    if (host != NULL && host->is_connected) return &host->report;
    say(a, CLIENT_REFUSED, "%s has no agent: start regent-agent on its host", r->server);
    return NULL;
}

/* A start also ends the maintenance that a stop has begun. */
static bool can_start(struct trial *t, struct client_request *r, struct client_answer *a)
{
    const struct host_report *agent = find_agent(t, r, a);
    if (agent == NULL) return false;
    bool is_in_maintenance = t->cluster->servers[fsm_server_find(t->cluster, r->server)].maintenance;
    if (!agent->is_running || is_in_maintenance) return is_possible(t, r, a);
    say(a, CLIENT_REFUSED, "%s runs already", r->server);
    return false;
}

/* A server that may not be stopped yet goes into maintenance first, so that is what could be refused. */
static bool can_stop(struct trial *t, struct client_request *r, struct client_answer *a)
{
    if (find_agent(t, r, a) == NULL) return false;
    if (fsm_job_problem(t->cluster, fsm_server_find(t->cluster, r->server), JOB_STOP) != NULL)
        r->op = CLIENT_MAINTENANCE_ON;
    return is_possible(t, r, a);
}

static bool can_back_up(struct trial *t, struct client_request *r, struct client_answer *a)
{
    (void)TEXT_COPY(r->job.backup, ANY_BACKUP);
    return is_possible(t, r, a);
}

/* Only the dry run asks the agent whether a backup can catch up. */
static bool can_restore(struct trial *t, struct client_request *r, struct client_answer *a)
{
    const struct host_report *agent = find_agent(t, r, a);
    if (agent == NULL) return false;
    if (agent->gauges.backups_n == 0 && !fsm_has_store(t->cluster)) {
        say(a, CLIENT_REFUSED, "the host of %s has no backup", r->server);
        return false;
    }
    (void)TEXT_COPY(r->job.backup, agent->gauges.backups_n > 0 ? agent->gauges.backups[0].name : ANY_BACKUP);
    return is_possible(t, r, a);
}

static bool can_register(struct trial *t, struct client_request *r, struct client_answer *a)
{
    r->act = SERVER_ACT_ENROL;
    return is_possible(t, r, a);
}

/* On a copy of its own: a trial does not take back the end of a plan. */
static bool can_abort(struct trial *t, struct client_request *r, struct client_answer *a)
{
    if (t->cluster->plan == 0) {
        say(a, CLIENT_REFUSED, "no plan runs on %s", r->cluster);
        return false;
    }
    struct trial *own = trial_new(t->real, t->cluster);
    r->number = t->cluster->plan;
    bool is = is_possible(own, r, a);
    trial_free(own);
    return is;
}

static bool can_forget(struct trial *t, struct client_request *r, struct client_answer *a)
{
    r->job.act = JOB_ACT_FORGET;
    if (t->cluster->servers[fsm_server_find(t->cluster, r->server)].agent == AGENT_KNOWN) return is_possible(t, r, a);
    say(a, CLIENT_REFUSED, "no agent of %s is known", r->server);
    return false;
}

enum { OF_CLUSTER = 1, OF_SERVER = 2, OF_BOTH = OF_CLUSTER | OF_SERVER };

/* Commands that depend on what the operator types, such as a new name, are not listed. */
static const struct action {
    const char *command;
    enum client_op op;
    unsigned of;
    enum fsm_job_kind job; /* The one that it begins. */
    const char *option;    /* The parameter that accepts a loss. */
    const char *idle;      /* After a name: why it would do nothing. */
    bool (*can)(struct trial *t, struct client_request *r, struct client_answer *a); /* NULL: is_possible(). */
} actions[] = {
    {"switchover", CLIENT_SWITCHOVER, .of = OF_BOTH},
    {"failover", CLIENT_FAILOVER, .of = OF_BOTH, .option = "accept_loss"},
    {"maintenance on", CLIENT_MAINTENANCE_ON, .of = OF_BOTH},
    {"maintenance off", CLIENT_MAINTENANCE_OFF, .of = OF_BOTH, .idle = "is not in maintenance"},
    {"cluster pause", CLIENT_CLUSTER_PAUSE, .of = OF_CLUSTER, .idle = "is paused already"},
    {"cluster resume", CLIENT_CLUSTER_RESUME, .of = OF_CLUSTER, .idle = "is not paused"},
    {"ack", CLIENT_ACK, .of = OF_CLUSTER, .idle = "is not braked after too many failovers"},
    {"server add", CLIENT_SERVER_ADD, .of = OF_CLUSTER, .can = can_add},
    {"adopt", CLIENT_ADOPT, .of = OF_CLUSTER, .option = "accept_loss"},
    {"plan abort", CLIENT_PLAN_ABORT, .of = OF_CLUSTER, .can = can_abort},
    {"cluster confirm", CLIENT_CLUSTER_CONFIRM, .of = OF_CLUSTER, .idle = "is confirmed already"},
    {"verify", CLIENT_VERIFY, .of = OF_CLUSTER},
    {"verification cancel", CLIENT_VERIFY_CANCEL, .of = OF_CLUSTER},
    {"server rejoin", CLIENT_SERVER_REJOIN, .of = OF_SERVER, .option = "discard"},
    {"server rebuild", CLIENT_JOB, .of = OF_SERVER, .job = JOB_REBUILD, .option = "discard"},
    {"server cancel", CLIENT_JOB, .of = OF_SERVER},
    {"agent forget", CLIENT_JOB, .of = OF_SERVER, .can = can_forget},
    {"server start", CLIENT_JOB, .of = OF_SERVER, .job = JOB_START, .can = can_start},
    {"server stop", CLIENT_JOB, .of = OF_SERVER, .job = JOB_STOP, .can = can_stop},
    {"server restart", CLIENT_JOB, .of = OF_SERVER, .job = JOB_STOP, .can = can_stop},
    {"server trust", CLIENT_SERVER_TRUST, .of = OF_SERVER},
    {"server enrol", CLIENT_SERVER_CHANGE, .of = OF_SERVER, .idle = "is registered already", .can = can_register},
    {"backup take", CLIENT_JOB, .of = OF_BOTH, .job = JOB_BACKUP, .can = can_back_up},
    {"backup prove", CLIENT_JOB, .of = OF_CLUSTER, .job = JOB_PROVE},
    {"backup restore", CLIENT_JOB, .of = OF_SERVER, .job = JOB_REBUILD, .option = "discard", .can = can_restore},
};

static bool can_do(struct trial *t, const struct action *action, struct client_request *r, struct client_answer *a)
{
    return action->can != NULL ? action->can(t, r, a) : is_possible(t, r, a);
}

static bool is_possible_with_loss(struct trial *t, const struct action *action, struct client_request *r)
{
    struct client_answer a = {0};
    r->accept_loss = true;
    r->job.flags = JOB_DISCARDS;
    return can_do(t, action, r, &a);
}

static json_t *judge(struct trial *t, const struct action *action, const char *server)
{
    struct client_request r = {.op = action->op, .for_s = 1, .job.kind = action->job};
    struct client_answer a = {0};
    char buffer[sizeof a.text];
    struct text reason = TEXT_ON(buffer);
    if (r.op == CLIENT_JOB) r.job.act = action->job != fsm_job_kind_none ? JOB_ACT_BEGIN : JOB_ACT_END;
    if (r.op == CLIENT_MAINTENANCE_ON || action->job == JOB_STOP) (void)TEXT_COPY(r.text, ANY_REASON);
    (void)TEXT_COPY(r.cluster, t->cluster->name);
    (void)TEXT_COPY(r.server, server != NULL ? server : "");
    bool is = can_do(t, action, &r, &a);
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
    if (!is && action->option != NULL && is_possible_with_loss(t, action, &r))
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
        if ((actions[i].of & OF_CLUSTER) != 0) MUST(json_array_append_new(list, judge(t, &actions[i], NULL)) == 0);
    }
    for (uint8_t s = 0; s < cluster->servers_n; s++) {
        for (size_t i = 0; i < ARRAY_LEN(actions); i++) {
            if ((actions[i].of & OF_SERVER) == 0) continue;
            MUST(json_array_append_new(list, judge(t, &actions[i], cluster->servers[s].name)) == 0);
        }
    }
    trial_free(t);
    attach(a, json_pack("{s:s, s:I, s:o}", "cluster", cluster->name, "epoch", (json_int_t)cluster->epoch, "actions",
                        list));
    return ANSWER_NOW;
}
