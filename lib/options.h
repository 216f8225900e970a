/* Reads a command line in its order, with getopt_long().
 *
 * An option must be written in full: --acc must not accept a loss, and a new option must not break a script. */
#ifndef REGENT_OPTIONS_H
#define REGENT_OPTIONS_H

#include <getopt.h>

#include "lib/base/err.h"

enum {
    OPTIONS_END = -1,
    OPTIONS_WORD = 1, /* No option: 'value' has it. */
    OPTIONS_UNKNOWN = '?',
    OPTIONS_NO_VALUE = ':',
    OPTIONS_FIRST = 256, /* The lowest 'val' of an option without a letter. */
};

struct options {
    int argc;
    char **argv;
    const struct option *known;
    const char *letters; /* Of short options, as for getopt(), or NULL. May change between calls. */
    /* Of the last call. */
    const char *word, *value;
    int index;           /* Of a long option, in 'known'. */
    bool has_only_words; /* After "--". */
};

/* The 'val' or letter of the next option, or one of the above; for the two errors 'e' has a message. */
int options_next(struct options *o, struct err *e);

#endif
