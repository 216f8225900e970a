/* One table: its definition as a server has it, and the SQL that reads its rows.
 *
 * Values travel as tokens, which the server makes: a number as its digits, all else as the hex of its bytes, NULL as
 * "N"; several with commas. So no value is converted on its way, and none can become a part of a statement's syntax. A
 * key is the tokens of its columns. */
#ifndef REGENT_MANAGER_VERIFY_TABLE_H
#define REGENT_MANAGER_VERIFY_TABLE_H

#include <jansson.h>

#include "mysql/conn/session.h"

enum { TABLE_KEY_PARTS_MAX = 32, TABLE_NAME_SIZE = 2 * 64 * 4 + 2 };

enum column_kind { COLUMN_NUMBER, COLUMN_FLOAT, COLUMN_BITS, COLUMN_TEXT, COLUMN_BYTES, COLUMN_PRINTED };

struct column {
    const char *name;
    const char *charset; /* COLUMN_TEXT and COLUMN_PRINTED. */
    enum column_kind kind;
    unsigned choices_n; /* Of an ENUM, or some more; else 0. */
    bool is_unsigned, is_uuid, is_json;
    bool is_long;      /* Its hex might exceed max_allowed_packet. */
    bool is_full_set;  /* A SET whose last member has the bit that the server takes for a sign. */
    bool is_generated; /* It is not written, */
    bool is_compared;  /* and compared only if its value is stored, and the same on all servers. */
};

struct table {
    const char *schema, *name;       /* Borrowed. */
    char label[TABLE_NAME_SIZE];     /* SCHEMA.NAME */
    json_t *definition;              /* Lines that must be equal on all servers; none: the table does not exist. */
    const char *engine;
    bool is_versioned, is_sequence;
    unsigned columns_n;
    struct column *columns;
    const char *index; /* A unique one without NULL; NULL: it has none. */
    unsigned key_n;
    struct key_part {
        const struct column *column;
        bool is_descending;
    } key[TABLE_KEY_PARTS_MAX];
    uint64_t fingerprint; /* Of the definition and the SQL that reads it: where it is equal, checksums compare. */
    struct arena arena;
};

/* NULL when a request has failed. */
struct table *table_read(struct session *s, const char *schema, const char *name);
/* NULL is accepted. */
void table_free(struct table *t);

static inline bool table_exists(const struct table *t)
{
    return t->columns_n > 0;
}

/* True for the engines whose rows are compared. */
bool table_is_stored(const struct table *t);
/* True when its rows are known to be elsewhere, or not to outlast a restart. An unknown engine is neither. */
bool table_keeps_no_rows(const struct table *t);

static inline bool table_has_row_locks(const struct table *t)
{
    return text_equal(t->engine, "InnoDB");
}

/* Some rows of a table: those with 'keys_n' keys, else those after one key up to another one; NULL: no such limit. */
struct scope {
    const char *after, *until;
    const char *const *keys;
    unsigned keys_n;
};

/* --- table_sql.c: each appends to 'sql' --- */

/* With its schema, quoted. */
void table_add_name(const struct table *t, struct text *sql);
/* " WHERE ...", or nothing. */
void table_add_where(const struct table *t, const struct scope *scope, struct text *sql);
/* Statements. The key of the 'rows_n'th row after 'after'. */
void table_add_boundary(const struct table *t, const char *after, uint32_t rows_n, struct text *sql);
/* One row: the number of rows, and their checksum. */
void table_add_checksum(const struct table *t, const struct scope *scope, struct text *sql);
/* Key and checksum of each row. A table without a key counts as one row with the key "". */
void table_add_listing(const struct table *t, const struct scope *scope, struct text *sql);
/* The tokens of each row, in one cell. */
void table_add_values(const struct table *t, const struct scope *scope, struct text *sql);
/* An INSERT of the rows that 's' has read by that statement; nothing for none. False: a row is not whole. */
bool table_add_insert(const struct table *t, const struct session *s, struct text *sql);

/* For people: the names of the key's columns, and a key as literals, shortened. */
void table_show_key_names(const struct table *t, struct text *text);
void table_show_key(const struct table *t, const char *key, struct text *text);

#endif
