/* Reads the events of a binary log from a socket without TLS, in pieces. Blocks. Private to mysql/.
 *
 * The client library would hold a whole event, and a compressed transaction is one event of up to 1 GiB. */
#ifndef REGENT_MYSQL_CONN_DB_EVENTS_H
#define REGENT_MYSQL_CONN_DB_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/err.h"

enum { DB_EVENTS_PIECE_SIZE = 128 << 10 };

/* Begins all zero, but for 'fd'. */
struct db_events {
    int fd;
    uint8_t piece[DB_EVENTS_PIECE_SIZE];
    size_t piece_size;
    size_t event_left; /* Bytes of the event behind this piece. */
    bool has_waited;   /* The event had not arrived when it was asked for. */
    size_t packet_left;
    bool is_continued; /* The packet has the greatest size, so the next one belongs to it. */
    uint8_t buffer[DB_EVENTS_PIECE_SIZE];
    size_t buffer_at, buffer_size;
};

/* The first piece of the next event, with at least its header. -ENODATA: the server cannot send that log. */
int db_events_next(struct db_events *in, struct err *e) MUST_CHECK;
/* The next piece, while 'event_left' is not 0. */
int db_events_more(struct db_events *in, struct err *e) MUST_CHECK;
/* True when the server has sent more, or has ended the session. */
bool db_events_has_arrived(const struct db_events *in);

#endif
