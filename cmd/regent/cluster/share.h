/* Sends groups of a credentials file on this host to every manager (manager/credentials.h). */
#ifndef REGENT_CMD_SHARE_H
#define REGENT_CMD_SHARE_H

#include "cmd/regent/commands.h"

/* The groups are spec->group with each of the suffixes. Prints a line for each manager. Can be repeated, also with more
 * groups. CLIENT_FAILED when a manager lacks them afterwards. Without a group of managers it says what to do, and
 * returns CLIENT_OK: accounts may be created before the managers are. */
enum client_code share_accounts(const struct cli *cli, const struct fsm_cluster_spec *spec, const char *const *suffixes,
                                unsigned suffixes_n);

/* For passwords that were just drawn. -EEXIST when the managers use others under the same file and group: a new file
 * would hide this host's copy of them. When the managers cannot tell, such a copy is reason enough. */
int share_check_unused(const struct cli *cli, const struct fsm_cluster_spec *spec, struct err *e) MUST_CHECK;

#endif
