/* The steps of a dry run with codes, for a client that shows a warning differently from the rest. */
#ifndef REGENT_MANAGER_OPS_STEPS_H
#define REGENT_MANAGER_OPS_STEPS_H

#include <jansson.h>

/* Adds "step_details" to the answer of a dry run, and leaves any other answer as it is. */
void steps_add_details(json_t *answer);

#endif
