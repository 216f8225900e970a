/* MySQL's module: supported versions, and the settings of every session. PURE. */
#include "model/words.h"
#include "mysql/commits.h"
#include "mysql/mysql/module.h"
#include "mysql/mysql/reigns.h"
#include "mysql/readers.h"

enum { OLDEST = 80019, FIRST_UNTESTED = 100000 };

/* ROLLBACK ends a transaction that init_connect may have begun. MariaDB skips the comment, so that a server of the
 * wrong flavour gets as far as its version. */
const char my_session_settings[] =
    "ROLLBACK AND NO CHAIN NO RELEASE;\n"
    "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ WRITE;\n"
    MY_SET_NAMES
    "SET SESSION autocommit = 1, sql_mode = '', time_zone = '+00:00', sql_select_limit = 18446744073709551615,"
    " sql_big_selects = 1, sql_safe_updates = 0, group_concat_max_len = 16777216, lock_wait_timeout = 2,"
    " innodb_lock_wait_timeout = 2, wait_timeout = 600, net_read_timeout = 30, net_write_timeout = 60,"
    " completion_type = 0 /*!80000 , max_execution_time = 0 */";

bool my_is_untested(const char *version)
{
    return words_version(version) >= FIRST_UNTESTED;
}

static bool supports(const char *version, struct text *error)
{
    if (!words_is_mysql(version)) {
        text_addf(error, "the server says %s, which is not MySQL: correct 'flavour' in the cluster file", version);
        return false;
    }
    if (words_version(version) >= OLDEST) return true;
    text_addf(error, "version %s is not supported: use MySQL 8.0.19 or later", version);
    return false;
}

const struct flavour flavour_mysql = {
    .session_settings = my_session_settings,
    .supports = supports,
    .is_untested = my_is_untested,
    .write_probe = probe_mysql_write,
    .write_probe_again = probe_mysql_write_again,
    .write_binlog_probe = probe_mysql_write_binlog,
    .commits_question = ";\nSELECT SUM(trx_rows_modified) AS open_rows FROM information_schema.INNODB_TRX"
                        COMMITS_SYNC_QUESTION("performance_schema.global_status") ";\nSHOW PROCESSLIST",
    .reigns_question = MY_REIGNS_QUESTION,
    .readers_question = ";\n" READERS_QUESTION,
    .is_answered = probe_mysql_is_answered,
    .read_probe = probe_mysql_read,
    .write_survey = survey_mysql_write,
    .tables_question = survey_mysql_tables,
    .write_login = survey_mysql_login,
    .write_grants = accounts_mysql_grant,
    .user_len_max = 32,
    .channel_password_len_max = 32,
    .write_release = release_mysql_write,
    .dialect = &dialect_mysql,
};
