/* Judges a server that was promoted by hand. See adopt.h. PURE. A3, A4, A8.
 *
 * Its own writes reuse the numbers of those that it lacks, so only what it has replicated counts. That must contain
 * the binary log of the old master, or all that the ackers of a proven reign received. RESET SLAVE and CHANGE MASTER
 * discard a relay log without a trace, so an acker proves something only while it has its old channel. */
#include "plan/adopt.h"

#include <string.h>

#include "model/advice.h"
#include "model/position.h"
#include "plan/doubt.h"
#include "plan/dry_run.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/outside.h"
#include "plan/promoted.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"

/* MySQL has one set for what a server has replicated and what it wrote, whose numbers never meet. */
static const char *applied_by(const struct work *w, uint8_t server)
{
    return traits_of(w->cluster)->has_gtid_domains ? facts_of(w, server)->applied : facts_of(w, server)->executed;
}

const char *adopt_problem(const struct work *w, uint8_t to)
{
    const struct view_facts *f = facts_of(w, to);
    if (to == w->cluster->master) return "it is the master already";
    if (!work_may_touch(w, to)) return "it is quarantined, in maintenance or not registered";
    if (!work_reads(w, to)) return "the leader cannot reach it: bring it back";
    if (evidence_has_other_id(w->cluster, to, f)) return EVIDENCE_OTHER_ID;
    if (f->read_only) return "it is read-only, so it was not promoted: regent switchover or regent failover does that";
    for (uint8_t c = 0; c < f->channels_n && c < VIEW_CHANNELS_MAX; c++) {
        const struct view_channel *ch = &f->channels[c];
        if (ch->io != VIEW_IO_NO || ch->applier) {
            return ADVICE(f, "it still replicates: STOP ", ADVICE_REPLICA, " there when all is executed");
        }
        if (position_contains(w->cluster->flavour, applied_by(w, to), ch->received)) continue;
        return ADVICE(f, "its relay log has transactions that it did not execute: save it, then RESET ", ADVICE_REPLICA,
                      " ALL there");
    }
    return f->binlog_on ? filter_problem(w, to) : "its binary log is off";
}

/* True when 'position' ends with a transaction of the old master that 'to' has not replicated. */
static bool is_ahead(const struct work *w, uint8_t to, const char *position)
{
    uint32_t id = w->cluster->servers[w->cluster->master].server_id;
    enum fsm_flavour flavour = w->cluster->flavour;
    /* A server that follows it may have been read later. */
    if (traits_of(w->cluster)->has_gtid_sets) return position_has_others(position, applied_by(w, to), facts_of(w, to));
    return position_is_own(flavour, position, applied_by(w, to), id);
}

bool adopt_is_demoted(const struct work *w, uint8_t to)
{
    uint8_t from = w->cluster->master;
    const struct view_facts *f = facts_of(w, from);
    if (!work_reads(w, from) || !f->read_only || !f->gtid_strict) return false;
    return promoted_is_followed(w->cluster, w->in->view, to, from) && !is_ahead(w, to, f->binlog);
}

/* True when the new master has replicated 'position' of that reign. On MariaDB a number counts only if it is from that
 * reign or a later one: an old tail, or a write on a replica, has the numbers of other transactions. */
static bool has_replicated(const struct work *w, const struct adoption *a, const struct fsm_reign *reign,
                           const char *position)
{
    const struct fsm_cluster *c = w->cluster;
    struct position_authors authors = {0};
    bool is_last = true;
    if (!position_contains(c->flavour, a->target, position)) return false;
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (r->epoch < reign->epoch || r->is_prepared) continue;
        authors.id[authors.n++] = c->servers[r->master].server_id;
        is_last = is_last && r == reign;
    }
    /* The first row of a later reign may have the number of a write that was never acknowledged. */
    if (is_last && position_conflicts(c->flavour, a->target, position)) return false;
    return !position_is_foreign(c->flavour, a->target, position, &authors);
}

static bool is_proven_by_master(const struct work *w, const struct adoption *a, const struct fsm_reign *reign)
{
    const struct view_facts *f = facts_of(w, reign->master);
    if (!a->is_closed || (!f->durable && f->started_s != reign->started_s[reign->master])) return false;
    if (!doubt_has_all_commits(w, reign->master)) return false;
    return adopt_is_demoted(w, a->to) || has_replicated(w, a, reign, f->binlog);
}

static bool is_proven_by_ackers(const struct work *w, const struct adoption *a, const struct fsm_reign *reign)
{
    const struct view_facts *m = evidence_last_facts(w->in->view, reign->master);
    bool has_run_on = m->set && m->started_s == reign->started_s[reign->master];
    /* No proof is withdrawn under this verdict, and an operator may have switched semi-sync off (A7). */
    if (has_run_on && (proof_master_problem(m, reign->k) != NULL || m->no_tx != reign->no_tx)) return false;
    if (m->set && !has_run_on && !m->read_only) return false;
    if (!fsm_reign_is_revoked(w->cluster, reign, a->stopped, a->started_s)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, i), reign->master);
        if (!fsm_set_has(reign->ackers, i)) continue;
        if (ch == NULL) return false;
        const char *received = traits_of(w->cluster)->has_gtid_domains ? ch->received : ch->retrieved;
        if (received[0] == '\0' || !has_replicated(w, a, reign, received)) return false;
    }
    return true;
}

static void judge_reign(const struct work *w, const struct adoption *a, const struct fsm_reign *reign, struct text *t)
{
    const char *master = work_name(w, reign->master), *to = work_name(w, a->to);
    bool is_current = reign->master == w->cluster->master, is_closed = is_current && a->is_closed;
    if (reign->loss_accepted || reign->master == a->to) return;
    if (!is_closed && !fsm_reign_is_revoked(w->cluster, reign, a->stopped, a->started_s)) {
        text_addf(t, "%s cannot be fenced, and may still answer its clients: bring it back, or stop its host", master);
        return;
    }
    if (!reign->opened || is_proven_by_ackers(w, a, reign)) return;
    if (is_current && (a->left & reign->ackers) == 0 && is_proven_by_master(w, a, reign)) return;
    text_addf(t, "%s may lack writes that %s acknowledged: ", to, master);
    const char *all = facts_of(w, reign->master)->binlog;
    if (is_closed) text_addf(t, "it has replicated %s, of %s", POSITION_PAIR(a->target, all));
    else text_addf(t, "no semi-sync replica shows that it has them all; bring %s back, read-only, to compare", master);
}

/* MariaDB: the error of its applier tells that, beside what it has replicated. Its own writes since would hide it. */
static bool may_have_skipped(const struct work *w, uint8_t to)
{
    struct view_facts as_replica = *facts_of(w, to);
    (void)TEXT_COPY(as_replica.executed, applied_by(w, to));
    return position_may_have_hole(&as_replica);
}

void adopt_judge(const struct work *w, struct adoption *a)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view *view = w->in->view;
    struct text t = TEXT_ON(a->doubt);
    (void)TEXT_COPY(a->target, applied_by(w, a->to));
    errant_leave_out(w, a->target);
    if (facts_of(w, a->to)->outside_n > 0) outside_leave_out(c, &view->managers[view->self], a->to, a->target);
    a->left = promoted_find(c, view) & ~FSM_BIT(a->to);
    work_names(&t, c, a->left);
    if (a->left != 0) text_addf(&t, ": promoted too, and %s lacks what was written there", work_name(w, a->to));
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (!work_reads(w, i)) continue;
        a->started_s[i] = facts_of(w, i)->started_s;
        bool is_replica = i != c->master && i != a->to && c->servers[i].state == SERVER_MEMBER;
        if (is_replica && is_ahead(w, a->to, choose_received(w, i))) a->left |= FSM_BIT(i);
    }
    /* No position shows what such a server lacks. */
    if (doubt_problem(w, a->to) != NULL && t.len == 0) {
        text_addf(&t, "%s may lack acknowledged writes, since its data is in doubt: see regent status",
                  work_name(w, a->to));
    }
    if (may_have_skipped(w, a->to) && t.len == 0) {
        text_addf(&t, "%s may lack acknowledged writes: its parallel workers may have skipped one",
                  work_name(w, a->to));
    }
    for (uint8_t i = 0; i < c->reigns_n && t.len == 0; i++) judge_reign(w, a, &c->reigns[i], &t);
}

/* --- the request --- */

bool adopt_is_seen(const struct fsm_cluster *cluster, const struct view *view)
{
    fsm_set promoted = promoted_find(cluster, view);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct view_facts *f = &evidence_self(view, i)->facts;
        if (fsm_set_has(promoted, i) && f->set && !f->read_only) return true;
    }
    return false;
}

static enum fsm_code check_cluster(const struct work *w, struct text *dry)
{
    if (w->in->state->version >= 2) return operator_check_cluster(w, dry);
    text_add(dry, "the group runs at version 1: upgrade all managers first");
    return FSM_UNKNOWN;
}

static bool find_server(const struct work *w, uint8_t *to, struct text *dry)
{
    fsm_set promoted = promoted_find(w->cluster, w->in->view);
    for (uint8_t i = 0; i < w->cluster->servers_n && *to == FSM_SERVER_NONE; i++) {
        if (promoted == FSM_BIT(i)) *to = i;
    }
    const char *problem = *to != FSM_SERVER_NONE ? adopt_problem(w, *to) : NULL;
    if (problem != NULL) {
        text_addf(dry, "the promotion of %s cannot be accepted: %s", work_name(w, *to), problem);
    } else if (*to == FSM_SERVER_NONE && promoted != 0) {
        text_add(dry, "several servers were promoted by hand; name one of ");
        work_names(dry, w->cluster, promoted);
    } else if (*to == FSM_SERVER_NONE) {
        text_addf(dry, "no server of %s was promoted by hand: its master is %s", w->cluster->name,
                  work_name(w, w->cluster->master));
    }
    return *to != FSM_SERVER_NONE && problem == NULL;
}

static void describe(const struct work *w, const struct adoption *a, struct text *dry)
{
    const struct fsm_cluster *c = w->cluster;
    const char *from = work_name(w, c->master), *to = work_name(w, a->to);
    text_addf(dry, "%s: %s replaces %s, epoch %llu becomes %llu; its writes are not interrupted\n", c->name, to, from,
              (unsigned long long)c->epoch, (unsigned long long)c->epoch_used + 1);
    if (adopt_is_demoted(w, a->to)) text_addf(dry, DRY_STEP(close) "%s is a replica of %s already\n", from, to);
    else if (a->is_closed)
        text_addf(dry, DRY_STEP(close) "end all sessions of clients on %s, make it read-only\n", from);
    else text_addf(dry, DRY_STEP(close) "%s cannot be reached, so it is not made read-only\n", from);
    text_addf(dry, DRY_STEP(revoke) "stop the IO threads of the semi-sync replicas that still follow %s\n", from);
    if (a->doubt[0] != '\0') text_addf(dry, DRY_LOSS_ACCEPTED "%s\n", a->doubt);
    else text_addf(dry, DRY_STEP(proof) "%s has all that %s acknowledged\n", to, from);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (fsm_set_has(a->left, i))
            text_addf(dry, DRY_STEP(quarantine) "%s may have what %s lacks\n", work_name(w, i), to);
    }
    text_addf(dry, DRY_STEP(repoint) "%s drops its old channel, and runs the scheduled events\n", to);
    text_addf(dry, "%s: the other servers follow %s%s\n", c->paused ? "after regent cluster resume" : "then", to,
              c->durability != DURABILITY_ASYNC ? "; until one acknowledges, its writes are not protected" : "");
}

static void fill(const struct work *w, uint8_t to, bool accept_loss, struct fsm_command *command)
{
    struct fsm_cmd_plan_begin *b = &command->u.plan_begin;
    struct diagnosis d;
    diagnose(w->cluster, w->in->view, &d);
    command->kind = CMD_PLAN_BEGIN;
    command->time = w->in->wall;
    *b = (struct fsm_cmd_plan_begin){.kind = PLAN_ADOPT, .epoch = w->cluster->epoch, .from = w->cluster->master,
                                     .to = to, .acker = FSM_SERVER_NONE, .accept_loss = accept_loss,
                                     .by_operator = true};
    (void)TEXT_COPY(b->cluster, w->cluster->name);
    (void)TEXT_COPY(b->verdict, diagnosis_name(DIAGNOSIS_PROMOTED));
    struct text evidence = diagnose_begin_evidence(w->in->state, w->cluster, w->in->view, b->evidence);
    text_add(&evidence, d.evidence);
}

enum fsm_code plan_operator_adopt(const struct plan_input *input, uint8_t to, bool accept_loss,
                                  struct fsm_command *command, struct text *dry)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    memset(command, 0, sizeof(*command));
    enum fsm_code code = check_cluster(&w, dry);
    if (code != FSM_OK) return code;
    if (!find_server(&w, &to, dry)) return FSM_UNSAFE;
    fsm_set reached = choose_reached(&w);
    struct adoption a = {
        .to = to, .stopped = reached & choose_ackers(w.cluster), .is_closed = fsm_set_has(reached, w.cluster->master)};
    adopt_judge(&w, &a);
    if (a.doubt[0] != '\0' && !accept_loss) {
        text_addf(dry, "%s. To accept that: regent accept-promotion %s %s --accept-loss", a.doubt, w.cluster->name,
                  work_name(&w, to));
        return FSM_UNSAFE;
    }
    describe(&w, &a, dry);
    fill(&w, to, accept_loss, command);
    return FSM_OK;
}
