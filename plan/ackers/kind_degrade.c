/* DEGRADE: the master of a cluster that is not lossless continues without an acker. PURE. A7, A9.
 *
 * Happy path: commits wait, and no acker can be attached again soon. The beginning of the plan commits that the reign
 * is no longer lossless. Then semi-sync is switched off on the master, which releases all waiting commits; DONE.
 * `status` shows this state, and a later failover reports the possible loss. plan/ackers/kind_protect.c brings the
 * protection back. The plan also begins when semi-sync is on in such a reign: a plan PROTECT did not finish.
 * Failure modes: the master must be replaced (the plan ends at once, and the failover begins); the master is not
 * reached: the next plan begins after a pause. A lossless cluster, and a group of version 1, wait. */
#include "lib/base/mark.h"
#include "model/words.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/rules/kind.h"

enum { GIVE_UP_MS = 5000 }; /* Of the plan. */

static void step(struct work *w)
{
    uint8_t master = w->plan->to;
    if (work_is_done(w, master, VERB_ATTACHED)) {
        (void)work_advance(w, STEP_DONE);
        return;
    }
    if (protect_ends_for_failover(w)) return;
    if (work_step_ms(w) >= GIVE_UP_MS) {
        MARK(degrade_given_up);
        WORK_FAIL(w, not_degraded, work_name(w, master),
                  words_for(words_speaker(w->cluster, w->in->view, master), WORD_SOURCE_ENABLED),
                  repair_error(w, master, VERB_ATTACHED));
        return;
    }
    struct verb *v = work_ask(w, master, VERB_ATTACHED);
    if (v != NULL) v->k = 0;
    WORK_WHY(w, "letting %s commit without an acknowledgement", work_name(w, master));
}

const struct plan_kind plan_kind_degrade = {.step = step, .servers = plan_kind_servers};
