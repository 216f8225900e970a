/* Runs the planner on a view without some hosts: plan/whatif.h. PURE. */
#include "plan/whatif.h"

#include "fsm/fencing.h"
#include "fsm/site.h"
#include "plan/due/repair.h"
#include "plan/explain/whatif_ndb.h"
#include "plan/foresee.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/stop_device.h"
#include "plan/zones.h"

enum { SETTLED_MS = 10000 }; /* By then the planner no longer waits for an acker to come back. */

struct scene {
    const struct plan_input *real;
    const struct whatif_loss *loss;
    struct whatif_scratch *scratch;
    int64_t since_ms;        /* The loss was so long ago. */
    struct plan_input input; /* Imagined. */
    struct work w;           /* On that input. */
    struct whatif *out;
    struct text text;
};

/* --- the view after the loss --- */

static void silence(const struct scene *s, struct view_observation *o)
{
    o->outcome = VIEW_TIMED_OUT;
    o->failing_ms = o->ok_age_ms = o->alive_age_ms = s->since_ms;
    o->refused_n = 0;
    o->device.shares_host = false; /* Such a manager is among the lost ones already. */
}

static void cut_channels(const struct scene *s, struct view_facts *facts, fsm_set lost)
{
    for (uint8_t i = 0; i < s->w.cluster->servers_n; i++) {
        const struct view_channel *from = fsm_set_has(lost, i) ? evidence_channel_from(s->w.cluster, facts, i) : NULL;
        if (from == NULL) continue;
        struct view_channel *channel = &facts->channels[from - facts->channels];
        if (channel->io == VIEW_IO_YES) channel->io = VIEW_IO_CONNECTING;
        channel->idle_ms = s->since_ms;
    }
}

static void observe(const struct scene *s, struct view_manager *manager, fsm_set lost)
{
    for (uint8_t i = 0; i < s->w.cluster->servers_n; i++) {
        struct view_observation *o = &manager->servers[i];
        if (fsm_set_has(lost, i) || evidence_fails(s->w.cluster, o)) {
            silence(s, o);
        } else if (o->outcome == VIEW_OK) {
            o->ok_age_ms = o->alive_age_ms = 0;
            cut_channels(s, &o->facts, lost);
        }
        o->age_ms = 0;
        o->took_ms = 1;
    }
}

/* Some facts are only in a manager's own view. So this manager stands for the next leader, and others are lost. */
static void imagine(struct scene *s, fsm_set lost)
{
    struct view *view = &s->scratch->view;
    unsigned lost_n = 0;
    foresee_copy_view(view, s->real->view, s->w.cluster->servers_n);
    for (uint8_t m = 0; m < view->managers_n; m++) {
        observe(s, &view->managers[m], lost);
        if (m == view->self || !view->managers[m].heard || lost_n == s->loss->managers_n) continue;
        view->managers[m].heard = false;
        lost_n++;
    }
    s->input = *s->real;
    s->input.view = view;
    s->input.may_act = true;
    s->input.led_ms += s->since_ms;
    s->input.opening_ms += s->since_ms;
    s->input.wall.us += s->since_ms * 1000;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (fsm_set_has(lost, i)) s->input.hosts[i] = NULL;
    }
}

static void stall_commits(const struct scene *s)
{
    for (uint8_t m = 0; m < s->scratch->view.managers_n; m++) {
        struct view_facts *master = &s->scratch->view.managers[m].servers[s->w.cluster->master].facts;
        master->wait_sessions = 1;
        master->stalled_ms = master->acked_ms = s->since_ms;
        /* All readings count as new here, so a replica that was read after its master would seem to be ahead. */
        for (uint8_t i = 0; i < s->w.cluster->servers_n; i++) {
            if (i != s->w.cluster->master) s->scratch->view.managers[m].servers[i].facts.unmoved_ms = 0;
        }
    }
}

/* --- the answer --- */

static void conclude(struct scene *s, enum whatif_writes writes, const char *text)
{
    s->out->writes = writes;
    text_add(&s->text, text);
}

static void add_ackers(struct scene *s, fsm_set ackers)
{
    s->out->ackers = ackers;
    if (ackers == 0) {
        text_add(&s->text, "no replica is left to acknowledge");
        if (!fsm_site_is_standby(s->w.cluster)) text_add(&s->text, ", so writes are unprotected");
        return;
    }
    text_add(&s->text, "commits are acknowledged by ");
    work_names(&s->text, s->w.cluster, ackers);
    if ((ackers & zones_allowed_ackers(s->w.cluster, s->out->master)) != 0) return;
    text_add(&s->text, ", in the master's zone");
}

static enum fsm_plan_kind proposed_kind(const struct plan_update *update)
{
    bool begins = update->propose && update->command.kind == CMD_PLAN_BEGIN;
    return begins ? update->command.u.plan_begin.kind : fsm_plan_kind_none;
}

/* --- the master is left --- */

static bool loses_lease(const struct scene *s)
{
    fsm_set confirmers = fsm_lease_confirmers(&s->w.cluster->lease);
    if (s->loss->keeps_majority || fsm_lease_phase(s->w.cluster) != LEASE_HELD) return false;
    return confirmers == 0 || (confirmers & s->loss->servers) != 0;
}

/* Where one is not enough, further plans ATTACH follow. */
static fsm_set attach_more(const struct scene *s, fsm_set ackers)
{
    fsm_set unfit = ~work_select(&s->w, ~(fsm_set)0, attach_is_fit);
    for (unsigned n = fsm_set_count(ackers); n < work_reign(&s->w)->k; n++) {
        ackers |= fsm_set_one(choose_acker(&s->w, s->w.cluster->master, unfit | ackers));
    }
    return ackers;
}

static void judge_stall(struct scene *s, fsm_set left)
{
    const struct plan_update *update = s->w.update;
    stall_commits(s);
    plan_step(&s->input, s->w.update);
    enum fsm_plan_kind kind = proposed_kind(update);
    if (kind == PLAN_ATTACH) left = attach_more(s, left | fsm_set_one(update->command.u.plan_begin.acker));
    if (kind == PLAN_DEGRADE) left = attach_more(s, 0); /* A plan PROTECT follows. */
    bool is_lossless = fsm_durability_now(s->w.cluster) == DURABILITY_LOSSLESS;
    if (is_lossless && fsm_set_count(attach_more(s, left)) < work_reign(&s->w)->k) {
        conclude(s, WRITES_STALL, "too few replicas are left to acknowledge, and the cluster is lossless");
    } else if (kind == PLAN_ATTACH || kind == PLAN_DEGRADE || kind == PLAN_COUNT) {
        s->out->writes = WRITES_PAUSE;
        add_ackers(s, left);
    } else {
        conclude(s, WRITES_UNKNOWN, "Regent has another step to take before it replaces the semi-sync replica");
    }
}

static void judge_with_master(struct scene *s)
{
    const struct fsm_cluster *c = s->w.cluster;
    fsm_set awaited = fsm_reign_awaited(c, work_reign(&s->w)), left = awaited & ackers_attached(&s->w);
    if (loses_lease(s)) {
        conclude(s, WRITES_STOP, "nothing renews the lease of the master, so its agent stops it");
        return;
    }
    s->out->master = c->master;
    if (facts_of(&s->w, c->master)->read_only && !fsm_site_stays_closed(c)) {
        conclude(s, WRITES_STOP, "the master is read-only now");
    } else if (awaited == 0 || fsm_set_count(left) >= work_reign(&s->w)->k) {
        s->out->writes = WRITES_CONTINUE;
        s->out->ackers = left;
    } else if (!s->loss->keeps_majority) {
        conclude(s, WRITES_STALL, "the managers have no majority, so the semi-sync replica is not replaced");
    } else if (c->paused) {
        conclude(s, WRITES_STALL, "the cluster is paused, so the semi-sync replica is not replaced");
    } else {
        judge_stall(s, left);
    }
}

/* --- the master is lost --- */

/* A4: each acknowledged write is on k ackers. What a standby loses, its primary still has. */
static bool may_lose_writes(const struct scene *s)
{
    const struct fsm_reign *reign = work_reign(&s->w);
    if (fsm_site_is_standby(s->w.cluster)) return false;
    fsm_set holders = choose_reached(&s->w) & ackers_intact(&s->w);
    return !reign->lossless || fsm_set_count(reign->ackers & ~holders) >= reign->k;
}

static void add_possible_loss(struct scene *s)
{
    struct plan_loss loss;
    plan_possible_loss(s->w.cluster, s->input.view, &loss);
    if (loss.server == FSM_SERVER_NONE || loss.transactions == UINT64_MAX) return;
    text_addf(&s->text, "; transactions that %s lacks now: %llu", work_name(&s->w, loss.server),
              (unsigned long long)loss.transactions);
}

static void describe_failover(struct scene *s, const struct foresight *f)
{
    const struct fsm_cluster *c = s->w.cluster;
    uint8_t acker = s->w.update->command.u.plan_begin.acker;
    s->out->writes = WRITES_PAUSE;
    s->out->master = f->to;
    text_addf(&s->text, "%s takes over", work_name(&s->w, f->to));
    if (device_is_needed(c)) text_addf(&s->text, ", if the device %s still answers", c->servers[c->master].device);
    if (c->durability != DURABILITY_ASYNC) {
        text_add(&s->text, "; ");
        add_ackers(s, fsm_set_one(acker) | ackers_choose_partners(&s->w, f->to, acker, 0));
    }
    if (!f->forecast.is_over_budget) return;
    text_add(&s->text, "; the outage is over failover_budget, ");
    forecast_describe(c, &f->forecast, &s->text);
}

static void describe_no_failover(struct scene *s, struct foresight *f)
{
    const struct fsm_cluster *c = s->w.cluster;
    bool is_fence = !work_reign(&s->w)->lossless || !fsm_fence_suffices(c, FENCE_F1_ACKS_REVOKED);
    enum fsm_plan_kind first = proposed_kind(s->w.update);
    if (first != fsm_plan_kind_none && first != PLAN_FAILOVER) {
        conclude(s, WRITES_UNKNOWN, "Regent has another step to take before a failover");
        return;
    }
    conclude(s, WRITES_STOP, "no failover: ");
    /* The planner's whole sentence would advise an operator about a loss that has not happened. */
    if (s->w.update->about_why.brake != NULL) text_add(&s->text, "a brake is set, see regent status");
    else if (!fsm_fences_by_acks(c, c->master)) text_add(&s->text, "the master's unit is not confirmed");
    else text_add(&s->text, f->brief != NULL ? f->brief : f->why);
    if (!is_fence) return;
    imagine(s, s->loss->servers & ~FSM_BIT(c->master));
    plan_foresee(&s->input, &s->scratch->view, s->w.update, f);
    if (f->is_possible) text_addf(&s->text, "; if only mysqld ends, %s takes over", work_name(&s->w, f->to));
    imagine(s, s->loss->servers);
}

static void judge_failover(struct scene *s)
{
    struct foresight f;
    plan_foresee(&s->input, &s->scratch->view, s->w.update, &f);
    if (f.is_possible) describe_failover(s, &f);
    else if (f.is_known) describe_no_failover(s, &f);
    else conclude(s, WRITES_STOP, "no failover: no replica could confirm the master's death");
}

static void judge_without_master(struct scene *s)
{
    const struct fsm_cluster *c = s->w.cluster;
    s->out->may_lose = may_lose_writes(s);
    if (choose_reached(&s->w) == 0) conclude(s, WRITES_STOP, "no server is left");
    else if (!s->loss->keeps_majority) conclude(s, WRITES_STOP, "no failover: the managers have no majority");
    else if (c->paused) conclude(s, WRITES_STOP, "no failover: the cluster is paused");
    else judge_failover(s);
    if (s->out->may_lose) add_possible_loss(s);
}

void whatif_judge(const struct plan_input *input, const struct whatif_loss *loss, struct whatif_scratch *scratch,
                  struct whatif *out)
{
    const struct fsm_cluster *c = &input->state->clusters[input->cluster];
    *out = (struct whatif){.master = FSM_SERVER_NONE};
    if (traits_of(c)->has_sql_nodes) {
        whatif_judge_ndb(input, loss, out);
        return;
    }
    struct scene s = {.real = input, .loss = loss, .scratch = scratch, .out = out, .text = TEXT_ON(out->text)};
    s.w = (struct work){.in = &s.input, .cluster = c, .update = &scratch->update};
    s.since_ms = c->timeout_ms > SETTLED_MS ? c->timeout_ms : SETTLED_MS;
    MUST(c->plan == 0 && fsm_reign_current(c) != NULL);
    imagine(&s, loss->servers);
    if (view_outcome_is_alive(evidence_self(s.input.view, c->master)->outcome)) judge_with_master(&s);
    else judge_without_master(&s);
}
