/* NEUTRALISE: a replica has logged transactions that its master never had. Most are a FLUSH that was typed on every
 * server. Those that change no row are made harmless; others quarantine the replica. PURE. A4, S5.
 *
 * Happy path: PREPARE reads them from its binary log. On MySQL the master commits an empty transaction for each
 * (CATCH_UP). On MariaDB, and where no acker would answer such a commit, the replica resets its binary log (APPLY).
 *
 * When the master must be replaced, such a plan precedes the failover, and quarantines no server. MariaDB is reset as
 * above, and executes its relay log. MySQL is only judged: the failover then passes over those GTIDs (plan/errant.h).
 *
 * Failure modes: the master is lost, or is back: the plan ends at once; the replica cannot be read or changed: the plan
 * fails, the next one begins after a pause, and no agent rebuilds the replica meanwhile. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/neutralise.h"
#include "plan/due/repair.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/kind.h"
#include "plan/rules/overrun.h"

enum {
    STEP_MS = 4000,
    SEARCH_MS = 20000, /* While the server may be searching a long binary log, and nothing else is to do. */
    STALLED_MS = 1000,
};

static bool has_domains(const struct work *w)
{
    return traits_of(w->cluster)->has_gtid_domains;
}

static void give_up(struct work *w, uint8_t server, const char *why)
{
    WORK_FAIL(w, failed_on, work_name(w, server), why);
}

/* MariaDB would discard the relay log at the next start, and keeps the error until then. */
static bool has_stopped_relay_log(const struct work *w)
{
    const struct view_channel *ch = &facts_of(w, w->plan->from)->channels[0];
    if (!traits_of(w->cluster)->start_discards_relay_log) return false;
    if (!neutralise_resumes(w->plan, RESUME_BOTH) || ch->io != VIEW_IO_NO) return false;
    return ch->sql_errno == POSITION_OUT_OF_ORDER || !ch->gtid;
}

/* SALVAGE would end its delay. So it fetches again, from a master that has all of it. */
static bool is_to_refetch(const struct work *w)
{
    const struct view_channel *ch = &facts_of(w, w->plan->from)->channels[0];
    if (!has_stopped_relay_log(w) || ch->delay_s == 0 || neutralise_lacks_master(w->plan)) return false;
    if (fsm_set_has(choose_ackers(w->cluster), w->plan->from) || overrun_find(w, w->plan->from) != NULL) return false;
    return position_contains(w->cluster->flavour, facts_of(w, w->plan->to)->binlog, ch->received);
}

/* A long search is waited for while nothing else is to do, or when a failover needs what this acker has. */
static int64_t limit_ms(const struct work *w, uint8_t server, const struct verb_outcome *o)
{
    if (!evidence_reached(w->cluster, w->in->view, server)) return STEP_MS;
    if (o != NULL && o->state != VERB_STATE_RUNNING) return STEP_MS;
    if (!neutralise_lacks_master(w->plan)) return w->update->diagnosis.row == DIAGNOSIS_OK ? SEARCH_MS : STEP_MS;
    bool is_needed = fsm_set_has(choose_ackers(w->cluster), server) || !neutralise_may_precede(w, server);
    return is_needed ? SEARCH_MS : STEP_MS;
}

/* Asks for the verb, or ends the plan. */
static void perform(struct work *w, uint8_t server, enum verb_kind kind, const char *target)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    if ((o != NULL && o->diverged) || work_step_ms(w) >= limit_ms(w, server, o)) {
        give_up(w, server, repair_error(w, server, kind));
    } else if (neutralise_lacks_master(w->plan) || repair_may_act(w)) {
        struct verb *v = work_ask(w, server, kind);
        work_target(v, target);
        work_source(w, v, w->plan->to);
        if (v != NULL) v->may_refetch = neutralise_needs_other_source(w, server) || is_to_refetch(w);
        if (v != NULL) v->resumes = !neutralise_resumes(w->plan, RESUME_NOTHING);
    }
}

static bool can_commit(const struct work *w)
{
    const struct view_facts *m = facts_of(w, w->plan->to);
    if (fsm_site_stays_closed(w->cluster)) return false; /* G2 */
    return !m->source_enabled || (m->source_clients >= m->mysql.acks_n && m->stalled_ms < STALLED_MS);
}

/* The replica uses forgotten numbers again, and a server that still has them would skip those transactions. */
static bool have_spread(const struct work *w, const char *gtids)
{
    MUST(!traits_of(w->cluster)->has_gtid_domains);
    uint64_t all_n = position_lacks(w->cluster->flavour, "", gtids);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->plan->from) continue;
        if (position_lacks(w->cluster->flavour, choose_received(w, i), gtids) != all_n) return true;
        if (work_reads(w, i)) continue;
        const struct view_facts *last = evidence_last_facts(w->in->view, i);
        if (position_lacks(w->cluster->flavour, last->executed, gtids) != all_n) return true;
        if (position_lacks(w->cluster->flavour, last->channels[0].received, gtids) != all_n) return true;
    }
    return false;
}

/* One that stays away is not waited for: it may never return. */
static bool awaits_probe(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->plan->from || !work_may_answer_soon(w, i)) continue;
        WORK_WHY(w, "reading whether %s has the errant transactions too", work_name(w, i));
        work_look_again(w);
        return true;
    }
    return false;
}

static void end_prepare(struct work *w, enum fsm_step next, const struct verb_own *own, const char *obstacle)
{
    struct fsm_cmd_plan_step *step = work_advance(w, next);
    struct text reason = TEXT_ON(step->reason);
    phrase_add_detail(&reason, w->in->state->version, own->statement);
    text_add(&reason, obstacle);
    (void)TEXT_COPY(step->target, has_domains(w) ? own->after : own->gtids);
}

static void choose_cure_of_mysql(struct work *w, const struct verb_own *own)
{
    const struct view_facts *f = facts_of(w, w->plan->from);
    if (!errant_is_of(own->gtids, f)) {
        /* The master would skip the real transaction with such a GTID. */
        end_prepare(w, STEP_DONE, own, ", under a GTID that it did not give itself");
    } else if (can_commit(w) && !neutralise_has_left(w, w->plan->from)) {
        end_prepare(w, STEP_CATCH_UP, own, "");
    } else if (fsm_site_stays_closed(w->cluster) && have_spread(w, own->gtids)) {
        end_prepare(w, STEP_DONE, own, ", which other servers of this standby site have too");
    } else if (f->outside_n > 0 || have_spread(w, own->gtids)) {
        give_up(w, w->plan->to, "it needs a semi-sync replica to commit empty transactions: start the replication of "
                                "its backup master");
    } else if (!awaits_probe(w)) {
        end_prepare(w, STEP_APPLY, own, "");
    }
}

/* Changes no server. The target keeps the GTIDs that a failover may pass over. */
static void end_with_judgement(struct work *w, const struct verb_own *own)
{
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_DONE);
    bool is_harmless = own->is_harmless && errant_is_of(own->gtids, facts_of(w, w->plan->from));
    TEXT_FORMAT(step->evidence, "%s: they %s: %s", work_name(w, w->plan->from),
                is_harmless ? "change no row, and hinder no failover" : "may change rows", own->statement);
    if (is_harmless) (void)TEXT_COPY(step->target, own->gtids);
}

static void decide(struct work *w, const struct verb_own *own)
{
    if (neutralise_lacks_master(w->plan) && (!own->is_harmless || !has_domains(w))) {
        end_with_judgement(w, own);
    } else if (!own->is_harmless) {
        end_prepare(w, STEP_DONE, own, "");
    } else if (!has_domains(w)) {
        choose_cure_of_mysql(w, own);
    } else if (facts_of(w, w->plan->from)->outside_n > 0) {
        give_up(w, w->plan->from, "they change no row, but Regent stops no channel from outside. There: STOP ALL "
                                  "SLAVES; " ERRANT_RESET " START ALL SLAVES;");
    } else {
        end_prepare(w, STEP_APPLY, own, "");
    }
}

static void prepare(struct work *w)
{
    uint8_t server = w->plan->from;
    const char *inherited = neutralise_find_inherited(w, server);
    char gtids[FSM_GTID_SIZE] = "";
    WORK_WHY(w, "reading the errant transactions of %s", work_name(w, server));
    if (work_is_done(w, server, VERB_JUDGE_OWN)) {
        decide(w, &work_outcome(w, server, VERB_JUDGE_OWN)->own);
    } else if (has_domains(w) || errant_name(w, server, gtids)) {
        perform(w, server, VERB_JUDGE_OWN, inherited != NULL ? inherited : gtids);
    } else {
        bool is_to_resume = neutralise_has_left(w, server) && !neutralise_lacks_master(w->plan);
        (void)work_advance(w, is_to_resume ? STEP_APPLY : STEP_DONE);
    }
}

static bool is_to_salvage(const struct work *w)
{
    uint8_t server = w->plan->from;
    if (work_outcome(w, server, VERB_SALVAGE) != NULL) return !work_is_done(w, server, VERB_SALVAGE);
    if (!work_is_done(w, server, VERB_FORGET_OWN) || facts_of(w, server)->channels[0].delay_s > 0) return false;
    if (!has_stopped_relay_log(w)) return false;
    return neutralise_find_inherited(w, server) == NULL && !neutralise_needs_other_source(w, server);
}

static bool awaits_others(struct work *w)
{
    if (!has_domains(w) || work_outcome(w, w->plan->from, VERB_FORGET_OWN) != NULL) return false;
    return neutralise_lacks_master(w->plan) ? neutralise_serves_others(w) : neutralise_awaits_others(w);
}

static void forget(struct work *w)
{
    uint8_t server = w->plan->from;
    bool has_target = !has_domains(w) || neutralise_find_inherited(w, server) != NULL;
    WORK_WHY(w, "resetting the binary log of %s", work_name(w, server));
    if (is_to_salvage(w)) {
        MARK(neutralise_salvages);
        WORK_WHY(w, "%s executes its relay log", work_name(w, server));
        perform(w, server, VERB_SALVAGE, "");
    } else if (!awaits_others(w)) {
        perform(w, server, VERB_FORGET_OWN, has_target ? w->plan->target : "");
    }
}

static bool yields(struct work *w)
{
    if (!neutralise_lacks_master(w->plan)) return repair_yields(w);
    if (w->update->diagnosis.acts || !follow_has_master(w)) return false;
    give_up(w, w->plan->to, "it works again");
    return true;
}

static void step(struct work *w)
{
    bool is_reset = work_is_done(w, w->plan->from, VERB_FORGET_OWN) || work_is_done(w, w->plan->from, VERB_SALVAGE);
    if ((is_reset && !is_to_salvage(w)) || work_is_done(w, w->plan->to, VERB_COMMIT_EMPTY)) {
        (void)work_advance(w, STEP_DONE);
        return;
    }
    if (yields(w)) return;
    WORK_WHY(w, "committing empty transactions on %s", work_name(w, w->plan->to));
    if (w->plan->step == STEP_PREPARE) prepare(w);
    else if (w->plan->step == STEP_APPLY) forget(w);
    else perform(w, w->plan->to, VERB_COMMIT_EMPTY, w->plan->target);
}

const struct plan_kind plan_kind_neutralise = {.step = step, .servers = plan_kind_from};
