/* Shared by the commands: send one request to the group, show its answer or report its failure. */
#ifndef REGENT_CMD_RUN_H
#define REGENT_CMD_RUN_H

#include <jansson.h>

#include "cmd/regent/commands.h"
#include "cmd/regent/outcome.h"
#include "proto/client/ask.h"

/* Does what the row of the command says. Returns the exit code. */
enum client_code run_command(const struct cli *cli);

/* Fills the request of the command from its arguments and options. Returns CLIENT_OK, or an exit code after an error on
 * stderr. */
enum client_code take_request(const struct cli *cli, struct client_request *r);

/* Sends a read. '*json' gets its answer, also a stale one, to be released; or NULL. Reports a failure, and returns the
 * exit code. */
enum client_code ask_read(const struct cli *cli, struct client_request *r, json_t **json);

/* The exit code for 0 or a negative errno. After an error it prints the text of 'e'. */
enum client_code exit_code_of(int rv, const struct err *e);
/* Prints the text of an answer that is not OK to stderr, with the command's name. Returns its code, as an exit code. */
enum client_code print_failure(const struct client_answer *a);

/* The answer's JSON as an object to be released, or NULL after an error on stderr when it is no JSON object. That of
 * a failure gets "error" and "code". */
json_t *answer_json(const struct client_answer *a);

/* Prints for --json: one object, indented, with a newline. */
void print_json(json_t *json);

/* Starts an asker for cli->connect. False after reporting an error (exit code 2). */
bool start_asker(const struct cli *cli, struct asker *k);

/* Sends a request that needs nothing but a cluster's name (or ""). Returns its JSON, to be released, or NULL. '*a' has
 * code and text, and holds no memory. */
json_t *ask_about(struct asker *k, enum client_op op, const char *cluster, struct client_answer *a);
/* The same over a connection of its own. */
json_t *ask_once_about(const struct cli *cli, enum client_op op, const char *cluster, struct client_answer *a);
/* Asks the manager at 'address', and no other. '*a' is always filled: client_answer_fini() it. */
void ask_manager(struct asker *k, const char *address, const struct client_request *r, struct client_answer *a);

/* Requests a change, and follows it to the end that the command's row names. Prints its steps, or with --json its
 * result. Returns the exit code. */
enum client_code ask_change(const struct cli *cli, const struct client_request *r);
/* The same for the request that the command line gives, or its dry run. */
enum client_code run_change(const struct cli *cli);

/* Copies a name of the command line into a field of a request. False after reporting that it is too long. */
bool take_name(char to[FSM_NAME_SIZE], const char *name);

/* Checks the servers of a cluster file before it is declared, when this host can read them. True, with the points on
 * stderr, when one hinders a failover, the cluster is not declared yet, and a person at a terminal declares it. */
bool check_before_add(const struct cli *cli, const struct fsm_cluster_spec *spec);
/* The findings of `cluster check` for a cluster that is not managed, to be released. NULL: no login can be read. */
json_t *check_servers(const struct cli *cli, const struct fsm_cluster_spec *spec, bool tries_accounts, struct err *e);
/* Says on stderr that `cluster confirm` is needed, if the findings show that. */
void check_warn_of_boot(const struct fsm_cluster_spec *spec, json_t *findings);
/* `cluster accounts --apply` for a declaration. */
enum client_code create_accounts_of(const struct cli *cli, const struct fsm_cluster_spec *spec);

#endif
