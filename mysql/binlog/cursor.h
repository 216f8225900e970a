/* Reads the bytes of an event of the binary log or of a packet, never beyond its end. PURE. Private to mysql/. */
#ifndef REGENT_MYSQL_BINLOG_CURSOR_H
#define REGENT_MYSQL_BINLOG_CURSOR_H

#include "mysql/binlog/tail.h"

struct cursor {
    const uint8_t *at, *end;
    bool is_bad;         /* Something was beyond the end, or malformed. From then on bytes are NULL, and numbers 0. */
    const uint8_t *last; /* The bytes that were passed last. */
};

static inline const uint8_t *cursor_skip(struct cursor *c, size_t n)
{
    if (c->is_bad || (size_t)(c->end - c->at) < n) {
        c->is_bad = true;
        return NULL;
    }
    c->last = c->at;
    c->at += n;
    return c->last;
}

static inline uint64_t cursor_take(struct cursor *c, size_t bytes)
{
    const uint8_t *at = cursor_skip(c, bytes);
    uint64_t value = 0;
    for (size_t i = 0; at != NULL && i < bytes && i < sizeof(value); i++) value |= (uint64_t)at[i] << (8 * i);
    return value;
}

/* A number of the client protocol: one byte, or one that says how many follow. */
static inline uint64_t cursor_packed(struct cursor *c)
{
    uint64_t first = cursor_take(c, 1);
    if (first < 251) return first;
    return cursor_take(c, first == 252 ? 2 : first == 253 ? 3 : 8);
}

/* On the bytes between header and checksum, from 'offset' on. */
static inline struct cursor cursor_on(const struct tail_event *event, size_t offset)
{
    bool is_whole = event->size >= event->checksum_n;
    struct cursor c = {event->bytes, event->bytes + event->size - (is_whole ? event->checksum_n : 0), !is_whole, NULL};
    (void)cursor_skip(&c, TAIL_EVENT_HEAD + offset);
    return c;
}

#endif
