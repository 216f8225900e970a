/* State of MariaDB's verbs between their steps: a part of struct verb_run. PURE data, only for mysql/mariadb/. */
#ifndef REGENT_MYSQL_MARIADB_RUN_H
#define REGENT_MYSQL_MARIADB_RUN_H

#include "fsm/state.h"

/* Progress of SALVAGE (verb_salvage.c) in reading a relay log. */
struct mariadb_relay_log {
    char channel[FSM_NAME_SIZE];
    char file[FSM_ADDRESS_SIZE]; /* Start of the next page: file, position, and number of events to skip there. */
    uint64_t pos;
    uint32_t skip, rows;         /* rows: size of the next page. */
    bool is_asked;               /* The awaited result is a page. */
    bool is_read;                /* The relay log was read to its end. */
    bool has_gap;                /* Transactions are missing between the executed position and this log. */
    char first_file[FSM_ADDRESS_SIZE]; /* Start of the first transaction that is not executed; "": there is none. */
    uint64_t first_pos;
    char open[FSM_NAME_SIZE];    /* Transaction whose end was not read yet; "": none. */
    bool is_open_single;         /* That transaction is one statement, without a COMMIT event. */
    char whole[FSM_GTID_SIZE];   /* Position up to the last whole transaction. */
    char before[FSM_GTID_SIZE];  /* Executed position when first_file was found. */
};

#endif
