/* The cause of a replica's stop: plan/rules/stopped.h. PURE.
 *
 * A server does not say who stopped its threads. But each verb first stores the token of its plan there, and a spared
 * replica gets no verb. So a stop that no plan explains is an operator's. It counts from the first probe; when it
 * lasts, it is committed (fsm/stopped.c), and then the record decides until the replica is started. */
#include "plan/rules/stopped.h"

#include "fsm/job.h"
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "fsm/site_move.h"
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "model/advice.h"
#include "model/position.h"
#include "plan/due/neutralise.h"
#include "plan/due/received.h"
#include "plan/due/repair.h"
#include "plan/due/returning.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"

enum {
    LASTING_MS = 900,  /* MySQL that shuts down shows stopped threads to one last probe. */
    PENDING_MS = 3000, /* No command waits longer for the record. */
    LOST_MS = 30000,   /* From a plan that has lost an acker to the DETACH of that one, at most. */
};

/* A restart takes MariaDB's received position, and MySQL's Source_Server_Id. */
bool stopped_by_restart(enum fsm_flavour flavour, const struct view_channel *channel)
{
    if (channel->io != VIEW_IO_NO || channel->applier) return false;
    if (traits_of_flavour(flavour)->restart_forgets_received) return channel->received[0] == '\0';
    return channel->source_server_id == 0;
}

/* True when the plan may have ended between its STOP and its START of a receiver. A STOP can outlast its plan: it waits
 * for a receiver that is connecting. */
static bool may_have_left_stopped(const struct fsm_plan *p)
{
    if (p->state == PLAN_STATE_FINISHED) return false;
    return p->kind == PLAN_DETACH ? text_equal(p->verdict, DETACH_SURPLUS_VERDICT) : fsm_kind_of(p)->stops_receivers;
}

/* True when that move has stopped the server's receiver, and no plan has started it before the DETACH. This needs no
 * clock: those of two leaders may differ by more than LOST_MS. */
static bool is_still_revoked(const struct work *w, const struct fsm_plan *move, const struct fsm_plan *detach)
{
    uint8_t server = detach->from;
    if (!fsm_plan_moves_master(move) || !move->found[server].set) return false;
    FOR_EACH_PLAN(w, p) {
        if (p->token <= move->token || p->token > detach->token || p->kind == PLAN_DETACH) continue;
        if (fsm_plan_is_promotion(p) || fsm_set_has(fsm_plan_ackers(p), server)) return false;
        if (p->from == server && p->kind != PLAN_ATTACH) return false;
    }
    MARK(detach_hides_move_by_other_clock);
    return true;
}

/* DETACH starts nothing, and its token replaces that of the plan which has stopped the server. */
static bool hides_failed_plan(const struct work *w, const struct fsm_plan *detach)
{
    /* After the reading that showed the restart, a late verb of the plan before may have started the applier alone. */
    if (text_equal(detach->verdict, STOPPED_RESTARTED_VERDICT)) {
        MARK(detach_hides_late_start);
        return true;
    }
    if (!text_equal(detach->verdict, STOPPED_LOST_VERDICT)) return text_equal(detach->verdict, STOPPED_LEFT_VERDICT);
    FOR_EACH_PLAN(w, p) {
        if (p->token >= detach->token) continue;
        if (!may_have_left_stopped(p)) continue;
        bool is_recent = detach->started.us / 1000 - p->ended.us / 1000 <= LOST_MS;
        if (!is_recent && !is_still_revoked(w, p, detach)) continue;
        if (fsm_plan_moves_master(p) || p->from == detach->from || p->acker == detach->from) return true;
    }
    return false;
}

/* A site failover ends the running plan, and its fence replaces the token of that one on every server. */
static bool hides_interrupted_plan(const struct work *w, const struct fsm_plan *fence)
{
    const struct fsm_plan *failover = fence->kind == PLAN_CLOSE ? work_find_plan(w, w->cluster->site.failover) : fence;
    if (failover == NULL) return false;
    FOR_EACH_PLAN(w, p) {
        if (p->token >= failover->token) continue;
        if (!may_have_left_stopped(p)) continue;
        if (failover->started.us / 1000 - p->ended.us / 1000 > LOST_MS) continue;
        MARK(site_fence_hides_plan);
        return true;
    }
    return false;
}

/* True when the plan has stored its token on the server, and has left a stopped receiver there as it was. */
static bool leaves_receiver_alone(const struct fsm_plan *p, uint8_t server)
{
    if (p->kind == PLAN_NEUTRALISE) return !neutralise_leaves_stopped(p, server) && p->state == PLAN_STATE_FINISHED;
    if (p->kind == PLAN_CLOSE) return !text_equal(p->verdict, FSM_OLD_PRIMARY);
    if (p->kind == PLAN_LINK) return true;
    if (p->state != PLAN_STATE_FINISHED) return false;
    return p->kind == PLAN_TUNE || (p->kind == PLAN_REOPEN && !fsm_set_has(fsm_plan_ackers(p), server));
}

/* The newest plan before 'later' that may have reached the server; NULL: none is kept. */
static const struct fsm_plan *find_previous(const struct work *w, const struct fsm_plan *later, uint8_t server)
{
    const struct fsm_plan *previous = NULL;
    FOR_EACH_PLAN(w, p) {
        bool has_part = fsm_plan_is_promotion(p) || p->from == server || fsm_set_has(fsm_plan_ackers(p), server);
        if (p->token < later->token && has_part && (previous == NULL || p->token > previous->token)) previous = p;
    }
    return previous;
}

/* PROTECT stops no applier. One that is stopped may be that of a failed candidate, whose flag it has switched off; also
 * when a later failover has revoked that server, and could not repoint it. */
static bool hides_stopped_applier(const struct work *w, const struct fsm_plan *p, uint8_t server)
{
    if (p->kind != PLAN_PROTECT || facts_of(w, server)->channels[0].applier) return false;
    const struct fsm_plan *previous = find_previous(w, p, server);
    if (previous == NULL || !fsm_plan_moves_master(previous)) return false;
    if (previous->state == PLAN_STATE_FINISHED) {
        if (!previous->found[server].set) return false;            /* Its channel does not show who stopped it. */
        if (fsm_set_has(fsm_plan_ackers(p), server)) return false; /* It has replicated since. */
        MARK(protect_hides_finished_move);
        return true;
    }
    if (previous->to != server) return false;
    MARK(protect_hides_failed_candidate);
    return true;
}

/* The last plan that had to do with its receiver: that of its token, or one that this token hides. NULL: not kept. */
static const struct fsm_plan *find_last_plan(const struct work *w, uint8_t server)
{
    const struct fsm_plan *p = work_find_plan(w, facts_of(w, server)->token), *previous = NULL;
    if (p != NULL && hides_stopped_applier(w, p, server)) return find_previous(w, p, server);
    while (p != NULL && leaves_receiver_alone(p, server) && (previous = find_previous(w, p, server)) != NULL) {
        MARK(token_hides_plan);
        p = previous;
    }
    return p;
}

static bool is_site_fence(const struct fsm_plan *p)
{
    return p->kind == PLAN_SITE_FAILOVER || text_equal(p->verdict, FSM_OLD_PRIMARY);
}

/* True when the plan replaces the token of a server without asking why its receiver is stopped, and leaves it so. */
static bool hides_repointing(const struct fsm_plan *p)
{
    return is_site_fence(p) || text_equal(p->verdict, STOPPED_LOST_VERDICT);
}

/* The last plan, or the one behind the fence of a site failover or the DETACH of a lost acker. */
static const struct fsm_plan *find_repointing_plan(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = find_last_plan(w, server), *p = last, *detach = NULL;
    if (p == NULL || !hides_repointing(p)) return p;
    while (p != NULL && (hides_repointing(p) || leaves_receiver_alone(p, server))) {
        if (text_equal(p->verdict, STOPPED_LOST_VERDICT)) detach = p;
        p = find_previous(w, p, server);
    }
    bool is_finished_move = p != NULL && fsm_plan_moves_master(p) && p->state == PLAN_STATE_FINISHED;
    /* It may be days older than the DETACH. Only if it has revoked the server does the channel show who stopped it. */
    if (detach != NULL && !(is_finished_move && p->found[server].set)) return detach;
    if (is_site_fence(last) && is_finished_move) MARK(site_fence_hides_move);
    return p;
}

/* PROTECT restarts the receivers of other replicas, and does not wait for one that has to execute its relay log. */
static bool is_left_by_protect(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = &facts_of(w, server)->channels[0];
    if (w->cluster->servers[server].stopped != fsm_thread_none) return false; /* That plan has only detached it, */
    if (ch->io_errno != 0) return false;                                      /* and also one that was refused. */
    if (ch->io == VIEW_IO_NO && ch->applier) MARK(stopped_by_protect);
    return ch->applier;
}

/* DETACH and REOPEN may finish without their verb DETACH. That one may then have ended behind its STOP, which waits for
 * a master that is cut off: the next statement would have switched the flag off. */
static bool has_torn_detach(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct fsm_plan *p = work_find_plan(w, f->token);
    if (p == NULL || !f->replica_enabled || !f->channels[0].applier) return false;
    if (w->cluster->servers[server].stopped != fsm_thread_none) return false;
    if (p->kind == PLAN_DETACH) return !text_equal(p->verdict, STOPPED_RECEIVER_VERDICT);
    return p->kind == PLAN_REOPEN && !fsm_set_has(fsm_plan_ackers(p), server);
}

bool stopped_by_plan(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct fsm_plan *p = find_last_plan(w, server);
    if (f->has_resumed) return false;
    if (has_torn_detach(w, server)) {
        MARK(stopped_by_torn_detach);
        return true;
    }
    /* The plans of other clusters have displaced its record. Only a move that did not finish leaves such an epoch. */
    if (p == NULL) return f->fence_epoch > w->cluster->epoch;
    if (p->kind == PLAN_NEUTRALISE) return neutralise_leaves_stopped(p, server);
    if (p->kind == PLAN_PROTECT) return is_left_by_protect(w, server);
    if (text_equal(p->verdict, STOPPED_APPLIER_VERDICT)) return f->channels[0].applier;
    if (p->kind == PLAN_DETACH && may_have_left_stopped(p)) return f->channels[0].applier; /* It stops no applier. */
    if (p->kind == PLAN_DETACH) return hides_failed_plan(w, p);
    if (is_site_fence(p)) return hides_interrupted_plan(w, p);
    return fsm_kind_of(p)->stops_receivers && (p->state != PLAN_STATE_FINISHED || p->kind == PLAN_HALT);
}

/* After a restart FOLLOW starts the receiver only when the relay log is executed, and may end before. That log can have
 * the reign row, or the server has executed that row before a restart during the plan. */
static bool is_draining_after_restart(const struct work *w, uint8_t server, const struct fsm_plan *promotion)
{
    const struct view_facts *f = facts_of(w, server);
    char executed[FSM_GTID_SIZE];
    if (!f->channels[0].applier || !received_before_restart(w, server)) return false;
    (void)TEXT_COPY(executed, f->executed);
    errant_leave_out(w, executed);
    if (position_contains(w->cluster->flavour, promotion->target, executed)) return true;
    /* By two clocks. A difference matters only if an operator starts the applier alone after a restart that close. */
    if ((int64_t)f->started_s > promotion->ended.us / 1000000) return false;
    MARK(stopped_after_restart_in_plan);
    return true;
}

/* True when the server has not executed the reign row of that promotion. */
static bool is_before_reign_row(const struct work *w, const struct view_facts *f, const struct fsm_plan *promotion)
{
    int64_t row_age_ms = (w->in->wall.us - promotion->step_at[STEP_ESTABLISH].us) / 1000; /* That step writes it. */
    if (row_age_ms > 0 && f->unmoved_ms > row_age_ms) {
        MARK(stopped_before_reign_row);
        return true;
    }
    /* The clock may have jumped, and a report has none. Without any row the server may filter them, or hide them. */
    uint64_t last = filter_last_reign(f);
    if (last == 0 || last >= promotion->epoch || !filter_lacks_reign(w, f, promotion->epoch)) return false;
    MARK(stopped_without_reign_row);
    return true;
}

/* A backlog may outlast the record of that plan; the epoch on the server stays. */
bool stopped_awaits_repointing(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, server);
    if (server == c->master || f->channels_n != 1 || f->channels[0].io != VIEW_IO_NO || f->has_resumed) return false;
    const struct fsm_plan *p = find_repointing_plan(w, server);
    if (p == NULL) return f->fence_epoch >= c->epoch && evidence_feed(c, f) == NULL;
    if (!fsm_plan_is_promotion(p)) return false;
    if (p->to >= c->servers_n) return false;
    if (evidence_channel_from(c, f, p->to) == NULL) return true;
    /* It may have followed the candidate before, or the verb has ended between CHANGE and START. Once repointed it
     * receives the reign row, which is past the target. */
    if (p->kind != PLAN_FAILOVER && p->kind != PLAN_SWITCHOVER) return false;
    if (p->from == p->to && !p->found[server].set) return true; /* Unrevoked, it got that row by its old channel. */
    if (p->kind == PLAN_FAILOVER && c->replicas_from_backup && !p->found[server].set) { /* So it does in a chain. */
        MARK(stopped_late_in_chain);
        return true;
    }
    char received[FSM_GTID_SIZE];
    (void)TEXT_COPY(received, f->channels[0].received);
    errant_leave_out(w, received); /* The target has none of them either. */
    if (position_contains(c->flavour, p->target, received)) {
        MARK(stopped_within_target);
        return true;
    }
    /* MariaDB names the last writer. More than the target, but not by the new master, is the old master's tail. */
    bool has_row = traits_of(c)->has_gtid_domains && p->fence != FENCE_NOT_NEEDED && !fsm_site_stays_closed(c);
    if (has_row && !position_is_own(c->flavour, received, p->target, c->servers[p->to].server_id)) {
        MARK(stopped_with_old_tail);
        return true;
    }
    /* The old master of a switchover passes the row on. But CHANGE has emptied the name of the source's binary log. */
    if (f->channels[0].source_log[0] == '\0') {
        MARK(stopped_after_change);
        return true;
    }
    if (is_draining_after_restart(w, server, p)) {
        MARK(stopped_while_draining);
        return true;
    }
    /* It may have more than the target: an errant transaction of the candidate, which the promotion made valid. */
    return position_contains(c->flavour, f->executed, received) && is_before_reign_row(w, f, p);
}

/* Regent stops an applier only after the receiver, and when all is executed. Only SALVAGE differs: GTID is off. */
static bool is_applier_interrupted(const struct work *w, const struct view_facts *f)
{
    const struct view_channel *ch = &f->channels[0];
    if (ch->applier || !ch->gtid) return false;
    return ch->io != VIEW_IO_NO || !position_contains(w->cluster->flavour, f->executed, ch->received);
}

/* Plan DISCARD stops both threads of its server at once, with whatever backlog. */
static bool is_left_by_discard(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct fsm_plan *p = work_find_plan(w, o->facts.token);
    if (p == NULL || p->kind != PLAN_DISCARD || p->from != server || p->state == PLAN_STATE_FINISHED) return false;
    if (p->state == PLAN_STATE_RUNNING) return true;
    return work_since_ms(w, p) <= o->facts.stopped_ms + o->ok_age_ms + PLAN_LAST_VERB_MS; /* Else an operator did. */
}

static bool is_unexplained(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    if (server == w->cluster->master || s->state == SERVER_NEW || fsm_server_is_replaced(s)) return false;
    if (f->channels_n != 1 || !f->read_only) return false;
    if (ch->applier ? ch->io != VIEW_IO_NO || ch->io_errno != 0 : ch->sql_errno != 0) return false;
    if (s->window.phase == WINDOW_RETURNING && !f->has_resumed) return false; /* The operator has handed it back. */
    if (stopped_by_restart(w->cluster->flavour, ch) || is_left_by_discard(w, server)) return false;
    return is_applier_interrupted(w, f) || (!stopped_by_plan(w, server) && !stopped_awaits_repointing(w, server));
}

/* True when a plan DETACH has stopped its receiver, because its applier did not run. */
static bool was_detached_for_applier(const struct work *w, const struct view_facts *f)
{
    const struct fsm_plan *p = f->has_resumed ? NULL : work_find_plan(w, f->token);
    return p != NULL && text_equal(p->verdict, STOPPED_APPLIER_VERDICT);
}

/* True when a recorded stop is over. A thread with an error was started, and has failed. */
static bool is_started(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    if (choose_was_promoted(w, server)) return true;
    if (!evidence_reached(w->cluster, w->in->view, server) || f->channels_n == 0) return false;
    if (evidence_is_foreign(w->cluster, server, f) || stopped_by_restart(w->cluster->flavour, ch)) return false;
    if (!ch->applier && ch->sql_errno == 0) return false;
    if (ch->io != VIEW_IO_NO || ch->io_errno != 0) return true;
    /* The operator has stopped the applier, and a plan the receiver. */
    if (w->cluster->servers[server].stopped != THREAD_APPLIER) return false;
    return was_detached_for_applier(w, f) || stopped_by_plan(w, server) || stopped_awaits_repointing(w, server);
}

bool stopped_by_hand(const struct work *w, uint8_t server)
{
    bool is_recorded = w->cluster->servers[server].stopped != fsm_thread_none;
    return (is_recorded && !is_started(w, server)) || is_unexplained(w, server);
}

bool stopped_applier_by_hand(const struct work *w, uint8_t server)
{
    if (facts_of(w, server)->channels[0].applier || !stopped_by_hand(w, server)) return false;
    if (!neutralise_has_left(w, server)) return true;
    MARK(stopped_by_neutralise);
    return false;
}

bool stopped_is_spared(const struct work *w, uint8_t server)
{
    const struct fsm_plan *p = w->plan;
    if (!stopped_by_hand(w, server)) return false;
    if (p != NULL && fsm_plan_moves_master(p) && (server == p->to || server == p->from)) return false;
    /* A probe may see one thread started before the other, and a discard quarantines whom it spares. */
    if (p != NULL && p->kind == PLAN_DISCARD && facts_of(w, server)->token == p->token) return false;
    if (p != NULL && p->kind != PLAN_FAILOVER && p->kind != PLAN_ADOPT) return true;
    /* A4: the relay log of an acker may have the only copy of acknowledged writes. */
    return !fsm_set_has(choose_ackers(w->cluster) | (p != NULL ? p->revoked : 0), server);
}

bool stopped_has_acker(const struct work *w)
{
    return work_select(w, choose_ackers(w->cluster), stopped_by_hand) != 0;
}

/* --- the record --- */

static bool is_to_record(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    if (w->in->state->version < FSM_VERSION_STOPPED || s->stopped != fsm_thread_none) return false;
    if (!is_unexplained(w, server) || !fsm_stopped_can_begin(w->cluster, server)) return false;
    if (!evidence_reached(w->cluster, w->in->view, server) || !text_equal(f->identity, s->identity)) return false;
    if (fsm_job_holds(&s->job) || returning_is_being_rebuilt(s)) return false; /* Its agent stops the threads. */
    if (s->state != SERVER_MEMBER && f->channels[0].applier) return false; /* Plans leave such a receiver stopped. */
    return !neutralise_has_left(w, server) && !choose_was_promoted(w, server);
}

bool stopped_is_pending(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (is_to_record(w, i) && facts_of(w, i)->stopped_ms < PENDING_MS) return true;
    }
    return false;
}

/* A new leader's last reading may be from before the stop. */
static bool is_to_end(const struct work *w, uint8_t server)
{
    if (w->cluster->servers[server].stopped == fsm_thread_none || !is_started(w, server)) return false;
    return evidence_is_after(evidence_self(w->in->view, server), w->in->led_ms);
}

static void propose(struct work *w, uint8_t server, enum fsm_thread thread)
{
    struct fsm_cmd_stopped *c = &work_propose(w, CMD_STOPPED)->u.stopped;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    (void)TEXT_COPY(c->server, work_name(w, server));
    c->thread = thread;
}

void stopped_step(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n && !w->update->propose; i++) {
        const struct view_facts *f = facts_of(w, i);
        if (is_to_end(w, i)) {
            propose(w, i, fsm_thread_none);
        } else if (is_to_record(w, i)) {
            work_look_again(w);
            if (f->stopped_ms < LASTING_MS || !work_is_read_since(w, i)) continue;
            if (work_may_be_in_verb(w, i)) { /* On a slow disk seconds lie between a STOP and the next START. */
                MARK(stop_may_be_in_verb);
                continue;
            }
            propose(w, i, f->channels[0].applier ? THREAD_RECEIVER : THREAD_APPLIER);
        }
    }
}

/* --- texts --- */

const char *stopped_words(const struct work *w, uint8_t server)
{
    bool is_recorded = w->cluster->servers[server].stopped != fsm_thread_none;
    return is_recorded || facts_of(w, server)->stopped_ms >= LASTING_MS ? "stopped by hand" : "last seen stopped";
}

void stopped_add_recorded(const struct work *w, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (w->cluster->servers[i].stopped == fsm_thread_none) continue;
        text_addf(t, "%s was stopped by hand before, and stays so\n", work_name(w, i));
    }
}

void stopped_add_needed(const struct work *w, struct text *t)
{
    if (!ackers_are_too_few(w, w->cluster->master, 0)) return;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_facts *f = facts_of(w, i);
        if (!stopped_by_hand(w, i) || f->channels[0].delay_s > 0) continue;
        text_addf(t, "; %s %s", work_name(w, i),
                  ADVICE(f, "was stopped by hand: save what you need from it, then ", ADVICE_START, " there"));
        return;
    }
}

void stopped_add_ackers(const struct work *w, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(choose_ackers(w->cluster), i) || !stopped_by_hand(w, i)) continue;
        text_addf(t, "%s: %s, but a semi-sync replica: its relay log has acknowledged writes, and is executed\n",
                  work_name(w, i), stopped_words(w, i));
    }
}

void stopped_add_warning(const struct work *w, uint8_t server, struct text *t)
{
    const struct fsm_cluster *c = w->cluster;
    if (!stopped_by_hand(w, server)) return;
    if (!stopped_is_spared(w, server)) {
        text_add(t, "; until another replica replaces it as semi-sync replica, a failover would execute its relay log");
        return;
    }
    uint8_t to = choose_candidate(w, c->backup, choose_reached(w));
    if (to == FSM_SERVER_NONE || c->durability == DURABILITY_ASYNC) return;
    if (facts_of(w, server)->channels[0].delay_s > 0) return; /* It would be no acker if it ran. */
    if (choose_acker(w, to, 0) != FSM_SERVER_NONE && !ackers_are_too_few(w, to, 0)) return;
    text_addf(t, "; it is the only possible semi-sync replica of the successor %s, so until then %s", work_name(w, to),
              fsm_durability_now(c) == DURABILITY_LOSSLESS ? "no failover is possible"
                                                           : "that one would be unprotected");
}
