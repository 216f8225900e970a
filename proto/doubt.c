/* Doubts between structs and messages: doubt.h. */
#include "proto/doubt.h"

#include <errno.h>

int doubt_encode(const Regent__Command__Command *m, const struct fsm_cmd_doubt *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Doubt body = REGENT__COMMAND__DOUBT__INIT;

    body.cluster = fields_bytes(c->cluster);
    body.server = fields_bytes(c->server);
    body.act = (uint32_t)c->act;
    body.id = c->id;
    body.epoch = c->epoch;
    body.check = (uint32_t)c->check;
    body.outcome = (uint32_t)c->outcome;
    body.table = fields_bytes(c->table);
    body.text = fields_bytes(c->text);
    whole.doubt = &body;
    return fields_pack(&whole.base, data, size);
}

void doubt_decode(struct fields *f, const Regent__Command__Doubt *m, struct fsm_cmd_doubt *c)
{
    FIELDS_TEXT(f, m->cluster, c->cluster);
    FIELDS_TEXT(f, m->server, c->server);
    c->act = FIELDS_ENUM(f, m->act, fsm_doubt_act);
    c->id = m->id;
    c->epoch = m->epoch;
    c->check = FIELDS_ENUM(f, m->check, fsm_check);
    c->outcome = FIELDS_ENUM(f, m->outcome, fsm_outcome);
    FIELDS_TEXT(f, m->table, c->table);
    FIELDS_TEXT(f, m->text, c->text);
}

Regent__Snapshot__Doubt *doubt_write(Regent__Snapshot__Doubt *m, const struct fsm_doubt *d)
{
    if (d->state == fsm_doubt_state_none) return NULL;
    regent__snapshot__doubt__init(m);
    m->id = d->id;
    m->state = (uint32_t)d->state;
    m->causes = d->causes;
    m->cut_job = d->cut_job;
    m->text = fields_bytes(d->text);
    return m;
}

void doubt_read(struct fields *f, const Regent__Snapshot__Doubt *m, struct fsm_doubt *d)
{
    if (m == NULL || !fields_message(f, "doubt", &m->base)) return;
    if (m->state == 0) fields_fail(f, -EPROTO, "doubt", "has no state");
    d->id = m->id;
    d->state = FIELDS_ENUM(f, m->state, fsm_doubt_state);
    d->causes = m->causes;
    d->cut_job = m->cut_job;
    FIELDS_TEXT(f, m->text, d->text);
}
