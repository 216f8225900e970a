/* Judges a former master that is back, for the plan, for status and for operators' commands. See returning.h. PURE.
 *
 * Its binary log must end exactly where its successor began (the failover's target):
 * - It has more: that tail is saved. It is undone when that is possible, and no client received OK for it.
 * - It has less: it lost transactions in a crash, or was restored from a copy. As a replica it skips all transactions
 *   with its own server_id, so it would never get them back.
 * MariaDB's numbers alone do not prove that the transactions are the same. The new master does: it refuses a replica
 * that begins at a GTID which is not in its binary log. */
#include "plan/due/returning.h"

#include "fsm/brake.h"
#include "fsm/fork.h"
#include "fsm/kind.h"
#include "fsm/positions.h"
#include "fsm/site_move.h"
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/advice.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/doubt.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/ahead.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/overrun.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"

enum { PAUSE_MS = 5000 }; /* After the first plan that failed; then it doubles. */

static const char AHEAD_IN_RING[] = "it has transactions of other clusters that the master has not received yet; if "
                                    "they never come, save its data directory and rebuild it";

bool returning_is_being_rebuilt(const struct fsm_server *server)
{
    return server->state == SERVER_QUARANTINED && phrase_has(server->reason, PHRASE_being_rebuilt);
}

bool returning_is_back(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    if (server == w->cluster->master || !fsm_server_is_replaced(s)) return false;
    if (s->maintenance || fsm_job_holds(&s->job)) return false; /* An operator, or its agent, works on it. */
    if (!evidence_reached(w->cluster, w->in->view, server) || !f->supported) return false;
    if (s->identity[0] == '\0' || !text_equal(f->identity, s->identity)) return false; /* It has other data now. */
    if (!f->read_only) return false; /* Clients may still add to its tail. */
    if (f->wait_sessions != 0) return false; /* Those commits have not ended. */
    return view_first_link(f) == NULL; /* Another cluster may still add to its binary log. */
}

/* True when that failover has ended the reign which an unfinished one had given to the server. */
static bool has_ended_candidacy(const struct fsm_plan *p, uint8_t server)
{
    for (const struct fsm_reign *r = p->ended_reigns; r < p->ended_reigns + p->ended_reigns_n; r++) {
        if (r->master == server) return p->kind == PLAN_FAILOVER && !r->is_prepared && !r->loss_accepted;
    }
    return false;
}

static bool has_accepted_loss(const struct fsm_plan *failover)
{
    bool is_fenced = failover->fence != fsm_fence_none && failover->fence != FENCE_UNFENCED;
    return !is_fenced || failover->accept_loss || failover->unproven != 0;
}

/* NULL: that plan has not ended a reign of the server. */
static const struct fsm_reign *find_ended_reign(const struct fsm_plan *end, uint8_t server)
{
    const struct fsm_reign *reign = NULL;
    for (uint8_t i = 0; i < end->ended_reigns_n; i++) {
        if (end->ended_reigns[i].master == server) reign = &end->ended_reigns[i];
    }
    return reign;
}

/* True when an earlier failover from the same reign has accepted a loss, and has failed after its candidate may have
 * written. The reign was listed again as it had been, and the later failover has continued from that candidate. */
static bool follows_accepted_loss(const struct work *w, const struct returning *r)
{
    const struct fsm_reign *reign = find_ended_reign(r->end, r->server);
    if (reign == NULL) return false;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_FAILOVER || p->token <= reign->token || p->token >= r->end->token) continue;
        if (p->to == r->server || (p->step != STEP_ESTABLISH && p->step != STEP_OPEN)) continue;
        if (has_accepted_loss(p)) return true;
    }
    return false;
}

static void find_plans(const struct work *w, struct returning *r)
{
    FOR_EACH_PLAN(w, p) {
        if (p->from != r->server && !has_ended_candidacy(p, r->server)) continue;
        bool has_opened = p->kind == PLAN_FAILOVER && (p->step == STEP_REPOINT || p->step == STEP_DONE);
        if (p->kind == PLAN_SWITCHOVER || p->kind == PLAN_ADOPT) has_opened = p->ended_reigns_n > 0;
        if (has_opened && p->to != r->server && (r->end == NULL || p->token > r->end->token)) r->end = p;
    }
    if (r->end == NULL) return;
    r->follows_accepted_loss = follows_accepted_loss(w, r);
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_CLOSE || p->from != r->server || p->token < r->end->token) continue;
        if (text_equal(p->verdict, RETURNING_UNACKNOWLEDGED)) r->had_unacknowledged = true;
        if (p->state == PLAN_STATE_RUNNING || !traits_of(w->cluster)->kill_ends_ack_wait) continue;
        bool is_long = (p->ended.us - p->started.us) / 1000 >= WORK_GIVE_UP_MS; /* A leader has left it halfway. */
        if (p->state != PLAN_STATE_FINISHED || is_long) r->was_half_closed = true;
    }
}

bool returning_has_unacknowledged(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    struct returning r = {.server = server};
    if (!fsm_server_is_replaced(&w->cluster->servers[server])) return false;
    find_plans(w, &r);
    const struct fsm_reign *reign = r.end != NULL ? find_ended_reign(r.end, server) : NULL;
    if (reign == NULL || !reign->lossless) return false;
    return f->started_s == reign->started_s[server] && f->no_tx != reign->no_tx;
}

static bool is_failed_rejoin(const struct work *w, const struct fsm_plan *p, uint8_t server)
{
    if (p->kind != PLAN_REJOIN || p->from != server || p->epoch != w->cluster->epoch) return false;
    return p->state == PLAN_STATE_FAILED || p->state == PLAN_STATE_ABORTED;
}

/* When a failover waits for this server, attempts with another source do not count: their fault may have been there. */
static void count_failures(const struct work *w, struct returning *r)
{
    uint8_t source = FSM_SERVER_NONE;
    bool is_source_known = false;
    FOR_EACH_PLAN(w, p) {
        if (!is_failed_rejoin(w, p, r->server)) continue;
        if (!is_source_known) source = returning_find_awaiting(w);
        is_source_known = true;
        if (source != FSM_SERVER_NONE && p->to != source && p->state == PLAN_STATE_FAILED) {
            MARK(rejoin_tries_other_source);
            continue;
        }
        r->failed_n++;
        if (r->failed == NULL || p->token > r->failed->token) r->failed = p;
    }
}

const char *returning_doubt(const struct returning *r)
{
    const struct fsm_plan *end = r->end;
    const struct fsm_reign *reign = find_ended_reign(end, r->server);
    if (MUTANT(undo_acknowledged)) return NULL;
    if (end->fence == FENCE_NOT_NEEDED) return "they were written on the head of a standby site";
    if (end->kind == PLAN_SWITCHOVER) return "an account that read_only does not stop wrote them after the switchover";
    if (reign == NULL || !reign->lossless) return "its writes were not protected";
    if (has_accepted_loss(end)) return "its failover accepted a loss";
    if (r->follows_accepted_loss) {
        MARK(returning_doubts_earlier_loss);
        return "an earlier attempt of its failover accepted a loss";
    }
    bool has_run_on = r->facts->started_s == reign->started_s[r->server];
    if (has_run_on && proof_count_problem(r->facts, reign->k) != NULL) {
        return "its commits have waited for too few semi-sync replicas";
    }
    /* F2: a killed session that a stalled disk has kept releases the clients that have joined its group since. */
    if (r->was_half_closed) {
        MARK(returning_doubts_failed_close);
        return "an attempt to end its clients was broken off";
    }
    if (has_run_on && !r->facts->source_on) return "its commits have stopped waiting for a semi-sync replica";
    /* By a person's KILL, or by a CLOSE of its failover that could not finish. */
    if (r->had_unacknowledged) {
        MARK(returning_doubts_unacknowledged);
        return "commits have ended there without an acknowledgement while it was writable";
    }
    return NULL;
}

const struct fsm_plan *returning_find_lossless_end(const struct work *w, uint8_t server)
{
    static const struct view_facts down = {.started_s = UINT64_MAX};
    struct returning r = {.server = server, .facts = &down};
    find_plans(w, &r);
    if (r.end == NULL || r.end->kind != PLAN_FAILOVER || fsm_position_is_name(r.end->target)) return NULL;
    if (r.end->from != server) return NULL; /* A former candidate: its tail is saved before it is removed. */
    return returning_doubt(&r) == NULL && r.end->target[0] != '\0' ? r.end : NULL;
}

bool returning_is_tail_back(const struct work *w, uint8_t server, const char *base)
{
    const struct view_facts *f = facts_of(w, server);
    enum fsm_flavour flavour = w->cluster->flavour;
    struct returning r = {.server = server};
    find_plans(w, &r);
    if (r.end == NULL || r.end->kind != PLAN_FAILOVER || r.end->fence == FENCE_NOT_NEEDED) return false;
    if (position_has_own(flavour, r.end->target, base, f)) return false; /* A site failover has given all that up. */
    /* MariaDB's position shows them only until the next master writes, so there only the targets of promotions do. */
    bool is_back = traits_of(w->cluster)->has_gtid_sets &&
                   position_has_own(flavour, facts_of(w, w->cluster->master)->binlog, base, f);
    FOR_EACH_PLAN(w, p) {
        if (p->token <= r.end->token || !fsm_plan_is_promotion(p) || p->epoch > w->cluster->epoch) continue;
        is_back |= position_has_own(flavour, p->target, base, f);
    }
    if (is_back) MARK(returning_tail_is_back);
    return is_back;
}

/* The gravest obstacle counts; of equal ones the first. */
static void hinder(struct returning *r, enum returning_needs needs, const char *obstacle, const char *detail)
{
    if (needs <= r->needs) return;
    r->needs = needs;
    r->obstacle = obstacle;
    r->detail = detail;
}

/* True when a former head has writes from before its site was a standby that its successor lacked. */
static bool has_tail_of_primary(const struct work *w, const struct returning *r)
{
    const struct fsm_cluster *c = w->cluster;
    if (r->end->fence != FENCE_NOT_NEEDED) return false;
    if (position_has_own(c->flavour, c->site.brought, r->base, r->facts)) return true;
    FOR_EACH_PLAN(w, p) { /* A site forgets 'brought' when it becomes primary again. */
        if (p->kind != PLAN_SITE_SWITCHOVER || !fsm_site_has_moved(p) || p->token > r->end->token) continue;
        if (!position_has_own(c->flavour, p->target, r->base, r->facts)) continue;
        MARK(rejoin_tail_was_handed_over);
        return true;
    }
    return false;
}

static void judge_tail(const struct work *w, struct returning *r)
{
    static const char impossible[] = "it has transactions that no other server has, and they cannot be undone: ";
    static const char answered[] = "it has transactions that no other server has, and a client may have received OK "
                                   "for them: ";
    const struct fsm_salvage *s = r->saved;
    r->has_tail = true;
    bool is_long = fsm_position_is_name(r->facts->binlog) || fsm_position_is_name(r->base);
    if (is_long && traits_of(w->cluster)->has_gtid_domains) {
        hinder(r, RETURNING_REBUILD, impossible, "its GTID position is too long, also to save them");
        return;
    }
    r->is_to_save = s == NULL || !fsm_salvage_is_whole(s) || !text_equal(s->tail.until, r->facts->binlog);
    if (r->is_to_save) return;
    if (s->tail.obstacle[0] != '\0') hinder(r, RETURNING_REBUILD, impossible, s->tail.obstacle);
    if (!s->is_undone && !r->is_replica && returning_is_tail_back(w, r->server, r->base)) {
        hinder(r, RETURNING_REBUILD, RETURNING_TAIL_IS_BACK, "");
    }
    if (!s->is_undone && has_tail_of_primary(w, r)) {
        MARK(rejoin_tail_comes_from_primary);
        hinder(r, RETURNING_REBUILD, "its last transactions reach its successor through another site, and after an "
                                     "undo it would skip them for their server_id", "");
    }
    if (s->tail.doubt[0] != '\0' && !s->is_undone) hinder(r, RETURNING_DISCARD, answered, s->tail.doubt);
}

/* MariaDB: true when 'position' ends with a transaction of a former master beyond the present master's beginning. The
 * master refuses such a replica, but not one with gtid_ignore_duplicates. */
static bool is_beyond_failover(const struct work *w, const char *position)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_plan *p = work_newest_ended(w, PLAN_FAILOVER);
    if (p == NULL || p->epoch != c->epoch || p->fence == FENCE_NOT_NEEDED) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (i == c->master || !position_is_ahead(c->flavour, position, p->target, c->servers[i].server_id)) continue;
        MARK(rejoin_beyond_failover);
        return true;
    }
    return false;
}

/* A later failover has accepted a loss. */
static bool is_target_lost(const struct work *w, const struct returning *r)
{
    const struct view_facts *m = facts_of(w, w->cluster->master);
    if (traits_of(w->cluster)->refuses_replica_ahead) return is_beyond_failover(w, r->end->target);
    if (!m->set || !evidence_is_serving(w->cluster, m)) return false;
    return !position_contains(w->cluster->flavour, m->binlog, r->end->target);
}

/* The failover just before 'later', if it was to replace the same master and has failed; else NULL. */
static const struct fsm_plan *find_attempt_before(const struct work *w, const struct fsm_plan *later)
{
    const struct fsm_plan *found = NULL;
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_is_promotion(p) || p->token >= later->token || p->target[0] == '\0') continue;
        if (found == NULL || p->token > found->token) found = p;
    }
    if (found == NULL || found->kind != PLAN_FAILOVER || found->from != later->from) return NULL;
    bool has_opened = found->step == STEP_REPOINT || found->step == STEP_DONE;
    return !has_opened && found->to != found->from ? found : NULL;
}

/* The target of its failover, without what the candidates of failed attempts have written, such as their reign rows. */
static const char *find_end_of_reign(const struct work *w, const struct returning *r)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    const char *end = r->end->target;
    if (r->is_replica || r->end->kind != PLAN_FAILOVER || r->end->fence == FENCE_NOT_NEEDED) return end;
    for (const struct fsm_plan *p = r->end; (p = find_attempt_before(w, p)) != NULL;) {
        if (text_equal(p->target, end)) continue;
        if (p->step != STEP_ESTABLISH && p->step != STEP_OPEN) break; /* Its candidate has not written. */
        if (!position_contains(flavour, end, p->target)) break;       /* A later attempt has accepted a loss. */
        if (position_has_own(flavour, end, p->target, r->facts)) break; /* A later one has found more of the reign. */
        bool is_removed = p->to == FSM_SERVER_NONE; /* Its server id is not known any more. */
        if (!is_removed && !position_is_own(flavour, end, p->target, w->cluster->servers[p->to].server_id)) break;
        MARK(rejoin_skips_unfinished_reign);
        end = p->target;
    }
    return end;
}

/* In a ring it has transactions of other clusters beyond the target, or lacks some that its successor fetched there.
 * Only those of its own cluster have to match. Without a tail of its own it stays where it is. */
static void find_base(const struct work *w, struct returning *r)
{
    const struct fsm_state *state = w->in->state;
    const char *binlog = r->facts->binlog, *target = find_end_of_reign(w, r);
    enum fsm_flavour flavour = w->cluster->flavour;
    char own[FSM_GTID_SIZE];
    (void)TEXT_COPY(r->base, target);
    /* A former head only had transactions of the primary site, be they more or fewer than its successor began with. */
    if (r->end->fence == FENCE_NOT_NEEDED && r->saved == NULL && !position_has_own(flavour, binlog, target, r->facts)) {
        (void)TEXT_COPY(r->base, binlog);
        (void)position_add(flavour, r->base, r->facts->executed);
        return;
    }
    /* MySQL: its successor may have fetched all from it, and had the reign row of an unfinished failover besides. */
    bool has_all_own = traits_of(w->cluster)->has_gtid_sets && !position_has_own(flavour, target, binlog, r->facts);
    if (has_all_own && r->saved == NULL && r->end->holder == r->server && position_contains(flavour, target, binlog)) {
        (void)TEXT_COPY(r->base, binlog);
        return;
    }
    if (!fsm_cluster_is_linked(state, w->cluster)) return;
    if (r->saved != NULL && (r->saved->is_undone || text_equal(r->saved->tail.until, binlog))) {
        (void)TEXT_COPY(r->base, r->saved->tail.after);
        return;
    }
    ring_set others = ring_others(state, w->in->cluster);
    if (!ring_rest(state, others, target, own) || !position_contains(flavour, binlog, own)) return;
    if (!ring_rest(state, others, binlog, own)) return;
    if (position_contains(flavour, target, own)) (void)TEXT_COPY(r->base, binlog);
    else (void)position_intersect(flavour, r->base, binlog);
}

/* It could become the acker, and would acknowledge what it has never received from the master (A6). */
static bool is_ahead_in_ring(const struct work *w, const char *position)
{
    ring_set others = ring_others(w->in->state, w->in->cluster);
    char theirs[FSM_GTID_SIZE], masters[FSM_GTID_SIZE];
    if (ring_is_empty(others) || !ring_part(w->in->state, others, position, theirs)) return false;
    ring_executed(w->cluster, facts_of(w, w->cluster->master), masters);
    return !position_contains(w->cluster->flavour, masters, theirs);
}

/* The master has the same GTIDs by now, but for other transactions. */
static bool has_undone_of_ring(const struct work *w, const struct returning *r)
{
    RING_EACH(c, ring_upstream(w->in->state, w->in->cluster)) {
        const struct plan_input in = {.state = w->in->state, .cluster = c, .view = w->in->others[c]};
        const struct work from = {.in = &in, .cluster = &in.state->clusters[c]};
        if (c == w->in->cluster || overrun_find_reuse(&from, r->base, r->base) == FSM_SERVER_NONE) continue;
        MARK(rejoin_has_undone_of_ring);
        return true;
    }
    return false;
}

/* MariaDB: another server has used those numbers, so it seems to be merely behind the master. */
static bool has_lost_tail_of_ring(const struct work *w, const struct returning *r)
{
    if (position_contains(w->cluster->flavour, r->end->target, r->base)) return false; /* Its successor had them. */
    return ring_would_keep_lost_tail(w, r->server, r->base);
}

static bool is_head_ahead(const struct work *w, const struct returning *r)
{
    char masters[FSM_GTID_SIZE];
    if (r->end->fence != FENCE_NOT_NEEDED) return false;
    ring_executed(w->cluster, facts_of(w, w->cluster->master), masters);
    return !position_contains(w->cluster->flavour, masters, r->base);
}

/* True when 'logged' is to stand for its binary log. Not if it is ahead in such a domain: no log has that to undo. */
static bool needs_idle_domains(enum fsm_flavour flavour, const struct returning *r, char logged[FSM_GTID_SIZE])
{
    char known[FSM_GTID_SIZE];
    if (position_contains(flavour, r->facts->binlog, r->base)) return false;
    position_of_binlog(flavour, r->facts, logged);
    (void)TEXT_COPY(known, r->facts->binlog);
    return position_add(flavour, known, r->base) && position_contains(flavour, known, logged);
}

static void judge_data(const struct work *w, struct returning *r)
{
    const struct view_facts *f = r->facts;
    enum fsm_flavour flavour = w->cluster->flavour;
    bool is_reset = f->binlog[0] == '\0' && r->saved != NULL && r->saved->is_undone; /* By an earlier attempt. */
    char logged[FSM_GTID_SIZE];
    const char *position = needs_idle_domains(flavour, r, logged) ? logged : f->binlog;
    if (is_reset) position = traits_of_flavour(flavour)->has_gtid_domains ? f->executed : r->saved->tail.after;
    if (!position_contains(flavour, position, r->base)) {
        hinder(r, RETURNING_REBUILD, "it lost transactions that it wrote as master, and a replica skips those with its "
                                     "own server_id", "");
    } else if (is_target_lost(w, r) && !MUTANT(rejoins_with_lost)) {
        MARK(rejoin_target_lost);
        hinder(r, RETURNING_REBUILD, "it has transactions that were lost with its successor", "");
    } else if (has_undone_of_ring(w, r)) {
        hinder(r, RETURNING_REBUILD, "it has transactions that another cluster has undone since", "");
    } else if (has_lost_tail_of_ring(w, r)) {
        MARK(rejoin_has_lost_tail_of_ring);
        hinder(r, RETURNING_REBUILD, "it has transactions that another cluster has lost", "");
    } else if (is_ahead_in_ring(w, f->binlog) || is_head_ahead(w, r)) {
        hinder(r, RETURNING_SETTING, AHEAD_IN_RING, "");
    } else if (!position_contains(flavour, r->base, position) && !MUTANT(rejoin_ahead)) {
        judge_tail(w, r);
    }
    if (!f->log_replica_updates) { /* A master is adopted without it. */
        hinder(r, RETURNING_SETTING, ADVICE(f, "its binary log would lack what it replicates: put ", ADVICE_LOG_UPDATES,
                                            " = 1 into its option file, and restart it"), "");
    }
    if (f->durable) return;
    hinder(r, RETURNING_REBUILD, "its settings let it lose transactions in a crash (sync_binlog, "
                                 "innodb_flush_log_at_trx_commit), so its data may differ", "");
}

/* An earlier attempt made it follow a master that was replaced since. */
static bool has_received_a_tail(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server), *m = facts_of(w, w->cluster->master);
    if (overrun_has_tail_since(w, server, f->token)) return true; /* That one may be the master again by now. */
    if (evidence_channel_from(w->cluster, f, w->cluster->master) != NULL) return false;
    if (traits_of(w->cluster)->refuses_replica_ahead) {
        return is_beyond_failover(w, f->executed) || is_beyond_failover(w, f->channels[0].received);
    }
    if (!m->set || !evidence_is_serving(w->cluster, m)) return false;
    return position_has_others(f->channels[0].received, m->binlog, m);
}

/* That master has also passed on what it had of other clusters. The present one has all that it sends itself. */
static bool has_received_more_of_ring(const struct work *w, const struct returning *r)
{
    if (evidence_channel_from(w->cluster, r->facts, w->cluster->master) != NULL) return false;
    return is_ahead_in_ring(w, r->facts->binlog) || is_ahead_in_ring(w, choose_received(w, r->server));
}

/* MariaDB: its earlier source has passed on what it, or another replica, has written. The master accepts a replica that
 * is ahead with gtid_ignore_duplicates, or in a domain that it lacks. A former primary site may still get them back. */
static bool is_ahead_by_other_server(const struct work *w, const struct returning *r)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *m = facts_of(w, c->master);
    char masters[FSM_GTID_SIZE];
    if (!traits_of(c)->has_gtid_domains || !m->set || !evidence_is_serving(c, m)) return false;
    if (evidence_channel_from(c, r->facts, c->master) != NULL) return false;
    ring_executed(c, m, masters);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (i == c->master) continue; /* It may have been read before it wrote them. */
        if (position_is_own(c->flavour, r->facts->executed, masters, c->servers[i].server_id)) return true;
        if (position_is_own(c->flavour, choose_received(w, r->server), masters, c->servers[i].server_id)) return true;
    }
    return false;
}

/* A replica may have purged what the master still has. */
static bool is_refused(const struct work *w, const struct view_facts *f, const struct fsm_plan *attempt)
{
    const struct fsm_cluster *c = w->cluster;
    uint8_t source = attempt->to;
    bool was_by_replica = source < c->servers_n && source != c->master && c->servers[source].state == SERVER_MEMBER;
    if (was_by_replica && work_reads(w, c->master) && evidence_is_serving(c, facts_of(w, c->master))) return false;
    return passing_source_refuses(f->channels[0].io_errno);
}

/* After a restart a channel does not show the server_id of its source, so its name and address must tell. */
static bool has_only_outside(const struct work *w, const struct view_facts *f)
{
    for (unsigned c = 0; c < (unsigned)f->channels_n + f->outside_n && c < VIEW_CHANNELS_MAX; c++) {
        if (f->channels[c].name[0] == '\0' || view_is_link(&f->channels[c])) return false;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (evidence_channel_from(w->cluster, f, i) != NULL) return false;
    }
    return true;
}

/* A channel is that of an earlier attempt, or an operator's. */
static void judge_channel(const struct work *w, struct returning *r)
{
    const struct view_facts *f = r->facts;
    const struct fsm_plan *p = work_find_plan(w, f->token);
    bool is_tried = p != NULL && p->kind == PLAN_REJOIN && p->from == r->server && p->step == STEP_REPOINT;
    /* MySQL's executed set has a server's own transactions, too. */
    const char *foreign = traits_of(w->cluster)->has_gtid_domains ? f->executed : r->end->target;
    if (has_only_outside(w, f)) {
        hinder(r, RETURNING_SETTING, "it has a channel from outside of the cluster: note its settings and its position "
                                     "for the new master, then remove it here", "");
    } else if (!is_tried || f->outside_n > 0 || f->channels_n > 1) {
        hinder(r, RETURNING_REBUILD, "an operator has made it a replica already; only if you have compared its data "
                                     "with the master's, regent server trust ends its quarantine", "");
    } else if (position_has_own(w->cluster->flavour, f->binlog, foreign, f)) {
        MARK(rejoin_written_to);
        hinder(r, RETURNING_REBUILD, "it was written to after it became a replica", "");
    } else if (errant_is_in(w, f->executed) && !MUTANT(rejoins_with_tail)) {
        MARK(rejoin_replicated_tail);
        hinder(r, RETURNING_REBUILD, "it has replicated transactions that the present master lacks", "");
    } else if (has_received_a_tail(w, r->server) && !MUTANT(rejoins_with_tail)) {
        MARK(rejoin_received_tail);
        hinder(r, RETURNING_REBUILD, "it has received transactions that were lost with its successor", "");
    } else if (has_received_more_of_ring(w, r)) {
        MARK(rejoin_received_more_of_ring);
        hinder(r, RETURNING_SETTING, AHEAD_IN_RING, "");
    } else if (is_ahead_by_other_server(w, r)) {
        MARK(rejoin_has_writes_of_replica);
        hinder(r, RETURNING_SETTING, "it has transactions of another server of its cluster that the master lacks; if "
                                     "they never come, save its data directory and rebuild it", "");
    } else if (is_refused(w, f, p)) {
        hinder(r, RETURNING_COMMAND, "its source refuses it as a replica: that lacks the last transaction of this "
                                     "server, or has purged what came after it, which leaves only a rebuild", "");
    }
}

/* True when it was lost before its promotion had dropped the channel from its predecessor; or it is a replica
 * that has not been changed yet. */
static bool has_old_channel(const struct work *w, const struct returning *r)
{
    const struct view_facts *f = r->facts;
    const struct view_channel *ch = &f->channels[0];
    const struct fsm_plan *last = fsm_plan_find(w->in->state, f->token);
    if (f->channels_n != 1 || f->outside_n > 0 || ch->io == VIEW_IO_YES) return false;
    if (r->is_replica) return overrun_is_undone(w, r->server, r->end);
    if (ch->io != VIEW_IO_NO || ch->applier) return false;
    if (last != NULL && last->kind == PLAN_REJOIN && last->step == STEP_REPOINT) return false;
    for (uint8_t i = 0; i < r->end->ended_reigns_n; i++) {
        const struct fsm_plan *promotion = fsm_plan_find(w->in->state, r->end->ended_reigns[i].token);
        if (promotion == NULL || promotion->to != r->server || promotion->target[0] == '\0') continue;
        if (position_contains(w->cluster->flavour, promotion->target, f->executed)) return true;
        /* MySQL's executed set also has what it wrote as master. */
        if (!traits_of(w->cluster)->has_gtid_sets || position_has_others(f->executed, promotion->target, f)) break;
        MARK(rejoin_wrote_with_old_channel);
        return true;
    }
    return false;
}

static void judge_doubt(const struct work *w, struct returning *r)
{
    const char *problem = doubt_follow_problem(w, r->server);
    if (problem == NULL) return;
    r->awaits_check = !fsm_doubt_is_final(&w->cluster->servers[r->server].doubt);
    hinder(r, r->awaits_check ? RETURNING_SETTING : RETURNING_REBUILD, problem, "");
}

void returning_judge(const struct work *w, uint8_t server, struct returning *r)
{
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, w->cluster, server);
    const char *filter = filter_problem(w, server);
    *r = (struct returning){.server = server, .facts = facts_of(w, server)};
    find_plans(w, r);
    count_failures(w, r);
    r->is_replica = fsm_server_has_overrun(&w->cluster->servers[server]);
    if (r->is_replica) r->end = overrun_recall(w, server);
    if (r->end == NULL) {
        hinder(r, RETURNING_REBUILD, "the failover that replaced it is no longer in the list of plans", "");
        return;
    }
    if (saved != NULL && saved->id > r->end->token) r->saved = saved;
    find_base(w, r);
    r->has_old_channel = has_old_channel(w, r);
    if (r->facts->channels_n + r->facts->outside_n > 0 && !r->has_old_channel) judge_channel(w, r);
    else judge_data(w, r);
    judge_doubt(w, r);
    if (filter != NULL) hinder(r, RETURNING_REBUILD, filter, "");
    if (fsm_rejoin_is_listed(w->cluster, server, true)) {
        hinder(r, RETURNING_COMMAND, "it belongs to an epoch whose master was not fenced", "");
    }
    if (r->failed_n >= RETURNING_ATTEMPTS_MAX) hinder(r, RETURNING_COMMAND, "all attempts failed: ", r->failed->reason);
}

/* MariaDB: its position as a replica lacks what it wrote as master, also if its successor has all of that. */
static bool seems_errant(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!traits_of(w->cluster)->has_gtid_domains || !work_may_touch(w, server)) return false;
    return position_has_own(w->cluster->flavour, f->binlog, f->executed, f);
}

static bool is_left_for_tail(const struct fsm_server *s)
{
    if (s->maintenance || fsm_job_runs(&s->job)) return false; /* An operator, or its agent, works on it. */
    return s->state == SERVER_QUARANTINED && phrase_has(s->reason, PHRASE_ahead_of_master);
}

/* The failover that has replaced it as a candidate, if that shows where its reign ended; else NULL. */
static const struct fsm_plan *find_end_of_candidate(const struct work *w, uint8_t server)
{
    struct returning r = {.server = server, .facts = facts_of(w, server)};
    enum fsm_flavour flavour = w->cluster->flavour;
    if (fsm_rejoin_is_listed(w->cluster, server, false)) return NULL; /* A8: a failover may still need it. */
    find_plans(w, &r);
    if (r.end == NULL || r.end->from == server) return NULL;
    if (!has_old_channel(w, &r)) return NULL; /* It has followed since, so it got them as a replica. */
    const char *end = find_end_of_reign(w, &r);
    if (!position_contains(flavour, r.facts->binlog, end)) return NULL; /* No undo would take it there. */
    if (!traits_of(w->cluster)->has_gtid_domains) return r.end;
    /* Numbers alone do not show that the end is a transaction of this server. */
    return position_has_own(flavour, end, r.facts->executed, r.facts) ? r.end : NULL;
}

bool returning_set_aside_candidate(struct work *w)
{
    if (w->in->state->version < 2) return false;
    if (fsm_site_is_in_set(w->cluster)) return false; /* G5: no fork is kept for a candidate. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->cluster->master || !work_reads_replica(w, i)) continue;
        if (!seems_errant(w, i) && !is_left_for_tail(&w->cluster->servers[i])) continue;
        const struct fsm_plan *end = find_end_of_candidate(w, i);
        if (end == NULL || !work_is_read_since(w, i)) continue;
        MARK(rejoin_takes_former_candidate);
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        WORK_SAY(w, &reason, replaced, work_name(w, end->to), PHRASE_NUMBER(end->epoch));
        WORK_WHY(w, "an unfinished failover had promoted %s: it rejoins as a former master", work_name(w, i));
        return true;
    }
    return false;
}

bool returning_is_due(const struct work *w, const struct returning *r)
{
    if (r->awaits_check) return false;
    if (r->failed_n >= RETURNING_ATTEMPTS_MAX || (r->needs != RETURNING_NOTHING && !r->is_to_save)) return false;
    return r->failed_n == 0 || work_since_ms(w, r->failed) >= (int64_t)PAUSE_MS << (r->failed_n - 1);
}

void returning_explain(const struct work *w, const struct returning *r, struct text *t)
{
    static const char *const options[] = {
        [RETURNING_COMMAND] = ", or with --rebuild", [RETURNING_DISCARD] = " --discard, or --rebuild",
        [RETURNING_REBUILD] = " --rebuild"};
    text_addf(t, "%s%s", r->obstacle, PHRASE_SHOWN(r->detail));
    if (r->needs == RETURNING_SETTING) return;
    text_addf(t, "; decide with regent server rejoin %s %s%s", w->cluster->name, work_name(w, r->server),
              options[r->needs]);
}

static bool may_rejoin_without_master(const struct work *w, uint8_t reigns_n)
{
    if (w->in->state->version < FSM_VERSION_REJOIN_SOURCE) return false;
    if (reigns_n != 1) return false; /* A candidate of a failed failover has a history of its own. */
    return w->cluster->ring.absence == fsm_absence_none; /* Its ring may have it undo transactions. */
}

/* True when that replica could be opened with the ackers that there are. */
static bool could_succeed(const struct work *idle, uint8_t server)
{
    return choose_problem(idle, server) == NULL && !ackers_are_too_few(idle, server, 0);
}

/* True when the master was to continue, no acker attached to it, and the replicas cannot do without it. */
static bool is_master_unfollowed(const struct work *idle)
{
    const struct fsm_plan *last = work_newest_ended(idle, PLAN_FAILOVER);
    if (last == NULL || last->epoch <= idle->cluster->epoch || last->to != idle->cluster->master) return false;
    return phrase_has(last->reason, PHRASE_none_attaches) && work_select(idle, ~(fsm_set)0, could_succeed) == 0;
}

uint8_t returning_find_awaiting(const struct work *w)
{
    const struct work *idle = &(struct work){.in = w->in, .cluster = w->cluster}; /* As after the running plan. */
    const struct fsm_cluster *c = w->cluster;
    struct diagnosis d;
    if (!may_rejoin_without_master(w, c->reigns_n)) return FSM_SERVER_NONE;
    diagnose_verdict(c, w->in->view, &d);
    if (!d.acts) return FSM_SERVER_NONE;
    bool is_restarted = d.row == DIAGNOSIS_RESTARTED && work_reads(idle, c->master);
    bool may_continue = is_restarted && choose_master_proves(idle, &c->reigns[0]);
    if (may_continue && !ackers_are_too_few(idle, c->master, 0)) {
        return is_master_unfollowed(idle) ? c->master : FSM_SERVER_NONE; /* Its own ackers are tried first. */
    }
    uint8_t next = choose_candidate(idle, c->backup, choose_reached(idle));
    if (next == FSM_SERVER_NONE && may_continue) next = c->master;
    return next != FSM_SERVER_NONE && ackers_are_too_few(idle, next, 0) ? next : FSM_SERVER_NONE;
}

bool returning_is_source_errant(const struct work *w, uint8_t source)
{
    const struct view_facts *f = facts_of(w, source);
    if (choose_is_errant(w, f->binlog)) return true;
    if (source == w->cluster->master || !traits_of(w->cluster)->has_gtid_domains) return false;
    /* It would also pass on what it wrote in a domain of its own, or before it had reached the present reign. */
    return position_has_own(w->cluster->flavour, f->binlog, f->executed, f);
}

/* MariaDB: a replica with the tail of an earlier master only seems to lag once a later reign has passed its numbers.
 * The master's refusal shows it. */
static bool hides_old_tail(const struct work *w, uint8_t source)
{
    const struct view_facts *f = facts_of(w, source);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    if (!traits_of(w->cluster)->has_gtid_domains || ch == NULL || !passing_source_refuses(ch->io_errno)) return false;
    return !position_contains(w->cluster->flavour, f->executed, w->cluster->reigns[0].since);
}

/* returning_judge() compares with an open master. Without one, the source is checked here. */
const char *returning_source_problem(const struct work *w, const struct returning *r, uint8_t source)
{
    static const char has_less[] = "that server lacks some of its transactions";
    enum fsm_flavour flavour = w->cluster->flavour;
    const struct view_facts *f = facts_of(w, source);
    char has[FSM_GTID_SIZE];
    if (r->end == NULL) return r->obstacle;
    ring_executed(w->cluster, f, has);
    (void)position_add(flavour, has, f->executed);
    /* The failover has that executed first, and ends a lock that holds it up. */
    if (!traits_of(w->cluster)->refuses_replica_ahead) (void)position_add(flavour, has, choose_received(w, source));
    /* The master may return, and would find that both differ. */
    if (returning_is_source_errant(w, source)) return "that server has transactions of its own";
    if (hides_old_tail(w, source)) return "the master has refused that server";
    /* A6: it would acknowledge with transactions that the next master lacks. */
    if (!position_contains(flavour, has, r->base)) return has_less;
    if (!position_contains(flavour, has, r->end->target)) return has_less;
    bool has_followed = r->facts->channels_n > 0 && !r->has_old_channel;
    if (has_followed && !position_contains(flavour, has, choose_received(w, r->server))) return has_less;
    /* It would skip those of its own transactions that it gets back after the undo. */
    if (r->has_tail && position_has_own(flavour, has, r->base, r->facts)) {
        return "that server has some of the transactions that would be undone";
    }
    if (!overrun_may_send_tail(w, source)) return NULL;
    MARK(rejoin_source_has_old_tail);
    return "that server has transactions of an old master that its successor lacks";
}

uint8_t returning_find_source(const struct work *w, const struct returning *r)
{
    uint8_t source = returning_find_awaiting(w);
    return source != FSM_SERVER_NONE && returning_source_problem(w, r, source) == NULL ? source : FSM_SERVER_NONE;
}

bool returning_could_follow_master(const struct work *w)
{
    const struct work *idle = &(struct work){.in = w->in, .cluster = w->cluster}; /* As after the running plan. */
    if (!may_rejoin_without_master(w, w->plan->ended_reigns_n)) return false;
    if (work_select(idle, ~(fsm_set)0, could_succeed) != 0) return false; /* A failover would begin instead. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        struct returning r;
        if (!returning_is_back(w, i) || fsm_rejoin_is_listed(w->cluster, i, false)) continue;
        returning_judge(w, i, &r);
        if (returning_is_due(w, &r) && returning_source_problem(w, &r, w->cluster->master) == NULL) return true;
    }
    return false;
}

void returning_fill(const struct work *w, const struct returning *r, struct fsm_cmd_plan_begin *b)
{
    struct text evidence = TEXT_ON(b->evidence);
    uint8_t source = returning_find_source(w, r);
    (void)TEXT_COPY(b->cluster, w->cluster->name);
    b->kind = PLAN_REJOIN;
    b->epoch = w->cluster->epoch;
    b->from = r->server;
    b->to = source != FSM_SERVER_NONE ? source : w->cluster->master;
    b->acker = FSM_SERVER_NONE;
    (void)TEXT_COPY(b->verdict, r->is_replica ? "replica-ahead" : "master-returns");
    text_addf(&evidence, "%s: read-only, its binary log ends at %s\n", work_name(w, r->server),
              gtid_brief(r->facts->binlog, r->end != NULL ? r->end->target : "").text);
    if (source == FSM_SERVER_NONE) return;
    text_addf(&evidence, "%s: can only be made writable when another replica acknowledges\n", work_name(w, source));
}

void plan_report_returning(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server,
                           struct text *t)
{
    const struct fsm_cluster *c = &state->clusters[cluster];
    struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    struct work w = {.in = &in, .cluster = c};
    struct returning r;
    if (view == NULL || c->epoch == 0 || state->version < 2) return;
    if (!returning_is_back(&w, server)) return;
    returning_judge(&w, server, &r);
    text_add(t, "it is back, and ");
    if (r.needs != RETURNING_NOTHING) {
        text_add(t, "does not become a replica by itself: ");
        returning_explain(&w, &r, t);
    } else if (c->paused) {
        text_add(t, "becomes a replica when the cluster is resumed");
    } else if (r.failed != NULL) {
        text_addf(t, "Regent retries (at once with regent server rejoin %s %s): %s", c->name, work_name(&w, server),
                  PHRASE_SHOWN(r.failed->reason));
    } else if (!work_reads(&w, c->master) || !evidence_is_serving(c, facts_of(&w, c->master))) {
        text_add(t, "becomes a replica once the leader reaches a writable master");
    } else {
        text_addf(t, "about to become a replica of %s", work_name(&w, c->master));
    }
    if (r.saved != NULL && !r.is_to_save && r.saved->tail.size > 0) {
        text_addf(t, "; its transactions are saved: regent salvage show %llu", (unsigned long long)r.saved->id);
    }
    if (r.end == NULL) return;
    text_addf(t, " (its binary log ends at %s, %s began at %s)", gtid_brief(r.facts->binlog, r.end->target).text,
              work_name(&w, r.end->to), gtid_brief(r.end->target, r.facts->binlog).text);
}

/* --- operators' decisions --- */

/* Without an open master a member may be the next one, or hold the last copy of acknowledged writes (A4). */
static const char *find_need(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->epoch == 0) return "its cluster is not registered yet";
    if (server == c->master) return "it is the master: regent switchover first";
    if (c->servers[server].maintenance) return "it is in maintenance: end that first";
    const struct view_facts *f = facts_of(w, c->master);
    if (fsm_has_open_successor(c)) return "a failover did not finish, and may need its data: see regent status";
    if (work_reads(w, c->master) && evidence_is_serving(c, f)) return NULL;
    return "the leader reaches no writable master, so a failover may need its data: try again when there is one";
}

static const char *find_refusal(const struct work *w, uint8_t server, bool rebuilds)
{
    if (w->in->state->version < 2) return "upgrade all managers first";
    bool is_aside = w->cluster->servers[server].state == SERVER_QUARANTINED;
    if (is_aside && !(rebuilds && fsm_set_has(choose_ackers(w->cluster), server))) return NULL;
    return rebuilds ? find_need(w, server) : "it is not quarantined";
}

static const char *find_unready(const struct work *w, uint8_t server)
{
    if (!fsm_server_is_replaced(&w->cluster->servers[server])) {
        return "it is not quarantined as a former master: regent status shows its next step";
    }
    return returning_is_back(w, server) ? NULL : "it must run, be read-only, and be the server that was registered";
}

bool plan_operator_rejoin(const struct plan_input *input, uint8_t server, bool discards, struct fsm_command *command,
                          struct text *t)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const char *refusal = find_refusal(&w, server, false);
    struct returning r;
    if (refusal == NULL) refusal = find_unready(&w, server);
    if (refusal != NULL) {
        text_add(t, refusal);
        return false;
    }
    returning_judge(&w, server, &r);
    if (r.needs > (discards ? RETURNING_DISCARD : RETURNING_COMMAND) && !r.is_to_save) {
        returning_explain(&w, &r, t);
        return false;
    }
    command->kind = CMD_PLAN_BEGIN;
    returning_fill(&w, &r, &command->u.plan_begin);
    command->u.plan_begin.by_operator = true;
    command->u.plan_begin.accept_loss = discards;
    return true;
}

bool plan_operator_rebuild(const struct plan_input *input, uint8_t server, struct fsm_command *command, struct text *t)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const char *refusal = find_refusal(&w, server, true);
    struct returning r = {0};
    if (refusal == NULL && returning_is_back(&w, server)) returning_judge(&w, server, &r);
    if (r.is_to_save && r.failed == NULL) {
        refusal = "the transactions that only it has are not saved yet: run this command without --rebuild first";
    }
    if (refusal != NULL) {
        text_add(t, refusal);
        return false;
    }
    command->kind = CMD_SERVER_STATE;
    struct fsm_cmd_server_state *c = &command->u.server_state;
    (void)TEXT_COPY(c->cluster, w.cluster->name);
    (void)TEXT_COPY(c->server, work_name(&w, server));
    c->state = SERVER_QUARANTINED;
    struct text reason = TEXT_ON(c->reason);
    WORK_SAY(&w, &reason, being_rebuilt);
    return true;
}

/* The missing identity shows that the old data is gone; plan/members/fence.c gives a member its identity back. */
static bool is_rebuilt(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (!returning_is_being_rebuilt(s) || s->maintenance || returning_is_held(w->in, server)) return false;
    /* G5: its site has undone a tail since its agent made that copy. */
    if (s->fork.stage == FORK_DIVERGED && fsm_has_unused_copy(s)) return false;
    if (overrun_outdates_copy(w, server)) return false; /* It may have skipped acknowledged writes. */
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    char why[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    if (!evidence_reached(w->cluster, w->in->view, server) || f->identity[0] != '\0' || ch == NULL) return false;
    if (s->server_id != 0 && f->server_id != s->server_id) return false;
    return ch->io == VIEW_IO_YES && ch->applier && ch->gtid && plan_operator_trust(w->in, server, &t);
}

/* A replica that is always read just after its busy master always seems ahead of it. Fast probes end that order. */
static void read_again_if_ahead(struct work *w, uint8_t server)
{
    if (!returning_is_being_rebuilt(&w->cluster->servers[server])) return;
    if (facts_of(w, server)->identity[0] != '\0') return; /* It has its old data. */
    if (!ahead_seems(w, server) || ahead_of_master(w, server)) return;
    MARK(rebuilt_seems_ahead);
    w->update->diagnosis.suspicious = true;
    w->update->wake_ms = WORK_WAKE_MS;
}

bool returning_admit_rebuilt(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        read_again_if_ahead(w, i);
        if (!is_rebuilt(w, i)) continue;
        doubt_fill_release(w->in, i, DOUBT_ACT_REBUILT, work_propose(w, CMD_DOUBT));
        WORK_WHY(w, "%s was rebuilt and replicates from the master: it is back in service", work_name(w, i));
        return true;
    }
    return false;
}

bool returning_is_held(const struct plan_input *input, uint8_t server)
{
    const struct fsm_job *job = &input->state->clusters[input->cluster].servers[server].job;
    const struct host_view *host = input->hosts[server];
    if (!fsm_job_runs(job) || job->step != JOB_STEP_FOLLOW) return fsm_job_holds(job);
    return host == NULL || host->report.token != job->token || host->report.state != PLAN_STATE_FINISHED;
}
