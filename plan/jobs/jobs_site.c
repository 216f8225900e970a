/* Copies for a whole standby site: one from the primary site for its head, then local ones. PURE. G5, S5, S8.
 *
 * Happy path: the head copies beside its old data, so the site could still take over. With the step SWAP the site is no
 * longer enrolled (fsm/site_copy.c), like one on empty hosts. The other servers copy from the head, and follow it.
 * Then the site is enrolled, gets its channel, and is compared.
 * Failure modes: the primary fails over during the copy, which may then be beyond the fork: it begins again. A server
 * has no agent, or its copy fails for good: the site is enrolled without it. */
#include "plan/jobs/jobs_private.h"

#include "fsm/job.h"
#include "plan/due/fork.h"
#include "plan/due/returning.h"
#include "plan/rules/ring.h"

enum { AGENTS_MS = 5000 }; /* Until all agents have found a new leader. */

bool site_copy_is_for(const struct work *w, uint8_t server)
{
    return fsm_site_is_standby(w->cluster) && (w->cluster->epoch == 0 || server == w->cluster->master);
}

const char *site_copy_find_cause(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct host_report *agent = jobs_agent(w, server);
    if (w->cluster->epoch != 0) return fork_find_rebuild_cause(w);
    if (s->fork.stage == FORK_DIVERGED) return "its site gets the data of the primary site";
    if (server != fsm_site_head(w->cluster) || fsm_site_is_copied(w->cluster)) return NULL;
    return agent != NULL && agent->gauges.is_empty ? "it is the head of a new standby site" : NULL;
}

/* --- the donor --- */

static bool can_donate(const struct work *there, uint8_t server)
{
    const struct fsm_cluster *c = there->cluster;
    if (fsm_set_has(fsm_reign_awaited(c, fsm_reign_current(c)), server)) return false; /* Commits would wait. */
    if (fsm_server_steps_down(&c->servers[server]) || fsm_job_is_in_the_way(&c->servers[server].job)) return false;
    if (rebuild_lacks_former_sites(there, server)) return false; /* A former master would skip its own writes. */
    return fsm_job_problem(c, server, JOB_DONATE) == NULL && rebuild_source_problem(there, server) == NULL;
}

static const char *take_donor(const struct work *w, uint8_t server, const struct work *there, uint8_t donor,
                              struct fsm_cmd_job *job)
{
    /* An older agent takes no peer from another cluster. */
    bool are_new = jobs_agent(there, donor)->can_use_store && jobs_agent(w, server)->can_use_store;
    if (there != w && !are_new) return "its agent, or that of its donor, is too old to copy between sites: upgrade it";
    bool fits = host_files_fit(!traits_of(w->cluster)->has_clone, host_release(jobs_agent(there, donor)->version),
                               host_release(jobs_agent(w, server)->version));
    if (!fits && (job->flags & JOB_BY_OPERATOR) == 0) {
        return "its donor has another version, and Regent makes a dump only on command: regent server rebuild";
    }
    if (!fits) job->flags |= JOB_BY_DUMP;
    (void)TEXT_COPY(job->peer, work_name(there, donor));
    if (there != w) (void)TEXT_COPY(job->peer_site, there->cluster->name);
    return NULL;
}

/* The old data may be all that is left of a primary site that is down. */
static bool is_primary_open(const struct work *there)
{
    if (there == NULL || there->cluster->plan != 0) return false;
    return work_reads(there, there->cluster->master) && !facts_of(there, there->cluster->master)->read_only;
}

static const char *prepare_head(const struct work *w, uint8_t server, struct fsm_cmd_job *job)
{
    struct ring_other room;
    const struct work *there = ring_primary_site(w, &room);
    const char *problem = fsm_site_copy_problem(w->in->state, w->cluster);
    if (problem != NULL) return problem;
    if (!is_primary_open(there)) return rebuild_lacks_master;
    fsm_set asked = job->peer[0] != '\0' ? fsm_set_one(fsm_server_find(there->cluster, job->peer)) : ~(fsm_set)0;
    fsm_set donors = work_select(there, asked, can_donate);
    if (fsm_set_count(donors) > 1) donors &= ~fsm_set_one(there->cluster->master);
    for (uint8_t i = 0; i < there->cluster->servers_n; i++) {
        if (fsm_set_has(donors, i)) return take_donor(w, server, there, i, job);
    }
    return "its donor must be the master of the primary site, or a replica there that is not semi-sync, with an agent "
           "that has no job: see regent agent list";
}

const char *site_copy_prepare(const struct work *w, uint8_t server, struct fsm_cmd_job *job)
{
    uint8_t head = fsm_site_head(w->cluster);
    job->flags |= JOB_KEEPS_OLD;
    if (job->backup[0] != '\0') return "a standby site gets its data from the primary site, and not from a backup";
    if (server == head) return prepare_head(w, server, job);
    if (job->peer[0] != '\0' && !text_equal(job->peer, work_name(w, head))) return "only its head can be its donor yet";
    if (!fsm_site_is_copied(w->cluster)) return "the head of its site gets a copy first";
    if (jobs_agent(w, head) == NULL || !jobs_agent(w, head)->is_running) return "its head, or the agent there, is down";
    if (fsm_job_runs(&w->cluster->servers[head].job)) return "its donor has another job: see regent agent list";
    return take_donor(w, server, w, head, job);
}

/* --- steps --- */

bool site_copy_may_swap(const struct work *w)
{
    struct ring_other room;
    if (w->plan != NULL || w->cluster->paused || w->cluster->verify.state == VERIFY_RUNNING) return false;
    return fsm_site_copy_problem(w->in->state, w->cluster) == NULL && is_primary_open(ring_primary_site(w, &room));
}

static bool is_awaited(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    bool is_head = server == fsm_site_head(w->cluster);
    if (fsm_job_runs(&s->job)) return is_head || s->job.step != JOB_STEP_FOLLOW || returning_is_held(w->in, server);
    if (site_copy_find_cause(w, server) == NULL) return false;
    if (is_head) return true;
    if (jobs_agent(w, server) == NULL) return w->in->led_ms < AGENTS_MS;
    return jobs_retries(s) || rebuild_find_hindrance(w, server) == NULL;
}

fsm_set jobs_find_site_copies(const struct plan_input *input)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    return fsm_site_is_standby(w.cluster) && w.cluster->epoch == 0 ? work_select(&w, ~(fsm_set)0, is_awaited) : 0;
}
