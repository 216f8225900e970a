/* Runs a request through the client library. In a thread of the pool; blocks.
 *
 * Rows are read one by one and not buffered by the library. */
#include "mysql/acknowledge.h"
#include "mysql/conn/db_impl.h"

#include <mysql.h>
#include <string.h>

#include "mysql/conn/db_tail.h"

static void copy_rows(struct db_reply *reply, MYSQL_RES *rows)
{
    unsigned columns_n = mysql_num_fields(rows);
    const MYSQL_FIELD *fields = mysql_fetch_fields(rows);
    db_reply_begin_set(reply, columns_n);
    for (unsigned c = 0; c < columns_n; c++) db_reply_name(reply, c, fields[c].name, strlen(fields[c].name));
    for (MYSQL_ROW row = mysql_fetch_row(rows); row != NULL; row = mysql_fetch_row(rows)) {
        if (!db_reply_begin_row(reply)) continue;
        const unsigned long *lengths = mysql_fetch_lengths(rows);
        for (unsigned c = 0; c < columns_n; c++) db_reply_cell(reply, c, row[c], lengths[c]);
    }
}

/* Copies the result that the server sends now. Returns false when the server sent an error instead. */
static bool copy_set(struct db_reply *reply, MYSQL *mysql)
{
    MYSQL_RES *rows = mysql_use_result(mysql);
    if (rows != NULL) copy_rows(reply, rows);
    bool is_whole = mysql_errno(mysql) == 0;
    if (rows == NULL) {
        if (is_whole) db_result_add(&reply->result, &(struct db_set){.affected = mysql_affected_rows(mysql)});
        return is_whole;
    }
    mysql_free_result(rows);
    if (is_whole) db_reply_end_set(reply);
    return is_whole;
}

void db_reply_error(struct db_result *result, MYSQL *mysql)
{
    db_result_fail(result, mysql_errno(mysql), mysql_error(mysql));
}

bool db_is_sql(const char *request)
{
    struct acknowledge acknowledge;
    struct undo undo;
    return !acknowledge_read(request, &acknowledge) && !undo_read(request, &undo);
}

void db_session_run(struct db_session *session, const char *sql, struct db_reply *reply)
{
    MYSQL *mysql = session->mysql;
    struct acknowledge acknowledge;
    if (acknowledge_read(sql, &acknowledge)) {
        db_session_acknowledge(session, &acknowledge, reply);
        return;
    }
    struct undo undo;
    if (undo_read(sql, &undo)) {
        if (undo.own_n > 0) db_tail_judge(session, &undo, reply);
        else db_session_undo(session, &undo, reply);
        return;
    }
    bool is_good = mysql_real_query(mysql, sql, strlen(sql)) == 0 && copy_set(reply, mysql);
    /* mysql_next_result() returns -1 at the end, but also after some errors: only mysql_more_results() is reliable. */
    while (is_good && mysql_more_results(mysql)) is_good = mysql_next_result(mysql) == 0 && copy_set(reply, mysql);
    if (!is_good) db_reply_error(&reply->result, mysql);
}
