/* The members of MariaDB's dialect (mysql/verbs/dialect.h), and what they share. PURE. Private to mysql/mariadb/. */
#ifndef REGENT_MYSQL_MARIADB_VERBS_H
#define REGENT_MYSQL_MARIADB_VERBS_H

#include "model/gtid/gtid.h"
#include "mysql/verbs/verbs.h"

#define MARIADB_CLIENTS                                                                                               \
    "USER NOT IN ('system user', 'event_scheduler') AND COMMAND NOT IN"                                               \
    " ('Binlog Dump', 'Daemon', 'Slave_IO', 'Slave_SQL', 'Slave_worker')"

script_fn maria_enrol, maria_close, maria_salvage, maria_tail, maria_rewind_log,
    maria_adjust, maria_send_freeze, maria_resume_at_freeze, maria_events_on, maria_events_park;

/* SALVAGE: true when the answer is a page of the relay log that was refused or is too long. Asks for a smaller one. */
bool maria_takes_page(struct script *s, enum verb_next *next);
void maria_keep_former(struct script *s, void (*guard)(struct script *s), const char *names);
void maria_search_holder(struct text *sql, bool is_own);
void maria_need(struct text *sql, const char *privileges); /* In a block with "DECLARE missing TEXT;". */

/* Appends "<head> '<channel>' <tail>". */
void maria_add_statement(struct text *sql, const char *head, const char *channel, const char *tail);
void maria_on_channel(struct script *s, const char *action, const char *channel, const char *part);
void maria_change_channel(struct script *s, const char *channel, const char *options);
void maria_start_applier(struct script *s, const char *channel);
void maria_start_until(struct script *s, const char *channel);
void maria_change_source(struct script *s, const char *name, const char *user, const char *password);
void maria_point_link(struct script *s, const struct view_channel *link);
void maria_stop_link(struct script *s, const struct view_channel *link);
void maria_rotate_long_log(struct script *s);
/* A column of SHOW ALL SLAVES STATUS; "": there is no such channel. */
const char *maria_status_of(const struct script *s, const char *channel, const char *column);
bool maria_cannot_open_relay_log(const struct script *s, const struct view_channel *channel);

/* Questions about positions. */
enum script_place maria_place(const struct view_facts *facts, const char *target);
bool maria_has_forgotten(const struct script *s, unsigned c);
bool maria_has_written(const struct script *s);
bool maria_has_own_transactions(const struct script *s);
bool maria_continues_after_own(struct script *s);
bool maria_can_resume(const struct script *s);

/* gaps.c */
bool maria_log_position(struct script *s);
void maria_start_in_gap(struct script *s, const char *channel);

/* verb_own.c */
script_fn maria_judge_own, maria_forget_own, maria_commit_empty;

#endif
