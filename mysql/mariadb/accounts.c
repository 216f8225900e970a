/* The least privileges of Regent's accounts on MariaDB, as docs/reference/accounts.md explains them. PURE. */
#include "mysql/accounts.h"
#include "mysql/mariadb/mariadb.h"

static const struct accounts_grant grants[] = {
    {SURVEY_PROBE, "SLAVE MONITOR, BINLOG MONITOR, PROCESS", "*.*"},
    {SURVEY_PROBE, "SELECT", "regent.*"},
    {SURVEY_PROBE, "SELECT", "mysql.event"},
    {SURVEY_CONTROL,
     "RELOAD, PROCESS, CONNECTION ADMIN, READ_ONLY ADMIN, BINLOG ADMIN, REPLICATION MASTER ADMIN, "
     "REPLICATION SLAVE ADMIN, SLAVE MONITOR",
     "*.*"},
    {SURVEY_CONTROL, "CREATE, DROP, SELECT, INSERT, UPDATE", "regent.*"},
    {SURVEY_CONTROL, "CREATE USER", "*.*"},
    {SURVEY_CONTROL, "EVENT, SET USER", "*.*"},
    {SURVEY_CONTROL, "BINLOG REPLAY", "*.*"},
    {SURVEY_CONTROL, "SELECT", "mysql.event"},
    {SURVEY_CONTROL, "SELECT", "mysql.global_priv"},
    {SURVEY_CONTROL, "SELECT", "mysql.roles_mapping"},
    {SURVEY_REPLICATION, "REPLICATION SLAVE", "*.*"},
};

void accounts_mariadb_grant(const struct account *account, enum survey_account kind, struct text *sql)
{
    accounts_write_grants(account, kind, grants, ARRAY_LEN(grants), sql);
}
