/* Maintenance between structs and messages: maintenance.h. */
#include "proto/maintenance.h"

#include <errno.h>

int maintenance_encode(const Regent__Command__Command *m, const struct fsm_cmd_maintenance *c, void **data,
                       size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Maintenance body = REGENT__COMMAND__MAINTENANCE__INIT;

    body.cluster = fields_bytes(c->cluster);
    body.server = fields_bytes(c->server);
    body.act = (uint32_t)c->act;
    body.for_s = c->for_s;
    body.is_in_place = c->is_in_place;
    body.may_degrade = c->may_degrade;
    body.reason = fields_bytes(c->reason);
    body.counted = c->counted;
    body.passed_ms = c->passed_ms;
    whole.maintenance = &body;
    return fields_pack(&whole.base, data, size);
}

int ack_encode(const Regent__Command__Command *m, const struct fsm_cmd_ack *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Ack body = REGENT__COMMAND__ACK__INIT;

    body.cluster = fields_bytes(c->cluster);
    whole.ack = &body;
    return fields_pack(&whole.base, data, size);
}

int stopped_encode(const Regent__Command__Command *m, const struct fsm_cmd_stopped *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Stopped body = REGENT__COMMAND__STOPPED__INIT;

    body.cluster = fields_bytes(c->cluster);
    body.server = fields_bytes(c->server);
    body.thread = (uint32_t)c->thread;
    whole.stopped = &body;
    return fields_pack(&whole.base, data, size);
}

void stopped_decode(struct fields *f, const Regent__Command__Stopped *m, struct fsm_cmd_stopped *c)
{
    FIELDS_TEXT(f, m->cluster, c->cluster);
    FIELDS_TEXT(f, m->server, c->server);
    c->thread = FIELDS_ENUM(f, m->thread, fsm_thread);
}

void maintenance_decode(struct fields *f, const Regent__Command__Maintenance *m, struct fsm_cmd_maintenance *c)
{
    FIELDS_TEXT(f, m->cluster, c->cluster);
    FIELDS_TEXT(f, m->server, c->server);
    c->act = FIELDS_ENUM(f, m->act, fsm_maintenance_act);
    c->for_s = m->for_s;
    c->is_in_place = m->is_in_place;
    c->may_degrade = m->may_degrade;
    FIELDS_TEXT(f, m->reason, c->reason);
    c->counted = m->counted;
    c->passed_ms = m->passed_ms;
}

Regent__Snapshot__Window *window_write(Regent__Snapshot__Window *m, const struct fsm_window *window)
{
    if (window->phase == fsm_window_phase_none) return NULL;
    regent__snapshot__window__init(m);
    m->phase = (uint32_t)window->phase;
    m->is_in_place = window->is_in_place;
    m->may_degrade = window->may_degrade;
    m->left_ms = window->left_ms;
    m->until_us = window->until.us;
    m->reason = fields_bytes(window->reason);
    return m;
}

void window_read(struct fields *f, const Regent__Snapshot__Window *m, struct fsm_window *window)
{
    if (m == NULL || !fields_message(f, "window", &m->base)) return;
    window->phase = FIELDS_ENUM(f, m->phase, fsm_window_phase);
    if (window->phase == fsm_window_phase_none) fields_fail(f, -EPROTO, "window", "has no phase");
    window->is_in_place = m->is_in_place;
    window->may_degrade = m->may_degrade;
    window->left_ms = m->left_ms;
    window->until.us = m->until_us;
    FIELDS_TEXT(f, m->reason, window->reason);
}
