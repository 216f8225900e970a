/* One run of the program of a device, by the protocol of ClusterLabs' fence agents: options and action as key=value
 * lines on stdin, the answer as exit code. Nothing here blocks: the owner polls. */
#ifndef REGENT_MANAGER_HOOKS_DEVICE_H
#define REGENT_MANAGER_HOOKS_DEVICE_H

#include "config/device.h"
#include "manager/hooks/guard.h"
#include "manager/hooks/process.h"

enum { DEVICE_POLL_MS = 10, DEVICE_EXIT_ON = 0, DEVICE_EXIT_OFF = 2 };

enum device_action { DEVICE_STATUS, DEVICE_OFF };

/* All zero: none runs. */
struct device_run {
    struct config_device device; /* The owner reads it, and wipes it by device_forget(). */
    struct process process;
    struct guard guard;
    /* When it has ended, with process.child.exit_code. */
    bool says_off;              /* In words: programs also end with 2 when they are called wrongly. */
    char result[FSM_TEXT_SIZE]; /* "exit code 1: its last line", without the values of the options. */
};

/* Starts run->device. When that fails, it has ended already. `off` is killed when device_poll() is not called for
 * GUARD_MS. */
void device_start(struct device_run *run, enum device_action action, uint32_t limit_ms);
/* True when it has ended, or none runs. */
bool device_poll(struct device_run *run);
/* Kills it if it runs, and wipes its secrets. device_poll() then finds its end. */
void device_forget(struct device_run *run);

#endif
