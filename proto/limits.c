/* Limits between arrays and messages: limits.h. */
#include "proto/limits.h"

Regent__Command__Limits limits_message(const uint32_t values[FSM_LIMITS_N])
{
    Regent__Command__Limits m = REGENT__COMMAND__LIMITS__INIT;

    m.clusters = values[LIMIT_CLUSTERS];
    m.servers = values[LIMIT_SERVERS];
    m.events = values[LIMIT_EVENTS];
    m.plans = values[LIMIT_PLANS];
    return m;
}

int limits_encode(const Regent__Command__Command *m, const struct fsm_cmd_limits *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Limits body = limits_message(c->values);

    whole.limits = &body;
    return fields_pack(&whole.base, data, size);
}

void limits_read(struct fields *f, const Regent__Command__Limits *m, uint32_t values[FSM_LIMITS_N])
{
    if (m == NULL || !fields_message(f, "limits", &m->base)) return;
    values[LIMIT_CLUSTERS] = m->clusters;
    values[LIMIT_SERVERS] = m->servers;
    values[LIMIT_EVENTS] = m->events;
    values[LIMIT_PLANS] = m->plans;
}
