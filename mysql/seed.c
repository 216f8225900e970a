/* Statements for seeding an NDB cluster: seed.h. PURE. */
#include "mysql/seed.h"

#include "mysql/facts.h"

#define QUOTED "'`', REPLACE(SCHEMA_NAME, '`', '``'), '`'"
#define PULSE "INSERT INTO regent.pulse VALUES (@@GLOBAL.server_id, 1) ON DUPLICATE KEY UPDATE beats = beats + 1"

const char seed_survey_question[] =
    "SELECT @@GLOBAL.server_id AS server_id, @@GLOBAL.ndb_metadata_check AS checks, @@GLOBAL.ndb_metadata_sync AS"
    " syncs, (SELECT COUNT(*) FROM ndbinfo.dict_obj_info WHERE type = 2 AND fq_name NOT LIKE '%/NDB$%' AND"
    " " SEED_IS_OF_APPLICATION("SUBSTRING_INDEX(fq_name, '/', 1)") ") AS tables_n, (SELECT COUNT(*)"
    SEED_KNOWN_TABLES ") AS"
    " known_n, (SELECT COUNT(*) FROM ndbinfo.nodes WHERE CAST(status AS BINARY) = 'STARTED') AS"
    " started_n, @@GLOBAL.ndb_log_bin AND @@GLOBAL.gtid_mode = 'OFF' AS can_send;\n"
    "SELECT node_id FROM ndbinfo.config_nodes WHERE CAST(node_type AS BINARY) = 'NDB';\n"
    "SELECT CONCAT('CREATE DATABASE IF NOT EXISTS ', " QUOTED ", ' COLLATE ', DEFAULT_COLLATION_NAME) AS creation,"
    " CONCAT('SHOW TABLES FROM ', " QUOTED ") AS listing FROM information_schema.SCHEMATA WHERE SCHEMA_NAME IN (SELECT"
    " TABLE_SCHEMA" SEED_KNOWN_TABLES ");\n"
    "SHOW REPLICA STATUS";

bool seed_survey_read(void *arg, const struct db_result *result)
{
    struct seed_survey *s = arg;
    struct db_reader in = db_reader_of(result, "known_n"), nodes = db_reader_of(result, "node_id");
    struct db_reader schemas = db_reader_of(result, "creation"), link = db_reader_of(result, "Source_Host");
    struct text create = TEXT_ON(s->create), show = TEXT_ON(s->show);

    if (in.set == NULL || nodes.set == NULL || schemas.set == NULL || link.set == NULL || result->cut) return false;
    s->server_id = db_read_u32(&in, 0, "server_id");
    s->checks_metadata = facts_is_on(db_text(&in, 0, "checks"));
    s->is_syncing = facts_is_on(db_text(&in, 0, "syncs"));
    s->tables_n = db_read_u32(&in, 0, "tables_n");
    s->known_n = db_read_u32(&in, 0, "known_n");
    s->started_n = db_read_u32(&in, 0, "started_n");
    s->can_send = facts_is_on(db_text(&in, 0, "can_send"));
    s->has_link = link.set->rows_n > 0;
    s->data_nodes_n = nodes.set->rows_n;
    for (uint32_t r = 0; r < nodes.set->rows_n && r < SEED_DATA_NODES_MAX; r++) {
        s->data_nodes[r] = db_read_u32(&nodes, r, "node_id");
    }
    text_add(&create, "SET SESSION sql_log_bin = 0");
    text_add(&show, "DO 0");
    for (uint32_t r = 0; r < schemas.set->rows_n; r++) {
        text_addf(&create, ";\n%s", db_text(&schemas, r, "creation"));
        text_addf(&show, ";\n%s", db_text(&schemas, r, "listing"));
    }
    return s->data_nodes_n <= SEED_DATA_NODES_MAX && !create.cut && !show.cut;
}

bool seed_number_read(void *arg, const struct db_result *result)
{
    const struct db_set *set = result->sets_n > 0 ? &result->sets[result->sets_n - 1] : NULL;

    *(uint64_t *)arg = 0;
    if (set == NULL || set->rows_n == 0 || set->columns_n == 0) return false;
    return set->cells[0] == NULL || text_to_u64(set->cells[0], arg);
}

const char seed_pulse[] = PULSE;

const char seed_restored_question[] = "SELECT MAX(epoch) FROM mysql.ndb_apply_status WHERE server_id = 0";

void seed_write_logged_question(uint64_t restored, struct text *sql)
{
    text_addf(sql, "SELECT MAX(epoch) FROM mysql.ndb_binlog_index WHERE epoch <= %llu", (unsigned long long)restored);
}

/* The positions are written once more, logged, so that ndb_binlog_index shows what this cluster began with. The row of
 * ndb_restore goes: it does not say whose epoch it has. So do Regent's own rows of the source. */
void seed_write_positions(uint32_t source_id, uint64_t epoch, struct text *sql)
{
    text_addf(sql,
              "SET SESSION sql_log_bin = 0;\n"
              "DELETE FROM mysql.ndb_apply_status WHERE server_id = 0 OR server_id >= %u;\n"
              "REPLACE INTO mysql.ndb_apply_status VALUES (%u, %llu, '', 0, 0);\n"
              "SET SESSION sql_log_bin = 1;\nBEGIN;\n"
              "REPLACE INTO mysql.ndb_apply_status SELECT server_id, epoch, '', 0, 0 FROM mysql.ndb_apply_status;\n"
              PULSE ";\nCOMMIT;\nSET SESSION sql_log_bin = 0;\n"
              "REPLACE INTO mysql.ndb_apply_status SELECT %u, VARIABLE_VALUE, '', 0, 0 FROM"
              " performance_schema.session_status WHERE VARIABLE_NAME = 'Ndb_last_commit_epoch_session'",
              VIEW_NDB_PINNED, source_id, (unsigned long long)epoch, VIEW_NDB_SEED_ID);
}

const char seed_lookup_question[] =
    "SELECT orig_server_id, orig_epoch INTO @id, @epoch FROM mysql.ndb_binlog_index ORDER BY epoch DESC, orig_epoch"
    " DESC LIMIT 1;\nSET @began = SYSDATE(6);\n"
    "SET @needed = (SELECT MIN(epoch + 0) FROM mysql.ndb_binlog_index WHERE orig_server_id = @id AND orig_epoch >"
    " @epoch);\nSELECT TIMESTAMPDIFF(MICROSECOND, @began, SYSDATE(6))";
