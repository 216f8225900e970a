/* Jobs and operators: judges their requests, and says what is wrong with a host. jobs.h. PURE. */
#include "plan/jobs/jobs_private.h"

#include "model/advice.h"
#include "plan/due/returning.h"
#include "plan/evidence.h"
#include "plan/host_times.h"
#include "plan/privileged.h"
#include "plan/temporary.h"

enum { FREE_MIN_PERCENT = 5, SYNC_MAX_US = 1000000, CLOCK_MAX_MS = 2000 };

/* Only a member that works is known to have nothing of its own. */
static bool may_have_own(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->servers[server].state != SERVER_MEMBER || rebuild_source_problem(w, server) != NULL) return true;
    if (c->master < c->servers_n && c->servers[c->master].difference.is_found) return true; /* It may be right. */
    return facts_of(w, server)->outside_n > 0 || privileged_has_written(c, w->in->view, server);
}

static const char *judge_rebuild(const struct work *w, uint8_t server, bool anyway, struct fsm_cmd_job *job)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    struct returning r = {0};
    bool is_head = site_copy_is_for(w, server) && w->cluster->epoch != 0;
    if (is_head && site_copy_find_cause(w, server) == NULL && !anyway) {
        return "it is the head: regent switchover first. With --anyway all servers of its site get a new copy";
    }
    if (rebuild_is_stranger(s) && jobs_agent(w, server)->gauges.has_data && !anyway) {
        return "its host has databases, which the copy would replace: with --anyway they are moved aside, and kept";
    }
    if (returning_is_back(w, server)) returning_judge(w, server, &r);
    if (r.is_to_save && r.failed == NULL) return "the transactions that only it has are being saved: try again";
    if (may_have_own(w, server)) job->flags |= JOB_KEEPS_OLD;
    if (job->peer[0] != '\0') job->flags |= JOB_IS_FINAL; /* A retry would choose its own donor. */
    return rebuild_prepare(w, server, job);
}

static bool uses_store(const struct work *w, const struct fsm_cmd_job *job)
{
    if (job->kind == JOB_BACKUP) return fsm_has_store(w->cluster);
    return job->kind == JOB_BESIDE || job->kind == JOB_PROVE || (job->flags & JOB_FROM_STORE) != 0;
}

/* A maintenance in place outlasts a switchover. */
static bool has_become_acker(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    if (!c->servers[server].window.is_in_place || fsm_window_runs(&c->window)) return false;
    return fsm_set_has(fsm_reign_awaited(c, fsm_reign_current(c)), server);
}

static const char lacks_agent[] = "it has no agent: start regent-agent on its host; see regent agent list";

static const char *judge_begin(const struct work *w, uint8_t server, bool anyway, struct fsm_cmd_job *job)
{
    const struct host_view *host = w->in->hosts[server];
    const char *problem = fsm_job_problem(w->cluster, server, job->kind);
    bool is_master = server == w->cluster->master && !site_copy_is_for(w, server);
    if (job->kind == JOB_REBUILD && is_master) return problem; /* No agent would help. */
    if (host != NULL && jobs_agent_problem(w, server) != NULL) return jobs_agent_problem(w, server);
    if (jobs_agent(w, server) == NULL) return lacks_agent;
    if (uses_store(w, job) && !host->report.can_use_store) return "its agent is too old for a store: upgrade it";
    if (problem != NULL || fsm_job_is_in_the_way(&w->cluster->servers[server].job)) return problem;
    if (job->kind != JOB_PAUSE && host->report.package_problem[0] != '\0') return host->report.package_problem;
    if (job->kind == JOB_REBUILD) return judge_rebuild(w, server, anyway, job);
    if (job->kind == JOB_BESIDE) return beside_judge(w, server, job);
    if (job->kind == JOB_STOP && has_become_acker(w, server)) {
        return "it is no longer the master, and commits wait for it: repeat regent maintenance on, without --in-place";
    }
    if (job->kind == JOB_STOP && !anyway && temporary_count(w->cluster, w->in->view, server) > 0) {
        return "it has open temporary tables, and a restart would break its replication: " TEMPORARY_ADVICE;
    }
    if (job->kind == JOB_PROVE) return rebuild_source_problem(w, server);
    return job->kind == JOB_BACKUP ? backup_judge(w, server, job->backup) : NULL;
}

static const char *judge_forget(const struct work *w, uint8_t server)
{
    const struct host_view *host = w->in->hosts[server];
    if (host != NULL && host->is_connected) return "its agent is connected: stop and disable regent-agent there first";
    if (fsm_job_runs(&w->cluster->servers[server].job)) {
        return "its agent has a job: wait for its end, or regent server cancel";
    }
    /* Only the master's agent can report that the address is given up. */
    if (server == w->cluster->master && w->cluster->has_vip) {
        return "its agent is to hold the virtual IP: switch over first, or remove `vip` from all agents";
    }
    return NULL;
}

static uint8_t choose_server(const struct work *w, const struct fsm_cmd_job *job)
{
    return job->kind == JOB_PROVE ? prove_choose_server(w) : backup_choose(w);
}

enum fsm_code jobs_judge(const struct plan_input *input, bool anyway, struct fsm_cmd_job *job,
                         struct plan_update *update)
{
    struct work w = jobs_work(input, update);
    if (restore_is_meant(&w, job)) return restore_judge(&w, anyway, job);
    uint8_t server = job->server[0] != '\0' ? fsm_server_find(w.cluster, job->server) : choose_server(&w, job);
    if (server == FSM_SERVER_NONE) {
        WORK_WHY(&w, "%s: %s", w.cluster->name, job->kind == JOB_PROVE ? prove_lacks_server(&w) : backup_lacks_server);
        return FSM_UNSAFE;
    }
    (void)TEXT_COPY(job->server, work_name(&w, server));
    job->token = w.cluster->servers[server].job.token;
    job->peer_site[0] = '\0';
    job->flags = (job->flags & (JOB_DISCARDS | JOB_BY_DUMP | JOB_REMOVES)) | JOB_BY_OPERATOR;
    job->state = job->act == JOB_ACT_END ? PLAN_STATE_ABORTED : fsm_plan_state_none;
    const char *problem = job->act == JOB_ACT_BEGIN ? judge_begin(&w, server, anyway, job) : NULL;
    if (job->act == JOB_ACT_FORGET) problem = judge_forget(&w, server);
    struct text text = TEXT_ON(job->text);
    text_add(&text, "by an operator");
    if (job->kind == JOB_REBUILD) text_addf(&text, "; the data comes from %s%s", job->peer, job->backup);
    if (problem == NULL) return FSM_OK;
    /* The steps by hand copy the master. */
    if (problem == lacks_agent && job->kind == JOB_REBUILD && server != w.cluster->master) {
        WORK_WHY(&w, "%s: it has no agent: start regent-agent on its host, or rebuild it by hand: regent server rejoin "
                     "%s %s --rebuild", job->server, w.cluster->name, job->server);
        return FSM_UNSAFE;
    }
    bool may_be_lost = problem == rebuild_lacks_master && job->backup[0] != '\0';
    WORK_WHY(&w, "%s: %s%s", job->server, problem,
             may_be_lost ? ". If all data is lost, --accept-loss takes the whole cluster back to this backup" : "");
    update->about_why.may_pass = problem == rebuild_lacks_master || problem == backup_lacks_archive;
    return FSM_UNSAFE;
}

/* --- problems --- */

static void report_gauges(const struct host_view *host, struct jobs_problems *out, struct text *t)
{
    const struct host_gauges *g = &host->report.gauges;
    if (g->problem[0] != '\0') text_addf(t, "%s\n", g->problem);
    if (g->disk_bytes > 0 && g->free_bytes < g->disk_bytes / 100 * FREE_MIN_PERCENT) {
        TEXT_FORMAT(out->disk, "its disk has only %llu MB free, and commits hang when it is full: make room",
                    (unsigned long long)(g->free_bytes / 1000000));
    }
    if (g->sync_us > SYNC_MAX_US) {
        text_addf(t, "a small write to its disk takes %llu ms, and so does each commit: check the storage\n",
                  (unsigned long long)(g->sync_us / 1000));
    }
    if (host->clock_ms > CLOCK_MAX_MS || host->clock_ms < -CLOCK_MAX_MS) {
        text_addf(t, "its clock differs from the leader's by %lld ms, so its lag and the times of the archive may be "
                     "wrong: check NTP on both hosts\n", (long long)host->clock_ms);
    }
}

/* Returns true when only an operator's command begins it. */
static bool report_rebuild(const struct work *w, uint8_t server, struct text *t)
{
    struct fsm_cmd_job job = {0};
    const struct fsm_server *s = &w->cluster->servers[server];
    const char *cause = jobs_retries(s) ? "the last try has failed" : rebuild_find_cause(w, server, &job.flags);
    if (cause == NULL && s->job.kind == JOB_REBUILD && !fsm_job_runs(&s->job) && returning_is_being_rebuilt(s)) {
        text_add(t, "its rebuild has not succeeded, and is not tried again");
        return true;
    }
    if (cause == NULL || fsm_job_runs(&s->job) || s->maintenance) return false;
    if (rebuild_find_memory_table(w, server) != NULL) {
        text_addf(t, "its SQL thread stopped at the MEMORY table %s, which each restart and rebuild empties, so it is "
                     "not rebuilt by itself: " ADVICE_CONVERT_MEMORY
                     "; then regent server rebuild %s %s",
                  rebuild_find_memory_table(w, server), w->cluster->name, s->name);
        return false;
    }
    const char *hindrance = jobs_retries(s) ? NULL : rebuild_find_hindrance(w, server);
    if (hindrance != NULL) {
        text_addf(t, "%s; it is not rebuilt by itself, because %s", cause, hindrance);
        return true;
    }
    (void)TEXT_COPY(job.backup, jobs_retries(s) ? s->job.backup : "");
    if (jobs_retries(s)) job.flags = s->job.flags;
    hindrance = w->cluster->paused ? "its cluster is paused" : rebuild_prepare(w, server, &job);
    if (hindrance != NULL) text_addf(t, "%s; its rebuild waits: %s", cause, hindrance);
    return false;
}

/* 'host' is NULL if it has not reported to this leader, or only under an earlier name of its server. */
static void report_silence(const struct fsm_cluster *cluster, uint8_t server, const struct host_view *host,
                           struct text *t)
{
    const struct fsm_server *s = &cluster->servers[server];
    if (host == NULL) text_add(t, "no agent reports for it any more");
    else text_addf(t, "its agent has not reported for %lld s", (long long)((host->age_ms + 999) / 1000));
    text_add(t, ", so it is neither restarted nor rebuilt: check regent-agent and its log on its host");
    if (s->agent == AGENT_KNOWN) text_addf(t, " (if it is gone: regent agent forget %s %s)", cluster->name, s->name);
    text_add(t, "\n");
}

void jobs_find_problems(const struct plan_input *input, uint8_t server, struct plan_update *scratch,
                        struct jobs_problems *out)
{
    *out = (struct jobs_problems){0};
    struct text lines = TEXT_ON(out->host), *t = &lines, rebuild = TEXT_ON(out->rebuild);
    const struct host_view *host = input->hosts[server];
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    bool is_missed = cluster->servers[server].agent == AGENT_KNOWN && input->led_ms > HOST_SEARCH_MS;
    out->is_silent = host == NULL && is_missed;
    if (out->is_silent) report_silence(cluster, server, NULL, t);
    if (host == NULL) return;
    const struct work w = jobs_work(input, scratch);
    if (jobs_is_silent(host)) {
        out->is_silent = true;
        report_silence(cluster, server, host, t);
    } else if (jobs_agent_problem(&w, server) != NULL) {
        text_addf(t, "%s\n", jobs_agent_problem(&w, server));
    } else if (host->report.package_problem[0] != '\0') {
        text_addf(t, "%s\n", host->report.package_problem);
        report_gauges(host, out, t);
    } else if (!host->report.is_running && host->down_ms > 2000 && evidence_reached(w.cluster, input->view, server)) {
        text_add(t, "it answers, but its agent finds no mysqld: correct mysqld.unit or mysqld.defaults_file\n");
    } else {
        report_gauges(host, out, t);
        if (w.cluster->epoch == 0 && !fsm_site_is_standby(w.cluster) && !fsm_is_restoring(w.cluster)) return;
        out->needs_command = report_rebuild(&w, server, &rebuild);
    }
    text_mark_cut(t);
    text_mark_cut(&rebuild);
}
