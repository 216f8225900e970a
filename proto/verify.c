/* Verifications between structs and messages: verify.h. */
#include "proto/verify.h"

#include <errno.h>

static Regent__Command__Difference difference_message(const char *server, const struct fsm_difference *d)
{
    Regent__Command__Difference m = REGENT__COMMAND__DIFFERENCE__INIT;

    m.server = fields_bytes(server);
    m.is_found = d->is_found;
    m.needs_rebuild = d->needs_rebuild;
    m.table = fields_bytes(d->table);
    m.first = fields_bytes(d->first);
    return m;
}

static void difference_decode(struct fields *f, const Regent__Command__Difference *m, struct fsm_difference *d)
{
    if (!fields_message(f, "difference", &m->base)) return;
    d->is_found = m->is_found;
    d->needs_rebuild = m->needs_rebuild;
    FIELDS_TEXT(f, m->table, d->table);
    FIELDS_TEXT(f, m->first, d->first);
}

int verify_encode(const Regent__Command__Command *m, const struct fsm_cmd_verify *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Verify body = REGENT__COMMAND__VERIFY__INIT;
    Regent__Command__Difference servers[FSM_SERVERS_MAX], *pointers[FSM_SERVERS_MAX];

    MUST(c->servers_n <= FSM_SERVERS_MAX);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        servers[i] = difference_message(c->servers[i].name, &c->servers[i].difference);
        pointers[i] = &servers[i];
    }
    body.cluster = fields_bytes(c->cluster);
    body.act = (uint32_t)c->act;
    body.is_scheduled = c->is_scheduled;
    body.repairs = c->repairs;
    body.table = fields_bytes(c->table);
    body.id = c->id;
    body.epoch = c->epoch;
    body.state = (uint32_t)c->state;
    body.text = fields_bytes(c->text);
    body.report = fields_bytes(c->report);
    body.n_servers = c->servers_n;
    body.servers = pointers;
    whole.verify = &body;
    return fields_pack(&whole.base, data, size);
}

void verify_decode(struct fields *f, const Regent__Command__Verify *m, struct fsm_cmd_verify *c)
{
    FIELDS_TEXT(f, m->cluster, c->cluster);
    c->act = FIELDS_ENUM(f, m->act, fsm_verify_act);
    c->is_scheduled = m->is_scheduled;
    c->repairs = m->repairs;
    FIELDS_TEXT(f, m->table, c->table);
    c->id = m->id;
    c->epoch = m->epoch;
    c->state = FIELDS_ENUM(f, m->state, fsm_verify_state);
    FIELDS_TEXT(f, m->text, c->text);
    FIELDS_TEXT(f, m->report, c->report);
    c->servers_n = (uint8_t)fields_count(f, "servers", m->n_servers, FSM_SERVERS_MAX);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        FIELDS_TEXT(f, m->servers[i]->server, c->servers[i].name);
        difference_decode(f, m->servers[i], &c->servers[i].difference);
    }
}

Regent__Snapshot__Verify *verify_write(Regent__Snapshot__Verify *m, const struct fsm_verify *v)
{
    if (v->id == 0) return NULL;
    regent__snapshot__verify__init(m);
    m->id = v->id;
    m->state = (uint32_t)v->state;
    m->is_scheduled = v->is_scheduled;
    m->repairs = v->repairs;
    m->began_us = v->began.us;
    m->ended_us = v->ended.us;
    m->all_ended_us = v->all_ended.us;
    m->table = fields_bytes(v->table);
    m->text = fields_bytes(v->text);
    m->report = fields_bytes(v->report);
    return m;
}

void verify_read(struct fields *f, const Regent__Snapshot__Verify *m, struct fsm_verify *v)
{
    if (m == NULL || !fields_message(f, "verification", &m->base)) return;
    if (m->id == 0) fields_fail(f, -EPROTO, "verification", "has no id");
    v->id = m->id;
    v->state = FIELDS_ENUM(f, m->state, fsm_verify_state);
    v->is_scheduled = m->is_scheduled;
    v->repairs = m->repairs;
    v->began.us = m->began_us;
    v->ended.us = m->ended_us;
    v->all_ended.us = m->all_ended_us;
    FIELDS_TEXT(f, m->table, v->table);
    FIELDS_TEXT(f, m->text, v->text);
    FIELDS_TEXT(f, m->report, v->report);
}

Regent__Command__Difference *difference_write(Regent__Command__Difference *m, const struct fsm_difference *d)
{
    *m = difference_message("", d);
    return d->is_found ? m : NULL;
}

void difference_read(struct fields *f, const Regent__Command__Difference *m, struct fsm_difference *d)
{
    if (m == NULL) return;
    if (!m->is_found || m->server.len != 0) fields_fail(f, -EPROTO, "difference", "is none of a snapshot");
    difference_decode(f, m, d);
}
