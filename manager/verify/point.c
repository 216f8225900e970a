/* One point of the replicated history: run.h.
 *
 * No transaction can change a row while the master holds a shared lock on it, and all that have changed it are in the
 * position that is read under the lock. So a replica that has reached that position must have the same row, however far
 * it is ahead. Nothing is written for that, and no applier is stopped.
 *
 * Failure modes: the replica takes too long: the locks are given up. The worker, the leader or the
 * master's agent is frozen or cut off: the master ends the idle session after a second. */
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "manager/verify/run.h"

enum {
    LAG_MS = 600000, /* The longest wait for a replica that follows. */
    LOCKED_WAIT_MS = 200,
    LOCKED_DEADLINE_MS = 400,
    FAILURES_MAX = 3,
    TABLE_DENIED = 1142,
};

/* MySQL releases the locks of a transaction a moment before its GTID moves from the owned to the executed ones. It
 * prints each owned one with "#SESSION", and no comma before the next UUID. */
#define MYSQL_WITH_OWNED                                                                                              \
    "SET @owned = @@GLOBAL.gtid_owned; SELECT CONCAT(@@GLOBAL.gtid_executed, REGEXP_REPLACE(REGEXP_REPLACE(@owned,"   \
    " '[0-9a-f]{8}-([0-9a-f]{4}-){3}[0-9a-f]{12}', ',$0'), '#[0-9]+', ''))"

/* An owned transaction may take long, or be rolled back: only an exact position waits for it. */
static bool read_position(struct run *run, bool is_exact)
{
    struct session *s = &run->servers[0].session;
    const char *of_mysql = is_exact ? MYSQL_WITH_OWNED : "SELECT @@GLOBAL.gtid_executed";
    if (!session_askf(s, "%s", run->flavour == FLAVOUR_MARIADB ? "SELECT @@GLOBAL.gtid_binlog_pos" : of_mysql))
        return run_blame(run, &run->servers[0]);
    free(run->position);
    run->position = strdup(session_cell(s, 0, 0));
    MUST(run->position != NULL);
    return true;
}

bool point_read(struct run *run)
{
    return read_position(run, false);
}

static bool has_reached(const struct run *run, struct session *s, unsigned wait_ms, uint32_t deadline_ms)
{
    struct text sql = session_sql();
    text_add(&sql, run->flavour == FLAVOUR_MARIADB ? "SELECT MASTER_GTID_WAIT("
                                                   : "SELECT WAIT_FOR_EXECUTED_GTID_SET(");
    text_add_sql(&sql, run->position);
    text_addf(&sql, ", %u.%03u)", wait_ms / 1000, wait_ms % 1000);
    session_send(s, &sql, deadline_ms);
    return session_await(s) && text_equal(session_cell(s, 0, 0), "0");
}

bool point_await(struct run *run, struct server *replica)
{
    struct session *s = &replica->session;
    struct mono began = clock_mono();
    struct permit permit;
    unsigned failures_n = 0;
    while (!replica->is_out) {
        if (has_reached(run, s, 1000, SESSION_DEADLINE_MS)) return true;
        leader_progress("waits for %s, which lags", replica->name);
        if (!leader_ask(replica, false, &permit)) {
            result_leave_server(run, replica, permit.problem);
        } else if (mono_since_ms(clock_mono(), began) > LAG_MS) {
            result_leave_server(run, replica, "it lags by more than 10 minutes");
        } else if (!s->is_ok && ++failures_n == FAILURES_MAX) {
            result_leave_server(run, replica, s->error);
        } else if (!s->is_ok) {
            run_pause_ms(1000); /* The leader's next probe shows what has become of it. */
        }
    }
    return run_blame(run, replica);
}

bool point_lock(struct run *run, const struct table *t, const struct scope *scope, enum query_kind kind)
{
    struct session *s = &run->servers[0].session;
    if (query_ask(s, &(struct query){.kind = kind, .t = t, .scope = *scope})) return true;
    if (s->code == TABLE_DENIED && s->relay == NULL) {
        (void)session_fail(s, "before MySQL 8.0.22 the probe account needs a further privilege to confirm a "
                              "difference: on the master, GRANT LOCK TABLES ON *.* to it");
    }
    return run_blame(run, &run->servers[0]);
}

static bool has_locks(struct run *run)
{
    struct session *s = &run->servers[0].session;
    if (s->is_ok && s->is_fresh) (void)session_fail(s, "the session that held the locks has ended");
    return s->is_ok || run_blame(run, &run->servers[0]);
}

bool point_join(struct run *run, struct server *replica)
{
    struct session *s = &replica->session;
    if (!read_position(run, true) || !has_locks(run)) return false;
    if (has_reached(run, s, LOCKED_WAIT_MS, LOCKED_DEADLINE_MS)) return true;
    if (s->is_ok) (void)session_fail(s, "it lags, and rows are locked on the master for 0.2 s at most");
    return run_blame(run, replica);
}

bool point_unlock(struct run *run)
{
    struct session *s = &run->servers[0].session, before = *s;
    if (!query_ask(s, &(struct query){.kind = QUERY_UNLOCK})) session_drop(s);
    if (before.is_ok) return has_locks(run);
    (void)session_fail(s, before.error); /* The first failure explains more. */
    s->code = before.code;
    s->is_too_much = before.is_too_much;
    return run_blame(run, &run->servers[0]);
}
