/* MariaDB's module: supported versions, and the settings of every session. PURE. Sources: MariaDB 10.11 on loopback
 * (tests/sim/FACTS.md). */
#include "mysql/mariadb/mariadb.h"

#include <string.h>

/* ROLLBACK ends a transaction that init_connect may have begun: inside one, sql_log_bin cannot be set. Each value is
 * written out, since DEFAULT would be the server's own setting. */
static const char session_settings[] =
    "ROLLBACK AND NO CHAIN NO RELEASE;\n"
    "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ WRITE;\n"
    "SET SESSION autocommit = 1, sql_mode = '', time_zone = '+00:00', character_set_client = 'utf8mb4',"
    " character_set_results = 'utf8mb4', collation_connection = 'utf8mb4_general_ci', sql_select_limit ="
    " 18446744073709551615, sql_big_selects = 1, sql_safe_updates = 0, group_concat_max_len = 65536, max_error_count ="
    " 64, max_statement_time = 0, lock_wait_timeout = 2, innodb_lock_wait_timeout = 2, wait_timeout = 600,"
    " net_read_timeout = 30, net_write_timeout = 60, completion_type = 0,"
    " max_session_mem_used = 9223372036854775807, tmp_disk_table_size = 18446744073709551615";

static bool begins(const char *version, const char *series)
{
    return strncmp(version, series, strlen(series)) == 0;
}

static bool is_untested(const char *version)
{
    return begins(version, "10.6.") || begins(version, "11.4.") || begins(version, "12.");
}

static bool supports(const char *version, struct text *error)
{
    if (strstr(version, "MariaDB") == NULL) {
        text_addf(error, "the server says %s, which is not MariaDB: correct 'flavour' in the cluster file", version);
        return false;
    }
    if (begins(version, "10.11.") || begins(version, "11.8.") || is_untested(version)) return true;
    text_addf(error, "version %s is not supported: use MariaDB 10.11 or 11.8", version);
    return false;
}

const struct flavour flavour_mariadb = {
    .session_settings = session_settings,
    .supports = supports,
    .is_untested = is_untested,
    .write_probe = probe_mariadb_write,
    .write_binlog_probe = probe_mariadb_write_binlog,
    .commits_question = probe_mariadb_commits,
    .readers_question = probe_mariadb_readers,
    .read_probe = probe_mariadb_read,
    .write_survey = survey_mariadb_write,
    .tables_question = survey_mariadb_tables,
    .write_login = survey_mariadb_login,
    .write_grants = accounts_mariadb_grant,
    .user_len_max = ACCOUNTS_USER_SIZE - 1,
    .channel_password_len_max = 96,
    .write_release = release_mariadb_write,
    .dialect = &dialect_mariadb,
};
