/* An operator's request to restore a cluster: whether it is allowed, on which server, and its steps. PURE. S10. */
#include "plan/jobs/jobs_private.h"

#include "fsm/version.h"
#include "plan/dry_run.h"
#include "plan/evidence.h"

static bool refuse(struct text *why, const char *name, const char *problem)
{
    text_addf(why, "%s: %s", name, problem);
    return false;
}

static bool could_acknowledge(const struct work *w, uint8_t server)
{
    return restore_takes_part(w, server) && restore_find_delay_s(w, server) == 0;
}

/* An older agent would also delete binary logs that a restore has to keep. */
static const char old_agent[] = "its agent is too old to restore a cluster: upgrade it";

static const char *find_master_problem(const struct work *w, uint8_t server)
{
    const struct host_report *r = jobs_agent(w, server);
    if (w->in->hosts[server] != NULL && jobs_agent_problem(w, server) != NULL) return jobs_agent_problem(w, server);
    if (r == NULL) return "it has no agent: start regent-agent on its host; see regent agent list";
    if (!r->can_use_store) return old_agent;
    if (!restore_takes_part(w, server)) return "it is in maintenance, or is being removed: end that first";
    if (w->cluster->servers[server].promote == PROMOTION_NEVER) return "it has `promote: never`";
    return r->package_problem[0] != '\0' ? r->package_problem : NULL;
}

bool restore_is_possible(const struct work *w, uint8_t master, uint32_t flags, struct text *why)
{
    const struct fsm_cluster *c = w->cluster;
    const char *problem = fsm_restore_problem(w->in->state, c);
    if (problem != NULL) return refuse(why, c->name, problem);
    problem = find_master_problem(w, master);
    if (problem != NULL) return refuse(why, work_name(w, master), problem);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        problem = restore_takes_part(w, i) ? NULL : restore_fence_problem(w, i, (flags & JOB_ASSUMES_DOWN) != 0);
        if (restore_takes_part(w, i) && !jobs_agent(w, i)->can_use_store) problem = old_agent;
        if (problem != NULL) return refuse(why, work_name(w, i), problem);
    }
    fsm_set ackers = work_select(w, ~FSM_BIT(master), could_acknowledge);
    if (fsm_set_count(ackers) >= restore_count_needed_copies(c)) return true;
    return refuse(why, c->name, "it is lossless, and too few of its hosts are left for semi-sync: start their agents, "
                                "or declare `durability: prefer-lossless`");
}

/* The master stays master, since clients may know only its address. The higher the better. */
static unsigned rank(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    bool are_all_here = fsm_set_count(work_select(w, ~(fsm_set)0, restore_takes_part)) == w->cluster->servers_n;
    if (find_master_problem(w, server) != NULL) return 0;
    if (server == w->cluster->master && fsm_restore_has_failed(w->cluster)) return 1;
    if (s->role == ROLE_MASTER) return are_all_here ? 6 : 3; /* A6: one that is cut off would connect to it again. */
    if (s->promote == PROMOTION_LAST || restore_find_delay_s(w, server) > 0) return 2;
    return s->role == ROLE_BACKUP || s->promote == PROMOTION_PREFER ? 5 : 4;
}

static uint8_t choose_master(const struct work *w)
{
    uint8_t best = 0;
    for (uint8_t i = 1; i < w->cluster->servers_n; i++) {
        if (rank(w, i) > rank(w, best)) best = i;
    }
    return best;
}

/* A server that is only cut off must not count as lost. */
static bool may_have_data(const struct work *w, uint8_t server)
{
    bool is_read = evidence_reached(w->cluster, w->in->view, server) && facts_of(w, server)->identity[0] != '\0';
    return is_read || jobs_agent(w, server) == NULL || !jobs_agent(w, server)->gauges.is_empty;
}

bool restore_is_meant(const struct work *w, const struct fsm_cmd_job *job)
{
    if (job->act != JOB_ACT_BEGIN || job->kind != JOB_REBUILD) return false;
    if ((job->flags & JOB_RESTORES_CLUSTER) != 0) return true;
    return job->backup[0] != '\0' && work_select(w, ~(fsm_set)0, may_have_data) == 0;
}

static const char *find_request_problem(const struct work *w, bool anyway, const struct fsm_cmd_job *job)
{
    if (w->in->state->version < FSM_VERSION_BACKUPS) return "the restore of a cluster needs all managers upgraded";
    if ((job->flags & JOB_REMOVES) != 0) return "--remove needs --beside SERVER";
    if ((job->flags & JOB_DISCARDS) != 0) return "the restore of a cluster keeps all old data: leave out --discard";
    if (job->backup[0] == '\0') {
        return fsm_has_store(w->cluster) ? NULL : "it has no `backups.store`: declare that, or regent backup restore";
    }
    if (anyway || (job->flags & JOB_RESTORES_CLUSTER) != 0) return NULL;
    if (fsm_has_store(w->cluster)) return "all its data is lost: regent restore also brings what came after the backup";
    return "all its data is lost: with --anyway it continues from this backup, without what was written later";
}

enum fsm_code restore_judge(struct work *w, bool anyway, struct fsm_cmd_job *job)
{
    struct text why = TEXT_ON(w->update->why);
    uint8_t master = job->server[0] != '\0' ? fsm_server_find(w->cluster, job->server) : choose_master(w);
    const char *problem = find_request_problem(w, anyway, job);
    if (problem != NULL) {
        (void)refuse(&why, w->cluster->name, problem);
        return FSM_UNSAFE;
    }
    job->flags = JOB_RESTORES_CLUSTER | JOB_BY_OPERATOR | JOB_KEEPS_OLD | JOB_IS_FINAL;
    if (job->backup[0] == '\0') job->flags |= JOB_FROM_STORE;
    if (anyway) job->flags |= JOB_ASSUMES_DOWN;
    if (!restore_is_possible(w, master, job->flags, &why)) {
        w->update->about_why.may_pass = fsm_restore_problem(w->in->state, w->cluster) == NULL; /* Agents may start. */
        return FSM_UNSAFE;
    }
    (void)TEXT_COPY(job->server, work_name(w, master));
    job->server_id = rebuild_choose_server_id(w, master);
    TEXT_FORMAT(job->text, "by an operator; the whole cluster is restored from %s",
                job->backup[0] != '\0' ? job->backup : "the store");
    return FSM_OK;
}

/* Without a target the operator wants the newest data, and the archive is always some seconds behind the servers. */
static void warn_of_survivors(const struct work *w, const struct fsm_cmd_job *job, struct text *steps)
{
    bool has_target = job->backup[0] != '\0' || job->restore_to.time.us != 0 || job->restore_to.before_gtid[0] != '\0';
    for (uint8_t i = 0; !has_target && i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (s->state != SERVER_MEMBER || !work_reads(w, i)) continue;
        text_addf(steps, DRY_WARNING "%s runs, and may have later transactions than the archive", s->name);
        bool may_be_named = s->promote != PROMOTION_NEVER && !s->maintenance;
        if (may_be_named && !work_reads(w, w->cluster->master)) {
            text_addf(steps, ". To keep them, see regent failover %s --to %s --accept-loss --dry-run", w->cluster->name,
                      s->name);
        }
        text_add(steps, "\n");
    }
}

void restore_preview(const struct plan_input *input, const struct fsm_cmd_job *job, struct text *steps)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    text_addf(steps, "%s restores into a new directory; if that fails, nothing has changed\n", job->server);
    text_addf(steps, DRY_LOSS_ACCEPTED "%s gives up all later transactions, also those that are written from now on\n",
              w.cluster->name);
    warn_of_survivors(&w, job, steps);
    text_add(steps, "all servers are stopped; their old data is moved aside, and kept until you delete it\n");
    text_addf(steps, "%s becomes the master of a new epoch, and takes writes %s\n", job->server,
              restore_count_needed_copies(w.cluster) > 0 ? "once a semi-sync replica has its copy" : "at once");
    for (uint8_t i = 0; i < w.cluster->servers_n; i++) {
        if (text_equal(work_name(&w, i), job->server)) continue;
        if (restore_takes_part(&w, i)) text_addf(steps, "%s is rebuilt with that data\n", work_name(&w, i));
        else text_addf(steps, DRY_WARNING "%s is away, and is rebuilt when it is back\n", work_name(&w, i));
    }
}
