/* Observation, part one: probes of the servers. Part two, the other managers' reports, is manager/observe_view.c. */
#include "manager/observe_private.h"

#include <stdlib.h>
#include <string.h>

#include "fsm/channel.h"
#include "fsm/kind.h"
#include "fsm/site.h"
#include "lib/base/mark.h"
#include "manager/answer.h"
#include "manager/sparse.h"
#include "model/position.h"
#include "mysql/probe.h"
#include "mysql/readers.h"
#include "plan/diagnose.h"
#include "plan/plan.h"

struct observe *observe_new(const struct ports *ports, observe_changed_fn *changed, void *arg)
{
    struct observe *o = calloc(1, sizeof *o);
    if (!o) return NULL;
    o->ports = ports;
    o->changed = changed;
    o->changed_arg = arg;
    return o;
}

static void cluster_forget(struct observe *o, uint8_t c)
{
    for (uint8_t i = 0; o->clusters[c] && i < o->clusters[c]->servers_n; i++) free(o->clusters[c]->servers[i].answer);
    free(o->clusters[c]);
    o->clusters[c] = NULL;
}

void observe_free(struct observe *observe)
{
    if (!observe) return;
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) cluster_forget(observe, c);
    free(observe);
}

static struct mono now_of(const struct observe *o)
{
    return o->ports->clock.now(o->ports->ctx);
}

/* Reports a change that a decision may depend on. */
static void note_change(struct observe *o, uint8_t c)
{
    o->clusters[c]->dirty = true;
    observe_end_rest(o, c);
    o->changed(o->changed_arg, c);
}

/* --- one probe ------------------------------------------------------------------------------------------------- */

/* Keeps the time at which each channel's receive mark last changed: a follower that receives nothing becomes idle. */
static void note_receive_marks(struct observe_server *s, const struct view_facts *facts, struct mono now)
{
    for (uint8_t i = 0; i < VIEW_CHANNELS_MAX; i++) {
        bool exists = i < (unsigned)facts->channels_n + facts->outside_n;
        uint64_t mark = exists ? facts->channels[i].receive_mark : 0;
        if (mono_is_set(s->mark_at[i]) && mark == s->mark[i]) continue;
        s->mark[i] = mark;
        s->mark_at[i] = exists ? now : MONO_NEVER;
    }
}

static bool is_same_incarnation(const struct view_facts *a, const struct view_facts *b)
{
    return a->set && a->started_s == b->started_s && text_equal(a->identity, b->identity);
}

/* Judges the flow of acknowledgements by two complete answers, 'was' and 'is'; the second has just arrived. If the
 * count of acknowledged commits changed, one was acknowledged after the first probe was sent. If it did not change, and
 * commits wait in both answers, none was acknowledged since the first answer arrived, also when probes failed in
 * between. Returns stalled_ms. */
static int64_t note_flow(struct observe_server *s, const struct view_facts *was, const struct view_facts *is,
                         struct mono now)
{
    bool is_same = is_same_incarnation(was, is);
    bool has_moved = is_same && was->yes_tx != is->yes_tx;
    if (!is_same) s->acked_at = MONO_NEVER;
    if (has_moved) s->acked_at = s->ok_asked_at;
    s->ok_asked_at = s->started_at;

    if (is->wait_sessions == 0) s->waiting_since = MONO_NEVER;
    else if (!is_same || has_moved || !mono_is_set(s->waiting_since)) s->waiting_since = now;
    bool is_long = mono_is_set(s->waiting_since) && mono_before(s->waiting_since, s->started_at);
    return is_long ? mono_since_ms(s->started_at, s->waiting_since) : 0;
}

/* Returns view_mysql.clients_ms. */
static uint32_t note_clients(struct observe_server *s, const struct view_facts *was, const struct view_facts *is,
                             struct mono now)
{
    if (!is_same_incarnation(was, is) || was->source_clients != is->source_clients) s->clients_at = now;
    int64_t ms = mono_since_ms(now, s->clients_at);
    return ms > UINT32_MAX ? UINT32_MAX : (uint32_t)ms;
}

/* Returns view_ring.quiet_ms. Only a server that reads other clusters logs their transactions as master. */
static int64_t note_quiet(enum fsm_flavour flavour, struct observe_server *s, const struct view_facts *was,
                          const struct view_facts *is, struct mono now)
{
    bool has_written = !text_equal(was->binlog, is->binlog) &&
                       (is->outside_n == 0 || position_has_own(flavour, is->binlog, was->binlog, is));
    if (has_written || !was->set || !mono_is_set(s->wrote_at)) s->wrote_at = now;
    return mono_since_ms(now, s->wrote_at);
}

static bool has_hanging(const struct view_commits *commits)
{
    return commits->pending_n + commits->space_n + commits->locked_n > 0;
}

/* A master is replaced for stuck_ms, so only a new process list adds to it. Readers pass through the state of a commit
 * too, and a busy server may show one in every list: so it is never more than the age of the oldest statement. */
static void note_stuck(struct observe_server *s, bool has_moved, struct view_facts *is, struct mono now)
{
    struct view_commits *c = &is->commits;
    bool is_stuck = c->pending_n > 0 && is->wait_sessions == 0;
    if (has_moved || !is_stuck) {
        s->stuck_since = MONO_NEVER;
        c->stuck_ms = 0;
    }
    if (!is_stuck || !c->is_asked) return;
    if (!mono_is_set(s->stuck_since)) s->stuck_since = now;
    int64_t seen_ms = mono_before(s->stuck_since, s->started_at) ? mono_since_ms(s->started_at, s->stuck_since) : 0;
    int64_t oldest_ms = (int64_t)c->oldest_s * 1000;
    c->stuck_ms = seen_ms < oldest_ms ? seen_ms : oldest_ms;
}

/* A write may just be long. But while a sync hangs it could not commit either, and counts as a commit that hangs. */
static void note_sync(struct observe_server *s, bool is_same_sync, struct view_commits *c, struct mono now)
{
    enum { SYNC_MS = 5000 }; /* Well above the second or two after which InnoDB begins one. */
    if (c->sync_mark == 0 || !is_same_sync) s->sync_since = now;
    if (c->writing_n == 0 || !mono_before(s->sync_since, s->started_at)) return;
    if (mono_since_ms(s->started_at, s->sync_since) < SYNC_MS) return;
    c->pending_n += c->writing_n;
    if (c->writing_s > c->oldest_s) c->oldest_s = c->writing_s;
}

/* As note_flow(), for commits that hang although no acknowledgement is awaited. Returns hung_ms. */
static int64_t note_hung(struct observe_server *s, const struct view_facts *was, struct view_facts *is,
                         struct mono now)
{
    bool is_still = is_same_incarnation(was, is) && text_equal(was->binlog, is->binlog);
    if (!is_still || !mono_is_set(s->still_since)) s->still_since = now;
    if (is_still && !is->commits.is_asked) {
        is->commits = was->commits; /* Valid until the next list. */
        is->commits.is_asked = false;
    }
    bool is_same_sync = is_still && was->commits.sync_mark == is->commits.sync_mark;
    if (is->commits.is_asked) note_sync(s, is_same_sync, &is->commits, now);
    note_stuck(s, !is_still || was->yes_tx != is->yes_tx, is, now);
    bool is_hung = has_hanging(&is->commits) && is->wait_sessions == 0;
    if (!is_hung) s->hung_since = MONO_NEVER;
    else if (!is_still || !mono_is_set(s->hung_since)) s->hung_since = now;
    bool is_long = mono_is_set(s->hung_since) && mono_before(s->hung_since, s->started_at);
    return is_long ? mono_since_ms(s->started_at, s->hung_since) : 0;
}

static bool roles_differ(const struct view_facts *a, const struct view_facts *b)
{
    if (a->ndb.has_epoch_in_file != b->ndb.has_epoch_in_file) return true;
    if (a->set != b->set || a->read_only != b->read_only || a->source_clients != b->source_clients) return true;
    if (a->source_on != b->source_on || a->replica_on != b->replica_on || a->channels_n != b->channels_n) return true;
    if (a->token != b->token || a->started_s != b->started_s) return true;
    if (!text_equal(a->identity, b->identity)) return true;
    for (uint8_t i = 0; i < a->channels_n && i < VIEW_CHANNELS_MAX; i++) {
        const struct view_channel *x = &a->channels[i], *y = &b->channels[i];
        if (x->io != y->io || x->applier != y->applier || x->source_port != y->source_port) return true;
    }
    return false;
}

/* True when a decision may depend on the difference between two probes. */
static bool facts_differ(const struct view_facts *a, const struct view_facts *b)
{
    return roles_differ(a, b) || a->wait_sessions != b->wait_sessions;
}

/* See view_trail. */
static bool is_steady(const struct view_facts *a, const struct view_facts *b)
{
    if (roles_differ(a, b) || a->binlog_on != b->binlog_on) return false;
    if (a->source_enabled != b->source_enabled || a->replica_enabled != b->replica_enabled) return false;
    if (a->after_sync != b->after_sync || a->wait_no_replica != b->wait_no_replica) return false;
    if (a->source_timeout_ms != b->source_timeout_ms || a->mysql.acks_n != b->mysql.acks_n) return false;
    return a->channels[0].source_server_id == b->channels[0].source_server_id;
}

/* Keeps the positions of 'last', before the answer 'is' replaces it. */
static void note_trail(struct observe_server *s, const struct view_observation *last, const struct view_facts *is,
                       struct mono now)
{
    struct view_trail *trail = &s->owner->clusters[s->cluster]->view.trails[s->server];
    if (last->outcome != VIEW_OK || !is_steady(&last->facts, is)) {
        trail->n = 0;
        s->steady_at = now;
        return;
    }
    if (trail->n > 0 && mono_since_ms(s->ok_at, s->earlier[0].ok_at) < OBSERVE_TRAIL_MS) return;
    if (trail->n < VIEW_EARLIER_MAX) trail->n++;
    for (uint8_t i = trail->n - 1; i > 0; i--) {
        trail->earlier[i] = trail->earlier[i - 1];
        s->earlier[i] = s->earlier[i - 1];
    }
    s->earlier[0].asked_at = s->ok_asked_at;
    s->earlier[0].ok_at = s->ok_at;
    trail->earlier[0].no_tx = last->facts.no_tx;
    (void)TEXT_COPY(trail->earlier[0].binlog, last->facts.binlog);
    (void)TEXT_COPY(trail->earlier[0].received, last->facts.channels[0].received);
}

static void note_failure_run(struct observe_server *s, struct view_observation *mine, struct mono now)
{
    if (view_outcome_is_alive(mine->outcome)) {
        if (mono_is_set(s->failing_since)) s->back_at = now;
        s->failing_since = MONO_NEVER;
        s->alive_at = now;
    } else if (!mono_is_set(s->failing_since)) {
        s->failing_since = mono_is_set(s->started_at) ? s->started_at : now;
    }
    if (mine->outcome != VIEW_REFUSED) {
        mine->refused_n = 0;
        s->refused_first = MONO_NEVER;
        return;
    }
    if (!mono_is_set(s->refused_first)) s->refused_first = now;
    if (mine->refused_n < 1000) mine->refused_n++;
    mine->refused_span_ms = mono_since_ms(now, s->refused_first);
}

void observe_note_refused(struct observe_server *s)
{
    struct observe_cluster *cl = s->owner->clusters[s->cluster];
    s->ended_at = now_of(s->owner);
    note_failure_run(s, &cl->view.managers[cl->view.self].servers[s->server], s->ended_at);
    note_change(s->owner, s->cluster);
    s->owner->ports->clock.wake_at(s->owner->ports->ctx, s->ended_at);
}

/* Duration of the attempt, rounded up. It is never 0, which in a report means that the duration is unknown. */
static int64_t took_ms(const struct observe_server *s, struct mono now)
{
    int64_t took_us = mono_is_set(s->started_at) ? now.us - s->started_at.us : 0;
    return took_us > 1000 ? (took_us + 999) / 1000 : 1;
}

/* Notes that the state of the server is unknown: neither alive nor failing. */
static void note_unknown(struct observe *o, struct observe_server *s, const char *why)
{
    struct observe_cluster *cl = o->clusters[s->cluster];
    struct view_observation *mine = &cl->view.managers[cl->view.self].servers[s->server];
    mine->outcome = VIEW_NONE;
    mine->refused_n = 0;
    TEXT_COPY_MARKED(mine->error, why);
    s->failing_since = s->refused_first = MONO_NEVER;
    cl->pushable = true;
    observe_end_rest(o, s->cluster);
}

/* True when the server has closed the probe session, accepts new connections, and does not greet. A server that
 * resolves its clients' names behaves so while its name server does not answer. It still serves all connected clients,
 * so this is no sign that it is dead. */
static bool waits_for_names(const struct observe *o, const struct observe_server *s, const struct db_result *result)
{
    const struct observe_cluster *cl = o->clusters[s->cluster];
    const struct view_facts *last = &cl->view.managers[cl->view.self].servers[s->server].facts;
    if (!result->is_mute || !last->resolves_names || !mono_is_set(s->hung_up_at)) return false;
    return mono_since_ms(now_of(o), s->hung_up_at) < OBSERVE_NAMES_MS;
}

/* Keeps the earlier answer about the binary log, which is valid as long as the server runs. */
static void keep_unlogged(struct observe_server *s, const struct view_facts *was, struct view_facts *is)
{
    if (is->unlogged.known || is->unlogged.denied) return;
    if (is_same_incarnation(was, is)) is->unlogged = was->unlogged;
    else s->binlog_asked_at = MONO_NEVER;
}

/* Notes whether the server makes progress, in receiving and in executing. */
static void note_progress(const struct observe_cluster *cl, struct observe_server *s, const struct view_facts *was,
                          const struct view_facts *is, struct mono now)
{
    const struct view_channel *before = &was->channels[0], *ch = &is->channels[0];
    bool has_moved = !mono_is_set(s->moved_at) || !text_equal(was->executed, is->executed);
    bool has_all = is->channels_n != 1 || position_contains(cl->flavour, is->executed, ch->received);
    if (has_moved) s->moved_at = now;
    if (has_all) s->held_up_since = MONO_NEVER;
    else if (has_moved || !mono_is_set(s->held_up_since)) s->held_up_since = now;
    bool has_more = before->source_log_pos != ch->source_log_pos || !text_equal(before->source_log, ch->source_log);
    if (is->channels_n > 0 && has_more) s->fed_at = now;
}

/* A failed plan or a maintenance explains a stop only until the server replicates again (plan/rules/stopped.c). */
static void note_resumed(const struct observe *o, struct observe_server *s, const struct view_facts *was,
                         struct view_facts *is)
{
    const struct fsm_state *state = o->ports->consensus.state(o->ports->ctx);
    const struct fsm_cluster *c = &state->clusters[s->cluster];
    bool is_in_maintenance = c->servers[s->server].maintenance || fsm_window_runs(&c->window);
    bool returns = c->servers[s->server].window.phase == WINDOW_RETURNING;
    /* A short one may lie between two probes. After a longer gap the stop may be from long after it. */
    bool was_read_lately = mono_since_ms(now_of(o), s->ok_at) < (int64_t)c->probe_ms + PLAN_LAST_VERB_MS;
    is_in_maintenance |= returns && !s->was_returning && was_read_lately;
    s->was_returning = returns;
    bool is_same = was->token == is->token && is_same_incarnation(was, is) && !is_in_maintenance;
    is->has_resumed = is_same && was->has_resumed;
    if (is->has_resumed) return;
    bool runs = is->channels_n == 1 && is->channels[0].io == VIEW_IO_YES && is->channels[0].applier;
    bool has_ended = c->plan != is->token && is->token % FSM_TOKEN_STEP <= state->index;
    /* A STOP waits for a receiver whose disk is full, which shows as running for minutes, and receives nothing. */
    bool has_received = was->channels[0].receive_mark != is->channels[0].receive_mark;
    if (!is_same || !runs || !has_ended) s->resumed_at = MONO_NEVER;
    else if (!mono_is_set(s->resumed_at)) s->resumed_at = now_of(o);
    else if (has_received) is->has_resumed = mono_since_ms(now_of(o), s->resumed_at) - s->took_ms >= PLAN_LAST_VERB_MS;
}

static void note_stopped(struct observe_server *s, const struct view_facts *was, struct view_facts *is, struct mono now)
{
    const struct view_channel *before = &was->channels[0], *ch = &is->channels[0];
    bool is_same = before->applier == ch->applier && (before->io == VIEW_IO_NO) == (ch->io == VIEW_IO_NO);
    bool runs = ch->applier && ch->io != VIEW_IO_NO;
    if (runs || !is_same || !is_same_incarnation(was, is) || !mono_is_set(s->stopped_at)) s->stopped_at = now;
    is->stopped_ms = mono_since_ms(now, s->stopped_at);
}

/* Takes the result of an attempt. 'facts' is NULL unless the answer was complete. */
static void note_attempt(struct observe *o, struct observe_server *s, enum view_outcome outcome, const char *error,
                         struct view_facts *facts)
{
    struct observe_cluster *cl = o->clusters[s->cluster];
    struct view_observation *mine = &cl->view.managers[cl->view.self].servers[s->server];
    struct mono now = now_of(o);
    bool changed = mine->outcome != outcome || outcome == VIEW_REFUSED;

    if (facts) note_trail(s, mine, facts, now);
    mine->outcome = outcome;
    s->knows_plugins = facts != NULL;
    TEXT_COPY_MARKED(mine->error, error);
    s->ended_at = now;
    s->hung_up_at = outcome == VIEW_LOST ? now : MONO_NEVER;
    mine->took_ms = took_ms(s, now);
    note_failure_run(s, mine, now);
    if (facts) {
        changed = changed || facts_differ(&mine->facts, facts);
        note_receive_marks(s, facts, now);
        note_progress(cl, s, &mine->facts, facts, now);
        backlog_note(&s->backlog, cl->flavour, &mine->facts, facts, now);
        int64_t stalled_ms = note_flow(s, &mine->facts, facts, now);
        int64_t hung_ms = note_hung(s, &mine->facts, facts, now);
        s->took_ms = mine->took_ms;
        note_resumed(o, s, &mine->facts, facts);
        note_stopped(s, &mine->facts, facts, now);
        keep_unlogged(s, &mine->facts, facts);
        uint32_t clients_ms = note_clients(s, &mine->facts, facts, now);
        facts->ring.quiet_ms = note_quiet(cl->flavour, s, &mine->facts, facts, now);
        const struct view_ndb *ndb = &mine->facts.ndb;
        facts->ndb.ends_loose = ndb->has_more && facts->ndb.has_more && ndb->logged == facts->ndb.logged;
        if (ndb->whole_since != 0 && ndb->incarnation == facts->ndb.incarnation)
            facts->ndb.whole_since = ndb->whole_since;
        sparse_copy(&mine->facts, facts, sizeof *facts);
        mine->facts.mysql.clients_ms = clients_ms;
        mine->facts.stalled_ms = stalled_ms;
        mine->facts.commits.hung_ms = hung_ms;
        s->ok_at = now;
    }
    cl->pushable = true;
    if (changed) note_change(o, s->cluster);
}

static enum view_outcome read_answer(const struct observe_server *s, const struct db_result *result,
                                     struct view_facts *facts, struct text *error)
{
    const struct observe *o = s->owner;
    if (result->status != DB_OK && result->status != DB_ERROR) return probe_failure(result, error);
    enum view_outcome outcome = probe_read(o->clusters[s->cluster]->flavour, result, facts, error);
    if (outcome != VIEW_OK || !facts->untested) return outcome;
    if (o->ports->consensus.state(o->ports->ctx)->clusters[s->cluster].untested_version) return outcome;
    text_addf(error, "Regent was never run with %s; to take it: regent cluster apply FILE --untested-version",
              facts->version);
    return VIEW_UNSUPPORTED;
}

/* True while probes may have to bring the verdict: before a failover, and in the first step of an early one. */
static bool is_before_verdict(const struct fsm_plan *plan)
{
    return plan == NULL || (plan->is_early && plan->step == STEP_REVOKE);
}

/* True from the verdict of a failover until its new master is open. */
static bool is_replacing(const struct fsm_plan *plan)
{
    return !is_before_verdict(plan) && plan->kind == PLAN_FAILOVER && plan->step != STEP_REPOINT;
}

/* The probe period of a server. When many masters fail at once, as in a rack, fast probes of all their clusters would
 * take the time that the failovers need. The probes that decide do not wait for it: hurry_verdict(). */
static int64_t period_ms(const struct observe_server *s, struct mono now)
{
    const struct observe_cluster *cl = s->owner->clusters[s->cluster];
    if (!cl->suspicious && !cl->suspected_by_leader) return cl->probe_ms;
    int64_t slow = cl->probe_ms < OBSERVE_SLOW_MS ? cl->probe_ms : OBSERVE_SLOW_MS;
    int64_t own = mono_before(now, cl->fast_until) ? OBSERVE_FAST_MS : slow;
    int64_t shared = (int64_t)s->owner->suspicious_n * OBSERVE_SHARE_MS;
    const struct ports *ports = s->owner->ports;
    bool has_plan = !is_before_verdict(fsm_plan_running(ports->consensus.state(ports->ctx), s->cluster));
    if (has_plan && shared > OBSERVE_IN_PLAN_MS) return cl->probe_ms; /* Its verbs read the servers themselves. */
    if (shared > cl->probe_ms) shared = cl->probe_ms;
    return own > shared ? own : shared;
}

/* When a master's process ends, the leader asks the replicas for the verdict (hurry_verdict()). They would answer the
 * probes of the other managers just when the failover needs them. */
static bool is_left_to_leader(const struct observe_cluster *cl, uint8_t server)
{
    if (cl->flavour == FLAVOUR_NDB || cl->suspected_by_leader) return false;
    if (cl->master >= cl->servers_n || server == cl->master) return false;
    enum view_outcome at_master = cl->view.managers[cl->view.self].servers[cl->master].outcome;
    return at_master == VIEW_LOST || at_master == VIEW_REFUSED;
}

/* What probes take from a busy server before a switchover is backlog at the freeze. Its slow answers show the load. */
static int64_t spare_busy_ms(const struct observe_server *s, const struct fsm_plan *plan)
{
    if (plan == NULL || !fsm_plan_switches_over(plan)) return 0;
    if (plan->step != STEP_VERIFY && plan->step != STEP_PREPARE) return 0;
    int64_t most_ms = s->owner->clusters[s->cluster]->probe_ms / 2;
    return 10 * s->took_ms < most_ms ? 10 * s->took_ms : most_ms;
}

/* A probe costs a server up to some milliseconds, so at the fast rate the managers would slow down a failover, and on
 * MySQL any plan. Its verbs read what it needs; but commits that wait for a new acker wait for probes, twice. */
static int64_t pause_ms(const struct observe_server *s, enum view_outcome outcome)
{
    const struct observe *o = s->owner;
    const struct fsm_state *state = o->ports->consensus.state(o->ports->ctx);
    const struct fsm_cluster *declared = &state->clusters[s->cluster];
    const struct fsm_plan *plan = declared->plan != 0 ? fsm_plan_find(state, declared->plan) : NULL;
    int64_t ms = period_ms(s, s->ended_at);
    if (outcome != VIEW_OK) return ms;
    if (ms < spare_busy_ms(s, plan)) ms = spare_busy_ms(s, plan);
    bool is_awaited = plan != NULL && plan->kind == PLAN_ATTACH && (s->server == plan->to || s->server == plan->acker);
    bool slows_plan = declared->flavour == FLAVOUR_MYSQL && !is_before_verdict(plan) && !is_awaited;
    bool is_costly = declared->flavour == FLAVOUR_NDB || slows_plan || is_replacing(plan) ||
                     is_left_to_leader(o->clusters[s->cluster], s->server);
    return is_costly && ms < OBSERVE_IN_PLAN_MS ? OBSERVE_IN_PLAN_MS : ms;
}

/* The probes that bring a verdict also spare the failover its first reading of each replica. */
static void keep_answer(struct observe_server *s, const struct db_result *result, const struct view_facts *facts)
{
    const struct ports *ports = s->owner->ports;
    const struct observe_cluster *cl = s->owner->clusters[s->cluster];
    free(s->answer);
    s->answer = NULL;
    if (facts == NULL || !cl->suspected_by_leader || s->server == cl->master) return;
    if (facts->mysql.lacks_guards) return; /* REVOKE would install all procedures first, and may need none of them. */
    const struct fsm_plan *plan = fsm_plan_running(ports->consensus.state(ports->ctx), s->cluster);
    if (is_before_verdict(plan)) s->answer = answer_copy(result);
}

struct db_result *observe_take_answer(struct observe *observe, uint8_t cluster, uint8_t server)
{
    if (observe_view(observe, cluster) == NULL) return NULL; /* Its servers may have other places now. */
    struct observe_server *s = &observe->clusters[cluster]->servers[server];
    struct db_result *answer = s->answer;
    if (answer == NULL || mono_since_ms(now_of(observe), s->ok_at) >= ANSWER_FRESH_MS) return NULL;
    s->answer = NULL;
    return answer;
}

void observe_probe_answered(void *arg, const struct db_result *result)
{
    struct observe_server *s = arg;
    struct observe *o = s->owner;
    s->running = false;
    observe_end_rest(o, s->cluster);
    struct observe_cluster *cl = o->clusters[s->cluster];
    if (result->status == DB_CANCELED) {
        MARK(probe_dropped);
        return;
    }
    if (s->knows_plugins && probe_is_outdated(result)) { /* It is still due, so it is repeated at once. */
        s->knows_plugins = false;
        o->ports->clock.wake_at(o->ports->ctx, now_of(o));
        return;
    }
    if (waits_for_names(o, s, result)) {
        MARK(probe_waits_for_names);
        note_unknown(o, s, result->error);
        s->due_at = mono_add_ms(now_of(o), period_ms(s, now_of(o)));
        o->ports->clock.wake_at(o->ports->ctx, s->due_at);
        return;
    }
    char error_base[VIEW_ERROR_SIZE] = "";
    struct text error = TEXT_ON(error_base);
    struct view_facts *facts = &o->scratch;
    /* Probe again at once: a new connection shows more. A switchover ends probes too, with the old master's clients. */
    bool is_killed = result->status == DB_ERROR && result->session_lost && result->sets_n > 0 && !result->connected;
    bool lost = result->status == DB_LOST || is_killed;
    enum view_outcome outcome = read_answer(s, result, facts, &error);
    if (outcome == VIEW_OK) observe_set_outside(o, cl, cl->view.self, s->server, facts);
    if (outcome == VIEW_OK) cl->view.managers[cl->view.self].servers[s->server].far_ms = result->far_ms;
    if (outcome == VIEW_OK) readers_read(result, s->server, &cl->view.readers);
    keep_answer(s, result, outcome == VIEW_OK ? facts : NULL);
    probe_note_refusal(result, &cl->view.managers[cl->view.self].servers[s->server]);
    note_attempt(o, s, outcome, error_base, outcome == VIEW_OK ? facts : NULL);
    s->due_at = observe_due_at(o, s->ended_at, lost ? 0 : pause_ms(s, outcome));
    o->ports->clock.wake_at(o->ports->ctx, s->due_at);
}

/* The text of the probe, which is written once for a flavour. */
static const char *probe_sql(struct observe *o, enum fsm_flavour flavour)
{
    if (o->sql[0] != '\0' && o->sql_flavour == flavour) return o->sql;
    struct text sql = TEXT_ON(o->sql);
    probe_write(flavour, &sql);
    MUST(!sql.cut);
    o->sql_flavour = flavour;
    return o->sql;
}

static const char *with_prefix(struct observe *o, uint8_t c, const char *sql)
{
    const struct fsm_state *state = o->ports->consensus.state(o->ports->ctx);
    const struct fsm_cluster *cluster = &state->clusters[c];
    struct text whole = TEXT_ON(o->prefixed_sql);
    if (fsm_cluster_is_linked(state, cluster)) probe_write_name(cluster->name, &whole);
    if (cluster->epoch == 0 && !cluster->watch_only) probe_write_reigns(cluster->flavour, &whole);
    if (whole.len == 0) return sql;
    text_add(&whole, sql);
    MUST(!whole.cut);
    return o->prefixed_sql;
}

/* Never true while something is wrong: the answer could hang behind stalled commits. */
static bool asks_binlog(const struct observe_cluster *cl, const struct observe_server *s, struct mono now)
{
    const struct view_observation *mine = &cl->view.managers[cl->view.self].servers[s->server];
    bool is_well = mine->outcome == VIEW_NONE || (mine->outcome == VIEW_OK && mine->facts.stalled_ms <= 0);
    if (!is_well || cl->suspicious || cl->suspected_by_leader || mine->facts.unlogged.known) return false;
    int64_t every_ms = mine->facts.unlogged.denied ? OBSERVE_GRANTS_MS : OBSERVE_BINLOG_MS;
    return !mono_is_set(s->binlog_asked_at) || mono_since_ms(now, s->binlog_asked_at) >= every_ms;
}

/* The sessions that run on an idle server: the probe, and one for each of its replicas. */
static uint32_t usual_sessions(const struct observe_cluster *cl, const struct view_facts *source)
{
    uint32_t n = 1;
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        const struct view_observation *o = &cl->view.managers[cl->view.self].servers[i];
        const struct view_channel *ch = &o->facts.channels[0];
        n += o->outcome == VIEW_OK && o->facts.channels_n > 0 && ch->io == VIEW_IO_YES &&
             ch->source_server_id == source->server_id;
    }
    return n;
}

/* MariaDB: the state of a channel does not show what its workers wait for. */
static bool has_waiting_workers(const struct observe_cluster *cl, const struct observe_server *s,
                                const struct view_facts *f)
{
    if (cl->flavour != FLAVOUR_MARIADB || f->ring.has_no_workers || !mono_is_set(s->held_up_since)) return false;
    return f->channels[0].applier && f->channels[0].delay_s == 0;
}

/* True when commits may hang: sessions run on an open server, or workers on a replica, and its binary log does not
 * grow. At most once per time-out, since the answer may be long. Sessions that hung are asked about until they are
 * gone: a commit takes its GTID first, so it may end with no other sign. */
static bool asks_commits(const struct observe_cluster *cl, const struct observe_server *s, struct mono now)
{
    const struct view_facts *f = &cl->view.managers[cl->view.self].servers[s->server].facts;
    bool is_busy = f->read_only ? has_waiting_workers(cl, s, f) : f->running_n > usual_sessions(cl, f);
    if (!f->set || (!is_busy && !has_hanging(&f->commits))) return false;
    if (!mono_is_set(s->still_since) || mono_since_ms(now, s->still_since) < cl->timeout_ms / 2) return false;
    if (!mono_before(s->still_since, s->ok_at)) return false; /* The last probe saw it grow. */
    return !mono_is_set(s->commits_asked_at) || mono_since_ms(now, s->commits_asked_at) >= cl->timeout_ms;
}

/* Of a master that answers while no plan runs: now and then, and when a semi-sync client has come or gone. */
static bool asks_readers(const struct observe_cluster *cl, const struct observe_server *s, struct mono now)
{
    const struct ports *ports = s->owner->ports;
    if (s->server != cl->master || cl->view.managers[cl->view.self].servers[s->server].outcome != VIEW_OK) return false;
    if (ports->consensus.state(ports->ctx)->clusters[s->cluster].plan != 0) return false;
    if (!mono_is_set(s->readers_asked_at) || mono_before(s->readers_asked_at, s->clients_at)) return true;
    return mono_since_ms(now, s->readers_asked_at) >= OBSERVE_GRANTS_MS;
}

static void probe_start(struct observe *o, struct observe_server *s, struct mono now)
{
    struct observe_cluster *cl = o->clusters[s->cluster];
    struct text special = TEXT_ON(o->special_sql);
    const struct account *own = o->ports->servers.own_accounts(o->ports->ctx, s->cluster);
    (void)TEXT_COPY(cl->view.own_users[s->server], own ? own[s->server].user : "");
    if (asks_binlog(cl, s, now)) {
        probe_write_binlog(cl->flavour, &special);
        s->binlog_asked_at = now;
    } else if (asks_commits(cl, s, now)) {
        probe_write_commits(cl->flavour, &special);
        s->commits_asked_at = now;
    } else if (asks_readers(cl, s, now)) {
        probe_write_readers(cl->flavour, &special);
        s->readers_asked_at = now;
    } else if (s->knows_plugins) {
        const struct view_facts *last = &cl->view.managers[cl->view.self].servers[s->server].facts;
        (void)probe_write_again(cl->flavour, last, &special);
    }
    MUST(!special.cut);
    s->started_at = now;
    uint32_t deadline_ms = view_deadline_ms(cl->timeout_ms);
    const char *sql = with_prefix(o, s->cluster, special.len > 0 ? special.base : probe_sql(o, cl->flavour));
    char error[VIEW_ERROR_SIZE] = "";
    struct port_request request = {
        s->cluster, s->server, PORT_PROBE, sql, deadline_ms, observe_probe_answered, s, error};
    int rc = o->ports->servers.query(o->ports->ctx, &request);
    if (rc == 0) {
        s->running = true;
        return;
    }
    s->due_at = mono_add_ms(now, rc == -ENOENT ? 1000 : OBSERVE_FAST_MS); /* -EBUSY: an older probe has not ended. */
    if (rc != -ENOENT) return;
    note_unknown(o, s, error);
}

void observe_hangup(struct observe *observe, uint8_t cluster, uint8_t server)
{
    struct observe_cluster *cl = observe->clusters[cluster];
    if (!cl || server >= cl->servers_n) return;
    struct observe_server *s = &cl->servers[server];
    if (s->running) return; /* The running probe will show it. */
    s->started_at = now_of(observe);
    MARK(probe_hangup);
    observe_end_rest(observe, cluster);
    note_attempt(observe, s, VIEW_LOST, "the server closed the idle session", NULL);
    s->due_at = s->ended_at;
    observe->ports->clock.wake_at(observe->ports->ctx, s->due_at);
}

/* --- rounds ---------------------------------------------------------------------------------------------------- */

/* True when this manager's own observations call for faster probes. The verdict is the leader's
 * (plan/rules/diagnose.c). */
static bool looks_suspicious(const struct observe_cluster *cl)
{
    if (cl->master == FSM_SERVER_NONE) return false;
    const struct view_observation *mine = cl->view.managers[cl->view.self].servers;
    enum view_outcome at_master = mine[cl->master].outcome;
    if (at_master != VIEW_NONE && at_master != VIEW_OK) return true;
    if (at_master == VIEW_OK && mine[cl->master].facts.read_only && !cl->is_standby) return true;
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        if (!fsm_set_has(cl->members, i) || i == cl->master || mine[i].outcome != VIEW_OK) continue;
        if (mine[i].facts.channels_n > 0 && mine[i].facts.channels[0].io != VIEW_IO_YES) return true;
    }
    return false;
}

static void update_suspicion(struct observe_cluster *cl, struct mono now)
{
    bool was = cl->suspicious || cl->suspected_by_leader;
    cl->suspicious = looks_suspicious(cl);
    if (was || !(cl->suspicious || cl->suspected_by_leader)) return;
    cl->fast_until = mono_add_ms(now, OBSERVE_FAST_FOR_MS);
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        struct mono soon = mono_add_ms(now, is_left_to_leader(cl, i) ? OBSERVE_IN_PLAN_MS : OBSERVE_FAST_MS);
        cl->servers[i].due_at = mono_earlier(cl->servers[i].due_at, soon);
    }
}

void observe_note_accounts(struct observe *observe, uint8_t cluster, uint8_t server, const char *refused,
                           bool is_control)
{
    struct observe_cluster *cl = observe->clusters[cluster];
    if (!cl || server >= cl->servers_n) return;
    struct view_observation *mine = &cl->view.managers[cl->view.self].servers[server];
    (void)TEXT_COPY(mine->accounts, refused);
    mine->refuses_control = is_control;
}

void observe_note_connections(struct observe *observe, uint8_t cluster, uint8_t server, bool do_fail)
{
    struct observe_cluster *cl = observe->clusters[cluster];
    if (cl && server < cl->servers_n) cl->view.managers[cl->view.self].servers[server].takes_no_connections = do_fail;
}

void observe_note_passwords(struct observe *observe, uint8_t cluster, uint8_t server, struct view_password passwords)
{
    struct observe_cluster *cl = observe->clusters[cluster];
    if (cl && server < cl->servers_n) cl->view.managers[cl->view.self].servers[server].passwords = passwords;
}

void observe_note_device(struct observe *observe, uint8_t cluster, uint8_t server, const struct view_device *device)
{
    struct observe_cluster *cl = observe->clusters[cluster];
    if (!cl || server >= cl->servers_n) return;
    struct view_device *kept = &cl->view.managers[cl->view.self].servers[server].device;
    if (kept->shares_host == device->shares_host && text_equal(kept->error, device->error)) return;
    *kept = *device;
    note_change(observe, cluster);
}

void observe_note_reading(struct observe *observe, uint8_t cluster, uint8_t server, const struct view_reading *reading)
{
    struct observe_cluster *cl = observe->clusters[cluster];
    if (!cl || server >= cl->servers_n || !reading->set) return;
    struct view_reading *kept = &cl->view.readings[server];
    if (!kept->set || !mono_before(reading->asked_at, kept->asked_at)) *kept = *reading;
}

struct view_writers *observe_writers(struct observe *observe, uint8_t cluster)
{
    return observe->clusters[cluster] ? &observe->clusters[cluster]->view.writers : NULL;
}

void observe_suspect(struct observe *observe, uint8_t cluster, bool suspicious)
{
    struct observe_cluster *cl = observe->clusters[cluster];
    if (!cl || cl->suspected_by_leader == suspicious) return;
    bool was = cl->suspicious || cl->suspected_by_leader;
    cl->suspected_by_leader = suspicious;
    observe_end_rest(observe, cluster);
    struct mono now = now_of(observe);
    if (!was && suspicious) {
        cl->fast_until = mono_add_ms(now, OBSERVE_FAST_FOR_MS);
        for (uint8_t i = 0; i < cl->servers_n; i++) cl->servers[i].due_at = now;
        observe->ports->clock.wake_at(observe->ports->ctx, now);
    }
}

/* When the replicas may be asked again for the verdict: a moment after the last answer, which mostly completes it. A
 * further probe would then delay the failover. MONO_NEVER: one is still asked. */
static struct mono ask_again_at(const struct observe_cluster *cl)
{
    struct mono last = cl->servers[cl->master].refused_first;
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        if (i == cl->master || cl->view.managers[cl->view.self].servers[i].outcome != VIEW_OK) continue;
        if (cl->servers[i].running) return MONO_NEVER;
        if (mono_before(last, cl->servers[i].ended_at)) last = cl->servers[i].ended_at;
    }
    return mono_add_ms(last, DIAGNOSE_ALL_REFUSED_MS);
}

/* After the master's first refusal, brings forward the probes that the verdict "gone" needs: of the master again, and
 * at the leader of the replicas, which testify only by a probe that began after the refusals of a majority. */
static void hurry_verdict(const struct observe *o, struct observe_cluster *cl, struct mono now)
{
    if (cl->master >= cl->servers_n) return;
    struct observe_server *master = &cl->servers[cl->master];
    if (!mono_is_set(master->refused_first)) {
        /* A dying process may close its port last: till then connections are accepted, and cut off. */
        bool is_new = mono_is_set(master->failing_since) &&
                      mono_since_ms(master->ended_at, master->failing_since) < DIAGNOSE_REFUSED_MS;
        if (is_new) master->due_at = mono_earlier(master->due_at, mono_add_ms(master->ended_at, 1));
        return;
    }
    struct mono soon = mono_add_ms(master->refused_first, DIAGNOSE_ALL_REFUSED_MS);
    struct mono late = mono_add_ms(master->refused_first, DIAGNOSE_REFUSED_MS);
    if (mono_before(master->ended_at, late))
        master->due_at = mono_earlier(master->due_at, mono_before(master->ended_at, soon) ? soon : late);
    bool has_time = mono_before(now, late) && o->suspicious_n * OBSERVE_SHARE_MS <= OBSERVE_FAST_MS;
    for (uint8_t i = 0; cl->suspected_by_leader && i < cl->servers_n; i++) {
        struct observe_server *s = &cl->servers[i];
        if (s == master || cl->view.managers[cl->view.self].servers[i].outcome != VIEW_OK) continue;
        if (mono_before(s->started_at, soon)) s->due_at = mono_earlier(s->due_at, soon);
        else if (has_time) s->due_at = mono_earlier(s->due_at, ask_again_at(cl));
    }
}

/* The servers whose probes wait, because they would compete with the statements that clients wait for. A switchover
 * needs no probes while it holds the writes, and a failover needs only those of the old master. A plan that
 * takes longer is in trouble, and is observed again. */
static fsm_set hold_probes(struct observe_cluster *cl, const struct fsm_plan *plan, struct mono now)
{
    if (is_before_verdict(plan)) return 0;
    if (!is_replacing(plan) && !fsm_plan_holds_writes(plan) && !text_equal(plan->verdict, FSM_SITE_PRIMARY)) return 0;
    int64_t hold_ms = cl->flavour == FLAVOUR_MYSQL ? OBSERVE_HOLD_MYSQL_MS : OBSERVE_HOLD_MS;
    if (cl->held_for != plan->token) cl->held_until = mono_add_ms(now, hold_ms);
    cl->held_for = plan->token;
    if (!mono_before(now, cl->held_until)) return 0;
    return is_replacing(plan) ? ~fsm_set_one(plan->from) : ~(fsm_set)0;
}

static struct mono probe_due_at(const struct observe_cluster *cl, uint8_t server)
{
    struct mono due_at = cl->servers[server].due_at;
    if (!is_left_to_leader(cl, server)) return due_at;
    struct mono left_until = mono_add_ms(cl->servers[cl->master].failing_since, OBSERVE_IN_PLAN_MS);
    return mono_before(due_at, left_until) ? left_until : due_at;
}

static bool has_lost_far_master(const struct observe_cluster *cl, struct mono now)
{
    if (cl->master >= cl->servers_n || cl->view.managers[cl->view.self].servers[cl->master].far_ms == 0) return false;
    struct mono since = cl->servers[cl->master].failing_since;
    return mono_is_set(since) && mono_since_ms(now, since) < OBSERVE_FAST_FOR_MS;
}

bool observe_has_lost_far_master(const struct observe *observe)
{
    return observe->has_lost_far_master;
}

static void cluster_run(struct observe *o, struct observe_cluster *cl, const struct fsm_plan *plan, struct mono now)
{
    struct observe_rest *rest = &o->rests[cl->cluster];
    rest->until = mono_add_ms(now, OBSERVE_REST_MS);
    update_suspicion(cl, now);
    if (is_before_verdict(plan)) hurry_verdict(o, cl, now);
    fsm_set held = hold_probes(cl, plan, now);
    struct mono next = held != 0 ? cl->held_until : MONO_NEVER;
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        struct observe_server *s = &cl->servers[i];
        if (s->running || fsm_set_has(held, i)) continue;
        if (!mono_before(now, probe_due_at(cl, i))) probe_start(o, s, now);
        if (!s->running) next = mono_earlier(next, probe_due_at(cl, i));
    }
    if (held == 0) next = mono_earlier(next, observe_ping(cl, now));
    if (is_before_verdict(plan)) next = mono_earlier(next, observe_knock(cl, now));
    rest->wake_at = next;
    rest->is_suspicious = cl->suspicious || cl->suspected_by_leader;
    rest->has_lost_far_master = has_lost_far_master(cl, now);
    observe_push(o, cl, now);
    if (cl->pushable) next = mono_earlier(next, observe_due_at(o, cl->pushed_at, cl->probe_ms));
    if (mono_is_set(rest->until)) rest->until = mono_earlier(rest->until, next);
}

/* Follows the declaration: begins, ends or restarts the observation of a cluster that was added, removed or changed. */
static void follow_declaration(struct observe *o, uint8_t c, const struct fsm_cluster *declared,
                               const struct observe_managers *group)
{
    struct observe_cluster *cl = o->clusters[c];
    if (!declared->used) {
        if (cl && !observe_is_running(cl)) cluster_forget(o, c);
        return;
    }
    /* Outstanding probes point into the old table, so wait for them. observe_view() no longer returns that table. */
    if (cl && cl->version != declared->version && observe_is_running(cl)) {
        MARK(probe_of_old_declaration);
        return;
    }
    if (!cl || cl->version != declared->version) {
        cluster_forget(o, c);
        o->clusters[c] = observe_cluster_new(o, c, declared);
        if (!o->clusters[c]) return;
    }
    observe_cluster_follow(o->clusters[c], declared, group);
}

static void look_at(struct observe *o, const struct fsm_state *state, uint8_t c, struct mono now)
{
    o->rests[c] = (struct observe_rest){0};
    follow_declaration(o, c, &state->clusters[c], &o->group);
    struct observe_cluster *cl = o->clusters[c];
    if (cl && cl->version == state->clusters[c].version) cluster_run(o, cl, fsm_plan_running(state, c), now);
    else if (!cl && !state->clusters[c].used) o->rests[c].until = mono_add_ms(now, OBSERVE_REST_MS);
}

/* True when the state or the managers have changed since the last round. */
static bool follow_group(struct observe *o, const struct fsm_state *state)
{
    struct observe_managers group;
    memset(&group, 0, sizeof group);
    observe_managers(o, &group);
    bool has_changed = state->index != o->index || memcmp(&group, &o->group, sizeof group) != 0;
    if (has_changed) memcpy(&o->group, &group, sizeof group);
    o->index = state->index;
    if (o->places_end < fsm_places_end(state)) o->places_end = fsm_places_end(state);
    return has_changed;
}

void observe_run(struct observe *observe)
{
    const struct fsm_state *state = observe->ports->consensus.state(observe->ports->ctx);
    struct mono now = now_of(observe), next = MONO_NEVER;
    bool has_changed = follow_group(observe, state);
    unsigned suspicious_n = 0;
    observe->has_lost_far_master = false;
    for (uint8_t c = 0; c < observe->places_end; c++) {
        const struct observe_rest *rest = &observe->rests[c];
        if (has_changed || !mono_before(now, rest->until)) look_at(observe, state, c, now);
        next = mono_earlier(next, rest->wake_at);
        suspicious_n += rest->is_suspicious;
        observe->has_lost_far_master |= rest->has_lost_far_master;
    }
    observe->suspicious_n = suspicious_n;
    if (mono_is_set(next)) observe->ports->clock.wake_at(observe->ports->ctx, next);
}
