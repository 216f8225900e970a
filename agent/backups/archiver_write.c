/* The process that writes segments: archiver.h.
 *
 * It takes a transaction from the server only once an order allows it, so it never holds one that could be undone. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zlib.h>

#include "agent/backups/archiver.h"
#include "agent/backups/archiver_start.h"
#include "agent/backups/stored.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "mysql/conn/local_log.h"
#include "proto/agent.h"

enum {
    ROUND_MS = 1500, /* At least, between two rounds. An order comes each second. */
    PAUSE_MAX_MS = 10000,
    BEHIND_MS = 5000, /* For so long a server may be behind the archive's end, before that is a failure. */
    STUCK_ROUNDS = 5,
    COPY_MAX_MS = 3600000,      /* For the largest transaction. A silent server is noticed much sooner. */
    SLOWEST_BYTES_PER_MS = 250, /* A store that is slower counts as one that hangs. */
};

struct writer {
    const struct site *site;
    int socket;
    struct host_archiver_order order;
    struct archiver_status status;
    struct mono round_at, behind_since;
    int64_t pause_ms;
    struct archive *archive;
    struct archiver_start start; /* Its point moves on with each segment. */
    struct local_log *log;
    FILE *spool;                /* A segment that the store has not taken yet; else NULL. */
    struct local_log_copy copy; /* What is in it, */
    struct wall copy_until;     /* and the time that it reaches. */
    bool is_timeline_refused;   /* The store has not taken the last one. */
    unsigned stuck_n;
};

static bool has_timeline(const struct writer *w)
{
    return w->status.timeline[0] != '\0';
}

static void close_log(struct writer *w)
{
    local_log_close(w->log);
    w->log = NULL;
}

static void close_spool(struct writer *w)
{
    if (w->spool != NULL) (void)fclose(w->spool);
    w->spool = NULL;
}

static void give_up_timeline(struct writer *w)
{
    close_log(w);
    close_spool(w);
    w->status.timeline[0] = '\0';
}

static void tell(struct writer *w, int64_t patience_ms)
{
    w->status.patience_ms = patience_ms;
    (void)send(w->socket, &w->status, sizeof w->status, MSG_NOSIGNAL);
    w->status.has_tried = false;
}

/* --- one segment --- */

/* On the disk of the data, which has room for the largest transaction. Without a name, so that none is left behind. */
static int open_spool(const struct site *site, FILE **spool, struct err *e)
{
    int fd = open(site->datadir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    *spool = fd >= 0 ? fdopen(fd, "w") : tmpfile(); /* Not every file system has such files. */
    return *spool != NULL ? 0 : err_errno(e, -errno, "cannot create a temporary file");
}

static int begin_timeline(struct writer *w, struct err *e)
{
    static const char *const reasons[] = {[ARCHIVE_FIRST] = "first", [ARCHIVE_CONTINUES] = "continues",
                                          [ARCHIVE_BRANCH] = "branch", [ARCHIVE_GAP] = "gap"};
    struct archive_point *point = &w->start.point;
    point->history_id = w->order.history_id;
    point->branches_n = w->order.branches_n;
    point->epoch = w->order.epoch;
    tell(w, 0);
    w->is_timeline_refused = archive_begin_timeline(w->archive, w->start.reason, point, e) != 0;
    if (w->is_timeline_refused) return e->code;
    (void)TEXT_COPY(w->status.timeline, archive_own_timeline(w->archive));
    w->status.branches_n = point->branches_n;
    w->status.until = point->until;
    log_info("agent.timeline", "name=%s reason=%s position=%.200s", w->status.timeline, reasons[w->start.reason],
             point->position);
    return 0;
}

/* A client can set the time of its transaction, so that is kept within what is known. */
static struct wall find_until(const struct writer *w)
{
    bool has_all = w->copy.is_at_limit && w->order.has_all;
    int64_t us = has_all ? w->order.time.us : MIN(w->copy.latest_time.us, w->order.time.us);
    return (struct wall){MAX(us, w->start.point.until.us)};
}

static int store_copy(struct writer *w, struct err *e)
{
    struct archive_point *point = &w->start.point;
    const struct archive_segment segment = {.epoch = w->order.epoch, .until = w->copy_until, .start = point->position,
                                            .end = w->copy.end, .fd = fileno(w->spool), .bytes = w->copy.bytes};
    int rv = has_timeline(w) ? 0 : begin_timeline(w, e);
    tell(w, (int64_t)(segment.bytes / SLOWEST_BYTES_PER_MS));
    if (rv == 0 && segment.bytes > 0) rv = archive_append(w->archive, &segment, e);
    else if (rv == 0 && segment.until.us > point->until.us) rv = archive_note_idle(w->archive, segment.until, e);
    if (rv == -ENOENT) give_up_timeline(w); /* Its folder is gone. */
    if (rv != 0) return e->code = -EIO;     /* Never to be taken for a fault of the binary log. */
    close_spool(w);
    if (segment.bytes > 0) (void)TEXT_COPY(point->position, w->copy.end);
    w->status.until = point->until = segment.until;
    w->status.has_tried = true;
    w->status.problem[0] = '\0';
    w->status.lacks = 0;
    tell(w, 0);
    return 0;
}

static int copy(struct writer *w, struct err *e)
{
    const struct local_log_start from = {w->site->is_mariadb, w->order.is_master, w->start.point.position};
    const struct local_log_limit limit = {w->order.limit, w->order.time};
    tell(w, COPY_MAX_MS);
    if (open_spool(w->site, &w->spool, e) != 0) return e->code;
    if (w->log == NULL && local_log_open(&w->log, &w->site->login, &from, e) != 0) return e->code;
    if (local_log_copy(w->log, limit, w->spool, &w->copy, e) != 0) return e->code;
    w->copy_until = find_until(w);
    /* For a moment that is normal: a replica may log the transactions of two domains in another order. */
    w->stuck_n = w->copy.bytes == 0 && !w->copy.is_at_limit ? w->stuck_n + 1 : 0;
    if (w->stuck_n < STUCK_ROUNDS) return 0;
    return err_set(e, -ENODATA, "the binary log has a transaction that the other servers lack");
}

/* --- one round --- */

/* The server ends a reader that is slow, and so do some plans. Only the failure of a new reader counts, and that needs
 * a new order: the server may have another log by now. */
static int archive_to_limit(struct writer *w, struct err *e)
{
    do {
        bool was_open = w->log != NULL;
        if (w->spool == NULL && copy(w, e) != 0) {
            close_spool(w);
            close_log(w);
            w->round_at = MONO_NEVER;
            return was_open ? 0 : e->code;
        }
        if (store_copy(w, e) != 0) return e->code;
    } while (w->copy.has_more);
    return 0;
}

/* The archiver before this one may have had a faster server. */
static bool is_server_behind(const struct writer *w)
{
    return !position_contains(w->order.flavour, w->order.limit, w->start.point.position);
}

static bool awaits_server(struct writer *w)
{
    if (!is_server_behind(w)) w->behind_since = MONO_NEVER;
    else if (!mono_is_set(w->behind_since)) w->behind_since = clock_mono();
    return mono_is_set(w->behind_since) && mono_since_ms(clock_mono(), w->behind_since) < BEHIND_MS;
}

/* MariaDB: an operator has deleted a GTID domain. New backups lack it too, so they do not fit this history. A replica
 * that has yet to begin a timeline may just be behind. */
static bool has_lost_domain(struct writer *w)
{
    if (!position_lacks_domain(w->order.flavour, w->order.limit, w->start.point.position)) return false;
    if (!has_timeline(w) && !w->order.is_master) return false;
    return !awaits_server(w) && w->order.has_all; /* Else a new acker may only lack it so far. */
}

static uint64_t hash_end(const struct writer *w)
{
    const char *position = w->start.point.position;
    return crc32_z(0, (const uint8_t *)position, strlen(position)) + 1ull;
}

static int run_round(struct writer *w, const char *store, struct err *e)
{
    if (w->archive == NULL && stored_open(&w->archive, w->site, store, e) != 0) return -EIO;
    if (!has_timeline(w)) {
        if (archiver_find_start(w->archive, &w->order, &w->start, e) != 0) return -EIO;
        if (w->start.needs_kept) w->status.branches_n = w->start.point.branches_n;
        if (w->start.needs_kept || awaits_server(w)) return 0;
        /* Its server would refuse the position, as after a purge. But lag is no reason for a gap. */
        if (is_server_behind(w) && !w->order.is_master)
            return err_set(e, -EAGAIN, "its server has not yet applied all that is archived");
        if (w->is_timeline_refused && begin_timeline(w, e) != 0) return -EIO; /* This spares the server a read. */
    }
    w->round_at = mono_add_ms(clock_mono(), ROUND_MS);
    if (!is_server_behind(w)) w->behind_since = MONO_NEVER;
    bool is_gap = has_lost_domain(w);
    int rv = is_gap ? err_set(e, -ENODATA, "a GTID domain was deleted") : archive_to_limit(w, e);
    if (!is_gap && (rv != -ENODATA || w->order.gap_after != hash_end(w))) return rv;
    log_err("agent.archive_gap", "text=\"no server can continue the archive: %s\"", e->text);
    give_up_timeline(w);
    archiver_start_at_limit(&w->order, ARCHIVE_GAP, &w->start);
    return archive_to_limit(w, e);
}

/* A segment that the store has refused is offered again. So a full store costs neither timelines nor the server's
 * time, however long it lasts. */
static void note_failure(struct writer *w, int rv, const struct err *e)
{
    if (has_timeline(w) && w->spool != NULL) close_log(w);
    else give_up_timeline(w);
    w->status.has_tried = true;
    w->status.lacks = rv == -ENODATA ? hash_end(w) : 0;
    (void)TEXT_COPY(w->status.problem, e->text);
    w->pause_ms = MIN(w->pause_ms + ROUND_MS, PAUSE_MAX_MS);
    w->round_at = mono_add_ms(clock_mono(), w->pause_ms);
}

/* --- orders --- */

/* What the server has sent ahead must not be read under an order that knows another binary log. */
static bool take_order(struct writer *w, int flags)
{
    static uint8_t message[AGENT_ARCHIVER_MAX];
    struct host_archiver_order *o = &w->order;
    const uint64_t history_id = o->history_id, branches_n = o->branches_n, epoch = o->epoch, token = o->server_token;
    struct err e = {0};
    ssize_t size = recv(w->socket, message, sizeof message, flags);
    if (size <= 0) return false;
    MUST(agent_archiver_order_decode(o, message, (size_t)size, &e) == 0); /* The loop has done so. */
    if (!o->is_source || o->server_token != token) close_log(w);
    if (o->history_id != history_id || o->branches_n != branches_n || o->epoch != epoch) give_up_timeline(w);
    return true;
}

[[noreturn]] void archiver_write(const struct site *site, const char *store, int socket)
{
    static struct writer w;
    w.site = site;
    w.socket = socket;
    while (take_order(&w, 0)) {
        struct err e = {0};
        while (take_order(&w, MSG_DONTWAIT)) continue;
        bool is_due = w.order.has_limit && !mono_before(clock_mono(), w.round_at);
        int rv = is_due ? run_round(&w, store, &e) : 0;
        if (rv != 0) note_failure(&w, rv, &e);
        else if (is_due) w.pause_ms = 0;
        tell(&w, 0);
    }
    _exit(0);
}
