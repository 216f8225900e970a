/* Makes a tail (mysql/binlog/tail.h) of the events that a server sends to a replica, and notes the signs that a client
 * has received OK for it. Private to mysql/. */
#ifndef REGENT_MYSQL_BINLOG_TAIL_COPY_H
#define REGENT_MYSQL_BINLOG_TAIL_COPY_H

#include "model/gtid/gtid.h"
#include "mysql/binlog/tail.h"

enum { TAIL_SESSIONS_MAX = 4096 };

struct tail_copy {
    size_t size;
    uint32_t transactions;
    bool is_cut;          /* It is longer than 'file'. */
    const char *doubt;    /* Why a client may have received OK for it; NULL: the log shows no reason. */
    const char *obstacle; /* A reason against an undo that 'file' does not show; NULL: none. */
    bool is_overtaken;    /* MySQL: transactions that are no part of it come after its first one. */
    uint8_t file[TAIL_BYTES_MAX];

    /* Only for tail_copy.c. */
    bool is_mysql;
    uint32_t server_id;
    int checksum;             /* Algorithm of the format that was kept last; -1: none yet. */
    bool has_position;        /* The server has passed the transaction before the tail. */
    bool has_checkpoint;      /* MariaDB has sent one. */
    bool is_restarted;
    uint64_t own_before_file; /* MariaDB: the sum of its own sequence numbers where the present file begins. */
    bool is_alone;            /* The last event began a transaction that has one statement, or a BEGIN, next. */
    const char *doubt_before; /* As it was before that transaction. */
    bool is_foreign;          /* Another server wrote the transaction that is being copied. */
    uint32_t group, groups_n; /* MariaDB, of commits: the id of the last one (0: a single commit), and their number. */
    bool is_of_writer;        /* MySQL: the file is from a process that has written a part of the tail, */
    bool is_rotated;          /* and the next one is from the same process. */
    uint64_t first_sequence;
    uint32_t sessions_n, sessions[TAIL_SESSIONS_MAX]; /* Of the first transactions. */
};

/* Makes '*t' a file without events. */
void tail_copy_begin(struct tail_copy *t, bool is_mysql);
/* Takes the next event, which has at least its header. */
void tail_copy_add(struct tail_copy *t, const uint8_t *event, size_t size);
/* Writes the checksum of an event into its last bytes. */
void tail_copy_sign(uint8_t *event, size_t size);

/* MariaDB: true when it has the last transaction of each domain in which 'until' is ahead of 'after'. */
bool tail_copy_reaches(const struct tail_copy *t, const struct gtid_pos *after, const struct gtid_pos *until);

/* A reason against an undo that its file does not show, or NULL. 'is_mixed': as in struct verb. */
const char *tail_copy_obstacle(const struct tail_copy *t, bool is_mixed);

#endif
