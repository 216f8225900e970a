/* Finds the servers that a switchover could not put in their places, because they were away. PURE. */
#include "fsm/kind.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/switchover/switchover.h"

/* work_demotion(), for a server that is read, and has no channel. */
static const struct fsm_plan *find_unfinished_demotion(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (f->channels_n + f->outside_n > 0 || !f->read_only || server == w->cluster->master) return NULL;
    if (!work_may_touch(w, server) || !work_reads(w, server)) return NULL;
    return work_is_read_since(w, server) ? work_demotion(w, server) : NULL;
}

static bool cannot_follow(const struct work *w, const struct view_facts *f, const struct fsm_plan *demotion)
{
    return !f->log_replica_updates || !position_contains(w->cluster->flavour, f->binlog, demotion->target) ||
           position_is_own(w->cluster->flavour, f->binlog, demotion->target, f->server_id);
}

/* True when a later master has opened without the last writes before that switchover. A rejoin would not notice that:
 * it compares with the successor of the switchover. */
static bool is_left_ahead(const struct work *w, const struct fsm_plan *demotion)
{
    const struct view_facts *old = facts_of(w, demotion->from);
    if (fsm_site_is_in_set(w->cluster)) return false; /* G5: a head gets them again, or its site has a fork. */
    FOR_EACH_PLAN(w, p) {
        if (p->token <= demotion->token || !fsm_plan_is_promotion(p)) continue;
        if (p->step != STEP_REPOINT && p->step != STEP_DONE) continue; /* Its candidate has not become the master. */
        if (position_has_own(w->cluster->flavour, demotion->target, p->target, old)) return true;
    }
    return false;
}

/* A chain that an operator has built since then has a newer token at its end. */
static bool follows_old_master(const struct work *w, const struct view_facts *f)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (evidence_channel_from(w->cluster, f, i) == NULL || evidence_feed(w->cluster, f) != NULL) continue;
        const struct fsm_plan *demotion = work_demotion(w, i);
        return demotion != NULL && f->token < demotion->token;
    }
    return false;
}

bool switchover_has_left(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct fsm_plan *demotion = find_unfinished_demotion(w, server);
    if (demotion != NULL) {
        if (is_left_ahead(w, demotion)) return false;
        return !cannot_follow(w, f, demotion) && position_contains(w->cluster->flavour, demotion->target, f->binlog);
    }
    return fsm_set_has(fsm_prepared_ackers(w->cluster), server) || follows_old_master(w, f);
}

bool switchover_set_aside(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_plan *demotion = find_unfinished_demotion(w, i);
        if (demotion == NULL) continue;
        if (!is_left_ahead(w, demotion) && !cannot_follow(w, facts_of(w, i), demotion)) continue;
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        if (is_left_ahead(w, demotion)) {
            WORK_SAY(w, &reason, ahead_of_master);
        } else {
            WORK_SAY(w, &reason, replaced, work_name(w, demotion->to), PHRASE_NUMBER(demotion->epoch));
            WORK_SAY(w, &reason, could_not_follow);
        }
        WORK_WHY(w, "%s, the former master, cannot follow as it is", work_name(w, i));
        return true;
    }
    return false;
}
