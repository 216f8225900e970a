/* ENROL: adopt a running cluster, configured by an operator. PURE.
 *
 * Happy path: the declared master can be read and is configured as required; PREPARE gives it and each replica that
 * follows it an identity; VERIFY proves that the backup acknowledges for it (A7): it reads a position of the master,
 * then that the backup received it, then that the master's counter of unacknowledged commits is unchanged; DONE.
 * Failure modes: the master is not as declared (no plan begins; 'why' says what is wrong and what to do); a replica is
 * not configured as required (quarantined with a reason; nothing is written to it); semi-sync is not on (lossless: the
 * plan fails; else the reign begins without an acker, and PROTECT switches it on); the backup leaves data out (another
 * replica acknowledges: plan/rules/filter.h). */
#include <string.h>

#include "fsm/restore.h"
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "plan/due/admit.h"
#include "plan/evidence.h"
#include "plan/members/enrolled.h"
#include "plan/rules/ackers.h"
#include "plan/rules/filter.h"
#include "plan/rules/kind.h"
#include "plan/rules/proof.h"
#include "plan/standby.h"

enum {
    REPLICAS_MS = 5000,        /* For replicas to be configured as required. */
    PROOF_MS = 5000,           /* For the backup to be seen acknowledging. */
};

/* A restored master is read-only, and gets its ackers from the plan that opens it. */
static bool needs_proof(const struct work *w)
{
    return fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS && !fsm_is_restoring(w->cluster);
}

/* --- what is wrong --- */

/* Appends the problem that keeps the declared master from being adopted. Returns false when there is none. */
static bool add_master_problem(const struct work *w, uint8_t master, struct text *t)
{
    const struct fsm_server *s = &w->cluster->servers[master];
    const struct view_observation *o = evidence_self(w->in->view, master);
    text_addf(t, "master %s (%s): ", s->name, s->address);
    if (!evidence_ok(w->cluster, o)) {
        text_addf(t, "%s", view_outcome_text(o->outcome));
        if (o->error[0] != '\0') text_addf(t, " (%s)", o->error);
        text_addf(t, ": %s", admit_unread_advice(w->cluster->flavour, o->outcome));
        return true;
    }
    const char *problem = admit_first(w, ADMIT_OF_MASTER, master, master);
    if (problem != NULL) text_add(t, problem);
    if (problem != NULL || !fsm_site_is_standby(w->cluster)) return problem != NULL;
    return standby_is_unfit(w->in, fsm_site_primary(w->in->state, w->cluster), master, t);
}

/* The replicas that acknowledge beside the backup, where several are declared. */
static fsm_set find_partners(const struct work *w, uint8_t master, uint8_t backup)
{
    fsm_set partners = 0;
    if (w->plan != NULL) return w->plan->partners;
    for (uint8_t i = 0; backup != FSM_SERVER_NONE && w->cluster->acks_n > 1 && i < w->cluster->servers_n; i++) {
        if (i == master || i == backup || enrolled_problem(w, i, master) != NULL) continue;
        if (admit_first(w, ADMIT_OF_ACKER, i, master) == NULL) partners |= FSM_BIT(i);
    }
    return partners;
}

/* Why commits are not known to wait for the backup, and only for it (A6): a static text, or NULL. */
static const char *lossless_problem(const struct work *w, uint8_t master, uint8_t backup)
{
    const struct view_observation *m = evidence_self(w->in->view, master);
    if (backup == FSM_SERVER_NONE) return "there is no backup master";
    const struct view_observation *b = evidence_self(w->in->view, backup);
    if (!evidence_ok(w->cluster, m) || !evidence_ok(w->cluster, b))
        return "the master or the backup master cannot be read";
    const char *problem = admit_first(w, ADMIT_OF_SOURCE, master, master);
    if (problem == NULL) problem = admit_first(w, ADMIT_OF_ACKER, backup, master);
    return problem != NULL ? problem : proof_stranger(w, master, FSM_BIT(backup) | find_partners(w, master, backup));
}

/* --- the acker --- */

/* The declared backup; or, when that leaves data out, the first other replica that can be enrolled and keeps all
 * data. */
static uint8_t choose_first_acker(const struct work *w, uint8_t backup, uint8_t master)
{
    if (backup == FSM_SERVER_NONE || filter_problem(w, backup) == NULL) return backup;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == master || enrolled_problem(w, i, master) != NULL || filter_problem(w, i) != NULL) continue;
        if (!ackers_keeps_relay_log(w, facts_of(w, i))) continue;
        MARK(enrol_other_acker);
        return i;
    }
    MARK(enrol_all_filter);
    return FSM_SERVER_NONE;
}

/* Why a lossless cluster cannot be adopted with this acker: a static text, or NULL. Another acker than the declared
 * backup is attached by VERIFY. */
static const char *first_acker_problem(const struct work *w, uint8_t master, uint8_t backup, uint8_t acker)
{
    if (backup == FSM_SERVER_NONE) return "no backup master is declared";
    if (acker == FSM_SERVER_NONE) return filter_problem(w, backup);
    if (acker != backup) return proof_source_problem(facts_of(w, master));
    const char *problem = enrolled_problem(w, backup, master);
    return problem != NULL ? problem : lossless_problem(w, master, backup);
}

static bool add_acker_problem(const struct work *w, uint8_t master, struct text *t)
{
    uint8_t backup = admit_with_role(w->cluster, ROLE_BACKUP);
    const char *problem = first_acker_problem(w, master, backup, choose_first_acker(w, backup, master));
    if (!needs_proof(w) || problem == NULL) return false;
    text_addf(t, "a lossless cluster needs a backup master that acknowledges. %s: %s", work_name(w, backup), problem);
    return true;
}

/* --- begin --- */

/* Commits wait for no acker yet, and need not: the reign begins without one, and soon a plan PROTECT lets them wait. */
static bool is_left_to_protect(const struct work *w, uint8_t master)
{
    bool may_do_without = fsm_durability_now(w->cluster) == DURABILITY_PREFER_LOSSLESS && w->in->state->version >= 2;
    return may_do_without && !facts_of(w, master)->source_enabled;
}

/* The reign begins with the k that the master has; plans ATTACH and COUNT lead from there to the declared one. */
static void list_ackers(const struct work *w, struct fsm_cmd_plan_begin *b, uint8_t acker)
{
    uint32_t k = facts_of(w, b->to)->mysql.acks_n;
    b->acker = acker;
    b->partners = find_partners(w, b->to, acker);
    if (b->partners != 0) b->k = (uint8_t)(k < w->cluster->acks_n ? k : w->cluster->acks_n);
}

/* Servers that were managed before remember those epochs, in regent.fence and in regent.reign. */
static uint32_t find_former_epoch(const struct work *w)
{
    uint64_t highest = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n && w->in->state->version >= 3; i++) {
        uint64_t row = fsm_site_is_standby(w->cluster) ? 0 : filter_last_reign(facts_of(w, i)); /* G2: not its own. */
        if (facts_of(w, i)->fence_epoch > highest) highest = facts_of(w, i)->fence_epoch;
        if (row > highest) highest = row;
    }
    return highest < UINT32_MAX ? (uint32_t)highest : UINT32_MAX;
}

void enrol_begin(struct work *w)
{
    uint8_t master = admit_with_role(w->cluster, ROLE_MASTER), backup = admit_with_role(w->cluster, ROLE_BACKUP);
    char wrong[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(wrong);
    if (master == FSM_SERVER_NONE) {
        WORK_WHY(w, "not registered: no server is declared as master");
        return;
    }
    if (add_master_problem(w, master, &t)) {
        MARK(enrol_master_wrong);
        WORK_WHY(w, "not registered: %s", wrong);
        return;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (evidence_self(w->in->view, i)->outcome != VIEW_NONE) continue;
        WORK_WHY(w, "not registered: waiting for the first probe of %s", work_name(w, i));
        return;
    }
    t = TEXT_ON(wrong);
    if (add_acker_problem(w, master, &t)) {
        MARK(enrol_no_acker);
        WORK_WHY(w, "not registered: %s", wrong);
        return;
    }
    uint8_t acker = choose_first_acker(w, backup, master);
    if (is_left_to_protect(w, master) || fsm_is_restoring(w->cluster)) acker = FSM_SERVER_NONE;
    const char *verdict = diagnosis_name(w->update->diagnosis.row);
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_ENROL, FSM_SERVER_NONE, master, verdict);
    list_ackers(w, b, acker);
    b->former_epoch = find_former_epoch(w);
    diagnose_describe(w->cluster, w->in->view, &w->update->diagnosis);
    (void)TEXT_COPY(b->evidence, w->update->diagnosis.evidence);
    WORK_WHY(w, "%s is as declared: the cluster is adopted", work_name(w, master));
}

/* --- PREPARE --- */

/* Asks ENROL of all replicas that have no problem. Returns those that are not enrolled (yet), with the reasons. */
static fsm_set ask_replicas(struct work *w, struct text *reason)
{
    fsm_set missing = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->plan->to || work_is_done(w, i, VERB_ENROL)) continue;
        const struct view_observation *o = evidence_self(w->in->view, i);
        const char *problem = enrolled_problem(w, i, w->plan->to);
        const struct verb_outcome *outcome = work_outcome(w, i, VERB_ENROL);
        missing |= FSM_BIT(i);
        if (problem == NULL) enrolled_ask(w, i, false);
        text_addf(reason, "%s%s: ", reason->len > 0 ? "; " : "", work_name(w, i));
        if (!evidence_ok(w->cluster, o)) text_addf(reason, "%s: ", view_outcome_text(o->outcome));
        text_addf(reason, "%s", problem != NULL ? problem : outcome != NULL ? outcome->error : "no answer");
    }
    return missing;
}

static void end_prepare(struct work *w, fsm_set missing, const char *reason)
{
    unsigned replicas_n = w->cluster->servers_n - 1u - fsm_set_count(missing);
    bool lacks_acker = fsm_is_restoring(w->cluster) ? replicas_n < fsm_acks(w->cluster->acks_n)
                                                    : fsm_set_has(missing, w->plan->acker);
    if (fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS && lacks_acker) {
        MARK(enrol_backup_missing);
        WORK_FAIL(w, failed_on, "a lossless cluster needs its backup master", reason);
        return;
    }
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_VERIFY);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(missing, i)) continue;
        enrolled_note(w, i, step);
        bool is_flagged = i != w->plan->to && proof_may_acknowledge(w, facts_of(w, i), w->plan->to);
        if (is_flagged && w->in->state->version >= FSM_VERSION_FLAGGED) step->flagged |= FSM_BIT(i);
    }
    if (missing == 0) return;
    MARK(enrol_sets_aside);
    if (w->in->state->version >= 2) { /* They stay new, until they are ready (plan/members/kind_admit.c). */
        TEXT_FORMAT(step->evidence, "not ready yet: %s\n", reason);
        return;
    }
    step->set_aside = missing;
    struct text t = TEXT_ON(step->reason);
    WORK_SAY(w, &t, not_accepted);
    text_add(&t, reason);
}

static bool may_get_ready(const struct work *w, uint8_t server)
{
    return !w->cluster->servers[server].is_abandoned;
}

static void prepare_step(struct work *w)
{
    uint8_t master = w->plan->to;
    char reason[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(reason);
    if (!work_is_done(w, master, VERB_ENROL)) {
        const struct verb_outcome *o = work_outcome(w, master, VERB_ENROL);
        const char *error = o != NULL && o->error[0] != '\0' ? o->error : "no answer";
        enrolled_ask(w, master, true);
        if (work_step_ms(w) >= WORK_GIVE_UP_MS) WORK_FAIL(w, failed_on, work_name(w, master), error);
        else WORK_WHY(w, "installing regent's tables on %s (%s)", work_name(w, master), error);
        return;
    }
    fsm_set missing = ask_replicas(w, &t);
    bool waits = work_select(w, missing, may_get_ready) != 0;
    if (!waits || (work_step_ms(w) >= REPLICAS_MS && !enrolled_is_busy(w, missing))) {
        end_prepare(w, missing, reason);
        return;
    }
    WORK_WHY(w, "waiting for: %s", reason);
}

/* --- VERIFY --- */

/* The declared backup leaves data out, so another replica is to acknowledge. The new acker is attached first, so that
 * no commit waits; then every other acker becomes a plain replica (A6). */
static void move_acks(struct work *w)
{
    uint8_t acker = w->plan->acker, master = w->plan->to;
    if (acker == FSM_SERVER_NONE || w->cluster->servers[acker].declared == ROLE_BACKUP) return;
    (void)work_ask_follow(w, acker, master, true);
    if (!work_is_done(w, acker, VERB_FOLLOW)) return;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_self(w->in->view, i);
        bool is_acker = evidence_ok(w->cluster, o) && (o->facts.replica_enabled || o->facts.replica_on);
        if (fsm_set_has(fsm_plan_ackers(w->plan), i)) continue;
        if (i == master || !is_acker || w->cluster->servers[i].identity[0] == '\0') continue;
        (void)work_ask_follow(w, i, master, false);
    }
}

/* Ends the step, with the proof when there is one. The incarnations are recorded in any case. */
static struct fsm_cmd_plan_step *end_verify(struct work *w, const struct proof *proof)
{
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_DONE);
    const struct view_facts *m = facts_of(w, w->plan->to);
    step->started_s[w->plan->to] = m->started_s;
    step->no_tx = m->no_tx;
    if (proof == NULL) return step;
    (void)TEXT_COPY(step->target, proof->since);
    memcpy(step->started_s, proof->started_s, sizeof(step->started_s));
    step->no_tx = proof->no_tx;
    return step;
}

/* Its new incarnation would be recorded as the open one, and then look closed by hand. */
static bool fail_closed_master(struct work *w)
{
    if (!facts_of(w, w->plan->to)->read_only) return false;
    if (fsm_site_is_standby(w->cluster) || fsm_is_restoring(w->cluster)) return false;
    MARK(enrol_finds_master_closed);
    WORK_FAIL(w, failed_on, work_name(w, w->plan->to), "it is read-only, so it was restarted or closed meanwhile");
    return true;
}

/* A6: it may connect to the master at any moment, and acknowledge. */
static const char *flagged_problem(const struct work *w)
{
    for (const struct fsm_reign *r = w->cluster->reigns; r < w->cluster->reigns + w->cluster->reigns_n; r++) {
        if (r->master != w->plan->to) continue;
        if (proof_find_unread(w->cluster, w->in->view, r->flagged & ~r->ackers) == FSM_SERVER_NONE) continue;
        return "a replica that had semi-sync switched on cannot be read, and might acknowledge: bring it back";
    }
    return NULL;
}

static void verify_step(struct work *w)
{
    if (fail_closed_master(w)) return;
    bool is_lossless = needs_proof(w);
    const char *problem = lossless_problem(w, w->plan->to, w->plan->acker);
    if (problem == NULL) problem = flagged_problem(w);
    struct proof proof;
    bool is_proven = problem == NULL && proof_find(w, w->plan->to, fsm_plan_ackers(w->plan), 0, &proof);
    const char *missing = problem != NULL ? problem : "the backup master was not seen to have received all";
    move_acks(w);
    if (is_proven || w->cluster->durability == DURABILITY_ASYNC) {
        end_verify(w, is_proven ? &proof : NULL);
    } else if (is_lossless && work_step_ms(w) >= WORK_GIVE_UP_MS) {
        MARK(enrol_unproven);
        WORK_FAIL(w, not_as_declared, missing);
    } else if (!is_lossless && (work_step_ms(w) >= PROOF_MS || w->plan->acker == FSM_SERVER_NONE)) {
        MARK(enrol_degraded);
        struct fsm_cmd_plan_step *step = end_verify(w, NULL);
        TEXT_FORMAT(step->evidence, "not lossless: %s\n", missing);
        (void)TEXT_COPY(step->reason, missing);
        WORK_WHY(w, "registered, but not lossless: %s", missing);
    } else {
        WORK_WHY(w, "not known yet whether every commit is acknowledged: %s", missing);
    }
}

static void step(struct work *w)
{
    if (w->plan->step == STEP_PREPARE) prepare_step(w);
    else if (w->plan->step == STEP_VERIFY) verify_step(w);
    else WORK_WHY(w, "a registration has no step %s", fsm_step_name(w->plan->step));
}

const struct plan_kind plan_kind_enrol = {.step = step, .servers = plan_kind_servers};

void plan_report_unenrolled(const struct plan_input *in, struct text *t)
{
    const struct view *view = in->view;
    struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    uint8_t master = admit_with_role(w.cluster, ROLE_MASTER);
    char buffer[FSM_TEXT_SIZE * 2];
    struct text problem = TEXT_ON(buffer);
    if (view == NULL || w.cluster->epoch != 0 || master == FSM_SERVER_NONE) return;
    if (!evidence_ok(w.cluster, evidence_self(view, master))) return;
    bool is_judged = w.cluster->plan == 0;
    for (uint8_t i = 0; i < w.cluster->servers_n; i++) is_judged &= evidence_self(view, i)->outcome != VIEW_NONE;
    if (add_master_problem(&w, master, &problem)) text_add(t, buffer);
    else if (is_judged) (void)add_acker_problem(&w, master, t);
}
