/* The probe: its questions, and how the answer is read. PURE.
 *
 * One request with several statements: session settings, version, variables, status, channels, events, reign rows,
 * fence row. The sets are found by their columns, not by their place, since verbs send the same statements behind a
 * block of their own.
 * Failure modes: a server of another flavour or version answers the version and then an error about an unknown name
 * (UNSUPPORTED: mysql/probe.c); a cut or malformed answer is FAILED, and no part of it is used; a position beyond the
 * limits is FAILED, since a cut position would be a wrong one. */
#include <string.h>
#include <strings.h>

#include "model/gtid/gtid.h"
#include "lib/longtext.h"
#include "model/position.h"
#include "model/words.h"
#include "mysql/facts.h"
#include "mysql/commits.h"
#include "mysql/mariadb/events.h"
#include "mysql/mariadb/mariadb.h"
#include "mysql/mariadb/reigns.h"
#include "mysql/probe.h"
#include "mysql/readers.h"
#include "mysql/verbs/verbs.h"

/* Global variables, under the names that read_variables() knows. */
static const char ask_variables[] =
    "SELECT UNIX_TIMESTAMP(SYSDATE(6)) AS server_now"
    ", @@GLOBAL.server_id AS server_id"
    ", " WORDS_IS_READ_ONLY " AS is_read_only"
    ", @@GLOBAL.gtid_slave_pos AS executed_replica"
    ", @@GLOBAL.gtid_current_pos AS executed_any"
    ", @@GLOBAL.gtid_binlog_pos AS binlog_pos"
    ", @@GLOBAL.gtid_binlog_state AS binlog_state"
    ", @@GLOBAL.slave_parallel_threads AS workers_n"
    ", @@GLOBAL.gtid_strict_mode AS gtid_strict"
    ", @@GLOBAL.log_bin AS binlog_on"
    ", @@GLOBAL.log_slave_updates AS log_replica_updates"
    ", @@GLOBAL.sync_binlog AS sync_binlog"
    ", @@GLOBAL.innodb_flush_log_at_trx_commit AS flush_log"
    ", @@GLOBAL.sync_relay_log AS sync_relay_log"
    ", @@GLOBAL.rpl_semi_sync_master_enabled AS source_enabled"
    ", @@GLOBAL.rpl_semi_sync_slave_enabled AS replica_enabled"
    ", @@GLOBAL.rpl_semi_sync_master_timeout AS source_timeout"
    ", @@GLOBAL.rpl_semi_sync_master_wait_point AS wait_point"
    ", @@GLOBAL.rpl_semi_sync_master_wait_no_slave AS wait_no_replica"
    ", @@GLOBAL.rpl_semi_sync_slave_kill_conn_timeout AS kill_conn_timeout"
    ", @@GLOBAL.slave_net_timeout AS net_timeout"
    ", @@GLOBAL.max_connections AS connections_max"
    ", @@GLOBAL.skip_name_resolve AS skip_name_resolve"
    ", @@GLOBAL.slave_skip_errors AS skip_errors"
    ", @@GLOBAL.replicate_events_marked_for_skip AS skip_marked;\n";

static const char ask_ring[] = "SELECT @@GLOBAL.gtid_domain_id AS ring_domain, @@GLOBAL.gtid_ignore_duplicates AS"
                               " ring_ignores, @@GLOBAL.slave_exec_mode AS ring_mode, " PROBE_AUTO_INCREMENT;

/* UNIX_TIMESTAMP() and Uptime refer to the same moment, the start of the statement. So their difference is the server's
 * start, the same number at every probe. The caller ends the list. */
static const char ask_status[] =
    "SELECT VARIABLE_NAME AS status_name, VARIABLE_VALUE AS status_value, UNIX_TIMESTAMP() AS at_s"
    " FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME IN ('UPTIME', 'THREADS_RUNNING', 'THREADS_CONNECTED',"
    " 'SLAVE_OPEN_TEMP_TABLES',"
    " 'RPL_SEMI_SYNC_MASTER_STATUS', 'RPL_SEMI_SYNC_SLAVE_STATUS', 'RPL_SEMI_SYNC_MASTER_CLIENTS',"
    " 'RPL_SEMI_SYNC_MASTER_NO_TX', 'RPL_SEMI_SYNC_MASTER_YES_TX', 'RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS'";

/* Handled errors: no table or no schema (not enrolled), no column term (enrolled by an early version). Every other
 * error must be reported. */
static const char ask_fence[] =
    "BEGIN NOT ATOMIC DECLARE i VARCHAR(255) DEFAULT ''; DECLARE t, e, m BIGINT UNSIGNED DEFAULT 0;"
    " DECLARE CONTINUE HANDLER FOR 1049, 1146, 1054 BEGIN END;"
    " SELECT identity, token, epoch INTO i, t, e FROM regent.fence WHERE id = 1;"
    " SELECT term INTO m FROM regent.fence WHERE id = 1;"
    " SELECT i AS fence_identity, t AS fence_token, e AS fence_epoch, m AS fence_term; END";

/* Error 1381: the binary log is off, whatever log_bin says. The parser raises it, so a handler catches it only from a
 * statement that is parsed late. With NULL the function takes no lock, while SHOW MASTER STATUS waits for commits. */
static const char ask_logging[] =
    "BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1381 BEGIN SELECT 1 AS binlog_off; END;"
    " DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;"
    " EXECUTE IMMEDIATE 'SET @regent_log = BINLOG_GTID_POS(NULL, -1)'; END;\n";

void probe_mariadb_write(struct text *sql)
{
    text_add(sql, PROBE_VERSION);
    text_add(sql, ask_variables);
    text_add(sql, ask_status);
    text_add(sql, ");\nSHOW ALL SLAVES STATUS;\n");
    text_add(sql, events_probe);
    text_add(sql, reigns_probe);
    text_add(sql, ask_ring);
    text_add(sql, ask_logging);
    text_add(sql, ask_fence);
}

void probe_mariadb_write_for_verb(struct text *sql, const struct verb *verb, bool with_events)
{
    text_add(sql, PROBE_VERSION);
    text_add(sql, script_question(verb->kind));
    text_add(sql, ask_variables);
    text_add(sql, ask_status);
    /* SHOW MASTER STATUS needs a privilege that the control account lacks. */
    text_add(sql, ", 'BINLOG_SNAPSHOT_FILE', 'BINLOG_SNAPSHOT_POSITION');\nSHOW ALL SLAVES STATUS;\n");
    if (with_events) text_add(sql, events_probe);
    /* A switchover may be over before the next probe, and its own FLUSH is a likely cause. */
    if (verb->kind == VERB_ROTATE || verb->kind == VERB_FREEZE) text_add(sql, ask_logging);
    text_add(sql, ask_fence);
}

/* A session keeps the global privileges of its login until it sets a role, and that of the probe lasts for months. */
#define TAKE_NEW_GRANTS " IF CURRENT_ROLE() IS NULL THEN SET ROLE NONE; END IF; "

void probe_mariadb_write_binlog(struct text *sql)
{
    probe_mariadb_write(sql);
    text_add(sql, ";\nBEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1227 BEGIN END;" TAKE_NEW_GRANTS
                  "SHOW MASTER STATUS; SELECT 1 AS binlog_asked; END");
}

/* The list comes last, since it may be cut. Error 1227: the account lacks PROCESS. */
const char probe_mariadb_commits[] = ";\nBEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1227 BEGIN END; SELECT"
                                     " SUM(trx_rows_modified) AS open_rows FROM information_schema.INNODB_TRX; END"
                                     COMMITS_SYNC_QUESTION("information_schema.GLOBAL_STATUS") ";\nSHOW PROCESSLIST";

const char probe_mariadb_readers[] =
    ";\nBEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1227 BEGIN END;" TAKE_NEW_GRANTS READERS_QUESTION "; END";

/* --- reading --- */

/* MariaDB since 11.6 reads channels from a table, and may cut a position that is longer than the column. The
 * transactions behind the cut would then count as not received. All that was applied was received, too: so a long
 * received position that is shorter than the applied one was cut. */
static bool is_cut_by_server(const struct db_result *result)
{
    struct db_reader in = db_reader_of(result, "server_now");
    struct db_reader channels = db_reader_of(result, "Connection_name");
    struct db_reader server = db_reader_of(result, "version");
    size_t applied = strlen(db_text(&in, 0, "executed_replica"));

    if (strncmp(db_text(&server, 0, "version"), "10.", 3) == 0) return false;
    for (uint32_t r = 0; channels.set != NULL && r < channels.set->rows_n; r++) {
        size_t received = strlen(db_text(&channels, r, "Gtid_IO_Pos"));
        if (received >= FSM_GTID_SIZE && received < applied) return true;
    }
    return false;
}

/* Length of the longest position in the answer. */
static size_t longest_position(const struct db_result *result)
{
    static const char *const variables[] = {"binlog_pos", "executed_any", "executed_replica"};
    struct db_reader in = db_reader_of(result, "server_now");
    struct db_reader channels = db_reader_of(result, "Connection_name");
    size_t longest = 0, length;

    for (unsigned i = 0; i < ARRAY_LEN(variables); i++) {
        length = strlen(db_text(&in, 0, variables[i]));
        if (length > longest) longest = length;
    }
    for (uint32_t r = 0; channels.set != NULL && r < channels.set->rows_n; r++) {
        length = strlen(db_text(&channels, r, "Gtid_IO_Pos"));
        if (length > longest) longest = length;
    }
    return longest;
}

/* Explains why an answer cannot be used: mostly because a position is too long. */
static void explain(const struct db_result *result, struct text *error)
{
    size_t length = longest_position(result);

    if (length < FSM_GTID_SIZE) {
        text_add(error, "the answer to the probe does not have the expected shape");
    } else if (!longtext_is_allowed()) {
        text_addf(error, "its GTID position has %zu characters; more than %d are supported once all managers of the "
                         "group are upgraded", length, FSM_GTID_SIZE - 1);
    } else if (is_cut_by_server(result)) {
        text_addf(error, "its GTID position has %zu characters, and the server shows only a part of what it received",
                  length);
    } else {
        text_addf(error, "its GTID position has %zu characters; more than %d, or than %d domains, are not supported",
                  length, LONGTEXT_MAX, GTID_DOMAINS_MAX);
    }
}

/* Reads in the order of ask_variables, which is the fastest (struct db_reader). */
static bool read_variables(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "server_now");

    if (in.set == NULL || in.set->rows_n != 1) return false;
    facts->server_id = db_read_u32(&in, 0, "server_id");
    facts->read_only = facts_is_on(db_text(&in, 0, "is_read_only"));
    bool is_whole = facts_set_position(facts->binlog, db_text(&in, 0, "binlog_pos"));
    facts->workers_n = (uint16_t)db_read_u64(&in, 0, "workers_n", 0); /* At most 16,383. */
    facts->ring.has_no_workers = text_equal(db_text(&in, 0, "workers_n"), "0");
    facts->gtid_strict = facts_is_on(db_text(&in, 0, "gtid_strict"));
    bool has_log_bin = facts_is_on(db_text(&in, 0, "binlog_on"));
    facts->has_binlog_failed = has_log_bin && db_reader_of(result, "binlog_off").set != NULL;
    facts->binlog_on = has_log_bin && !facts->has_binlog_failed;
    facts->log_replica_updates = facts_is_on(db_text(&in, 0, "log_replica_updates"));
    bool is_binlog_synced = db_read_u64(&in, 0, "sync_binlog", 0) == 1;
    facts->durable = db_read_u64(&in, 0, "flush_log", 0) == 1 && is_binlog_synced;
    facts->relay_durable = db_read_u64(&in, 0, "sync_relay_log", 0) == 1;
    facts->source_enabled = facts_is_on(db_text(&in, 0, "source_enabled"));
    facts->replica_enabled = facts_is_on(db_text(&in, 0, "replica_enabled"));
    facts->source_timeout_ms = db_read_u64(&in, 0, "source_timeout", 0);
    facts->after_sync = strcasecmp(db_text(&in, 0, "wait_point"), "AFTER_SYNC") == 0;
    facts->wait_no_replica = facts_is_on(db_text(&in, 0, "wait_no_replica"));
    facts->kill_conn_timeout_s = db_read_u32(&in, 0, "kill_conn_timeout");
    facts->net_timeout_s = db_read_u32(&in, 0, "net_timeout");
    facts->sessions_max = db_read_u32(&in, 0, "connections_max");
    const char *skips_names = db_text(&in, 0, "skip_name_resolve");
    facts->resolves_names = skips_names[0] != '\0' && !facts_is_on(skips_names);
    struct text filters = TEXT_ON(facts->filters);
    facts_add_filter(&filters, "slave_skip_errors", db_text(&in, 0, "skip_errors"), "OFF");
    facts_add_filter(&filters, "replicate_events_marked_for_skip", db_text(&in, 0, "skip_marked"), "REPLICATE");
    return is_whole;
}

/* Reads in about the order of the server's columns, which is the fastest (struct db_reader). */
static bool read_channel(struct db_reader *in, uint32_t r, struct view_channel *channel)
{
    bool is_whole = TEXT_COPY(channel->name, db_text(in, r, "Connection_name"));

    is_whole &= facts_read_channel(in, r, channel);
    const char *gtid = db_text(in, r, "Using_Gtid");
    channel->gtid = strcasecmp(gtid, "Slave_Pos") == 0 || strcasecmp(gtid, "Current_Pos") == 0;
    const char *received = db_text(in, r, "Gtid_IO_Pos");
    is_whole &= facts_set_position(channel->received, received);
    const char *heartbeats = db_text(in, r, "Slave_received_heartbeats");
    if (!text_to_u64(heartbeats, &channel->heartbeats)) channel->heartbeats = 0;
    channel->heartbeat_period_ms = (uint32_t)facts_ms(db_text(in, r, "Slave_heartbeat_period"));
    channel->receive_mark = facts_mark(facts_mark(channel->receive_mark, heartbeats), received);
    return is_whole;
}

static bool read_channels(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "Connection_name");

    if (in.set == NULL || is_cut_by_server(result)) return false;
    facts->channels_n = in.set->rows_n > UINT8_MAX ? UINT8_MAX : (uint8_t)in.set->rows_n;
    for (uint32_t r = 0; r < facts->channels_n && r < VIEW_CHANNELS_MAX; r++) {
        if (!read_channel(&in, r, &facts->channels[r])) return false;
    }
    return true;
}

/* On a replica only the applied position counts. A transaction that was written on the replica itself would make the
 * position of the whole server look as if it contained what the master wrote meanwhile. A promoted and opened server
 * may still have its old, stopped channel, but its own transactions count. */
static bool read_executed(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "server_now");
    bool is_replica = facts->channels_n > 0 && facts->read_only;

    for (uint32_t c = 0; c < facts->channels_n && c < VIEW_CHANNELS_MAX; c++) {
        if (facts->channels[c].io != VIEW_IO_NO || facts->channels[c].applier) is_replica = true;
    }
    bool needs_applied = !facts->read_only || view_first_link(facts) != NULL;
    if (!facts_set_position(facts->applied, needs_applied ? db_text(&in, 0, "executed_replica") : "")) return false;
    return facts_set_position(facts->executed, db_text(&in, 0, is_replica ? "executed_replica" : "executed_any"));
}

/* gtid_binlog_state has the last transaction of each server in each domain. */
static bool has_passed_own(const struct db_result *result, const struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "server_now");
    struct gtid_pos binlog, one;
    char gtid[FSM_NAME_SIZE];

    bool has_failed = false;
    for (unsigned c = 0; c < facts->channels_n && c < VIEW_CHANNELS_MAX; c++) {
        has_failed |= facts->channels[c].sql_errno == POSITION_PRIOR_FAILED;
    }
    if (!has_failed || gtid_pos_parse(&binlog, facts->binlog) != 0) return false;
    const char *state = db_text(&in, 0, "binlog_state");
    uint64_t near_n = position_window_n(facts);
    for (size_t n; *state != '\0'; state += n + (state[n] == ',')) {
        n = strcspn(state, ",");
        (void)text_copy(gtid, n < sizeof(gtid) ? n + 1 : sizeof(gtid), state);
        if (gtid_pos_parse(&one, gtid) != 0 || one.n != 1 || one.d[0].server != facts->server_id) continue;
        const struct gtid_domain *last = gtid_pos_last(&binlog, one.d[0].domain);
        if (last != NULL && last->seq > one.d[0].seq && last->seq - one.d[0].seq <= near_n) return true;
    }
    return false;
}

enum view_outcome probe_mariadb_read(const struct db_result *result, struct view_facts *facts, struct text *error)
{
    if (result->cut && !commits_read(result, &facts->commits)) { /* A cut process list is good enough. */
        text_add(error, "the answer was too long");
        return VIEW_FAILED;
    }
    if (!read_variables(result, facts) || !facts_read_status(result, facts) || !read_channels(result, facts) ||
        !read_executed(result, facts) || !facts_read_fence(result, facts) ||
        !facts_read_events(result, &facts->events)) {
        explain(result, error);
        return VIEW_FAILED;
    }
    facts->has_passed_own = has_passed_own(result, facts);
    facts->commits.is_asked = commits_read(result, &facts->commits);
    facts_read_reigns(result, facts);
    facts_read_ring(result, &facts->ring);
    facts_read_binlog(result, &facts->unlogged);
    facts->stalled_ms = facts->acked_ms = -1; /* Only several probes show them. */
    facts->set = true;
    return VIEW_OK;
}
