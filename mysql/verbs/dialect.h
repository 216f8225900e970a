/* What the scripts of verbs need from a flavour: how a statement is written and guarded, how positions compare, and
 * the scripts that have no steps in common. PURE. Single words are in model/words.h. */
#ifndef REGENT_MYSQL_VERBS_DIALECT_H
#define REGENT_MYSQL_VERBS_DIALECT_H

#include "mysql/script.h"

/* Where the executed position is relative to a target. PAST: waiting will not help. */
enum script_place { PLACE_BEFORE, PLACE_AT, PLACE_PAST };

#define DIALECT_SAME_USER "USER = (SELECT USER FROM information_schema.PROCESSLIST WHERE ID = CONNECTION_ID())"

/* Conditions on a row of information_schema.PROCESSLIST. */
struct dialect_sessions {
    const char *is_client; /* Dump threads are none: they write nothing, and end with their receivers. */
    const char *is_dump;
    const char *is_control;
    const char *is_not_committing;
    const char *is_frozen; /* It waits for the lock of a freeze. */
    const char *is_slow;   /* It may have held up a freeze. */
    const char *locks_ddl; /* It holds a backup lock that lets the takeover pass. */
    const char *order;     /* Behind a condition: the order in which clients are ended. */
};

struct dialect {
    /* --- requests --- */
    const char *begin, *end;
    const char *allows_gone;                /* After 'begin': a session may end before it is killed. */
    const char *before_write, *after_write; /* Around a write on a server that may be closed. */
    const char *status_table;
    const char *sync_engine;               /* Lets InnoDB sync each commit. */
    const char *reign_format, *reign_time; /* Of the reign row: a session setting with its comma, and an expression. */
    struct dialect_sessions sessions;
    /* The part of the probe that a verb of this kind needs. A failover waits for each of its requests. */
    void (*write_probe)(struct text *sql, const struct verb *verb, bool with_events);
    /* Gets each answer first. True: it was to a request of the module's own, and '*next' is the verb's next step. */
    bool (*takes_answer)(struct script *s, enum verb_next *next);
    script_fn *install_guards; /* Called for facts.mysql.lacks_guards. */

    /* --- statements --- */
    /* 'is_taken': token and term must already be stored. 'lock': the user lock that this session must hold, or NULL. */
    void (*guard)(struct script *s, bool is_taken, const char *lock);
    void (*signal_unless)(struct script *s, const char *condition, int code);
    /* First in a block: refuses when the account lacks one of 'privileges' ("SELECT 'A' AS p UNION SELECT 'B'"). For
     * privileges whose lack shows too late, or not at all: without PROCESS the process list looks empty. */
    void (*need)(struct script *s, const char *privileges);
    void (*kill)(struct script *s, const char *where);
    /* Lets the statements that wait for the lock of a freeze fail; their sessions stay. NULL: none ever waits. */
    void (*refuse_frozen)(struct script *s);
    void (*store)(struct script *s); /* Token, term and epoch of the verb. */
    /* 'action': "START", "STOP" or "RESET"; 'part': "IO_THREAD", "SQL_THREAD", "ALL" or "". Guarded, as the rest. */
    void (*on_channel)(struct script *s, const char *action, const char *channel, const char *part);
    void (*start_applier)(struct script *s, const char *channel); /* Unless that would discard the relay log. */
    void (*start_until)(struct script *s, const char *channel); /* MariaDB: both threads, up to verb.until. */
    void (*change_source)(struct script *s, const char *channel, const char *user, const char *password);
    /* Points the verb's link at its source, and starts it. 'link': NULL, or as it is, with its receiver stopped. */
    void (*point_link)(struct script *s, const struct view_channel *link);
    void (*stop_link)(struct script *s, const struct view_channel *link); /* Its receiver is stopped already. */
    /* With the receiver stopped: if the relay log ends within a transaction, ends the applier, which rolls that back.
     * May be NULL. */
    void (*end_half)(struct script *s, const char *channel);
    void (*prepare_source)(struct script *s); /* PROMOTE, once replication is stopped. May be NULL. */
    /* Only for a verb with has_gaps. The first begins a request that logs the executed position; false: there is no
     * need, and nothing was written. The second starts both threads, from a position that the source has not logged. */
    bool (*log_position)(struct script *s);
    void (*start_in_gap)(struct script *s, const char *channel);
    void (*make_reign)(struct script *s);     /* Creates regent.reign if it is missing; logged if the session is. */
    /* Saves the settings 'names' ("'a', 'b'") in regent.former, with 'guard' before each statement. */
    void (*keep_former)(struct script *s, void (*guard)(struct script *s), const char *names);
    void (*search_holder)(struct text *sql, bool is_own); /* See script_find_holder(). */

    /* --- behaviour --- */
    /* An applier continues in its relay log when it is started alone, and while its channel gets another source. */
    bool keeps_relay_log;
    bool probes_coordinates;   /* The probe of a verb shows the end of the binary log. */
    bool leaves_source_slowly; /* Switching semi-sync off on a master takes up to a second. */
    enum script_place (*place)(const struct view_facts *facts, const char *target);
    /* True when channel 'c' has no received position that can be believed, and its relay log may hold more than is
     * executed. NULL: a server always shows what its relay log holds. */
    bool (*has_forgotten)(const struct script *s, unsigned c);
    /* True when the binary log has a transaction of this server for whose ack a client may wait. */
    bool (*has_written)(const struct script *s);
    /* Such a server must not attach: its start position would acknowledge transactions that it never received (A6), or
     * the source would refuse it. */
    bool (*has_own_transactions)(const struct script *s);
    /* True when it has written a request that lets such a server follow from the verb's target. May be NULL. */
    bool (*continues_after_own)(struct script *s);
    /* True when a frozen master could follow from where it is. NULL: it always can. */
    bool (*can_resume)(const struct script *s);

    /* --- scripts --- */
    bool (*loads_cascades)(struct script *s); /* Before a script: true when it has written a request. May be NULL. */
    script_fn *scripts[VERB_KINDS_N]; /* Those that mysql/verbs/ does not have. */
    script_fn *salvage;               /* SALVAGE, but for outcome.stuck. */
    script_fn *rewind_log;            /* REJOIN, on a closed server without a channel (tail.h). */
    script_fn *adjust;                /* ENROL, TUNE: gives the channel GTID and heartbeats; called until it is done. */
    script_fn *execute_relay_log;     /* Where it outlasts a restart: called until all is executed. May be NULL. */
    script_fn *send_freeze;           /* In the second session, which takes regent.frozen when no account can write. */
    script_fn *resume_at_freeze;      /* Sets the position at which a frozen master starts as a replica. May be NULL. */
    /* Enables the parked events, except the verb's events_off; parks the enabled ones. Events that cannot be altered
     * stay as they are, so call these once. */
    script_fn *events_on, *events_park;
};

#endif
