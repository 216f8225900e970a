/* Follows a binary log through the Unix socket: local_log.h. */
#include "mysql/conn/local_log.h"

#include <errno.h>
#include <mysql.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/excerpt.h"
#include "mysql/binlog/tail_copy.h"
#include "mysql/binlog/tail_event.h"
#include "mysql/binlog/walk.h"
#include "mysql/conn/db_dump.h"
#include "mysql/conn/db_events.h"
#include "mysql/conn/db_handle.h"

enum {
    TIMEOUT_S = 10,
    COPY_BYTES = 64 << 20, /* No further transaction is begun behind so many. */
    HEARTBEATS_MAX = 3,    /* At one place of the log, a second apart: the server has sent all that it has. */
    EVENT_END = 13,        /* In a header: the place in the log behind the event. */
    FORMAT_STARTED = TAIL_EVENT_HEAD + 52,
    FORMAT_SIZE_MIN = FORMAT_STARTED + 10, FORMAT_SIZE_MAX = 512,
    CRC_OF_SIGNED = 0x2144df1c, /* Of any bytes that end with their own CRC-32. */
};

struct local_log {
    MYSQL *mysql;
    struct db_events in;
    bool has_event; /* 'in' has one that was not dealt with. */
    struct walk walk;
    uint8_t format[FORMAT_SIZE_MAX];
    size_t format_size;
    uint8_t checksum_n;
    unsigned heartbeats_n;
    uint32_t heartbeat_at;
};

static int unusable(struct err *e, const char *problem)
{
    return err_set(e, -ENODATA, "the binary log %s", problem);
}

static int bad_position(struct err *e)
{
    return err_set(e, -EINVAL, "a GTID position is too long, or malformed");
}

/* At the sign of a server's start an applier would drop its temporary tables, in each copy. */
static int take_format(struct local_log *log, struct err *e)
{
    size_t size = log->in.piece_size;
    if (size < FORMAT_SIZE_MIN || size > FORMAT_SIZE_MAX) return unusable(e, "has a damaged event");
    memcpy(log->format, log->in.piece, size);
    log->format_size = size;
    log->checksum_n = log->format[size - TAIL_CHECKSUM_SIZE - 1] != 0 ? TAIL_CHECKSUM_SIZE : 0;
    bytes_put_u32(log->format + FORMAT_STARTED, 0);
    tail_copy_sign(log->format, size);
    return 0;
}

/* --- opening --- */

static int failed(const struct local_log *log, struct err *e)
{
    return err_set(e, -EIO, "cannot read the binary log: error %u: %s", mysql_errno(log->mysql),
                   mysql_error(log->mysql));
}

static bool log_in(struct local_log *log, const struct db_endpoint *login)
{
    const unsigned timeout_s = TIMEOUT_S, protocol = MYSQL_PROTOCOL_SOCKET, local_infile = 0;
    const my_bool no = 0;
    log->mysql = db_handle_new();
    MUST(mysql_optionsv(log->mysql, MYSQL_OPT_CONNECT_TIMEOUT, &timeout_s) == 0);
    MUST(mysql_optionsv(log->mysql, MYSQL_OPT_READ_TIMEOUT, &timeout_s) == 0);
    MUST(mysql_optionsv(log->mysql, MYSQL_OPT_PROTOCOL, &protocol) == 0);
    MUST(mysql_optionsv(log->mysql, MYSQL_OPT_LOCAL_INFILE, &local_infile) == 0);
    MUST(mysql_optionsv(log->mysql, MYSQL_OPT_SSL_ENFORCE, &no) == 0);
    MUST(mysql_optionsv(log->mysql, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &no) == 0);
    return mysql_real_connect(log->mysql, "localhost", login->user, login->password, NULL, 0, login->host, 0) != NULL;
}

/* MySQL itself refuses a reader that is ahead only for transactions with its own UUID. */
static int check_executed(struct local_log *log, struct err *e)
{
    struct gtid_set executed;
    bool is_asked = mysql_query(log->mysql, "SELECT @@GLOBAL.gtid_executed LIMIT 1") == 0;
    MYSQL_RES *rows = is_asked ? mysql_store_result(log->mysql) : NULL;
    if (rows == NULL) return failed(log, e);
    MYSQL_ROW row = mysql_fetch_row(rows);
    bool is_read = row != NULL && row[0] != NULL && gtid_set_parse(&executed, row[0]) == 0;
    mysql_free_result(rows);
    if (!is_read) return bad_position(e);
    return gtid_set_contains(&executed, &log->walk.position.set) ? 0 : unusable(e, "lacks archived transactions");
}

static int ask(struct local_log *log, const struct db_endpoint *login, struct err *e)
{
    const struct walk *w = &log->walk;
    if (!log_in(log, login)) return failed(log, e);
    if (!w->is_mariadb && check_executed(log, e) != 0) return e->code;
    log->in.fd = (int)mysql_get_socket(log->mysql);
    if (w->is_mariadb) return db_follow_position(log->mysql, &w->position.pos) ? 0 : failed(log, e);
    return db_follow_set(log->mysql, &w->position.set) ? 0 : failed(log, e);
}

/* Only the name of a file comes before it, or the server's refusal. */
static int await_format(struct local_log *log, struct err *e)
{
    do {
        if (db_events_next(&log->in, e) != 0) return e->code;
    } while (log->in.piece[TAIL_EVENT_TYPE] != TAIL_FORMAT);
    return take_format(log, e);
}

static int create(struct local_log **log, const struct local_log_start *start, struct err *e)
{
    *log = calloc(1, sizeof **log);
    MUST(*log != NULL);
    return walk_begin(&(*log)->walk, start->is_mariadb, start->is_master, start->position) ? 0 : bad_position(e);
}

int local_log_open(struct local_log **log, const struct db_endpoint *login, const struct local_log_start *start,
                   struct err *e)
{
    if (create(log, start, e) != 0 || ask(*log, login, e) != 0) return e->code;
    return await_format(*log, e);
}

int local_log_attach(struct local_log **log, int fd, const struct local_log_start *start, struct err *e)
{
    if (create(log, start, e) != 0) return e->code;
    (*log)->in.fd = fd;
    return await_format(*log, e);
}

void local_log_close(struct local_log *log)
{
    if (log != NULL && log->mysql != NULL) mysql_close(log->mysql);
    free(log);
}

/* --- copying --- */

/* Heartbeats that had arrived already may be older than the limit. */
static int skip_event(struct local_log *log, struct err *e)
{
    uint8_t type = log->in.piece[TAIL_EVENT_TYPE];
    uint32_t at = bytes_u32(log->in.piece + EVENT_END);
    bool is_idle = type == TAIL_HEARTBEAT && log->in.has_waited && at == log->heartbeat_at;
    log->heartbeats_n = is_idle ? log->heartbeats_n + 1 : 0;
    log->heartbeat_at = at;
    if (log->heartbeats_n == HEARTBEATS_MAX) return unusable(e, "lacks transactions that its server has executed");
    return type == TAIL_FORMAT ? take_format(log, e) : 0;
}

static int write_failed(struct err *e)
{
    return err_errno(e, -errno, "cannot write a copy of the binary log");
}

/* By default a server sends its events without looking at their checksums. */
static int copy_event(struct local_log *log, FILE *to, struct local_log_copy *copy, struct err *e)
{
    struct db_events *in = &log->in;
    unsigned long crc = 0;
    if (copy->bytes == 0) {
        copy->bytes = TAIL_MAGIC_SIZE + log->format_size;
        if (fputs("\376bin", to) == EOF || fwrite(log->format, log->format_size, 1, to) != 1) return write_failed(e);
    }
    copy->bytes += in->piece_size + in->event_left;
    for (;;) {
        crc = crc32_z(crc, in->piece, in->piece_size);
        if (fwrite(in->piece, in->piece_size, 1, to) != 1) return write_failed(e);
        if (in->event_left == 0) break;
        if (db_events_more(in, e) != 0) return e->code;
    }
    return log->checksum_n == 0 || crc == CRC_OF_SIGNED ? 0 : unusable(e, "has a damaged event");
}

/* The last transaction need not be the latest: MariaDB dates a long ALTER by its start. */
static void note_time(struct local_log_copy *copy, struct wall time, struct wall now)
{
    if ((time.us - now.us) / 1000000 > EXCERPT_AHEAD_MAX_S) return;
    if (time.us > copy->latest_time.us) copy->latest_time = time;
}

/* Returns at the end of a transaction. */
static int copy_events(struct local_log *log, struct wall now, FILE *to, struct local_log_copy *copy, struct err *e)
{
    const struct db_events *in = &log->in;
    for (;; log->has_event = false) {
        bool is_between = log->walk.state == WALK_BETWEEN;
        /* The heartbeats of an idle server are read too: they would fill the socket. */
        if (is_between && walk_is_at_limit(&log->walk) && (copy->bytes > 0 || !db_events_has_arrived(in))) return 0;
        if (!log->has_event && db_events_next(&log->in, e) != 0) return e->code;
        log->has_event = true;
        bool may_end = is_between && copy->bytes > 0;
        copy->has_more = may_end && (copy->bytes >= COPY_BYTES || in->piece[TAIL_EVENT_TYPE] == TAIL_FORMAT);
        if (copy->has_more) return 0;
        const struct tail_event event = {in->piece, in->piece_size, log->checksum_n};
        enum walk_step step = walk_take(&log->walk, &event);
        copy->has_more = may_end && step == WALK_BROKEN; /* What lies before is good; the next copy fails. */
        if (step == WALK_WAIT || copy->has_more) return 0;
        if (step == WALK_BROKEN) return unusable(e, log->walk.problem);
        if (is_between && step == WALK_PART) note_time(copy, tail_read_time(&event), now);
        if ((step == WALK_SKIP ? skip_event(log, e) : copy_event(log, to, copy, e)) != 0) return e->code;
    }
}

int local_log_copy(struct local_log *log, struct local_log_limit limit, FILE *to, struct local_log_copy *copy,
                   struct err *e)
{
    copy->bytes = 0;
    copy->latest_time.us = 0;
    copy->has_more = false;
    log->heartbeats_n = 0;
    if (!walk_set_limit(&log->walk, limit.position)) return bad_position(e);
    if (copy_events(log, limit.time, to, copy, e) != 0) return e->code;
    if (fflush(to) != 0) return write_failed(e);
    copy->is_at_limit = walk_is_at_limit(&log->walk);
    return walk_print(&log->walk, copy->end, sizeof copy->end) ? 0 : bad_position(e);
}
