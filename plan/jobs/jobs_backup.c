/* When a backup is taken, and on which server: backups.h. PURE.
 *
 * The schedule counts from the newest backup in the store, so it needs no state of its own.
 * Failure modes: a backup fails: the next begins after a pause that doubles, on another server if there is one. The
 * archive has a gap: no backup leads to its end, so one is due at once. So it is when an upgrade has outdated all
 * backups. */
#include "plan/jobs/jobs_private.h"

#include "plan/backups.h"
#include "plan/host_versions.h"

enum {
    LISTED_MS = 60000,     /* From the end of a backup until the summary has it, at most. */
    FIRST_PAUSE_MS = 2000, /* After a failure; then it doubles, */
    DOUBLINGS_MAX = 11,    /* up to about an hour. */
    REFUSAL_DOUBLINGS = 5, /* After an agent's refusal it begins at about a minute. */
    CANCELLED_MS = 3600000,
    /* The backup master is taken only after each replica has failed twice. */
    COST_OF_BUSY = 1,
    COST_OF_FAILURE = 2,
    COST_OF_ACKER = 3,
    COST_OF_OUTDATED = 6,
};

const char backup_lacks_server[] = "no replica can take a backup: it needs an agent, must be in service, and follow "
                                   "the master without a delay";
const char backup_lacks_archive[] = "the binary log is not being archived, and a backup needs that: see regent status";

const struct host_report *backups_archiver(const struct plan_input *input)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    const struct host_report *best = NULL;
    for (uint8_t i = 0; fsm_has_store(cluster) && i < cluster->servers_n; i++) {
        if (!jobs_has_agent(input, i)) continue;
        const struct host_report *r = &input->hosts[i]->report;
        if (!r->archive.is_read && r->archive.problem[0] == '\0') continue;
        if (best == NULL || r->archive.to.us > best->archive.to.us) best = r; /* During a change two may report. */
    }
    return best;
}

const struct host_archive *backups_archive(const struct plan_input *input)
{
    const struct host_report *r = backups_archiver(input);
    return r != NULL && r->archive.is_read ? &r->archive : NULL;
}

const struct fsm_server *backups_last_taker(const struct fsm_cluster *cluster)
{
    const struct fsm_server *last = NULL;
    for (const struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        if (s->job.kind != JOB_BACKUP) continue;
        if (fsm_job_runs(&s->job)) return s;
        if (last == NULL || s->job.token > last->job.token) last = s;
    }
    return last;
}

static bool is_listed(const struct host_backup *backups, uint32_t backups_n, const char *name)
{
    for (uint32_t i = 0; i < backups_n; i++) {
        if (text_equal(backups[i].name, name)) return true;
    }
    return false;
}

/* The age of the last backup if the summary of the store lacks it; else INT64_MAX. */
static int64_t unlisted_ms(const struct plan_input *input)
{
    const struct fsm_server *last = backups_last_taker(&input->state->clusters[input->cluster]);
    const struct host_archive *a = backups_archive(input);
    if (last == NULL || last->job.state != PLAN_STATE_FINISHED) return INT64_MAX;
    if (a != NULL && is_listed(a->backups, a->backups_n, last->job.backup)) return INT64_MAX;
    return jobs_since_ms(&(struct work){.in = input}, last->job.changed);
}

bool backups_is_on_its_way(const struct plan_input *input)
{
    const struct fsm_server *last = backups_last_taker(&input->state->clusters[input->cluster]);
    return (last != NULL && fsm_job_runs(&last->job)) || unlisted_ms(input) < LISTED_MS;
}

/* --- where --- */

/* Since the newest backup: an old failure must not keep the backups on the backup master for ever. */
static uint32_t count_failures(const struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    const struct host_archive *a = backups_archive(w->in);
    return a != NULL && job->kind == JOB_BACKUP && job->changed.us > a->backed_up.us ? job->failures_n : 0;
}

/* True when the agent that archives would not count a backup of that server. */
static bool is_outdated(const struct work *w, uint8_t server)
{
    const struct host_report *r = backups_archiver(w->in);
    if (r == NULL || server == FSM_SERVER_NONE) return false;
    return host_backup_is_outdated(traits_of(w->cluster)->has_clone, host_release(facts_of(w, server)->version),
                                   host_release(r->version));
}

static uint32_t cost_of(const struct work *w, uint8_t server)
{
    fsm_set ackers = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
    uint32_t cost = COST_OF_FAILURE * count_failures(w, server);
    if (fsm_job_runs(&w->cluster->servers[server].job)) cost += COST_OF_BUSY;
    if (server == w->cluster->backup || fsm_set_has(ackers, server)) cost += COST_OF_ACKER;
    if (is_outdated(w, server)) cost += COST_OF_OUTDATED;
    return cost;
}

uint8_t backup_choose(const struct work *w)
{
    uint8_t best = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_job_problem(w->cluster, i, JOB_BACKUP) != NULL || rebuild_source_problem(w, i) != NULL) continue;
        const struct host_report *r = jobs_agent(w, i);
        if (fsm_server_steps_down(&w->cluster->servers[i]) || r->package_problem[0] != '\0') continue;
        if (fsm_has_store(w->cluster) && !r->can_use_store) continue;
        if (best == FSM_SERVER_NONE || cost_of(w, i) < cost_of(w, best)) best = i;
    }
    return best;
}

/* A backup from before the start of the archive could not be rolled forward. */
static bool is_archived(const struct work *w)
{
    const struct host_archive *a = backups_archive(w->in);
    return a != NULL && a->to.us != 0 && a->problem[0] == '\0';
}

const char *backup_judge(const struct work *w, uint8_t server, const char *name)
{
    const struct host_gauges *g = &jobs_agent(w, server)->gauges;
    const struct host_archive *a = backups_archive(w->in);
    if (is_listed(g->backups, g->backups_n, name)) return "it has a backup of that name";
    if (!fsm_has_store(w->cluster)) return rebuild_source_problem(w, server);
    if (!is_archived(w)) return backup_lacks_archive;
    if (is_listed(a->backups, a->backups_n, name)) return "the store has a backup of that name";
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_job *job = &w->cluster->servers[i].job;
        if (fsm_job_runs(job) && text_equal(job->backup, name)) return "another server's job has a backup of that name";
    }
    return rebuild_source_problem(w, server);
}

/* --- when --- */

static const char *find_pause(const struct work *w)
{
    const struct fsm_server *last = backups_last_taker(w->cluster);
    if (last == NULL) return NULL;
    int64_t since_ms = jobs_since_ms(w, last->job.changed);
    if (last->job.state == PLAN_STATE_ABORTED && since_ms < CANCELLED_MS) {
        return "an operator has cancelled a backup within the last hour";
    }
    if (last->job.state != PLAN_STATE_FAILED) return NULL;
    /* The cause of a refusal lasts until an operator corrects it, and each try keeps a server from being a donor. */
    uint32_t doublings = last->job.failures_n - 1 + (backups_was_refused(&last->job) ? REFUSAL_DOUBLINGS : 0);
    if (doublings > DOUBLINGS_MAX) doublings = DOUBLINGS_MAX;
    return since_ms < (int64_t)FIRST_PAUSE_MS << doublings ? "the last try has failed" : NULL;
}

static const char *find_hindrance(const struct work *w)
{
    if (w->cluster->paused) return "the cluster is paused";
    if (w->cluster->epoch == 0 || w->cluster->restore.stage != fsm_restore_stage_none) return "it has no master yet";
    if (w->plan != NULL) return "a plan runs";
    if (!is_archived(w)) return backup_lacks_archive;
    uint8_t server = backup_choose(w);
    if (server == FSM_SERVER_NONE) return backup_lacks_server;
    bool is_busy = fsm_job_runs(&w->cluster->servers[server].job) || jobs_may_be_watched(w, server);
    return is_busy ? "its server has another job" : find_pause(w);
}

const char *backups_find_hindrance(const struct plan_input *input, struct plan_update *scratch)
{
    const struct work w = jobs_work(input, scratch);
    return find_hindrance(&w);
}

/* Why one is due: a static text, or NULL. */
static const char *find_cause(const struct work *w)
{
    const struct host_archive *a = backups_archive(w->in);
    if (a == NULL || backups_is_on_its_way(w->in)) return NULL;
    if (a->has_gap) return "the archive has a gap";
    if (w->cluster->backup_every_s == 0) return NULL;
    /* Otherwise a server that is not upgraded yet would take one after another. */
    struct wall last = a->backups_n > 0 && is_outdated(w, backup_choose(w)) ? a->backups[0].time : a->backed_up;
    if (last.us == 0) return "the store has no backup of this data";
    /* The next summary waits for retention, which takes minutes on a remote. */
    if (unlisted_ms(w->in) / 1000 < w->cluster->backup_every_s) return NULL;
    /* Not jobs_since_ms(): an agent's clock may be ahead. */
    return (w->in->wall.us - last.us) / 1000000 >= w->cluster->backup_every_s ? "by its schedule" : NULL;
}

static int days_of_month(int year, int month)
{
    static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return days[month] + (month == 1 && is_leap);
}

/* "20260301-140500-auto", in UTC. gmtime() reads files, which pure code must not. */
static void add_name(struct wall time, struct text *t)
{
    int day = (int)(time.us / 1000000 / 86400), second = (int)(time.us / 1000000 % 86400), year = 1970, month = 0;
    while (day >= days_of_month(year, month)) {
        day -= days_of_month(year, month);
        month = (month + 1) % 12;
        year += month == 0;
    }
    text_addf(t, "%d%02d%02d-%02d%02d%02d-auto", year, month + 1, day + 1, second / 3600, second / 60 % 60,
              second % 60);
}

void backup_begin(struct work *w)
{
    const char *cause = find_cause(w);
    if (cause == NULL || find_hindrance(w) != NULL) return;
    uint8_t server = backup_choose(w);
    struct fsm_cmd_job *c = jobs_propose(w, server, JOB_ACT_BEGIN);
    struct text name = TEXT_ON(c->backup);
    c->kind = JOB_BACKUP;
    if (count_failures(w, server) > 0) c->flags = JOB_IS_RETRY;
    add_name(w->in->wall, &name);
    (void)TEXT_COPY(c->text, cause);
}
