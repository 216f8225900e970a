/* Commits wait although their acker is there: releases them, but none that the acker lacks. PURE.
 *
 * Three causes, one plan (kind FOLLOW, of the acker):
 * - The acker follows as a plain replica: it was restarted and began to replicate by itself, or its flag was switched
 *   off. FOLLOW switches the flag on and restarts the receiver while the applier runs, so that the relay log
 *   stays.
 * - The acker received the waiting transactions, but the acknowledgement was lost, or never sent, as in the first case.
 *   MariaDB does not request it again, and behind two waiting groups of commits nothing new is written that could be
 *   acknowledged. So Regent sends the master the position that the acker has received (verb ACKNOWLEDGE,
 *   mysql/acknowledge.h).
 * - The acker is connected, but the master counts none and sends nothing. MariaDB deadlocks so when its only acker
 *   comes and goes before the thread that reads acknowledgements has run. The connection of ACKNOWLEDGE wakes it.
 *
 * Where enough others acknowledge, an acker that is back leaves A by the same kind of plan, as a plain replica (A2). A
 * replica that acknowledges without being in A becomes one, too (A6). The backup is attached beside its predecessor.
 *
 * An acker that is gone, or that restarted and does not replicate: plan/repair/kind_follow.c, when it is back.
 * Failure modes: the master must be replaced (it ends at once); the acker lacks some of the waiting transactions and
 * receives nothing more (its disk is full): the plan fails and says so, and the next one begins after a pause. */
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/words.h"
#include "plan/due/repair.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/ring.h"
#include "plan/rules/work.h"

enum {
    STALLED_MS = 1000,  /* Without an acknowledgement, while some wait: an acker needs a round trip and one fsync. */
    DEADLOCK_MS = 8000, /* By then another acker, or a plan DEGRADE, would have helped. */
    GIVE_UP_MS = 5000,  /* Of the plan. */
    AGAIN_MS = 1000,    /* Between two that succeeded. */
    YIELD_MS = 1000,    /* Of a step of another plan: one that works is over by then, and ending it costs a pause. */
    UNHEARD_MS = 1000,  /* MySQL's thread that reads acknowledgements looks for new ackers only so often. */
    REPEATS_MAX = 3,    /* Of one acker's acknowledgements, */
    REPEATS_MS = 15000, /* within this time. */
};

/* True when it receives from the master and applies: its receiver can be restarted, and the relay log stays. */
static bool is_receiving(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    if (!work_may_touch(w, server) || !work_reads_replica(w, server)) return false;
    if (ch == NULL || ch->io != VIEW_IO_YES) return false;
    if (!ch->applier) return false; /* With both threads stopped, the start may discard its relay log. */
    return ch->gtid;
}

/* A new head sends nothing to a replica that got more from the old one, so each commit would need a plan. */
static bool is_ahead_of_head(const struct work *w, const struct view_channel *ch)
{
    char heads[FSM_GTID_SIZE];
    if (!fsm_site_stays_closed(w->cluster)) return false;
    if (fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS) return false; /* It may not continue without. */
    ring_executed(w->cluster, facts_of(w, w->cluster->master), heads);
    if (position_contains(w->cluster->flavour, heads, ch->received)) return false;
    MARK(stall_acker_is_ahead_of_head);
    return true;
}

static const char lost[] = "acknowledgement-lost";

/* True when its acknowledgements are lost again and again, and another replica could take its place. To repeat each
 * would slow all commits to one a second, and none would wait long enough for a plan ATTACH. */
static bool is_never_heard(const struct work *w, uint8_t server)
{
    unsigned repeats_n = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_FOLLOW || p->from != server || p->state != PLAN_STATE_FINISHED) continue;
        repeats_n += text_equal(p->verdict, lost) && work_since_ms(w, p) < REPEATS_MS;
    }
    if (repeats_n < REPEATS_MAX || work_reign(w)->k > 1) return false;
    if (facts_of(w, w->cluster->master)->stalled_ms >= DEADLOCK_MS) return false; /* No other has helped. */
    if (!attach_has_successor(w, server)) return false;
    MARK(stall_acker_is_never_heard);
    return true;
}

/* True when commits wait for it though it has all that the master has: their acknowledgement will not come by
 * itself. */
static bool has_what_waits(const struct work *w, uint8_t server)
{
    const struct view_facts *m = facts_of(w, w->cluster->master);
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, server), w->cluster->master);
    if (m->wait_sessions == 0 || m->stalled_ms < STALLED_MS) return false;
    if (ch == NULL || position_is_ahead_of(w->cluster->flavour, ch->received, m)) return false;
    if (is_ahead_of_head(w, ch)) return false;
    return position_contains(w->cluster->flavour, ch->received, m->binlog);
}

/* True when commits wait for it, and the master does not count it though it is connected. */
static bool is_uncounted(const struct work *w, uint8_t server)
{
    const struct view_facts *m = facts_of(w, w->cluster->master);
    if (!traits_of(w->cluster)->ack_thread_deadlocks || m->source_clients > 0) return false;
    if (m->wait_sessions == 0 || m->stalled_ms < DEADLOCK_MS) return false;
    /* A position from before a reset of the binary log would acknowledge commits that it lacks. */
    return !position_is_ahead_of(w->cluster->flavour, facts_of(w, server)->channels[0].received, m);
}

/* Enough others acknowledge. To end the reign all of A must be stopped, so no server stays in A without need. */
static const char surplus[] = "acker-surplus";

/* A replica outside of A acknowledges too: its flag was on before the cluster was adopted, or an operator set it. No
 * reign is proven while it does (A6). */
static const char stranger[] = "acker-unlisted";

/* True when 'server' is such a replica, and an acker is attached beside it, so that no commit waits without it. */
static bool is_stranger(const struct work *w, const struct fsm_reign *reign, uint8_t server)
{
    if (MUTANT(ignore_strangers)) return false;
    if (fsm_set_has(reign->ackers, server) || !facts_of(w, server)->replica_on) return false;
    if (!is_receiving(w, server) || fsm_set_has(choose_given_up(w), server)) return false;
    return reign->k > 0 && facts_of(w, reign->master)->source_clients > reign->k;
}

/* The backup has followed again while its predecessor was still attached. DETACH takes that one out of A only when the
 * backup acknowledges, so each would wait for the other. */
static bool is_to_relieve(const struct work *w, uint8_t server)
{
    if (w->in->state->version < 2 || ackers_are_several(w) || server != w->cluster->backup) return false;
    if (!repair_is_current(w, server) || !attach_is_fit(w, server)) return false; /* No commit waits for it (A6). */
    MARK(backup_relieves_predecessor);
    return true;
}

/* Why 'server' is to be attached again: the verdict of the plan; NULL: it is not. */
static const char *find_cause(const struct work *w, const struct fsm_reign *reign, uint8_t server)
{
    if (!facts_of(w, reign->master)->source_enabled) return NULL; /* No commit waits. */
    if (!work_is_read_since(w, server) || !work_is_read_since(w, reign->master)) return NULL;
    if (is_stranger(w, reign, server)) return stranger;
    if (!fsm_set_has(fsm_reign_awaited(w->cluster, reign), server) || !is_receiving(w, server)) return NULL;
    if (ackers_restart_ends_proof(w, server, facts_of(w, server))) return NULL; /* That is withdrawn first. */
    if (errant_is_in(w, facts_of(w, server)->executed)) return NULL;
    bool is_needed = follow_is_to_acknowledge(w, server);
    if (!is_needed && server != w->cluster->backup && w->in->state->version < 2) return surplus; /* Else: DETACH. */
    if (!facts_of(w, server)->replica_on) return is_needed || is_to_relieve(w, server) ? "acker-detached" : NULL;
    if (reign->k > 1 && fsm_set_count(ackers_having(w, facts_of(w, reign->master)->binlog)) < reign->k) return NULL;
    if (has_what_waits(w, server)) return is_never_heard(w, server) ? NULL : lost;
    return is_uncounted(w, server) ? "acker-detached" : NULL;
}

static void propose(struct work *w, uint8_t acker, const char *cause)
{
    const struct view_facts *m = facts_of(w, w->cluster->master), *f = facts_of(w, acker);
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_FOLLOW, acker, w->cluster->master, cause);
    b->acker = cause == surplus || cause == stranger ? FSM_SERVER_NONE : acker;
    struct text evidence = TEXT_ON(b->evidence);
    text_addf(&evidence, "%s: receives from %s up to %s, its semi-sync is %s\n%s: %s, at %s, %u commits wait",
              work_name(w, acker), work_name(w, b->to), f->channels[0].received, f->replica_on ? "on" : "off",
              work_name(w, b->to), work_master_mode(w), m->binlog, m->wait_sessions);
    if (m->stalled_ms > 0) text_addf(&evidence, ", none acknowledged for %lld ms", (long long)m->stalled_ms);
    text_add(&evidence, "\n");
    if (cause == stranger) {
        WORK_WHY(w, "%s is no semi-sync replica and may acknowledge: it becomes a plain replica", work_name(w, acker));
        return;
    }
    if (cause == surplus) {
        WORK_WHY(w, "enough others acknowledge for %s: %s stops doing so", work_name(w, b->to), work_name(w, acker));
        return;
    }
    WORK_WHY(w, "%s follows %s and does not acknowledge: it is attached again", work_name(w, acker),
             work_name(w, b->to));
}

/* 'last' is the newest plan of one server. If that failed, the pause counts from the failure of any server: otherwise
 * two that keep failing would fill each other's pause, and no other plan would begin. */
static bool is_pausing(const struct work *w, const struct fsm_plan *last)
{
    if (last == NULL) return false;
    if (last->state == PLAN_STATE_FINISHED) return work_since_ms(w, last) < AGAIN_MS;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_FOLLOW || p->state == PLAN_STATE_RUNNING || p->state == PLAN_STATE_FINISHED) continue;
        if (work_since_ms(w, p) < WORK_BACKOFF_MS) return true;
    }
    return false;
}

bool stall_begin(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    uint8_t next = FSM_SERVER_NONE;
    uint64_t oldest = UINT64_MAX;
    if (reign == NULL || !follow_has_master(w)) return false;
    /* No event wakes us when the same commits still wait. */
    if (facts_of(w, reign->master)->wait_sessions > 0) work_look_again(w);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (find_cause(w, reign, i) == NULL) continue;
        const struct fsm_plan *last = follow_find_last(w, i);
        uint64_t token = last != NULL ? last->token : 0;
        if (token >= oldest || is_pausing(w, last)) continue; /* They take turns, since one may keep failing. */
        next = i;
        oldest = token;
    }
    if (next == FSM_SERVER_NONE) return false;
    MARK(stall_attaches);
    propose(w, next, find_cause(w, reign, next));
    return true;
}

/* Once in a stall: an acker that keeps failing must not end each repair of a replica that could take its place. */
static bool has_had_its_attempt(const struct work *w, uint8_t acker)
{
    const struct fsm_plan *last = follow_find_last(w, acker);
    if (last == NULL || last->state == PLAN_STATE_FINISHED) return false;
    return work_since_ms(w, last) < facts_of(w, w->cluster->master)->stalled_ms;
}

bool stall_comes_first(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (w->update->diagnosis.row != DIAGNOSIS_BLOCKED || work_step_ms(w) < YIELD_MS) return false;
    if (w->cluster->paused || !follow_has_master(w)) return false; /* No plan would begin. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->plan->from || has_had_its_attempt(w, i)) continue;
        const char *cause = find_cause(w, reign, i);
        if ((cause != NULL && cause != surplus && cause != stranger) || follow_is_due_as_acker(w, i)) return true;
    }
    return false;
}

/* --- the plan ----------------------------------------------------------------------------------------------------- */

static void ask_acknowledge(struct work *w, uint8_t master, const struct view_channel *ch)
{
    MUST(master == w->plan->to);
    MUST(ch != NULL); /* Only what an acker has received is acknowledged in its name. */
    struct verb *v = work_ask_again(w, master, VERB_ACKNOWLEDGE);
    if (v == NULL) return;
    MARK(stall_acknowledges);
    (void)TEXT_COPY(v->source_log, ch->source_log);
    v->source_log_pos = ch->source_log_pos;
}

/* Of several ackers, one whose place in the master's binary log k have reached, beyond all that waits. NULL: there is
 * none, so commits wait for another acker, which needs the next plan. */
static const struct view_channel *find_common_place(const struct work *w)
{
    fsm_set having = ackers_having(w, facts_of(w, w->plan->to)->binlog);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_channel *place = &facts_of(w, i)->channels[0];
        unsigned n = 0;
        for (uint8_t j = 0; fsm_set_has(having, i) && j < w->cluster->servers_n; j++) {
            const struct view_channel *ch = &facts_of(w, j)->channels[0];
            n += fsm_set_has(having, j) && text_equal(ch->source_log, place->source_log) &&
                 ch->source_log_pos >= place->source_log_pos;
        }
        if (n >= work_reign(w)->k) return place;
    }
    return NULL;
}

static void fail_waiting(struct work *w, uint8_t acker)
{
    MARK(stall_given_up);
    const struct verb_outcome *o = work_outcome(w, w->plan->to, VERB_ACKNOWLEDGE);
    const char *error = o != NULL && o->error[0] != '\0' ? o->error : "it receives nothing more";
    WORK_FAIL(w, still_stalled, work_name(w, acker), work_name(w, w->plan->to), error);
}

/* MySQL does not hear a new acker for up to a second, so the next commits would wait again. They are acknowledged in
 * its name too, until some are answered without that. False: that is over. */
static bool keeps_acknowledging(struct work *w, uint8_t acker, uint8_t master)
{
    const struct verb_outcome *last = work_outcome(w, master, VERB_ACKNOWLEDGE);
    if (!traits_of(w->cluster)->hears_new_acker_late || !last->was_needed) return false;
    if (work_reign(w)->k > 1) return false; /* One acker's position does not speak for k (A9). */
    if (work_outcome(w, acker, VERB_FOLLOW)->age_ms >= UNHEARD_MS) return false;

    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, acker), master);
    WORK_WHY(w, "%s does not read the acknowledgements of %s yet", work_name(w, master), work_name(w, acker));
    if (!work_is_read_after(w, master, last->age_ms)) return true;
    if (!work_is_read_after(w, acker, last->age_ms)) return true;
    if (ch == NULL || ch->io != VIEW_IO_YES || ch->source_log[0] == '\0') return true;
    bool has_uncommitted = !position_contains(w->cluster->flavour, facts_of(w, master)->executed, ch->received);
    if (has_uncommitted) ask_acknowledge(w, master, ch);
    return true;
}

bool stall_step(struct work *w)
{
    uint8_t acker = w->plan->acker, master = w->plan->to;
    if (acker == FSM_SERVER_NONE || !work_is_done(w, acker, VERB_FOLLOW) || w->update->diagnosis.acts) return false;
    if (work_is_done(w, master, VERB_ACKNOWLEDGE)) return keeps_acknowledging(w, acker, master);
    int64_t since_ms = work_outcome(w, acker, VERB_FOLLOW)->age_ms;
    bool is_master_seen = work_is_read_after(w, master, since_ms);
    if (is_master_seen && facts_of(w, master)->wait_sessions == 0) return false;
    if (work_step_ms(w) >= GIVE_UP_MS) {
        if (!is_master_seen) return false;
        fail_waiting(w, acker);
        return true;
    }
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, acker), master);
    bool is_acker_seen = work_is_read_after(w, acker, since_ms) && ch != NULL;
    if (is_master_seen && is_acker_seen && work_reign(w)->k > 1) {
        ch = find_common_place(w);
        if (ch == NULL) return false;
    }
    if (is_master_seen && is_acker_seen && ch->io == VIEW_IO_YES && ch->source_log[0] != '\0') {
        ask_acknowledge(w, master, ch);
    }
    WORK_WHY(w, "%s is attached again; commits on %s wait for it", work_name(w, acker), work_name(w, master));
    return true;
}

/* --- telling ------------------------------------------------------------------------------------------------------ */

/* Reports an acker whose applier is stopped: its receiver stops as soon as the relay log reaches its limit. */
static bool describe_stopped_applier(const struct work *w, uint8_t server, struct text *t)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    if (!evidence_reached(w->cluster, w->in->view, server) || ch == NULL) return false;
    if (ch->applier || ch->io == VIEW_IO_NO) return false;
    text_addf(t, "the SQL thread of %s is stopped, so that its relay log grows, up to relay_log_space_limit, where it "
                 "receives no more: ", work_name(w, server));
    if (ch->sql_errno != 0) text_addf(t, "correct the cause of error %u, then ", ch->sql_errno);
    text_addf(t, "START %s SQL_THREAD there", words_for(f, WORD_REPLICA));
    return true;
}

static bool is_being_fed(const struct view_facts *f)
{
    return f->unfed_ms >= 0 && f->unfed_ms < STALLED_MS;
}

/* Reports an acker that is attached but has not received the waiting transactions. Unless it is receiving a large one,
 * an operator has to find out what holds up its receiver. */
static bool describe_late(const struct work *w, uint8_t server, struct text *t)
{
    const struct view_facts *f = facts_of(w, server), *m = facts_of(w, w->cluster->master);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    if (!f->replica_on || ch == NULL || position_contains(w->cluster->flavour, ch->received, m->binlog)) return false;
    if (is_being_fed(f)) {
        text_addf(t, "%s is receiving a large transaction; writes resume when it has all of it", work_name(w, server));
        return true;
    }
    text_addf(t, "%s is attached, but has not received the waiting transactions: check it for a full disk, "
                 "relay_log_space_limit or a slow network", work_name(w, server));
    if (ch->doing[0] != '\0') text_addf(t, " (its SQL thread: %s)", ch->doing);
    return true;
}

/* Each commit that waits keeps its connection, also when its client has left. */
static bool finds_master_full(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, server), w->cluster->master);
    return work_reads(w, server) && ch != NULL && ch->io_errno == PASSING_TOO_MANY_CONNECTIONS;
}

bool plan_report_stalled(const struct fsm_state *state, uint8_t cluster, const struct view *view, struct text *t)
{
    const struct fsm_cluster *c = &state->clusters[cluster];
    struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    struct work w = {.in = &in, .cluster = c};
    const struct fsm_reign *reign = fsm_reign_current(c);
    fsm_set awaited = fsm_reign_awaited(c, reign);
    fsm_set there = view != NULL ? work_select(&w, awaited, is_receiving) : 0;
    for (uint8_t i = 0; !c->paused && i < c->servers_n; i++) {
        if (fsm_set_has(there, i) && describe_late(&w, i, t)) return is_being_fed(facts_of(&w, i));
        if (view != NULL && fsm_set_has(awaited, i) && describe_stopped_applier(&w, i, t)) return false;
    }
    if (c->paused) {
        text_addf(t, "Regent helps when the cluster is resumed: regent cluster resume %s", c->name);
    } else if (view != NULL && work_select(&w, awaited & ~there, finds_master_full) != 0) {
        text_addf(t, "no connection is left for the semi-sync replica: raise max_connections on %s",
                  work_name(&w, c->master));
    } else if (there != 0 && fsm_set_count(there) < reign->k) {
        text_addf(t, "each commit needs %u semi-sync replicas: lower `ackers` in the cluster file, or bring back ",
                  (unsigned)reign->k);
        work_names(t, c, awaited & ~there);
    } else if (there != 0) {
        text_add(t, "Regent reconnects the semi-sync replica, then writes resume");
        return true;
    } else if (awaited != 0) {
        text_add(t, "no semi-sync replica is connected: bring back ");
        work_names(t, c, awaited);
    } else {
        text_addf(t, "no semi-sync replica is listed: SET GLOBAL %s = 0 there",
                  words_for(words_speaker(c, view, c->master), WORD_SOURCE_ENABLED));
    }
    return false;
}
