/* Values, functions and result sets of programs. See mysqld_run.h. */
#include <stdlib.h>
#include <string.h>

#include "tests/sim/mysqld_run.h"

struct value number(int64_t n)
{
    return (struct value){VALUE_NUMBER, 0, n, NULL};
}

struct value text_value(const char *text)
{
    return (struct value){VALUE_TEXT, 0, 0, text};
}

static __int128 millionths(const struct value *v)
{
    if (v->kind == VALUE_TEXT) return (__int128)strtoll(v->text, NULL, 10) * 1000000;
    return v->decimals ? (__int128)v->number : (__int128)v->number * 1000000;
}

bool value_is_true(const struct value *v)
{
    return v->kind != VALUE_NULL && millionths(v) != 0;
}

int value_compare(const struct value *a, const struct value *b)
{
    if (a->kind == VALUE_TEXT && b->kind == VALUE_TEXT) return strcasecmp(a->text, b->text);
    __int128 x = millionths(a), y = millionths(b);
    return x < y ? -1 : x > y;
}

static bool are_equal(const struct value *a, const struct value *b)
{
    if (a->kind == VALUE_TEXT && b->kind == VALUE_TEXT) return db_is_name(a->text, b->text);
    return value_compare(a, b) == 0;
}

static void perform_comparison(struct frame *f, enum op op)
{
    struct value b = pop(f), a = pop(f);
    bool has_null = a.kind == VALUE_NULL || b.kind == VALUE_NULL;
    if (op == OP_SAFE_EQUAL) {
        push(f, number(has_null ? a.kind == b.kind : are_equal(&a, &b)));
        return;
    }
    if (has_null) {
        push(f, (struct value){0});
        return;
    }
    int c = op == OP_EQUAL ? !are_equal(&a, &b) : value_compare(&a, &b);
    bool is = op == OP_EQUAL ? c == 0 : op == OP_NOT_EQUAL ? c != 0 : op == OP_LESS ? c < 0 : op == OP_GREATER ? c > 0
              : op == OP_LESS_EQUAL ? c <= 0 : c >= 0;
    push(f, number(is));
}

static void perform_sum(struct frame *f, bool is_plus)
{
    struct value b = pop(f), a = pop(f);
    if (a.kind == VALUE_NULL || b.kind == VALUE_NULL) {
        push(f, (struct value){0});
        return;
    }
    __int128 x = millionths(&a), y = millionths(&b), sum = is_plus ? x + y : x - y;
    bool has_fraction = a.decimals || b.decimals;
    push(f, (struct value){VALUE_NUMBER, has_fraction ? 6 : 0, (int64_t)(has_fraction ? sum : sum / 1000000), NULL});
}

static void perform_logic(struct frame *f, enum op op)
{
    struct value b = pop(f), a = pop(f);
    bool is_a = value_is_true(&a), is_b = value_is_true(&b);
    bool has_null = a.kind == VALUE_NULL || b.kind == VALUE_NULL;
    bool is = op == OP_AND ? is_a && is_b : is_a || is_b;
    bool has_false = (a.kind != VALUE_NULL && !is_a) || (b.kind != VALUE_NULL && !is_b);
    bool is_known = !has_null || (op == OP_OR ? is : has_false);
    push(f, is_known ? number(is) : (struct value){0});
}

/* The value on the stack among others, which are taken from it when they lie there. */
static void perform_in(struct frame *f, const struct value *values, unsigned n, bool on_stack)
{
    bool found = false;
    if (on_stack) f->depth -= n;
    MUST(f->depth > 0);
    struct value v = pop(f);
    for (unsigned i = 0; i < n && !found && v.kind != VALUE_NULL; i++)
        found = values[i].kind != VALUE_NULL && are_equal(&v, &values[i]);
    push(f, v.kind == VALUE_NULL ? v : number(found));
}

char *reply_text(struct session *s, size_t size)
{
    return arena_alloc(&s->reply->arena, size);
}

const char *text_of_number(struct session *s, const struct value *v)
{
    static const char *const small[] = {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"};
    char digits[32];
    unsigned n = sizeof(digits);
    if (v->decimals == 0 && v->number >= 0 && v->number < (int64_t)ARRAY_LEN(small)) return small[v->number];
    bool is_negative = v->number < 0 && v->kind == VALUE_NUMBER;
    uint64_t left = is_negative ? (uint64_t)0 - (uint64_t)v->number : (uint64_t)v->number;
    unsigned decimals = v->decimals;
    digits[--n] = '\0';
    do {
        digits[--n] = (char)('0' + left % 10);
        left /= 10;
        if (decimals > 0 && --decimals == 0) digits[--n] = '.';
    } while (left > 0 || decimals > 0 || digits[n] == '.');
    if (is_negative) digits[--n] = '-';
    char *to = reply_text(s, sizeof(digits) - n);
    memcpy(to, &digits[n], sizeof(digits) - n);
    return to;
}

const char *value_text(struct session *s, const struct value *v)
{
    if (v->kind == VALUE_NULL) return NULL;
    if (v->kind != VALUE_TEXT) return text_of_number(s, v);
    size_t size = strlen(v->text) + 1;
    return memcpy(reply_text(s, size), v->text, size);
}

static struct value concatenated(struct session *s, const struct value *v, unsigned n)
{
    char room[SERVER_ERROR_SIZE];
    struct text t = TEXT_ON(room);
    for (unsigned i = 0; i < n; i++) {
        if (v[i].kind == VALUE_NULL) return (struct value){0};
        text_add(&t, value_text(s, &v[i]));
    }
    struct value all = text_value(room);
    return text_value(value_text(s, &all));
}

static struct value current_user(struct session *s)
{
    struct value v[] = {text_value(s->user), text_value("@%")};
    return concatenated(s, v, 2);
}

/* Such locks are not kept: here no session is listed under a definer. */
static bool is_probe_mark(const char *name)
{
    return strstr(name, "regent.probe.") != NULL;
}

static struct value used_lock(const struct session *s, const char *name)
{
    const struct session *owner = is_probe_mark(name) ? NULL : lock_owner(s->m, name);
    return owner ? number((int64_t)owner->id) : (struct value){0};
}

static struct value give_lock(struct session *s, const char *name)
{
    const struct session *owner = lock_owner(s->m, name);
    lock_release(s, name);
    return owner ? number(owner == s) : (struct value){0};
}

static enum outcome get_lock(struct session *s, const struct value *v, unsigned n)
{
    struct frame *f = &s->frame;
    bool is_taken = is_probe_mark(v[0].text) || lock_take(s, v[0].text);
    int64_t timeout_s = n > 1 ? v[1].number : 0;
    if (!is_taken && timeout_s > 0 && !s->timed_out) {
        if (f->stage++ > 0) return WAITS; /* Woken, and another was first: the time-out runs on. */
        return run_wait(s, WAIT_LOCK, timeout_s * SIM_S);
    }
    s->timed_out = false;
    f->depth -= n;
    push(f, number(is_taken));
    return next(s);
}

static struct value greatest(const struct value *v)
{
    if (v[0].kind == VALUE_NULL || v[1].kind == VALUE_NULL) return (struct value){0};
    return value_compare(&v[0], &v[1]) >= 0 ? v[0] : v[1];
}

/* LEFT, LENGTH, SUBSTRING; SUBSTRING_INDEX of the first item; LIKE of a prefix. */
static struct value of_text(struct session *s, enum call call, const struct value *v)
{
    if (v[0].kind == VALUE_NULL) return v[0];
    const char *text = v[0].kind == VALUE_TEXT ? v[0].text : text_of_number(s, &v[0]);
    if (call == CALL_LENGTH) return number((int64_t)strlen(text));
    if (call == CALL_LIKE) {
        size_t n = strlen(v[1].text) - 1;
        MUST(strchr(v[1].text, '%') == &v[1].text[n]);
        return number(strncasecmp(text, v[1].text, n) == 0);
    }
    MUST(call != CALL_SUBSTRING_INDEX || v[2].number == 1);
    if (call == CALL_SUBSTRING) text += strnlen(text, (size_t)v[1].number - 1);
    size_t n = call == CALL_SUBSTRING_INDEX ? strcspn(text, v[1].text)
                                            : strnlen(text, (size_t)v[call == CALL_LEFT ? 1 : 2].number);
    char *to = memcpy(reply_text(s, n + 1), text, n);
    to[n] = '\0';
    return text_value(to);
}

void list_add(struct session *s, struct value *list, const struct value *item)
{
    const char *before = list->kind == VALUE_NULL ? "" : list->text, *added = value_text(s, item);
    size_t size = strlen(before) + strlen(added) + 2;
    char *room = reply_text(s, size);
    struct text t = text_on(room, size);
    text_addf(&t, "%s%s%s", before, list->kind == VALUE_NULL ? "" : ",", added);
    *list = text_value(room);
}

static struct value reign_epochs(struct session *s, const struct value *cluster)
{
    char *room = reply_text(s, REIGNS_TEXT_SIZE);
    struct text t = text_on(room, REIGNS_TEXT_SIZE);
    log_add_reigns(&s->m->log, cluster->kind == VALUE_TEXT ? cluster->text : NULL, &t);
    MUST(!t.cut);
    return text_value(room);
}

enum outcome perform_call(struct session *s, enum call call, unsigned n)
{
    struct frame *f = &s->frame;
    struct value result = {0};
    unsigned taken = call == CALL_CONSTANT ? 0 : n;
    MUST(f->depth >= taken);
    const struct value *v = &f->stack[f->depth - taken];
    switch (call) {
    case CALL_NOW: result = number(sim_wall(s->m->sim, s->m->node).us / SIM_S); break;
    case CALL_NOW_MICRO: result = (struct value){VALUE_NUMBER, 6, sim_wall(s->m->sim, s->m->node).us, NULL}; break;
    case CALL_CONNECTION_ID: result = number((int64_t)s->id); break;
    case CALL_IS_USED_LOCK: result = used_lock(s, v[0].text); break;
    case CALL_GET_LOCK: return get_lock(s, v, n);
    case CALL_RELEASE_LOCK: result = give_lock(s, v[0].text); break;
    case CALL_RELEASE_ALL_LOCKS: lock_release_all(s); break; /* Nothing reads the count. */
    case CALL_IFNULL: result = v[0].kind == VALUE_NULL ? v[1] : v[0]; break;
    case CALL_GREATEST: result = greatest(v); break;
    case CALL_VERSION: result = text_value(s->m->now.version); break;
    case CALL_CURRENT_USER: result = current_user(s); break;
    case CALL_CONCAT: result = concatenated(s, v, n); break;
    case CALL_LEFT: case CALL_LENGTH: case CALL_SUBSTRING: case CALL_SUBSTRING_INDEX:
    case CALL_LIKE: result = of_text(s, call, v); break;
    case CALL_REIGN_EPOCHS: result = reign_epochs(s, v); break;
    case CALL_CONSTANT: result = number(n); break;
    }
    f->depth -= taken;
    push(f, result);
    return next(s);
}

/* The privileges of docs/reference/accounts.md that the account lacks: NULL, or a list. */
__attribute__((noinline)) /* Its large frame is not for every operation. */
static void perform_privileges(struct session *s, unsigned n, uint32_t first)
{
    static const char *const granted[] = {"RELOAD", "PROCESS", "CONNECTION ADMIN", "READ_ONLY ADMIN", "BINLOG ADMIN",
                                          "REPLICATION MASTER ADMIN", "REPLICATION SLAVE ADMIN", "SLAVE MONITOR",
                                          "BINLOG REPLAY", "CREATE USER", NULL};
    static const char *const granted_on_mysql[] = {"RELOAD", "PROCESS", "REPLICATION CLIENT", "CONNECTION_ADMIN",
                                                   "SYSTEM_USER", "SYSTEM_VARIABLES_ADMIN", "REPLICATION_SLAVE_ADMIN",
                                                   "EVENT", "BINLOG_ADMIN", "CREATE USER", NULL};
    struct frame *f = &s->frame;
    char missing[SERVER_ERROR_SIZE];
    struct text t = TEXT_ON(missing);
    for (unsigned i = 0; i < n; i++) {
        const char *wanted = f->literals->v[first + i].text;
        bool is_granted = false;
        for (const char *const *g = is_mysql(s->m) ? granted_on_mysql : granted; *g; g++)
            is_granted = is_granted || text_equal(*g, wanted);
        if (!is_granted || s->account < ACCOUNT_CONTROL || s->account == ACCOUNT_CLIENT)
            text_addf(&t, "%s%s", t.len ? "," : "", wanted);
    }
    struct value v = text_value(missing);
    push(f, t.len ? text_value(value_text(s, &v)) : (struct value){0});
}

static struct user_variable *user_variable(struct session *s, const char *name)
{
    for (unsigned i = 0; i < USER_VARS_MAX; i++) {
        if (s->vars[i].name[0] == '\0') (void)TEXT_COPY(s->vars[i].name, name);
        if (text_equal(s->vars[i].name, name)) return &s->vars[i];
    }
    MUST_NOT_REACH();
}

/* Its text outlives the request. */
static void set_user_variable(struct user_variable *variable, struct value v)
{
    char *text = v.kind == VALUE_TEXT ? strdup(v.text) : NULL;
    MUST(text || v.kind != VALUE_TEXT);
    free(variable->text);
    variable->value = v;
    variable->value.text = variable->text = text;
}

/* --- sets ------------------------------------------------------------------------------------------------------- */

struct db_set *reply_set(struct session *s)
{
    struct db_result *r = &s->reply->result;
    db_result_add(r, &(struct db_set){.columns_n = 1});
    MUST(!r->cut);
    if (s->frame.sets_n >= r->sets_n) s->frame.sets_n = (uint16_t)(r->sets_n - 1); /* Earlier OKs were dropped. */
    return &r->sets[r->sets_n - 1];
}

void begin_set(struct session *s, unsigned columns_n, const char *const *names)
{
    *reply_set(s) = (struct db_set){.columns_n = (uint16_t)columns_n, .names = names};
    s->frame.rows_room = 0;
}

void add_row(struct session *s, unsigned columns_n)
{
    struct frame *f = &s->frame;
    struct db_set *set = &s->reply->result.sets[s->reply->result.sets_n - 1];
    const char **cells = (const char **)(uintptr_t)set->cells;
    if (set->rows_n == f->rows_room) {
        f->rows_room = f->rows_room ? f->rows_room * 2 : 2;
        MUST(f->rows_room <= DB_ROWS_MAX);
        cells = arena_alloc(&s->reply->arena, (size_t)f->rows_room * columns_n * sizeof(*cells));
        if (set->rows_n > 0) memcpy(cells, set->cells, (size_t)set->rows_n * columns_n * sizeof(*cells));
        set->cells = cells;
    }
    MUST(f->depth >= columns_n);
    f->depth -= columns_n;
    for (unsigned c = 0; c < columns_n; c++)
        cells[(size_t)set->rows_n * columns_n + c] = value_text(s, &f->stack[f->depth + c]);
    set->rows_n++;
}

/* --- operations --------------------------------------------------------------------------------------------------- */

bool perform_value(struct session *s, const struct code *c)
{
    struct frame *f = &s->frame;
    switch ((enum op)c->op) {
    case OP_LITERAL: push(f, f->literals->v[c->c]); return true;
    case OP_NULL: push(f, (struct value){0}); return true;
    case OP_LOCAL: push(f, f->locals[c->a]); return true;
    case OP_USER: push(f, user_variable(s, f->program->names[c->c])->value); return true;
    case OP_SYSTEM: push(f, system_value(s, (enum system)c->a)); return true;
    case OP_COLUMN:
        push(f, table_cell(s, (enum table)f->cursors[c->a].table, f->cursors[c->a].row - 1, (enum column)c->b));
        return true;
    case OP_LOOP_VALUE: push(f, number((int64_t)f->loop_ids[f->loop_i - 1])); return true;
    case OP_EQUAL: case OP_SAFE_EQUAL: case OP_NOT_EQUAL: case OP_LESS: case OP_GREATER: case OP_LESS_EQUAL:
    case OP_GREATER_EQUAL: perform_comparison(f, (enum op)c->op); return true;
    case OP_ADD: case OP_SUBTRACT: perform_sum(f, c->op == OP_ADD); return true;
    case OP_AND: case OP_OR: perform_logic(f, (enum op)c->op); return true;
    case OP_NOT: {
        struct value v = pop(f);
        push(f, v.kind == VALUE_NULL ? v : number(!value_is_true(&v)));
        return true;
    }
    case OP_IS_NULL: push(f, number(pop(f).kind == VALUE_NULL)); return true;
    case OP_IN: perform_in(f, &f->stack[f->depth - c->b], c->b, true); return true;
    case OP_IN_LITERALS: perform_in(f, &f->literals->v[c->c], c->b, false); return true;
    case OP_ROWS_COUNT: push(f, number((int64_t)s->m->log.visible_n)); return true;
    case OP_PRIVILEGES: perform_privileges(s, c->b, c->c); return true;
    case OP_DROP: f->depth--; return true;
    case OP_SET_LOCAL: f->locals[c->a] = pop(f); return true;
    case OP_SET_USER: set_user_variable(user_variable(s, f->program->names[c->c]), pop(f)); return true;
    case OP_SET_SESSION: set_session(s, (enum system)c->a); return true;
    case OP_ACCOUNT: case OP_PROCEDURE: case OP_LIST:
    case OP_CALL: case OP_JUMP: case OP_JUMP_UNLESS: case OP_OPEN: case OP_NEXT: case OP_COUNT: case OP_MAX:
    case OP_TAKE_AGGREGATE: case OP_STATEMENT: case OP_SET_GLOBAL: case OP_SIGNAL: case OP_RESIGNAL: case OP_LOOP_BEGIN:
    case OP_LOOP_ADD: case OP_LOOP_NEXT: case OP_KILL: case OP_SET_BEGIN: case OP_ROW: case OP_SET_OK:
    case OP_SHOW_CHANNELS: case OP_SHOW_RELAY: case OP_SHOW_BINLOG: case OP_SHOW_SESSIONS:
    case OP_STOP: case OP_START: case OP_RESET_ALL: case OP_RESET_MASTER: case OP_CHANGE:
    case OP_UNTIL: case OP_EMPTY:
    case OP_FENCE_UPDATE: case OP_FENCE_INSERT: case OP_REIGN_INSERT: case OP_WRITE: case OP_DDL: case OP_FLUSH:
    case OP_END: break;
    }
    return false;
}
