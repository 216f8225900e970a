/* Shared by the scripts of verbs. PURE. Only for mysql/verbs/ and the modules of flavours.
 *
 * Every request ends with the probe. So each answer has the facts for the next decision, and an effect counts only when
 * the server shows it. */
#ifndef REGENT_MYSQL_VERBS_VERBS_H
#define REGENT_MYSQL_VERBS_VERBS_H

#include "model/words.h"
#include "mysql/binlog/undo.h"
#include "mysql/verbs/dialect.h"

/* Error numbers that the guard signals; far above those of the servers, below 2^15. */
enum script_guard {
    GUARD_NO_LOCK = 30001,   /* This session does not hold regent.control, or would write to the binlog. */
    GUARD_STALE = 30002,     /* A greater token is stored, or the verb's own with a greater term. */
    GUARD_NO_TOKEN = 30003,  /* Token and term of the verb are not stored. */
    GUARD_IDENTITY = 30004,  /* The server is not the expected one. */
    GUARD_LATE = 30005,      /* The deadline has passed on the server's clock. */
    GUARD_NOT_ENROLLED = 30006,
    GUARD_LOCK_BUSY = 30007, /* GET_LOCK not granted within a second. */
    GUARD_NO_ACKER = 30008,  /* OPEN, PROTECT: too few or too many ackers are attached at that very moment. */
    GUARD_GRANTS = UNDO_DENIED, /* The control account lacks a privilege; the message names it. */
    GUARD_BOOTS_ACKER = 30010, /* ENROL: the replica flag comes from the option file (A3). */
    GUARD_BOOTS_OPEN = 30011,  /* ENROL: read_only is off by the option file or by default (A3). */
    GUARD_OPEN = 30012,      /* CATCH_UP, FOLLOW, SALVAGE: the server is open, so clients' commits may wait there. */
    GUARD_APPLIES = 30013,   /* ENROL: the applier did not execute all that was received, so nothing is changed. */
    GUARD_UNDO = UNDO_IMPOSSIBLE, /* REJOIN: the tail of the binary log cannot be undone; the message says why. */
    GUARD_WRITTEN = 30015,   /* REJOIN, ATTACHED: the server was written to since it was read. */
    GUARD_GALERA = 30020,    /* ENROL: wsrep_on is set. */
};

/* As verb_next() (sequence.c). */
enum verb_next script_next(const struct dialect *dialect, struct verb_run *run, const struct db_result *result);
/* Ends the verb, or begins it again, for the error 'code' of a guard or of the server. */
enum verb_next script_refused(struct script *s, unsigned code);

/* What the probe of this kind of verb asks first (clients.c): one statement with its ';', or "". */
const char *script_question(enum verb_kind kind);

/* Before a block that logs: the do_db filters judge a statement by its default database. */
void script_use_schema(struct script *s);
/* Once for 'stage', where filters leave gaps: true when it has begun a request that logs the executed position. */
bool script_logs_position(struct script *s, unsigned stage);

script_fn script_revoke, script_apply, script_catch_up, script_promote, script_follow, script_attached,
    script_reign_row, script_open, script_protect, script_count, script_clear, script_tune, script_stop_being_source;
/* In the plain case, adds the statements of REVOKE to the request of a takeover. */
void script_revoke_with_takeover(struct script *s);
script_fn script_fail_replay; /* UNDO: ends the verb, since the account may not replay events. */
script_fn script_send_start_applier; /* Of the first channel. */
script_fn script_grace, script_settle;
script_fn script_acknowledge, script_salvage, script_rejoin;
script_fn script_cut, script_link, script_unlink; /* R1 */
script_fn script_detach, script_lock_out, script_unlock; /* A2 */
script_fn script_inspect, script_rotate, script_drain, script_freeze, script_thaw, script_evict, script_release;

/* A request is built by script_block(), then script_guard() and a statement with its ';' as often as needed, then
 * script_send(), which closes the block and appends the probe. */
void script_block(struct script *s);
void script_block_killing(struct script *s); /* For a block with script_kill(). */
void script_guard(struct script *s);
enum verb_next script_send(struct script *s);
/* The same for the second session (VERB_SEND_SECOND_SESSION). Its guard checks the user lock regent.close instead,
 * which the request must take first. The request has no probe. */
void script_guard_aside(struct script *s);
enum verb_next script_send_aside(struct script *s);
/* The guard for a takeover of the control session: the lock is held, but the token need not be stored yet. */
void script_guard_taking(struct script *s);
/* Each appends one statement with its guard: as dialect.on_channel; "SET GLOBAL <variable> = <value>". */
void script_on_channel(struct script *s, const char *action, const char *channel, const char *part);
void script_set_global(struct script *s, const char *variable, const char *value);
void script_set_semi_sync(struct script *s, enum word variable, const char *value);
void script_set_net_timeout(struct script *s);
void script_statement(struct script *s, const char *sql);
/* Each is a whole request of one such statement. */
enum verb_next script_send_on_channel(struct script *s, const char *action, const char *channel, const char *part);
enum verb_next script_send_global(struct script *s, const char *variable, const char *value);
/* Ends the request with the error 'code' unless 'condition' is true on the server. */
void script_signal_unless(struct script *s, const char *condition, enum script_guard code);
/* Appends " FROM ...", whose column p has those of 'privileges' (as in dialect.need) that the account lacks. */
void script_add_missing(struct text *sql, const char *privileges);
/* Ends sessions: KILL CONNECTION for each id that 'where' selects from the process list. */
void script_kill(struct script *s, const char *where);
void script_block_and_kill(struct script *s, const char *where); /* Begins a request with that, guarded. */
/* Takes the control session on a server that has a fence row. */
void script_take_session(struct script *s);
/* Inside a block: ends the other sessions of the control account and takes the user lock regent.control. Also takes and
 * releases regent.close, which proves that the second session of an older leader is gone. */
void script_take_lock(struct script *s);
/* Appends a condition that is true when the deadline has passed on the server's clock. */
void script_add_deadline(struct text *sql, const struct verb_run *run);
extern const char script_session_settings[];
/* "CREATE ... IF NOT EXISTS ...;" for the schema regent and its tables. */
extern const char script_schema[], script_fence_table[], script_reign_table[], script_former_table[];

/* Lost replicas that a master still counts as attached (reign.c): after LOST_POLLS polls their connections are
 * ended. */
enum { LOST_POLLS = 50 }; /* Some 400 ms: by then the master no longer counts a closed connection. */
bool script_must_cut_off(const struct script *s);
enum verb_next script_cut_off(struct script *s);

/* Locks of other sessions (locks.c). Asks which session most likely holds the lock that the applier waits for, or,
 * 'is_own', that a statement of this session has waited for. The next decision gets the answer. */
enum verb_next script_find_holder(struct script *s, bool is_own);
bool script_has_holder(const struct script *s);
bool script_is_holder_ending(const struct script *s);
bool script_may_end_holder(const struct script *s); /* The verb allows it, and the lock has lasted long enough. */
void script_name_holder(struct script *s, const char *what); /* Writes into the error that the lock holds up 'what'. */
enum verb_next script_end_holder(struct script *s);

/* Channels from outside of the cluster (outside.c): moves them behind the cluster's own before a script runs. */
void script_set_outside(const struct verb *verb, struct view_facts *facts);
/* True when one of their receivers runs, or failed because the cluster's receiver was stopped or restarted. */
bool script_has_outside(const struct view_facts *facts);
/* Inside a block: "STOP" for those receivers before the semi-sync flag is changed, and "START" after that. */
void script_on_outside(struct script *s, const char *action);
/* The name for a new channel of the cluster. */
const char *script_free_name(const struct view_facts *facts);

/* Questions about the facts. */
bool script_contains(const struct script *s, const char *whole, const char *part); /* False when either is malformed. */
bool script_has_executed(const struct script *s); /* The verb's target: PLACE_AT, */
bool script_is_past(const struct script *s);      /* PLACE_PAST. */
/* Ends the verb as FAILED because of script_is_past(); 'what' says what was not done. */
enum verb_next script_fail_past(struct script *s, const char *what);
bool script_has_all_received(const struct script *s);
/* An incarnation is the second of the start. True until that is over: the next run of mysqld could get the same one. */
bool script_is_in_first_second(const struct script *s);
#define END_OF_FIRST_SECOND "the end of the second in which it was started"
/* ENROL: why the declared master is refused; NULL: it is not, or the server is a replica. */
const char *script_master_refusal(const struct script *s);

/* True when semi-sync has the settings of a master: commits wait for an acker without a time-out. */
bool script_waits_for_ackers(const struct view_facts *facts);
/* True when its commits would wait for another number of acknowledgements than the verb's k; and the cure. */
bool script_counts_other_acks(const struct script *s);
void script_set_count(struct script *s);
/* Writes the settings with which every commit waits for an acker, without a time limit. */
void script_set_lossless(struct script *s);

#endif
