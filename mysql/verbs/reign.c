/* The verbs that turn a replica into the open master: PROMOTE, ATTACHED, REIGN_ROW, OPEN, CLEAR. PURE.
 *
 * Order (A5, S1): the server becomes a semi-sync source while it is read-only; an acker attaches; the reign row is
 * acknowledged; the server opens. Failure modes: a verb before OPEN fails: it can be repeated or left as it is, since
 * the server stays read-only; REIGN_ROW may wait for an ack for ever, so it has a session of its own. */
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "model/traits.h"
#include "model/words.h"
#include "mysql/verbs/verbs.h"

enum { STAGE_DID = 1u << 0, STAGE_EVENTS = 1u << 1, STAGE_OUTSIDE = 1u << 2, STAGE_CUT_OFF = 1u << 3,
       STAGE_LOGGED = 1u << 4, STAGE_RESTARTED = 1u << 5 };

enum { DEADLOCK_MS = 1000 }; /* An acker attaches much sooner. */

enum { FREE_CONNECTIONS_MIN = 8, ADDED_CONNECTIONS = 32 };

enum { MARK_NO_TX = 0, MARK_STARTED = 1 };

#define TIMEOUT_MAX_MS 4294967295u /* 49 days: the greatest value that all versions accept. */
#define TIMEOUT_MAX "4294967295"

bool script_waits_for_ackers(const struct view_facts *facts)
{
    return facts->source_enabled && facts->after_sync && facts->wait_no_replica &&
           facts->source_timeout_ms >= TIMEOUT_MAX_MS;
}

bool script_counts_other_acks(const struct script *s)
{
    return s->run->verb.k > 0 && s->facts->mysql.acks_n != 0 && s->facts->mysql.acks_n != s->run->verb.k;
}

void script_set_count(struct script *s)
{
    script_guard(s);
    text_addf(&s->sql, "SET GLOBAL %s = %u;\n", words_for(s->facts, WORD_WAIT_COUNT), (unsigned)s->run->verb.k);
}

void script_set_lossless(struct script *s)
{
    if (script_counts_other_acks(s)) script_set_count(s);
    script_set_semi_sync(s, WORD_SOURCE_TIMEOUT, TIMEOUT_MAX);
    script_set_semi_sync(s, WORD_WAIT_POINT, "'AFTER_SYNC'");
    script_set_semi_sync(s, WORD_WAIT_NO_REPLICA, "1");
    script_set_semi_sync(s, WORD_SOURCE_ENABLED, "1");
}

/* True when exactly k ackers are attached. One more is a stranger, whose acknowledgement would end a commit's wait
 * (A6). A spare acker joins only when the master is open. */
static bool has_ackers(const struct script *s)
{
    return script_waits_for_ackers(s->facts) && s->facts->source_on && !script_counts_other_acks(s) &&
           s->facts->source_clients == s->run->verb.k;
}

static enum verb_next fail_ackers(struct script *s, const char *what)
{
    const struct view_facts *facts = s->facts;
    unsigned k = s->run->verb.k, clients = facts->source_clients;
    bool is_on = facts->source_on && script_waits_for_ackers(facts);

    text_addf(&s->error, "%s: %u semi-sync replicas attached, expected %u, semi-sync %s", what, clients, k,
              is_on ? "on" : "off or not lossless");
    if (script_counts_other_acks(s)) text_addf(&s->error, ", and set to wait for %u", facts->mysql.acks_n);
    if (clients > k) {
        text_addf(&s->error, "; another replica acknowledges, too: switch its %s off and restart its IO thread",
                  words_for(facts, WORD_REPLICA_ENABLED));
    }
    return script_failed(s);
}

/* Begins a request that ends the connections of the replicas. */
static void block_ending_dumps(struct script *s)
{
    char where[(FSM_SERVERS_MAX + 2) * 2 * ACCOUNTS_USER_SIZE];
    struct text text = TEXT_ON(where);

    text_addf(&text, "%s AND USER IN (", s->dialect->sessions.is_dump);
    text_add_sql(&text, s->run->repl_user);
    for (unsigned i = 0; s->run->own != NULL && i < FSM_SERVERS_MAX; i++) {
        if (s->run->own[i].user[0] == '\0') continue;
        text_add(&text, ", ");
        text_add_sql(&text, s->run->own[i].user);
    }
    text_add(&text, ")");
    MUST(!text.cut);
    script_block_and_kill(s, where);
}

/* --- the end of the binary log, for hooks: it comes with requests that are sent anyway --- */

static void ask_coordinates(struct script *s)
{
    if (!s->dialect->probes_coordinates) text_addf(&s->sql, "%s;\n", words_for(s->facts, WORD_SHOW_BINLOG_STATUS));
}

static const char *find_value(const struct script *s, const char *status_name, const char *column)
{
    const char *value = script_status(s->result, status_name);

    return value != NULL ? value : script_cell(s->result, 0, column);
}

static void keep_coordinates(struct script *s)
{
    const char *file = find_value(s, "BINLOG_SNAPSHOT_FILE", "File");
    const char *position = find_value(s, "BINLOG_SNAPSHOT_POSITION", "Position");
    struct text text = TEXT_ON(s->run->reading.coordinates);

    if (file == NULL || file[0] == '\0' || position == NULL || !s->facts->read_only) return;
    text_addf(&text, "%s:%s", file, position);
    if (text.cut) s->run->reading.coordinates[0] = '\0';
}

/* --- PROMOTE --- */

static bool is_source_set(const struct script *s)
{
    if (s->facts->replica_enabled) return false;
    return s->run->verb.is_async ? !s->facts->source_enabled : script_waits_for_ackers(s->facts);
}

/* A10: its acker does not sync, so the master's disk must have what it has executed, and what it will commit. */
static void make_durable(struct script *s)
{
    script_set_global(s, "sync_binlog", "1");
    script_statement(s, s->dialect->sync_engine);
    script_statement(s, "FLUSH NO_WRITE_TO_BINLOG ENGINE LOGS, BINARY LOGS;\n");
}

/* The reign row and the replicas each need a login. The replicas stay, so the limit stays too. */
static void make_room(struct script *s)
{
    char raised[24];
    struct text text = TEXT_ON(raised);

    if (s->facts->sessions_max == 0 || s->facts->sessions_max >= s->facts->sessions_n + FREE_CONNECTIONS_MIN) return;
    text_addf(&text, "%u", s->facts->sessions_n + ADDED_CONNECTIONS);
    script_set_global(s, "max_connections", raised);
}

static enum verb_next make_source(struct script *s)
{
    if (s->run->verb.ends_dumps) block_ending_dumps(s);
    else script_block(s);
    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        script_on_channel(s, "STOP", s->facts->channels[c].name, "");
    }
    if (!s->run->verb.is_async && !s->facts->durable && !MUTANT(promotes_relaxed)) make_durable(s);
    if (s->dialect->prepare_source != NULL) s->dialect->prepare_source(s);
    ask_coordinates(s);
    script_set_semi_sync(s, WORD_REPLICA_ENABLED, "0");
    if (s->run->verb.is_async) script_set_semi_sync(s, WORD_SOURCE_ENABLED, "0");
    else script_set_lossless(s);
    make_room(s); /* Last, for waiting clients take the room too. */
    return script_send(s);
}

/* After a restart that does not show, a master that comes back read-only would count as closed by hand. */
static enum verb_next end_promote(struct script *s)
{
    return script_is_in_first_second(s) ? script_poll(s, END_OF_FIRST_SECOND) : script_done(s);
}

enum verb_next script_promote(struct script *s)
{
    const struct view_facts *facts = s->facts;

    /* PROMOTE never closes a server; only CLOSE does. If the server is open, a newer leader may have opened it while
     * this one was paused (S3, S6). */
    if (!facts->read_only) return script_fail(s, "not promoted: the server is writable already; it is left as it is");
    if (!MUTANT(open_unapplied) && script_is_past(s)) {
        return script_fail_past(s, "not promoted");
    }
    if (!MUTANT(open_unapplied) && !script_has_executed(s)) {
        return script_fail(s, "not promoted: executed %s does not contain the target %s",
                           POSITION_PAIR(facts->executed, s->run->verb.target));
    }
    if (!MUTANT(open_unapplied) && !script_has_all_received(s)) {
        return script_fail(s, "not promoted: executed %s does not contain all that was received, %s",
                           POSITION_PAIR(facts->executed, s->run->reading.received));
    }
    if (script_is_receiving(facts)) {
        return script_fail(s, "not promoted: its IO thread runs, so it was started again after Regent had stopped it");
    }
    if (script_logs_position(s, STAGE_LOGGED)) return script_send(s);
    keep_coordinates(s);
    if (is_source_set(s) && !script_is_applying(facts)) return end_promote(s);
    if (!script_once(s, STAGE_DID)) return script_fail(s, "the settings of a master do not show after they were set");
    return make_source(s);
}

/* --- ATTACHED --- */

/* The cluster was degraded by a committed decision (A7): no commit may wait for an ack. */
static enum verb_next switch_source_off(struct script *s)
{
    if (!script_once(s, STAGE_DID)) return script_fail(s, "semi-sync stays on");
    script_block(s);
    script_set_semi_sync(s, WORD_SOURCE_ENABLED, "0");
    return script_send(s);
}

/* When the host of a replica loses its power or its network, the master does not notice and keeps the connection for
 * about a quarter of an hour (Linux's defaults). It then counts one acker too many, which could also be a stranger
 * (A6). When no manager sees a stranger (verb.has_lost), the connections of the replicas are ended, once; living
 * replicas connect again at once. That is done only where no client waits for an ack: on a closed server, or without
 * semi-sync. And only connections of the replication accounts are ended: other programs read the binary log, too, and
 * some of them do not reconnect. */
bool script_must_cut_off(const struct script *s)
{
    const struct verb_run *run = s->run;

    return run->verb.has_lost && run->polls >= LOST_POLLS && (s->facts->read_only || !s->facts->source_enabled) &&
           s->facts->source_clients > run->verb.k;
}

enum verb_next script_cut_off(struct script *s)
{
    MARK(verb_cuts_off_lost_ackers);
    block_ending_dumps(s);
    return script_send(s);
}

/* MariaDB deadlocks when its only acker leaves right after it came, and that one can then never attach. Switching
 * semi-sync off and on ends it. That is done only where no client can commit without an ack meanwhile. An account that
 * read_only does not stop can, as it could before PROMOTE; the ack of the reign row then covers its commit. */
static bool must_restart_semi_sync(struct script *s)
{
    const struct view_facts *facts = s->facts;

    if (!traits_of_flavour(s->run->flavour)->ack_thread_deadlocks) return false;
    if (script_waited_ms(s) < DEADLOCK_MS || facts->source_clients > 0) return false;
    if (!facts->read_only) return false;        /* Clients commit. */
    if (facts->wait_sessions > 0) return false; /* These would get their OK. */
    for (unsigned c = 0; c < script_channels(facts); c++) {
        if (facts->channels[c].applier) return false; /* It commits on a read-only server, too. */
    }
    return true;
}

static enum verb_next restart_semi_sync(struct script *s)
{
    char condition[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(condition);

    /* A commit may have begun to wait since the reading. */
    text_addf(&text, "(SELECT COUNT(*) FROM %s WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS'"
                     " AND VARIABLE_VALUE + 0 = 0) = 1 AND " WORDS_IS_READ_ONLY, s->dialect->status_table);
    MUST(!text.cut);
    script_block(s);
    script_signal_unless(s, condition, GUARD_WRITTEN);
    script_set_semi_sync(s, WORD_SOURCE_ENABLED, "0");
    script_set_semi_sync(s, WORD_SOURCE_ENABLED, "1");
    return script_send(s);
}

enum verb_next script_attached(struct script *s)
{
    const struct view_facts *facts = s->facts;
    char awaited[80];
    struct text text = TEXT_ON(awaited);

    (void)TEXT_COPY(s->run->reading.executed, facts->binlog);
    if (s->run->verb.k == 0) return facts->source_enabled ? switch_source_off(s) : script_done(s);
    if (!script_waits_for_ackers(facts)) {
        return script_fail(s, "semi-sync is not set as a master needs it: promote first");
    }
    if (script_counts_other_acks(s) && script_once(s, STAGE_DID)) {
        script_block(s);
        script_set_lossless(s);
        return script_send(s);
    }
    if (has_ackers(s)) return script_done(s);
    if (script_must_cut_off(s) && script_once(s, STAGE_CUT_OFF)) return script_cut_off(s);
    if (must_restart_semi_sync(s) && script_once(s, STAGE_RESTARTED)) return restart_semi_sync(s);
    text_addf(&text, "%u semi-sync replicas to be attached and no other: %u are",
              (unsigned)s->run->verb.k, facts->source_clients);
    return script_poll(s, awaited);
}

/* --- REIGN_ROW --- */

/* Every attempt inserts a row of its own. The ack of a later transaction proves that the earlier ones were received,
 * too; the existence of an earlier row proves nothing about its ack. The table may be missing because of a filter, or
 * because it was dropped. It is then created with the binlog on, since the followers may lack it, too. */
static enum verb_next insert_reign(struct script *s)
{
    const struct verb *verb = &s->run->verb;

    s->run->mark[MARK_NO_TX] = s->facts->no_tx;
    s->run->mark[MARK_STARTED] = s->facts->started_s;
    script_use_schema(s);
    /* Clusters that get a channel, now or later, share the table, so each takes keys of its own. */
    text_addf(&s->sql,
              "SET SESSION sql_log_bin = 1, %swait_timeout = 30, auto_increment_increment = %d,"
              " auto_increment_offset = %u;\n",
              s->dialect->reign_format, FSM_BLOCKS_MAX * FSM_BLOCK_PLACES, verb->cluster + 1u);
    script_block(s);
    s->dialect->make_reign(s);
    if (s->dialect->before_write[0] != '\0') { /* Not taken back: that would hang behind a row that waits. */
        script_statement(s, s->dialect->before_write);
    }
    script_statement(s, "INSERT INTO regent.reign (cluster, epoch, master, token, at) VALUES (");
    text_add_sql(&s->sql, verb->cluster_name);
    text_addf(&s->sql, ", %llu, ", verb->omits_epoch ? 0 : (unsigned long long)verb->epoch);
    text_add_sql(&s->sql, verb->master_name);
    text_addf(&s->sql, ", %llu, %s);\n", (unsigned long long)verb->token, s->dialect->reign_time);
    ask_coordinates(s);
    return script_send(s);
}

enum verb_next script_reign_row(struct script *s)
{
    const struct view_facts *facts = s->facts;
    uint8_t k = s->run->verb.k;

    (void)TEXT_COPY(s->run->reading.executed, facts->binlog);
    if (!script_is_stored(s)) return script_fail(s, "the number of this plan is not stored on the server");
    if (script_once(s, STAGE_DID)) {
        if (k > 0 && !has_ackers(s)) return fail_ackers(s, "the epoch's first row is not written");
        if (k == 0 && facts->source_enabled) {
            return script_fail(s, "the epoch's first row is not written: semi-sync is on and no replica acknowledges, "
                                  "so it would wait");
        }
        return insert_reign(s);
    }
    keep_coordinates(s);
    if (k == 0) return script_done(s);
    if (facts->started_s != s->run->mark[MARK_STARTED] || facts->no_tx != s->run->mark[MARK_NO_TX] ||
        !facts->source_on) {
        return script_fail(s, "the epoch's first row was written without an acknowledgement: semi-sync was switched "
                              "off meanwhile");
    }
    if (script_counts_other_acks(s)) return fail_ackers(s, "the count was changed during the epoch's first write");
    if (facts->source_clients > k) {
        return fail_ackers(s, "an unexpected replica may have acknowledged the epoch's first row");
    }
    return script_done(s);
}

/* --- OPEN, CLEAR --- */

static enum verb_next open_server(struct script *s)
{
    char condition[FSM_TEXT_SIZE * 2];
    struct text text = TEXT_ON(condition);

    script_block(s);
    if (s->run->verb.k == 0) {
        script_set_semi_sync(s, WORD_SOURCE_ENABLED, "0");
    } else {
        text_addf(&text,
                  "(SELECT COUNT(*) FROM %s WHERE (VARIABLE_NAME = '%s' AND VARIABLE_VALUE = 'ON') OR (VARIABLE_NAME ="
                  " '%s' AND VARIABLE_VALUE + 0 = %u)) = 2", s->dialect->status_table,
                  words_for(s->facts, WORD_SOURCE_STATUS), words_for(s->facts, WORD_SOURCE_CLIENTS),
                  (unsigned)s->run->verb.k);
        script_signal_unless(s, condition, GUARD_NO_ACKER);
    }
    script_set_global(s, "read_only", "0");
    /* It has ended if an event was due while the server was closed. Later versions start it again by themselves. */
    if (s->facts->mysql.has_scheduler && words_version(s->facts->version) < 80026) {
        script_set_global(s, "event_scheduler", "ON");
    }
    return script_send(s);
}

enum verb_next script_open(struct script *s)
{
    const struct view_facts *facts = s->facts;
    uint8_t k = s->run->verb.k;

    (void)TEXT_COPY(s->run->reading.executed, facts->binlog);
    if (script_is_receiving(facts) || script_is_applying(facts)) {
        return script_fail(s, "not made writable: it still replicates from another server");
    }
    /* Already open: an acker that attached or left since then is no reason to fail. It only changes what commits wait
     * for (A6, A7). */
    bool is_lossless = script_waits_for_ackers(facts) && facts->source_on;
    if (!facts->read_only && (k > 0 ? is_lossless : !facts->source_enabled)) return script_done(s);
    if (k > 0 && !has_ackers(s)) return fail_ackers(s, "not made writable");
    if (!script_once(s, STAGE_DID)) return script_fail(s, "read_only stays on after it was switched off");
    return open_server(s);
}

/* The receivers of channels from outside have failed since the cluster's receiver was stopped, or will at their next
 * event (verb_outside.c). */
static enum verb_next restart_outside(struct script *s)
{
    script_block(s);
    script_on_outside(s, "STOP");
    script_on_outside(s, "START");
    return script_send(s);
}

static enum verb_next end_clear(struct script *s)
{
    bool must_restart = script_has_outside(s->facts) && !s->run->verb.spares_outside;

    if (must_restart && script_once(s, STAGE_OUTSIDE)) return restart_outside(s);
    bool is_parked = s->run->verb.has_events && s->facts->events.parked_n > 0;

    if (is_parked && script_once(s, STAGE_EVENTS)) return s->dialect->events_on(s);
    return script_done(s);
}

enum verb_next script_clear(struct script *s)
{
    const struct view_facts *facts = s->facts;

    if (facts->channels_n == 0) return end_clear(s);
    bool discards = s->run->verb.may_refetch && facts->read_only && facts->channels[0].io != VIEW_IO_YES;
    if (!discards && (script_is_receiving(facts) || script_is_applying(facts))) {
        return script_fail(s, "not cleared: the server still replicates from another one");
    }
    if (!discards && !script_has_all_received(s)) {
        return script_fail(s, "not cleared: executed %s does not contain all that was received, %s",
                           POSITION_PAIR(facts->executed, s->run->reading.received));
    }
    if (!script_once(s, STAGE_DID)) return script_fail(s, "the channel is still there after its reset");
    script_block(s);
    for (unsigned c = 0; c < script_channels(facts); c++) {
        if (discards) script_on_channel(s, "STOP", facts->channels[c].name, "");
        script_on_channel(s, "RESET", facts->channels[c].name, "ALL");
    }
    return script_send(s);
}
