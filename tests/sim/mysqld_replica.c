/* A channel of a simulated server: the receiver, its relay log, and the applier. See mysqld_private.h, FACTS.md.
 *
 * Happy path: the receiver connects, logs in, asks for the binlog from its position; what comes is appended to the
 * relay log, fsynced, and, if the connection was made with the flag on, acknowledged; the applier commits one
 * transaction after the other. Failure modes: the source goes away: it connects again, at once and then every
 * MASTER_CONNECT_RETRY; nothing comes for slave_net_timeout: likewise; 1236: the receiver ends. Both threads stopped,
 * and one started: the relay log is discarded, with all that was not executed yet (GTID). MySQL keeps it then, and
 * over a restart; its applier passes over what is executed already. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/mark.h"
#include "tests/sim/mysqld_program.h"

enum { RELAY_FILE_BYTES = 256, RELAY_HEADER_BYTES = 664, RELAY_EVENT_BYTES = 205, RELAY_FIRST = 64,
       STOP_FROZEN_S = 2, STOP_FOR_EVER_S = 24 };

static void connect_source(struct channel *c);
static void sync_relay(struct channel *c);
static bool stop_at_until(struct channel *c);

/* --- relay log -------------------------------------------------------------------------------------------------- */

static void relay_add(struct relay *r, const struct mysqld_trx *t, int64_t now_us)
{
    if (r->n == r->room && r->head > r->n / 2) { /* Executed ones make room. */
        memmove(r->e, &r->e[r->head], (r->n - r->head) * sizeof(*r->e));
        r->dropped += r->head;
        r->n -= r->head;
        r->head = 0;
    }
    if (r->n == r->room) {
        r->room = r->room ? r->room * 2 : RELAY_FIRST;
        r->e = realloc(r->e, r->room * sizeof(*r->e));
        MUST(r->e);
    }
    r->e[r->n++] = (struct entry){.t = *t, .at_us = now_us};
    r->space += RELAY_EVENT_BYTES;
}

static bool is_at_tear(const struct relay *r)
{
    return r->is_torn && r->dropped + r->head >= r->whole_n;
}

bool mysqld_acknowledges_behind_tear(const struct mysqld *m)
{
    const struct channel *c = &m->channels[DEFAULT];
    return c->is_semi && c->relay.is_torn && c->relay.dropped + c->relay.n > c->relay.whole_n;
}

/* A statement throws it away, with what was not executed. */
static void relay_purge(struct channel *c)
{
    struct mysqld *m = c->m;
    struct relay *r = &c->relay;
    for (size_t i = r->head; m->on_drop && i < r->n; i++) m->on_drop(m->on_drop_arg, m, &r->e[i].t);
    r->head = r->n = r->synced = r->dropped = 0;
    r->is_torn = false;
    r->space = RELAY_FILE_BYTES;
    if (is_mysql(m)) c->received = c->before = (struct pos){0};
}

/* --- the receiver's end ----------------------------------------------------------------------------------------- */

static void wake_stoppers(struct mysqld *m)
{
    for (struct session *s = m->sessions; s; s = s->next)
        if (s->wait == WAIT_REPLICA) session_wake(s);
}

static void drop_streams(struct channel *c)
{
    struct mysqld *m = c->m;
    if (c->stream) sim_stream_close(c->stream);
    if (c->killer) sim_stream_close(c->killer);
    c->stream = c->killer = NULL;
    sim_cancel(m->sim, &c->timer);
    sim_cancel(m->sim, &c->retry);
    sim_cancel(m->sim, &c->stopped);
}

/* What was written is fsynced before the thread ends. */
static void receiver_ended(struct channel *c)
{
    struct mysqld *m = c->m;
    drop_streams(c);
    if (m->now.sync_relay_log == 1) c->relay.synced = c->relay.dropped + c->relay.n;
    sim_cancel(m->sim, &c->sync);
    c->io = IO_NO;
    c->is_stopping = c->is_semi = c->is_unsynced = false;
    c->thread_id = 0;
    wake_stoppers(m);
}

static void on_stopped(void *arg)
{
    struct channel *c = arg;
    c->stopped = 0;
    receiver_ended(c);
}

/* --- stopping: a receiver that acknowledged has its dump thread killed ------------------------------------------ */

static void on_killer_opened(void *arg)
{
    struct channel *c = arg;
    struct wire_login *login = wire_login_new(c->user, c->password, "receiver");
    struct peer_message *message = peer_new(PEER_KILL, 0);
    message->thread_id = c->thread_id;
    (void)sim_stream_send(c->killer, &login->head.blob);
    (void)sim_stream_send(c->killer, &message->head.blob);
}

static void on_killer_received(void *arg, struct sim_blob *blob)
{
    struct channel *c = arg;
    (void)blob;
    if (++c->kill_replies_n == 2) receiver_ended(c); /* To the login, to the KILL. */
}

static void on_killer_closed(void *arg, enum sim_closed why)
{
    struct channel *c = arg;
    (void)why;
    c->killer = NULL;
    receiver_ended(c);
}

static const struct sim_stream_ops killer_ops = {on_killer_opened, on_killer_received, on_killer_closed};

static void begin_stop(struct channel *c)
{
    struct mysqld *m = c->m;
    c->is_stopping = true;
    c->io_is_killed = false;
    sim_cancel(m->sim, &c->retry);
    bool must_kill = !is_mysql(m) && c->was_semi && c->thread_id != 0 && c->source != SIM_WORLD;
    int64_t us = work_us(m, 300, 1500);
    if (must_kill) {
        int64_t s = m->kill_conn_timeout_s;
        us = (s == 0 ? STOP_FOR_EVER_S : s < STOP_FROZEN_S ? s : STOP_FROZEN_S) * SIM_S;
        c->kill_replies_n = 0;
        c->killer = sim_connect(m->sim, m->node, c->source, &killer_ops, c);
    }
    c->stopped = sim_after(m->sim, m->node, us, on_stopped, c);
}

/* --- receiving -------------------------------------------------------------------------------------------------- */

static void on_retry(void *arg)
{
    struct channel *c = arg;
    c->retry = 0;
    connect_source(c);
}

static void connect_later(struct channel *c, unsigned code, const char *text)
{
    struct mysqld *m = c->m;
    c->io = IO_CONNECTING;
    c->io_errno = code;
    (void)TEXT_COPY(c->io_error, text);
    sim_cancel(m->sim, &c->timer);
    sim_cancel(m->sim, &c->retry);
    if (++c->tries_n == c->tries_max) receiver_ended(c);
    else c->retry = sim_after(m->sim, m->node, (int64_t)c->retry_s * SIM_S, on_retry, c);
}

static void on_relay_synced(void *arg)
{
    struct channel *c = arg;
    c->sync = 0;
    if (c->m->now.sync_relay_log == 1 && c->sync_n > c->relay.synced) c->relay.synced = c->sync_n;
    if (c->io != IO_YES || c->is_stopping) return;
    /* Over the connection that it came by, or not at all. */
    if (c->is_semi && c->stream && c->sync_serial == c->serial) {
        struct peer_message *ack = peer_new(PEER_ACK, 0);
        ack->index = c->sync_index;
        (void)sim_stream_send(c->stream, &ack->head.blob);
    }
    if (c->is_unsynced) sync_relay(c);
}

/* With sync_relay_log=1 the ack waits for the fsync (A6); else it does not, and a loss of power takes what was acked.
 */
static void sync_relay(struct channel *c)
{
    struct mysqld *m = c->m;
    c->is_unsynced = true;
    if (c->sync != 0) return;
    c->is_unsynced = false;
    c->sync_index = c->index;
    c->sync_serial = c->serial;
    c->sync_n = c->relay.dropped + c->relay.n;
    int64_t us = m->now.sync_relay_log == 1 ? fsync_us(m) : work_us(m, 10, 40);
    c->sync = sim_after(m->sim, m->node, us, on_relay_synced, c);
}

static void take_events(struct channel *c, const struct peer_message *message)
{
    struct mysqld *m = c->m;
    c->thread_id = message->thread_id;
    c->file_n = message->file_n;
    c->file_pos = message->file_pos;
    c->source_id = c->uuid_id = message->source_id;
    if (message->index == SIZE_MAX) {
        c->relay.space += RELAY_HEADER_BYTES;
        if (c->uses_current_pos) (void)stop_at_until(c);
        return;
    }
    for (unsigned i = 0; i < message->n; i++) {
        const struct mysqld_trx *t = &message->t[i];
        if (is_mysql(m) && t->server == m->now.server_id) continue;
        if (c->until.n > 0 && !pos_has(&c->until, t)) continue;
        if (!pos_find(&c->before, t->domain)) pos_set(&c->before, t->domain, t->server, t->seq - 1);
        relay_add(&c->relay, t, sim_now_us(m->sim));
        pos_set(&c->received, t->domain, t->server, t->seq);
    }
    c->index = message->index;
    sync_relay(c);
    applier_look(c);
}

static void ask(struct channel *c)
{
    struct mysqld *m = c->m;
    const struct mysqld *source = mysqld_at(m->sim, c->source);
    if (is_mysql(m) && c->was_semi && !m->replica_flag) { /* It expects the headers that it no longer asks for. */
        c->io_errno = 13117;
        (void)TEXT_COPY(c->io_error, "Fatal error: Failed to run 'after_read_event' hook");
        receiver_ended(c);
        return;
    }
    if (is_mysql(m)) c->was_semi = m->replica_flag;
    struct peer_message *request = peer_new(PEER_REQUEST, 0);
    request->server_id = m->now.server_id;
    request->heartbeat_us = c->heartbeat_us;
    request->start = c->received;
    request->ignores_duplicates = m->now.ignores_duplicates;
    if (is_mysql(m)) pos_join(&request->start, &m->log.executed);
    c->tries_n = 0;
    request->is_semi = c->is_semi = m->replica_flag;
    request->serial = c->serial = ++m->next_serial;
    c->io = IO_YES;
    c->io_errno = 0;
    c->io_error[0] = '\0';
    if (source) c->source_id = c->uuid_id = source->now.server_id;
    (void)sim_stream_send(c->stream, &request->head.blob);
}

static void take_login_reply(struct channel *c, const struct wire_reply *reply)
{
    if (reply->result.status == DB_OK) {
        ask(c);
        return;
    }
    sim_stream_close(c->stream);
    c->stream = NULL;
    connect_later(c, reply->result.code, "error connecting to master");
}

static void take_failure(struct channel *c, const struct peer_message *message)
{
    c->io_errno = is_mysql(c->m) ? 13114 : message->code;
    struct text t = TEXT_ON(c->io_error);
    text_addf(&t, "Got fatal error %u from master when reading data from binary log: '%s'", message->code,
              message->text);
    if (!c->is_stopping) receiver_ended(c);
}

static void on_opened(void *arg)
{
    struct channel *c = arg;
    struct wire_login *login = wire_login_new(c->user, c->password, "receiver");
    (void)sim_stream_send(c->stream, &login->head.blob);
}

static void on_received(void *arg, struct sim_blob *blob)
{
    struct channel *c = arg;
    const struct wire_head *head = (const struct wire_head *)blob;
    c->heard_us = c->arrived_us = sim_now_us(c->m->sim);
    if (c->is_stopping) return; /* Its loop was left. */
    if (head->kind == WIRE_REPLY) {
        take_login_reply(c, (const struct wire_reply *)blob);
        return;
    }
    const struct peer_message *message = (const struct peer_message *)blob;
    if (message->kind == PEER_EVENTS) take_events(c, message);
    if (message->kind == PEER_FAILED) take_failure(c, message);
    if (message->kind == PEER_HEARTBEAT) {
        c->heartbeats++;
        c->thread_id = message->thread_id;
        c->file_n = message->file_n;
        c->file_pos = message->file_pos;
    }
}

static void on_closed(void *arg, enum sim_closed why)
{
    struct channel *c = arg;
    bool was_on = c->io == IO_YES;
    c->stream = NULL;
    if (c->is_stopping || c->io == IO_NO) return;
    c->io = IO_CONNECTING;
    c->is_semi = false;
    if (why == SIM_CLOSED_REFUSED) connect_later(c, 2003, "error reconnecting to master: Can't connect to server");
    else if (was_on) connect_source(c);
    else connect_later(c, 2013, "error reconnecting to master: Lost connection to server");
}

static const struct sim_stream_ops receiver_ops = {on_opened, on_received, on_closed};

/* Nothing was heard for slave_net_timeout. */
static void on_silence(void *arg)
{
    struct channel *c = arg;
    struct mysqld *m = c->m;
    int64_t due = c->heard_us + (int64_t)m->now.slave_net_timeout_s * SIM_S;
    c->timer = 0;
    if (c->is_stopping || c->io == IO_NO) return;
    if (due > sim_now_us(m->sim)) {
        c->timer = sim_at(m->sim, m->node, due, on_silence, c);
        return;
    }
    bool was_on = c->io == IO_YES;
    if (c->stream) sim_stream_close(c->stream);
    c->stream = NULL;
    c->io = IO_CONNECTING;
    c->is_semi = false;
    if (was_on) connect_source(c);
    else connect_later(c, 2013, "error reconnecting to master: Lost connection to server at 'handshake'");
}

static void connect_source(struct channel *c)
{
    struct mysqld *m = c->m;
    c->heard_us = sim_now_us(m->sim);
    sim_cancel(m->sim, &c->timer);
    if (c->source == SIM_WORLD) {
        connect_later(c, 2005, "error connecting to master: Unknown server host");
        return;
    }
    c->stream = sim_connect(m->sim, m->node, c->source, &receiver_ops, c);
    c->timer = sim_after(m->sim, m->node, (int64_t)m->now.slave_net_timeout_s * SIM_S, on_silence, c);
}

bool replica_is_acking(const struct mysqld *m, sim_node source, uint64_t serial)
{
    const struct channel *c = &m->channels[DEFAULT];
    return sim_process(m->sim, m->node) != SIM_DEAD && c->io == IO_YES && !c->is_stopping && c->is_semi && c->stream &&
           c->source == source && c->serial == serial;
}

bool mysqld_acknowledges(const struct mysqld *m, sim_node source)
{
    return replica_is_acking(m, source, m->channels[DEFAULT].serial);
}

/* --- the applier ------------------------------------------------------------------------------------------------ */

static void applier_stopped(struct channel *c)
{
    c->sql = c->sql_is_stopping = c->is_killed = false;
    wake_stoppers(c->m);
}

static void applier_failed(struct channel *c, unsigned code, const char *text)
{
    c->sql_errno = code;
    (void)TEXT_COPY(c->sql_error, text);
    SIM_TRACE(c->m->sim, c->m->node, "its applier stops with error %u", code);
    applier_stopped(c);
}

static void skip_own(struct channel *c, const struct mysqld_trx *t)
{
    pos_set(&c->m->log.base, t->domain, t->server, t->seq);
    pos_set(&c->m->log.applied, t->domain, t->server, t->seq);
    c->relay.head++;
}

/* True when START SLAVE UNTIL has reached its end, and both threads have stopped. */
static bool stop_at_until(struct channel *c)
{
    if (c->until.n == 0 || c->is_applying) return false;
    struct pos has = c->m->log.applied;
    if (c->uses_current_pos) current_pos(c->m, &has);
    if (!pos_contains(&has, &c->until)) return false;
    if (c->io != IO_NO) receiver_ended(c);
    applier_stopped(c);
    return true;
}

/* MariaDB goes by the number alone, so it also passes over another transaction that has a used number. */
static bool is_executed(const struct mysqld *m, const struct mysqld_trx *t)
{
    if (is_mysql(m)) return pos_has(&m->log.executed, t);
    return m->now.ignores_duplicates && pos_has(&m->log.applied, t);
}

/* One channel at a time commits in a domain: the other may bring the same transaction. */
static bool is_domain_busy(const struct mysqld *m, uint32_t domain)
{
    for (const struct channel *c = m->channels; c < m->channels + CHANNELS_MAX; c++)
        if (c->is_applying && c->relay.e[c->relay.head].t.domain == domain) return true;
    return false;
}

static void on_apply(void *arg)
{
    struct channel *c = arg;
    struct mysqld *m = c->m;
    c->apply = 0;
    if (!c->sql || c->sql_is_stopping || m->is_held) return;
    if (is_at_tear(&c->relay)) {
        MARK(sim_applier_at_tear);
        applier_failed(c, is_mysql(m) ? 13121 : 1594, "Relay log read failure: Could not parse relay log event entry");
        return;
    }
    if (c->relay.head == c->relay.n) return;
    const struct mysqld_trx *t = &c->relay.e[c->relay.head].t;
    const struct gtid_domain *last = pos_find(&m->log.last, t->domain);
    bool is_duplicate = t->kind == MYSQLD_TRX_WRITE && log_find_row(&m->log, t->id) != SIZE_MAX;
    if (is_executed(m, t)) {
        c->relay.head++;
        if (!stop_at_until(c)) applier_look(c);
    } else if (is_domain_busy(m, t->domain)) {
        c->apply = sim_after(m->sim, m->node, 10 * SIM_MS, on_apply, c);
    } else if (t->server == m->now.server_id) {
        skip_own(c, t);
        applier_look(c);
    } else if (m->break_code != 0) {
        applier_failed(c, m->break_code, "the applier was broken by the test");
    } else if (m->gtid_strict && last && last->seq >= t->seq) { /* Where it begins, before any of its rows. */
        applier_failed(c, 1950, "An attempt was made to binlog a GTID which would create an out-of-order number");
    } else if (is_duplicate) {
        applier_failed(c, 1062, "Duplicate entry for key 'PRIMARY'");
    } else if (m->read_only_waiter || m->read_locker) {
        c->apply = sim_after(m->sim, m->node, SIM_MS, on_apply, c);
    } else {
        c->is_applying = true;
        commit_begin_applied(c, t);
    }
}

void applier_look(struct channel *c)
{
    struct mysqld *m = c->m;
    if (!c->sql || c->sql_is_stopping || m->is_held || c->is_applying || c->apply != 0) return;
    if (c->relay.head == c->relay.n && !is_at_tear(&c->relay)) return;
    int64_t wait_us = 0;
    if (c->relay.head < c->relay.n) wait_us = c->relay.e[c->relay.head].at_us + m->now.lag_us - sim_now_us(m->sim);
    c->apply = sim_after(m->sim, m->node, (wait_us > 0 ? wait_us : 0) + work_us(m, 50, 400), on_apply, c);
}

/* The schema comes with the transactions that make it. */
static void apply_schema(struct mysqld *m, const struct mysqld_trx *t)
{
    if (t->kind != MYSQLD_TRX_SCHEMA) return;
    if (t->id == DDL_SCHEMA || t->id == DDL_SCHEMA_IF) m->has_schema = true;
    if (t->id == DDL_REIGN_IF) m->has_reign = true;
}

void applier_committed(struct channel *c)
{
    c->is_applying = false;
    apply_schema(c->m, &c->relay.e[c->relay.head].t);
    c->relay.head++;
    if (stop_at_until(c)) return;
    if (c->sql_is_stopping) applier_stopped(c);
    else applier_look(c);
}

/* --- statements ------------------------------------------------------------------------------------------------- */

unsigned replica_start_threads(struct channel *c, bool io, bool sql)
{
    struct mysqld *m = c->m;
    if (!c->exists) return 1200;
    if (!is_mysql(m) && c->gtid && c->io == IO_NO && !c->sql) {
        relay_purge(c);
        c->received = m->log.applied;
        if (c->uses_current_pos) current_pos(m, &c->received);
    }
    if (io && c->io == IO_NO) {
        c->io = IO_CONNECTING;
        c->until.n = 0;
        c->io_errno = 0;
        c->io_error[0] = '\0';
        c->tries_n = 0;
        c->was_semi = m->replica_flag;
        c->arrived_us = sim_now_us(m->sim);
        connect_source(c);
    }
    if (sql && !c->sql) {
        c->sql = true;
        c->sql_errno = 0;
        c->sql_error[0] = '\0';
        applier_look(c);
    }
    return 0;
}

void mysqld_set_replica_flag(struct mysqld *m, bool on)
{
    struct channel *c = &m->channels[DEFAULT];
    if (sim_process(m->sim, m->node) != SIM_RUNNING || !m->is_ready || !c->exists) return;
    m->replica_flag = on;
    if (c->io == IO_NO || c->is_stopping || !c->sql) return;
    receiver_ended(c);
    (void)replica_start_threads(c, true, false);
}

bool mysqld_promote(struct mysqld *m)
{
    struct channel *c = &m->channels[DEFAULT];
    if (c->is_applying || c->relay.head != c->relay.n) return false;
    receiver_ended(c);
    applier_stopped(c);
    m->read_only = m->super_read_only = false;
    return true;
}

bool replica_stop(struct channel *c, bool io, bool sql)
{
    if (io && c->io != IO_NO && !c->is_stopping) begin_stop(c);
    if (io && c->io != IO_NO && c->io_is_killed) receiver_ended(c);
    if (sql && c->sql && !c->is_applying) applier_stopped(c);
    if (sql && c->sql) c->sql_is_stopping = true;
    return (!io || c->io == IO_NO) && (!sql || !c->sql);
}

unsigned replica_thread_id(const struct channel *c, bool is_io)
{
    return 2 * (unsigned)(c - c->m->channels) + (is_io ? 1 : 2);
}

bool replica_kill(struct mysqld *m, uint64_t id)
{
    for (struct channel *c = m->channels; c < m->channels + CHANNELS_MAX; c++) {
        bool is_io = c->io != IO_NO && id == replica_thread_id(c, true);
        bool is_sql = c->sql && id == replica_thread_id(c, false);
        if (!is_io && !is_sql) continue;
        c->is_killed |= is_sql;
        (void)replica_stop(c, is_io && !c->is_stopping, is_sql);
        c->io_is_killed |= is_io && !is_mysql(m);
        commit_look_soon(m);
        return true;
    }
    return false;
}

static bool is_running(const struct channel *c)
{
    return c->io != IO_NO || c->sql;
}

struct channel *replica_find(struct mysqld *m, const char *name)
{
    struct channel *unused = NULL;
    if (name[0] == '\0') return &m->channels[DEFAULT];
    for (struct channel *c = &m->channels[CHANNELS_MAX - 1]; c > &m->channels[DEFAULT]; c--) {
        if (!c->exists) unused = c;
        else if (text_equal(c->name, name)) return c;
    }
    MUST(unused);
    return unused;
}

void replica_forget(struct channel *c)
{
    free(c->relay.e);
    *c = (struct channel){.m = c->m};
}

unsigned replica_reset_all(struct channel *c)
{
    if (is_running(c)) return is_mysql(c->m) ? 3081 : 1198;
    relay_purge(c);
    replica_forget(c);
    return 0;
}

static void change_one(struct channel *c, const struct code *option, const struct value *v)
{
    switch ((enum change)option->a) {
    case CHANGE_HOST:
        if (!text_equal(c->host, v->text)) c->uuid_id = 0;
        (void)TEXT_COPY(c->host, v->text);
        c->source = node_of_host(c->m->sim, v->text);
        c->source_id = 0;
        break;
    case CHANGE_PORT: c->port = (uint16_t)v->number; break;
    case CHANGE_USER: (void)TEXT_COPY(c->user, v->text); break;
    case CHANGE_PASSWORD: (void)TEXT_COPY(c->password, v->text); break;
    case CHANGE_GTID: case CHANGE_CURRENT_POS:
        c->gtid = true;
        c->uses_current_pos = option->a == CHANGE_CURRENT_POS;
        break;
    case CHANGE_HEARTBEAT: c->heartbeat_us = (uint32_t)(v->decimals ? v->number : v->number * SIM_S); break;
    case CHANGE_RETRY: c->retry_s = (uint32_t)v->number; break;
    case CHANGE_TRIES: c->tries_max = (uint64_t)v->number; break;
    case CHANGE_AUTO_POSITION: c->gtid = v->number != 0; break;
    case CHANGE_NO_GTID: c->gtid = false; break;
    case CHANGE_RELAY_POS: relay_go_to(&c->relay, (uint64_t)v->number); break;
    case CHANGE_RELAY_FILE: case CHANGE_DELAY: case CHANGE_IGNORED: break;
    }
}

/* MySQL changes the options of the receiver while the applier runs. */
static unsigned change_error(const struct channel *c, const struct code *options, uint32_t n)
{
    unsigned code = c->io != IO_NO ? 3021 : 0;
    if (!is_running(c)) return 0;
    if (!is_mysql(c->m)) return 1198;
    for (uint32_t i = 0; i < n; i++) {
        if (options[i].a == CHANGE_AUTO_POSITION) return 3081;
        if (options[i].a == CHANGE_DELAY && code == 0) code = 3085;
    }
    return code;
}

/* MariaDB refuses a second channel from one address, also while the first is stopped. */
static bool names_used_source(const struct session *s, const struct channel *c, const struct code *option)
{
    if (is_mysql(s->m) || option->a != CHANGE_HOST) return false;
    for (const struct channel *other = s->m->channels; other < s->m->channels + CHANNELS_MAX; other++)
        if (other != c && other->exists && text_equal(other->host, s->frame.literals->v[option->c].text)) return true;
    return false;
}

unsigned replica_change(struct session *s, const char *name, uint32_t first, uint32_t n)
{
    struct mysqld *m = s->m;
    const struct program *p = s->frame.program;
    struct channel *c = replica_find(m, name);
    unsigned code = change_error(c, &p->code[first], n);
    if (code != 0) return code;
    for (uint32_t i = 0; i < n; i++)
        if (names_used_source(s, c, &p->code[first + i])) return 1934;
    if (!c->exists) {
        *c = (struct channel){.m = m, .exists = true, .gtid = !is_mysql(m), .retry_s = 60,
                              .tries_max = is_mysql(m) ? 10 : 0,
                              .heartbeat_us = m->now.slave_net_timeout_s * SIM_S / 2};
        MUST(TEXT_COPY(c->name, name));
    }
    bool keeps_relay = c->sql;
    for (uint32_t i = 0; i < n; i++) {
        const struct code *option = &p->code[first + i];
        change_one(c, option, &s->frame.literals->v[option->c]);
        keeps_relay |= option->a == CHANGE_RELAY_FILE || option->a == CHANGE_RELAY_POS;
    }
    if (!keeps_relay) relay_purge(c);
    c->heartbeats = 0;
    c->file_n = 0;
    c->file_pos = 4;
    c->io_errno = c->sql_errno = 0;
    c->io_error[0] = c->sql_error[0] = '\0';
    return 0;
}

/* --- life ------------------------------------------------------------------------------------------------------- */

/* MySQL reads Retrieved_Gtid_Set from the files again: 'lost_n' entries behind their end are no longer in it. */
static void keep_retrieved(struct channel *c, const struct channel *old, size_t lost_n)
{
    c->before = old->before;
    c->received = old->received;
    while (lost_n-- > 0) {
        const struct mysqld_trx *t = &c->relay.e[c->relay.n + lost_n].t;
        pos_set(&c->received, t->domain, t->server, t->seq - 1);
    }
    c->tries_max = old->tries_max;
    c->uuid_id = old->uuid_id;
    c->file_n = old->file_n;
    c->file_pos = old->file_pos;
}

/* The declaration and the relay log stay; the rest is forgotten. */
void replica_free(struct channel *c, bool power_lost)
{
    struct mysqld *m = c->m;
    struct channel kept = *c;
    struct relay *r = &kept.relay;
    size_t written_n = r->n;
    if (!c->exists) return;
    if (power_lost && r->synced < r->dropped + r->n) {
        size_t unsynced = r->dropped + r->n - r->synced;
        if (unsynced > r->n) unsynced = r->n;
        r->n -= (size_t)rng_below(&m->crash_rng, unsynced + 1);
        if (r->head > r->n) r->head = r->n;
        if (r->n < written_n && !r->is_torn) {
            r->is_torn = rng_chance(&m->crash_rng, 750000);
            r->whole_n = r->dropped + r->n;
        }
    }
    r->synced = r->dropped + r->n;
    r->space += RELAY_FILE_BYTES; /* A new file is begun at the next boot. */
    *c = (struct channel){.exists = true, .port = kept.port, .gtid = kept.gtid, .heartbeat_us = kept.heartbeat_us,
                          .retry_s = kept.retry_s, .source = kept.source, .relay = *r, .file_pos = 4, .m = m,
                          .uses_current_pos = kept.uses_current_pos};
    memcpy(c->name, kept.name, sizeof(c->name));
    memcpy(c->host, kept.host, sizeof(c->host));
    memcpy(c->user, kept.user, sizeof(c->user));
    memcpy(c->password, kept.password, sizeof(c->password));
    if (is_mysql(m)) keep_retrieved(c, &kept, written_n - r->n);
}

void replica_boot(struct mysqld *m, bool autostart)
{
    for (struct channel *c = m->channels; c < m->channels + CHANNELS_MAX; c++) {
        if (m->now.relay_log_recovery) relay_purge(c);
        if (c->exists && autostart) (void)replica_start_threads(c, true, true);
    }
}
