/* Which problems raise an alarm: causes.h. One fault is to make one alarm, so what follows from a lost master, or from
 * the work of an operator, makes none. */
#include "manager/alarms/causes.h"

#include "fsm/kind.h"
#include "plan/evidence.h"
#include "plan/host_times.h"
#include "plan/jobs.h"

#define ALARM_NONE ALARM_CAUSES_N

static const enum alarm_cause cause_of[PROBLEM_CODES_N] = {
#define PROBLEM(id, code, severity, alarm, ...) [PROBLEM_##id] = ALARM_##alarm,
#include "manager/ops/problems/codes.h"
};

struct search {
    const struct causes *causes;
    const struct report_cluster *c;
    bool takes_writes;
    bool is_explained;     /* An alarm says why the cluster is degraded; */
    struct alarm degraded; /* else this one does. */
};

/* True while a plan moves the master, and clients can write. */
static bool moves_while_open(const struct report_cluster *c)
{
    const struct fsm_plan *plan = fsm_plan_find(c->state, c->cluster->plan);
    if (plan == NULL || !fsm_plan_moves_master(plan)) return false;
    const struct view_facts *master = report_facts(c->view, c->cluster->master);
    bool is_serving = master != NULL && evidence_is_serving(c->cluster, master);
    return plan->step == STEP_REPOINT || (plan->kind != PLAN_FAILOVER && is_serving);
}

bool causes_are_judged(const struct report_cluster *c)
{
    return c->view != NULL && !fsm_window_runs(&c->cluster->window) && !fsm_is_in_place(c->cluster) &&
           !moves_while_open(c);
}

/* As each new leader is at first. */
static bool is_blind(const struct report_cluster *c)
{
    return c->diagnosis->row == DIAGNOSIS_BLIND;
}

static bool has_server_taken_out(const struct fsm_cluster *cluster)
{
    for (const struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        if (fsm_window_runs(&s->window) || s->leaving != 0) return true;
    }
    return false;
}

static bool has_server_taken_out_anyway(const struct fsm_cluster *cluster)
{
    for (const struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        if (fsm_window_runs(&s->window) && s->window.may_degrade) return true;
        if ((s->leaving & FSM_LEAVE_ANYWAY) != 0) return true;
    }
    return false;
}

/* A maintenance may last for weeks, so it hides only what a missing server explains. */
static bool is_work_of_operator(const struct fsm_cluster *cluster, enum problem_code code)
{
    if (code == PROBLEM_PAUSED || code == PROBLEM_BRAKE || code == PROBLEM_UNCONFIRMED) return false;
    return code == PROBLEM_UNPROTECTED ? has_server_taken_out_anyway(cluster) : has_server_taken_out(cluster);
}

static bool may_have_working_agent(const struct report_cluster *c)
{
    if (c->input == NULL || c->input->led_ms <= HOST_SEARCH_MS) return true; /* They still look for this leader. */
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        if (fsm_job_runs(&c->cluster->servers[i].job) && jobs_has_agent(c->input, i)) return true;
    }
    return false;
}

bool causes_expect_agent(const struct fsm_server *s)
{
    if (s->agent != AGENT_KNOWN) return false; /* Else no `regent agent forget` could end the alarm. */
    return !s->maintenance && !fsm_window_runs(&s->window) && s->leaving == 0;
}

/* A lost host has the alarm of its server. */
static bool is_only_agent_down(const struct report_cluster *c, const char *name)
{
    uint8_t server = fsm_server_find(c->cluster, name);
    MUST(server != FSM_SERVER_NONE);
    return causes_expect_agent(&c->cluster->servers[server]) && evidence_reached(c->cluster, c->view, server);
}

static bool raises_alarm(const struct search *s, const struct problem *p)
{
    enum alarm_cause cause = cause_of[p->code];
    if (p->code == PROBLEM_INTERNAL_FAULT) return true; /* Also in maintenance, whose end would change nothing. */
    if (cause == ALARM_NONE || !causes_are_judged(s->c)) return false;
    /* These are why a standby site has stopped, and it never gets the alarm no_writes. */
    if (p->code == PROBLEM_STANDBY_DOWN) return true;
    if (p->code == PROBLEM_SITE_FORKED || p->code == PROBLEM_SITE_DIVERGED) return true;
    if (p->code == PROBLEM_SITE_COPY) return !may_have_working_agent(s->c); /* It does not begin, or is stuck. */
    /* The restart keeps a server in maintenance, and no operator expects it to stay there. */
    if (p->code == PROBLEM_RESTART_HALTED || p->code == PROBLEM_RESTART_STUCK) return true;
    if (!s->takes_writes) return cause == ALARM_NO_WRITES || p->code == PROBLEM_NOT_REGISTERED;
    if (is_blind(s->c)) return p->code == PROBLEM_MASTER_SUSPECT;
    if (cause == ALARM_AGENT) return is_only_agent_down(s->c, p->subject);
    return (cause != ALARM_AT_RISK && cause != ALARM_DEGRADED) || !is_work_of_operator(s->c->cluster, p->code);
}

static void on_problem(void *arg, const struct problem *p)
{
    struct search *s = arg;
    struct alarm alarm = {.cause = cause_of[p->code]};
    if (s->c != NULL ? !raises_alarm(s, p) : alarm.cause == ALARM_NONE) return;
    /* NDB has no master that could be at risk. */
    if (s->c != NULL && p->code == PROBLEM_PAUSED && s->c->cluster->flavour == FLAVOUR_NDB) {
        alarm.cause = ALARM_DEGRADED;
    }
    if (s->c != NULL) (void)TEXT_COPY(alarm.cluster, s->c->cluster->name);
    if (!alarm_is_of_cluster(alarm.cause)) (void)TEXT_COPY(alarm.name, p->subject);
    alarm_describe(&alarm, p);
    if (alarm.cause == ALARM_DEGRADED) {
        if (s->degraded.problem == PROBLEM_none) s->degraded = alarm;
        return;
    }
    bool is_of_host = alarm.cause == ALARM_AGENT || alarm.cause == ALARM_AGENT_CERTIFICATE || alarm.cause == ALARM_DISK;
    bool may_degrade = !alarm_is_of_cluster(alarm.cause) && !is_of_host;
    s->is_explained |= alarm.cause == ALARM_AT_RISK || may_degrade;
    s->causes->found(s->causes->arg, &alarm);
}

bool causes_of_cluster(const struct causes *causes, const struct report_cluster *c)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text unused = TEXT_ON(buffer);
    struct search s = {.causes = causes, .c = c, .takes_writes = !causes_stop_writes(report_cluster_state(c, &unused))};
    const struct problem_search search = {on_problem, &s, causes->lag_ms, causes->quiet_events_n,
                                          causes->has_budget_alarm};
    problems_of_cluster(&search, c);
    if (!s.is_explained && s.degraded.problem != PROBLEM_none) causes->found(causes->arg, &s.degraded);
    if (!causes_are_judged(c)) return false;
    return (!fsm_cluster_is_managed(c->cluster) && !c->cluster->watch_only) || (s.takes_writes && !is_blind(c));
}

void causes_of_group(const struct causes *causes, const struct answer_world *w)
{
    struct search s = {.causes = causes};
    problems_of_group(&(struct problem_search){.found = on_problem, .arg = &s}, w);
}
