/* Fills the {placeholders} of a shell command so that their values stay text.
 *
 * A value that means nothing to a shell is pasted, as orchestrator does it. Any other never enters the command: the
 * shell takes it from a variable. So a misjudged quote can garble a value, but cannot execute it. */
#ifndef REGENT_CONFIG_FOREIGN_PLACEHOLDERS_H
#define REGENT_CONFIG_FOREIGN_PLACEHOLDERS_H

#include "lib/base/text.h"

struct placeholder {
    const char *name;     /* With its braces. NULL ends a list. */
    const char *variable; /* The caller exports it. */
    const char *value;    /* NULL: the placeholder stays as it is. */
};

/* False when the result does not fit, or the command is nested too deeply. */
bool placeholders_fill(const char *command, const struct placeholder *list, struct text *to) MUST_CHECK;

/* True for a text that a shell takes as it is, with or without quotes. */
bool placeholders_is_plain(const char *value);

#endif
