/* Performs programs: flow, errors, waits. See mysqld_program.h.
 *
 * session_run() performs operations until the program ends or one has to wait; then the operation is performed again,
 * with a higher frame.stage, when it is woken. What changes the server takes a moment before it acts, so that a freeze
 * or a kill may fall between a guard and what it guards, as it may in a real server. */
#include "tests/sim/mysqld_run.h"

/* --- errors ----------------------------------------------------------------------------------------------------- */

static bool handles(const struct frame *f, const struct handler *h, unsigned code)
{
    if (f->pc < h->from || f->pc >= h->to) return false;
    for (unsigned i = 0; i < h->codes_n; i++)
        if ((unsigned)f->literals->v[h->codes[i]].number == code) return true;
    return h->codes_n == 0;
}

static const struct handler *find_handler(const struct frame *f, unsigned code)
{
    const struct handler *best = NULL;
    for (unsigned i = 0; i < f->program->handlers_n; i++) {
        const struct handler *h = &f->program->handlers[i];
        if (handles(f, h, code) && (!best || h->from > best->from)) best = h;
    }
    return best;
}

enum outcome run_fail(struct session *s, unsigned code, const char *text)
{
    struct frame *f = &s->frame;
    const struct handler *best = find_handler(f, code);
    while (!best && procedure_leave(f)) best = find_handler(f, code);
    sim_cancel(s->m->sim, &s->event);
    s->wait = WAIT_NONE;
    s->reply->result.sets_n = f->sets_n; /* A set that was begun does not count. */
    f->stage = 0;
    f->depth = 0;
    if (best) {
        f->pending_error = best->is_exit ? code : 0;
        f->pc = best->is_exit ? best->target : f->statement_end;
        return HANDLED;
    }
    f->error = code;
    (void)TEXT_COPY(f->error_text, text);
    return ENDED;
}

/* --- waiting ---------------------------------------------------------------------------------------------------- */

static void on_event(void *arg)
{
    struct session *s = arg;
    s->event = 0;
    if (s->wait != WAIT_TIME) s->timed_out = true;
    if (s->wait == WAIT_READ_ONLY) read_only_abandon(s);
    session_run(s);
}

enum outcome run_wait(struct session *s, enum wait wait, int64_t timeout_us)
{
    s->wait = wait;
    s->timed_out = false;
    sim_cancel(s->m->sim, &s->event);
    if (timeout_us >= 0) s->event = sim_after(s->m->sim, s->m->node, timeout_us, on_event, s);
    return WAITS;
}

static void on_wake(void *arg)
{
    struct session *s = arg;
    s->wake = 0;
    if (s->is_by_hand) session_end(s);
    else if (s->is_busy) session_run(s);
}

void session_wake(struct session *s)
{
    if (s->wake == 0) s->wake = sim_after(s->m->sim, s->m->node, 0, on_wake, s);
}

bool run_is_due(struct session *s, int64_t us)
{
    struct frame *f = &s->frame;
    if (f->stage > 0) return true;
    f->stage = 1;
    (void)run_wait(s, WAIT_TIME, us);
    return false;
}

/* --- the machine ------------------------------------------------------------------------------------------------ */

static enum outcome goto_pc(struct session *s, uint32_t pc)
{
    s->frame.pc = pc;
    return GOES_ON;
}

static enum outcome perform_cursor(struct session *s, const struct code *c)
{
    struct frame *f = &s->frame;
    struct cursor *cursor = &f->cursors[c->a];
    if (c->op == OP_OPEN) {
        unsigned code = table_error(s->m, (enum table)c->b);
        if (code != 0) return run_fail(s, code, "Table doesn't exist");
        *cursor = (struct cursor){0, (uint8_t)c->b};
        f->aggregate[c->a] = (struct value){0};
    } else if (c->op == OP_NEXT) {
        if (!table_has_row(s->m, (enum table)cursor->table, cursor->row)) return goto_pc(s, c->c);
        cursor->row++;
    } else if (c->op == OP_COUNT) {
        f->aggregate[c->a] = number(f->aggregate[c->a].number + 1);
    } else if (c->op == OP_LIST) {
        struct value v = pop(f);
        list_add(s, &f->aggregate[c->a], &v);
    } else if (c->op == OP_MAX) {
        struct value v = pop(f);
        if (f->aggregate[c->a].kind == VALUE_NULL || value_compare(&v, &f->aggregate[c->a]) > 0) f->aggregate[c->a] = v;
    } else {
        /* COUNT of nothing is 0, MAX of nothing is NULL; OP_COUNT is not reached for nothing. */
        bool is_count = f->program->code[f->pc - 2].op == OP_COUNT;
        push(f, is_count ? number(f->aggregate[c->a].number) : f->aggregate[c->a]);
    }
    return next(s);
}

static enum outcome perform_loop(struct session *s, const struct code *c)
{
    struct frame *f = &s->frame;
    if (c->op == OP_LOOP_BEGIN) {
        f->loop_n = f->loop_i = 0;
    } else if (c->op == OP_LOOP_ADD) {
        MUST(f->loop_n < LOOP_IDS_MAX);
        f->loop_ids[f->loop_n++] = pop_number(f);
    } else {
        if (f->loop_i == f->loop_n) return goto_pc(s, c->c);
        f->loop_i++;
    }
    return next(s);
}

static enum outcome perform(struct session *s)
{ /* tidy: long-switch */
    struct frame *f = &s->frame;
    const struct code *c = &f->program->code[f->pc];
    if (perform_value(s, c)) return next(s);
    switch ((enum op)c->op) {
    case OP_CALL: return perform_call(s, (enum call)c->a, c->b);
    case OP_JUMP: return goto_pc(s, c->c);
    case OP_JUMP_UNLESS: {
        struct value v = pop(f);
        return value_is_true(&v) ? next(s) : goto_pc(s, c->c);
    }
    case OP_PROCEDURE: return perform_procedure(s, c);
    case OP_LIST:
    case OP_OPEN: case OP_NEXT: case OP_COUNT: case OP_MAX: case OP_TAKE_AGGREGATE: return perform_cursor(s, c);
    case OP_STATEMENT:
        f->statement_end = c->c;
        f->sets_n = s->reply->result.sets_n;
        return next(s);
    case OP_SET_GLOBAL: return set_global(s, (enum system)c->a);
    case OP_SIGNAL: return perform_signal(s);
    case OP_RESIGNAL: return run_fail(s, f->pending_error, "raised again");
    case OP_LOOP_BEGIN: case OP_LOOP_ADD: case OP_LOOP_NEXT: return perform_loop(s, c);
    case OP_KILL: return perform_kill(s, (enum kill)c->a);
    case OP_SET_BEGIN:
        begin_set(s, c->a, &f->program->names[c->c]);
        return next(s);
    case OP_ROW:
        add_row(s, c->a);
        return next(s);
    case OP_SET_OK:
        begin_set(s, 0, NULL);
        return next(s);
    case OP_SHOW_CHANNELS:
        show_channels(s);
        return next(s);
    case OP_SHOW_SESSIONS:
        show_sessions(s);
        return next(s);
    case OP_SHOW_RELAY: return perform_show_relay(s);
    case OP_SHOW_BINLOG:
        if (s->account == ACCOUNT_CLIENT) return run_fail(s, 1227, "Access denied");
        if (s->m->commits.logged.first) return run_wait(s, WAIT_TIME, 5 * SIM_MS);
        show_binlog(s);
        return next(s);
    case OP_STOP: case OP_START: return perform_threads(s, (enum op)c->op, c->a);
    case OP_UNTIL:
        MUST(pos_parse(&s->started->until, f->literals->v[c->c].text));
        return next(s);
    case OP_EMPTY: return perform_empty(s, c->a ? f->literals->v[c->c].text : NULL);
    case OP_RESET_ALL: return perform_reset(s);
    case OP_RESET_MASTER: return perform_reset_master(s);
    case OP_CHANGE: return perform_change(s, c->b);
    case OP_FENCE_UPDATE: return perform_fence_update(s);
    case OP_FENCE_INSERT: return perform_fence_insert(s);
    case OP_REIGN_INSERT: return perform_reign(s);
    case OP_WRITE: return perform_write(s);
    case OP_DDL: return perform_ddl(s, (enum ddl)c->a);
    case OP_ACCOUNT: return perform_account(s, f->literals->v[c->c].text, c->a != 0);
    case OP_FLUSH: return c->a ? perform_read_lock(s) : perform_flush(s);
    case OP_END: return ENDED;
    case OP_LITERAL: case OP_NULL: case OP_LOCAL: case OP_USER: case OP_SYSTEM: case OP_COLUMN: case OP_LOOP_VALUE:
    case OP_EQUAL: case OP_SAFE_EQUAL: case OP_NOT_EQUAL: case OP_LESS: case OP_GREATER: case OP_LESS_EQUAL:
    case OP_GREATER_EQUAL: case OP_ADD: case OP_SUBTRACT: case OP_AND: case OP_OR: case OP_NOT: case OP_IS_NULL:
    case OP_IN: case OP_IN_LITERALS: case OP_ROWS_COUNT: case OP_PRIVILEGES: case OP_DROP: case OP_SET_LOCAL:
    case OP_SET_USER: case OP_SET_SESSION: break;
    }
    MUST_NOT_REACH();
}

/* KILL is looked at where a statement begins and where one has waited for a lock; a commit and the end of a thread are
 * seen through. */
static bool is_ended_by_kill(struct session *s)
{
    const struct frame *f = &s->frame;
    if (s->kill == KILL_NONE) return false;
    bool is_between = f->program->code[f->pc].op == OP_STATEMENT || f->program->code[f->pc].op == OP_END;
    bool is_lock = s->wait == WAIT_LOCK || s->wait == WAIT_READ_ONLY || s->wait == WAIT_WRITE;
    return is_between || is_lock;
}

void session_run(struct session *s)
{
    enum outcome outcome = GOES_ON;
    while (outcome == GOES_ON || outcome == HANDLED) {
        if (is_ended_by_kill(s)) {
            bool is_done = s->frame.program->code[s->frame.pc].op == OP_END;
            if (s->wait == WAIT_READ_ONLY) read_only_abandon(s);
            if (!is_done && s->kill == KILL_ONE_QUERY) s->frame.error = 1317;
            break;
        }
        outcome = perform(s);
    }
    if (outcome == WAITS) return;
    sim_cancel(s->m->sim, &s->event);
    s->wait = WAIT_NONE;
    session_answer(s);
}
