/* Jobs between structs and messages: job.h. */
#include "proto/job.h"

#include <errno.h>

Regent__Command__Job job_message(const struct fsm_cmd_job *c)
{
    Regent__Command__Job m = REGENT__COMMAND__JOB__INIT;

    m.cluster = fields_bytes(c->cluster);
    m.server = fields_bytes(c->server);
    m.act = (uint32_t)c->act;
    m.token = c->token;
    m.kind = (uint32_t)c->kind;
    m.step = (uint32_t)c->step;
    m.state = (uint32_t)c->state;
    m.flags = c->flags;
    m.server_id = c->server_id;
    m.delay_s = c->delay_s;
    m.peer = fields_bytes(c->peer);
    m.backup = fields_bytes(c->backup);
    m.text = fields_bytes(c->text);
    return m;
}

int job_encode(const Regent__Command__Command *m, const struct fsm_cmd_job *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Job body = job_message(c);

    whole.job = &body;
    return fields_pack(&whole.base, data, size);
}

void job_decode(struct fields *f, const Regent__Command__Job *m, struct fsm_cmd_job *c)
{
    FIELDS_TEXT(f, m->cluster, c->cluster);
    FIELDS_TEXT(f, m->server, c->server);
    c->act = FIELDS_ENUM(f, m->act, fsm_job_act);
    c->token = m->token;
    c->kind = FIELDS_ENUM(f, m->kind, fsm_job_kind);
    c->step = FIELDS_ENUM(f, m->step, fsm_job_step);
    c->state = FIELDS_ENUM(f, m->state, fsm_plan_state);
    c->flags = m->flags;
    c->server_id = m->server_id;
    c->delay_s = m->delay_s;
    FIELDS_TEXT(f, m->peer, c->peer);
    FIELDS_TEXT(f, m->backup, c->backup);
    FIELDS_TEXT(f, m->text, c->text);
}

Regent__Snapshot__Job *job_write(Regent__Snapshot__Job *m, const struct fsm_job *job)
{
    if (job->token == 0) return NULL;
    regent__snapshot__job__init(m);
    m->id = job->id;
    m->token = job->token;
    m->kind = (uint32_t)job->kind;
    m->step = (uint32_t)job->step;
    m->state = (uint32_t)job->state;
    m->flags = job->flags;
    m->server_id = job->server_id;
    m->delay_s = job->delay_s;
    m->peer = fields_bytes(job->peer);
    m->backup = fields_bytes(job->backup);
    m->text = fields_bytes(job->text);
    m->tries_n = job->tries_n;
    m->failures_n = job->failures_n;
    m->changed_us = job->changed.us;
    m->rebuilt_us = job->rebuilt.us;
    return m;
}

void job_read(struct fields *f, const Regent__Snapshot__Job *m, struct fsm_job *job)
{
    if (m == NULL || !fields_message(f, "job", &m->base)) return;
    if (m->token == 0) fields_fail(f, -EPROTO, "job", "has no token");
    job->id = m->id;
    job->token = m->token;
    job->kind = FIELDS_ENUM(f, m->kind, fsm_job_kind);
    job->step = FIELDS_ENUM(f, m->step, fsm_job_step);
    job->state = FIELDS_ENUM(f, m->state, fsm_plan_state);
    job->flags = m->flags;
    job->server_id = m->server_id;
    job->delay_s = m->delay_s;
    FIELDS_TEXT(f, m->peer, job->peer);
    FIELDS_TEXT(f, m->backup, job->backup);
    FIELDS_TEXT(f, m->text, job->text);
    job->tries_n = m->tries_n;
    job->failures_n = m->failures_n;
    job->changed.us = m->changed_us;
    job->rebuilt.us = m->rebuilt_us;
}
