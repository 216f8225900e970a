/* Fetches a tail as a replica does that has all other transactions of the server. See db_tail.h. */
#include "mysql/conn/db_tail.h"

#include <errmsg.h>
#include <mysql.h>
#include <mysqld_error.h>
#include <stdlib.h>
#include <string.h>

#include "lib/longtext.h"
#include "mysql/binlog/own.h"
#include "mysql/conn/db_dump.h"

enum {
    READ_TIMEOUT_S = 20, /* The server is silent while it searches a file of 1 GiB for the position. */
    PACKET_END = 0xfe,   /* First byte of the packet that ends the log. */
    STATEMENT_SIZE = 2 * FSM_GTID_SIZE + 256,
};

/* Gets each event; NULL for one that is too long. False: no more are wanted. */
typedef bool take_fn(void *arg, const uint8_t *event, size_t size);

/* Not with the library's own reader of events: it stops at the end of a file that has checksums (3.3). */
static bool read_events(MYSQL *mysql, take_fn *take, void *arg)
{
    for (;;) {
        unsigned long size = mysql_net_read_packet(mysql);
        if (size == packet_error) return mysql_errno(mysql) == CR_NET_PACKET_TOO_LARGE && !take(arg, NULL, 0);
        const uint8_t *packet = mysql->net.read_pos;
        if (size <= TAIL_EVENT_HEAD) return packet[0] == PACKET_END;
        if (!take(arg, packet + 1, size - 1)) return true;
    }
}

static bool ask_mariadb(MYSQL *mysql, const struct undo *u)
{
    char sql[STATEMENT_SIZE];
    struct text text = TEXT_ON(sql);
    /* Without strict mode the server begins at the next transaction of the same author, if that GTID is missing. */
    text_addf(&text, "SET @master_binlog_checksum = @@GLOBAL.binlog_checksum, @mariadb_slave_capability = 4,"
                     " @slave_gtid_strict_mode = %d, @slave_connect_state = ", u->own_author == 0);
    undo_add_after(u, &text);
    return mysql_query(mysql, sql) == 0 && db_ask_for_log(mysql, "", TAIL_MAGIC_SIZE, 0);
}

static bool read_kept(MYSQL *mysql, const struct undo *u, struct gtid_set *kept)
{
    char sql[STATEMENT_SIZE];
    struct text text = TEXT_ON(sql);
    text_add(&text, "SELECT ");
    undo_add_after(u, &text);
    MYSQL_RES *rows = mysql_query(mysql, sql) == 0 ? mysql_store_result(mysql) : NULL;
    if (rows == NULL) return false;
    MYSQL_ROW row = mysql_fetch_row(rows);
    /* Only the thread of the loop may look up a name. */
    bool is_read = row != NULL && row[0] != NULL && !longtext_is_name(row[0]) && gtid_set_parse(kept, row[0]) == 0;
    mysql_free_result(rows);
    return is_read;
}

static bool ask_mysql(MYSQL *mysql, const struct undo *u)
{
    struct gtid_set *kept = calloc(1, sizeof(*kept)); /* Too large for the stack of a connection's thread. */
    MUST(kept != NULL);
    bool is_good = read_kept(mysql, u, kept) && db_ask_for_rest(mysql, kept);
    free(kept);
    return is_good;
}

static bool read_log(const struct db_session *session, const struct undo *u, take_fn *take, void *arg,
                     struct db_result *result)
{
    MYSQL *mysql = db_session_second(session, u->user, u->password, READ_TIMEOUT_S);
    bool is_good = mysql_errno(mysql) == 0 && (undo_is_mysql(u) ? ask_mysql(mysql, u) : ask_mariadb(mysql, u)) &&
                   read_events(mysql, take, arg);
    if (!is_good) {
        db_reply_error(result, mysql);
        if (mysql_errno(mysql) == 0) (void)TEXT_COPY(result->error, "Regent cannot read what the server has sent");
        result->status = DB_ERROR; /* The control session is as it was. */
        result->session_lost = false;
    }
    mysql_close(mysql);
    return is_good;
}

static bool copy_event(void *arg, const uint8_t *event, size_t size)
{
    struct tail_copy *tail = arg;
    if (event != NULL) tail_copy_add(tail, event, size);
    else tail->is_cut = true;
    return !tail->is_cut;
}

static bool has_all_of_mysql(const struct undo *u, const struct tail_copy *tail)
{
    struct gtid_set *gtids = calloc(1, sizeof(*gtids));
    MUST(gtids != NULL);
    bool has_all = gtid_set_parse(gtids, u->gtids) == 0 && tail->transactions >= gtid_set_count(gtids);
    free(gtids);
    return has_all;
}

static bool has_all_of_mariadb(MYSQL *mysql, const struct undo *u, const struct tail_copy *tail)
{
    MYSQL_RES *rows = mysql_query(mysql, "SELECT @@GLOBAL.gtid_binlog_pos") == 0 ? mysql_store_result(mysql) : NULL;
    if (rows == NULL) return false;
    MYSQL_ROW row = mysql_fetch_row(rows);
    struct gtid_pos *after = calloc(1, sizeof(*after)), *until = calloc(1, sizeof(*until));
    MUST(after != NULL && until != NULL);
    bool is_read = row != NULL && row[0] != NULL && !longtext_is_name(row[0]) && gtid_pos_parse(until, row[0]) == 0;
    bool has_all = is_read && gtid_pos_parse(after, u->after) == 0 && tail_copy_reaches(tail, after, until);
    free(after);
    free(until);
    mysql_free_result(rows);
    return has_all;
}

bool db_tail_fetch(const struct db_session *session, const struct undo *u, struct tail_copy *tail,
                   struct db_result *result)
{
    tail_copy_begin(tail, undo_is_mysql(u));
    if (!read_log(session, u, copy_event, tail, result)) return false;
    if (tail->is_cut) return true;
    /* After KILL QUERY MariaDB ends its answer as if that were the whole log. */
    if (undo_is_mysql(u) ? has_all_of_mysql(u, tail) : has_all_of_mariadb(session->mysql, u, tail)) return true;
    if (mysql_errno(session->mysql) != 0) {
        db_reply_error(result, session->mysql);
        return false;
    }
    result->status = DB_ERROR;
    result->code = ER_QUERY_INTERRUPTED;
    (void)TEXT_COPY(result->error, "the server has sent only a part of its binary log");
    return false;
}

static bool judge_event(void *arg, const uint8_t *event, size_t size)
{
    if (event != NULL) return own_add(arg, event, size);
    own_refuse(arg, "a statement that is too long to be read");
    return false;
}

void db_tail_judge(struct db_session *session, const struct undo *u, struct db_reply *reply)
{
    struct db_result *result = &reply->result;
    struct gtid_set *gtids = calloc(1, sizeof(*gtids));
    MUST(gtids != NULL && gtid_set_parse(gtids, u->gtids) == 0);
    struct own own = {.gtids = undo_is_mysql(u) ? gtids : NULL, .domain = (uint32_t)u->own_domain,
                      .author = (uint32_t)u->own_author, .wanted_n = u->own_n};
    const struct db_result before = *result;
    bool is_read = read_log(session, u, judge_event, &own, result);
    free(gtids);
    if (!is_read && result->code != ER_MASTER_FATAL_ERROR_READING_BINLOG) return;
    if (!is_read) own_refuse(&own, "its binary log no longer has them");
    own_end(&own);
    *result = before;
    const char **cells = arena_alloc(&reply->arena, sizeof(char *) * UNDO_OWN_COLUMNS_N);
    char *statement = arena_alloc(&reply->arena, sizeof(own.statement));
    cells[UNDO_OWN_STATEMENT] = memcpy(statement, own.statement, sizeof(own.statement));
    cells[UNDO_OWN_IS_HARMLESS] = own.may_change_rows ? "0" : "1";
    db_result_add(result, &(struct db_set){1, UNDO_OWN_COLUMNS_N, undo_own_columns, cells, 0});
    db_session_run(session, u->sql, reply);
}
