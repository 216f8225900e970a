/* `regent cluster accounts --rotate`: what its files share. docs/internals/privileges.md has the reasons.
 *
 * The operator's machine leads (run_rotate.c). All that needs a password is a step of `regent` on a manager's host
 * (rotation_host.c), called over SSH with an order on its standard input:
 *
 *     {step, manager, config, seed, file, group, other_files: {cluster that has this group, and is left out: path},
 *      clusters: [{name, flavour, is_origin, servers: [{name, address}], channels: [name]}], masters: {cluster: name}}
 *
 * An origin gets the statements, and the other clusters get them by replication. */
#ifndef REGENT_CMD_ROTATION_H
#define REGENT_CMD_ROTATION_H

#include "cmd/regent/run.h"
#include "mysql/accounts.h"
#include "mysql/conn/db.h"

#define ROTATION_STEP_OPTION "--rotation-step"

enum { ROTATION_ACCOUNTS_MAX = 512 };

/* The accounts of one credentials file. The first one controls. Holds secrets. */
struct rotation_accounts {
    unsigned n;
    char groups[ROTATION_ACCOUNTS_MAX][ACCOUNTS_GROUP_SIZE];
    struct db_endpoint logins[ROTATION_ACCOUNTS_MAX];
    struct account old[ROTATION_ACCOUNTS_MAX], next[ROTATION_ACCOUNTS_MAX];
};

/* run_rotate.c */
enum client_code run_rotation(const struct cli *cli);

/* rotation_scope.c. Asks the leader for the clusters that share their accounts with 'cluster'. Returns the order from
 * "file" on, with "managers": [{name, address}]; or NULL, and '*a' says why. */
json_t *rotation_find_scope(struct asker *k, const char *cluster, struct client_answer *a);

/* rotation_host.c. The whole program for ROTATION_STEP_OPTION. */
int rotation_run_step(void);
/* Gives the new passwords to this machine's own file, if it has those of the manager that reported 'fingerprint'. */
int rotation_switch_here(json_t *order, const char *fingerprint, struct err *e) MUST_CHECK;

/* rotation_servers.c */
typedef int rotation_fn(json_t *order, const struct rotation_accounts *accounts, struct err *e);
rotation_fn rotation_check_old; /* Each server takes the present passwords, and could take second ones. */
rotation_fn rotation_add;       /* The origins get the new passwords. Fails until each server takes them. */
rotation_fn rotation_discard;

#endif
