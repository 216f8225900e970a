/* Restores the settings of a server from regent.former (verb_tune.c), and drops the schema regent. PURE.
 *
 * Each statement is guarded as those of a verb are (S3), by the token of the removal. Storing it keeps late statements
 * of the managers out; a cluster that is added again stores a greater one, which keeps these out.
 * No commit may come to wait: semi-sync is never switched on, and an acker stays one while its master waits for it. */
#include <string.h>

#include "mysql/mariadb/mariadb.h"
#include "mysql/mariadb/verbs.h"

enum setting { AWAITS_ACKS, TIMEOUT, WAIT_POINT, WAIT_ALONE, ACKS, NET_TIMEOUT, SETTINGS_N };

static const char *const names[RELEASE_SETTINGS_MAX] = {
    [AWAITS_ACKS] = "rpl_semi_sync_master_enabled",   [TIMEOUT] = "rpl_semi_sync_master_timeout",
    [WAIT_POINT] = "rpl_semi_sync_master_wait_point", [WAIT_ALONE] = "rpl_semi_sync_master_wait_no_slave",
    [ACKS] = "rpl_semi_sync_slave_enabled",           [NET_TIMEOUT] = "slave_net_timeout",
};

/* --- reading --- */

static void write_question(struct text *sql)
{
    text_add(sql, "SELECT @@GLOBAL.gtid_binlog_pos AS binlog_pos;\nSELECT VARIABLE_NAME AS name, GLOBAL_VALUE AS is_now"
                  " FROM information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME IN (");
    for (unsigned i = 0; i < SETTINGS_N; i++) text_addf(sql, "%s'%s'", i > 0 ? ", " : "", names[i]);
    text_add(sql, ");\nBEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1146 BEGIN END;"
                  " SELECT name, was FROM regent.former; END");
}

/* "" when it is missing. A value becomes part of a statement, so it must be one word or number. */
static const char *value_of(const struct db_result *result, const char *column, enum setting setting)
{
    struct db_reader in = db_reader_of(result, column);

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        const char *value = db_text(&in, r, column);
        size_t n = strspn(value, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_");
        if (db_is_name(db_text(&in, r, "name"), names[setting]) && value[n] == '\0' && n < FSM_NAME_SIZE) return value;
    }
    return "";
}

static const char *why_kept(const struct release *release, enum setting setting, const char *was)
{
    if (setting == AWAITS_ACKS && text_equal(was, "ON")) return "commits could wait for an acker that is not there";
    bool is_needed = setting == ACKS && !release->is_master && release->master->awaits_acks;
    return is_needed && text_equal(was, "OFF") ? "the master still waits for its acknowledgements" : NULL;
}

bool release_mariadb_read(const struct db_result *result, struct release *release)
{
    struct db_reader in = db_reader_of(result, "binlog_pos");
    const char *after[SETTINGS_N];

    release->settings_n = 0;
    release->is_saved = value_of(result, "was", AWAITS_ACKS)[0] != '\0';
    for (unsigned i = 0; i < SETTINGS_N; i++) {
        const char *was = value_of(result, "was", (enum setting)i);
        after[i] = value_of(result, "is_now", (enum setting)i);
        if (after[i][0] == '\0' || result->cut) return false;
        if (was[0] == '\0' || text_equal(was, after[i])) continue;
        struct release_setting *s = &release->settings[release->settings_n++];
        *s = (struct release_setting){.name = names[i], .kept = why_kept(release, (enum setting)i, was)};
        (void)TEXT_COPY(s->was, was);
        if (s->kept == NULL) after[i] = was;
    }
    if (!release->is_master) return true;
    release->master->awaits_acks = text_equal(after[AWAITS_ACKS], "ON");
    release->waits_for_ever = release->master->awaits_acks && text_equal(after[TIMEOUT], "4294967295");
    return TEXT_COPY(release->master->position, db_text(&in, 0, "binlog_pos"));
}

/* --- writing --- */

#define REFUSE(why) " THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = '" why "'; END IF;\n"

static void add_guard(const struct release *release, struct text *sql)
{
    text_addf(sql, "IF @@sql_log_bin OR NOT EXISTS (SELECT 1 FROM regent.fence WHERE id = 1 AND token <= %llu AND"
                   " identity = ", (unsigned long long)release->token);
    text_add_sql(sql, release->identity);
    text_add(sql, ")" REFUSE("it is managed again, or is another server: look at that first"));
}

static void take_control(const struct release *release, struct text *sql)
{
    text_add(sql, script_session_settings);
    text_add(sql, "BEGIN NOT ATOMIC\nDECLARE holder BIGINT DEFAULT IS_USED_LOCK('regent.control');\n"
                  "DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;\n");
    /* A replaced master would answer OK to its waiting commits when semi-sync is switched off. */
    if (!release->is_master) {
        text_add(sql, "IF NOT @@GLOBAL.read_only" REFUSE("it is writable, and not the master: close it first"));
    }
    add_guard(release, sql);
    text_add(sql, "IF holder IS NOT NULL THEN KILL CONNECTION holder; END IF;\n"
                  "IF NOT (GET_LOCK('regent.control', 5) <=> 1)" REFUSE("a manager still controls it"));
    add_guard(release, sql);
    text_addf(sql, "UPDATE regent.fence SET token = %llu WHERE id = 1;\n", (unsigned long long)release->token);
}

static void write_restore(const struct release *release, struct text *sql)
{
    take_control(release, sql);
    for (unsigned i = 0; i < release->settings_n; i++) {
        if (release->settings[i].kept != NULL) continue;
        add_guard(release, sql);
        text_addf(sql, "SET GLOBAL %s = %s;\n", release->settings[i].name, release->settings[i].was);
    }
    add_guard(release, sql);
    text_add(sql, "BEGIN DECLARE CONTINUE HANDLER FOR 1146 BEGIN END; UPDATE regent.former SET was = NULL; END;\nEND");
}

/* Not logged, so that a server that is away keeps its former values. An applier that has a reign row ahead of it would
 * stop without the table. */
static void write_drop(const struct release *release, struct text *sql)
{
    take_control(release, sql);
    if (!release->is_master) {
        text_add(sql, "IF MASTER_GTID_WAIT(");
        text_add_sql(sql, release->master->position);
        text_add(sql, ", 5) <> 0" REFUSE("it has not caught up with the master, and needs the tables until then"));
    }
    add_guard(release, sql);
    text_add(sql, "DROP DATABASE regent;\nEND");
}

/* The server was not read, so the statements find the values themselves. */
static void write_by_hand(const struct release *release, struct text *sql)
{
    for (unsigned i = 0; i < SETTINGS_N; i++) {
        const char *value = i == TIMEOUT || i == NET_TIMEOUT ? "CAST(was AS UNSIGNED)" : "was";
        if (why_kept(release, (enum setting)i, "OFF") != NULL) continue;
        if (i == AWAITS_ACKS) value = "was = 'ON' AND @@GLOBAL.rpl_semi_sync_master_enabled";
        text_addf(sql, "SET GLOBAL %s = (SELECT %s FROM regent.former WHERE name = '%s');\n", names[i], value,
                  names[i]);
    }
}

void release_mariadb_write(const struct release *release, enum release_part part, struct text *sql)
{
    switch (part) {
    case RELEASE_ASK: write_question(sql); return;
    case RELEASE_RESTORE: write_restore(release, sql); return;
    case RELEASE_DROP: write_drop(release, sql); return;
    case RELEASE_RESTORE_BY_HAND: write_by_hand(release, sql); return;
    case RELEASE_DROP_BY_HAND: text_add(sql, "SET STATEMENT sql_log_bin = 0 FOR DROP DATABASE regent;\n"); return;
    case RELEASE_LIMIT_BY_HAND: text_addf(sql, "SET GLOBAL %s = 10000;\n", names[TIMEOUT]); return;
    }
}
