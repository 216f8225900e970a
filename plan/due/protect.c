/* When a plan PROTECT is due, and for which servers. Its steps are in plan/ackers/kind_protect.c. PURE. */
#include "plan/due/admit.h"
#include "plan/due/protect.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/ahead.h"
#include "plan/rules/choose.h"

#include "lib/base/mark.h"
#include "plan/due/repair.h"
#include "plan/zones.h"

enum {
    PAUSE_MS = 1000,       /* After the first DEGRADE; then it doubles, */
    PAUSE_DOUBLINGS = 6,   /* up to this often: 1 min. */
    LATELY_MS = 600000,    /* A DEGRADE counts for this long. */
    BEHIND_MS = 2000,      /* Of an acker to be: MariaDB counts whole seconds. */
    BACKUP_FIRST_MS = 2000, /* After the enrolment, which may just have restarted the backup's receiver. */
};

/* Commits may wait once for its receiver when semi-sync is switched on. A short lag shows soonest that this wait is
 * short; plan/rules/proof.c proves later that it has everything. */
static bool is_close_behind(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, server), w->cluster->master);
    return ch != NULL && ch->lag_ms >= 0 && ch->lag_ms <= BEHIND_MS;
}

bool protect_is_ready(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, &o->facts, w->cluster->master);
    if (!evidence_reached(w->cluster, w->in->view, server) || ch == NULL || o->facts.channels_n != 1) return false;
    if (evidence_lacks_plugin(w->cluster, &o->facts) || attach_is_barred(w, server)) return false;
    if (ch->io != VIEW_IO_YES) return false; /* Commits would hang. */
    if (repair_is_cut_off(w, server)) {      /* Likewise, before its receiver notices that. */
        MARK(protect_awaits_heartbeat);
        return false;
    }
    if (!ch->applier || !ch->gtid) return false; /* A failover could not use what it has received. */
    if (!ackers_keeps_relay_log(w, &o->facts)) return false; /* A10: a restart would lose what it acknowledged. */
    if (is_close_behind(w, server)) return true;
    if (ch->delay_s > 0) return false;                   /* A failover would wait for its delay. */
    if (o->facts.held_up_ms > BEHIND_MS) return false;   /* The lock that holds it up may hold up the plan, too. */
    return repair_has_received(w, server, INT64_MAX);    /* A commit waits for the receiver only. */
}

static uint8_t choose_among(const struct work *w, fsm_set among)
{
    fsm_set except = choose_given_up(w) | ~among;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool is_fit = protect_is_ready(w, i) && !choose_is_errant(w, facts_of(w, i)->executed) &&
                      !ahead_of_master(w, i);
        if (!is_fit || fsm_server_steps_down(&w->cluster->servers[i])) except |= FSM_BIT(i);
    }
    return choose_acker(w, w->cluster->master, except);
}

static uint8_t choose_close(const struct work *w, fsm_set among)
{
    return choose_among(w, work_select(w, among, is_close_behind));
}

/* One that lags is the last choice: a failover waits for its backlog, but without an acker there may be none at all. */
static uint8_t choose_any(const struct work *w, fsm_set among)
{
    uint8_t close = choose_close(w, among);
    return close != FSM_SERVER_NONE ? close : choose_among(w, among);
}

bool protect_is_pausing(const struct work *w)
{
    const struct fsm_plan *last = NULL;
    int64_t pause_ms = PAUSE_MS;
    unsigned n = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->state == PLAN_STATE_RUNNING) continue;
        if (p->kind != PLAN_DEGRADE && !text_equal(p->verdict, COUNT_ACKERS_LOST)) continue;
        if (last == NULL || p->token > last->token) last = p;
        n += work_since_ms(w, p) < LATELY_MS;
    }
    for (unsigned i = 1; i < n && i <= PAUSE_DOUBLINGS; i++) pause_ms *= 2;
    return last != NULL && work_since_ms(w, last) < pause_ms;
}

/* The declared backup acknowledges before any other replica, unless it is not ready soon after the enrolment. */
static uint8_t choose_new(const struct work *w)
{
    const struct fsm_plan *enrolment = work_newest_ended(w, PLAN_ENROL);
    uint8_t backup = admit_with_role(w->cluster, ROLE_BACKUP), ready = choose_close(w, fsm_set_one(backup));
    bool is_early = enrolment != NULL && work_since_ms(w, enrolment) < BACKUP_FIRST_MS;
    if (ready != FSM_SERVER_NONE || (backup != FSM_SERVER_NONE && is_early)) return ready;
    return choose_any(w, ~(fsm_set)0);
}

static bool is_likely_to_fail(const struct work *w, uint8_t server)
{
    enum { FAILED_MS = 10000 }; /* Longer than the pause between two plans. */
    return attach_is_refused(w, server) || repair_pauses(w, PLAN_PROTECT, server, FAILED_MS, true);
}

bool protect_begin(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (w->in->state->version < 2 || w->cluster->durability == DURABILITY_ASYNC || reign == NULL) return false;
    if (reign->k != 0) return false;
    work_look_again(w); /* No event wakes us when a replica has caught up. */
    if (!follow_has_master(w) || protect_is_pausing(w) || work_backs_off(w, PLAN_PROTECT)) return false;
    uint8_t acker = choose_close(w, reign->ackers);
    if (acker == FSM_SERVER_NONE) acker = choose_new(w);
    if (acker == FSM_SERVER_NONE) return false;
    fsm_set allowed = zones_allowed_ackers(w->cluster, w->cluster->master);
    if (!fsm_set_has(allowed, acker) && choose_close(w, allowed) != FSM_SERVER_NONE) acker = choose_close(w, allowed);
    uint8_t other = FSM_SERVER_NONE;
    if (is_likely_to_fail(w, acker)) other = choose_any(w, ~work_select(w, ~(fsm_set)0, is_likely_to_fail));
    if (other != FSM_SERVER_NONE) {
        MARK(protect_passes_over_failed);
        acker = other;
    }
    MARK(protect_begins);
    if (!is_close_behind(w, acker)) MARK(protect_by_lagging);
    if (!fsm_set_has(reign->ackers, acker)) MARK(protect_by_another);
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_PROTECT, FSM_SERVER_NONE, w->cluster->master, "acker-ready");
    b->acker = acker;
    TEXT_FORMAT(b->evidence, "%s: follows, and has received %s\n%s: %s, at %s\n", work_name(w, acker),
                facts_of(w, acker)->channels[0].received, work_name(w, b->to), work_master_mode(w),
                facts_of(w, b->to)->binlog);
    WORK_WHY(w, "%s has caught up with %s: it is to acknowledge again", work_name(w, acker), work_name(w, b->to));
    return true;
}

bool protect_ends_for_failover(struct work *w)
{
    if (!w->update->diagnosis.acts) return false;
    MARK(protect_master_first);
    WORK_FAIL(w, failover_first, work_name(w, w->cluster->master));
    return true;
}
