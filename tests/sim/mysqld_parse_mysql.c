/* The parser: stored procedures, and other statements that only MySQL's module sends. See mysqld_parse.h. */
#include "tests/sim/mysqld_parse.h"

static uint32_t parse_procedure_name(struct parser *x)
{
    (void)parse_accept_all(x, "regent .");
    return parse_name(x, (x->t++)->text);
}

/* They are the first variables. Types are not looked at. */
static void parse_parameters(struct parser *x)
{
    parse_expect(x, "(");
    while (!parse_accept(x, ")")) {
        if (x->locals_n == LOCALS_MAX || !TEXT_COPY(x->locals[x->locals_n++], x->t->text)) parse_fail(x, "a parameter");
        for (int depth = 0; depth > 0 || (!parse_is(x, ")") && !parse_accept(x, ",")); x->t++) {
            if (x->t->kind == TOKEN_END) parse_fail(x, "the end of the parameters");
            depth += parse_is(x, "(") - parse_is(x, ")");
        }
    }
}

static void parse_procedure(struct parser *x)
{
    uint32_t name = parse_procedure_name(x), at = emit(x, OP_PROCEDURE, ROUTINE_CREATE, name, 0);
    parse_parameters(x);
    parse_expect_all(x, "SQL SECURITY");
    if (!parse_accept(x, "INVOKER")) parse_expect(x, "DEFINER");
    if (!parse_flow(x, false)) parse_fail(x, "the body of a procedure");
    emit(x, OP_PROCEDURE, ROUTINE_RETURN, name, 0);
    patch(x, at);
    x->locals_n = 0;
}

static void parse_call(struct parser *x)
{
    uint32_t name = parse_procedure_name(x), n = 0;
    parse_expect(x, "(");
    for (; !parse_accept(x, ")"); n++) {
        if (n > 0) parse_expect(x, ",");
        parse_expression(x);
    }
    emit(x, OP_PROCEDURE, ROUTINE_CALL, name, n);
}

static bool mentions(const struct parser *x, const char *words)
{
    for (struct parser look = *x; look.t->kind != TOKEN_END && !parse_is(&look, ";"); look.t++)
        if (parse_accept_all(&look, words)) return true;
    return false;
}

/* No rule of the model depends on scheduled events, foreign keys or former settings; parse_probe() reads the reigns.
 * Transactions arrive whole, so no applier waits within one. */
static bool skip_unread(struct parser *x)
{
    bool is_write = mentions(x, "regent . former");
    bool is_read = mentions(x, "AS events_known") || mentions(x, "INTO epochs FROM regent . reign") ||
                   mentions(x, "INTO has_half FROM") || mentions(x, "INTO threads_n") || mentions(x, "DO SLEEP") ||
                   mentions(x, "AS worker_channel") || mentions(x, "INNODB_TABLESTATS");
    if (!is_write && !is_read) return false;
    if (is_write) emit(x, OP_DDL, DDL_UNREAD, 0, 0);
    parse_skip(x);
    return true;
}

/* Behind the epochs: "2 AS procedures_version, 7 - COUNT(*) AS procedures_missing FROM ..." */
static void parse_probe(struct parser *x)
{
    emit(x, OP_USER, 0, 0, parse_name(x, "regent_cluster"));
    emit(x, OP_CALL, CALL_REIGN_EPOCHS, 1, 0);
    emit_one_cell(x, "reign_epochs");
    emit(x, OP_LITERAL, 0, 0, parse_literal(x, TOKEN_NUMBER));
    parse_expect_all(x, "AS procedures_version ,");
    emit_one_cell(x, "procedures_version");
    emit(x, OP_LITERAL, 0, 0, parse_literal(x, TOKEN_NUMBER));
    parse_expect(x, "-");
    parse_subquery(x, false);
    emit(x, OP_SUBTRACT, 0, 0, 0);
    emit_one_cell(x, "procedures_missing");
}

static void parse_empty(struct parser *x)
{
    emit(x, OP_EMPTY, 1, 0, parse_literal(x, TOKEN_TEXT));
    parse_expect_all(x, "; BEGIN ; COMMIT ; SET gtid_next = AUTOMATIC");
}

bool parse_mysql(struct parser *x)
{
    if (parse_accept_of(x, OF_MYSQL, "CREATE PROCEDURE")) parse_procedure(x);
    else if (parse_accept_of(x, OF_MYSQL, "DROP PROCEDURE IF EXISTS"))
        emit(x, OP_PROCEDURE, ROUTINE_DROP, parse_procedure_name(x), 0);
    else if (parse_accept_of(x, OF_MYSQL, "CALL")) parse_call(x);
    else if (parse_accept_of(x, OF_MYSQL, "SET gtid_next =")) parse_empty(x);
    else if (parse_accept_of(x, OF_MYSQL, "FLUSH ENGINE LOGS")) emit(x, OP_EMPTY, 0, 0, 0);
    else if (parse_accept_of(x, OF_MYSQL, "SELECT epochs AS reign_epochs ,")) parse_probe(x);
    else return parse_accept_all(x, "SET NAMES utf8mb4 COLLATE utf8mb4_general_ci") || skip_unread(x);
    return true;
}
