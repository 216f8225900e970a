/* MySQL's module of mysql/flavour.h, and the functions of its other files. PURE.
 *
 * No name begins with mysql_: those belong to the client library. */
#ifndef REGENT_MYSQL_MYSQL_MODULE_H
#define REGENT_MYSQL_MYSQL_MODULE_H

#include "mysql/flavour.h"

extern const struct flavour flavour_mysql;
extern const struct dialect dialect_mysql;
extern const char my_session_settings[];
bool my_is_untested(const char *version); /* Also for NDB. */

#define MY_SET_NAMES "SET NAMES utf8mb4 COLLATE utf8mb4_general_ci;\n"

/* Words for a request that is written before the version is known. A server since version 'since' runs the comment,
 * and skips the rest of the line; an older one skips two comments. */
#define MY_SINCE(since, newer, older) "/*!" #since " " newer " # */ " older " /*\n*/"

/* Of the stored procedures: raise it when one is added, or probe_1 gains a column. An older probe_1 counts only those
 * of its own release, so without this nothing would be found missing. */
enum { MY_PROCEDURES_VERSION = 3 };

/* Inside probe_1 a session is listed under the definer, the control account. So a session that only probes holds a
 * user lock of this name, and is not ended with the control sessions. */
#define MY_PROBE_LOCK(id) "CONCAT('regent.probe.', " id ")"

/* Members of flavour_mysql and dialect_mysql (probe.c). */
void probe_mysql_write(struct text *sql);
void probe_mysql_write_again(const struct view_facts *last, struct text *sql);
void probe_mysql_write_binlog(struct text *sql);
void probe_mysql_write_for_verb(struct text *sql, const struct verb *verb, bool with_events);
bool probe_mysql_is_answered(const struct db_result *result);
enum view_outcome probe_mysql_read(const struct db_result *result, struct view_facts *facts, struct text *error);

/* Members of flavour_mysql for the commands that an operator runs on a cluster. */
void survey_mysql_write(const struct view_facts *facts, struct text *sql);
extern const char survey_mysql_tables[];
void survey_mysql_login(enum survey_account account, struct text *sql); /* accounts.c */
void accounts_mysql_grant(const struct account *account, enum survey_account kind, struct text *sql);
void release_mysql_write(const struct release *release, enum release_part part, struct text *sql);

/* The privileges that the control account needs on a server, as a query with the column p. */
#define ENROL_MYSQL_PRIVILEGES                                                                                        \
    "SELECT 'RELOAD' AS p UNION SELECT 'PROCESS' UNION SELECT 'REPLICATION CLIENT' UNION SELECT 'CONNECTION_ADMIN'"   \
    " UNION SELECT 'SYSTEM_USER' UNION SELECT 'SYSTEM_VARIABLES_ADMIN' UNION SELECT 'REPLICATION_SLAVE_ADMIN' UNION"  \
    " SELECT 'EVENT'"

#endif
