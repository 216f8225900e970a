/* SITE_FAILOVER: a standby replaces a primary site that has failed. PURE. G4.
 *
 * REVOKE    each server of the old primary is fenced (move_fence.c).
 * CATCH_UP  the standbys execute what they have received, and what the old primary can still send.
 * OPEN      the point of no return: the new primary fetches from the standby that has most, and opens.
 *
 * Failure modes: a server cannot be fenced, or the new primary is lost before OPEN: the plan fails, and the old primary
 * stays, and is opened again if it answers. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/rules/kind.h"
#include "plan/site/move.h"

enum {
    STILL_MS = 3000,   /* For a source that sends nothing more. */
    MOVING_MS = 60000, /* For a backlog. The new primary executes the rest of its own before it opens. */
};

/* False while a reading of that server may be from before the fence. One that does not answer is not waited for. */
static bool is_current(const struct work *w, const struct work *its, uint8_t server)
{
    return its == NULL || !work_reads(its, server) || work_is_read_after(its, server, work_step_ms(w));
}

/* Its channel is being connected, or was since its head was read: the old primary may still send much. */
static bool is_being_linked(const struct work *w, const struct work *its)
{
    if (its == NULL || !work_reads(its, its->cluster->master)) return false;
    const struct fsm_plan *running = fsm_plan_find(w->in->state, its->cluster->plan);
    if (running != NULL && running->kind == PLAN_LINK) return work_step_ms(w) < STILL_MS;
    const struct fsm_plan *last = work_newest_ended(its, PLAN_LINK);
    if (last == NULL || last->state != PLAN_STATE_FINISHED) return false;
    if (work_is_read_after(its, its->cluster->master, work_since_ms(its, last))) return false;
    MARK(site_failover_awaits_link);
    return work_step_ms(w) < STILL_MS + WORK_GIVE_UP_MS; /* That end may bear the time of a clock that is ahead. */
}

static bool may_head_answer_soon(const struct work *w, uint8_t place)
{
    struct ring_other room;
    const struct work *its = ring_other(w, place, &room);
    if (its == NULL || !work_may_answer_soon(its, its->cluster->master)) return false;
    MARK(site_failover_awaits_missed_probe);
    return true;
}

/* True when the new primary has executed all that another standby has received, and no more comes. */
static bool has_nothing_to_give(const struct work *w, uint8_t place, const struct view_channel *link)
{
    char executed[FSM_GTID_SIZE];
    uint8_t to = move_target(w);
    if (place == to) return false;
    ring_executed(w->cluster, ring_master(w, to), executed);
    if (!position_contains(w->cluster->flavour, executed, link->received)) return false;
    return link->io != VIEW_IO_YES || site_measure_gap(w->in, to).unreceived_n == 0;
}

static bool is_catching_up(const struct work *w, const struct fsm_cluster *standby)
{
    uint8_t place = fsm_cluster_index(w->in->state, standby);
    struct ring_other room;
    char executed[FSM_GTID_SIZE];
    if (standby->epoch == 0) return false;
    const struct work *its = ring_other(w, place, &room);
    if (!is_current(w, its, standby->master) || is_being_linked(w, its)) return true;
    const struct view_channel *link = move_link(w, place);
    if (link == NULL || !link->applier) return false;
    ring_executed(standby, ring_master(w, place), executed);
    if (!position_contains(standby->flavour, executed, link->received)) {
        if (!has_nothing_to_give(w, place, link)) return true;
        MARK(site_failover_passes_lagging_standby);
        return false;
    }
    struct site_gap gap = site_measure_gap(w->in, place);
    if (link->io != VIEW_IO_YES || gap.seen_ms < 0 || gap.unreceived_n == 0) return false;
    return work_step_ms(w) < STILL_MS || ring_master(w, place)->unmoved_ms < STILL_MS;
}

/* Nothing ends a lock there, so the operator has to see it. */
static void say_backlog(struct work *w, const struct fsm_cluster *standby)
{
    const struct view_channel *link = move_link(w, fsm_cluster_index(w->in->state, standby));
    if (link == NULL || !link->applier) return;
    WORK_WHY(w, "%s of %s applies its relay log (%s): end any session that locks it, and do not restart it",
             standby->servers[standby->master].name, standby->name, link->doing);
}

static void change_primary(struct work *w, uint8_t to)
{
    uint8_t donor = move_find_donor(w, to);
    struct site_gap gap = site_measure_gap(w->in, donor != RING_NONE ? donor : to);
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_OPEN);
    struct text evidence = TEXT_ON(step->evidence);
    ring_executed(w->cluster, ring_master(w, donor != RING_NONE ? donor : to), step->target);
    if (donor != RING_NONE) {
        (void)TEXT_COPY(step->donor, w->in->state->clusters[donor].name);
        text_addf(&evidence, "%s has more than %s, which fetches that first\n", step->donor, w->plan->site);
    }
    if (gap.unreceived_n < 0) {
        text_addf(&evidence, "how many transactions %s had not sent is not known\n", w->cluster->name);
        return;
    }
    text_addf(&evidence, "%s was last seen %lld ms ago; transactions that it had not sent: %lld\n", w->cluster->name,
              (long long)gap.seen_ms, (long long)gap.unreceived_n);
}

static void catch_up(struct work *w)
{
    char buffer[FSM_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    if (fsm_site_check_move(w->in->state, w->cluster, w->plan->site, w->plan->kind, &why) != FSM_OK) {
        WORK_FAIL(w, failed_on, w->plan->site, buffer);
        return;
    }
    WORK_WHY(w, "%s", work_doing(w));
    if (ring_master(w, move_target(w)) == NULL) {
        if (may_head_answer_soon(w, move_target(w))) return;
        if (work_step_ms(w) >= WORK_GIVE_UP_MS) WORK_FAIL(w, needed_lost, w->plan->site);
        return;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_current(w, w, i)) return;
        /* It has come back since the fence. */
        if (!fsm_set_has(move_to_fence(w), i) || !work_reads(w, i) || facts_of(w, i)->read_only) continue;
        if (work_step_ms(w) >= MOVING_MS) WORK_FAIL(w, not_closed, work_name(w, i), work_error(w, i, VERB_CLOSE));
        return;
    }
    FOR_EACH_STANDBY(w->in->state, w->cluster, standby) {
        /* What only it has would be given up for good. */
        bool is_in_time = standby->epoch != 0 && work_step_ms(w) < MOVING_MS + WORK_GIVE_UP_MS;
        if (is_in_time && may_head_answer_soon(w, fsm_cluster_index(w->in->state, standby))) return;
        if (work_step_ms(w) >= MOVING_MS || !is_catching_up(w, standby)) continue;
        if (work_step_ms(w) >= STILL_MS) say_backlog(w, standby);
        return;
    }
    change_primary(w, move_target(w));
}

static void step(struct work *w)
{
    bool fences = !text_equal(w->plan->verdict, FSM_SITE_STOPS_WAITING);
    if (w->plan->step == STEP_REVOKE) {
        if (fences) move_fence(w);
        else (void)work_advance(w, STEP_OPEN);
        return;
    }
    if (fences) move_close_reached(w);
    if (w->plan->step == STEP_CATCH_UP) catch_up(w);
    else move_await_opening(w);
}

/* A manager that reaches the old primary may be cut off from the new one. */
static fsm_set servers(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    (void)cluster;
    (void)plan;
    return 0;
}

const struct plan_kind plan_kind_site_failover = {.step = step, .servers = servers};
