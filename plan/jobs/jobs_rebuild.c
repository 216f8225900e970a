/* Rebuilds: when a server needs new data, which server gives it, and the steps. PURE. L2, S5, S8.
 *
 * Happy path: COPY fills a new directory while the server stays as it is. Then it is quarantined, and SWAP moves its
 * data aside. FOLLOW makes it a replica; plans take it back as a member; CLEAN deletes the old data, unless that may
 * have transactions of its own.
 * Failure modes: the donor is lost, or is needed as the last acker: the job fails, and is tried twice more, from the
 * start. The server recovers during the copy: the job is cancelled. The master changes: FOLLOW is repeated. */
#include "plan/jobs/jobs_private.h"

#include <string.h>

#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "fsm/verify.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/binlog.h"
#include "plan/doubt.h"
#include "plan/due/fork.h"
#include "plan/due/neutralise.h"
#include "plan/due/repair.h"
#include "plan/due/returning.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/privileged.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/head.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"
#include "plan/rules/stopped.h"
#include "plan/temporary.h"
#include "plan/verify.h"

enum {
    STARTS_MAX = 4,          /* So many fail before the data counts as damaged. */
    RETRY_MS = 1000,         /* After the first failure; then it doubles. */
    FOLLOW_AGAIN_MS = 3000,
    REST_MS = 86400000,      /* Between two automatic rebuilds: a cause that returns needs an operator. */
    LAG_MIN_MS = 600000,     /* A shorter lag is always left to the applier. */
    COPY_BYTES_MS = 50000,   /* The assumed speed of a copy: 50 MB/s. */
    RESTART_MS = 60000,
};

static const struct view_channel *feed_of(const struct work *w, uint8_t server)
{
    if (!work_reads(w, server)) return NULL;
    return evidence_feed(w->cluster, facts_of(w, server));
}

/* --- causes --- */

static bool has_row_error(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = feed_of(w, server);
    return ch != NULL && (ch->sql_errno == 1032 || ch->sql_errno == 1062); /* It is missing, or is there already. */
}

const char *rebuild_find_memory_table(const struct work *w, uint8_t server)
{
    const char *table = w->in->hosts[server]->report.gauges.positions.memory_table;
    return has_row_error(w, server) && table[0] != '\0' ? table : NULL;
}

static bool awaits_engine(const struct work *w, uint8_t server)
{
    const struct host_report *r = &w->in->hosts[server]->report;
    return has_row_error(w, server) && r->can_read_error && !r->gauges.positions.is_error_read;
}

/* The master refuses a replica that is ahead of it with the same error; that one may have the last copy of a write. */
static bool is_purged(const struct work *w, uint8_t server, const struct view_channel *ch)
{
    const struct view_facts *f = facts_of(w, server);
    if (ch->io != VIEW_IO_NO || !passing_source_refuses(ch->io_errno) || choose_is_errant(w, f->binlog)) return false;
    if (follow_tries_again(w, server)) return false;
    const char *logged = facts_of(w, w->cluster->master)->binlog;
    /* It is about to be ahead, or its attempt only waits for a newer reading of the master. */
    if (ch->applier && !position_contains(w->cluster->flavour, logged, ch->received)) return false;
    return position_contains(w->cluster->flavour, logged, f->executed);
}

/* MariaDB: it has executed errant transactions of 'author', which may change rows, and gets no further for them. No
 * plan judges it, since it has written nothing itself. */
static bool has_errant_of(const struct work *w, uint8_t server, uint8_t author)
{
    const struct fsm_server *s = &w->cluster->servers[author];
    if (!fsm_server_is_errant(s) || !s->is_judged) return false;
    /* In a domain that no master uses they stop neither of the two. */
    bool is_refused = passing_source_refuses(facts_of(w, server)->channels[0].io_errno);
    if (!is_refused && !errant_wants_rebuild(w, author)) return false;
    const char *replicated = evidence_last_facts(w->in->view, author)->executed;
    return position_is_ahead(w->cluster->flavour, facts_of(w, server)->executed, replicated, s->server_id);
}

static bool has_inherited_errant(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!has_errant_of(w, server, i)) continue;
        MARK(job_replaces_inherited);
        return true;
    }
    return false;
}

/* True when it has executed nothing of this reign. The master may have had an earlier one, whose tail was undone. */
static bool is_before_reign(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_is_promotion(p) || p->epoch != w->cluster->epoch) continue;
        if (position_contains(w->cluster->flavour, p->target, facts_of(w, server)->executed)) return true;
    }
    return false;
}

/* MariaDB's numbers do not show it: the master's may have passed those of transactions that an earlier master sent to
 * this replica alone. */
static bool may_have_more(const struct work *w, uint8_t server)
{
    uint32_t master_id = w->cluster->servers[w->cluster->master].server_id;
    if (!traits_of(w->cluster)->has_gtid_domains) return false;
    return !position_is_own(w->cluster->flavour, facts_of(w, server)->executed, "", master_id) ||
           is_before_reign(w, server);
}

/* Only after a restart: a replica that lags by its load, or by the time that its copy took, would lag again. */
static bool is_copy_faster(const struct work *w, uint8_t server, const struct view_channel *ch)
{
    const struct host_view *host = w->in->hosts[server];
    const struct fsm_job *job = &w->cluster->servers[server].job;
    bool was_restarted = job->kind == JOB_START || (job->kind == JOB_REBUILD && job->state != PLAN_STATE_FINISHED);
    if (!was_restarted || !ch->applier || ch->lag_ms < LAG_MIN_MS || host->gain_ms <= 0) return false;
    if (ch->delay_s > 0) return false; /* It is meant to lag. */
    if (jobs_since_ms(w, job->changed) > ch->lag_ms + LAG_MIN_MS) return false; /* This lag has begun later. */
    uint64_t copy_ms = RESTART_MS + host->report.gauges.data_bytes / COPY_BYTES_MS;
    return (uint64_t)(ch->lag_ms / host->gain_ms) > 2 * copy_ms / HOST_GAIN_MS;
}

/* True when it was set aside for an automatic rebuild, which was cancelled because commits still waited for it. */
static bool is_to_continue(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_channel *ch = feed_of(w, server);
    if (!returning_is_being_rebuilt(s) || s->job.kind != JOB_REBUILD) return false;
    if (s->job.state != PLAN_STATE_ABORTED || (s->job.flags & JOB_BY_OPERATOR) != 0) return false;
    if (fsm_set_has(choose_ackers(w->cluster), server)) return false; /* It would have to give way again. */
    return ch != NULL && passing_is_divergence(ch->sql_errno);
}

static const char *find_cause_of_quarantined(const struct work *w, uint8_t server)
{
    struct returning r;
    if (errant_wants_rebuild(w, server)) return "it has transactions that its master never had";
    const struct fsm_server *s = &w->cluster->servers[server];
    if (fsm_doubt_is_final(&s->doubt) && !fsm_server_is_replaced(s)) {
        /* A mere doubt of the master does not count: its comparison may wait for this very server. */
        bool may_master_be_wrong = w->cluster->servers[w->cluster->master].difference.is_found;
        return w->cluster->paused || may_master_be_wrong ? NULL : "its data cannot be trusted";
    }
    if (phrase_has(s->reason, PHRASE_skipped_own)) return "it has skipped transactions of the master";
    if (is_to_continue(w, server)) {
        MARK(job_continues);
        return "its data differs from the master's";
    }
    if (!returning_is_back(w, server)) return NULL;
    returning_judge(w, server, &r);
    return r.needs == RETURNING_REBUILD && !r.is_to_save ? "it cannot become a replica with its data" : NULL;
}

const char *rebuild_find_cause(const struct work *w, uint8_t server, uint32_t *flags)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_channel *ch = feed_of(w, server);
    if (s->is_abandoned && server != w->cluster->master) {
        *flags |= JOB_BY_OPERATOR; /* It is part of the operator's restore. */
        return phrase_rows[PHRASE_abandoned].wording;
    }
    if (site_copy_is_for(w, server)) return site_copy_find_cause(w, server);
    if (fsm_is_forked(w->cluster)) return NULL; /* It has no donor. */
    if (s->fork.stage == FORK_DIVERGED) {
        *flags |= JOB_KEEPS_OLD;
        return fsm_fork_show_cause(&s->fork);
    }
    if (server == w->cluster->master || s->identity[0] == '\0' || !follow_has_master(w)) return NULL;
    if (neutralise_spares(w, server)) return NULL;
    bool may_master_be_wrong = w->cluster->servers[w->cluster->master].difference.is_found;
    if (may_master_be_wrong) *flags |= JOB_KEEPS_OLD;
    if (s->state == SERVER_MEMBER && work_reads(w, server) && has_inherited_errant(w, server)) {
        *flags |= JOB_KEEPS_OLD;
        return "it has errant transactions of the replica that it followed";
    }
    if (s->state == SERVER_MEMBER && ch != NULL) {
        if (privileged_has_written(w->cluster, w->in->view, server) && !MUTANT(deletes_own_rows))
            *flags |= JOB_KEEPS_OLD;
        if (is_purged(w, server, ch)) {
            if (may_have_more(w, server)) MARK(job_keeps_refused_data);
            if (may_have_more(w, server)) *flags |= JOB_KEEPS_OLD;
            return "the binary logs that it needs are gone";
        }
        if (is_copy_faster(w, server, ch)) return "a copy is faster than catching up";
    }
    if (!MUTANT(deletes_own_rows)) *flags |= JOB_KEEPS_OLD;
    if (jobs_count_failed_starts(w, server) >= STARTS_MAX && !w->in->hosts[server]->report.is_running) {
        return "its mysqld does not start";
    }
    if (verify_wants_rebuild(w->cluster, server)) return "a verification has found that its data differs";
    if (s->state == SERVER_QUARANTINED) return find_cause_of_quarantined(w, server);
    if (position_is_in_order_again(facts_of(w, server))) return NULL; /* The applier only has to be started. */
    bool has_diverged = ch != NULL && !ch->applier && passing_is_divergence(ch->sql_errno);
    return has_diverged && !may_master_be_wrong ? "its data differs from the master's" : NULL;
}

const char *rebuild_find_hindrance(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct host_report *r = &w->in->hosts[server]->report;
    bool is_head = server == w->cluster->master;
    const struct fsm_job *job = &w->cluster->servers[server].job;
    bool is_abandoned = w->cluster->servers[server].is_abandoned;
    if (is_abandoned && !r->can_use_store) return "its agent is too old to keep its binary logs: upgrade it";
    if (is_abandoned) return job->rebuilt.us != 0 ? "its last rebuild has failed" : NULL;
    if (rebuild_is_stranger(&w->cluster->servers[server])) return r->gauges.is_empty ? NULL : "its host has databases";
    if (!r->may_rebuild) return "its agent has auto_rebuild: false";
    if (jobs_since_ms(w, job->rebuilt) < REST_MS) {
        bool has_failed = job->kind == JOB_REBUILD && job->state == PLAN_STATE_FAILED;
        return has_failed ? "its last rebuild has failed" : "it had a rebuild in the last 24 hours";
    }
    if (f->channels_n > 0 && f->channels[0].delay_s > 0)
        return "it is a delayed replica, whose old data is its purpose";
    if (is_head) return fork_find_rebuild_hindrance(w);
    if (w->cluster->epoch == 0) return NULL; /* The rest is about replicas in service. */
    if (stopped_by_hand(w, server)) return "it was stopped by hand, perhaps to keep its data";
    if (view_has_too_many_channels(f)) return VIEW_TOO_MANY_CHANNELS;
    if (f->outside_n > 0) return "it has a channel from outside of the cluster, which a rebuild drops";
    if (awaits_engine(w, server)) return "its agent has not read yet whether the table is a MEMORY table";
    if (rebuild_find_memory_table(w, server) != NULL) return "no copy has the rows of a MEMORY table";
    if (binlog_has_failed(w->in->view, server)) return BINLOG_FAILED;
    return filter_problem(w, server) != NULL ? "it leaves data out, and would do so again" : NULL;
}

/* What the server, or the comparison, has said. The rebuild removes that from the status, so its event keeps it. */
static void add_evidence(const struct work *w, uint8_t server, const char *cause, struct text *t)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_channel *ch = feed_of(w, server);
    const char *place = s->difference.first[0] != '\0' ? s->difference.first : fsm_difference_place(&s->difference);
    bool has_failed = s->job.state == PLAN_STATE_FAILED && (s->job.kind == JOB_START || jobs_retries(s));
    if (ch != NULL && passing_is_divergence(ch->sql_errno)) { /* Its text needs all the room. */
        text_addf(t, "error %u: %s", ch->sql_errno, ch->error);
        return;
    }
    text_add(t, cause);
    if (fsm_doubt_is_final(&s->doubt)) text_addf(t, ": %s", s->doubt.text);
    else if (verify_wants_rebuild(w->cluster, server)) text_addf(t, ", in %s", place);
    else if (ch == NULL && has_failed) text_addf(t, ": %s", s->job.text);
    else if (fsm_server_is_errant(s)) text_addf(t, ": %s", PHRASE_SHOWN(s->reason));
}

/* --- one at a time --- */

static bool could_take_over(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = feed_of(w, server);
    return ch != NULL && ch->io != VIEW_IO_NO && choose_problem(w, server) == NULL;
}

static bool is_last_candidate(const struct work *w, uint8_t server)
{
    return work_select(w, ~(fsm_set)0, could_take_over) == FSM_BIT(server);
}

static bool acknowledges(const struct work *w, uint8_t server)
{
    bool is_listed = fsm_set_has(fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster)), server);
    return is_listed && repair_receiver(w, server) != NULL && facts_of(w, server)->replica_on;
}

/* A replica that failed to attach stays listed, and acknowledges nothing. */
static bool is_last_acker(const struct work *w, uint8_t server)
{
    if (!acknowledges(w, server)) return false;
    return fsm_set_count(ackers_left_without(w, server)) < work_reign(w)->k && !attach_has_successor(w, server);
}

/* Also one that only an operator can begin: that command needs a free donor, too. */
static bool has_rebuild_behind(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        uint32_t flags = 0;
        if (i == server || jobs_agent(w, i) == NULL) continue;
        if (fsm_job_problem(w->cluster, i, JOB_REBUILD) != NULL) continue;
        if (jobs_retries(s) && !stopped_by_hand(w, i)) return true;
        if (rebuild_find_cause(w, i, &flags) != NULL) return true;
    }
    return false;
}

/* One cause often hits all replicas, and it may be the master that is wrong. */
static const char *find_automatic_problem(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_job *job = &w->cluster->servers[i].job;
        bool is_automatic = job->kind == JOB_REBUILD && (job->flags & JOB_BY_OPERATOR) == 0;
        if (is_automatic && fsm_job_runs(job)) return "another automatic rebuild runs: see regent agent list";
    }
    if (temporary_is_in_use(w->cluster, w->in->view, server)) {
        return "a copy would lack the temporary tables that are open: end their sessions on the master. If those are "
               "gone: regent server rebuild";
    }
    if (is_last_acker(w, server) && has_rebuild_behind(w, server)) { /* It would have to give way. */
        return "commits wait for it until another replica is rebuilt: see regent status";
    }
    return is_last_candidate(w, server) ? "no other server could replace the master: add or repair one" : NULL;
}

/* --- the donor --- */

const char *rebuild_source_problem(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = feed_of(w, server);
    const struct host_report *r = jobs_agent(w, server);
    if (r == NULL) return "it has no agent: see regent agent list";
    if (!r->is_running || !work_reads(w, server)) return "it does not answer";
    if (doubt_problem(w, server) != NULL) return "its data is in doubt";
    if (binlog_has_failed(w->in->view, server)) return BINLOG_FAILED; /* No position fits its data. */
    if (server == w->cluster->master) return NULL;
    if (ch == NULL || ch->io != VIEW_IO_YES || !ch->applier) return "it does not follow the master";
    if (w->cluster->servers[server].difference.is_found) return "its data differs from the master's";
    if (doubt_may_have_skipped(w, server)) return "it is still compared after a replication error";
    if (ch->delay_s > 0) return "it is a delayed replica";
    if (choose_is_errant(w, facts_of(w, server)->binlog)) return "it has a transaction that is not its master's";
    const char *problem = overrun_problem(w, server);
    return problem != NULL ? problem : filter_problem(w, server);
}

/* Whatever has led to that rebuild may be in its data. */
static bool needs_new_data(const struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    uint32_t flags = 0;
    bool was_refused = job->backup[0] != '\0' && job->step < JOB_STEP_SWAP; /* It is the backup that is unfit. */
    was_refused |= fsm_job_restores_cluster(job);
    if (job->kind == JOB_REBUILD && fsm_job_runs(job)) return true;
    bool has_new_data = job->step == JOB_STEP_CLEAN; /* Only the old data could not be deleted. */
    if (job->kind == JOB_REBUILD && job->state == PLAN_STATE_FAILED && !was_refused && !has_new_data) return true;
    return rebuild_find_cause(w, server, &flags) != NULL;
}

/* The lower the better; 0: it is no donor. */
static unsigned rank_donor(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (fsm_job_problem(w->cluster, server, JOB_DONATE) != NULL || rebuild_source_problem(w, server) != NULL) return 0;
    if (fsm_server_steps_down(&w->cluster->servers[server])) return 0;
    if (server == w->cluster->master) return 9;
    if (needs_new_data(w, server)) return 0;
    unsigned rank = fsm_job_is_in_the_way(&w->cluster->servers[server].job) ? 5 : 1;
    if (!fsm_set_has(fsm_reign_awaited(w->cluster, reign), server)) return rank + (server == w->cluster->backup);
    /* A listed acker may be dead. */
    unsigned attached_n = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        attached_n += i != server && fsm_set_has(reign->ackers, i) && repair_is_attached(w, i);
    }
    return attached_n >= reign->k ? rank + 2 : 0;
}

bool rebuild_needs_dump(const struct work *w, uint8_t donor, uint8_t server)
{
    return !host_files_fit(!traits_of(w->cluster)->has_clone, host_release(jobs_agent(w, donor)->version),
                           host_release(jobs_agent(w, server)->version));
}

/* True when the source has that position, and the donor has not got there yet. */
static bool is_behind(const struct work *w, uint8_t donor, const struct view_facts *source, const char *position)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    if (position[0] == '\0' || !position_contains(flavour, source->binlog, position)) return false;
    if (donor == w->cluster->master) return !head_has(w, position);
    return !position_contains(flavour, facts_of(w, donor)->executed, position);
}

/* A replica skips transactions with its own server_id, so its copy must have all that it wrote as master. */
static bool may_lack_writes_of(const struct work *w, uint8_t donor, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_moves_master(p) || p->from != server) continue;
        if (is_behind(w, donor, facts_of(w, w->cluster->master), p->target)) return true;
    }
    if (!fsm_site_is_standby(w->cluster)) return false;
    const struct fsm_cluster *primary = fsm_site_primary(w->in->state, w->cluster);
    const struct view_observation *seen = ring_master_seen(w, fsm_cluster_index(w->in->state, primary));
    if (seen == NULL || !is_behind(w, donor, &seen->facts, primary->site.due)) return false;
    MARK(job_awaits_own_writes);
    return true;
}

bool rebuild_lacks_former_sites(const struct work *w, uint8_t donor)
{
    return is_behind(w, donor, facts_of(w, w->cluster->master), w->cluster->site.due);
}

/* The link between the two may be the cause, and there are only three tries. */
static bool has_just_failed(const struct work *w, uint8_t donor, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (!jobs_retries(s) || s->job.step != JOB_STEP_COPY || !text_equal(s->job.peer, work_name(w, donor))) return false;
    MARK(job_tries_other_donor);
    return true;
}

static uint8_t choose_donor(const struct work *w, uint8_t server, bool may_dump)
{
    enum { LAST_RANK = 10 };
    uint8_t best = FSM_SERVER_NONE;
    unsigned best_rank = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        unsigned rank = i != server ? rank_donor(w, i) : 0;
        if (rank != 0 && has_just_failed(w, i, server)) rank = LAST_RANK;
        if (rank == 0 || (best_rank != 0 && rank >= best_rank)) continue;
        if (!may_dump && rebuild_needs_dump(w, i, server)) continue;
        if (may_lack_writes_of(w, i, server)) continue;
        best = i;
        best_rank = rank;
    }
    return best;
}

const char *rebuild_find_donor_problem(const struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    const struct fsm_server *donor = fsm_job_peer(w->in->state, w->cluster, job);
    if (donor == NULL) return "its donor was renamed or removed";
    const struct fsm_job *given = &donor->job;
    if (given->id != job->id) return "its donor has another job";
    bool is_local = !fsm_job_copies_site(job);
    if (!is_local && fsm_job_runs(given)) return fsm_site_copy_flaw(w->cluster, job);
    /* It may reach the same transaction a moment later. */
    const struct view_channel *ch = is_local ? feed_of(w, fsm_server_find(w->cluster, job->peer)) : NULL;
    if (ch != NULL && passing_is_divergence(ch->sql_errno))
        return "the data of its donor differs from the master's too";
    /* An acker is replaced when its copy is complete, often by its donor, whose job then ends. */
    const struct host_report *r = jobs_agent(w, server);
    bool is_done = r != NULL && r->token == job->token && r->state == PLAN_STATE_FINISHED;
    bool has_copy = is_done && job->step == JOB_STEP_COPY;
    if (has_copy && is_local && fsm_is_last_acker(w->cluster, fsm_server_find(w->cluster, job->peer))) return NULL;
    return fsm_job_runs(given) ? NULL : "its donor has given up: see regent agent list";
}

/* --- beginning --- */

static bool is_id_taken(const struct fsm_state *state, const struct fsm_server *own, uint32_t id)
{
    for (unsigned c = 0; c < fsm_places_end(state); c++) {
        for (uint8_t i = 0; state->clusters[c].used && i < state->clusters[c].servers_n; i++) {
            const struct fsm_server *s = &state->clusters[c].servers[i];
            if (s != own && (s->server_id == id || s->job.server_id == id)) return true;
        }
    }
    return false;
}

/* Unique in the whole group, because clusters may be linked later. 1 is the default of both flavours. */
uint32_t rebuild_choose_server_id(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    uint32_t id = jobs_agent(w, server)->gauges.server_id;
    if (s->server_id != 0) return s->server_id;
    if (id > 1 && !is_id_taken(w->in->state, s, id)) return id;
    for (id = 1001; is_id_taken(w->in->state, s, id);) id++;
    return id;
}

const char rebuild_lacks_master[] = "the leader reaches no writable master, so a failover may need its data";

const char *rebuild_prepare(const struct work *w, uint8_t server, struct fsm_cmd_job *job)
{
    job->kind = JOB_REBUILD;
    job->server_id = rebuild_choose_server_id(w, server);
    job->delay_s = restore_find_delay_s(w, server);
    if (fsm_is_restoring(w->cluster)) return restore_prepare_copy(w, server, job);
    if (site_copy_is_for(w, server)) return site_copy_prepare(w, server, job);
    if (fsm_is_forked(w->cluster)) return "its site may have transactions that the primary lacks: see regent status";
    bool is_needed = repair_is_attached(w, server) && fsm_is_last_acker(w->cluster, server);
    if (!follow_has_master(w)) return rebuild_lacks_master;
    if (is_needed && !attach_has_successor(w, server)) {
        return "commits wait for it, and no other replica could acknowledge: add one first";
    }
    const char *problem = (job->flags & JOB_BY_OPERATOR) == 0 ? find_automatic_problem(w, server) : NULL;
    if (problem != NULL) return problem;
    if (job->backup[0] != '\0') return NULL;
    bool may_dump = (job->flags & JOB_BY_OPERATOR) != 0;
    uint8_t donor = job->peer[0] != '\0' ? fsm_server_find(w->cluster, job->peer) : choose_donor(w, server, may_dump);
    if (job->peer[0] != '\0' && (donor == FSM_SERVER_NONE || donor == server || rank_donor(w, donor) == 0)) {
        return "that donor must be another managed server with an agent, which follows the master, is not its last "
               "semi-sync replica, and neither needs a rebuild nor has failed one";
    }
    if (may_lack_writes_of(w, donor != FSM_SERVER_NONE ? donor : w->cluster->master, server)) {
        return "its donor must catch up first, or this server would skip what it wrote as master";
    }
    if (donor == FSM_SERVER_NONE && choose_donor(w, server, true) != FSM_SERVER_NONE) {
        return "no donor has its version, and Regent makes a dump only on command: regent server rebuild";
    }
    if (donor == FSM_SERVER_NONE)
        return "there is no donor: the master, or a replica beside the semi-sync replica, needs an agent";
    if (fsm_job_is_in_the_way(&w->cluster->servers[donor].job))
        return "its donor has another job: see regent agent list";
    (void)TEXT_COPY(job->peer, work_name(w, donor));
    if (rebuild_needs_dump(w, donor, server)) job->flags |= JOB_BY_DUMP; /* Its doubt depends on the method. */
    return NULL;
}

/* A plan restarts receivers and changes the ackers, so a donor may look unfit, or become the last acker. */
static bool is_calm(const struct work *w, uint8_t server)
{
    if (site_copy_is_for(w, server) || fsm_is_restoring(w->cluster)) return w->plan == NULL;
    return w->plan == NULL && work_is_read_since(w, w->cluster->master) &&
           (!evidence_reached(w->cluster, w->in->view, server) || work_is_read_since(w, server));
}

/* A start that cuts the binary log has a channel for a moment, which would pass for an operator's. */
static bool is_read_during_start(const struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    const struct view_observation *o = evidence_self(w->in->view, server);
    if (job->kind != JOB_START || (job->flags & JOB_DROPS_TAIL) == 0) return false;
    return evidence_reached(w->cluster, w->in->view, server) &&
           jobs_since_ms(w, job->changed) <= o->ok_age_ms + o->took_ms;
}

/* The stop may come after an automatic rebuild has begun. It counts until the server is set aside for the swap. */
static bool is_kept_by_hand(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (site_copy_is_for(w, server)) return false;
    return (s->job.flags & JOB_BY_OPERATOR) == 0 && !returning_is_being_rebuilt(s) && stopped_by_hand(w, server);
}

/* True when a replica that has errant transactions of 'author' could be rebuilt now. It comes first, since only the old
 * data of 'author' shows what it has. */
static bool has_follower_to_rebuild(const struct work *w, uint8_t author)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        const struct host_report *r = jobs_agent(w, i);
        struct fsm_cmd_job job = {0};
        if (s->state != SERVER_MEMBER || !has_errant_of(w, i, author)) continue;
        if (r == NULL || jobs_is_left_alone(w->cluster, s, r)) continue;
        if (fsm_job_problem(w->cluster, i, JOB_REBUILD) != NULL) continue;
        if (rebuild_find_cause(w, i, &job.flags) == NULL || rebuild_find_hindrance(w, i) != NULL) continue;
        if (rebuild_prepare(w, i, &job) != NULL) continue;
        MARK(job_rebuilds_follower_first);
        return true;
    }
    return false;
}

bool rebuild_begin(struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    struct fsm_cmd_job job = {0};
    const char *cause = "the last try has failed";
    if (fsm_job_problem(w->cluster, server, JOB_REBUILD) != NULL || !is_calm(w, server)) return false;
    if (is_read_during_start(w, server)) return false;
    if (jobs_retries(s) && is_kept_by_hand(w, server)) return false;
    if (jobs_retries(s)) {
        if (jobs_since_ms(w, s->job.changed) < (int64_t)RETRY_MS << (s->job.failures_n & 7)) return true;
        job.flags = s->job.flags | JOB_IS_RETRY;
        (void)TEXT_COPY(job.backup, s->job.backup);
    } else {
        if (work_may_answer_soon(w, server)) return false; /* It may be the last candidate. */
        cause = rebuild_find_cause(w, server, &job.flags);
        if (cause == NULL || rebuild_find_hindrance(w, server) != NULL) return false;
        if (has_follower_to_rebuild(w, server)) return false;
    }
    if (rebuild_prepare(w, server, &job) != NULL) return false;
    MARK(job_rebuilds);
    struct fsm_cmd_job *c = jobs_propose(w, server, JOB_ACT_BEGIN);
    c->kind = job.kind;
    c->flags = job.flags;
    c->server_id = job.server_id;
    c->delay_s = jobs_retries(s) ? s->job.delay_s : job.delay_s;
    (void)TEXT_COPY(c->peer, job.peer);
    (void)TEXT_COPY(c->peer_site, job.peer_site);
    (void)TEXT_COPY(c->backup, job.backup);
    struct text text = TEXT_ON(c->text);
    add_evidence(w, server, cause, &text);
    text_addf(&text, "; the data comes from %s%s", job.peer, job.backup);
    return true;
}

/* --- steps --- */

static void advance(struct work *w, uint8_t server, enum fsm_job_step next)
{
    jobs_propose(w, server, JOB_ACT_ADVANCE)->step = next;
}

static void give_up(struct work *w, uint8_t server, enum fsm_plan_state state, const char *why)
{
    struct fsm_cmd_job *c = jobs_propose(w, server, JOB_ACT_END);
    c->state = state;
    c->flags = w->cluster->servers[server].job.failures_n >= 2 ? JOB_IS_FINAL : 0;
    (void)TEXT_COPY(c->text, why);
}

/* An operator has repaired it meanwhile, or it has caught up. */
static bool has_recovered(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (verify_wants_rebuild(w->cluster, server)) return false;
    if ((s->job.flags & JOB_BY_OPERATOR) != 0) return false; /* The operator may know of a fault that we do not see. */
    const struct view_channel *ch = feed_of(w, server);
    if (s->state != SERVER_MEMBER || ch == NULL) return false;
    if (has_inherited_errant(w, server)) return false; /* It has no lag only because its source has stopped. */
    return ch->io == VIEW_IO_YES && repair_has_no_lag(facts_of(w, server));
}

/* S5. Whether the old data stays was decided when the job began. With --discard an operator has given it up. */
static bool would_delete_writes(const struct work *w, uint8_t server)
{
    uint32_t flags = w->cluster->servers[server].job.flags;
    if ((flags & (JOB_KEEPS_OLD | JOB_DISCARDS)) != 0 || MUTANT(deletes_own_rows)) return false;
    return privileged_has_written(w->cluster, w->in->view, server);
}

/* The next step takes the server's data away: first it leaves the candidates, then the ackers. */
static void set_aside(struct work *w, uint8_t server, enum fsm_job_step next)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    char why[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    if (!is_calm(w, server) || !follow_has_master(w) || w->cluster->paused) return;
    if (work_may_answer_soon(w, server)) return; /* It may be the last candidate, or the last acker. */
    bool is_automatic = (s->job.flags & JOB_BY_OPERATOR) == 0;
    if (has_recovered(w, server)) {
        give_up(w, server, PLAN_STATE_ABORTED, "it replicates again");
    } else if (is_kept_by_hand(w, server)) {
        give_up(w, server, PLAN_STATE_ABORTED, "it was stopped by hand, perhaps to keep its data");
    } else if (would_delete_writes(w, server)) {
        give_up(w, server, PLAN_STATE_ABORTED, "it was written to during the copy, and those rows would be deleted");
    } else if (is_automatic && (is_last_acker(w, server) || is_last_candidate(w, server))) {
        if (!has_rebuild_behind(w, server)) return; /* Else each of the two would wait for the other. */
        give_up(w, server, PLAN_STATE_ABORTED, "the cluster needs it until another server is rebuilt");
    } else if (s->identity[0] != '\0' && !returning_is_being_rebuilt(s) && !MUTANT(swaps_member)) {
        if (is_last_acker(w, server)) return;
        /* The quarantine of an acker would withdraw the proof, so plans ATTACH and DETACH come first. */
        if (acknowledges(w, server) && work_reign(w)->lossless) {
            MARK(job_awaits_other_acker);
            return;
        }
        memset(&w->update->command, 0, sizeof(w->update->command));
        w->update->propose = plan_operator_rebuild(w->in, server, &w->update->command, &t);
    } else if (!acknowledges(w, server) || MUTANT(swaps_member)) {
        MARK(job_swaps);
        advance(w, server, next);
        (void)TEXT_COPY(w->update->command.u.job.text, jobs_agent(w, server)->text);
        /* S5: a client may have written there after the last probe. */
        if (!work_reads(w, server) && !MUTANT(deletes_own_rows)) w->update->command.u.job.flags = JOB_KEEPS_OLD;
        /* An operator's rebuild continues after such a stop, but the server may have the last copy of a table. */
        if (s->stopped != fsm_thread_none) w->update->command.u.job.flags = JOB_KEEPS_OLD;
    }
}

/* S9. A server has one job at a time, so this one makes room when the server must be started, or is an operator's. The
 * state then keeps the old data. */
static bool awaits_comparison(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (fsm_doubt_next_check(&s->doubt) == fsm_check_none || server == w->cluster->master) return false;
    /* Only a server that replicates can be compared. A plan stops it too, for a moment. */
    bool is_settled = w->plan == NULL && work_is_read_since(w, server);
    if (is_settled && stopped_by_hand(w, server) && !neutralise_has_left(w, server)) return false;
    return jobs_agent(w, server)->is_running && !fsm_window_runs(&s->window) && s->leaving == 0;
}

/* The same method would make the same copy again. */
static void fail_copy(struct work *w, uint8_t server, const char *fault, const char *evidence)
{
    char why[FSM_TEXT_SIZE];
    TEXT_FORMAT(why, "the copy %s, and the old data stays: %s", fault, evidence);
    give_up(w, server, PLAN_STATE_FAILED, why);
    w->update->command.u.job.flags = JOB_IS_FINAL;
}

/* True when only another copy lets the server replicate again. */
static bool is_broken(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = feed_of(w, server);
    if (ch == NULL || w->plan != NULL || !follow_has_master(w)) return false;
    if (is_purged(w, server, ch)) return true;
    return !ch->applier && passing_is_divergence(ch->sql_errno) && !position_is_in_order_again(facts_of(w, server));
}

static void await_member(struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_channel *ch = o->facts.channels_n > 0 ? &o->facts.channels[0] : NULL;
    int64_t since_ms = jobs_since_ms(w, s->job.changed);
    bool is_read = evidence_reached(w->cluster, w->in->view, server);
    if (MUTANT(cleans_early)) {
        advance(w, server, JOB_STEP_CLEAN);
    } else if (fsm_doubt_is_final(&s->doubt)) {
        fail_copy(w, server, "is not the master's data", s->doubt.text);
    } else if (s->state == SERVER_MEMBER) {
        if (!awaits_comparison(w, server)) advance(w, server, JOB_STEP_CLEAN);
        else if (is_broken(w, server)) fail_copy(w, server, "has stopped replicating", feed_of(w, server)->error);
    } else if (w->plan != NULL || !follow_has_master(w) || server == w->cluster->master) {
        return;
    } else if (is_read && overrun_outdates_copy(w, server)) {
        MARK(job_copy_has_reused);
        give_up(w, server, PLAN_STATE_FAILED, "the copy may have undone transactions, whose GTIDs were used again");
    } else if (!text_equal(s->job.peer, work_name(w, w->cluster->master))) {
        MARK(job_follows_again);
        advance(w, server, JOB_STEP_FOLLOW);
    } else if (since_ms < FOLLOW_AGAIN_MS) {
        return;
    } else if (is_read && ch != NULL && (ch->sql_errno != 0 || passing_source_refuses(ch->io_errno))) {
        give_up(w, server, PLAN_STATE_FAILED, ch->error);
    } else if (is_read && choose_is_errant(w, o->facts.binlog)) {
        give_up(w, server, PLAN_STATE_FAILED, "the copy has transactions that the master lacks");
    } else if (!jobs_agent(w, server)->is_running || (is_read && (ch == NULL || ch->io == VIEW_IO_NO))) {
        advance(w, server, JOB_STEP_FOLLOW); /* It has crashed. */
    }
}

/* For a standby site as a whole, no single server has duties to give up. */
static void advance_site(struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    bool is_head = fsm_job_copies_site(job), takes_data = job->step == JOB_STEP_RUN || job->step == JOB_STEP_COPY;
    bool is_automatic = (job->flags & JOB_BY_OPERATOR) == 0;
    if (is_automatic && w->cluster->epoch != 0 && takes_data && fork_follows_again(w)) {
        give_up(w, server, PLAN_STATE_ABORTED, "it replicates again");
        return;
    }
    if (takes_data && (is_head ? !site_copy_may_swap(w) : w->plan != NULL || w->cluster->paused)) return;
    if (is_head || job->step != JOB_STEP_FOLLOW) advance(w, server, job->step + 1);
}

void rebuild_advance(struct work *w, uint8_t server)
{
    if (restore_advance(w, server)) return;
    if (fsm_job_copies_site(&w->cluster->servers[server].job) || w->cluster->epoch == 0) {
        advance_site(w, server);
        return;
    }
    switch (w->cluster->servers[server].job.step) {
    case JOB_STEP_RUN: set_aside(w, server, JOB_STEP_DISCARD); return;
    case JOB_STEP_DISCARD: advance(w, server, JOB_STEP_COPY); return;
    case JOB_STEP_COPY: set_aside(w, server, JOB_STEP_SWAP); return;
    case JOB_STEP_SWAP: advance(w, server, JOB_STEP_FOLLOW); return;
    case JOB_STEP_FOLLOW: await_member(w, server); return;
    case JOB_STEP_CLEAN:
    case fsm_job_step_none:
    case fsm_job_step_count: return;
    }
}
