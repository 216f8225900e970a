/* CLOSE: ends the clients of a replaced master, and makes it read-only (fence F2). PURE.
 *
 * The session that waits for an ack leads a commit group. When that session is killed, MariaDB answers OK to the other
 * sessions of the group, though no acker has their writes (tests/sim/FACTS.md SS-6). So no session may join a group
 * while sessions are killed. `SET GLOBAL read_only` keeps new writers out from the moment at which it begins to wait
 * for the running commits (RO-2), but it hangs behind them. That takes two sessions:
 * 1. A second session, the bar, sends `SET GLOBAL read_only` and hangs behind the commits.
 * 2. The control session checks in the process list that the bar waits there. Only then it ends the clients, those that
 *    wait for an ack last. No session that could have received an OK has a connection then.
 * 3. The commits end, and the bar's read_only takes effect.
 *
 * Happy path: no commit waits, so the bar sets read_only at once, and the remaining clients are ended.
 * Failure modes: the bar is refused, or ends: it is sent again. Its wait may last as long as the verb, so that it does
 * not time out while sessions are killed. Its leader is deposed: the next leader ends the bar's session and takes its
 * user lock before it acts (script_take_lock()), so the bar can do nothing later (S3). */
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "model/words.h"
#include "mysql/mariadb/verbs.h"

enum { STAGE_BEGUN = 1u << 0, STAGE_SENT = 1u << 1, STAGE_STOOD = 1u << 2, STAGE_EVENTS = 1u << 3,
       STAGE_ROOM = 1u << 4 };

enum {
    MARK_LAST_ID = 0,
    MARK_SENT = 1,        /* Time left when the bar was sent, in ms. */
    MARK_CONNECTIONS = 2, /* max_connections before make_room(). */
    MARK_ROOMS = 3,       /* Number of times that make_room() was sent. */
};

enum { TOO_MANY_CONNECTIONS = 1040 };

enum {
    BAR_AGAIN_MS = 1500, /* A bar that is not in the process list by then is sent again. */
    BAR_REFUSED_MS = 20,
    PATIENCE_MS = 500,   /* Time in which statements that wait for no ack may end by themselves. */
    ROOMS_MAX = 16,      /* Limit of MARK_ROOMS. */
};

static const char client_sessions[] = MARIADB_CLIENTS;

static const char waits_for_ack[] = "STATE = 'Waiting for semi-sync ACK from slave'";

static const char no_commit_on_disk[] =
    " AND (waits > 0 OR (SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'Commit' OR"
    " STATE = 'starting' AND INFO = 'COMMIT') = 0)";

/* A master may replicate from outside of its cluster. The applier of that channel waits for acks and holds up read_only
 * like a client. */
static void add_writers(const struct script *s, struct text *where)
{
    if (s->facts->outside_n == 0) text_add(where, client_sessions);
    else text_addf(where, "(%s OR USER = 'system user' AND %s)", client_sessions, waits_for_ack);
}

static void begin_block(struct script *s)
{
    script_block(s);
    text_add(&s->sql, "DECLARE missing TEXT;\nDECLARE bars, waits INT;\nDECLARE CONTINUE HANDLER FOR 1094 BEGIN"
                      " END;\n");
    maria_need(&s->sql, "SELECT 'PROCESS' AS p UNION SELECT 'CONNECTION ADMIN'");
}

/* Appends the question whose answer maria_close() needs next. */
static void add_set(struct script *s, const char *where)
{
    text_addf(&s->sql,
              "SELECT " WORDS_IS_READ_ONLY " AS closed, (SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE"
              " ID <> CONNECTION_ID() AND %s) AS sessions_left, (SELECT MAX(ID) FROM information_schema.PROCESSLIST) AS"
              " last_id, bars, @@GLOBAL.max_connections AS connections;\n",
              where);
}

static void kill_clients(struct script *s, const char *where)
{
    char ordered[FSM_TEXT_SIZE * 2];
    struct text text = TEXT_ON(ordered);

    text_addf(&text, "%s%s", where, s->dialect->sessions.order);
    MUST(!text.cut);
    script_guard(s);
    script_kill(s, ordered);
}

/* --- the bar --- */

/* Ends the bar of an earlier attempt first: it could time out at any moment. */
static enum verb_next begin(struct script *s)
{
    begin_block(s);
    script_guard(s);
    if (MUTANT(close_semi_sync_off)) script_set_semi_sync(s, WORD_SOURCE_ENABLED, "0");
    script_kill(s, "ID = IS_USED_LOCK('regent.close')");
    add_set(s, client_sessions);
    return script_send(s);
}

static enum verb_next send_bar(struct script *s)
{
    struct verb_run *run = s->run;

    run->mark[MARK_SENT] = run->left_ms;
    run->stage = (run->stage | STAGE_SENT) & ~(unsigned)STAGE_STOOD;
    text_add(&s->sql, script_session_settings);
    text_addf(&s->sql, "SET SESSION lock_wait_timeout = %u;\n", run->left_ms / 1000 + 1);
    script_block(s);
    script_signal_unless(s, "GET_LOCK('regent.close', 1) <=> 1", GUARD_LOCK_BUSY);
    script_guard_aside(s);
    text_add(&s->sql, "SET GLOBAL read_only = 1;\n");
    return script_send_aside(s);
}

/* All connections are in use, and returning clients take each one that becomes free. The last one is reserved for
 * CONNECTION ADMIN, but each client occupies it while it is being refused. Clients that get a connection stop trying,
 * so max_connections is raised; give_room_back() restores it at the end. */
static enum verb_next make_room(struct script *s)
{
    s->run->mark[MARK_ROOMS]++;
    s->run->stage &= ~(unsigned)STAGE_SENT;
    return script_send_global(s, "max_connections", "@@GLOBAL.max_connections + 8");
}

static void give_room_back(struct script *s)
{
    char before[24];
    struct text text = TEXT_ON(before);

    if (s->run->mark[MARK_ROOMS] == 0) return;
    text_addf(&text, "%llu", (unsigned long long)s->run->mark[MARK_CONNECTIONS]);
    script_set_global(s, "max_connections", before);
}

/* Kills only while the bar waits, which the server checks in the same request. 'is_patient': kills only when a session
 * waits for an ack, since all others end by themselves. Later it still spares commits that wait for the disk: a killed
 * one would outlast the bar, and release the clients that join its group then. */
static enum verb_next kill_behind_bar(struct script *s, bool is_patient)
{
    char where[FSM_TEXT_SIZE * 2];
    struct text text = TEXT_ON(where);

    begin_block(s);
    text_add(&s->sql, "SET bars = (SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE ID ="
                      " IS_USED_LOCK('regent.close') AND STATE = 'Waiting for backup lock');\n");
    text_addf(&s->sql, "SET waits = (SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE %s);\n", waits_for_ack);
    if (!is_patient) MARK(close_spares_commits_on_disk);
    text_addf(&s->sql, "IF bars = 1%s THEN\n", is_patient ? " AND waits > 0" : no_commit_on_disk);
    text_add(&text, "ID <> IFNULL(IS_USED_LOCK('regent.close'), 0) AND ");
    add_writers(s, &text);
    MUST(!text.cut);
    kill_clients(s, where);
    text_add(&s->sql, "END IF;\n");
    add_set(s, client_sessions);
    return script_send(s);
}

/* --- the clients that are left --- */

static enum verb_next end_sessions(struct script *s)
{
    uint64_t last_id = s->run->mark[MARK_LAST_ID];
    char where[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(where);

    text_add(&text, client_sessions);
    if (last_id != 0) text_addf(&text, " AND ID <= %llu", (unsigned long long)last_id);
    MUST(!text.cut);
    begin_block(s);
    give_room_back(s);
    kill_clients(s, where);
    add_set(s, where);
    return script_send(s);
}

/* Parks the scheduled events: they may run under accounts that read_only does not stop from writing. */
static enum verb_next end_close(struct script *s)
{
    if (s->facts->events.on_n > 0 && script_once(s, STAGE_EVENTS)) return maria_events_park(s);
    return script_done(s);
}

/* Sessions that began after read_only was seen on cannot write. The older ones, which their ids show, must end. */
static enum verb_next end_the_rest(struct script *s, struct db_reader in)
{
    struct verb_run *run = s->run;

    if (in.set == NULL && (run->stage & STAGE_EVENTS) != 0) return script_done(s);
    if (in.set == NULL) return end_sessions(s);
    /* end_sessions() restores max_connections, also when no client is left. */
    if (run->mark[MARK_ROOMS] != 0 && script_once(s, STAGE_ROOM)) return end_sessions(s);
    if (run->mark[MARK_LAST_ID] == 0) {
        if (db_read_u64(&in, 0, "closed", 0) != 1) return end_sessions(s);
        run->mark[MARK_LAST_ID] = db_read_u64(&in, 0, "last_id", 0);
    }
    if (db_read_u64(&in, 0, "sessions_left", 1) == 0) return end_close(s);
    return script_poll(s, "client sessions to end");
}

static enum verb_next await_read_only(struct script *s)
{
    const char *refused = s->run->aside_error;

    text_addf(&s->error, "%s%s", refused, refused[0] != '\0' ? ": " : "");
    return script_poll(s, "read_only");
}

/* A closed master may still have the channel from its time as a replica, when that could not be cleared. Its executed
 * position is then that of a replica, and only its binlog position shows what it wrote itself. */
static bool keep_own(struct script *s)
{
    return position_add(FLAVOUR_MARIADB, s->run->reading.executed, s->facts->binlog);
}

enum verb_next maria_close(struct script *s)
{
    struct verb_run *run = s->run;
    struct db_reader in = db_reader_of(s->result, "sessions_left");

    if (!keep_own(s)) {
        return script_fail(s, "its positions cannot be read: %s and %s", s->facts->executed, s->facts->binlog);
    }
    if (MUTANT(close_by_word)) return script_done(s);
    if (s->facts->read_only) return end_the_rest(s, in);
    if (run->left_ms == 0) return await_read_only(s);
    if (script_once(s, STAGE_BEGUN)) return begin(s);
    if ((run->stage & STAGE_SENT) == 0) return send_bar(s);
    uint64_t since_ms = run->mark[MARK_SENT] - run->left_ms;
    if (in.set == NULL) return kill_behind_bar(s, since_ms < PATIENCE_MS);
    bool stands = db_read_u64(&in, 0, "bars", 0) == 1;
    if (stands) run->stage |= STAGE_STOOD;
    if (run->mark[MARK_ROOMS] == 0) {
        run->mark[MARK_CONNECTIONS] = db_read_u64(&in, 0, "connections", 0);
    }
    bool is_full = run->aside_code == TOO_MANY_CONNECTIONS && run->mark[MARK_CONNECTIONS] != 0;
    if (is_full && run->mark[MARK_ROOMS] < ROOMS_MAX) return make_room(s);
    bool is_refused = run->aside_error[0] != '\0' && since_ms >= BAR_REFUSED_MS;
    bool has_ended = (run->stage & STAGE_STOOD) != 0 || is_refused || since_ms >= BAR_AGAIN_MS;
    if (!stands && has_ended) return send_bar(s);
    return await_read_only(s);
}
