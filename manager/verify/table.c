/* Reads the definition of a table from information_schema: table.h. */
#include "manager/verify/table.h"

#include <stdlib.h>
#include <string.h>

#include "manager/verify/query.h"

enum { SET_MEMBERS_MAX = 64 };

static const char *keep(struct table *t, const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(arena_alloc(&t->arena, size), text, size);
}

static bool ask_about(struct session *s, const struct table *t, enum query_kind kind)
{
    return query_ask(s, &(struct query){.kind = kind, .t = t});
}

static void add_line(struct table *t, const struct text *line)
{
    MUST(json_array_append_new(t->definition, json_string_nocheck(line->base)) == 0);
}

static bool is_among(const char *word, const char *words)
{
    size_t len = strlen(word);
    for (const char *p = words; len > 0 && (p = strstr(p, word)) != NULL; p += len)
        if (p[-1] == ' ' && p[len] == ' ') return true;
    return false;
}

/* ENUM and SET sort by their numbers. Times, JSON and MariaDB's UUID and INET types are read as they print. */
static enum column_kind kind_of(const char *type, const char *charset)
{
    if (is_among(type, " tinyint smallint mediumint int bigint decimal year ")) return COLUMN_NUMBER;
    if (is_among(type, " float double ")) return COLUMN_FLOAT;
    if (is_among(type, " bit enum set ")) return COLUMN_BITS;
    if (is_among(type, " date time datetime timestamp json uuid inet4 inet6 ")) return COLUMN_PRINTED;
    return charset[0] != '\0' ? COLUMN_TEXT : COLUMN_BYTES;
}

static unsigned count_choices(const char *type_text)
{
    unsigned n = 1;
    for (const char *p = type_text; (p = strstr(p, "','")) != NULL; p++) n++;
    return n;
}

static bool read_columns(struct session *s, struct table *t)
{
    if (!ask_about(s, t, QUERY_COLUMNS)) return false;
    t->columns = arena_alloc(&t->arena, (s->rows_n + 1) * sizeof *t->columns);
    for (; t->columns_n < s->rows_n; t->columns_n++) {
        uint32_t row = t->columns_n;
        const char *type = session_cell(s, row, 1), *charset = session_cell(s, row, 2);
        struct column *c = &t->columns[row];
        if (charset[strspn(charset, "abcdefghijklmnopqrstuvwxyz0123456789")] != '\0')
            return session_fail(s, "a column has an unknown character set");
        *c = (struct column){.name = keep(t, session_cell(s, row, 0)), .kind = kind_of(type, charset)};
        c->charset = c->kind == COLUMN_PRINTED ? "utf8mb4" : keep(t, charset);
        c->is_json = text_equal(type, "json");
        c->is_long = c->is_json || ((c->kind == COLUMN_TEXT || c->kind == COLUMN_BYTES) &&
                                    !is_among(type, " char varchar binary varbinary "));
        c->is_unsigned = c->kind == COLUMN_NUMBER && strstr(session_cell(s, row, 4), " unsigned") != NULL;
        c->is_uuid = text_equal(type, "uuid");
        c->choices_n = text_equal(type, "enum") ? count_choices(session_cell(s, row, 4)) : 0;
        c->is_full_set = text_equal(type, "set") && count_choices(session_cell(s, row, 4)) >= SET_MEMBERS_MAX;
        c->is_generated = text_equal(session_cell(s, row, 3), "1");
        c->is_compared = !text_equal(session_cell(s, row, 5), "1");
        struct text line = session_sql();
        text_addf(&line, "column %s %s%s", c->name, session_cell(s, row, 4), c->is_generated ? " generated" : "");
        add_line(t, &line);
    }
    return true;
}

static const struct column *find_column(const struct table *t, const char *name)
{
    for (unsigned i = 0; i < t->columns_n; i++)
        if (text_equal(t->columns[i].name, name)) return &t->columns[i];
    return NULL;
}

/* Takes the index whose parts begin at '*row' if it can serve as the key, and moves behind it. */
static void try_index(const struct session *s, struct table *t, uint32_t *row)
{
    const char *index = session_cell(s, *row, 0);
    bool is_usable = true;
    for (; *row < s->rows_n && text_equal(session_cell(s, *row, 0), index); ++*row) {
        const struct column *c = find_column(t, session_cell(s, *row, 1));
        if (c == NULL && t->is_versioned) continue; /* The hidden end of a row's time. */
        is_usable &= c != NULL && text_equal(session_cell(s, *row, 3), "1") && t->key_n < TABLE_KEY_PARTS_MAX;
        if (is_usable) t->key[t->key_n++] = (struct key_part){c, text_equal(session_cell(s, *row, 2), "D")};
    }
    if (is_usable && t->key_n > 0) t->index = keep(t, index);
    else t->key_n = 0;
}

static bool read_key(struct session *s, struct table *t)
{
    if (!table_has_row_locks(t)) { /* While it is marked as crashed, the catalogue shows no keys. */
        query_send(s, &(struct query){.kind = QUERY_OPEN, .t = t}, QUERY_LIST_MS);
        if (!session_await(s)) return false;
    }
    if (!ask_about(s, t, QUERY_KEYS)) return false;
    for (uint32_t row = 0; row < s->rows_n && t->index == NULL;) try_index(s, t, &row);
    struct text line = session_sql();
    if (t->index == NULL) text_add(&line, "no key");
    else text_addf(&line, "key %s on ", t->index);
    table_show_key_names(t, &line);
    add_line(t, &line);
    return true;
}

bool table_is_stored(const struct table *t)
{
    return is_among(t->engine, " InnoDB MyISAM Aria ROCKSDB ARCHIVE CSV ");
}

bool table_keeps_no_rows(const struct table *t)
{
    return is_among(t->engine, " MEMORY BLACKHOLE FEDERATED SPIDER SPHINX OQGRAPH S3 MRG_MyISAM MRG_MYISAM ");
}

static bool read_all(struct session *s, struct table *t)
{
    if (!ask_about(s, t, QUERY_ENGINE)) return false;
    if (s->rows_n == 0) return true;
    /* The comment then has the server's error. */
    if (session_cell(s, 0, 0)[0] == '\0') return session_fail(s, session_cell(s, 0, 2));
    t->engine = keep(t, session_cell(s, 0, 0));
    t->is_versioned = text_equal(session_cell(s, 0, 1), "SYSTEM VERSIONED");
    t->is_sequence = text_equal(session_cell(s, 0, 1), "SEQUENCE");
    struct text line = session_sql();
    text_addf(&line, "%sengine %s%s", t->is_sequence ? "a sequence of " : "", t->engine,
              t->is_versioned ? " with system versioning" : "");
    add_line(t, &line);
    if (!read_columns(s, t)) return false;
    if (t->columns_n == 0) return session_fail(s, "its columns cannot be read");
    /* Reading the keys opens the table. The first opening of a MEMORY table after a start is a logged write. */
    return !table_is_stored(t) || read_key(s, t);
}

/* FNV-1a. */
static uint64_t take_fingerprint(const struct table *t)
{
    struct text all = session_sql();
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    table_add_listing(t, &(struct scope){0}, &all);
    table_add_checksum(t, &(struct scope){0}, &all);
    for (size_t i = 0; i < json_array_size(t->definition); i++)
        text_addf(&all, "\n%s", json_string_value(json_array_get(t->definition, i)));
    for (size_t i = 0; i < all.len; i++) hash = (hash ^ (unsigned char)all.base[i]) * UINT64_C(0x100000001b3);
    return hash;
}

struct table *table_read(struct session *s, const char *schema, const char *name)
{
    struct table *t = calloc(1, sizeof *t);
    MUST(t != NULL);
    TEXT_FORMAT(t->label, "%s.%s", schema, name);
    t->schema = schema;
    t->name = name;
    t->engine = "";
    t->definition = json_array();
    if (!read_all(s, t)) {
        table_free(t);
        return NULL;
    }
    t->fingerprint = take_fingerprint(t);
    return t;
}

void table_free(struct table *t)
{
    if (t == NULL) return;
    json_decref(t->definition);
    arena_free(&t->arena);
    free(t);
}
