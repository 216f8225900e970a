/* When a plan FOLLOW is due, and for which servers. Its steps are in plan/repair/kind_follow.c. PURE.
 *
 * By its option file a server boots closed and without replication, and only a verb with a token starts a
 * receiver (A3). A plan FOLLOW, for one server, begins when all of this is true:
 * - The master is read by a majority and by this leader, open, a moment ago, in the incarnation of its reign, or with
 *   durable settings, and no other listed reign was opened. The relay log of a restarted replica is discarded, since
 *   it may be torn (A10); that is harmless only because the master has all of it. So the verb waits, too, until the
 *   master is read in this state: if the master dies now, no evidence about it has been discarded.
 * - It is a member, not in maintenance, the one that was enrolled, closed, with one channel, without an error of its
 *   applier, or of its receiver that says more than that it lost its source, and has no transaction that the master
 *   lacks.
 * - Regent may start it: it was restarted and no receiver started since (after a stop by hand the position would still
 *   be known); it holds the token of a failover or FOLLOW that failed or was aborted; its receiver gave
 *   up, since the source was away for longer than master_retry_count allows, or was refused by a source that had
 *   accepted it; or its source is a master that was replaced while it could not follow, or was given to it by a move
 *   that failed; or a lock or a time limit stopped its applier, which is then started while its receiver runs, and
 *   nothing else is done. Any other stopped replica was stopped by an operator, and is reported.
 *   But a replica that returns from maintenance is started, however it was stopped.
 * - It has executed all that it received from an earlier master, because CHANGE MASTER discards the rest. That may take
 *   hours (a backlog, a report that holds a lock, MASTER_DELAY), and no plan waits for it.
 * - An acker that was restarted: the proof of the reign has been withdrawn. What it acknowledged before may be gone
 *   with its relay log, and from here on only the master proves it (A4), until the reign is proven again.
 * The server follows as acker, with the flag on, exactly when it is in A and too few others of A are attached
 * (A6); else as a plain replica. A plain replica that was in A then leaves it, once the others have received what the
 * master had after that (A2): a proof needs all of A to be attached. */
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/advice.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "plan/doubt.h"
#include "plan/due/old_source.h"
#include "plan/due/repair.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"
#include "plan/rules/stopped.h"

enum {
    YOUNG_MS = 100,          /* A reading of the master may be this much older than a probe period. */
    BACKOFF_MS = 15000,      /* After the first failure; then it doubles, */
    BACKOFF_DOUBLINGS = 2,   /* up to this often: 1 min. */
    BLOCKED_MS = 3000,       /* Instead, while commits wait for that server. */
    AGAIN_MS = 5000,         /* Between two that succeeded; */
    SOURCE_AGAIN_MS = 30000, /* where an operator or a tool keeps switching the semi-sync source on. */
};

/* --- the master --- */

bool follow_is_master_open(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    uint8_t master = w->cluster->master;
    enum diagnosis_row row = w->update->diagnosis.row;
    if (row != DIAGNOSIS_OK && row != DIAGNOSIS_BLOCKED && row != DIAGNOSIS_PAUSED) return false;
    if (reign == NULL || !work_reads(w, master)) return false;
    const struct view_facts *f = facts_of(w, master);
    int64_t young_ms = (int64_t)w->cluster->probe_ms + YOUNG_MS;
    /* Another incarnation was opened by hand, or the clock was set: a durable master still has everything that it
     * had. */
    bool has_all = f->started_s == reign->started_s[master] || (f->durable && doubt_has_all_commits(w, master));
    return evidence_is_serving(w->cluster, f) && evidence_self(w->in->view, master)->age_ms <= young_ms && has_all;
}

/* No other server may be open, or be opened: what it acknowledged would be missing in the master (A8). */
static bool is_sole_reign(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->reigns_n; i++) {
        const struct fsm_reign *r = &w->cluster->reigns[i];
        if (r->epoch != w->cluster->epoch && r->opened && !r->loss_accepted) return false;
    }
    return true;
}

/* --- the server --- */

/* The master refuses the account that the channel was set up with, and takes the one in the credentials file: the
 * password was changed, or Regent has locked the replica out (A2). */
static bool is_locked_out(const struct work *w, uint8_t server, const struct view_facts *f)
{
    const struct view_channel *ch = only_channel(f);
    const struct view_observation *master = evidence_self(w->in->view, w->cluster->master);
    bool is_refused = ch != NULL && ch->io == VIEW_IO_CONNECTING && passing_is_login_refused(ch->io_errno);
    /* 'accounts' does not show a limit of the shared account, which only the server's own one could replace. */
    if (is_refused && passing_is_over_limit(ch->io_errno) && w->in->view->own_users[server][0] == '\0') return false;
    return is_refused && ch->applier && master->accounts[0] == '\0';
}

/* True when its channel names an address from which the source has moved away. A receiver that still works there is
 * left alone while the replica lags: it would stay stopped until the backlog is applied. */
static bool has_old_address(const struct work *w, const struct view_facts *f)
{
    const struct view_channel *ch = only_channel(f);
    if (ch == NULL || ch->io == VIEW_IO_NO || !ch->applier || evidence_feed(w->cluster, f) != ch) return false;
    if (ch->io == VIEW_IO_YES && !repair_has_no_lag(f)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (!s->has_moved || evidence_channel_from(w->cluster, f, i) != ch) continue;
        return evidence_channel(f, s->address, 0) == NULL;
    }
    return false;
}

/* True when the channel does not receive from the master. A receiver that keeps connecting does not count: mostly the
 * network is the cause. */
static bool is_stopped(const struct work *w, uint8_t server, const struct view_facts *f)
{
    const struct view_channel *ch = only_channel(f);
    if (ch == NULL) return false;
    return ch->io == VIEW_IO_NO || evidence_feed(w->cluster, f) != ch ||
           is_locked_out(w, server, f) || has_old_address(w, f);
}

/* True when it receives from the master, and its applier was stopped by an error that has passed: the applier only has
 * to be started. */
static bool is_halted(const struct work *w, const struct view_facts *f)
{
    const struct view_channel *ch = only_channel(f);
    return ch != NULL && passing_is_halted(f, ch) && evidence_feed(w->cluster, f) == ch;
}

/* True when a former master is still a semi-sync source: its applier waits for acknowledgements that no replica
 * sends. */
static bool is_still_source(const struct work *w, const struct view_facts *f)
{
    const struct view_channel *ch = only_channel(f);
    bool is_receiving = ch != NULL && ch->io != VIEW_IO_NO && ch->applier;
    return is_receiving && f->source_enabled && evidence_feed(w->cluster, f) == ch;
}

/* True when it receives, and can be repaired without restarting its receiver. */
static bool is_held_up(const struct work *w, const struct view_facts *f)
{
    return is_halted(w, f) || is_still_source(w, f);
}

static bool is_returning(const struct work *w, uint8_t server)
{
    return w->cluster->servers[server].window.phase == WINDOW_RETURNING;
}

/* True when it needs a plan FOLLOW, or an operator. */
static bool is_amiss(const struct work *w, uint8_t server, const struct view_facts *f)
{
    const struct view_channel *ch = only_channel(f);
    if (ch != NULL && stopped_by_hand(w, server)) return true;
    return is_stopped(w, server, f) || is_held_up(w, f) || (is_returning(w, server) && ch != NULL && !ch->applier);
}

static bool was_restarted(const struct work *w, const struct view_channel *ch)
{
    return stopped_by_restart(w->cluster->flavour, ch);
}

/* True when a plan has started its applier on its relay log, without GTID, and has ended meanwhile. */
static bool is_left_salvaging(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = only_channel(facts_of(w, server));
    if (!traits_of(w->cluster)->start_discards_relay_log || !relay_log_is_salvaged(ch)) return false;
    if (ch->received[0] != '\0') MARK(follow_sees_salvage_after_error);
    return stopped_by_plan(w, server) || stopped_awaits_repointing(w, server);
}

/* True when a plan has switched GTID off to execute its relay log, has ended before it started the applier, and that
 * log is not needed any more. */
static bool is_left_before_salvage(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!traits_of(w->cluster)->start_discards_relay_log) return false;
    if (!relay_log_awaits_salvage(only_channel(f)) || !old_source_has_left_no_tail(w, f)) return false;
    return stopped_by_plan(w, server) || stopped_awaits_repointing(w, server);
}

/* After a restart no position shows the end of that relay log, and parallel workers outlast its reader. */
static bool has_ended_salvage(const struct view_facts *f)
{
    enum { QUIET_MS = 5000 };
    return relay_log_is_read(only_channel(f)) && f->unmoved_ms >= QUIET_MS;
}

static bool has_error(const struct view_facts *f, const struct view_channel *ch)
{
    bool is_refused = ch->io == VIEW_IO_NO && ch->io_errno != 0 && !passing_receiver_error(ch->io_errno);
    return (ch->sql_errno != 0 && !passing_is_halted(f, ch)) || is_refused;
}

/* True when its receiver gave up with an error. A receiver that is stopped by hand after it had connected has none. */
static bool has_given_up(const struct view_channel *ch)
{
    return ch->io == VIEW_IO_NO && ch->applier && passing_receiver_error(ch->io_errno);
}

static const char *verdict_of_refusal(const struct work *w, const struct view_channel *ch)
{
    if (ch->source_log[0] == '\0') return "replica-was-ahead";
    return traits_of(w->cluster)->leaves_torn_binlog ? "binlog-torn" : "source-refused";
}

/* With replicas_from: backup. The master may still have the binary logs that the backup lacks. */
static bool is_refused_by_backup(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = only_channel(f);
    if (ch == NULL || evidence_feed(w->cluster, f) != ch) return false;
    if (evidence_channel_from(w->cluster, f, w->cluster->master) == ch) return false;
    return ch->io == VIEW_IO_NO && passing_source_refuses(ch->io_errno) && ch->applier;
}

/* MariaDB refuses a replica that has more from the primary site than a new head. That passes: the head gets it too. */
static bool was_ahead_of_head(const struct work *w, const struct view_facts *f)
{
    const struct fsm_cluster *c = w->cluster;
    if (!traits_of(c)->refuses_replica_ahead || !fsm_site_is_in_set(c)) return false;
    if (passing_says_purged(only_channel(f)->error)) return false; /* It is behind. */
    if (!position_contains(c->flavour, facts_of(w, c->master)->binlog, f->executed)) return false; /* Still ahead. */
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_is_promotion(p) || p->epoch != c->epoch || p->target[0] == '\0') continue;
        return !position_contains(c->flavour, p->target, f->executed);
    }
    return false;
}

/* A source has one error for purged or damaged logs, and for causes that a new start gets past: half an event that a
 * crash of MariaDB has left, or a second replica with the same server_uuid. Only an attempt tells them apart:
 * gtid_purged shows neither a damaged log nor a deleted one. If it does not help, the replica needs a rebuild. */
static bool may_pass_refusal(const struct work *w, uint8_t server)
{
    enum { LATELY_MS = 600000 };
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = only_channel(f);
    if (is_refused_by_backup(w, server)) return true;
    if (ch == NULL || evidence_feed(w->cluster, f) != ch) return false;
    if (ch->io != VIEW_IO_NO || !passing_source_refuses(ch->io_errno) || !ch->applier) return false;
    /* The source has never accepted its position. */
    if (ch->source_log[0] == '\0' && !was_ahead_of_head(w, f)) return false;
    /* A twin may return. But a receiver also runs for a while before it is at the same damage again. */
    unsigned allowed_n = f->has_resumed ? 3 : 1, attempts_n = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->from != server || p->state == PLAN_STATE_RUNNING) continue;
        if (!text_equal(p->verdict, verdict_of_refusal(w, ch))) continue;
        int64_t ended_ms = work_since_ms(w, p);
        bool has_clock = w->in->wall.us != 0; /* Status has none. */
        if (!has_clock || (ended_ms < LATELY_MS && work_is_read_after(w, server, ended_ms))) attempts_n++;
    }
    return attempts_n < allowed_n;
}

/* True when it has not executed all that it received from an earlier master. */
static bool has_backlog(const struct fsm_cluster *cluster, const struct view_facts *f)
{
    const struct view_channel *ch = only_channel(f);
    if (ch == NULL || evidence_channel_from(cluster, f, cluster->master) == ch) return false;
    if (evidence_feed(cluster, f) == ch && (ch->io != VIEW_IO_NO || !ch->applier)) return false;
    return !position_contains(cluster->flavour, f->executed, ch->received);
}

uint8_t follow_find_source_of_tail(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = only_channel(f);
    if (!is_returning(w, server) || ch == NULL || ch->applier || ch->sql_errno != 0) return FSM_SERVER_NONE;
    if (was_restarted(w, ch)) return FSM_SERVER_NONE; /* No position shows what its relay log has. */
    return old_source_find_with_tail(w, f);
}

/* True when it has transactions that the master lacks, or has at another place: it would not attach, or would diverge
 * (A6). */
static bool is_diverged(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server), *m = facts_of(w, w->cluster->master);
    enum fsm_flavour flavour = w->cluster->flavour;
    /* A transaction that waits for an acknowledgement is in its binary log, and not executed yet; the verb checks its
     * origin. */
    if (is_still_source(w, f)) return choose_is_errant(w, f->executed);
    if (overrun_find_lasting(w, server) != NULL) return true; /* The master would accept it all the same. */
    /* A replica that still receives may be ahead of an older reading of the master. */
    bool may_receive = has_old_address(w, f) || is_returning(w, server);
    if (may_receive && only_channel(f)->io == VIEW_IO_YES) return choose_is_errant(w, f->binlog);
    if (only_channel(f)->io == VIEW_IO_YES && old_source_feeds(w, server)) {
        return choose_is_errant(w, f->binlog) || errant_is_in(w, f->executed);
    }
    bool counts_relay_log = !is_halted(w, f) && follow_find_source_of_tail(w, server) == FSM_SERVER_NONE;
    if (counts_relay_log && !position_contains(flavour, m->binlog, only_channel(f)->received)) return true;
    return !position_contains(flavour, m->binlog, f->executed) || !position_contains(flavour, f->executed, f->binlog) ||
           choose_is_errant(w, f->executed);
}

/* A replica has more than any reading of a busy master from before its last transaction, and the master may be lost
 * since then. */
static bool is_certainly_diverged(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    int64_t stopped_ms = o->age_ms + o->facts.stopped_ms;
    int64_t had_ms = o->facts.unfed_ms > stopped_ms ? o->facts.unfed_ms : stopped_ms;
    if (!is_diverged(w, server)) return false;
    return work_is_read_after(w, w->cluster->master, had_ms) || choose_is_errant(w, o->facts.binlog);
}

bool follow_is_hopeless(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = only_channel(facts_of(w, server));
    if (ch == NULL || (ch->io != VIEW_IO_NO && ch->applier)) return false;
    if (!evidence_is_serving(w->cluster, facts_of(w, w->cluster->master))) return false;
    if (is_refused_by_backup(w, server)) return false;
    if (traits_of(w->cluster)->leaves_torn_binlog && may_pass_refusal(w, server)) return false;
    return has_error(facts_of(w, server), ch) || (was_restarted(w, ch) && is_certainly_diverged(w, server));
}

/* A replaced master that runs would send the transactions that its successor lacks. */
static bool has_quarantined_source(const struct work *w, const struct view_facts *f)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (w->cluster->servers[i].state != SERVER_QUARANTINED || !work_reads(w, i)) continue;
        if (evidence_channel_from(w->cluster, f, i) != NULL) return true;
    }
    return false;
}

/* A8: such a candidate may have answered OK for writes that only its ackers have. */
static bool is_acker_of_opened_candidate(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (r->epoch > c->epoch && r->opened && !r->loss_accepted && fsm_set_has(r->ackers, server)) return true;
    }
    return false;
}

static const char *advise_start(const struct view_facts *f)
{
    return ADVICE(f, "it was stopped by hand: ", ADVICE_START, " when it may resume");
}

/* Why Regent does not start a stopped replica, and what to do; NULL: Regent starts it. */
static const char *refusal(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = only_channel(f);
    const char *advice = passing_applier_advice(f, ch);
    if (advice == NULL) advice = doubt_follow_problem(w, server);
    if (advice == NULL) advice = filter_logging_problem(f);
    if (advice != NULL) return advice;
    bool has_master = evidence_is_serving(w->cluster, facts_of(w, w->cluster->master));
    if (!has_master && choose_was_promoted(w, server) && is_diverged(w, server)) {
        return "a failover that did not finish has promoted it, and the next one may need its data: leave it as it is";
    }
    if (!is_sole_reign(w) && choose_was_promoted(w, server) && is_diverged(w, server)) { /* A rebuild would wait. */
        return "a failover that did not finish has promoted it, and no replica is repaired until one does: see regent "
               "failover --dry-run";
    }
    if (is_acker_of_opened_candidate(w, server) && (is_diverged(w, server) || has_error(f, ch))) {
        MARK(follow_spares_acker_of_candidate);
        return "it may have the last writes of a failover that did not finish: leave it as it is, and see regent "
               "failover --dry-run";
    }
    if (!has_master && is_diverged(w, server)) { /* The closed master may have lost them. */
        return "it may have the last copy of writes that the master lacks: keep its data and relay log, and see regent "
               "failover --dry-run";
    }
    if (overrun_find(w, server) != NULL) {
        return "it has transactions of the old master that the new one lacks: it follows once they are undone on that "
               "server; else save its data directory, then rebuild it";
    }
    if (ring_replica_has_lost_tail(w, server)) return RING_LOST_TAIL;
    const char *by_hand = advise_start(f);
    /* A former master may lack the binary logs that the present one has. */
    bool has_wrong_source = ch->sql_errno == 0 && old_source_feeds(w, server);
    if (has_error(f, ch) && !has_wrong_source && !may_pass_refusal(w, server)) {
        return ADVICE(f, "it stopped on an error: correct its cause, then ", ADVICE_START, " there");
    }
    if (is_left_salvaging(w, server) && !has_ended_salvage(f)) {
        return "it executes its relay log, and Regent waits for that: leave its replication alone, since a change "
               "would discard that log";
    }
    if (!ch->gtid && !was_restarted(w, ch) && !is_left_salvaging(w, server) && !is_left_before_salvage(w, server)) {
        return ADVICE(f, "it replicates without GTID: ", ADVICE_CHANGE_TO_GTID, " there");
    }
    if (stopped_by_hand(w, server) && has_quarantined_source(w, f)) {
        return "it was stopped by hand, and a start there would execute transactions of a quarantined server: when it "
               "may resume, run regent maintenance on, then off, for it";
    }
    if (stopped_by_hand(w, server)) return by_hand;
    bool is_ours_to_start = was_restarted(w, ch) || stopped_by_plan(w, server) || has_given_up(ch) ||
                            is_held_up(w, f) || old_source_remains(w, server) || is_locked_out(w, server, f) ||
                            has_old_address(w, f) || is_returning(w, server) || stopped_awaits_repointing(w, server) ||
                            may_pass_refusal(w, server);
    if (!is_ours_to_start && ch->io != VIEW_IO_NO) {
        return ADVICE(f, "it was made to receive from another replica: ", ADVICE_REPOINT,
                      " if it is to follow the master");
    }
    if (!is_ours_to_start) return by_hand;
    if (fsm_set_has(fsm_given_up_ackers(w->cluster, NULL, 0), server)) {
        return "it may still acknowledge for an old master that was not fenced, and may have transactions that no "
               "other server has: save its data directory, then rebuild it";
    }
    if (is_certainly_diverged(w, server)) {
        return "it has transactions that the master lacks: save its data directory, then rebuild it";
    }
    if (is_diverged(w, server)) {
        return "it has more than the master had at its last probe, so Regent compares them again: wait some seconds";
    }
    return NULL;
}

bool follow_tries_again(const struct work *w, uint8_t server)
{
    return may_pass_refusal(w, server) && refusal(w, server) == NULL;
}

/* --- the flag --- */

const struct fsm_reign *follow_reign_of_acker(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    return fsm_set_has(fsm_reign_awaited(w->cluster, reign), server) ? reign : NULL;
}

static bool is_attached(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    return work_reads(w, server) && ch != NULL && ch->io == VIEW_IO_YES && f->replica_enabled && f->replica_on;
}

/* True when it is in A, and too few others of A are attached. */
bool follow_is_to_acknowledge(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = follow_reign_of_acker(w, server);
    if (reign == NULL) return false;
    return fsm_set_count(work_select(w, reign->ackers & ~FSM_BIT(server), is_attached)) < ackers_wanted(w);
}

/* True when the proof still rests on an earlier incarnation of this acker, whose received position is lost. */
static bool is_still_proven(const struct work *w, uint8_t server)
{
    return follow_reign_of_acker(w, server) != NULL && ackers_restart_ends_proof(w, server, facts_of(w, server));
}

/* The newest ended FOLLOW of 'server' that is older than 'before'; NULL: none. */
static const struct fsm_plan *ended_before(const struct work *w, uint8_t server, uint64_t before)
{
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->token >= before || p->kind != PLAN_FOLLOW) continue;
        if (p->from != server || p->state == PLAN_STATE_RUNNING) continue;
        if (newest == NULL || p->token > newest->token) newest = p;
    }
    return newest;
}

const struct fsm_plan *follow_find_last(const struct work *w, uint8_t server)
{
    return ended_before(w, server, UINT64_MAX);
}

static bool backs_off(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = ended_before(w, server, UINT64_MAX), *p = last;
    int64_t pause_ms = BACKOFF_MS;
    if (last == NULL) return false;
    if (last->state == PLAN_STATE_FINISHED) {
        return work_since_ms(w, last) < (is_still_source(w, facts_of(w, server)) ? SOURCE_AGAIN_MS : AGAIN_MS);
    }
    if (w->update->diagnosis.row == DIAGNOSIS_BLOCKED && follow_is_to_acknowledge(w, server)) {
        MARK(follow_hurries_for_commits);
        return work_since_ms(w, last) < BLOCKED_MS;
    }
    for (unsigned n = 0; n < BACKOFF_DOUBLINGS; n++) {
        p = ended_before(w, server, p->token);
        if (p == NULL || p->state == PLAN_STATE_FINISHED) break;
        pause_ms *= 2;
    }
    return work_since_ms(w, last) < pause_ms;
}

/* After maintenance the backlog may never end: its applier is stopped, or a former master still feeds it. */
static bool awaits_applier(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!has_backlog(w->cluster, f) || was_restarted(w, only_channel(f))) return false;
    /* Nor does one that a plan has left stopped. */
    if (is_left_before_salvage(w, server)) {
        MARK(follow_after_salvage_was_cut_short);
        return false;
    }
    /* Nor does that of a delayed replica, until the plan has stopped its receiver. */
    if (f->channels[0].delay_s > 0 && f->channels[0].io == VIEW_IO_YES) return false;
    /* Nor while a former master, now a replica, passes new writes on. */
    if (f->channels[0].io == VIEW_IO_YES && f->channels[0].applier && old_source_feeds(w, server)) {
        MARK(follow_ends_endless_backlog);
        return false;
    }
    return !is_returning(w, server) || (f->channels[0].applier && f->channels[0].io != VIEW_IO_YES);
}

static bool is_due(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (server == w->cluster->master || !work_may_touch(w, server)) return false;
    if (!work_reads(w, server) || !f->supported) return false;
    if (!f->read_only) return false; /* An operator may have promoted it. */
    if (!is_amiss(w, server, f) || refusal(w, server) != NULL) return false;
    if (!work_is_read_since(w, server)) return false; /* The last plan may have repaired it. */
    if (awaits_applier(w, server)) return false; /* S5: a change of its source would discard its relay log. */
    return !is_still_proven(w, server) && !backs_off(w, server);
}

/* Why the replica stopped: the plan's verdict, and its text. */
static const char *find_cause(const struct work *w, uint8_t server, const char **text)
{
    const struct view_channel *ch = only_channel(facts_of(w, server));
    if (is_refused_by_backup(w, server)) {
        MARK(follow_leaves_refusing_backup);
        *text = "the backup master has refused it";
        return "backup-refused";
    }
    if (may_pass_refusal(w, server)) { /* Before the others, since the attempts are counted by this verdict. */
        if (ch->source_log[0] == '\0') {
            MARK(follow_after_head_has_caught_up);
            *text = "it was ahead of the new head, which has caught up";
            return verdict_of_refusal(w, ch);
        }
        *text = traits_of(w->cluster)->leaves_torn_binlog
                    ? "a crash may have torn a binary log of its source"
                    : "its source has refused it, perhaps for another replica with the same server_uuid";
        return verdict_of_refusal(w, ch);
    }
    if (is_returning(w, server)) {
        *text = "its maintenance is over";
        return "maintenance-over";
    }
    if (is_halted(w, facts_of(w, server))) {
        *text = "its SQL thread was stopped by a temporary error";
        return "applier-halted";
    }
    if (is_still_source(w, facts_of(w, server))) {
        *text = "it is still a semi-sync source, as when it was master, so its SQL thread waits for acknowledgements";
        return "replica-is-source";
    }
    if (is_locked_out(w, server, facts_of(w, server))) {
        *text = "its master refuses the account of its channel, and accepts the one in the credentials file";
        return "replica-locked-out";
    }
    if (has_old_address(w, facts_of(w, server))) {
        *text = "its source has another address now";
        return "source-moved";
    }
    if (was_restarted(w, ch)) {
        *text = "restarted since it last received";
        return STOPPED_RESTARTED_VERDICT;
    }
    const struct fsm_plan *last = fsm_plan_find(w->in->state, facts_of(w, server)->token);
    if (last != NULL && text_equal(last->verdict, STOPPED_APPLIER_VERDICT)) {
        *text = "it stopped acknowledging commits while its SQL thread was stopped, and that runs again";
        return "applier-started";
    }
    if (ch->io != VIEW_IO_NO && old_source_find_of_failed_move(w, server) != FSM_SERVER_NONE) {
        if (facts_of(w, server)->has_resumed) MARK(follow_leaves_failed_candidate);
        *text = "set to another replica by a plan that did not succeed";
        return "replica-left";
    }
    if (old_source_remains(w, server)) {
        if (last != NULL && last->kind == PLAN_DETACH && ch->io != VIEW_IO_NO) MARK(follow_detached_unreached);
        if (last != NULL && last->kind == PLAN_FAILOVER && ch->io == VIEW_IO_YES) MARK(follow_only_got_token);
        if (last != NULL && last->kind == PLAN_FOLLOW && facts_of(w, server)->has_resumed) MARK(follow_after_own_token);
        *text = "set to a master that was replaced while it could not follow";
        return "replica-passed-over";
    }
    *text = has_given_up(ch) ? "it gave up, because its source was away for too long"
                             : "last touched by a plan that did not succeed";
    return has_given_up(ch) ? "receiver-gave-up" : "replica-left";
}

static void propose(struct work *w, uint8_t server)
{
    uint8_t master = w->cluster->master;
    bool is_acker = follow_is_to_acknowledge(w, server);
    const char *cause = NULL;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_FOLLOW, server, master, find_cause(w, server, &cause));
    b->acker = is_acker ? server : FSM_SERVER_NONE;
    bool is_receiving = is_held_up(w, facts_of(w, server)) || has_old_address(w, facts_of(w, server));
    TEXT_FORMAT(b->evidence, "%s: read-only, %s%s; executed %s\n%s: %s, %s\n", work_name(w, server),
                is_receiving ? "" : "its IO thread is stopped, ", cause, facts_of(w, server)->executed,
                work_name(w, master), work_master_mode(w), facts_of(w, master)->binlog);
    if (is_receiving) {
        MARK(follow_starts_applier);
        WORK_WHY(w, "%s: %s; it is repaired", work_name(w, server), cause);
        return;
    }
    WORK_WHY(w, "%s does not receive: it is to follow %s again%s", work_name(w, server), work_name(w, master),
             is_acker ? ", as its semi-sync replica" : "");
}

bool follow_has_master(const struct work *w)
{
    return follow_is_master_open(w) && is_sole_reign(w);
}

bool follow_is_due_as_acker(const struct work *w, uint8_t server)
{
    return follow_is_to_acknowledge(w, server) && is_due(w, server);
}

bool follow_begin(struct work *w)
{
    uint8_t best = FSM_SERVER_NONE;
    if (!follow_has_master(w)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_due(w, i)) continue;
        bool is_acker = follow_is_to_acknowledge(w, i);
        if (is_acker) MARK(follow_acker);
        if (best == FSM_SERVER_NONE || (is_acker && !follow_is_to_acknowledge(w, best))) best = i;
    }
    if (best == FSM_SERVER_NONE || MUTANT(never_follows)) return false;
    MARK(follow_begins);
    propose(w, best);
    return true;
}

/* --- what status says --- */

bool plan_report_backlog(const struct fsm_cluster *c, const struct view *view, uint8_t server, struct text *t)
{
    const struct view_observation *o = c->epoch != 0 && server != c->master ? evidence_best(c, view, server) : NULL;
    if (o == NULL || c->servers[server].state != SERVER_MEMBER || !has_backlog(c, &o->facts)) return false;
    const struct view_channel *ch = only_channel(&o->facts);
    if (!ch->applier || ch->io == VIEW_IO_YES || ch->sql_errno != 0) return false;
    text_add(t, "still applies what it received from the old master");
    if (ch->delay_s > 0) text_addf(t, ", delayed by %u s (%s_DELAY)", ch->delay_s, words_for(&o->facts, WORD_SOURCE));
    text_addf(t, ", executed %s of %s", POSITION_PAIR(o->facts.executed, ch->received));
    if (ch->doing[0] != '\0') text_addf(t, "; its SQL thread: %s", ch->doing);
    return true;
}

static enum replica_stop describe_last(const struct work *w, uint8_t server, struct text *t)
{
    const struct fsm_plan *last = ended_before(w, server, UINT64_MAX);
    if (w->cluster->paused) {
        text_add(t, "Regent makes it follow again when the cluster is resumed");
    } else if (last != NULL && last->state != PLAN_STATE_FINISHED && last->epoch == w->cluster->epoch) {
        text_addf(t, "Regent tries again; plan %llu did not succeed: %s", (unsigned long long)last->token,
                  PHRASE_SHOWN(last->reason));
        return REPLICA_STOP_OTHER;
    } else if (w->cluster->plan != 0) {
        text_add(t, "Regent is starting its replication");
    } else if (is_sole_reign(w) && evidence_is_serving(w->cluster, facts_of(w, w->cluster->master))) {
        text_add(t, "Regent makes it follow again when no more urgent repair is due");
    } else if (is_sole_reign(w)) {
        text_addf(t, "Regent makes it follow again once %s is reachable and writable",
                  work_name(w, w->cluster->master));
    } else {
        text_addf(t, "an earlier failover did not finish, so Regent does not start it: regent failover %s",
                  w->cluster->name);
        return REPLICA_STOP_OTHER;
    }
    return REPLICA_STOP_IS_REPAIRED;
}

/* When both threads are stopped, START SLAVE discards the relay log (MariaDB, GTID mode). That is harmless only while
 * the master can send all of it again. */
static void describe_no_master(const struct work *w, struct text *t)
{
    const char *master = work_name(w, w->cluster->master);
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, w->cluster->master);
    if (o != NULL && o->outcome == VIEW_OK) {
        text_addf(t, "this manager cannot read both it and %s, so it does not start it: check the network between them",
                  master);
        return;
    }
    const struct view_observation *own = evidence_self(w->in->view, w->cluster->master);
    if (own->outcome == VIEW_TOO_MANY) { /* Commits that wait for this replica may hold them, and never end. */
        MARK(report_master_full);
        text_addf(t, "it is left as it is until Regent can log in to %s again, whose connections are all taken: raise "
                     "max_connections there", master);
        return;
    }
    if (own->outcome == VIEW_LOGIN_REFUSED || view_is_offline(own)) { /* A failover would be wrong advice. */
        text_addf(t, "it is left as it is until Regent can log in to %s again: repair that first", master);
        return;
    }
    const struct traits *traits = traits_of(w->cluster);
    text_addf(t, "do not %s its replication while %s is away: %s would discard its relay log, which may be the last "
                 "copy of acknowledged transactions. Bring %s back (last resort: regent failover %s --accept-loss, "
                 "which executes it first)", traits->start_discards_relay_log ? "start" : "change or reset", master,
              traits->product, master, w->cluster->name);
}

/* A plan SHAPE moves it, but only while the leader, and a majority, can read the master. */
static void describe_without_backup(const struct work *w, uint8_t server, struct text *t)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = only_channel(f);
    const char *master = work_name(w, w->cluster->master);
    if (ch == NULL || ch->io != VIEW_IO_CONNECTING) return;
    if (evidence_channel_from(w->cluster, f, w->cluster->master) == ch) return;
    if (choose_is_errant(w, f->binlog)) {
        MARK(report_errant_below_lost_backup);
        text_addf(t, "it has errant transactions, so it is not moved to %s: bring back its source, or run regent "
                     "server rejoin %s %s --rebuild", master, w->cluster->name, work_name(w, server));
        return;
    }
    text_addf(t, "it follows the backup master; when that one is lost, it is moved to %s", master);
    struct diagnosis d;
    diagnose_verdict(w->cluster, w->in->view, &d);
    if (!work_reads(w, w->cluster->master)) {
        MARK(report_backup_lost_master_unread);
        text_add(t, ", which this manager cannot read now: check the network");
    } else if (d.row == DIAGNOSIS_MINORITY || d.row == DIAGNOSIS_BLIND) {
        MARK(report_backup_lost_master_read_by_few);
        text_add(t, ", once a majority of the managers reads that: check the network");
    }
}

/* A plan SHAPE sets up the channel of the old master of a switchover, once the leader reads both. */
static enum replica_stop describe_no_channel(const struct work *w, uint8_t server, struct text *t)
{
    if (work_demotion(w, server) == NULL) return REPLICA_STOP_OTHER;
    if (work_reads(w, server) && work_reads(w, w->cluster->master)) return REPLICA_STOP_OTHER;
    MARK(report_no_channel_unread);
    text_addf(t, "it was the master, and becomes a replica when this manager can read both it and %s: check the "
                 "network between them", work_name(w, w->cluster->master));
    return REPLICA_STOP_OTHER;
}

/* True for a replica that was stopped by hand, and whose start can discard no last copy. A failover may wait for it. */
static bool is_safe_to_start(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (!stopped_by_hand(w, server)) return false;
    if (facts_of(w, server)->channels[0].io != VIEW_IO_NO) return true; /* Its running receiver keeps the relay log. */
    if (!stopped_is_spared(w, server)) return false; /* A4: it is an acker. */
    if (reign == NULL || !reign->lossless) return false; /* Then any replica may have the last copy. */
    return (reign->ackers & ~(choose_reached(w) & ackers_intact(w))) == 0;
}

/* True when it still lacks the row in regent.fence that the last plan failed to create. */
static bool has_refused_fence(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = ended_before(w, server, UINT64_MAX);
    if (last == NULL || last->state == PLAN_STATE_FINISHED || last->epoch != w->cluster->epoch) return false;
    if (w->cluster->paused || !work_reads(w, w->cluster->master)) return false; /* No attempt follows. */
    return text_equal(last->verdict, FENCE_LOST_VERDICT) && repair_lacks_fence(w, server);
}

const struct fsm_plan *plan_find_refused_fence(const struct fsm_state *state, uint8_t cluster, const struct view *view,
                                               uint8_t server)
{
    const struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    const struct work w = {.in = &in, .cluster = &state->clusters[cluster]};
    const struct fsm_plan *last = follow_find_last(&w, server);
    if (last == NULL || !has_refused_fence(&w, server)) return NULL;
    return phrase_has(last->reason, PHRASE_does_not_follow) ? last : NULL; /* Else it gave way to another plan. */
}

enum replica_stop plan_report_stopped(const struct fsm_state *state, uint8_t cluster, const struct view *view,
                                      uint8_t server, struct text *t)
{
    const struct fsm_cluster *c = &state->clusters[cluster];
    struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    struct work w = {.in = &in, .cluster = c};
    if (c->epoch == 0 || server >= c->servers_n || server == c->master) return REPLICA_STOP_OTHER;
    if (c->plan != 0) {
        const struct fsm_plan *plan = fsm_plan_find(state, c->plan);
        bool is_its_repair = plan != NULL && plan->kind == PLAN_FOLLOW && plan->from == server;
        return is_its_repair ? describe_last(&w, server, t) : REPLICA_STOP_OTHER;
    }
    const struct view_observation *o = evidence_best(c, view, server);
    if (o == NULL || c->servers[server].state != SERVER_MEMBER) return REPLICA_STOP_OTHER;
    if (o->facts.channels_n == 0) return describe_no_channel(&w, server, t);
    const struct view_channel *ch = only_channel(&o->facts);
    const char *advice = ch != NULL ? passing_applier_advice(&o->facts, ch) : NULL;
    if (advice != NULL) {
        text_add(t, advice);
        return REPLICA_STOP_OTHER;
    }
    if (has_refused_fence(&w, server)) return describe_last(&w, server, t);
    if (!is_amiss(&w, server, &o->facts)) {
        describe_without_backup(&w, server, t);
        return REPLICA_STOP_OTHER;
    }
    if (work_reads(&w, c->master) && repair_lacks_fence_elsewhere(&w, server)) {
        text_addf(t, "its table regent.fence is missing, and Regent creates it again %s",
                  c->paused ? "when the cluster is resumed" : "first: wait some seconds");
        return REPLICA_STOP_OTHER;
    }
    if (!work_reads(&w, server) || (!work_reads(&w, c->master) && !is_safe_to_start(&w, server))) {
        describe_no_master(&w, t);
        return REPLICA_STOP_AWAITS_MASTER;
    }
    /* The leader's own reading may be from before the server was stopped, or got its channel. */
    if (only_channel(facts_of(&w, server)) != NULL && !is_amiss(&w, server, facts_of(&w, server))) {
        return REPLICA_STOP_OTHER;
    }
    const char *why = only_channel(facts_of(&w, server)) != NULL ? refusal(&w, server) : NULL;
    if (why != NULL) {
        text_add(t, why);
        stopped_add_warning(&w, server, t);
        return why == advise_start(facts_of(&w, server)) ? REPLICA_STOP_BY_HAND : REPLICA_STOP_OTHER;
    }
    if (!has_backlog(c, &o->facts)) return describe_last(&w, server, t);
    text_addf(t, "Regent makes it follow %s when it has applied that", work_name(&w, c->master));
    return REPLICA_STOP_IS_REPAIRED;
}
