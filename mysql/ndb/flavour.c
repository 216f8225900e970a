/* NDB's module: supported versions, accounts, and what it takes from MySQL's module. PURE. */
#include "mysql/mysql/module.h"
#include "mysql/mysql/verbs.h"
#include "mysql/ndb/module.h"

enum { OLDEST = 80026 };

static bool supports(const char *version, struct text *error)
{
    if (!words_is_mysql(version) || (strstr(version, "-cluster") == NULL && strstr(version, "-ndb") == NULL)) {
        text_addf(error, "the server says %s, which is not MySQL NDB Cluster: correct 'flavour' in the cluster file",
                  version);
        return false;
    }
    if (words_version(version) >= OLDEST) return true;
    text_addf(error, "version %s is not supported: use NDB 8.0.26 or later", version);
    return false;
}

/* As docs/reference/accounts.md explains them. */
static void write_grants(const struct account *account, enum survey_account kind, struct text *sql)
{
    static const struct accounts_grant grants[] = {
        {SURVEY_PROBE, "REPLICATION CLIENT, PROCESS", "*.*"},
        {SURVEY_PROBE, "SELECT", "regent.*"},
        {SURVEY_PROBE, "SELECT", "ndbinfo.*"},
        {SURVEY_PROBE, "SELECT", NDB_STATUS},
        {SURVEY_PROBE, "SELECT", NDB_INDEX},
        {SURVEY_PROBE, "SELECT", "performance_schema.replication_applier_status_by_worker"},
        {SURVEY_CONTROL,
         "RELOAD, PROCESS, REPLICATION CLIENT, CONNECTION_ADMIN, SYSTEM_USER, SYSTEM_VARIABLES_ADMIN, "
         "REPLICATION_SLAVE_ADMIN, REPLICATION SLAVE",
         "*.*"},
        {SURVEY_CONTROL, "CREATE, DROP, SELECT, INSERT, UPDATE, CREATE ROUTINE, ALTER ROUTINE, EXECUTE", "regent.*"},
        {SURVEY_CONTROL, "SELECT", "performance_schema.*"},
        {SURVEY_CONTROL, "SELECT, INSERT, UPDATE", NDB_STATUS},
        {SURVEY_CONTROL, "SELECT, INDEX", NDB_INDEX},
        {SURVEY_REPLICATION, "REPLICATION SLAVE", "*.*"},
    };

    accounts_write_grants(account, kind, grants, ARRAY_LEN(grants), sql);
}

static const struct dialect dialect = {
    .begin = "",
    .end = "",
    .allows_gone = "",
    .sessions = {.is_client = MY_CLIENTS, .is_control = DIALECT_SAME_USER},
    .write_probe = ndb_write_probe_for_verb,
    .takes_answer = ndb_takes_answer,
    .install_guards = my_install,
    .guard = my_guard,
    .signal_unless = my_signal_unless,
    .kill = my_kill,
    .store = my_store,
    .search_holder = my_search_holder,
    .scripts = {[VERB_ENLIST] = ndb_enlist, [VERB_ROUTE] = ndb_route, [VERB_UNROUTE] = ndb_unroute},
};

/* It has no survey and no release: Regent's leader examines SQL nodes, and changes none of their settings for good. */
const struct flavour flavour_ndb = {
    .session_settings = my_session_settings,
    .supports = supports,
    .is_untested = my_is_untested,
    .write_probe = ndb_write_probe,
    .write_binlog_probe = ndb_write_probe,
    .commits_question = "",
    .is_answered = ndb_is_answered,
    .read_probe = ndb_read_probe,
    .write_grants = write_grants,
    .user_len_max = 32,
    .channel_password_len_max = 32,
    .dialect = &dialect,
    .outline_of_verb = ndb_outline,
};
