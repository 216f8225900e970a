/* PLAN_BEGIN, PLAN_STEP, PLAN_END: the life of a plan, whatever its kind (fsm/kind.h). PURE. */
#include <string.h>

#include "fsm/fork.h"
#include "fsm/internal.h"
#include "fsm/kind.h"
#include "fsm/restore.h"
#include "fsm/site.h"
#include "fsm/site_move.h"
#include "lib/base/mutant.h"

/* --- begin --- */

static enum fsm_code check_kind(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct fsm_kind *kind)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    bool needs_reign = kind->precondition == FSM_NEEDS_REIGN;
    bool needs_master = needs_reign || kind->precondition == FSM_NEEDS_MASTER;

    if (kind->precondition != FSM_NEEDS_NOTHING && !fsm_cluster_is_managed(cluster)) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s is not registered yet", cluster->name);
    }
    if ((needs_master && c->to != cluster->master) || (needs_reign && fsm_reign_current(cluster) == NULL)) {
        return FSM_REFUSE(a, FSM_INVALID, "%s: %s is not the master of %s", fsm_plan_kind_name(c->kind),
                          fsm_server_name(cluster, c->to), cluster->name);
    }
    return kind->check(a, cluster);
}

static bool may_interrupt(const struct fsm_kind *kind, const struct fsm_plan *running)
{
    return kind != NULL && kind->interrupts && (fsm_kind_of(running) != kind || fsm_site_has_moved(running));
}

static enum fsm_code check_begin(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    const struct fsm_kind *kind = fsm_kind_find(c->kind);

    if (cluster->plan != 0 && !may_interrupt(kind, fsm_plan_find(a->state, cluster->plan))) {
        return FSM_REFUSE(a, FSM_BUSY, "plan %llu runs on %s", (unsigned long long)cluster->plan, cluster->name);
    }
    if (c->epoch != cluster->epoch) {
        return FSM_REFUSE(a, FSM_STALE, "%s is at epoch %llu now, not %llu: check regent status, then try again",
                          cluster->name, (unsigned long long)cluster->epoch, (unsigned long long)c->epoch);
    }
    if (c->removals != cluster->removals) {
        return FSM_REFUSE(a, FSM_STALE, "a server of %s was removed just now: check regent status, then try again",
                          cluster->name);
    }
    if (fsm_brake_check(a, cluster) != FSM_OK || fsm_ring_check(a, cluster) != FSM_OK) return FSM_UNSAFE;
    if (fsm_fork_check_plan(a, cluster) != FSM_OK) return FSM_UNSAFE;
    if (c->kind == PLAN_ADOPT && fsm_site_stays_closed(cluster)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is a standby site: regent site failover makes it writable", cluster->name);
    }
    if (kind == NULL) return FSM_REFUSE(a, FSM_INVALID, "no such kind of plan");
    if (kind->is_for_ndb == (cluster->flavour == FLAVOUR_NDB)) return check_kind(a, cluster, kind);
    return FSM_REFUSE(a, FSM_INVALID, "a cluster of flavour %s has no plan %s", fsm_flavour_name(cluster->flavour),
                      fsm_plan_kind_name(c->kind));
}

static void fill_kind(struct fsm_plan *plan, struct fsm_cluster *cluster, const struct fsm_cmd_plan_begin *c)
{
    const struct fsm_kind *kind = fsm_kind_of(plan);

    plan->from = (kind->servers & FSM_PLAN_FROM) != 0 ? c->from : FSM_SERVER_NONE;
    plan->to = (kind->servers & FSM_PLAN_TO) != 0 ? c->to : FSM_SERVER_NONE;
    plan->acker = (kind->servers & FSM_PLAN_ACKER) != 0 ? c->acker : FSM_SERVER_NONE;
    plan->partners = (kind->servers & FSM_PLAN_PARTNERS) != 0 ? c->partners : 0;
    plan->k = c->k;
    plan->holder = FSM_SERVER_NONE;
    plan->step = kind->steps[0].step;
    plan->epoch = cluster->epoch;
    if (!kind->has_epoch) return;
    /* Epochs of failed plans are never used again: their verbs may have stored them on servers. */
    bool is_used = cluster->epoch_used > cluster->epoch && !MUTANT(epoch_again);
    uint64_t highest = is_used ? cluster->epoch_used : cluster->epoch;
    if (plan->kind == PLAN_ENROL && c->former_epoch > highest) highest = c->former_epoch;
    plan->epoch = highest + 1;
    cluster->epoch_used = plan->epoch;
}

static void note_begin(struct fsm_apply *a, struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    const struct fsm_kind *kind = fsm_kind_of(plan);

    FSM_RECORD(a, cluster, plan_begins, fsm_plan_kind_name(plan->kind), PHRASE_NUMBER(plan->token));
    if (plan->by_operator) FSM_SAY(a, asked_by_operator);
    if (kind->describe != NULL) kind->describe(&(struct fsm_step_context){.a = a, .plan = plan, .cluster = cluster});
    else fsm_say(a, &(struct phrase_use){kind->aim, {fsm_server_name(cluster, plan->from)}});
    if (plan->accept_loss) FSM_SAY(a, loss_accepted);
    if (plan->verdict[0] != '\0') FSM_SAY(a, with_verdict, plan->verdict);
    fsm_say_evidence(a, a->command->u.plan_begin.evidence);
}

enum fsm_code fsm_apply_plan_begin(struct fsm_apply *a)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    struct fsm_cluster *cluster = fsm_apply_cluster(a, c->cluster);
    struct fsm_plan *plan;
    enum fsm_code code;

    if (cluster == NULL) return FSM_NOT_FOUND;
    code = check_begin(a, cluster);
    if (code != FSM_OK) return code;
    fsm_plan_interrupt(a, cluster, PHRASE_site_first);
    plan = fsm_take_plan_slot(a->state, fsm_cluster_index(a->state, cluster));
    plan->token = fsm_token_at(a->state, a->index);
    plan->kind = c->kind;
    plan->state = PLAN_STATE_RUNNING;
    plan->cluster = fsm_cluster_index(a->state, cluster);
    plan->accept_loss = c->accept_loss;
    plan->by_operator = c->by_operator;
    plan->is_early = c->is_early;
    plan->kill_after_s = c->kill_after_s;
    FSM_TEXT_SET(plan->link.channel, c->link.channel);
    FSM_TEXT_SET(plan->link.source.cluster, c->link.source.cluster);
    plan->link.source.server_id = c->link.source.server_id;
    plan->link.route = c->link.route;
    FSM_TEXT_SET(plan->site, c->site);
    FSM_TEXT_SET(plan->verdict, c->verdict);
    fill_kind(plan, cluster, c);
    plan->started = a->command->time;
    plan->step_at[plan->step] = a->command->time;
    cluster->plan = plan->token;
    a->result->value = plan->token;
    fsm_limits_drop_plans(a->state, plan->cluster / FSM_BLOCK_PLACES);
    note_begin(a, cluster, plan);
    fsm_site_note_begun(cluster, plan);
    fsm_lease_note_begun(a, cluster, plan);
    if (fsm_kind_of(plan)->begin != NULL) fsm_kind_of(plan)->begin(a, cluster, plan);
    return FSM_OK;
}

/* --- step --- */

/* Only the next step of the kind may follow, unless the kind allows others. */
static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    const struct fsm_kind *kind = fsm_kind_of(plan);

    if (kind->may_follow != NULL) return kind->may_follow(plan, c);
    for (uint8_t i = 0; i + 1 < kind->steps_n; i++) {
        if (kind->steps[i].step == plan->step) return c->next == kind->steps[i + 1].step;
    }
    return c->next == STEP_DONE;
}

/* Neither the master nor a server that the plan still needs can be left behind. */
static enum fsm_code check_set_aside(const struct fsm_step_context *s, const struct fsm_kind_step *row)
{
    fsm_set wanted = s->cluster->epoch > 0 ? fsm_set_one(s->cluster->master) : 0;

    if (s->c->set_aside == 0) return FSM_OK;
    if ((s->c->set_aside & ~fsm_set_all(s->cluster)) != 0) {
        return FSM_REFUSE(s->a, FSM_INVALID, "set aside: no such server");
    }
    if (row->needs == NULL) {
        return FSM_REFUSE(s->a, FSM_INVALID, "a %s sets no server aside", fsm_plan_kind_name(s->plan->kind));
    }
    wanted = (wanted | row->needs(s)) & s->c->set_aside;
    if (wanted == 0) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_INVALID, "cannot be set aside, the plan needs it: %s",
                      FSM_NAMES(s->a, s->cluster, wanted));
}

static enum fsm_code check_step(const struct fsm_step_context *s, const struct fsm_kind_step *row)
{
    enum fsm_code code;

    if (!may_follow(s->plan, s->c)) {
        return FSM_REFUSE(s->a, FSM_INVALID, "step %s cannot follow %s", fsm_step_name(s->c->next),
                          fsm_step_name(s->plan->step));
    }
    code = fsm_site_check_step(s->a, s->cluster, s->plan, s->c->next);
    if (code == FSM_OK) code = check_set_aside(s, row);
    return code == FSM_OK && row->check != NULL ? row->check(s) : code;
}

/* Servers that the step leaves behind. */
static void enact_set_aside(const struct fsm_step_context *s)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);

    if (s->c->reason[0] != '\0') {
        text_add(&text, s->c->reason);
    } else {
        PHRASE_ADD(&text, s->a->state->version, set_aside, PHRASE_NUMBER(s->plan->token), fsm_step_name(s->plan->step));
    }
    fsm_quarantine_set(s->a, s->cluster, s->c->set_aside, buffer);
}

static void note_step(struct fsm_apply *a, const struct fsm_step_context *s, const struct fsm_kind_step *row)
{
    const struct fsm_cmd_plan_step *c = &a->command->u.plan_step;
    const char *step = fsm_step_name(row->step);

    fsm_event_add(a, s->cluster, c->next == STEP_DONE ? "plan.done" : "plan.step");
    FSM_SAY(a, in_plan, fsm_plan_kind_name(s->plan->kind), PHRASE_NUMBER(s->plan->token));
    if (c->next == STEP_DONE) FSM_SAY(a, plan_done);
    else if (c->next == row->step) FSM_SAY(a, step_continues, step);
    else if (c->next == STEP_UNDO) FSM_SAY(a, step_failed, step);
    else if (row->step == STEP_ESTABLISH && c->next == STEP_REPOINT) FSM_SAY(a, head_set_up, step, "repoint");
    else FSM_SAY(a, step_done, step, fsm_step_name(c->next));
    if (row->describe != NULL) row->describe(s);
    fsm_say_evidence(a, c->evidence);
}

static void finish(struct fsm_apply *a, const struct fsm_step_context *s)
{
    s->plan->state = PLAN_STATE_FINISHED;
    s->plan->ended = a->command->time;
    s->cluster->plan = 0;
}

/* Finds the running plan of 'token' and its cluster. */
static enum fsm_code find_running(struct fsm_apply *a, uint64_t token, struct fsm_step_context *s)
{
    const struct fsm_plan *plan = fsm_plan_find(a->state, token);

    if (plan == NULL || plan->state != PLAN_STATE_RUNNING) {
        return FSM_REFUSE(a, FSM_STALE, "plan %llu does not run", (unsigned long long)token);
    }
    s->plan = &a->state->plans[plan - a->state->plans];
    s->cluster = &a->state->clusters[plan->cluster];
    return FSM_OK;
}

enum fsm_code fsm_apply_plan_step(struct fsm_apply *a)
{
    const struct fsm_cmd_plan_step *c = &a->command->u.plan_step;
    struct fsm_step_context s = {.a = a, .c = c};
    const struct fsm_kind_step *row;
    enum fsm_code code = find_running(a, c->token, &s);

    if (code != FSM_OK) return code;
    if (c->done != s.plan->step) {
        return FSM_REFUSE(a, FSM_STALE, "plan %llu is at step %s, not %s", (unsigned long long)c->token,
                          fsm_step_name(s.plan->step), fsm_step_name(c->done));
    }
    row = fsm_kind_step(fsm_kind_of(s.plan), s.plan->step);
    MUST(row != NULL);
    code = check_step(&s, row);
    if (code != FSM_OK) return code;
    uint8_t master = s.cluster->master;
    enact_set_aside(&s);
    if (row->enact != NULL) row->enact(&s);
    /* Clients may have written since an earlier try to open. */
    if (c->next == STEP_OPEN && s.plan->step_at[STEP_OPEN].us == 0) FSM_TEXT_SET(s.plan->coordinates, c->coordinates);
    s.plan->step = c->next;
    s.plan->step_at[c->next] = a->command->time;
    if (c->next == STEP_DONE) finish(a, &s);
    note_step(a, &s, row);
    if (c->next == STEP_DONE) fsm_site_note_finished(a, s.cluster, s.plan);
    if (c->next == STEP_DONE) fsm_channel_note_finished(a, s.cluster, s.plan);
    if (c->next == STEP_DONE) fsm_restore_note_finished(a, s.cluster, s.plan);
    bool has_replaced = fsm_plan_moves_master(s.plan) && s.cluster->master != master;
    if (has_replaced && !s.plan->by_operator) fsm_brake_count(a, s.cluster);
    return FSM_OK;
}

/* --- end --- */

void fsm_plan_interrupt(struct fsm_apply *a, struct fsm_cluster *cluster, enum phrase why)
{
    struct fsm_plan *plan = fsm_apply_running(a->state, cluster);
    char buffer[FSM_TEXT_SIZE];
    struct text reason = TEXT_ON(buffer);

    if (plan == NULL) return;
    if (fsm_kind_of(plan)->undo != NULL) fsm_kind_of(plan)->undo(a->state, cluster, plan);
    plan->state = PLAN_STATE_FAILED;
    plan->ended = a->command->time;
    phrase_add(&reason, a->state->version, &(struct phrase_use){.code = why});
    FSM_TEXT_SET(plan->reason, buffer);
    cluster->plan = 0;
}

static enum fsm_code check_end(struct fsm_apply *a, const struct fsm_plan *plan)
{
    const struct fsm_cmd_plan_end *c = &a->command->u.plan_end;
    const struct fsm_kind *kind = fsm_kind_of(plan);

    if (c->state != PLAN_STATE_FAILED && c->state != PLAN_STATE_ABORTED) {
        return FSM_REFUSE(a, FSM_INVALID, "a plan ends as failed or aborted");
    }
    if (c->state == PLAN_STATE_ABORTED && kind->must_go_on != NULL && kind->must_go_on(plan)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "plan %llu cannot be aborted now: its new master may take writes, it must "
                          "continue", (unsigned long long)plan->token);
    }
    return FSM_OK;
}

enum fsm_code fsm_apply_plan_end(struct fsm_apply *a)
{
    const struct fsm_cmd_plan_end *c = &a->command->u.plan_end;
    struct fsm_step_context s = {.a = a};
    enum fsm_code code;
    bool is_failed = c->state == PLAN_STATE_FAILED;

    if (fsm_plan_find(a->state, c->token) == NULL) {
        return FSM_REFUSE(a, FSM_NOT_FOUND, "there is no plan %llu", (unsigned long long)c->token);
    }
    code = find_running(a, c->token, &s);
    if (code != FSM_OK) return code;
    code = check_end(a, s.plan);
    if (code != FSM_OK) return code;
    FSM_TEXT_SET(s.plan->reason, c->reason);
    if (fsm_kind_of(s.plan)->undo != NULL) fsm_kind_of(s.plan)->undo(a->state, s.cluster, s.plan);
    s.plan->state = c->state;
    s.plan->ended = a->command->time;
    s.cluster->plan = 0;
    const char *kind = fsm_plan_kind_name(s.plan->kind), *step = fsm_step_name(s.plan->step);
    if (is_failed) FSM_RECORD(a, s.cluster, plan_failed, kind, PHRASE_NUMBER(c->token), step);
    else FSM_RECORD(a, s.cluster, plan_aborted, kind, PHRASE_NUMBER(c->token), step);
    if (c->by_operator) FSM_SAY(a, by_operator);
    FSM_SAY(a, why);
    if (c->reason[0] == '\0') FSM_SAY(a, no_reason);
    text_add(&a->event, c->reason);
    return FSM_OK;
}
