/* Powering off: devices.h. */
#include "manager/devices.h"

#include <stdlib.h>

#include "lib/clock.h"
#include "lib/log.h"
#include "manager/hooks/device.h"

static_assert((int)CONFIG_DEVICE_MAX_MS == (int)VERB_DEVICE_MAX_MS, "the verb outlasts its device");

enum {
    FRESH_MS = 1000,  /* From the announcement to the start of `off`. After a longer time another manager may lead. */
    STATUS_MS = 500,  /* Between two questions. */
};

enum phase { PHASE_OVER = 0, PHASE_NEW, PHASE_ANNOUNCED, PHASE_OFF, PHASE_STATUS, PHASE_PAUSE };

struct job {
    struct devices *owner;
    uint8_t cluster, server;
    uint64_t token, term;
    enum fsm_step step;
    enum phase phase;
    struct mono announced_at, ask_at, give_up_at;
    bool is_proposing, is_committed;
    struct device_run run;
    char off_error[FSM_TEXT_SIZE]; /* "": `off` has reported success. */
    enum verb_state state;
    char result[FSM_TEXT_SIZE];
};

struct devices {
    const struct config *config;
    const struct ports *ports;
    struct device_checks *checks;
    struct job *jobs[FSM_CLUSTERS_MAX]; /* Each NULL, or one for each server. */
    struct fsm_command command; /* Scratch. */
};

struct devices *devices_new(const struct config *config, const struct ports *ports, struct device_checks *checks)
{
    struct devices *d = calloc(1, sizeof *d);
    MUST(d);
    d->config = config;
    d->ports = ports;
    d->checks = checks;
    return d;
}

void devices_free(struct devices *d)
{
    for (uint8_t c = 0; d && c < FSM_CLUSTERS_MAX; c++) {
        for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) devices_cancel(d, c, i);
        free(d->jobs[c]);
    }
    free(d);
}

static const struct fsm_state *state_of(const struct job *j)
{
    return j->owner->ports->consensus.state(j->owner->ports->ctx);
}

static const struct fsm_server *server_of(const struct job *j)
{
    return &state_of(j)->clusters[j->cluster].servers[j->server];
}

static void wake_in(const struct job *j, int64_t ms)
{
    j->owner->ports->clock.wake_at(j->owner->ports->ctx, mono_add_ms(clock_mono(), ms));
}

/* --- ending --- */

static void end(struct job *j, enum verb_state state, const char *result)
{
    device_forget(&j->run);
    j->phase = PHASE_OVER;
    j->state = state;
    (void)TEXT_COPY(j->result, result);
    wake_in(j, 0);
}

/* For causes that lie with the device. */
static void fail(struct job *j, enum verb_state state, const char *what, const char *answer)
{
    char buffer[FSM_TEXT_SIZE];
    TEXT_FORMAT(buffer, "%s%s", what, answer);
    log_warn("device.failed", "server=%s device=%s text=\"%s\"", server_of(j)->name, server_of(j)->device, buffer);
    device_checks_note_failure(j->owner->checks, j->cluster, j->server, buffer);
    end(j, state, buffer);
}

void devices_cancel(struct devices *d, uint8_t cluster, uint8_t server)
{
    if (!d->jobs[cluster]) return;
    struct job *j = &d->jobs[cluster][server];
    device_forget(&j->run);
    j->phase = PHASE_OVER;
}

enum verb_state devices_state(const struct devices *d, uint8_t cluster, uint8_t server, struct text *result)
{
    text_add(result, d->jobs[cluster][server].result);
    return d->jobs[cluster][server].state;
}

/* --- its phases --- */

void devices_begin(struct devices *d, const struct verb *verb)
{
    if (!d->jobs[verb->cluster]) d->jobs[verb->cluster] = calloc(FSM_SERVERS_MAX, sizeof(struct job));
    MUST(d->jobs[verb->cluster] && verb->server < FSM_SERVERS_MAX);
    struct job *j = &d->jobs[verb->cluster][verb->server];
    device_forget(&j->run);
    j->owner = d;
    j->cluster = verb->cluster;
    j->server = verb->server;
    j->token = verb->token;
    j->term = verb->term;
    j->step = verb->step;
    j->phase = PHASE_NEW;
    j->state = VERB_STATE_RUNNING;
}

static void announced(void *arg, int status, const struct fsm_result *result)
{
    struct job *j = arg;
    j->is_proposing = false;
    j->is_committed = status == 0 && result->code == FSM_OK;
    wake_in(j, 0);
}

static void announce(struct job *j)
{
    struct devices *d = j->owner;
    struct fsm_cmd_event *event = &d->command.u.event;
    struct err e = {0};
    if (config_read_device(&j->run.device, d->config->devices_dir, server_of(j)->device, &e) != 0) {
        fail(j, VERB_STATE_FAILED, "", e.text);
        return;
    }
    d->command.kind = CMD_EVENT;
    d->command.id = (struct fsm_request_id){.client = clock_random(), .seq = 1, .since = state_of(j)->index};
    d->command.time = clock_wall();
    (void)TEXT_COPY(event->cluster, state_of(j)->clusters[j->cluster].name);
    (void)TEXT_COPY(event->kind, "device.off");
    struct text text = TEXT_ON(event->text);
    PHRASE_ADD(&text, state_of(j)->version, device_off, d->config->node, server_of(j)->name, server_of(j)->device);
    j->phase = PHASE_ANNOUNCED;
    j->announced_at = clock_mono();
    j->is_committed = false;
    j->is_proposing = d->ports->consensus.propose(d->ports->ctx, &d->command, announced, j) == 0;
}

static bool is_fresh(const struct job *j)
{
    return j->is_committed && mono_since_ms(clock_mono(), j->announced_at) < FRESH_MS;
}

static void start_off(struct job *j)
{
    j->phase = PHASE_OFF;
    if (is_fresh(j)) device_start(&j->run, DEVICE_OFF, j->run.device.limit_ms);
    /* Again: the manager may have been frozen between the first look and the start. */
    if (!is_fresh(j)) end(j, VERB_STATE_UNKNOWN, "the other managers did not confirm in time that this one leads");
}

static void take_off(struct job *j)
{
    if (j->run.process.child.exit_code == SUBPROCESS_NO_EXIT) {
        fail(j, VERB_STATE_UNKNOWN, "off: ", j->run.result);
        return;
    }
    (void)TEXT_COPY(j->off_error, j->run.process.child.exit_code == 0 ? "" : j->run.result);
    j->ask_at = clock_mono();
    j->give_up_at = mono_add_ms(j->ask_at, j->run.device.limit_ms);
    j->phase = PHASE_PAUSE;
}

static void take_status(struct job *j)
{
    int code = j->run.process.child.exit_code;
    bool has_failed = j->off_error[0] != '\0';
    j->phase = PHASE_PAUSE;
    j->ask_at = mono_add_ms(clock_mono(), STATUS_MS);
    if (has_failed ? j->run.says_off : code == DEVICE_EXIT_OFF) end(j, VERB_STATE_DONE, j->run.result);
    else if (has_failed) fail(j, VERB_STATE_FAILED, "off: ", j->off_error);
    else if (mono_before(j->ask_at, j->give_up_at)) return; /* Many a device reports success before the power is off. */
    else if (code == DEVICE_EXIT_ON) fail(j, VERB_STATE_FAILED, "off reported success, but status says on", "");
    else fail(j, VERB_STATE_UNKNOWN, "off reported success, but status: ", j->run.result);
}

static bool is_wanted(const struct job *j)
{
    const struct ports *p = j->owner->ports;
    const struct fsm_plan *plan = fsm_plan_find(state_of(j), j->token);
    uint64_t term;
    if (!p->consensus.is_established(p->ctx, &term) || term != j->term) return false;
    return plan != NULL && plan->state == PLAN_STATE_RUNNING && plan->step == j->step;
}

/* No program of the job runs, and no proposal. */
static void advance(struct job *j)
{
    switch (j->phase) {
    case PHASE_OVER: return;
    case PHASE_NEW: announce(j); return;
    case PHASE_ANNOUNCED: start_off(j); return;
    case PHASE_OFF: take_off(j); return;
    case PHASE_STATUS: take_status(j); return;
    case PHASE_PAUSE:
        if (mono_before(clock_mono(), j->ask_at)) return;
        j->phase = PHASE_STATUS;
        device_start(&j->run, DEVICE_STATUS, j->run.device.limit_ms);
        return;
    }
}

static void run_job(struct job *j)
{
    if (j->phase != PHASE_OVER && !is_wanted(j)) end(j, VERB_STATE_UNKNOWN, "its plan no longer needs it");
    if (device_poll(&j->run) && !j->is_proposing) advance(j);
    if (j->phase != PHASE_OVER) wake_in(j, DEVICE_POLL_MS);
}

void devices_run(struct devices *d)
{
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) {
        for (uint8_t i = 0; d->jobs[c] && i < FSM_SERVERS_MAX; i++) run_job(&d->jobs[c][i]);
    }
}
