/* The part of MariaDB's protocol that a manager uses: greeting, login, text queries and their results. */
#ifndef REGENT_ENDPOINTS_PACKETS_H
#define REGENT_ENDPOINTS_PACKETS_H

#include "mysql/result.h"

enum { PACKET_HEAD = 4, PACKET_QUERY = 3, PACKET_LOGIN_USER_AT = 32 };

struct packets {
    char *data;
    size_t size, room;
    size_t head_at; /* Of the packet that is being written. */
    uint8_t number; /* Of the next one. */
};

/* Appends bytes, and grows for them. */
void packets_add(struct packets *p, const void *data, size_t size);
/* The size of the first packet without its head, or -1 while it is not whole. */
long packets_first_size(const struct packets *p);

/* The first packet of a server. */
void packets_add_greeting(struct packets *p, const char *version, bool offers_tls);
/* The answer to a login or to a query. */
void packets_add_result(struct packets *p, const struct db_result *result);

#endif
