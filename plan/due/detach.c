/* When a plan DETACH is due, and for which servers. Its steps are in plan/ackers/kind_detach.c. PURE. */
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "plan/due/neutralise.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/due/returning.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/stopped.h"

enum { RETRY_MS = 2000 };

/* The newest plan that may have made 'server' an acker, and so may have changed its account; NULL: none is kept. */
static const struct fsm_plan *find_attachment(const struct work *w, uint8_t server)
{
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(w, p) {
        bool is_one = fsm_set_has(fsm_plan_ackers(p), server) ||
                      (fsm_plan_is_promotion(p) && p->epoch == w->cluster->epoch);
        if (is_one && p->kind == PLAN_ATTACH && p->step == STEP_PREPARE) { /* That step only reads. */
            MARK(detach_passes_over_unbegun);
            continue;
        }
        if (is_one && (newest == NULL || p->token > newest->token)) newest = p;
    }
    return newest;
}

/* True when its last reading shows its own account, and no plan can have changed that since. */
bool detach_can_be_locked_out(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, &o->facts, w->cluster->master);
    const char *own = w->in->view->own_users[server];
    if (ch == NULL || o->facts.channels_n != 1) return false; /* Another channel may have another account. */
    if (own[0] == '\0' || !text_equal(ch->user, own)) return false; /* A shared account would lock out the others. */
    const struct fsm_plan *last = find_attachment(w, server);
    /* The attachment may have been dropped. Then only the flag shows that the reading is not from before it. */
    bool may_be_dropped = last == NULL || (last->was_kept && fsm_plan_is_promotion(last));
    if (may_be_dropped && !o->facts.replica_enabled) return false;
    if (last == NULL) return true;
    bool was_attached = ch->io == VIEW_IO_YES && o->facts.replica_on;
    return o->facts.token >= last->token && (was_attached || o->ok_age_ms < work_since_ms(w, last));
}

bool detach_leaves_connection(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = work_reign(w);
    if (reign->k == 0 || !repair_is_cut_off(w, server)) return false;
    /* Not each member of A has had a connection: an attach may have failed. */
    fsm_set alive = ackers_attached(w) & ~work_select(w, reign->ackers, repair_is_cut_off);
    return facts_of(w, w->cluster->master)->source_clients > fsm_set_count(alive);
}

bool detach_is_possible(const struct work *w, uint8_t server)
{
    return work_reads(w, server) || detach_can_be_locked_out(w, server);
}

/* One of several whose receiver is stopped, or that is on its way back, stays until enough others work. */
static bool is_one_too_many(const struct work *w, const struct fsm_reign *reign, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    bool is_useless = s->state != SERVER_MEMBER || fsm_server_steps_down(s) || repair_is_lost(w, server) ||
                      stopped_applier_by_hand(w, server) || repair_stays_cut_off(w, server) ||
                      ackers_must_leave_for_rebuild(w, server);
    fsm_set misplaced = ackers_misplaced(w), quarantined = ackers_left_without(w, server) & ~ackers_attached(w);
    fsm_set sound = attach_sound_ackers(w);
    if (misplaced != 0 && fsm_set_has(sound & ~misplaced, server)) return false; /* Those leave first. */
    /* One with a broken applier still acknowledges, but is no reason to let a sound one go. */
    fsm_set others = (is_useless ? ackers_working(w) : sound) & ~FSM_BIT(server);
    if (quarantined != 0 && returning_is_being_rebuilt(s)) { /* Else each of the two would wait for the other. */
        MARK(detach_leaves_quarantined);
        others |= quarantined;
    }
    return fsm_set_count(others) >= (is_useless ? reign->k : ackers_wanted(w));
}

/* Without semi-sync the backup stays in A: PROTECT prefers it. */
static bool is_surplus(const struct work *w, const struct fsm_reign *reign, uint8_t server)
{
    uint8_t backup = w->cluster->backup;
    if (!fsm_set_has(reign->ackers, server) || w->cluster->servers[server].maintenance) return false;
    if (reign->k == 0 && fsm_server_steps_down(&w->cluster->servers[server])) return true;
    if (reign->k == 0) return w->cluster->servers[server].state != SERVER_MEMBER;
    if (ackers_are_several(w)) {
        return fsm_reign_can_spare(w->cluster, reign, server) && is_one_too_many(w, reign, server);
    }
    return server != backup && fsm_set_has(reign->ackers, backup) && repair_is_attached(w, backup);
}

static const char *find_verdict(const struct work *w, uint8_t server)
{
    if (!work_reads(w, server)) return STOPPED_LOST_VERDICT;
    const struct view_channel *ch = &facts_of(w, server)->channels[0];
    if (ch->io != VIEW_IO_NO) return ch->applier ? DETACH_SURPLUS_VERDICT : STOPPED_APPLIER_VERDICT;
    if (stopped_by_hand(w, server)) return STOPPED_RECEIVER_VERDICT;
    if (stopped_awaits_repointing(w, server)) MARK(detach_of_unpointed);
    if (stopped_by_plan(w, server) || stopped_awaits_repointing(w, server)) return STOPPED_LEFT_VERDICT;
    return stopped_by_restart(w->cluster->flavour, ch) ? STOPPED_RESTARTED_VERDICT : DETACH_SURPLUS_VERDICT;
}

/* Only the token of that plan explains the stop of its applier, and DETACH would replace the token. */
static bool may_be_left_by_neutralise(const struct work *w, uint8_t server)
{
    const struct fsm_plan *failed = neutralise_last_failure(w, server);
    const struct fsm_server *s = &w->cluster->servers[server];
    if (failed == NULL || !work_reads(w, server)) return false;
    if (s->state != SERVER_MEMBER || fsm_server_steps_down(s)) return false; /* A job or an operator waits for it. */
    if (facts_of(w, server)->channels[0].sql_errno != 0) return false;       /* The error explains it. */
    return work_since_ms(w, failed) < PLAN_LAST_VERB_MS || neutralise_has_left(w, server);
}

/* It is better that a failover needs its word than that the proof is lost, unless an operator waits for it. */
static bool would_cost_proof(const struct work *w, uint8_t server)
{
    if (!detach_leaves_connection(w, server) || detach_can_be_locked_out(w, server)) return false;
    if (fsm_server_steps_down(&w->cluster->servers[server])) return false;
    MARK(detach_waits_for_dead_connection);
    return true;
}

bool detach_begin(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (w->in->state->version < 2 || w->update->diagnosis.row != DIAGNOSIS_OK || !follow_has_master(w)) return false;
    if (degrade_is_due(w)) return false; /* The plan would yield at once, and then pause. */
    if (facts_of(w, w->cluster->master)->binlog[0] == '\0') return false; /* It needs a position: the log was reset. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_surplus(w, reign, i) || repair_pauses(w, PLAN_DETACH, i, RETRY_MS, true)) continue;
        if (!detach_is_possible(w, i) || would_cost_proof(w, i)) continue;
        if (may_be_left_by_neutralise(w, i)) {
            MARK(detach_waits_for_neutralise);
            continue;
        }
        (void)work_begin(w, PLAN_DETACH, i, w->cluster->master, find_verdict(w, i));
        WORK_WHY(w, "%s is to stop acknowledging commits", work_name(w, i));
        return true;
    }
    return false;
}
