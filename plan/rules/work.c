/* Verbs, outcomes and proposals of one update. PURE. */
#include "plan/rules/work.h"

#include <string.h>

#include "fsm/filters.h"
#include "fsm/kind.h"
#include "fsm/words.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "plan/evidence.h"
#include "plan/outside.h"
#include "plan/rules/events.h"
#include "plan/rules/stopped.h"

enum { CLOCKS_MS = 100 }; /* Between the clocks of two managers. */

/* Milliseconds from a verb's start to its cancellation. */
static uint32_t deadline_ms(enum fsm_flavour flavour, enum verb_kind kind)
{
    switch (kind) {
    case VERB_ENROL: return traits_of_flavour(flavour)->has_super_read_only ? WORK_MYSQL_ENROL_MS : 5000;
    case VERB_REVOKE: return 3000;
    case VERB_APPLY: return 3000; /* A lock that its takeover waits for is ended after 2 s. */
    case VERB_CATCH_UP: return 5000;
    case VERB_PROMOTE: return 3000;
    case VERB_FOLLOW: return 3000;
    case VERB_ATTACHED: return 2000;
    case VERB_REIGN_ROW: return 3000;
    case VERB_OPEN: return 1000;
    case VERB_ACKNOWLEDGE: return 2000;
    case VERB_COUNT:
    case VERB_PROTECT: return 2000;
    case VERB_DETACH: return 3000;
    case VERB_LOCK_OUT: return 3500;
    case VERB_UNLOCK: return 2500;
    case VERB_TUNE: return 5000; /* It may wait 2 s for an applier, and must start the receiver after that. */
    case VERB_CLEAR: return 2000;
    case VERB_CLOSE: return 5000;
    case VERB_SALVAGE: return 60000; /* It reads and executes all that a relay log holds. */
    case VERB_COMMIT_EMPTY: return 20000; /* One for each MEMORY table, after a restart. */
    case VERB_JUDGE_OWN:
    case VERB_FORGET_OWN:
    case VERB_FETCH_TAIL:
    case VERB_UNDO: return 20000; /* The server searches a whole file of its binary log. */
    case VERB_REJOIN: return 4000;
    case VERB_INSPECT:
    case VERB_ROTATE:
    case VERB_DRAIN:
    case VERB_GRACE:
    case VERB_SETTLE:
    case VERB_THAW:
    case VERB_EVICT:
    case VERB_RELEASE: return 3000;
    case VERB_FREEZE: return 5000;
    case VERB_CUT:
    case VERB_LINK: return 3000;
    case VERB_UNROUTE:
    case VERB_UNLINK: return 5000;
    case VERB_ENLIST:
    case VERB_ROUTE: return 20000; /* A table is created; a table without an index is searched. */
    case VERB_POWER_OFF: return 3 * VERB_DEVICE_MAX_MS + WORK_GIVE_UP_MS; /* Its device has a limit of its own. */
    case VERB_none:
    case VERB_KINDS_N: break;
    }
    MUST_NOT_REACH();
}

bool work_may_touch(const struct work *w, uint8_t server)
{
    MUST(server < w->cluster->servers_n);
    return w->cluster->servers[server].state == SERVER_MEMBER && !w->cluster->servers[server].maintenance;
}

bool work_reads(const struct work *w, uint8_t server)
{
    if (!evidence_reached(w->cluster, w->in->view, server)) return false; /* The facts may be old. */
    return text_equal(facts_of(w, server)->identity, w->cluster->servers[server].identity); /* Else: other data. */
}

bool work_is_read_after(const struct work *w, uint8_t server, int64_t since_ms)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    return evidence_ok(w->cluster, o) && evidence_is_after(o, since_ms);
}

bool work_may_be_in_verb(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = &w->in->outcomes[server];
    if (o->kind == VERB_none || o->token != facts_of(w, server)->token || o->age_ms >= PLAN_LAST_VERB_MS) return false;
    if (o->state == VERB_STATE_RUNNING || o->state == VERB_STATE_UNKNOWN) return true;
    /* A verb may outlast its plan, so a reading after the plan is not always one after the verb. */
    if (evidence_is_after(evidence_self(w->in->view, server), o->age_ms)) return false;
    MARK(reading_is_from_verb);
    return true;
}

bool work_is_lost(const struct work *w, uint8_t server, int64_t after_ms)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    return evidence_fails(w->cluster, o) && o->failing_ms >= after_ms && work_step_ms(w) >= after_ms;
}

bool work_has_missed_probe(const struct work *w, uint8_t server)
{
    enum { MISSED_MS = 3000 };
    const struct view_observation *seen = evidence_self(w->in->view, server);
    return !evidence_ok(w->cluster, seen) && seen->ok_age_ms >= 0 && seen->ok_age_ms < MISSED_MS;
}

bool work_may_answer_soon(const struct work *w, uint8_t server)
{
    return work_has_missed_probe(w, server) || evidence_is_untried(evidence_self(w->in->view, server));
}

fsm_set work_select(const struct work *w, fsm_set among, bool (*test)(const struct work *w, uint8_t server))
{
    fsm_set selected = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(among, i) && test(w, i)) selected |= FSM_BIT(i);
    }
    return selected;
}

bool work_reads_replica(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!work_reads(w, server)) return false;
    if (!f->supported) return false; /* Our statements may mean something else to it. */
    if (!f->read_only) return false; /* An operator may have promoted it. */
    return f->channels_n == 1;
}

const struct verb_outcome *work_outcome(const struct work *w, uint8_t server, enum verb_kind kind)
{
    if (server >= w->cluster->servers_n) return NULL;
    const struct verb_outcome *o = &w->in->outcomes[server];
    bool is_ours = o->kind == kind && o->token == w->plan->token && o->step == w->plan->step;
    return is_ours ? o : NULL;
}

bool work_is_done(const struct work *w, uint8_t server, enum verb_kind kind)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    return o != NULL && o->state == VERB_STATE_DONE;
}

bool work_has_failed(const struct work *w, uint8_t server, enum verb_kind kind)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    return o != NULL && o->state == VERB_STATE_FAILED;
}

const struct view_reading *work_reading(const struct work *w, uint8_t server, enum verb_kind kind)
{
    static const struct view_reading none;
    const struct verb_outcome *o = work_outcome(w, server, kind);
    if (o == NULL || o->state == VERB_STATE_RUNNING) return &none;
    /* An earlier reading belongs to another verb or attempt: the receiver may have run since then (A4). */
    const struct view_reading *reading = &w->in->view->readings[server];
    return mono_before(reading->asked_at, o->began_at) ? &none : reading;
}

struct verb *work_ask(struct work *w, uint8_t server, enum verb_kind kind)
{
    return work_is_done(w, server, kind) ? NULL : work_ask_again(w, server, kind);
}

/* Each change of a server passes here. A leader that ends does less harm than one that breaks these rules. */
static void assert_allowed(const struct work *w, uint8_t server, enum verb_kind kind)
{
    const struct fsm_plan *plan = w->plan;
    MUST(plan != NULL && plan->cluster == w->in->cluster); /* Its token fences older leaders. */
    MUST(server < w->cluster->servers_n);
    MUST(w->update->verbs_n < FSM_SERVERS_MAX);
    if (kind == VERB_OPEN || kind == VERB_PROMOTE) MUST(server == plan->to); /* S1: only the committed choice. */
    if (kind == VERB_FREEZE || kind == VERB_THAW) MUST(fsm_plan_switches_over(plan) && server == plan->from);
    bool opens = (kind == VERB_OPEN && !MUTANT(standby_opened)) || kind == VERB_THAW;
    if (opens) MUST(!fsm_site_stays_closed(w->cluster)); /* G1 */
    if (kind == VERB_REIGN_ROW || kind == VERB_COMMIT_EMPTY) MUST(!fsm_site_stays_closed(w->cluster)); /* G2 */
    if (kind == VERB_POWER_OFF) MUST(plan->step == STEP_REVOKE);
    if (kind == VERB_POWER_OFF) MUST(server == plan->from || plan->kind == PLAN_SITE_FAILOVER);
    if (kind == VERB_UNDO) MUST(plan->kind == PLAN_REJOIN || plan->kind == PLAN_DISCARD); /* These save it first. */
    if (kind == VERB_FORGET_OWN) MUST(plan->kind == PLAN_NEUTRALISE && server == plan->from);
}

struct verb *work_ask_again(struct work *w, uint8_t server, enum verb_kind kind)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    if (o != NULL && o->state == VERB_STATE_RUNNING) return NULL;
    assert_allowed(w, server, kind);
    bool starts_threads = kind == VERB_FOLLOW || kind == VERB_REVOKE || kind == VERB_SALVAGE;
    if (starts_threads && stopped_is_spared(w, server)) return NULL;

    const struct fsm_server *s = &w->cluster->servers[server];
    struct verb *v = &w->update->verbs[w->update->verbs_n++];
    *v = (struct verb){
        .kind = kind,
        .cluster = w->in->cluster,
        .server = server,
        .token = w->plan->token,
        .step = w->plan->step,
        .epoch = w->plan->epoch,
        /* On the server that becomes master, and on one that stops being master. */
        .ends_locks = kind == VERB_CLOSE || (fsm_plan_moves_master(w->plan) && server == w->plan->to),
        .is_in_standby = fsm_site_stays_closed(w->cluster),
        .has_filters = w->cluster->filters[0] != '\0',
        .has_gaps = fsm_filters_leave_gaps(w->cluster->filters, w->cluster->flavour),
        .deadline_ms = deadline_ms(w->cluster->flavour, kind),
    };
    v->was_relaxed = s->relaxed_s != 0 || (s->doubt.causes & DOUBT_BY_CRASH) != 0;
    (void)TEXT_COPY(v->identity, s->identity);
    (void)TEXT_COPY(v->cluster_name, w->cluster->name);
    outside_name(facts_of(w, server), v);
    v->plugins = verb_plugins_of(facts_of(w, server));
    v->is_for_ring = facts_of(w, server)->ring.ignores_duplicates;
    if (kind == VERB_CLEAR || kind == VERB_THAW) events_exclude_foreign(w, v);
    return v;
}

struct verb *work_ask_follow(struct work *w, uint8_t server, uint8_t source, bool is_acker)
{
    struct verb *v = work_ask(w, server, VERB_FOLLOW);
    work_source(w, v, source);
    if (v != NULL) v->is_acker = is_acker;
    return v;
}

/* A server keeps only the outcome of its last verb: that shows how far it is. */
bool work_perform(struct work *w, uint8_t server, const enum verb_kind *verbs,
                  void (*fill)(const struct work *w, struct verb *verb))
{
    const enum verb_kind *next = verbs;
    for (const enum verb_kind *kind = verbs; *kind != VERB_none; kind++) {
        if (work_outcome(w, server, *kind) != NULL) next = work_is_done(w, server, *kind) ? kind + 1 : kind;
    }
    if (*next == VERB_none) return true;
    struct verb *v = work_ask(w, server, *next);
    if (v != NULL) fill(w, v);
    work_wait_for(w, server, *next);
    return false;
}

const struct fsm_plan *work_next_plan(const struct work *w, const struct fsm_plan *after)
{
    const struct fsm_plan *slots = fsm_plans_of(w->in->state, w->in->cluster);
    for (const struct fsm_plan *p = after != NULL ? after + 1 : slots; p < slots + FSM_PLANS_MAX; p++) {
        if (p->token != 0 && p->cluster == w->in->cluster) return p;
    }
    return NULL;
}

const struct fsm_plan *work_find_plan(const struct work *w, uint64_t token)
{
    const struct fsm_plan *p = fsm_plan_find(w->in->state, token);
    return p != NULL && p->cluster == w->in->cluster ? p : NULL;
}

const struct fsm_plan *work_demotion(const struct work *w, uint8_t server)
{
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->from != server || p->ended_reigns_n == 0) continue;
        if (newest == NULL || p->token > newest->token) newest = p;
    }
    return newest != NULL && newest->kind == PLAN_SWITCHOVER ? newest : NULL;
}

void work_source(const struct work *w, struct verb *verb, uint8_t source)
{
    if (verb == NULL) return;
    MUST(source < w->cluster->servers_n);
    (void)evidence_address(w->cluster->servers[source].address, verb->source_host, &verb->source_port);
    const struct fsm_plan *demotion = verb->kind == VERB_FOLLOW ? work_demotion(w, verb->server) : NULL;
    if (demotion != NULL) (void)TEXT_COPY(verb->until, demotion->target);
}

void work_target(struct verb *verb, const char *target)
{
    if (verb != NULL) (void)TEXT_COPY(verb->target, target);
}

int64_t work_step_ms(const struct work *w)
{
    return w->in->try_ms;
}

bool work_has_outlasted_leaders(const struct work *w, int64_t limit_ms)
{
    enum { OWN_MS = 1000 }; /* A leader elected this long before the step drove all of it. */
    if (w->in->led_ms > work_step_ms(w) + OWN_MS) return false; /* Its own clock tells, and that one never jumps. */
    return (w->in->wall.us - w->plan->step_at[w->plan->step].us) / 1000 >= limit_ms;
}

/* Managers that take turns, because each reaches what another cluster needs, may never lead for that long. */
bool work_is_overdue(const struct work *w, int64_t limit_ms)
{
    MUST(limit_ms >= WORK_GIVE_UP_MS);
    if (work_step_ms(w) >= limit_ms) return true;
    if (work_step_ms(w) < WORK_GIVE_UP_MS || !work_has_outlasted_leaders(w, limit_ms)) return false;
    MARK(step_overdue_by_turns);
    return true;
}

struct fsm_command *work_propose(struct work *w, enum fsm_command_kind kind)
{
    MUST(w->update != NULL); /* Reports and previews have none. */
    struct fsm_command *c = &w->update->command;
    w->update->propose = true;
    w->update->verbs_n = 0;
    memset(c, 0, sizeof(*c));
    c->kind = kind;
    c->time = w->in->wall;
    return c;
}

struct fsm_cmd_plan_begin *work_begin(struct work *w, enum fsm_plan_kind kind, uint8_t from, uint8_t to,
                                      const char *verdict)
{
    MUST(w->plan == NULL); /* A cluster runs one plan at a time. */
    struct fsm_cmd_plan_begin *b = &work_propose(w, CMD_PLAN_BEGIN)->u.plan_begin;
    (void)TEXT_COPY(b->cluster, w->cluster->name);
    b->kind = kind;
    b->epoch = w->cluster->epoch;
    b->from = from;
    b->to = to;
    b->acker = FSM_SERVER_NONE;
    (void)TEXT_COPY(b->verdict, verdict);
    return b;
}

const char *work_doing(const struct work *w)
{
    return words_doing(fsm_plan_kind_name(w->plan->kind), fsm_step_name(w->plan->step));
}

struct fsm_cmd_plan_step *work_advance(struct work *w, enum fsm_step next)
{
    MUST(w->plan != NULL);
    MUST(next == STEP_DONE || fsm_kind_step(fsm_kind_of(w->plan), next) != NULL);
    struct fsm_cmd_plan_step *step = &work_propose(w, CMD_PLAN_STEP)->u.plan_step;
    step->token = w->plan->token;
    step->done = w->plan->step;
    step->next = next;
    step->to = w->plan->to;
    step->acker = w->plan->acker;
    step->partners = w->plan->partners;
    step->holder = w->plan->holder;
    WORK_WHY(w, "%s is done", work_doing(w));
    return step;
}

struct text work_fail(struct work *w)
{
    MUST(w->plan != NULL);
    struct fsm_cmd_plan_end *end = &work_propose(w, CMD_PLAN_END)->u.plan_end;
    end->token = w->plan->token;
    end->state = PLAN_STATE_FAILED;
    WORK_WHY(w, "%s has failed", work_doing(w));
    return TEXT_ON(end->reason);
}

void work_fail_with(struct work *w, const struct phrase_use *use)
{
    struct text reason = work_fail(w);
    phrase_add(&reason, w->in->state->version, use);
}

struct text work_set_state(struct work *w, uint8_t server, enum fsm_server_state state)
{
    struct fsm_cmd_server_state *c = &work_propose(w, CMD_SERVER_STATE)->u.server_state;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    (void)TEXT_COPY(c->server, work_name(w, server));
    c->state = state;
    return TEXT_ON(c->reason);
}

void work_say_cause(const struct work *w, uint8_t server, struct text *reason)
{
    const struct verb_outcome *o = work_outcome(w, server, w->in->outcomes[server].kind);
    if (o == NULL || o->state != VERB_STATE_FAILED) return;
    phrase_add(reason, w->in->state->version, &(struct phrase_use){.code = o->cause});
}

bool work_has_met_restart(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = work_outcome(w, server, w->in->outcomes[server].kind);
    return o != NULL && o->state == VERB_STATE_FAILED && o->restarted;
}

struct text work_why(struct work *w)
{
    w->update->about_why = (struct plan_why){0};
    return TEXT_ON(w->update->why);
}

const struct fsm_plan *work_newest_ended(const struct work *w, enum fsm_plan_kind kind)
{
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->state == PLAN_STATE_RUNNING) continue;
        if (kind != fsm_plan_kind_none && p->kind != kind) continue;
        if (newest == NULL || p->token > newest->token) newest = p;
    }
    return newest;
}

/* 'then' was written by the leader of that time. When it lies in the future, that leader's clock is ahead of ours. It
 * happened before we led, so we do not wait until our clock reaches it. */
static int64_t since_wall_ms(const struct work *w, struct wall then)
{
    int64_t ms = (w->in->wall.us - then.us) / 1000;
    if (ms >= 0) return ms;
    MARK(work_clock_behind);
    return w->in->led_ms;
}

int64_t work_since_ms(const struct work *w, const struct fsm_plan *ended)
{
    return ended != NULL ? since_wall_ms(w, ended->ended) : -1;
}

int64_t work_event_ms(const struct work *w, const char *kind)
{
    const struct fsm_state *state = w->in->state;
    for (uint64_t n = state->events_n, first = fsm_events_first(state); n > first; n--) {
        const struct fsm_event *e = fsm_event_at(state, n - 1);
        if (text_equal(e->kind, kind) && text_equal(e->cluster, w->cluster->name)) return since_wall_ms(w, e->time);
    }
    return -1;
}

int64_t work_ended_ms(const struct work *w)
{
    return work_since_ms(w, work_newest_ended(w, fsm_plan_kind_none));
}

bool work_has_older_failure(const struct work *w, int64_t since_ms)
{
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[w->cluster->master];
        if (!evidence_heard(w->in->view, m) || !evidence_fails(w->cluster, o)) continue;
        if (!evidence_is_after(o, since_ms)) return true;
    }
    return false;
}

bool work_has_failure_before_opening(const struct work *w)
{
    return w->in->has_opening && work_has_older_failure(w, w->in->opening_ms);
}

bool work_is_read_since(const struct work *w, uint8_t server)
{
    int64_t ended_ms = work_ended_ms(w);
    return ended_ms < 0 || evidence_is_after(evidence_self(w->in->view, server), ended_ms - CLOCKS_MS);
}

int64_t work_decided_ms(const struct work *w)
{
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(w, p) {
        const struct fsm_kind *kind = fsm_kind_find(p->kind);
        if (p->state == PLAN_STATE_RUNNING || kind == NULL || !kind->moves_mode) continue;
        if (newest == NULL || p->token > newest->token) newest = p;
    }
    return work_since_ms(w, newest);
}

bool work_is_settling(const struct work *w, int64_t since_ms)
{
    if (since_ms < 0) return false;
    return since_ms <= evidence_fresh_ms(w->cluster) || evidence_has_older(w->cluster, w->in->view, since_ms);
}

bool work_backs_off(struct work *w, enum fsm_plan_kind kind)
{
    const struct fsm_plan *newest = work_newest_ended(w, kind);
    int64_t ms = work_since_ms(w, newest);
    if (ms < 0 || newest->state == PLAN_STATE_FINISHED) return false;
    if (newest->is_early && newest->epoch == w->cluster->epoch_undone) return false; /* It has tried nothing. */
    /* Its master is closed, and the next plan has another candidate. */
    if (newest->by_operator && phrase_has(newest->reason, PHRASE_candidate_lost)) return false;
    if (phrase_has(newest->reason, PHRASE_other_is_ready)) return false; /* Clients have waited for it already. */
    if (ms >= WORK_BACKOFF_MS && !(MUTANT(never_again) && kind == PLAN_FAILOVER)) return false;
    MARK(work_backs_off);
    const char *brake = fsm_plan_moves_master(newest) ? "brake back-off: " : "";
    WORK_WHY(w, "%s%s %llu did not succeed: the next one begins %d s after it", brake, fsm_plan_kind_name(kind),
             (unsigned long long)newest->token, WORK_BACKOFF_MS / 1000);
    if (fsm_plan_moves_master(newest)) w->update->about_why.brake = "back-off";
    return true;
}

void work_names(struct text *t, const struct fsm_cluster *cluster, fsm_set servers)
{
    const char *separator = "";
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(servers, i)) continue;
        text_addf(t, "%s%s", separator, cluster->servers[i].name);
        separator = ", ";
    }
}

const char *work_name(const struct work *w, uint8_t server)
{
    return server < w->cluster->servers_n ? w->cluster->servers[server].name : "none";
}

fsm_set plan_kind_servers(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    (void)cluster;
    return fsm_set_one(plan->to) | fsm_plan_ackers(plan) | fsm_set_one(plan->holder);
}

fsm_set plan_kind_from(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    (void)cluster;
    return fsm_set_one(plan->from);
}

const char *work_error(const struct work *w, uint8_t server, enum verb_kind kind)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    return o != NULL && o->error[0] != '\0' ? o->error : "no answer yet";
}

void work_wait_for(struct work *w, uint8_t server, enum verb_kind kind)
{
    WORK_WHY(w, "%s on %s (%s)", words_verb(verb_name(kind)), work_name(w, server), work_error(w, server, kind));
}
