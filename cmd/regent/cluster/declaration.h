/* A cluster's declaration as the managers send it in JSON: `cluster show` and `state export` print it, `state import`
 * reads it back. And a new one, as `cluster check` and `cluster import` write it. */
#ifndef REGENT_CMD_DECLARATION_H
#define REGENT_CMD_DECLARATION_H

#include <jansson.h>

#include "fsm/command.h"
#include "lib/base/err.h"

/* False when it is no declaration; its content is checked by the group. */
bool declaration_read(json_t *declaration, struct fsm_cluster_spec *spec);

/* A cluster is registered as it runs, so this gives 'spec' the present master and backup. True: a role has changed. */
bool declaration_take_present_roles(json_t *declaration, struct fsm_cluster_spec *spec);

/* The cluster as the managers would hold it before its enrolment. */
void declaration_apply(const struct fsm_cluster_spec *spec, struct fsm_cluster *cluster);

/* What a cluster file has when nothing else is given. It is named after 'path', which may be NULL. */
void declaration_begin(struct fsm_cluster_spec *spec, const char *path);
/* The keys of `cluster show --json`, without those that only a group knows. */
json_t *declaration_json(const struct fsm_cluster_spec *spec);
/* Never replaces a file: an operator may have edited it. */
int declaration_write(const struct fsm_cluster_spec *spec, const char *path, struct err *e) MUST_CHECK;
void declaration_print_written(const struct fsm_cluster_spec *spec, const char *path);

#endif
