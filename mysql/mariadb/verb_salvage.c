/* SALVAGE: executes the rest of the relay log on a replica whose two threads are stopped: the replica was restarted, or
 * its applier stopped on an error before its receiver was revoked. PURE.
 *
 * The relay log may hold the last copies of acknowledged transactions, when the master is gone. At its end mysqld loses
 * the received position and, in GTID mode, the applier's place in the relay log; and in that mode the start of either
 * thread discards the relay log. The steps follow from that (measured: tests/sim/FACTS.md, RP-19 to RP-22):
 * 1. Read the relay log, page by page (SHOW RELAYLOG EVENTS), to find its last whole transaction, and the start of the
 *    first one that is not executed. A start too early would not execute anything twice: it would stop the applier
 *    (gtid_strict_mode, error 1950).
 * 2. Start the applier there, without GTID mode, which keeps the relay log.
 * 3. When all whole transactions are executed, set GTID mode again, which discards the relay log. At most a part of one
 *    transaction is left in it, and no acker has acknowledged that.
 * Failure modes: the applier stops on an error: the verb fails and reports it, and the relay log stays. The verb is
 * interrupted: it begins again with step 1. The relay log ends with an incomplete event: parallel workers then abandon
 * the transactions that they have begun, and the applier executes the rest without workers. */
#include <string.h>

#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "mysql/mariadb/mariadb.h"
#include "mysql/mariadb/verbs.h"

enum {
    STAGE_NO_SOURCE = 1u << 0,
    STAGE_STOPPED = 1u << 1,
    STAGE_STARTED = 1u << 2,
    STAGE_DROPPED = 1u << 3,
    STAGE_SERIAL = 1u << 4,
    STAGE_PARALLEL = 1u << 5,
};

enum {
    ROWS = 1000,            /* Size of a page: below DB_ROWS_MAX and, with usual statements, far below DB_BYTES_MAX. */
    FIRST_POS = 4,          /* Position of the first event in a relay log file. */
    EMPTY_MAX = 512,        /* Greatest size of an empty relay log, in bytes: has_empty_relay_log(). */
    NO_SUCH_EVENT = 1220,   /* Error of SHOW RELAYLOG EVENTS: no such file, or an incomplete event. */
    HALF_AN_EVENT = 1594,   /* Error of the applier at an incomplete event. */
};

/* A relay log without a transaction has the header of its only file, 256 bytes, and that of one more after a restart.
 * With a single small transaction it has more than 1,100 bytes, since the source's own header precedes the transaction
 * (measured, 10.11). */
static bool has_empty_relay_log(const struct script *s, const struct view_channel *channel)
{
    uint64_t space = 0;

    return text_to_u64(maria_status_of(s, channel->name, "Relay_Log_Space"), &space) && space <= EMPTY_MAX;
}

/* At its end mysqld loses the received position, which is then empty until a receiver is started again. The relay log
 * may hold acknowledged transactions beyond the executed position, so such a server proves nothing (A4).
 * With an empty relay log there is nothing beyond: a FOLLOW or CATCH_UP was interrupted between CHANGE and START. (The
 * transactions that CHANGE discarded were executed, or another server has them: point() ensures that.) An interrupted
 * SALVAGE leaves the position as it was. */
bool maria_has_forgotten(const struct script *s, unsigned c)
{
    const struct view_channel *channel = &s->facts->channels[c];

    if (MUTANT(trust_restarted)) return false;
    if (maria_cannot_open_relay_log(s, channel)) return true;
    return channel->io == VIEW_IO_NO && channel->received[0] == '\0' && s->facts->executed[0] != '\0' &&
           !has_empty_relay_log(s, channel);
}

/* --- reading the relay log --- */

static enum verb_next ask_page(struct script *s)
{
    struct mariadb_relay_log *log = &s->run->relay_log;

    if (log->rows == 0) log->rows = 1; /* The first event shows the name of the first file. */
    log->is_asked = true;
    text_add(&s->sql, "SHOW RELAYLOG ");
    text_add_sql(&s->sql, log->channel);
    text_add(&s->sql, " EVENTS");
    if (log->file[0] != '\0') {
        text_add(&s->sql, " IN ");
        text_add_sql(&s->sql, log->file);
        text_addf(&s->sql, " FROM %llu", (unsigned long long)log->pos);
    }
    text_addf(&s->sql, " LIMIT %u, %u;\n", log->skip, log->rows);
    probe_mariadb_write_for_verb(&s->sql, &s->run->verb, script_needs_events(s->run));
    MUST(!s->sql.cut);
    return VERB_SEND;
}

/* Relay log files are numbered: relay.000009, relay.000010. */
static bool go_to_next_file(struct mariadb_relay_log *log)
{
    char *dot = strrchr(log->file, '.');
    uint64_t number = 0;

    if (dot == NULL || !text_to_u64(dot + 1, &number)) return false;
    unsigned digits = (unsigned)strlen(dot + 1);
    struct text name = text_on(dot + 1, sizeof(log->file) - (size_t)(dot + 1 - log->file));
    text_add_u64(&name, number + 1, digits);
    log->pos = FIRST_POS;
    log->skip = 0;
    log->rows = 1; /* Only to see whether the file exists. */
    return !name.cut;
}

/* A crash may have taken commits whose part of the relay log was purged already. MariaDB would skip them silently. */
static bool follows_gap(const struct script *s)
{
    const struct mariadb_relay_log *log = &s->run->relay_log;
    char known[FSM_GTID_SIZE];

    if (!s->run->verb.was_relaxed || s->run->verb.has_gaps) return false;
    if (!TEXT_COPY(known, s->facts->executed) || !position_add(FLAVOUR_MARIADB, known, log->whole)) return false;
    return position_lacks(FLAVOUR_MARIADB, known, log->open) > 1;
}

/* Notes the begin of a transaction: "BEGIN GTID 0-1-17", "GTID 0-1-28 cid=5", "XA START X'78',X'',1 GTID 0-1-33". */
static bool begin_transaction(struct script *s, const char *info, const char *file, uint64_t pos)
{
    static const char mark[] = "GTID ";
    struct mariadb_relay_log *log = &s->run->relay_log;
    const char *gtid = strstr(info, mark);

    if (gtid == NULL || !TEXT_COPY(log->open, gtid + strlen(mark))) return false;
    log->open[strcspn(log->open, " ")] = '\0';
    log->is_open_single = gtid == info;
    log->has_gap |= follows_gap(s);
    if (log->first_file[0] != '\0' || script_contains(s, s->facts->executed, log->open)) return true;
    log->first_pos = pos;
    (void)TEXT_COPY(log->before, s->facts->executed);
    return TEXT_COPY(log->first_file, file);
}

static bool is_end(const struct mariadb_relay_log *log, const char *type, const char *info)
{
    bool is_query = strncmp(type, "Query", 5) == 0; /* Also Query_compressed. */

    if (text_equal(type, "Xid") || text_equal(type, "XA_prepare")) return true;
    return is_query && (log->is_open_single || text_equal(info, "COMMIT") || text_equal(info, "ROLLBACK"));
}

static bool end_transaction(struct mariadb_relay_log *log)
{
    if (!position_add(FLAVOUR_MARIADB, log->whole, log->open)) return false;
    log->open[0] = '\0';
    return true;
}

/* Reads a page of the relay log. Returns false when the answer does not have the expected shape. */
static bool take_page(struct script *s)
{
    struct mariadb_relay_log *log = &s->run->relay_log;
    struct db_reader in = db_reader_of(s->result, "Event_type");

    log->is_asked = false;
    if (in.set == NULL) return false;
    for (uint32_t r = 0; r < in.set->rows_n; r++) {
        const char *file = db_read(&in, r, "Log_name"), *type = db_read(&in, r, "Event_type");
        const char *info = db_read(&in, r, "Info");
        uint64_t pos = db_read_u64(&in, r, "Pos", 0);
        if (file == NULL || type == NULL || pos == 0) return false;
        if (info == NULL) info = "";
        if (text_equal(type, "Gtid") && !begin_transaction(s, info, file, pos)) return false;
        if (log->open[0] != '\0' && is_end(log, type, info) && !end_transaction(log)) return false;
        log->pos = pos;
        log->skip = 1;
        if (!TEXT_COPY(log->file, file)) return false;
    }
    if (in.set->rows_n < log->rows) return log->file[0] != '\0' && go_to_next_file(log);
    log->rows = ROWS;
    return true;
}

static bool is_unread(const struct script *s)
{
    const struct db_result *r = s->result;
    bool is_refused = r->status == DB_ERROR && r->code == NO_SUCH_EVENT && !r->session_lost;

    return s->run->verb.kind == VERB_SALVAGE && s->run->relay_log.is_asked && (r->cut || is_refused);
}

/* The page has an event that cannot be read, or a statement that is too long for a result. Asks for fewer rows, then
 * skips the long statement. An unreadable event ends its file. */
static enum verb_next read_less(struct script *s)
{
    struct mariadb_relay_log *log = &s->run->relay_log;

    if (log->file[0] == '\0') return script_fail(s, "its relay log cannot be read: %s", s->result->error);
    if (log->rows > 1) {
        log->rows = log->rows / 8 + 1;
        if (log->rows == 2) log->rows = 1;
    } else if (s->result->cut) {
        log->skip++; /* Harmless: the events that begin and end a transaction are short. */
    } else if (log->pos == FIRST_POS && log->skip == 0) {
        log->is_read = true; /* No such file: the previous one was the last. */
        log->is_asked = false;
        s->run->wait_ms = 0; /* Read the server again at once. */
        return VERB_WAIT;
    } else if (!go_to_next_file(log)) {
        return script_fail(s, "the name of its relay log %s has no number", log->file);
    }
    return ask_page(s);
}

bool maria_takes_page(struct script *s, enum verb_next *next)
{
    if (!is_unread(s)) return false;
    *next = read_less(s);
    return true;
}

/* --- executing it --- */

/* MASTER_LOG_FILE has no effect here, but without it a parallel applier crashes the server (10.11.19). */
static enum verb_next start_applier(struct script *s)
{
    struct mariadb_relay_log *log = &s->run->relay_log;

    s->run->stage &= ~(unsigned)STAGE_STOPPED;
    script_block(s);
    script_guard(s);
    maria_add_statement(&s->sql, "CHANGE MASTER", log->channel, "TO");
    text_add(&s->sql, " MASTER_LOG_FILE='relay.000001', MASTER_LOG_POS=4, RELAY_LOG_FILE=");
    text_add_sql(&s->sql, log->first_file);
    text_addf(&s->sql, ", RELAY_LOG_POS=%llu, MASTER_DELAY=0, MASTER_USE_GTID=no;\n",
              (unsigned long long)log->first_pos);
    script_on_channel(s, "START", log->channel, "SQL_THREAD");
    return script_send(s);
}

/* If the verb is interrupted before set_parallel(), the server has no parallel workers until it is restarted: its
 * applier is slower. */
static enum verb_next set_serial(struct script *s)
{
    script_block(s);
    script_statement(s, "SET @parallel = @@GLOBAL.slave_parallel_threads;\n");
    script_set_global(s, "slave_parallel_threads", "0");
    return script_send(s);
}

static enum verb_next set_parallel(struct script *s)
{
    return script_send_global(s, "slave_parallel_threads", "IFNULL(@parallel, @@GLOBAL.slave_parallel_threads)");
}

static enum verb_next drop_relay_log(struct script *s)
{
    script_block(s);
    maria_change_channel(s, s->run->relay_log.channel, "MASTER_USE_GTID=slave_pos");
    return script_send(s);
}

static enum verb_next fail_kept(struct script *s, const struct view_channel *channel)
{
    (void)position_add(FLAVOUR_MARIADB, s->run->reading.received, s->run->relay_log.whole);
    return script_fail(s, "its relay log holds transactions up to %s, and its SQL thread stopped at %s (error %u: %s): "
                          "the relay log is kept, do not start its replication", s->run->relay_log.whole,
                       s->facts->executed, channel->sql_errno, channel->error);
}

/* Decides the next step while the applier is stopped and the relay log was read. */
static enum verb_next after_reading(struct script *s, const struct view_channel *channel)
{
    struct mariadb_relay_log *log = &s->run->relay_log;
    bool is_over = script_contains(s, s->facts->executed, log->whole);

    /* The applier made progress, so the start is found again. That may show only later: a reading has the position
     * from before the state of the applier. */
    if (!is_over && !text_equal(log->before, s->facts->executed)) {
        s->run->stage &= ~(unsigned)STAGE_STARTED;
        *log = (struct mariadb_relay_log){0};
        (void)TEXT_COPY(log->channel, channel->name);
        return ask_page(s);
    }
    if (!is_over && log->has_gap) {
        MARK(salvage_finds_gap);
        return script_fail(s, "a crash took transactions from before its relay log: copy that log, then discard it by "
                              "CHANGE MASTER '%s' TO MASTER_USE_GTID=slave_pos", channel->name);
    }
    if (!is_over && script_once(s, STAGE_STARTED)) return start_applier(s);
    if (!is_over && channel->sql_errno == HALF_AN_EVENT && script_once(s, STAGE_SERIAL)) {
        s->run->stage &= ~(unsigned)STAGE_STARTED;
        return set_serial(s);
    }
    if ((s->run->stage & STAGE_SERIAL) != 0 && script_once(s, STAGE_PARALLEL)) return set_parallel(s);
    if (!is_over) return fail_kept(s, channel);
    if (script_once(s, STAGE_DROPPED)) return drop_relay_log(s);
    return script_fail(s, "its relay log is executed, but CHANGE MASTER did not remove it");
}

enum verb_next maria_salvage(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const struct view_channel *channel = &facts->channels[0];
    struct mariadb_relay_log *log = &s->run->relay_log;

    s->run->outcome.forgotten = false;
    if (log->is_asked && !take_page(s)) {
        return script_fail(s, "its relay log cannot be read: SHOW RELAYLOG EVENTS has an unexpected form");
    }
    if (facts->channels_n == 0) return script_done(s);
    if (facts->channels_n > 1) return script_fail(s, "the server has %u channels, expected one", facts->channels_n);
    if (channel->io != VIEW_IO_NO) return script_fail(s, "its IO thread was started meanwhile");
    bool is_all = !maria_has_forgotten(s, 0) && script_has_all_received(s);
    if (!channel->applier && channel->gtid && is_all) return script_done(s);
    s->run->outcome.forgotten = true; /* Also when the verb fails: the relay log is not executed yet. */
    if (!facts->read_only) {
        return script_fail(s, "it is writable: make it read-only, then Regent executes its relay log");
    }
    if (maria_cannot_open_relay_log(s, channel)) {
        return script_fail(s, "it cannot open its relay log: delete relay-log.info there, and restart it");
    }
    if (facts->source_enabled && script_once(s, STAGE_NO_SOURCE)) return script_stop_being_source(s);
    (void)TEXT_COPY(log->channel, channel->name);
    if (channel->applier) {
        /* An earlier attempt has started it. A stop would roll back a transaction that outlasts each attempt. */
        bool is_at_work = !channel->gtid && !relay_log_is_read(channel);
        bool is_over = log->is_read ? script_contains(s, facts->executed, log->whole) : !is_at_work;
        if (is_over && script_once(s, STAGE_STOPPED)) {
            return script_send_on_channel(s, "STOP", log->channel, "SQL_THREAD");
        }
        return script_poll(s, "the SQL thread to execute what the relay log holds");
    }
    return log->is_read ? after_reading(s, channel) : ask_page(s);
}
