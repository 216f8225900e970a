/* The leader's part in the jobs of agents: jobs.h. PURE. L2, S5, S8.
 *
 * Happy path: an agent reports that its mysqld is down; a job START is committed; the agent reports it done; a plan
 * FOLLOW or REJOIN does the rest. Data that cannot catch up is replaced: jobs_rebuild.c.
 * Failure modes: a start fails, or the server dies again: the next start comes after a pause that doubles. The agent is
 * away: its job fails, unless it may be replacing the data, which only the agent can finish. */
#include "plan/jobs/jobs_private.h"

#include "fsm/brake.h"
#include "fsm/channel.h"
#include "fsm/fork.h"
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "plan/backups.h"
#include "plan/broken.h"
#include "plan/due/repair.h"
#include "plan/due/returning.h"
#include "plan/evidence.h"
#include "plan/lease.h"
#include "plan/traffic.h"

enum {
    AWAY_MS = 15000,      /* Of an agent, before its job fails: longer than its restart or upgrade. */
    REBOOT_MS = 1800000,  /* The same while an operator's program runs, which may reboot the host. */
    SILENT_MS = 5000,     /* An agent reports every second. */
    FAILOVER_MS = 5000,   /* So long a dead master is left to its failover. */
    PROOF_MS = 2000,      /* And so long to the proof of the new reign, with which it may drop its tail. */
    WATCHED_MS = 3000,    /* A command looks at its job at least twice a second. */
    HELD_UP_MS = 1000,    /* Of a plan's step, before a backup gives way to it. */
    FIRST_PAUSE_MS = 500, /* Before the second start; then it doubles, */
    DOUBLINGS_MAX = 7,    /* up to a minute. */
};

struct work jobs_work(const struct plan_input *input, struct plan_update *update)
{
    struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster], .update = update};
    update->propose = false;
    update->verbs_n = 0;
    update->wake_ms = 0;
    update->why[0] = '\0';
    update->diagnosis = (struct diagnosis){.row = DIAGNOSIS_NOT_ENROLLED};
    w.plan = fsm_plan_find(input->state, w.cluster->plan);
    diagnose_verdict(w.cluster, input->view, &update->diagnosis);
    return w;
}

const char *jobs_agent_problem(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct host_report *r = &w->in->hosts[server]->report;
    uint64_t newest = fsm_token_at(w->in->state, w->in->state->index);
    if (r->token > newest || r->lease_ended > newest) {
        return "its agent has taken orders from another group of managers: stop that group and the agent, delete the "
               "files job and lease-ended in the agent's state_dir, and start it again";
    }
    if (s->server_id != 0 && r->gauges.server_id != 0 && r->gauges.server_id != s->server_id) {
        return "the option files that its agent reads have another server_id: correct them, or mysqld.defaults_file";
    }
    if (text_equal(traits_product(r->version), traits_of(w->cluster)->product)) return NULL;
    return "its agent has found a mysqld of another flavour: install the cluster's, or correct mysqld.program";
}

bool jobs_is_silent(const struct host_view *host)
{
    return !host->is_connected || host->age_ms > SILENT_MS;
}

const struct host_report *jobs_agent(const struct work *w, uint8_t server)
{
    const struct host_view *host = server < w->cluster->servers_n ? w->in->hosts[server] : NULL;
    if (host == NULL || jobs_is_silent(host)) return NULL;
    return jobs_agent_problem(w, server) == NULL ? &host->report : NULL;
}

bool jobs_agent_is_ahead(const struct work *w, uint8_t server)
{
    const struct host_view *host = w->in->hosts[server];
    if (host == NULL || host->report.token <= w->cluster->servers[server].job.token) return false;
    return host->report.token < fsm_token_at(w->in->state, 0); /* Else it is from a newer leader of this group (S3). */
}

const struct host_view *jobs_donor_host(const struct plan_input *input, const char *peer_site, const char *peer)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    bool is_local = peer_site[0] == '\0';
    if (!is_local && !text_equal(peer_site, cluster->site.primary)) return NULL;
    uint8_t donor = fsm_server_find(is_local ? cluster : fsm_site_primary(input->state, cluster), peer);
    if (donor == FSM_SERVER_NONE) return NULL;
    return is_local ? input->hosts[donor] : input->primary_hosts[donor];
}

int64_t jobs_since_ms(const struct work *w, struct wall time)
{
    return time.us <= 0 || time.us > w->in->wall.us + 1000000 ? INT64_MAX : (w->in->wall.us - time.us) / 1000;
}

uint32_t jobs_count_failed_starts(const struct work *w, uint8_t server)
{
    enum { RECENT_MS = 600000 }; /* Far above the longest pause between two starts. */
    const struct fsm_job *job = &w->cluster->servers[server].job;
    return job->kind == JOB_START && jobs_since_ms(w, job->changed) < RECENT_MS ? job->failures_n : 0;
}

bool jobs_may_be_watched(const struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    return (job->flags & JOB_BY_OPERATOR) != 0 && jobs_since_ms(w, job->changed) < WATCHED_MS;
}

struct fsm_cmd_job *jobs_propose(struct work *w, uint8_t server, enum fsm_job_act act)
{
    struct fsm_cmd_job *c = &work_propose(w, CMD_JOB)->u.job;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    (void)TEXT_COPY(c->server, work_name(w, server));
    c->act = act;
    c->token = w->cluster->servers[server].job.token;
    return c;
}

bool jobs_retries(const struct fsm_server *server)
{
    return fsm_job_is_unfinished_rebuild(&server->job) && !fsm_job_runs(&server->job);
}

/* --- running jobs --- */

static void end(struct work *w, uint8_t server, enum fsm_plan_state state, const char *text)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    struct fsm_cmd_job *c = jobs_propose(w, server, JOB_ACT_END);
    c->state = state;
    bool is_retried = job->kind == JOB_REBUILD || job->kind == JOB_PROVE;
    if (state == PLAN_STATE_FAILED && is_retried && job->failures_n >= 2) c->flags = JOB_IS_FINAL;
    (void)TEXT_COPY(c->text, text);
}

bool jobs_is_away(const struct work *w, uint8_t server)
{
    const struct host_view *host = w->in->hosts[server];
    int64_t away_ms = host != NULL && host->age_ms < w->in->led_ms ? host->age_ms : w->in->led_ms;
    int64_t limit_ms = w->cluster->servers[server].job.kind == JOB_PROGRAM ? REBOOT_MS : AWAY_MS;
    return away_ms > limit_ms || (host != NULL && jobs_agent_problem(w, server) != NULL);
}

static bool is_still_donor(const struct work *w, const struct fsm_job *job)
{
    const struct fsm_server *receiver = fsm_job_peer(w->in->state, w->cluster, job);
    return receiver != NULL && receiver->job.id == job->id && fsm_job_has_donor(&receiver->job);
}

/* Before it chooses, a failover writes to each acker of the old master, where a backup may hold a lock. */
static bool holds_up_move(const struct work *w, uint8_t server)
{
    if (w->cluster->servers[server].job.kind != JOB_BACKUP) return false;
    if (w->plan == NULL || !fsm_plan_moves_master(w->plan)) return false;
    return fsm_set_has(fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster)), server);
}

/* Commits may wait for a plan that makes it an acker. Such a plan is short unless it meets a lock, and a backup may
 * have run for hours, so the plan gets some time first. */
static bool holds_up_semi_sync(const struct work *w, uint8_t server)
{
    if (w->cluster->servers[server].job.kind != JOB_BACKUP || w->plan == NULL) return false;
    return fsm_set_has(fsm_plan_ackers(w->plan), server) && work_step_ms(w) >= HELD_UP_MS;
}

/* A rebuild whose new data is in service: another try would only replace that. */
static bool is_in_service(const struct fsm_server *s)
{
    return s->job.kind == JOB_REBUILD && s->job.step > JOB_STEP_SWAP && s->state == SERVER_MEMBER;
}

/* Why a job that may be given up has to be: a static text, or NULL. */
static const char *find_obstacle(const struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    bool is_wanted = w->plan != NULL && fsm_plan_moves_master(w->plan) &&
                     (w->plan->to == server || fsm_set_has(fsm_plan_ackers(w->plan), server));
    if (jobs_is_away(w, server) && is_in_service(&w->cluster->servers[server])) {
        return "its agent is away; it has the new data, and the old data stays on its host until you delete it";
    }
    if (jobs_is_away(w, server)) return "its agent is away: see regent agent list";
    if (fsm_job_restores_cluster(job)) return NULL; /* It is judged again before its swap. */
    if (job->kind == JOB_BESIDE) return beside_find_obstacle(w, server);
    bool is_outdated = w->cluster->servers[server].fork.stage == FORK_DIVERGED;
    if (job->step == JOB_STEP_FOLLOW && is_outdated) return "its copy is out of date";
    if (fsm_job_has_donor(job) && !fsm_job_copies_site(job) && fsm_site_is_standby(w->cluster)) {
        if (server == w->cluster->master) return "it has become the head";
        if (fsm_is_forked(w->cluster) && w->cluster->epoch != 0) return "its donor has to be checked first";
    }
    if (job->kind == JOB_START || (job->kind == JOB_REBUILD && job->step > JOB_STEP_SWAP)) return NULL;
    if (is_wanted && job->kind != JOB_REBUILD) return "a change of master needs that server";
    if (holds_up_move(w, server)) return "its locks could hold up the change of master";
    if (holds_up_semi_sync(w, server)) return "its locks could keep it from becoming a semi-sync replica";
    /* A server is not started while it has a job. CLONE would wait five minutes for its donor, and the upload of a
     * backup takes as long as the store does. */
    bool gives_copy = job->kind == JOB_DONATE || job->kind == JOB_BACKUP;
    const struct host_report *r = jobs_agent(w, server);
    if (gives_copy && r != NULL && !r->is_running) return "its mysqld has ended";
    bool differs = w->cluster->servers[server].difference.is_found;
    if (job->kind == JOB_BACKUP && differs) return "its data differs from the master's";
    const char *problem = fsm_job_problem(w->cluster, server, job->kind);
    if (problem == NULL && job->kind == JOB_PROVE) return prove_find_obstacle(w, server);
    return problem == NULL && fsm_job_has_donor(job) ? rebuild_find_donor_problem(w, server) : problem;
}

/* When only the deletion of the old data has failed, a retry would replace a sound copy. */
static void end_as_reported(struct work *w, uint8_t server, const struct host_report *r)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    bool has_new_data = s->job.kind == JOB_REBUILD && s->job.step == JOB_STEP_CLEAN;
    const struct host_report *archiver = s->job.kind == JOB_BACKUP && !r->is_final ? backups_archiver(w->in) : NULL;
    char why[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    if (has_new_data) text_add(&t, "it has the new data, and the old data stays until you delete it: ");
    text_add(&t, r->text);
    /* A backup waits for the archive, and only the agent that archives knows why that has stalled. */
    if (archiver != NULL && archiver->archive.problem[0] != '\0') {
        text_addf(&t, "; the binary log is not archived: %s", archiver->archive.problem);
    }
    text_mark_cut(&t);
    end(w, server, PLAN_STATE_FAILED, why);
    if (r->is_final || has_new_data) w->update->command.u.job.flags = JOB_IS_FINAL;
}

static void carry_on(struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    const struct host_report *r = jobs_agent(w, server);
    enum fsm_plan_state state = r != NULL && r->token == job->token ? r->state : PLAN_STATE_RUNNING;
    bool is_done = state == PLAN_STATE_FINISHED;
    const char *obstacle = fsm_job_holds(job) ? NULL : find_obstacle(w, server);
    bool is_overtaken = fsm_job_is_outdated(w->cluster, job) && (is_done || !fsm_job_holds(job));
    if (job->kind == JOB_DONATE && !is_still_donor(w, job)) {
        end(w, server, PLAN_STATE_FINISHED, "");
    } else if (jobs_agent_is_ahead(w, server)) { /* To repeat a stop or a swap could hit a server in service. */
        end(w, server, PLAN_STATE_FAILED, "the lost managers have gone on with it: see regent status");
        w->update->command.u.job.flags = job->kind == JOB_PROVE ? 0 : JOB_IS_FINAL; /* A final one blames its backup. */
    } else if (state == PLAN_STATE_FAILED) {
        MARK(job_fails);
        end_as_reported(w, server, r);
    } else if (is_done && (job->kind != JOB_REBUILD || job->step == JOB_STEP_CLEAN)) {
        end(w, server, state, r->text);
    } else if (is_overtaken) {
        end(w, server, PLAN_STATE_FAILED, "its cluster was restored meanwhile");
    } else if (obstacle != NULL) {
        MARK(job_given_up);
        end(w, server, PLAN_STATE_FAILED, obstacle);
        bool is_unfit = job->kind == JOB_REBUILD && fsm_job_problem(w->cluster, server, job->kind) != NULL;
        bool is_needless = jobs_is_away(w, server) && is_in_service(&w->cluster->servers[server]);
        if (is_unfit || is_needless) w->update->command.u.job.flags = JOB_IS_FINAL;
    } else if (is_done) {
        rebuild_advance(w, server);
    }
}

/* --- starts --- */

const struct fsm_plan *jobs_find_lossless_end(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (!traits_of(w->cluster)->can_cut_binlog_at_start) return NULL;
    if (!fsm_server_is_replaced(s) || fsm_server_has_overrun(s)) return NULL;
    return fsm_cluster_is_linked(w->in->state, w->cluster) ? NULL : returning_find_lossless_end(w, server);
}

/* The new master has all that was acknowledged, and so has its acker. */
static bool may_drop_tail(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (w->plan != NULL || !follow_has_master(w) || !reign->lossless) return false;
    return jobs_count_failed_starts(w, server) == 0 && !fsm_rejoin_is_listed(w->cluster, server, true);
}

static bool is_spare(const struct work *w, uint8_t server)
{
    return work_may_touch(w, server) && !repair_is_lost(w, server);
}

/* False when no failover will begin, whatever the next probes show. */
static bool may_fail_over(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    bool needs_ackers = fsm_durability_now(c) == DURABILITY_LOSSLESS && !fsm_site_stays_closed(c);
    unsigned needed_n = 1 + (needs_ackers ? fsm_acks(c->acks_n) : 0u);
    if (fsm_brake_find(c) == BRAKE_NONE && fsm_set_count(work_select(w, ~FSM_BIT(c->master), is_spare)) >= needed_n) {
        return true;
    }
    MARK(job_starts_only_master);
    return false;
}

/* A master that came back in the middle of its failover would only delay that. */
static bool is_left_to_failover(const struct work *w, uint8_t server)
{
    if (w->plan != NULL && fsm_plan_moves_master(w->plan) && w->plan->from == server) {
        return jobs_since_ms(w, w->plan->started) < WORK_GIVE_UP_MS;
    }
    bool is_early = w->in->hosts[server]->down_ms < FAILOVER_MS + w->cluster->timeout_ms;
    if (server == w->cluster->master) return is_early && may_fail_over(w);
    if (jobs_find_lossless_end(w, server) == NULL || may_drop_tail(w, server)) return false;
    bool has_acker = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster)) != 0;
    return is_early && has_acker && (w->plan != NULL || work_ended_ms(w) < PROOF_MS);
}

static bool is_start_due(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct host_report *r = jobs_agent(w, server);
    if (r->is_running || evidence_reached(w->cluster, w->in->view, server)) return false;
    if (fsm_job_problem(w->cluster, server, JOB_START) != NULL) return false;
    if (s->is_abandoned) return false; /* S10: it must not run with that data. */
    if (s->identity[0] == '\0' && server != w->cluster->master) return false; /* A new head has its copy. */
    if (returning_is_being_rebuilt(s) || is_left_to_failover(w, server)) return false;
    if (s->job.kind != JOB_START) return true;
    uint32_t doublings = s->job.tries_n <= DOUBLINGS_MAX ? s->job.tries_n - 1 : DOUBLINGS_MAX;
    bool knows_its_end = r->token == s->job.token || jobs_agent_is_ahead(w, server);
    return knows_its_end && jobs_since_ms(w, s->job.changed) >= (int64_t)FIRST_PAUSE_MS << doublings;
}

static void begin_start(struct work *w, uint8_t server)
{
    struct fsm_cmd_job *c = jobs_propose(w, server, JOB_ACT_BEGIN);
    MARK(job_starts);
    c->kind = JOB_START;
    if (jobs_find_lossless_end(w, server) != NULL && may_drop_tail(w, server)) c->flags = JOB_DROPS_TAIL;
    (void)TEXT_COPY(c->text, "its mysqld does not run");
}

bool jobs_is_left_alone(const struct fsm_cluster *cluster, const struct fsm_server *s, const struct host_report *r)
{
    if (cluster->paused || fsm_window_runs(&s->window) || s->leaving != 0) return true;
    return r->package_problem[0] != '\0'; /* The package's scripts stop and start it. */
}

bool jobs_has_agent(const struct plan_input *input, uint8_t server)
{
    return jobs_agent(&(struct work){.in = input, .cluster = &input->state->clusters[input->cluster]}, server) != NULL;
}

bool jobs_starts_server(const struct plan_input *input, uint8_t server)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    const struct fsm_server *s = &cluster->servers[server];
    if (!jobs_are_used(input) || !jobs_has_agent(input, server)) return false;
    const struct host_report *r = &input->hosts[server]->report;
    if (s->job.kind == JOB_START && fsm_job_runs(&s->job)) return true;
    if (jobs_is_left_alone(cluster, s, r) || s->identity[0] == '\0' || returning_is_being_rebuilt(s)) return false;
    if (s->is_abandoned) return false;
    if (!r->is_running) return true;
    /* Just after the end of a process, and after its start, the report and the probes disagree. */
    const struct view_observation *o = evidence_self(input->view, server);
    bool has_started = s->job.kind == JOB_START && input->wall.us - s->job.changed.us < SILENT_MS * INT64_C(1000);
    return o->outcome == VIEW_REFUSED && (o->failing_ms < SILENT_MS || has_started);
}

static void begin(struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct host_report *r = jobs_agent(w, server);
    if (r == NULL) return;
    /* While it answers: a unit that is corrected later says nothing about how a master has ended. */
    if (!fsm_fences_by_acks(w->cluster, server) && r->gauges.ends_by_kill && r->is_running &&
        s->state == SERVER_MEMBER && evidence_reached(w->cluster, w->in->view, server)) {
        (void)jobs_propose(w, server, JOB_ACT_CONFIRM);
        return;
    }
    if (jobs_is_left_alone(w->cluster, s, r) || restore_stop(w, server)) return;
    if (!rebuild_begin(w, server) && is_start_due(w, server)) begin_start(w, server);
    if (!w->update->propose) prove_begin(w, server);
}

/* For a later leader that hears no agent. The address is not given up without a report from the master's host. */
static void note_vip(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (w->in->state->version < FSM_VERSION_VIP || c->master == FSM_SERVER_NONE || c->watch_only) return;
    bool is_reported = traffic_is_vip_reported(w->in);
    if (is_reported == c->has_vip || (!is_reported && w->in->hosts[c->master] == NULL)) return;
    (void)jobs_propose(w, c->master, is_reported ? JOB_ACT_VIP : JOB_ACT_NO_VIP);
}

/* A leader hears only the agents that run, so it would not notice one that has died under an earlier leader. */
static void note_agents(struct work *w)
{
    if (w->in->state->version < FSM_VERSION_AGENTS || w->plan != NULL) return;
    for (uint8_t i = 0; i < w->cluster->servers_n && !w->update->propose; i++) {
        if (w->cluster->servers[i].agent == AGENT_KNOWN || jobs_agent(w, i) == NULL) continue;
        (void)jobs_propose(w, i, JOB_ACT_KNOW);
    }
}

bool jobs_are_used(const struct plan_input *input)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    bool has_jobs = cluster->epoch != 0 || fsm_site_is_standby(cluster) || fsm_is_restoring(cluster);
    for (uint8_t i = 0; input->state->version >= 2 && i < cluster->servers_n; i++) {
        if ((has_jobs && input->hosts[i] != NULL) || fsm_job_runs(&cluster->servers[i].job)) return true;
    }
    return cluster->lease.phase != fsm_lease_phase_none;
}

void jobs_step(const struct plan_input *input, struct plan_update *update)
{
    struct work w = jobs_work(input, update);
    if (input->may_act && w.cluster->epoch != 0) lease_step(&w);
    for (uint8_t i = 0; input->may_act && !update->propose && i < w.cluster->servers_n; i++) {
        if (fsm_job_runs(&w.cluster->servers[i].job)) carry_on(&w, i);
        else begin(&w, i);
    }
    if (input->may_act && !update->propose) backup_begin(&w);
    if (input->may_act && !update->propose) note_vip(&w);
    if (input->may_act && !update->propose) note_agents(&w);
}

void jobs_step_broken(const struct plan_input *input, struct plan_update *update)
{
    struct work w = jobs_work(input, update);
    if (input->may_act && w.cluster->epoch != 0) lease_step(&w);
}
