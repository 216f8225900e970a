/* Statements for replacing the data of an NDB cluster: replace.h. PURE. */
#include "mysql/replace.h"

#include "model/view.h"
#include "mysql/ndb_tables.h"

#define UNLOGGED "SET SESSION sql_log_bin = 0;\n"

void replace_write_applied_question(const char *ids, struct text *sql)
{
    text_addf(sql, "SELECT MAX(epoch) FROM " NDB_STATUS " WHERE server_id IN (%s)", ids);
}

void replace_write_seeded_question(struct text *sql)
{
    text_addf(sql, "SELECT epoch FROM " NDB_STATUS " WHERE server_id = %u", VIEW_NDB_SEED_ID);
}

void replace_write_unsent_question(uint64_t sent, struct text *sql)
{
    text_addf(sql, "SELECT SUM(inserts + updates + deletes) AS rows_n, @@GLOBAL.server_id AS id FROM " NDB_INDEX
                   " WHERE epoch > %llu AND orig_epoch = 0 AND orig_server_id IN (0, @@GLOBAL.server_id);\n"
                   "SELECT File, Position FROM " NDB_INDEX " WHERE epoch > %llu ORDER BY epoch LIMIT 1",
              (unsigned long long)sent, (unsigned long long)sent);
}

bool replace_unsent_read(void *unsent, const struct db_result *result)
{
    struct replace_unsent *u = unsent;
    struct db_reader sum = db_reader_of(result, "rows_n"), first = db_reader_of(result, "Position");

    u->rows_n = db_read_u64(&sum, 0, "rows_n", 0);
    u->server_id = db_read_u32(&sum, 0, "id");
    u->offset = db_read_u64(&first, 0, "Position", 0);
    return sum.set != NULL && TEXT_COPY(u->file, db_text(&first, 0, "File"));
}

/* Data nodes that were started with --initial have lost the table of the pulses. */
const char replace_forget_positions[] = UNLOGGED "DELETE FROM " NDB_STATUS ";\n" NDB_CREATE_PULSE;

const char replace_forget_epochs[] = UNLOGGED "DELETE FROM " NDB_INDEX;

const char replace_tables_question[] =
    "SELECT CONCAT('`', REPLACE(TABLE_SCHEMA, '`', '``'), '`.`', REPLACE(TABLE_NAME, '`', '``'), '`') AS quoted"
    SEED_KNOWN_TABLES " LIMIT 8";

bool replace_tables_read(void *sql, const struct db_result *result)
{
    struct db_reader in = db_reader_of(result, "quoted");
    struct text *t = sql;

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        if (r == 0) text_add(t, UNLOGGED "SET SESSION foreign_key_checks = 0");
        text_addf(t, ";\nDROP TABLE %s", db_text(&in, r, "quoted"));
    }
    return in.set != NULL && !t->cut;
}

void replace_write_position(const char *ids, uint64_t seeded, struct text *sql)
{
    text_addf(sql, UNLOGGED "UPDATE " NDB_STATUS " SET epoch = %llu WHERE server_id IN (%s)",
              (unsigned long long)seeded, ids);
}

/* Each epoch keeps a row, for its place in the log. */
void replace_write_renumbering(const char *ids, struct text *sql)
{
    text_addf(sql, UNLOGGED "UPDATE IGNORE " NDB_INDEX " SET orig_epoch = 0 WHERE orig_server_id IN (%s);\n"
                   "DELETE FROM " NDB_INDEX " WHERE orig_server_id IN (%s) AND orig_epoch > 0", ids, ids);
}
