/* The SQL of `regent verify-deployment`: a row that is written on the master, and a write that a replica must refuse.
 *
 * The row is one of regent.reign, with epoch 0, which no reign has. That table is wherever the master's writes arrive,
 * so no DDL is needed: DDL would wait behind backups, and could not be undone on a master that is replaced. */
#ifndef REGENT_MYSQL_CHECKUP_H
#define REGENT_MYSQL_CHECKUP_H

#include "fsm/state.h"
#include "lib/base/text.h"
#include "mysql/result.h"

/* Held by the session that writes the row, so that two runs take turns, and a manager can tell it from its own. */
#define CHECKUP_LOCK "regent.checkup"

struct checkup_row {
    uint64_t id;    /* 0: there is none. */
    uint64_t count; /* Of its writes. */
};

struct checkup_write {
    enum fsm_flavour flavour;
    const char *cluster;
    const char *label;    /* Names the servers that the cluster had when the row was inserted. */
    const char *identity; /* Of the master. */
    uint64_t epoch;       /* In which it is master. */
    uint64_t id;
    bool is_new;          /* An INSERT; else an UPDATE, which stops the applier of a replica that lacks the row. */
};

/* Asks for the row 'w->id'; with 0 for the newest one that has the label. */
void checkup_write_question(const struct checkup_write *w, struct text *sql);
/* Reads the answer to that, or to checkup_write_row(). */
struct checkup_row checkup_read_row(const struct db_result *result);

/* Begins the session that writes: it may do so for 'valid_ms', by the server's clock. */
void checkup_write_begin(enum fsm_flavour flavour, uint32_t valid_ms, struct text *sql);
/* Writes the row, unless the time is over, or the server is closed, another one, or in a later epoch. Then the answer
 * is an error for which checkup_is_withheld() is true, and nothing is in the binary log. */
void checkup_write_row(const struct checkup_write *w, struct text *sql);
bool checkup_is_withheld(const struct db_result *result);

/* A write that fails on every server and for every account. A closed server refuses it first because it is closed. */
extern const char checkup_impossible_write[];
bool checkup_is_refused_as_closed(const struct db_result *result);

#endif
