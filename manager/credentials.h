/* The accounts of the servers on this manager: the operator's credentials file, and the copy that `regent cluster
 * accounts --apply` sends.
 *
 * The service may write only to its data directory, so the copy is there, whatever path a client names. The operator's
 * file comes first. Loop thread only. */
#ifndef REGENT_MANAGER_CREDENTIALS_H
#define REGENT_MANAGER_CREDENTIALS_H

#include <limits.h>

#include "lib/base/text.h"
#include "mysql/conn/db.h"
#include "proto/client.h"

/* Keeps the pointer. Without this call there are no copies. */
void credentials_init(const char *data_dir);

/* Where the copy of 'path' belongs. False: there can be none. */
bool credentials_find_copy(const char *path, char copy[PATH_MAX]);

/* Likewise for the seed that `cluster accounts --rotate` keeps from its first stage to its last. */
bool credentials_find_seed(const char *path, const char *group, char seed[PATH_MAX]);
/* True while this manager has such a seed. */
bool credentials_are_rotating(const char *path, const char *group);

/* As db_endpoint_read(); from the copy when the file or its group is missing, or belongs to another user. */
int credentials_read(struct db_endpoint *to, const char *path, const char *group, struct err *e) MUST_CHECK;
/* The same from the group with a suffix, such as [regent-control]. */
int credentials_read_for(struct db_endpoint *to, const char *path, const char *group, const char *suffix,
                         struct err *e) MUST_CHECK;

/* Appends user and password of each account of the cluster, a line each. */
void credentials_list(const struct fsm_cluster *cluster, struct text *to);

/* Appends a group to the copy, unless it is there. Never replaces one: -EEXIST when this manager has another account
 * under that name. Errors hold no secret. */
int credentials_store(const struct client_account *account, struct err *e) MUST_CHECK;

#endif
