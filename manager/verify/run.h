/* One verification, as the parts of the worker share it. Private to manager/verify/. */
#ifndef REGENT_MANAGER_VERIFY_RUN_H
#define REGENT_MANAGER_VERIFY_RUN_H

#include <unistd.h>

#include "fsm/doubt.h"
#include "manager/verify/query.h"
#include "manager/verify/worker.h"

enum {
    RUN_TABLE_ROWS_MAX = 1000,   /* After so many differences a table is compared no further on that replica, */
    RUN_DIFFERENCES_MAX = 10000, /* and after so many, no other table. */
    RUN_BATCH_ROWS = QUERY_KEYS_MAX, /* Locked at once. */
};

/* Seen from the replica. CONTENT: rows of a table without a key, or the value of a sequence. */
#define DIFFERENCE_KINDS(X)                                                                                           \
    X(EXTRA, extra) X(CHANGED, changed) X(MISSING, missing) X(CONTENT, content) X(NO_TABLE, missing_table)            \
    X(EXTRA_TABLE, extra_table) X(DEFINITION, definition)

enum difference_kind {
#define X(id, name) DIFFERENCE_##id,
    DIFFERENCE_KINDS(X)
#undef X
};

struct difference {
    const struct table *table;
    enum difference_kind kind;
    char *text;     /* The key of its row; of the other kinds, what differs. */
    uint64_t place; /* The number of that row in the table: neighbours are reported as one range. */
    bool has_more;  /* The rest of the table was not compared. */
    bool is_repaired;
};

static inline bool difference_has_key(const struct difference *d)
{
    return d->kind < DIFFERENCE_CONTENT;
}

struct server {
    const char *name; /* In the result. Across a channel it is that of the cluster. */
    const char *cluster, *declared_name, *identity;
    struct db_endpoint endpoint;
    struct session session;
    bool is_out; /* It takes no further part in the run. */
    char why_out[FSM_TEXT_SIZE];
    /* In the table that is being compared. */
    bool has_table;    /* It was not left out of it, */
    bool is_in_table;  /* and its rows are compared. */
    uint64_t passed_n; /* Its rows before the chunk. */
    unsigned table_found_n;
    /* What earlier runs have found, and whether this one has looked at all of that again. */
    bool differed;
    const char *differed_in; /* "": several tables. */
    bool has_seen_old, has_gap;
    bool is_repair_tried; /* If differences are left, a note says why. */
    unsigned differences_n;
    struct difference *differences; /* [RUN_DIFFERENCES_MAX] */
};

/* Row events, as a binary log file. */
struct touched_file {
    uint8_t *bytes;
    size_t size;
};

struct run {
    enum fsm_flavour flavour;
    uint64_t id;
    const char *only; /* --table, or "". */
    const char *filters; /* Of the cluster file: the tables that they leave out are meant to differ. */
    const char *grant_on; /* Where an operator is to run a GRANT. */
    enum fsm_remedy remedy;
    bool is_by_operator;   /* The remedy is not the policy's. */
    const char *hindrance; /* Why the policy is not followed; NULL: it is. */
    const char *doubt;     /* Why the master's data may be the wrong one; NULL: no reason is known. */
    enum fsm_check check;  /* Of one server in doubt, the last of 'servers'; none: a verification. */
    bool is_proof;         /* That server is a restored backup on the host of that name. Only its agent reaches it. */
    bool is_partial;       /* Of InnoDB's tables only the touched rows are compared, */
    bool has_catalogue;    /* but the definitions of all. */
    bool is_hopeless;      /* Another run would fail, too. */
    const char *channel;   /* Across it the reader's master is "the replica". Empty: one cluster is verified. */
    enum reader_kind reader;
    json_t *origins;       /* READER_ONE_WAY: a GTID with one of these texts is of a cluster that feeds the source. */
    uint64_t own_rows_n;   /* READER_ONE_WAY: of the table that is being compared, those that only the reader has. */
    struct mono agents_at; /* Until then an agent may still be looking for this leader. */
    unsigned touched_n;
    struct touched_file touched[2];
    struct db_endpoint control, replication;
    unsigned servers_n;
    struct server servers[FSM_SERVERS_MAX]; /* The master first. */
    char *position;                         /* Of the master, as last read. */
    struct server *failed;                  /* Whose session has the reason why a function has returned false. */
    char failure[FSM_TEXT_SIZE];            /* Why the whole run has failed. */
    uint64_t tables_n, rows_n;              /* Compared; rows as the master has them. */
    json_t *tables;                         /* Their names, which each struct table borrows. */
    json_t *left_out, *notes;
    uint64_t left_out_n;
    uint64_t incomparable_n;                /* Of those, tables that lack a key or row locks for it. */
    uint64_t memory_n;                      /* MEMORY tables, whose rows are never compared. */
    char memory_first[FSM_TEXT_SIZE];
};

#define FOR_REPLICAS(r, run) for (struct server *r = (run)->servers + 1; r < (run)->servers + (run)->servers_n; r++)

/* What a replica is compared with, in a sentence. */
static inline const char *run_source_name(const struct run *run)
{
    return run->reader != READER_NONE ? run->servers[0].name : "the master";
}

/* Returns false. */
static inline bool run_blame(struct run *run, struct server *server)
{
    run->failed = server;
    return false;
}

static inline unsigned run_replicas_in_table_n(const struct run *run)
{
    unsigned n = 0;
    for (unsigned i = 1; i < run->servers_n; i++) n += run->servers[i].is_in_table;
    return n;
}

static inline void run_pause_ms(unsigned ms)
{
    if (ms > 0) (void)usleep(1000 * ms);
}

/* --- leader.c. The process ends when the leader is gone. --- */

struct permit {
    char problem[FSM_TEXT_SIZE]; /* Empty: none. */
    uint64_t token, term;
};

/* Its next line, to be released. */
json_t *leader_read(void);
/* Releases 'line'. */
void leader_write(json_t *line);
/* Waits while a plan runs. True when there is no problem. */
bool leader_ask(const struct server *server, bool repairs, struct permit *permit);
void leader_progress(const char *format, ...) REGENT_PRINTF(1, 2);
/* A JSON string of any bytes. */
json_t *leader_string(const char *text);

/* --- point.c: one point of the replicated history, on the master and on a replica --- */

/* Reads run->position: all that the master has committed. */
bool point_read(struct run *run);
/* Waits until the replica has executed that. One that will not is taken out of the run. */
bool point_await(struct run *run, struct server *replica);
/* Both of these; and across a channel it then waits until the master has all that it will get of what the replica has
 * now. */
bool point_exchange(struct run *run, struct server *replica);
/* Asks 'holder', a master, one of the queries that lock; its session has the rows. point_unlock() follows, also after a
 * failure. */
bool point_lock(struct run *run, struct server *holder, const struct table *t, const struct scope *scope,
                enum query_kind kind);
/* While rows are locked: reads the position, and gives the other server a moment to reach it. */
bool point_join(struct run *run, struct server *holder, struct server *other);
/* True when the locks were held until now. */
bool point_unlock(struct run *run, struct server *holder);

/* --- catalog.c, chunks.c, rows.c, sequence.c, repair.c --- */

/* Compares all tables of the order. A failure is in run->failure. */
void catalog_compare(struct run *run);
/* Compares the rows on the replicas that are in the table. False: its definition has changed meanwhile. */
bool chunks_compare(struct run *run, const struct table *t);
/* Finds the rows of a chunk that differ on a replica, and records them. */
bool rows_compare(struct run *run, const struct table *t, const struct scope *chunk, struct server *replica);
/* The rows that a session has read by table_add_listing(), as a new object from key to checksum. */
json_t *rows_take(const struct session *s);
/* Compares a sequence on the replicas that are in the table. */
bool sequence_compare(struct run *run, const struct table *t);
void repair_all(struct run *run);

/* --- touched.c --- */

/* Reads the events of the last undo, and of that job unless it is 0. Ends 'is_partial' if they do not name the rows.
 * False: the replica's session has failed. */
bool touched_read(struct run *run, bool has_undo, uint64_t cut_job);
bool touched_has_table(const struct run *run, const char *schema, const char *name);
/* As chunks_compare(). */
bool touched_compare(struct run *run, const struct table *t);

/* --- check.c --- */

/* A failure is in run->failure. */
void check_flush(struct run *run);
void check_shutdown(struct run *run);
/* The worker's line with the result of a check. */
json_t *check_line(const struct run *run);

/* --- result.c --- */

/* Puts all servers that are in the run into that table. */
void result_begin_table(struct run *run, const char *label);
/* Appends table, kind and key of the first difference of a server that has one. */
void result_describe(const struct server *s, struct text *text);
/* Copies 'text' into the difference. */
void result_add(struct run *run, struct server *replica, struct difference difference, const char *text);
/* Before a table is compared again: forgets its differences, but not those of a server that has been left out of it.
 * True when some stay, which refer to its definition. */
bool result_forget_table(struct run *run);
/* Takes a replica out of the table; the master: all of them. 'is_always': no run could compare that table. */
void result_leave_table(struct run *run, struct server *server, const char *label, const char *why, bool is_always);
/* For a table whose engine is not one of table_is_stored(). */
void result_leave_engine(struct run *run, const struct table *t);
/* Names one row that could not be compared; the rest of its table is. */
void result_leave_row(struct run *run, struct server *replica, const struct table *t, const char *key);
void result_leave_server(struct run *run, struct server *replica, const char *why);
/* After a failure: pauses, and asks the leader. False: run->failed is out of the table now, or out of the run. */
bool result_may_retry(struct run *run, const char *label, bool has_tries_left);
void result_note(struct run *run, const char *format, ...) REGENT_PRINTF(2, 3);

/* --- summary.c --- */

/* The worker's line with the result; with the state "running" unless 'is_final'. */
json_t *summary_line(const struct run *run, bool is_final);

#endif
