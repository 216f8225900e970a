/* Servers that leave data out: replication filters, ignored domains, skipped errors. PURE. Private to plan/.
 *
 * Such a server acknowledges rows that it does not keep, and would lack them as master. So it is neither acker nor
 * candidate; and since it is not known what it has left out so far, it is quarantined by a commit, until an operator
 * releases it, best after rebuilding it. Filters that the cluster file declares do not count (fsm/filters.h).
 * A binary log that has failed leaves out everything (plan/binlog.h). */
#ifndef REGENT_PLAN_RULES_FILTER_H
#define REGENT_PLAN_RULES_FILTER_H

#include "plan/rules/work.h"

/* True when it keeps data out of its binary log. */
bool filter_is_unlogged(const struct fsm_cluster *cluster, const struct view_facts *facts);

/* Appends the settings by which 'server', with these 'facts', leaves out data of its cluster. False: there is none. */
bool filter_list(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts, struct text *t);

/* Why 'server', by its last reading, keeps less data than its master: a static text; NULL: it keeps all, or cannot be
 * read. */
const char *filter_problem(const struct work *w, uint8_t server);

/* A visible problem for which an operator cannot vouch: a static text, or NULL. */
const char *filter_distrust(const struct work *w, uint8_t server);

/* Quarantines a member that leaves data out: proposes, and returns true. */
bool filter_set_aside(struct work *w);

/* Why the server with these facts must not replicate, and the cure; NULL: it logs what it applies. */
const char *filter_logging_problem(const struct view_facts *f);

enum { FILTER_EPOCHS_SEEN = 8 }; /* A server reports only its newest reign rows: certainly so many. */

/* True when the server with these facts has the reign row of that epoch. */
bool filter_has_reign(const struct view_facts *f, uint64_t epoch);
/* The highest epoch of which it has that row; 0: none. */
uint64_t filter_last_reign(const struct view_facts *f);
/* True when the master has the reign row of that epoch, and the server with these facts has not. */
bool filter_lacks_reign(const struct work *w, const struct view_facts *f, uint64_t epoch);
/* True when 'server' has not executed the reign row of an ended plan, and another server has. */
bool filter_lacks_earlier_reign(const struct work *w, uint8_t server);

#endif
