/* Shared by the files of `regent verify-deployment`: what one round has seen, and what is concluded from it. */
#ifndef REGENT_CMD_CHECKUP_H
#define REGENT_CMD_CHECKUP_H

#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "cmd/regent/survey.h"
#include "lib/json.h"
#include "mysql/checkup.h"

enum { CHECKUP_ANSWER_MS = 3000, CHECKUP_TEXT_SIZE = 1024 };

struct checkup_server {
    struct checkup *checkup;
    const char *name, *address;
    json_t *status;                   /* The managers' word on it. */
    struct view_observation *seen;
    const struct view_facts *facts;   /* NULL: it was not read. */
    bool is_left_out;                 /* It is in maintenance. */
    struct checkup_row row;
    char row_error[DB_ERROR_SIZE];    /* Why the row could not be looked for. */
    bool refuses;                     /* It has refused a write because it is closed. */
    char write_error[DB_ERROR_SIZE];  /* Else its answer to that write. */
};

/* The last write of the row. It outlasts the rounds. */
struct checkup_written {
    unsigned sent_n;                /* Writes that were not withheld. */
    struct checkup_row row;         /* id 0: none is known to be written. */
    uint64_t epoch;
    uint64_t yes_tx, no_tx;         /* The master's counters before it. */
    char position[FSM_GTID_SIZE];   /* The master's first one after it; "": not read yet. */
    bool was_acknowledged;          /* Known with 'position'. */
    bool is_open;                   /* No answer came: its commit may still wait. */
    char why_not[CHECKUP_TEXT_SIZE];
};

struct checkup {
    struct asker asker;
    struct fsm_cluster_spec spec;
    struct db_endpoint probe, control, replication; /* They hold secrets. */
    struct checkup_written written;
    uint64_t index_before; /* Of the group's log, in the last round; 0: there was none. */
    /* Of one round. */
    json_t *status, *members, *dry_run;
    json_t *cluster; /* In 'status'. */
    char dry_run_error[CHECKUP_TEXT_SIZE];
    char label[FSM_NAME_SIZE];
    struct looked *looked;
    struct checkup_server servers[FSM_SERVERS_MAX];
    unsigned servers_n;
    struct checkup_server *master; /* NULL: there is none. */
};

/* ---- checkup_look.c ---- */

/* Asks the managers, then the servers. When the managers do not answer, 'a' says why. */
bool checkup_look(struct checkup *c, struct client_answer *a);
/* Releases what a round holds. */
void checkup_forget(struct checkup *c);

/* True for a replica that was read, and executes late on purpose. */
bool checkup_is_delayed(const struct checkup_server *s);

/* ---- checkup_row.c ---- */

/* Takes what the round shows about the last write. Then writes the row, if that is needed and harmless: true when it
 * did, so that another round has to look for it. */
bool checkup_write(struct checkup *c);

/* ---- checkup_points.c ---- */

/* The points of the report, to be released. */
json_t *checkup_judge(const struct checkup *c);
/* True when the master waits for its ackers, and they are all attached. */
bool checkup_has_ackers(const struct checkup *c);
bool checkup_is_standby(const struct checkup *c);

#endif
