/* MariaDB's protocol: packets.h. */
#include "tests/tools/endpoints/packets.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/must.h"

enum { AUTOCOMMIT = 0x2, MORE_RESULTS = 0x8, UTF8MB4 = 45, VAR_STRING = 0xfd, NULL_CELL = 0xfb };
/* Long password and flag, protocol 4.1, transactions, secure connection, several statements and results, plugins. */
enum { CAPABILITIES = 0x1 | 0x4 | 0x200 | 0x2000 | 0x8000 | 0x10000 | 0x20000 | 0x80000, CAN_TLS = 0x800 };

/* Returns where so many more bytes go. */
static inline char *extend(struct packets *p, size_t size)
{
    if (p->size + size > p->room) {
        p->room = 2 * (p->size + size);
        p->data = realloc(p->data, p->room);
        MUST(p->data != NULL);
    }
    p->size += size;
    return p->data + p->size - size;
}

void packets_add(struct packets *p, const void *data, size_t size)
{
    if (size > 0) memcpy(extend(p, size), data, size);
}

long packets_first_size(const struct packets *p)
{
    const unsigned char *head = (const unsigned char *)p->data;
    if (p->size < PACKET_HEAD) return -1;
    size_t size = head[0] | (size_t)head[1] << 8 | (size_t)head[2] << 16;
    return p->size >= PACKET_HEAD + size ? (long)size : -1;
}

static inline void add_number(struct packets *p, uint64_t value, size_t size)
{
    char *to = extend(p, size);
    for (size_t i = 0; i < size; i++) to[i] = (char)(value >> 8 * i);
}

static void add_length(struct packets *p, uint64_t value)
{
    if (value >= NULL_CELL) add_number(p, 0xfe, 1);
    add_number(p, value, value >= NULL_CELL ? 8 : 1);
}

static void add_text(struct packets *p, const char *text)
{
    size_t length = strlen(text);
    add_length(p, length);
    packets_add(p, text, length);
}

static void begin(struct packets *p)
{
    p->head_at = p->size;
    add_number(p, (uint64_t)p->number++ << 24, PACKET_HEAD);
}

static void end(struct packets *p)
{
    size_t size = p->size - p->head_at - PACKET_HEAD;
    for (size_t i = 0; i < 3; i++) p->data[p->head_at + i] = (char)(size >> 8 * i);
}

void packets_add_greeting(struct packets *p, const char *version, bool offers_tls)
{
    static const char zeros[10], salt_and_plugin[] = "ijklmnopqrst\0mysql_native_password";
    begin(p);
    add_number(p, 10, 1);
    packets_add(p, version, strlen(version) + 1);
    add_number(p, 1, 4);
    packets_add(p, "abcdefgh", 9);
    add_number(p, CAPABILITIES | (offers_tls ? CAN_TLS : 0), 2);
    add_number(p, UTF8MB4, 1);
    add_number(p, AUTOCOMMIT, 2);
    add_number(p, CAPABILITIES >> 16, 2);
    add_number(p, 21, 1);
    packets_add(p, zeros, sizeof zeros);
    packets_add(p, salt_and_plugin, sizeof salt_and_plugin);
    end(p);
}

static void add_ok(struct packets *p, uint64_t affected, unsigned status)
{
    begin(p);
    add_number(p, 0, 1);
    add_length(p, affected);
    add_length(p, 0);
    add_number(p, status, 4);
    end(p);
}

static void add_end_of_rows(struct packets *p, unsigned status)
{
    begin(p);
    add_number(p, 0xfe, 3);
    add_number(p, status, 2);
    end(p);
}

static void add_column(struct packets *p, const char *name)
{
    static const char before[] = {3, 'd', 'e', 'f', 0, 0, 0}; /* No schema and no table. */
    static const char behind[] = {0, 12, UTF8MB4, 0, 0, 4, 0, 0, (char)VAR_STRING, 0, 0, 0, 0, 0};
    begin(p);
    memcpy(extend(p, sizeof before), before, sizeof before);
    add_text(p, name);
    memcpy(extend(p, sizeof behind), behind, sizeof behind);
    end(p);
}

static void add_rows(struct packets *p, const struct db_set *set, unsigned status)
{
    begin(p);
    add_length(p, set->columns_n);
    end(p);
    for (uint16_t c = 0; c < set->columns_n; c++) add_column(p, set->names[c]);
    add_end_of_rows(p, status);
    for (const char *const *cell = set->cells; cell < set->cells + set->rows_n * set->columns_n;) {
        begin(p);
        for (uint16_t c = 0; c < set->columns_n; c++, cell++) {
            if (*cell == NULL) add_number(p, NULL_CELL, 1);
            else add_text(p, *cell);
        }
        end(p);
    }
    add_end_of_rows(p, status);
}

void packets_add_result(struct packets *p, const struct db_result *result)
{
    for (uint16_t s = 0; s < result->sets_n; s++) {
        unsigned status = AUTOCOMMIT | (s + 1 < result->sets_n || result->status != DB_OK ? MORE_RESULTS : 0);
        if (result->sets[s].columns_n == 0) add_ok(p, result->sets[s].affected, status);
        else add_rows(p, &result->sets[s], status);
    }
    if (result->status == DB_OK && result->sets_n == 0) add_ok(p, 0, AUTOCOMMIT);
    if (result->status == DB_OK) return;
    begin(p);
    add_number(p, 0xff, 1);
    add_number(p, result->code, 2);
    packets_add(p, "#HY000", 6);
    packets_add(p, result->error, strlen(result->error));
    end(p);
}
