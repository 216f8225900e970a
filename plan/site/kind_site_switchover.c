/* SITE_SWITCHOVER: a working primary site hands over to a standby. PURE. G3.
 *
 * The master gets the verbs of an ordinary switchover; the standby is only watched.
 * VERIFY   the master has no long transaction, DDL or lock.
 * PREPARE  a rehearsal: the standby gets what the master has in about the time for which writes may wait.
 * HOLD     as in plan/switchover/switchover_hold.c.
 * FREEZE   no account can write on the master; the head executes the rest, and its ackers receive it.
 * PROMOTE  the master is still at that position.
 * OPEN     the point of no return: the clients of the old master are ended, while the new primary opens.
 *
 * Failure modes: any failure before OPEN leads to UNDO, which opens the master again, or leaves a lost one to a
 * failover. A head that is lost after it is replaced by a failover of its own cluster. */
#include "model/position.h"
#include "plan/rules/ackers.h"
#include "plan/rules/kind.h"
#include "plan/site/move.h"
#include "plan/switchover/switchover.h"

enum {
    REHEARSAL_MS = 400, /* Beside the round trips. */
    ROUND_TRIPS_N = 3,  /* To the standby, and for two probes of it. */
    READY_MS = 5000,    /* For a rehearsal to succeed, */
    MOVING_MS = 30000,  /* and while the head makes progress. */
    RELEASE_MS = 5000,
};

/* --- the standby --- */

/* True when the standby keeps 'position' even if it loses a host. */
static bool has_arrived(const struct work *w, const char *position)
{
    struct ring_other room;
    const struct work *to = ring_other(w, move_target(w), &room);
    char executed[FSM_GTID_SIZE];
    if (to == NULL || position[0] == '\0' || !work_reads(to, to->cluster->master)) return false;
    const struct fsm_reign *reign = fsm_reign_current(to->cluster);
    if (reign == NULL) return false; /* Its head is being replaced. */
    if (ackers_are_too_few_to_open(to, to->cluster->master, 0)) return false; /* No site would take writes. */
    unsigned received_n = 0;
    for (uint8_t i = 0; i < to->cluster->servers_n; i++) {
        if (!fsm_set_has(reign->ackers, i) || !work_reads_replica(to, i)) continue;
        char received[FSM_GTID_SIZE];
        (void)TEXT_COPY(received, facts_of(to, i)->executed);
        (void)position_add(w->cluster->flavour, received, facts_of(to, i)->channels[0].received);
        received_n += position_contains(w->cluster->flavour, received, position);
    }
    ring_executed(to->cluster, facts_of(to, to->cluster->master), executed);
    return received_n >= move_needed_acks(to) && position_contains(w->cluster->flavour, executed, position);
}

static int64_t round_trips_ms(const struct work *w)
{
    struct ring_other room;
    const struct work *to = ring_other(w, move_target(w), &room);
    int64_t far_ms = to != NULL ? evidence_self(to->in->view, to->cluster->master)->far_ms : 0;
    return ROUND_TRIPS_N * (far_ms + evidence_self(w->in->view, w->plan->from)->far_ms);
}

static bool is_late(const struct work *w, int64_t waited_ms, int64_t still_ms, int64_t moving_ms)
{
    const struct view_facts *head = ring_master(w, move_target(w));
    bool is_moving = head != NULL && head->unmoved_ms < still_ms;
    return waited_ms >= (is_moving ? moving_ms : still_ms) + round_trips_ms(w);
}

static void blame_standby(struct work *w)
{
    struct text reason = switchover_give_up(w);
    if (ring_master(w, move_target(w)) == NULL) WORK_SAY(w, &reason, needed_lost, w->plan->site);
    else WORK_SAY(w, &reason, site_lags, w->plan->site);
}

/* True when it proposed to give up. */
static bool is_ruled_out(struct work *w)
{
    char buffer[FSM_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    if (w->update->diagnosis.row == DIAGNOSIS_PROMOTED) text_add(&why, diagnosis_text(DIAGNOSIS_PROMOTED));
    else if (fsm_site_check_move(w->in->state, w->cluster, w->plan->site, w->plan->kind, &why) == FSM_OK) return false;
    struct text reason = switchover_give_up(w);
    WORK_SAY(w, &reason, failed_on, w->cluster->name, buffer);
    return true;
}

/* --- while the master takes writes --- */

static void verify(struct work *w)
{
    uint8_t from = w->plan->from;
    if (switchover_yield_to_repair(w) || switchover_awaits_lock(w) || !switchover_inspect(w)) return;
    work_advance(w, STEP_PREPARE)->started_s[from] = work_reading(w, from, VERB_INSPECT)->started_s;
}

static void prepare(struct work *w)
{
    uint8_t from = w->plan->from;
    if (switchover_yield_to_repair(w)) return;
    if (!SWITCHOVER_PERFORM(w, from, VERB_INSPECT, VERB_GRACE)) {
        if (switchover_overdue_ms(w) >= READY_MS && switchover_has_failed_verb(w)) switchover_blame(w);
        return;
    }
    bool is_there = has_arrived(w, work_reading(w, from, VERB_GRACE)->executed);
    bool is_in_time = work_outcome(w, from, VERB_GRACE)->age_ms <= REHEARSAL_MS + round_trips_ms(w);
    WORK_WHY(w, "waiting until %s is close behind", w->plan->site);
    if (is_there && is_in_time) (void)work_advance(w, switchover_has_proxy(w) ? STEP_HOLD : STEP_FREEZE);
    else if (is_late(w, switchover_overdue_ms(w), READY_MS, MOVING_MS)) blame_standby(w);
    else if (is_there) (void)SWITCHOVER_PERFORM(w, from, VERB_INSPECT); /* The next rehearsal. */
}

/* --- while writes wait --- */

/* Also step PROMOTE: the lock on the master ends with its session, and a privileged account may have used that gap. */
static void freeze(struct work *w)
{
    uint8_t from = w->plan->from;
    bool is_repeated = w->plan->step == STEP_PROMOTE;
    if (!SWITCHOVER_PERFORM(w, from, VERB_FREEZE)) {
        if (switchover_has_failed_verb(w)) switchover_blame(w);
        return;
    }
    const char *position = work_reading(w, from, VERB_FREEZE)->executed;
    int64_t frozen_ms = work_outcome(w, from, VERB_FREEZE)->age_ms;
    WORK_WHY(w, "waiting until %s has the last writes", w->plan->site);
    if (is_repeated && !text_equal(position, w->plan->target)) {
        struct text reason = switchover_give_up(w);
        WORK_SAY(w, &reason, written_to, work_name(w, from));
    } else if (has_arrived(w, position)) {
        struct fsm_cmd_plan_step *step = work_advance(w, is_repeated ? STEP_OPEN : STEP_PROMOTE);
        (void)TEXT_COPY(step->target, position);
    } else if (is_late(w, frozen_ms, switchover_patience_ms(w), SWITCHOVER_DRAIN_MAX_MS)) {
        blame_standby(w);
    }
}

/* --- its two ends --- */

static void hand_over(struct work *w)
{
    bool is_released = SWITCHOVER_PERFORM(w, w->plan->from, VERB_EVICT, VERB_RELEASE);
    if (is_released || switchover_has_lost_master(w) || work_step_ms(w) >= RELEASE_MS) move_await_opening(w);
}

static void undo(struct work *w)
{
    if (w->plan->fence == fsm_fence_none) {
        switchover_fail(w, PHRASE_stays_master);
    } else if (switchover_thaw(w)) {
        bool is_overdue = work_outcome(w, w->plan->from, VERB_THAW)->age_ms >= w->cluster->timeout_ms;
        if (switchover_is_seen_closed(w) && !is_overdue) return;
        (void)work_advance(w, switchover_is_to_retry(w) ? STEP_VERIFY : STEP_UNDO);
    }
}

static void step(struct work *w)
{
    if (w->plan->step != STEP_OPEN && w->plan->step != STEP_UNDO && is_ruled_out(w)) return;
    switch ((int)w->plan->step) {
    case STEP_VERIFY: verify(w); return;
    case STEP_PREPARE: prepare(w); return;
    case STEP_HOLD: switchover_hold(w); return;
    case STEP_FREEZE:
    case STEP_PROMOTE: freeze(w); return;
    case STEP_OPEN: hand_over(w); return;
    default: undo(w);
    }
}

/* The master must not stay closed while its site is primary. */
static fsm_set servers(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    return fsm_site_has_moved(plan) ? 0 : fsm_set_one(cluster->master);
}

const struct plan_kind plan_kind_site_switchover = {.step = step, .servers = servers};
