/* The sequencer of verbs: reads the server, takes the control session over, then calls the verb's script until that is
 * done. PURE.
 *
 * Happy path:
 * 1. The probe reads the server's clock, identity and stored token.
 * 2. Unless this session holds the lock, the takeover ends the other sessions of the control account, takes the lock,
 *    and stores token, term and epoch.
 * 3. The script acts.
 * Failure modes:
 * - A greater token is stored, or the same one with a greater term: the verb ends as stale before it changes anything,
 *   also when another leader took its session meanwhile.
 * - The server has another identity, or no fence row: the verb fails.
 * - The session was lost between two requests, and the lock with it: the guard refuses, and the takeover is done again,
 *   once.
 * - A request gets no answer: the outcome is UNKNOWN. */
#include "lib/base/mark.h"
#include "model/passing.h"
#include "model/position.h"
#include "mysql/probe.h"
#include "mysql/verbs/verbs.h"

enum { PHASE_START = 0, PHASE_READ, PHASE_TAKEOVER, PHASE_SCRIPT, PHASE_LOCKS, PHASE_GUARDS };

enum {
    LOCK_WAIT_TIMEOUT = 1205, /* The server's error numbers. */
    SEVERAL_ROWS = 1242,      /* The guard of an installation (mysql/mysql/procedures.c). */
    NO_SUCH_PROCEDURE = 1305,
    LOCKED_FOR_BACKUP = 3857, /* STOP REPLICA does not wait for LOCK INSTANCE FOR BACKUP. */
    ENDING_MS = 50,           /* Time in which an ended session releases its locks. */
};

enum { STAGE_REPAIRED = 1u << 30, STAGE_RETAKEN = 1u << 31 };

/* The others are in the dialects. */
static script_fn *const scripts[VERB_KINDS_N] = {
    [VERB_REVOKE] = script_revoke,
    [VERB_SALVAGE] = script_salvage,
    [VERB_REJOIN] = script_rejoin,
    [VERB_APPLY] = script_apply,
    [VERB_CATCH_UP] = script_catch_up,
    [VERB_PROMOTE] = script_promote,
    [VERB_FOLLOW] = script_follow,
    [VERB_ATTACHED] = script_attached,
    [VERB_REIGN_ROW] = script_reign_row,
    [VERB_OPEN] = script_open,
    [VERB_ACKNOWLEDGE] = script_acknowledge,
    [VERB_PROTECT] = script_protect,
    [VERB_COUNT] = script_count,
    [VERB_DETACH] = script_detach,
    [VERB_LOCK_OUT] = script_lock_out,
    [VERB_UNLOCK] = script_unlock,
    [VERB_TUNE] = script_tune,
    [VERB_CLEAR] = script_clear,
    [VERB_INSPECT] = script_inspect,
    [VERB_ROTATE] = script_rotate,
    [VERB_DRAIN] = script_drain,
    [VERB_GRACE] = script_grace,
    [VERB_SETTLE] = script_settle,
    [VERB_FREEZE] = script_freeze,
    [VERB_THAW] = script_thaw,
    [VERB_EVICT] = script_evict,
    [VERB_RELEASE] = script_release,
    [VERB_CUT] = script_cut,
    [VERB_LINK] = script_link,
    [VERB_UNLINK] = script_unlink,
};

static enum verb_next send_probe(const struct script *s, unsigned phase)
{
    struct verb_run *run = s->run;
    struct text sql = TEXT_ON(run->sql);

    run->secret = false;
    run->phase = phase;
    s->dialect->write_probe(&sql, &run->verb, script_needs_events(run));
    MUST(!sql.cut);
    return VERB_SEND;
}

static enum verb_next end_unknown(struct verb_run *run, const struct db_result *result)
{
    struct text error = TEXT_ON(run->outcome.error);

    run->locked = false;
    run->outcome.state = VERB_STATE_UNKNOWN;
    (void)probe_failure(result, &error);
    return VERB_END;
}

/* The session or its lock was lost: the verb begins again, but only once per run. */
static enum verb_next retake(struct script *s)
{
    s->run->locked = false;
    if (!script_once(s, STAGE_RETAKEN)) return script_fail(s, "the control session was lost twice");
    s->run->stage &= STAGE_RETAKEN | STAGE_REPAIRED;
    return send_probe(s, PHASE_READ);
}

/* A stored procedure was dropped. The verb begins again when all are installed, but only once per run. */
static enum verb_next repair_guards(struct script *s)
{
    if (!script_once(s, STAGE_REPAIRED)) {
        return script_fail(s, "the stored procedures of the schema regent are missing again after Regent has installed "
                              "them: stop the job that drops them");
    }
    s->run->stage &= STAGE_RETAKEN | STAGE_REPAIRED;
    s->run->phase = PHASE_GUARDS;
    return s->dialect->install_guards(s);
}

/* A backup job or a report has locked the server. A takeover continues once the session that holds the lock was ended.
 * A script was interrupted in the middle, so its verb fails and begins again with the next attempt. */
static enum verb_next after_lock_wait(struct script *s)
{
    struct verb_run *run = s->run;

    if (run->phase == PHASE_LOCKS) return script_fail(s, "error %u: %s", s->result->code, s->result->error);
    run->held_up = run->phase == PHASE_TAKEOVER;
    run->phase = PHASE_LOCKS;
    return script_find_holder(s, true);
}

static enum verb_next end_holder(struct script *s)
{
    struct verb_run *run = s->run;

    if (run->has_ended || script_is_holder_ending(s)) {
        run->has_ended = false;
        run->phase = PHASE_SCRIPT;
        run->wait_ms = ENDING_MS;
        if (run->held_up) return VERB_WAIT;
        return script_fail(s, "a lock held up the server, and the session that held the lock was ended: Regent "
                              "retries");
    }
    if (!script_has_holder(s)) {
        return script_fail(s, "a lock holds up every write, and no session is found that could hold it: check SHOW "
                              "PROCESSLIST on that server");
    }
    if (!script_may_end_holder(s)) {
        script_name_holder(s, "every write");
        return script_failed(s);
    }
    run->has_ended = true;
    return script_end_holder(s);
}

/* The server answered with an error: the statement that failed changed nothing. The facts show the effects of those
 * before it when the verb is retried. */
enum verb_next script_refused(struct script *s, unsigned code)
{
    if (code == LOCK_WAIT_TIMEOUT || code == LOCKED_FOR_BACKUP) return after_lock_wait(s);
    if (code == NO_SUCH_PROCEDURE && s->dialect->install_guards != NULL) return repair_guards(s);
    switch (code == SEVERAL_ROWS ? GUARD_LATE : (enum script_guard)code) {
    case GUARD_NO_LOCK:
    case GUARD_NO_TOKEN:
        return retake(s);
    case GUARD_STALE:
        return script_fail_stale(s);
    case GUARD_IDENTITY:
        return script_fail(s, "another server answers at this address than the one that was registered");
    case GUARD_LATE:
        if (s->run->phase == PHASE_TAKEOVER && s->run->verb.takeover_ms != 0) MARK(verb_takeover_late);
        return script_fail(s, "a statement reached the server after its deadline, and was not executed");
    case GUARD_NOT_ENROLLED:
        return script_fail(s, "the server has no fence row: it is not registered");
    case GUARD_LOCK_BUSY:
        return script_fail(s, "the control session was not granted: an older one still holds its user lock");
    case GUARD_NO_ACKER:
        return script_fail(s, "the number of attached semi-sync replicas changed at the last moment: nothing was done");
    case GUARD_OPEN:
        return script_fail(s, "the server is writable and a semi-sync master: it must be read-only before it can "
                              "replicate from another master");
    case GUARD_BOOTS_ACKER:
        return script_fail(s, "not registered: it would acknowledge by itself after a restart: remove "
                              "rpl_semi_sync_slave_enabled from its option file and set it at run time "
                              "(docs/reference/servers.md)");
    case GUARD_BOOTS_OPEN:
        return script_fail(s, "not registered: it starts writable: put read_only=1 and skip-slave-start into its "
                              "option file, restart it, then SET GLOBAL read_only=0 on the master only "
                              "(docs/reference/servers.md)");
    case GUARD_GALERA:
        return script_fail(s, "not registered: it is a node of Galera (wsrep_on), which decides by itself who may "
                              "write: declare only servers without it");
    case GUARD_APPLIES:
        return script_fail(s, "its SQL thread takes long, so its channel was not changed to GTID");
    case GUARD_WRITTEN:
        return script_fail(s, "it was written to meanwhile");
    case GUARD_UNDO:
        s->run->outcome.diverged = true;
        return script_fail(s, "the transactions that only it has cannot be undone: %s", s->result->error);
    case GUARD_GRANTS:
        if (s->run->verb.kind == VERB_UNDO) return script_fail_replay(s);
        return script_fail(s, "%s: grant it directly, not by a role (docs/reference/accounts.md)", s->result->error);
    }
    return script_fail(s, "error %u: %s", s->result->code, s->result->error);
}

/* Keeps the server's clock: plus the time left, it is the deadline in the guards of the next statements. */
static bool keep_clock(struct verb_run *run, const struct db_result *result)
{
    const char *now = script_cell(result, 0, "server_now");

    if (now == NULL) return false;
    for (const char *c = now; *c != '\0'; c++) {
        if ((*c < '0' || *c > '9') && *c != '.') return false;
    }
    run->clock_left_ms = run->left_ms;
    return TEXT_COPY(run->clock, now);
}

static bool keep_term(struct verb_run *run, const struct db_result *result, const struct view_facts *facts)
{
    const char *term = script_cell(result, 0, "fence_term");

    return term == NULL ? facts->identity[0] == '\0' : text_to_u64(term, &run->stored_term);
}

/* Keeps what every verb reports: positions, identity, server id, incarnation, commits that did not wait. */
static bool keep_facts(struct verb_run *run, const struct view_facts *facts)
{
    struct view_reading *reading = &run->reading;
    char all[FSM_GTID_SIZE] = "";

    if (!position_add(run->flavour, all, facts->executed)) return false;
    for (unsigned c = 0; c < script_channels(facts); c++) {
        if (!position_add(run->flavour, all, facts->channels[c].received)) return false;
    }
    reading->server_id = facts->server_id;
    reading->started_s = facts->started_s;
    reading->no_tx = facts->no_tx;
    reading->asked_at = run->sent_at;
    reading->set = TEXT_COPY(reading->received, all) && TEXT_COPY(reading->executed, facts->executed) &&
                   TEXT_COPY(reading->identity, facts->identity);
    return reading->set;
}

/* S6: the server has to check this. A request may wait in a manager that is paused, or in the network. */
static void shorten_deadline(struct verb_run *run)
{
    if (run->verb.takeover_ms == 0 || run->verb.takeover_ms >= run->verb.deadline_ms) return;
    uint32_t cut_ms = run->verb.deadline_ms - run->verb.takeover_ms;
    run->clock_left_ms = run->clock_left_ms > cut_ms ? run->clock_left_ms - cut_ms : 0;
}

static enum verb_next take_over(struct script *s)
{
    s->run->phase = PHASE_TAKEOVER;
    shorten_deadline(s->run);
    script_take_session(s);
    if (s->run->verb.kind == VERB_REVOKE) script_revoke_with_takeover(s);
    return script_send(s);
}

/* These would let a replica continue behind a skipped transaction, or make it the master. */
static bool needs_whole_history(enum verb_kind kind)
{
    return kind == VERB_SALVAGE || kind == VERB_APPLY || kind == VERB_CATCH_UP || kind == VERB_PROMOTE ||
           kind == VERB_FOLLOW;
}

static enum verb_next fail_at_hole(struct script *s)
{
    s->run->outcome.diverged = position_has_hole(s->facts);
    s->run->outcome.broken = true;
    s->run->outcome.stuck = s->run->verb.kind == VERB_SALVAGE;
    return script_fail(s, "%s", passing_applier_advice(s->facts, &s->facts->channels[0]));
}

/* What earlier verbs have set or read may be gone: its settings, its relay log, its last transactions. */
static enum verb_next fail_restarted(struct script *s)
{
    MARK(verb_meets_restart);
    s->run->outcome.restarted = true;
    return script_fail(s, "it was restarted meanwhile");
}

static enum verb_next decide(struct script *s)
{
    struct verb_run *run = s->run;
    const struct view_facts *facts = s->facts;
    enum verb_kind kind = run->verb.kind;
    bool taken = run->phase == PHASE_TAKEOVER;

    if (!script_may_act(s)) return VERB_END;
    if (facts->mysql.lacks_guards && kind != VERB_ENROL) return repair_guards(s);
    if (run->phase == PHASE_LOCKS) return end_holder(s);
    if (taken) run->locked = true;
    bool is_ours = run->locked && script_is_stored(s) && facts->fence_epoch >= run->verb.epoch;
    /* ENROL takes the lock itself, since there may be no fence row yet. REIGN_ROW has a session of its own (S3).
     * JUDGE_OWN only reads. */
    bool needs_lock = !verb_enrols(kind) && kind != VERB_REIGN_ROW && kind != VERB_JUDGE_OWN;
    if (needs_lock && !is_ours) return taken ? retake(s) : take_over(s);
    if (run->verb.started_s != 0 && facts->started_s != run->verb.started_s) return fail_restarted(s);
    if (needs_whole_history(kind) && position_may_have_hole(facts)) return fail_at_hole(s);
    bool begins = run->phase != PHASE_SCRIPT;
    run->phase = PHASE_SCRIPT;
    if (begins && s->dialect->loads_cascades != NULL && s->dialect->loads_cascades(s)) return script_send(s);
    return scripts[kind] != NULL ? scripts[kind](s) : s->dialect->scripts[kind](s);
}

enum verb_next script_next(const struct dialect *dialect, struct verb_run *run, const struct db_result *result)
{
    struct view_facts facts;
    char why[FSM_TEXT_SIZE];
    struct text error = TEXT_ON(why);
    struct script s = {.dialect = dialect, .run = run, .facts = &facts, .result = result};
    enum verb_next next;

    if (result == NULL && run->left_ms == 0) {
        if (run->outcome.error[0] == '\0') (void)TEXT_COPY(run->outcome.error, "not in time: nothing was sent");
        run->outcome.state = VERB_STATE_FAILED;
        return VERB_END;
    }
    if (result == NULL) return send_probe(&s, run->phase == PHASE_START ? PHASE_READ : run->phase);
    s.sql = TEXT_ON(run->sql);
    s.error = TEXT_ON(run->outcome.error);
    run->secret = false;
    if ((result->connected || result->session_lost) && !run->asks_source) run->locked = false;
    if (result->status == DB_LOST || result->status == DB_TIMED_OUT || result->status == DB_CANCELED) {
        return end_unknown(run, result);
    }
    if (run->phase == PHASE_READ && run->verb.plugins.are_loaded && probe_is_outdated(result)) {
        run->verb.plugins.are_loaded = false;
        return send_probe(&s, PHASE_READ);
    }
    if (run->phase == PHASE_SCRIPT && dialect->takes_answer(&s, &next)) return next;
    bool has_failed = result->status == DB_ERROR && !probe_is_answered(run->flavour, result);
    if (has_failed && run->is_loading_cascades) run->cascades_started_s = 0; /* The next verb repeats it. */
    run->is_loading_cascades = false;
    if (has_failed && run->phase != PHASE_READ) return script_refused(&s, result->code);
    if (probe_read(run->flavour, result, &facts, &error) != VIEW_OK) return script_fail(&s, "%s", why);
    if (facts.channels_n <= VIEW_CHANNELS_MAX) script_set_outside(&run->verb, &facts);
    if (!keep_clock(run, result) || !keep_term(run, result, &facts) || !keep_facts(run, &facts)) {
        return script_fail(&s, "the server's clock, fence or positions cannot be read");
    }
    return decide(&s);
}
