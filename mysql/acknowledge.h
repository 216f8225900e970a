/* An acknowledgement in the name of an acker: "it has received the master's binary log up to here".
 *
 * No server repeats a lost acknowledgement, and an acker that attaches again acknowledges only what it receives
 * from then on. Commits that the acker received before would then wait until a later commit is acknowledged. When two
 * groups of commits wait, no later commit is possible, and they wait for ever (tests/sim/FACTS.md SS-5, SS-12, RP-18).
 *
 * But a semi-sync replica that requests the binary log by file and position acknowledges everything before that
 * position (SS-21). So the manager connects as such a replica, requests the position that the acker itself reported,
 * and disconnects. The master then answers exactly the commits that the acker has. The request may arrive late: what
 * the acker received stays received.
 *
 * The request is not SQL. It travels like a statement (mysql/verb.h, mysql/conn/db.h), and mysql/conn/db_acknowledge.c
 * performs it; a server would refuse its text. */
#ifndef REGENT_MYSQL_ACKNOWLEDGE_H
#define REGENT_MYSQL_ACKNOWLEDGE_H

#include "fsm/state.h"
#include "lib/base/text.h"

struct acknowledge {
    char user[128], password[256]; /* The replication account: it needs REPLICATION SLAVE. */
    char log[FSM_NAME_SIZE];       /* "binlog.000001" */
    uint32_t replicas_n;           /* MySQL: the acks that a commit waits for. Each is sent in a connection of its own,
                                      and the session stays as it is. 0: MariaDB. */
    uint32_t pos;                  /* The protocol has four bytes for it. */
    bool stays;                    /* MariaDB: the connection lasts for a moment, so that the master sees an acker. */
};

/* Writes the text of a request. */
void acknowledge_write(const struct acknowledge *a, struct text *to);
/* Reads the text of a request. Returns false when 'text' is SQL. */
bool acknowledge_read(const char *text, struct acknowledge *a);

#endif
