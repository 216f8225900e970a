/* Fetches a tail as a replica does. See db_tail.h.
 *
 * Only the format and the events of transactions are kept, so the same transactions give the same bytes, however often
 * the server was restarted since. */
#include "mysql/db_tail.h"

#include <errmsg.h>
#include <mysql.h>
#include <string.h>

#include "lib/base/bytes.h"

enum {
    READ_TIMEOUT_S = 20, /* The server is silent while it searches a file of 1 GiB for the position. */
    PACKET_END = 0xfe,   /* First byte of the packet that ends the log. */
    FORMAT_STARTED = TAIL_EVENT_HEAD + 52, /* In a format event: not 0 in the first file after a start of the server. */
    FLAG_ARTIFICIAL = 0x20,
    GTID_FLAGS = TAIL_EVENT_HEAD + 12, /* In a GTID event; the id of its commit group follows, */
    GTID_HAS_GROUP = 2,                /* if this flag is set. */
    /* Two groups of commits wait in the binary log at most (SS-5). Those queued behind them follow when the server is
     * closed or stopped. */
    WAITING_GROUPS_MAX = 4,
};

struct fetch {
    struct db_tail *tail;
    uint32_t server_id;
    int checksum;      /* Algorithm of the format that was kept last; -1: none yet. */
    bool has_position; /* The server has passed the transaction before the tail. */
    bool is_restarted;
    uint32_t group, groups_n; /* Of commits: the id of the last one (0: a single commit), and their number. */
};

static void keep(struct db_tail *t, const void *bytes, size_t size)
{
    t->is_cut = size > sizeof(t->file) - t->size;
    if (t->is_cut) return;
    memcpy(t->file + t->size, bytes, size);
    t->size += size;
}

static void take_format(struct fetch *f, const uint8_t *event, size_t size)
{
    if (size < FORMAT_STARTED + sizeof(uint32_t)) return;
    int checksum = event[size - TAIL_CHECKSUM_SIZE - 1];
    f->is_restarted |= bytes_u32(event + FORMAT_STARTED) != 0;
    f->server_id = bytes_u32(event + TAIL_EVENT_SERVER);
    if (checksum != f->checksum) keep(f->tail, event, size);
    f->checksum = checksum;
}

static void count_group(struct fetch *f, const uint8_t *gtid, size_t size)
{
    bool has_group = size > GTID_FLAGS + sizeof(uint64_t) && (gtid[GTID_FLAGS] & GTID_HAS_GROUP) != 0;
    uint32_t group = has_group ? bytes_u32(gtid + GTID_FLAGS + 1) : 0;
    f->groups_n += group == 0 || group != f->group;
    f->group = group;
}

/* Semi-sync is off after a restart. The server begins at the newest file that it can: when that does not hold the
 * transaction before the tail, a restart may be hidden in the files that it left out. */
static const char *find_doubt(const struct fetch *f, const uint8_t *gtid)
{
    if (f->is_restarted) return "they were written after a restart of the server";
    if (!f->has_position) return "they begin a new file of the binary log, perhaps after a restart of the server";
    if (f->groups_n > WAITING_GROUPS_MAX) return "they were committed one after the other, so they did not wait";
    return bytes_u32(gtid + TAIL_EVENT_SERVER) != f->server_id ? "they came from another server" : NULL;
}

static void take_event(struct fetch *f, const uint8_t *event, size_t size)
{
    switch (event[TAIL_EVENT_TYPE]) {
    case TAIL_FORMAT: take_format(f, event, size); return;
    case TAIL_GTID_LIST: f->has_position |= (event[TAIL_EVENT_FLAGS] & FLAG_ARTIFICIAL) != 0; return;
    case TAIL_STOP: case TAIL_ROTATE: case TAIL_HEARTBEAT: case TAIL_CHECKPOINT: case TAIL_ENCRYPTION: return;
    case TAIL_GTID:
        f->tail->transactions++;
        count_group(f, event, size);
        if (f->tail->doubt == NULL) f->tail->doubt = find_doubt(f, event);
        break;
    default: break;
    }
    keep(f->tail, event, size);
}

/* Not with the library's own reader of events: it stops at the end of a file that has checksums (3.3). */
static bool read_events(MYSQL *mysql, struct db_tail *tail)
{
    struct fetch f = {.tail = tail, .checksum = -1};
    keep(tail, "\376bin", TAIL_MAGIC_SIZE);
    while (!tail->is_cut) {
        unsigned long size = mysql_net_read_packet(mysql);
        if (size == packet_error) {
            tail->is_cut = mysql_errno(mysql) == CR_NET_PACKET_TOO_LARGE;
            return tail->is_cut;
        }
        const uint8_t *packet = mysql->net.read_pos;
        if (size <= TAIL_EVENT_HEAD) return packet[0] == PACKET_END;
        take_event(&f, packet + 1, size - 1);
    }
    return true;
}

bool db_tail_fetch(const struct db_session *session, const struct undo *u, struct db_tail *tail,
                   struct db_result *result)
{
    char sql[2 * FSM_GTID_SIZE + 256];
    struct text text = TEXT_ON(sql);
    text_add(&text, "SET @master_binlog_checksum = @@GLOBAL.binlog_checksum, @mariadb_slave_capability = 4,"
                    " @slave_gtid_strict_mode = 1, @slave_connect_state = ");
    text_add_sql(&text, u->after);
    MYSQL *mysql = db_session_second(session, u->user, u->password, READ_TIMEOUT_S);
    bool is_good = mysql_errno(mysql) == 0 && mysql_query(mysql, sql) == 0 &&
                   db_ask_for_log(mysql, "", TAIL_MAGIC_SIZE) && read_events(mysql, tail);
    if (!is_good) {
        db_reply_error(result, mysql);
        result->status = DB_ERROR; /* The control session is as it was. */
        result->session_lost = false;
    }
    mysql_close(mysql);
    return is_good;
}
