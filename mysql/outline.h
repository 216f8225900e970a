/* The statements of a verb as an operator reads them in a dry run: without guards, readings and passwords. PURE. */
#ifndef REGENT_MYSQL_OUTLINE_H
#define REGENT_MYSQL_OUTLINE_H

#include "lib/base/text.h"
#include "model/verb.h"

/* Appends one a line, for a server with these 'facts'; "..." stands for values that are secret or not known yet. */
void verb_outline(enum fsm_flavour flavour, const struct verb *verb, const struct view_facts *facts, struct text *sql);

#endif
