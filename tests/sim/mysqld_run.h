/* What the files that perform programs share. Private to mysqld_run*.c. */
#ifndef REGENT_TESTS_SIM_MYSQLD_RUN_H
#define REGENT_TESTS_SIM_MYSQLD_RUN_H

#include <stdlib.h>

#include "tests/sim/mysqld_program.h"

enum outcome { GOES_ON, WAITS, ENDED, HANDLED /* An error, by a handler of the text. */ };

static inline void push(struct frame *f, struct value v)
{
    MUST(f->depth < STACK_MAX);
    f->stack[f->depth++] = v;
}

static inline struct value pop(struct frame *f)
{
    MUST(f->depth > 0);
    return f->stack[--f->depth];
}

static inline uint64_t pop_number(struct frame *f)
{
    struct value v = pop(f);
    return v.kind == VALUE_TEXT ? strtoull(v.text, NULL, 10) : (uint64_t)v.number;
}

static inline enum outcome next(struct session *s)
{
    if (s->event != 0) sim_cancel(s->m->sim, &s->event);
    s->frame.stage = 0;
    s->frame.pc++;
    s->wait = WAIT_NONE;
    return GOES_ON;
}

/* The innermost handler takes the error; without one the text ends here. */
enum outcome run_fail(struct session *s, unsigned code, const char *text);
/* A negative time-out is none. */
enum outcome run_wait(struct session *s, enum wait wait, int64_t timeout_us);
/* The moment before a change. True once it has passed. */
bool run_is_due(struct session *s, int64_t us);

/* mysqld_run_values.c. perform_value() returns false for an operation that may wait or jump. */
bool perform_value(struct session *s, const struct code *c);
enum outcome perform_call(struct session *s, enum call call, unsigned n);
void begin_set(struct session *s, unsigned columns_n, const char *const *names);
void add_row(struct session *s, unsigned columns_n);
const char *value_text(struct session *s, const struct value *v);
int value_compare(const struct value *a, const struct value *b);
void list_add(struct session *s, struct value *list, const struct value *item); /* GROUP_CONCAT */

/* mysqld_run_admin.c */
enum outcome perform_signal(struct session *s);
enum outcome perform_kill(struct session *s, enum kill kill);
void set_session(struct session *s, enum system name);
enum outcome set_global(struct session *s, enum system name);
enum outcome perform_threads(struct session *s, enum op op, unsigned threads);
enum outcome perform_reset(struct session *s);
enum outcome perform_reset_master(struct session *s);
enum outcome perform_change(struct session *s, unsigned n);
enum outcome perform_show_relay(struct session *s);

/* mysqld_run_writes.c */
enum outcome perform_write(struct session *s);
enum outcome perform_reign(struct session *s);
enum outcome perform_fence_update(struct session *s);
enum outcome perform_fence_insert(struct session *s);
enum outcome perform_ddl(struct session *s, enum ddl ddl);
enum outcome perform_empty(struct session *s, const char *gtid); /* NULL: the next one. */
enum outcome perform_flush(struct session *s);
enum outcome perform_read_lock(struct session *s);
enum outcome perform_account(struct session *s, const char *user, bool is_lock);
/* Before a write: read_only, and one that is being switched on. Returns GOES_ON when it may write. */
enum outcome before_write(struct session *s);

/* mysqld_run_procedures.c */
enum outcome perform_procedure(struct session *s, const struct code *c);

#endif
