/* Chooses, event by event, the transactions that take a server from its position to the target of a restore. PURE.
 *
 * They end before the first transaction that is beyond the target, so the result is a state that the source once had.
 * MariaDB logs only the second of a transaction: the whole second of the target is left out. */
#ifndef REGENT_MYSQL_BINLOG_EXCERPT_H
#define REGENT_MYSQL_BINLOG_EXCERPT_H

#include "model/gtid/gtid.h"
#include "mysql/binlog/tail.h"

enum { EXCERPT_PREFACE_BYTES = TAIL_EVENT_HEAD + 8 + TAIL_CHECKSUM_SIZE };
enum { EXCERPT_FORMAT_MAX = 256, EXCERPT_LAST_LOG_MAX = 2 * EXCERPT_FORMAT_MAX };
enum { EXCERPT_AHEAD_MAX_S = 3600 }; /* A transaction that is further ahead of its log has set its own time. */
enum excerpt_verdict { EXCERPT_KEEP, EXCERPT_SKIP, EXCERPT_STOP, EXCERPT_DAMAGED };

union excerpt_position {
    struct gtid_pos pos;
    struct gtid_set set;
};

/* Too large for a stack. */
struct excerpt {
    bool has_sets;
    struct fsm_target target;
    union excerpt_position start, reached, limit;
    bool has_limit;
    struct wall until;
    uint8_t checksum_n;
    uint8_t format[EXCERPT_FORMAT_MAX]; /* The last format description of MySQL. */
    size_t format_size;
    bool keeps;            /* The events of the present transaction. */
    bool is_stopped;       /* It has met the first transaction beyond the target, */
    struct wall stop_time; /* which has this time. */
};

/* These two return false when the position cannot be read. */
bool excerpt_begin(struct excerpt *x, enum fsm_flavour flavour, const char *start,
                   const struct fsm_target *target) MUST_CHECK;
/* Before each log. What 'limit' lacks is skipped, unless it is NULL. 'until': about when the log ends. */
bool excerpt_begin_log(struct excerpt *x, const char *limit, struct wall until) MUST_CHECK;

/* Of an event beyond some kilobytes the beginning is enough. */
enum excerpt_verdict excerpt_judge(struct excerpt *x, const uint8_t *event, size_t size);
/* Writes the event that a relay log needs behind its first format description, which was just judged. Returns its
 * size, or 0. */
size_t excerpt_write_preface(const struct excerpt *x, const uint8_t *format, uint8_t to[EXCERPT_PREFACE_BYTES]);
/* Writes the events of one more relay log, which must follow the others. Returns their size, or 0. */
size_t excerpt_write_last_log(const struct excerpt *x, uint8_t to[EXCERPT_LAST_LOG_MAX]);

/* About the start together with all that was kept. False also for a position that cannot be read, or does not fit. */
bool excerpt_has(const struct excerpt *x, const char *position);
bool excerpt_print(const struct excerpt *x, char *to, size_t size) MUST_CHECK;

#endif
