/* The survey: its questions, and how the answer is read. PURE.
 *
 * The sets are found by their columns. Failure mode: a list that the account may not read is missing from the answer,
 * and stays unknown. */
#include "mysql/survey.h"

#include <string.h>

#include "mysql/mariadb/mariadb.h"

/* The account of the session, as information_schema writes it (GRANTEE), and as statements do (ACCOUNT). Privileges
 * that come from a role are not found. */
#define HOST "SUBSTRING_INDEX(CURRENT_USER(), '@', -1)"
#define USER "LEFT(CURRENT_USER(), CHAR_LENGTH(CURRENT_USER()) - CHAR_LENGTH(" HOST ") - 1)"
#define GRANTEE "CONCAT('''', " USER ", '''@''', " HOST ", '''')"
#define ACCOUNT "CONCAT(QUOTE(" USER "), '@', QUOTE(" HOST "))"

/* 1227: the account lacks REPLICATION MASTER ADMIN. */
static const char ask_replicas[] =
    "SELECT DISTINCT LEFT(HOST, CHAR_LENGTH(HOST) - LOCATE(':', REVERSE(HOST))) AS fed_host"
    " FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%';\n"
    "BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1227 BEGIN END; SHOW SLAVE HOSTS; END";

void survey_mariadb_write(struct text *sql)
{
    text_add(sql, "SELECT UNIX_TIMESTAMP(SYSDATE(6)) AS survey_now;\n"
                  "SELECT VARIABLE_NAME AS setting_name, GLOBAL_VALUE AS setting_value, GLOBAL_VALUE_ORIGIN AS"
                  " setting_origin, GLOBAL_VALUE_PATH AS setting_path FROM information_schema.SYSTEM_VARIABLES WHERE"
                  " VARIABLE_NAME IN (");
    for (unsigned s = 0; s < SURVEY_SUPER_READ_ONLY; s++) {
        text_add(sql, s > 0 ? ", " : "");
        text_add_sql(sql, survey_setting_name(NULL, (enum survey_setting)s));
    }
    text_add(sql, ");\n");
    text_add(sql, ask_replicas);
}

static enum survey_origin read_origin(const char *text)
{
    if (text_equal(text, "SQL")) return SURVEY_ORIGIN_RUN_TIME;
    if (text_equal(text, "COMMAND-LINE")) return SURVEY_ORIGIN_COMMAND_LINE;
    return text_equal(text, "CONFIG") ? SURVEY_ORIGIN_FILE : SURVEY_ORIGIN_DEFAULT;
}

static void read_setting(struct db_reader *in, uint32_t r, struct survey *survey)
{
    const char *name = db_text(in, r, "setting_name");

    for (unsigned s = 0; s < SURVEY_SUPER_READ_ONLY; s++) {
        struct survey_value *v = &survey->settings[s];
        if (!db_is_name(name, survey_setting_name(NULL, (enum survey_setting)s))) continue;
        v->known = TEXT_COPY(v->value, db_text(in, r, "setting_value"));
        v->origin = read_origin(db_text(in, r, "setting_origin"));
        (void)TEXT_COPY(v->file, db_text(in, r, "setting_path"));
    }
}

static void read_replicas(const struct db_result *result, struct survey *survey)
{
    struct db_reader in = db_reader_of(result, "Master_id"), hosts = db_reader_of(result, "fed_host");

    survey->replicas_known = in.set != NULL;
    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n && r < SURVEY_REPLICAS_MAX; r++) {
        struct survey_replica *replica = &survey->replicas[survey->replicas_n++];
        replica->server_id = db_read_u32(&in, r, "Server_id");
        replica->port = (uint16_t)db_read_u64(&in, r, "Port", 0);
        if (!TEXT_COPY(replica->host, db_text(&in, r, "Host"))) replica->host[0] = '\0';
    }
    for (uint32_t r = 0; hosts.set != NULL && r < hosts.set->rows_n && r < SURVEY_REPLICAS_MAX; r++) {
        if (TEXT_COPY(survey->hosts[survey->hosts_n], db_text(&hosts, r, "fed_host"))) survey->hosts_n++;
    }
}

/* "1795226883.123456" as milliseconds. */
static int64_t read_ms(const char *seconds)
{
    int64_t ms = 0;
    unsigned digits = 0;

    for (; *seconds >= '0' && *seconds <= '9' && ms < INT64_MAX / 100000; seconds++) ms = ms * 10 + *seconds - '0';
    if (*seconds == '.') seconds++;
    for (; digits < 3; digits++) ms = ms * 10 + (*seconds >= '0' && *seconds <= '9' ? *seconds++ - '0' : 0);
    return ms;
}

bool survey_mariadb_read(const struct db_result *result, struct survey *survey)
{
    struct db_reader now = db_reader_of(result, "survey_now"), in = db_reader_of(result, "setting_name");

    if (now.set == NULL || now.set->rows_n != 1 || in.set == NULL || result->cut) return false;
    survey->clock_ms = read_ms(db_text(&now, 0, "survey_now"));
    for (uint32_t r = 0; r < in.set->rows_n; r++) read_setting(&in, r, survey);
    read_replicas(result, survey);
    return true;
}

/* --- tables --- */

#define OF_USERS                                                                                                      \
    " FROM information_schema.TABLES WHERE TABLE_TYPE = 'BASE TABLE' AND TABLE_SCHEMA NOT IN ('mysql', 'regent',"     \
    " 'information_schema', 'performance_schema', 'sys') AND "
#define FIRST_NAME                                                                                                    \
    "MIN(CONCAT('`', REPLACE(TABLE_SCHEMA, '`', '``'), '`.`', REPLACE(TABLE_NAME, '`', '``'), '`'))"
#define BOUNDED "SET STATEMENT max_statement_time = 3 FOR "

const char survey_mariadb_tables[] =
    "SELECT COUNT(*) > 0 AS tables_known FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'SELECT' AND"
    " GRANTEE = " GRANTEE ";\n"
    BOUNDED "SELECT COUNT(*) AS other_n, " FIRST_NAME " AS other_first" OF_USERS
    "ENGINE IN ('MyISAM', 'Aria', 'MEMORY', 'CSV', 'ARCHIVE', 'MRG_MyISAM');\n"
    BOUNDED "SELECT COUNT(*) AS keyless_n, " FIRST_NAME " AS keyless_first" OF_USERS
    "(TABLE_SCHEMA, TABLE_NAME) NOT IN (SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.COLUMNS WHERE"
    " COLUMN_KEY = 'PRI')";

/* --- accounts --- */

/* The privileges that docs/accounts.md grants to each account. */
static const char *const needed[SURVEY_ACCOUNTS_N] = {
    [SURVEY_PROBE] = "SELECT 'SLAVE MONITOR' AS p UNION SELECT 'BINLOG MONITOR' UNION SELECT 'PROCESS'",
    [SURVEY_CONTROL] = ENROL_MARIADB_PRIVILEGES,
    [SURVEY_REPLICATION] = "SELECT 'REPLICATION SLAVE' AS p",
};

void survey_mariadb_login(enum survey_account account, struct text *sql)
{
    text_addf(sql, "SELECT " ACCOUNT " AS login_name, (SELECT GROUP_CONCAT(p SEPARATOR ', ') FROM (%s) AS needed WHERE"
                   " p NOT IN (SELECT PRIVILEGE_TYPE FROM information_schema.USER_PRIVILEGES WHERE GRANTEE = " GRANTEE
                   ")) AS login_missing, (SELECT COUNT(*) FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE"
                   " = 'BINLOG REPLAY' AND GRANTEE = " GRANTEE ") AS login_replays",
              needed[account]);
}
