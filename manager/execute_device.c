/* The party that performs POWER_OFF: it leaves that to the manager's devices (manager/ports.h), and waits. */
#include "manager/execute_party.h"

/* Also after DONE 'error' has the device's answer. */
static void end(const struct party_task *task, enum verb_state state, const char *result)
{
    static const struct view_reading none;
    struct verb_outcome outcome = {.state = state};
    (void)TEXT_COPY(outcome.error, result);
    task->ended(task->slot, &outcome, &none);
}

void party_device_begin(const struct party_task *task)
{
    if (task->ports->devices.begin != NULL) task->ports->devices.begin(task->ports->ctx, &task->verb);
    else end(task, VERB_STATE_FAILED, "this manager has no devices");
}

void party_device_cancel(const struct party_task *task)
{
    task->ports->devices.cancel(task->ports->ctx, task->cluster, task->server);
}

void party_device_run(const struct party_task *task, struct mono now)
{
    char buffer[FSM_TEXT_SIZE];
    struct text result = TEXT_ON(buffer);
    enum verb_state state = task->ports->devices.state(task->ports->ctx, task->cluster, task->server, &result);
    if (state != VERB_STATE_RUNNING) {
        end(task, state, buffer);
    } else if (party_left_ms(task, now) <= 0) {
        party_device_cancel(task);
        end(task, VERB_STATE_UNKNOWN, "its program did not end when it was killed");
    }
}
