/* Fences a primary site, server by server, and closes later those that were away: move.h. PURE. G4.
 *
 * A server that answers is closed (F2). That also stores the plan's token, so no older plan opens it again (S3).
 * Another one needs the end of its lease (F3), its device (F4), or the operator's word. */
#include "fsm/fencing.h"
#include "fsm/fork.h"
#include "fsm/job.h"
#include "lib/base/mutant.h"
#include "plan/due/repair.h"
#include "plan/site/move.h"

enum { AGAIN_MS = 1000 }; /* After a plan that could not close a server; then it doubles. */

/* The managers from before `regent recover` may come back with their site. They renew leases, and open any server
 * that has no token of this group. */
static bool obeys_old_managers(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (s->identity[0] == '\0' || s->maintenance) return false;
    return facts_of(w, server)->token < fsm_token_at(w->in->state, 0);
}

fsm_set move_to_fence(const struct work *w)
{
    return fsm_site_to_fence(w->cluster) | work_select(w, ~(fsm_set)0, obeys_old_managers);
}

static bool has_lease(const struct work *w, uint8_t server)
{
    if (server != w->cluster->master || !fsm_fence_suffices(w->cluster, FENCE_F3_LEASE)) return false;
    return stop_by_lease.is_possible(w);
}

enum fsm_fence move_choose_fence(const struct work *w, uint8_t server, bool is_down)
{
    if (work_reads(w, server) || MUTANT(site_unfenced)) return FENCE_F2_CLOSED;
    if (is_down || obeys_old_managers(w, server)) return fsm_fence_none;
    if (fsm_fence_suffices(w->cluster, FENCE_F4_DEVICE) && stop_can_power_off(w, server)) return FENCE_F4_DEVICE;
    return has_lease(w, server) ? FENCE_F3_LEASE : fsm_fence_none;
}

const char *move_find_witness(const struct work *w, uint8_t server)
{
    const struct view *view = w->in->view;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (!evidence_heard(view, m) || !view_outcome_is_alive(o->outcome)) continue;
        if (o->outcome != VIEW_OK || !o->facts.read_only) return view->managers[m].name;
    }
    return NULL;
}

void move_close_reached(struct work *w)
{
    fsm_set reached = work_select(w, move_to_fence(w), work_reads);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool is_closed = fsm_set_has(w->plan->revoked, i) && facts_of(w, i)->read_only;
        if (fsm_set_has(reached, i) && !is_closed) (void)work_ask(w, i, VERB_CLOSE);
    }
}

/* --- step REVOKE --- */

static enum stop_state wait_for(const struct work *w, const char *what, struct text *said)
{
    text_add(said, what);
    return work_step_ms(w) < WORK_GIVE_UP_MS ? STOP_PENDING : STOP_FAILED;
}

static bool needs_device(const struct work *w, uint8_t server)
{
    return move_choose_fence(w, server, w->plan->accept_loss) == FENCE_F4_DEVICE;
}

static enum stop_state fence_server(struct work *w, uint8_t server, enum fsm_fence *fence, struct text *said)
{
    bool is_closed = work_is_done(w, server, VERB_CLOSE) || (MUTANT(site_unfenced) && !work_reads(w, server));
    *fence = is_closed ? FENCE_F2_CLOSED : move_choose_fence(w, server, w->plan->accept_loss);
    if (is_closed) {
        text_add(said, "read-only, and without clients");
        return STOP_CONFIRMED;
    }
    if (*fence == FENCE_F2_CLOSED) return wait_for(w, work_error(w, server, VERB_CLOSE), said);
    if (*fence == FENCE_F4_DEVICE) {
        enum stop_state state = stop_power_off(w, server, work_select(w, move_to_fence(w), needs_device), said);
        if (state != STOP_FAILED || !has_lease(w, server)) return state;
        text_add(said, "; ");
        *fence = FENCE_F3_LEASE;
    }
    if (*fence == FENCE_F3_LEASE) return stop_by_lease.step(w, said);
    if (move_find_witness(w, server) != NULL) return wait_for(w, "it answers, but the leader cannot read it", said);
    if (!w->plan->accept_loss) return wait_for(w, "it does not answer", said);
    text_add(said, "down, as an operator states");
    return STOP_CONFIRMED;
}

void move_fence(struct work *w)
{
    char buffer[FSM_EVIDENCE_SIZE], one[FSM_TEXT_SIZE];
    struct text evidence = TEXT_ON(buffer);
    enum fsm_fence fences[FSM_SERVERS_MAX] = {0};
    fsm_set left = move_to_fence(w), fenced = 0;
    move_close_reached(w);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(left, i)) continue;
        struct text said = TEXT_ON(one);
        enum stop_state state = fence_server(w, i, &fences[i], &said);
        if (state == STOP_FAILED) WORK_FAIL(w, site_not_fenced, work_name(w, i), one);
        if (w->update->propose) return;
        if (state == STOP_CONFIRMED) left &= ~FSM_BIT(i);
        else WORK_WHY(w, "fencing %s: %s", work_name(w, i), one);
        if (fences[i] != fsm_fence_none) fenced |= FSM_BIT(i);
        text_addf(&evidence, "%s: %s\n", work_name(w, i), one);
    }
    if (left != 0) return;
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_CATCH_UP);
    step->revoked = fenced;
    step->fence = fences[w->plan->from];
    (void)TEXT_COPY(step->evidence, buffer);
}

/* --- afterwards --- */

/* A server that starts read-only needs the token too: see obeys_old_managers(). */
static bool is_unclosed(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (!fsm_site_is_standby(w->cluster) || w->cluster->site.failover == 0) return false;
    if (w->cluster->epoch == 0 || fsm_job_holds(&s->job)) return false; /* It gets new data. */
    if (s->identity[0] == '\0' || s->maintenance) return false;
    if (facts_of(w, server)->token < w->cluster->site.failover) return true;
    return !facts_of(w, server)->read_only && !fsm_window_runs(&w->cluster->window);
}

/* A manager that has restarted knows no token of a server that is down, but the check of G5 comes after its CLOSE. */
static bool is_reported(const struct work *w, uint8_t server)
{
    bool is_unchecked = fsm_is_forked(w->cluster) || fsm_fork_of(w->cluster, server)->stage != fsm_fork_stage_none;
    return is_unclosed(w, server) && (facts_of(w, server)->set || is_unchecked);
}

fsm_set site_find_unclosed(const struct plan_input *in)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    return work_select(&w, ~(fsm_set)0, is_reported);
}

bool move_close_returned(struct work *w)
{
    uint8_t first = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_unclosed(w, i) || !work_reads(w, i) || repair_pauses(w, PLAN_CLOSE, i, AGAIN_MS, true)) continue;
        if (first == FSM_SERVER_NONE || !facts_of(w, i)->read_only) first = i;
    }
    if (first == FSM_SERVER_NONE) return false;
    WORK_WHY(w, "%s answers, and %s is the primary site: making it read-only", work_name(w, first),
             w->cluster->site.primary);
    w->update->diagnosis.suspicious = true;
    if (!work_is_read_after(w, first, work_ended_ms(w) >= 0 ? work_ended_ms(w) : INT32_MAX)) return true;
    /* It ends what an operator began, so no pause holds it. */
    work_begin(w, PLAN_CLOSE, first, FSM_SERVER_NONE, FSM_OLD_PRIMARY)->by_operator = true;
    return true;
}
