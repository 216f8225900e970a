/* The transactions between a position and a target: excerpt.h. PURE. */
#include "mysql/binlog/excerpt.h"

#include <string.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/tail_copy.h"
#include "mysql/binlog/tail_event.h"

enum {
    SECOND_US = 1000000,
};

static bool parse(const struct excerpt *x, union excerpt_position *to, const char *text)
{
    return (x->has_sets ? gtid_set_parse(&to->set, text) : gtid_pos_parse(&to->pos, text)) == 0;
}

static bool contains(const struct excerpt *x, const union excerpt_position *a, const union excerpt_position *b)
{
    return x->has_sets ? gtid_set_contains(&a->set, &b->set) : gtid_pos_contains(&a->pos, &b->pos);
}

static bool print(const struct excerpt *x, const union excerpt_position *p, char *to, size_t size)
{
    return x->has_sets ? gtid_set_print(&p->set, to, size) : gtid_pos_print(&p->pos, to, size);
}

bool excerpt_begin(struct excerpt *x, enum fsm_flavour flavour, const char *start, const struct fsm_target *target)
{
    union excerpt_position gtid;
    memset(x, 0, sizeof(*x));
    x->has_sets = flavour != FLAVOUR_MARIADB;
    x->target = *target;
    /* It is compared as text, and an operator may have typed it in upper case. */
    if (parse(x, &gtid, target->before_gtid)) (void)print(x, &gtid, x->target.before_gtid, FSM_ONE_GTID_SIZE);
    return parse(x, &x->start, start) && parse(x, &x->reached, start);
}

bool excerpt_begin_log(struct excerpt *x, const char *limit, struct wall until)
{
    x->keeps = false;
    x->until = until;
    x->has_limit = limit != NULL;
    return limit == NULL || parse(x, &x->limit, limit);
}

static bool is_too_late(const struct excerpt *x, struct wall time)
{
    if (x->target.time.us == 0) return false;
    /* A session may SET timestamp. Its transaction must not end each restore to an earlier time than that. */
    if ((time.us - x->until.us) / SECOND_US > EXCERPT_AHEAD_MAX_S) return false;
    return time.us + (x->has_sets ? 0 : SECOND_US) > x->target.time.us;
}

static enum excerpt_verdict judge_transaction(struct excerpt *x, const struct tail_event *event)
{
    union excerpt_position gtid;
    char name[FSM_ONE_GTID_SIZE];
    struct text t = TEXT_ON(name);
    struct wall time = tail_read_time(event);
    if (!tail_add_gtid(&t, event) || t.cut || !parse(x, &gtid, name)) return EXCERPT_DAMAGED;
    x->keeps = false;
    if (contains(x, &x->start, &gtid)) return EXCERPT_SKIP;
    if (x->has_limit && !contains(x, &x->limit, &gtid)) return EXCERPT_SKIP;
    if (text_equal(name, x->target.before_gtid) || is_too_late(x, time)) {
        x->is_stopped = true;
        x->stop_time = time;
        return EXCERPT_STOP;
    }
    x->keeps = true;
    int rv = x->has_sets ? gtid_set_union(&x->reached.set, &gtid.set) : gtid_pos_union(&x->reached.pos, &gtid.pos);
    return rv == 0 ? EXCERPT_KEEP : EXCERPT_DAMAGED;
}

enum excerpt_verdict excerpt_judge(struct excerpt *x, const uint8_t *event, size_t size)
{
    if (size < TAIL_EVENT_HEAD) return EXCERPT_DAMAGED;
    switch (tail_kind(event[TAIL_EVENT_TYPE])) {
    case TAIL_FORMAT: /* It always has room for a checksum; the byte before names the algorithm. */
        x->checksum_n = event[size - TAIL_CHECKSUM_SIZE - 1] != 0 ? TAIL_CHECKSUM_SIZE : 0;
        x->format_size = x->has_sets && size <= sizeof x->format ? size : 0;
        memcpy(x->format, event, x->format_size);
        return EXCERPT_KEEP;
    case TAIL_GTID:
    case TAIL_UUID_GTID: return judge_transaction(x, &(struct tail_event){event, size, x->checksum_n});
    default: return x->keeps ? EXCERPT_KEEP : EXCERPT_SKIP;
    }
}

/* MySQL takes a log for damaged that has a GTID before the set of the previous ones. An empty set will do. */
size_t excerpt_write_preface(const struct excerpt *x, const uint8_t *format, uint8_t to[EXCERPT_PREFACE_BYTES])
{
    size_t size = (size_t)EXCERPT_PREFACE_BYTES - TAIL_CHECKSUM_SIZE + x->checksum_n;
    if (!x->has_sets) return 0;
    memset(to, 0, size);
    memcpy(to, format, TAIL_EVENT_LENGTH); /* Its time and its server. */
    to[TAIL_EVENT_TYPE] = TAIL_PREVIOUS_GTIDS;
    bytes_put_u32(to + TAIL_EVENT_LENGTH, (uint32_t)size);
    if (x->checksum_n != 0) tail_copy_sign(to, size);
    return size;
}

/* MySQL 8.4 checks the last relay log in which anything ends, and silently cuts it where an XID comes a second time.
 * XIDs do repeat: each server counts its own, from 1 after a restart. So the last log has only a rotation. */
size_t excerpt_write_last_log(const struct excerpt *x, uint8_t to[EXCERPT_LAST_LOG_MAX])
{
    static const char name[] = "archive.000001";
    size_t name_at = TAIL_EVENT_HEAD + sizeof(uint64_t), size = name_at + strlen(name) + x->checksum_n;
    if (x->format_size == 0) return 0;
    memset(to, 0, EXCERPT_LAST_LOG_MAX);
    memcpy(to, x->format, x->format_size);
    uint8_t *rotation = to + x->format_size + excerpt_write_preface(x, x->format, to + x->format_size);
    memcpy(rotation, x->format, TAIL_EVENT_LENGTH);
    rotation[TAIL_EVENT_TYPE] = TAIL_ROTATE;
    bytes_put_u32(rotation + TAIL_EVENT_LENGTH, (uint32_t)size);
    bytes_put_u64(rotation + TAIL_EVENT_HEAD, TAIL_MAGIC_SIZE);
    memcpy(rotation + name_at, name, sizeof name);
    if (x->checksum_n != 0) tail_copy_sign(rotation, size);
    return (size_t)(rotation - to) + size;
}

bool excerpt_has(const struct excerpt *x, const char *position)
{
    union excerpt_position p;
    return parse(x, &p, position) && contains(x, &x->reached, &p);
}

bool excerpt_print(const struct excerpt *x, char *to, size_t size)
{
    return print(x, &x->reached, to, size);
}
