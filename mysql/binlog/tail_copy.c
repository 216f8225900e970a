/* Makes a tail of a stream of events. See tail_copy.h.
 *
 * Only the format and the events of transactions are kept, so the same transactions give the same bytes, however often
 * the server was restarted since. MySQL's compressed transactions are unpacked, so no reader of a tail meets one. */
#include "mysql/binlog/tail_copy.h"

#include <stdlib.h>
#include <string.h>
#include <zlib.h>
#include <zstd.h>

#include "lib/base/bytes.h"
#include "model/verb.h"
#include "mysql/binlog/cursor.h"
#include "mysql/binlog/own.h"
#include "mysql/binlog/row_image.h"
#include "mysql/binlog/tail_event.h"

enum {
    FORMAT_STARTED = TAIL_EVENT_HEAD + 52, /* In a format event: not 0 in the first file after a start of the server. */
    FLAG_ARTIFICIAL = 0x20,
    LIST_COUNT_MASK = 0x0fffffff, /* The other bits are flags. */
    GTID_STANDALONE = 1,
    GTID_HAS_GROUP = 2, /* The id of its commit group follows the flags. */
    /* On MariaDB two groups of commits wait in the binary log at most (SS-5). Those queued behind them follow when the
     * server is closed or stopped. */
    WAITING_GROUPS_MAX = 4,
    PAYLOAD_END = 0, PAYLOAD_PLAIN_SIZE = 3, /* Fields before a compressed transaction. */
};

static const char in_a_row[] = "they were committed one after the other, so they did not wait";
/* The weakest doubt: in a ring it is none, because no client of this server waited for such a transaction. */
static const char from_elsewhere[] = VERB_FROM_ELSEWHERE;

static void keep(struct tail_copy *t, const void *bytes, size_t size)
{
    t->is_cut |= size > sizeof(t->file) - t->size;
    if (t->is_cut) return;
    memcpy(t->file + t->size, bytes, size);
    t->size += size;
}

static void doubt(struct tail_copy *t, const char *why)
{
    if (t->doubt == NULL || t->doubt == from_elsewhere) t->doubt = why;
}

const char *tail_copy_obstacle(const struct tail_copy *t, bool is_mixed)
{
    if (t->obstacle != NULL || !t->is_overtaken || is_mixed) return t->obstacle;
    return "later transactions, which stay, may have changed the same rows";
}

/* Also true for a damaged file, which has an obstacle of its own. */
static bool has_gtid(const struct tail_copy *t, const struct gtid_domain *gtid)
{
    struct tail_reader r;
    for (tail_begin(&r, t->file, t->size); tail_next(&r);) {
        if (r.type != TAIL_GTID) continue;
        struct cursor c = cursor_on(&r.event, 0);
        if (cursor_take(&c, 8) == gtid->seq && cursor_take(&c, 4) == gtid->domain) return true;
    }
    return r.is_damaged;
}

bool tail_copy_reaches(const struct tail_copy *t, const struct gtid_pos *after, const struct gtid_pos *until)
{
    for (const struct gtid_domain *last = until->d; last < until->d + until->n; last++) {
        const struct gtid_domain *kept = gtid_pos_last(after, last->domain);
        if ((kept == NULL || kept->seq < last->seq) && !has_gtid(t, last)) return false;
    }
    return true;
}

void tail_copy_begin(struct tail_copy *t, bool is_mysql)
{
    memset(t, 0, sizeof(*t));
    t->is_mysql = is_mysql;
    t->checksum = -1;
    keep(t, "\376bin", TAIL_MAGIC_SIZE);
}

void tail_copy_sign(uint8_t *event, size_t size)
{
    size_t signed_n = size - TAIL_CHECKSUM_SIZE;
    bytes_put_u32(event + signed_n, (uint32_t)crc32_z(0, event, signed_n));
}

static void take_format(struct tail_copy *t, const uint8_t *event, size_t size)
{
    if (size < FORMAT_STARTED + sizeof(uint32_t)) return;
    int checksum = event[size - TAIL_CHECKSUM_SIZE - 1];
    t->is_restarted |= bytes_u32(event + FORMAT_STARTED) != 0;
    t->server_id = bytes_u32(event + TAIL_EVENT_SERVER);
    if (checksum != t->checksum) keep(t, event, size);
    t->checksum = checksum;
    /* MySQL clears the sign of a start in the formats that it sends, and it ends no file while a commit waits. */
    if (t->is_mysql) t->has_position = false;
    t->is_of_writer &= t->is_rotated;
    t->is_rotated = false;
}

/* Semi-sync is off after a restart. The server begins at the newest file that it can: when that does not hold the
 * transaction before the tail, a restart may be hidden in the files that it left out. */
static void note_transaction(struct tail_copy *t, bool is_in_a_row)
{
    t->transactions++;
    t->doubt_before = t->doubt;
    if (t->is_foreign) {
        if (t->doubt == NULL) t->doubt = from_elsewhere;
        return;
    }
    if (t->is_restarted) doubt(t, "they were written after a restart of the server");
    if (!t->has_position) doubt(t, "they begin a new file of the binary log, perhaps after a restart of the server");
    if (is_in_a_row) doubt(t, in_a_row);
}

/* The sum of the server's own sequence numbers in a list of GTIDs. It grows with each transaction that it writes. */
static uint64_t sum_own(const struct tail_copy *t, const struct tail_event *list)
{
    struct cursor c = cursor_on(list, 0);
    uint64_t sum = 0;
    for (uint64_t n = cursor_take(&c, 4) & LIST_COUNT_MASK; n > 0 && !c.is_bad; n--) {
        (void)cursor_take(&c, 4); /* The domain. */
        bool is_own = cursor_take(&c, 4) == t->server_id;
        uint64_t seq = cursor_take(&c, 8);
        if (is_own) sum += seq;
    }
    return sum;
}

/* MariaDB makes up a list of GTIDs when it has passed the transaction before the tail, in each domain. It hides an
 * earlier start, unless that position is its own gtid_slave_pos, as in a ring. Such a start is harmless if the
 * successor has a write that the server took after it. One of another cluster may have come by another way. */
static void note_list(struct tail_copy *t, const struct tail_event *list, bool is_artificial)
{
    t->has_position |= is_artificial;
    if (!is_artificial) t->own_before_file = sum_own(t, list);
    else if (t->transactions == 0 && sum_own(t, list) > t->own_before_file) t->is_restarted = false;
}

/* From 11.4 on it also makes up that list wherever its GTID index lets it begin, and hides the sign of a start. If that
 * is the beginning of a file, the checkpoint that ends the file's header comes next, and no transaction was passed. */
static void note_checkpoint(struct tail_copy *t)
{
    if (!t->has_checkpoint && t->transactions == 0) t->has_position = false;
    t->has_checkpoint = true;
}

static void note_mariadb_gtid(struct tail_copy *t, const uint8_t *gtid, size_t size)
{
    bool has_group = size > TAIL_GTID_FLAGS + sizeof(uint64_t) && (gtid[TAIL_GTID_FLAGS] & GTID_HAS_GROUP) != 0;
    uint32_t group = has_group ? bytes_u32(gtid + TAIL_GTID_FLAGS + 1) : 0;
    t->is_foreign = bytes_u32(gtid + TAIL_EVENT_SERVER) != t->server_id;
    t->groups_n += group == 0 || group != t->group;
    t->group = group;
    t->is_alone = size > TAIL_GTID_FLAGS && (gtid[TAIL_GTID_FLAGS] & GTID_STANDALONE) != 0;
    note_transaction(t, t->groups_n > WAITING_GROUPS_MAX);
}

/* --- MySQL --- */

/* Any number of commits can wait in its log. But none of them can have seen the end of another, */
static void note_mysql_gtid(struct tail_copy *t, const struct tail_event *event)
{
    struct tail_gtid gtid;
    bool is_read = tail_read_gtid(event, &gtid);
    if (!is_read) t->obstacle = row_image_damaged;
    if (t->transactions == 0) t->first_sequence = gtid.sequence;
    t->is_of_writer = t->is_alone = true;
    t->is_foreign = bytes_u32(event->bytes + TAIL_EVENT_SERVER) != t->server_id;
    note_transaction(t, is_read && gtid.last_committed >= t->first_sequence);
}

/* and no two can be of one session. The first query of a transaction names it. */
static void note_session(struct tail_copy *t, const struct tail_event *event)
{
    struct tail_query query;
    if (!t->is_mysql || t->sessions_n >= t->transactions || t->sessions_n == TAIL_SESSIONS_MAX) return;
    if (t->is_foreign || !tail_read_query(event, &query)) return;
    for (uint32_t i = 0; i < t->sessions_n; i++) {
        if (t->sessions[i] == query.session) doubt(t, in_a_row);
    }
    t->sessions[t->sessions_n++] = query.session;
}

/* A client that received OK for a statement that changes no row loses nothing. */
static void note_query(struct tail_copy *t, const struct tail_event *event)
{
    note_session(t, event);
    if (t->is_alone && own_is_harmless(event)) t->doubt = t->doubt_before;
    t->is_alone = false;
}

/* A heartbeat stands for the transactions that the server has left out, since its successor has them. */
static void note_left_out(struct tail_copy *t)
{
    t->has_position = true;
    t->is_overtaken |= t->transactions > 0;
}

/* They come without checksums. False: one is damaged. */
static bool keep_unpacked(struct tail_copy *t, const uint8_t *at, size_t left)
{
    for (size_t size; left > 0; at += size, left -= size) {
        size = left >= TAIL_EVENT_HEAD ? bytes_u32(at + TAIL_EVENT_LENGTH) : 0;
        if (size < TAIL_EVENT_HEAD || size > left) return false;
        if (at[TAIL_EVENT_TYPE] == TAIL_QUERY) note_session(t, &(struct tail_event){at, size, 0});
        uint8_t *kept = t->file + t->size;
        keep(t, at, size);
        if (t->checksum <= 0) continue;
        keep(t, (const uint8_t[TAIL_CHECKSUM_SIZE]){0}, TAIL_CHECKSUM_SIZE);
        if (t->is_cut) break;
        bytes_put_u32(kept + TAIL_EVENT_LENGTH, (uint32_t)size + TAIL_CHECKSUM_SIZE);
        tail_copy_sign(kept, size + TAIL_CHECKSUM_SIZE);
    }
    return true;
}

/* What cannot be unpacked is kept as it came: the server's own tools may read it. */
static void take_compressed(struct tail_copy *t, const struct tail_event *event)
{
    struct cursor c = cursor_on(event, 0);
    size_t size = 0, before = t->size;
    for (uint64_t field; (field = cursor_packed(&c)) != PAYLOAD_END;) {
        size_t length = cursor_packed(&c);
        if (field == PAYLOAD_PLAIN_SIZE) size = cursor_packed(&c);
        else (void)cursor_skip(&c, length);
    }
    t->is_cut |= size > sizeof(t->file);
    if (t->is_cut) return;
    uint8_t *plain = malloc(size + 1);
    MUST(plain != NULL);
    bool is_whole = size > 0 && ZSTD_decompress(plain, size, c.at, (size_t)(c.end - c.at)) == size;
    if (!is_whole || !keep_unpacked(t, plain, size)) {
        t->size = before;
        keep(t, event->bytes, event->size);
    }
    free(plain);
}

void tail_copy_add(struct tail_copy *t, const uint8_t *event, size_t size)
{
    const struct tail_event whole = {event, size, t->checksum > 0 ? TAIL_CHECKSUM_SIZE : 0};
    bool is_artificial = (event[TAIL_EVENT_FLAGS] & FLAG_ARTIFICIAL) != 0;
    switch (event[TAIL_EVENT_TYPE]) {
    case TAIL_FORMAT: take_format(t, event, size); return;
    case TAIL_COMPRESSED: take_compressed(t, &whole); return;
    case TAIL_GTID_LIST: note_list(t, &whole, is_artificial); return;
    case TAIL_ROTATE: t->is_rotated |= !is_artificial; return;
    case TAIL_CHECKPOINT: note_checkpoint(t); return;
    case TAIL_ENCRYPTION: case TAIL_PREVIOUS_GTIDS: return;
    case TAIL_HEARTBEAT: case TAIL_HEARTBEAT_2:
        if (t->is_mysql) note_left_out(t);
        return;
    case TAIL_STOP:
        if (t->is_of_writer) doubt(t, "the server was shut down, which answers the commits that wait");
        return;
    case TAIL_GTID: note_mariadb_gtid(t, event, size); break;
    case TAIL_UUID_GTID: case TAIL_TAGGED_GTID: note_mysql_gtid(t, &whole); break;
    case TAIL_QUERY: note_query(t, &whole); break;
    default: break;
    }
    keep(t, event, size);
}
