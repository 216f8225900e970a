/* Commits wait although their acker is there: when a plan is due that releases them (plan/ackers/stall.c). PURE.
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
 * An acker that is gone, or that restarted and does not replicate: plan/repair/kind_follow.c, when it is back. */
#include "plan/due/stall.h"

#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "plan/due/repair.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/ring.h"

enum {
    DEADLOCK_MS = 8000, /* By then another acker, or a plan DEGRADE, would have helped. */
    AGAIN_MS = 1000,    /* Between two plans that succeeded. */
    YIELD_MS = 1000,    /* Of a step of another plan: one that works is over by then, and ending it costs a pause. */
    REPEATS_MAX = 3,    /* Of one acker's acknowledgements, */
    REPEATS_MS = 15000, /* within this time. */
};

bool stall_is_receiving(const struct work *w, uint8_t server)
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
    if (m->wait_sessions == 0 || m->stalled_ms < STALL_MS) return false;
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
    if (!stall_is_receiving(w, server) || fsm_set_has(choose_given_up(w), server)) return false;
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
    if (!fsm_set_has(fsm_reign_awaited(w->cluster, reign), server) || !stall_is_receiving(w, server)) return NULL;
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
