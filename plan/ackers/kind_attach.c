/* ATTACH: another replica becomes the backup, because the backup is lost or the declared one is back; or, where k is
 * above 1, a further acker. PURE. A1, A6.
 *
 * Happy path: PREPARE reads master and replica once more, and commits the replica into A. ESTABLISH sets its flag and
 * restarts its receiver. Commits that it had received before are acknowledged in its name (plan/ackers/stall.c).
 * Semi-sync stays on throughout, so no commit is answered that no acker has. plan/ackers/kind_detach.c then removes the
 * former backup.
 *
 * Failure modes: the master was lost together with the backup: PREPARE notices, and A is unchanged. The replica does
 * not attach: the plan fails; a lossless cluster tries the next replica, a prefer-lossless one degrades. A declared
 * backup that comes and goes waits longer each time before it gets its place back. */
#include "fsm/kind.h"
#include "lib/base/mutant.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/kind.h"

enum {
    PREPARE_MS = 1000,
    ESTABLISH_MS = 3000,
};

static bool is_async(const struct work *w)
{
    return w->cluster->durability == DURABILITY_ASYNC;
}

static void give_up(struct work *w, const char *cause)
{
    WORK_FAIL(w, not_attached, work_name(w, w->plan->acker),
              text_equal(w->plan->verdict, FSM_ACKER_JOINS) ? "a semi-sync replica" : "the backup master",
              work_name(w, w->plan->to), cause);
}

static bool is_read_in_step(const struct work *w, uint8_t server)
{
    return evidence_is_after(evidence_self(w->in->view, server), work_step_ms(w));
}

static void prepare(struct work *w)
{
    uint8_t server = w->plan->acker;
    if (MUTANT(attach_uncommitted) && !is_async(w)) (void)work_ask_follow(w, server, w->plan->to, true);
    bool are_read = is_read_in_step(w, w->plan->to) && is_read_in_step(w, server);
    if (follow_has_master(w) && are_read && attach_is_fit(w, server)) {
        work_advance(w, STEP_ESTABLISH)->started_s[server] = facts_of(w, server)->started_s;
    } else if (work_step_ms(w) >= PREPARE_MS) {
        give_up(w, "it does not receive from the master, or one of the two does not answer");
    } else {
        WORK_WHY(w, "reading %s and %s once more", work_name(w, w->plan->to), work_name(w, server));
    }
}

static void establish(struct work *w)
{
    uint8_t server = w->plan->acker;
    if (is_async(w) || work_is_done(w, server, VERB_FOLLOW)) {
        if (!stall_step(w)) (void)work_advance(w, STEP_DONE);
    } else if (work_step_ms(w) >= ESTABLISH_MS || repair_is_lost(w, server)) {
        give_up(w, repair_error(w, server, VERB_FOLLOW));
    } else if (repair_may_act(w)) {
        struct verb *v = work_ask_follow(w, server, w->plan->to, true);
        if (v != NULL) v->keeps_backlog = choose_keeps_backlog(w, server); /* It may have followed the backup. */
        WORK_WHY(w, "%s is to acknowledge for %s", work_name(w, server), work_name(w, w->plan->to));
    }
}

static void step(struct work *w)
{
    if (repair_yields(w)) return;
    if (w->plan->step == STEP_PREPARE) prepare(w);
    else establish(w);
}

const struct plan_kind plan_kind_attach = {.step = step, .servers = plan_kind_servers};
