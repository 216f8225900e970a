/* Commands of the API: call.h. */
#include "manager/http/call.h"

#include <string.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "manager/ops/stop_steps.h"

enum {
    POLL_MS = 50,
    RETRY_MS = 100,
    REPAIR_MS = 5000,     /* For a plan that is in the way. */
    READING_MS = 30000,   /* For a new probe of a server, and for its preparation. */
    AGENT_MS = 3000,      /* After an election the agents need a moment. */
    PLAN_MS = 120000,     /* Also for a job. */
    STAGE_SEQS = 1 << 20, /* Request ids of one stage. */
};

static const char *text_at(json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static uint64_t number_at(json_t *object, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(object, key));
}

static int64_t stage_ms(const struct call *c)
{
    return mono_since_ms(clock_mono(), c->stage_at);
}

/* --- ends --- */

static void succeed(struct call *c, enum http_status status, json_t *json)
{
    c->stage = STAGE_DONE;
    c->status = status;
    c->body = json_incref(json);
    if (c->warning != NULL) MUST(json_object_set(json, "warning", c->warning) == 0);
}

static enum http_status status_of(enum client_code code, enum client_refusal refusal)
{
    if (code == CLIENT_REFUSED) return HTTP_STATUS_CONFLICT;
    if (code == CLIENT_NO_LEADER) return HTTP_STATUS_SERVICE_UNAVAILABLE;
    if (code == CLIENT_UNKNOWN) return HTTP_STATUS_GATEWAY_TIMEOUT;
    if (code == CLIENT_USAGE) return HTTP_STATUS_BAD_GATEWAY; /* The leader is of an older version. */
    if (refusal == REFUSAL_NO_CLUSTER || refusal == REFUSAL_NO_SERVER) return HTTP_STATUS_NOT_FOUND;
    if (refusal == REFUSAL_NO_PLAN || refusal == REFUSAL_NO_MEMBER) return HTTP_STATUS_NOT_FOUND;
    return HTTP_STATUS_UNPROCESSABLE_ENTITY;
}

static void fail_as(struct call *c, const struct client_answer *a, const char *text, json_t *json)
{
    enum client_refusal refusal = client_refusal_of(a);
    succeed(c, status_of(a->code, refusal), json);
    MUST(json_object_set_new(json, "error", report_string(text)) == 0);
    MUST(json_object_set_new(json, "code", json_string(client_refusal_name(refusal))) == 0);
}

static void fail(struct call *c, enum client_code code, const char *text, json_t *json)
{
    fail_as(c, &(struct client_answer){.code = code}, text, json);
}

/* --- requests --- */

/* Each stage has ids of its own, so a repeated call gets the first result of each of its changes. */
static struct client_request *enter(struct call *c, enum call_stage stage, enum client_op op)
{
    struct client_request *r = &c->ask.call.request;
    const struct fsm_request_id id = {.client = r->id.client, .seq = (uint64_t)stage * STAGE_SEQS + 1};
    memset(r, 0, sizeof *r);
    r->op = op;
    r->id = id;
    (void)TEXT_COPY(r->cluster, c->order.request.cluster);
    c->stage = stage;
    c->stage_at = c->retrying_since = clock_mono();
    ask_begin(&c->ask, 0);
    return r;
}

/* True for a request that is judged by a probe younger than itself. */
static bool needs_reading(enum client_op op)
{
    return client_op_is(op, OP_NEEDS_READING);
}

static void submit_as(struct call *c, enum call_stage stage, enum client_op op)
{
    struct client_request *r = enter(c, stage, op);
    const struct fsm_request_id id = r->id;
    *r = c->order.request;
    r->op = op;
    r->id = id;
    if (needs_reading(op)) r->number = 1;
}

static void submit(struct call *c)
{
    submit_as(c, STAGE_REQUEST, c->order.request.op);
}

static bool is_job(const struct call *c, enum fsm_job_kind kind)
{
    return c->order.request.op == CLIENT_JOB && c->order.request.job.kind == kind;
}

void call_begin(struct call *c, uint64_t client)
{
    const struct client_request *r = &c->order.request;
    c->ask.call.request.id.client = client;
    if (is_job(c, JOB_STOP)) (void)enter(c, STAGE_INSPECTION, CLIENT_STATUS);
    else if (r->op == CLIENT_SERVER_ADD && !r->dry_run) submit_as(c, STAGE_DECLARATION, r->op);
    else submit(c);
}

/* Repeats a request that has come too early. False: its answer is final. */
static bool retry(struct call *c, json_t *json)
{
    struct client_request *r = &c->ask.call.request;
    bool awaits_reading = needs_reading(r->op) && text_equal(text_at(json, "result"), fsm_code_name(FSM_BUSY));
    bool awaits_repair = number_at(json, "retry_epoch") != 0 || json_is_true(json_object_get(json, "awaits_version"));
    if (json_is_true(json_object_get(json, "awaits_hook"))) c->retrying_since = clock_mono();
    if (json_is_true(json_object_get(json, "awaits_watch"))) c->retrying_since = clock_mono();
    int64_t waited_ms = mono_since_ms(clock_mono(), c->retrying_since);
    if (awaits_reading ? waited_ms > READING_MS : !awaits_repair || waited_ms > REPAIR_MS) return false;
    if (needs_reading(r->op)) r->number = (uint64_t)stage_ms(c) + RETRY_MS;
    else if (r->number == 0) r->number = number_at(json, "retry_epoch");
    /* A refusal in the log has used up its id. Else the id stays, so that a repeated call comes to the same one. */
    if (json_object_get(json, "repeated") != NULL) r->id.seq++;
    ask_begin(&c->ask, RETRY_MS);
    return true;
}

static void follow_plan(struct call *c, json_t *begun)
{
    enter(c, STAGE_PLAN, CLIENT_PLAN_SHOW)->number = number_at(begun, "token");
}

static void take_result(struct call *c, json_t *json)
{
    enum command_end end = c->order.request.dry_run ? END_AT_ONCE : c->route->end;
    if (c->stage == STAGE_MAINTENANCE) end = END_OF_PREPARATION;
    json_decref(c->result);
    c->result = json_incref(json);
    if (end == END_AT_ONCE) succeed(c, HTTP_STATUS_OK, json);
    else if (end == END_ACCEPTED || !c->order.waits) succeed(c, HTTP_STATUS_ACCEPTED, json);
    else if (end == END_OF_PLAN) follow_plan(c, json);
    else (void)enter(c, end == END_OF_JOB ? STAGE_JOB : STAGE_PREPARATION, CLIENT_STATUS);
}

/* --- maintenance --- */

static struct client_request *change_maintenance(struct call *c, enum call_stage stage, enum client_op op,
                                                 const char *reason)
{
    struct client_request *r = enter(c, stage, op);
    (void)TEXT_COPY(r->server, c->order.request.server);
    (void)TEXT_COPY(r->text, reason);
    r->number = stage != STAGE_WITHDRAWAL; /* A master that has stayed needs no new reading. */
    return r;
}

/* A master that stays must not keep its maintenance. */
static void withdraw(struct call *c, const char *why)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    (void)change_maintenance(c, STAGE_WITHDRAWAL, CLIENT_MAINTENANCE_OFF, "its switchover did not succeed");
    text_addf(&t, "%s may still be the master, so do not stop it: %s", c->order.request.server, why);
    json_decref(c->result);
    c->result = json_pack("{s:s, s:o}", "result", fsm_code_name(FSM_UNSAFE), "error", report_string(buffer));
}

static json_t *find_subject(json_t *cluster, const char *name)
{
    json_t *server;
    size_t i;
    json_array_foreach(json_object_get(cluster, "servers"), i, server)
    {
        if (text_equal(text_at(server, "name"), name)) return server;
    }
    return name[0] == '\0' ? cluster : NULL;
}

static void take_preparation(struct call *c, json_t *cluster)
{
    const char *server = c->order.request.server;
    json_t *window = json_object_get(find_subject(cluster, server), "maintenance");
    const char *phase = text_at(window, "phase");
    MUST(json_object_set(c->result, "maintenance", window != NULL ? window : json_null()) == 0);
    bool is_on = text_equal(phase, "on");
    if (is_on && (c->order.request.anyway || number_at(window, "temporary_tables") == 0)) {
        if (is_job(c, JOB_STOP)) submit(c);
        else succeed(c, HTTP_STATUS_OK, c->result);
    } else if (!is_on && !text_equal(phase, "preparing")) {
        fail(c, CLIENT_FAILED, "the maintenance has ended already, so stop no server: see the events", c->result);
    } else if (!is_on && text_equal(text_at(cluster, "master"), server) && !c->has_switched) {
        c->has_switched = true;
        struct client_request *move = enter(c, STAGE_SWITCHOVER, CLIENT_SWITCHOVER);
        move->kill_after_s = c->order.kill_after_s;
        move->anyway = c->order.request.anyway;
    } else if (stage_ms(c) > READING_MS) {
        fail(c, CLIENT_UNKNOWN, text_at(window, "text"), c->result);
    } else {
        ask_begin(&c->ask, RETRY_MS);
    }
}

/* --- jobs --- */

static bool is_taken(json_t *window)
{
    return json_is_object(window) && !text_equal(text_at(window, "phase"), "returning");
}

static void begin_maintenance(struct call *c)
{
    struct client_request *r =
        change_maintenance(c, STAGE_MAINTENANCE, CLIENT_MAINTENANCE_ON, CLIENT_STOPPED_BY "server stop");
    r->for_s = FSM_WINDOW_MAX_S;
    r->kill_after_s = c->order.kill_after_s;
    r->anyway = c->order.request.anyway;
    r->dry_run = c->order.request.dry_run;
}

static void begin_dry_stop(struct call *c, json_t *cluster, json_t *server)
{
    char steps[STOP_STEPS_SIZE];
    struct text t = TEXT_ON(steps);
    if (server != NULL) stop_add_steps(cluster, server, false, &t);
    c->result =
        json_pack("{s:b, s:s, s:o}", "dry_run", 1, "result", fsm_code_name(FSM_OK), "steps", report_lines(steps));
    if (server == NULL || stop_needs_maintenance(cluster, server)) begin_maintenance(c);
    else succeed(c, HTTP_STATUS_OK, c->result);
}

static void end_dry_stop(struct call *c, json_t *of_maintenance)
{
    (void)json_array_extend(json_object_get(of_maintenance, "steps"), json_object_get(c->result, "steps"));
    succeed(c, HTTP_STATUS_OK, of_maintenance);
}

/* The agent is looked for before the server gives up its duties. */
static void take_inspection(struct call *c, json_t *cluster)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    json_t *server = find_subject(cluster, c->order.request.server);
    bool has_agent = json_is_true(json_object_get(json_object_get(server, "agent"), "connected"));
    if (c->order.request.dry_run && (server == NULL || has_agent)) {
        begin_dry_stop(c, cluster, server);
    } else if (server == NULL || (has_agent && !stop_needs_maintenance(cluster, server))) {
        submit(c); /* The leader says which servers there are. */
    } else if (has_agent) {
        begin_maintenance(c);
    } else if (stage_ms(c) < AGENT_MS) {
        ask_begin(&c->ask, RETRY_MS);
    } else {
        text_addf(&t, "%s has no agent: start regent-agent on its host", c->order.request.server);
        c->result = json_object();
        fail(c, CLIENT_REFUSED, buffer, c->result);
    }
}

/* A job keeps its kind through its retries, which have greater ids. The leader may have chosen the server. */
static json_t *find_worker(const struct call *c, json_t *cluster)
{
    const struct client_request *r = &c->order.request;
    uint64_t first = number_at(c->result, "token");
    json_t *server;
    size_t i;
    json_array_foreach(json_object_get(cluster, "servers"), i, server)
    {
        json_t *job = json_object_get(server, "job");
        uint64_t id = number_at(job, "id");
        if (!text_equal(text_at(job, "kind"), fsm_job_kind_name(r->job.kind))) continue;
        if (id == first || (id > first && text_equal(text_at(server, "name"), r->server))) return server;
    }
    return NULL;
}

static bool was_stopped(json_t *server)
{
    json_t *window = json_object_get(server, "maintenance");
    return is_taken(window) && strncmp(text_at(window, "reason"), CLIENT_STOPPED_BY, strlen(CLIENT_STOPPED_BY)) == 0;
}

static void take_job(struct call *c, json_t *cluster)
{
    json_t *server = find_worker(c, cluster), *job = json_object_get(server, "job");
    if (server == NULL) {
        fail(c, CLIENT_FAILED, "the job has ended, and another one has begun: the events have its result", c->result);
        return;
    }
    MUST(json_object_set(job, "server", json_object_get(server, "name")) == 0);
    if (text_equal(text_at(job, "state"), "running") || json_is_true(json_object_get(job, "retries"))) {
        if (stage_ms(c) < PLAN_MS) ask_begin(&c->ask, RETRY_MS);
        else fail(c, CLIENT_UNKNOWN, "the job has not ended yet, and the managers continue it", job);
    } else if (!text_equal(text_at(job, "state"), "finished")) {
        fail(c, CLIENT_FAILED, text_at(job, "text"), job);
    } else if (is_job(c, JOB_START) && was_stopped(server)) {
        json_decref(c->result);
        c->result = json_incref(job);
        change_maintenance(c, STAGE_RETURN, CLIENT_MAINTENANCE_OFF, "")->in_place = true;
    } else {
        succeed(c, HTTP_STATUS_OK, job);
    }
}

static void take_declaration(struct call *c)
{
    c->has_declared = true;
    submit_as(c, STAGE_REQUEST, CLIENT_JOB);
}

/* 409 and 503 would say that nothing has changed. */
static void fail_declared(struct call *c, const struct client_answer *a, json_t *json)
{
    char buffer[2 * sizeof a->text];
    struct text t = TEXT_ON(buffer);
    bool is_unknown = a->code == CLIENT_UNKNOWN || a->code == CLIENT_NO_LEADER;
    text_addf(&t, "%s stays declared, so repeat the request, or remove the server; about its copy: %s",
              c->order.request.server, a->text);
    fail(c, is_unknown ? CLIENT_UNKNOWN : CLIENT_FAILED, buffer, json);
}

/* --- plans --- */

static void take_plan(struct call *c, json_t *plan)
{
    bool is_finished = text_equal(text_at(plan, "state"), "finished");
    if (text_equal(text_at(plan, "state"), "running")) {
        if (stage_ms(c) < PLAN_MS + (int64_t)c->order.kill_after_s * 4000) ask_begin(&c->ask, POLL_MS);
        else fail(c, CLIENT_UNKNOWN, "the plan has not ended yet, and the managers continue it", plan);
    } else if (c->has_switched && is_finished) {
        (void)enter(c, STAGE_PREPARATION, CLIENT_STATUS);
    } else if (c->has_switched) {
        withdraw(c, text_at(plan, "reason"));
    } else if (is_finished) {
        succeed(c, HTTP_STATUS_OK, plan);
    } else {
        fail(c, json_is_true(json_object_get(plan, "undone")) ? CLIENT_REFUSED : CLIENT_FAILED,
             text_at(plan, "reason"), plan);
    }
}

static void take_failure(struct call *c, const struct client_answer *a, json_t *json)
{
    bool has_begun = c->stage != STAGE_REQUEST && c->stage != STAGE_INSPECTION && c->stage != STAGE_MAINTENANCE &&
                     c->stage != STAGE_DECLARATION;
    if (!has_begun && c->has_declared) fail_declared(c, a, json);
    else if (!has_begun || c->stage == STAGE_RETURN) fail_as(c, a, a->text, json);
    else if (c->stage == STAGE_SWITCHOVER && a->code != CLIENT_UNKNOWN) withdraw(c, a->text);
    else fail(c, CLIENT_UNKNOWN, "the change has begun, but no leader tells how it has ended", c->result);
}

static void take_answer(struct call *c, const struct client_answer *a, json_t *json)
{
    json_t *cluster = json_array_get(json_object_get(json, "clusters"), 0); /* Of a status. */
    if (a->code != CLIENT_OK && retry(c, json)) return;
    if (c->warning == NULL) c->warning = json_incref(json_object_get(json, "warning"));
    if (c->stage == STAGE_WITHDRAWAL) fail(c, CLIENT_REFUSED, text_at(c->result, "error"), c->result);
    else if (a->code != CLIENT_OK) take_failure(c, a, json);
    else if (c->stage == STAGE_MAINTENANCE && c->order.request.dry_run) end_dry_stop(c, json);
    else if (c->stage == STAGE_REQUEST || c->stage == STAGE_MAINTENANCE) take_result(c, json);
    else if (c->stage == STAGE_DECLARATION) take_declaration(c);
    else if (c->stage == STAGE_SWITCHOVER) follow_plan(c, json);
    else if (c->stage == STAGE_PLAN) take_plan(c, json);
    else if (c->stage == STAGE_PREPARATION) take_preparation(c, cluster);
    else if (c->stage == STAGE_INSPECTION) take_inspection(c, cluster);
    else if (c->stage == STAGE_JOB) take_job(c, cluster);
    else succeed(c, HTTP_STATUS_OK, c->result);
}

struct mono call_run(struct call *c)
{
    ask_run(&c->ask);
    if (c->ask.is_answered && c->stage != STAGE_DONE) {
        struct client_answer a = c->ask.answer;
        json_t *json = a.json != NULL ? json_loads(a.json, 0, NULL) : NULL;
        c->ask.answer.json = NULL;
        if (!json_is_object(json)) {
            json_decref(json);
            json = json_object();
        }
        take_answer(c, &a, json);
        json_decref(json);
        client_answer_fini(&a);
    }
    return c->stage == STAGE_DONE || c->ask.is_running ? MONO_NEVER : c->ask.due_at;
}

void call_fini(struct call *c)
{
    MUST(!c->ask.is_running);
    client_answer_fini(&c->ask.answer);
    json_decref(c->result);
    json_decref(c->warning);
    json_decref(c->body);
}
