/* Commands of the API: call.h. */
#include "manager/http/call.h"

#include "lib/clock.h"
#include "manager/ops/steps.h"

enum { JOB_MS = 120000 }; /* A proxy may end a request that takes longer. */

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

static bool is_accepted(const struct call *c)
{
    return !c->order.waits || procedure_is_accepted(c->route->end);
}

static void finish(struct call *c)
{
    const struct procedure *p = &c->procedure;
    json_t *note;
    size_t i;
    c->body = json_is_object(p->result) ? json_copy(p->result) : json_object();
    json_array_foreach(p->notes, i, note)
    {
        json_t *warning = json_object_get(json_object_get(note, "json"), "warning");
        if (warning != NULL) MUST(json_object_set(c->body, "warning", warning) == 0);
    }
    steps_add_details(c->body);
    if (p->code == CLIENT_OK) {
        c->status = is_accepted(c) && !p->order.dry_run ? HTTP_STATUS_ACCEPTED : HTTP_STATUS_OK;
    } else {
        c->status = status_of(p->code, p->refusal);
        report_add_failure(c->body, p->refusal, p->text);
    }
}

void call_begin(struct call *c, uint64_t client)
{
    struct procedure *p = &c->procedure;
    *p = (struct procedure){.end = c->route->end, .order = c->order.request, .limit_ms = JOB_MS};
    p->skips_wait = is_accepted(c) || p->end == END_OF_START; /* That is done when mysqld runs. */
    p->order.id = (struct fsm_request_id){.client = client, .seq = clock_random()};
    procedure_begin(p, clock_mono());
    ask_begin(&c->ask, &p->next, 0);
}

struct mono call_run(struct call *c)
{
    struct procedure *p = &c->procedure;
    ask_run(&c->ask);
    if (c->ask.is_answered) {
        procedure_take(p, &c->ask.answer, clock_mono());
        if (p->code == CLIENT_MORE) ask_begin(&c->ask, &p->next, p->delay_ms);
        else finish(c);
    }
    return c->body != NULL || c->ask.is_running ? MONO_NEVER : c->ask.due_at;
}

void call_fini(struct call *c)
{
    MUST(!c->ask.is_running);
    client_answer_fini(&c->ask.answer);
    procedure_fini(&c->procedure);
    json_decref(c->body);
}
