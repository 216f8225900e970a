/* Reads InnoDB's catalogue: db_catalogue.h. Where it is not sure, it says that a change cascades. */
#include "mysql/conn/db_catalogue.h"

#include <mysql.h>
#include <stdlib.h>
#include <string.h>

enum {
    STATEMENT_SIZE = 4096,
    FLAG_NO_ROLLBACK = 3 << 12, /* Of a table: MariaDB sets it for sequences. */
    ON_DELETE = 1 | 2,          /* Of a foreign key: CASCADE or SET NULL. */
    ON_UPDATE = 4 | 8,
    VERSIONED = 3 << 14,        /* Of a column of MariaDB: its table is system-versioned. */
    VIRTUAL_FROM = 1 << 16,     /* The POS of a virtual column; the bits below are its place in the table. */
};

struct question {
    MYSQL *mysql;
    bool is_mysql;
    const char *catalogue; /* The beginning of the names of its tables. */
    struct catalogue_table *table;
    char sql[STATEMENT_SIZE];
};

static MYSQL_RES *ask(const struct question *q, const struct text *sql)
{
    MUST(!sql->cut);
    return mysql_query(q->mysql, sql->base) == 0 ? mysql_store_result(q->mysql) : NULL;
}

static unsigned long number_of(const char *cell)
{
    return cell != NULL ? strtoul(cell, NULL, 10) : 0;
}

/* The catalogue has names in an encoding of its own, which changes none of these characters. */
static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";

static bool is_plain(const char *name)
{
    return strspn(name, plain) == strlen(name);
}

static bool has_plain_name(const struct catalogue_table *table)
{
    return is_plain(table->name.schema) && is_plain(table->name.name);
}

/* MariaDB logs a statement as transactional when any of its tables is. MySQL with GTIDs mixes no engines in one
 * transaction, and tail_obstacle() knows one of other tables by its end. */
static bool read_engine(struct question *q)
{
    struct text sql = TEXT_ON(q->sql);
    q->table->is_innodb = q->is_mysql;
    if (q->is_mysql) return true;
    text_add(&sql, "SELECT FLAG FROM information_schema.INNODB_SYS_TABLES WHERE CAST(SUBSTRING_INDEX(NAME, '#', 1) AS"
                   " BINARY) = CONCAT(CAST(CONVERT("); /* The name of a partition follows the '#'. */
    text_add_sql(&sql, q->table->name.schema);
    text_add(&sql, " USING filename) AS BINARY), '/', CAST(CONVERT(");
    text_add_sql(&sql, q->table->name.name);
    text_add(&sql, " USING filename) AS BINARY)) LIMIT 1");
    MYSQL_RES *rows = ask(q, &sql);
    if (rows == NULL) return false;
    MYSQL_ROW row = mysql_fetch_row(rows);
    q->table->is_innodb = row != NULL;
    q->table->is_sequence = row != NULL && (number_of(row[0]) & FLAG_NO_ROLLBACK) == FLAG_NO_ROLLBACK;
    mysql_free_result(rows);
    return true;
}

static void add_is_referred_to(const struct question *q, struct text *sql)
{
    text_addf(sql, "LOWER(REF_NAME) = LOWER('%s/%s')", q->table->name.schema, q->table->name.name);
}

static void add_pattern(struct text *sql, const char *name)
{
    for (const char *c = name; *c != '\0'; c++) text_addf(sql, "%c", strchr(plain, *c) != NULL ? *c : '%');
}

/* Whatever the encoding has made of the other characters. */
static void add_may_be_referred_to(const struct question *q, struct text *sql)
{
    text_add(sql, "LOWER(REF_NAME) LIKE LOWER('");
    add_pattern(sql, q->table->name.schema);
    text_add(sql, "/");
    add_pattern(sql, q->table->name.name);
    text_add(sql, "')");
}

/* The rules of all keys that refer to the table; with an unusual name, also to tables of a similar name. */
static bool read_rules(struct question *q, unsigned long *rules)
{
    struct text sql = TEXT_ON(q->sql);
    text_addf(&sql, "SELECT BIT_OR(TYPE) FROM %sFOREIGN WHERE ", q->catalogue);
    if (has_plain_name(q->table)) add_is_referred_to(q, &sql);
    else add_may_be_referred_to(q, &sql);
    MYSQL_RES *rows = ask(q, &sql);
    if (rows == NULL) return false;
    MYSQL_ROW row = mysql_fetch_row(rows);
    *rules = row != NULL ? number_of(row[0]) : 0;
    mysql_free_result(rows);
    return true;
}

/* 'rows' has POS, PRTYPE, and whether a key with ON UPDATE refers to the column. MariaDB's POS leaves out the virtual
 * columns before it, and MySQL's counts them: the column is at one of those places. False: none is referred to. */
static bool mark_referred_to(MYSQL_RES *rows, struct row_columns *columns)
{
    struct row_columns virtuals = {0};
    bool has_any = false;
    for (MYSQL_ROW row; (row = mysql_fetch_row(rows)) != NULL;) {
        if (number_of(row[0]) >= VIRTUAL_FROM) row_columns_add(&virtuals, number_of(row[0]) % VIRTUAL_FROM);
    }
    mysql_data_seek(rows, 0);
    for (MYSQL_ROW row; (row = mysql_fetch_row(rows)) != NULL;) {
        if (number_of(row[2]) == 0) continue;
        size_t first = number_of(row[0]) % VIRTUAL_FROM, last = first;
        for (size_t i = 0; i <= last; i++) last += row_columns_has(&virtuals, i);
        for (size_t i = first; i <= last; i++) {
            if (!row_columns_has(&virtuals, i) || number_of(row[0]) >= VIRTUAL_FROM) row_columns_add(columns, i);
        }
        has_any = true;
    }
    return has_any;
}

static bool is_versioned(const struct question *q, MYSQL_RES *rows)
{
    bool is_found = false;
    mysql_data_seek(rows, 0);
    for (MYSQL_ROW row; !q->is_mysql && (row = mysql_fetch_row(rows)) != NULL;) {
        is_found |= (number_of(row[1]) & VERSIONED) != 0;
    }
    return is_found;
}

/* True in '*is_known' when it has narrowed the updates that cascade to those of some columns, or of none. */
static bool read_columns(struct question *q, unsigned long rules, bool *is_known)
{
    struct text sql = TEXT_ON(q->sql);
    text_addf(&sql, "SELECT POS, PRTYPE, CAST(LOWER(NAME) AS BINARY) IN (SELECT CAST(LOWER(REF_COL_NAME) AS BINARY)"
                    " FROM %sFOREIGN AS f JOIN %sFOREIGN_COLS AS c ON CAST(f.ID AS BINARY) = CAST(c.ID AS BINARY) WHERE"
                    " TYPE & %d AND ", q->catalogue, q->catalogue, ON_UPDATE);
    add_is_referred_to(q, &sql);
    text_addf(&sql, ") FROM %sCOLUMNS WHERE TABLE_ID = (SELECT TABLE_ID FROM %sTABLES WHERE CAST(NAME AS BINARY) ="
                    " '%s/%s')", q->catalogue, q->catalogue, q->table->name.schema, q->table->name.name);
    MYSQL_RES *rows = ask(q, &sql);
    if (rows == NULL) return false;
    bool is_marked = mark_referred_to(rows, &q->table->cascades_update);
    /* The delete of a system-versioned row is logged as an update. */
    *is_known = mysql_num_rows(rows) > 0 && !is_versioned(q, rows) && (is_marked || (rules & ON_UPDATE) == 0);
    mysql_free_result(rows);
    return true;
}

bool db_catalogue_read(const struct db_session *session, bool is_mysql, struct catalogue_table *table)
{
    struct question q = {.mysql = session->mysql, .is_mysql = is_mysql, .table = table,
                         .catalogue = is_mysql ? "information_schema.INNODB_" : "information_schema.INNODB_SYS_"};
    unsigned long rules = 0;
    bool is_known = false;
    *table = (struct catalogue_table){.name = table->name};
    if (!read_engine(&q) || !read_rules(&q, &rules)) return false;
    if ((rules & (ON_DELETE | ON_UPDATE)) == 0) return true;
    table->cascades_delete = (rules & ON_DELETE) != 0;
    if (has_plain_name(table) && !read_columns(&q, rules, &is_known)) return false;
    if (!is_known) memset(&table->cascades_update, 0xff, sizeof(table->cascades_update));
    return true;
}
