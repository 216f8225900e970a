/* Plans as JSON: report.h. */
#include <string.h>

#include "fsm/kind.h"
#include "fsm/site_move.h"
#include "fsm/words.h"
#include "manager/ops/report_event.h"
#include "manager/ops/report_private.h"

/* The steps that the plan went through, in their order, with how long each took (the last of a running plan: null). */
static json_t *plan_steps(const struct fsm_plan *plan)
{
    json_t *steps = json_array();
    json_t *last = NULL;
    struct wall last_at = {0};
    const struct fsm_kind *kind = fsm_kind_of(plan);
    for (unsigned i = 0; i <= kind->steps_n; i++) {
        enum fsm_step s = i < kind->steps_n ? kind->steps[i].step : STEP_DONE;
        struct wall at = plan->step_at[s];
        if (at.us == 0 || (s == STEP_UNDO && plan->step != STEP_UNDO)) continue; /* A second attempt followed. */
        if (last != NULL) set_at(last, "took_ms", json_integer((at.us - last_at.us) / 1000));
        last = json_object();
        last_at = at;
        put_string(last, "step", fsm_step_name(s));
        put_string(last, "text", words_doing(fsm_plan_kind_name(plan->kind), fsm_step_name(s)));
        set_at(last, "at", report_time(at));
        set_at(last, "took_ms", json_null());
        push(steps, last);
    }
    if (last != NULL && plan->ended.us != 0)
        set_at(last, "took_ms", json_integer((plan->ended.us - last_at.us) / 1000));
    return steps;
}

static json_t *plan_found(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    json_t *found = json_array();
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!plan->found[i].set) continue;
        json_t *one = json_object();
        put_string(one, "server", cluster->servers[i].name);
        put_position(one, "received", plan->found[i].received);
        put_position(one, "executed", plan->found[i].executed);
        push(found, one);
    }
    return found;
}

/* The last known position of the replaced master; "": it was not read, because its ackers proved everything. */
static const char *last_seen(const struct fsm_plan *plan)
{
    bool is_replaced = fsm_plan_moves_master(plan) && plan->from != plan->to && plan->from < FSM_SERVERS_MAX;
    return is_replaced && plan->found[plan->from].set ? plan->found[plan->from].received : "";
}

/* At most one step of a switchover has evidence: the sessions that stopped it, or the servers that it left behind. */
static const char *step_evidence(const struct fsm_state *state, const struct fsm_plan *plan)
{
    for (uint64_t n = fsm_events_from(state, plan->token % FSM_TOKEN_STEP); n < state->events_n; n++) {
        const struct fsm_event *e = fsm_event_at(state, n);
        bool is_step = text_equal(e->kind, "plan.step") || text_equal(e->kind, "plan.done");
        if (!is_step || e->evidence[0] == '\0') continue;
        if (text_equal(EVENT_FIELD(e, "token"), PHRASE_NUMBER(plan->token))) return e->evidence;
    }
    return "";
}

/* The server that the plan changes, or makes the master. */
static uint8_t subject_of(const struct fsm_plan *plan)
{
    if (plan->kind == PLAN_ATTACH || plan->kind == PLAN_PROTECT) return plan->acker;
    if (plan->to == FSM_SERVER_NONE) return plan->from;
    if (plan->from == FSM_SERVER_NONE) return plan->to;
    return fsm_kind_of(plan)->has_epoch || plan->kind == PLAN_ROUTE ? plan->to : plan->from;
}

/* Only this event records whether the replaced master was lossless. NULL: it is no longer kept. */
static const struct fsm_event *find_fence_event(const struct fsm_state *state, const struct fsm_plan *plan)
{
    if (report_plan_begin(state, plan->token) == NULL) return NULL;
    for (uint64_t n = fsm_events_from(state, plan->token % FSM_TOKEN_STEP); n < state->events_n; n++) {
        const struct fsm_event *e = fsm_event_at(state, n);
        if (!text_equal(e->kind, "plan.step") || !report_event_says(e, PHRASE_fence)) continue;
        if (text_equal(EVENT_FIELD(e, "token"), PHRASE_NUMBER(plan->token))) return e;
    }
    return NULL;
}

/* Of acknowledged writes. NULL: the plan has replaced no master, or the record does not show it. */
static const char *data_loss(const struct fsm_state *state, const struct fsm_plan *plan)
{
    if (fsm_plan_moves_site(plan) && fsm_site_has_moved(plan)) {
        return plan->kind == PLAN_SITE_SWITCHOVER ? "none" : "possible";
    }
    if (!fsm_plan_moves_master(plan)) return NULL;
    if (plan->step != STEP_REPOINT && plan->step != STEP_DONE) return NULL;
    if (plan->kind == PLAN_SWITCHOVER) return plan->state == PLAN_STATE_FINISHED ? "none" : NULL;
    if (plan->accept_loss || plan->fence == FENCE_UNFENCED) return "possible";
    const struct fsm_event *e = plan->kind == PLAN_FAILOVER ? find_fence_event(state, plan) : NULL;
    if (e == NULL) return NULL;
    if (report_event_warns_of_loss(e)) return "possible";
    return strlen(e->text) < FSM_TEXT_SIZE - 1 ? "none" : NULL; /* The warning comes last, and may have been cut off. */
}

json_t *report_plan(const struct fsm_state *state, const struct fsm_plan *plan, bool whole)
{
    MUST(plan->cluster < FSM_CLUSTERS_MAX);
    const struct fsm_cluster *cluster = &state->clusters[plan->cluster];
    json_t *out = json_object();
    put_number(out, "token", plan->token);
    put_string(out, "cluster", cluster->name);
    put_string(out, "kind", fsm_plan_kind_name(plan->kind));
    put_string(out, "state", fsm_plan_state_name(plan->state));
    put_string(out, "step", fsm_step_name(plan->step));
    put_name(out, "from", server_name(cluster, plan->from));
    put_name(out, "to", server_name(cluster, plan->to));
    if (fsm_plan_moves_site(plan)) put_string(out, "site", plan->site);
    put_number(out, "epoch", plan->epoch);
    put_string(out, "verdict", plan->verdict);
    put_string(out, "cause", words_cause(plan->verdict));
    put_name(out, "server", server_name(cluster, subject_of(plan)));
    const struct fsm_event *begin = report_plan_begin(state, plan->token);
    put_name(out, "by", begin != NULL ? begin->by : NULL);
    set_at(out, "by_operator", json_boolean(plan->by_operator));
    put_name(out, "data_loss", data_loss(state, plan));
    set_at(out, "started", report_time(plan->started));
    set_at(out, "ended", report_time(plan->ended));
    int64_t took_ms = (plan->ended.us - plan->started.us) / 1000;
    set_at(out, "took_ms", plan->ended.us != 0 ? json_integer(took_ms) : json_null());
    put_string(out, "reason", PHRASE_SHOWN(plan->reason));
    if (plan->reason[0] != '\0') report_add_codes(out, OF_PLAN, plan->reason);
    if (!whole) return out;
    put_name(out, "acker", server_name(cluster, plan->acker));
    if (plan->partners != 0) set_at(out, "ackers", names_of_set(cluster, fsm_plan_ackers(plan)));
    put_name(out, "holder", server_name(cluster, plan->holder));
    put_name(out, "fence", plan->fence != fsm_fence_none ? fsm_fence_name(plan->fence) : NULL);
    set_at(out, "accept_loss", json_boolean(plan->accept_loss));
    set_at(out, "revoked", names_of_set(cluster, plan->revoked));
    put_position(out, "target", plan->target);
    put_position(out, "last_seen", last_seen(plan));
    set_at(out, "found", plan_found(cluster, plan));
    set_at(out, "steps", plan_steps(plan));
    if (!fsm_plan_switches_over(plan)) return out;
    set_at(out, "undone", json_boolean(phrase_has(plan->reason, PHRASE_stays_master)));
    set_at(out, "details", report_lines(step_evidence(state, plan)));
    return out;
}

/* The plan with the greatest token below 'below' (0: no bound), of one cluster slot or of all (FSM_CLUSTERS_MAX). */
static const struct fsm_plan *plan_before(const struct fsm_state *state, uint64_t below, unsigned slot)
{
    const struct fsm_plan *best = NULL;
    for (unsigned i = 0; i < fsm_plans_end(state); i++) {
        const struct fsm_plan *p = &state->plans[i];
        if (p->token == 0 || (below != 0 && p->token >= below)) continue;
        if (slot != FSM_CLUSTERS_MAX && p->cluster != slot) continue;
        if (best == NULL || p->token > best->token) best = p;
    }
    return best;
}

json_t *report_plans(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    unsigned slot = cluster != NULL ? fsm_cluster_index(state, cluster) : FSM_CLUSTERS_MAX;
    json_t *plans = json_array();
    const struct fsm_plan *p = plan_before(state, 0, slot);
    for (; p != NULL; p = plan_before(state, p->token, slot)) push(plans, report_plan(state, p, false));
    return json_pack("{s:o}", "plans", plans);
}
