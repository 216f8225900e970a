/* The party that performs POWER_OFF: it leaves that to the manager's devices (manager/ports.h), and waits. */
#include <stdlib.h>

#include "manager/execute_party.h"

struct device_party {
    const struct party_task *task;
};

static void *make(const struct party_task *task)
{
    struct device_party *d = malloc(sizeof *d);
    MUST(d);
    d->task = task;
    return d;
}

/* Also after DONE 'error' has the device's answer. */
static void end(const struct party_task *task, enum verb_state state, const char *result)
{
    static const struct view_reading none;
    struct verb_outcome outcome = {.state = state};
    (void)TEXT_COPY(outcome.error, result);
    task->ended(task->slot, &outcome, &none);
}

static void begin(void *self)
{
    const struct party_task *task = ((struct device_party *)self)->task;
    if (task->ports->devices.begin != NULL) task->ports->devices.begin(task->ports->ctx, &task->verb);
    else end(task, VERB_STATE_FAILED, "this manager has no devices");
}

static void cancel(void *self)
{
    const struct party_task *task = ((struct device_party *)self)->task;
    task->ports->devices.cancel(task->ports->ctx, task->cluster);
}

static void run(void *self, struct mono now)
{
    const struct party_task *task = ((struct device_party *)self)->task;
    char buffer[FSM_TEXT_SIZE];
    struct text result = TEXT_ON(buffer);
    enum verb_state state = task->ports->devices.state(task->ports->ctx, task->cluster, &result);
    if (state != VERB_STATE_RUNNING) {
        end(task, state, buffer);
    } else if (party_left_ms(task, now) <= 0) {
        cancel(self);
        end(task, VERB_STATE_UNKNOWN, "its program did not end when it was killed");
    }
}

static bool is_ending(const void *self)
{
    (void)self;
    return false;
}

/* It holds nothing on the server, and no position. */
static void leave(void *self)
{
    (void)self;
}

static void positions(const void *self, fsm_position_fn *each, void *arg)
{
    (void)self;
    (void)each;
    (void)arg;
}

const struct party party_device = {make, free, begin, run, cancel, is_ending, leave, positions};
