/* The questions of MySQL's survey; mysql/survey.c reads the answers. PURE.
 *
 * These tables of performance_schema need no privilege, and are filled also when it is off. */
#include "model/words.h"
#include "mysql/mysql/module.h"
#include "mysql/survey_sql.h"

/* The list of replicas comes late, since it needs REPLICATION SLAVE and an error ends the request. */
void survey_mysql_write(const struct view_facts *facts, struct text *sql)
{
    text_add(sql, SURVEY_ASK_CLOCK
             "SELECT VARIABLE_NAME AS setting_name, g.VARIABLE_VALUE AS setting_value, CASE VARIABLE_SOURCE WHEN"
             " 'DYNAMIC' THEN 'SQL' WHEN 'COMMAND_LINE' THEN 'COMMAND-LINE' WHEN 'COMPILED' THEN '' ELSE 'CONFIG' END"
             " AS setting_origin, VARIABLE_PATH AS setting_path, p.VARIABLE_VALUE AS setting_persisted FROM"
             " performance_schema.global_variables AS g JOIN performance_schema.variables_info USING (VARIABLE_NAME)"
             " LEFT JOIN performance_schema.persisted_variables AS p USING (VARIABLE_NAME)");
    survey_end_settings(facts, ONLY_MARIADB, sql);
    text_add(sql, "SELECT VARIABLE_VALUE AS anonymous_n FROM performance_schema.global_status WHERE VARIABLE_NAME ="
                  " 'Ongoing_anonymous_transaction_count';\n"
                  "SELECT MIN(USER) AS admin_client FROM information_schema.PROCESSLIST WHERE DB NOT IN ('regent',"
                  " 'mysql', 'sys', 'information_schema', 'performance_schema') AND COMMAND <> 'Connect' AND USER IN"
                  " (SELECT SUBSTRING(SUBSTRING_INDEX(GRANTEE, '''@''', 1), 2) FROM information_schema.USER_PRIVILEGES"
                  " WHERE PRIVILEGE_TYPE IN ('SUPER', 'CONNECTION_ADMIN'));\n"
                  "SELECT IF(COUNT(*) = 1, MIN(CONNECTION_RETRY_COUNT), 0) AS retries_n FROM"
                  " performance_schema.replication_connection_configuration;\n" SURVEY_ASK_HOSTS);
    text_add(sql, words_for(facts, WORD_SHOW_REPLICAS));
    /* Only an administrator may read these tables. */
    text_add(sql, ";\nSELECT MIN(PRIVILEGE_CHECKS_USER) AS applier_account FROM"
                  " performance_schema.replication_applier_configuration;\n"
                  "SELECT LOWER(FILTER_NAME) AS filter_name, FILTER_RULE AS filter_value FROM"
                  " performance_schema.replication_applier_global_filters");
}

const char survey_mysql_tables[] = SURVEY_ASK_TABLES("SELECT /*+ MAX_EXECUTION_TIME(3000) */");
