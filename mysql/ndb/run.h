/* State of NDB's verbs between their steps: a part of struct verb_run. PURE data, only for mysql/ndb/. */
#ifndef REGENT_MYSQL_NDB_RUN_H
#define REGENT_MYSQL_NDB_RUN_H

#include "model/verb.h"

/* The two questions to the source. */
enum ndb_question { NDB_ASKS_NOTHING = 0, NDB_ASKS_EPOCHS, NDB_ASKS_PLACE };

struct ndb_place {
    char file[FSM_PATH_SIZE];
    uint64_t offset;
};

/* Epochs are those of the source, unless they are kept by origin. */
struct ndb_run {
    enum ndb_question awaited;
    bool is_found;                  /* All of the following is known. */
    uint64_t has[VERB_ORIGINS_MAX]; /* What the sink has; 0: not known. */
    uint64_t start;                 /* The link begins behind this epoch, */
    struct ndb_place begin;         /* which is here. */
    bool rewinds;                   /* That is earlier than the source's own updates need. */
    uint64_t base[VERB_ORIGINS_MAX]; /* What the source had at that place; 0: not known. */
    uint64_t until;                 /* The last epoch that a catch-up needs, */
    struct ndb_place end;           /* and where it ends. */
    unsigned idle_n;                /* Readings in a row in which the applier had nothing to do. */
};

#endif
