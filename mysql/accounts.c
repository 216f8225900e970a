/* Accounts: finds the module of the flavour, which knows their privileges. See accounts.h. PURE. */
#include "mysql/accounts.h"

#include "mysql/flavour.h"

void accounts_replication_group(char to[ACCOUNTS_GROUP_SIZE], const char *group, const char *server)
{
    struct text text = text_on(to, ACCOUNTS_GROUP_SIZE);

    text_addf(&text, "%s-replication", group);
    if (server != NULL) text_addf(&text, "-%s", server);
}

void accounts_write(enum fsm_flavour flavour, const struct account *accounts, unsigned n, struct text *sql)
{
    const struct flavour *module = flavour_find(flavour);

    MUST(module != NULL);
    module->write_accounts(accounts, n, sql);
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
