/* The next command of a rolling restart: plan/roll.h. PURE.
 *
 * Happy path: while the cluster is whole, one server goes into maintenance, its agent stops it, runs the program and
 * starts it, and it catches up. Failure modes: the master is lost: a server that is down is brought back, one that is
 * only prepared gets its duties back, and the roll continues when the cluster is whole again. A job or a switchover
 * fails, or an obstacle stays: the roll halts. */
#include "plan/roll.h"

#include "plan/due/repair.h"
#include "plan/jobs/jobs_private.h"
#include "plan/maintenance.h"
#include "plan/ring_graph.h"
#include "plan/roll/ready.h"
#include "plan/series.h"
#include "plan/switchover/switchover.h"
#include "plan/temporary.h"

enum {
    PATIENCE_MS = 120000, /* With an obstacle, since the last step or job. */
    PREPARED_MS = 30000,  /* So long a server stays out of service while it waits for a backup or a catch-up. */
    WHY_SIZE = 2 * FSM_TEXT_SIZE,
};

/* --- commands --- */

static struct fsm_cmd_roll *propose(struct work *w, enum fsm_roll_act act)
{
    struct fsm_cmd_roll *c = &work_propose(w, CMD_ROLL)->u.roll;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    c->act = act;
    c->token = w->cluster->roll.token;
    return c;
}

/* Returns its warning, still empty. */
static struct text advance(struct work *w, uint8_t server, enum fsm_roll_step step)
{
    struct fsm_cmd_roll *c = propose(w, ROLL_ACT_ADVANCE);
    (void)TEXT_COPY(c->server, work_name(w, server));
    c->step = step;
    return TEXT_ON(c->text);
}

#define END(w, how, ...)                                                                                              \
    do {                                                                                                              \
        struct fsm_cmd_roll *end_ = propose(w, ROLL_ACT_END);                                                         \
        end_->state = (how);                                                                                          \
        TEXT_FORMAT(end_->text, __VA_ARGS__);                                                                         \
    } while (0)
#define HALT(w, ...) END(w, PLAN_STATE_FAILED, __VA_ARGS__)

/* The cluster needs a moment to settle after a job that has run for hours. A job that fails again and again must not
 * keep the roll waiting. */
static bool is_overdue(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_job *job = &w->cluster->servers[i].job;
        if (job->tries_n <= 1 && jobs_since_ms(w, job->changed) < PATIENCE_MS) return false;
    }
    return w->in->led_ms >= PATIENCE_MS && jobs_since_ms(w, w->cluster->roll.changed) >= PATIENCE_MS;
}

static void wait_or_halt(struct work *w, const char *why)
{
    if (work_select(w, ~(fsm_set)0, work_has_missed_probe) != 0) return; /* A server that catches up is busy. */
    if (is_overdue(w)) HALT(w, "%s", why);
}

/* --- what each step waits for --- */

static bool is_waiting(const struct work *w, uint8_t server)
{
    return w->cluster->servers[server].roll_step == ROLL_WAIT;
}

/* FSM_SERVER_NONE: all are restarted. */
static uint8_t find_server(const struct work *w)
{
    uint8_t current = fsm_roll_find_current(w->cluster);
    return current != FSM_SERVER_NONE ? current : ready_choose(w, work_select(w, ~(fsm_set)0, is_waiting));
}

static enum readiness check_departure(const struct work *w, uint8_t server, struct text *why)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct fsm_roll_options *options = &w->cluster->roll.options;
    bool has_asked = s->roll_step == ROLL_PREPARE && fsm_roll_may_end_window(s);
    enum readiness readiness = ready_cluster(w, has_asked ? server : FSM_SERVER_NONE, why);
    if (readiness == READY) readiness = ready_agent(w, server, options->program, why);
    if (readiness == READY) readiness = ready_managers(w, server, options, why);
    if (readiness != READY || options->anyway || temporary_count(w->cluster, w->in->view, server) == 0)
        return readiness;
    temporary_describe(w->cluster, w->in->view, server, why);
    return NOT_READY;
}

static enum readiness check_return(const struct work *w, uint8_t server, struct text *why)
{
    enum readiness readiness = ready_server(w, server, why);
    if (readiness != READY || repair_receiver(w, server) == NULL || repair_has_received(w, server, INT64_MAX))
        return readiness;
    text_addf(why, "%s: it catches up", work_name(w, server)); /* Its lag does not show a receiver that is behind. */
    return READY_LATER;
}

static enum readiness check(const struct work *w, uint8_t server, struct text *why)
{
    if (server == FSM_SERVER_NONE) return ready_cluster(w, FSM_SERVER_NONE, why);
    const struct fsm_server *s = &w->cluster->servers[server];
    if (s->roll_step <= ROLL_PREPARE) return check_departure(w, server, why);
    if (s->roll_step == ROLL_RETURN) return check_return(w, server, why);
    if (s->job.id < w->cluster->roll.token) return ready_agent(w, server, "", why);
    if (!fsm_job_runs(&s->job)) return READY;
    const struct host_report *r = jobs_agent(w, server);
    if (r == NULL) text_addf(why, "%s: its agent does not report", s->name);
    else if (s->roll_step == ROLL_START && r->package_problem[0] != '\0') text_add(why, r->package_problem);
    return READY_LATER;
}

/* --- switchovers --- */

/* False when a cluster that reads this one has, or may have, a server of an older series than 'successor'. */
static bool are_readers_upgraded(struct work *w, uint8_t successor)
{
    ring_set readers = ring_readers(w->in->state, w->in->cluster);
    char unread[WHY_SIZE] = "";
    RING_EACH(c, readers) {
        const struct fsm_cluster *reader = &w->in->state->clusters[c];
        for (uint8_t i = 0; i < reader->servers_n; i++) {
            unsigned series = w->in->others[c] != NULL ? series_of(w->in->others[c], i) : 0;
            if (series == 0) {
                TEXT_FORMAT(unread, "%s replicates from this cluster, and the version of its server %s is not known: "
                            "bring that back, or add --anyway", reader->name, reader->servers[i].name);
            } else if (series < series_of(w->in->view, successor)) {
                HALT(w, "%s replicates from this cluster, and would have an older release series than its source: "
                        "upgrade it first, or add --anyway", reader->name);
                return false;
            }
        }
    }
    if (unread[0] != '\0') wait_or_halt(w, unread);
    return unread[0] == '\0';
}

/* False when the program has left a replica on an older series than 'successor'. */
static bool are_replicas_upgraded(struct work *w, uint8_t successor)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->cluster->master || !series_is_older(w->in->view, i, successor)) continue;
        HALT(w, "%s would have an older release series than its master: upgrade it first, or add --anyway",
             work_name(w, i));
        return false;
    }
    return true;
}

/* 'to' may be FSM_SERVER_NONE. */
static void switch_over(struct work *w, uint8_t to)
{
    const struct fsm_roll *roll = &w->cluster->roll;
    const struct fsm_plan *last = work_newest_ended(w, PLAN_SWITCHOVER);
    struct fsm_cmd_plan_begin *begin = &w->update->command.u.plan_begin;
    char buffer[WHY_SIZE];
    struct text why = TEXT_ON(buffer);
    if (last != NULL && last->token > roll->token) { /* Each try would make the clients wait again. */
        HALT(w, "the switchover has not succeeded (regent plan show %llu): %s", (unsigned long long)last->token,
             PHRASE_SHOWN(last->reason));
        return;
    }
    if (plan_operator_switchover(w->in, to, roll->options.kill_after_s, &w->update->command, &why) != FSM_OK) {
        wait_or_halt(w, buffer);
        return;
    }
    bool needs_upgrades = series_is_older(w->in->view, begin->from, begin->to) && !roll->options.anyway;
    if (needs_upgrades && (!are_replicas_upgraded(w, begin->to) || !are_readers_upgraded(w, begin->to))) return;
    (void)TEXT_COPY(begin->verdict, FSM_ROLL_VERDICT);
    begin->removals = w->cluster->removals;
    w->update->propose = true;
}

/* --- the steps --- */

static void begin_server(struct work *w, uint8_t server)
{
    struct text warning = advance(w, server, ROLL_PREPARE);
    if (server == w->cluster->master) ready_warn_of_upgrade(w, switchover_choose(w, ~(fsm_set)0), &warning);
}

/* The maintenance is asked for before the switchover, so that the old master does not become the backup. */
static void prepare(struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    struct fsm_cmd_maintenance on;
    char buffer[WHY_SIZE];
    struct text why = TEXT_ON(buffer);
    if (!fsm_window_runs(&s->window)) {
        if (ready_maintenance(w, server, &on, &why) == READY) work_propose(w, CMD_MAINTENANCE)->u.maintenance = on;
        else wait_or_halt(w, buffer);
    } else if (server == w->cluster->master) {
        switch_over(w, FSM_SERVER_NONE);
    } else if (s->maintenance) {
        (void)advance(w, server, ROLL_STOP);
    } else {
        const char *duty = maintenance_wait(w->in->state, w->in->cluster, w->in->view, server);
        if (duty != NULL && is_overdue(w)) HALT(w, "%s: %s", s->name, duty);
    }
}

static void run_job(struct work *w, uint8_t server, enum fsm_job_kind kind, enum fsm_roll_step next)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    bool has_begun = s->job.id > w->cluster->roll.token;
    if (has_begun ? s->job.kind != kind : !s->maintenance || !fsm_roll_may_end_window(s)) {
        HALT(w, "another command has changed the maintenance or the job of %s", s->name);
    } else if (has_begun && s->job.state == PLAN_STATE_FINISHED) {
        (void)advance(w, server, next);
    } else if (has_begun) {
        HALT(w, "the %s of %s %s: %s", fsm_job_kind_name(kind), s->name,
             s->job.state == PLAN_STATE_FAILED ? "has failed" : "was cancelled", s->job.text);
    } else if (!fsm_job_is_in_the_way(&s->job)) {
        struct fsm_cmd_job *job = jobs_propose(w, server, JOB_ACT_BEGIN);
        job->kind = kind;
        job->flags = JOB_BY_OPERATOR;
        (void)TEXT_COPY(job->text, kind == JOB_PROGRAM ? w->cluster->roll.options.program : "for a rolling restart");
    }
}

/* The warning comes with the first upgraded server, while there is time to heed it. */
static void end_server(struct work *w, uint8_t server)
{
    struct text warning = advance(w, server, ROLL_DONE);
    if (w->cluster->roll.text[0] == '\0') ready_warn_of_upgrade(w, server, &warning);
}

static void finish(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    uint8_t first = c->master;
    for (uint8_t i = 0; c->roll.options.returns && i < c->servers_n; i++) {
        if (c->servers[i].server_id == c->roll.first_master_id) first = i;
    }
    if (first == c->master) {
        END(w, PLAN_STATE_FINISHED, "%s is the master", work_name(w, first));
    } else if (series_is_older(w->in->view, first, c->master)) {
        HALT(w, "%s has an older release series than the master %s, so it does not take over again: upgrade it",
             work_name(w, first), work_name(w, c->master));
    } else {
        switch_over(w, first);
    }
}

static void take_step(struct work *w, uint8_t server)
{
    bool has_program = w->cluster->roll.options.program[0] != '\0';
    switch (w->cluster->servers[server].roll_step) {
    case ROLL_WAIT: begin_server(w, server); break;
    case ROLL_PREPARE: prepare(w, server); break;
    case ROLL_STOP: run_job(w, server, JOB_STOP, has_program ? ROLL_PROGRAM : ROLL_START); break;
    case ROLL_PROGRAM: run_job(w, server, JOB_PROGRAM, ROLL_START); break;
    case ROLL_START: run_job(w, server, JOB_START, ROLL_RETURN); break;
    case ROLL_RETURN: end_server(w, server); break;
    case ROLL_DONE:
    case fsm_roll_step_none:
    case fsm_roll_step_count: break;
    }
}

/* A failover or waiting commits may need the server that is prepared, and not stopped yet. */
static bool must_give_back(const struct work *w, enum readiness readiness)
{
    if (readiness == READY) return false;
    if (readiness == READY_LATER && jobs_since_ms(w, w->cluster->roll.changed) >= PREPARED_MS) return true;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (w->cluster->servers[i].state != SERVER_MEMBER || repair_is_lost(w, i)) return true;
    }
    return w->update->diagnosis.acts;
}

void roll_step(const struct plan_input *input, struct plan_update *update)
{
    struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster], .update = update};
    const struct fsm_roll *roll = &w.cluster->roll;
    char buffer[WHY_SIZE];
    struct text why = TEXT_ON(buffer);
    if (!fsm_roll_runs(w.cluster) || !input->may_act) return;
    uint8_t server = find_server(&w);
    enum fsm_roll_step step = server != FSM_SERVER_NONE ? w.cluster->servers[server].roll_step : ROLL_DONE;
    bool is_down = step >= ROLL_STOP && step <= ROLL_START;
    const struct fsm_plan *plan = fsm_plan_running(input->state, input->cluster);
    /* A failover may be waiting for the server that is prepared, or down. */
    if (plan != NULL && plan->kind == PLAN_FAILOVER && step == ROLL_PREPARE) (void)advance(&w, server, ROLL_WAIT);
    if (plan != NULL && !is_down) return;
    enum readiness readiness = check(&w, server, &why);
    if (w.cluster->epoch == 0) {
        HALT(&w, "the cluster gets new data");
    } else if (roll->ends_as != fsm_plan_state_none && !is_down) {
        END(&w, roll->ends_as, "%s", roll->text);
    } else if (step == ROLL_PREPARE && must_give_back(&w, readiness)) {
        (void)advance(&w, server, ROLL_WAIT);
    } else if (!is_down && !maintenance_can_judge(input)) {
        work_look_again(&w);
    } else if (readiness == NOT_READY) {
        wait_or_halt(&w, buffer);
    } else if (readiness == READY && server != FSM_SERVER_NONE) {
        take_step(&w, server);
    } else if (readiness == READY) {
        finish(&w);
    }
}

void roll_halt(const struct plan_input *input, const char *why, struct plan_update *update)
{
    struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster], .update = update};
    HALT(&w, "%s", why);
}

void roll_report_wait(const struct plan_input *input, struct text *t)
{
    enum { NOTABLE_MS = 5000 }; /* Each step has short waits. */
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    if (w.cluster->plan == 0 && jobs_since_ms(&w, w.cluster->roll.changed) >= NOTABLE_MS)
        (void)check(&w, find_server(&w), t);
}
