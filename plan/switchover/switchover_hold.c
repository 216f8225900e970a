/* SWITCHOVER, step HOLD: proxies let new connections wait, and the requests that run come to their end. PURE.
 *
 * The master takes writes throughout, and no rule of safety rests on this step. Each manager answers the proxies'
 * checks (plan/rules/traffic.c), and reports its answers to the leader.
 * Failure modes: a proxy stops asking, or a request takes long: the freeze begins all the same. */
#include "fsm/kind.h"
#include "fsm/version.h"
#include "plan/evidence.h"
#include "plan/switchover/switchover.h"

enum {
    NOTICE_MS = 2000, /* For followers to learn of the step, and for proxies to ask them. */
    HOLD_MS = 3000,   /* For the whole step. */
};

static bool is_reported(const struct work *w, enum view_proxies proxies)
{
    const struct view *view = w->in->view;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        if (evidence_heard(view, m) && view->managers[m].servers[w->cluster->master].proxies == proxies) return true;
    }
    return false;
}

bool switchover_has_proxy(const struct work *w)
{
    if (w->in->state->version < FSM_VERSION_HOLD) return false;
    if (fsm_site_stays_closed(w->cluster)) return false; /* No proxy sends writers to a head. */
    if (w->plan != NULL && fsm_plan_switches_back(w->plan)) return false; /* Its master has never opened. */
    return is_reported(w, VIEW_PROXIES_SEND) || is_reported(w, VIEW_PROXIES_HOLD);
}

void switchover_hold(struct work *w)
{
    MUST(w->plan->step == STEP_HOLD);
    if (switchover_yield_to_repair(w)) return;
    /* Silence is not enough: after a lost leader a proxy may ask a manager that has not heard of this step. */
    bool do_all_hold = is_reported(w, VIEW_PROXIES_HOLD) && !is_reported(w, VIEW_PROXIES_SEND);
    if (!do_all_hold && work_step_ms(w) < NOTICE_MS) {
        WORK_WHY(w, "waiting for the proxies to hold new connections to %s", work_name(w, w->plan->from));
    } else if (SWITCHOVER_PERFORM(w, w->plan->from, VERB_SETTLE)) {
        (void)work_advance(w, STEP_FREEZE);
    } else if (work_step_ms(w) >= HOLD_MS) {
        struct text reason = switchover_give_up(w);
        WORK_SAY(w, &reason, sessions_late, work_name(w, w->plan->from));
    }
}
