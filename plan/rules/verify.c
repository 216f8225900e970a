/* Decisions about verifications: verify.h. PURE. */
#include "plan/verify.h"

#include "fsm/doubt.h"
#include "fsm/job.h"
#include "fsm/kind.h"
#include "fsm/verify.h"
#include "plan/evidence.h"
#include "plan/rules/filter.h"
#include "plan/rules/ring.h"

bool verify_is_due(const struct fsm_cluster *cluster, const struct fsm_channel *channel, struct wall now)
{
    const struct fsm_verify *v = fsm_verify_of(cluster, channel);
    int64_t every_ms = fsm_verify_every_ms(cluster, channel);
    if (cluster->epoch == 0 || cluster->paused) return false;
    if (v->state == VERIFY_RUNNING) return false;
    /* Once: a dump may have changed the rows of a new standby, and its GTIDs would not show that. */
    if (channel != NULL && cluster->site.is_unverified && v->all_ended.us == 0) return true;
    if (every_ms == 0) return false;
    /* Also backwards: one run under a clock that was far ahead must not end the schedule. */
    int64_t apart_ms = now.us / 1000 - v->all_ended.us / 1000;
    return apart_ms >= every_ms || -apart_ms >= every_ms;
}

bool verify_is_in_the_way(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_plan *plan = fsm_plan_find(state, cluster->plan);
    return plan != NULL && fsm_plan_moves_writes(plan);
}

bool verify_is_calm(const struct plan_input *input)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    if (!input->may_act || cluster->plan != 0 || cluster->master >= cluster->servers_n) return false;
    return evidence_reached(cluster, input->view, cluster->master);
}

bool verify_has_new_master(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    if (reign == NULL || reign->token > cluster->verify.id) return true;
    const struct fsm_plan *plan = fsm_plan_find(state, reign->token); /* It may have run at the beginning. */
    return plan != NULL && plan->step_at[STEP_OPEN].us > cluster->verify.began.us;
}

bool verify_has_other_data(const struct fsm_server *server, struct wall since, bool had_other)
{
    const struct fsm_job *job = &server->job;
    /* A cancelled rebuild sets that time too, and the next job hides how far the rebuild had come. */
    if (job->kind != JOB_REBUILD || job->step < JOB_STEP_SWAP) return had_other;
    return job->rebuilt.us >= since.us && job->state != PLAN_STATE_FAILED;
}

const char *verify_problem(const struct plan_input *input, uint8_t server)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct fsm_server *s = &w.cluster->servers[server];
    const struct view_facts *f = &evidence_self(input->view, server)->facts;
    if (s->identity[0] == '\0') return "it is not registered";
    if (s->maintenance) return "it is in maintenance";
    bool has_new_data = s->state == SERVER_MEMBER && s->job.step == JOB_STEP_FOLLOW;
    if (fsm_job_runs(&s->job) && s->job.kind == JOB_REBUILD && !has_new_data) return "it is being rebuilt";
    if (!evidence_reached(w.cluster, input->view, server)) return "the leader cannot reach it";
    if (!text_equal(f->identity, s->identity)) return "it is not the server that was registered";
    const struct view_channel *feed = evidence_feed(w.cluster, f);
    if (feed == NULL || feed->io != VIEW_IO_YES || !feed->applier) return "it does not follow the master";
    return verify_lasting_problem(input, server);
}

const char *verify_lasting_problem(const struct plan_input *input, uint8_t server)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct view_facts *f = &evidence_self(input->view, server)->facts;
    const struct view_channel *feed = evidence_feed(w.cluster, f);
    if (feed != NULL && feed->delay_s > 0) return "it is a delayed replica";
    if (view_has_too_many_channels(f)) return VIEW_TOO_MANY_CHANNELS;
    if (f->outside_n > 0) return "it has a channel from outside of the cluster, whose rows the master lacks";
    return filter_problem(&w, server);
}

const char *verify_repair_problem(const struct plan_input *input, uint8_t server)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    const struct fsm_server *s = &cluster->servers[server];
    const char *problem = verify_problem(input, server);
    if (problem != NULL) return problem;
    if (verify_remedy(cluster) != REMEDY_REPAIR) return "the policy has changed, or the cluster was paused";
    if (s->state != SERVER_MEMBER) return "it is quarantined, and may have the only copy of a write";
    if (fsm_job_runs(&s->job) && s->job.kind != JOB_PROVE) return "its agent has a job";
    const struct view_facts *master = &evidence_self(input->view, cluster->master)->facts;
    return evidence_is_serving(cluster, master) ? NULL : "its master is not writable";
}

static bool link_runs(const struct view_channel *link)
{
    return link != NULL && link->io == VIEW_IO_YES && link->applier;
}

const char *verify_channel_problem(const struct plan_input *input, const struct fsm_channel *channel)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    uint8_t from = ring_place(input->state, channel->spec.from);
    const struct view_facts *master = ring_master(&w, input->cluster);
    if (!fsm_cluster_feeds(w.cluster)) return "it is out of its ring";
    if (!fsm_cluster_feeds(&input->state->clusters[from])) return "the cluster that it reads is out of its ring";
    if (master == NULL || ring_master(&w, from) == NULL) return "the leader cannot reach both masters";
    return link_runs(ring_link(master, channel)) ? NULL : "the channel does not run: see regent ring status";
}

const char *verify_source_problem(const struct plan_input *input, const struct fsm_channel *channel)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    uint8_t from = ring_place(input->state, channel->spec.from);
    ring_set on_the_way = ring_union(ring_upstream(input->state, from), ring_one(from));
    RING_EACH(c, on_the_way) {
        const struct fsm_cluster *to = &input->state->clusters[c];
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (!fsm_cluster_reads(to) || ch->source.server_id == 0) continue; /* The routes do without it. */
            if (link_runs(ring_link(ring_master(&w, c), ch))) continue;
            return "a channel that brings updates to the other cluster does not run: see regent ring status";
        }
    }
    return verify_channel_problem(input, channel);
}

const char *verify_policy_hindrance(const struct fsm_cluster *cluster)
{
    if (cluster->paused) return "the cluster is paused";
    if (cluster->master >= cluster->servers_n) return NULL;
    const struct fsm_server *master = &cluster->servers[cluster->master];
    if (master->difference.is_found) return "the master's own data differed when it was a replica";
    if (master->doubt.state == fsm_doubt_state_none) return NULL;
    if (master->doubt.state == DOUBT_NOT_COMPARED && !fsm_doubt_is_replicated(&master->doubt)) return NULL;
    /* S9: its replicas may have the rows that it lacks. A mere restart harms no table that can be repaired. */
    return master->doubt.causes != DOUBT_BY_RESTART ? "the master's own data is in doubt" : NULL;
}

enum fsm_remedy verify_remedy(const struct fsm_cluster *cluster)
{
    if (cluster->verify.repairs) return REMEDY_REPAIR;
    return verify_policy_hindrance(cluster) == NULL ? cluster->verify_spec.policy : REMEDY_REPORT;
}

bool verify_wants_rebuild(const struct fsm_cluster *cluster, uint8_t server)
{
    return cluster->servers[server].difference.needs_rebuild && cluster->verify_spec.policy == REMEDY_REBUILD &&
           verify_policy_hindrance(cluster) == NULL;
}

void verify_warn_of_promotion(const struct fsm_cluster *cluster, uint8_t server, struct text *dry)
{
    const struct fsm_server *s = &cluster->servers[server];
    if (!s->difference.is_found) return;
    text_addf(dry, "DATA DIFFERS: %s has other rows than its master, in %s; clients will see them. To avoid that: "
                   "regent verify %s --repair\n", s->name, fsm_difference_place(&s->difference), cluster->name);
}
