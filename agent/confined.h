/* A mysqld under AppArmor or SELinux, which keep it out of the directories that the agent adds. */
#ifndef REGENT_AGENT_CONFINED_H
#define REGENT_AGENT_CONFINED_H

#include "agent/site.h"

/* Prints what confines the server, and the lines that its directories need; else nothing. 'mysqld': 0 or less when it
 * does not run. */
void confined_check(const struct site *site, pid_t mysqld, FILE *out);

/* Gives 'path', with all in it, the SELinux label of the data directory, if that has one. A new directory has the label
 * of its parent, and a file keeps its own when it is moved. A failure is logged: SELinux may not enforce. */
void confined_label(const struct site *site, const char *path);

#endif
