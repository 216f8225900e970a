/* Replicas that have executed a part of the tail of a replaced master: overrun.h. PURE. */
#include "plan/rules/overrun.h"

#include "fsm/fork.h"
#include "fsm/job.h"
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "fsm/site.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/neutralise.h"
#include "plan/due/returning.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/ring.h"

static bool has_replaced(const struct fsm_plan *p)
{
    if (p->kind != PLAN_FAILOVER) return false;
    if (p->fence == FENCE_NOT_NEEDED) return false; /* A head leaves no tail. */
    return (p->step == STEP_REPOINT || p->step == STEP_DONE) && p->from != FSM_SERVER_NONE && p->from != p->to;
}

static bool has_replaced_earlier(const struct fsm_plan *end, const struct fsm_plan *p)
{
    return end->token < p->token && end->from == p->to && (has_replaced(end) || end->kind == PLAN_ADOPT);
}

/* The last tail that was saved of the server that 'p' promotes; NULL: none. */
static const struct fsm_salvage *find_earlier_salvage(const struct work *w, const struct fsm_plan *p)
{
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, w->cluster, p->to);
    if (saved == NULL || saved->id >= p->token) return NULL;
    return overrun_is_of_other_data(w->cluster, saved, p->target) ? NULL : saved;
}

bool overrun_has_lost_earlier_reign(const struct work *w, uint8_t server, uint64_t before)
{
    FOR_EACH_PLAN(w, end) {
        if (!fsm_plan_is_promotion(end) || end->from != server || end->to == server) continue;
        FOR_EACH_PLAN(w, p) {
            if (p->token <= end->token || p->token >= before || !has_replaced(p) || p->to == server) continue;
            if (!position_contains(w->cluster->flavour, p->target, end->target)) return true;
        }
    }
    return false;
}

/* True when the server that 'p' promotes may have had a tail before. That leaves no salvage if a start has cut it from
 * the binary log, or a rebuild has removed it unread. */
static bool may_have_lost_tail(const struct work *w, const struct fsm_plan *p)
{
    FOR_EACH_PLAN(w, end) {
        if (has_replaced_earlier(end, p)) return true;
    }
    return find_earlier_salvage(w, p) != NULL || overrun_has_lost_earlier_reign(w, p->to, p->token);
}

/* MySQL. If no manager has read that server, its replicas may know. */
static const char *find_uuid(const struct work *w, uint8_t server)
{
    const struct view_facts *last = evidence_last_facts(w->in->view, server);
    if (last->set && !evidence_is_foreign(w->cluster, server, last)) return last->mysql.uuid;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, i), server);
        if (ch != NULL && ch->source_uuid[0] != '\0') return ch->source_uuid;
    }
    return "";
}

/* True unless 'position' is known to have no GTID of the replaced master beyond the target. Once its tail is gone, that
 * server gives those GTIDs out again, also as a replica: a FLUSH is enough, and the master then gets them empty. */
static bool may_have_gtid_of_replaced(const struct work *w, const char *position, const struct fsm_plan *end)
{
    const char *uuid = find_uuid(w, end->from);
    struct gtid_set beyond, target;
    if (uuid[0] == '\0') return true;
    if (gtid_set_parse(&beyond, position) != 0 || gtid_set_parse(&target, end->target) != 0) return true;
    return gtid_set_subtract(&beyond, &target) != 0 || gtid_set_has_uuid(&beyond, uuid);
}

/* True when each master since that failover began with all of 'position', so none has used those GTIDs again. */
static bool is_kept_since(const struct work *w, const char *position, const struct fsm_plan *end)
{
    bool has_present_master = false;
    if (end->was_kept) return false; /* Later plans may be forgotten. */
    FOR_EACH_PLAN(w, p) {
        if (p->token <= end->token || !fsm_plan_is_promotion(p) || p->target[0] == '\0') continue;
        if (p->kind == PLAN_ADOPT) return false; /* Its target has what that master wrote before it was adopted. */
        if (!position_contains(w->cluster->flavour, p->target, position)) return false;
        has_present_master |= p->epoch == w->cluster->epoch;
    }
    if (has_present_master) MARK(overrun_kept_by_later_masters);
    return has_present_master;
}

/* MySQL: an errant transaction of the candidate is beyond the target too, and its promotion has made it valid. */
static bool has_only_successors(const struct work *w, const struct view_facts *f, const struct fsm_plan *end)
{
    const struct fsm_cluster *c = w->cluster;
    if (!traits_of(c)->has_gtid_sets) return false;
    bool is_present = end->epoch == c->epoch && end->to == c->master;
    if (!is_present && !(has_replaced(end) && is_kept_since(w, f->binlog, end))) return false;
    if (may_have_lost_tail(w, end)) return false; /* Equal GTIDs may be other transactions. */
    if (!work_reads(w, c->master)) return false;
    if (!position_contains(c->flavour, facts_of(w, c->master)->binlog, f->binlog)) return false;
    if (may_have_gtid_of_replaced(w, f->binlog, end)) {
        MARK(overrun_gtid_of_tail_is_used_again);
        return false;
    }
    MARK(overrun_has_only_successors);
    return true;
}

/* The former master may have been promoted again, and write under the same numbers. But then the replica has the row of
 * the reign in between. */
static bool is_past(const struct work *w, const struct view_facts *f, const struct fsm_plan *end)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    if (f->reigns_denied || !filter_lacks_reign(w, f, end->epoch)) return false;
    if (!position_contains(flavour, f->binlog, end->target)) return false; /* It is behind. */
    /* An undo would not cover its own writes. */
    if (position_has_own(flavour, f->binlog, end->target, f)) return false;
    if (!position_is_own(flavour, f->binlog, end->target, w->cluster->servers[end->from].server_id)) return false;
    return !has_only_successors(w, f, end);
}

/* The candidate of a failed failover may have written its reign row. The tail then begins at the target of that
 * attempt, since the target of the next one has the row. */
static bool may_have_written_row(const struct fsm_plan *p)
{
    if (p->kind != PLAN_FAILOVER || p->fence == FENCE_NOT_NEEDED) return false;
    return (p->step == STEP_ESTABLISH || p->step == STEP_OPEN) && p->from != FSM_SERVER_NONE && p->from != p->to;
}

/* True when a later failover has replaced the same master, and has kept nothing that the server has beyond the target
 * of 'attempt'. */
static bool is_completed(const struct work *w, const struct view_facts *f, const struct fsm_plan *attempt)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_plan *next = NULL;
    char kept[FSM_GTID_SIZE];
    FOR_EACH_PLAN(w, p) {
        if (has_replaced(p) && p->token > attempt->token && (next == NULL || p->token < next->token)) next = p;
    }
    if (next == NULL || next->from != attempt->from) return false;
    if (!position_contains(c->flavour, next->target, attempt->target)) return false; /* It has accepted a loss. */
    if (traits_of(c)->has_gtid_domains) {
        return !position_is_own(c->flavour, next->target, attempt->target, c->servers[next->from].server_id);
    }
    return TEXT_COPY(kept, next->target) && position_intersect(c->flavour, kept, f->binlog) &&
           position_contains(c->flavour, attempt->target, kept);
}

/* It reconnects to the former master when that one starts. On MySQL its tail must not count as errant meanwhile. */
static bool is_fed(const struct work *w, const struct view_facts *f, const struct fsm_plan *end)
{
    if (f->channels[0].io != VIEW_IO_YES) return false;
    return traits_of(w->cluster)->has_gtid_domains || evidence_channel_from(w->cluster, f, end->from) == NULL;
}

const struct fsm_plan *overrun_find(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct fsm_plan *first = NULL;
    if (w->in->state->version < 2 || f->channels_n != 1) return NULL;
    /* Its channel is set up again, which would end a delay. */
    if (!f->read_only || f->outside_n > 0 || f->channels[0].delay_s > 0) return NULL;
    FOR_EACH_PLAN(w, p) {
        if ((!has_replaced(p) && !may_have_written_row(p)) || is_fed(w, f, p)) continue;
        if ((first != NULL && p->token > first->token) || !is_past(w, f, p)) continue;
        if (has_replaced(p) || is_completed(w, f, p)) first = p;
    }
    return first;
}

bool overrun_has_tail_since(const struct work *w, uint8_t server, uint64_t token)
{
    FOR_EACH_PLAN(w, p) {
        if (p->token <= token || !has_replaced(p) || !is_past(w, facts_of(w, server), p)) continue;
        if (p->from == w->cluster->master) MARK(rejoin_has_tail_of_present_master);
        return true;
    }
    return false;
}

bool overrun_may_send_tail(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, server);
    FOR_EACH_PLAN(w, p) {
        if (!has_replaced(p) || filter_last_reign(f) >= p->epoch) continue; /* A tail comes before that row. */
        const struct fsm_finding *found = &p->found[server];
        /* That failover has stopped it before any tail, also if its rows cannot be read. */
        if (found->set && position_contains(c->flavour, p->target, found->received)) continue;
        uint32_t author = c->servers[p->from].server_id;
        if (position_is_own(c->flavour, f->binlog, p->target, author)) return true;
        if (!traits_of(c)->has_gtid_domains) continue; /* A set does not tell a tail from what its successor sent. */
        if (position_is_own(c->flavour, choose_received(w, server), p->target, author)) return true;
    }
    return false;
}

bool overrun_is_undone(const struct work *w, uint8_t server, const struct fsm_plan *end)
{
    const struct fsm_state *state = w->in->state;
    const struct view_facts *f = facts_of(w, server);
    enum fsm_flavour flavour = w->cluster->flavour;
    if (!is_past(w, f, end)) return false;
    for (const struct fsm_salvage *s = state->salvages; s < state->salvages + state->salvages_n; s++) {
        if (!s->is_undone || s->id < end->token || !text_equal(s->cluster, w->cluster->name)) continue;
        if (!text_equal(s->server, work_name(w, end->from)) || !text_equal(s->tail.after, end->target)) continue;
        if (f->channels_n > 0 && !position_contains(flavour, s->tail.until, f->channels[0].received)) continue;
        if (position_contains(flavour, s->tail.until, f->binlog)) return true;
    }
    return false;
}

bool overrun_has_gtid_of(const struct work *w, const char *position, const struct fsm_salvage *s)
{
    MUST(!traits_of(w->cluster)->has_gtid_domains);
    return position_lacks(w->cluster->flavour, position, s->tail.until) <
           position_lacks(w->cluster->flavour, s->tail.after, s->tail.until);
}

/* MariaDB: true when 'position' has a number of the tail that lies beyond 'target'. There are such numbers only if the
 * masters in between have written less than that tail. */
static bool has_number_of(const struct work *w, const char *position, const char *target, const struct fsm_salvage *s)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    return position_lacks(flavour, position, s->tail.until) < position_lacks(flavour, target, s->tail.until);
}

/* The time alone does not decide: the same servers may have been added again, and clocks may be wrong. */
bool overrun_is_of_other_data(const struct fsm_cluster *cluster, const struct fsm_salvage *s, const char *position)
{
    bool is_before_enrolment = (uint64_t)s->time.us < cluster->history.id; /* fsm_history_begin() */
    return is_before_enrolment && !position_contains(cluster->flavour, position, s->tail.after);
}

/* A server uses the GTIDs of its tail again, in the reign that plan 'p' begins. True when 'position' has one of them,
 * old or new. The target shows that the tail is gone: it was undone, or a rebuild has removed it and kept the UUID. */
static bool has_reused(const struct work *w, const char *position, const struct fsm_plan *p)
{
    const struct fsm_state *state = w->in->state;
    if (!fsm_plan_is_promotion(p) || p->fence == FENCE_NOT_NEEDED) return false;
    /* The removal of the old master takes its reign out of the record. */
    bool has_ended_reign = p->ended_reigns_n > 0 || (p->from == FSM_SERVER_NONE && p->kind != PLAN_ADOPT);
    for (const struct fsm_salvage *s = state->salvages; s < state->salvages + state->salvages_n; s++) {
        if (s->id > p->token || !text_equal(s->cluster, w->cluster->name)) continue;
        if (!has_ended_reign || !text_equal(s->server, work_name(w, p->to))) continue;
        if (overrun_is_of_other_data(w->cluster, s, p->target)) continue;
        if (traits_of(w->cluster)->has_gtid_domains) {
            if (p->target[0] == '\0' || !has_number_of(w, position, p->target, s)) continue;
            MARK(overrun_reuses_numbers);
            return true;
        }
        if (overrun_has_gtid_of(w, p->target, s)) continue;
        if (!position_contains(w->cluster->flavour, p->target, s->tail.after)) continue;
        if (overrun_has_gtid_of(w, position, s)) return true;
    }
    return false;
}

static bool was_admitted_since(const struct work *w, uint8_t server, uint64_t token)
{
    FOR_EACH_PLAN(w, p) {
        if (p->kind == PLAN_ADMIT && p->from == server && p->token > token) return true;
    }
    return false;
}

/* MySQL: true when 'position' has a GTID of the candidate of 'p' that it lacked at its promotion. */
static bool has_gtid_beyond_target(const struct work *w, const char *position, const struct fsm_plan *p)
{
    struct gtid_set later, earlier;
    if (gtid_set_parse(&later, position) != 0) return false;
    if (gtid_set_parse(&earlier, p->target) != 0 || gtid_set_subtract(&later, &earlier) != 0) return false;
    /* These are left out of the target, and come before the row of the reign. */
    if (gtid_set_parse(&earlier, neutralise_harmless(w, p->to)) != 0) return false;
    return gtid_set_subtract(&later, &earlier) == 0 && gtid_set_has_uuid(&later, find_uuid(w, p->to));
}

/* MySQL: true when the candidate of 'p' has lost errant transactions, as in a rebuild that kept its server_uuid. They
 * are like a tail then, which the replicas that followed it may have. */
static bool has_lost_errant(const struct work *w, const struct fsm_plan *p)
{
    if (!traits_of(w->cluster)->has_gtid_sets || p->target[0] == '\0') return false;
    FOR_EACH_PLAN(w, judged) {
        if (judged->kind != PLAN_NEUTRALISE || judged->token > p->token) continue;
        /* Without a master the plan records no GTIDs of changed rows. */
        bool is_unnamed = judged->target[0] == '\0' && judged->state == PLAN_STATE_FINISHED && judged->from == p->to;
        if (!is_unnamed && !has_gtid_beyond_target(w, judged->target, p)) continue;
        MARK(overrun_promotes_author_of_lost_errant);
        return true;
    }
    return false;
}

/* True when 'server' may have got a part of such a tail. Any other lacks reign rows for another reason, as after a dump
 * without Regent's schema. */
static bool may_have_got_tail(const struct work *w, uint8_t server, const struct fsm_plan *p)
{
    bool is_listed = false;
    if (p->to == FSM_SERVER_NONE) return false;
    if (has_lost_errant(w, p) && !was_admitted_since(w, server, p->token)) return true;
    FOR_EACH_PLAN(w, end) {
        const struct fsm_finding *found = &end->found[server];
        if (!has_replaced_earlier(end, p)) continue;
        is_listed = true;
        /* Its receiver was stopped before the tail. */
        if (found->set && position_contains(w->cluster->flavour, end->target, found->received)) continue;
        if (!was_admitted_since(w, server, end->token)) return true;
    }
    const struct fsm_salvage *saved = find_earlier_salvage(w, p);
    if (saved == NULL || was_admitted_since(w, server, saved->id)) return false;
    return !is_listed || fsm_site_is_in_set(w->cluster); /* A whole site may have had it. */
}

/* True when 'position' has a GTID, old or new, that such a server gives out after the target of 'p'. Unlike
 * has_reused() this needs no bounds of the tail, and holds for a head too. */
static bool has_later_own(const struct work *w, const char *position, const struct fsm_plan *p)
{
    const struct fsm_cluster *c = w->cluster;
    if (!fsm_plan_is_promotion(p) || p->to == FSM_SERVER_NONE || p->target[0] == '\0') return false;
    if (!may_have_lost_tail(w, p) && !has_lost_errant(w, p)) return false;
    if (traits_of(c)->has_gtid_domains) {
        return position_is_own(c->flavour, position, p->target, c->servers[p->to].server_id);
    }
    return has_gtid_beyond_target(w, position, p);
}

/* The row of an earlier reign may have been lost with a tail, so only the master speaks for it. That of the present
 * reign is on each server that has followed, which matters when the master is lost. */
static bool is_row_in_history(const struct work *w, uint64_t epoch)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool counts = i == w->cluster->master || epoch == w->cluster->epoch;
        if (counts && filter_has_reign(facts_of(w, i), epoch)) return true;
        if (i != w->cluster->master) continue;
        /* The leader may never have read it. A reading from before its reign may show a row that was undone since. */
        const struct view_facts *last = evidence_last_facts(w->in->view, i);
        if (filter_has_reign(last, w->cluster->epoch) && filter_has_reign(last, epoch)) return true;
    }
    return false;
}

/* True when the next row of the server is that of an unfinished failover whose target has nothing of the reign that 'p'
 * began. The old master still counts as the master then, but its row is part of a tail: no server has skipped it. */
static bool has_gone_on_without(const struct work *w, const struct view_facts *f, const struct fsm_plan *p)
{
    const struct fsm_plan *next = NULL;
    if (p->target[0] == '\0') return false; /* It is not known where that reign began. */
    FOR_EACH_PLAN(w, later) {
        if (!fsm_plan_is_promotion(later) || later->epoch <= p->epoch || !filter_has_reign(f, later->epoch)) continue;
        if (next == NULL || later->epoch < next->epoch) next = later;
    }
    if (next == NULL || !may_have_written_row(next) || has_later_own(w, next->target, p)) return false;
    MARK(overrun_row_is_in_tail);
    return true;
}

/* The first of those GTIDs is the row of that reign, so a server that has one without that row has the old one. */
static bool has_old_ones(const struct work *w, uint8_t server, const struct fsm_plan *p)
{
    const struct view_facts *f = facts_of(w, server);
    if (!fsm_plan_is_promotion(p) || p->epoch + FILTER_EPOCHS_SEEN <= w->cluster->epoch) return false;
    if (filter_has_reign(f, p->epoch) || !is_row_in_history(w, p->epoch)) return false;
    if (has_reused(w, f->executed, p)) return true;
    if (!may_have_got_tail(w, server, p)) return false;
    if (has_later_own(w, f->executed, p)) return true;
    /* MariaDB's position names only the last author, which may be a later master by now. */
    return filter_last_reign(f) > p->epoch && !has_gone_on_without(w, f, p);
}

/* A head needs a fence if its site has just been the primary. It is not opened, so its row comes long after the target
 * of that plan: only a replica that has all of a later reading of the master must have that row. */
static bool may_still_get_row(const struct work *w, const struct view_facts *f, const struct fsm_plan *p)
{
    const struct view_facts *master = facts_of(w, w->cluster->master);
    bool was_not_opened = p->state == PLAN_STATE_FINISHED && p->step_at[STEP_OPEN].us == 0;
    if (!fsm_site_is_in_set(w->cluster) || p->kind != PLAN_FAILOVER || !was_not_opened) return false;
    MARK(overrun_head_was_fenced);
    if (w->plan != NULL || !work_is_read_since(w, w->cluster->master)) return true;
    return !filter_has_reign(master, p->epoch) || !position_contains(w->cluster->flavour, f->executed, master->binlog);
}

/* A replica that has the tail, and reconnects only after the promotion, skips the new transactions. */
static bool has_skipped(const struct work *w, uint8_t server, const struct fsm_plan *p)
{
    const struct view_facts *f = facts_of(w, server);
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (!has_old_ones(w, server, p) || !position_contains(w->cluster->flavour, f->executed, p->target)) return false;
    /* Without a salvage to match, it may only have what was written on the candidate before that row. */
    bool lags = reign != NULL && !position_contains(w->cluster->flavour, f->executed, reign->since);
    if (lags && !has_reused(w, f->executed, p)) return false;
    return !may_still_get_row(w, f, p);
}

static bool may_have_old_ones(const struct work *w, const struct view_facts *f)
{
    /* MySQL's rows are not always read. On MariaDB such a replica skips all later ones, and may have none. */
    if (traits_of(w->cluster)->has_gtid_domains || f->reigns[0] != '\0') return true;
    if (!f->reigns_read) return false;
    FOR_EACH_PLAN(w, p) { /* The row that it has skipped may be the first of the cluster. */
        if (fsm_plan_is_promotion(p) && p->to != FSM_SERVER_NONE && has_lost_errant(w, p)) return true;
    }
    return false;
}

static bool began_as_head(const struct work *w)
{
    FOR_EACH_PLAN(w, p) {
        if (fsm_plan_is_promotion(p) && p->epoch == w->cluster->epoch) return p->fence == FENCE_NOT_NEEDED;
    }
    return false;
}

/* A head writes its reign row only when its site becomes the primary, so the target of its promotion says nothing. The
 * proof of the open reign lies behind that row. */
static bool has_skipped_opening(const struct work *w, const struct view_facts *f)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_reign *reign = fsm_reign_current(c);
    if (!fsm_site_is_in_set(c) || fsm_site_stays_closed(c) || fsm_is_opening(c)) return false;
    if (reign == NULL || reign->since[0] == '\0' || filter_has_reign(f, c->epoch)) return false;
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, c, c->master);
    if (saved == NULL || !saved->is_undone || !began_as_head(w)) return false;
    if (overrun_is_of_other_data(c, saved, reign->since)) return false;
    if (!is_row_in_history(w, c->epoch) || !position_contains(c->flavour, f->executed, reign->since)) return false;
    MARK(overrun_skips_opening);
    return true;
}

/* False when the head that 'p' has replaced is back in service with all its data: then it had nothing that is lost. */
static bool may_have_had_tail(const struct work *w, const struct fsm_plan *p)
{
    const struct fsm_server *head = &w->cluster->servers[p->from];
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, w->cluster, p->from);
    if (saved != NULL && saved->id > p->token) return true;
    return head->state != SERVER_MEMBER || (head->job.kind == JOB_REBUILD && head->job.id > p->token);
}

/* G5: it has been away since its head was replaced, with more than the next head. A later failover has lost that, and
 * has marked only the former head. Returns that head, or none. */
static uint8_t find_head_beyond_fork(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, server);
    char kept[FSM_GTID_SIZE];
    if (f->token >= c->last_forked || c->last_fork[0] == '\0' || fsm_is_forked(c)) return FSM_SERVER_NONE;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_FAILOVER || p->fence != FENCE_NOT_NEEDED || p->state != PLAN_STATE_FINISHED) continue;
        if (p->token <= f->token || p->token > c->last_forked || p->from == p->to) continue;
        if (p->from == FSM_SERVER_NONE || evidence_channel_from(c, f, p->from) == NULL) continue;
        if (!may_have_had_tail(w, p)) continue;
        if (!TEXT_COPY(kept, c->last_fork) || !position_add(c->flavour, kept, p->target)) continue;
        if (position_lacks(c->flavour, kept, choose_received(w, server)) == 0) continue;
        MARK(overrun_is_beyond_fork);
        return p->from;
    }
    return FSM_SERVER_NONE;
}

/* MariaDB: true when the row of the reign that 'p' began is in its relay log, and will be executed. */
static bool has_row_in_backlog(const struct work *w, uint8_t server, const struct fsm_plan *p)
{
    const struct fsm_cluster *c = w->cluster;
    if (p->to == FSM_SERVER_NONE) return false; /* That master was removed. */
    const struct view_channel *ch = evidence_channel_from(c, facts_of(w, server), p->to);
    if (ch == NULL || !ch->applier || ch->delay_s > 0) return false;
    if (may_have_got_tail(w, server, p)) return false; /* It may be an old transaction of the same master. */
    return position_is_own(c->flavour, ch->received, p->target, c->servers[p->to].server_id);
}

static bool has_other_followed(const struct work *w, uint8_t server, const struct fsm_plan *p)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == server || i == w->cluster->master) continue;
        if (w->cluster->servers[i].state != SERVER_MEMBER || !work_reads(w, i)) continue;
        if (filter_has_reign(facts_of(w, i), p->epoch)) return true;
        if (!has_row_in_backlog(w, i, p)) continue;
        MARK(overrun_row_is_in_backlog);
        return true;
    }
    return false;
}

static bool was_promoted_since(const struct work *w, const struct fsm_plan *end, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_is_promotion(p) || p->epoch < end->epoch || p->epoch > w->cluster->epoch) continue;
        if (p->to == server) return true;
    }
    return false;
}

bool overrun_has_promoted_removed(const struct work *w, const struct fsm_plan *since)
{
    FOR_EACH_PLAN(w, p) {
        if (p->token >= since->token && fsm_plan_is_promotion(p) && p->to == FSM_SERVER_NONE) return true;
    }
    return false;
}

static bool has_more_of_removed(const struct work *w, const char *position, const struct fsm_plan *end)
{
    char part[FSM_GTID_SIZE];
    if (!ring_removed_part(w, position, end->target, part)) return false;
    if (position_contains(w->cluster->flavour, end->target, part) || overrun_has_promoted_removed(w, end)) return false;
    MARK(overrun_has_tail_of_removed);
    return true;
}

/* Not only of the replaced master: its successor may also lack writes of the one before, as just after a switchover. */
static bool has_more_of_others(const struct work *w, const char *position, const struct fsm_plan *end)
{
    const struct fsm_cluster *c = w->cluster;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (!position_is_own(c->flavour, position, end->target, c->servers[i].server_id)) continue;
        if (i != c->master && !was_promoted_since(w, end, i)) return true; /* Else they may be new: has_old_ones(). */
    }
    return has_more_of_removed(w, position, end);
}

/* A switchover leaves no tail, but its old master may be written to before it follows. Without a channel those writes
 * count as received. */
static bool has_writes_after_switchover(const struct work *w, const char *position, const struct fsm_plan *end)
{
    const struct fsm_cluster *c = w->cluster;
    if (end->kind != PLAN_SWITCHOVER || end->step_at[STEP_OPEN].us == 0 || end->from == FSM_SERVER_NONE) return false;
    if (was_promoted_since(w, end, end->from)) return false;
    FOR_EACH_PLAN(w, p) {
        /* A8: it may be open, so it must stay a candidate. */
        if (p->token > end->token && p->to == end->from && may_have_written_row(p)) return false;
    }
    return position_is_own(c->flavour, position, end->target, c->servers[end->from].server_id);
}

/* MariaDB: true when it has missed the reign that 'p' began, and has writes of an old master under those numbers. */
static bool has_old_writes_instead(const struct work *w, uint8_t server, const struct fsm_plan *p)
{
    const struct view_facts *f = facts_of(w, server);
    const struct fsm_cluster *c = w->cluster;
    if (!traits_of(c)->has_gtid_domains || fsm_reign_current(c) == NULL) return false;
    if (f->reigns_denied || filter_has_reign(f, c->epoch)) return false;
    if (p->epoch > c->epoch || filter_has_reign(f, p->epoch)) return false;
    if (has_replaced(p) && has_more_of_others(w, choose_received(w, server), p)) return true;
    return has_writes_after_switchover(w, choose_received(w, server), p);
}

bool overrun_hides_master(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (has_old_writes_instead(w, server, p)) return true;
    }
    return false;
}

/* Without a proof choose_is_errant() sees that only once the old master has followed. */
bool overrun_hides_present_reign(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (!has_old_writes_instead(w, server, p)) continue;
        if (!has_other_followed(w, server, p)) continue; /* Then no replica has anything better. */
        if (p->kind == PLAN_SWITCHOVER) MARK(overrun_written_after_switchover);
        else MARK(overrun_hides_present_reign);
        return true;
    }
    return false;
}

/* Without a reading the state tells: a master has the target of its own promotion, unless it had a tail since. */
static bool master_has_target(const struct work *w, const struct fsm_plan *p)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view *view = w->in->view;
    if (view != NULL && work_reads(w, c->master)) {
        return position_contains(c->flavour, facts_of(w, c->master)->binlog, p->target);
    }
    const struct view_facts *last = view != NULL ? evidence_last_facts(view, c->master) : NULL;
    if (last != NULL && position_contains(c->flavour, last->binlog, p->target)) return true;
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, c, c->master);
    FOR_EACH_PLAN(w, own) {
        if (!fsm_plan_is_promotion(own) || own->epoch != c->epoch || own->to != c->master) continue;
        if (saved != NULL && saved->id > own->token) continue;
        if (position_contains(c->flavour, own->target, p->target)) return true;
    }
    return false;
}

/* MySQL: the new transactions come after the target of that promotion, so a replica without the target has the old
 * ones, even if only in its relay log. It may have no reign row at all. Returns their author, or none. */
static uint8_t find_old_author(const struct work *w, uint8_t server)
{
    const char *received = choose_received(w, server);
    if (!traits_of(w->cluster)->has_gtid_sets || w->cluster->master == FSM_SERVER_NONE) return FSM_SERVER_NONE;
    FOR_EACH_PLAN(w, p) {
        if (p->to == server || !has_later_own(w, received, p)) continue;
        if (!position_contains(w->cluster->flavour, received, p->target) && master_has_target(w, p)) return p->to;
    }
    return overrun_find_reuse(w, facts_of(w, server)->executed, received);
}

uint8_t overrun_find_old_author_for_reader(const struct work *w, const char *received)
{
    char own[FSM_GTID_SIZE];
    if (!traits_of(w->cluster)->has_gtid_sets) return FSM_SERVER_NONE;
    FOR_EACH_PLAN(w, p) {
        if (!has_later_own(w, received, p)) continue;
        /* A reader may lack the rest of the target for good, as what its own cluster has lost. */
        if (!ring_part(w->in->state, ring_one(w->in->cluster), p->target, own)) continue;
        if (position_contains(w->cluster->flavour, received, own) || !master_has_target(w, p)) continue;
        MARK(ring_reader_has_unsaved_tail);
        return p->to;
    }
    return FSM_SERVER_NONE;
}

const char *overrun_problem(const struct work *w, uint8_t server)
{
    const char *problem = "it has undone transactions in place of new ones with the same GTIDs: rebuild it";
    if (facts_of(w, server)->reigns_denied) {
        problem = "Regent cannot read whether it has skipped transactions: grant the probe account SELECT ON regent.*";
    }
    if (find_head_beyond_fork(w, server) != FSM_SERVER_NONE) return "it has transactions that were lost: rebuild it";
    if (ring_replica_has_lost_tail(w, server)) return RING_LOST_TAIL;
    if (overrun_hides_present_reign(w, server)) return "it has transactions of an old master that its successor lacks";
    if (find_old_author(w, server) != FSM_SERVER_NONE) return problem;
    if (!may_have_old_ones(w, facts_of(w, server))) return NULL;
    if (has_skipped_opening(w, facts_of(w, server))) return problem;
    FOR_EACH_PLAN(w, p) {
        if (!has_old_ones(w, server, p)) continue;
        MARK(overrun_is_unfit);
        return problem;
    }
    return NULL;
}

/* A tail comes before the row of the next master, so a server with that row has none left in its relay log. */
static bool lags_since_replacement(const struct work *w, const struct view_facts *f, const struct fsm_plan *p)
{
    if (position_contains(w->cluster->flavour, f->executed, p->target)) return false;
    FOR_EACH_PLAN(w, end) {
        if (end->token > p->token || end->from != p->to || !has_replaced(end)) continue;
        if (filter_last_reign(f) < end->epoch) return true;
    }
    return false;
}

const char *overrun_backlog_problem(const struct work *w, uint8_t server)
{
    if (fsm_set_has(choose_ackers(w->cluster), server)) return NULL; /* It was judged before it was attached. */
    FOR_EACH_PLAN(w, p) {
        if (p->to == server || !has_later_own(w, choose_received(w, server), p)) continue;
        if (!lags_since_replacement(w, facts_of(w, server), p) || !may_have_got_tail(w, server, p)) continue;
        return "its backlog from before a failover may have transactions that were lost: let it apply that first";
    }
    return NULL;
}

bool overrun_relies_on_reign_row(const struct work *w)
{
    const struct view_facts *master = facts_of(w, w->plan->to);
    if (!may_have_old_ones(w, master) || !filter_has_reign(master, w->plan->epoch)) return false;
    FOR_EACH_PLAN(w, p) {
        if (p->epoch != w->plan->epoch) continue;
        if (!has_reused(w, master->executed, p) && !has_later_own(w, master->binlog, p)) continue;
        MARK(overrun_keeps_single_row);
        return true;
    }
    return false;
}

bool overrun_outdates_copy(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (!traits_of(w->cluster)->has_gtid_sets || !fsm_has_unused_copy(s)) return false;
    if ((s->doubt.causes & (DOUBT_BY_COPY | DOUBT_BY_DUMP)) == 0) return false; /* That doubt begins with the swap. */
    FOR_EACH_PLAN(w, p) {
        if (p->token > s->doubt.id && has_reused(w, facts_of(w, server)->executed, p)) return true;
    }
    return false;
}

static bool set_aside_for_good(struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (f->reigns_denied || !may_have_old_ones(w, f)) return false;
    if (server == w->cluster->master || !work_reads(w, server)) return false;
    uint8_t author = has_skipped_opening(w, f) ? w->cluster->master : FSM_SERVER_NONE;
    FOR_EACH_PLAN(w, p) {
        if (author == FSM_SERVER_NONE && has_skipped(w, server, p)) author = p->to;
    }
    if (author == FSM_SERVER_NONE || !work_is_read_since(w, server)) return false;
    struct text reason = work_set_state(w, server, SERVER_QUARANTINED);
    WORK_SAY(w, &reason, has_skipped, work_name(w, author), w->cluster->name, work_name(w, server));
    WORK_WHY(w, "%s has skipped transactions of %s", work_name(w, server), work_name(w, author));
    return true;
}

/* The new transactions come after the target of that promotion, so a server without the target has the old ones. */
uint8_t overrun_find_reuse(const struct work *w, const char *executed, const char *received)
{
    if (!traits_of(w->cluster)->has_gtid_sets || w->in->state->salvages_n == 0) return FSM_SERVER_NONE;
    FOR_EACH_PLAN(w, p) {
        if (w->cluster->master == FSM_SERVER_NONE || !has_reused(w, executed, p)) continue;
        if (!master_has_target(w, p)) continue;
        if (!position_contains(w->cluster->flavour, received, p->target)) return p->to;
    }
    return FSM_SERVER_NONE;
}

bool overrun_keep_out(struct work *w)
{
    if (w->in->state->salvages_n == 0 && w->cluster->last_forked == 0) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (i == w->cluster->master || s->maintenance || !work_reads(w, i)) continue;
        if (s->state != SERVER_MEMBER && !fsm_server_is_errant(s)) continue;
        uint8_t source = overrun_find_reuse(w, facts_of(w, i)->executed, choose_received(w, i));
        if (source == FSM_SERVER_NONE) source = find_head_beyond_fork(w, i);
        if (source == FSM_SERVER_NONE || source == i || overrun_find(w, i) != NULL) continue;
        if (!work_is_read_since(w, i)) continue;
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        WORK_SAY(w, &reason, has_undone, work_name(w, source), w->cluster->name, s->name);
        MARK(overrun_keeps_out);
        WORK_WHY(w, "%s would skip transactions of %s", s->name, work_name(w, source));
        return true;
    }
    return false;
}

/* The failover that has quarantined it only because it was too slow to send its part of the tail; NULL: none. After an
 * unprotected reign that reason may have replaced a graver one, and a client may have received OK. */
static const struct fsm_plan *find_impatient(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct fsm_plan *last = NULL;
    if (s->state != SERVER_QUARANTINED || !phrase_has(s->reason, PHRASE_not_fetched)) return NULL;
    if (s->maintenance || fsm_job_runs(&s->job)) return NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->kind == PLAN_FAILOVER && p->found[server].set && (last == NULL || p->token > last->token)) last = p;
    }
    return last != NULL && has_replaced(last) && returning_find_lossless_end(w, last->from) == last ? last : NULL;
}

uint8_t overrun_find_awaited(const struct work *w, uint8_t server)
{
    const struct fsm_plan *end = find_impatient(w, server);
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    if (end == NULL || w->in->state->version < 2 || !work_reads(w, server)) return FSM_SERVER_NONE;
    if (f->channels_n != 1 || ch->delay_s > 0) return FSM_SERVER_NONE;
    bool is_applying = ch->applier && !position_contains(w->cluster->flavour, f->executed, ch->received);
    if (!is_applying && overrun_find(w, server) != end) return FSM_SERVER_NONE;
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, w->cluster, end->from);
    if (saved == NULL || saved->id < end->token) {
        return fsm_server_is_replaced(&w->cluster->servers[end->from]) ? end->from : FSM_SERVER_NONE;
    }
    return saved->is_undone && (is_applying || overrun_is_undone(w, server, end)) ? end->from : FSM_SERVER_NONE;
}

/* True when the replica has got other clusters' transactions behind the tail that was undone on its old master. */
static bool is_beyond_undone_tail(const struct work *w, const struct view_facts *f, const struct fsm_plan *end)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, c, end->from);
    if (saved == NULL || !saved->is_undone || saved->id < end->token) return false;
    if (!text_equal(saved->tail.after, end->target)) return false;
    /* It may have the only copy of the rest. */
    if (position_is_ahead(c->flavour, f->binlog, saved->tail.until, c->servers[end->from].server_id)) return false;
    if (position_contains(c->flavour, saved->tail.until, f->binlog)) return false; /* It can still rejoin. */
    if (fsm_site_is_in_set(c)) MARK(overrun_goes_on_in_site);
    else MARK(overrun_goes_on_behind_tail);
    return true;
}

/* True when the replaced master may have written the last GTID of the replica in a later reign. The replica then lacks
 * reign rows for another reason, as after a dump without Regent's schema. */
static bool may_be_of_later_reign(const struct work *w, const struct view_facts *f, const struct fsm_plan *end)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    uint32_t author = w->cluster->servers[end->from].server_id;
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_is_promotion(p) || p->token <= end->token || p->to != end->from) continue;
        if (!is_row_in_history(w, p->epoch)) continue; /* A head writes nothing. */
        /* The target of a failover ends with its reign row. */
        bool is_at_row = position_is_own(flavour, p->target, end->target, author) &&
                         position_contains(flavour, f->binlog, p->target);
        if (!is_at_row && !position_is_own(flavour, f->binlog, p->target, author)) continue;
        MARK(overrun_spares_later_reign);
        return true;
    }
    return false;
}

static bool receives_from(const struct work *w, const struct view_facts *f, uint8_t source)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, source);
    return ch != NULL && ch->io == VIEW_IO_YES;
}

/* True when a source in service has accepted it with the tail. It would look sound, or only seem to lag: the source
 * skips that domain until it finds the last GTID of the tail. */
static bool is_accepted_with_tail(const struct work *w, uint8_t server, const struct fsm_plan *end)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, server);
    /* Its site became a standby meanwhile, and may have got that tail back from the primary site. */
    if (end->step_at[STEP_OPEN].us == 0) return false;
    if (may_be_of_later_reign(w, f, end)) return false;
    if (receives_from(w, f, c->master)) {
        MARK(overrun_is_fed_by_master);
        return true;
    }
    if (c->servers[end->from].state != SERVER_MEMBER || !receives_from(w, f, end->from)) return false;
    /* Unless a rebuild or a crash has removed the tail there, the same undo can still repair it. */
    if (overrun_is_undone(w, server, end)) return false;
    MARK(overrun_is_fed_without_undo);
    return true;
}

const struct fsm_plan *overrun_find_lasting(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, server);
    if (!traits_of(c)->has_gtid_domains) return NULL;
    if (c->channels_n == 0 && !fsm_site_is_in_set(c)) return NULL; /* No other cluster's writes get here. */
    FOR_EACH_PLAN(w, end) {
        if (!has_replaced(end) || !is_past(w, f, end)) continue;
        if (is_beyond_undone_tail(w, f, end) || is_accepted_with_tail(w, server, end)) return end;
    }
    return NULL;
}

static bool set_aside_beyond_tail(struct work *w, uint8_t server)
{
    if (server == w->cluster->master || !work_may_touch(w, server) || !work_reads(w, server)) return false;
    if (facts_of(w, server)->outside_n > 0 || !work_is_read_since(w, server)) return false;
    const struct fsm_plan *end = overrun_find_lasting(w, server);
    if (end == NULL) return false;
    struct text reason = work_set_state(w, server, SERVER_QUARANTINED);
    WORK_SAY(w, &reason, ahead_of_master);
    WORK_WHY(w, "%s has transactions of the old master %s that its successor lacks", work_name(w, server),
             work_name(w, end->from));
    return true;
}

bool overrun_set_aside(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        bool is_left = find_impatient(w, i) != NULL;
        if (!work_may_touch(w, i) && !is_left) continue;
        if (set_aside_for_good(w, i) || set_aside_beyond_tail(w, i)) return true;
        const struct fsm_plan *end = fsm_rejoin_is_listed(w->cluster, i, true) ? NULL : overrun_find(w, i);
        if (end == NULL || !work_reads(w, i) || !work_is_read_since(w, i)) continue;
        if (facts_of(w, i)->channels[0].io == VIEW_IO_YES || !overrun_is_undone(w, i, end)) continue;
        if (is_left) MARK(overrun_takes_back_holder);
        if (!has_replaced(end)) MARK(overrun_past_first_attempt);
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        WORK_SAY(w, &reason, overrun, PHRASE_NUMBER(end->token));
        WORK_WHY(w, "%s has transactions that were undone on %s", s->name, work_name(w, end->from));
        return true;
    }
    return false;
}

const struct fsm_plan *overrun_recall(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    uint64_t token = 0;
    if (!fsm_server_has_overrun(s)) return NULL;
    (void)text_to_u64(PHRASE_FIELD(OF_QUARANTINE, s->reason, "token"), &token);
    const struct fsm_plan *p = work_find_plan(w, token);
    return p != NULL && (has_replaced(p) || may_have_written_row(p)) ? p : NULL;
}
