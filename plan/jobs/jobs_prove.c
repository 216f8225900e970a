/* When and where a backup is proven: plan/prove.h. PURE. */
#include "plan/prove.h"

#include "plan/backups.h"
#include "plan/host_versions.h"
#include "plan/jobs/jobs_private.h"
#include "plan/verify.h"

enum { RETRY_MS = 10000, CANCELLED_MS = 3600000 };

const char *prove_find_obstacle(const struct work *w, uint8_t server)
{
    const struct host_report *r = jobs_agent(w, server);
    uint32_t flags = 0;
    if (r == NULL) return NULL;
    if (!r->is_running) return "the mysqld of that host has ended";
    bool needs_rebuild = jobs_retries(&w->cluster->servers[server]) || rebuild_find_cause(w, server, &flags) != NULL;
    return needs_rebuild ? "the server of that host needs a rebuild" : NULL;
}

static bool has_fitting_version(const struct work *w, uint8_t server)
{
    const struct host_archive *archive = backups_archive(w->in);
    const struct host_report *r = jobs_agent(w, server);
    if (r == NULL) return false;
    if (archive == NULL || archive->release == 0) return true;
    return host_can_restore(traits_of(w->cluster)->has_clone, archive->release, host_release(r->version));
}

uint8_t prove_choose_server(const struct work *w)
{
    fsm_set ackers = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
    uint8_t best = fsm_job_find_proof(w->cluster);
    unsigned best_cost = 0;
    if (best != FSM_SERVER_NONE) return best; /* There is one proof at a time. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_job_problem(w->cluster, i, JOB_PROVE) != NULL || rebuild_source_problem(w, i) != NULL) continue;
        if (!jobs_agent(w, i)->can_use_store || prove_find_obstacle(w, i) != NULL) continue;
        if (verify_lasting_problem(w->in, i) != NULL) continue; /* Nor could a copy that follows it be compared. */
        /* Commits wait for the disk of an acker, so the proof rather waits for a busy replica. */
        unsigned cost = 2u * fsm_set_has(ackers, i) + fsm_job_runs(&w->cluster->servers[i].job);
        if (!has_fitting_version(w, i)) cost += 4;
        if (best != FSM_SERVER_NONE && cost >= best_cost) continue;
        best = i;
        best_cost = cost;
    }
    return best;
}

const char *prove_lacks_server(const struct work *w)
{
    if (!fsm_has_store(w->cluster)) return FSM_PROOF_NEEDS_STORE;
    return "a proof needs a replica that follows the master, and has an agent of this release";
}

static bool is_due(const struct work *w)
{
    const struct fsm_backup_proof *last = &w->cluster->backup_proof;
    const struct host_archive *archive = backups_archive(w->in);
    if (archive == NULL || archive->backed_up.us == 0) return false;
    /* Only a proof ends the alarm. A backup from the future would be newer than each of them. */
    bool has_newer = archive->backed_up.us > last->ended.us && archive->backed_up.us <= w->in->wall.us;
    if (last->has_failed && has_newer) return true;
    if (archive->proven.us == 0 && has_newer) return true; /* The proven ones are from before an upgrade or a gap. */
    return jobs_since_ms(w, last->ended) >= w->cluster->backup_prove_s * INT64_C(1000);
}

static bool has_to_wait(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_job *job = &w->cluster->servers[i].job;
        int64_t since_ms = jobs_since_ms(w, job->changed);
        if (fsm_job_runs(job) && job->kind == JOB_REBUILD) return true; /* It may replace the data of the cluster. */
        if (job->kind != JOB_PROVE) continue;
        if (fsm_job_runs(job)) return true;
        if (job->state == PLAN_STATE_FAILED && since_ms < RETRY_MS) return true;
        if (job->state == PLAN_STATE_ABORTED && since_ms < CANCELLED_MS) return true;
    }
    return w->plan != NULL || !follow_has_master(w);
}

void prove_begin(struct work *w, uint8_t server)
{
    if (!fsm_has_store(w->cluster) || w->cluster->backup_prove_s == 0 || w->cluster->epoch == 0) return;
    if (!is_due(w) || has_to_wait(w) || prove_choose_server(w) != server) return;
    if (jobs_may_be_watched(w, server)) return;
    /* It waits during an upgrade. When no host can restore the backup, the proof is to fail and say so. */
    if (!has_fitting_version(w, server) && work_select(w, ~(fsm_set)0, has_fitting_version) != 0) return;
    struct fsm_cmd_job *c = jobs_propose(w, server, JOB_ACT_BEGIN);
    c->kind = JOB_PROVE;
    (void)TEXT_COPY(c->text, "by its schedule");
}

bool prove_awaits_comparison(const struct plan_input *input, uint8_t server)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct fsm_job *job = &w.cluster->servers[server].job;
    const struct host_report *r = jobs_agent(&w, server);
    return job->step == JOB_STEP_RUN && r != NULL && r->token == job->token && r->progress.awaits_comparison;
}

void prove_make_verdict(const struct fsm_cluster *cluster, uint8_t server, enum fsm_outcome outcome, const char *text,
                        struct fsm_cmd_job *to)
{
    struct text verdict = TEXT_ON(to->text);
    (void)TEXT_COPY(to->cluster, cluster->name);
    (void)TEXT_COPY(to->server, cluster->servers[server].name);
    to->act = JOB_ACT_ADVANCE;
    to->step = JOB_STEP_CLEAN;
    to->token = cluster->servers[server].job.token;
    if (outcome == OUTCOME_PASSED) {
        to->flags = JOB_IS_PROVEN;
    } else if (outcome == OUTCOME_DIFFERS) {
        to->flags = JOB_FINDS_OTHER_ROWS;
        text_add(&verdict, "the restored data differs from the master's in ");
    } else {
        text_add(&verdict, "the restored data could not be compared in full: ");
    }
    text_add(&verdict, text);
}
