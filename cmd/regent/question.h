/* Dry runs, and the question before a command that destroys something or ends a protection. */
#ifndef REGENT_CMD_QUESTION_H
#define REGENT_CMD_QUESTION_H

#include "cmd/regent/run.h"

struct question {
    const struct client_request *request; /* The leader's dry run of it gives the first steps. */
    const char *more_steps;               /* What this program does after that, a line each. May be NULL. */
    const char *verb, *name;              /* "Stop", "db1" */
};

/* True when the command was typed at a prompt, without --yes. */
bool question_is_due(const struct cli *cli);
/* With --dry-run, prints the steps. Typed at a prompt without --yes, prints them to stderr, and asks.
 * Returns CLIENT_MORE when the command is to be carried out, else its exit code. */
enum client_code question_ask(const struct cli *cli, const struct question *q);

#endif
