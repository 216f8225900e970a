/* The unit of mysqld, and the command that it runs. */
#ifndef REGENT_AGENT_UNIT_H
#define REGENT_AGENT_UNIT_H

#include "fsm/types.h"
#include "lib/base/err.h"

enum { UNIT_OPTIONS_SIZE = 4096 };

/* What the unit does not say is empty. */
struct unit {
    char name[FSM_NAME_SIZE];
    bool is_loaded; /* Else it is masked, or made of an init script, and only its name is known. */
    char user[FSM_NAME_SIZE];
    char program[FSM_PATH_SIZE];
    char defaults_file[FSM_PATH_SIZE], extra_file[FSM_PATH_SIZE], group_suffix[FSM_PATH_SIZE];
    char options[UNIT_OPTIONS_SIZE]; /* The others: "--basedir=/usr --port=3307 ". */
};

/* Reads the first of 'names' (ends with NULL) that is loaded. Without one, as in an upgrade of the package, or when
 * systemd does not answer, what is known stays. Fails only for a command that is too long. */
int unit_read(struct unit *unit, const char *const *names, struct err *e) MUST_CHECK;

#endif
