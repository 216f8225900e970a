/* HALT: a crashed server stops receiving, when its comparison turns out to be impossible only after it has begun to
 * replicate. Else it would look current to its readers. PURE. S9.
 *
 * Failure modes: the server is lost, or refuses: the plan fails, and the next one begins after a pause that doubles. */
#include "fsm/doubt.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/kind.h"
#include "plan/rules/stopped.h"

enum { STEP_MS = 3000, RETRY_MS = 5000 };

static bool is_due(const struct work *w, uint8_t server)
{
    if (!fsm_doubt_halts(w->cluster, server) || !work_reads(w, server)) return false;
    const struct view_channel *ch = evidence_feed(w->cluster, facts_of(w, server));
    if (ch == NULL || ch->io == VIEW_IO_NO || stopped_by_hand(w, server)) return false;
    return work_is_read_since(w, server) && !repair_pauses(w, PLAN_HALT, server, RETRY_MS, false);
}

static bool begin(struct work *w)
{
    if (w->update->diagnosis.row != DIAGNOSIS_OK || !follow_has_master(w)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_due(w, i)) continue;
        (void)work_begin(w, PLAN_HALT, i, FSM_SERVER_NONE, "not-comparable");
        WORK_WHY(w, "%s may have lost rows, and cannot be compared: it stops replicating", work_name(w, i));
        return true;
    }
    return false;
}

static void step(struct work *w)
{
    uint8_t server = w->plan->from;
    WORK_WHY(w, "stopping the IO thread of %s", work_name(w, server));
    if (repair_yields(w)) return;
    if (work_is_done(w, server, VERB_REVOKE)) {
        (void)work_advance(w, STEP_DONE);
    } else if (work_step_ms(w) >= STEP_MS) {
        WORK_FAIL(w, not_halted, work_name(w, server), repair_error(w, server, VERB_REVOKE));
    } else if (repair_may_act(w)) {
        (void)work_ask(w, server, VERB_REVOKE);
    }
}

const struct plan_kind plan_kind_halt = {.begin = begin, .begins_last = true, .step = step, .servers = plan_kind_from};
