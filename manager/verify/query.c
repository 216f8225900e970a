/* The SQL of each query: query.h. */
#include "manager/verify/query.h"

#include <string.h>

#include "manager/verify/relay.h"
#include "mysql/flavour.h"
#include "mysql/survey_sql.h"

/* Regent's own schema and the server's have rows that are meant to differ, and passwords. */
#define IS_OF_USERS                                                                                                   \
    "TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE') AND CAST(TABLE_SCHEMA AS BINARY) NOT IN ('mysql',"  \
    " 'sys', 'performance_schema', 'information_schema', 'regent')"

/* Without what differs between the versions of a flavour: display widths, comments, the old name of utf8mb3. The names
 * in an ENUM or SET are the users' text, and stay whole. */
#define TYPE_TEXT                                                                                                     \
    "CONCAT_WS(' ', IF(DATA_TYPE IN ('enum', 'set'), COLUMN_TYPE, REGEXP_REPLACE(REGEXP_REPLACE(COLUMN_TYPE,"         \
    " 'int[(][0-9]+[)]', 'int'), ' ?/[*].*[*]/', '')), REPLACE(COLLATION_NAME, 'utf8_', 'utf8mb3_'),"                  \
    " IF(IS_NULLABLE = 'NO', 'NOT NULL', NULL))"
/* The times of a system-versioned row may be ids of transactions, which each server counts for itself. */
#define IS_COMPUTED "(EXTRA LIKE '%VIRTUAL GENERATED%' OR GENERATION_EXPRESSION IN ('ROW START', 'ROW END'))"

/* MariaDB opens each table for this list, so it may take longer than other statements; it holds no lock meanwhile. */
static void add_tables(bool is_mariadb, const char *after, struct text *sql)
{
    if (is_mariadb) text_addf(sql, "SET STATEMENT max_statement_time = %d FOR SELECT", QUERY_LIST_MS / 1000);
    else text_addf(sql, "SELECT /*+ MAX_EXECUTION_TIME(%d) */", QUERY_LIST_MS);
    text_add(sql, " TABLE_SCHEMA, TABLE_NAME, CONCAT(HEX(TABLE_SCHEMA), '00', HEX(TABLE_NAME)) AS id, ENGINE"
                  " FROM information_schema.TABLES WHERE " IS_OF_USERS " HAVING id > ");
    text_add_sql(sql, after != NULL ? after : "");
    text_addf(sql, " ORDER BY id LIMIT %d", QUERY_PAGE_ROWS);
}

static void add_about(const struct table *t, const char *select, const char *rest, struct text *sql)
{
    text_addf(sql, "%s WHERE TABLE_SCHEMA = ", select);
    text_add_sql(sql, t->schema);
    text_add(sql, " AND TABLE_NAME = ");
    text_add_sql(sql, t->name);
    text_add(sql, rest);
}

/* The first statement after a crash repairs a table of MyISAM or Aria. One that is killed would leave it unusable, and
 * one of a read-only session, as an agent's is, fails. */
static void add_open(bool is_mariadb, const struct table *t, struct text *sql)
{
    text_add(sql, "SET TRANSACTION READ WRITE; ");
    text_add(sql, is_mariadb ? "SET STATEMENT max_statement_time = 0 FOR SELECT 1 FROM "
                             : "SELECT /*+ MAX_EXECUTION_TIME(2000000000) */ 1 FROM ");
    table_add_name(t, sql);
    text_add(sql, " LIMIT 0; ROLLBACK");
}

/* It waits for a lock only while it holds no other, so it is no cause of a client's deadlock. */
static void add_lock(bool is_mariadb, const struct query *q, struct text *sql)
{
    text_add(sql, "SET SESSION wait_timeout = 1; BEGIN; ");
    (q->kind == QUERY_LOCK ? table_add_listing : table_add_values)(q->t, &q->scope, sql);
    text_add(sql, is_mariadb ? " LOCK IN SHARE MODE" : " FOR SHARE");
    if (q->t->index == NULL || q->scope.keys_n > 1) text_add(sql, " NOWAIT");
}

/* The server compares the numbers, which may have a sign or all 64 bits. An increment of 0 counts upwards. */
static void add_sequence(const struct query *q, struct text *sql)
{
    text_add(sql, "SELECT CONCAT('MINVALUE ', minimum_value, ' MAXVALUE ', maximum_value, ' INCREMENT ', increment,"
                  " IF(cycle_option, ' CYCLE', '')), next_not_cached_value, cycle_count, (cycle_count, IF(increment <"
                  " 0, -1, 1) * (CAST(next_not_cached_value AS DECIMAL(30)) - CAST(");
    text_add_sql(sql, q->next);
    text_add(sql, " AS DECIMAL(30)))) < (CAST(");
    text_add_sql(sql, q->cycles);
    text_add(sql, " AS UNSIGNED), 0) FROM ");
    table_add_name(q->t, sql);
}

static void add_await(bool is_mariadb, const struct query *q, struct text *sql)
{
    text_add(sql, is_mariadb ? "SELECT MASTER_GTID_WAIT(" : "SELECT WAIT_FOR_EXECUTED_GTID_SET(");
    text_add_sql(sql, q->position);
    text_addf(sql, ", %u.%03u)", q->wait_ms / 1000, q->wait_ms % 1000);
}

static void add_query(bool is_mariadb, const struct query *q, struct text *sql)
{
    switch (q->kind) {
    case QUERY_ACCESS:
        text_add(sql, "SELECT identity, " SURVEY_HAS("SELECT") ", " SURVEY_ACCOUNT " FROM regent.fence");
        return;
    case QUERY_TABLES: add_tables(is_mariadb, q->scope.after, sql); return;
    case QUERY_UNLOCK: text_add(sql, "ROLLBACK; SET SESSION wait_timeout = 600"); return;
    case QUERY_ENGINE:
        add_about(q->t, "SELECT ENGINE, TABLE_TYPE, TABLE_COMMENT FROM information_schema.TABLES", " AND " IS_OF_USERS,
                  sql);
        return;
    case QUERY_COLUMNS:
        add_about(q->t, "SELECT COLUMN_NAME, DATA_TYPE, CHARACTER_SET_NAME, IFNULL(GENERATION_EXPRESSION, '') <> '', "
                  TYPE_TEXT ", " IS_COMPUTED " FROM information_schema.COLUMNS", " ORDER BY ORDINAL_POSITION", sql);
        return;
    case QUERY_KEYS:
        add_about(q->t, "SELECT INDEX_NAME, COLUMN_NAME, COLLATION, SUB_PART IS NULL AND NULLABLE <> 'YES' AND"
                  " INDEX_TYPE = 'BTREE' FROM information_schema.STATISTICS",
                  " AND NON_UNIQUE = 0 /*!80000 AND IS_VISIBLE = 'YES' */ /*M! AND IGNORED = 'NO' */"
                  " ORDER BY INDEX_NAME <> 'PRIMARY', INDEX_NAME, SEQ_IN_INDEX", sql);
        return;
    case QUERY_OPEN: add_open(is_mariadb, q->t, sql); return;
    case QUERY_BOUNDARY: table_add_boundary(q->t, q->scope.after, q->rows_n, sql); return;
    case QUERY_CHECKSUM: table_add_checksum(q->t, &q->scope, sql); return;
    case QUERY_DIRTY_LISTING:
    case QUERY_LISTING:
        if (q->kind == QUERY_DIRTY_LISTING) text_add(sql, "SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED; ");
        table_add_listing(q->t, &q->scope, sql);
        return;
    case QUERY_LOCK:
    case QUERY_LOCK_VALUES: add_lock(is_mariadb, q, sql); return;
    case QUERY_SEQUENCE: add_sequence(q, sql); return;
    case QUERY_PRIVATE: text_add(sql, "SELECT @@GLOBAL.skip_networking + 0, " SURVEY_HAS("SELECT")); return;
    case QUERY_AWAIT: add_await(is_mariadb, q, sql); return;
    }
    MUST_NOT_REACH();
}

/* A statement holds a metadata lock, behind which a client's DDL would queue all others: so none runs for long. */
const char *query_settings(enum fsm_flavour flavour)
{
    static char settings[1536];
    struct text text = TEXT_ON(settings);
    text_addf(&text, "%s;\nSET SESSION sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', sql_auto_is_null = 0,"
                     " lock_wait_timeout = 1, innodb_lock_wait_timeout = 1, %s",
              flavour_find(flavour)->session_settings,
              flavour == FLAVOUR_MARIADB ? "max_statement_time = 2" : "max_execution_time = 2000");
    /* Else a generated primary key could be hidden, and a repair would give the rows new numbers. */
    if (flavour != FLAVOUR_MARIADB)
        text_add(&text, " /*!80030 , show_gipk_in_create_table_and_information_schema = 1 */");
    MUST(!text.cut);
    return settings;
}

void query_send(struct session *s, const struct query *q, uint32_t deadline_ms)
{
    if (s->relay != NULL) relay_send(s->relay, q, deadline_ms);
    else query_send_direct(s, q, deadline_ms);
}

void query_send_direct(struct session *s, const struct query *q, uint32_t deadline_ms)
{
    struct text sql = session_sql();
    add_query(s->flavour == FLAVOUR_MARIADB, q, &sql);
    session_send(s, &sql, deadline_ms);
}

bool query_ask(struct session *s, const struct query *q)
{
    query_send(s, q, SESSION_DEADLINE_MS);
    return session_await(s);
}

bool query_is_restricted(struct session *s, const char *privilege)
{
    if (s->flavour == FLAVOUR_MARIADB) return false;
    if (!session_askf(s, "SHOW GRANTS")) return true;
    for (uint32_t i = 0; i < s->rows_n; i++) {
        const char *line = session_cell(s, i, 0), *on = strstr(line, " ON `"), *named = strstr(line, privilege);
        if (strstr(line, "REVOKE ") != line || on == NULL || named == NULL || named > on) continue;
        if (strstr(on, " ON `mysql`.") != on && strstr(on, " ON `sys`.") != on) return true;
    }
    return false;
}
