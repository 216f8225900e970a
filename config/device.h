/* The file of a device that powers off a host (F4): key=value lines, in a directory of each manager.
 *
 * It is no YAML, so that a password needs no quoting, and no error shows one. It is read at each use. */
#ifndef REGENT_CONFIG_DEVICE_H
#define REGENT_CONFIG_DEVICE_H

#include "fsm/state.h"
#include "lib/base/err.h"

enum { CONFIG_DEVICE_FILE_MAX = 4096, CONFIG_DEVICE_MIN_MS = 1000, CONFIG_DEVICE_MAX_MS = 300000 };

struct config_device {
    char program[FSM_PATH_SIZE];
    uint32_t limit_ms;
    char manager[FSM_NAME_SIZE];              /* It runs on the same host; may be empty. */
    char options[CONFIG_DEVICE_FILE_MAX + 2]; /* For the program: lines key=value, each with its end. Secret. */
};

/* Reads the device 'name' of 'dir'. The caller wipes '*device' after use; after an error it is all zero. */
int config_read_device(struct config_device *device, const char *dir, const char *name, struct err *e) MUST_CHECK;

#endif
