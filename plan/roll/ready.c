/* The conditions of a rolling restart: ready.h. PURE. */
#include "plan/roll/ready.h"

#include "plan/due/repair.h"
#include "plan/jobs/jobs_private.h"
#include "plan/maintenance.h"
#include "plan/rules/choose.h"
#include "plan/series.h"

static unsigned rank_of(const struct work *w, uint8_t server)
{
    if (server == w->cluster->master) return 3;
    if (server == w->cluster->backup) return 2;
    return fsm_set_has(choose_ackers(w->cluster), server) ? 1 : 0;
}

uint8_t ready_choose(const struct work *w, fsm_set among)
{
    uint8_t best = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(among, i) && (best == FSM_SERVER_NONE || rank_of(w, i) < rank_of(w, best))) best = i;
    }
    return best;
}

static enum readiness say(enum readiness readiness, const char *name, const char *problem, struct text *why)
{
    text_addf(why, "%s: %s", name, problem);
    return readiness;
}

static bool runs_unreached(const struct work *w, uint8_t server)
{
    const struct host_report *r = jobs_agent(w, server);
    return r != NULL && r->is_running && !evidence_reached(w->cluster, w->in->view, server);
}

static bool catches_up(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = work_reads_replica(w, server) ? evidence_feed(w->cluster, f) : NULL;
    return ch != NULL && ch->io == VIEW_IO_YES && ch->applier && ch->delay_s == 0 && !repair_has_no_lag(f);
}

/* It follows a new master only when it has applied all that it has received from the old one. */
static bool has_backlog(const struct work *w, uint8_t server)
{
    char unused[1];
    struct text t = TEXT_ON(unused);
    return work_reads_replica(w, server) && plan_report_backlog(w->cluster, w->in->view, server, &t);
}

static enum readiness ask_for_upgrade(const struct work *w, uint8_t server, struct text *why)
{
    series_add_difference(w->cluster, w->in->view, server, why);
    text_addf(why, ", and has stopped on an error: run regent server stop %s %s, upgrade it by hand, and start it",
              w->cluster->name, work_name(w, server));
    return NOT_READY;
}

enum readiness ready_server(const struct work *w, uint8_t server, struct text *why)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (fsm_window_runs(&s->window)) return say(NOT_READY, s->name, "it is in maintenance: end that first", why);
    if (s->leaving != 0) return say(NOT_READY, s->name, "it is being removed", why);
    if (fsm_job_is_in_the_way(&s->job)) {
        text_addf(why, "%s: its agent has a job (%s)", s->name, fsm_job_kind_name(s->job.kind));
        return READY_LATER;
    }
    if (s->state != SERVER_MEMBER) return say(NOT_READY, s->name, "it is not in service: see regent status", why);
    if (s->stopped != fsm_thread_none && work_reads(w, server)) return READY; /* It is to stay behind. */
    if (series_needs_upgrade(w->cluster, w->in->view, server)) return ask_for_upgrade(w, server, why);
    if (has_backlog(w, server)) {
        bool is_delayed = facts_of(w, server)->channels[0].delay_s > 0;
        return is_delayed ? READY : say(READY_LATER, s->name, "it catches up", why);
    }
    const char *lack = maintenance_wait(w->in->state, w->in->cluster, w->in->view, server);
    if (lack != NULL && runs_unreached(w, server)) lack = "its mysqld runs, but does not answer the leader yet";
    if (lack != NULL) return say(catches_up(w, server) ? READY_LATER : NOT_READY, s->name, lack, why);
    if (s->window.phase == WINDOW_RETURNING) return say(READY_LATER, s->name, "it catches up", why);
    if (s->doubt.state == DOUBT_OPEN) return say(READY_LATER, s->name, "its data is being compared", why);
    return READY;
}

static bool has_master(const struct work *w)
{
    struct diagnosis diagnosis = {.row = DIAGNOSIS_NOT_ENROLLED};
    diagnose_verdict(w->cluster, w->in->view, &diagnosis);
    return diagnosis.row == DIAGNOSIS_OK && fsm_reign_current(w->cluster) != NULL && fsm_has_one_reign(w->cluster);
}

static bool is_protected(const struct work *w)
{
    if (w->cluster->durability == DURABILITY_ASYNC || fsm_site_stays_closed(w->cluster)) return true;
    return work_reign(w)->lossless;
}

enum readiness ready_cluster(const struct work *w, uint8_t except, struct text *why)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->paused) return say(NOT_READY, c->name, "it is paused or in maintenance: end that first", why);
    if (!has_master(w)) return say(NOT_READY, c->name, "its master does not work: see regent status", why);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        enum readiness readiness = i != except ? ready_server(w, i, why) : READY;
        if (readiness != READY) return readiness;
    }
    bool is_last_acker = except != FSM_SERVER_NONE && c->servers[except].window.may_degrade;
    if (is_protected(w) || is_last_acker) return READY;
    return say(NOT_READY, c->name, "its writes are not protected by a semi-sync replica: see regent status", why);
}

enum readiness ready_agent(const struct work *w, uint8_t server, const char *program, struct text *why)
{
    const struct host_report *r = jobs_agent(w, server);
    const char *name = work_name(w, server);
    if (r == NULL) return say(NOT_READY, name, "it has no agent that takes jobs: see regent agent list", why);
    /* The program may be what repairs a package that it has left half installed. */
    if (r->package_problem[0] != '\0' && !w->cluster->servers[server].maintenance)
        return say(NOT_READY, name, r->package_problem, why);
    for (uint32_t i = 0; i < r->programs_n; i++) {
        if (text_equal(r->programs[i].name, program)) return READY;
    }
    if (program[0] == '\0') return READY;
    text_addf(why, "%s: its agent allows no program \"%s\": put it into programs.dir of agent.yaml (by default "
                   "/etc/regent/programs), executable, and writable only by root", name, program);
    return NOT_READY;
}

static bool runs_beside(const struct work *w, uint8_t manager, uint8_t server)
{
    const struct fsm_member *member = fsm_member_named(w->in->state, w->in->view->managers[manager].name);
    char own[FSM_ADDRESS_SIZE], its[FSM_ADDRESS_SIZE];
    uint16_t port;
    return member != NULL && evidence_address(member->address, own, &port) &&
           evidence_address(w->cluster->servers[server].address, its, &port) && text_equal(own, its);
}

enum readiness ready_managers(const struct work *w, uint8_t server, const struct fsm_roll_options *options,
                              struct text *why)
{
    const struct view *view = w->in->view;
    unsigned elsewhere_n = 0, left_n = 0;
    const char *away = NULL;
    if (options->program[0] == '\0' || options->anyway) return READY;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        if (runs_beside(w, m, server)) continue;
        elsewhere_n++;
        if (evidence_stores_log(view, m)) left_n++;
        else away = view->managers[m].name;
    }
    if (left_n >= evidence_majority(view)) return READY;
    if (elsewhere_n == view->managers_n) return READY; /* Its host has no manager. */
    if (elsewhere_n < evidence_majority(view)) return READY; /* The majority always needs its host: no wait helps. */
    text_addf(why, "%s: the manager %s is away, so a reboot of this host would end the majority of the managers: bring "
                   "it back (if %s reboots nothing: --anyway)", work_name(w, server), away, options->program);
    return NOT_READY;
}

static void add_window_reason(struct text *reason)
{
    PHRASE_ADD(reason, 2, for_stop); /* As `server stop` has it, so that `server start` ends it. */
    text_add(reason, "cluster restart");
}

bool roll_owns_window(const struct fsm_server *server)
{
    char own[FSM_REASON_SIZE];
    struct text reason = TEXT_ON(own);
    add_window_reason(&reason);
    return fsm_window_runs(&server->window) && text_equal(server->window.reason, own);
}

enum readiness ready_maintenance(const struct work *w, uint8_t server, struct fsm_cmd_maintenance *on,
                                 struct text *why)
{
    *on = (struct fsm_cmd_maintenance){.act = MAINTENANCE_ON, .for_s = FSM_WINDOW_MAX_S};
    struct text reason = TEXT_ON(on->reason);
    add_window_reason(&reason);
    (void)TEXT_COPY(on->cluster, w->cluster->name);
    (void)TEXT_COPY(on->server, work_name(w, server));
    const char *problem = maintenance_judge(w->in, on);
    return problem == NULL ? READY : say(NOT_READY, on->server, problem, why);
}

void ready_warn_of_upgrade(const struct work *w, uint8_t successor, struct text *t)
{
    uint8_t master = w->cluster->master;
    if (!series_is_older(w->in->view, master, successor)) return;
    text_addf(t, "%s has %s, and the master %s has %s: the switchover is the point of no return, since an older "
                 "release series cannot follow a newer one safely. Until then regent cluster cancel %s halts the "
                 "upgrade", work_name(w, successor), facts_of(w, successor)->version, work_name(w, master),
              facts_of(w, master)->version, w->cluster->name);
}
