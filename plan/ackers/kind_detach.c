/* DETACH: a former acker leaves A. Until then a failover needs its word on what was acknowledged. PURE. A2.
 *
 * Happy path: REVOKE makes the server unable to acknowledge. If the leader reaches it, its flag is switched off and its
 * receiver restarted (verb DETACH). Otherwise the master locks the server's replication account and ends its sessions
 * (verb LOCK_OUT). One that is cut off from the master gets both, and then its account back. CATCH_UP waits until k
 * others have received all that the master had after that.
 *
 * Failure modes: the server is lost and shares its account with others: no plan begins, and it stays in A until it is
 * back. The plan fails: the server stays in A, which is always safe. A lock that stays behind hinders no failover: a
 * replica whose own account is refused gets the shared one, and plan/repair/kind_account.c lifts the lock later. */
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/kind.h"
#include "plan/rules/proof.h"
#include "plan/rules/stopped.h"

enum { STEP_MS = 4000 };

/* The verb that has made the server unable to acknowledge; NULL: none has yet. */
static const struct verb_outcome *find_confirmation(const struct work *w)
{
    const struct verb_outcome *locked = work_outcome(w, w->plan->to, VERB_LOCK_OUT);
    const struct verb_outcome *unlocked = work_outcome(w, w->plan->to, VERB_UNLOCK);
    if (work_is_done(w, w->plan->from, VERB_DETACH)) {
        bool is_over = locked == NULL && (unlocked == NULL || unlocked->state != VERB_STATE_RUNNING);
        return is_over ? work_outcome(w, w->plan->from, VERB_DETACH) : NULL;
    }
    if (!work_is_done(w, w->plan->to, VERB_LOCK_OUT)) return NULL;
    /* With its flag on, it would count as a stranger. */
    if (repair_is_cut_off(w, w->plan->from)) return NULL;
    MARK(detach_locks_out);
    return work_outcome(w, w->plan->to, VERB_LOCK_OUT);
}

/* The ackers of which k take its part. */
static fsm_set find_successors(const struct work *w)
{
    return ackers_are_several(w) ? ackers_left_without(w, w->plan->from) : fsm_set_one(w->cluster->backup);
}

/* True while the server acknowledges commits for which its successors would make clients wait. */
static bool is_still_needed(const struct work *w)
{
    if (work_reign(w)->k == 0 || !repair_is_attached(w, w->plan->from)) return false;
    fsm_set successors = find_successors(w);
    unsigned ready_n = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        ready_n += fsm_set_has(successors, i) && repair_has_received(w, i, work_step_ms(w));
    }
    return work_outcome(w, w->plan->from, VERB_DETACH) == NULL && ready_n < work_reign(w)->k;
}

/* A new leader may have last read the server before it got its own account. Its predecessor knew better when it began
 * the plan for a lost acker, and no other plan has run since. */
static bool may_lock_out(const struct work *w, uint8_t server)
{
    bool is_decided = text_equal(w->plan->verdict, STOPPED_LOST_VERDICT) && w->in->view->own_users[server][0] != '\0';
    return is_decided || detach_can_be_locked_out(w, server);
}

/* An attempt may end between the stop and the start of the receiver, which would look like an operator's stop. */
static bool is_to_keep_receiving(const struct work *w, uint8_t server)
{
    if (text_equal(w->plan->verdict, DETACH_SURPLUS_VERDICT)) return true;
    if (!text_equal(w->plan->verdict, STOPPED_LOST_VERDICT)) return false;
    /* It was not read when the plan began. A stop is an operator's if no attempt of this plan came before it. */
    const struct view_facts *f = facts_of(w, server);
    if (w->cluster->servers[server].stopped != fsm_thread_none) return false;
    return f->channels[0].io != VIEW_IO_NO || f->token == w->plan->token;
}

/* A2: with its flag off it acknowledges nothing. With a lock it would receive nothing until its backlog is applied. */
static bool unlocks(struct work *w)
{
    if (!work_is_done(w, w->plan->from, VERB_DETACH)) return false;
    if (!work_is_done(w, w->plan->to, VERB_LOCK_OUT) && work_outcome(w, w->plan->to, VERB_UNLOCK) == NULL) return false;
    struct verb *v = work_ask(w, w->plan->to, VERB_UNLOCK);
    if (v != NULL) (void)TEXT_COPY(v->account, w->in->view->own_users[w->plan->from]);
    return true;
}

static void ask_to_stop(struct work *w)
{
    uint8_t server = w->plan->from;
    if (unlocks(w)) return;
    WORK_WHY(w, "%s acknowledges until the backup master has caught up", work_name(w, server));
    if (is_still_needed(w)) return;
    WORK_WHY(w, "making %s unable to acknowledge", work_name(w, server));
    if (work_reads(w, server)) {
        struct verb *detach = work_ask(w, server, VERB_DETACH);
        if (detach != NULL) detach->resumes = is_to_keep_receiving(w, server);
        bool has_begun = work_outcome(w, w->plan->to, VERB_LOCK_OUT) != NULL;
        if (!has_begun && !detach_leaves_connection(w, server)) return;
        MARK(detach_ends_dead_connection);
    }
    struct verb *v = may_lock_out(w, server) ? work_ask(w, w->plan->to, VERB_LOCK_OUT) : NULL;
    if (v == NULL) return;
    (void)TEXT_COPY(v->account, w->in->view->own_users[server]);
    v->k = (uint8_t)(fsm_set_count(work_reign(w)->ackers) - 1);
}

static void revoke(struct work *w)
{
    const struct verb_outcome *confirmation = find_confirmation(w);
    const struct view_observation *master = evidence_self(w->in->view, w->plan->to);
    bool is_read_since = confirmation != NULL && evidence_is_after(master, confirmation->age_ms);
    if (confirmation == NULL) ask_to_stop(w);
    if ((!is_read_since && !MUTANT(detach_unconfirmed)) || master->facts.binlog[0] == '\0') return;
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_CATCH_UP);
    step->revoked = FSM_BIT(w->plan->from);
    (void)TEXT_COPY(step->target, master->facts.binlog);
    struct text evidence = TEXT_ON(step->evidence);
    if (work_is_done(w, w->plan->to, VERB_LOCK_OUT)) {
        text_addf(&evidence, "%s: account %s is locked, and has had no session for a second\n",
                  work_name(w, w->plan->to), w->in->view->own_users[w->plan->from]);
    }
    text_addf(&evidence, "%s: at %s\n", work_name(w, w->plan->to), step->target);
}

static void catch_up(struct work *w)
{
    const char *awaited = ackers_are_several(w) ? "another semi-sync replica" : work_name(w, w->cluster->backup);
    fsm_set acknowledging = find_successors(w) & ackers_left_without(w, w->plan->from);
    fsm_set holders = ackers_select_having(w, acknowledging, w->plan->target);
    /* A reign without semi-sync promises nothing that the backup would have to take over (A7). */
    if (fsm_set_count(holders) < work_reign(w)->k) {
        WORK_WHY(w, "waiting until %s has received %s", awaited,
                 gtid_brief(w->plan->target, choose_received(w, w->cluster->backup)).text);
    } else if (!proof_withdraw_before_leaving(w, w->plan->from)) {
        (void)work_advance(w, STEP_DONE);
    }
}

static const char *find_failure(const struct work *w)
{
    const struct verb_outcome *locked = work_outcome(w, w->plan->to, VERB_LOCK_OUT);
    if (work_has_failed(w, w->plan->to, VERB_LOCK_OUT)) return locked->error;
    if (work_step_ms(w) < STEP_MS) return NULL;
    if (ackers_are_several(w) && (w->plan->step == STEP_CATCH_UP || is_still_needed(w))) {
        return "too few of the other semi-sync replicas keep up with the master";
    }
    if (w->plan->step == STEP_CATCH_UP)
        return "the backup master has not received all that this server may have acknowledged";
    return is_still_needed(w) ? "the backup master is behind the master" : repair_error(w, w->plan->from, VERB_DETACH);
}

static void step(struct work *w)
{
    if (repair_yields(w)) return;
    const char *failure = find_failure(w);
    if (failure != NULL) {
        WORK_FAIL(w, not_detached, work_name(w, w->plan->from), failure);
        return;
    }
    if (!repair_may_act(w)) return;
    if (w->plan->step == STEP_REVOKE) revoke(w);
    else catch_up(w);
}

const struct plan_kind plan_kind_detach = {.step = step, .servers = plan_kind_servers};
