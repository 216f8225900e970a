/* Statements that write, or lock writers out. See mysqld_run.h. */
#include "tests/sim/mysqld_run.h"

static bool may_write_read_only(const struct session *s)
{
    return s->account == ACCOUNT_CONTROL || s->account == ACCOUNT_ROOT;
}

enum outcome before_write(struct session *s)
{
    struct mysqld *m = s->m;
    if (m->super_read_only) return run_fail(s, 1290, "The MySQL server is running with the --super-read-only option");
    if (m->read_only && !may_write_read_only(s))
        return run_fail(s, 1290, "The server is running with the --read-only option");
    if (!m->read_locker && (!m->read_only_waiter || m->read_only_waiter == s)) return GOES_ON;
    if (s->timed_out) {
        s->timed_out = false;
        return run_fail(s, 1205, "Lock wait timeout exceeded; try restarting transaction");
    }
    if (s->wait == WAIT_WRITE) return WAITS;
    return run_wait(s, WAIT_WRITE, (int64_t)s->lock_wait_s * SIM_S);
}

static enum outcome perform_commit(struct session *s, const struct mysqld_trx *t)
{
    struct frame *f = &s->frame;
    if (f->stage < 2) {
        enum outcome outcome = before_write(s);
        if (outcome != GOES_ON) return outcome;
        sim_cancel(s->m->sim, &s->event);
        f->stage = 2;
        s->wait = WAIT_COMMIT;
        commit_begin(s->m, s, t);
        return WAITS;
    }
    return next(s);
}

static struct mysqld_trx new_trx(const struct session *s, enum mysqld_trx_kind kind, uint64_t id, uint64_t token)
{
    return (struct mysqld_trx){.domain = s->m->now.domain_id, .server = s->m->now.server_id, .id = id, .token = token,
                               .kind = (uint8_t)kind};
}

/* A row that another transaction has written and not committed yet is waited for, as InnoDB does. */
static enum outcome check_row(struct session *s, uint64_t id, bool *is_fine)
{
    size_t at = log_find_row(&s->m->log, id);
    *is_fine = at == SIZE_MAX;
    if (*is_fine) return GOES_ON;
    bool is_waiting = at != LOG_UNLOGGED && !(s->m->log.e[at].t.flags & F_ENGINE);
    if (!is_waiting) return run_fail(s, 1062, "Duplicate entry for key 'PRIMARY'");
    int64_t now = sim_now_us(s->m->sim);
    if (s->waited_us == 0) s->waited_us = now;
    if (now - s->waited_us < 50 * SIM_S) return run_wait(s, WAIT_TIME, 20 * SIM_MS);
    s->waited_us = 0;
    return run_fail(s, 1205, "Lock wait timeout exceeded; try restarting transaction");
}

enum outcome perform_write(struct session *s)
{
    struct frame *f = &s->frame;
    uint64_t id = (uint64_t)f->stack[f->depth - 1].number;
    if (f->stage < 2) {
        if (!run_is_due(s, work_us(s->m, 30, 150))) return WAITS;
        bool is_fine;
        enum outcome outcome = check_row(s, id, &is_fine);
        if (!is_fine) return outcome;
        s->waited_us = 0;
    }
    struct mysqld_trx t = new_trx(s, MYSQLD_TRX_WRITE, id, 0);
    enum outcome outcome = perform_commit(s, &t);
    if (outcome == GOES_ON) f->depth--;
    return outcome;
}

enum outcome perform_reign(struct session *s)
{
    struct frame *f = &s->frame;
    if (f->stage == 0 && !s->m->has_reign) return run_fail(s, 1146, "Table 'regent.reign' doesn't exist");
    if (!run_is_due(s, work_us(s->m, 30, 150))) return WAITS;
    struct mysqld_trx t = new_trx(s, MYSQLD_TRX_REIGN, (uint64_t)f->stack[f->depth - 2].number,
                                  (uint64_t)f->stack[f->depth - 1].number);
    (void)TEXT_COPY(t.cluster, f->stack[f->depth - 3].text);
    enum outcome outcome = perform_commit(s, &t);
    if (outcome == GOES_ON) f->depth -= 3;
    return outcome;
}

/* The fence row is local: nothing of it may be in the binlog. A server whose row was logged would spread it. */
static enum outcome before_fence(struct session *s)
{
    MUST(!s->log_bin); /* Production never writes it with the binlog on; the model has no such transaction. */
    if (!s->m->has_fence) return run_fail(s, 1146, "Table 'regent.fence' doesn't exist");
    return before_write(s);
}

enum outcome perform_fence_update(struct session *s)
{
    struct frame *f = &s->frame;
    if (!run_is_due(s, fsync_us(s->m) + work_us(s->m, 20, 100))) return WAITS;
    enum outcome outcome = before_fence(s);
    if (outcome != GOES_ON) return outcome;
    uint64_t epoch = pop_number(f), term = pop_number(f), token = pop_number(f);
    if (!s->m->has_fence_row) return next(s);
    s->m->fence.token = token;
    s->m->fence.term = term;
    if (epoch > s->m->fence.epoch) s->m->fence.epoch = epoch;
    s->guard_token = token;
    s->guard_term = term;
    mysqld_changed(s);
    return next(s);
}

enum outcome perform_fence_insert(struct session *s)
{
    struct frame *f = &s->frame;
    if (!run_is_due(s, fsync_us(s->m) + work_us(s->m, 20, 100))) return WAITS;
    enum outcome outcome = before_fence(s);
    if (outcome != GOES_ON) return outcome;
    uint64_t epoch = pop_number(f), token = pop_number(f);
    struct value identity = pop(f);
    if (s->m->has_fence_row) return next(s); /* INSERT IGNORE */
    s->m->has_fence_row = true;
    s->m->fence = (struct mysqld_fence){.token = token, .epoch = epoch};
    (void)TEXT_COPY(s->m->fence.identity, identity.text);
    mysqld_changed(s);
    return next(s);
}

static unsigned make(struct mysqld *m, enum ddl ddl, bool *is_new)
{
    bool *what = ddl == DDL_SCHEMA || ddl == DDL_SCHEMA_IF ? &m->has_schema
                 : ddl == DDL_FENCE || ddl == DDL_FENCE_IF ? &m->has_fence
                 : ddl == DDL_REIGN_IF ? &m->has_reign : &m->has_term;
    *is_new = !*what;
    if (!*is_new) return ddl == DDL_SCHEMA ? 1007 : ddl == DDL_FENCE ? 1050 : 0;
    if (what != &m->has_schema && !m->has_schema) return 1049;
    if (what == &m->has_term && !m->has_fence) return 1146;
    *what = true;
    if (what == &m->has_fence) m->has_term = true;
    return 0;
}

/* DDL is logged also when it changes nothing ("IF NOT EXISTS"), and then waits for an ack like any commit. */
enum outcome perform_ddl(struct session *s, enum ddl ddl)
{
    struct frame *f = &s->frame;
    if (f->stage < 2) {
        if (!run_is_due(s, 3 * fsync_us(s->m) + work_us(s->m, 200, 1000))) return WAITS;
        enum outcome outcome = before_write(s);
        if (outcome != GOES_ON) return outcome;
        bool is_new;
        unsigned code = ddl == DDL_UNREAD ? 0 : make(s->m, ddl, &is_new);
        if (code != 0) return run_fail(s, code, "DDL is not possible");
        if (!s->log_bin) return next(s);
    }
    struct mysqld_trx t = new_trx(s, MYSQLD_TRX_SCHEMA, (uint64_t)ddl, 0);
    return perform_commit(s, &t);
}

enum outcome perform_empty(struct session *s, const char *gtid)
{
    struct mysqld_trx t = new_trx(s, MYSQLD_TRX_NO_ROWS, 0, 0);
    struct pos before, pos;
    if (gtid == NULL) return perform_commit(s, &t);
    MUST(set_parse(&before, &pos, gtid) && pos.n == 1);
    t.domain = pos.d[0].domain;
    t.server = pos.d[0].server;
    t.seq = pos.d[0].seq;
    return s->frame.stage < 2 && pos_has(&s->m->log.last, &t) ? next(s) : perform_commit(s, &t);
}

/* FLUSH BINARY LOGS holds later commits back, and waits for those that are logged, which may wait for an ack. */
enum outcome perform_flush(struct session *s)
{
    if (!run_is_due(s, fsync_us(s->m))) return WAITS;
    if (s->frame.stage == 1) commit_rotate(s->m);
    s->frame.stage = 2;
    return s->m->commits.is_rotating ? run_wait(s, WAIT_TIME, 5 * SIM_MS) : next(s);
}

/* The lock ends with its session. */
enum outcome perform_read_lock(struct session *s)
{
    if (!run_is_due(s, work_us(s->m, 100, 500))) return WAITS;
    s->m->read_locker = s;
    return s->m->commits.active_n > 0 && s->kill == KILL_NONE ? run_wait(s, WAIT_TIME, SIM_MS) : next(s);
}

/* Never logged. Sessions of a locked account stay. */
enum outcome perform_account(struct session *s, const char *user, bool is_lock)
{
    if (!run_is_due(s, fsync_us(s->m))) return WAITS;
    enum outcome outcome = is_mysql(s->m) ? before_write(s) : GOES_ON;
    if (outcome != GOES_ON) return outcome;
    unsigned at = account_find_lock(s->m, user);
    if (at == LOCKED_USERS_MAX) at = account_find_lock(s->m, "");
    MUST(at < LOCKED_USERS_MAX);
    (void)TEXT_COPY(s->m->locked_users[at], is_lock ? user : "");
    return next(s);
}
