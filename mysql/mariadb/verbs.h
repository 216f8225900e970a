/* The members of MariaDB's dialect (mysql/verbs/dialect.h), and what they share. PURE. Private to mysql/mariadb/. */
#ifndef REGENT_MYSQL_MARIADB_VERBS_H
#define REGENT_MYSQL_MARIADB_VERBS_H

#include "gtid/gtid.h"
#include "mysql/verbs/verbs.h"

#define MARIADB_CLIENTS                                                                                               \
    "USER NOT IN ('system user', 'event_scheduler') AND COMMAND NOT IN"                                               \
    " ('Binlog Dump', 'Daemon', 'Slave_IO', 'Slave_SQL', 'Slave_worker')"

script_fn mariadb_enrol, mariadb_close, mariadb_salvage, mariadb_tail, mariadb_rejoin,
    mariadb_adjust, mariadb_send_freeze, mariadb_resume_at_freeze, mariadb_events_on, mariadb_events_park;

/* SALVAGE: true when the answer is a page of the relay log that was refused or is too long. Asks for a smaller one. */
bool mariadb_takes_page(struct script *s, enum verb_next *next);
void mariadb_keep_former(struct script *s, void (*guard)(struct script *s), const char *names);
void mariadb_search_holder(struct text *sql, bool is_own);
void mariadb_need(struct text *sql, const char *privileges); /* In a block with "DECLARE missing TEXT;". */

/* Appends "<head> '<channel>' <tail>". */
void mariadb_add_statement(struct text *sql, const char *head, const char *channel, const char *tail);
void mariadb_on_channel(struct script *s, const char *action, const char *channel, const char *part);
void mariadb_change_channel(struct script *s, const char *channel, const char *options);
void mariadb_start_applier(struct script *s, const char *channel);
void mariadb_change_source(struct script *s, const char *name, const char *user, const char *password);
void mariadb_rotate_long_log(struct script *s);

/* Questions about positions. */
enum script_place mariadb_place(const struct view_facts *facts, const char *target);
bool mariadb_has_forgotten(const struct script *s, unsigned c);
bool mariadb_has_written(const struct script *s);
bool mariadb_has_own_transactions(const struct script *s);
bool mariadb_can_resume(const struct script *s);

#endif
