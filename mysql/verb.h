/* Verbs as statements: what is sent to a server to perform one verb, and how its answers are judged.
 *
 * PURE sequencer: verb_begin(), then verb_next() with the result of the previous statement, until it returns END. The
 * module of the server's flavour writes the statements and judges the answers (mysql/flavour.h). The executor
 * (manager/execute.c), the simulator and the golden tests drive the same sequencer, so tests see exactly the statements
 * that production sends.
 *
 * Every statement that changes something is guarded ON THE SERVER (S3): it runs only if this session holds the user
 * lock regent.control, the stored token and term are those of the verb, the stored identity is the expected one, and
 * the server's SYSDATE(6) is before the verb's deadline. When a greater token is stored, or the same token with a
 * greater term, the verb is stale. */
#ifndef REGENT_MYSQL_VERB_H
#define REGENT_MYSQL_VERB_H

#include "fsm/positions.h"
#include "lib/base/text.h"
#include "model/verb.h"
#include "mysql/accounts.h"
#include "mysql/mariadb/run.h"
#include "mysql/mysql/run.h"
#include "mysql/ndb/run.h"
#include "mysql/result.h"

enum { VERB_SQL_SIZE = 16384 };

enum verb_next {
    VERB_SEND,      /* Send run->sql, then call again with its result. */
    /* Send run->sql in a second session of the same account, and call again at once without a result: the verb looks
     * for the effect on the server. A statement that still runs in that session is dropped first. When the statement
     * fails, code and text go to run->aside_code and run->aside_error. */
    VERB_SEND_SECOND_SESSION,
    VERB_SEND_TO_SOURCE, /* As VERB_SEND, to the server of verb.route. It only reads, and needs no guard. */
    VERB_WAIT,      /* Call again in run->wait_ms without a result (polling with a deadline). */
    VERB_END,       /* run->outcome is complete: DONE or FAILED. */
};

struct verb_run {
    struct verb verb;
    enum fsm_flavour flavour;
    const char *repl_user;     /* Borrowed: the replication account. */
    const char *repl_password; /* Borrowed. */
    const struct account *own; /* Borrowed: [FSM_SERVERS_MAX] accounts of single servers (user "": none), or NULL. */
    bool locked;   /* In and out: this session holds regent.control under verb.token (the takeover was done). */
    uint64_t cascades_started_s; /* In and out: the server's started_s at the last load of foreign keys, or 0. */
    bool is_loading_cascades;    /* Out: the last request is that load. */
    uint32_t left_ms; /* In, before each call: time left until the verb's deadline. */
    struct mono sent_at; /* In, with a result: when its statement was sent. */
    /* From here to 'ndb': only for the scripts. */
    unsigned phase;        /* The request whose result is awaited. */
    unsigned stage;        /* Bits: actions of the script that were sent. */
    unsigned polls;
    char clock[24];        /* The server's clock (Unix seconds) at the last read; plus clock_left_ms: the deadline. */
    uint32_t clock_left_ms;
    uint64_t stored_term;  /* Stored with the token at the last read. */
    uint64_t mark[4];      /* Numbers that a script keeps between its steps. */
    bool has_parked_events; /* FREEZE: so it needs no more list of them. */
    bool held_up;   /* The takeover timed out waiting for a lock. */
    bool has_ended; /* The session that most likely held the lock was ended just now. */
    char tail_end[FSM_GTID_SIZE]; /* FETCH_TAIL: the end of the binary log when the tail was requested. */
    struct mariadb_relay_log relay_log; /* Further state: one member for each module. */
    struct mysql_run mysql;
    struct ndb_run ndb;
    uint32_t wait_ms;
    bool asks_source; /* The last request was VERB_SEND_TO_SOURCE. */
    char sql[VERB_SQL_SIZE];
    bool secret; /* sql holds a password: never log it. */
    /* In: why the statement in the second session failed; "": it has not failed yet. aside_code: 0 without a number. */
    uint32_t aside_code;
    char aside_error[FSM_TEXT_SIZE];
    bool has_aside_ended; /* In: that statement was answered, with or without an error. */
    bool keeps_aside; /* Out: the second session stays open when the verb ends, with its locks. */
    struct verb_outcome outcome;
    struct view_reading reading; /* From the last complete answer. */
};

/* Prepares '*run' for 'verb'. Borrows the credentials for the life of the run. */
void verb_begin(struct verb_run *run, const struct verb *verb, enum fsm_flavour flavour, const char *repl_user,
                const char *repl_password);

/* 'result' is that of the last VERB_SEND; NULL at the first call, after VERB_WAIT and VERB_SEND_SECOND_SESSION. */
enum verb_next verb_next(struct verb_run *run, const struct db_result *result);

/* True when 'next' may begin with the last answer of 'done'; for VERB_none: when any verb may. */
bool verb_shares_answer(enum verb_kind done, enum verb_kind next);

/* In place of the first verb_next(): takes that answer as the verb's first reading. True: as VERB_SEND. False: the
 * answer leads to no request, and '*run' must be prepared again; so no verb ends by an older reading (A4). */
bool verb_start_from(struct verb_run *run, const struct db_result *answer);

/* Calls 'each' for each position that the run holds (manager/sweep.h). */
void verb_positions(const struct verb_run *run, fsm_position_fn *each, void *arg);

#endif
