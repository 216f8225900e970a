/* Other programs that the command runs on this machine. */
#ifndef REGENT_CMD_PROGRAM_H
#define REGENT_CMD_PROGRAM_H

#include <limits.h>

#include "lib/base/err.h"

/* A program of Regent lies beside this one in a build, and in the search path or an sbin once it is installed. */
void program_find(const char *name, char path[PATH_MAX]);

/* Runs it with 'input' on its stdin, and our stdout and stderr. Returns its exit code, or a negative errno. */
int program_run(const char *const *argv, const char *input, struct err *e) MUST_CHECK;

#endif
