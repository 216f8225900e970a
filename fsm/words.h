/* What the identifiers of plans and jobs mean, in an operator's words. These are only shown, never stored. PURE.
 *
 * An identifier without words, such as one of a newer manager, is returned as it is. */
#ifndef REGENT_FSM_WORDS_H
#define REGENT_FSM_WORDS_H

#include "fsm/state.h"

/* A step of that kind of plan, while it runs ("fencing the old master") and afterwards. */
const char *words_doing(const char *plan, const char *step);
const char *words_done(const char *plan, const char *step);
/* Why a plan with that verdict has begun. "": the plan needs no explanation. */
const char *words_cause(const char *verdict);
const char *words_fence(const char *fence);
/* Fits before "on db1". */
const char *words_verb(const char *verb);
const char *words_job_step(const char *step);
/* Of a server or a manager. */
const char *words_role(const char *role);

enum { WORDS_BY_SIZE = FSM_BY_SIZE + sizeof(" (API)") };
/* The operator of fsm_command.by: "jane (API)", "root (certificate operator)", "root". Returns 'buffer'. */
const char *words_by(const char *by, char buffer[WORDS_BY_SIZE]);

#endif
