/* A restarted master continues as master: a failover to itself, where plan/due/restarted.c does not open it. PURE.
 *
 * Its own data directory holds all that it acknowledged, so it needs no acker to prove it (A4). Another server is
 * promoted first if possible: that is faster, and the master's host has just failed. The master continues when no other
 * server can be promoted (a lossless cluster of two has no replica left to acknowledge for the other server, and a
 * backup that was restarted with the master has lost its received position), or when it alone has the last writes of a
 * reign that was not lossless. In a ring a restarted server comes first if the master's tail would stop a reader (R2).
 *
 * Happy path: that of a failover: REVOKE closes it once more (F2) and stops its ackers, its reign is ended and another
 * one begins, under the next epoch; an acker attaches, OPEN, REPOINT. No server is quarantined. Failure modes: an acker
 * has transactions that the master lacks (it lost data: the plan fails at REVOKE, the next one promotes the acker); no
 * acker attaches. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/doubt.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/restarted.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"
#include "plan/rules/work.h"

static bool can_anybody(const struct work *w)
{
    const char *of_master = facts_of(w, w->cluster->master)->binlog;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (choose_problem(w, i) != NULL) continue;
        if (!restarted_has_forgotten(w, i)) return true;
        if (!failover_leaves_tail(w, of_master, facts_of(w, i)->executed)) continue;
        MARK(reopen_yields_for_reader);
        return true;
    }
    return false;
}

/* True when acknowledged transactions may be on the restarted master alone, because no acker proved its last reign:
 * another server would first have to fetch them from it. */
static bool has_more(const struct work *w)
{
    const struct fsm_reign *own = fsm_reign_current(w->cluster);
    const char *its = facts_of(w, w->cluster->master)->binlog;
    if (own == NULL || own->lossless) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->cluster->master || choose_problem(w, i) != NULL) continue;
        if (!position_contains(w->cluster->flavour, choose_received(w, i), its)) continue;
        if (!overrun_hides_master(w, i)) return false;
        MARK(reopen_sees_through_tail);
    }
    MARK(reopen_has_more);
    return true;
}

/* True when the failover ended because its candidate would keep the clients waiting. */
static bool has_yielded(const struct fsm_plan *failed)
{
    bool is_lost = failed->step == STEP_REVOKE && phrase_has(failed->reason, PHRASE_candidate_lost);
    if (failed->by_operator && is_lost) return true; /* No other server replaces an operator's choice. */
    return phrase_has(failed->reason, PHRASE_none_attaches) || phrase_has(failed->reason, PHRASE_master_is_back) ||
           phrase_has(failed->reason, PHRASE_candidate_is_slow);
}

/* True when a former master has begun to follow the master since that failover, and so reaches it. */
static bool has_new_follower(const struct work *w, const struct fsm_plan *failed)
{
    const struct fsm_plan *p = work_newest_ended(w, PLAN_REJOIN);
    if (p == NULL || p->state != PLAN_STATE_FINISHED || p->token < failed->token) return false;
    return p->to == w->cluster->master && failed->epoch > w->cluster->epoch;
}

bool reopen_may_begin(const struct work *w)
{
    return !w->cluster->paused && !fsm_awaits_confirmation(w->cluster);
}

bool reopen_is_due(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_FAILOVER);
    bool is_of_now = last != NULL && text_equal(last->verdict, diagnosis_name(DIAGNOSIS_RESTARTED));
    /* The two ways alternate: after a failed failover to another server the master itself is tried, and the reverse. */
    if (is_of_now && last->state == PLAN_STATE_FAILED) return last->from != last->to || has_new_follower(w, last);
    bool is_of_master = last != NULL && last->state == PLAN_STATE_FAILED && last->epoch > w->cluster->epoch;
    if (is_of_master && has_yielded(last)) return true;
    if (!can_anybody(w)) return true;
    if (restarted_too_often(w)) return false; /* A busy master has more after each crash, and would stay for ever. */
    /* The other replicas may have the backlog of that candidate; the master has none. */
    if (is_of_master && (last->step == STEP_APPLY || last->step == STEP_CATCH_UP)) return true;
    return has_more(w);
}

/* True when it still replicates: the channel from its time as a replica stays when its failover could not clear it. */
static bool replicates(const struct view_facts *f)
{
    for (uint8_t c = 0; c < f->channels_n && c < VIEW_CHANNELS_MAX; c++) {
        if (f->channels[c].io != VIEW_IO_NO || f->channels[c].applier) return true;
    }
    return false;
}

bool reopen_is_fit(const struct work *w, uint8_t master)
{
    const struct view_facts *f = facts_of(w, master);
    const struct fsm_server *s = &w->cluster->servers[master];
    if (!evidence_reached(w->cluster, w->in->view, master)) return false;
    if (!text_equal(f->identity, s->identity)) return false; /* It has other data now. */
    if (evidence_has_other_id(w->cluster, master, f) || ring_would_write_in_other_domain(w, f)) return false;
    if (s->maintenance) return false; /* S7: an operator works on it. */
    if (!doubt_has_all_commits(w, master)) return false; /* S9: its crash may have taken rows. */
    if (!f->read_only || replicates(f)) return false; /* Its position may still move. */
    return f->supported && f->binlog_on && f->log_replica_updates;
}

bool reopen_is_possible(const struct work *w, enum diagnosis_row row)
{
    uint8_t master = w->cluster->master;
    char missing[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(missing);
    if (row != DIAGNOSIS_RESTARTED) return false;
    if (choose_unfinished_successor(w) != FSM_SERVER_NONE) return false;
    const struct fsm_reign *own = fsm_reign_current(w->cluster);
    if (!reopen_is_fit(w, master)) return false;
    if (own == NULL || !choose_master_proves(w, own)) return false; /* It may lack what it has acknowledged. */
    if (!choose_is_provable(w, master, true, &t)) return false;
    return !ackers_are_too_few(w, master, choose_given_up(w));
}

bool reopen_begin(struct work *w)
{
    uint8_t master = w->cluster->master;
    if (!reopen_is_possible(w, w->update->diagnosis.row)) return false;
    MARK(reopen_begins);
    failover_propose(w, master, choose_acker(w, master, choose_given_up(w)));
    return true;
}
