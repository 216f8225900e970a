/* The lease as JSON: report.h. */
#include "fsm/fencing.h"
#include "manager/ops/report.h"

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
