/* The policy for fencing and the lease, between structs and messages: fencing.h. */
#include "proto/fencing.h"

#include <errno.h>

#include "fsm/fencing.h"

Regent__Command__FencePolicy *policy_write(Regent__Command__FencePolicy *m, const struct fsm_fence_policy *policy)
{
    if (!fsm_fence_policy_is_set(policy)) return NULL;
    regent__command__fence_policy__init(m);
    m->ruled_out = policy->ruled_out;
    m->lease_ms = policy->lease_ms;
    m->is_strict = policy->is_strict;
    m->assumes_no_pause = policy->assumes_no_pause;
    return m;
}

void policy_read(struct fields *f, const Regent__Command__FencePolicy *m, struct fsm_fence_policy *policy)
{
    if (m == NULL || !fields_message(f, "fence", &m->base)) return;
    policy->ruled_out = fields_below(f, "layers", m->ruled_out, 1u << FSM_LAYERS_N);
    policy->lease_ms = m->lease_ms;
    policy->is_strict = m->is_strict != 0;
    policy->assumes_no_pause = m->assumes_no_pause != 0;
    if (!fsm_fence_policy_is_set(policy)) fields_fail(f, -EPROTO, "fence", "is empty");
}

int lease_encode(const Regent__Command__Command *m, const struct fsm_cmd_lease *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Lease body = REGENT__COMMAND__LEASE__INIT;

    body.cluster = fields_bytes(c->cluster);
    body.act = (uint32_t)c->act;
    body.epoch = c->epoch;
    body.token = c->token;
    body.removals = c->removals;
    body.n_ports = fields_started_n(c->ports);
    body.ports = (uint64_t *)c->ports;
    whole.lease = &body;
    return fields_pack(&whole.base, data, size);
}

void lease_decode(struct fields *f, const Regent__Command__Lease *m, struct fsm_cmd_lease *c)
{
    FIELDS_TEXT(f, m->cluster, c->cluster);
    c->act = FIELDS_ENUM(f, m->act, fsm_lease_act);
    c->epoch = m->epoch;
    c->token = m->token;
    c->removals = m->removals;
    fields_started(f, m->ports, m->n_ports, c->ports);
}

Regent__Snapshot__Lease *lease_write(Regent__Snapshot__Lease *m, const struct fsm_lease *lease)
{
    if (lease->token == 0) return NULL;
    regent__snapshot__lease__init(m);
    m->phase = (uint32_t)lease->phase;
    m->epoch = lease->epoch;
    m->token = lease->token;
    m->ended = lease->ended;
    m->length_ms = lease->length_ms;
    m->n_ports = fields_started_n(lease->ports);
    m->ports = (uint64_t *)lease->ports;
    return m;
}

void lease_read(struct fields *f, const Regent__Snapshot__Lease *m, struct fsm_lease *lease)
{
    if (m == NULL || !fields_message(f, "lease", &m->base)) return;
    if (m->token == 0) fields_fail(f, -EPROTO, "lease", "has no token");
    lease->phase = FIELDS_ENUM(f, m->phase, fsm_lease_phase);
    lease->epoch = m->epoch;
    lease->token = m->token;
    lease->ended = m->ended;
    lease->length_ms = fields_below(f, "length of the lease", m->length_ms, FSM_LEASE_MAX_MS + 1);
    fields_started(f, m->ports, m->n_ports, lease->ports);
}
