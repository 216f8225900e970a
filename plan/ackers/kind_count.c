/* COUNT: keeps the k of the reign as near to the declared one as its ackers allow, and the master's setting equal to
 * it. PURE. A9.
 *
 * Happy path: the master is given the plan's k. A higher one is committed when so many ackers have received what the
 * master had after that: earlier commits have waited for fewer.
 * Failure modes: the plan fails, and leaves the master waiting for more ackers than the state says, which is safe; the
 * next plan sets the committed k again. A setting below k first costs the proof, and is left to
 * plan/repair/kind_tune.c. */
#include "fsm/words.h"
#include "lib/base/mutant.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/rules/ackers.h"
#include "plan/rules/kind.h"
#include "plan/rules/proof.h"

enum { GIVE_UP_MS = 5000, AGAIN_MS = 1000 };

/* --- when --- */

static bool may_begin(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (w->in->state->version < 2 || !follow_has_master(w) || reign->k == 0) return false;
    /* The plan would hide that commits have waited for too few. */
    return !reign->lossless || proof_count_problem(facts_of(w, reign->master), reign->k) == NULL;
}

static bool propose(struct work *w, unsigned k, const char *verdict)
{
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_COUNT, FSM_SERVER_NONE, w->cluster->master, verdict);
    struct text evidence = TEXT_ON(b->evidence);
    b->k = (uint8_t)k;
    text_addf(&evidence, "%s: its count is %u, %u commits wait\nsemi-sync replicas that work: ", work_name(w, b->to),
              facts_of(w, b->to)->mysql.acks_n, facts_of(w, b->to)->wait_sessions);
    work_names(&evidence, w->cluster, ackers_working(w));
    text_add(&evidence, "\n");
    WORK_WHY(w, "commits on %s are to wait for %u of its semi-sync replicas (%s)", work_name(w, b->to), k,
             words_cause(verdict));
    return true;
}

static bool is_set_too_high(const struct work *w, const struct fsm_reign *reign)
{
    if (w->cluster->durability == DURABILITY_ASYNC || facts_of(w, reign->master)->mysql.acks_n <= reign->k) {
        return false;
    }
    const struct fsm_plan *last = work_newest_ended(w, PLAN_COUNT);
    bool is_again = last != NULL && last->k == reign->k && work_since_ms(w, last) < AGAIN_MS;
    return !is_again && work_is_read_since(w, reign->master);
}

bool count_begin_lower(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (!may_begin(w)) return false;
    if (reign->k > fsm_acks(w->cluster->acks_n)) return propose(w, fsm_acks(w->cluster->acks_n), "fewer-declared");
    if (is_set_too_high(w, reign)) return propose(w, reign->k, "count-changed");
    if (reign->k < 2 || !degrade_is_due(w) || attach_is_urgent(w)) return false;
    fsm_set working = ackers_working(w);
    if (working == 0 || fsm_set_count(working) >= reign->k) return false;
    /* With allow_unfenced the operator prefers a failover to a proof that rests on a lost acker. */
    for (uint8_t i = 0; w->cluster->allow_unfenced && i < w->cluster->servers_n; i++) {
        if (fsm_set_has(reign->ackers & ~working, i) && !detach_is_possible(w, i)) return false;
    }
    return propose(w, fsm_set_count(working), COUNT_ACKERS_LOST);
}

/* The ackers on which a higher k may rest. */
static fsm_set find_trusted(const struct work *w)
{
    return ackers_working(w) & (work_reign(w)->lossless ? ackers_intact(w) : ~(fsm_set)0);
}

bool count_begin_raise(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (!may_begin(w) || reign->k >= w->cluster->acks_n || w->update->diagnosis.row != DIAGNOSIS_OK) return false;
    work_look_again(w); /* No event reports that an acker has caught up. */
    fsm_set trusted = find_trusted(w);
    unsigned k = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n && k < w->cluster->acks_n; i++) {
        k += fsm_set_has(trusted, i) && repair_has_received(w, i, INT64_MAX);
    }
    if (k <= reign->k || protect_is_pausing(w) || work_backs_off(w, PLAN_COUNT)) return false;
    return propose(w, k, "ackers-ready");
}

/* --- the step --- */

/* True when it proposed to commit the higher k. */
static bool end_raising(struct work *w)
{
    const struct view_reading *set = work_reading(w, w->plan->to, VERB_COUNT);
    const struct view_facts *m = facts_of(w, w->plan->to);
    fsm_set holders = find_trusted(w) & ackers_having(w, set->executed);
    WORK_WHY(w, "waiting until %u semi-sync replicas have all that %s has committed", (unsigned)w->plan->k,
             work_name(w, w->plan->to));
    if (!set->set || m->started_s != set->started_s) return false;
    if (m->mysql.acks_n != w->plan->k && !MUTANT(raise_unset)) return false;
    if (fsm_set_count(holders) < w->plan->k) return false;
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_DONE);
    (void)TEXT_COPY(step->target, set->executed);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(holders, i)) step->started_s[i] = facts_of(w, i)->started_s;
    }
    return true;
}

static void step(struct work *w)
{
    uint8_t master = w->plan->to;
    bool is_set = work_is_done(w, master, VERB_COUNT), raises = w->plan->k > work_reign(w)->k;
    if (is_set && !raises) {
        (void)work_advance(w, STEP_DONE);
        return;
    }
    if ((is_set && end_raising(w)) || protect_ends_for_failover(w)) return;
    bool is_blocked = raises && w->update->diagnosis.row == DIAGNOSIS_BLOCKED;
    if (is_blocked || work_step_ms(w) >= GIVE_UP_MS) {
        WORK_FAIL(w, not_counted, work_name(w, master), PHRASE_NUMBER(w->plan->k),
                  is_set || is_blocked ? "too few keep up" : repair_error(w, master, VERB_COUNT));
    } else if (repair_may_act(w) && !is_set) {
        struct verb *v = work_ask(w, master, VERB_COUNT);
        if (v != NULL) v->k = MUTANT(raise_unset) ? 1 : w->plan->k;
        WORK_WHY(w, "setting the number of acknowledgements on %s", work_name(w, master));
    }
}

const struct plan_kind plan_kind_count = {.step = step, .servers = plan_kind_servers};
