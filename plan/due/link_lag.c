/* A standby site keeps receiving while a server lags: link_lag.h. PURE. G5.
 *
 * What it has not received is lost with the primary site. An acker sends only what it has executed, so the master
 * stands in for one that lags, or that the head does not reach. A head gets a new source only after its whole relay
 * log, so one that lags keeps the old.
 * A ring does neither: there a failover has to wait for a reader of the master (R2). */
#include "plan/due/link_lag.h"

#include "fsm/fork.h"
#include "lib/base/mark.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/rules/head.h"

enum {
    LAG_MS = 5000,    /* Of a source that is left. */
    CLOSE_MS = 1000,  /* Of a server that has caught up. */
    AGAIN_MS = 30000, /* Between two moves to the master, which may refuse the head or be out of its reach. */
    SILENT_MS = 10000, /* Beyond the timeout, of a source to which the head does not get a connection. */
};

bool link_is_ahead_of(const struct work *w, const struct work *from, uint8_t source)
{
    const struct view_facts *reader = ring_master(w, w->in->cluster), *master = ring_master(w, from->in->cluster);
    enum fsm_flavour flavour = w->cluster->flavour;
    char has[FSM_GTID_SIZE], foreign[FSM_GTID_SIZE], its[FSM_GTID_SIZE];
    if (!traits_of(w->cluster)->refuses_replica_ahead || reader == NULL || master == NULL) return false;
    if (reader->ring.ignores_duplicates || source == FSM_SERVER_NONE || !work_reads(from, source)) return false;
    ring_executed(w->cluster, reader, has);
    ring_executed(from->cluster, master, its);
    if (!ring_rest(w->in->state, ring_one(w->in->cluster), has, foreign)) return false;
    if (!position_contains(flavour, its, foreign) || !position_intersect(flavour, has, its)) return false;
    ring_executed_by_source(from->cluster, facts_of(from, source), its);
    return !position_contains(flavour, its, has);
}

static bool lags(const struct work *from, uint8_t server, int64_t limit_ms)
{
    return server != from->cluster->master && facts_of(from, server)->backlog.age_ms > limit_ms;
}

/* True during the pause after a move away from a silent source that has ended in the state 'end'. The pauses grow:
 * each try of a source that is out of reach stops the head for some seconds. */
static bool has_left_silent_source(const struct work *w, enum fsm_plan_state end)
{
    enum { LATELY_MS = 600000, DOUBLINGS_MAX = 4 };
    int64_t newest_ms = LATELY_MS;
    unsigned n = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_LINK || p->state != end || !text_equal(p->verdict, LINK_SOURCE_SILENT)) continue;
        int64_t since_ms = work_since_ms(w, p);
        if (since_ms < newest_ms) newest_ms = since_ms;
        if (since_ms < LATELY_MS && n <= DOUBLINGS_MAX) n++;
    }
    return n > 0 && newest_ms < (int64_t)AGAIN_MS << (n - 1);
}

static bool has_tried_master(const struct work *w)
{
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_LINK || p->state == PLAN_STATE_RUNNING || p->step_at[STEP_REPOINT].us == 0) continue;
        if (text_equal(p->verdict, LINK_SOURCE_LAGS) && work_since_ms(w, p) < AGAIN_MS) return true;
    }
    return false;
}

bool link_is_cut_off(const struct work *w)
{
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), fsm_site_channel(w->cluster));
    if (link == NULL) return false;
    if (link->io == VIEW_IO_NO) return w->plan != NULL && text_equal(w->plan->verdict, LINK_SOURCE_SILENT);
    if (link->io != VIEW_IO_CONNECTING || !link->applier) return false;
    bool is_kept_out = passing_is_login_refused(link->io_errno) || link->io_errno == PASSING_TOO_MANY_CONNECTIONS;
    if (link->io_errno != 0 && link->io_errno / 1000 != 2 && !is_kept_out) return false; /* 2xxx: the network. */
    if (link->idle_ms < (int64_t)w->cluster->timeout_ms + SILENT_MS) return false;
    if (is_kept_out) MARK(standby_is_kept_out_by_source);
    return true;
}

static bool is_to_leave_silent_source(const struct work *w)
{
    return link_is_cut_off(w) && !has_left_silent_source(w, PLAN_STATE_FAILED);
}

/* A new source would start it. A running plan has stopped the receiver itself. */
static bool is_stopped(const struct work *w, const struct view_channel *link)
{
    return w->plan == NULL && link != NULL && link->io_errno == 0 && (!link->applier || link->io == VIEW_IO_NO);
}

/* A site failover gives up within seconds what has not arrived. */
static int64_t lag_limit_ms(const struct work *from)
{
    const struct fsm_plan *plan = fsm_plan_find(from->in->state, from->cluster->plan);
    return plan != NULL && plan->kind == PLAN_SITE_FAILOVER ? CLOSE_MS : LAG_MS;
}

bool link_source_lags(const struct work *from, uint8_t server)
{
    return lags(from, server, lag_limit_ms(from));
}

/* A replica of 'senders' that has what its head has; FSM_SERVER_NONE: there is none. */
static uint8_t find_current_replica(const struct work *from, fsm_set senders)
{
    for (uint8_t i = 0; i < from->cluster->servers_n; i++) {
        if (i != from->cluster->master && fsm_set_has(senders, i) && !lags(from, i, LAG_MS)) return i;
    }
    return FSM_SERVER_NONE;
}

uint8_t link_avoid_lag(const struct work *w, const struct work *from, uint8_t now, uint8_t best, fsm_set senders)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    if (channel == NULL || !fsm_site_is_same_set(w->cluster, from->cluster)) return best;
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    uint8_t master = from->cluster->master;
    bool works = link != NULL && link->io_errno == 0 && fsm_set_has(senders, now);
    if (works && link->io == VIEW_IO_YES && link->applier && link->lag_ms > CLOSE_MS && !head_has(w, link->received)) {
        if (now != best) MARK(lagging_head_keeps_source);
        return now;
    }
    if (works && lags(from, best, CLOSE_MS) && (!lags(from, now, lag_limit_ms(from)) || is_stopped(w, link)))
        return now;
    bool is_donor = fsm_site_is_standby(from->cluster); /* Of a new primary site, whose clients wait. */
    bool may_stay = works && (now == master || (is_donor && !lags(from, now, LAG_MS)));
    if (may_stay && has_left_silent_source(w, PLAN_STATE_FINISHED)) return now;
    uint8_t replica = is_donor ? find_current_replica(from, senders) : FSM_SERVER_NONE;
    if (replica != FSM_SERVER_NONE && now == master && best == master && is_to_leave_silent_source(w)) {
        MARK(new_primary_leaves_unreachable_head);
        return replica;
    }
    if (now == master || !fsm_set_has(senders, master) || has_tried_master(w)) return best;
    if (now == best && is_to_leave_silent_source(w)) {
        MARK(standby_leaves_unreachable_acker);
        return master;
    }
    bool is_refused = now == best && link != NULL && passing_source_refuses(link->io_errno);
    if (is_refused ? !link_is_ahead_of(w, from, best) : !lags(from, best, lag_limit_ms(from))) return best;
    MARK(standby_passes_lagging_acker);
    return master;
}
