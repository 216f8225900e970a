/* Statements that change settings, sessions and the channel. See mysqld_run.h. */
#include "tests/sim/mysqld_run.h"

enum outcome perform_signal(struct session *s)
{
    struct value text = pop(&s->frame), code = pop(&s->frame);
    char copy[SERVER_ERROR_SIZE];
    (void)TEXT_COPY(copy, text.kind == VALUE_TEXT ? text.text : "Unhandled user-defined exception condition");
    return run_fail(s, (unsigned)code.number, copy);
}

enum outcome perform_kill(struct session *s, enum kill kill)
{
    if (!run_is_due(s, work_us(s->m, 5, 60))) return WAITS;
    uint64_t id = pop_number(&s->frame);
    struct session *other = session_find(s->m, id);
    if (other) session_kill(other, kill);
    else if (!replica_kill(s->m, id)) return run_fail(s, 1094, "Unknown thread id");
    return next(s);
}

void set_session(struct session *s, enum system name)
{
    int64_t n = pop(&s->frame).number;
    if (name == SYSTEM_SQL_LOG_BIN) s->log_bin = n != 0;
    if (name == SYSTEM_LOCK_WAIT) s->lock_wait_s = n == 0 && is_mysql(s->m) ? 1 : (uint32_t)n;
    if (name != SYSTEM_WAIT_TIMEOUT) return;
    s->wait_timeout_s = (uint32_t)n;
    sim_cancel(s->m->sim, &s->idle_event); /* It was set by the value before. */
}

static unsigned set_slave_pos(struct mysqld *m, const struct value *v)
{
    struct pos pos;
    for (unsigned i = 0; i < CHANNELS_MAX; i++)
        if (m->channels[i].io != IO_NO || m->channels[i].sql) return 1198;
    if (v->kind != VALUE_TEXT || !pos_parse(&pos, v->text)) return 1941;
    for (unsigned i = 0; i < pos.n; i++) {
        const struct gtid_domain *last = pos_find(&m->log.last, pos.d[i].domain);
        if (last && m->gtid_strict && last->seq > pos.d[i].seq) return 1947;
    }
    const struct gtid_domain *own = pos_find(&m->log.last, m->now.domain_id);
    if (m->gtid_strict && own && own->server == m->now.server_id && !pos_find(&pos, own->domain)) return 1948;
    m->log.base = m->log.applied = pos;
    for (size_t i = 0; i < m->log.n; i++) m->log.e[i].t.flags &= (uint8_t)~F_APPLIED; /* So it outlasts a boot. */
    return 0;
}

/* super_read_only alone is no change for S3: every leader lifts it around its writes, also before it has a guard. */
static enum outcome set_read_only(struct session *s, bool is_super, bool on)
{
    enum { STAGE_CHANGES = 2, STAGE_SUPER_ALONE };
    struct frame *f = &s->frame;
    if (f->stage == 1) {
        f->stage = is_super && (!on || s->m->read_only) ? STAGE_SUPER_ALONE : STAGE_CHANGES;
        s->sets_super = is_super;
        if (!read_only_begin(s, on)) return run_wait(s, WAIT_READ_ONLY, (int64_t)s->lock_wait_s * SIM_S);
    }
    if (s->timed_out) {
        s->timed_out = false;
        f->depth--;
        return run_fail(s, 1205, "Lock wait timeout exceeded; try restarting transaction");
    }
    f->depth--;
    if (f->stage == STAGE_SUPER_ALONE) return next(s);
    s->m->set_at_run_time[0] = true;
    mysqld_changed(s);
    return next(s);
}

enum outcome set_global(struct session *s, enum system name)
{
    struct mysqld *m = s->m;
    struct frame *f = &s->frame;
    struct value v = f->stack[f->depth - 1];
    if (s->account < ACCOUNT_CONTROL || s->account == ACCOUNT_CLIENT) return run_fail(s, 1227, "Access denied");
    if (!run_is_due(s, work_us(m, 20, 100))) return WAITS;
    if (name == SYSTEM_READ_ONLY || name == SYSTEM_SUPER_READ_ONLY)
        return set_read_only(s, name == SYSTEM_SUPER_READ_ONLY, value_is_true(&v));
    f->depth--;
    switch (name) {
    case SYSTEM_SOURCE_ENABLED: commit_enable(m, value_is_true(&v)); break;
    case SYSTEM_REPLICA_ENABLED:
        m->replica_flag = value_is_true(&v);
        m->set_at_run_time[1] = true;
        break;
    case SYSTEM_SOURCE_TIMEOUT: m->source_timeout_ms = (uint64_t)v.number; break;
    case SYSTEM_WAIT_POINT: MUST(v.kind == VALUE_TEXT && text_equal(v.text, "AFTER_SYNC")); break;
    case SYSTEM_WAIT_NO_SLAVE: m->wait_no_slave = value_is_true(&v); break;
    case SYSTEM_KILL_CONN: m->kill_conn_timeout_s = (uint32_t)v.number; break;
    case SYSTEM_NET_TIMEOUT: m->now.slave_net_timeout_s = (uint32_t)v.number; break;
    case SYSTEM_SYNC_BINLOG: m->now.sync_binlog = (uint32_t)v.number; break;
    case SYSTEM_FLUSH_LOG:
        if (!is_mysql(m) && s->account == ACCOUNT_CONTROL) return run_fail(s, 1227, "Access denied");
        m->now.flush_log = (uint32_t)v.number;
        break;
    case SYSTEM_WORKERS: break; /* The model has one applier. */
    case SYSTEM_STRICT: m->gtid_strict = value_is_true(&v); break;
    case SYSTEM_IGNORE_DUPLICATES: m->now.ignores_duplicates = value_is_true(&v); break;
    case SYSTEM_MAX_CONNECTIONS: m->now.max_connections = (unsigned)v.number; break;
    case SYSTEM_WAIT_COUNT: acks_require(m, (uint32_t)v.number); break;
    case SYSTEM_SLAVE_POS: case SYSTEM_PURGED: {
        unsigned code = name == SYSTEM_PURGED ? undo_set_purged(m, &v) : set_slave_pos(m, &v);
        if (code != 0) return run_fail(s, code, "the position cannot be set");
        break;
    }
    case SYSTEM_SERVER_ID: case SYSTEM_READ_ONLY: case SYSTEM_CURRENT_POS: case SYSTEM_BINLOG_POS: case SYSTEM_LOG_BIN:
    case SYSTEM_LOG_UPDATES: case SYSTEM_SYNC_RELAY: case SYSTEM_BINLOG_STATE:
    case SYSTEM_SQL_LOG_BIN: case SYSTEM_LOCK_WAIT: case SYSTEM_WAIT_TIMEOUT: case SYSTEM_SKIP_ERRORS:
    case SYSTEM_SKIP_NAMES: case SYSTEM_SKIP_MARKED: case SYSTEM_HAVE_SSL: case SYSTEM_IGNORED:
    case SYSTEM_SUPER_READ_ONLY: case SYSTEM_UUID: case SYSTEM_EXECUTED: case SYSTEM_OWNED: case SYSTEM_GTID_MODE:
    case SYSTEM_RELAY_RECOVERY: case SYSTEM_SCHEDULER: case SYSTEM_OFFLINE: case SYSTEM_DOMAIN:
    case SYSTEM_INCREMENT: case SYSTEM_OFFSET: case SYSTEM_EXEC_MODE:
        not_understood("a global variable that is not set in the model", "", "");
    }
    commit_look(m);
    mysqld_changed(s);
    return next(s);
}

/* The name of the channel that the statement is about, from the top of the stack. */
static const char *channel_name(const struct session *s)
{
    const struct value *name = &s->frame.stack[s->frame.depth - 1];
    bool names_all = name->kind == VALUE_NULL && is_mysql(s->m);
    bool is_default = name->kind == VALUE_NULL || name->text[0] == '\0';
    if (s->m->file.has_foreign && (!is_default || names_all)) {
        not_understood("a channel from outside of the cluster is touched", names_all ? "all channels" : name->text, "");
    }
    for (unsigned i = DEFAULT + 1; names_all && i < CHANNELS_MAX; i++)
        if (s->m->channels[i].exists) not_understood("a statement about all channels", s->m->channels[i].name, "");
    return is_default ? "" : name->text;
}

/* NULL: none has that name. */
static struct channel *find_channel(struct session *s)
{
    struct channel *c = replica_find(s->m, channel_name(s));
    return c->exists || c == &s->m->channels[DEFAULT] ? c : NULL;
}

static enum outcome fail_channel(struct session *s)
{
    return run_fail(s, is_mysql(s->m) ? 3074 : 1617, "There is no master connection of that name");
}

enum outcome perform_threads(struct session *s, enum op op, unsigned threads)
{
    struct frame *f = &s->frame;
    const struct value *name = &f->stack[f->depth - 1];
    /* The one exception: its receiver is restarted together with the cluster's (mysql/verbs/outside.c). */
    if (s->m->file.has_foreign && threads == THREAD_IO && name->kind != VALUE_NULL && name->text[0] != '\0') {
        f->depth--;
        return next(s);
    }
    struct channel *c = find_channel(s);
    if (!c) return fail_channel(s);
    int64_t us = op == OP_STOP ? work_us(s->m, 300, 3000) : work_us(s->m, 500, 3000) + 2 * fsync_us(s->m);
    if (!run_is_due(s, us)) return WAITS;
    if (op == OP_START) {
        unsigned code = replica_start_threads(c, threads & THREAD_IO, threads & THREAD_SQL);
        s->started = c;
        f->depth--;
        if (code != 0) return run_fail(s, code, "START SLAVE is not possible");
        mysqld_changed(s);
        return next(s);
    }
    f->stage++;
    if (!replica_stop(c, threads & THREAD_IO, threads & THREAD_SQL)) {
        s->wait = WAIT_REPLICA;
        return WAITS;
    }
    f->depth--;
    mysqld_changed(s);
    return next(s);
}

enum outcome perform_reset(struct session *s)
{
    struct channel *c = find_channel(s);
    if (!c) return fail_channel(s);
    if (!run_is_due(s, 4 * fsync_us(s->m) + work_us(s->m, 500, 2000))) return WAITS;
    s->frame.depth--;
    unsigned code = replica_reset_all(c);
    if (code != 0) return run_fail(s, code, "RESET SLAVE ALL is not possible while a thread runs");
    mysqld_changed(s);
    return next(s);
}

enum outcome perform_reset_master(struct session *s)
{
    if (!run_is_due(s, 4 * fsync_us(s->m))) return WAITS;
    undo_reset_log(s->m);
    mysqld_changed(s);
    return next(s);
}

enum outcome perform_change(struct session *s, unsigned n)
{
    struct frame *f = &s->frame;
    const char *name = channel_name(s);
    if (!run_is_due(s, 6 * fsync_us(s->m) + work_us(s->m, 500, 2000))) return WAITS;
    f->depth--;
    unsigned code = replica_change(s, name, f->pc + 1, n);
    if (code != 0) return run_fail(s, code, "CHANGE MASTER is not possible");
    mysqld_changed(s);
    f->pc += n;
    return next(s);
}

enum outcome perform_show_relay(struct session *s)
{
    struct frame *f = &s->frame;
    struct relay_page page = {.rows = pop_number(f)};
    page.skip = pop_number(f);
    page.pos = pop_number(f);
    struct value file = pop(f);
    if (file.kind == VALUE_TEXT) page.file = file.text;
    struct channel *c = find_channel(s);
    if (!c) return fail_channel(s);
    f->depth--;
    unsigned code = show_relay_log(s, c, &page);
    return code == 0 ? next(s) : run_fail(s, code, "Error when executing command SHOW BINLOG EVENTS");
}
