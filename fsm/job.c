/* JOB: begins, advances and ends the job of a server's agent: job.h. PURE. S3, S5, S8.
 *
 * Each change gives the job a greater token, and an agent refuses an older one. A rebuild copies beside the old data,
 * and may be given up at any moment. Its step SWAP is committed only for a server that no plan can choose. */
#include "fsm/job.h"

#include <string.h>

#include "fsm/internal.h"
#include "fsm/restore.h"
#include "fsm/roll.h"
#include "fsm/salvage.h"
#include "fsm/site_copy.h"
#include "fsm/version.h"
#include "lib/base/mutant.h"

enum { AGAIN_US = 600000000 }; /* A job of the same kind within this time counts as a further try. */

struct change {
    struct fsm_apply *a;
    const struct fsm_cmd_job *c;
    struct fsm_cluster *cluster;
    uint8_t server;
    struct fsm_job *job;
};

bool fsm_is_last_acker(const struct fsm_cluster *cluster, uint8_t server)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    fsm_set awaited = fsm_reign_awaited(cluster, reign);
    return fsm_set_has(awaited, server) && fsm_set_count(awaited) <= reign->k;
}

uint8_t fsm_job_find_proof(const struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].job.kind == JOB_PROVE && fsm_job_runs(&cluster->servers[i].job)) return i;
    }
    return FSM_SERVER_NONE;
}

static const char *find_proof_problem(const struct fsm_cluster *cluster, uint8_t server)
{
    uint8_t prover = fsm_job_find_proof(cluster);

    if (!fsm_has_store(cluster)) return FSM_PROOF_NEEDS_STORE;
    if (server == cluster->master) return "it is the master, and a restore on its host would delay commits";
    return prover == FSM_SERVER_NONE || prover == server ? NULL : "a proof runs on another host: see regent agent list";
}

const char *fsm_job_problem(const struct fsm_cluster *cluster, uint8_t server, enum fsm_job_kind kind)
{
    const struct fsm_server *s = &cluster->servers[server];

    if (kind == JOB_BESIDE) return fsm_is_restoring(cluster) ? "its cluster is being restored" : NULL;
    if (fsm_site_is_standby(cluster) && kind == JOB_REBUILD && !s->maintenance) return NULL;
    if (fsm_site_is_copied(cluster) && server == cluster->master && (kind == JOB_START || kind == JOB_DONATE)) {
        return NULL;
    }
    if (s->is_abandoned && kind == JOB_STOP) return NULL;
    bool has_master = cluster->epoch != 0 || fsm_is_restoring(cluster);
    if (cluster->restore.stage == RESTORE_COPYING && server == cluster->master && kind == JOB_DONATE) {
        return s->is_abandoned ? "it does not have the restored data" : NULL;
    }
    if (!has_master) return "its cluster is not registered yet";
    if (kind == JOB_START) return NULL;
    if (kind == JOB_PROGRAM) {
        bool is_due = fsm_roll_runs(cluster) && s->roll_step == ROLL_PROGRAM && s->maintenance;
        return is_due ? NULL : "it is not in the maintenance of a rolling restart";
    }
    if (kind == JOB_STOP || kind == JOB_PAUSE) {
        bool is_left = s->maintenance || s->window.is_in_place || fsm_window_runs(&cluster->window);
        return is_left ? NULL : "it is not in maintenance: regent maintenance on";
    }
    if (s->maintenance) return "it is in maintenance: end that first";
    if (kind == JOB_REBUILD) return server == cluster->master ? "it is the master: regent switchover first" : NULL;
    if (s->state != SERVER_MEMBER) return "it is not in service, so its data may differ";
    if (kind == JOB_DONATE) return fsm_is_last_acker(cluster, server) ? "commits wait for its acknowledgement" : NULL;
    if (kind == JOB_PROVE) return find_proof_problem(cluster, server);
    /* An acker may: it acknowledges what it has received, and the locks of a backup hold up only its applier. */
    return server == cluster->master ? "it is the master, and a backup would delay commits" : NULL;
}

const struct fsm_server *fsm_job_peer(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                      const struct fsm_job *job)
{
    if (job->peer_site[0] != '\0') cluster = fsm_cluster_find(state, job->peer_site);
    uint8_t peer = cluster != NULL ? fsm_server_find(cluster, job->peer) : FSM_SERVER_NONE;
    return peer != FSM_SERVER_NONE ? &cluster->servers[peer] : NULL;
}

void fsm_job_end_retries(const struct fsm_state *state, struct fsm_job *job)
{
    if (state->version >= 3 && fsm_job_is_unfinished_rebuild(job)) job->flags |= JOB_IS_FINAL;
}

void fsm_job_forget_failure(const struct fsm_state *state, struct fsm_job *job)
{
    if (state->version < 3 || job->kind != JOB_REBUILD || job->state != PLAN_STATE_FAILED) return;
    if (fsm_job_restores_cluster(job)) return; /* Only another restore makes up for that. */
    job->state = PLAN_STATE_ABORTED;
    job->failures_n = 0;
}

/* True when a discard is still to come, and no agent has the order for it now. */
static bool awaits_discard(const struct fsm_job *job)
{
    if (!fsm_job_is_unfinished_rebuild(job) || (job->flags & JOB_DISCARDS) == 0) return false;
    return (job->flags & JOB_HAS_DISCARDED) == 0 && (job->step == JOB_STEP_RUN || !fsm_job_runs(job));
}

static void cancel_discard(struct fsm_apply *a, const struct fsm_cluster *cluster, struct fsm_server *s)
{
    s->job.state = PLAN_STATE_ABORTED;
    s->job.failures_n = 0;
    s->job.token = fsm_token_at(a->state, a->index);
    s->job.changed = a->command->time;
    FSM_TEXT_SET(s->job.text, "the master has changed, and it may have writes that the new one lacks, so --discard "
                              "does not delete its data now: see regent status before you repeat the command");
    FSM_RECORD(a, cluster, job_cancelled, fsm_job_kind_name(JOB_REBUILD), s->name);
    fsm_say_why(a, s->job.text);
}

void fsm_job_cancel_discards(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    for (struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        if (a->state->version >= 3 && awaits_discard(&s->job)) cancel_discard(a, cluster, s);
    }
}

void fsm_job_note_failover(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    for (struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        bool is_deleting = fsm_job_runs(&s->job) && s->job.step == JOB_STEP_CLEAN;
        if (fsm_job_is_unfinished_rebuild(&s->job) && !is_deleting) s->job.flags |= JOB_KEEPS_OLD;
    }
    fsm_job_cancel_discards(a, cluster);
}

static void say_origin(const struct change *x)
{
    if ((x->job->flags & JOB_IS_RETRY) != 0) FSM_SAY(x->a, job_retried);
    else if ((x->job->flags & JOB_BY_OPERATOR) != 0) FSM_SAY(x->a, job_ordered);
    if (fsm_job_restores_cluster(x->job)) return;
    if (x->job->kind == JOB_REBUILD && x->cluster->servers[x->server].state == SERVER_NEW) FSM_SAY(x->a, new_server);
}

static enum fsm_code record(const struct change *x, enum phrase what)
{
    x->job->token = fsm_token_at(x->a->state, x->a->index);
    x->job->changed = x->a->command->time;
    x->a->result->value = x->job->id;
    if (x->job->kind == JOB_DONATE) return FSM_OK; /* The events of the rebuild name it. */
    bool follows = what == PHRASE_job_step && x->job->step == JOB_STEP_FOLLOW;
    if (follows && fsm_job_restores_cluster(x->job)) return FSM_OK; /* The master to come starts no replication. */
    const char *step = what == PHRASE_job_step ? fsm_job_step_name(x->job->step) : NULL;
    const char *name = fsm_job_restores_cluster(x->job) ? "restore" : fsm_job_kind_name(x->job->kind);
    fsm_record(x->a, x->cluster, &(struct phrase_use){what, {name, x->c->server, step}});
    if (what == PHRASE_job_begins) say_origin(x);
    fsm_say_why(x->a, x->c->text);
    return FSM_OK;
}

/* --- begin --- */

static enum fsm_code check_free(const struct change *x, const struct fsm_cluster *cluster, uint8_t server,
                                enum fsm_job_kind kind)
{
    const struct fsm_server *s = &cluster->servers[server];
    const char *problem = fsm_job_problem(cluster, server, kind);
    bool is_acker = fsm_set_has(fsm_reign_awaited(cluster, fsm_reign_current(cluster)), server);

    if (problem == NULL && kind == JOB_BACKUP && is_acker && x->a->state->version < FSM_VERSION_BACKUPS) {
        problem = "it is a semi-sync replica, which takes no backup until all managers are upgraded";
    }
    if (problem != NULL) return FSM_REFUSE(x->a, FSM_UNSAFE, "%s: %s", s->name, problem);
    if (!fsm_job_is_in_the_way(&s->job)) return FSM_OK;
    return FSM_REFUSE(x->a, FSM_STALE, "%s has a job already (%s): wait for its end, or regent server cancel %s %s",
                      s->name, fsm_job_kind_name(s->job.kind), cluster->name, s->name);
}

static enum fsm_code check_site(const struct change *x)
{
    const char *problem = fsm_site_copy_flaw(x->cluster, x->job);

    if (problem == NULL) problem = fsm_site_copy_problem(x->a->state, x->cluster);
    if (problem != NULL) return FSM_REFUSE(x->a, FSM_UNSAFE, "%s keeps its data: %s", x->c->server, problem);
    /* A plan of the primary may be about to make this site its successor. */
    if (x->cluster->plan == 0 && fsm_site_primary(x->a->state, x->cluster)->plan == 0) return FSM_OK;
    return FSM_REFUSE(x->a, FSM_BUSY, "a plan runs on %s or on its primary site", x->cluster->name);
}

static enum fsm_code check_aside(const struct change *x)
{
    bool is_aside = x->cluster->servers[x->server].state != SERVER_MEMBER && x->server != x->cluster->master;

    if (fsm_job_copies_site(x->job)) return check_site(x);
    if (!is_aside && !MUTANT(swaps_member)) {
        return FSM_REFUSE(x->a, FSM_UNSAFE, "%s is in service, so its data stays", x->c->server);
    }
    return x->cluster->plan == 0 ? FSM_OK : FSM_REFUSE(x->a, FSM_BUSY, "a plan runs on %s", x->cluster->name);
}

static enum fsm_code check_begin(const struct change *x, const struct fsm_cluster *from, uint8_t donor)
{
    const struct fsm_cmd_job *c = x->c;
    bool needs_donor = c->kind == JOB_REBUILD && c->backup[0] == '\0';

    if (c->kind == fsm_job_kind_none || c->kind == JOB_DONATE || (c->flags & ~(uint32_t)JOB_FLAGS) != 0) {
        return FSM_REFUSE(x->a, FSM_INVALID, "no such job");
    }
    if ((c->kind == JOB_BACKUP || c->backup[0] != '\0') && !fsm_name_is_valid(c->backup)) {
        return FSM_REFUSE(x->a, FSM_INVALID, "\"%s\" is not a name: letters and digits, inside also . _ -", c->backup);
    }
    if ((c->flags & JOB_RESTORES_CLUSTER) != 0) return fsm_restore_check_begin(x->a, x->cluster, x->server);
    bool is_site = c->kind == JOB_REBUILD && fsm_site_is_standby(x->cluster) && x->server == fsm_site_head(x->cluster);
    if (!text_equal(c->peer_site, is_site ? x->cluster->site.primary : "") || (is_site && !needs_donor)) {
        return FSM_REFUSE(x->a, FSM_INVALID, "the head of a standby, and no other server, copies from the primary");
    }
    enum fsm_code code = check_free(x, x->cluster, x->server, c->kind);
    if (code == FSM_OK && c->token != x->job->token) {
        return FSM_REFUSE(x->a, FSM_STALE, "%s has had another job meanwhile: try again", c->server);
    }
    if (code == FSM_OK && (c->flags & JOB_DROPS_TAIL) != 0) {
        bool is_replaced = fsm_server_is_replaced(&x->cluster->servers[x->server]) && x->cluster->plan == 0;
        if (!is_replaced) return FSM_REFUSE(x->a, FSM_UNSAFE, "%s is no master that was replaced", c->server);
    }
    if (code != FSM_OK || !needs_donor) return code;
    if (donor == FSM_SERVER_NONE || (donor == x->server && !is_site)) {
        return FSM_REFUSE(x->a, FSM_INVALID, "a rebuild of %s needs another server as its donor", c->server);
    }
    return check_free(x, from, donor, JOB_DONATE);
}

static void begin_donation(const struct change *x, struct fsm_job *given)
{
    struct wall rebuilt = given->rebuilt;

    memset(given, 0, sizeof(*given));
    given->rebuilt = rebuilt;
    given->token = given->id = x->job->id;
    given->kind = JOB_DONATE;
    given->step = JOB_STEP_RUN;
    given->state = PLAN_STATE_RUNNING;
    given->changed = x->job->changed;
    FSM_TEXT_SET(given->peer, x->c->server);
    if (fsm_job_copies_site(x->job)) FSM_TEXT_SET(given->peer_site, x->cluster->name);
}

static enum fsm_code begin(const struct change *x)
{
    const struct fsm_cmd_job *c = x->c;
    struct fsm_job *job = x->job;
    struct fsm_cluster *from = c->peer_site[0] != '\0' ? fsm_apply_cluster(x->a, c->peer_site) : x->cluster;

    if (from == NULL) return FSM_NOT_FOUND;
    uint8_t donor = fsm_server_find(from, c->peer);
    enum fsm_code code = check_begin(x, from, donor);
    if (code != FSM_OK) return code;
    bool is_recent = (uint64_t)x->a->command->time.us - (uint64_t)job->changed.us < AGAIN_US;
    bool is_again = (c->flags & JOB_BY_OPERATOR) == 0 && job->kind == c->kind && is_recent;
    is_again |= (c->flags & JOB_IS_RETRY) != 0;
    job->tries_n = is_again ? job->tries_n + 1 : 1;
    job->failures_n = is_again && job->state == PLAN_STATE_FAILED ? job->failures_n : 0;
    job->id = fsm_token_at(x->a->state, x->a->index);
    job->kind = c->kind;
    job->step = c->kind == JOB_REBUILD ? JOB_STEP_COPY : JOB_STEP_RUN;
    if (c->kind == JOB_REBUILD && (c->flags & JOB_DISCARDS) != 0) job->step = JOB_STEP_RUN;
    job->state = PLAN_STATE_RUNNING;
    job->flags = c->flags & ~(uint32_t)JOB_MISSES_UNDO; /* A retry copies again. */
    /* S5: where the databases are lost, the binary log may still have writes that the archive lacks. */
    bool is_of_restore = fsm_job_restores_cluster(job) || x->cluster->servers[x->server].is_abandoned;
    if (c->kind == JOB_REBUILD && is_of_restore) job->flags |= JOB_KEEPS_OLD | JOB_KEEPS_ALL;
    job->server_id = c->server_id;
    job->delay_s = c->delay_s;
    FSM_TEXT_SET(job->peer, c->peer);
    FSM_TEXT_SET(job->peer_site, c->peer_site);
    FSM_TEXT_SET(job->backup, c->backup);
    job->restore_to.time = c->restore_to.time;
    FSM_TEXT_SET(job->restore_to.before_gtid, c->restore_to.before_gtid);
    FSM_TEXT_SET(job->text, c->text);
    (void)record(x, PHRASE_job_begins);
    if ((c->flags & JOB_DROPS_TAIL) != 0) fsm_doubt_add(x->a, x->cluster, x->server, DOUBT_BY_CUT);
    if (fsm_job_has_donor(job)) begin_donation(x, &from->servers[donor].job);
    return FSM_OK;
}

/* --- advance and end --- */

static bool is_next(const struct fsm_job *job, enum fsm_job_step next)
{
    if (job->kind == JOB_PROVE) return job->step == JOB_STEP_RUN && next == JOB_STEP_CLEAN;
    if (job->kind != JOB_REBUILD) return false;
    if (job->step == JOB_STEP_FOLLOW && next == JOB_STEP_FOLLOW) return true; /* Another master. */
    return next == job->step + 1;
}

/* The server was set aside before the swap, and only this step or an operator brings it back. So no doubt is needed
 * earlier, and a swap that fails leaves what was known about the old data. */
static void take_new_data(const struct change *x)
{
    struct fsm_server *s = &x->cluster->servers[x->server];

    memset(&s->difference, 0, sizeof(s->difference));
    if (s->is_abandoned) fsm_restore_renew(x->cluster, x->server);
    if (fsm_job_restores_cluster(x->job)) return; /* There is nothing to compare it with. */
    uint32_t causes = (x->job->flags & JOB_BY_DUMP) != 0 ? DOUBT_BY_DUMP : DOUBT_BY_COPY;
    if ((x->job->flags & JOB_MISSES_UNDO) != 0) causes |= DOUBT_BY_MISSED_UNDO;
    fsm_doubt_replace(x->a, x->cluster, x->server, causes);
}

/* The leader rebuilds a server once a day at most, since a fault that returns needs an operator. The copy that sets up
 * a new replica repairs no fault, so neither it nor its failed tries count. */
static void note_swap(const struct change *x)
{
    bool is_new_replica = x->cluster->epoch != 0 && x->cluster->servers[x->server].identity[0] == '\0';
    bool counts = !is_new_replica || x->a->state->version < FSM_VERSION_FIRST_COPY;

    x->job->rebuilt = counts ? x->a->command->time : (struct wall){0};
}

static void note_proof(const struct change *x, bool has_failed)
{
    struct fsm_backup_proof *proof = &x->cluster->backup_proof;

    proof->ended = (x->job->flags & JOB_IS_REPEATED) != 0 ? (struct wall){0} : x->a->command->time;
    proof->has_failed = has_failed;
    FSM_TEXT_SET(proof->text, x->c->text);
}

/* A failure counts at once. A success counts when it is in the store, where retention looks for it. */
static enum fsm_code take_verdict(const struct change *x)
{
    x->job->step = JOB_STEP_CLEAN;
    x->job->flags |= x->c->flags & (JOB_IS_PROVEN | JOB_FINDS_OTHER_ROWS);
    FSM_TEXT_SET(x->job->text, x->c->text);
    if ((x->c->flags & JOB_IS_PROVEN) == 0) note_proof(x, true);
    return record(x, PHRASE_job_step);
}

/* S5, for what has happened since the rebuild began. */
static bool must_keep_old(const struct change *x)
{
    const struct fsm_cluster *c = x->cluster;
    if (x->job->kind != JOB_REBUILD || x->a->state->version < 3) return false;
    if ((x->c->flags & JOB_KEEPS_OLD) != 0) return true;
    return c->master < c->servers_n && c->servers[c->master].difference.is_found; /* The old data may be right. */
}

/* --discard gives up the old data. The copy that replaces it may go into service, so no retry deletes that first. */
static void note_discard(const struct change *x)
{
    if (x->a->state->version < 3) return;
    if (x->job->step == JOB_STEP_DISCARD) x->job->flags |= JOB_HAS_DISCARDED;
    if (x->job->step == JOB_STEP_SWAP) x->job->flags &= ~(uint32_t)(JOB_DISCARDS | JOB_HAS_DISCARDED);
}

static enum fsm_code advance(const struct change *x)
{
    enum fsm_job_step next = x->c->step;
    bool is_site = fsm_job_copies_site(x->job), takes_data = next == JOB_STEP_DISCARD || next == JOB_STEP_SWAP;
    const struct fsm_server *s = &x->cluster->servers[x->server];

    if (!is_next(x->job, next)) return FSM_REFUSE(x->a, FSM_INVALID, "the job has no such next step");
    if (fsm_job_is_outdated(x->cluster, x->job)) return FSM_REFUSE(x->a, FSM_STALE, "its cluster was restored");
    if (x->job->kind == JOB_PROVE) return take_verdict(x);
    bool restores = fsm_job_restores_cluster(x->job), is_head = is_site || restores;
    enum fsm_code code = FSM_OK;
    if (takes_data) code = restores ? fsm_restore_abandon(x->a, x->cluster, x->server) : check_aside(x);
    if (code != FSM_OK) return code;
    if (next == JOB_STEP_FOLLOW && x->cluster->servers[x->server].state == SERVER_MEMBER && !MUTANT(swaps_member)) {
        return FSM_REFUSE(x->a, FSM_STALE, "%s is in service: only plans change its channel", x->c->server);
    }
    /* A head has to be free to donate before it is a member. It is in doubt, so its old data stays. */
    if (next == JOB_STEP_CLEAN && s->state != SERVER_MEMBER && !is_head && !MUTANT(cleans_early)) {
        return FSM_REFUSE(x->a, FSM_UNSAFE, "%s is not in service yet, so its old data stays", x->c->server);
    }
    if (is_site && takes_data) fsm_site_unenrol(x->a, x->cluster, x->server);
    if (next == JOB_STEP_SWAP && !restores) note_swap(x);
    if (x->job->step == JOB_STEP_SWAP) take_new_data(x);
    note_discard(x);
    /* S9: the old data is the way back from a copy that was not found equal. */
    bool is_in_doubt = (s->doubt.causes & ~(uint32_t)DOUBT_BY_ROUTINE) != 0;
    if (next == JOB_STEP_CLEAN && is_in_doubt && !MUTANT(cleans_early)) x->job->flags |= JOB_KEEPS_OLD;
    if (must_keep_old(x)) x->job->flags |= JOB_KEEPS_OLD;
    if (next == JOB_STEP_FOLLOW && !is_head) {
        FSM_TEXT_SET(x->job->peer, fsm_server_name(x->cluster, x->cluster->master));
    }
    x->job->step = next;
    return record(x, PHRASE_job_step);
}

static enum fsm_code end(const struct change *x)
{
    enum fsm_plan_state state = x->c->state;

    if (state != PLAN_STATE_FINISHED && state != PLAN_STATE_FAILED && state != PLAN_STATE_ABORTED) {
        return FSM_REFUSE(x->a, FSM_INVALID, "a job ends as finished, failed or aborted");
    }
    if (state == PLAN_STATE_ABORTED && fsm_job_holds(x->job)) {
        return FSM_REFUSE(x->a, FSM_UNSAFE, "the agent of %s is replacing its data: wait, or start the agent if it "
                          "does not run", x->c->server);
    }
    x->job->state = state;
    x->job->flags |= x->c->flags & JOB_IS_FINAL;
    bool is_given_up = (x->job->flags & JOB_IS_FINAL) != 0 || (x->c->flags & JOB_BY_OPERATOR) != 0;
    /* A job with a named donor is final from its start. */
    if (state == PLAN_STATE_FINISHED && x->a->state->version >= FSM_VERSION_FIRST_COPY) is_given_up = false;
    bool is_own = !fsm_job_restores_cluster(x->job) && !fsm_job_is_outdated(x->cluster, x->job);
    if (x->job->kind == JOB_REBUILD && is_given_up && is_own) x->job->rebuilt = x->a->command->time;
    if (x->job->kind == JOB_STOP && state == PLAN_STATE_FINISHED) x->cluster->servers[x->server].may_be_open = false;
    x->job->failures_n = state == PLAN_STATE_FAILED ? x->job->failures_n + 1 : 0;
    FSM_TEXT_SET(x->job->text, x->c->text);
    bool is_verdict = state == PLAN_STATE_FINISHED || (x->job->flags & JOB_IS_FINAL) != 0;
    if (x->job->kind == JOB_PROVE && is_verdict) note_proof(x, state != PLAN_STATE_FINISHED);
    if (state == PLAN_STATE_FINISHED) return record(x, PHRASE_job_done);
    return record(x, state == PLAN_STATE_FAILED ? PHRASE_job_failed : PHRASE_job_cancelled);
}

static enum fsm_code confirm(const struct change *x)
{
    struct fsm_server *s = &x->cluster->servers[x->server];

    s->ends_by_kill = true;
    FSM_RECORD(x->a, x->cluster, unit_found, s->name);
    return FSM_OK;
}

enum fsm_code fsm_apply_job(struct fsm_apply *a)
{
    const struct fsm_cmd_job *c = &a->command->u.job;
    struct change x = {.a = a, .c = c};

    x.cluster = fsm_apply_server(a, c->cluster, c->server, &x.server);
    if (x.cluster == NULL) return FSM_NOT_FOUND;
    x.job = &x.cluster->servers[x.server].job;
    if (c->act == JOB_ACT_BEGIN) return begin(&x);
    if (c->act == JOB_ACT_CONFIRM) return confirm(&x);
    if (c->act == JOB_ACT_VIP || c->act == JOB_ACT_NO_VIP) {
        x.cluster->has_vip = c->act == JOB_ACT_VIP;
        return FSM_OK;
    }
    if (c->act == JOB_ACT_KNOW || c->act == JOB_ACT_FORGET) {
        x.cluster->servers[x.server].agent = c->act == JOB_ACT_KNOW ? AGENT_KNOWN : AGENT_FORGOTTEN;
        if (c->act == JOB_ACT_FORGET) FSM_RECORD(a, x.cluster, agent_forgotten, x.cluster->servers[x.server].name);
        return FSM_OK;
    }
    if (c->act != JOB_ACT_ADVANCE && c->act != JOB_ACT_END) return FSM_REFUSE(a, FSM_INVALID, "no such change");
    bool is_cancel = c->act == JOB_ACT_END && c->state == PLAN_STATE_ABORTED;
    bool ends_retries = is_cancel && a->state->version >= 3 && fsm_job_is_unfinished_rebuild(x.job);
    if (!fsm_job_runs(x.job) && !ends_retries) return FSM_REFUSE(a, FSM_STALE, "no job runs on %s", c->server);
    if (c->token != x.job->token) return FSM_REFUSE(a, FSM_STALE, "the job of %s has moved on: try again", c->server);
    return c->act == JOB_ACT_ADVANCE ? advance(&x) : end(&x);
}

enum fsm_code fsm_job_check_release(struct fsm_apply *a, const struct fsm_server *server)
{
    if (server->is_abandoned && !fsm_job_holds(&server->job)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s has the data from before the restore: let its agent rebuild it, or remove "
                          "it, and register a new copy", server->name);
    }
    if (!fsm_job_holds(&server->job)) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "the agent of %s is replacing its data: wait until it has ended", server->name);
}
