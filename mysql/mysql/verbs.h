/* The members of MySQL's dialect (mysql/verbs/dialect.h), and what they share. PURE. For mysql/mysql/ and ndb/. */
#ifndef REGENT_MYSQL_MYSQL_VERBS_H
#define REGENT_MYSQL_MYSQL_VERBS_H

#include "mysql/verbs/verbs.h"

#define MY_CLIENTS                                                                                                    \
    "USER NOT IN ('system user', 'event_scheduler') AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon')"
/* With PRIVILEGE_CHECKS_USER, the process list shows appliers under that account. */
#define MY_APPLIERS                                                                                                   \
    "(SELECT IFNULL(PROCESSLIST_ID, 0) FROM performance_schema.threads WHERE NAME RLIKE"                              \
    " '/(slave|replica)_(sql|worker)$')"
#define MY_NOT_COMMITTING                                                                                             \
    "IFNULL(STATE, '') NOT IN ('waiting for handler commit', 'Waiting for semi-sync ACK from replica',"               \
    " 'Waiting for semi-sync ACK from slave')"

/* Around a write on a closed server. read_only stays on meanwhile. */
#define MY_LIFT "CALL regent.lift_1();\n"
#define MY_RESTORE "CALL regent.restore_1();\n"

/* A hash of 32 bits stands for an event's name in view_events.off. */
#define MY_EVENT_KEY "HEX(CRC32(CONCAT(EVENT_SCHEMA, '.', EVENT_NAME)))"

script_fn my_enrol, my_close, my_salvage, my_tail, my_rewind_log, my_adjust, my_send_freeze, my_events_on,
    my_events_park;
script_fn my_install; /* The schema regent with its local tables and its procedures. */
script_fn my_event_answered, my_acknowledge_answered, my_restore_workers, my_workers_restored; /* Without facts. */

void my_add_fence(struct script *s); /* Writes the fence row if there is none, and takes the control session. */
/* A status variable in the last probe; "": the server has none of that name. */
const char *my_status(const struct script *s, const char *name);

/* dialect.c */
void my_add_deadline(struct script *s); /* An expression: the verb's deadline by the server's clock. */
void my_guard(struct script *s, bool is_taken, const char *lock);
void my_signal_unless(struct script *s, const char *condition, int code);
void my_kill(struct script *s, const char *where);
void my_store(struct script *s);
bool my_has_written(const struct script *s);

/* cascades.c */
bool my_loads_cascades(struct script *s);

/* holder.c */
void my_search_holder(struct text *sql, bool is_own);

/* Statements about channels. 'part' names a thread; "": both. */
void my_start_with_workers(struct script *s, const char *channel, const char *part, unsigned workers_n);
void my_on_channel(struct script *s, const char *action, const char *channel, const char *part);
void my_end_half(struct script *s, const char *channel);
void my_start_applier(struct script *s, const char *channel);
void my_change_source(struct script *s, const char *channel, const char *user, const char *password);
void my_point_link(struct script *s, const struct view_channel *link);
void my_stop_link(struct script *s, const struct view_channel *link);
/* The two halves of a CHANGE to the verb's source. Options between them end with a comma. */
void my_begin_change(struct script *s, const char *user, const char *password, bool is_new);
void my_end_change(struct script *s, const char *channel, bool keeps_positioning);

/* verb_rejoin.c, before a reset of the binary log. The number of its next file is in the answer to that request. */
script_fn my_ask_for_file;
bool my_next_file(const struct script *s, uint64_t *number);
void my_need_tags(struct script *s, const char *position); /* Refuses when gtid_purged could not be set to it. */

/* verb_salvage.c */
bool my_has_forgotten(const struct script *s, unsigned c);
script_fn my_execute_relay_log;

/* verb_own.c */
script_fn my_judge_own, my_forget_own, my_commit_empty;

#endif
