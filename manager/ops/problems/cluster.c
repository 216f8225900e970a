/* The list of a cluster's problems, in which each fault stands once: problem.h. */
#include <stdlib.h>
#include <string.h>

#include "fsm/brake.h"
#include "manager/ops/problems/private.h"
#include "plan/broken.h"
#include "plan/foresee.h"
#include "plan/jobs.h"
#include "plan/privileged.h"

struct listing {
    const struct report_cluster *c;
    const struct problem_search *outer;
    struct problem_search search; /* The same, through list(). */
    bool is_unsettled;            /* It is open which server is to do what, so only their hosts are judged. */
    bool has[PROBLEM_CODES_N];
};

static void list(void *arg, const struct problem *p)
{
    struct listing *l = arg;
    if (p->code == PROBLEM_none) return;
    l->has[p->code] = true;
    if (observed_by_leader(l->c)) {
        l->outer->found(l->outer->arg, p);
        return;
    }
    /* The other managers may have replaced the master meanwhile, so no step on a server is known to be safe. */
    struct problem stale = *p;
    problem_doing(&stale, "This manager cannot act without a leader.");
    problem_next(&stale, "Bring the managers back first.");
    l->outer->found(l->outer->arg, &stale);
}

/* A client that wrote on a replica is the cause of whatever else is wrong there, so it comes first. */
static void add_writer(struct listing *l, uint8_t server, struct problem *p)
{
    char writer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(writer);
    text_addf(&t, "%s: ", p->subject);
    if (!privileged_describe_writer(l->c->cluster, l->c->view, server, &t)) return;
    if (p->code != PROBLEM_none && problem_rows[p->code].severity != SEVERITY_INFO) {
        text_addf(&t, ". %s", p->what);
        text_mark_cut(&t);
        (void)TEXT_COPY(p->what, writer);
        return;
    }
    struct problem own;
    problem_clear(&own, p->subject);
    problem_is(&own, PROBLEM_WRITTEN_TO, "%s.", writer);
    problem_doing(&own, "Regent cannot protect what is written on a replica.");
    problem_next(&own, "Let that client write on the master only.");
    list(l, &own);
}

static void list_lines(struct listing *l, const char *subject, enum problem_code code, char *lines)
{
    for (const char *line; (line = strsep(&lines, "\n")) != NULL;) {
        struct problem p;
        problem_clear(&p, subject);
        if (line[0] != '\0') problem_quote(&p, code, line);
        list(l, &p);
    }
}

static bool is_agent_expected(const struct report_cluster *c, uint8_t server)
{
    return c->input != NULL && (c->input->hosts[server] != NULL || c->cluster->servers[server].agent == AGENT_KNOWN);
}

/* Lists 'p', the problem of a server, and those of its agent. Why a rebuild does not begin is part of the first. */
static void list_with_agent(struct listing *l, uint8_t server, struct problem *p)
{
    const struct report_cluster *c = l->c;
    struct jobs_problems agent = {0};
    if (is_agent_expected(c, server) && c->broken == NULL && observed_by_leader(c)) {
        struct plan_update *scratch = malloc(sizeof(*scratch));
        MUST(scratch != NULL);
        jobs_find_problems(c->input, server, scratch, &agent);
        free(scratch);
    }
    if (agent.rebuild[0] != '\0' && !l->is_unsettled) {
        if (p->code == PROBLEM_none) problem_is(p, PROBLEM_AGENT, "%s needs a rebuild.", p->subject);
        problem_doing(p, "No rebuild runs: %s.", agent.rebuild);
        if (agent.needs_command) {
            problem_advise_rebuild(c, server, p);
        } else if (c->cluster->paused) {
            problem_advise_resume(p, "It needs a rebuild: resume the cluster when the reason for the pause is over.",
                                  c->cluster);
        } else {
            problem_next(p, "Correct what the rebuild waits for.");
        }
    }
    list(l, p);
    list_lines(l, p->subject, agent.is_silent ? PROBLEM_AGENT_DOWN : PROBLEM_AGENT, agent.host);
}

/* 'told': the subject of a problem that is listed already. */
static void list_servers(struct listing *l, const char *told)
{
    for (uint8_t i = 0; i < l->c->cluster->servers_n; i++) {
        char buffer[REPORT_TEXT_SIZE];
        struct text detail = TEXT_ON(buffer);
        struct problem p;
        const char *health = problem_of_server(l->c, i, &p, &detail);
        bool is_told = l->is_unsettled || text_equal(p.subject, told);
        if (is_told) problem_clear(&p, p.subject);
        add_writer(l, i, &p);
        list_with_agent(l, i, &p);
        if (!is_told || !l->has[PROBLEM_DISK_FULL]) problems_of_disk(&l->search, l->c, i);
        if (text_equal(health, "ok")) problems_of_lag(&l->search, l->c, i);
        if (!is_told && !l->c->cluster->watch_only) problems_of_options(&l->search, l->c, i);
        problems_of_agent_certificate(&l->search, l->c, i);
    }
}

static void list_brakes(struct listing *l)
{
    const struct fsm_cluster *cluster = l->c->cluster;
    struct problem p;
    if (cluster->paused) {
        problem_of_pause(l->c, &p);
        list(l, &p);
    }
    if (fsm_brake_is_on(cluster, BRAKE_UNCONFIRMED)) {
        problem_of_option_files(cluster, &p);
        list(l, &p);
    }
    if (fsm_brake_is_on(cluster, BRAKE_FAILOVERS)) {
        problem_of_brake(l->c, &p);
        list(l, &p);
    }
}

static void list_no_failover(struct listing *l)
{
    const struct foresight *f = l->c->foresight;
    char buffer[FSM_TEXT_SIZE];
    struct text obstacle = TEXT_ON(buffer);
    struct problem p;
    if (f == NULL || !f->is_known || f->is_possible || !observed_by_leader(l->c)) return;
    if (fsm_brake_find(l->c->cluster) != BRAKE_NONE || l->has[PROBLEM_UNCONFIRMED]) return; /* That is the cause. */
    if (l->has[PROBLEM_NO_CANDIDATE]) return;
    problem_clear(&p, "");
    problem_add_failover_obstacle(l->c, &obstacle);
    problem_is(&p, PROBLEM_NO_FAILOVER, "The master would not be replaced if it failed now%s.", buffer);
    problem_doing(&p, "Regent fails over only when that is safe.");
    problem_refer(&p, "If no other problem explains that, read the details.", l->c->cluster);
    list(l, &p);
}

static void list_internal_fault(struct listing *l)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    struct problem p;
    broken_add_problem(l->c->broken, &t);
    problem_clear(&p, "");
    problem_is(&p, PROBLEM_INTERNAL_FAULT, "%s: %s.", l->c->cluster->name, buffer);
    problem_doing(&p, "Regent leaves its servers as they are.");
    t = TEXT_ON(buffer);
    broken_add_next_step(l->c->state, l->c->cluster, &t);
    problem_next(&p, "To have it managed again, %s.", buffer);
    list(l, &p);
}

/* Returns the name of the master when its own problem would only repeat this one. */
static const char *list_suspect(struct listing *l)
{
    struct problem p;
    bool is_unread = report_facts(l->c->view, l->c->cluster->master) == NULL;
    if (observed_is(l->c, DIAGNOSIS_ALARM) && is_unread) return ""; /* The problem of the server has the error. */
    if (!observed_by_leader(l->c) || !problem_of_suspect(l->c, &p)) return "";
    list(l, &p);
    return is_unread ? p.subject : "";
}

void problems_of_cluster(const struct problem_search *search, const struct report_cluster *c)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text detail = TEXT_ON(buffer);
    struct listing l = {.c = c, .outer = search, .search = *search};
    struct problem first;
    l.search.found = list;
    l.search.arg = &l;
    enum report_state state = problem_of_master(c, &first, &detail);
    bool takes_writes = state == REPORT_OK || state == REPORT_DEGRADED;
    list(&l, &first);
    if (c->broken != NULL) list_internal_fault(&l);
    l.is_unsettled = state == REPORT_FAILING_OVER || state == REPORT_PROMOTED || state == REPORT_DOWN ||
                     first.code == PROBLEM_NOT_REGISTERED || first.code == PROBLEM_SITE_COPY;
    if (!takes_writes || c->broken != NULL) {
        list_servers(&l, takes_writes ? "" : first.subject);
        return;
    }
    const char *told = list_suspect(&l);
    if (c->cluster->watch_only) {
        list_servers(&l, told);
        problem_of_watch(c, &first);
        list(&l, &first);
        return;
    }
    list_brakes(&l);
    problems_of_roll(&l.search, c);
    list_servers(&l, told);
    problems_of_degraded(&l.search, c);
    list_no_failover(&l);
    problems_of_warnings(&l.search, c);
    problems_of_backups(&l.search, c);
}
