/* Finds the row that an applier has missed: local.h.
 *
 * Error 1032 names no key, only where its event ends in the source's log. That event is still in the relay log. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/tail_sql.h"
#include "mysql/conn/local.h"

enum { EVENT_END = 13, EVENTS_MAX = 1000000, TIMEOUT_S = 10, SQL_SIZE = 2048 };

/* Reads the event at 'offset' into 'bytes', which has TAIL_BYTES_MAX. */
static bool read_event(FILE *log, off_t offset, uint8_t *bytes, struct tail_event *event)
{
    if (fseeko(log, offset, SEEK_SET) != 0 || fread(bytes, TAIL_EVENT_HEAD, 1, log) != 1) return false;
    size_t size = bytes_u32(bytes + TAIL_EVENT_LENGTH);
    if (size < TAIL_EVENT_HEAD + TAIL_TABLE_ID_SIZE + TAIL_CHECKSUM_SIZE || size > TAIL_BYTES_MAX) return false;
    if (fread(bytes + TAIL_EVENT_HEAD, size - TAIL_EVENT_HEAD, 1, log) != 1) return false;
    size_t signed_n = size - TAIL_CHECKSUM_SIZE;
    bool has_checksum = bytes_u32(bytes + signed_n) == crc32_z(0, bytes, signed_n);
    *event = (struct tail_event){bytes, size, has_checksum ? TAIL_CHECKSUM_SIZE : 0};
    return true;
}

struct search {
    struct tail_event map, rows;
    uint8_t map_bytes[TAIL_BYTES_MAX], rows_bytes[TAIL_BYTES_MAX];
};

/* The update or delete from 'offset' on that ends at 'end' in the source's log, and the map of its table. */
static bool find_event(FILE *log, off_t offset, uint32_t end, struct search *s)
{
    off_t maps[TAIL_MAPS_MAX];
    unsigned maps_n = 0;
    uint8_t head[TAIL_EVENT_HEAD], type = 0;
    for (unsigned i = 0;; i++, offset += bytes_u32(head + TAIL_EVENT_LENGTH)) {
        if (i == EVENTS_MAX) return false;
        if (fseeko(log, offset, SEEK_SET) != 0 || fread(head, sizeof head, 1, log) != 1) return false;
        if (type != TAIL_MAP && head[TAIL_EVENT_TYPE] == TAIL_MAP) maps_n = 0; /* The next statement. */
        type = tail_kind(head[TAIL_EVENT_TYPE]);
        if (type == TAIL_MAP && maps_n < TAIL_MAPS_MAX) maps[maps_n++] = offset;
        if ((type == TAIL_UPDATE || type == TAIL_DELETE) && bytes_u32(head + EVENT_END) == end) break;
    }
    if (!read_event(log, offset, s->rows_bytes, &s->rows)) return false;
    const uint8_t *table_id = s->rows_bytes + TAIL_EVENT_HEAD;
    for (unsigned i = 0; i < maps_n && read_event(log, maps[i], s->map_bytes, &s->map); i++) {
        if (memcmp(s->map_bytes + TAIL_EVENT_HEAD, table_id, TAIL_TABLE_ID_SIZE) == 0) return true;
    }
    return false;
}

static bool ask(const struct db_endpoint *login, const char *sql)
{
    struct err e = {0};
    return local_run(login, &(struct local_request){.sql = sql, .timeout_s = TIMEOUT_S}, &e) == 0;
}

/* No column has that position. It is the last number of the error in any wording; the relay log has to confirm it. */
static uint32_t find_end(const char *error)
{
    static const char digits[] = "0123456789";
    uint32_t end = 0;
    for (const char *at = error; (at = strpbrk(at, digits)) != NULL; at += strspn(at, digits)) {
        end = (uint32_t)strtoull(at, NULL, 10);
    }
    return end;
}

/* The last answer is the status of the replica. */
static bool read_failed_event(const struct db_endpoint *login, struct search *s)
{
    static const char of_worker[] =
        "SELECT LAST_ERROR_NUMBER AS Last_SQL_Errno, LAST_ERROR_MESSAGE AS Last_SQL_Error FROM"
        " performance_schema.replication_applier_status_by_worker WHERE LAST_ERROR_NUMBER = 1032 LIMIT 1";
    long long at = strtoll(local_cell("Relay_Log_Pos"), NULL, 10);
    char path[PATH_MAX], file[NAME_MAX + 1];
    (void)TEXT_COPY(file, local_cell("Relay_Log_File"));
    /* MySQL shows the worker that failed last, which may only have waited for its turn to commit. */
    if (text_equal(local_cell("Last_SQL_Errno"), "3030") && !ask(login, of_worker)) return false;
    uint32_t end = find_end(local_cell("Last_SQL_Error"));
    if (end == 0 || !text_equal(local_cell("Last_SQL_Errno"), "1032")) return false;
    bool has_base = ask(login, "SELECT IFNULL(@@relay_log_basename, @@datadir) AS base");
    const char *base = local_cell("base"), *slash = strrchr(base, '/');
    (void)snprintf(path, sizeof path, "%.*s/%s", slash != NULL ? (int)(slash - base) : 0, base, file);
    FILE *log = has_base ? fopen(path, "re") : NULL;
    if (log == NULL) return false;
    bool is_found = find_event(log, at, end, s);
    (void)fclose(log);
    return is_found;
}

struct keys {
    struct text text;
    struct row_columns columns;
    bool is_update;
    unsigned images_n, rows_n, place, parts_n;
};

static void add_part(void *arg, const struct row_value *v)
{
    struct keys *k = arg;
    bool is_old = !k->is_update || k->images_n % 2 == 0;
    k->images_n += v->is_last;
    if (!is_old) return;
    if (v->is_first) {
        k->place = k->parts_n = 0;
        text_add(&k->text, k->rows_n++ == 0 ? "(" : ", (");
    }
    if (row_columns_has(&k->columns, k->place++)) {
        if (k->parts_n++ > 0) text_add(&k->text, ", ");
        if (v->bytes == NULL || v->type == TYPE_JSON) text_add(&k->text, v->bytes == NULL ? "NULL" : "...");
        else tail_sql_value(&k->text, v);
    }
    if (v->is_last) text_add(&k->text, ")");
}

/* The columns of the primary key; of a table without one, all. */
static bool ask_key(const struct db_endpoint *login, const struct row_table *table)
{
    char buffer[SQL_SIZE];
    struct text sql = TEXT_ON(buffer);
    text_add(&sql, "SET SESSION sql_mode = ''; SELECT COLUMN_KEY = 'PRI' AS is_key, GROUP_CONCAT(ORDINAL_POSITION - 1"
                   " ORDER BY ORDINAL_POSITION SEPARATOR ' ') AS places, GROUP_CONCAT(COLUMN_NAME ORDER BY"
                   " ORDINAL_POSITION SEPARATOR ', ') AS names FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ");
    text_add_sql(&sql, table->schema);
    text_add(&sql, " AND TABLE_NAME = ");
    text_add_sql(&sql, table->name);
    text_add(&sql, " GROUP BY is_key ORDER BY is_key DESC");
    return !sql.cut && ask(login, buffer) && local_cell("places")[0] != '\0';
}

static void add_keys(const struct db_endpoint *login, const struct search *s, struct text *to)
{
    char values[FSM_TEXT_SIZE], *end;
    struct keys k = {.text = TEXT_ON(values), .is_update = tail_kind(s->rows_bytes[TAIL_EVENT_TYPE]) == TAIL_UPDATE};
    struct row_table table;
    row_image_table(&s->map, &table);
    bool has_key = ask_key(login, &table);
    for (const char *at = local_cell("places");; at = end) {
        size_t place = strtoul(at, &end, 10);
        if (end == at) break;
        row_columns_add(&k.columns, place);
    }
    if (has_key && row_image_each(&s->map, &s->rows, add_part, &k) == NULL) {
        text_addf(to, "error 1032: %s.%s lacks ", table.schema, table.name);
        if (k.rows_n == 1) text_add(to, "the row");
        else text_addf(to, "at least one of the %u rows", k.rows_n);
        text_addf(to, " with (%s) = %s", local_cell("names"), values);
    }
}

void local_add_missing_row(const struct db_endpoint *login, bool says_replica, struct text *to)
{
    struct search *s = malloc(sizeof *s);
    bool has_status = s != NULL && ask(login, says_replica ? "SHOW REPLICA STATUS" : "SHOW SLAVE STATUS");
    if (has_status && read_failed_event(login, s)) add_keys(login, s, to);
    free(s);
}
