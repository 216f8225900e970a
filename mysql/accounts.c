/* Accounts: finds the module of the flavour, which knows their privileges. See accounts.h. PURE. */
#include "mysql/accounts.h"

#include "mysql/flavour.h"

void accounts_replication_group(char to[ACCOUNTS_GROUP_SIZE], const char *group, const char *server)
{
    struct text text = text_on(to, ACCOUNTS_GROUP_SIZE);

    text_addf(&text, "%s-replication", group);
    if (server != NULL) text_addf(&text, "-%s", server);
}

/* A hash (FNV-1a) of the whole name keeps names apart that begin alike. */
void accounts_name_user(enum fsm_flavour flavour, const char *group, char user[ACCOUNTS_USER_SIZE])
{
    struct text text = text_on(user, ACCOUNTS_USER_SIZE);
    size_t most = flavour_find(flavour)->user_len_max;
    uint64_t hash = 2166136261u;

    for (const char *p = group; *p != '\0'; p++) hash = (hash ^ (unsigned char)*p) * 16777619u & UINT32_MAX;
    if (strlen(group) <= most) text_add(&text, group);
    else text_addf(&text, "%.*s-%08x", (int)(most - 9), group, (unsigned)hash);
}

void accounts_write(enum fsm_flavour flavour, const struct account *accounts, unsigned n, struct text *sql)
{
    const struct flavour *module = flavour_find(flavour);

    MUST(module != NULL);
    for (unsigned i = 0; i < n; i++) {
        if (accounts[i].exists) continue;
        text_add(sql, "CREATE USER ");
        text_add_sql(sql, accounts[i].user);
        text_add(sql, accounts[i].hash[0] != '\0' ? "@'%' IDENTIFIED BY PASSWORD " : "@'%' IDENTIFIED BY ");
        text_add_sql(sql, accounts[i].hash[0] != '\0' ? accounts[i].hash : accounts[i].password);
        text_add(sql, ";\n");
        module->write_grants(&accounts[i], i < SURVEY_ACCOUNTS_N ? (enum survey_account)i : SURVEY_REPLICATION, sql);
    }
}

void accounts_write_grants(const struct account *account, enum survey_account kind, const struct accounts_grant *grants,
                           size_t grants_n, struct text *sql)
{
    for (size_t g = 0; g < grants_n; g++) {
        if (grants[g].account != kind) continue;
        text_addf(sql, "GRANT %s ON %s TO ", grants[g].privileges, grants[g].on);
        text_add_sql(sql, account->user);
        text_add(sql, "@'%';\n");
    }
}

void accounts_write_question(const struct account *accounts, unsigned n, struct text *sql)
{
    text_add(sql, "SELECT User AS account_user FROM mysql.user WHERE User IN (");
    for (unsigned i = 0; i < n; i++) {
        text_add(sql, i > 0 ? ", " : "");
        text_add_sql(sql, accounts[i].user);
    }
    text_add(sql, ")");
}

bool accounts_read(const struct db_result *result, struct account *accounts, unsigned n)
{
    struct db_reader in = db_reader_of(result, "account_user");

    if (result->status != DB_OK || in.set == NULL) return false;
    for (uint32_t r = 0; r < in.set->rows_n; r++) {
        const char *user = db_text(&in, r, "account_user");
        for (unsigned i = 0; i < n; i++) accounts[i].exists |= text_equal(accounts[i].user, user);
    }
    return true;
}
