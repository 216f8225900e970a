/* Restores the settings of a MySQL server from regent.former, and drops the schema regent. PURE.
 *
 * The guards are those of mysql/release.h. Failure mode: a stored procedure is missing; then nothing is changed, and
 * the operator gets the statements, which need none. */
#include "mysql/mysql/module.h"
#include "mysql/mysql/verbs.h"

#define REQUIRE "CALL regent.require_1("
#define OR_REFUSE(why) ", 1644, '" why "');\n"

static const char question[] =
    "SELECT @@GLOBAL.gtid_executed AS binlog_pos;\n"
    "SELECT VARIABLE_NAME AS name, VARIABLE_VALUE AS is_now FROM performance_schema.global_variables WHERE"
    " VARIABLE_NAME LIKE 'rpl_semi_sync%' OR VARIABLE_NAME LIKE '%net_timeout' OR VARIABLE_NAME = 'super_read_only';\n"
    "SELECT name, was FROM regent.former";

static void add_guard(const struct release *release, struct text *sql)
{
    text_add(sql, REQUIRE "NOT @@sql_log_bin AND ");
    release_add_is_ours(release, sql);
    text_add(sql, OR_REFUSE(RELEASE_NOT_OURS));
}

static void take_control(const struct release *release, struct text *sql)
{
    text_add(sql, script_session_settings);
    text_add(sql, "SET @regent_holder = IS_USED_LOCK('regent.control');\n");
    if (!release->is_master) text_add(sql, REQUIRE "@@GLOBAL.read_only" OR_REFUSE(RELEASE_IS_OPEN));
    add_guard(release, sql);
    text_add(sql, "CALL regent.end_sessions_1(@regent_holder);\n"
                  REQUIRE "GET_LOCK('regent.control', 5)" OR_REFUSE(RELEASE_IS_HELD));
    add_guard(release, sql);
    text_addf(sql, "CALL regent.store_1(%llu, 0, 0, 0);\n", (unsigned long long)release->token);
}

static void write_restore(const struct release *release, struct text *sql)
{
    take_control(release, sql);
    release_add_settings(release, add_guard, sql);
    text_add(sql, MY_LIFT "UPDATE regent.former SET was = NULL;\nCALL regent.restore_1()");
}

/* The procedures end with the schema, so these statements do without. */
#define DROP_SCHEMA                                                                                                   \
    "SET @regent_closed = @@GLOBAL.super_read_only; SET GLOBAL super_read_only = 0; DROP DATABASE regent;"            \
    " SET GLOBAL super_read_only = @regent_closed;\n"

static void write_drop(const struct release *release, struct text *sql)
{
    take_control(release, sql);
    if (!release->is_master) {
        text_add(sql, REQUIRE "0 = WAIT_FOR_EXECUTED_GTID_SET(");
        text_add_sql(sql, release->master->position);
        text_add(sql, ", 5)" OR_REFUSE(RELEASE_IS_BEHIND));
    }
    add_guard(release, sql);
    text_add(sql, DROP_SCHEMA);
}

static void write_close(const struct release *release, struct text *sql)
{
    text_add(sql, script_session_settings);
    add_guard(release, sql);
    text_add(sql, "SET GLOBAL super_read_only = @@GLOBAL.read_only");
}

/* The server was not read, so the statements find names and values themselves. They keep what release_read() keeps. */
static void write_by_hand(const struct release *release, struct text *sql)
{
    text_addf(sql, "SET @sql = (SELECT CONCAT('SET ', GROUP_CONCAT('GLOBAL ', name, ' = ', was ORDER BY name)) FROM"
                   " regent.former WHERE CONCAT(name, was) REGEXP '^[[:alnum:]_]+$' AND CONCAT(name, '=', was) NOT"
                   " REGEXP '(source|master)_enabled=ON|read_only=|count=(?!1$)%s');\n"
                   "PREPARE former FROM @sql;\nEXECUTE former;\n",
              release_keeps_acker(release) ? "|(replica|slave)_enabled" : "");
}

void release_mysql_write(const struct release *release, enum release_part part, struct text *sql)
{
    switch (part) {
    case RELEASE_ASK: text_add(sql, question); return;
    case RELEASE_RESTORE: write_restore(release, sql); return;
    case RELEASE_DROP: write_drop(release, sql); return;
    case RELEASE_CLOSE: write_close(release, sql); return;
    case RELEASE_RESTORE_BY_HAND: write_by_hand(release, sql); return;
    case RELEASE_DROP_BY_HAND: text_add(sql, "SET sql_log_bin = 0; " DROP_SCHEMA); return;
    }
}
