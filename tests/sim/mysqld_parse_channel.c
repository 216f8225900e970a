/* The parser: statements about the channel and the binlog, in the words of both flavours. See mysqld_parse.h. */
#include "tests/sim/mysqld_parse.h"

/* MariaDB's name of the channel, or none. */
static uint32_t parse_channel(struct parser *x)
{
    if (x->t->kind != TOKEN_TEXT) return emit(x, OP_NULL, 0, 0, 0);
    parse_note_words(x, OF_MARIADB, "the name of a connection");
    return emit(x, OP_LITERAL, 0, 0, (x->t++)->literal);
}

/* MySQL names it at the end; 'at' is where parse_channel() has left a place. */
static void parse_for_channel(struct parser *x, uint32_t at)
{
    if (!parse_accept_of(x, OF_MYSQL, "FOR CHANNEL")) return;
    x->p->code[at] = (struct code){.op = OP_LITERAL, .c = parse_literal(x, TOKEN_TEXT)};
}

static void parse_threads(struct parser *x, enum op op)
{
    uint32_t name = parse_channel(x);
    if (op == OP_RESET_ALL) parse_expect(x, "ALL");
    unsigned threads = parse_accept(x, "IO_THREAD") ? THREAD_IO : parse_accept(x, "SQL_THREAD") ? THREAD_SQL : 3;
    emit(x, op, threads, 0, 0);
    if (parse_accept_of(x, OF_MARIADB, "UNTIL master_gtid_pos =")) {
        emit(x, OP_UNTIL, 0, 0, parse_literal(x, TOKEN_TEXT));
    }
    parse_for_channel(x, name);
}

static enum change parse_option(struct parser *x)
{
    static const struct { const char *mariadb, *mysql; enum change change; } options[] = {
        {"MASTER_HOST", "SOURCE_HOST", CHANGE_HOST}, {"MASTER_PORT", "SOURCE_PORT", CHANGE_PORT},
        {"MASTER_USER", "SOURCE_USER", CHANGE_USER}, {"MASTER_PASSWORD", "SOURCE_PASSWORD", CHANGE_PASSWORD},
        {"MASTER_HEARTBEAT_PERIOD", "SOURCE_HEARTBEAT_PERIOD", CHANGE_HEARTBEAT},
        {"MASTER_CONNECT_RETRY", "SOURCE_CONNECT_RETRY", CHANGE_RETRY},
        {"MASTER_DELAY", "SOURCE_DELAY", CHANGE_DELAY}, {"MASTER_SSL", "SOURCE_SSL", CHANGE_IGNORED},
        {"MASTER_USE_GTID", NULL, CHANGE_GTID},
        {"RELAY_LOG_FILE", NULL, CHANGE_RELAY_FILE}, {"RELAY_LOG_POS", NULL, CHANGE_RELAY_POS},
        {"MASTER_LOG_FILE", NULL, CHANGE_IGNORED}, {"MASTER_LOG_POS", NULL, CHANGE_IGNORED},
        {NULL, "SOURCE_AUTO_POSITION", CHANGE_AUTO_POSITION}, {NULL, "SOURCE_RETRY_COUNT", CHANGE_TRIES},
        {NULL, "GET_SOURCE_PUBLIC_KEY", CHANGE_IGNORED}, {NULL, "SOURCE_PUBLIC_KEY_PATH", CHANGE_IGNORED}};
    for (size_t i = 0; i < ARRAY_LEN(options); i++) {
        if (options[i].mariadb && parse_accept_of(x, OF_MARIADB, options[i].mariadb)) return options[i].change;
        if (options[i].mysql && parse_accept_of(x, OF_MYSQL, options[i].mysql)) return options[i].change;
    }
    parse_fail(x, "an option of the channel");
}

static void parse_change(struct parser *x)
{
    uint32_t name = parse_channel(x);
    parse_expect(x, "TO");
    uint32_t at = emit(x, OP_CHANGE, 0, 0, 0);
    do {
        enum change change = parse_option(x);
        uint32_t literal = 0;
        parse_expect(x, "=");
        if (change != CHANGE_GTID) literal = parse_literal(x, x->t->kind == TOKEN_TEXT ? TOKEN_TEXT : TOKEN_NUMBER);
        else if (parse_accept(x, "no")) change = CHANGE_NO_GTID;
        else if (parse_accept(x, "current_pos")) change = CHANGE_CURRENT_POS;
        else parse_expect(x, "slave_pos");
        emit(x, OP_END, change, 0, literal);
        x->p->code[at].b++;
    } while (parse_accept(x, ","));
    parse_for_channel(x, name);
}

/* SHOW RELAYLOG 'channel' EVENTS [IN file FROM pos] LIMIT skip, rows */
static void parse_relay_log(struct parser *x)
{
    parse_channel(x);
    parse_expect(x, "EVENTS");
    if (parse_accept(x, "IN")) {
        emit(x, OP_LITERAL, 0, 0, parse_literal(x, TOKEN_TEXT));
        parse_expect(x, "FROM");
        emit(x, OP_LITERAL, 0, 0, parse_literal(x, TOKEN_NUMBER));
    } else {
        emit(x, OP_NULL, 0, 0, 0);
        emit(x, OP_NULL, 0, 0, 0);
    }
    parse_expect(x, "LIMIT");
    emit(x, OP_LITERAL, 0, 0, parse_literal(x, TOKEN_NUMBER));
    parse_expect(x, ",");
    emit(x, OP_LITERAL, 0, 0, parse_literal(x, TOKEN_NUMBER));
    emit(x, OP_SHOW_RELAY, 0, 0, 0);
}

/* The numbers of the files always continue here, as Regent asks for. */
static void parse_reset_binlog(struct parser *x)
{
    if (parse_accept(x, "TO")) (void)parse_literal(x, TOKEN_NUMBER);
    emit(x, OP_RESET_MASTER, 0, 0, 0);
}

bool parse_replication(struct parser *x)
{
    if (parse_accept_either(x, "STOP SLAVE", "STOP REPLICA")) parse_threads(x, OP_STOP);
    else if (parse_accept_either(x, "START SLAVE", "START REPLICA")) parse_threads(x, OP_START);
    else if (parse_accept_either(x, "RESET SLAVE", "RESET REPLICA")) parse_threads(x, OP_RESET_ALL);
    else if (parse_accept_either(x, "RESET MASTER", "RESET BINARY LOGS AND GTIDS")) parse_reset_binlog(x);
    else if (parse_accept_of(x, OF_MARIADB, "SET GLOBAL gtid_binlog_state =")) parse_skip(x); /* undo_reset_log() */
    else if (parse_accept_either(x, "CHANGE MASTER", "CHANGE REPLICATION SOURCE")) parse_change(x);
    else if (parse_accept_of(x, OF_MARIADB, "SHOW RELAYLOG")) parse_relay_log(x);
    else if (parse_accept_either(x, "SHOW MASTER STATUS", "SHOW BINARY LOG STATUS")) emit(x, OP_SHOW_BINLOG, 0, 0, 0);
    else if (parse_accept_either(x, "SHOW ALL SLAVES STATUS", "SHOW REPLICA STATUS"))
        emit(x, OP_SHOW_CHANNELS, 0, 0, 0);
    else return false;
    return true;
}
