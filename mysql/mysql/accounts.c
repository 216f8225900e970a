/* The least privileges of Regent's accounts on MySQL, as docs/reference/accounts.md explains them, and the question
 * which of them an account lacks. PURE. */
#include "mysql/accounts.h"
#include "mysql/mysql/module.h"
#include "mysql/survey_sql.h"

/* A failover needs these. */
static const struct accounts_grant needed[] = {
    {SURVEY_PROBE, "REPLICATION CLIENT, PROCESS", "*.*"},
    {SURVEY_PROBE, "SELECT, EXECUTE", "regent.*"},
    {SURVEY_PROBE, "SELECT", "performance_schema.replication_connection_status"},
    {SURVEY_PROBE, "SELECT", "performance_schema.replication_connection_configuration"},
    {SURVEY_CONTROL,
     "RELOAD, PROCESS, REPLICATION CLIENT, CONNECTION_ADMIN, SYSTEM_USER, SYSTEM_VARIABLES_ADMIN, "
     "REPLICATION_SLAVE_ADMIN, EVENT",
     "*.*"},
    {SURVEY_CONTROL, "CREATE, SELECT, INSERT, UPDATE, CREATE ROUTINE, ALTER ROUTINE, EXECUTE", "regent.*"},
    {SURVEY_CONTROL, "SELECT", "performance_schema.*"},
    {SURVEY_REPLICATION, "REPLICATION SLAVE", "*.*"},
};

static const struct accounts_grant further[] = {
    {SURVEY_CONTROL, "DROP", "regent.*"},
    {SURVEY_REPLICATION, "BACKUP_ADMIN", "*.*"},
};

/* The master logs a GRANT in its own words, and a replica stops at a privilege that it does not know. Of those that let
 * an account keep the definer of an event, only SUPER exists in all versions. */
static const struct accounts_grant any_series = {SURVEY_CONTROL, "CREATE USER, BINLOG_ADMIN, SUPER", "*.*"};
static const struct accounts_grant one_series = {
    SURVEY_CONTROL, "CREATE USER, BINLOG_ADMIN /*!80300 , TRANSACTION_GTID_TAG */", "*.*"};

/* No name of this privilege is valid in all versions, and `--sql` does not know the version. */
static void grant_definer(const struct account *account, struct text *sql)
{
    text_add(sql, "SET @sql = CONCAT('GRANT ', COALESCE(/*!80200 'SET_ANY_DEFINER', */ 'SET_USER_ID'), ' ON *.* TO ',"
                  " QUOTE(");
    text_add_sql(sql, account->user);
    text_add(sql, "));\nPREPARE by_version FROM @sql;\nEXECUTE by_version;\n");
}

void accounts_mysql_grant(const struct account *account, enum survey_account kind, struct text *sql)
{
    accounts_write_grants(account, kind, needed, ARRAY_LEN(needed), sql);
    accounts_write_grants(account, kind, further, ARRAY_LEN(further), sql);
    accounts_write_grants(account, kind, account->is_for_one_series ? &one_series : &any_series, 1, sql);
    if (kind == SURVEY_CONTROL && account->is_for_one_series) grant_definer(account, sql);
}

/* One row for each privilege p on an object o. */
static void add_needed(enum survey_account account, struct text *sql)
{
    const char *between = "";

    for (size_t g = 0; g < ARRAY_LEN(needed); g++) {
        for (const char *p = needed[g].privileges; needed[g].account == account && *p != '\0'; p += strspn(p, ", ")) {
            size_t n = strcspn(p, ",");
            text_addf(sql, "%sSELECT '%.*s' AS p, '%s' AS o", between, (int)n, p, needed[g].on);
            between = " UNION ALL ";
            p += n;
        }
    }
}

#define LACKS(table, condition)                                                                                       \
    " NOT EXISTS (SELECT 1 FROM information_schema." table " WHERE GRANTEE = " SURVEY_GRANTEE                         \
    " AND PRIVILEGE_TYPE = p" condition ")"

/* One GRANT names one object, so the answer has the first on which a privilege is missing. */
void survey_mysql_login(enum survey_account account, struct text *sql)
{
    text_add(sql, "SELECT " SURVEY_ACCOUNT " AS login_name, login_missing, login_missing_on, "
                  SURVEY_HAS("BINLOG_ADMIN")
                  " AS login_replays FROM (SELECT 1) AS one LEFT JOIN (SELECT GROUP_CONCAT(p ORDER BY p SEPARATOR ', ')"
                  " AS login_missing, o AS login_missing_on FROM (");
    add_needed(account, sql);
    text_add(sql, ") AS needed WHERE" LACKS("USER_PRIVILEGES", "")
                  " AND" LACKS("SCHEMA_PRIVILEGES", " AND SUBSTRING_INDEX(o, '.', 1) LIKE TABLE_SCHEMA AND o <> '*.*'")
                  " AND" LACKS("TABLE_PRIVILEGES", " AND o = CONCAT(TABLE_SCHEMA, '.', TABLE_NAME)")
                  " GROUP BY o ORDER BY o LIMIT 1) AS lacking ON TRUE");
}
