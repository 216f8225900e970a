/* Shared by the scripts of verb_*.c. PURE. Private to mysql/mariadb/.
 *
 * Every request ends with the probe. So each answer has the facts for the next decision, and an effect counts only when
 * the server shows it. */
#ifndef REGENT_MYSQL_MARIADB_VERB_SCRIPT_H
#define REGENT_MYSQL_MARIADB_VERB_SCRIPT_H

#include "gtid/gtid.h"
#include "mysql/script.h"
#include "mysql/undo.h"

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
    GUARD_GRANTS = 30009,    /* The control account lacks a privilege; the message names it. */
    GUARD_BOOTS_ACKER = 30010, /* ENROL: the replica flag comes from the option file (A3). */
    GUARD_BOOTS_OPEN = 30011,  /* ENROL: read_only is off by the option file or by default (A3). */
    GUARD_OPEN = 30012,      /* CATCH_UP, FOLLOW, SALVAGE: the server is open, so clients' commits may wait there. */
    GUARD_APPLIES = 30013,   /* ENROL: the applier did not execute all that was received, so nothing is changed. */
    GUARD_UNDO = UNDO_IMPOSSIBLE, /* REJOIN: the tail of the binary log cannot be undone; the message says why. */
    GUARD_WRITTEN = 30015,   /* REJOIN: the binary log has grown since it was read. */
};

script_fn script_enrol, script_revoke, script_apply, script_catch_up, script_promote, script_follow, script_attached,
    script_reign_row, script_open, script_acknowledge, script_protect, script_clear, script_close, script_salvage,
    script_fetch_tail, script_undo, script_rejoin;
script_fn script_fail_replay; /* UNDO: ends the verb, since the account may not replay events. */
script_fn script_detach, script_lock_out, script_unlock; /* A2 */
script_fn script_inspect, script_rotate, script_drain, script_freeze, script_thaw, script_evict, script_release;
/* ENROL, when the verb is to adjust the server's channel: called until that is done. */
script_fn script_adjust;
script_fn script_tune;
/* Inside a block (verb_tune.c): saves the settings 'names' ("'a', 'b'") in regent.former, with 'guard' before each
 * statement; and shortens slave_net_timeout. */
void script_keep_former(struct script *s, void (*guard)(struct script *s), const char *names);
void script_set_net_timeout(struct script *s);
/* SALVAGE: true when the result is a page of the relay log that was refused or is too long. Then
 * salvage_read_less() asks for a smaller one. */
bool salvage_is_unread(const struct script *s);
enum verb_next salvage_read_less(struct script *s);

/* A request is built by script_block(), then script_guard() and a statement with its ';' as often as needed, then
 * script_send(), which closes the block and appends the probe. */
void script_block(struct script *s);
void script_guard(struct script *s);
enum verb_next script_send(struct script *s);
/* The same for the second session (VERB_SEND_SECOND_SESSION). Its guard checks the user lock regent.close instead,
 * which the request must take first. The request has no probe. */
void script_guard_aside(struct script *s);
enum verb_next script_send_aside(struct script *s);
/* The guard for a takeover of the control session: the lock is held, but the token need not be stored yet. */
void script_guard_taking(struct script *s);
/* Appends "<head> '<channel>' <tail>"; script_on_channel() adds a guard before and the ';' behind. */
void script_add_statement(struct text *sql, const char *head, const char *channel, const char *tail);
void script_on_channel(struct script *s, const char *head, const char *channel, const char *tail);
/* Appends "SET GLOBAL <variable> = <value>;" with a guard. */
void script_set_global(struct script *s, const char *variable, const char *value);
/* Appends "IF NOT (<condition>) THEN SIGNAL ... END IF;". */
void script_signal_unless(struct text *sql, const char *condition, enum script_guard code);
/* Refuses when the account lacks one of 'privileges' ("SELECT 'A' AS p UNION SELECT 'B'"). For privileges whose lack
 * shows too late, or not at all: without PROCESS the process list looks empty. Needs "DECLARE missing TEXT;" in the
 * block. */
void script_need(struct text *sql, const char *privileges);
/* Sessions of clients. Dump threads are left alone: they write nothing, and end with their receivers. */
#define SCRIPT_CLIENTS                                                                                                \
    "USER NOT IN ('system user', 'event_scheduler') AND COMMAND NOT IN"                                               \
    " ('Binlog Dump', 'Daemon', 'Slave_IO', 'Slave_SQL', 'Slave_worker')"
/* The end of a committing session would answer OK to its group without an acknowledgement (sim/FACTS.md SS-6). */
#define SCRIPT_NOT_COMMITTING "IFNULL(STATE, '') NOT IN ('Commit', 'Waiting for semi-sync ACK from slave')"
/* Ends sessions: KILL CONNECTION for each id that 'where' selects from the process list. Needs a handler for 1094
 * (session gone meanwhile) in the block. */
void script_kill(struct script *s, const char *where);
/* Takes the control session on a server that has a fence row; for one that has none yet see verb_enrol.c. */
void script_take_session(struct script *s);
/* Inside a block, after a guard: stores token, term and epoch of the verb. */
void script_store(struct script *s);
/* Inside a block: ends the other sessions of the control account and takes the user lock regent.control. Also takes and
 * releases regent.close, which proves that the second session of an older leader is gone. */
void script_take_lock(struct script *s);
/* Appends a condition that is true when the deadline has passed on the server's clock. */
void script_add_deadline(struct text *sql, const struct verb_run *run);
extern const char script_session_settings[];
/* "CREATE ... IF NOT EXISTS ...;" for the schema regent, and for the table regent.reign. */
extern const char script_schema[], script_reign_table[];
/* Inside a block, guarded: creates regent.reign, and its schema, if missing. The sql_log_bin of the session decides
 * whether that is logged. */
void script_make_reign(struct script *s);

/* Lost replicas that a master still counts as attached (verb_reign.c): after LOST_POLLS polls their connections are
 * ended. */
enum { LOST_POLLS = 50 }; /* Some 400 ms: by then the master no longer counts a closed connection. */
bool script_must_cut_off(const struct script *s);
enum verb_next script_cut_off(struct script *s);

/* Locks of other sessions (verb_locks.c). Asks which session most likely holds the lock that the applier waits for, or,
 * 'is_own', that a statement of this session has waited for. The next decision gets the answer. */
enum verb_next script_find_holder(struct script *s, bool is_own);
bool script_has_holder(const struct script *s);
bool script_is_holder_ending(const struct script *s);
bool script_may_end_holder(const struct script *s); /* The verb allows it, and the lock has lasted long enough. */
void script_name_holder(struct script *s, const char *what); /* Writes into the error that the lock holds up 'what'. */
enum verb_next script_end_holder(struct script *s);

/* Scheduled events (verb_events.c): script_events_on() enables the parked ones, except the verb's events_off;
 * script_events_park() parks the enabled ones. Events that cannot be altered stay as they are, so call these once. */
enum verb_next script_events_on(struct script *s);
enum verb_next script_events_park(struct script *s);

/* Channels from outside of the cluster (verb_outside.c): moves them behind the cluster's own before a script runs. */
void script_set_outside(const struct verb *verb, struct view_facts *facts);
/* True when one of their receivers runs, or failed because the cluster's receiver was stopped or restarted. */
bool script_has_outside(const struct view_facts *facts);
/* Inside a block: stops those receivers before the semi-sync flag is changed, and starts them after that. */
void script_stop_outside(struct script *s);
void script_start_outside(struct script *s);
/* The name for a new channel of the cluster. */
const char *script_free_name(const struct view_facts *facts);

/* Questions about the facts. */
bool script_contains(const char *whole, const char *part); /* GTID positions; false when either is malformed. */
/* True when exactly 'target' is executed: in each of its domains the same transaction is the last. Greater numbers are
 * not enough: a transaction that was written on a replica by hand may have the number of an acknowledged one, and so
 * hide that it is missing. A transaction that the server wrote itself counts only when the target names it as the last
 * of its domain: a candidate that is chosen again after its reign row. */
bool script_has_executed(const struct view_facts *facts, const char *target);
/* True when in some domain the last executed transaction is neither the target's nor an earlier one: waiting will not
 * help. */
bool script_is_past(const struct view_facts *facts, const char *target);
/* Ends the verb as FAILED because of script_is_past(); 'what' says what was not done. */
enum verb_next script_fail_past(struct script *s, const char *what);
/* True when channel 'c' has lost its received position, and its relay log may hold transactions beyond the executed
 * one. */
bool script_has_forgotten(const struct script *s, unsigned c);
bool script_has_all_received(const struct view_facts *facts);
/* True when the binlog has a transaction that was written on this server, not by its applier: a client may wait for the
 * ack of such a transaction. */
bool script_has_written(const struct script *s);

/* Sets the position at which the old master of a switchover starts as a replica. */
enum verb_next script_resume_at_freeze(struct script *s);
/* True when semi-sync has the settings of a master: commits wait for an acker without a time-out. */
bool script_waits_for_ackers(const struct view_facts *facts);
/* Writes the settings with which every commit waits for an acker, without a time limit. */
void script_set_lossless(struct script *s);

#endif
