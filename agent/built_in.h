/* The paths that are compiled into a mysqld. Each system builds it with others. */
#ifndef REGENT_AGENT_BUILT_IN_H
#define REGENT_AGENT_BUILT_IN_H

#include "agent/tree.h"
#include "fsm/types.h"

struct built_in {
    char asked[PATH_SIZE];        /* Program and version. */
    char option_files[PATH_SIZE]; /* In the order of their reading, with blanks between them. */
    char datadir[PATH_SIZE], socket[FSM_PATH_SIZE];
};

/* Asks the program, once for each version. */
int built_in_read(struct built_in *b, const char *program, const char *version, struct err *e) MUST_CHECK;

#endif
