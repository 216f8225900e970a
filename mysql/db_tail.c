/* Fetches a tail as a replica does that has all other transactions of the server. See db_tail.h. */
#include "mysql/db_tail.h"

#include <errmsg.h>
#include <mysql.h>
#include <stdlib.h>
#include <string.h>

#include "gtid/gtid.h"
#include "lib/base/bytes.h"
#include "lib/longtext.h"

enum {
    READ_TIMEOUT_S = 20, /* The server is silent while it searches a file of 1 GiB for the position. */
    PACKET_END = 0xfe,   /* First byte of the packet that ends the log. */
    STATEMENT_SIZE = 2 * FSM_GTID_SIZE + 256,
    DUMP_BY_SET = 30,    /* COM_BINLOG_DUMP_GTID. Its flags, server id and file name are followed by: */
    DUMP_POSITION = 10, DUMP_SET_SIZE = 18, DUMP_SET = 22,
    DUMP_NON_BLOCK = 1,
};

/* Too large for the stack of a connection's thread. */
struct dump {
    struct gtid_set kept;
    uint8_t packet[DUMP_SET + sizeof(struct gtid_set) + (GTID_SIDS_MAX + 1) * sizeof(uint64_t)];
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
    return mysql_query(mysql, sql) == 0 && db_ask_for_log(mysql, "", TAIL_MAGIC_SIZE);
}

static uint8_t *put_number(uint8_t *to, uint64_t n)
{
    bytes_put_u64(to, n);
    return to + sizeof(n);
}

/* Returns the end. Servers before 8.3 know only the form without tags; the other has a 1 at both ends of its count. */
static uint8_t *put_set(uint8_t *to, const struct gtid_set *set)
{
    bool has_tags = gtid_set_has_tags(set);
    to = put_number(to, has_tags ? 1ull << 56 | (uint64_t)set->sids_n << 8 | 1 : set->sids_n);
    for (const struct gtid_sid *sid = set->sids; sid < set->sids + set->sids_n; sid++) {
        size_t tag_n = strlen(sid->tag);
        to = mempcpy(to, sid->uuid, sizeof(sid->uuid));
        if (has_tags) *to++ = (uint8_t)(tag_n << 1);
        to = put_number(mempcpy(to, sid->tag, tag_n), sid->n);
        for (const struct gtid_interval *iv = set->iv + sid->start; iv < set->iv + sid->start + sid->n; iv++) {
            to = put_number(put_number(to, iv->first), iv->last + 1);
        }
    }
    return to;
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

/* Without a period the server sends a heartbeat for each event that it leaves out. */
static bool ask_mysql(MYSQL *mysql, const struct undo *u)
{
    static const char settings[] = "SET @master_binlog_checksum = @@GLOBAL.binlog_checksum,"
                                   " @source_binlog_checksum = @@GLOBAL.binlog_checksum,"
                                   " @master_heartbeat_period = 1000000000, @source_heartbeat_period = 1000000000";
    struct dump *d = calloc(1, sizeof(*d));
    MUST(d != NULL);
    bool is_good = mysql_query(mysql, settings) == 0 && read_kept(mysql, u, &d->kept);
    size_t size = (size_t)(put_set(d->packet + DUMP_SET, &d->kept) - d->packet);
    bytes_put_u16(d->packet, DUMP_NON_BLOCK);
    bytes_put_u64(d->packet + DUMP_POSITION, TAIL_MAGIC_SIZE);
    bytes_put_u32(d->packet + DUMP_SET_SIZE, (uint32_t)(size - DUMP_SET));
    enum enum_server_command command = (enum enum_server_command)DUMP_BY_SET;
    is_good = is_good && mysql->methods->db_command(mysql, command, (const char *)d->packet, size, 1, NULL) == 0;
    free(d);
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
