/* Checks whether a failover that has changed nothing yet is still needed (S6). PURE.
 *
 * Evidence is judged when a failover is proposed; it may be committed much later, by another leader, when the master
 * works again. So before the first verb of REVOKE the master is judged again.
 *
 * Happy path: the verdict still acts, and the plan continues at once. Failure modes: the master works again (the plan
 * ends itself); this leader cannot know yet (it waits for the next probes, WAIT_MS at most; while no server is seen
 * that could prove anything, until the plan fails); a verb of this plan may have had an effect, under an earlier leader
 * too (the plan continues: only a new reign repairs what was revoked).
 *
 * An early failover was proposed without a verdict, so no doubt lets it continue: it ends, and a receiver that it may
 * have stopped unseen is repaired as after any failed plan. */
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/rules/choose.h"
#include "plan/sick.h"

enum {
    WAIT_MS = 5000,        /* For evidence, of either kind. */
    FIRST_CHANGE_MS = 500, /* From the verdict to the first token on a server, */
    LOGIN_TRIPS = 8,       /* and so many round trips more. */
};

/* True when a verb of this plan had an effect there: its first effect is the stored token of the plan. */
static bool is_touched(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = &w->in->outcomes[server];
    if (o->kind != VERB_none && o->token == w->plan->token && o->state == VERB_STATE_DONE) return true;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_facts *f = &w->in->view->managers[m].servers[server].facts;
        if (f->set && f->token == w->plan->token) return true;
    }
    return false;
}

/* True when 'o' was read after this leader began to drive the step, and after the verbs that it asked of the server
 * ended. */
static bool is_young(const struct work *w, uint8_t server, const struct view_observation *o)
{
    const struct verb_outcome *asked = &w->in->outcomes[server];
    bool is_asked = asked->kind != VERB_none && asked->token == w->plan->token;
    if (!evidence_ok(w->cluster, o) || !evidence_is_after(o, work_step_ms(w))) return false;
    if (!text_equal(o->facts.identity, w->cluster->servers[server].identity)) return false;
    return !is_asked || (asked->state != VERB_STATE_RUNNING && evidence_is_after(o, asked->age_ms));
}

/* The youngest observation of a server that shows the result of this plan's verbs there; NULL: there is none. */
static const struct view_observation *young_sight(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_asked_last(w->cluster, w->in->view, server);
    return o != NULL && is_young(w, server, o) ? o : NULL;
}

static bool has_begun(const struct work *w)
{
    return work_select(w, ~(fsm_set)0, is_touched) != 0;
}

/* How many managers read the master, open, now. */
static unsigned readers(const struct work *w)
{
    unsigned n = 0;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[w->cluster->master];
        if (!evidence_heard(w->in->view, m) || !is_young(w, w->cluster->master, o)) continue;
        n += evidence_is_serving(w->cluster, &o->facts);
    }
    return n;
}

static bool is_receiving(const struct work *w, uint8_t acker)
{
    const struct view_observation *o = young_sight(w, acker);
    const struct view_channel *ch =
        o != NULL ? evidence_channel_from(w->cluster, &o->facts, w->cluster->master) : NULL;
    return ch != NULL && ch->io == VIEW_IO_YES && o->facts.replica_enabled && o->facts.replica_on;
}

/* The master's ackers that receive from it. */
static fsm_set receiving_ackers(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    return reign != NULL ? work_select(w, reign->ackers, is_receiving) : 0;
}

/* True when the plan that changed the server last made it follow the master of this very reign. */
static bool was_followed(const struct work *w, uint64_t token)
{
    const struct fsm_plan *p = work_find_plan(w, token);
    return p != NULL && p->kind == PLAN_FOLLOW && p->state == PLAN_STATE_FINISHED && p->epoch == w->cluster->epoch;
}

/* Ackers that no plan has changed since the reign began: an earlier, failed failover may have revoked the others. */
static fsm_set untouched_ackers(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    fsm_set untouched = 0;
    for (uint8_t i = 0; reign != NULL && i < w->cluster->servers_n; i++) {
        const struct view_observation *o = young_sight(w, i);
        if (!fsm_set_has(reign->ackers, i) || o == NULL) continue;
        if (o->facts.token <= reign->token || was_followed(w, o->facts.token)) untouched |= FSM_BIT(i);
    }
    return untouched;
}

static unsigned ackers_needed(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    return fsm_reign_awaited(w->cluster, reign) != 0 ? reign->k : 0;
}

/* True when a manager saw a commit acknowledged on the master since this leader began the step. */
static bool has_flow(const struct work *w)
{
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[w->cluster->master];
        if (!evidence_heard(w->in->view, m) || !is_young(w, w->cluster->master, o)) continue;
        if (o->facts.acked_ms >= 0 && o->facts.acked_ms <= work_step_ms(w)) return true;
    }
    return false;
}

/* True when the master itself reports that commits succeed: enough ackers are attached, and no commit waits, or others
 * were acknowledged (on a busy master some wait at nearly every moment); or it does not wait for acknowledgements,
 * because semi-sync was switched off. When it is not seen, its ackers speak for it. */
static bool is_serving(const struct work *w)
{
    const struct view_observation *o = young_sight(w, w->cluster->master);
    if (o == NULL && fsm_set_count(receiving_ackers(w)) >= ackers_needed(w)) MARK(reconsider_acker_receives);
    if (o == NULL) return fsm_set_count(receiving_ackers(w)) >= ackers_needed(w);
    if (!evidence_is_serving(w->cluster, &o->facts)) return false;
    if (!o->facts.source_on) MARK(reconsider_semi_sync_off);
    if (!o->facts.source_on) return true;
    return o->facts.source_clients >= ackers_needed(w) && (o->facts.wait_sessions == 0 || has_flow(w));
}

/* True when servers are seen that could prove the end of the reign: the master, once closed (F2), or enough of its
 * ackers (F1). Otherwise REVOKE would prove nothing, and only stop other replicas of a master that may work. */
static bool is_provable(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    unsigned seen = 0, ackers = reign != NULL ? fsm_set_count(reign->ackers) : 0;
    for (uint8_t i = 0; reign != NULL && i < w->cluster->servers_n; i++) {
        seen += fsm_set_has(reign->ackers, i) && young_sight(w, i) != NULL;
    }
    bool is_f1 = ackers > 0 && reign->k <= ackers && seen >= ackers - reign->k + 1;
    return is_f1 || young_sight(w, w->cluster->master) != NULL;
}

/* True when another server answers at the master's address: in any case clients do not reach the master. */
static bool has_other_server(const struct work *w)
{
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, w->cluster->master);
    return o != NULL && evidence_is_foreign(w->cluster, w->cluster->master, &o->facts);
}

/* The verdict as if the cluster were not paused: a pause keeps plans from beginning, not from continuing. */
static enum diagnosis_row verdict(const struct work *w)
{
    if (!w->cluster->paused) return w->update->diagnosis.row;
    struct fsm_cluster resumed = *w->cluster;
    struct diagnosis d;
    resumed.paused = false;
    diagnose_verdict(&resumed, w->in->view, &d);
    return d.row;
}

/* While a failover runs, the verdict says that also of a master that was made read-only by hand. */
static bool is_restarted(const struct work *w)
{
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, w->cluster->master);
    return o != NULL && evidence_is_restarted(w->cluster, &o->facts);
}

static bool is_wanted(const struct work *w)
{
    enum diagnosis_row row = verdict(w);
    if (row == DIAGNOSIS_RESTARTED) return !w->plan->is_early || is_restarted(w);
    if (!w->plan->is_early && (row == DIAGNOSIS_CLOSED || has_other_server(w))) return true; /* Neither begins one. */
    if (choose_unfinished_successor(w) != FSM_SERVER_NONE) return true;
    if (sick_is_due(w->cluster, w->in->view, row)) return young_sight(w, w->cluster->master) != NULL;
    return (row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT) && choose_reads_ackers(w);
}

static void end_unneeded(struct work *w)
{
    const char *master = work_name(w, w->cluster->master);
    struct text reason = work_fail(w);
    WORK_SAY(w, &reason, works_again, PHRASE_NUMBER(readers(w)), PHRASE_NUMBER(w->in->view->managers_n), master);
    if (ackers_needed(w) > 0) {
        text_add(&reason, ", and it is followed by its semi-sync replica ");
        work_names(&reason, w->cluster, receiving_ackers(w));
    }
    text_add(&reason, "; nothing was changed");
}

static void end_undecided(struct work *w)
{
    enum diagnosis_row row = verdict(w);
    WORK_FAIL(w, evidence_gone, work_name(w, w->cluster->master), diagnosis_name(row));
}

/* A leader reads nothing during its own pause, so that time has not shown that a server cannot be read. */
static int64_t probed_ms(const struct work *w)
{
    int64_t ms = work_step_ms(w) - w->in->paused_ms;
    if (ms < WAIT_MS && work_step_ms(w) >= WAIT_MS) MARK(reconsider_after_pause);
    return ms;
}

bool failover_reconsider(struct work *w)
{
    if (MUTANT(stale_begin)) return false;
    if (w->plan->by_operator || has_begun(w) || is_wanted(w)) return false;

    unsigned k = ackers_needed(w);
    if (readers(w) >= evidence_majority(w->in->view) && fsm_set_count(receiving_ackers(w)) >= k) {
        MARK(reconsider_master_works);
        end_unneeded(w);
    } else if (probed_ms(w) < WAIT_MS && w->plan->is_early) {
        MARK(reconsider_awaits_verdict);
        WORK_WHY(w, "it is not certain yet that %s is down (%s): nothing is changed before",
                 work_name(w, w->cluster->master), diagnosis_name(verdict(w)));
    } else if (probed_ms(w) < WAIT_MS) {
        WORK_WHY(w, "%s may work again (%s): probing it before anything is changed",
                 work_name(w, w->cluster->master), diagnosis_name(verdict(w)));
    } else if (w->plan->is_early || fsm_set_count(untouched_ackers(w)) >= k || is_serving(w)) {
        end_undecided(w);
    } else if (!is_provable(w) && probed_ms(w) < WORK_GIVE_UP_MS) {
        MARK(reconsider_sees_nobody);
        WORK_WHY(w, "%s may work, and neither it nor its semi-sync replicas are seen: probing before anything is "
                    "changed",
                 work_name(w, w->cluster->master));
    } else {
        return false; /* An acker that may have been revoked is not seen: only continuing is safe. */
    }
    return true;
}

/* A silent master may be heard again at any moment. Only the first attempt has that limit: a slow server must not keep
 * the failover from beginning. */
void failover_limit_first_change(struct work *w)
{
    if (w->plan->by_operator || verdict(w) != DIAGNOSIS_SILENT || has_begun(w)) return;
    for (uint8_t i = 0; i < w->update->verbs_n; i++) {
        struct verb *v = &w->update->verbs[i];
        if (work_outcome(w, v->server, v->kind) != NULL) continue;
        v->takeover_ms = FIRST_CHANGE_MS + LOGIN_TRIPS * (uint32_t)evidence_self(w->in->view, v->server)->took_ms;
    }
}
