/* The least privileges of Regent's accounts on MariaDB, as docs/accounts.md explains them. PURE. */
#include "mysql/accounts.h"
#include "mysql/mariadb/mariadb.h"

static const struct grant {
    enum survey_account account;
    const char *privileges, *on;
} grants[] = {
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
    {SURVEY_REPLICATION, "REPLICATION SLAVE", "*.*"},
};

void accounts_mariadb_write(const struct account *accounts, unsigned n, struct text *sql)
{
    for (unsigned i = 0; i < n; i++) {
        if (accounts[i].exists) continue;
        text_add(sql, "CREATE USER ");
        text_add_sql(sql, accounts[i].user);
        text_add(sql, "@'%' IDENTIFIED BY ");
        text_add_sql(sql, accounts[i].password);
        text_add(sql, ";\n");
        for (size_t g = 0; g < ARRAY_LEN(grants); g++) {
            if (grants[g].account != (i < SURVEY_ACCOUNTS_N ? (enum survey_account)i : SURVEY_REPLICATION)) continue;
            text_addf(sql, "GRANT %s ON %s TO ", grants[g].privileges, grants[g].on);
            text_add_sql(sql, accounts[i].user);
            text_add(sql, "@'%';\n");
        }
    }
}
