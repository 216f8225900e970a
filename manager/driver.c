/* Leader driver: driver.h. */
#include "manager/driver.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fsm/invariant.h"
#include "fsm/kind.h"
#include "fsm/site.h"
#include "lib/base/mark.h"
#include "plan/broken.h"
#include "plan/jobs.h"
#include "plan/options.h"
#include "plan/ring_graph.h"
#include "plan/roll.h"
#include "plan/watch.h"

enum {
    DRIVER_ROUND_MS = 250,       /* Longest time between two decisions about a cluster. */
    DRIVER_REFUSED_MS = 20,      /* Pause before a refused proposal is retried. */
    DRIVER_LAG_MAX_MS = 1000,    /* After a longer pause of the loop, or a greater jump of the clock, a round only
                                    diagnoses. */
    DRIVER_VERDICT_HOLD_MS = 1000,  /* A verdict without a plan is reported when it has held for so long, */
    DRIVER_VERDICT_PAUSE_MS = 5000, /* and no more often than this. */
};

struct driver_cluster {
    struct driver *owner;
    uint8_t cluster;
    bool proposing;
    bool proposing_job;   /* Jobs have their own proposal, so that no plan waits for one. */
    struct mono job_held_until;
    uint64_t removals; /* Of the cluster, as last seen. */
    struct mono due_at;
    struct mono held_until; /* A command was refused: no decision before this, even if something changes. */
    uint64_t token; /* Running plan and step, as last seen. */
    enum fsm_step step;
    struct mono step_at; /* Since then this leader drives that step. */
    int64_t committed_us; /* When the step was last committed, by the clock of the leader at that time. */
    struct mono try_at;  /* Since then this leader knows that commit. */
    uint64_t lease_token; /* As last seen, */
    enum fsm_lease_phase lease_phase;
    struct mono lease_at; /* and since when. */
    enum diagnosis_row row, reported; /* The current verdict, and the last one that was reported. */
    struct mono row_at, reported_at;
    uint64_t checked_index; /* Of the state in which decision.broken was found. */
    struct driver_decision decision;
    struct watch_memory watch;
};

struct driver {
    const struct ports *ports;
    struct observe *observe;
    struct execute *execute;
    bool led;        /* This manager led in the last round. */
    struct mono led_at; /* When it last began to lead. */
    uint64_t term;
    uint64_t client; /* Random number that identifies this process. */
    uint64_t seq;
    struct mono ran_at, woke_at; /* Its last round; the last one that came after a pause. */
    struct wall ran_wall;
    uint64_t index, events_n; /* Of the state, as last seen. */
    bool poked[FSM_CLUSTERS_MAX];
    bool has_news[FSM_CLUSTERS_MAX]; /* For driver_take_news(). */
    /* Unless it is poked, or the state changes, a round before this time has nothing to do for the cluster, and does
     * not touch its memory. MONO_NEVER: it waits for a proposal, or there is none. */
    struct mono rests_until[FSM_CLUSTERS_MAX];
    uint64_t counted[FSM_CLUSTERS_MAX]; /* Of each cluster, as last seen, */
    struct mono counted_at[FSM_CLUSTERS_MAX]; /* and since when. */
    uint64_t opening[FSM_CLUSTERS_MAX]; /* The same for the token of the plan that opened its master. */
    struct mono opening_at[FSM_CLUSTERS_MAX];
    struct driver_cluster *clusters[FSM_CLUSTERS_MAX];
    struct plan_update update, job_update; /* Scratch. */
    struct whatif_model *model;            /* Likewise; NULL until a cluster is watched. */
};

struct driver *driver_new(const struct ports *ports, struct observe *observe, struct execute *execute)
{
    struct driver *d = calloc(1, sizeof *d);
    if (!d) return NULL;
    d->ports = ports;
    d->observe = observe;
    d->execute = execute;
    d->client = ports->clock.random(ports->ctx) | 1;
    return d;
}

void driver_free(struct driver *driver)
{
    if (!driver) return;
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) free(driver->clusters[c]);
    free(driver->model);
    free(driver);
}

void driver_poke(struct driver *driver, uint8_t cluster)
{
    MUST(cluster < FSM_CLUSTERS_MAX);
    driver->poked[cluster] = true;
}

void driver_poke_all(struct driver *driver)
{
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) driver->poked[c] = true;
}

/* The clusters of a ring depend on each other. */
static void note_news(struct driver *d, uint8_t cluster)
{
    ring_set ring = ring_around(d->ports->consensus.state(d->ports->ctx), cluster);
    RING_EACH(c, ring) d->poked[c] = d->has_news[c] = true;
}

/* In a large group a cluster hears of the proposals of its ring, and an operator's command leaves an event; whatever
 * else changes, it sees within DRIVER_ROUND_MS. */
void driver_note_applied(struct driver *driver)
{
    const struct fsm_state *state = driver->ports->consensus.state(driver->ports->ctx);
    bool has_missed = driver->events_n < fsm_events_first(state) || driver->events_n > state->events_n;
    unsigned all_n = state->last_block == 0 ? FSM_BLOCK_PLACES : 0;
    for (uint8_t c = 0; c < (has_missed ? FSM_CLUSTERS_MAX : all_n); c++) driver->poked[c] = driver->has_news[c] = true;
    for (uint64_t n = driver->events_n; !has_missed && state->last_block > 0 && n < state->events_n; n++) {
        const struct fsm_cluster *cluster = fsm_cluster_find(state, fsm_event_at(state, n)->cluster);
        if (cluster != NULL) note_news(driver, fsm_cluster_index(state, cluster));
    }
    driver->events_n = state->events_n;
}

bool driver_take_news(struct driver *driver, uint8_t cluster)
{
    bool has_news = driver->has_news[cluster];
    driver->has_news[cluster] = false;
    return has_news;
}

struct fsm_request_id driver_request_id(struct driver *driver)
{
    const struct fsm_state *state = driver->ports->consensus.state(driver->ports->ctx);
    return (struct fsm_request_id){.client = driver->client, .seq = ++driver->seq, .since = state->index};
}

/* --- proposals ------------------------------------------------------------------------------------------------- */

static void proposed(void *arg, int status, const struct fsm_result *result)
{
    struct driver_cluster *dc = arg;
    const struct ports *ports = dc->owner->ports;
    struct mono now = ports->clock.now(ports->ctx);
    /* A refused proposal is retried after a pause. A refusal may last, for example while the disk is full. A refusal by
     * the replicated state wakes the driver, which would propose again at once, without end, and fill the log. */
    bool is_refused = status == 0 ? result->code != FSM_OK : status != -EIO;
    /* Whatever the result: the state is read again, and the planner decides again. */
    if (status != 0) MARK(driver_proposal_lost);
    else if (result->code != FSM_OK) MARK(driver_command_refused);
    dc->proposing = false;
    if (is_refused) dc->due_at = dc->held_until = mono_add_ms(now, DRIVER_REFUSED_MS);
    else note_news(dc->owner, dc->cluster);
    dc->owner->rests_until[dc->cluster] = now;
    ports->clock.wake_at(ports->ctx, is_refused ? dc->due_at : now);
}

static void propose(struct driver *d, struct driver_cluster *dc, struct fsm_command *command)
{
    command->id = driver_request_id(d);
    command->time = d->ports->clock.wall(d->ports->ctx);
    dc->proposing = d->ports->consensus.propose(d->ports->ctx, command, proposed, dc) == 0;
    if (dc->proposing) return;
    MARK(driver_proposal_refused);
    dc->due_at = mono_add_ms(d->ports->clock.now(d->ports->ctx), DRIVER_REFUSED_MS);
}

static void job_proposed(void *arg, int status, const struct fsm_result *result)
{
    struct driver_cluster *dc = arg;
    const struct ports *ports = dc->owner->ports;
    struct mono now = ports->clock.now(ports->ctx);
    dc->proposing_job = false;
    if (status != 0 || result->code != FSM_OK) dc->job_held_until = mono_add_ms(now, DRIVER_ROUND_MS);
    note_news(dc->owner, dc->cluster);
    ports->clock.wake_at(ports->ctx, now);
}

static void decide_jobs(struct driver *d, struct driver_cluster *dc, const struct plan_input *input, struct mono now)
{
    struct fsm_command *command = &d->job_update.command;
    if (dc->proposing_job || mono_before(now, dc->job_held_until) || !jobs_are_used(input)) return;
    if (dc->decision.broken != NULL) jobs_step_broken(input, &d->job_update);
    else jobs_step(input, &d->job_update);
    if (!d->job_update.propose) return;
    command->id = driver_request_id(d);
    command->time = input->wall;
    dc->proposing_job = d->ports->consensus.propose(d->ports->ctx, command, job_proposed, dc) == 0;
}

/* A verdict that begins no plan is reported as an event, so that `regent events` shows why nothing was done. */
static bool verdict_is_due(struct driver_cluster *dc, struct mono now)
{
    if (dc->decision.diagnosis.row != dc->row) {
        dc->row = dc->decision.diagnosis.row;
        dc->row_at = now;
    }
    if (dc->row == dc->reported || dc->decision.diagnosis.acts) return false;
    if (mono_since_ms(now, dc->row_at) < DRIVER_VERDICT_HOLD_MS) return false;
    return !mono_is_set(dc->reported_at) || mono_since_ms(now, dc->reported_at) >= DRIVER_VERDICT_PAUSE_MS;
}

/* Then Regent itself keeps its master closed, and the events of the ring say why. */
static bool is_out_of_ring(const struct driver *d, const struct driver_cluster *dc)
{
    const struct fsm_ring *ring = &d->ports->consensus.state(d->ports->ctx)->clusters[dc->cluster].ring;
    return ring->absence != fsm_absence_none && !ring->is_open;
}

static void report_verdict(struct driver *d, struct driver_cluster *dc, struct mono now)
{
    const struct fsm_state *state = d->ports->consensus.state(d->ports->ctx);
    const struct fsm_cluster *cluster = &state->clusters[dc->cluster];
    struct fsm_command *command = &d->update.command;
    memset(command, 0, sizeof *command);
    command->kind = CMD_EVENT;
    struct fsm_cmd_event *event = &command->u.event;
    TEXT_COPY(event->cluster, cluster->name);
    TEXT_COPY(event->kind, "verdict");
    struct text text = TEXT_ON(event->text);
    PHRASE_ADD(&text, state->version, verdict, diagnosis_name(dc->row));
    text_add(&text, diagnosis_text(dc->row));
    const struct view *view = observe_view(d->observe, dc->cluster);
    MUST(view); /* The verdict rests on it. */
    diagnose_describe(cluster, view, &dc->decision.diagnosis);
    struct text evidence = diagnose_begin_evidence(state, cluster, view, event->evidence);
    text_add(&evidence, dc->decision.diagnosis.evidence);
    dc->reported = dc->row;
    dc->reported_at = now;
    propose(d, dc, command);
}

/* --- rounds ---------------------------------------------------------------------------------------------------- */

static struct driver_cluster *cluster_of(struct driver *d, uint8_t c)
{
    if (d->clusters[c]) return d->clusters[c];
    struct driver_cluster *dc = calloc(1, sizeof *dc);
    MUST(dc); /* A leader without memory must not pretend to watch. */
    dc->owner = d;
    dc->cluster = c;
    dc->row = dc->reported = DIAGNOSIS_OK;
    d->clusters[c] = dc;
    return dc;
}

static void follow_step(struct driver_cluster *dc, const struct fsm_state *state, struct mono now)
{
    const struct fsm_plan *plan = fsm_plan_running(state, dc->cluster);
    uint64_t token = plan ? plan->token : 0;
    enum fsm_step step = plan ? plan->step : 0;
    int64_t committed_us = plan ? plan->step_at[step].us : 0;
    bool is_same = token == dc->token && step == dc->step;
    if (!is_same) dc->step_at = now;
    if (is_same && committed_us != dc->committed_us) MARK(driver_step_repeated);
    if (!is_same || committed_us != dc->committed_us) dc->try_at = now;
    dc->token = token;
    dc->step = step;
    dc->committed_us = committed_us;
}

static int64_t follow_lease(struct driver_cluster *dc, const struct fsm_lease *lease, struct mono now)
{
    if (lease->token != dc->lease_token || lease->phase != dc->lease_phase) dc->lease_at = now;
    dc->lease_token = lease->token;
    dc->lease_phase = lease->phase;
    return lease->token != 0 ? mono_since_ms(now, dc->lease_at) : 0;
}

/* Followers measure the time of maintenance too, so that a change of the leader does not prolong it. */
static void follow_count(struct driver *d, const struct fsm_state *state, uint8_t c, struct mono now)
{
    if (state->clusters[c].counted == d->counted[c]) return;
    d->counted[c] = state->clusters[c].counted;
    d->counted_at[c] = now;
}

/* S1: wall clocks may differ, so each manager notes by its own clock when it has learnt of an opening. That is after
 * the opening: a late note only makes a failover wait for one more probe. */
static void follow_opening(struct driver *d, const struct fsm_state *state, uint8_t c, struct mono now)
{
    uint64_t token = fsm_find_opening(state, c);
    if (token <= d->opening[c]) return;
    d->opening[c] = token;
    d->opening_at[c] = now;
}

static bool fill_input(struct driver *d, struct driver_cluster *dc, struct plan_input *in, struct mono now)
{
    memset(in, 0, sizeof *in);
    in->state = d->ports->consensus.state(d->ports->ctx);
    in->cluster = dc->cluster;
    follow_step(dc, in->state, now);
    in->outcomes = execute_outcomes(d->execute, dc->cluster);
    in->step_ms = dc->token ? mono_since_ms(now, dc->step_at) : 0;
    in->try_ms = dc->token ? mono_since_ms(now, dc->try_at) : 0;
    bool was_paused = dc->token && mono_is_set(d->woke_at) && mono_before(dc->try_at, d->woke_at);
    in->paused_ms = was_paused ? mono_since_ms(d->woke_at, dc->try_at) : 0;
    in->led_ms = mono_is_set(d->led_at) ? mono_since_ms(now, d->led_at) : 0;
    in->lease_ms = follow_lease(dc, &in->state->clusters[dc->cluster].lease, now);
    follow_count(d, in->state, dc->cluster, now);
    in->uncounted_ms = d->counted[dc->cluster] != 0 ? (uint64_t)mono_since_ms(now, d->counted_at[dc->cluster]) : 0;
    follow_opening(d, in->state, dc->cluster, now);
    in->has_opening = d->opening[dc->cluster] != 0;
    in->opening_ms = in->has_opening ? mono_since_ms(now, d->opening_at[dc->cluster]) : 0;
    in->wall = d->ports->clock.wall(d->ports->ctx);
    if (d->ports->agents.hosts) d->ports->agents.hosts(d->ports->ctx, dc->cluster, in->hosts);
    /* The view is read last: if the process is frozen before this line, observations look older than they are, never
     * younger than the outcomes. */
    in->view = observe_view(d->observe, dc->cluster);
    if (!in->view) return false;
    ring_set others = ring_others(in->state, dc->cluster);
    RING_EACH(c, others) in->others[c] = observe_view(d->observe, c);
    if (fsm_site_is_standby(&in->state->clusters[dc->cluster])) { /* Before its enrolment it has no channel. */
        uint8_t primary = ring_place(in->state, in->state->clusters[dc->cluster].site.primary);
        if (!ring_has(others, primary)) in->others[primary] = observe_view(d->observe, primary);
        if (d->ports->agents.hosts) d->ports->agents.hosts(d->ports->ctx, primary, in->primary_hosts);
    }
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++)
        for (unsigned k = 0; k < 2; k++) in->random[i][k] = d->ports->clock.random(d->ports->ctx);
    return true;
}

/* A verb may outlive its plan. After a removal its slot belongs to another server. */
static void follow_removals(struct driver *d, struct driver_cluster *dc)
{
    uint64_t removals = d->ports->consensus.state(d->ports->ctx)->clusters[dc->cluster].removals;
    if (removals != dc->removals) execute_cancel_cluster(d->execute, dc->cluster);
    dc->removals = removals;
}

/* Takes the planner's command back while a hook runs, or has vetoed it. */
static enum gate_answer ask_gate(struct driver *d, struct plan_update *update)
{
    char buffer[sizeof update->why];
    struct text why = TEXT_ON(buffer);
    if (!update->propose || !d->ports->gate) return GATE_OPEN;
    enum gate_answer answer = d->ports->gate(d->ports->ctx, &update->command, &why);
    if (answer == GATE_OPEN) return answer;
    update->propose = false;
    TEXT_COPY(update->why, buffer);
    return answer;
}

/* A rolling restart comes after all repairs. */
static void decide_roll(struct driver *d, const struct plan_input *input)
{
    options_step(input, &d->update);
    if (!d->update.propose) roll_step(input, &d->update);
    if (ask_gate(d, &d->update) == GATE_VETOED) roll_halt(input, d->update.why, &d->update);
}

static void keep_decision(struct driver_decision *kept, const struct plan_update *update)
{
    kept->rejecting = update->rejecting;
    kept->diagnosis = update->diagnosis;
    TEXT_COPY(kept->why, update->why);
}

/* Only those of a cluster that is decided about, and only after a command. */
static void check_invariants(struct driver_cluster *dc, const struct fsm_state *state)
{
    if (dc->checked_index == state->index) return;
    dc->checked_index = state->index;
    dc->decision.broken = fsm_cluster_invariant(state, &state->clusters[dc->cluster]);
}

static void take_decision(struct driver *d, struct driver_cluster *dc, struct mono now)
{
    keep_decision(&dc->decision, &d->update);
    observe_suspect(d->observe, dc->cluster, dc->decision.diagnosis.suspicious);
    if (d->update.wake_ms > 0 && d->update.wake_ms < DRIVER_ROUND_MS) dc->due_at = mono_add_ms(now, d->update.wake_ms);
    if (d->update.propose) propose(d, dc, &d->update.command);
}

static void manage(struct driver *d, struct driver_cluster *dc, const struct plan_input *input, struct mono now)
{
    const struct fsm_plan *plan = fsm_plan_find(input->state, input->state->clusters[dc->cluster].plan);
    if (plan != NULL) execute_cancel_overtaken(d->execute, dc->cluster, plan);
    if (dc->decision.broken != NULL) plan_step_broken(input, dc->decision.broken, &d->update);
    else plan_step(input, &d->update);
    (void)ask_gate(d, &d->update);
    if (!d->update.propose && dc->decision.broken == NULL) decide_roll(d, input);
    take_decision(d, dc, now);
    if (!d->update.propose && verdict_is_due(dc, now) && dc->token == 0 && !is_out_of_ring(d, dc))
        report_verdict(d, dc, now);
    for (uint8_t i = 0; i < d->update.verbs_n; i++) /* There are none with a command: work_propose(). */
        execute_verb(d->execute, &d->update.verbs[i]);
    decide_jobs(d, dc, input, now);
}

/* W1: no way leads from here to hooks, the executor or jobs. */
static void watch(struct driver *d, struct driver_cluster *dc, const struct plan_input *input, struct mono now)
{
    if (d->model == NULL) d->model = calloc(1, sizeof *d->model);
    MUST(d->model != NULL);
    if (dc->decision.broken != NULL) plan_step(input, &d->update);
    else watch_step(input, &dc->watch, d->model, &d->update);
    take_decision(d, dc, now);
}

/* Returns when the next round is needed; MONO_NEVER: when its proposal has ended. */
static struct mono cluster_round(struct driver *d, uint8_t c, bool may_act, struct mono now)
{
    struct driver_cluster *dc = cluster_of(d, c);
    follow_removals(d, dc);
    if (dc->proposing) return MONO_NEVER;
    bool is_held = mono_is_set(dc->held_until) && mono_before(now, dc->held_until);
    bool due = (d->poked[c] || !mono_before(now, dc->due_at)) && !is_held;
    if (!due) return is_held ? dc->held_until : dc->due_at;
    d->poked[c] = false;
    dc->due_at = observe_due_at(d->observe, now, DRIVER_ROUND_MS);
    struct plan_input input;
    if (fill_input(d, dc, &input, now)) {
        input.may_act = may_act;
        check_invariants(dc, input.state);
        if (input.state->clusters[c].watch_only) watch(d, dc, &input, now);
        else manage(d, dc, &input, now);
    }
    return dc->proposing ? MONO_NEVER : dc->due_at;
}

/* False when the clocks cannot be trusted in this round. */
static bool time_is_sane(struct driver *d, struct mono now)
{
    struct wall wall = d->ports->clock.wall(d->ports->ctx);
    int64_t since_us = now.us - d->ran_at.us;
    int64_t drift_us = (wall.us - d->ran_wall.us) - since_us;
    bool first = !mono_is_set(d->ran_at);
    d->ran_at = now;
    d->ran_wall = wall;
    if (first) return true;
    if (since_us > DRIVER_LAG_MAX_MS * 1000) {
        MARK(driver_lagged);
        d->woke_at = now;
        return false;
    }
    if (drift_us <= DRIVER_LAG_MAX_MS * 1000 && drift_us >= -DRIVER_LAG_MAX_MS * 1000) return true;
    MARK(driver_clock_jumped);
    return false;
}

static void lose_leadership(struct driver *d)
{
    execute_cancel_all(d->execute);
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) observe_suspect(d->observe, c, false);
}

static void mark_resumed(enum fsm_step step)
{
    switch (step) {
    case STEP_PREPARE: MARK(resume_prepare); return;
    case STEP_VERIFY: MARK(resume_verify); return;
    case STEP_REVOKE: MARK(resume_revoke); return;
    case STEP_APPLY: MARK(resume_apply); return;
    case STEP_CATCH_UP: MARK(resume_catch_up); return;
    case STEP_PROMOTE: MARK(resume_promote); return;
    case STEP_ESTABLISH: MARK(resume_establish); return;
    case STEP_OPEN: MARK(resume_open); return;
    case STEP_REPOINT: MARK(resume_repoint); return;
    case STEP_SHUT: MARK(resume_shut); return;
    case STEP_FREEZE: MARK(resume_freeze); return;
    case STEP_UNDO: MARK(resume_undo); return;
    case STEP_HOLD: /* The simulator has no proxy. */
    case STEP_DONE:
    case fsm_step_none:
    case fsm_step_count: return;
    }
}

/* Forgets the steps that driver_input() has seen: their time counts from now on, since this manager did not drive them
 * before. */
static void take_leadership(struct driver *d, struct mono now)
{
    d->led_at = now;
    const struct fsm_state *state = d->ports->consensus.state(d->ports->ctx);
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) {
        const struct fsm_plan *plan = fsm_plan_running(state, c);
        if (plan) mark_resumed(plan->step);
        if (!d->clusters[c]) continue;
        d->clusters[c]->token = 0;
        d->clusters[c]->watch = (struct watch_memory){0};
    }
    driver_poke_all(d);
}

void driver_run(struct driver *d)
{
    struct mono now = d->ports->clock.now(d->ports->ctx);
    uint64_t term = 0;
    bool leads = d->ports->consensus.is_established(d->ports->ctx, &term);
    bool may_act = time_is_sane(d, now);
    if (d->led && (!leads || term != d->term)) lose_leadership(d);
    if (leads && (!d->led || term != d->term)) take_leadership(d, now);
    d->led = leads;
    d->term = term;
    struct mono next = mono_add_ms(now, DRIVER_ROUND_MS);
    const struct fsm_state *state = d->ports->consensus.state(d->ports->ctx);
    bool has_changed = state->index != d->index;
    d->index = state->index;
    for (uint8_t c = 0; (leads || has_changed) && c < fsm_places_end(state); c++) {
        struct mono *rest = &d->rests_until[c];
        if (has_changed || d->poked[c] || (mono_is_set(*rest) && !mono_before(now, *rest))) {
            bool is_used = state->clusters[c].used;
            if (is_used) follow_count(d, state, c, now);
            else d->poked[c] = false;
            if (is_used && has_changed) follow_opening(d, state, c, now);
            *rest = is_used && leads ? cluster_round(d, c, may_act, now) : MONO_NEVER;
        }
        if (leads) next = mono_earlier(next, *rest);
    }
    d->ports->clock.wake_at(d->ports->ctx, next);
}

const struct driver_decision *driver_update(const struct driver *driver, uint8_t cluster)
{
    if (!driver->led || cluster >= FSM_CLUSTERS_MAX || !driver->clusters[cluster]) return NULL;
    return &driver->clusters[cluster]->decision;
}

bool driver_input(struct driver *driver, uint8_t cluster, struct plan_input *input)
{
    MUST(cluster < FSM_CLUSTERS_MAX);
    struct driver_cluster *dc = cluster_of(driver, cluster);
    if (!fill_input(driver, dc, input, driver->ports->clock.now(driver->ports->ctx))) return false;
    input->may_act = true;
    return true;
}
