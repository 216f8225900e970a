/* Reads the events of a tail, and judges whether they can be undone. See tail.h. PURE. */
#include "mysql/binlog/tail.h"

#include <string.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/own.h"
#include "mysql/binlog/row_image.h"
#include "mysql/binlog/tail_event.h"

enum { GTID_DDL = 0x20, GTID_XA = 0x40 | 0x80 };

void tail_begin(struct tail_reader *r, const uint8_t *file, size_t size)
{
    bool is_short = size < TAIL_MAGIC_SIZE;
    *r = (struct tail_reader){.at = is_short ? file : file + TAIL_MAGIC_SIZE, .end = file + size,
                              .is_damaged = is_short};
}

static bool find_map(struct tail_reader *r)
{
    for (unsigned i = 0; i < r->maps_n; i++) {
        const uint8_t *id = r->maps[i].bytes + TAIL_EVENT_HEAD;
        if (memcmp(id, r->event.bytes + TAIL_EVENT_HEAD, TAIL_TABLE_ID_SIZE) == 0) r->map = r->maps[i];
    }
    return r->map.bytes != NULL;
}

/* Notes what later events need of this one. False: it is damaged. */
static bool note_event(struct tail_reader *r)
{
    size_t body = r->event.size - TAIL_EVENT_HEAD - r->event.checksum_n;
    switch (r->type) {
    case TAIL_FORMAT: /* It always has room for a checksum; the byte before names the algorithm. */
        if (body <= TAIL_CHECKSUM_SIZE) return false;
        r->event.checksum_n = r->event.bytes[r->event.size - TAIL_CHECKSUM_SIZE - 1] != 0 ? TAIL_CHECKSUM_SIZE : 0;
        return true;
    case TAIL_GTID: return r->event.size > TAIL_GTID_FLAGS;
    case TAIL_UUID_GTID: r->is_mysql = true; return true;
    case TAIL_ROWS_QUERY: return body > 0;
    case TAIL_MAP: /* A statement begins with the maps of all its tables. */
        if (r->type_before != TAIL_MAP) r->maps_n = 0;
        if (body < TAIL_TABLE_ID_SIZE || r->maps_n == TAIL_MAPS_MAX) return false;
        r->maps[r->maps_n++] = r->event;
        return true;
    case TAIL_INSERT: case TAIL_UPDATE: case TAIL_DELETE: return body >= TAIL_TABLE_ID_SIZE && find_map(r);
    default: return true;
    }
}

bool tail_next(struct tail_reader *r)
{
    size_t left = (size_t)(r->end - r->at);
    if (r->is_damaged || left == 0) return false;
    size_t size = left >= TAIL_EVENT_HEAD ? bytes_u32(r->at + TAIL_EVENT_LENGTH) : 0;
    r->is_damaged = size < (size_t)TAIL_EVENT_HEAD + r->event.checksum_n || size > left;
    if (r->is_damaged) return false;
    r->type_before = r->type;
    r->type = tail_kind(r->at[TAIL_EVENT_TYPE]);
    r->event.bytes = r->at;
    r->event.size = size;
    r->map = (struct tail_event){0};
    r->at += size;
    r->is_damaged = !note_event(r);
    return !r->is_damaged;
}

static const char with_ddl[] = "they change the definition of a table or of another object";
static const char with_xa[] = "they include an XA transaction";
static const char without_rollback[] = "they change a table that is not transactional";

/* MariaDB's flag for a transactional one does not hold for each of its tables: the caller asks the server. */
static const char *judge_transaction(uint8_t flags)
{
    if ((flags & GTID_DDL) != 0) return with_ddl;
    return (flags & GTID_XA) != 0 ? with_xa : NULL;
}

static const char *judge_other(const struct tail_reader *r)
{
    return r->is_mysql ? "they are not logged as plain rows (binlog_format, SAVEPOINT)"
                       : "they are not logged as plain rows (binlog_format, log_bin_compress, SAVEPOINT)";
}

static bool begins_with(const struct tail_query *query, const char *words)
{
    return query->sql_n >= strlen(words) && memcmp(query->sql, words, strlen(words)) == 0;
}

/* MySQL has no flags for the kind of a transaction. One of transactional tables is BEGIN, its rows, and an XID event;
 * one of other tables ends with COMMIT, as an empty one does. */
static const char *judge_query(const struct tail_reader *r)
{
    struct tail_query query;
    if (!tail_read_query(&r->event, &query)) return row_image_damaged;
    if (begins_with(&query, "XA ")) return with_xa;
    if (r->type_before == TAIL_UUID_GTID) return begins_with(&query, "BEGIN") ? NULL : with_ddl;
    if (begins_with(&query, "COMMIT")) return r->type_before == TAIL_QUERY ? NULL : without_rollback;
    return begins_with(&query, "CREATE ") ? with_ddl : judge_other(r);
}

/* The rows of a sequence, or of a table that is not transactional, end with COMMIT in place of an XID event. */
static const char *judge_mariadb_query(const struct tail_reader *r)
{
    struct tail_query query;
    bool is_commit = tail_read_query(&r->event, &query) && query.sql_n == strlen("COMMIT") &&
                     begins_with(&query, "COMMIT");
    return is_commit ? NULL : judge_other(r);
}

static bool precedes_harmless(const struct tail_reader *r)
{
    struct tail_reader next = *r;
    return tail_next(&next) && own_is_harmless(&next.event);
}

static const char *judge_event(const struct tail_reader *r)
{
    if (own_is_harmless(&r->event) || (r->type == TAIL_GTID && precedes_harmless(r))) return NULL;
    switch (r->type) {
    case TAIL_GTID: return judge_transaction(r->event.bytes[TAIL_GTID_FLAGS]);
    case TAIL_QUERY: return r->is_mysql ? judge_query(r) : judge_mariadb_query(r);
    case TAIL_UUID_GTID: case TAIL_XID: case TAIL_MAP: case TAIL_ANNOTATE: case TAIL_ROWS_QUERY: return NULL;
    case TAIL_INSERT: case TAIL_UPDATE: case TAIL_DELETE: return row_image_reverse(&r->map, &r->event, NULL);
    case TAIL_PARTIAL_UPDATE: return "their rows have only parts of JSON values (binlog_row_value_options)";
    case TAIL_COMPRESSED: return row_image_damaged; /* Else it would be unpacked. */
    case TAIL_FORMAT: return "binlog_checksum was changed between them";
    default: return judge_other(r);
    }
}

/* After a crash MariaDB keeps in its log the beginning of a transaction that InnoDB has rolled back. */
static bool is_last_of_unfinished(const struct tail_reader *r)
{
    bool is_gtid = r->type == TAIL_GTID || r->type == TAIL_UUID_GTID;
    bool needs_more = is_gtid || r->type == TAIL_ANNOTATE || r->type == TAIL_MAP || r->map.bytes != NULL;
    if (r->end - r->at < TAIL_EVENT_HEAD) return needs_more;
    return needs_more && r->at[TAIL_EVENT_TYPE] == TAIL_GTID;
}

const char *tail_obstacle(const uint8_t *file, size_t size)
{
    struct tail_reader r;
    const char *obstacle = NULL;
    tail_begin(&r, file, size);
    if (!tail_next(&r) || r.type != TAIL_FORMAT) return row_image_damaged;
    while (obstacle == NULL && tail_next(&r)) {
        obstacle = judge_event(&r);
        if (obstacle == NULL && is_last_of_unfinished(&r)) obstacle = "its binary log has only a part of one of them";
    }
    return r.is_damaged ? row_image_damaged : obstacle;
}

const char *tail_tool(const uint8_t *file, size_t size)
{
    struct tail_reader r;
    for (tail_begin(&r, file, size); tail_next(&r);) {
        if (r.is_mysql) return "mysqlbinlog";
    }
    return "mariadb-binlog";
}
