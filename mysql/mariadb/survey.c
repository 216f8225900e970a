/* The questions of MariaDB's survey; mysql/survey.c reads the answers. PURE. */
#include "mysql/mariadb/mariadb.h"
#include "mysql/survey_sql.h"

/* 1227: the account lacks REPLICATION MASTER ADMIN. */
void survey_mariadb_write(const struct view_facts *facts, struct text *sql)
{
    text_add(sql, SURVEY_ASK_CLOCK
             "SELECT VARIABLE_NAME AS setting_name, GLOBAL_VALUE AS setting_value, GLOBAL_VALUE_ORIGIN AS"
             " setting_origin, GLOBAL_VALUE_PATH AS setting_path FROM information_schema.SYSTEM_VARIABLES");
    survey_end_settings(facts, ONLY_MYSQL | HIDDEN_BY_MARIADB, sql);
    text_add(sql, "SELECT LOWER(VARIABLE_NAME) AS filter_name, VARIABLE_VALUE AS filter_value FROM"
                  " information_schema.GLOBAL_VARIABLES WHERE VARIABLE_NAME RLIKE '^REPLICATE_.*_(DB|TABLE)$';\n");
    text_add(sql, SURVEY_ASK_HOSTS);
    text_add(sql, "BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1227 BEGIN END; SHOW SLAVE HOSTS; END");
}

/* They run with the privileges of their definer. So does a trigger, but read_only stops the statement that fires it. */
#define ASK_PROGRAMS                                                                                                  \
    "SELECT COUNT(*) AS programs_n, MIN(CONCAT(db, '.', name)) AS programs_first FROM (SELECT db, name, definer FROM" \
    " mysql.event WHERE status = 'ENABLED' UNION ALL SELECT db, name, definer FROM mysql.proc WHERE db NOT IN"        \
    " ('mysql', 'sys') AND security_type = 'DEFINER' AND CONVERT(body USING latin1) RLIKE"                            \
    " '(?i)INSERT|UPDATE|DELETE|REPLACE|CALL|EXECUTE') AS p WHERE HEX(definer) IN (SELECT HEX(REPLACE(GRANTEE,"       \
    " '''', '')) FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'READ_ONLY ADMIN')"

const char survey_mariadb_tables[] =
    SURVEY_ASK_TABLES("SET STATEMENT max_statement_time = 3 FOR SELECT") ";\n"
    "BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1142, 1143 BEGIN END; " ASK_PROGRAMS "; END";

/* The privileges that docs/reference/accounts.md grants to each account. */
static const char *const needed[SURVEY_ACCOUNTS_N] = {
    [SURVEY_PROBE] = "SELECT 'SLAVE MONITOR' AS p UNION SELECT 'BINLOG MONITOR' UNION SELECT 'PROCESS'",
    [SURVEY_CONTROL] = ENROL_MARIADB_PRIVILEGES,
    [SURVEY_REPLICATION] = "SELECT 'REPLICATION SLAVE' AS p",
};

void survey_mariadb_login(enum survey_account account, struct text *sql)
{
    text_addf(sql, "SELECT " SURVEY_ACCOUNT " AS login_name, (SELECT GROUP_CONCAT(p SEPARATOR ', ') FROM (%s) AS needed"
                   " WHERE p NOT IN (SELECT PRIVILEGE_TYPE FROM information_schema.USER_PRIVILEGES WHERE GRANTEE = "
                   SURVEY_GRANTEE ")) AS login_missing, " SURVEY_HAS("BINLOG REPLAY") " AS login_replays",
              needed[account]);
}
