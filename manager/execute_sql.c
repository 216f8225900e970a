/* Verbs by SQL: sends the statements that mysql/verb.h writes to the server, and returns the answers to it.
 *
 * Happy path: begin() prepares a run; run() sends its statement; the sequencer judges the answer and writes the next
 * one, until the outcome is complete. Failure modes: the session is lost, or the deadline passes, after something was
 * sent: UNKNOWN, session dropped; the server cannot be reached: FAILED, nothing was sent. */
#include <errno.h>
#include <stdlib.h>

#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "manager/answer.h"
#include "manager/execute_party.h"
#include "mysql/verb.h"

enum { WARM_MS = 1000 };

struct sql_party {
    const struct party_task *task;
    struct verb_run *run; /* NULL: no verb runs. */
    enum port_session session;
    bool waiting;      /* A statement is outstanding. */
    bool at_source;    /* The last one went to this server of another cluster: */
    uint8_t source_cluster, source_server;
    bool send;         /* run->sql is to be sent in this round. */
    bool send_aside;   /* The same, in the second session. */
    bool aside_open;   /* This run has used the second session, which is dropped when the run ends. */
    bool aside_waits;  /* A statement of this or an earlier run is outstanding in the second session. */
    bool aside_ours;   /* That statement belongs to this run, which gets its error. */
    bool aside_answered; /* It ended while a poll was outstanding: the next poll does not wait. */
    bool cancelled;    /* The answer to the outstanding statement is to be dropped. */
    unsigned sent_n;   /* Number of statements that this run has sent. */
    struct mono wake_at;
    uint64_t lock_token; /* The control session holds regent.control under this token; 0: it does not. */
    uint64_t cascades_started_s; /* Of struct verb_run, from one verb to the next. */
    struct db_result *answer;    /* The last one of the verb before, or NULL; */
    enum verb_kind answered;     /* that verb, */
    struct mono answered_at;     /* and its end. */
};

struct sql_party *party_sql_new(const struct party_task *task)
{
    struct sql_party *s = calloc(1, sizeof *s);
    MUST(s);
    s->task = task;
    return s;
}

void party_sql_free(struct sql_party *s)
{
    free(s->answer);
    free(s->run);
    free(s);
}

static struct mono now_of(const struct sql_party *s)
{
    return s->task->ports->clock.now(s->task->ports->ctx);
}

static void wake_at(const struct sql_party *s, struct mono at)
{
    s->task->ports->clock.wake_at(s->task->ports->ctx, at);
}

/* --- ending ---------------------------------------------------------------------------------------------------- */

static void drop(const struct sql_party *s, enum port_session session)
{
    s->task->ports->servers.drop(s->task->ports->ctx, s->task->cluster, s->task->server, session);
}

static void drop_aside(struct sql_party *s)
{
    if (s->aside_open) drop(s, PORT_REIGN);
    s->aside_open = s->aside_ours = s->send_aside = false;
}

/* Drops the session, and the answer to an outstanding statement. */
static void drop_session(struct sql_party *s)
{
    const struct ports *p = s->task->ports;
    s->cancelled = s->waiting;
    if (s->waiting && s->at_source) p->servers.drop(p->ctx, s->source_cluster, s->source_server, PORT_REIGN);
    if (s->session == PORT_CONTROL) s->lock_token = 0;
    drop(s, s->session);
}

static void forget_run(struct sql_party *s)
{
    free(s->run);
    s->run = NULL;
    s->send = false;
    s->wake_at = MONO_NEVER;
}

static void forget_answer(struct sql_party *s)
{
    free(s->answer);
    s->answer = NULL;
}

static void keep_answer(struct sql_party *s, const struct db_result *result)
{
    MUST(s->answer == NULL);
    if (result == NULL || s->run->outcome.state != VERB_STATE_DONE) return;
    if (s->lock_token != s->task->verb.token || !verb_shares_answer(s->task->verb.kind, VERB_none)) return;
    s->answer = answer_copy(result);
    s->answered = s->task->verb.kind;
    s->answered_at = now_of(s);
}

static void end(struct sql_party *s)
{
    struct verb_outcome outcome = s->run->outcome;
    struct view_reading reading = s->run->reading;
    if (s->run->keeps_aside) s->aside_open = false;
    drop_aside(s);
    forget_run(s);
    s->task->ended(s->task->slot, &outcome, &reading);
}

static void fail(struct sql_party *s, enum verb_state state, const char *error)
{
    s->run->outcome.state = state;
    TEXT_COPY_MARKED(s->run->outcome.error, error);
    end(s);
}

void party_sql_cancel(struct sql_party *s)
{
    drop_aside(s);
    drop_session(s);
    forget_run(s);
}

bool party_sql_is_ending(const struct sql_party *s)
{
    return s->cancelled;
}

void party_sql_leave(struct sql_party *s)
{
    forget_answer(s);
    if (s->lock_token == 0) return;
    s->session = PORT_CONTROL;
    MARK(verb_lock_given_back);
    drop_session(s); /* Releases the user lock at once. */
}

void party_sql_hangup(struct sql_party *s)
{
    if (s->lock_token != 0) MARK(verb_lock_lost);
    forget_answer(s);
    s->lock_token = 0;
}

/* --- running --------------------------------------------------------------------------------------------------- */

/* Asks the sequencer what comes next; sending is left to party_sql_run(). */
static void advance(struct sql_party *s, const struct db_result *result)
{
    struct mono now = now_of(s);
    int64_t left = party_left_ms(s->task, now);
    s->run->left_ms = left > 0 ? (uint32_t)left : 0;
    enum verb_next next = verb_next(s->run, result);
    if (s->session == PORT_CONTROL) s->lock_token = s->run->locked ? s->task->verb.token : 0;
    s->cascades_started_s = s->run->cascades_started_s;
    s->send = next == VERB_SEND || next == VERB_SEND_TO_SOURCE;
    s->send_aside = next == VERB_SEND_SECOND_SESSION;
    if (next == VERB_END) {
        MUST(s->run->outcome.state != VERB_STATE_RUNNING && s->run->outcome.state != VERB_STATE_IDLE);
        keep_answer(s, result);
        end(s);
        return;
    }
    if (next == VERB_WAIT) s->wake_at = mono_add_ms(now, s->aside_answered ? 0 : s->run->wait_ms);
}

static void warmed(void *arg, const struct db_result *result)
{
    (void)arg;
    (void)result; /* REIGN_ROW connects again, and reports what fails. */
}

/* Logs in for the reign row while the server is promoted, or its acker attaches. Not earlier: a takeover ends the other
 * sessions. */
static void warm_reign_session(const struct sql_party *s)
{
    const struct party_task *task = s->task;
    char error[VIEW_ERROR_SIZE] = "";
    struct port_request request = {task->cluster, task->server, PORT_REIGN, "SELECT 1", WARM_MS, warmed, NULL, error};
    bool attaches = task->verb.kind == VERB_ATTACHED && task->verb.step == STEP_ESTABLISH && task->verb.k > 0;
    bool promotes = task->verb.kind == VERB_PROMOTE && !task->verb.is_in_standby;
    if (!attaches && !promotes) return;
    if (s->run->locked) (void)task->ports->servers.query(task->ports->ctx, &request);
}

static void prepare_run(struct sql_party *s, const char *user, const char *password)
{
    const struct verb *verb = &s->task->verb;
    const struct ports *p = s->task->ports;
    verb_begin(s->run, verb, p->consensus.state(p->ctx)->clusters[s->task->cluster].flavour, user, password);
    s->run->own = p->servers.own_accounts(p->ctx, s->task->cluster);
    s->run->locked = s->session == PORT_CONTROL && s->lock_token == verb->token && verb->token != 0;
    s->run->cascades_started_s = s->cascades_started_s;
}

/* An answer that can replace the verb's first reading, or NULL. No other leader has changed the server since, or the
 * guard will say so (S3). Without the lock the answer leads to the takeover, which at most stops a receiver. */
static const struct db_result *find_first_answer(const struct sql_party *s, const struct db_result *probed)
{
    if (!s->run->locked && s->session == PORT_CONTROL) return probed;
    if (s->answer == NULL || s->lock_token != s->task->verb.token) return NULL;
    if (mono_since_ms(now_of(s), s->answered_at) >= ANSWER_FRESH_MS) return NULL;
    return verb_shares_answer(s->answered, s->task->verb.kind) ? s->answer : NULL;
}

void party_sql_begin(struct sql_party *s, const struct db_result *probed)
{
    const struct verb *verb = &s->task->verb;
    const struct ports *p = s->task->ports;
    const char *user = "", *password = "";
    s->run = calloc(1, sizeof *s->run);
    MUST(s->run);
    s->session = verb->kind == VERB_REIGN_ROW ? PORT_REIGN : PORT_CONTROL;
    s->sent_n = 0;
    bool is_link = verb->kind == VERB_LINK || verb->kind == VERB_ROUTE;
    uint8_t source_cluster = is_link ? verb->source_cluster : s->task->cluster;
    if (!p->servers.replication_account(p->ctx, source_cluster, &user, &password)) {
        fail(s, VERB_STATE_FAILED, "this manager cannot read the replication account from the option file: see its "
             "log");
        return;
    }
    prepare_run(s, user, password);
    warm_reign_session(s);
    const struct db_result *first = find_first_answer(s, probed);
    bool is_shared = first != NULL;
    s->send = is_shared && verb_start_from(s->run, first);
    forget_answer(s);
    if (s->send) {
        s->cascades_started_s = s->run->cascades_started_s;
        return;
    }
    if (is_shared) prepare_run(s, user, password);
    advance(s, NULL);
}

/* The session ended while the verb ran: a statement that was sent may or may not have acted. */
static void lose(struct sql_party *s, const struct db_result *result)
{
    bool sent = s->sent_n > 1 || (result->status != DB_REFUSED && result->status != DB_UNREACHABLE);
    if (sent) MARK(verb_unknown);
    else MARK(verb_not_sent);
    if (s->session == PORT_CONTROL) s->lock_token = 0;
    /* Only after a time-out does the server continue with the load. */
    if (s->run->is_loading_cascades && result->status != DB_TIMED_OUT) s->cascades_started_s = 0;
    enum verb_state unknown = MUTANT(unknown_is_done) ? VERB_STATE_DONE : VERB_STATE_UNKNOWN;
    fail(s, sent ? unknown : VERB_STATE_FAILED, result->error);
}

static void answered(void *arg, const struct db_result *result)
{
    struct sql_party *s = arg;
    s->waiting = false;
    if (!s->run) { /* The verb was cancelled; the slot begins no other one before this answer. */
        MARK(verb_answer_dropped);
        s->cancelled = false;
        wake_at(s, now_of(s));
        return;
    }
    bool is_lost = result->status == DB_ERROR ? result->session_lost : result->status != DB_OK;
    if (is_lost) {
        lose(s, result);
    } else {
        advance(s, result);
    }
    wake_at(s, now_of(s));
}

static void send_statement(struct sql_party *s, struct mono now)
{
    const struct party_task *task = s->task;
    int64_t left = party_left_ms(task, now);
    s->send = false;
    if (left <= 0) {
        MARK(verb_deadline);
        drop_session(s);
        fail(s, s->sent_n ? VERB_STATE_UNKNOWN : VERB_STATE_FAILED, "the time for this step ran out");
        return;
    }
    char error[VIEW_ERROR_SIZE] = "";
    struct port_request request = {task->cluster, task->server, s->session, s->run->sql, (uint32_t)left, answered, s,
                                   error};
    s->at_source = s->run->asks_source;
    if (s->at_source) {
        request.cluster = s->source_cluster = task->verb.source_cluster;
        request.server = s->source_server = task->verb.route.source_server;
        request.session = PORT_REIGN; /* An SQL node has no other use for it. */
    }
    int rc = task->ports->servers.query(task->ports->ctx, &request);
    if (rc == -EBUSY) { /* A dropped session has not ended yet, or another sink asks that source. */
        MARK(verb_session_busy);
        s->send = true;
        s->wake_at = mono_add_ms(now, 5);
        return;
    }
    if (rc != 0) {
        fail(s, VERB_STATE_FAILED, error);
        return;
    }
    s->waiting = true;
    s->run->sent_at = now;
    s->sent_n++;
    s->aside_answered = false;
    s->wake_at = MONO_NEVER;
}

static void answered_aside(void *arg, const struct db_result *result)
{
    struct sql_party *s = arg;
    if (s->aside_ours && s->run) s->run->has_aside_ended = true;
    if (s->aside_ours && s->run && result->status != DB_OK) {
        s->run->aside_code = result->code;
        TEXT_COPY(s->run->aside_error, result->error);
    }
    /* The verb polls for the effect of that statement, which shows now. */
    s->aside_answered = s->aside_ours && s->waiting;
    if (s->aside_ours && s->run && mono_is_set(s->wake_at)) s->wake_at = now_of(s);
    s->aside_waits = s->aside_ours = false;
    wake_at(s, now_of(s));
}

/* Sends run->sql in the second session. The verb continues without waiting for the answer. */
static void send_aside(struct sql_party *s, struct mono now)
{
    const struct party_task *task = s->task;
    int64_t left = party_left_ms(task, now);
    char error[VIEW_ERROR_SIZE] = "its sessions are busy until the time for this step is over";
    struct port_request request = {task->cluster, task->server, PORT_REIGN, s->run->sql,
                                   (uint32_t)(left > 1 ? left : 1), answered_aside, s, error};
    drop_aside(s);
    int rc = s->aside_waits ? -EBUSY : task->ports->servers.query(task->ports->ctx, &request);
    if (rc == -EBUSY && left > 0) { /* The previous use of the session has not ended yet. */
        s->send_aside = true;
        s->wake_at = mono_add_ms(now, 5);
        return;
    }
    if (rc != 0) {
        fail(s, VERB_STATE_FAILED, error);
        return;
    }
    s->aside_open = s->aside_waits = s->aside_ours = true;
    s->wake_at = MONO_NEVER;
    advance(s, NULL);
}

void party_sql_run(struct sql_party *s, struct mono now)
{
    if (s->waiting) return;
    bool due = !mono_is_set(s->wake_at) || !mono_before(now, s->wake_at);
    if (due && !s->send && !s->send_aside) {
        s->wake_at = MONO_NEVER;
        advance(s, NULL);
    }
    if (s->run && s->send_aside && due) send_aside(s, now);
    if (s->run && s->send && due) send_statement(s, now);
    if (mono_is_set(s->wake_at)) wake_at(s, s->wake_at);
}

void party_sql_positions(const struct sql_party *s, fsm_position_fn *each, void *arg)
{
    if (s->run) verb_positions(s->run, each, arg);
}
