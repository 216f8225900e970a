/* The cluster file of an NDB cluster. Private to config/. */
#ifndef REGENT_CONFIG_CLUSTER_NDB_H
#define REGENT_CONFIG_CLUSTER_NDB_H

#include "fsm/command.h"
#include "lib/yaml/schema.h"

/* True when the file says "flavour: ndb". */
bool config_is_ndb(const struct yaml_file *file);
/* As schema_read() and schema_print(). */
int config_take_ndb(struct fsm_cluster_spec *to, const struct yaml_file *file, struct err *e) MUST_CHECK;
void config_print_ndb(const struct fsm_cluster_spec *from, FILE *out);

#endif
