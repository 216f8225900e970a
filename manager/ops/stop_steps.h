/* The dry run of `server stop`, which the command line and the API each make of several requests. */
#ifndef REGENT_MANAGER_OPS_STOP_STEPS_H
#define REGENT_MANAGER_OPS_STOP_STEPS_H

#include <jansson.h>

#include "lib/base/text.h"

enum { STOP_STEPS_SIZE = 512 };

/* 'cluster' and 'server' are parts of a status. False: the server is in maintenance already. */
bool stop_needs_maintenance(json_t *cluster, json_t *server);
/* Appends the steps that follow those of the maintenance, one a line. */
void stop_add_steps(json_t *cluster, json_t *server, bool restarts, struct text *t);

#endif
