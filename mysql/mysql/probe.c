/* MySQL's probe: its questions, and how the answer is read. PURE.
 *
 * One text serves all versions, also without the semi-sync plugins and with performance_schema off. The first error
 * ends a request, so the parts that a server may lack come last: the fence row, then the stored procedure. */
#include "lib/base/mutant.h"
#include "mysql/probe.h"

#include <string.h>
#include <strings.h>

#include "lib/longtext.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "model/words.h"
#include "mysql/commits.h"
#include "mysql/facts.h"
#include "mysql/mysql/module.h"
#include "mysql/verbs/verbs.h"

enum {
    NO_SUCH_SCHEMA = 1049,
    NO_SUCH_TABLE = 1146,
    DENIED = 1227,
    NO_SUCH_PROCEDURE = 1305,
    PROCEDURE_DENIED = 1370,
    NO_SUCH_DEFINER = 1449,
};

/* A commit leaves gtid_owned for gtid_executed: read in this order, it is in at least one of them. */
static const char ask_variables[] =
    "SELECT @@GLOBAL.gtid_owned AS gtid_owned;\n"
    "SELECT UNIX_TIMESTAMP(SYSDATE(6)) AS server_now"
    ", @@GLOBAL.server_id AS server_id"
    ", @@GLOBAL.server_uuid AS server_uuid"
    ", @@GLOBAL.read_only AS is_read_only"
    ", @@GLOBAL.super_read_only AS is_super_read_only"
    ", @@GLOBAL.gtid_executed AS gtid_executed"
    ", @@GLOBAL.gtid_mode AS gtid_mode"
    ", @@GLOBAL.log_bin AS binlog_on"
    ", " MY_SINCE(80026, "@@GLOBAL.log_replica_updates", "@@GLOBAL.log_slave_updates") " AS log_replica_updates"
    ", @@GLOBAL.sync_binlog AS sync_binlog"
    ", @@GLOBAL.innodb_flush_log_at_trx_commit AS flush_log"
    ", @@GLOBAL.relay_log_recovery AS relay_log_recovery"
    ", @@GLOBAL.sync_relay_log AS sync_relay_log"
    ", " MY_SINCE(80026, "@@GLOBAL.replica_net_timeout", "@@GLOBAL.slave_net_timeout") " AS net_timeout"
    ", @@GLOBAL.max_connections AS connections_max"
    ", @@GLOBAL.skip_name_resolve AS skip_name_resolve"
    ", " MY_SINCE(80026, "@@GLOBAL.replica_skip_errors", "@@GLOBAL.slave_skip_errors") " AS skip_errors"
    ", @@GLOBAL.event_scheduler AS scheduler;\n";

static const char search_semi_sync[] =
    "SELECT VARIABLE_NAME AS semi_sync_name, VARIABLE_VALUE AS semi_sync_value"
    " FROM performance_schema.global_variables WHERE VARIABLE_NAME LIKE 'rpl_semi_sync%'"
    " OR VARIABLE_NAME = 'offline_mode';\n";

static const char ask_status[] =
    "SELECT VARIABLE_NAME AS status_name, VARIABLE_VALUE AS status_value, UNIX_TIMESTAMP() AS at_s"
    " FROM performance_schema.global_status WHERE VARIABLE_NAME LIKE 'rpl_semi_sync%' OR VARIABLE_NAME IN ('Uptime',"
    " 'Threads_running', 'Threads_connected', 'Slave_open_temp_tables', 'Replica_open_temp_tables',"
    " 'Ssl_server_not_after', 'Mysqlx_sessions');\n"
    "SHOW " MY_SINCE(80022, "REPLICA", "SLAVE") " STATUS;\n";

static const char ask_heartbeats[] =
    "SELECT CHANNEL_NAME AS heartbeat_channel, COUNT_RECEIVED_HEARTBEATS AS heartbeats, HEARTBEAT_INTERVAL AS"
    " heartbeat_period, " MY_SINCE(80022, "SOURCE_CONNECTION_AUTO_FAILOVER", "0") " AS picks_source"
    " FROM performance_schema.replication_connection_status JOIN"
    " performance_schema.replication_connection_configuration USING (CHANNEL_NAME);\n";

static const char ask_ring[] = "SELECT " MY_SINCE(80026, "@@GLOBAL.replica_exec_mode", "@@GLOBAL.slave_exec_mode")
                               " AS ring_mode, " PROBE_AUTO_INCREMENT;

/* The first statement shows that no earlier one has failed. */
static const char ask_fence[] =
    "SELECT 1 AS fence_asked;\nSELECT identity AS fence_identity, token AS fence_token, epoch AS fence_epoch, term AS"
    " fence_term FROM regent.fence WHERE id = 1";

static const char ask_procedure[] = ";\nCALL regent.probe_1()";

static const char mark_session[] = "SET @regent = IFNULL(IS_USED_LOCK(" MY_PROBE_LOCK("CONNECTION_ID()") "),"
                                   " GET_LOCK(" MY_PROBE_LOCK("CONNECTION_ID()") ", 0));\n";

/* A search copies all variables of the server, which takes a third of the time of a probe. */
static void ask_semi_sync(struct verb_plugins plugins, struct text *sql)
{
    static const enum word words[] = {WORD_SOURCE_ENABLED,  WORD_SOURCE_TIMEOUT, WORD_WAIT_POINT,
                                      WORD_WAIT_NO_REPLICA, WORD_WAIT_COUNT,     WORD_REPLICA_ENABLED};

    if (!plugins.are_loaded) {
        text_add(sql, search_semi_sync);
        return;
    }
    text_add(sql, "SELECT @@GLOBAL.offline_mode AS offline_mode");
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        bool is_older = words[i] == WORD_REPLICA_ENABLED ? plugins.has_slave : plugins.has_master;
        const char *name = words_of_mysql(words[i], !is_older);
        text_addf(sql, ", @@GLOBAL.%s AS %s", name, name);
    }
    text_add(sql, ";\n");
}

/* 'last' may be NULL. */
static void write_with(struct text *sql, const struct view_facts *last, const char *question)
{
    text_addf(sql, PROBE_VERSION "%s%s", mark_session, ask_variables);
    ask_semi_sync(last != NULL ? verb_plugins_of(last) : (struct verb_plugins){0}, sql);
    text_addf(sql, "%s%s%s%s%s%s", ask_status, ask_heartbeats, ask_ring, question, ask_fence,
              ask_procedure);
}

void probe_mysql_write(struct text *sql)
{
    write_with(sql, NULL, "");
}

void probe_mysql_write_again(const struct view_facts *last, struct text *sql)
{
    write_with(sql, last, "");
}

void probe_mysql_write_binlog(struct text *sql)
{
    write_with(sql, NULL, "SHOW " MY_SINCE(80200, "BINARY LOG", "MASTER") " STATUS;\n");
}

void probe_mysql_write_for_verb(struct text *sql, const struct verb *verb, bool with_events)
{
    enum verb_kind kind = verb->kind;

    text_add(sql, PROBE_VERSION);
    text_add(sql, script_question(kind));
    if (kind == VERB_CLOSE) text_add(sql, "SELECT IS_USED_LOCK('regent.close') AS barred_by;\n");
    text_add(sql, ask_variables);
    ask_semi_sync(verb->plugins, sql);
    text_add(sql, ask_status);
    if (kind == VERB_TUNE) text_add(sql, ask_heartbeats);
    text_add(sql, ask_fence);
    if (with_events || kind == VERB_TUNE) text_add(sql, ask_procedure);
}

/* --- reading --- */

static bool has_set(const struct db_result *result, const char *column)
{
    return db_reader_of(result, column).set != NULL;
}

static bool lacks_procedure(const struct db_result *result)
{
    return result->code == NO_SUCH_PROCEDURE || result->code == NO_SUCH_DEFINER;
}

bool probe_mysql_is_answered(const struct db_result *result)
{
    unsigned code = result->code;

    if (has_set(result, "fence_identity")) return lacks_procedure(result) || code == PROCEDURE_DENIED || code == DENIED;
    return has_set(result, "fence_asked") && (code == NO_SUCH_SCHEMA || code == NO_SUCH_TABLE);
}

static bool read_variables(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "server_now");
    struct text filters = TEXT_ON(facts->filters);

    if (in.set == NULL || in.set->rows_n != 1) return false;
    facts->server_id = db_read_u32(&in, 0, "server_id");
    bool is_whole = TEXT_COPY(facts->mysql.uuid, db_text(&in, 0, "server_uuid"));
    /* super_read_only alone proves nothing: it reads as on while its SET still waits. */
    facts->read_only = facts_is_on(db_text(&in, 0, "is_read_only"));
    facts->mysql.admins_write = !facts_is_on(db_text(&in, 0, "is_super_read_only")) && facts->read_only;
    is_whole &= position_add(FLAVOUR_MYSQL, facts->executed, db_text(&in, 0, "gtid_executed"));
    facts->gtid_strict = facts_is_on(db_text(&in, 0, "gtid_mode"));
    facts->binlog_on = facts_is_on(db_text(&in, 0, "binlog_on"));
    facts->log_replica_updates = facts_is_on(db_text(&in, 0, "log_replica_updates"));
    facts->durable = db_read_u64(&in, 0, "sync_binlog", 0) == 1 && db_read_u64(&in, 0, "flush_log", 0) == 1;
    facts->mysql.drops_relay_log = facts_is_on(db_text(&in, 0, "relay_log_recovery"));
    facts->relay_durable = db_read_u64(&in, 0, "sync_relay_log", 0) == 1 && !facts->mysql.drops_relay_log;
    facts->net_timeout_s = db_read_u32(&in, 0, "net_timeout");
    facts->sessions_max = db_read_u32(&in, 0, "connections_max");
    facts->resolves_names = !facts_is_on(db_text(&in, 0, "skip_name_resolve"));
    facts_add_filter(&filters, "replica_skip_errors", db_text(&in, 0, "skip_errors"), "OFF");
    facts->mysql.has_scheduler = facts_is_on(db_text(&in, 0, "scheduler"));
    /* The scheduler counts as running while it waits for the next event. */
    if (facts->mysql.has_scheduler && facts->running_n > 1) facts->running_n--;
    return is_whole;
}

static bool begins(const char *text, const char *with)
{
    return strncasecmp(text, with, strlen(with)) == 0;
}

static bool read_semi_sync(const struct db_result *result, struct view_facts *facts)
{
    bool is_named = has_set(result, "offline_mode"); /* Then each variable is a column, else a row. */
    struct db_reader in = db_reader_of(result, is_named ? "offline_mode" : "semi_sync_name");
    bool has_replica_plugin = false;

    if (in.set == NULL) return false;
    for (uint32_t i = 0; i < (is_named ? in.set->columns_n : in.set->rows_n); i++) {
        uint32_t r = is_named ? 0 : i;
        const char *name = is_named ? in.set->names[i] : db_text(&in, r, "semi_sync_name");
        const char *column = is_named ? name : "semi_sync_value", *value = db_text(&in, r, column);
        const char *rest = facts_of_source(name);
        facts->mysql.has_master_plugin |= begins(name, "rpl_semi_sync_master_");
        facts->mysql.has_slave_plugin |= begins(name, "rpl_semi_sync_slave_");
        if (db_is_name(name, "offline_mode")) facts->mysql.is_offline = facts_is_on(value);
        if (db_is_name(rest, "enabled")) facts->source_enabled = facts_is_on(value);
        if (db_is_name(rest, "timeout")) (void)text_to_u64(value, &facts->source_timeout_ms);
        if (db_is_name(rest, "wait_point")) facts->after_sync = db_is_name(value, "AFTER_SYNC");
        if (begins(rest, "wait_no_")) facts->wait_no_replica = facts_is_on(value);
        if (begins(rest, "wait_for_")) facts->mysql.acks_n = db_read_u32(&in, r, column);
        if (db_is_name(name, "rpl_semi_sync_slave_enabled") || db_is_name(name, "rpl_semi_sync_replica_enabled")) {
            has_replica_plugin = true;
            facts->replica_enabled = facts_is_on(value);
        }
    }
    facts->mysql.lacks_semi_sync = facts->mysql.acks_n == 0 || !has_replica_plugin;
    return true;
}

/* Adds one item of gtid_owned, "uuid:6#12:5#11" or "uuid:tag:6#12": numbers, each with its session. A server takes the
 * lowest free number, so all between the first and the last are owned or executed. */
static bool add_owned(char position[FSM_GTID_SIZE], const char *item, size_t length)
{
    char set[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(set);
    uint64_t first = UINT64_MAX, last = 0, n = 0;
    size_t head = strcspn(item, "#");

    if (head >= length) return false;
    while (head > 0 && item[head] != ':') head--;
    for (size_t i = head; i < length; i++) {
        if (item[i] == '#' && n < first) first = n;
        if (item[i] == '#' && n > last) last = n;
        n = item[i] >= '0' && item[i] <= '9' ? n * 10 + (uint64_t)(item[i] - '0') : 0;
    }
    text_addf(&text, "%.*s:%llu-%llu", (int)head, item, (unsigned long long)first, (unsigned long long)last);
    return !text.cut && position_add(FLAVOUR_MYSQL, position, set);
}

/* A commit is in the binary log, and may be acknowledged, before gtid_executed has it. */
static bool read_binlog_position(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "gtid_owned");
    const char *item = db_text(&in, 0, "gtid_owned");

    (void)TEXT_COPY(facts->binlog, facts->executed);
    while (facts->mysql.uuid[0] != '\0' && (item = strstr(item, facts->mysql.uuid)) != NULL) {
        /* MySQL puts nothing between a session's number and the next UUID, so an item ends at that one's first dash. */
        size_t length = strlen(facts->mysql.uuid);
        length += strcspn(item + length, ",-");
        if (!add_owned(facts->binlog, item, length)) return false;
        item += strlen(facts->mysql.uuid);
    }
    return in.set != NULL;
}

static void read_heartbeats(const struct db_result *result, struct view_channel *channel)
{
    struct db_reader in = db_reader_of(result, "heartbeat_channel");

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        if (!db_is_name(db_text(&in, r, "heartbeat_channel"), channel->name)) continue;
        channel->heartbeats = db_read_u64(&in, r, "heartbeats", 0);
        channel->receive_mark = facts_mark(channel->receive_mark, db_text(&in, r, "heartbeats"));
        channel->heartbeat_period_ms = (uint32_t)facts_ms(db_text(&in, r, "heartbeat_period"));
        channel->picks_source = facts_is_on(db_text(&in, r, "picks_source"));
    }
}

/* A receiver says Yes from its login on, before the source has checked its privilege. MariaDB says Preparing then. */
static bool is_preparing(struct db_reader *in, uint32_t r)
{
    const char *state = db_read(in, r, "Replica_IO_State");

    if (state == NULL) state = db_text(in, r, "Slave_IO_State");
    return begins(state, "Connecting") || begins(state, "Checking") || begins(state, "Registering") ||
           strstr(state, "failed registration") != NULL;
}

/* The channel's own text only says that a worker has failed. The worker's names the cause, behind its position. */
static void read_worker_error(const struct db_result *result, struct view_channel *channel)
{
    enum { EARLIER_WORKER_FAILED = 3030 }; /* The channel may show this consequence in place of the cause. */
    struct db_reader in = db_reader_of(result, "worker_channel");

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        if (!db_is_name(db_text(&in, r, "worker_channel"), channel->name)) continue;
        const char *error = db_text(&in, r, "worker_error"), *cause = strstr(error, "; ");
        uint32_t number = db_read_u32(&in, r, "worker_errno");
        if (channel->sql_errno == EARLIER_WORKER_FAILED && number != 0) channel->sql_errno = number;
        bool is_same = number == channel->sql_errno;
        if (is_same && begins(error, "Worker ") && cause != NULL) TEXT_COPY_MARKED(channel->error, cause + 2);
    }
}

/* An applier that was killed to roll back half a transaction (procedures.c) is stopped, not broken: when the plan
 * failed after that, the next one may promote this server or let it follow. */
static void forget_kill(const struct view_facts *facts, struct view_channel *channel)
{
    enum { INTERRUPTED = 1317, COORDINATOR_KILLED = 1756 };

    if (channel->sql_errno != INTERRUPTED && channel->sql_errno != COORDINATOR_KILLED) return;
    if (channel->io != VIEW_IO_NO || !channel->gtid) return;
    if (!position_contains(FLAVOUR_MYSQL, facts->executed, channel->received)) return; /* A whole one has failed. */
    channel->sql_errno = 0;
    if (channel->io_errno == 0) channel->error[0] = '\0';
}

/* Nor is one broken that has reached the torn end of a relay log: Regent discards that before the receiver starts. */
static void forget_tear(struct view_channel *channel)
{
    if (channel->sql_errno != RELAY_LOG_MYSQL_UNREADABLE || MUTANT(tear_is_error)) return;
    if (!relay_log_may_be_torn(channel) || !channel->gtid) return;
    channel->sql_errno = 0;
    if (channel->io_errno == 0) channel->error[0] = '\0';
}

/* Retrieved_Gtid_Set has whole transactions only, but only those since the relay log was last emptied. */
static bool read_channels(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "Retrieved_Gtid_Set");

    if (in.set == NULL) return false;
    facts->channels_n = in.set->rows_n > UINT8_MAX ? UINT8_MAX : (uint8_t)in.set->rows_n;
    for (uint32_t r = 0; r < facts->channels_n && r < VIEW_CHANNELS_MAX; r++) {
        struct view_channel *channel = &facts->channels[r];
        if (!facts_read_channel(&in, r, channel) || !TEXT_COPY(channel->received, facts->executed)) return false;
        const char *uuid = db_read(&in, r, "Source_UUID");
        (void)TEXT_COPY(channel->source_uuid, uuid != NULL ? uuid : db_text(&in, r, "Master_UUID"));
        if (!position_add(FLAVOUR_MYSQL, channel->retrieved, db_text(&in, r, "Retrieved_Gtid_Set"))) return false;
        if (!position_add(FLAVOUR_MYSQL, channel->received, channel->retrieved)) return false;
        channel->gtid = facts_is_on(db_text(&in, r, "Auto_Position"));
        if (!TEXT_COPY(channel->name, db_text(&in, r, "Channel_Name"))) return false;
        if (text_equal(channel->doing, COMMITS_MYSQL_NO_SPACE)) (void)TEXT_COPY(channel->doing, VIEW_WAITS_FOR_SPACE);
        if (channel->io == VIEW_IO_YES && is_preparing(&in, r)) channel->io = VIEW_IO_CONNECTING;
        read_heartbeats(result, channel);
        read_worker_error(result, channel);
        forget_kill(facts, channel);
        forget_tear(channel);
    }
    return true;
}

static bool read_own_schema(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader fence = db_reader_of(result, "fence_identity"), in = db_reader_of(result, "procedures_missing");

    facts_read_reigns(result, facts);
    if (fence.set == NULL || fence.set->rows_n == 0) return has_set(result, "fence_asked");
    struct db_reader version = db_reader_of(result, "procedures_version");
    bool is_older = in.set != NULL && db_read_u32(&version, 0, "procedures_version") < MY_PROCEDURES_VERSION;
    facts->mysql.lacks_guards = lacks_procedure(result) || is_older || db_read_u32(&in, 0, "procedures_missing") > 0;
    return facts_read_fence(result, facts) && facts_read_events(result, &facts->events);
}

static void explain(const struct db_result *result, const struct view_facts *facts, struct text *error)
{
    struct db_reader in = db_reader_of(result, "server_now");
    size_t length = strlen(db_text(&in, 0, "gtid_executed"));

    if (length >= FSM_GTID_SIZE && facts->executed[0] == '\0') {
        text_addf(error, "its gtid_executed has %zu characters, and Regent reads at most %d, with %d intervals: see"
                         " docs/reference/limits.md", length, LONGTEXT_MAX, GTID_INTERVALS_MAX);
    } else {
        text_add(error, "the answer to the probe does not have the expected shape");
    }
}

enum view_outcome probe_mysql_read(const struct db_result *result, struct view_facts *facts, struct text *error)
{
    facts->commits.is_asked = commits_read(result, &facts->commits);
    if (result->cut && !facts->commits.is_asked) { /* A cut process list is good enough. */
        text_add(error, "the answer was too long");
        return VIEW_FAILED;
    }
    if (!facts_read_status(result, facts) || !read_variables(result, facts) || !read_semi_sync(result, facts) ||
        !read_binlog_position(result, facts) || !read_channels(result, facts) || !read_own_schema(result, facts)) {
        explain(result, facts, error);
        return VIEW_FAILED;
    }
    facts_read_binlog(result, &facts->unlogged);
    facts_read_ring(result, &facts->ring);
    facts->stalled_ms = facts->acked_ms = -1; /* Only several probes show them. */
    facts->set = true;
    return VIEW_OK;
}
