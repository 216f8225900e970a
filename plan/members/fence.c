/* Restores a missing table regent.fence on a member: the table or its schema was dropped (a DROP on the master reaches
 * all replicas), or the server was rebuilt. PURE. See fence.h.
 *
 * Without its row no verb acts on a server, so no failover would succeed. The server counts as the enrolled member when
 * it has that server_id and follows a server of the cluster, or is the master; then ENROL gives it its identity again,
 * unlogged.
 * Data that a rebuilt server lacks is not checked here: it was quarantined before, and an operator has vouched for
 * it. */
#include "plan/members/fence.h"

#include "lib/base/mark.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"

enum { RESTORE_MS = 2000 }; /* For so long a failover waits for the row. */

static bool is_missing(const struct work *w, uint8_t server)
{
    if (!repair_lacks_fence(w, server)) return false;
    if (!work_is_read_since(w, server)) return false; /* An enrolment has just created it. */
    return server == w->cluster->master || evidence_feed(w->cluster, facts_of(w, server)) != NULL;
}

/* The newest ended plan that was to create a row; NULL: none. */
static const struct fsm_plan *find_last_attempt(const struct work *w)
{
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_FOLLOW || p->state == PLAN_STATE_RUNNING) continue;
        if (text_equal(p->verdict, FENCE_LOST_VERDICT) && (newest == NULL || p->token > newest->token)) newest = p;
    }
    return newest;
}

/* The n-th server to look at. The one whose attempt has just failed comes last, or no other would get its row. */
static uint8_t in_turn(const struct work *w, const struct fsm_plan *last, uint8_t n)
{
    unsigned first = last != NULL && last->state != PLAN_STATE_FINISHED ? last->from + 1u : 0;
    return (uint8_t)((first + n) % w->cluster->servers_n);
}

/* Finds the replica for the plan FOLLOW: one that lacks its row or, when only the master lacks one, any replica that
 * the leader reads. */
static uint8_t find_follower(const struct work *w, const struct fsm_plan *last)
{
    uint8_t any = FSM_SERVER_NONE;
    for (uint8_t n = 0; n < w->cluster->servers_n; n++) {
        uint8_t i = in_turn(w, last, n);
        bool can_follow = work_may_touch(w, i) && evidence_reached(w->cluster, w->in->view, i);
        if (i == w->cluster->master || !can_follow) continue;
        if (is_missing(w, i)) return i;
        any = i;
    }
    return w->cluster->master < w->cluster->servers_n && is_missing(w, w->cluster->master) ? any : FSM_SERVER_NONE;
}

static void propose(struct work *w, uint8_t server)
{
    fsm_set awaited = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_FOLLOW, server, w->cluster->master, FENCE_LOST_VERDICT);
    b->acker = fsm_set_has(awaited, server) ? server : FSM_SERVER_NONE;
    (void)TEXT_COPY(b->evidence, "the table regent.fence is missing: it was dropped, or the server was rebuilt\n");
    WORK_WHY(w, "%s: the table regent.fence is missing, so it is created again", work_name(w, server));
}

bool fence_begin(struct work *w)
{
    const struct fsm_plan *last = find_last_attempt(w);
    uint8_t server = find_follower(w, last);
    if (server == FSM_SERVER_NONE) return false;
    /* Waiting commits may need this very replica as their acker. */
    bool is_awaited = w->update->diagnosis.row == DIAGNOSIS_BLOCKED && !is_missing(w, w->cluster->master);
    if (w->update->diagnosis.row != DIAGNOSIS_OK && !is_awaited) return false;
    /* Other plans use this pause. They take no server without its row for a member: work_reads(). */
    if (last != NULL && last->state != PLAN_STATE_FINISHED && work_since_ms(w, last) < WORK_BACKOFF_MS) {
        MARK(fence_lets_others_repair);
        return false;
    }
    MARK(fence_lost);
    propose(w, server);
    return true;
}

/* A4: with its identity a failover would take its word for what was acknowledged, though its data may be older. */
static bool would_prove(const struct work *w, uint8_t server)
{
    uint64_t started_s[FSM_SERVERS_MAX] = {0};
    started_s[server] = facts_of(w, server)->started_s;
    for (const struct fsm_reign *r = w->cluster->reigns; r < w->cluster->reigns + w->cluster->reigns_n; r++) {
        if (r->lossless && fsm_set_has(fsm_reign_intact(r, started_s), server)) return true;
    }
    return false;
}

void fence_begin_for_failover(struct work *w)
{
    int64_t ended_ms = work_since_ms(w, work_newest_ended(w, PLAN_FOLLOW));
    if (ended_ms >= 0 && ended_ms < WORK_BACKOFF_MS) return;
    const struct fsm_plan *last = find_last_attempt(w);
    for (uint8_t n = 0; n < w->cluster->servers_n; n++) {
        uint8_t i = in_turn(w, last, n);
        if (i == w->cluster->master || !is_missing(w, i) || would_prove(w, i)) continue;
        if (fsm_set_has(fsm_given_up_ackers(w->cluster, NULL, 0), i)) continue; /* No plan FOLLOW may change it. */
        MARK(fence_lost_without_master);
        propose(w, i);
        return;
    }
}

bool fence_set_aside(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!repair_lacks_fence_after_fork(w, i) || !work_is_read_since(w, i)) continue;
        MARK(fence_missing_after_fork);
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        WORK_SAY(w, &reason, missed_without_fence);
        WORK_WHY(w, "%s has missed a change of master without its table regent.fence: it is not promoted",
                 work_name(w, i));
        return true;
    }
    return false;
}

bool fence_precedes_failover(const struct work *w)
{
    if (!text_equal(w->plan->verdict, FENCE_LOST_VERDICT) || work_step_ms(w) >= RESTORE_MS) return false;
    return facts_of(w, w->plan->from)->identity[0] == '\0' && !would_prove(w, w->plan->from);
}

uint8_t fence_find_missing(const struct work *w)
{
    if (is_missing(w, w->plan->to)) return w->plan->to;
    return is_missing(w, w->plan->from) ? w->plan->from : FSM_SERVER_NONE;
}

bool fence_restore(struct work *w)
{
    uint8_t server = fence_find_missing(w);
    if (server == FSM_SERVER_NONE) return false;
    struct verb *v = work_ask(w, server, VERB_ENROL);
    if (v != NULL) v->is_master = server == w->plan->to;
    WORK_WHY(w, "creating the table regent.fence again on %s (%s)", work_name(w, server),
             work_error(w, server, VERB_ENROL));
    return true;
}
