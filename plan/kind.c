/* The kinds of plans: by number, and in the order in which they begin. PURE. */
#include "plan/rules/kind.h"

#include "lib/base/mark.h"
#include "plan/due/neutralise.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/members/fence.h"
#include "plan/rules/events.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"
#include "plan/servers.h"
#include "plan/switchover/switchover.h"

const struct plan_kind *plan_kind_find(enum fsm_plan_kind kind)
{
#define X(id, name) [PLAN_##id] = &plan_kind_##name,
    static const struct plan_kind *const kinds[fsm_plan_kind_count] = {FSM_PLAN_KINDS(X)};
#undef X
    return (int)kind >= 0 && (int)kind < (int)fsm_plan_kind_count ? kinds[kind] : NULL;
}

/* The only possible acker may lack its table or its procedures, or be a former master. */
static bool close_or_serve_commits(struct work *w)
{
    if (!close_begin_or_repair(w)) return false;
    if (w->update->propose || !close_yields_to_commits(w)) return true;
    if (fence_begin(w) || plan_kind_tune.begin(w) || plan_kind_rejoin.begin(w)) MARK(close_lets_acker_return);
    return true;
}

bool plan_kind_begin(struct work *w)
{
    bool (*const beginnings[])(struct work *w) = {
        /* Commits wait. */
        count_begin_lower, attach_begin_urgent, degrade_begin, detach_begin, stall_begin,
        /* A second server may take writes. */
        close_or_serve_commits, fence_begin,
        /* A channel or a server does not replicate. */
        link_begin, follow_begin, switchover_set_aside, neutralise_begin, plan_kind_rejoin.begin, plan_kind_admit.begin,
        /* Writes have less protection than declared. */
        protect_begin, proof_restore, attach_begin_further, count_begin_raise, ring_note_bound,
        /* These can wait. */
        plan_kind_account.begin, attach_begin_declared, plan_kind_shape.begin, plan_kind_tune.begin,
        servers_drop, servers_release, ring_identify, events_note_foreign,
    };
    for (unsigned i = 0; i < ARRAY_LEN(beginnings); i++) {
        if (beginnings[i](w)) return true;
    }
    for (int i = 1; i < (int)fsm_plan_kind_count; i++) {
        const struct plan_kind *kind = plan_kind_find((enum fsm_plan_kind)i);
        if (kind->begins_last && kind->begin(w)) return true;
    }
    return false;
}
