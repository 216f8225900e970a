/* See checkup.h. */
#include "mysql/checkup.h"

#include <inttypes.h>

#include "model/words.h"

enum { GUARD_REFUSES = 1242, READ_ONLY = 1290 };

/* Fails with GUARD_REFUSES, which ends the request. */
#define REQUIRE(condition) "SET @regent = (SELECT 1 UNION SELECT 2 FROM DUAL WHERE NOT ((" condition ") <=> 1));\n"

/* The control account may write to a closed server, so the statement that writes asks this itself. It does so under the
 * lock for which `SET GLOBAL read_only` waits: the server cannot be closed between the answer and the commit. */
#define MAY_WRITE "NOT " WORDS_IS_READ_ONLY " AND UNIX_TIMESTAMP(SYSDATE(6)) < @regent_until"

/* Neither the table nor the column exists. */
const char checkup_impossible_write[] = "INSERT INTO regent.no_such_table (no_such_column) VALUES (1)";

bool checkup_is_refused_as_closed(const struct db_result *result)
{
    return result->status == DB_ERROR && result->code == READ_ONLY;
}

void checkup_write_question(const struct checkup_write *w, struct text *sql)
{
    text_add(sql, "SELECT id AS checkup_id, token AS checkup_count FROM regent.reign WHERE epoch = 0 AND ");
    if (w->id != 0) {
        text_addf(sql, "id = %" PRIu64, w->id);
        return;
    }
    text_add(sql, "CAST(cluster AS BINARY) = ");
    text_add_sql(sql, w->cluster);
    text_add(sql, " AND master = ");
    text_add_sql(sql, w->label);
    text_add(sql, " ORDER BY id DESC LIMIT 1");
}

struct checkup_row checkup_read_row(const struct db_result *result)
{
    struct db_reader in = db_reader_of(result, "checkup_id");
    return (struct checkup_row){db_read_u64(&in, 0, "checkup_id", 0), db_read_u64(&in, 0, "checkup_count", 0)};
}

/* Only row events can be undone. MySQL keeps its format: a replica that logs statements stops at a row event. */
void checkup_write_begin(enum fsm_flavour flavour, uint32_t valid_ms, struct text *sql)
{
    text_addf(sql, "SET SESSION sql_log_bin = 1, wait_timeout = 30%s;\n",
              flavour == FLAVOUR_MARIADB ? ", binlog_format = 'ROW'" : "");
    text_add(sql, "SET @regent_locked = GET_LOCK('" CHECKUP_LOCK "', 1);\n" REQUIRE("@regent_locked"));
    if (flavour != FLAVOUR_MARIADB) text_add(sql, "SET @regent_server = CAST(@@GLOBAL.server_uuid AS BINARY);\n");
    text_addf(sql, "SET @regent_until = UNIX_TIMESTAMP(SYSDATE(6)) + %u.%03u", valid_ms / 1000, valid_ms % 1000);
}

/* A replica that gets the statement instead of its row must execute it, though it is closed. */
static void add_condition(const struct checkup_write *w, struct text *sql)
{
    if (w->flavour == FLAVOUR_MARIADB) text_add(sql, MAY_WRITE ";\n");
    else text_add(sql, "(" MAY_WRITE " OR CAST(@@GLOBAL.server_uuid AS BINARY) <> @regent_server);\n");
}

/* The fence row is read without a lock: a commit that waits for an ack would keep it from the managers. A new
 * connection has none of the variables. */
void checkup_write_row(const struct checkup_write *w, struct text *sql)
{
    text_add(sql, "SELECT COUNT(*) INTO @regent_is_ours FROM regent.fence WHERE id = 1 AND identity = ");
    text_add_sql(sql, w->identity);
    text_addf(sql, " AND epoch <= %" PRIu64 ";\n" REQUIRE("@regent_is_ours AND " MAY_WRITE), w->epoch);
    if (w->is_new) {
        text_addf(sql, "INSERT INTO regent.reign (id, cluster, epoch, master, token, at) SELECT %" PRIu64 ", ", w->id);
        text_add_sql(sql, w->cluster);
        text_add(sql, ", 0, ");
        text_add_sql(sql, w->label);
        text_add(sql, ", 1, NOW(6) FROM DUAL WHERE ");
    } else {
        text_addf(sql, "UPDATE regent.reign SET token = token + 1, at = NOW(6) WHERE id = %" PRIu64 " AND epoch = 0"
                       " AND ", w->id);
    }
    add_condition(w, sql);
    text_add(sql, "SET @regent_rows = ROW_COUNT();\n" REQUIRE("@regent_rows = 1"));
    checkup_write_question(w, sql);
}

bool checkup_is_withheld(const struct db_result *result)
{
    return result->status == DB_ERROR && result->code == GUARD_REFUSES;
}
