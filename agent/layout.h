/* Where the files of the installed server are, by its options, for those who replace its data. */
#ifndef REGENT_AGENT_LAYOUT_H
#define REGENT_AGENT_LAYOUT_H

#include "agent/site.h"

/* True when the data cannot be replaced; 'e' then says why, and what to do. 'store' may be empty. */
bool layout_has_problem(const struct site *site, const char *store, struct err *e);

/* Copies into 'to' those files of the data directory that belong to this host, and that no copy has. */
int layout_keep_own(const struct site *site, const char *to, struct err *e) MUST_CHECK;
/* Creates the directories that the options name, and a new data directory lacks. */
int layout_make_directories(const struct site *site, struct err *e) MUST_CHECK;

/* The binary and relay logs outside of the data directory go into a directory 'name' beside them, come back from it,
 * or are deleted with it. */
int layout_move_logs(const struct site *site, const char *name, struct err *e) MUST_CHECK;
int layout_return_logs(const struct site *site, const char *name, struct err *e) MUST_CHECK;
int layout_remove_logs(const struct site *site, const char *name, struct err *e) MUST_CHECK;
/* True when such a directory has any; 'found' gets the first. */
bool layout_find_logs(const struct site *site, const char *name, struct path *found);

#endif
