/* Other programs that the command runs on this machine. */
#ifndef REGENT_CMD_PROGRAM_H
#define REGENT_CMD_PROGRAM_H

#include <limits.h>

#include "lib/subprocess.h"

/* A program of Regent lies beside this one in a build, and in the search path or an sbin once it is installed. */
void program_find(const char *name, char path[PATH_MAX]);

#endif
