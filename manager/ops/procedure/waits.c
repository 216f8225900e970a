/* What the stages of a procedure wait for. Scripts rely on these conditions: after `maintenance on` the server may be
 * stopped, after `maintenance off` it works again. They read the JSON that all releases give. */
#include <inttypes.h>

#include "fsm/job.h"
#include "manager/ops/procedure/stages.h"
#include "manager/ops/report.h"
#include "plan/dry_run.h"

enum {
    AGENT_MS = 3000,  /* After an election the agents need a moment. */
    BROKEN_MS = 5000, /* A probe may show an error of a channel from before the change, or one that a retry ends. */
    NEW_BROKEN_MS = 20000, /* For three attempts: a busy server misses probes while its first link is set up. */
};

static bool has(json_t *object, const char *key, const char *value)
{
    return text_equal(text_at(object, key), value);
}

static enum client_code skip_to(struct look *l, enum procedure_stage stage)
{
    l->then = stage;
    return CLIENT_OK;
}

static bool is_master(const struct look *l)
{
    return has(l->cluster, "master", l->p->order.server);
}

static json_t *window_of(json_t *subject)
{
    return json_object_get(subject, "maintenance");
}

/* --- plans, jobs and verifications --- */

static enum client_code judge_plan(struct look *l)
{
    json_t *plan = l->seen = l->answer;
    if (l->p->end == END_OF_PLAN) stage_set_result(l->p, json_incref(plan));
    else l->then = STAGE_GRANT;
    if (has(plan, "state", "finished")) return CLIENT_OK;
    if (has(plan, "state", "running")) {
        text_addf(&l->text, "the plan has not ended yet, and the managers continue it: `regent plan show %" PRIu64 "`",
                  number_at(plan, "token"));
        return CLIENT_MORE;
    }
    text_add(&l->text, text_at(plan, "reason"));
    return flag_at(plan, "undone") ? CLIENT_REFUSED : CLIENT_FAILED;
}

/* A client of the API must not be told to repeat its call: the result will not come back. */
static enum client_code judge_superseded(struct look *l, const char *what)
{
    text_addf(&l->text, "the %s has ended, and another one has begun: `regent events` has its result", what);
    return stage_is_for_api(l->p) ? CLIENT_FAILED : CLIENT_UNKNOWN;
}

/* The retries of a rebuild or start have greater ids. The leader may have chosen the server. */
static json_t *find_worker(const struct look *l, enum procedure_stage begun_by)
{
    uint64_t first = number_at(stage_before(l->p), begun_by == STAGE_RECOVERY ? "id" : "token");
    enum fsm_job_kind kind = l->p->order.job.kind;
    json_t *server;
    size_t i;
    if (begun_by == STAGE_START) kind = JOB_START;
    if (begun_by == STAGE_RECOVERY) kind = JOB_REBUILD;
    bool is_retried = kind == JOB_REBUILD || kind == JOB_START;
    json_array_foreach(json_object_get(l->cluster, "servers"), i, server)
    {
        json_t *job = json_object_get(server, "job");
        if (!has(job, "kind", fsm_job_kind_name(kind))) continue;
        if (number_at(job, "id") == first) return server;
        if (is_retried && number_at(job, "id") > first && server == l->subject) return server;
    }
    return NULL;
}

/* The job that restores a cluster counts as running until the master is writable. */
static enum client_code judge_restore(struct look *l, json_t *restore)
{
    const char *master = text_at(l->cluster, "master");
    json_t *server, *job = json_object_get(find_named(l->cluster, "servers", master), "job");
    size_t i;
    json_array_foreach(json_object_get(l->cluster, "servers"), i, server)
    {
        if (flag_at(json_object_get(server, "job"), "working")) l->p->progress_at = l->p->now;
    }
    if (has(restore, "state", "finished")) {
        text_addf(&l->text, "%s is restored: %s is its master, in epoch %" PRIu64, l->p->order.cluster, master,
                  number_at(l->cluster, "epoch"));
        if (!has(restore, "text", "")) text_addf(&l->text, "; %s", text_at(restore, "text"));
        text_add(&l->text, ". Its agents rebuild any other replicas, and keep all old data.");
    } else {
        text_addf(&l->text, "%s: %s", l->p->order.cluster, text_at(l->cluster, "text"));
    }
    (void)json_object_update_new(job, json_pack("{s:O, s:O, s:s, s:s, s:s, s:o}", "id", json_object_get(restore, "job"),
                                                "state", json_object_get(restore, "state"), "server", master, "kind",
                                                fsm_job_kind_name(JOB_REBUILD), "peer", "", "text",
                                                report_string(l->text.base)));
    stage_set_result(l->p, json_incref(job));
    if (has(restore, "state", "failed")) return CLIENT_FAILED;
    l->seen = l->cluster;
    return has(restore, "state", "finished") ? CLIENT_OK : CLIENT_MORE;
}

/* The agent knows where the mysqld of a finished restore is. A new leader may not have heard from it yet. */
static enum client_code judge_beside(struct look *l, json_t *server, json_t *job)
{
    json_t *socket = json_object_get(json_object_get(server, "agent"), "beside_socket");
    if (socket != NULL && json_object_set(job, "socket", socket) == 0) return CLIENT_OK;
    text_add(&l->text, "the data is restored, but its agent has not said where; see `regent agent list`");
    return CLIENT_MORE;
}

static enum client_code judge_job(struct look *l)
{
    json_t *restore = json_object_get(l->cluster, "restore");
    bool is_restore = restore != NULL && number_at(restore, "job") == number_at(stage_before(l->p), "token");
    if (is_restore) return judge_restore(l, restore);
    enum procedure_stage begun_by = procedure_stage_at(l->p, l->p->at - 1);
    json_t *server = find_worker(l, begun_by), *job = l->seen = json_object_get(server, "job");
    if (server == NULL) return judge_superseded(l, "job");
    (void)json_object_set(job, "server", json_object_get(server, "name"));
    if (begun_by != STAGE_RECOVERY) stage_set_result(l->p, json_incref(job));
    bool leaves_mysqld = l->p->order.job.kind == JOB_BESIDE && (l->p->order.job.flags & JOB_REMOVES) == 0;
    if (has(job, "state", "finished")) return leaves_mysqld ? judge_beside(l, server, job) : CLIENT_OK;
    if (!has(job, "state", "running") && !flag_at(job, "retries")) {
        text_add(&l->text, text_at(job, "text"));
        return CLIENT_FAILED;
    }
    if (flag_at(job, "working")) {
        l->p->progress_at = l->p->now;
        text_add(&l->text, "the job has not ended yet, and the managers continue it");
        return CLIENT_MORE;
    }
    json_t *problem = json_array_get(json_object_get(json_object_get(server, "agent"), "problems"), 0);
    text_addf(&l->text, "the job waits, and the managers continue it; see `regent status`: %s",
              json_is_string(problem) ? json_string_value(problem) : text_at(server, "reason"));
    return CLIENT_MORE;
}

/* Its result shows rows, so the API must not wait for it. */
static enum client_code judge_verification(struct look *l)
{
    json_t *v = json_object_get(l->answer, "verification");
    if (number_at(v, "id") != number_at(stage_before(l->p), "token")) return judge_superseded(l, "verification");
    l->seen = l->answer;
    stage_set_result(l->p, json_incref(l->answer));
    l->p->progress_at = l->p->now;
    if (has(v, "state", "running")) return CLIENT_MORE;
    if (has(v, "state", "same") || has(v, "state", "repaired")) return CLIENT_OK;
    return has(v, "state", "incomplete") ? CLIENT_UNKNOWN : CLIENT_FAILED;
}

/* The managers have their own time limits for it. */
static enum client_code judge_roll(struct look *l)
{
    json_t *roll = json_object_get(l->cluster, "restart");
    if (number_at(roll, "id") != number_at(stage_before(l->p), "token")) return judge_superseded(l, "restart");
    l->seen = roll;
    l->p->progress_at = l->p->now;
    stage_set_result(l->p, json_incref(roll));
    text_add(&l->text, text_at(roll, "text"));
    if (has(roll, "state", "running")) return CLIENT_MORE;
    if (has(roll, "state", "failed")) text_add(&l->text, ". Repeat this command to resume");
    return has(roll, "state", "finished") ? CLIENT_OK : CLIENT_FAILED;
}

static enum client_code judge_options(struct look *l)
{
    json_t *change = json_object_get(l->cluster, "options_change");
    if (number_at(change, "id") != number_at(stage_before(l->p), "token")) return judge_superseded(l, "change");
    l->seen = change;
    l->p->progress_at = l->p->now;
    stage_set_result(l->p, json_incref(change));
    text_add(&l->text, text_at(change, "text"));
    if (has(change, "state", "running")) return CLIENT_MORE;
    return has(change, "state", "finished") ? CLIENT_OK : CLIENT_FAILED;
}

/* --- into maintenance --- */

/* From then on an agent that is stopped removes the rules of its lease. The lease of a master that is lost with its
 * agent may be the only fence, so the managers keep it (plan/jobs/lease.c); any other they drop at once. */
static enum client_code judge_lease(struct look *l)
{
    enum { DROP_MS = 3000 };
    const char *name = text_at(l->cluster, "master");
    json_t *lease = json_object_get(l->cluster, "lease"), *master = find_named(l->cluster, "servers", name);
    if (l->subject != l->cluster && !is_master(l)) return CLIENT_OK;
    if (!has(lease, "state", "asked") && !has(lease, "state", "held")) return CLIENT_OK;
    bool has_agent = flag_at(json_object_get(master, "agent"), "connected");
    if (!has_agent && mono_since_ms(l->p->now, l->p->stage_at) >= DROP_MS) {
        text_addf(&l->text, "the agent of %s is out of reach and its lease stays, so do not stop the firewall there",
                  name);
        return CLIENT_OK;
    }
    text_addf(&l->text, "the lease of %s is not lifted yet, so do not stop its agent: see `regent status`", name);
    return CLIENT_MORE;
}

static void add_window_to_result(const struct look *l)
{
    json_t *window = window_of(l->subject);
    if (l->p->end != END_OF_PREPARATION && l->p->end != END_OF_RETURN) return;
    (void)json_object_set(l->p->result, "maintenance", window != NULL ? window : json_null());
}

static bool has_temporary_tables(const struct look *l)
{
    return number_at(window_of(l->subject), "temporary_tables") > 0;
}

static enum client_code judge_grant(struct look *l)
{
    json_t *window = window_of(l->subject);
    bool is_on = has(window, "phase", "on");
    add_window_to_result(l);
    if (!is_on && !has(window, "phase", "preparing")) {
        text_add(&l->text, "the maintenance has ended already, so stop no server: see `regent events`");
        return CLIENT_FAILED;
    }
    if (is_on && judge_lease(l) != CLIENT_OK) return CLIENT_MORE;
    if (l->text.len > 0) text_add(&l->text, "; ");
    text_addf(&l->text, "%s is %s", text_at(l->subject, "name"), text_at(window, "text"));
    if (!is_on) return CLIENT_MORE;
    if (has_temporary_tables(l) && stage_minds_temporary_tables(l->p)) return CLIENT_MORE;
    l->seen = l->cluster;
    return CLIENT_OK;
}

static enum client_code judge_duties(struct look *l)
{
    bool must_switch = is_master(l) && has(window_of(l->subject), "phase", "preparing");
    enum client_code code = judge_grant(l);
    l->seen = json_object_get(l->cluster, "epoch");
    if (must_switch) return CLIENT_OK;
    return code == CLIENT_OK ? skip_to(l, STAGE_GRANT) : code;
}

/* --- stopping --- */

static bool is_in_maintenance(const struct look *l)
{
    json_t *window = window_of(l->subject);
    if (json_is_object(window_of(l->cluster))) return true;
    return has(window, "phase", "on") || (has(window, "phase", "preparing") && flag_at(window, "in_place"));
}

/* The steps that follow those of the maintenance. */
static json_t *describe_stop(const struct look *l)
{
    char steps[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(steps);
    text_addf(&t, "the agent of %s shuts mysqld down%s\n", l->p->order.server,
              l->p->end == END_OF_RESTART ? ", and starts it again" : ", until regent server start");
    if (is_in_maintenance(l) && is_master(l)) text_add(&t, DRY_WARNING "it stays master, so no server takes writes\n");
    if (is_in_maintenance(l) && has_temporary_tables(l))
        text_add(&t, DRY_WARNING "it has open temporary tables, so this is refused without --anyway\n");
    return json_pack("{s:b, s:s, s:o}", "dry_run", 1, "result", fsm_code_name(FSM_OK), "steps", report_lines(steps));
}

/* The agent is looked for before the server gives up its duties. */
static enum client_code judge_agent(struct look *l)
{
    const struct client_request *order = &l->p->order;
    if (l->subject == NULL || l->subject == l->cluster) {
        l->p->refusal = REFUSAL_NO_SERVER;
        text_addf(&l->text, "cluster %s has no server \"%s\": see `regent status`", order->cluster, order->server);
        return CLIENT_FAILED;
    }
    if (json_object_get(l->cluster, "watch") != NULL) { /* An agent would not help. */
        text_addf(&l->text, FSM_ONLY_WATCHED, order->cluster, order->cluster);
        return CLIENT_REFUSED;
    }
    if (!flag_at(json_object_get(l->subject, "agent"), "connected")) {
        text_addf(&l->text, "%s has no agent: start regent-agent on its host", order->server);
        return mono_since_ms(l->p->now, l->p->stage_at) < AGENT_MS ? CLIENT_MORE : CLIENT_REFUSED;
    }
    if (order->dry_run) stage_set_result(l->p, describe_stop(l));
    if (!is_in_maintenance(l)) return CLIENT_OK;
    return skip_to(l, order->dry_run ? STAGE_END : STAGE_REQUEST);
}

/* --- out of maintenance --- */

/* A replica that was stopped by hand is started by a short maintenance, if start-repl asks for that. */
static enum client_code judge_window(struct look *l)
{
    const struct client_request *order = &l->p->order;
    json_t *window = window_of(l->subject);
    bool must_start = l->p->end == END_OF_RESUMPTION && !order->in_place;
    if (!json_is_object(window) || has(window, "phase", "returning"))
        return skip_to(l, must_start ? STAGE_MAINTENANCE : STAGE_END);
    if (phrase_has(text_at(window, "reason"), PHRASE_for_stop))
        return skip_to(l, STAGE_RETURN);
    text_addf(&l->text, "%s stays in an operator's maintenance: regent maintenance off %s %s", order->server,
              order->cluster, order->server);
    return must_start ? CLIENT_REFUSED : skip_to(l, STAGE_END);
}

static enum client_code judge_back(struct look *l)
{
    json_t *server;
    size_t i;
    add_window_to_result(l);
    json_array_foreach(json_object_get(l->cluster, "servers"), i, server)
    {
        const char *reason = text_at(server, "reason");
        if (l->subject != l->cluster && l->subject != server) continue;
        if (!has(window_of(server), "phase", "returning")) continue;
        text_addf(&l->text, "%s is %s: %s", text_at(server, "name"), text_at(server, "health"), reason);
        /* Only a former master leaves its quarantine by itself. */
        const char *code = json_string_value(json_array_get(json_object_get(server, "codes"), 0));
        bool is_replaced = code != NULL ? text_equal(code, phrase_rows[PHRASE_replaced].code)
                                        : phrase_has(reason, PHRASE_replaced); /* Of an older manager. */
        return has(server, "state", "quarantined") && !is_replaced ? CLIENT_FAILED : CLIENT_MORE;
    }
    return CLIENT_OK;
}

/* A server that was away for long may need new data, which it gets by itself. */
static enum client_code judge_recovery(struct look *l)
{
    json_t *job = l->seen = json_object_get(l->subject, "job");
    if (has(job, "kind", fsm_job_kind_name(JOB_REBUILD)) && has(job, "state", "running")) {
        text_addf(&l->text, "its agent rebuilds %s, and this command waits for that", l->p->order.server);
        return CLIENT_OK;
    }
    l->then = STAGE_END;
    return judge_back(l);
}

/* --- servers and managers --- */

static enum client_code judge_removal(struct look *l)
{
    const struct client_request *order = &l->p->order;
    if (l->cluster == NULL || l->subject != NULL) {
        text_addf(&l->text, "%s is not removed yet, so do not stop it; see `regent status`: %s", order->server,
                  text_at(l->subject, "reason"));
        return CLIENT_MORE;
    }
    if (json_object_get(l->cluster, "nodes") != NULL) {
        text_addf(&l->text, "%s is removed. It may be stopped now.", order->server);
        return CLIENT_OK;
    }
    text_addf(&l->text, "%s is removed. %s", order->server,
              (order->leaving & FSM_LEAVE_GONE) != 0
                  ? "It must never run again as it is: it could acknowledge or accept writes unnoticed."
                  : "It may be stopped now; Regent does not end its replication.");
    return CLIENT_OK;
}

static enum client_code judge_role(struct look *l)
{
    const char *name = l->p->order.server, *want = fsm_member_role_name(l->p->order.member.role);
    json_t *member = find_named(l->answer, "members", name);
    if (member == NULL) {
        text_addf(&l->text, "%s is removed; if its regentd still runs, it stops by itself", name);
        if (l->p->order.member.role != MEMBER_GONE) return CLIENT_FAILED;
    } else if (!has(member, "want", want)) {
        text_add(&l->text, "the leader gave up: see `regent events --last 5`");
        return CLIENT_REFUSED;
    } else if (!has(member, "role", want)) {
        text_add(&l->text, "this is not done yet, but continues: see `regent member list`");
        return CLIENT_MORE;
    } else {
        text_addf(&l->text, "%s is a %s", name, l->p->order.member.role == MEMBER_STANDBY ? "non-voter" : want);
    }
    stage_set_result(l->p, json_pack("{s:s, s:s}", "name", name, "role", want));
    return CLIENT_OK;
}

/* --- rings --- */

static bool is_concerned(const struct client_request *r, json_t *channel)
{
    for (uint8_t i = 0; r->op == CLIENT_CHANNEL_SET && i < r->channels.specs_n; i++) {
        if (has(channel, "name", r->channels.specs[i].name)) return true;
    }
    return r->op == CLIENT_CHANNEL_HEAL && has(channel, "from", r->cluster);
}

/* The cluster or the channel that is not as it should be, or NULL. */
static json_t *find_unsettled(const struct client_request *r, json_t *ring)
{
    json_t *channel, *cluster = find_named(ring, "clusters", r->cluster);
    size_t i;
    if (r->op == CLIENT_CHANNEL_REMOVE) return find_named(ring, "channels", r->server);
    if (r->op == CLIENT_CHANNEL_RETURN) return has(cluster, "state", "in") ? NULL : cluster;
    json_array_foreach(json_object_get(ring, "channels"), i, channel)
    {
        if (has(channel, "state", "ok") || has(channel, "state", "detour") || has(channel, "state", "cut")) continue;
        if (is_concerned(r, channel)) return channel;
    }
    return NULL;
}

static enum client_code judge_ring(struct look *l)
{
    json_t *cause = find_unsettled(&l->p->order, l->answer);
    l->seen = l->answer;
    if (cause == NULL) return CLIENT_OK;
    bool is_broken = has(cause, "state", "broken") || has(cause, "state", "blocked") || has(cause, "state", "lost");
    if (l->p->order.op == CLIENT_CHANNEL_REMOVE) is_broken = false; /* It need not work to be removed. */
    if (!is_broken) l->p->well_at = l->p->now;
    text_addf(&l->text, "%s; see `regent ring status`: %s: %s",
              is_broken ? "that is recorded, but does not work" : "the managers are not done yet",
              text_at(cause, "name"), text_at(cause, "problem"));
    int64_t limit_ms = l->p->order.op == CLIENT_CHANNEL_SET ? NEW_BROKEN_MS : BROKEN_MS;
    return mono_since_ms(l->p->now, l->p->well_at) > limit_ms ? CLIENT_FAILED : CLIENT_MORE;
}

const struct stage_wait stage_waits[STAGES_N] = {
    [STAGE_AGENT] = {CLIENT_STATUS, 100, PATIENCE_MS, judge_agent},
    [STAGE_DUTIES] = {CLIENT_STATUS, 100, PATIENCE_MS, judge_duties},
    [STAGE_PLAN] = {CLIENT_PLAN_SHOW, 50, 4 * PATIENCE_MS, judge_plan},
    [STAGE_JOB] = {CLIENT_STATUS, 100, 2 * PATIENCE_MS, judge_job},
    [STAGE_GRANT] = {CLIENT_STATUS, 100, PATIENCE_MS, judge_grant},
    [STAGE_WINDOW] = {CLIENT_STATUS, 100, PATIENCE_MS, judge_window},
    [STAGE_RECOVERY] = {CLIENT_STATUS, 100, PATIENCE_MS, judge_recovery},
    [STAGE_BACK] = {CLIENT_STATUS, 100, PATIENCE_MS, judge_back},
    [STAGE_LEASE] = {CLIENT_STATUS, 100, PATIENCE_MS, judge_lease},
    [STAGE_REMOVAL] = {CLIENT_STATUS, 100, PATIENCE_MS, judge_removal},
    [STAGE_VERIFICATION] = {CLIENT_VERIFY_SHOW, 200, PATIENCE_MS, judge_verification},
    [STAGE_RING] = {CLIENT_CHANNEL_LIST, 50, PATIENCE_MS, judge_ring},
    [STAGE_ROLE] = {CLIENT_MEMBER_LIST, 100, 2 * PATIENCE_MS, judge_role},
    [STAGE_ROLL] = {CLIENT_STATUS, 200, 2 * PATIENCE_MS, judge_roll},
    [STAGE_OPTIONS] = {CLIENT_STATUS, 200, 2 * PATIENCE_MS, judge_options},
};
