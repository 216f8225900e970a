/* Reads a server's answer to SQL from the bytes of a session, in whatever pieces they arrive.
 *
 * The client library needs a thread for each request, or a stack for each session (tests/bench/packets.c). This is the
 * small part of the protocol that follows a login of that library: OK, error, and sets of text that end with an EOF
 * packet. Anything else ends the result with DB_LOST. */
#ifndef REGENT_MYSQL_CONN_DB_PACKETS_H
#define REGENT_MYSQL_CONN_DB_PACKETS_H

#include "mysql/conn/db_reply.h"

enum { DB_PACKET_HEAD = 4 }; /* Three bytes of size, and the packet's number. */

enum db_awaited { DB_AWAITS_SET = 0, DB_AWAITS_COLUMN, DB_AWAITS_ROW, DB_AWAITS_NOTHING };

/* All zero: the beginning of an answer. */
struct db_packets {
    enum db_awaited awaited;
    uint8_t number; /* Of the last packet. */
    uint64_t columns_n, column;
    uint8_t *part; /* The beginning of a packet whose rest has not arrived; less than 16 MiB. */
    size_t part_size, part_room;
};

/* Returns how many bytes belong to the answer. The reply is complete when nothing is awaited any more. */
size_t db_packets_take(struct db_packets *p, struct db_reply *reply, const uint8_t *data, size_t size);
void db_packets_free(struct db_packets *p);

#endif
