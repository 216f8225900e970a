/* The SQL that reads and writes the rows of a table, and its keys for people: table.h.
 *
 * The checksum of a row is SHA-256, since MySQL 9 has no MD5. That of a chunk is the sum of 64 bits of each row: with
 * XOR two equal rows of a table without a key would cancel each other. */
#include <stdlib.h>
#include <string.h>

#include "manager/verify/table.h"

enum {
    SHOWN_BYTES = 48, /* Of one column of a key. */
    SEARCHED_JSON_BYTES = 65536,
};

static void add_quoted(struct text *sql, const char *name)
{
    text_add(sql, "`");
    for (const char *p = name; *p != '\0'; p++) text_add(sql, *p == '`' ? "``" : (char[]){*p, '\0'});
    text_add(sql, "`");
}

void table_add_name(const struct table *t, struct text *sql)
{
    add_quoted(sql, t->schema);
    text_add(sql, ".");
    add_quoted(sql, t->name);
}

/* --- tokens --- */

static bool is_number(const struct column *c)
{
    return c->kind == COLUMN_NUMBER || c->kind == COLUMN_FLOAT || c->kind == COLUMN_BITS;
}

/* A FLOAT prints six digits, and all of them as a DOUBLE. With 'may_hash' a long value is replaced by its hash. */
static void add_token(const struct column *c, bool may_hash, struct text *sql)
{
    static const char *const around[][2] = {
        [COLUMN_NUMBER] = {"", " + 0"}, [COLUMN_FLOAT] = {"", " + 0e0"}, [COLUMN_BITS] = {"CAST(", " AS UNSIGNED)"},
        [COLUMN_TEXT] = {"", ""},       [COLUMN_BYTES] = {"", ""},
        [COLUMN_PRINTED] = {"CAST(", " AS CHAR CHARACTER SET utf8mb4)"}};
    bool hashes = may_hash && c->is_long;
    text_addf(sql, "%s%s", is_number(c) ? "(" : hashes ? "SHA2(" : "HEX(", around[c->kind][0]);
    add_quoted(sql, c->name);
    text_addf(sql, "%s%s", around[c->kind][1], hashes ? ", 256)" : ")");
}

/* MySQL prints a date, a time or bytes inside JSON as a string, and a dump or a repair makes it one. So a checksum also
 * has the number of strings. Not in a long document: the time of that search grows with its square. */
static void add_count_of_strings(const struct column *c, struct text *sql)
{
    text_add(sql, ", ':', IF(LENGTH(");
    add_quoted(sql, c->name);
    text_addf(sql, ") > %d, 0, IFNULL(JSON_LENGTH(JSON_SEARCH(", SEARCHED_JSON_BYTES);
    add_quoted(sql, c->name);
    text_add(sql, ", 'all', _utf8mb4'%')), 0))");
}

/* The columns for a checksum, or else those that are written. The inner CONCAT keeps a number from taking on the type
 * of the 'N'. */
static void add_row(const struct table *t, bool is_for_checksum, struct text *sql)
{
    text_add(sql, "CONCAT_WS(','");
    for (const struct column *c = t->columns; c < t->columns + t->columns_n; c++) {
        if (is_for_checksum ? !c->is_compared : c->is_generated) continue;
        text_add(sql, ", IF(ISNULL(");
        add_quoted(sql, c->name);
        text_add(sql, "), 'N', CONCAT(");
        add_token(c, is_for_checksum, sql);
        if (is_for_checksum && c->is_json) add_count_of_strings(c, sql);
        text_add(sql, "))");
    }
    text_add(sql, ")");
}

static void add_key(const struct table *t, struct text *sql)
{
    text_add(sql, "CONCAT_WS(','");
    for (unsigned i = 0; i < t->key_n; i++) {
        text_add(sql, ", ");
        add_token(t->key[i].column, false, sql);
    }
    text_add(sql, ")");
}

/* Of a number's characters alone a name or a comment could be made. */
static bool is_token(const struct column *c, const char *token, int len)
{
    char *end;
    if (strspn(token, is_number(c) ? "0123456789.e+-" : "0123456789ABCDEF") != (size_t)len) return false;
    if (!is_number(c)) return true;
    (void)strtod(token, &end);
    return len > 0 && end == token + len;
}

/* Appends the first token as a literal, and returns the next one. Bytes that are no token spoil the statement. */
static const char *add_literal(const struct column *c, const char *token, struct text *sql)
{
    int len = (int)strcspn(token, ",");
    if (len == 1 && token[0] == 'N') text_add(sql, "NULL");
    else if (!is_token(c, token, len)) sql->cut = true;
    else if (is_number(c)) text_addf(sql, "%.*s%s", len, token, c->kind == COLUMN_FLOAT &&
                                     memchr(token, 'e', (size_t)len) == NULL ? "e0" : "");
    else if (c->kind == COLUMN_BYTES) text_addf(sql, "_binary X'%.*s'", len, token);
    else text_addf(sql, "_%s X'%.*s'", c->charset, len, token);
    return token + len + (token[len] == ',');
}

/* --- conditions --- */

/* An index on an ENUM serves only equality: with < or > each chunk would read the whole table. */
static void add_choices(const struct column *c, const char *token, const char *sign, struct text *sql)
{
    unsigned long limit = strtoul(token, NULL, 10);
    unsigned listed_n = 0;
    for (unsigned long i = 0; i <= c->choices_n; i++) {
        if (i == limit ? sign[1] != '=' : (i > limit) != (sign[0] == '>')) continue;
        text_addf(sql, "%s%lu", listed_n++ == 0 ? " IN (" : ", ", i);
    }
    text_add(sql, listed_n > 0 ? ")" : " = 0 AND FALSE");
}

static void add_operand(const struct column *c, struct text *sql)
{
    if (c->is_full_set) add_token(c, false, sql);
    else add_quoted(sql, c->name);
}

/* The parts before 'last' are equal to those of the key, and that one compares by 'sign'. */
static void add_prefix(const struct table *t, const char *key, unsigned last, const char *sign, struct text *sql)
{
    text_add(sql, "(");
    for (unsigned i = 0; i <= last; i++) {
        add_operand(t->key[i].column, sql);
        if (i == last && sign[0] != '=' && t->key[i].column->choices_n > 0) {
            add_choices(t->key[i].column, key, sign, sql);
        } else {
            text_addf(sql, " %s ", i < last ? "=" : sign);
            key = add_literal(t->key[i].column, key, sql);
        }
        text_add(sql, i < last ? " AND " : ")");
    }
}

/* Written out, because neither flavour uses an index well for (a, b) > (1, 2). */
static void add_limit(const struct table *t, const char *key, bool is_lower, struct text *sql)
{
    text_add(sql, "(");
    for (unsigned i = 0; i < t->key_n; i++) {
        bool is_greater = is_lower != t->key[i].is_descending, is_included = !is_lower && i + 1 == t->key_n;
        add_prefix(t, key, i, is_greater ? (is_included ? ">=" : ">") : (is_included ? "<=" : "<"), sql);
        text_add(sql, i + 1 < t->key_n ? " OR " : ")");
    }
}

void table_add_where(const struct table *t, const struct scope *scope, struct text *sql)
{
    if (t->index == NULL) return;
    for (unsigned i = 0; i < scope->keys_n; i++) {
        text_add(sql, i == 0 ? " WHERE " : " OR ");
        add_prefix(t, scope->keys[i], t->key_n - 1, "=", sql);
    }
    if (scope->after != NULL) {
        text_add(sql, " WHERE ");
        add_limit(t, scope->after, true, sql);
    }
    if (scope->until != NULL) {
        text_add(sql, scope->after != NULL ? " AND " : " WHERE ");
        add_limit(t, scope->until, false, sql);
    }
}

/* The index is forced, because a locking read that scans would lock every row. */
static void add_from(const struct table *t, const struct scope *scope, struct text *sql)
{
    text_add(sql, " FROM ");
    table_add_name(t, sql);
    if (t->index == NULL) return;
    text_add(sql, " FORCE INDEX (");
    add_quoted(sql, t->index);
    text_add(sql, ")");
    table_add_where(t, scope, sql);
}

static void add_order(const struct table *t, struct text *sql)
{
    for (unsigned i = 0; i < t->key_n; i++) {
        text_add(sql, i == 0 ? " ORDER BY " : ", ");
        add_quoted(sql, t->key[i].column->name);
        if (t->key[i].is_descending) text_add(sql, " DESC");
    }
}

/* --- statements --- */

void table_add_boundary(const struct table *t, const char *after, uint32_t rows_n, struct text *sql)
{
    text_add(sql, "SELECT ");
    add_key(t, sql);
    add_from(t, &(struct scope){.after = after}, sql);
    add_order(t, sql);
    text_addf(sql, " LIMIT %u, 1", rows_n - 1);
}

static void add_sum(const struct table *t, struct text *sql)
{
    text_add(sql, "CONCAT(COUNT(*), ':', IFNULL(SUM(CAST(CONV(LEFT(SHA2(");
    add_row(t, true, sql);
    text_add(sql, ", 256), 16), 16, 10) AS UNSIGNED)), 0))");
}

void table_add_checksum(const struct table *t, const struct scope *scope, struct text *sql)
{
    text_add(sql, "SELECT COUNT(*), ");
    add_sum(t, sql);
    add_from(t, scope, sql);
}

void table_add_listing(const struct table *t, const struct scope *scope, struct text *sql)
{
    text_add(sql, t->index == NULL ? "SELECT '', " : "SELECT ");
    if (t->index == NULL) {
        add_sum(t, sql);
    } else {
        add_key(t, sql);
        text_add(sql, ", LEFT(SHA2(");
        add_row(t, true, sql);
        text_add(sql, ", 256), 32)");
    }
    add_from(t, scope, sql);
    add_order(t, sql);
    text_addf(sql, " LIMIT %d", DB_ROWS_MAX + 1);
}

void table_add_values(const struct table *t, const struct scope *scope, struct text *sql)
{
    text_add(sql, "SELECT ");
    add_row(t, false, sql);
    add_from(t, scope, sql);
    text_addf(sql, " LIMIT %d", DB_ROWS_MAX + 1);
}

/* A value whose hex exceeds max_allowed_packet is left out by the server, with a warning only. */
static bool add_tuple(const struct table *t, const char *row, struct text *sql)
{
    size_t tokens_n = 1, written_n = 0;
    for (const char *p = row; (p = strchr(p, ',')) != NULL; p++) tokens_n++;
    for (const struct column *c = t->columns; c < t->columns + t->columns_n; c++) {
        if (c->is_generated) continue;
        text_add(sql, written_n++ == 0 ? "(" : ", ");
        row = add_literal(c, row, sql);
    }
    text_add(sql, ")");
    return tokens_n == written_n;
}

bool table_add_insert(const struct table *t, const struct session *s, struct text *sql)
{
    const char *between = " (";
    if (s->rows_n == 0) return true;
    text_add(sql, "INSERT INTO ");
    table_add_name(t, sql);
    for (const struct column *c = t->columns; c < t->columns + t->columns_n; c++) {
        if (c->is_generated) continue;
        text_add(sql, between);
        add_quoted(sql, c->name);
        between = ", ";
    }
    for (uint32_t row = 0; row < s->rows_n; row++) {
        text_add(sql, row == 0 ? ") VALUES " : ", ");
        if (!add_tuple(t, session_cell(s, row, 0), sql)) return false;
    }
    text_add(sql, ";");
    return !sql->cut;
}

/* --- for people --- */

void table_show_key_names(const struct table *t, struct text *text)
{
    for (unsigned i = 0; i < t->key_n; i++) text_addf(text, "%s%s", i > 0 ? ", " : "", t->key[i].column->name);
}

/* False unless the bytes read as they are: UTF-8, or ASCII in a character set that begins with it. */
static bool decode(const struct column *c, const char *hex, size_t bytes_n, char *to)
{
    bool is_utf8 = strncmp(c->charset, "utf8", 4) == 0;
    if (c->kind == COLUMN_BYTES) return false;
    for (size_t i = 0; i < bytes_n; i++) {
        unsigned long byte = strtoul((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
        if (byte < ' ' || byte == 0x7f || (byte > 0x7f && !is_utf8)) return false;
        to[i] = (char)byte;
    }
    to[bytes_n] = '\0';
    return true;
}

static void show_token(const struct column *c, const char *token, size_t len, struct text *text)
{
    char bytes[SHOWN_BYTES + 1];
    size_t bytes_n = len / 2 < SHOWN_BYTES ? len / 2 : SHOWN_BYTES;
    if (is_number(c)) {
        text_addf(text, "%.*s", (int)len, token);
        return;
    }
    while (bytes_n > 1 && 2 * bytes_n < len && strchr("89AB", token[2 * bytes_n]) != NULL) bytes_n--; /* Of UTF-8. */
    if (decode(c, token, bytes_n, bytes)) text_add_sql(text, bytes);
    else text_addf(text, "X'%.*s'", (int)(2 * bytes_n), token);
    if (2 * bytes_n < len) text_add(text, "...");
}

void table_show_key(const struct table *t, const char *key, struct text *text)
{
    for (unsigned i = 0; i < t->key_n; i++) {
        size_t len = strcspn(key, ",");
        if (i > 0) text_add(text, ", ");
        show_token(t->key[i].column, key, len, text);
        key += len + (key[len] == ',');
    }
}
