/* Accounts: finds the module of the flavour, which knows their privileges. See accounts.h. PURE. */
#include "mysql/accounts.h"

#include "model/words.h"
#include "mysql/facts.h"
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

static void add_name(struct text *sql, const char *head, const struct account *account)
{
    text_add(sql, head);
    text_add_sql(sql, account->user);
    text_add(sql, "@'%'");
}

/* MariaDB logs CREATE USER as it came, but of SET PASSWORD only the hash. The lock makes the stand-in worthless. */
static void create_with_stand_in(const struct account *account, struct text *sql)
{
    add_name(sql, "CREATE USER ", account);
    text_add(sql, " IDENTIFIED BY ");
    text_add_sql(sql, account->stand_in);
    add_name(sql, " PASSWORD EXPIRE NEVER ACCOUNT LOCK;\nSET PASSWORD FOR ", account);
    text_add(sql, " = PASSWORD(");
    text_add_sql(sql, account->password);
    add_name(sql, ");\nALTER USER ", account);
    text_add(sql, " PASSWORD EXPIRE NEVER ACCOUNT UNLOCK;\n");
}

/* The server's defaults may let all accounts expire on one day, or give them a plugin that MySQL 8.4 does not load. */
static void create(enum fsm_flavour flavour, const struct account *account, struct text *sql)
{
    bool is_mariadb = flavour == FLAVOUR_MARIADB;

    MUST(!is_mariadb || account->hash[0] != '\0');
    add_name(sql, "CREATE USER ", account);
    text_add(sql, is_mariadb ? " IDENTIFIED BY PASSWORD " : " IDENTIFIED WITH caching_sha2_password BY ");
    text_add_sql(sql, is_mariadb ? account->hash : account->password);
    text_add(sql, " PASSWORD EXPIRE NEVER;\n");
}

/* MySQL 8.2 has replaced SET_USER_ID, and 8.3 has added TRANSACTION_GTID_TAG. */
bool accounts_have_same_privileges(const char *version, const char *other)
{
    unsigned a = words_version(version), b = words_version(other);

    return a != 0 && b != 0 && (a >= 80200) == (b >= 80200) && (a >= 80300) == (b >= 80300);
}

void accounts_write(enum fsm_flavour flavour, const struct account *accounts, unsigned n, struct text *sql)
{
    const struct flavour *module = flavour_find(flavour);

    for (unsigned i = 0; i < n; i++) {
        if (accounts[i].exists) continue;
        if (accounts[i].stand_in[0] != '\0') create_with_stand_in(&accounts[i], sql);
        else create(flavour, &accounts[i], sql);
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

const char accounts_password_question[] =
    "SHOW GRANTS;\nSELECT @@GLOBAL.default_password_lifetime AS lifetime_days;\nSHOW CREATE USER CURRENT_USER()";

bool accounts_read_password(enum fsm_flavour flavour, const struct db_result *result, struct view_password *password)
{
    struct db_reader in = db_reader_of(result, "lifetime_days");

    if (result->status != DB_OK || in.set == NULL) return false;
    const struct db_set *last = &result->sets[result->sets_n - 1];
    if (last == in.set || last->rows_n != 1 || last->columns_n != 1 || last->cells[0] == NULL) return false;
    const char *created = last->cells[0];
    bool by_default = db_read_u32(&in, 0, "lifetime_days") > 0 && strstr(created, " PASSWORD EXPIRE NEVER") == NULL;
    password->expires = by_default || strstr(created, " PASSWORD EXPIRE INTERVAL ") != NULL;
    password->is_native = flavour != FLAVOUR_MARIADB && strstr(created, " WITH 'mysql_native_password'") != NULL;
    return true;
}

/* 'grant' is a row of SHOW GRANTS. Its list has a blank behind a comma, or none. */
static bool grants_globally(const char *grant, const char *privilege)
{
    const char *end = grant != NULL ? strstr(grant, " ON *.* TO ") : NULL;
    if (end == NULL || strncmp(grant, "GRANT ", strlen("GRANT ")) != 0) return false;
    for (const char *at = grant + strlen("GRANT"); at != NULL && at < end; at = strchr(at, ',')) {
        at += strspn(at, ", ");
        const char *behind = at + strlen(privilege);
        if (strncmp(at, privilege, strlen(privilege)) == 0 && (behind == end || *behind == ',')) return true;
    }
    return false;
}

static bool has_privilege(const struct db_set *grants, const char *privilege)
{
    for (uint32_t r = 0; r < grants->rows_n; r++) {
        if (grants_globally(grants->cells[r], privilege)) return true;
    }
    return false;
}

const char *accounts_find_lacking(enum fsm_flavour flavour, enum survey_account account, const struct db_result *result)
{
    static const char *const replication[] = {"REPLICATION SLAVE", NULL};
    static const char *const of_mariadb[] = {"REPLICATION SLAVE ADMIN", "REPLICATION MASTER ADMIN", "BINLOG ADMIN",
                                             "READ_ONLY ADMIN", NULL};
    static const char *const of_mysql[] = {"REPLICATION_SLAVE_ADMIN", "SYSTEM_VARIABLES_ADMIN", NULL};
    const struct db_set *grants = &result->sets[0];
    const char *const *needed = account == SURVEY_REPLICATION ? replication
                                : flavour == FLAVOUR_MARIADB  ? of_mariadb
                                                              : of_mysql;

    if (result->status != DB_OK || result->cut || result->sets_n == 0 || grants->columns_n != 1) return NULL;
    /* Each account has this row, if only with USAGE. Any other answer is not its list. */
    if (grants->rows_n == 0 || grants->cells[0] == NULL || strstr(grants->cells[0], " ON *.* TO ") == NULL) return NULL;
    if (has_privilege(grants, "ALL PRIVILEGES")) return NULL;
    if (account == SURVEY_CONTROL && has_privilege(grants, "SUPER")) return NULL; /* It stands for most of them. */
    while (*needed != NULL && has_privilege(grants, *needed)) needed++;
    return *needed;
}

const char accounts_session_question[] = "SELECT CONNECTION_ID();\nSHOW GRANTS";

uint64_t accounts_mark_session(const struct db_result *result)
{
    uint64_t mark = 0;

    for (unsigned n = 0; n < result->sets_n; n++) {
        const struct db_set *set = &result->sets[n];
        for (size_t i = 0; i < (size_t)set->rows_n * set->columns_n; i++) {
            if (set->cells[i] != NULL) mark = facts_mark(mark, set->cells[i]);
        }
    }
    return mark;
}
