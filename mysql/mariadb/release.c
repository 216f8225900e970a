/* Restores the settings of a server from regent.former (verb_tune.c), and drops the schema regent. PURE. */
#include "model/words.h"
#include "mysql/mariadb/mariadb.h"
#include "mysql/mariadb/verbs.h"

static void write_question(struct text *sql)
{
    text_add(sql, "SELECT @@GLOBAL.gtid_binlog_pos AS binlog_pos;\nSELECT VARIABLE_NAME AS name, GLOBAL_VALUE AS is_now"
                  " FROM information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME IN (");
    for (unsigned i = 0; i < RELEASE_SHARED_N; i++) {
        text_addf(sql, "%s'%s'", i > 0 ? ", " : "", words_for(NULL, release_words[i]));
    }
    text_add(sql, ");\nBEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1146 BEGIN END;"
                  " SELECT name, was FROM regent.former; END");
}

#define REFUSE(why) " THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = '" why "'; END IF;\n"

static void add_guard(const struct release *release, struct text *sql)
{
    text_add(sql, "IF @@sql_log_bin OR NOT ");
    release_add_is_ours(release, sql);
    text_add(sql, REFUSE(RELEASE_NOT_OURS));
}

static void take_control(const struct release *release, struct text *sql)
{
    text_add(sql, script_session_settings);
    text_add(sql, "BEGIN NOT ATOMIC\nDECLARE holder BIGINT DEFAULT IS_USED_LOCK('regent.control');\n"
                  "DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;\n");
    if (!release->is_master) text_add(sql, "IF NOT " WORDS_IS_READ_ONLY REFUSE(RELEASE_IS_OPEN));
    add_guard(release, sql);
    text_add(sql, "IF holder IS NOT NULL THEN KILL CONNECTION holder; END IF;\n"
                  "IF NOT (GET_LOCK('regent.control', 5) <=> 1)" REFUSE(RELEASE_IS_HELD));
    add_guard(release, sql);
    text_addf(sql, "UPDATE regent.fence SET token = %llu WHERE id = 1;\n", (unsigned long long)release->token);
}

static void write_restore(const struct release *release, struct text *sql)
{
    take_control(release, sql);
    release_add_settings(release, add_guard, sql);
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
        text_add(sql, ", 5) <> 0" REFUSE(RELEASE_IS_BEHIND));
    }
    add_guard(release, sql);
    text_add(sql, "DROP DATABASE regent;\nEND");
}

/* The server was not read, so the statements find the values themselves. */
static void write_by_hand(const struct release *release, struct text *sql)
{
    for (unsigned i = 0; i < RELEASE_SHARED_N; i++) {
        enum word word = release_words[i];
        const char *name = words_for(NULL, word);
        const char *value = word == WORD_SOURCE_TIMEOUT || word == WORD_NET_TIMEOUT ? "CAST(was AS UNSIGNED)" : "was";
        if (word == WORD_REPLICA_ENABLED && release_keeps_acker(release)) continue;
        if (word == WORD_SOURCE_ENABLED) value = "was = 'ON' AND @@GLOBAL.rpl_semi_sync_master_enabled";
        text_addf(sql, "SET GLOBAL %s = (SELECT %s FROM regent.former WHERE name = '%s');\n", name, value, name);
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
    case RELEASE_CLOSE: return;
    }
}
