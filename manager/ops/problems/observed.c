/* What the managers have observed, as it is shown: private.h. PURE. */
#include "manager/ops/problems/private.h"
#include "plan/evidence.h"
#include "plan/jobs.h"

/* The observation of a server to show: this manager's own if it got an answer; else that of a manager that did, so that
 * a manager that is cut off does not show a healthy server as down; else this manager's. NULL: no manager has tried
 * yet. */
const struct view_observation *observed_best(const struct view *view, uint8_t server)
{
    const struct view_observation *own = NULL;
    if (view == NULL || server >= FSM_SERVERS_MAX) return NULL; /* A cluster may have no master. */
    if (view->self < VIEW_MANAGERS_MAX) own = &view->managers[view->self].servers[server];
    if (own != NULL && own->outcome == VIEW_OK) return own;
    for (uint8_t m = 0; m < view->managers_n && m < VIEW_MANAGERS_MAX; m++) {
        const struct view_manager *manager = &view->managers[m];
        if (manager->heard && manager->servers[server].outcome == VIEW_OK) return &manager->servers[server];
    }
    return own != NULL && (own->outcome != VIEW_NONE || own->error[0] != '\0') ? own : NULL;
}

const struct view_facts *report_facts(const struct view *view, uint8_t server)
{
    const struct view_observation *o = observed_best(view, server);
    return o != NULL && o->outcome == VIEW_OK && o->facts.set ? &o->facts : NULL;
}

bool observed_master_answers(const struct report_cluster *c)
{
    if (c->view == NULL || c->cluster->master >= FSM_SERVERS_MAX) return true;
    bool tried = false;
    for (uint8_t m = 0; m < c->view->managers_n && m < VIEW_MANAGERS_MAX; m++) {
        const struct view_manager *manager = &c->view->managers[m];
        enum view_outcome outcome = manager->servers[c->cluster->master].outcome;
        if (!manager->heard && m != c->view->self) continue;
        if (view_outcome_is_alive(outcome)) return true;
        if (outcome != VIEW_NONE) tried = true;
    }
    return !tried;
}

bool observed_master_is_writable(const struct report_cluster *c)
{
    const struct view_facts *facts = report_facts(c->view, c->cluster->master);
    return facts != NULL && evidence_is_serving(c->cluster, facts);
}

bool observed_is(const struct report_cluster *c, enum diagnosis_row row)
{
    return c->diagnosis != NULL && c->diagnosis->row == row;
}

bool observed_has_agent(const struct report_cluster *c, uint8_t server)
{
    return c->input != NULL && c->broken == NULL && jobs_has_agent(c->input, server);
}

bool observed_by_leader(const struct report_cluster *c)
{
    return c->node == NULL || c->node->established;
}

const struct fsm_plan *observed_running_plan(const struct report_cluster *c)
{
    return c->cluster->plan != 0 ? fsm_plan_find(c->state, c->cluster->plan) : NULL;
}

const struct fsm_plan *observed_failed_plan(const struct report_cluster *c)
{
    uint8_t slot = fsm_cluster_index(c->state, c->cluster);
    const struct fsm_plan *last = NULL;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        const struct fsm_plan *p = &fsm_plans_of(c->state, slot)[i];
        if (p->token != 0 && p->cluster == slot && (last == NULL || p->token > last->token)) last = p;
    }
    return last != NULL && last->state == PLAN_STATE_FAILED ? last : NULL;
}

const struct fsm_event *observed_since_failure(const struct report_cluster *c, uint8_t server, const char *kind,
                                               const char *name, const char *value)
{
    const struct view_observation *o = observed_best(c->view, server);
    if (o == NULL || c->input == NULL) return NULL;
    for (uint64_t n = c->state->events_n, first = fsm_events_first(c->state); n > first; n--) {
        const struct fsm_event *e = fsm_event_at(c->state, n - 1);
        if ((c->input->wall.us - e->time.us) / 1000 > o->failing_ms) return NULL;
        if (!text_equal(e->kind, kind) || !text_equal(e->cluster, c->cluster->name)) continue;
        if (text_equal(EVENT_FIELD(e, name), value)) return e;
    }
    return NULL;
}
