/* The lease of a working master: lease.h. PURE. F3. */
#include "plan/lease.h"

#include <string.h>

#include "fsm/fencing.h"
#include "lib/base/mark.h"
#include "plan/due/repair.h"
#include "plan/jobs/jobs_private.h"

enum {
    REPORT_MS = 1500,  /* An agent reports every second. */
    GREETED_MS = 5000, /* So long the agents may need to find a new leader. */
    LATE_MS = 5000,    /* For a lease to be held after it was asked for. */
};

/* While Regent keeps its hands off, an operator may stop the agent, and that must not stop the master. */
static bool is_wanted(const struct fsm_cluster *c)
{
    return c->fence.lease_ms != 0 && c->epoch != 0 && c->master < c->servers_n && !c->paused &&
           !fsm_window_runs(&c->servers[c->master].window);
}

static fsm_set listening(const struct work *w)
{
    fsm_set all = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        const struct host_report *r = jobs_agent(w, i);
        bool stays = s->state == SERVER_MEMBER && s->window.phase == fsm_window_phase_none && s->leaving == 0;
        if (i != w->cluster->master && stays && r != NULL && r->lease_port != 0) all |= FSM_BIT(i);
    }
    return all;
}

/* Any set is safe that is not empty. The ackers are best, since commits need them anyway. */
static fsm_set choose_confirmers(const struct work *w)
{
    fsm_set ackers = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster)), all = listening(w);
    if (w->cluster->fence.is_strict) return 0;
    if ((all & ackers) != 0) return all & ackers;
    /* The master needs the answer of each, so one that it cannot reach would leave it without a lease. */
    fsm_set cut_off = work_select(w, all, repair_stays_cut_off);
    if (cut_off == 0 || cut_off == all) return all;
    MARK(lease_passes_over_cut_off);
    return all & ~cut_off;
}

static struct fsm_cmd_lease *propose(struct work *w, enum fsm_lease_act act)
{
    struct fsm_cmd_lease *c = &work_propose(w, CMD_LEASE)->u.lease;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    c->act = act;
    c->epoch = w->cluster->epoch;
    c->token = w->cluster->lease.token;
    return c;
}

/* A new lease does not count until it is held. So the old one stays while the master may be lost. */
static void ask_if_changed(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    enum fsm_lease_phase phase = fsm_lease_phase(c);
    uint64_t ports[FSM_SERVERS_MAX] = {0};
    fsm_set confirmers = choose_confirmers(w);
    if (w->update->diagnosis.row != DIAGNOSIS_OK) return;
    if (confirmers == 0 && !c->fence.is_strict) return;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (fsm_set_has(confirmers, i)) ports[i] = w->in->hosts[i]->report.lease_port;
    }
    bool has_other_ports = memcmp(ports, c->lease.ports, sizeof ports) != 0 && w->in->led_ms > GREETED_MS;
    /* A host that has rebooted has lost its rules, and not only a plan may have opened its mysqld again. */
    bool is_enforced = w->in->hosts[c->master]->report.lease_token == c->lease.token;
    bool runs = phase == LEASE_ASKED || (phase == LEASE_HELD && is_enforced);
    if (runs && c->lease.length_ms == c->fence.lease_ms && !has_other_ports) return;
    struct fsm_cmd_lease *asked = propose(w, LEASE_ACT_ASK);
    asked->removals = c->removals;
    memcpy(asked->ports, ports, sizeof ports);
}

/* No new lease could be had from a host that is lost, and this one may be the only fence. */
static bool is_paused_in_outage(const struct work *w)
{
    uint8_t master = w->cluster->master;
    bool reports = jobs_agent(w, master) != NULL && w->in->hosts[master]->age_ms <= REPORT_MS;
    return w->cluster->paused && w->cluster->fence.lease_ms != 0 && !reports && !work_reads(w, master);
}

bool lease_may_run(const struct plan_input *input)
{
    const struct fsm_cluster *c = &input->state->clusters[input->cluster];
    if (c->fence.lease_ms != 0) return true;
    if (c->lease.token <= c->lease.ended || c->lease.epoch != c->epoch || c->master >= c->servers_n) return false;
    return input->hosts[c->master] == NULL || input->hosts[c->master]->report.lease_token != 0;
}

void lease_step(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (fsm_lease_waits_for(w->in->state, c, w->plan)) return;
    if (!is_wanted(c)) {
        if (fsm_lease_phase(c) != fsm_lease_phase_none && !is_paused_in_outage(w)) (void)propose(w, LEASE_ACT_DROP);
        return;
    }
    const struct host_report *r = jobs_agent(w, c->master);
    if (r == NULL || !r->is_running || w->in->hosts[c->master]->age_ms > REPORT_MS) return;
    if (fsm_lease_phase(c) == LEASE_ASKED && r->lease_token == c->lease.token) (void)propose(w, LEASE_ACT_HOLD);
    else ask_if_changed(w);
}

/* --- answers --- */

static void add_confirmer(const struct fsm_cluster *c, uint8_t server, struct host_lease *answer)
{
    const char *address = c->servers[server].address, *colon = strrchr(address, ':');
    struct host_confirmer *confirmer = &answer->confirmers[answer->confirmers_n++];
    int len = colon != NULL ? (int)(colon - address) : (int)strlen(address);
    (void)TEXT_COPY(confirmer->name, c->servers[server].name);
    TEXT_FORMAT(confirmer->address, "%.*s:%u", len, address, (unsigned)c->lease.ports[server]);
}

void lease_answer(const struct fsm_state *state, const struct host_lease_request *request, struct host_lease *answer)
{
    const struct fsm_cluster *c = fsm_cluster_find(state, request->cluster);
    memset(answer, 0, sizeof(*answer));
    answer->verdict = HOST_LEASE_LIFTED;
    if (c == NULL) return;
    enum fsm_lease_phase phase = fsm_lease_phase(c);
    bool is_master = fsm_server_find(c, request->server) == c->master;
    if (is_master && phase == fsm_lease_phase_none) return; /* No failover rests on the end of its lease. */
    if (!is_master || phase == LEASE_ENDED) {
        if (request->token != 0 && request->token <= c->lease.ended) answer->verdict = HOST_LEASE_REFUSED;
        return;
    }
    answer->verdict = HOST_LEASE_GRANTED;
    answer->token = c->lease.token;
    answer->length_ms = c->lease.length_ms;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (c->lease.ports[i] != 0) add_confirmer(c, i, answer);
    }
}

/* --- reports --- */

void lease_report(const struct plan_input *input, struct text *t)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct fsm_cluster *c = w.cluster;
    if (c->master >= c->servers_n || c->plan != 0 || input->led_ms < GREETED_MS) return;
    const struct host_report *r = jobs_agent(&w, c->master);
    if (!is_wanted(c)) {
        const struct host_view *host = input->hosts[c->master];
        if (r != NULL || host == NULL || host->report.lease_token == 0) return;
        text_add(t, "its agent does not report, and may not have lifted the lease, whose end blocks the master's "
                    "ports: start regent-agent on its host");
        return;
    }
    bool is_held = fsm_lease_phase(c) == LEASE_HELD;
    if (r == NULL && is_held) {
        text_add(t, "its agent does not report: unless it runs, the lease runs out and the master is replaced");
    } else if (r == NULL) {
        text_add(t, "it has no lease, because no agent reports for it: start regent-agent on its host");
    } else if (r->lease_problem[0] != '\0') {
        text_addf(t, "%s: %s", is_held ? "its lease is at risk" : "it has no lease", r->lease_problem);
    } else if (!c->fence.is_strict && choose_confirmers(&w) == 0) {
        text_addf(t, "no other server in service has an agent that can confirm its lease, so %s: see regent agent list",
                  is_held ? "it stops if the managers are lost" : "it has none");
    } else if (!is_held && input->lease_ms > LATE_MS && r->is_running) {
        text_add(t, "its agent has not taken the lease: see its version and its log");
    }
}
