/* Which options of mysqld an operator may declare for a cluster. PURE.
 *
 * mysqld also takes abbreviations, and prefixes such as skip. They cannot get round these rules, because an agent
 * writes only the exact names that its mysqld lists (agent/options/help.h). */
#ifndef REGENT_MODEL_SETTABLE_H
#define REGENT_MODEL_SETTABLE_H

#include "fsm/options_list.h"

/* Why no value of that option can be declared: a static text, or NULL. */
const char *settable_find_refusal(const char *name);
/* False: 'why' names the first option of the list that is refused, with the reason. */
bool settable_check(const char *list, struct text *why) MUST_CHECK;
/* True when the result of a statement depends on it, and the binary log lacks its value. 'option' may have "=VALUE". */
bool settable_changes_statements(const char *option);
/* Likewise for DDL, which is logged as a statement in every format. */
bool settable_changes_ddl(const char *name);
/* Reads a whole number as mysqld does, with K, M, G or T behind it. */
bool settable_parse_size(const char *value, uint64_t *number);

#endif
