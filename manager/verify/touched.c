/* The rows that an undo has taken back, or that a start has cut from the binary log: run.h.
 *
 * The server keeps the events, in regent.undone or regent.cut. Their images name the keys. Where the events are missing
 * or cannot be read, all tables are compared; where a key cannot be read, that whole table. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "manager/verify/run.h"
#include "mysql/binlog/tail_sql.h"

enum { PIECE_BYTES = 256 << 10, NO_TABLE = 1146, TOKEN_SIZE = 8192 };

/* --- reading the events --- */

static uint8_t from_hex(char digit)
{
    return (uint8_t)(digit <= '9' ? digit - '0' : digit - 'A' + 10);
}

/* False: the request has failed. Else '*is_found' says whether the server has that row. */
static bool read_events(struct session *s, const char *from, struct touched_file *file, bool *is_found)
{
    size_t piece_n = PIECE_BYTES;
    file->bytes = malloc(TAIL_BYTES_MAX + PIECE_BYTES);
    MUST(file->bytes != NULL);
    while (piece_n == PIECE_BYTES && file->size <= TAIL_BYTES_MAX) {
        *is_found = false;
        if (!session_askf(s, "SELECT HEX(SUBSTRING(events, %zu, %d)) FROM %s", file->size + 1, PIECE_BYTES, from))
            return s->code == NO_TABLE;
        const char *hex = session_cell(s, 0, 0);
        piece_n = strnlen(hex, 2 * PIECE_BYTES) / 2;
        for (size_t i = 0; i < piece_n; i++)
            file->bytes[file->size++] = (uint8_t)(from_hex(hex[2 * i]) << 4 | from_hex(hex[2 * i + 1]));
        *is_found = s->rows_n == 1 && file->size <= TAIL_BYTES_MAX;
    }
    return true;
}

static bool read_file(struct run *run, const char *from)
{
    struct touched_file *file = &run->touched[run->touched_n++];
    bool is_found = false;
    if (!read_events(&run->servers[1].session, from, file, &is_found)) return false;
    if (!is_found || (file->size > 0 && tail_obstacle(file->bytes, file->size) != NULL)) run->is_partial = false;
    return true;
}

/* A table that is gone may have been renamed, and any other may have its rows now. */
static bool check_names(struct run *run, const struct touched_file *file, json_t *seen)
{
    struct tail_reader r;
    struct row_table table;
    char id[sizeof table + FSM_NAME_SIZE];
    if (file->size == 0 || !run->is_partial) return true;
    for (tail_begin(&r, file->bytes, file->size); run->is_partial && tail_next(&r);) {
        if (r.map.bytes == NULL) continue;
        row_image_table(&r.map, &table);
        if (text_equal(table.schema, "regent") || text_equal(table.schema, "mysql")) continue; /* Never compared. */
        TEXT_FORMAT(id, "%zu %s%s", strlen(table.schema), table.schema, table.name);
        if (json_object_get(seen, id) != NULL) continue;
        MUST(json_object_set_new_nocheck(seen, id, json_true()) == 0);
        struct table *t = table_read(&run->servers[1].session, table.schema, table.name);
        if (t == NULL) return false;
        run->is_partial = table_exists(t);
        table_free(t);
    }
    return true;
}

bool touched_read(struct run *run, bool has_undo, uint64_t cut_job)
{
    char cut[FSM_NAME_SIZE];
    TEXT_FORMAT(cut, "regent.cut WHERE job = %llu", (unsigned long long)cut_job);
    if (has_undo && !read_file(run, "regent.undone ORDER BY id DESC LIMIT 1")) return false;
    if (cut_job != 0 && !read_file(run, cut)) return false;
    json_t *seen = json_object();
    bool is_read = true;
    for (unsigned i = 0; is_read && i < run->touched_n; i++) is_read = check_names(run, &run->touched[i], seen);
    json_decref(seen);
    return is_read;
}

/* Moves 'r' to the next event with rows of that table. */
static bool next_rows(struct tail_reader *r, const char *schema, const char *name)
{
    struct row_table table;
    while (tail_next(r)) {
        if (r->map.bytes == NULL) continue;
        row_image_table(&r->map, &table);
        if (text_equal(table.schema, schema) && text_equal(table.name, name)) return true;
    }
    return false;
}

bool touched_has_table(const struct run *run, const char *schema, const char *name)
{
    struct tail_reader r;
    for (const struct touched_file *f = run->touched; f < run->touched + run->touched_n; f++) {
        if (f->size == 0) continue;
        tail_begin(&r, f->bytes, f->size);
        if (next_rows(&r, schema, name)) return true;
    }
    return false;
}

/* --- from a value of an image to its token (manager/verify/table.h) --- */

static void add_hex(struct text *to, const void *data, size_t size)
{
    for (size_t i = 0; i < size; i++) text_addf(to, "%02X", ((const uint8_t *)data)[i]);
}

static bool add_number(const struct column *c, const struct row_value *v, struct text *to)
{
    bool is_integer = v->type == TYPE_TINY || v->type == TYPE_SHORT || v->type == TYPE_INT24 || v->type == TYPE_LONG ||
                      v->type == TYPE_LONGLONG;
    if (!is_integer) {
        tail_sql_value(to, v);
        return v->type == TYPE_NEWDECIMAL || v->type == TYPE_YEAR;
    }
    unsigned long long n = 0, sign = 1ull << (8 * v->size - 1);
    for (size_t i = v->size; i-- > 0;) n = n << 8 | v->bytes[i];
    if (n < sign || c->is_unsigned) text_addf(to, "%llu", n);
    else text_addf(to, "-%llu", sign - (n - sign));
    return true;
}

/* In UTC, as the worker's sessions are. */
static void print_timestamp(const struct row_value *v, struct text *to)
{
    time_t seconds = (time_t)v->bytes[0] << 24 | v->bytes[1] << 16 | v->bytes[2] << 8 | v->bytes[3];
    unsigned fraction = 0;
    char day[FSM_NAME_SIZE] = "0000-00-00 00:00:00";
    struct tm parts;
    if (seconds != 0) (void)strftime(day, sizeof day, "%Y-%m-%d %H:%M:%S", gmtime_r(&seconds, &parts));
    for (size_t i = 4; i < v->size; i++) fraction = fraction << 8 | v->bytes[i];
    text_add(to, day);
    if (v->size > 4) text_addf(to, ".%0*u", (int)(2 * (v->size - 4)), fraction);
}

static bool add_printed(const struct column *c, const struct row_value *v, struct text *to)
{
    char buffer[FSM_NAME_SIZE];
    struct text text = TEXT_ON(buffer);
    bool is_quoted = v->type == TYPE_DATE || v->type == TYPE_NEWDATE || v->type == TYPE_DATETIME2 ||
                     v->type == TYPE_TIME2;
    if (is_quoted) tail_sql_value(&text, v);
    else if (v->type == TYPE_TIMESTAMP2) print_timestamp(v, &text);
    else if (v->type == TYPE_STRING && c->is_uuid) tail_sql_uuid(&text, v);
    else if (v->type == TYPE_STRING) tail_sql_address(&text, v);
    if (text.len < 2) return false;
    add_hex(to, buffer + is_quoted, text.len - 2 * (size_t)is_quoted);
    return true;
}

/* False: the value does not fit the column, or has no token that is sure to find its row. */
static bool add_token(const struct column *c, const struct row_value *v, struct text *to)
{
    bool is_string = v->type == TYPE_STRING || v->type == TYPE_VARCHAR || v->type == TYPE_VAR_STRING;
    if (v->bytes == NULL) return false;
    switch (c->kind) {
    case COLUMN_NUMBER: return add_number(c, v, to);
    case COLUMN_PRINTED: return add_printed(c, v, to);
    case COLUMN_FLOAT: return false;
    case COLUMN_BITS:
        tail_sql_value(to, v);
        return v->type == TYPE_BIT || v->type == TYPE_ENUM || v->type == TYPE_SET;
    case COLUMN_TEXT:
    case COLUMN_BYTES: break;
    }
    add_hex(to, v->bytes, v->size);
    /* The log leaves out the zeros at the end of a BINARY. */
    for (size_t n = v->size; c->kind == COLUMN_BYTES && v->type == TYPE_STRING && n < (size_t)(v->meta >> 8); n++)
        text_add(to, "00");
    return is_string;
}

/* --- comparing --- */

struct collector {
    const struct table *t;
    json_t *keys;
    bool has_failed;
    unsigned place;
    struct row_value parts[TABLE_KEY_PARTS_MAX];
};

static void collect(void *arg, const struct row_value *v)
{
    struct collector *x = arg;
    const struct table *t = x->t;
    char buffer[TOKEN_SIZE];
    struct text key = TEXT_ON(buffer);
    if (v->is_first) x->place = 0;
    for (unsigned i = 0; i < t->key_n; i++)
        if (t->key[i].column - t->columns == (ptrdiff_t)x->place) x->parts[i] = *v;
    x->place++;
    if (!v->is_last) return;
    x->has_failed |= x->place < t->columns_n; /* Hidden columns come last, and may make it more. */
    for (unsigned i = 0; !x->has_failed && i < t->key_n; i++) {
        if (i > 0) text_add(&key, ",");
        x->has_failed = !add_token(t->key[i].column, &x->parts[i], &key) || key.cut;
    }
    if (!x->has_failed) MUST(json_object_set_new_nocheck(x->keys, buffer, json_true()) == 0);
}

/* An object whose keys are those of the touched rows; NULL: they are not known. */
static json_t *find_keys(const struct run *run, const struct table *t)
{
    struct collector x = {.t = t, .keys = json_object(), .has_failed = t->index == NULL};
    struct tail_reader r;
    for (const struct touched_file *f = run->touched; f < run->touched + run->touched_n; f++) {
        if (f->size == 0) continue;
        for (tail_begin(&r, f->bytes, f->size); !x.has_failed && next_rows(&r, t->schema, t->name);)
            x.has_failed = row_image_each(&r.map, &r.event, collect, &x) != NULL || x.has_failed;
    }
    if (x.has_failed) json_decref(x.keys);
    return x.has_failed ? NULL : x.keys;
}

bool touched_compare(struct run *run, const struct table *t)
{
    struct server *replica = &run->servers[1];
    if (!touched_has_table(run, t->schema, t->name)) return true;
    json_t *keys = find_keys(run, t);
    if (keys == NULL) return chunks_compare(run, t);
    bool is_done = true;
    for (void *next = json_object_iter(keys); is_done && next != NULL && replica->is_in_table;) {
        const char *batch[RUN_BATCH_ROWS];
        unsigned keys_n = 0;
        for (; next != NULL && keys_n < RUN_BATCH_ROWS; next = json_object_iter_next(keys, next))
            batch[keys_n++] = json_object_iter_key(next);
        is_done = rows_compare(run, t, &(struct scope){.keys = batch, .keys_n = keys_n}, replica);
    }
    if (is_done) run->rows_n += json_object_size(keys);
    json_decref(keys);
    return is_done;
}
