/* Rejected connections to a silent master: reject.h. PURE. */
#include "plan/reject.h"

#include "plan/evidence.h"
#include "plan/jobs/jobs_private.h"

/* The channel from the old master, if stopping its receiver would wait for that master; else NULL. */
static const struct view_channel *slow_channel(const struct plan_input *input, uint8_t server)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    const struct fsm_plan *plan = fsm_plan_find(input->state, cluster->plan);
    const struct view_facts *facts = &evidence_self(input->view, server)->facts;
    if (plan == NULL || plan->kind != PLAN_FAILOVER || plan->step != STEP_REVOKE || plan->from == plan->to) return NULL;
    if (!traits_of(cluster)->stop_waits_for_master || !facts->replica_enabled) return NULL;
    const struct view_channel *ch = evidence_channel_from(cluster, facts, plan->from);
    return ch != NULL && ch->io != VIEW_IO_NO ? ch : NULL;
}

/* A master that refuses connections, or answers them, holds no receiver up. */
static bool is_silent(const struct work *w)
{
    enum view_outcome outcome = evidence_self(w->in->view, w->plan->from)->outcome;
    bool is_cut_off_replicas = text_equal(w->plan->verdict, diagnosis_name(DIAGNOSIS_BLOCKED));
    return outcome == VIEW_TIMED_OUT || outcome == VIEW_UNREACHABLE || is_cut_off_replicas;
}

bool reject_would_wait(const struct work *w, uint8_t server)
{
    return is_silent(w) && slow_channel(w->in, server) != NULL;
}

bool reject_is_awaited(struct work *w, uint8_t server)
{
    const struct host_report *agent = jobs_agent(w, server);
    if (agent == NULL || !agent->can_reject || agent->reject_token == w->plan->token) return false;
    if (!reject_would_wait(w, server)) return false;
    const struct verb_outcome *asked = &w->in->outcomes[server];
    const struct host_view *host = w->in->hosts[server];
    if (asked->kind != VERB_none && asked->token == w->plan->token) return false;
    if (host->reject_token == w->plan->token && host->reject_ms >= HOST_REJECT_WAIT_MS) return false;
    w->update->rejecting |= FSM_BIT(server);
    return true;
}

void reject_order(const struct plan_input *input, uint8_t server, struct host_order *order)
{
    const struct view_channel *ch = slow_channel(input, server);
    if (ch == NULL) return;
    /* As the server knows its master, which may be another name than the declared one. */
    (void)TEXT_COPY(order->reject_host, ch->source_host);
    order->reject_port = ch->source_port;
    order->reject_token = input->state->clusters[input->cluster].plan;
}
