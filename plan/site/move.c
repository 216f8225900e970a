/* The standbys as a plan on their primary sees them: move.h. PURE.
 *
 * A plan sends verbs only to servers of its own cluster, so all that it knows of the others comes from probes. */
#include "plan/site/move.h"

#include "fsm/doubt.h"
#include "fsm/fork.h"
#include "model/position.h"
#include "plan/standby.h"

enum { OPEN_MS = 30000 }; /* For the new primary. The old one gets no repair meanwhile. */

uint8_t move_target(const struct work *w)
{
    return ring_place(w->in->state, w->plan->site);
}

const struct view_channel *move_link(const struct work *w, uint8_t standby)
{
    const struct fsm_channel *channel = fsm_site_channel(&w->in->state->clusters[standby]);
    return channel != NULL ? ring_link(ring_master(w, standby), channel) : NULL;
}

bool move_was_written_to(const struct work *w, uint8_t standby)
{
    struct ring_other room;
    char own[FSM_GTID_SIZE];
    return ring_other(w, standby, &room) != NULL && standby_was_written_to(&room.in, own);
}

/* A lossless cluster continues without ackers while it is a standby, but could not open so. */
unsigned move_needed_acks(const struct work *to)
{
    if (to->cluster->durability == DURABILITY_LOSSLESS) return fsm_acks(to->cluster->acks_n);
    return fsm_reign_awaited(to->cluster, work_reign(to)) != 0 ? work_reign(to)->k : 0;
}

/* What a converted cluster wrote before it became a standby is nothing that the primary has failed to send. */
static uint64_t count_offered(const struct work *w, uint8_t standby, const char *has)
{
    const struct view_facts *primary = evidence_last_facts(w->in->view, w->cluster->master);
    char offered[FSM_GTID_SIZE], shared[FSM_GTID_SIZE], rest[FSM_GTID_SIZE];
    ring_executed(w->cluster, ring_master(w, standby), offered);
    bool is_converted = primary->set && ring_part(w->in->state, ring_one(standby), offered, shared) &&
                        position_intersect(w->cluster->flavour, shared, primary->binlog) && shared[0] == '\0';
    bool is_divided = is_converted && ring_rest(w->in->state, ring_one(standby), offered, rest);
    return position_lacks(w->cluster->flavour, has, is_divided ? rest : offered);
}

uint8_t move_find_donor(const struct work *w, uint8_t to)
{
    char has[FSM_GTID_SIZE];
    uint8_t donor = RING_NONE;
    uint64_t most_n = 0;
    if (fsm_has_other_history(&w->in->state->clusters[to])) return RING_NONE; /* G5: their GTIDs do not compare. */
    ring_received(w->cluster, ring_master(w, to), has);
    FOR_EACH_STANDBY(w->in->state, w->cluster, standby) {
        uint8_t place = fsm_cluster_index(w->in->state, standby);
        if (standby->epoch == 0 || ring_master(w, place) == NULL) continue;
        if (fsm_is_forked(standby)) continue; /* G5: what only it has may have been given up. */
        if (move_was_written_to(w, place)) continue; /* Those writes would come along. */
        if (fsm_doubt_is_of_site(&standby->servers[standby->master].doubt)) continue; /* Its wrong data would, too. */
        uint64_t n = count_offered(w, place, has);
        if (n <= most_n || n == UINT64_MAX) continue;
        donor = place;
        most_n = n;
    }
    return donor;
}

/* False when the standby may have other transactions under the numbers of its primary. */
static bool is_comparable(const struct work *w, uint8_t standby)
{
    if (fsm_has_other_history(&w->in->state->clusters[standby])) return false; /* G5 */
    return !traits_of(w->cluster)->has_gtid_domains || !move_was_written_to(w, standby);
}

struct site_gap site_measure_gap(const struct plan_input *in, uint8_t standby)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    struct site_gap gap = {.unreceived_n = -1, .seen_ms = -1};
    char written[FSM_GTID_SIZE] = "", received[FSM_GTID_SIZE];
    for (uint8_t m = 0; m < in->view->managers_n; m++) {
        for (uint8_t i = 0; evidence_heard(in->view, m) && i < w.cluster->servers_n; i++) {
            const struct view_observation *o = &in->view->managers[m].servers[i];
            if (!o->facts.set || w.cluster->servers[i].state != SERVER_MEMBER) continue;
            if (!position_add(w.cluster->flavour, written, o->facts.binlog)) continue;
            if (gap.seen_ms < 0 || o->ok_age_ms < gap.seen_ms) gap.seen_ms = o->ok_age_ms;
        }
    }
    if (gap.seen_ms < 0 || in->state->clusters[standby].epoch == 0 || ring_master(&w, standby) == NULL) return gap;
    if (!is_comparable(&w, standby)) return gap;
    ring_received(w.cluster, ring_master(&w, standby), received);
    uint64_t n = position_lacks(w.cluster->flavour, received, written);
    if (n <= INT64_MAX) gap.unreceived_n = (int64_t)n;
    return gap;
}

bool move_awaits_probes(const struct work *w)
{
    const struct fsm_plan *plan = fsm_site_running_move(w->in->state, w->cluster);
    if (plan == NULL || plan->step == STEP_VERIFY) return false;
    return plan->kind == PLAN_SITE_FAILOVER || text_equal(plan->site, w->cluster->name);
}

/* Each manager answers the checks of proxies by its own probes, and holds their clients until the plan ends. */
static bool is_seen_open(const struct work *w, const struct fsm_cluster *to)
{
    const struct view *view = w->in->others[move_target(w)];
    if (to->site.stage != fsm_site_stage_none || view == NULL) return false;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[to->master];
        if (evidence_heard(view, m) && evidence_ok(to, o) && o->facts.read_only) return false;
    }
    return true;
}

void move_await_opening(struct work *w)
{
    const struct fsm_cluster *primary = fsm_site_primary(w->in->state, w->cluster);
    if (primary == NULL || !text_equal(primary->name, w->plan->site)) WORK_FAIL(w, site_replaced, w->plan->site);
    else if (is_seen_open(w, primary)) (void)work_advance(w, STEP_DONE);
    else if (work_is_overdue(w, OPEN_MS)) WORK_FAIL(w, site_not_open, primary->name);
    else WORK_WHY(w, "waiting until %s is writable: see regent explain %s", primary->name, primary->name);
}
