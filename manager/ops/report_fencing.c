/* The policy for fencing, and the lease, as JSON: report.h. */
#include "fsm/fencing.h"
#include "manager/ops/report.h"

json_t *report_fence_policy(const struct fsm_fence_policy *p)
{
    json_t *layers = json_array();
    for (unsigned i = 0; i < FSM_LAYERS_N; i++) {
        if ((p->ruled_out >> i & 1) == 0) MUST(json_array_append_new(layers, json_string(fsm_fence_layers[i])) == 0);
    }
    return json_pack("{s:o, s:I, s:s, s:b}", "suffice", layers, "lease_ms", (json_int_t)p->lease_ms, "lease_mode",
                     p->is_strict ? "strict" : "failsafe", "assume_no_pause", p->assumes_no_pause);
}

json_t *report_lease(const struct fsm_cluster *c)
{
    enum fsm_lease_phase phase = fsm_lease_phase(c);
    json_t *confirmers = json_array();
    for (uint8_t i = 0; phase != fsm_lease_phase_none && i < c->servers_n; i++) {
        if (c->lease.ports[i] != 0) MUST(json_array_append_new(confirmers, report_string(c->servers[i].name)) == 0);
    }
    uint32_t length_ms = phase != fsm_lease_phase_none ? c->lease.length_ms : c->fence.lease_ms;
    return json_pack("{s:s, s:I, s:o, s:b}", "state", fsm_lease_phase_name(phase), "length_ms", (json_int_t)length_ms,
                     "confirmers", confirmers, "assume_no_pause", c->fence.assumes_no_pause);
}
