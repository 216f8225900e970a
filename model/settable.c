/* The options that are refused: settable.h. PURE. */
#include "model/settable.h"

#include <string.h>

#include "model/settings.h"
#include "model/words.h"

/* A star at either end stands for any text. The first match counts. */
static const struct {
    const char *why; /* NULL: allowed, although a later row would match. */
    const char *names[28];
} rules[] = {
    {NULL,
     {"binlog_expire_logs_seconds", "slave_parallel_threads", "*_parallel_workers", "slave_parallel_mode",
      "max_connections", "innodb_buffer_pool_size", "innodb_buffer_pool_in_core_file"}},
    {"name the option itself, without a prefix, and give it ON or OFF if it is a switch",
     {"loose_*", "enable_*", "disable_*", "maximum_*", "autoset_*"}},
    {"it may hold a secret, and declared options are shown and replicated in the clear",
     {"*_password", "*_pwd", "*_token", "*secret*", "*key_management*", "keyring*", "s3_*", "authentication_*"}},
    {"it lets the server run code",
     {"init_*", "*plugin_load*", "plugin_*", "allow_suspicious_udfs", "log_error_services", "debug*", "gdb", "wsrep*",
      "user", "chroot", "feedback*"}},
    {"it names files of the host",
     {"*_file", "*_filename", "*dir", "*_dirs", "*_directory", "*_directories", "*path", "*socket", "log_error",
      "log_basename", "log_bin_index", "relay_log", "relay_log_index", "log_isam", "log_tc", "log_ddl_recovery",
      "secure_file_priv", "symbolic_links"}},
    {"each server has its own", {"server_id*", "server_u*", "report_*", "gtid_domain_id", "version*"}},
    {"managers, replicas or the agent could be locked out",
     {"port", "*_port", "*_address", "ssl*", "*_ssl*", "tls_*", "*_tls_*", "require_secure_transport", "offline_mode",
      "skip_networking", "skip_grant_tables", "skip_name_resolve", "proxy_protocol_networks", "mandatory_roles",
      "default_password_lifetime"}},
    {"Regent sets semi-sync up, so that a failover loses no write",
     {"rpl_semi_sync_*", "*_compressed_protocol", "replication_sender_observe_commit_only"}},
    {"a replica could acknowledge rows that it does not keep",
     {"replicate_*", "binlog_do_db", "binlog_ignore_db", "*_skip_errors", "*_exec_mode", "*_type_conversions",
      "slave_run_triggers_for_rbr", "relay_log_purge", "sync_relay_log", "*_info_repository"}},
    {"it can stop or slow all semi-sync replicas, and so all commits",
     {"*_max_allowed_packet", "relay_log_space_limit", "read_binlog_speed_limit", "slave_max_statement_time",
      "max_binlog_cache_size", "max_binlog_stmt_cache_size"}},
    {"it deletes binary logs of any age, which a replica or the archive may need: use binlog_expire_logs_seconds",
     {"max_binlog_total_size", "binlog_space_limit"}},
    {"dumps would silently lack rows", {"sql_select_limit"}},
    {"clusters that share rows each need their own, which `regent channel check` judges", {"auto_increment_*"}},
    {"a failover compares the binary logs, and undoes rows by them",
     {"gtid_ignore_duplicates", "binlog_row_image", "binlog_row_value_options", "binlog_error_action",
      "binlog_order_commits", "group_replication_*", "flashback", "log_bin_compress"}},
    {"the servers could not commit, or could lose commits in a crash",
     {"innodb", "ignore_builtin_innodb", "innodb_read_only", "transaction_read_only", "innodb_force_recovery",
      "innodb_force_load_corrupted", "innodb_doublewrite", "tc_heuristic_recover", "enforce_storage_engine",
      "disabled_storage_engines"}},
    {"the data files depend on it, so it could not be taken back",
     {"lower_case_table_names", "innodb_page_size", "aria_block_size", "innodb_undo_tablespaces", "encrypt_*",
      "*_encrypt", "*_encrypt_*", "*_encryption"}},
    {"it is an action, and no setting",
     {"help", "verbose", "initialize*", "upgrade", "validate_config", "daemonize", "innodb_buffer_pool_dump_now",
      "innodb_buffer_pool_load_now", "innodb_buffer_pool_load_abort", "innodb_log_checkpoint_now",
      "innodb_max_purge_lag_wait", "innodb_monitor_*"}},
    {"it is another name of binlog_expire_logs_seconds: use that", {"expire_logs_days"}},
};

static const struct {
    const char *name;
    uint64_t least;
    bool allows_zero; /* Which means no limit. */
    const char *why;
} floors[] = {
    {"max_connections", 30, false, "managers and replicas need sessions too"},
    {"max_user_connections", 30, true, "it also limits Regent's accounts"},
    {"max_allowed_packet", 1 << 20, false, "Regent's own statements must fit"},
    {"binlog_expire_logs_seconds", 3600, true, "a replica that restarts must be able to catch up"},
};

static bool matches(const char *pattern, const char *name)
{
    bool has_any_start = pattern[0] == '*', has_any_end = pattern[strlen(pattern) - 1] == '*';
    size_t len = strlen(pattern) - has_any_start - has_any_end;

    for (const char *at = name; *at != '\0' && (at == name || has_any_start); at++) {
        if (strncmp(at, pattern + has_any_start, len) == 0 && (has_any_end || at[len] == '\0')) return true;
    }
    return false;
}

static const struct server_setting *find_setting(const char *name)
{
    for (const struct server_setting *s = server_settings; s->name != NULL; s++) {
        if (text_equal(name, s->name) || text_equal(name, words_rename_for_mysql(s->name, true))) return s;
    }
    return NULL;
}

static const char relied_on[] = "Regent relies on it";

const char *settable_find_refusal(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        for (const char *const *pattern = rules[i].names; *pattern != NULL; pattern++) {
            if (matches(*pattern, name)) return rules[i].why;
        }
    }
    return find_setting(name) != NULL ? relied_on : NULL;
}

bool settable_changes_statements(const char *option)
{
    static const char *const names[] = {
        "block_encryption_mode*", "cte_max_recursion_depth*", "default_regex_flags*", "default_week_format*",
        "div_precision_increment*", "group_concat_max_len*", "max_recursive_iterations*", "max_sort_length*",
        "max_sp_recursion_depth*", "old_mode*", "regexp_*", "standard_compliant_cte*"};

    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (matches(names[i], option)) return true;
    }
    return false;
}

bool settable_changes_ddl(const char *name)
{
    static const char *const names[] = {"alter_algorithm", "default_storage_engine", "innodb_compression_default",
                                        "innodb_strict_mode", "old_mode", "system_versioning_alter_history"};

    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (text_equal(names[i], name)) return true;
    }
    return false;
}

bool settable_parse_size(const char *value, uint64_t *number)
{
    static const char units[] = "KkMmGgTt";
    char digits[FSM_NAME_SIZE];

    if (value[0] == '\0' || !TEXT_COPY(digits, value)) return false;
    char *last = &digits[strlen(digits) - 1];
    const char *unit = strchr(units, *last);
    unsigned shift = unit != NULL ? 10 * (1 + (unsigned)(unit - units) / 2) : 0;
    if (unit != NULL) *last = '\0';
    if (!text_to_u64(digits, number) || *number > UINT64_MAX >> shift) return false;
    *number <<= shift;
    return true;
}

static bool check_name(const char *name, struct text *why)
{
    const char *refusal = settable_find_refusal(name);
    const struct server_setting *s = find_setting(name);

    if (refusal == NULL) return true;
    text_addf(why, "%s cannot be set: %s", name, refusal);
    if (refusal != relied_on || s == NULL) return false;
    if (s->value != NULL) text_addf(why, " being %s", setting_shown(s));
    text_addf(why, " (%s)", s->why != NULL ? s->why : s->finding);
    return false;
}

static bool check_floor(const struct fsm_option *o, struct text *why)
{
    uint64_t n;

    for (size_t i = 0; i < ARRAY_LEN(floors); i++) {
        if (!text_equal(floors[i].name, o->name)) continue;
        if (settable_parse_size(o->value, &n) && (n >= floors[i].least || (n == 0 && floors[i].allows_zero))) break;
        text_addf(why, "%s must be a number of at least %llu: %s", o->name, (unsigned long long)floors[i].least,
                  floors[i].why);
        return false;
    }
    return true;
}

static bool check_flush_method(const struct fsm_option *o, struct text *why)
{
    static const char *const durable[] = {"fsync", "O_DSYNC", "O_DIRECT", "O_DIRECT_NO_FSYNC"};

    if (!text_equal(o->name, "innodb_flush_method")) return true;
    for (size_t i = 0; i < ARRAY_LEN(durable); i++) {
        if (text_equal(o->value, durable[i])) return true;
    }
    text_add(why, "innodb_flush_method must be fsync, O_DSYNC, O_DIRECT or O_DIRECT_NO_FSYNC: the others lose commits "
                  "in a power failure");
    return false;
}

bool settable_check(const char *list, struct text *why)
{
    for (struct fsm_option o; fsm_options_next(&list, &o);) {
        if (!check_name(o.name, why) || !check_floor(&o, why) || !check_flush_method(&o, why)) return false;
    }
    return true;
}
