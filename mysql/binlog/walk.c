/* The ends and the order of transactions: walk.h. PURE. */
#include "mysql/binlog/walk.h"

#include <string.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/cursor.h"
#include "mysql/binlog/tail_event.h"

enum {
    EVENT_LOAD_QUERY = 18, EVENT_INCIDENT = 26, EVENT_XA_PREPARE = 38, EVENT_COMPRESSED_QUERY = 165,
    GTID_STANDALONE = 1,
    LIST_COUNT_MASK = 0x0fffffff,
};

static bool parse(const struct walk *w, union walk_position *to, const char *text)
{
    return (w->is_mariadb ? gtid_pos_parse(&to->pos, text) : gtid_set_parse(&to->set, text)) == 0;
}

static bool contains(const struct walk *w, const union walk_position *a, const union walk_position *b)
{
    return w->is_mariadb ? gtid_pos_contains(&a->pos, &b->pos) : gtid_set_contains(&a->set, &b->set);
}

bool walk_begin(struct walk *w, bool is_mariadb, bool is_master, const char *position)
{
    w->is_mariadb = is_mariadb;
    w->is_master = is_master;
    w->state = WALK_BETWEEN;
    w->joined.n = 0;
    return parse(w, &w->position, position) && parse(w, &w->limit, position);
}

bool walk_set_limit(struct walk *w, const char *limit)
{
    return parse(w, &w->limit, limit);
}

bool walk_is_at_limit(const struct walk *w)
{
    return contains(w, &w->position, &w->limit);
}

bool walk_print(const struct walk *w, char *to, size_t size)
{
    return w->is_mariadb ? gtid_pos_print(&w->position.pos, to, size) : gtid_set_print(&w->position.set, to, size);
}

static enum walk_step broken(struct walk *w, const char *problem)
{
    w->problem = problem;
    return WALK_BROKEN;
}

/* --- between transactions --- */

/* 'joined' has no domain that the position lacks, so there is room. */
static void note_joined(struct walk *w)
{
    MUST(gtid_pos_union(&w->joined, &w->gtid.pos) == 0);
}

/* MariaDB lists what lies before a file, and what it has passed over. */
static enum walk_step take_list(struct walk *w, const struct tail_event *event)
{
    struct cursor c = cursor_on(event, 0);
    struct gtid_domain *listed = &w->gtid.pos.d[0];
    w->gtid.pos.n = 1;
    for (uint64_t left_n = cursor_take(&c, 4) & LIST_COUNT_MASK; left_n > 0 && !c.is_bad; left_n--) {
        listed->domain = (uint32_t)cursor_take(&c, 4);
        listed->server = (uint32_t)cursor_take(&c, 4);
        listed->seq = cursor_take(&c, 8);
        const struct gtid_domain *last = gtid_pos_last(&w->position.pos, listed->domain);
        if (last != NULL && last->server == listed->server && last->seq == listed->seq) note_joined(w);
    }
    return WALK_SKIP;
}

/* A MariaDB whose log was reset sends what it has, without an error. So a number that is left out counts as a lost
 * transaction, unless the master itself has left it out. */
static bool leaves_hole(const struct walk *w)
{
    const struct gtid_domain *next = &w->gtid.pos.d[0], *last = gtid_pos_last(&w->position.pos, next->domain);
    if (next->seq == (last != NULL ? last->seq : 0) + 1) return false;
    if (!w->is_master) return true;
    return last != NULL ? gtid_pos_last(&w->joined, next->domain) == NULL : w->joined.n == 0;
}

static bool read_mariadb_gtid(const struct tail_event *event, struct gtid_pos *to)
{
    struct cursor c = cursor_on(event, 0);
    to->n = 1;
    to->d[0].server = bytes_u32(event->bytes + TAIL_EVENT_SERVER);
    to->d[0].seq = cursor_take(&c, 8);
    to->d[0].domain = (uint32_t)cursor_take(&c, 4);
    return cursor_skip(&c, 1) != NULL; /* Its flags. */
}

static bool read_mysql_gtid(const struct tail_event *event, struct gtid_set *to)
{
    struct tail_gtid gtid;
    if (!tail_read_gtid(event, &gtid) || gtid.tag_n >= GTID_TAG_SIZE || gtid.number == 0) return false;
    to->sids_n = to->iv_n = 1;
    to->sids[0] = (struct gtid_sid){.n = 1};
    memcpy(to->sids[0].uuid, gtid.uuid, sizeof gtid.uuid);
    if (gtid.tag_n > 0) memcpy(to->sids[0].tag, gtid.tag, gtid.tag_n);
    to->iv[0] = (struct gtid_interval){gtid.number, gtid.number};
    return true;
}

static enum walk_step begin(struct walk *w, const struct tail_event *event)
{
    bool is_read = w->is_mariadb ? read_mariadb_gtid(event, &w->gtid.pos) : read_mysql_gtid(event, &w->gtid.set);
    if (!is_read) return broken(w, "has a damaged event");
    if (contains(w, &w->position, &w->gtid)) return broken(w, "has a GTID twice, or out of order");
    if (!contains(w, &w->limit, &w->gtid)) return WALK_WAIT;
    if (w->is_mariadb && leaves_hole(w)) return broken(w, "lacks the next transaction");
    bool has_begun = w->is_mariadb && (event->bytes[TAIL_GTID_FLAGS] & GTID_STANDALONE) == 0;
    w->state = has_begun ? WALK_IN_TRANSACTION : WALK_IN_STATEMENT;
    return WALK_PART;
}

static enum walk_step take_between(struct walk *w, const struct tail_event *event, uint8_t type)
{
    switch (type) {
    case TAIL_GTID: case TAIL_UUID_GTID: return begin(w, event);
    case TAIL_GTID_LIST: return take_list(w, event);
    case TAIL_FORMAT: case TAIL_ROTATE: case TAIL_STOP:
    case TAIL_CHECKPOINT: case TAIL_ENCRYPTION: case TAIL_PREVIOUS_GTIDS: return WALK_SKIP;
    default: return broken(w, "has a change without a GTID");
    }
}

/* --- within a transaction --- */

static enum walk_step end(struct walk *w)
{
    union walk_position *to = &w->position;
    int rv = w->is_mariadb ? gtid_pos_union(&to->pos, &w->gtid.pos) : gtid_set_union(&to->set, &w->gtid.set);
    if (rv != 0) return broken(w, "has more GTID domains or intervals than Regent can keep");
    if (w->is_mariadb) note_joined(w);
    w->state = WALK_BETWEEN;
    return WALK_END;
}

static bool starts_with(const struct tail_query *query, const char *words)
{
    return query->sql_n >= strlen(words) && memcmp(query->sql, words, strlen(words)) == 0;
}

static bool is_exactly(const struct tail_query *query, const char *words)
{
    return query->sql_n == strlen(words) && starts_with(query, words);
}

/* The server writes these words itself, whatever the client has sent. */
static enum walk_step take_query(struct walk *w, const struct tail_event *event)
{
    struct tail_query query;
    if (!tail_read_query(event, &query)) return broken(w, "has a damaged event");
    if (is_exactly(&query, "BEGIN") || starts_with(&query, "XA START ")) w->state = WALK_IN_TRANSACTION;
    if (w->state == WALK_IN_STATEMENT) return end(w);
    if (is_exactly(&query, "COMMIT") || is_exactly(&query, "ROLLBACK")) return end(w); /* As for MyISAM. */
    return starts_with(&query, "XA COMMIT ") || starts_with(&query, "XA ROLLBACK ") ? end(w) : WALK_PART;
}

enum walk_step walk_take(struct walk *w, const struct tail_event *event)
{
    uint8_t type = tail_kind(event->bytes[TAIL_EVENT_TYPE]);
    if (type == TAIL_HEARTBEAT || type == TAIL_HEARTBEAT_2) return WALK_SKIP;
    if (type == EVENT_INCIDENT) return broken(w, "says that changes were not logged");
    if (w->state == WALK_BETWEEN) return take_between(w, event, type);
    switch (type) {
    case TAIL_QUERY: return take_query(w, event);
    case TAIL_XID: case EVENT_XA_PREPARE: case TAIL_COMPRESSED: return end(w);
    case EVENT_COMPRESSED_QUERY: case EVENT_LOAD_QUERY: return w->state == WALK_IN_STATEMENT ? end(w) : WALK_PART;
    case TAIL_GTID: case TAIL_UUID_GTID: case TAIL_ROTATE: case TAIL_FORMAT:
        return broken(w, "has a transaction without an end");
    default: return WALK_PART;
    }
}
