/* Choices among the servers of a cluster: candidate, acker, proof. PURE. */
#include "plan/rules/choose.h"

#include "fsm/fencing.h"
#include "fsm/recover.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/advice.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "plan/doubt.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/async.h"
#include "plan/rules/filter.h"
#include "plan/rules/head.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"
#include "plan/rules/stop.h"
#include "plan/rules/stopped.h"
#include "plan/series.h"
#include "plan/sick.h"
#include "plan/stop_device.h"
#include "plan/traffic.h"
#include "plan/unit.h"
#include "plan/zones.h"

enum { BEHIND_MAX = 10000 }; /* Transactions that a better candidate may have to catch up with. */

const char *choose_settings_problem(const struct work *w, const struct view_facts *f)
{
    if (!f->supported) return "its version is not supported";
    if (f->mysql.is_offline) return VIEW_OFFLINE;
    if (view_has_too_many_channels(f)) return VIEW_TOO_MANY_CHANNELS;
    if (!f->binlog_on) return "its binary log is off";
    if (!f->log_replica_updates) return ADVICE(f, "it does not log what it replicates (", ADVICE_LOG_UPDATES, ")");
    if (evidence_lacks_plugin(w->cluster, f)) return "it " EVIDENCE_NO_PLUGIN;
    if (f->gtid_strict) return NULL;
    return traits_of(w->cluster)->gtid_problem;
}

/* Before the first write of a reign, 'since' ends with a transaction of the old master. Returns the id of that server;
 * 0: 'since' is later. */
static uint32_t find_predecessor(const struct fsm_cluster *c, const char *since)
{
    if (position_is_own(c->flavour, since, "", c->servers[c->master].server_id)) return 0;
    if (fsm_is_opening(c)) return 0; /* Another site may have written since. */
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (position_is_own(c->flavour, since, "", c->servers[i].server_id)) return c->servers[i].server_id;
    }
    return 0;
}

/* True when 'position' ends behind 'since' with a transaction that no master of a listed reign wrote. */
static bool is_foreign_since(const struct work *w, const char *position, const char *since)
{
    const struct fsm_cluster *c = w->cluster;
    struct position_authors authors = {0};
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        /* The candidate of a switchover writes nothing before it is opened. */
        if (r->is_prepared && position_is_own(c->flavour, position, "", c->servers[r->master].server_id))
            MARK(choose_write_on_candidate);
        if (!r->is_prepared) authors.id[authors.n++] = c->servers[r->master].server_id;
    }
    authors.predecessor = find_predecessor(c, since);
    /* Where the master itself has such transactions, as by a channel, they are not errant. */
    const char *masters = evidence_last_facts(w->in->view, c->master)->binlog;
    if (position_is_foreign(c->flavour, masters, since, &authors)) authors.predecessor = 0;
    return position_is_foreign(c->flavour, position, since, &authors);
}

/* A position behind which 'server' has written only as a replica; "": none is known. */
static const char *find_replica_since(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = evidence_last_facts(w->in->view, server);
    bool has_followed = filter_has_reign(f, c->epoch);
    const char *since = has_followed ? f->executed : "";
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_is_promotion(p)) continue;
        bool was_master = p->from == server || p->to == server;
        if (was_master && !has_followed) return ""; /* It may be the tail of its reign (plan/rules/overrun.h). */
        if (p->epoch == c->epoch && p->to == c->master && p->target[0] != '\0') since = p->target;
    }
    return since;
}

/* True when 'server' shows no write behind 'since', and passes nothing on. A transaction with its id has then come
 * through the master: mysqlbinlog keeps the id, and so does a master that took over by hand and has handed back. */
static bool has_written_nothing(const struct work *w, uint8_t server, const char *since)
{
    const struct fsm_cluster *c = w->cluster;
    if (!work_reads(w, server)) return false;
    if (position_is_own(c->flavour, facts_of(w, server)->binlog, since, c->servers[server].server_id)) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        /* It may have been read before the write, or have lost it since. */
        if (evidence_channel_from(c, evidence_last_facts(w->in->view, i), server) != NULL) return false;
    }
    return true;
}

/* The author tells, so it does not matter through how many servers the transaction has come. */
static bool has_write_of_replica(const struct work *w, const char *position)
{
    const struct fsm_cluster *c = w->cluster;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        uint32_t id = c->servers[i].server_id;
        if (i == c->master || !position_is_own(c->flavour, position, "", id)) continue;
        const char *since = find_replica_since(w, i), *masters = evidence_last_facts(w->in->view, c->master)->binlog;
        if (!position_is_ahead(c->flavour, position, since, id)) continue;
        if (position_is_ahead(c->flavour, masters, since, id)) continue; /* The master has them too. */
        if (!is_foreign_since(w, position, since)) continue; /* A listed master, or a domain of its own. */
        if (has_written_nothing(w, i, since)) continue;
        MARK(choose_write_of_replica);
        return true;
    }
    return false;
}

bool choose_is_errant(const struct work *w, const char *position)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_reign *reign = fsm_reign_current(c);
    if (!traits_of(c)->has_gtid_domains) return errant_hinders(w, position);
    if (reign == NULL) return false;
    if (fsm_site_stays_closed(c)) return false; /* The primary site may continue a domain of this one. */
    if (reign->lossless && is_foreign_since(w, position, reign->since)) return true;
    return has_write_of_replica(w, position); /* A proof may be missing, or younger than the write. */
}

static const struct view_channel *first_channel(const struct view_facts *f)
{
    return f->channels_n > 0 ? &f->channels[0] : NULL;
}

/* A delay can only be ended by CHANGE MASTER, which discards what the replica received and has not executed yet. */
static const char *delay_problem(const struct work *w, uint8_t server, bool is_named)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = first_channel(f);
    if (ch == NULL || ch->delay_s == 0) return NULL;
    /* The other texts advise a step that would not be enough. The exceptions are those of choose_rule_problem(). */
    bool is_exempt = is_named && (w->plan != NULL || choose_was_promoted(w, server));
    if (w->cluster->servers[server].promote == PROMOTION_NEVER && !is_exempt) {
        return "it is a delayed replica, and has promote: never in the cluster file";
    }
    if (ch->io == VIEW_IO_YES) {
        return ADVICE(f, "it is a delayed replica: ", ADVICE_CHANGE("DELAY=0", "; "), " there first");
    }
    if (!position_contains(w->cluster->flavour, f->executed, ch->received)) {
        return ADVICE(f, "it is a delayed replica (", ADVICE_SOURCE,
                      "_DELAY) and has not executed all that it received: when it has, choose it with --to");
    }
    return is_named ? NULL : ADVICE(f, "it is a delayed replica (", ADVICE_SOURCE, "_DELAY): choose it with --to");
}

const char *choose_refusal(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    if (view_is_offline(o)) return VIEW_OFFLINE ": switch it off there when that work is done";
    return o->outcome == VIEW_TOO_MANY ? VIEW_FULL : NULL;
}

static const char *find_problem(const struct work *w, uint8_t server, bool is_named)
{
    if (server >= w->cluster->servers_n) return "there is no such server";
    const struct fsm_server *s = &w->cluster->servers[server];
    if (server == w->cluster->master) return "it is the master";
    if (s->state != SERVER_MEMBER) return "it is quarantined or not registered";
    if (s->maintenance) return "it is in maintenance";
    if (!evidence_reached(w->cluster, w->in->view, server)) {
        return choose_refusal(w, server) != NULL ? choose_refusal(w, server) : "the leader cannot reach it";
    }
    const struct view_facts *f = facts_of(w, server);
    if (!text_equal(f->identity, s->identity)) return "it is not the server that was registered (identity differs)";
    if (evidence_has_other_id(w->cluster, server, f)) return EVIDENCE_OTHER_ID;
    if (ring_would_write_in_other_domain(w, f)) return RING_WRONG_DOMAIN;
    if (!f->read_only && !choose_was_promoted(w, server)) {
        MARK(choose_writable);
        return "it is writable";
    }
    const struct view_channel *ch = first_channel(f);
    if (!is_named && stopped_is_spared(w, server)) {
        return ADVICE(f, "it was stopped by hand: ", ADVICE_START, " there when it may resume");
    }
    /* REVOKE starts an applier that can run again, before it stops the receiver. */
    const char *broken = ch != NULL ? passing_applier_problem(f, ch) : NULL;
    if (broken != NULL && !(is_named && ch->io != VIEW_IO_NO)) {
        MARK(choose_applier_stopped);
        return broken;
    }
    if (errant_hinders(w, choose_received(w, server))) return "it has errant transactions: see regent status";
    if (choose_is_errant(w, f->executed)) {
        return "it has a transaction that is not its master's: save its data directory, then rebuild it";
    }
    const char *problem = filter_problem(w, server);
    if (problem == NULL) problem = overrun_problem(w, server);
    if (problem == NULL) problem = overrun_backlog_problem(w, server);
    if (problem == NULL) problem = sick_replica_problem(w, server);
    if (problem == NULL) problem = delay_problem(w, server, is_named);
    return problem != NULL ? problem : choose_settings_problem(w, f);
}

/* S9. A server that an earlier failover has promoted was accepted then. */
static const char *find_problem_or_doubt(const struct work *w, uint8_t server, bool is_named, bool accepts_loss)
{
    const char *problem = find_problem(w, server, is_named);
    if (problem != NULL || (is_named && accepts_loss)) return problem;
    return choose_was_promoted(w, server) && doubt_has_all_commits(w, server) ? NULL : doubt_problem(w, server);
}

static bool is_named_in_plan(const struct work *w, uint8_t server)
{
    return w->plan != NULL && w->plan->by_operator && w->plan->to == server;
}

/* A8: each candidate that did not finish is still listed, and the list has no room for one more. */
static bool lacks_room(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (r->master == server || r->loss_accepted) return false;
    }
    return c->reigns_n == FSM_REIGNS_MAX;
}

const char *choose_rule_problem(const struct work *w, uint8_t server, bool is_named)
{
    if (is_named_in_plan(w, server)) return NULL; /* It was judged when the plan began. */
    if (choose_was_promoted(w, server)) return NULL; /* It may be open, so a later rule must not stop its failover. */
    if (lacks_room(w, server)) {
        MARK(choose_reigns_are_full);
        return "too many failovers did not finish: only one of their candidates can be promoted now, so bring one back";
    }
    return zones_promotion_problem(w->cluster, w->cluster->master, server, is_named);
}

const char *choose_fitness_problem(const struct work *w, uint8_t server)
{
    bool is_named = is_named_in_plan(w, server);
    return find_problem_or_doubt(w, server, is_named, is_named && w->plan->accept_loss);
}

const char *choose_problem(const struct work *w, uint8_t server)
{
    const char *problem = choose_fitness_problem(w, server);
    return problem != NULL ? problem : choose_rule_problem(w, server, false);
}

const char *choose_problem_of_named(const struct work *w, uint8_t server, bool accepts_loss)
{
    const char *problem = find_problem_or_doubt(w, server, true, accepts_loss);
    return problem != NULL ? problem : choose_rule_problem(w, server, true);
}

const char *choose_problem_of_holder(const struct work *w, uint8_t server)
{
    return find_problem(w, server, false);
}

void choose_add_problems(const struct work *w, uint8_t except, struct text *t)
{
    const char *separator = "";
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const char *problem = i != w->cluster->master && i != except ? choose_problem(w, i) : NULL;
        if (problem == NULL) continue;
        text_addf(t, "%s %s: %s", separator, work_name(w, i), problem);
        separator = ";";
    }
}

const char *choose_received(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = first_channel(f);
    bool has_received = ch != NULL && ch->received[0] != '\0' && !MUTANT(choose_executed);
    return has_received ? ch->received : f->executed;
}

/* True when 'a' is known to have received more than 'b'. */
static bool has_more(const struct work *w, uint8_t a, uint8_t b)
{
    const char *pa = choose_received(w, a), *pb = choose_received(w, b);
    return position_contains(w->cluster->flavour, pa, pb) && !position_contains(w->cluster->flavour, pb, pa);
}

fsm_set choose_ackers(const struct fsm_cluster *cluster)
{
    fsm_set all = 0;
    for (uint8_t i = 0; i < cluster->reigns_n; i++) all |= cluster->reigns[i].ackers;
    return all;
}

bool choose_was_promoted(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    for (uint8_t i = 0; i < c->reigns_n; i++) {
        const struct fsm_reign *r = &c->reigns[i];
        bool is_own = w->plan != NULL && r->epoch == w->plan->epoch; /* The reign of the running plan itself. */
        if (r->master == server && r->epoch > c->epoch && !is_own && !r->is_prepared) return true;
    }
    for (uint8_t i = 0; w->plan != NULL && i < w->plan->ended_reigns_n; i++) {
        const struct fsm_reign *r = &w->plan->ended_reigns[i];
        if (r->master == server && r->epoch > c->epoch && !r->is_prepared) return true;
    }
    return false;
}

enum diagnosis_row choose_row(const struct work *w, uint8_t server, uint64_t epoch)
{
    struct fsm_cluster as_master = *w->cluster;
    struct diagnosis d;
    as_master.master = server;
    as_master.epoch = as_master.epoch_used = epoch;
    as_master.paused = false;
    diagnose(&as_master, w->in->view, &d);
    return d.row;
}

static bool is_over(enum diagnosis_row row)
{
    return row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT || row == DIAGNOSIS_RESTARTED || row == DIAGNOSIS_CLOSED;
}

/* True when that failover has asked its candidate to open, with all reigns fenced and their writes executed (A4). */
static bool has_opened_with_proof(const struct fsm_plan *p)
{
    if (p->kind != PLAN_FAILOVER || p->step_at[STEP_OPEN].us == 0) return false;
    return p->fence != fsm_fence_none && p->fence != FENCE_UNFENCED;
}

const struct fsm_plan *choose_find_superseding(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_plan *first = NULL;
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (r->master != server || r->epoch <= c->epoch || !r->opened || r->loss_accepted) continue;
        FOR_EACH_PLAN(w, p) {
            if (p->epoch <= r->epoch || p->to == server || !has_opened_with_proof(p)) continue;
            if (first == NULL || p->epoch < first->epoch) first = p;
        }
    }
    return first;
}

/* True when a later candidate was opened, and the reign of this one can be ended again without promoting it. */
static bool is_dispensable(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    uint64_t started_s[FSM_SERVERS_MAX];
    if (choose_find_superseding(w, server) == NULL) return false;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) started_s[i] = facts_of(w, i)->started_s;
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (r->master == server) return fsm_reign_is_revoked(c, r, choose_reached(w), started_s);
    }
    return false;
}

uint8_t choose_unfinished_successor(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->reigns_n; i++) {
        const struct fsm_reign *r = &w->cluster->reigns[i];
        if (!r->opened || r->loss_accepted || !choose_was_promoted(w, r->master)) continue;
        if (is_over(choose_row(w, r->master, r->epoch))) {
            MARK(choose_open_is_over);
            continue;
        }
        if (is_dispensable(w, r->master)) { /* F1: it is writable, but no commit of it ends. */
            MARK(choose_open_is_superseded);
            continue;
        }
        MARK(choose_open_successor);
        return r->master;
    }
    return FSM_SERVER_NONE;
}

fsm_set choose_given_up(const struct work *w)
{
    return fsm_given_up_ackers(w->cluster, w->plan, w->plan != NULL ? w->plan->revoked : 0);
}

/* Plans of these kinds succeed only with a master that works. */
static bool has_master_continued(const struct work *w, const struct fsm_plan *failover)
{
    FOR_EACH_PLAN(w, p) {
        if (p->token <= failover->token || p->state != PLAN_STATE_FINISHED) continue;
        if (p->kind != PLAN_FOLLOW && p->kind != PLAN_REOPEN) continue;
        MARK(choose_forgets_failure);
        return true;
    }
    return false;
}

/* True when the last failover failed with this candidate before it was asked to open: it applied nothing, could not
 * fetch from a server that is still there, or no acker attached to it. Other candidates are tried first, then this one
 * again. Likewise one after which another candidate was opened: it may have a tail in place of newer writes. */
static bool has_failed(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_FAILOVER);
    if (is_dispensable(w, server)) return true;
    if (last == NULL || last->state != PLAN_STATE_FAILED || last->to != server) return false;
    if (last->epoch <= w->cluster->epoch || has_master_continued(w, last)) return false; /* That was another outage. */
    if (last->step != STEP_CATCH_UP) return last->step == STEP_APPLY || last->step == STEP_ESTABLISH;
    if (last->holder != FSM_SERVER_NONE && choose_rule_problem(w, last->holder, false) != NULL) return true;
    if (series_is_older(w->in->view, server, last->holder)) return true;
    if (last->holder == FSM_SERVER_NONE || !work_reads(w, last->holder)) return false;
    MARK(choose_tries_holder); /* That one needs to fetch nothing, and another one may reach it. */
    return true;
}

static bool has_failed_for(const struct work *w, const struct fsm_plan *p, enum phrase reason)
{
    if (p->kind != PLAN_FAILOVER || p->state != PLAN_STATE_FAILED) return false;
    if (p->epoch <= w->cluster->epoch || has_master_continued(w, p)) return false; /* That was another outage. */
    return phrase_has(p->reason, reason);
}

unsigned choose_failed_fetches_n(const struct work *w, uint8_t holder)
{
    unsigned n = 0;
    FOR_EACH_PLAN(w, p) {
        n += p->step == STEP_CATCH_UP && p->holder == holder && has_failed_for(w, p, PHRASE_cannot_fetch);
    }
    return n;
}

unsigned choose_failed_turns_n(const struct work *w, uint8_t server)
{
    unsigned n = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->to != server) continue;
        /* Where one acker is enough, that plan has tried each replica, and another candidate has no more choice. */
        if (w->cluster->acks_n > 1 && has_failed_for(w, p, PHRASE_none_attaches)) {
            MARK(choose_counts_unfollowed_turn);
            n++;
        }
        if (!has_failed_for(w, p, PHRASE_cannot_fetch)) continue;
        n += p->step == STEP_PROMOTE || (p->holder != FSM_SERVER_NONE && work_reads(w, p->holder));
    }
    return n;
}

/* How long it would take to execute its relay log. 0: that is too short to choose by. */
static int64_t backlog_ms(const struct work *w, uint8_t server)
{
    enum { SHORT_MS = 1000 }; /* A busy replica always has a rest to execute, but its position moves. */
    const struct view_facts *f = facts_of(w, server);
    if (f->unmoved_ms < SHORT_MS) return f->backlog.least_ms >= SHORT_MS ? f->backlog.least_ms : 0;
    return position_contains(w->cluster->flavour, f->executed, choose_received(w, server)) ? 0 : VIEW_UNBOUNDED_MS;
}

/* True when it has long had nothing from 'source', which it follows in a chain: not even a heartbeat. */
static bool is_cut_off_from(const struct work *w, uint8_t server, uint8_t source)
{
    enum { SILENT_MS = 5000 };
    if (source >= w->cluster->servers_n || source == w->cluster->master) return false;
    if (choose_was_promoted(w, source)) return false; /* A failover has stopped the receivers of its ackers. */
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, server), source);
    if (ch == NULL || ch->idle_ms < (int64_t)w->cluster->timeout_ms + SILENT_MS) return false;
    MARK(choose_cut_off_in_chain);
    return true;
}

/* True when both have received about as much, and until about the same moment. */
static bool have_kept_pace(const struct work *w, uint8_t a, uint8_t b)
{
    enum { APART_MS = 2000 };
    const struct view_channel *of_a = first_channel(facts_of(w, a)), *of_b = first_channel(facts_of(w, b));
    if (of_a == NULL || of_b == NULL) return false;
    if (of_a->idle_ms > of_b->idle_ms + APART_MS || of_b->idle_ms > of_a->idle_ms + APART_MS) return false;
    return position_lacks(w->cluster->flavour, choose_received(w, a), choose_received(w, b)) <= BEHIND_MAX &&
           position_lacks(w->cluster->flavour, choose_received(w, b), choose_received(w, a)) <= BEHIND_MAX;
}

/* Else two candidates that do not reach the holder, or each other, would alternate for ever. */
static bool has_turn_before(const struct work *w, uint8_t server, uint8_t other)
{
    if (choose_failed_turns_n(w, server) >= choose_failed_turns_n(w, other)) return false;
    if (backlog_ms(w, server) > 0) return false; /* The other one may succeed before that is executed. */
    if (ackers_are_too_few(w, server, 0)) return false; /* It could not open, so no further plan would begin. */
    MARK(choose_takes_turns);
    return true;
}

static bool is_better(const struct work *w, uint8_t server, uint8_t than, fsm_set ackers)
{
    bool is_acker = fsm_set_has(ackers, server), than_is = fsm_set_has(ackers, than);
    if (has_failed(w, server) || has_failed(w, than)) return has_failed(w, than);
    if (has_turn_before(w, server, than)) return true;
    if (has_turn_before(w, than, server)) return false;
    if (async_is_unprotected(w->cluster)) return has_more(w, server, than); /* No acker proves anything. */
    if (is_acker != than_is) return is_acker;
    /* The little that such a replica lacks, it fetches from an acker at once. */
    if (!is_acker && backlog_ms(w, server) != backlog_ms(w, than) && have_kept_pace(w, server, than)) {
        MARK(choose_shorter_backlog);
        return backlog_ms(w, server) < backlog_ms(w, than);
    }
    return has_more(w, server, than);
}

/* Right rows count first, then a version that the other one can follow, then rows that are not in doubt, then that
 * clients would find it. */
static bool is_sounder(const struct work *w, uint8_t server, uint8_t than)
{
    bool differs = w->cluster->servers[server].difference.is_found;
    if (differs != w->cluster->servers[than].difference.is_found) return !differs;
    if (series_is_older(w->in->view, server, than)) return true;
    if (series_is_older(w->in->view, than, server)) return false;
    if (doubt_may_have_skipped(w, server) != doubt_may_have_skipped(w, than)) return doubt_may_have_skipped(w, than);
    return traffic_lacks_vip(w->in, than) && !traffic_lacks_vip(w->in, server);
}

/* True when the last candidate to replace this master could not fetch from a newer server. Others of its version
 * would fail in the same way. */
static bool has_catch_up_failed(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_FAILOVER);
    if (last == NULL || last->state != PLAN_STATE_FAILED || last->epoch <= w->cluster->epoch) return false;
    if (has_master_continued(w, last)) return false;
    return last->step == STEP_CATCH_UP && series_is_older(w->in->view, last->to, last->holder);
}

/* 'chosen' gives way to a sounder server, unless that would first have to catch up for long. */
static uint8_t find_sounder(const struct work *w, uint8_t chosen, fsm_set among)
{
    uint8_t best = chosen;
    for (uint8_t i = 0; chosen != FSM_SERVER_NONE && i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(among, i) || !is_sounder(w, i, chosen) || is_sounder(w, best, i)) continue;
        if (choose_problem(w, i) != NULL || has_failed(w, i) || has_catch_up_failed(w)) continue;
        if (async_is_unprotected(w->cluster) && has_more(w, chosen, i)) continue;
        uint64_t behind_n = position_lacks(w->cluster->flavour, facts_of(w, i)->executed, choose_received(w, chosen));
        if (behind_n > BEHIND_MAX) continue;
        if (is_sounder(w, i, best) || is_better(w, i, best, choose_ackers(w->cluster))) best = i;
    }
    return best;
}

/* True when a failover from this master has failed with that candidate, for a reason that may lie with it. */
static bool was_tried(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_FAILOVER || p->state != PLAN_STATE_FAILED) continue;
        if (p->to != server || p->epoch <= w->cluster->epoch || has_master_continued(w, p)) continue;
        if (p->step != STEP_REVOKE) return true;
        if (phrase_has(p->reason, PHRASE_positions_contradict)) return true;
        if (phrase_has(p->reason, PHRASE_master_is_apart)) return true;
        if (phrase_has(p->reason, PHRASE_holder_unfit)) return true;
    }
    return false;
}

static bool is_far_behind(const struct work *w, uint8_t server, uint8_t other)
{
    const struct view_facts *f = facts_of(w, server), *o = facts_of(w, other);
    int64_t budget_ms = fsm_failover_budget_ms(w->cluster->failover_budget_ms);
    if (f->backlog.least_ms - o->backlog.least_ms > budget_ms) return true;
    if (f->held_up_ms - o->held_up_ms > budget_ms) return true;
    return position_lacks(w->cluster->flavour, f->executed, o->executed) > BEHIND_MAX;
}

/* Safety and a master that opens come before `promote`. What 'server' lacks, it fetches (A4). */
static bool may_displace(const struct work *w, uint8_t server, uint8_t chosen)
{
    if (choose_problem(w, server) != NULL) return false;
    if (choose_was_promoted(w, chosen)) return false; /* Only that one may be able to prove its own reign. */
    if (is_sounder(w, chosen, server)) return false; /* Its rows differ, or older servers could not follow it. */
    if (fsm_server_steps_down(&w->cluster->servers[server])) return false; /* It is about to leave. */
    if (evidence_self(w->in->view, server)->refuses_control) return false; /* No verb would work there. */
    if (was_tried(w, server)) return false; /* L1: it would fail again. */
    if (is_far_behind(w, server, chosen)) return false; /* Clients would wait for long. */
    if (is_cut_off_from(w, server, chosen)) return false; /* It could neither fetch nor get that acker. */
    return !ackers_are_too_few(w, server, 0) || ackers_are_too_few(w, chosen, 0); /* It could not open. */
}

uint8_t choose_preferred(const struct work *w, uint8_t chosen, fsm_set among)
{
    const struct fsm_cluster *c = w->cluster;
    uint8_t best = chosen;
    for (uint8_t i = 0; chosen != FSM_SERVER_NONE && i < c->servers_n; i++) {
        if (!fsm_set_has(among, i) || !zones_is_preferred(c, i, chosen) || zones_is_preferred(c, best, i)) continue;
        if (!may_displace(w, i, chosen)) continue;
        if (zones_is_preferred(c, i, best) || is_better(w, i, best, choose_ackers(c))) best = i;
    }
    return best;
}

/* In a running failover, 'chosen' gives way for its long backlog to a server that needs nothing from it. Until the
 * master is lost, it is not known who will have its last commit. */
static uint8_t find_faster(const struct work *w, uint8_t chosen, fsm_set among)
{
    enum { GAIN_MS = 15000 };
    if (chosen == FSM_SERVER_NONE || w->plan == NULL || w->plan->kind != PLAN_FAILOVER) return chosen;
    if (fsm_site_stays_closed(w->cluster)) return chosen; /* No client waits. */
    uint8_t best = chosen;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == chosen || !fsm_set_has(among, i) || zones_is_preferred(w->cluster, chosen, i)) continue;
        if (facts_of(w, best)->backlog.least_ms - facts_of(w, i)->backlog.most_ms < GAIN_MS) continue;
        if (has_more(w, chosen, i) || ackers_are_too_few(w, i, FSM_BIT(chosen))) continue; /* It would wait as long. */
        if (!may_displace(w, i, chosen)) continue;
        MARK(choose_faster_candidate);
        best = i;
    }
    return best;
}

/* The ackers of that reign that are known to prove it no longer (A4). */
static fsm_set find_restarted(const struct work *w, const struct fsm_reign *reign)
{
    uint64_t started_s[FSM_SERVERS_MAX];
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        started_s[i] = facts_of(w, i)->set ? facts_of(w, i)->started_s : reign->started_s[i];
    }
    return reign->ackers & ~fsm_reign_intact(reign, started_s);
}

uint8_t choose_indispensable(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (fsm_site_stays_closed(c)) return FSM_SERVER_NONE; /* G2: no reign of it needs a proof. */
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (r->loss_accepted || !choose_was_promoted(w, r->master)) continue;
        if (fsm_reign_needs_no_fence(w->in->state, c, r)) continue;
        if (!fsm_reign_is_revoked(c, r, r->ackers, r->started_s)) return r->master;
        if (fsm_reign_is_revoked(c, r, r->ackers & ~find_restarted(w, r), r->started_s) || !r->lossless) continue;
        MARK(choose_candidate_alone_proves);
        return r->master;
    }
    return FSM_SERVER_NONE;
}

uint8_t choose_candidate(const struct work *w, uint8_t prefer, fsm_set among)
{
    fsm_set ackers = choose_ackers(w->cluster);
    uint8_t best = FSM_SERVER_NONE, open = choose_unfinished_successor(w);
    if (open != FSM_SERVER_NONE) {
        return fsm_set_has(among, open) && choose_problem(w, open) == NULL ? open : FSM_SERVER_NONE;
    }
    uint8_t needed = choose_indispensable(w);
    if (fsm_set_has(among, needed) && choose_problem(w, needed) == NULL) return needed;
    bool is_preferred = fsm_set_has(among, prefer) && choose_problem(w, prefer) == NULL;
    bool is_untried = is_preferred && !has_failed(w, prefer) && choose_failed_turns_n(w, prefer) == 0;
    if (is_untried && !async_is_unprotected(w->cluster)) {
        return find_faster(w, choose_preferred(w, find_sounder(w, prefer, among), among), among);
    }
    if (is_preferred) best = prefer;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(among, i) || choose_problem(w, i) != NULL) continue;
        if (best == FSM_SERVER_NONE || is_better(w, i, best, ackers)) best = i;
    }
    return find_faster(w, choose_preferred(w, find_sounder(w, best, among), among), among);
}

static bool can_acknowledge(const struct work *w, uint8_t server, uint8_t to)
{
    uint8_t from = w->plan != NULL ? w->plan->from : w->cluster->master;
    if (server == to || server == from || !work_may_touch(w, server)) return false;
    /* A master that stays has all that a stopped acker has, so there is no reason to start that one. */
    if (to == from ? stopped_by_hand(w, server) : stopped_is_spared(w, server)) return false;
    if (!evidence_reached(w->cluster, w->in->view, server) || filter_problem(w, server) != NULL) return false;
    if (overrun_problem(w, server) != NULL) return false; /* No failover could fetch what it acknowledges. */
    if (overrun_backlog_problem(w, server) != NULL) return false; /* It may have skipped what it acknowledges. */
    if (sick_replica_problem(w, server) != NULL || errant_hinders(w, choose_received(w, server))) return false;
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = first_channel(f);
    /* No failover could fetch what a delayed or broken replica acknowledges, or one that does not log it. */
    if (filter_logging_problem(f) != NULL) return false;
    if (ch != NULL && (ch->delay_s > 0 || passing_applier_problem(f, ch) != NULL)) return false;
    if (ch != NULL && ch->picks_source) return false; /* F1: it could go back to the old master, and acknowledge. */
    if (evidence_lacks_plugin(w->cluster, f) || view_first_link(f) != NULL) return false; /* A6 */
    return f->supported && f->read_only && text_equal(f->identity, w->cluster->servers[server].identity);
}

static bool is_healthy_acker(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = first_channel(f);
    if (!ackers_keeps_relay_log(w, f)) return false; /* A10: a restart would lose what it acknowledged. */
    if (ch != NULL && ch->sql_errno != 0) return false; /* It could not execute that. */
    return !choose_is_errant(w, f->executed) && !choose_is_errant(w, f->binlog);
}

bool choose_keeps_backlog(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = first_channel(f);
    if (!traits_of(w->cluster)->repoints_with_backlog || ch == NULL || !ch->gtid) return false;
    if (!ch->applier || ch->sql_errno != 0) return false; /* If it stops again, the change discards the relay log. */
    if (relay_log_may_be_torn(ch)) return false; /* A10 */
    /* The backlog may have the tail of an earlier master. Only reign rows show that, once it is executed. */
    if (fsm_site_stays_closed(w->cluster) || f->reigns_denied) return false;
    return !filter_lacks_earlier_reign(w, server);
}

/* True for an acker of a reign that the running plan replaces, or that a failover would replace now. */
static bool has_acknowledged(const struct work *w, uint8_t server)
{
    fsm_set ackers = 0;
    for (const struct fsm_reign *r = w->cluster->reigns; r < w->cluster->reigns + w->cluster->reigns_n; r++) {
        if (w->plan == NULL || r->token != w->plan->token) ackers |= r->ackers;
    }
    for (uint8_t i = 0; w->plan != NULL && i < w->plan->ended_reigns_n; i++) ackers |= w->plan->ended_reigns[i].ackers;
    return fsm_set_has(ackers, server);
}

bool choose_follows_at_once(const struct work *w, uint8_t server)
{
    /* S2: an applier may stop just before the change. A proof must not rest on a relay log that is discarded then. */
    return !has_acknowledged(w, server) && choose_keeps_backlog(w, server);
}

bool choose_attaches_late(const struct work *w, uint8_t server)
{
    return backlog_ms(w, server) > 0 && !choose_follows_at_once(w, server);
}

/* The declared backup is meant to acknowledge, whatever its rank as a candidate. */
static bool is_preferred_acker(const struct fsm_cluster *cluster, uint8_t server, uint8_t than)
{
    return zones_is_preferred(cluster, server, than) && cluster->servers[than].declared != ROLE_BACKUP;
}

static bool is_better_acker(const struct work *w, uint8_t to, uint8_t server, uint8_t than)
{
    bool refuses = evidence_self(w->in->view, server)->refuses_control;
    if (refuses != evidence_self(w->in->view, than)->refuses_control) return !refuses; /* It might never leave A. */
    bool is_sound = doubt_problem(w, server) == NULL;
    if (is_sound != (doubt_problem(w, than) == NULL)) return is_sound; /* S9: it could not be promoted. */
    bool is_healthy = is_healthy_acker(w, server);
    if (is_healthy != is_healthy_acker(w, than)) {
        MARK(choose_healthy_acker);
        return is_healthy;
    }
    bool can_follow = !series_is_older(w->in->view, server, to);
    if (can_follow == series_is_older(w->in->view, than, to)) return can_follow;
    if (is_cut_off_from(w, server, to) != is_cut_off_from(w, than, to)) return is_cut_off_from(w, than, to);
    fsm_set allowed = zones_allowed_ackers(w->cluster, to);
    if (fsm_set_has(allowed, server) != fsm_set_has(allowed, than)) return fsm_set_has(allowed, server);
    int64_t later_ms = backlog_ms(w, server) - backlog_ms(w, than);
    if (later_ms != 0) return later_ms < 0;
    /* Each commit would wait for a round trip to another region. */
    bool is_far = to < w->cluster->servers_n && evidence_are_apart(w->in->view, to, server);
    bool than_is_far = to < w->cluster->servers_n && evidence_are_apart(w->in->view, to, than);
    if (is_far != than_is_far) return !is_far;
    /* The acker is the next successor, which the other one has to follow. */
    if (series_is_older(w->in->view, than, server)) return false;
    if (series_is_older(w->in->view, server, than)) return true;
    if (is_preferred_acker(w->cluster, than, server)) return false;
    return is_preferred_acker(w->cluster, server, than) || has_more(w, server, than);
}

uint8_t choose_acker(const struct work *w, uint8_t to, fsm_set except)
{
    uint8_t best = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(except, i) || !can_acknowledge(w, i, to)) continue;
        if (best == FSM_SERVER_NONE || is_better_acker(w, to, i, best)) best = i;
    }
    return best;
}

fsm_set choose_reached(const struct work *w)
{
    return work_select(w, ~(fsm_set)0, work_reads);
}

static bool has_too_many_channels(const struct work *w, uint8_t server)
{
    return view_has_too_many_channels(facts_of(w, server));
}

bool choose_master_proves(const struct work *w, const struct fsm_reign *reign)
{
    if (reign->master != w->cluster->master || !evidence_reached(w->cluster, w->in->view, reign->master)) return false;
    if (sick_cannot_close(w->cluster, w->in->view, reign->master)) return false;
    if (has_too_many_channels(w, reign->master)) return false;
    MARK(choose_master_proves);
    return !reign->lossless || (facts_of(w, reign->master)->durable && doubt_has_all_commits(w, reign->master));
}

/* S9: why the master cannot prove its reign although it answers; NULL: it is away, or has another reason. */
static const char *find_weakness(const struct work *w, const struct fsm_reign *r)
{
    const struct fsm_server *s = &w->cluster->servers[r->master];
    if (r->master != w->cluster->master || !work_reads(w, r->master)) return NULL;
    if (doubt_awaits_shutdown(s, facts_of(w, r->master))) return "was not durable: wait until its shutdown is checked";
    if (!doubt_has_all_commits(w, r->master)) return "has crashed while it was not durable, and may lack writes";
    if (facts_of(w, r->master)->durable) return NULL;
    /* An older group has no record of the run before a restart. */
    if (w->in->state->version < FSM_VERSION_DOUBTS) return "is not durable, and may lack writes";
    return "is not durable: set sync_binlog and innodb_flush_log_at_trx_commit to 1 there";
}

/* True when that master is there, and its commits wait. It proves its reign once an operator's failover closes it. */
static bool is_blocked_master(const struct work *w, const struct fsm_reign *r)
{
    if (w->update == NULL || w->update->diagnosis.row != DIAGNOSIS_BLOCKED) return false;
    if (!work_reads(w, r->master) || !choose_master_proves(w, r)) return false;
    MARK(unprovable_master_is_blocked);
    return true;
}

static bool has_ended(const struct work *w, uint8_t server)
{
    return evidence_self(w->in->view, server)->outcome == VIEW_REFUSED;
}

static void add_unproven(const struct work *w, const struct fsm_reign *r, fsm_set reached, struct text *t)
{
    const char *master = work_name(w, r->master);
    const char *weakness = find_weakness(w, r);
    fsm_set missing = r->ackers & ~reached, restarted = r->lossless ? find_restarted(w, r) : 0;
    bool is_unprotected = r->master == w->cluster->master && async_is_unprotected(w->cluster);
    if (is_unprotected && device_add_obstacle(w->cluster, w->in->view, t)) return;
    if (r->master == w->cluster->master && !r->lossless && sick_cannot_close(w->cluster, w->in->view, r->master)) {
        sick_add_outlook(w->cluster, w->in->view, t);
    } else if (is_unprotected) {
        plan_report_silent(w->cluster, t);
    } else if (unit_prevents_fence(w->cluster, r)) {
        unit_add_unfenced(w->cluster, r->master, t);
    } else if (!fsm_reign_is_revoked(w->cluster, r, r->ackers, r->started_s)) {
        MARK(unprovable_not_lossless);
        text_addf(t, "epoch %llu of %s was not lossless, so its replicas may lack writes: bring back %s (last resort: "
                     "stop its host, then regent failover %s --accept-loss)",
                  (unsigned long long)r->epoch, master, master, w->cluster->name);
    } else if (work_select(w, missing & choose_reached(w), has_too_many_channels) != 0) {
        work_names(t, w->cluster, work_select(w, missing, has_too_many_channels));
        text_add(t, " has the acknowledged writes, but " VIEW_TOO_MANY_CHANNELS);
    } else if (fsm_reign_needs_no_fence(w->in->state, w->cluster, r)) {
        text_add(t, "bring back ");
        work_names(t, w->cluster, missing);
        text_addf(t, ": it may have a test write of %s, whose failover did not finish (last resort: regent failover %s "
                     "--accept-loss)", master, w->cluster->name);
    } else if (fsm_reign_is_revoked(w->cluster, r, r->ackers & ~restarted, r->started_s)) {
        MARK(unprovable_acker_away);
        text_add(t, "bring back ");
        work_names(t, w->cluster, missing & ~restarted);
        text_addf(t, " (semi-sync replica of epoch %llu: it has the acknowledged writes)",
                  (unsigned long long)r->epoch);
        if (weakness != NULL) text_addf(t, "; %s %s", master, weakness);
        else if (is_blocked_master(w, r)) text_addf(t, " or run regent failover %s", w->cluster->name);
        else text_addf(t, " or %s", master);
        if (work_select(w, missing & ~restarted, has_ended) != 0) text_add(t, "; a restarted replica is not enough");
    } else if (weakness != NULL) {
        work_names(t, w->cluster, restarted);
        text_addf(t, " was restarted, and %s %s (last resort: regent failover %s --accept-loss)", master, weakness,
                  w->cluster->name);
    } else {
        MARK(unprovable_acker_restarted);
        work_names(t, w->cluster, restarted);
        text_addf(t, " was restarted since it acknowledged for epoch %llu, so it may lack writes: "
                     "bring back %s (last resort: regent failover %s --accept-loss)",
                  (unsigned long long)r->epoch, master, w->cluster->name);
    }
}

/* Those of 'servers' that a manager read a moment ago. After an older reading the server may still run unseen and
 * acknowledge: the verdict "silent" asks only followers that can be read (S6). */
static fsm_set read_lately(const struct work *w, fsm_set servers)
{
    fsm_set read = 0;
    if (MUTANT(one_view) || MUTANT(acker_unread)) return servers;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_best(w->cluster, w->in->view, i);
        bool is_late = o == NULL || o->age_ms > (int64_t)w->cluster->timeout_ms / 4;
        if (fsm_set_has(servers, i) && !is_late) read |= FSM_BIT(i);
    }
    return read;
}

bool choose_reads_ackers(const struct work *w)
{
    fsm_set read = read_lately(w, choose_reached(w));
    if (fsm_site_stays_closed(w->cluster)) return true; /* They have nothing to prove. */
    for (uint8_t i = 0; i < w->cluster->reigns_n; i++) {
        const struct fsm_reign *r = &w->cluster->reigns[i];
        unsigned ackers = fsm_set_count(r->ackers);
        if (r->loss_accepted || ackers == 0 || r->k > ackers) continue;
        if (fsm_reign_needs_no_fence(w->in->state, w->cluster, r)) continue; /* They have acknowledged nothing. */
        if (r->epoch == w->cluster->epoch && async_is_unprotected(w->cluster)) continue; /* They would prove nothing. */
        if (fsm_set_count(r->ackers & read) < ackers - r->k + 1) return false;
    }
    return true;
}

bool choose_passes_over(const struct work *w, const struct fsm_reign *reign, uint8_t to, fsm_set read)
{
    const struct view_facts *candidate = facts_of(w, reign->master);
    if (!fsm_reign_needs_no_fence(w->in->state, w->cluster, reign)) return false;
    if (reign->k == 0) return true;
    if (reign->is_prepared) return true; /* The candidate of a switchover writes nothing before it is opened. */
    /* It may have written its row. Its acker, or the reader of a channel, could not follow a master without that. */
    bool is_known = fsm_set_has(read, reign->master) && candidate->wait_sessions == 0;
    if (is_known && position_contains(w->cluster->flavour, facts_of(w, to)->binlog, candidate->binlog)) return true;
    MARK(unopened_may_have_row);
    return false;
}

/* Alone, or with the layer that the cluster file wants besides. */
static bool may_rest_on_acks(const struct work *w)
{
    return fsm_fence_suffices(w->cluster, FENCE_F1_ACKS_REVOKED) || stop_is_gone(w) || stop_is_possible(w);
}

static bool shows_missed_move(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!fsm_may_have_missed_move(w->cluster, f->fence_epoch)) return false;
    /* Failed failovers of this group use up epochs, too. */
    return !fsm_has_unfinished_move(w->cluster) || f->token < fsm_token_at(w->in->state, 0);
}

/* A failover that did not reach the master has left its epoch only on the other servers. */
bool choose_may_have_missed_failover(const struct work *w)
{
    return facts_of(w, w->cluster->master)->read_only && work_select(w, ~(fsm_set)0, shows_missed_move) != 0;
}

bool choose_is_provable(const struct work *w, uint8_t to, bool may_close, struct text *t)
{
    fsm_set reached = may_close ? choose_reached(w) : read_lately(w, choose_reached(w));
    uint64_t started_s[FSM_SERVERS_MAX];
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) started_s[i] = facts_of(w, i)->started_s;
    if (!head_can_reach_due(w, t)) return false;
    if (choose_may_have_missed_failover(w)) {
        text_addf(t, "the lost managers may have replaced %s: find the last master (docs/operate/managers.md)",
                  work_name(w, w->cluster->master));
        return false;
    }
    reached &= ~work_select(w, reached, has_too_many_channels); /* No verb stops their receivers. */
    for (uint8_t i = 0; !fsm_site_stays_closed(w->cluster) && i < w->cluster->reigns_n; i++) {
        const struct fsm_reign *r = &w->cluster->reigns[i];
        if (r->master == to || r->loss_accepted) continue;
        if (choose_passes_over(w, r, to, reached) || MUTANT(open_unfenced)) continue;
        if (may_close && choose_master_proves(w, r)) continue;
        if (r->master == w->cluster->master && async_fence(w) != fsm_fence_none) continue;
        if (r->master == w->cluster->master && async_is_unprotected(w->cluster) && stop_is_possible(w)) continue;
        if (r->ackers & choose_reached(w) & ~reached) MARK(unprovable_acker_read_long_ago);
        if (!may_close && work_reads(w, r->master)) MARK(choose_spares_answering_master);
        if (!fsm_reign_is_revoked(w->cluster, r, reached, started_s)) add_unproven(w, r, reached, t);
        else if (r->master != w->cluster->master || may_rest_on_acks(w)) continue;
        else if (!device_add_obstacle(w->cluster, w->in->view, t)) stop_add_advice(w->cluster, t);
        return false;
    }
    return to == w->cluster->master || collect_is_possible(w, t);
}
