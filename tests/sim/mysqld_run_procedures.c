/* Stored procedures of a simulated MySQL. See mysqld_run.h.
 *
 * The model runs the very texts that Regent installs, so a fault in a guard shows here. A call switches the frame to
 * the program that has created the procedure. Failure modes: it is missing: 1305; it is dropped while it runs: it runs
 * to its end. */
#include <string.h>

#include "tests/sim/mysqld_run.h"

/* The procedure of that name, else the first free place. */
static struct procedure *find(struct mysqld *m, const char *name)
{
    struct procedure *p = m->procedures;
    while (p->name && strcmp(p->name, name) != 0) p++;
    MUST(p < &m->procedures[PROCEDURES_MAX - 1]);
    return p;
}

static void drop(struct procedure *p)
{
    literals_drop(p->literals);
    for (; p->name; p++) p[0] = p[1];
}

void mysqld_drop_procedures(struct mysqld *m, uint32_t which)
{
    for (unsigned i = PROCEDURES_MAX; i-- > 0;)
        if (which >> i & 1) drop(&m->procedures[i]);
}

static enum outcome change(struct session *s, const struct code *c, const char *name)
{
    struct frame *f = &s->frame;
    MUST(!s->log_bin); /* They are local; the model has no such transaction. */
    if (!run_is_due(s, fsync_us(s->m) + work_us(s->m, 200, 1000))) return WAITS;
    enum outcome outcome = before_write(s);
    if (outcome != GOES_ON) return outcome;
    struct procedure *p = find(s->m, name);
    if (c->a == ROUTINE_DROP) {
        drop(p);
        return next(s);
    }
    if (p->name) return run_fail(s, 1304, "PROCEDURE already exists");
    *p = (struct procedure){name, f->program, f->literals, f->pc};
    p->literals->refs++;
    f->pc = c->c - 1;
    return next(s);
}

static enum outcome call(struct session *s, const char *name, unsigned arguments_n)
{
    struct frame *f = &s->frame;
    const struct procedure *p = find(s->m, name);
    if (!p->name) return run_fail(s, 1305, "PROCEDURE does not exist");
    MUST(f->callers_n < CALLS_MAX && arguments_n <= LOCALS_MAX);
    struct caller *caller = &f->callers[f->callers_n++];
    *caller = (struct caller){f->program, f->literals, f->pc, f->statement_end, f->pending_error, {{0}}};
    memcpy(caller->locals, f->locals, sizeof(f->locals));
    while (arguments_n-- > 0) f->locals[arguments_n] = pop(f);
    if (strncmp(name, "guard_", strlen("guard_")) == 0) { /* For S3. */
        s->guard_token = (uint64_t)f->locals[0].number;
        s->guard_term = (uint64_t)f->locals[1].number;
    }
    f->program = p->program;
    f->literals = p->literals;
    f->literals->refs++;
    f->pc = p->pc;
    return next(s);
}

bool procedure_leave(struct frame *f)
{
    if (f->callers_n == 0) return false;
    const struct caller *caller = &f->callers[--f->callers_n];
    literals_drop(f->literals);
    f->program = caller->program;
    f->literals = caller->literals;
    f->pc = caller->pc;
    f->statement_end = caller->statement_end;
    f->pending_error = caller->pending_error;
    memcpy(f->locals, caller->locals, sizeof(f->locals));
    return true;
}

enum outcome perform_procedure(struct session *s, const struct code *c)
{
    const char *name = s->frame.program->names[c->b];
    if (c->a == ROUTINE_CALL) return call(s, name, c->c);
    if (c->a != ROUTINE_RETURN) return change(s, c, name);
    MUST(procedure_leave(&s->frame));
    return next(s);
}
