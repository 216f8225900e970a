/* The probe of an SQL node: NDB's questions, then MySQL's. PURE.
 *
 * Without data nodes every question to an NDB table fails, and ends the request. The engine's status comes before them,
 * and shows that this was the cause. */
#include "mysql/probe.h"

#include <string.h>

#include "mysql/facts.h"
#include "mysql/mysql/module.h"
#include "mysql/ndb/module.h"

static const char ask_applied[] = "SELECT server_id AS applied_id, epoch AS applied_epoch FROM " NDB_STATUS ";\n";

static const char ask_settings[] =
    "SELECT @@GLOBAL.ndb_log_bin AS ndb_logs, @@GLOBAL.ndb_log_orig AS logs_orig, @@GLOBAL.ndb_log_apply_status AS"
    " logs_status, @@GLOBAL.ndb_clear_apply_status AS clears_status, @@GLOBAL.skip_replica_start AS skips_start,"
    " @@GLOBAL.gtid_mode <> 'OFF' AS has_gtid, @@GLOBAL.replica_skip_errors AS skipped, CONCAT(''"
#define SETTING(end, name, condition, ...) ", " condition
#include "model/ndb_settings.h"
#undef SETTING
    ") AS unfit,"
    " (SELECT MAX(epoch) FROM " NDB_INDEX ") AS logged,"
    " (SELECT SUBSTRING_INDEX(next_file, '/', -1) FROM " NDB_INDEX " ORDER BY epoch DESC LIMIT 1) AS logged_in,"
    " (SELECT next_position FROM " NDB_INDEX " ORDER BY epoch DESC LIMIT 1) AS logged_to,"
    " EXISTS (SELECT 1 FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = 'mysql' AND TABLE_NAME ="
    " 'ndb_binlog_index' AND COLUMN_NAME = 'orig_server_id' AND SEQ_IN_INDEX = 1) AS has_index,"
    " EXISTS (SELECT 1 FROM ndbinfo.dict_obj_info WHERE type = 2 AND SUBSTRING_INDEX(fq_name, '/', 1) NOT IN"
    " ('mysql', 'sys', 'regent')) AS has_tables;\n"
    NDB_ASK_LOG ";\n";

/* A data node that is still starting is connected, and holds no data yet. */
static const char ask_nodes[] =
    "SELECT node_id, 0 AS sql_id FROM ndbinfo.nodes WHERE CAST(status AS BINARY) = 'STARTED' UNION ALL SELECT"
    " DISTINCT node_id, IF(service_URI LIKE '%server-id=%', SUBSTRING_INDEX(service_URI, '=', -1), 0) FROM"
    " ndbinfo.processes WHERE CAST(node_type AS BINARY) <> 'NDB';\n";

static const char ask_workers[] =
    "SELECT CHANNEL_NAME AS worker_channel, LAST_ERROR_NUMBER AS worker_errno, LAST_ERROR_MESSAGE AS worker_error FROM"
    " performance_schema.replication_applier_status_by_worker WHERE LAST_ERROR_NUMBER <> 0 LIMIT 16;\n";

void ndb_write_probe(struct text *sql)
{
    text_addf(sql, PROBE_VERSION NDB_ASK_ENGINE "%s%s%s%s", ask_applied, ask_settings, ask_nodes, ask_workers);
    probe_mysql_write_for_verb(sql, &(struct verb){.kind = VERB_none}, false);
}

/* Only ROUTE needs the data nodes: a link must be dropped while they are away. */
void ndb_write_probe_for_verb(struct text *sql, const struct verb *verb, bool with_events)
{
    enum verb_kind kind = verb->kind;

    text_add(sql, "ROLLBACK;\n"); /* An earlier verb may have failed in its transaction. */
    if (kind == VERB_ROUTE) {
        text_addf(sql, NDB_ASK_ENGINE "%sSELECT epoch AS decided_epoch_0, start_pos AS decided_source_0, end_pos AS"
                       " decided_n_0, log_name <> '' AS decided_used_0 FROM " NDB_STATUS " WHERE server_id = %u;\n",
                  ask_applied, VIEW_NDB_DECISION_ID);
    }
    if (kind == VERB_ENLIST) {
        text_add(sql, "SELECT COUNT(*) AS has_pulse, @@GLOBAL.ndb_log_bin AS ndb_logs FROM information_schema.TABLES"
                      " WHERE TABLE_SCHEMA = 'regent' AND TABLE_NAME = 'pulse';\n");
    }
    if (kind == VERB_UNROUTE) {
        text_add(sql, "SELECT COUNT(*) AS busy_n FROM information_schema.PROCESSLIST WHERE USER = 'system user' AND"
                      " COMMAND <> 'Daemon' AND IFNULL(STATE, '') NOT LIKE '% has read all relay log%' AND"
                      " IFNULL(STATE, '') <> 'Waiting for an event from Coordinator';\n");
    }
    probe_mysql_write_for_verb(sql, verb, with_events);
}

uint64_t ndb_engine_number(const struct db_result *result, const char *name, uint64_t missing)
{
    struct db_reader in = db_reader_of(result, "Status");
    size_t length = strlen(name);

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        for (const char *item = db_text(&in, r, "Status"); *item != '\0'; item += strspn(item, ", ")) {
            size_t n = strcspn(item, ",");
            char digits[24];
            uint64_t number;

            if (n > length && n - length < sizeof(digits) && strncmp(item, name, length) == 0 && item[length] == '=') {
                (void)text_copy(digits, n - length, item + length + 1);
                return text_to_u64(digits, &number) ? number : missing;
            }
            item += n;
        }
    }
    return missing;
}

static bool is_detached(const struct db_result *result)
{
    return ndb_engine_number(result, "number_of_ready_data_nodes", 1) == 0;
}

bool ndb_is_answered(const struct db_result *result)
{
    return is_detached(result) || probe_mysql_is_answered(result);
}

static bool read_applied(const struct db_result *result, struct view_ndb *ndb)
{
    struct db_reader in = db_reader_of(result, "applied_id");

    if (in.set != NULL && in.set->rows_n > VIEW_NDB_ROWS_MAX) return false;
    for (; in.set != NULL && ndb->applied_n < in.set->rows_n; ndb->applied_n++) {
        ndb->applied_ids[ndb->applied_n] = db_read_u32(&in, ndb->applied_n, "applied_id");
        ndb->applied[ndb->applied_n] = db_read_u64(&in, ndb->applied_n, "applied_epoch", 0);
    }
    return true;
}

static void read_settings(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "logs_orig"), end = db_reader_of(result, "Binlog_Do_DB");
    struct view_ndb *ndb = &facts->ndb;
    const char *skipped = db_text(&in, 0, "skipped"), *unfit = db_text(&in, 0, "unfit");

    ndb->logs = facts_is_on(db_text(&in, 0, "ndb_logs")) && facts->binlog_on;
    ndb->logs_orig = facts_is_on(db_text(&in, 0, "logs_orig"));
    ndb->logs_status = facts_is_on(db_text(&in, 0, "logs_status"));
    ndb->clears_status = facts_is_on(db_text(&in, 0, "clears_status"));
    ndb->starts_replica = !facts_is_on(db_text(&in, 0, "skips_start"));
    ndb->has_gtid = facts_is_on(db_text(&in, 0, "has_gtid"));
    for (unsigned i = 0; i < 32 && unfit[i] != '\0'; i++) ndb->unfit |= (uint32_t)(unfit[i] == '1') << i;
    ndb->skips_all = db_is_name(skipped, "ALL");
    ndb->skips_ddl = strstr(skipped, "1050") != NULL;
    ndb->logged = db_read_u64(&in, 0, "logged", 0);
    ndb->has_epoch_in_file = ndb->logged != 0 && text_equal(db_text(&in, 0, "logged_in"), db_text(&end, 0, "File"));
    ndb->whole_since = ndb->has_epoch_in_file ? ndb->logged : 0;
    ndb->has_more = db_read_u64(&end, 0, "Position", 0) > db_read_u64(&in, 0, "logged_to", 0);
    ndb->has_index = facts_is_on(db_text(&in, 0, "has_index"));
    ndb->has_tables = facts_is_on(db_text(&in, 0, "has_tables"));
}

static void read_nodes(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "sql_id");
    struct view_ndb *ndb = &facts->ndb;
    bool is_whole = true, has_self = false;

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        uint32_t node = db_read_u32(&in, r, "node_id"), id = db_read_u32(&in, r, "sql_id");

        if (node <= FSM_NODE_ID_MAX) ndb->nodes[node / 8] |= (uint8_t)(1u << node % 8);
        is_whole &= id == 0 || ndb->attached_n < VIEW_NDB_IDS_MAX;
        has_self |= id == facts->server_id;
        if (id != 0 && is_whole) ndb->attached[ndb->attached_n++] = id;
    }
    if (!is_whole || !has_self) ndb->attached_n = 0;
}

bool ndb_read_executed(const struct db_result *result, struct ndb_place *place)
{
    return ndb_read_place(result, "Relay_Source_Log_File", "Exec_Source_Log_Pos", place);
}

bool ndb_read_bound(const struct db_result *result, struct ndb_place *place)
{
    return ndb_read_place(result, "Until_Log_File", "Until_Log_Pos", place);
}

static void read_link(const struct db_result *result, struct view_ndb *ndb)
{
    struct db_reader in = db_reader_of(result, "Replicate_Ignore_Table");
    struct ndb_place executed, bound;

    (void)ndb_read_executed(result, &executed);
    ndb->skips_status = text_equal(db_text(&in, 0, "Replicate_Ignore_Table"), NDB_STATUS);
    ndb->is_before_until = ndb_read_bound(result, &bound) && ndb_is_before(&executed, &bound);
}

enum view_outcome ndb_read_probe(const struct db_result *result, struct view_facts *facts, struct text *error)
{
    if (is_detached(result)) {
        text_add(error, "it runs, but reaches no data node");
        return VIEW_DETACHED;
    }
    enum view_outcome outcome = probe_mysql_read(result, facts, error);
    if (outcome != VIEW_OK) return outcome;
    if (!read_applied(result, &facts->ndb)) {
        text_addf(error, NDB_STATUS " has more than %d rows: delete those of servers that are gone", VIEW_NDB_ROWS_MAX);
        return VIEW_FAILED;
    }
    read_settings(result, facts);
    read_nodes(result, facts);
    read_link(result, &facts->ndb);
    uint64_t closed = ndb_engine_number(result, "latest_epoch", 0);
    uint64_t used = ndb_engine_number(result, "latest_trans_epoch", 0);
    facts->ndb.epoch = closed > used ? closed : used;
    facts->ndb.incarnation = view_ndb_incarnation(facts->started_s, ndb_engine_number(result, "connect_count", 0));
    facts->unlogged.known = true;
    return VIEW_OK;
}
