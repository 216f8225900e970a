/* Runs a procedure (manager/ops/procedure/procedure.h) from the command line, and prints how far it is. */
#ifndef REGENT_CMD_FOLLOW_H
#define REGENT_CMD_FOLLOW_H

#include "cmd/regent/run.h"

/* Prints the steps to 'out' (NULL: nowhere), and to stderr failures and the maintenance around a job. Returns the exit
 * code. '*result', if that is wanted, gets the JSON of the command, to be released, or NULL. */
enum client_code follow(const struct cli *cli, enum command_end end, const struct client_request *r, FILE *out,
                        json_t **result);

/* Prints nothing. Returns the JSON, also of a refusal, to be released, or NULL. '*a' has code and text, and holds no
 * memory. Unlike asker_ask(), it repeats a request that has come too early. */
json_t *ask_patiently(struct asker *k, enum command_end end, const struct client_request *r, struct client_answer *a);
/* The same for the dry run of 'r', over a connection of its own. */
json_t *ask_dry_run(const struct cli *cli, enum command_end end, const struct client_request *r,
                    struct client_answer *a);

#endif
