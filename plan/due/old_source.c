/* A replica that a change of master has left on the wrong source: old_source.h. PURE. */
#include "plan/due/old_source.h"

#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/filter.h"

/* --- how it got its present source --- */

/* True when a finished plan after 'move' has given it a source. */
static bool was_placed_after(const struct work *w, uint8_t server, const struct fsm_plan *move)
{
    FOR_EACH_PLAN(w, p) {
        if (p->token <= move->token || p->state != PLAN_STATE_FINISHED) continue;
        if (p->kind == PLAN_FOLLOW ? p->from == server : fsm_plan_moves_master(p) && p->found[server].set) return true;
    }
    return false;
}

/* A plan REOPEN gives a source to its ackers alone. */
static bool has_only_detached(const struct fsm_plan *p, uint8_t server)
{
    if (p->kind != PLAN_REOPEN || fsm_set_has(fsm_plan_ackers(p), server)) return false;
    MARK(follow_sees_past_reopen);
    return true;
}

/* True when its token shows that 'move' or a later plan has given it a source. Some plans keep any source. */
static bool was_pointed_since(const struct work *w, uint8_t server, const struct fsm_plan *move)
{
    uint64_t token = facts_of(w, server)->token;
    const struct fsm_plan *last = fsm_plan_find(w->in->state, token);
    if (last == NULL || token < move->token) return token >= move->token;
    /* A verb stores the token first, and may get no further. */
    if (last->state != PLAN_STATE_FINISHED) return move->found[server].set || was_placed_after(w, server, move);
    if (last->kind == PLAN_NEUTRALISE || last->kind == PLAN_TUNE) return false;
    if (has_only_detached(last, server)) return move->found[server].set || was_placed_after(w, server, move);
    if (move->kind != PLAN_FAILOVER || move->found[server].set) return true;
    /* A failover may lose a replica just after it has stored its token, or list it as acker and never reach it. Such an
     * acker is detached afterwards. */
    return last != move && last->kind != PLAN_DETACH;
}

/* A switchover changes the master when step OPEN is committed, also if it fails then. */
static bool has_moved_master(const struct fsm_plan *p)
{
    if (p->state == PLAN_STATE_RUNNING || !fsm_plan_moves_master(p)) return false;
    return p->state == PLAN_STATE_FINISHED || (p->kind == PLAN_SWITCHOVER && p->step_at[STEP_OPEN].us != 0);
}

/* True when its source was replaced as master by a plan that did not reach it, and is a member again. */
static bool follows_returned_master(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    FOR_EACH_PLAN(w, p) {
        if (!has_moved_master(p) || p->from >= w->cluster->servers_n || p->from == w->cluster->master) continue;
        bool is_member = w->cluster->servers[p->from].state == SERVER_MEMBER;
        if (!is_member || evidence_channel_from(w->cluster, f, p->from) != only_channel(f)) continue;
        if (was_pointed_since(w, server, p)) continue;
        if (p->state != PLAN_STATE_FINISHED) MARK(follow_after_failed_switchover);
        return true;
    }
    return false;
}

/* True when a plan has given it a source since 'move' has failed. */
static bool was_taken_back(const struct work *w, uint8_t server, const struct fsm_plan *move)
{
    const struct fsm_plan *last = fsm_plan_find(w->in->state, facts_of(w, server)->token);
    if (last == NULL || was_placed_after(w, server, move)) return true;
    bool may_keep_source = last->kind == PLAN_NEUTRALISE || last->kind == PLAN_TUNE || last->kind == PLAN_DETACH;
    may_keep_source |= has_only_detached(last, server);
    return last->state == PLAN_STATE_FINISHED && !may_keep_source && !fsm_plan_moves_master(last);
}

uint8_t old_source_find_of_failed_move(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_moves_master(p) || p->state == PLAN_STATE_FINISHED || p->state == PLAN_STATE_RUNNING) continue;
        bool is_candidate = p->to == server;
        uint8_t source = is_candidate ? p->holder : p->to;
        enum fsm_step pointing = is_candidate ? STEP_CATCH_UP : STEP_ESTABLISH;
        if (p->step_at[pointing].us == 0 || f->token < p->token) continue; /* It has not pointed this one. */
        if (source >= w->cluster->servers_n || source == w->cluster->master) continue;
        if (evidence_channel_from(w->cluster, f, source) != only_channel(f) || was_taken_back(w, server, p)) continue;
        if (is_candidate && only_channel(f) != NULL && only_channel(f)->io == VIEW_IO_YES) MARK(follow_leaves_holder);
        return source;
    }
    return FSM_SERVER_NONE;
}

bool old_source_feeds(const struct work *w, uint8_t server)
{
    if (follows_returned_master(w, server)) return true;
    uint8_t source = old_source_find_of_failed_move(w, server);
    if (source == FSM_SERVER_NONE || w->cluster->servers[source].state != SERVER_MEMBER) return false;
    if (!work_reads(w, source)) return false; /* Its last reading may be from before it was promoted. */
    return evidence_feed(w->cluster, facts_of(w, source)) != NULL; /* Until then it may send what the master lacks. */
}

bool old_source_remains(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = only_channel(f);
    if (evidence_feed(w->cluster, f) == ch) {
        /* The old master of a switchover may be the backup now, from which replicas are to receive. */
        const struct fsm_plan *p = work_find_plan(w, f->token);
        return p != NULL && fsm_plan_moves_master(p) && ch->io == VIEW_IO_NO &&
               p->from == w->cluster->backup && evidence_channel_from(w->cluster, f, p->from) == ch;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool is_source = i != server && evidence_channel_from(w->cluster, f, i) == ch;
        if (is_source && (ch->io == VIEW_IO_NO || w->cluster->servers[i].state != SERVER_MEMBER)) return true;
    }
    return follows_returned_master(w, server) || old_source_find_of_failed_move(w, server) != FSM_SERVER_NONE;
}

/* --- what it has received from an old master --- */

/* True when 'p' has replaced its source as master, after the last reign that it has executed. */
static bool has_replaced_source(const struct work *w, const struct fsm_plan *p, const struct view_facts *f)
{
    if (!fsm_plan_is_promotion(p) || p->state != PLAN_STATE_FINISHED || p->from == FSM_SERVER_NONE) return false;
    return evidence_channel_from(w->cluster, f, p->from) != NULL && p->epoch > filter_last_reign(f);
}

bool old_source_has_left_no_tail(const struct work *w, const struct view_facts *f)
{
    bool was_replaced = false;
    FOR_EACH_PLAN(w, p) {
        if (!has_replaced_source(w, p, f)) continue;
        if (!position_contains(w->cluster->flavour, p->target, f->channels[0].received)) return false;
        was_replaced = true;
    }
    return was_replaced;
}

/* S5: true when the master that 'p' has replaced still has all of 'received', with its own transactions beyond the
 * target. A rebuilt MariaDB has the same numbers from its successor. */
static bool keeps_tail(const struct work *w, const struct fsm_plan *p, const char *received)
{
    const struct fsm_server *old = &w->cluster->servers[p->from];
    const char *binlog = facts_of(w, p->from)->binlog;
    if (old->state != SERVER_QUARANTINED) return false;
    if (!work_reads(w, p->from) && !work_has_missed_probe(w, p->from)) return false;
    if (!position_is_own(w->cluster->flavour, binlog, p->target, old->server_id)) return false;
    return position_contains(w->cluster->flavour, binlog, received);
}

uint8_t old_source_find_with_tail(const struct work *w, const struct view_facts *f)
{
    FOR_EACH_PLAN(w, p) {
        if (!has_replaced_source(w, p, f)) continue;
        /* A backlog without a tail is executed: the master may lack the binary logs to send it again. */
        if (position_contains(w->cluster->flavour, p->target, f->channels[0].received)) continue;
        if (keeps_tail(w, p, f->channels[0].received)) return p->from;
    }
    return FSM_SERVER_NONE;
}
