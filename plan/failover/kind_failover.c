/* FAILOVER: from an acting verdict to an open new master. PURE.
 *
 * Happy path: REVOKE (plan/failover/revoke.c), APPLY and CATCH_UP (failover_fetch.c), PROMOTE and ESTABLISH
 * (failover_establish.c), OPEN (failover_open.c), REPOINT (failover_repoint.c), DONE. Failure mode of all: the
 * candidate is lost; the plan fails, and the next plan has to account for this server too. */
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "plan/due/brake.h"
#include "plan/due/neutralise.h"
#include "plan/due/repair.h"
#include "plan/due/returning.h"
#include "plan/failover/failover.h"
#include "plan/gate.h"
#include "plan/restarted.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"
#include "plan/rules/kind.h"
#include "plan/rules/stopped.h"

/* --- its beginning --- */

/* The caller adds why that cannot be done. */
static struct text say_premise(struct work *w)
{
    struct text why = work_why(w);
    text_addf(&why, "%s must be replaced, but ", work_name(w, w->cluster->master));
    w->update->about_why.premise_len = why.len;
    return why;
}

static struct fsm_cmd_plan_begin *propose(struct work *w, uint8_t to, uint8_t acker, const char *verdict,
                                          const char *remark)
{
    MUST(to < w->cluster->servers_n);
    MUST(acker != to); /* An acknowledgement is a copy on another server. */
    struct diagnosis *d = &w->update->diagnosis;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_FAILOVER, w->cluster->master, to, verdict);
    b->acker = acker;
    diagnose_describe(w->cluster, w->in->view, d);
    struct text evidence = diagnose_begin_evidence(w->in->state, w->cluster, w->in->view, b->evidence);
    stopped_add_ackers(w, &evidence);
    text_add(&evidence, remark);
    text_add(&evidence, d->evidence);
    return b;
}

void failover_propose(struct work *w, uint8_t to, uint8_t acker)
{
    const struct diagnosis *d = &w->update->diagnosis;
    const struct fsm_cmd_plan_begin *b =
        propose(w, to, acker, d->acts ? diagnosis_name(d->row) : GATE_OPEN_SUCCESSOR, "");
    if (to == b->from) {
        WORK_WHY(w, "%s: %s continues as master", diagnosis_text(d->row), work_name(w, to));
    } else if (d->acts) {
        WORK_WHY(w, "%s: %s replaces %s", diagnosis_text(d->row), work_name(w, to), work_name(w, b->from));
    } else {
        WORK_WHY(w, "an earlier failover made %s writable and did not finish: it is continued", work_name(w, to));
    }
}

/* S6: a master that the verdict calls gone or silent, but that answers the leader by now, may be working, with an acker
 * that was not asked yet or without any. Then only its ackers (F1) can prove anything: closing this master would end
 * its work. */
static bool may_close_master(const struct work *w)
{
    enum diagnosis_row row = w->update->diagnosis.row;
    bool is_cut_off = row == DIAGNOSIS_BLOCKED && w->update->diagnosis.acts; /* REVOKE does not close it. */
    return row != DIAGNOSIS_GONE && row != DIAGNOSIS_SILENT && !is_cut_off;
}

static bool is_fit(const struct work *w, uint8_t server)
{
    return choose_fitness_problem(w, server) == NULL;
}

static const char *name_author(const struct work *w)
{
    const struct fsm_cluster *primary = fsm_site_primary(w->in->state, w->cluster);
    return primary->site.stage == SITE_CATCHING_UP ? primary->site.former : primary->name;
}

/* G4: no successor gets its relay log. No client waits for a standby, so an operator decides. */
static bool waits_for_head(struct work *w)
{
    enum diagnosis_row row = w->update->diagnosis.row;
    bool is_lost = row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT;
    if (row == DIAGNOSIS_RESTARTED) return false; /* failover_begin() has found that it cannot continue. */
    /* A standby can get that log later from a head that answers. A site that is about to open cannot. */
    if (!is_lost && w->cluster->site.stage != SITE_CATCHING_UP) return false;
    if (!head_has_last_copy(w)) return false;
    MARK(failover_waits_for_head);
    struct text why = say_premise(w);
    text_addf(&why, "only it may have the last writes of %s: %s %s (to give them up: regent failover %s)",
              name_author(w), is_lost ? "bring back" : "repair", work_name(w, w->cluster->master), w->cluster->name);
    w->update->about_why.brief = "the last writes of the primary site could be lost";
    return true;
}

/* True when a former master is back, which the operator may take for an acker. */
static bool add_returned(const struct work *w, struct text *t)
{
    uint8_t master = w->cluster->master;
    bool is_master_serving = work_reads(w, master) && evidence_is_serving(w->cluster, facts_of(w, master));
    /* An operator's request has no diagnosis. */
    if (w->update != NULL) is_master_serving = follow_has_master(w) && !w->update->diagnosis.acts;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!returning_is_back(w, i)) continue;
        struct returning r;
        returning_judge(w, i, &r);
        uint8_t source = returning_find_awaiting(w);
        const char *problem = source != FSM_SERVER_NONE ? returning_source_problem(w, &r, source) : NULL;
        text_addf(t, " %s is back", work_name(w, i));
        if (is_master_serving) { /* Then it can rejoin, which costs no protection. */
            text_add(t, ", and can be that replica once it has rejoined: see regent status.");
            return true;
        }
        if (r.needs != RETURNING_NOTHING) text_add(t, ", but does not rejoin by itself (see regent status)");
        else if (source == FSM_SERVER_NONE) text_add(t, ", but rejoins only under a writable master");
        else if (problem != NULL) text_addf(t, ", but cannot follow %s (%s)", work_name(w, source), problem);
        else text_add(t, ", and Regent tries to make it that replica. If that fails");
        text_add(t, ": apply prefer-lossless until it has rejoined.");
        return true;
    }
    return false;
}

void failover_add_lack(const struct work *w, uint8_t to, struct text *t)
{
    static const char way_out[] = " If none can return, apply prefer-lossless: commits are then unprotected";
    bool has_way = add_returned(w, t) || w->cluster->acks_n > 1; /* Fewer `ackers` lose less. */
    choose_add_problems(w, to, t);
    if (has_way || t->len + sizeof way_out >= t->size) return; /* The causes matter more. */
    if (t->base[t->len - 1] != '.') text_add(t, ".");
    text_add(t, way_out);
}

/* Begins the replacement of the master by another server, or says why not. True when it proposed a plan. */
static bool replace_master(struct work *w)
{
    if (brake_refuses(w) || waits_for_head(w)) return false;
    uint8_t to = choose_candidate(w, w->cluster->backup, choose_reached(w));
    uint8_t open = choose_unfinished_successor(w);
    if (to == FSM_SERVER_NONE && open != FSM_SERVER_NONE) {
        MARK(failover_open_unreached);
        const char *problem = choose_problem(w, open);
        WORK_WHY(w, "%s may have been made writable by an earlier failover and is not known to be gone, so no other "
                    "server is promoted%s%s",
                 work_name(w, open), problem != NULL ? ": " : "", problem != NULL ? problem : "");
        w->update->about_why.brief = "an earlier failover did not finish";
        return false;
    }
    if (to == FSM_SERVER_NONE) {
        MARK(failover_no_candidate);
        struct text why = say_premise(w);
        text_add(&why, "no server can be promoted:");
        choose_add_problems(w, FSM_SERVER_NONE, &why);
        w->update->about_why.brief = work_select(w, ~(fsm_set)0, is_fit) != 0
                                         ? "promote or failover_to rules out each replica that is fit"
                                         : "no replica is fit to be promoted";
        return false;
    }
    char missing[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(missing);
    if (!choose_is_provable(w, to, may_close_master(w), &t)) {
        MARK(failover_no_proof);
        struct text why = say_premise(w);
        text_addf(&why, "writes could be lost: %s", missing);
        w->update->about_why.brief = "acknowledged writes could be lost";
        return false;
    }
    uint8_t acker = choose_acker(w, to, 0);
    if (ackers_are_too_few(w, to, 0)) {
        MARK(failover_no_acker);
        struct text why = work_why(w);
        text_addf(&why, "%s could be promoted, but %s could acknowledge for it, and the cluster is lossless: "
                        "bring one back.", work_name(w, to), ackers_lack(w));
        if (acker != FSM_SERVER_NONE) text_add(&why, " Or lower `ackers`, and regent cluster apply: no write is lost.");
        failover_add_lack(w, to, &why);
        w->update->about_why.brief = "too few replicas are left to acknowledge the commits of a new master";
        return false;
    }
    failover_propose(w, to, acker);
    return true;
}

/* G4: no successor would get its relay log. restarted_begin_anyway() lets it continue. */
static bool keeps_head(struct work *w)
{
    if (w->update->diagnosis.row != DIAGNOSIS_RESTARTED || !head_has_last_copy(w)) return false;
    /* The other managers may have read it before the leader. A server_id only has to be set back. */
    bool has_other_id = evidence_has_other_id(w->cluster, w->cluster->master, facts_of(w, w->cluster->master));
    if (work_reads(w, w->cluster->master) && restarted_obstacle(w) != NULL && !has_other_id) return false;
    MARK(failover_keeps_head);
    WORK_WHY(w, "%s stays the head: only it may have the last writes of %s (to give them up: regent "
                "failover %s)", work_name(w, w->cluster->master), name_author(w), w->cluster->name);
    return true;
}

/* G4, for a head that only a failover can make the head again, as after one that did not finish. */
static bool continues_with_head(struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_FAILOVER);
    if (w->update->diagnosis.row != DIAGNOSIS_RESTARTED || !head_has_last_copy(w)) return false;
    if (restarted_ahead(w) != 0) { /* Then a replica has the last copy. */
        MARK(failover_replaces_head_behind);
        return false;
    }
    if (last != NULL && last->state == PLAN_STATE_FAILED && last->from == last->to) return false; /* It was tried. */
    if (!reopen_begin(w)) return false;
    MARK(failover_continues_with_head);
    return true;
}

void failover_begin(struct work *w)
{
    bool is_by_facts = w->update->diagnosis.row == DIAGNOSIS_RESTARTED || !w->update->diagnosis.acts;
    if (is_by_facts && work_is_settling(w, work_decided_ms(w))) {
        MARK(failover_looks_again);
        WORK_WHY(w, "the last probe may be older than the last plan's end: waiting for a new one");
        return;
    }
    if (work_has_failure_before_opening(w)) {
        MARK(failover_doubts_old_failure);
        WORK_WHY(w, "%s was opened after the last probe: waiting for a new one", work_name(w, w->cluster->master));
        work_look_again(w);
        return;
    }
    if (keeps_head(w) || (reopen_is_due(w) && reopen_begin(w)) || continues_with_head(w)) return;
    if (!replace_master(w)) (void)reopen_begin(w);
}

/* True when nothing but the verdict is between the master and its failover. */
static bool is_plain(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_FAILOVER);
    if (fsm_brake_find(w->cluster) != BRAKE_NONE) return false; /* S7 */
    if (w->cluster->reigns_n != 1) return false;                /* An earlier candidate may be open. */
    if (fsm_has_unfinished_move(w->cluster)) return false;      /* A false beginning would hide that. */
    if (last != NULL && last->state != PLAN_STATE_FINISHED) return false; /* It may have been a false alarm. */
    if (work_has_failure_before_opening(w)) return false;
    return !neutralise_may_precede_failover(w) && !head_has_last_copy(w);
}

/* A far manager reports the end of its session one round trip before its refusals. The plan is committed in that time,
 * and failover_reconsider() lets it wait for the verdict (S6). */
bool failover_begin_early(struct work *w)
{
    if (w->in->state->version < FSM_VERSION_EARLY) return false; /* An older leader might not wait. */
    if (w->update->diagnosis.row != DIAGNOSIS_WAITING) return false;
    if (!diagnose_expects_gone(w->cluster, w->in->view) || !is_plain(w)) return false;
    char missing[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(missing);
    uint8_t to = choose_candidate(w, w->cluster->backup, choose_reached(w));
    if (to == FSM_SERVER_NONE || !choose_is_provable(w, to, false, &t) || ackers_are_too_few(w, to, 0)) return false;
    MARK(failover_begins_early);
    const char *remark = "begun early: nothing is changed before a majority of the managers was refused\n";
    propose(w, to, choose_acker(w, to, 0), diagnosis_name(DIAGNOSIS_GONE), remark)->is_early = true;
    WORK_WHY(w, "the master's process seems to be gone: %s replaces %s when that is certain", work_name(w, to),
             work_name(w, w->cluster->master));
    return true;
}

/* --- its steps --- */

/* True when another leader began the step. For mutants. */
static bool is_resumed(const struct work *w)
{
    int64_t committed_ms = (w->in->wall.us - w->plan->step_at[w->plan->step].us) / 1000;
    return committed_ms > w->in->step_ms + 100;
}

/* The step to continue with: the committed one, whichever leader began it (L3). */
static enum fsm_step step_to_do(const struct work *w)
{
    enum fsm_step step = w->plan->step;
    return MUTANT(resume_wrong_step) && step == STEP_ESTABLISH && is_resumed(w) ? STEP_OPEN : step;
}

static void step(struct work *w)
{
    if (MUTANT(begin_over) && w->plan->step > STEP_REVOKE && is_resumed(w)) {
        WORK_FAIL(w, other_leader);
        return;
    }
    switch ((int)step_to_do(w)) {
    case STEP_REVOKE:
        if (!failover_reconsider(w)) revoke_step(w);
        failover_limit_first_change(w);
        return;
    case STEP_APPLY: failover_apply(w); return;
    case STEP_CATCH_UP: failover_catch_up(w); return;
    case STEP_PROMOTE: failover_promote(w); return;
    case STEP_ESTABLISH: failover_establish(w); return;
    case STEP_OPEN: failover_open(w); return;
    case STEP_REPOINT: failover_repoint(w); return;
    default: WORK_WHY(w, "a failover has no step %s", fsm_step_name(w->plan->step));
    }
}

/* The servers that the leader has to reach, without the replaced master: it is expected to be away, unless it continues
 * itself. */
static fsm_set servers(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    fsm_set servers = plan_kind_servers(cluster, plan);
    for (uint8_t i = 0; plan->step == STEP_REVOKE && i < cluster->reigns_n; i++) {
        servers |= cluster->reigns[i].ackers & ~plan->revoked;
    }
    return plan->from == plan->to ? servers : servers & ~fsm_set_one(plan->from);
}

/* The servers that may become its acker: a leader has to reach them to try them. */
static fsm_set ackers(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    fsm_set servers = fsm_set_one(plan->to);
    bool waits = plan->step == STEP_PROMOTE || plan->step == STEP_ESTABLISH;
    if (!waits || cluster->durability != DURABILITY_LOSSLESS || fsm_site_stays_closed(cluster)) return 0;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].state == SERVER_MEMBER) servers |= FSM_BIT(i);
    }
    return plan->from == plan->to ? servers : servers & ~fsm_set_one(plan->from);
}

const struct plan_kind plan_kind_failover = {
    .step = step, .servers = servers, .ackers = ackers,
};
