/* The parser, part two: statements. See mysqld_private.h, mysqld_program.h. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mysql/mariadb/events.h"
#include "mysql/mariadb/reigns.h"
#include "mysql/mysql/reigns.h"
#include "tests/sim/mysqld_parse.h"

void parse_skip(struct parser *x)
{
    while (x->t->kind != TOKEN_END && !parse_is(x, ";")) x->t++;
}

/* --- SELECT ----------------------------------------------------------------------------------------------------- */

/* "SELECT 'A' AS p UNION SELECT 'B' ...": the privileges that a verb needs. The rest of that statement is always the
 * same; it is compared word by word. */
void parse_privileges(struct parser *x)
{
    static const struct token *rest;
    if (!rest) {
        rest = tokens_of(") AS needed WHERE p NOT IN (SELECT PRIVILEGE_TYPE FROM information_schema.USER_PRIVILEGES"
                         " WHERE GRANTEE = CONCAT('''', LEFT(CURRENT_USER(), LENGTH(CURRENT_USER()) -"
                         " LENGTH(SUBSTRING_INDEX(CURRENT_USER(), '@', -1)) - 1), '''@''',"
                         " SUBSTRING_INDEX(CURRENT_USER(), '@', -1), ''''))");
    }
    unsigned n = 0, first = 0;
    parse_expect_all(x, "FROM (");
    do {
        parse_expect(x, "SELECT");
        unsigned literal = parse_literal(x, TOKEN_TEXT);
        if (n++ == 0) first = literal;
        (void)parse_accept_all(x, "AS p");
    } while (parse_accept(x, "UNION"));
    for (const struct token *t = rest; t->kind != TOKEN_END; t++, x->t++)
        if (t->kind != x->t->kind || strcmp(t->text, x->t->text) != 0) parse_fail(x, "the check of privileges");
    emit(x, OP_PRIVILEGES, 0, n, first);
}

/* Items up to FROM, INTO or the end. Returns how many; their names go to 'names'. */
static unsigned parse_items(struct parser *x, uint32_t *names, unsigned room)
{
    unsigned n = 0;
    do {
        const char *name = x->t->kind == TOKEN_NUMBER || x->t->kind == TOKEN_TEXT ? "literal" : x->t->text;
        if (parse_accept_all(x, "COUNT ( * )")) emit(x, OP_ROWS_COUNT, 0, 0, 0);
        else parse_expression(x);
        if (parse_accept(x, "AS")) name = (x->t++)->text;
        if (n == room) parse_fail(x, "too many columns");
        names[n++] = parse_name(x, name);
    } while (parse_accept(x, ","));
    return n;
}

static void emit_set_begin(struct parser *x, const uint32_t *names, unsigned n, uint32_t at)
{
    /* The names of a set lie together. */
    struct program *p = x->p;
    uint32_t first = p->names_n;
    for (unsigned i = 0; i < n; i++) {
        p->names = realloc(p->names, (p->names_n + 1) * sizeof(*p->names));
        MUST(p->names);
        p->names_room = p->names_n + 1;
        p->names[p->names_n] = p->names[names[i]];
        p->names_n++;
    }
    p->code[at].a = (uint8_t)n;
    p->code[at].c = first;
}

void emit_one_cell(struct parser *x, const char *column)
{
    uint32_t name = parse_name(x, column), begin = emit(x, OP_SET_BEGIN, 0, 0, 0);
    emit(x, OP_ROW, 1, 0, 0);
    emit_set_begin(x, &name, 1, begin);
}

static void parse_into(struct parser *x, int *locals, unsigned *n)
{
    *n = 0;
    do {
        int local = parse_local(x, x->t->text);
        if (local < 0 || *n == LOCALS_MAX) parse_fail(x, "a variable");
        locals[(*n)++] = local;
        x->t++;
    } while (parse_accept(x, ","));
}

/* Of the clients' table: "COUNT(*), ... FROM t.t", "id FROM t.t WHERE id = 5" is not needed. */
static void parse_select_rows(struct parser *x, uint32_t begin)
{
    uint32_t names[32];
    unsigned n = parse_items(x, names, ARRAY_LEN(names));
    parse_expect(x, "FROM");
    parse_rows_name(x);
    emit(x, OP_ROW, n, 0, 0);
    emit_set_begin(x, names, n, begin);
}

/* Rows of a virtual table, as a set or into variables. */
static void parse_select_table(struct parser *x, const struct token *from, uint32_t begin)
{
    const struct token *items = x->t;
    uint32_t names[32];
    int locals[LOCALS_MAX];
    unsigned locals_n = 0;
    unsigned cursor = x->scopes_n;
    x->t = from;
    uint32_t next = parse_from(x);
    const struct token *end = x->t;
    x->t = items;
    bool is_count = parse_accept_all(x, "COUNT ( * )"), is_max = !is_count && parse_accept_all(x, "MAX (");
    unsigned n = 1;
    if (is_count || is_max) {
        names[0] = parse_name(x, is_count ? "COUNT" : "MAX");
        if (is_max) parse_expression(x);
        if (is_max) parse_expect(x, ")");
        emit(x, is_max ? OP_MAX : OP_COUNT, cursor, 0, 0);
        emit(x, OP_JUMP, 0, 0, next);
        patch(x, next);
        emit(x, OP_TAKE_AGGREGATE, cursor, 0, 0);
        emit(x, OP_ROW, 1, 0, 0);
    } else {
        n = parse_items(x, names, ARRAY_LEN(names));
        if (parse_accept(x, "INTO")) parse_into(x, locals, &locals_n);
        for (unsigned i = locals_n; i-- > 0;) emit(x, OP_SET_LOCAL, (unsigned)locals[i], 0, 0);
        if (locals_n == 0) emit(x, OP_ROW, n, 0, 0);
        if (locals_n == 0) emit(x, OP_JUMP, 0, 0, next);
        patch(x, next);
    }
    if (x->t != from || (locals_n > 0 && locals_n != n)) parse_fail(x, "the columns");
    x->t = end;
    x->scopes_n--;
    if (locals_n == 0) emit_set_begin(x, names, n, begin);
    else x->p->code[begin].op = OP_JUMP, x->p->code[begin].c = begin + 1;
}

static void parse_select(struct parser *x)
{
    const struct token *from = parse_find_from(x);
    if (parse_accept_all(x, "GROUP_CONCAT ( p ) INTO")) {
        const struct token *into = x->t++;
        parse_privileges(x);
        if (into->kind == TOKEN_USER) emit(x, OP_SET_USER, 0, 0, parse_name(x, into->text));
        else emit(x, OP_SET_LOCAL, (unsigned)parse_local(x, into->text), 0, 0);
        return;
    }
    uint32_t begin = emit(x, OP_SET_BEGIN, 0, 0, 0);
    if (from) {
        struct parser look = *x;
        look.t = from + 1;
        if (parse_is_rows(&look)) parse_select_rows(x, begin);
        else parse_select_table(x, from, begin);
        return;
    }
    uint32_t names[32];
    unsigned n = parse_items(x, names, ARRAY_LEN(names));
    emit(x, OP_ROW, n, 0, 0);
    emit_set_begin(x, names, n, begin);
}

/* The searches of holder.c and inspect.c in mysql/, up to their end. No client of the model keeps a lock
 * or a transaction beyond its statement, so they find none. */
static void parse_holder(struct parser *x, const char *column)
{
    uint32_t name = parse_name(x, column), begin = emit(x, OP_SET_BEGIN, 0, 0, 0);
    parse_skip(x);
    emit_set_begin(x, &name, 1, begin);
}

/* --- SET, IF, FOR, DECLARE, SIGNAL ------------------------------------------------------------------------------ */

static void parse_assignment(struct parser *x)
{
    bool is_global = parse_accept(x, "GLOBAL"), is_session = !is_global && parse_accept(x, "SESSION");
    const struct token *name = x->t++;
    int local = name->kind == TOKEN_WORD && !is_global && !is_session ? parse_local(x, name->text) : -1;
    parse_expect(x, "=");
    bool is_word = x->t->kind == TOKEN_WORD && (parse_is(x, "ON") || parse_is(x, "OFF"));
    if (is_word) emit(x, OP_CALL, CALL_CONSTANT, parse_is(x, "ON"), 0), x->t++;
    else parse_expression(x);
    if (name->kind == TOKEN_USER) emit(x, OP_SET_USER, 0, 0, parse_name(x, name->text));
    else if (local >= 0) emit(x, OP_SET_LOCAL, (unsigned)local, 0, 0);
    else emit(x, is_global ? OP_SET_GLOBAL : OP_SET_SESSION, (unsigned)parse_system(x, name->text), 0, 0);
}

static void parse_if(struct parser *x)
{
    parse_expression(x);
    parse_expect(x, "THEN");
    uint32_t otherwise = emit(x, OP_JUMP_UNLESS, 0, 0, 0);
    parse_statements(x, false);
    if (parse_accept(x, "ELSEIF")) {
        uint32_t end = emit(x, OP_JUMP, 0, 0, 0);
        patch(x, otherwise);
        parse_if(x);
        patch(x, end);
        return;
    }
    parse_expect_all(x, "END IF");
    patch(x, otherwise);
}

static void parse_while(struct parser *x)
{
    uint32_t again = x->p->n;
    parse_expression(x);
    parse_expect(x, "DO");
    uint32_t done = emit(x, OP_JUMP_UNLESS, 0, 0, 0);
    parse_statements(x, false);
    parse_expect_all(x, "END WHILE");
    emit(x, OP_JUMP, 0, 0, again);
    patch(x, done);
}

/* From FROM on: the ids of the rows, of those only for which the condition of ORDER BY is 'is_late' when it has one. */
static void parse_loop_rows(struct parser *x, bool is_late)
{
    unsigned cursor = x->scopes_n;
    uint32_t next = parse_from(x);
    if (parse_accept_all(x, "ORDER BY")) {
        parse_expression(x);
        if (!is_late) emit(x, OP_NOT, 0, 0, 0);
        emit(x, OP_JUMP_UNLESS, 0, 0, next);
    }
    emit(x, OP_COLUMN, cursor, COLUMN_ID, 0);
    emit(x, OP_LOOP_ADD, 0, 0, 0);
    emit(x, OP_JUMP, 0, 0, next);
    patch(x, next);
    x->scopes_n--;
}

static void parse_for(struct parser *x)
{
    if (x->loop[0] != '\0' || !TEXT_COPY(x->loop, x->t->text)) parse_fail(x, "a loop in a loop");
    x->t++;
    parse_expect_all(x, "IN ( SELECT ID");
    emit(x, OP_LOOP_BEGIN, 0, 0, 0);
    const struct token *from = x->t;
    struct parser look = *x;
    look.t++; /* Behind FROM: up to ')', and ORDER when it has one. */
    while (look.t->kind != TOKEN_END && !parse_is(&look, "DO") && !parse_is(&look, "ORDER")) look.t++;
    parse_loop_rows(x, false);
    if (parse_is(&look, "ORDER")) { /* BY a condition: first those for which it is false. */
        x->t = from;
        parse_loop_rows(x, true);
    }
    parse_expect_all(x, ") DO");
    uint32_t again = emit(x, OP_LOOP_NEXT, 0, 0, 0);
    parse_statements(x, false);
    parse_expect_all(x, "END FOR");
    emit(x, OP_JUMP, 0, 0, again);
    patch(x, again);
    x->loop[0] = '\0';
}

static void parse_handler(struct parser *x, bool is_exit, uint32_t *exit_body)
{
    struct program *p = x->p;
    MUST(p->handlers_n < HANDLERS_MAX);
    struct handler *h = &p->handlers[p->handlers_n++];
    *h = (struct handler){.is_exit = is_exit};
    parse_expect_all(x, "HANDLER FOR");
    if (!parse_accept(x, "SQLEXCEPTION")) {
        do {
            MUST(h->codes_n < HANDLER_CODES_MAX);
            h->codes[h->codes_n++] = parse_literal(x, TOKEN_NUMBER);
        } while (parse_accept(x, ","));
    }
    uint32_t over = emit(x, OP_JUMP, 0, 0, 0);
    h->target = p->n;
    parse_expect(x, "BEGIN");
    unsigned before = p->handlers_n;
    parse_statements(x, false);
    MUST(p->handlers_n == before);
    parse_expect(x, "END");
    *exit_body = emit(x, OP_JUMP, 0, 0, 0); /* To the end of the block: patched there. */
    patch(x, over);
    h->from = p->n;
}

static void parse_variables(struct parser *x)
{
    unsigned first = x->locals_n;
    do {
        if (x->locals_n == LOCALS_MAX || !TEXT_COPY(x->locals[x->locals_n], x->t->text)) parse_fail(x, "a variable");
        x->locals_n++;
        x->t++;
    } while (parse_accept(x, ","));
    while (!parse_is(x, "DEFAULT") && !parse_is(x, ";")) x->t++; /* The type. */
    bool has_default = parse_accept(x, "DEFAULT");
    const struct token *value = x->t;
    for (unsigned i = first; i < x->locals_n; i++) {
        x->t = value;
        if (has_default) parse_expression(x);
        else emit(x, OP_NULL, 0, 0, 0);
        emit(x, OP_SET_LOCAL, i, 0, 0);
    }
}

/* Behind BEGIN, up to its END. */
static void parse_block(struct parser *x)
{
    struct program *p = x->p;
    unsigned handlers = p->handlers_n, locals = x->locals_n;
    uint32_t bodies[HANDLERS_MAX];
    while (parse_accept(x, "DECLARE")) {
        bool is_exit = parse_accept(x, "EXIT");
        uint32_t body = 0;
        if (is_exit || parse_accept(x, "CONTINUE")) {
            parse_handler(x, is_exit, &body);
            bodies[p->handlers_n - 1] = body;
        } else {
            parse_variables(x);
        }
        parse_expect(x, ";");
    }
    unsigned declared = p->handlers_n;
    parse_statements(x, false);
    parse_expect(x, "END");
    for (unsigned i = handlers; i < declared; i++) {
        p->handlers[i].to = p->n;
        patch(x, bodies[i]);
    }
    x->locals_n = locals;
}

static void parse_signal(struct parser *x)
{
    parse_expect(x, "SQLSTATE");
    (void)parse_literal(x, TOKEN_TEXT);
    parse_expect_all(x, "SET MYSQL_ERRNO =");
    parse_expression(x);
    if (parse_accept(x, ",")) {
        parse_expect_all(x, "MESSAGE_TEXT =");
        parse_expression(x);
    } else {
        emit(x, OP_NULL, 0, 0, 0);
    }
    emit(x, OP_SIGNAL, 0, 0, 0);
}

/* --- writing ---------------------------------------------------------------------------------------------------- */

static void parse_update(struct parser *x)
{
    parse_expect_all(x, "regent . fence SET token =");
    parse_expression(x);
    parse_expect_all(x, ", term =");
    parse_expression(x);
    parse_expect_all(x, ", epoch = GREATEST ( epoch ,");
    parse_expression(x);
    parse_expect_all(x, ") WHERE id =");
    (void)parse_literal(x, TOKEN_NUMBER);
    emit(x, OP_FENCE_UPDATE, 0, 0, 0);
}

static void parse_insert(struct parser *x)
{
    if (parse_accept_all(x, "IGNORE INTO regent . fence ( id , identity , token , epoch ) VALUES (")) {
        (void)parse_literal(x, TOKEN_NUMBER);
        for (int i = 0; i < 3; i++) {
            parse_expect(x, ",");
            parse_expression(x);
        }
        parse_expect(x, ")");
        emit(x, OP_FENCE_INSERT, 0, 0, 0);
    } else if (parse_accept_all(x, "INTO regent . reign ( cluster , epoch , master , token , at ) VALUES (")) {
        emit(x, OP_LITERAL, 0, 0, parse_literal(x, TOKEN_TEXT));
        parse_expect(x, ",");
        parse_expression(x);
        parse_expect(x, ",");
        (void)parse_literal(x, TOKEN_TEXT);
        parse_expect(x, ",");
        parse_expression(x);
        if (!parse_accept_all(x, ", NOW (")) parse_expect_all(x, ", SYSDATE (");
        (void)parse_literal(x, TOKEN_NUMBER);
        parse_expect_all(x, ") )");
        emit(x, OP_REIGN_INSERT, 0, 0, 0);
    } else {
        parse_expect(x, "INTO");
        parse_rows_name(x);
        parse_expect_all(x, "VALUES (");
        emit(x, OP_LITERAL, 0, 0, parse_literal(x, TOKEN_NUMBER));
        while (parse_accept(x, ",")) x->t++; /* Further columns are not looked at. */
        parse_expect(x, ")");
        emit(x, OP_WRITE, 0, 0, 0);
    }
}

static const struct token *emit_table(struct parser *x, enum ddl ddl, const struct token *columns)
{
    emit(x, OP_DDL, ddl, 0, 0);
    return columns;
}

static void parse_account(struct parser *x)
{
    uint32_t user = parse_literal(x, TOKEN_TEXT);
    bool is_lock = parse_accept_all(x, "ACCOUNT LOCK");
    if (!is_lock) parse_expect_all(x, "ACCOUNT UNLOCK");
    emit(x, OP_ACCOUNT, is_lock, 0, user);
}

static void parse_create(struct parser *x)
{
    static const struct token *fence, *reign, *undone;
    if (!fence) {
        fence = tokens_of("(id TINYINT UNSIGNED NOT NULL PRIMARY KEY, identity VARCHAR(63) CHARACTER SET ascii COLLATE"
                          " ascii_bin NOT NULL, token BIGINT UNSIGNED NOT NULL, epoch BIGINT UNSIGNED NOT NULL, term"
                          " BIGINT UNSIGNED NOT NULL DEFAULT 0) ENGINE=InnoDB");
        reign = tokens_of("(id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY, cluster VARCHAR(63) NOT NULL, epoch"
                          " BIGINT UNSIGNED NOT NULL, master VARCHAR(63) NOT NULL, token BIGINT UNSIGNED NOT NULL, at"
                          " DATETIME(6) NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4");
        undone = tokens_of("(id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY, at DATETIME(6) NOT NULL,"
                           " after_position TEXT NOT NULL, until_position TEXT NOT NULL, events LONGBLOB NOT NULL)"
                           " ENGINE=InnoDB DEFAULT CHARSET=utf8mb4");
    }
    const struct token *rest = NULL;
    if (parse_accept_all(x, "DATABASE IF NOT EXISTS regent")) emit(x, OP_DDL, DDL_SCHEMA_IF, 0, 0);
    else if (parse_accept_all(x, "DATABASE regent")) emit(x, OP_DDL, DDL_SCHEMA, 0, 0);
    else if (parse_accept_all(x, "TABLE IF NOT EXISTS regent . fence")) rest = emit_table(x, DDL_FENCE_IF, fence);
    else if (parse_accept_all(x, "TABLE regent . fence")) rest = emit_table(x, DDL_FENCE, fence);
    else if (parse_accept_all(x, "TABLE IF NOT EXISTS regent . reign")) rest = emit_table(x, DDL_REIGN_IF, reign);
    else if (parse_accept_all(x, "TABLE IF NOT EXISTS regent . undone")) rest = undone; /* Nothing reads it. */
    else parse_fail(x, "CREATE");
    for (const struct token *t = rest; t && t->kind != TOKEN_END; t++, x->t++)
        if (t->kind != x->t->kind || strcasecmp(t->text, x->t->text) != 0) parse_fail(x, "the table's columns");
}

/* --- all -------------------------------------------------------------------------------------------------------- */

/* Parts of the probe that are replaced as a whole. The model has no scheduled events. */
static bool parse_replaced(struct parser *x)
{
    static struct {
        const char *asked_text, *answer_text;
        const struct token *asked, *answer;
    } parts[] = {
        /* No numbers: a literal here would stand for one of the statement that runs. */
        {events_probe, "SELECT NULL AS events_unknown", NULL, NULL},
        {reigns_probe, "SELECT REIGN_EPOCHS(@regent_cluster) AS reign_epochs", NULL, NULL},
        {MY_REIGNS_QUESTION, "", NULL, NULL}, /* No simulated operator drops regent.fence before the adoption. */
    };
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        if (!parts[i].asked) parts[i].asked = tokens_of(parts[i].asked_text);
        if (!parts[i].answer) parts[i].answer = tokens_of(parts[i].answer_text);
        const struct token *t = x->t, *a = parts[i].asked;
        while (a->kind != TOKEN_END && a->kind == t->kind && strcmp(a->text, t->text) == 0) a++, t++;
        if (a->kind != TOKEN_END) continue;
        x->t = parts[i].answer + 1; /* Behind SELECT. */
        if (parts[i].answer->kind != TOKEN_END) parse_select(x);
        x->t = t - 1; /* At ';'. */
        return true;
    }
    return false;
}

/* The table regent.former is only read when a cluster is removed, which no simulated operator does. */
static bool skip_former(struct parser *x)
{
    if (!parse_accept(x, "keep_former")) return false;
    while (x->t->kind != TOKEN_END && !parse_accept_all(x, "END keep_former")) x->t++;
    return true;
}

bool parse_flow(struct parser *x, bool is_top)
{
    if (parse_replaced(x) || skip_former(x)) return true;
    if (parse_accept(x, "IF")) {
        parse_if(x);
    } else if (parse_accept(x, "WHILE")) {
        parse_while(x);
    } else if (parse_accept_of(x, OF_MARIADB, "FOR")) {
        parse_for(x);
    } else if (parse_accept_of(x, OF_MARIADB, "BEGIN NOT ATOMIC") || (!is_top && parse_accept(x, "BEGIN"))) {
        parse_block(x);
        if (is_top) emit(x, OP_SET_OK, 0, 0, 0);
    } else {
        return false;
    }
    return true;
}

static void parse_simple(struct parser *x)
{
    if (parse_accept_either(x, "SELECT h . ID AS holder_id", "SELECT ID AS holder_id")) {
        parse_holder(x, "holder_id");
    } else if (parse_accept_all(x, "SELECT ID AS blocker_id")) {
        parse_holder(x, "blocker_id");
    } else if (parse_accept_all(x, "SELECT ID AS client_id")) { /* A simulated transaction is one statement. */
        parse_holder(x, "client_id");
    } else if (parse_accept_all(x, "FLUSH TABLES WITH READ LOCK")) {
        emit(x, OP_FLUSH, 1, 0, 0);
    } else if (parse_accept(x, "SELECT")) {
        parse_select(x);
    } else if (parse_accept_all(x, "ROLLBACK AND NO CHAIN NO RELEASE") ||
               parse_accept_all(x, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ , READ WRITE")) {
        /* Sessions here begin without a transaction, and with these settings. */
    } else if (parse_accept_all(x, "EXECUTE IMMEDIATE")) {
        (void)parse_literal(x, TOKEN_TEXT); /* The probe's test of the binary log, which never fails here. */
    } else if (parse_accept(x, "SET")) {
        do parse_assignment(x);
        while (parse_accept(x, ","));
    } else if (parse_accept(x, "SIGNAL")) {
        parse_signal(x);
    } else if (parse_accept(x, "RESIGNAL")) {
        emit(x, OP_RESIGNAL, 0, 0, 0);
    } else if (parse_accept(x, "KILL")) {
        bool is_query = parse_accept(x, "QUERY");
        if (!is_query) (void)parse_accept(x, "CONNECTION");
        parse_expression(x);
        emit(x, OP_KILL, is_query ? KILL_ONE_QUERY : KILL_SESSION, 0, 0);
    } else if (parse_accept_all(x, "SHOW PROCESSLIST")) {
        emit(x, OP_SHOW_SESSIONS, 0, 0, 0);
    } else if (parse_accept(x, "UPDATE")) {
        parse_update(x);
    } else if (parse_accept(x, "INSERT")) {
        parse_insert(x);
    } else if (parse_accept_all(x, "ALTER USER")) {
        parse_account(x);
    } else if (parse_accept(x, "CREATE")) {
        parse_create(x);
    } else if (parse_accept_all(x, "ALTER TABLE regent . fence ADD COLUMN IF NOT EXISTS term BIGINT UNSIGNED NOT NULL"
                                   " DEFAULT")) {
        (void)parse_literal(x, TOKEN_NUMBER);
        emit(x, OP_DDL, DDL_TERM, 0, 0);
    } else if (parse_accept_all(x, "FLUSH NO_WRITE_TO_BINLOG ENGINE LOGS , BINARY LOGS")) {
        emit(x, OP_FLUSH, 0, 0, 0);
    } else if (parse_accept_all(x, "FLUSH NO_WRITE_TO_BINLOG BINARY LOGS")) {
        emit(x, OP_FLUSH, 0, 0, 0);
    } else {
        parse_fail(x, "a statement");
    }
}

static bool makes_a_set(const struct token *t)
{
    return t->kind == TOKEN_WORD && (strcasecmp(t->text, "SELECT") == 0 || strcasecmp(t->text, "SHOW") == 0);
}

/* Not answered: a simulated transaction has one row, and needs the disk only at its commit. */
static bool parse_open_rows(struct parser *x)
{
    if (parse_accept_all(x, "SELECT VARIABLE_NAME AS sync_name")) {
        while (x->t->kind != TOKEN_END && !parse_is(x, ";")) x->t++;
        return true;
    }
    return parse_accept_all(x, "SELECT SUM ( trx_rows_modified ) AS open_rows FROM information_schema . INNODB_TRX");
}

/* Without effect: simulated accounts have all their grants, and no decision rests on the list of readers. */
static bool parse_readers(struct parser *x)
{
    if (parse_accept_all(x, "IF CURRENT_ROLE ( ) IS NULL THEN SET ROLE NONE ; END IF")) return true;
    if (!parse_accept_all(x, "SELECT ID AS reader_id")) return false;
    while (x->t->kind != TOKEN_END && !parse_is(x, ";")) x->t++;
    return true;
}

void parse_statements(struct parser *x, bool is_top)
{
    while (x->t->kind != TOKEN_END && !parse_is(x, "END") && !parse_is(x, "ELSEIF")) {
        bool needs_ok = is_top && !makes_a_set(x->t);
        if (!parse_open_rows(x) && !parse_readers(x) && !parse_flow(x, is_top)) {
            uint32_t at = emit(x, OP_STATEMENT, 0, 0, 0);
            if (!parse_mysql(x) && !parse_replication(x)) parse_simple(x);
            patch(x, at);
            if (needs_ok) emit(x, OP_SET_OK, 0, 0, 0);
        }
        if (!parse_accept(x, ";") && !(is_top && x->t->kind == TOKEN_END)) parse_fail(x, ";");
    }
}

const struct program *program_parse(const struct token *tokens, const char *sql)
{
    struct program *p = calloc(1, sizeof(*p));
    MUST(p);
    p->guard_token = p->guard_term = -1;
    struct parser x = {.t = tokens, .sql = sql, .p = p};
    parse_statements(&x, true);
    if (x.t->kind != TOKEN_END) parse_fail(&x, "the end");
    emit(&x, OP_END, 0, 0, 0);
    return p;
}
