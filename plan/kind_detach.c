/* DETACH: a former acker leaves A. Until then a failover needs its word on what was acknowledged. PURE. A2.
 *
 * Happy path: REVOKE makes the server unable to acknowledge. If the leader reaches it, its flag is switched off and its
 * receiver restarted (verb DETACH). Otherwise the master locks the server's replication account and ends its sessions
 * (verb LOCK_OUT). CATCH_UP waits until k others have received all that the master had after that.
 *
 * Failure modes: the server is lost and shares its account with others: no plan begins, and it stays in A until it is
 * back. The plan fails: the server stays in A, which is always safe. A lock that stays behind hinders no failover: a
 * replica whose own account is refused gets the shared one, and plan/kind_account.c lifts the lock later. */
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "plan/ackers.h"
#include "plan/choose.h"
#include "plan/evidence.h"
#include "plan/kind.h"
#include "plan/position.h"
#include "plan/proof.h"
#include "plan/protect.h"
#include "plan/repair.h"
#include "plan/stopped.h"

enum { STEP_MS = 4000, RETRY_MS = 2000 };

static const char surplus[] = "acker-surplus";
static const char lost[] = STOPPED_LOST_VERDICT;

/* The newest plan that may have made 'server' an acker, and so may have changed its account; NULL: none is kept. */
static const struct fsm_plan *find_attachment(const struct work *w, uint8_t server)
{
    const struct fsm_plan *newest = NULL;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        const struct fsm_plan *p = &work_plans(w)[i];
        if (p->token == 0 || p->cluster != w->in->cluster) continue;
        bool is_one = fsm_set_has(fsm_plan_ackers(p), server) ||
                      (fsm_plan_moves_master(p) && p->epoch == w->cluster->epoch);
        if (is_one && (newest == NULL || p->token > newest->token)) newest = p;
    }
    return newest;
}

/* True when its last reading shows its own account, and no plan can have changed that since. */
static bool can_be_locked_out(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, &o->facts, w->cluster->master);
    const char *own = w->in->view->own_users[server];
    if (ch == NULL || o->facts.channels_n != 1 || own[0] == '\0' || !text_equal(ch->user, own)) return false;
    const struct fsm_plan *last = find_attachment(w, server);
    if (last == NULL) return true;
    bool was_attached = ch->io == VIEW_IO_YES && o->facts.replica_on;
    return o->facts.token >= last->token && (was_attached || o->ok_age_ms < work_since_ms(w, last));
}

bool detach_is_possible(const struct work *w, uint8_t server)
{
    return fsm_set_has(choose_reached(w), server) || can_be_locked_out(w, server);
}

/* One of several whose receiver is stopped, or that is on its way back, stays until enough others work. */
static bool is_one_too_many(const struct work *w, const struct fsm_reign *reign, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    bool is_useless = s->state != SERVER_MEMBER || fsm_server_steps_down(s) || repair_is_lost(w, server) ||
                      stopped_applier_by_hand(w, server);
    return fsm_set_count(ackers_working(w) & ~FSM_BIT(server)) >= (is_useless ? reign->k : ackers_wanted(w));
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
    if (!fsm_set_has(choose_reached(w), server)) return lost;
    const struct view_channel *ch = &evidence_self(w->in->view, server)->facts.channels[0];
    if (ch->io != VIEW_IO_NO) return ch->applier ? surplus : STOPPED_APPLIER_VERDICT;
    if (stopped_by_hand(w, server)) return "acker-stopped";
    if (stopped_awaits_repointing(w, server)) MARK(detach_of_unpointed);
    return stopped_by_plan(w, server) || stopped_awaits_repointing(w, server) ? STOPPED_LEFT_VERDICT : surplus;
}

bool detach_begin(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (w->in->state->version < 2 || w->update->diagnosis.row != DIAGNOSIS_OK || !follow_has_master(w)) return false;
    if (degrade_is_due(w)) return false; /* The plan would yield at once, and then pause. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_surplus(w, reign, i) || repair_pauses(w, PLAN_DETACH, i, RETRY_MS, true)) continue;
        if (!detach_is_possible(w, i)) continue;
        struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_DETACH);
        b->from = i;
        b->to = w->cluster->master;
        (void)TEXT_COPY(b->verdict, find_verdict(w, i));
        WORK_WHY(w, "%s is to leave the ackers", work_name(w, i));
        return true;
    }
    return false;
}

/* --- the steps --- */

/* The verb that has made the server unable to acknowledge; NULL: none has yet. */
static const struct verb_outcome *find_confirmation(const struct work *w)
{
    if (work_is_done(w, w->plan->from, VERB_DETACH)) return work_outcome(w, w->plan->from, VERB_DETACH);
    if (!work_is_done(w, w->plan->to, VERB_LOCK_OUT)) return NULL;
    MARK(detach_locks_out);
    return work_outcome(w, w->plan->to, VERB_LOCK_OUT);
}

/* The ackers of which k take its part. */
static fsm_set find_successors(const struct work *w)
{
    return ackers_are_several(w) ? ackers_attached(w) & ~FSM_BIT(w->plan->from) : fsm_set_one(w->cluster->backup);
}

/* True while the server acknowledges commits for which its successors would make clients wait. */
static bool is_still_needed(const struct work *w)
{
    if (fsm_reign_current(w->cluster)->k == 0 || !repair_is_attached(w, w->plan->from)) return false;
    fsm_set successors = find_successors(w);
    unsigned ready_n = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        ready_n += fsm_set_has(successors, i) && repair_has_received(w, i, work_step_ms(w));
    }
    return work_outcome(w, w->plan->from, VERB_DETACH) == NULL && ready_n < fsm_reign_current(w->cluster)->k;
}

/* A new leader may have last read the server before it got its own account. Its predecessor knew better when it began
 * the plan for a lost acker, and no other plan has run since. */
static bool may_lock_out(const struct work *w, uint8_t server)
{
    bool is_decided = text_equal(w->plan->verdict, lost) && w->in->view->own_users[server][0] != '\0';
    return is_decided || can_be_locked_out(w, server);
}

static void ask_to_stop(struct work *w)
{
    uint8_t server = w->plan->from;
    WORK_WHY(w, "%s acknowledges until the backup has caught up", work_name(w, server));
    if (is_still_needed(w)) return;
    WORK_WHY(w, "making %s unable to acknowledge", work_name(w, server));
    if (fsm_set_has(choose_reached(w), server)) {
        struct verb *detach = work_ask(w, server, VERB_DETACH);
        /* An attempt may end between the stop and the start of the receiver, which would look like an operator's. */
        if (detach != NULL) detach->resumes = text_equal(w->plan->verdict, surplus);
        return;
    }
    struct verb *v = may_lock_out(w, server) ? work_ask(w, w->plan->to, VERB_LOCK_OUT) : NULL;
    if (v == NULL) return;
    (void)TEXT_COPY(v->account, w->in->view->own_users[server]);
    v->k = (uint8_t)(fsm_set_count(fsm_reign_current(w->cluster)->ackers) - 1);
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
    const char *awaited = ackers_are_several(w) ? "another acker" : work_name(w, w->cluster->backup);
    fsm_set holders = find_successors(w) & ackers_having(w, w->plan->target);
    /* A reign without semi-sync promises nothing that the backup would have to take over (A7). */
    if (fsm_set_count(holders) < fsm_reign_current(w->cluster)->k) {
        WORK_WHY(w, "waiting until %s has received %s", awaited,
                 gtid_brief(w->plan->target, choose_received(w, w->cluster->backup)).text);
    } else if (!proof_withdraw_before_leaving(w, w->plan->from)) {
        (void)work_advance(w, STEP_DONE);
    }
}

static const char *find_failure(const struct work *w)
{
    const struct verb_outcome *locked = work_outcome(w, w->plan->to, VERB_LOCK_OUT);
    if (locked != NULL && locked->state == VERB_STATE_FAILED) return locked->error;
    if (work_step_ms(w) < STEP_MS) return NULL;
    if (ackers_are_several(w) && (w->plan->step == STEP_CATCH_UP || is_still_needed(w))) {
        return "too few of the other ackers keep up with the master";
    }
    if (w->plan->step == STEP_CATCH_UP) return "the backup has not received all that this server may have acknowledged";
    return is_still_needed(w) ? "the backup is behind the master" : repair_error(w, w->plan->from, VERB_DETACH);
}

static void step(struct work *w)
{
    if (repair_yields(w)) return;
    const char *failure = find_failure(w);
    if (failure != NULL) {
        struct text reason = work_fail(w);
        text_addf(&reason, "%s stays an acker, so a failover needs it; Regent retries later: %s",
                  work_name(w, w->plan->from), failure);
        return;
    }
    if (!repair_may_act(w)) return;
    if (w->plan->step == STEP_REVOKE) revoke(w);
    else catch_up(w);
}

const struct plan_kind plan_kind_detach = {.step = step, .servers = plan_kind_servers};
