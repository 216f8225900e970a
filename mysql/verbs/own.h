/* What the flavours share in the verbs for a replica's own transactions (plan/repair/kind_neutralise.c). PURE. */
#ifndef REGENT_MYSQL_VERBS_OWN_H
#define REGENT_MYSQL_VERBS_OWN_H

#include "mysql/verbs/verbs.h"

enum { OWN_STAGE_ASKED = 1u << 0, OWN_STAGE_FREE = 1u << 3 }; /* The latter: the first bit that is left. */

/* Asks for the judgement of the transactions that 'u' names. The next decision calls script_take_own(). */
enum verb_next script_ask_own(struct script *s, struct undo *u);
/* Puts the answer into outcome.own. */
void script_take_own(struct script *s);

/* FORGET_OWN. The receiver stays as it is, so an acker keeps its relay log, and still acknowledges. */
bool script_may_apply(const struct script *s); /* True when the applier could write to the binary log. */
script_fn script_hold_applier;
script_fn script_resume_applier; /* Ends the verb. */

#endif
