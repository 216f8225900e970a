/* State of NDB's verbs between their steps: a part of struct verb_run. PURE data, only for mysql/ndb/. */
#ifndef REGENT_MYSQL_NDB_RUN_H
#define REGENT_MYSQL_NDB_RUN_H

#include "model/verb.h"

enum { NDB_EXAMPLE_SIZE = 48 };

struct script;
/* Takes the answer to a question. It asks the next one, ends the verb, or lets its script continue. */
typedef void ndb_step(struct script *s);

/* A bit for each origin of struct verb_route. */
typedef unsigned ndb_origins;

struct ndb_place {
    char file[FSM_PATH_SIZE];
    uint64_t offset;
};

/* A search for statements in a binary log: scan.c. */
struct ndb_scan {
    bool on_source;        /* Else in the log of the sink. */
    struct ndb_place at;   /* It moves with each event that is passed. */
    ndb_origins origins;   /* The statements of other clusters do not count. */
    struct ndb_place last; /* It ends before the first transaction from here on; offset 0: at the end of the log. */
    uint64_t wanted_n;     /* It ends behind so many statements; 0: no limit. */
    unsigned pages_max;    /* 0: no limit. */
    bool ends_at_gap;
    ndb_step *then;

    /* What it has found. */
    uint64_t n, hash;          /* The statements, and a hash of their texts in their order. */
    ndb_origins seen, harmful; /* The origins with any; with one that must not be repeated. */
    char example[NDB_EXAMPLE_SIZE]; /* The beginning of the first such one. */
    bool has_gap;
    bool has_failed, is_denied; /* The log could not be read to the end; for lack of a privilege. */
    unsigned pages_n, halvings_n;
};

/* Epochs are those of the source, unless they are kept by origin. */
struct ndb_run {
    ndb_step *awaited; /* NULL: no question was asked. */
    bool asks_source;
    bool is_found; /* The questions are over, and all of the following is known. */

    uint64_t has[VERB_ORIGINS_MAX];  /* What the sink has; 0: not known. */
    ndb_origins pinned;              /* It has a row VIEW_NDB_PINNED for these. */
    uint64_t start;                  /* The link begins behind this epoch, */
    struct ndb_place begin;          /* which is here. */
    bool rewinds;                    /* That is earlier than the source's own updates need. */
    uint64_t overlap;                /* The sink has nothing of the epochs behind this one, */
    struct ndb_place overlap_end;    /* the first of which begins here. */
    uint64_t base[VERB_ORIGINS_MAX]; /* What the source had at 'begin'; 0: not known. */
    uint64_t until;                  /* The last epoch that a catch-up needs. */
    ndb_origins detoured;            /* The sink has got their updates on another route, */
    ndb_origins withheld;            /* and of these more than lies before 'begin': the link ignores them, */
    uint64_t withheld_until;         /* up to this epoch. */
    ndb_origins merged;              /* The sink has the first of their updates in the epoch behind 'start'. */
    struct ndb_place end;            /* Where the applier stops; offset 0: nowhere. */
    uint64_t awaited_epoch;          /* A server has to log or close it first. */

    /* statements.c */
    bool is_decided; /* An operator has said how many statements to skip: */
    uint64_t decided_n;
    bool was_in_doubt; /* An operator had to count at this epoch, for whichever link. */
    struct ndb_scan scan;
    ndb_origins unchecked;
    bool is_harmless;   /* The link may repeat all statements at its beginning. */
    char example[NDB_EXAMPLE_SIZE];
    uint64_t sink_has;  /* The epoch behind which the sink's log was searched, */
    uint64_t sink_hash; /* and the hash of the statements there. */

    unsigned idle_n; /* Readings in a row in which the applier had nothing to do. */
};

#endif
