/* NEUTRALISE: a replica has logged transactions that its master never had. Most are a FLUSH that was typed on every
 * server. Those that change no row are made harmless; others quarantine the replica. PURE. A4, S5.
 *
 * Happy path: PREPARE reads them from its binary log. On MySQL the master commits an empty transaction for each
 * (CATCH_UP). On MariaDB, and where no acker would answer such a commit, the replica resets its binary log (APPLY).
 *
 * Failure modes: the master must be replaced: the plan ends at once; the replica cannot be read or changed: the plan
 * fails, the next one begins after a pause that doubles, and no agent rebuilds the replica meanwhile. */
#include "fsm/kind.h"
#include "fsm/version.h"
#include "plan/choose.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/kind.h"
#include "plan/neutralise.h"
#include "plan/passing.h"
#include "plan/position.h"
#include "plan/repair.h"

enum {
    STEP_MS = 4000,
    SEARCH_MS = 20000, /* While the server may be searching a long binary log, and nothing else is to do. */
    OTHERS_MS = 1500,
    STALLED_MS = 1000,
    RETRY_MS = 2000,
};

/* The verdict keeps whether the applier is to run afterwards. */
static const char applying[] = "errant-transactions", stopped[] = "errant-and-stopped";

static const struct view_facts *facts_of(const struct work *w, uint8_t server)
{
    return &evidence_self(w->in->view, server)->facts;
}

static bool is_mariadb(const struct work *w)
{
    return w->cluster->flavour == FLAVOUR_MARIADB;
}

/* --- when --- */

/* The newest ended one for 'server' in this reign; NULL: none. */
static const struct fsm_plan *last_plan(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = NULL;
    for (const struct fsm_plan *p = work_plans(w); p < work_plans(w) + FSM_PLANS_MAX; p++) {
        if (p->kind != PLAN_NEUTRALISE || p->cluster != w->in->cluster || p->from != server) continue;
        if (p->state == PLAN_STATE_RUNNING || p->epoch != w->cluster->epoch) continue;
        if (last == NULL || p->token > last->token) last = p;
    }
    return last;
}

static const struct fsm_plan *last_failure(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = last_plan(w, server);
    return last != NULL && last->state != PLAN_STATE_FINISHED ? last : NULL;
}

/* True when such a plan has stopped its applier, and did not get to start it again. */
static bool was_left(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct fsm_plan *p = f->channels[0].applier ? NULL : last_failure(w, server);
    return p != NULL && p->token == f->token && text_equal(p->verdict, applying);
}

/* MariaDB: it has received the transactions that its source has forgotten since, and that has stopped it. Returns the
 * last GTID before them, or NULL. An acker must keep its relay log, and has the master as its source. */
static const char *find_inherited(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    bool is_broken = passing_source_refuses(ch->io_errno) || ch->sql_errno == POSITION_OUT_OF_ORDER;
    if (!is_mariadb(w) || !is_broken || fsm_set_has(choose_ackers(w->cluster), server)) return NULL;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_plan *p = i != server ? last_plan(w, i) : NULL;
        uint32_t author = w->cluster->servers[i].server_id;
        if (p != NULL && position_is_ahead(FLAVOUR_MARIADB, f->executed, p->target, author)) return p->target;
    }
    return NULL;
}

/* MariaDB: its source is a replica that has reset its binary log, and refuses it since. The master can serve it. */
static bool has_lost_source(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!is_mariadb(w) || !passing_source_refuses(f->channels[0].io_errno)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_plan *p = evidence_channel_from(w->cluster, f, i) != NULL ? last_plan(w, i) : NULL;
        if (p != NULL && p->step_at[STEP_APPLY].us != 0) return !fsm_set_has(choose_ackers(w->cluster), server);
    }
    return false;
}

bool neutralise_is_pending(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    if (w->in->state->version < FSM_VERSION_NEUTRALISE || w->cluster->flavour == FLAVOUR_NDB) return false;
    if (server == w->cluster->master || s->maintenance || fsm_job_holds(&s->job)) return false;
    if (s->state != SERVER_MEMBER && (!fsm_server_is_errant(s) || s->is_judged)) return false;
    if (!f->supported || !f->read_only || f->channels_n != 1 || !text_equal(f->identity, s->identity)) return false;
    if (!evidence_reached(w->cluster, w->in->view, server)) return false;
    if (was_left(w, server)) return true;
    if (!is_mariadb(w)) return errant_is_certain(w, server);
    /* A candidate has written the row of its reign. */
    if (!f->channels[0].gtid || choose_was_promoted(w, server)) return false;
    if (find_inherited(w, server) != NULL || has_lost_source(w, server) || position_has_hole(f)) return true;
    return !text_equal(f->binlog, f->executed) && position_has_own(FLAVOUR_MARIADB, f->binlog, f->executed, f);
}

bool neutralise_has_left(const struct work *w, uint8_t server)
{
    return was_left(w, server);
}

bool neutralise_is_near(const struct work *w, uint8_t server)
{
    return !w->cluster->paused && last_failure(w, server) == NULL && neutralise_is_pending(w, server);
}

/* What it has may have come from there. */
static bool awaits_source(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == server || evidence_channel_from(w->cluster, facts_of(w, server), i) == NULL) continue;
        if (neutralise_is_pending(w, i)) return true;
    }
    return false;
}

bool neutralise_spares(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    if (w->in->state->version < FSM_VERSION_NEUTRALISE || !evidence_reached(w->cluster, w->in->view, server)) {
        return false;
    }
    if (neutralise_is_pending(w, server) || awaits_source(w, server)) return true;
    /* The error stays until an operator starts a replica that was stopped as a whole. */
    const struct fsm_plan *last = f->channels[0].sql_errno == POSITION_OUT_OF_ORDER ? last_plan(w, server) : NULL;
    return s->state == SERVER_MEMBER && last != NULL && last->token == f->token;
}

void neutralise_add_outlook(const struct work *w, uint8_t server, struct text *t)
{
    const struct fsm_plan *failed = last_failure(w, server);
    text_add(t, "Regent reads them, and neutralises them if they change no row");
    if (w->cluster->paused) text_addf(t, ", after regent cluster resume %s", w->cluster->name);
    else if (failed != NULL) text_addf(t, "; it tries again, check why it could not: %s", failed->reason);
    else text_addf(t, ", while %s is open: check regent events", work_name(w, w->cluster->master));
}

static bool is_due(const struct work *w, uint8_t server)
{
    if (!work_is_read_since(w, server) || !work_is_read_since(w, w->cluster->master)) return false;
    if (awaits_source(w, server)) return false;
    return last_failure(w, server) == NULL || !repair_pauses(w, PLAN_NEUTRALISE, server, RETRY_MS, true);
}

static bool is_to_apply(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = &facts_of(w, server)->channels[0];
    return ch->applier || ch->sql_errno != 0 || was_left(w, server);
}

bool neutralise_begin(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!neutralise_is_pending(w, i)) continue;
        work_look_again(w);
        if (!follow_has_master(w) || !is_due(w, i)) continue;
        struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_NEUTRALISE);
        b->from = i;
        b->to = w->cluster->master;
        (void)TEXT_COPY(b->verdict, is_to_apply(w, i) ? applying : stopped);
        struct text evidence = TEXT_ON(b->evidence);
        text_addf(&evidence, "%s: ", work_name(w, i));
        errant_add_of(w, i, &evidence);
        WORK_WHY(w, "%s has errant transactions: they are read", work_name(w, i));
        return true;
    }
    return false;
}

/* --- the steps --- */

static void give_up(struct work *w, uint8_t server, const char *why)
{
    struct text reason = work_fail(w);
    text_addf(&reason, "%s: %s", work_name(w, server), why);
}

/* Asks for the verb, or ends the plan. */
static void perform(struct work *w, uint8_t server, enum verb_kind kind, const char *target)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    bool is_searching = o != NULL && o->state == VERB_STATE_RUNNING && w->update->diagnosis.row == DIAGNOSIS_OK &&
                        evidence_reached(w->cluster, w->in->view, server);
    if ((o != NULL && o->diverged) || work_step_ms(w) >= (is_searching ? SEARCH_MS : STEP_MS)) {
        give_up(w, server, repair_error(w, server, kind));
    } else if (repair_may_act(w)) {
        struct verb *v = work_ask(w, server, kind);
        work_target(v, target);
        work_source(w, v, w->plan->to);
        if (v != NULL) v->may_refetch = has_lost_source(w, server);
        if (v != NULL) v->resumes = text_equal(w->plan->verdict, applying);
    }
}

static bool can_commit(const struct work *w)
{
    const struct view_facts *m = facts_of(w, w->plan->to);
    return !m->source_enabled || (m->source_clients >= m->mysql.acks_n && m->stalled_ms < STALLED_MS);
}

/* The replica uses forgotten numbers again, and a server that still has them would skip those transactions. */
static bool have_spread(const struct work *w, const char *gtids)
{
    uint64_t all_n = position_lacks(FLAVOUR_MYSQL, "", gtids);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i != w->plan->from && position_lacks(FLAVOUR_MYSQL, choose_received(w, i), gtids) != all_n) return true;
    }
    return false;
}

static void end_prepare(struct work *w, enum fsm_step next, const struct verb_own *own, const char *obstacle)
{
    struct fsm_cmd_plan_step *step = work_advance(w, next);
    struct text reason = TEXT_ON(step->reason);
    text_addf(&reason, "%s%s", own->statement, obstacle);
    (void)TEXT_COPY(step->target, is_mariadb(w) ? own->after : own->gtids);
}

static void choose_cure_of_mysql(struct work *w, const struct verb_own *own)
{
    const struct view_facts *f = facts_of(w, w->plan->from);
    if (!errant_is_of(own->gtids, f)) {
        /* The master would skip the real transaction with such a GTID. */
        end_prepare(w, STEP_DONE, own, ", under a GTID that it did not give itself");
    } else if (can_commit(w) && !was_left(w, w->plan->from)) {
        end_prepare(w, STEP_CATCH_UP, own, "");
    } else if (f->outside_n > 0 || have_spread(w, own->gtids)) {
        give_up(w, w->plan->to, "it needs an acker to commit empty transactions: start the replication of its backup");
    } else {
        end_prepare(w, STEP_APPLY, own, "");
    }
}

static void decide(struct work *w, const struct verb_own *own)
{
    if (!own->is_harmless) {
        end_prepare(w, STEP_DONE, own, "");
    } else if (!is_mariadb(w)) {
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
    const char *inherited = find_inherited(w, server);
    char gtids[FSM_GTID_SIZE] = "";
    WORK_WHY(w, "reading the errant transactions of %s", work_name(w, server));
    if (work_is_done(w, server, VERB_JUDGE_OWN)) {
        decide(w, &work_outcome(w, server, VERB_JUDGE_OWN)->own);
    } else if (is_mariadb(w) || errant_name(w, server, gtids)) {
        perform(w, server, VERB_JUDGE_OWN, inherited != NULL ? inherited : gtids);
    } else {
        (void)work_advance(w, was_left(w, server) ? STEP_APPLY : STEP_DONE);
    }
}

/* After the reset it could not serve a replica that is behind, were it promoted. */
static bool awaits_others(const struct work *w)
{
    for (uint8_t i = 0; is_mariadb(w) && work_step_ms(w) < OTHERS_MS && i < w->cluster->servers_n; i++) {
        const struct view_channel *ch = evidence_feed(w->cluster, facts_of(w, i));
        if (ch == NULL || ch->io != VIEW_IO_YES) continue;
        if (!position_contains(FLAVOUR_MARIADB, ch->received, w->plan->target)) return true;
    }
    return false;
}

static void forget(struct work *w)
{
    bool has_target = !is_mariadb(w) || find_inherited(w, w->plan->from) != NULL;
    WORK_WHY(w, "resetting the binary log of %s", work_name(w, w->plan->from));
    if (!awaits_others(w)) perform(w, w->plan->from, VERB_FORGET_OWN, has_target ? w->plan->target : "");
}

static void step(struct work *w)
{
    if (work_is_done(w, w->plan->from, VERB_FORGET_OWN) || work_is_done(w, w->plan->to, VERB_COMMIT_EMPTY)) {
        (void)work_advance(w, STEP_DONE);
        return;
    }
    if (repair_yields(w)) return;
    WORK_WHY(w, "committing empty transactions on %s", work_name(w, w->plan->to));
    if (w->plan->step == STEP_PREPARE) prepare(w);
    else if (w->plan->step == STEP_APPLY) forget(w);
    else perform(w, w->plan->to, VERB_COMMIT_EMPTY, w->plan->target);
}

const struct plan_kind plan_kind_neutralise = {.step = step, .servers = plan_kind_from};
