/* CLOSE: ends the clients of a replaced master, and makes it read-only (fence F2); MySQL's part of FREEZE. PURE.
 *
 * `SET GLOBAL super_read_only` keeps new writers out from its start, but hangs behind commits that wait for an ack. A
 * killed commit loses its client and keeps waiting for ever. Switching semi-sync off would end it, and would answer
 * OK to any client that was missed. So:
 * 1. A second session, the bar, sends `SET GLOBAL super_read_only`.
 * 2. The control session reads the end of the binary log, and then ends all clients.
 * 3. It acknowledges the log up to that end (mysql/acknowledge.h). No commit before it has a client any more, so that
 *    is safe at any later time, whatever becomes of the bar.
 * 4. The commits end, and the bar takes effect.
 *
 * Failure modes: the bar is refused, or ends: it is sent again. All connections are taken: max_connections is raised
 * until the end. In these cases the verb fails, and the commits keep waiting: the replication account may not log in
 * from this manager; a client of the X Protocol remains; a rotation of the binary log waits for the commits. */
#include "lib/base/mutant.h"
#include "mysql/acknowledge.h"
#include "mysql/mysql/verbs.h"

enum { STAGE_BAR = 1u << 0, STAGE_EVENTS = 1u << 1, STAGE_ENDED = 1u << 2 };

enum {
    MARK_LAST_ID = 1, /* The newest session when the server was first seen closed. */
    MARK_ROOM = 2,    /* Connections that were added to max_connections. */
};

enum { TOO_MANY_CONNECTIONS = 1040, ROOM_N = 8, ROOM_MAX = 128, BAR_MS = 2000 };

#define OLDER "ID <= @regent_last AND ID <> IFNULL(IS_USED_LOCK('regent.close'), 0) AND "
#define CANNOT_END "its waiting commits cannot be ended, so end mysqld there with SIGKILL: "

static enum verb_next send_bar(struct script *s, uint32_t patience_ms)
{
    text_add(&s->sql, script_session_settings);
    text_addf(&s->sql, "SET SESSION lock_wait_timeout = %u;\n", patience_ms / 1000 + 1);
    script_signal_unless(s, "GET_LOCK('regent.close', 1) <=> 1", GUARD_LOCK_BUSY);
    script_guard_aside(s);
    text_add(&s->sql, "SET GLOBAL super_read_only = 1;\nSET @regent = GET_LOCK('regent.frozen', 1);\n");
    return script_send_aside(s);
}

enum verb_next my_send_freeze(struct script *s)
{
    return send_bar(s, s->run->verb.patience_ms);
}

/* A rotation that waits for the commits blocks the reading of the log's end, beyond any KILL. The bar tries it first,
 * while it has no user lock that a later leader needs. */
static enum verb_next begin_bar(struct script *s)
{
    text_addf(&s->sql, "%s;\n", words_for(s->facts, WORD_SHOW_BINLOG_STATUS));
    return send_bar(s, s->run->left_ms);
}

static bool has_bar(const struct script *s)
{
    return script_cell(s->result, 0, "barred_by") != NULL;
}

/* Killed commits keep their connections. */
static enum verb_next make_room(struct script *s)
{
    if (s->run->mark[MARK_ROOM] >= ROOM_MAX) return script_fail(s, CANNOT_END "clients take every connection");
    s->run->mark[MARK_ROOM] += ROOM_N;
    script_guard(s);
    text_addf(&s->sql, "SET GLOBAL max_connections = @@GLOBAL.max_connections + %d;\n", ROOM_N);
    return script_send(s);
}

static enum verb_next give_room_back(struct script *s)
{
    script_guard(s);
    text_addf(&s->sql, "SET GLOBAL max_connections = @@GLOBAL.max_connections - %u;\n",
              (unsigned)s->run->mark[MARK_ROOM]);
    s->run->mark[MARK_ROOM] = 0;
    return script_send(s);
}

static bool is_closed(const struct view_facts *facts)
{
    return facts->read_only && !facts->mysql.admins_write && facts->wait_sessions == 0;
}

/* Sessions that began after the server was closed cannot write. The older ones, which their ids show, must end. */
static enum verb_next end_clients(struct script *s)
{
    /* The applier of a link writes like a client, and super_read_only does not stop it. */
    bool ends_link = view_first_link(s->facts) != NULL && !s->run->verb.keeps_link;
    const char *older = OLDER MY_CLIENTS;
    if (ends_link) older = OLDER "(USER = 'system user' OR " MY_CLIENTS ")";
    else if (s->facts->channels_n + s->facts->outside_n > 0) older = OLDER MY_CLIENTS " AND ID NOT IN " MY_APPLIERS;
    unsigned long long last_id = is_closed(s->facts) ? s->run->mark[MARK_LAST_ID] : 0;

    s->dialect->need(s, "SELECT 'PROCESS' AS p UNION SELECT 'CONNECTION_ADMIN' UNION SELECT 'SYSTEM_USER'");
    if (MUTANT(close_semi_sync_off)) script_set_semi_sync(s, WORD_SOURCE_ENABLED, "0");
    if (s->facts->wait_sessions > 0 && has_bar(s)) {
        text_addf(&s->sql, "%s;\n", words_for(s->facts, WORD_SHOW_BINLOG_STATUS));
    }
    if (last_id != 0) text_addf(&s->sql, "SET @regent_last = %llu;\n", last_id);
    else text_add(&s->sql, "SET @regent_last = (SELECT MAX(ID) FROM information_schema.PROCESSLIST);\n");
    script_guard(s);
    script_kill(s, older);
    text_addf(&s->sql, "SELECT %d AS was_closed, @regent_last AS last_id, (SELECT COUNT(*) FROM"
                       " information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND %s) AS sessions_left, (SELECT"
                       " COUNT(*) FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND %s AND COMMAND <>"
                       " 'Killed') AS clients_left;\n", (int)is_closed(s->facts), older, older);
    return script_send(s);
}

static enum verb_next release_killed(struct script *s, struct db_reader *end)
{
    struct verb_run *run = s->run;
    uint64_t pos = db_read_u64(end, 0, "Position", UINT64_MAX);
    struct acknowledge a = {.pos = (uint32_t)pos, .replicas_n = s->facts->mysql.acks_n};

    bool is_whole = TEXT_COPY(a.user, run->repl_user) && TEXT_COPY(a.password, run->repl_password) &&
                    TEXT_COPY(a.log, db_text(end, 0, "File")) && pos <= UINT32_MAX;
    if (!is_whole || a.replicas_n == 0 || a.replicas_n > FSM_SERVERS_MAX) {
        return script_fail(s, CANNOT_END "the end of its binary log does not fit into a request");
    }
    /* KILL leaves the connection of such a client open, so it might get the OK. */
    const char *x_sessions = my_status(s, "Mysqlx_sessions");
    if (x_sessions[0] != '\0' && !text_equal(x_sessions, "0")) {
        text_add(&s->error, CANNOT_END);
        return script_poll(s, "the clients of the X Protocol to leave");
    }
    acknowledge_write(&a, &s->sql);
    MUST(!s->sql.cut);
    run->secret = true;
    run->mysql.awaited = MY_REQUEST_ACKNOWLEDGE;
    return VERB_SEND;
}

enum verb_next my_acknowledge_answered(struct script *s)
{
    s->run->mysql.awaited = MY_REQUEST_NONE;
    if (s->result->code == TOO_MANY_CONNECTIONS) return make_room(s);
    if (s->result->status != DB_OK) {
        return script_fail(s, "its waiting commits cannot be ended: let the replication account log in from the "
                              "managers, or end mysqld there with SIGKILL (%s)", s->result->error);
    }
    text_add(&s->error, "not in time: waited for its killed commits to end");
    s->run->wait_ms = 2;
    return VERB_WAIT;
}

/* Its scheduled events run on its successor now. */
static enum verb_next end_close(struct script *s)
{
    s->run->stage |= STAGE_ENDED;
    if (s->run->mark[MARK_ROOM] > 0) return give_room_back(s);
    return s->facts->events.on_n > 0 && script_once(s, STAGE_EVENTS) ? my_events_park(s) : script_done(s);
}

static enum verb_next judge_clients(struct script *s, struct db_reader *in)
{
    struct db_reader end = db_reader_of(s->result, "Binlog_Do_DB");

    if (s->run->aside_error[0] != '\0') s->run->stage &= ~(unsigned)STAGE_BAR;
    if (db_read_u32(in, 0, "was_closed") == 1 && is_closed(s->facts)) {
        s->run->mark[MARK_LAST_ID] = db_read_u64(in, 0, "last_id", 0);
        return db_read_u64(in, 0, "sessions_left", 1) == 0 ? end_close(s) : script_poll(s, "client sessions to end");
    }
    s->run->mark[MARK_LAST_ID] = 0;
    bool are_killed = end.set != NULL && db_read_u64(in, 0, "clients_left", 1) == 0;
    if (are_killed && s->facts->wait_sessions > 0) return release_killed(s, &end);
    if (s->run->aside_code == TOO_MANY_CONNECTIONS) return make_room(s);
    if (s->run->aside_error[0] != '\0') text_addf(&s->error, "%s: ", s->run->aside_error);
    return script_poll(s, "super_read_only");
}

enum verb_next my_close(struct script *s)
{
    struct verb_run *run = s->run;
    struct db_reader in = db_reader_of(s->result, "sessions_left");

    (void)TEXT_COPY(run->reading.executed, s->facts->binlog);
    if (MUTANT(close_by_word)) return script_done(s);
    if ((run->stage & STAGE_ENDED) != 0 && is_closed(s->facts)) return end_close(s);
    if (in.set != NULL) return judge_clients(s, &in);
    if (is_closed(s->facts)) return end_clients(s);
    if (script_once(s, STAGE_BAR)) return begin_bar(s);
    /* Until the bar has its user lock, it looks like a client. */
    if (has_bar(s) || run->aside_error[0] != '\0') return end_clients(s);
    if (script_waited_ms(s) < BAR_MS || s->facts->wait_sessions == 0) return script_poll(s, "super_read_only");
    return script_fail(s, CANNOT_END "its binary log is locked, most likely by FLUSH LOGS");
}
