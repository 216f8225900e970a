/* Fetches a tail as a replica does that has all other transactions of the server. See db_tail.h. */
#include "mysql/db_tail.h"

#include <errmsg.h>
#include <mysql.h>
#include <stdlib.h>
#include <string.h>

#include "lib/longtext.h"
#include "mysql/db_dump.h"

enum {
    READ_TIMEOUT_S = 20, /* The server is silent while it searches a file of 1 GiB for the position. */
    PACKET_END = 0xfe,   /* First byte of the packet that ends the log. */
    STATEMENT_SIZE = 2 * FSM_GTID_SIZE + 256,
};

/* Not with the library's own reader of events: it stops at the end of a file that has checksums (3.3). */
static bool read_events(MYSQL *mysql, struct tail_copy *tail)
{
    while (!tail->is_cut) {
        unsigned long size = mysql_net_read_packet(mysql);
        if (size == packet_error) {
            tail->is_cut = mysql_errno(mysql) == CR_NET_PACKET_TOO_LARGE;
            return tail->is_cut;
        }
        const uint8_t *packet = mysql->net.read_pos;
        if (size <= TAIL_EVENT_HEAD) return packet[0] == PACKET_END;
        tail_copy_add(tail, packet + 1, size - 1);
    }
    return true;
}

static bool ask_mariadb(MYSQL *mysql, const struct undo *u)
{
    char sql[STATEMENT_SIZE];
    struct text text = TEXT_ON(sql);
    text_add(&text, "SET @master_binlog_checksum = @@GLOBAL.binlog_checksum, @mariadb_slave_capability = 4,"
                    " @slave_gtid_strict_mode = 1, @slave_connect_state = ");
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

bool db_tail_fetch(const struct db_session *session, const struct undo *u, struct tail_copy *tail,
                   struct db_result *result)
{
    MYSQL *mysql = db_session_second(session, u->user, u->password, READ_TIMEOUT_S);
    tail_copy_begin(tail, undo_is_mysql(u));
    bool is_good = mysql_errno(mysql) == 0 && (undo_is_mysql(u) ? ask_mysql(mysql, u) : ask_mariadb(mysql, u)) &&
                   read_events(mysql, tail);
    if (!is_good) {
        db_reply_error(result, mysql);
        if (mysql_errno(mysql) == 0) (void)TEXT_COPY(result->error, "Regent cannot read what the server has sent");
        result->status = DB_ERROR; /* The control session is as it was. */
        result->session_lost = false;
    }
    mysql_close(mysql);
    return is_good;
}
