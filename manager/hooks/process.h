/* One run of the program of a hook or a device: its message on stdin, in a process group of its own.
 *
 * The whole group is killed when the program has ended, or its time is over. Nothing here blocks: the owner polls. */
#ifndef REGENT_MANAGER_HOOKS_PROCESS_H
#define REGENT_MANAGER_HOOKS_PROCESS_H

#include <jansson.h>

#include "config/config.h"
#include "lib/subprocess.h"

enum {
    PROCESS_POLL_MS = 5,
    PROCESS_EXIT_VETO = 1,
    PROCESS_EXIT_RETRY = 75, /* EX_TEMPFAIL */
};

/* All zero: none runs. It must not move while it does. */
struct process {
    struct subprocess child;
    uint32_t timeout_ms;
    bool is_line_over;
    char line[200], line_before[200]; /* The last ones of its output. */
    /* When it has ended. */
    char result[FSM_TEXT_SIZE + 128]; /* "exit code 1: its last line" */
    size_t status_len;                /* Of its first part, which has nothing of the output. */
};

/* Starts it. When that fails, it has ended already. 'pid_socket': that of its guard (guard.h), or 0. */
void process_start(struct process *process, const struct config_hook *hook, json_t *message, int pid_socket);
/* The same for a program without arguments that reads 'input', which may be secret. */
void process_start_plain(struct process *process, const char *program, const char *input, uint32_t timeout_ms,
                         int pid_socket);
/* True when it has ended. */
bool process_poll(struct process *process);
/* Fails when the program of a hook cannot be executed. */
int process_check(const struct config_hook *hook, struct err *e) MUST_CHECK;

#endif
