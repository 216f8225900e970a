/* Scheduled events: the part of the probe that reads them. PURE.
 *
 * On a replica MariaDB stores each replicated event as SLAVESIDE_DISABLED, also one that is switched off on the master,
 * and keeps it so when the replica becomes a master. Only the old master knows which events the new one must run. So
 * each probe of a living master reads the set of its events that are off; verb_events.c uses it. */
#ifndef REGENT_MYSQL_MARIADB_EVENTS_H
#define REGENT_MYSQL_MARIADB_EVENTS_H

#include "lib/base/text.h"
#include "model/view.h"
#include "mysql/result.h"

/* One statement, with ';'. It does not fail when the account may not read mysql.event: then events are not known. */
extern const char events_probe[];

/* Appends an SQL condition that is true for a row of mysql.event in a set such as view_events.off. */
void events_add_is_in(struct text *sql, const char *keys);

#endif
