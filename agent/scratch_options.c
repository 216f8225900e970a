/* What a private mysqld takes from its host and its backup, and what it sets itself: scratch_options.h. */
#include "agent/scratch_options.h"

#include <jansson.h>
#include <string.h>

#include "lib/clock.h"
#include "model/settable.h"

static bool begins_with(const char *text, const char *beginning)
{
    return strncmp(text, beginning, strlen(beginning)) == 0;
}

/* The options of the host that the files need, or that decide what a logged statement does; by their beginnings. None
 * names a file that the server of this host writes. */
static bool is_inherited(const char *option)
{
    static const char *const keys[] = {
        "aria_block_size", "aria_encrypt_tables", "authentication_policy", "basedir", "character_sets_dir",
        "default_authentication_plugin", "default_storage_engine", "default_time_zone",
        "explicit_defaults_for_timestamp", "file_key_management", "ft_", "hashicorp_key_management",
        "innodb_autoinc_lock_mode", "innodb_compression_", "innodb_default_", "innodb_encrypt_",
        "innodb_file_per_table", "innodb_ft_", "innodb_undo_tablespaces", "lc_messages_dir", "max_heap_table_size",
        "mysql_native_password", "ngram_token_size", "partial_revokes", "plugin_load", "plugin_maturity",
        "replica_type_conversions", "restrict_fk_on_non_standard_key", "slave_type_conversions", "thread_stack"};
    for (unsigned i = 0; i < ARRAY_LEN(keys); i++) {
        if (begins_with(option, keys[i])) return true;
    }
    if (settable_changes_statements(option)) return true;
    return begins_with(option, "innodb_data_file_path=") && strchr(option, '/') == NULL;
}

static void add_from_option_files(const struct site *site, struct text *t)
{
    for (const char *option = site->options; *option != '\0'; option += strlen(option) + 1) {
        int key_len = (int)strcspn(option, "=");
        if (!is_inherited(option)) continue;
        if (option[key_len] == '\0') text_addf(t, "loose_%s\n", option);
        else text_addf(t, "loose_%.*s = \"%s\"\n", key_len, option, option + key_len + 1);
    }
}

static void add_persisted_group(json_t *group, struct text *t)
{
    const char *name;
    json_t *setting;
    json_object_foreach(group, name, setting)
    {
        const char *option = text_equal(name, "time_zone") ? "default_time_zone" : name;
        const char *value = json_string_value(json_object_get(setting, "Value"));
        if (value != NULL && is_inherited(option)) text_addf(t, "loose_%s = \"%s\"\n", option, value);
    }
}

/* MySQL's SET PERSIST. The names of the groups depend on its version. */
static void add_persisted(const struct site *site, struct text *t)
{
    const char *name;
    json_t *group, *file = json_load_file(PATH("%s/mysqld-auto.cnf", site->datadir), 0, NULL);
    json_object_foreach(file, name, group) add_persisted_group(group, t);
    json_decref(file);
}

/* The archive also has the changes of the tables that the backup's server left out. */
static void add_filters(const struct manifest *m, struct text *t)
{
    for (const char *line = m->filters, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        if (begins_with(line, "replicate_")) text_addf(t, "%.*s\n", (int)(end - line), line);
    }
}

static void add_for_applier(const struct site *site, struct text *t)
{
    const char *replica = site_has_new_words(site) ? "replica" : "slave";
    /* An applier passes over the transactions of its own id, and a master serves each id only once. */
    text_addf(t, "server_id = %u\n", (uint32_t)clock_random() | UINT32_C(1) << 31);
    text_addf(t, "skip_%s_start\n", replica);
    /* A logged DATA DIRECTORY names the files of the host's server. In MariaDB that mode makes it an error. */
    text_add(t, site->is_mariadb ? "skip_symbolic_links\n" : "sql_mode = NO_DIR_IN_CREATE\n");
    /* The master has accepted each definition. */
    text_add(t, "innodb_strict_mode = OFF\n");
    /* A transaction that was open during the backup keeps its locks until it is rolled back. */
    text_add(t, "innodb_lock_wait_timeout = 3600\n");
    if (site->is_mariadb) {
        /* These plugins come with the backup, but the settings under which they passed a password do not. */
        text_add(t, "loose_simple_password_check = OFF\nloose_cracklib_password_check = OFF\n");
    } else {
        text_add(t, "gtid_mode = ON\nenforce_gtid_consistency = ON\n");
        /* The archive is read from one server after another, and their logical clocks do not fit together. */
        text_addf(t, "%s_parallel_workers = 0\n", replica);
    }
}

void scratch_add_option_file(const struct site *site, const struct manifest *m, struct text *t)
{
    text_add(t, "[mysqld]\n");
    add_from_option_files(site, t);
    add_persisted(site, t);
    add_filters(m, t);
    add_for_applier(site, t);
    text_add(t, "event_scheduler = OFF\n");
    /* Its log is kept in memory, and an applier may warn of each row. */
    text_add(t, site->is_mariadb ? "log_warnings = 0\n" : "log_error_verbosity = 1\n");
    /* It shares the memory with a server in production, so it relies on the cache of the kernel. */
    text_add(t, "innodb_buffer_pool_size = 256M\ninnodb_flush_method = fsync\nskip_innodb_doublewrite\n"
                "innodb_buffer_pool_load_at_startup = OFF\ninnodb_buffer_pool_dump_at_shutdown = OFF\n");
}
