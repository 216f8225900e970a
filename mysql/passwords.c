/* See passwords.h. PURE. */
#include "mysql/passwords.h"

#include "model/words.h"

void passwords_write_question(enum fsm_flavour flavour, const struct account *accounts, unsigned n, struct text *sql)
{
    text_add(sql, "SELECT User AS account_user, Host AS account_host,"
                  " CAST(CONCAT(User, '@', Host) AS BINARY) = CURRENT_USER() AS is_session, CASE"
                  " WHEN NOT EXISTS (SELECT 1 FROM information_schema.USER_PRIVILEGES"
                  " WHERE PRIVILEGE_TYPE = 'CREATE USER') THEN 'the control account lacks CREATE USER'");
    if (flavour == FLAVOUR_MARIADB) {
        text_add(sql, " WHEN JSON_VALUE(Priv, '$.plugin') <> 'mysql_native_password'"
                      " THEN 'its plugin is not mysql_native_password'"
                      " WHEN @@strict_password_validation AND EXISTS (SELECT 1 FROM information_schema.PLUGINS"
                      " WHERE PLUGIN_TYPE = 'PASSWORD VALIDATION' AND PLUGIN_STATUS = 'ACTIVE')"
                      " THEN 'strict_password_validation refuses hashes: switch it off meanwhile'");
    }
    text_addf(sql, " ELSE '' END AS obstacle FROM %s WHERE User IN (",
              flavour == FLAVOUR_MARIADB ? "mysql.global_priv" : "information_schema.USER_ATTRIBUTES");
    for (unsigned i = 0; i < n; i++) {
        text_add(sql, i > 0 ? ", " : "");
        text_add_sql(sql, accounts[i].user);
    }
    text_add(sql, ")");
}

static void add_both(enum fsm_flavour flavour, const struct password_change *c, struct text *sql)
{
    if (flavour == FLAVOUR_MARIADB) {
        text_addf(sql, " IDENTIFIED VIA mysql_native_password USING '%s' OR mysql_native_password USING '%s'",
                  c->next->hash, c->old->hash);
        return;
    }
    text_add(sql, " IDENTIFIED BY ");
    text_add_sql(sql, c->next->password);
    /* A repetition would retain the new password, and lose the one in use. REPLACE makes all of it fail. */
    if (c->is_session) {
        text_add(sql, " REPLACE ");
        text_add_sql(sql, c->old->password);
    }
    text_add(sql, " RETAIN CURRENT PASSWORD");
}

static void add_next_alone(enum fsm_flavour flavour, const struct password_change *c, struct text *sql)
{
    if (flavour == FLAVOUR_MARIADB) text_addf(sql, " IDENTIFIED BY PASSWORD '%s'", c->next->hash);
    else text_add(sql, " DISCARD OLD PASSWORD");
}

typedef void clause_fn(enum fsm_flavour flavour, const struct password_change *change, struct text *sql);

/* MariaDB's read_only does not stop the control account. Logins may queue behind a statement that waits for a lock. */
static void write_alter(enum fsm_flavour flavour, const struct password_change *changes, unsigned n, clause_fn *add,
                        struct text *sql)
{
    MUST(n > 0);
    text_add(sql, "SET SESSION sql_log_bin = 1, lock_wait_timeout = 1;\n");
    if (flavour == FLAVOUR_MARIADB) {
        text_add(sql, "IF " WORDS_IS_READ_ONLY " THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'it is read-only';"
                      " END IF;\n");
    }
    for (unsigned i = 0; i < n; i++) {
        text_add(sql, i == 0 ? "ALTER USER " : ", ");
        text_add_sql(sql, changes[i].next->user);
        text_add(sql, "@");
        text_add_sql(sql, changes[i].host);
        add(flavour, &changes[i], sql);
    }
}

void passwords_write_addition(enum fsm_flavour flavour, const struct password_change *changes, unsigned n,
                              struct text *sql)
{
    write_alter(flavour, changes, n, add_both, sql);
}

void passwords_write_discard(enum fsm_flavour flavour, const struct password_change *changes, unsigned n,
                             struct text *sql)
{
    write_alter(flavour, changes, n, add_next_alone, sql);
}
