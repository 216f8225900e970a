/* The answer to SQL, from its bytes: db_packets.h. */
#include "mysql/conn/db_packets.h"

#include <errmsg.h>
#include <stdlib.h>
#include <string.h>

#include "mysql/binlog/cursor.h"

enum {
    CONTINUED_SIZE = 0xffffff, /* The first part of 16 MiB or more. */
    FIRST_NULL = 0xfb, FIRST_EOF = 0xfe, FIRST_ERROR = 0xff,
    EOF_SIZE_MAX = 8,  /* A row may begin with the same byte, and is longer then. */
    PROGRESS = 0xffff, /* MariaDB's reports of a long statement look like an error of this number. */
    MORE_RESULTS = 0x8,
    SQLSTATE_SIZE = 6, /* "#HY000" */
    TEXTS_BEFORE_NAME = 4,
};

static uint64_t take_length(struct cursor *b)
{
    if (b->at < b->end && *b->at < FIRST_NULL) return *b->at++;
    switch (cursor_take(b, 1)) {
    case 0xfc: return cursor_take(b, 2);
    case 0xfd: return cursor_take(b, 3);
    case 0xfe: return cursor_take(b, 8);
    default: b->is_bad = true; return 0;
    }
}

static void fail(struct db_packets *p, struct db_reply *reply, unsigned code, const char *text)
{
    db_result_fail(&reply->result, code, text);
    p->awaited = DB_AWAITS_NOTHING;
}

static void read_error(struct db_packets *p, struct db_reply *reply, struct cursor *b)
{
    char text[DB_ERROR_SIZE] = "";
    (void)cursor_skip(b, 1);
    unsigned code = (unsigned)cursor_take(b, 2);
    if (b->at < b->end && *b->at == '#') (void)cursor_skip(b, SQLSTATE_SIZE);
    if (b->is_bad || code == PROGRESS) return;
    size_t length = (size_t)(b->end - b->at);
    memcpy(text, b->at, length < sizeof(text) ? length : sizeof(text) - 1);
    fail(p, reply, code, text);
}

static void read_status(struct db_packets *p, struct cursor *b)
{
    p->awaited = (cursor_take(b, 2) & MORE_RESULTS) != 0 ? DB_AWAITS_SET : DB_AWAITS_NOTHING;
}

/* A request for a local file is no length, so it is refused here. */
static void read_set(struct db_packets *p, struct db_reply *reply, struct cursor *b)
{
    p->columns_n = take_length(b);
    p->column = 0;
    if (b->is_bad) return;
    if (p->columns_n > 0) {
        db_reply_begin_set(reply, p->columns_n > DB_COLUMNS_MAX ? DB_COLUMNS_MAX + 1 : (size_t)p->columns_n);
        p->awaited = DB_AWAITS_COLUMN;
        return;
    }
    struct db_set set = {.affected = take_length(b)};
    (void)take_length(b); /* The last id. */
    read_status(p, b);
    if (!b->is_bad) db_result_add(&reply->result, &set);
}

static bool is_eof(const struct cursor *b)
{
    return *b->at == FIRST_EOF && b->end - b->at <= EOF_SIZE_MAX;
}

static void read_column(struct db_packets *p, struct db_reply *reply, struct cursor *b)
{
    if (p->column == p->columns_n) {
        b->is_bad = !is_eof(b);
        p->awaited = DB_AWAITS_ROW;
        return;
    }
    for (unsigned i = 0; i < TEXTS_BEFORE_NAME; i++) (void)cursor_skip(b, take_length(b));
    uint64_t length = take_length(b);
    const char *name = (const char *)cursor_skip(b, length);
    if (name != NULL) db_reply_name(reply, (size_t)p->column++, name, (size_t)length);
}

static void read_row(struct db_packets *p, struct db_reply *reply, struct cursor *b)
{
    if (is_eof(b)) {
        (void)cursor_skip(b, 3); /* With the number of warnings. */
        read_status(p, b);
        if (!b->is_bad) db_reply_end_set(reply);
        return;
    }
    if (!db_reply_begin_row(reply)) return;
    for (size_t c = 0; c < reply->set.columns_n && !b->is_bad; c++) {
        bool is_null = b->at < b->end && *b->at == FIRST_NULL;
        uint64_t length = is_null ? 1 : take_length(b);
        const char *text = (const char *)cursor_skip(b, length);
        db_reply_cell(reply, c, is_null ? NULL : text, (size_t)length);
    }
}

/* An error may come out of turn: the server's last word on an idle session, which crossed the request. */
static void read_packet(struct db_packets *p, struct db_reply *reply, const uint8_t *packet, size_t size)
{
    struct cursor b = {.at = packet + DB_PACKET_HEAD, .end = packet + size};
    bool is_in_turn = packet[3] == ++p->number;
    if (b.at < b.end && *b.at == FIRST_ERROR) read_error(p, reply, &b);
    else if (b.at == b.end || !is_in_turn) b.is_bad = true;
    else if (p->awaited == DB_AWAITS_SET) read_set(p, reply, &b);
    else if (p->awaited == DB_AWAITS_COLUMN) read_column(p, reply, &b);
    else read_row(p, reply, &b);
    if (b.is_bad) fail(p, reply, CR_MALFORMED_PACKET, "Received malformed packet");
    if (!is_in_turn) reply->result.session_lost = true;
}

/* How many bytes the packet has that begins so, as far as these bytes tell. */
static size_t size_of(const uint8_t *data, size_t size)
{
    return DB_PACKET_HEAD + (size < DB_PACKET_HEAD ? 0 : data[0] | (size_t)data[1] << 8 | (size_t)data[2] << 16);
}

/* Adds to the packet that has arrived in part. Returns how many bytes it took. */
static size_t take_part(struct db_packets *p, struct db_reply *reply, const uint8_t *data, size_t size)
{
    size_t whole = size_of(p->part, p->part_size);
    if (size > whole - p->part_size) size = whole - p->part_size;
    if (whole > p->part_room) {
        p->part_room = whole;
        p->part = realloc(p->part, whole);
        MUST(p->part != NULL);
    }
    memcpy(p->part + p->part_size, data, size);
    p->part_size += size;
    whole = size_of(p->part, p->part_size);
    if (whole == DB_PACKET_HEAD + CONTINUED_SIZE) {
        fail(p, reply, CR_NET_PACKET_TOO_LARGE, "Got packet bigger than 'max_allowed_packet' bytes");
    } else if (whole == p->part_size) {
        p->part_size = 0;
        read_packet(p, reply, p->part, whole);
    }
    return size;
}

size_t db_packets_take(struct db_packets *p, struct db_reply *reply, const uint8_t *data, size_t size)
{
    size_t at = 0;
    while (at < size && p->awaited != DB_AWAITS_NOTHING) {
        size_t whole = size_of(data + at, size - at);
        if (p->part_size > 0 || whole > size - at || whole == DB_PACKET_HEAD + CONTINUED_SIZE) {
            at += take_part(p, reply, data + at, size - at);
            continue;
        }
        read_packet(p, reply, data + at, whole);
        at += whole;
    }
    return at;
}

void db_packets_free(struct db_packets *p)
{
    free(p->part);
    *p = (struct db_packets){0};
}
