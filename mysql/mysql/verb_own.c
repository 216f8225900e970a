/* MySQL's JUDGE_OWN, COMMIT_EMPTY and FORGET_OWN (mysql/verbs/own.h). Their target is the errant GTIDs. PURE.
 *
 * Failure modes: the acker is lost under an empty transaction: that waits as a client's does, in a session that holds
 * no lock; the server is lost between the two statements of a reset: it has no position, and stays quarantined. */
#include "model/gtid/gtid.h"
#include "mysql/mysql/verbs.h"
#include "mysql/verbs/own.h"

enum { STAGE_FILE = OWN_STAGE_FREE, STAGE_RESET = OWN_STAGE_FREE << 1, STAGE_FOLLOWED = OWN_STAGE_FREE << 2 };
enum { MARK_MISSING = 1, MARK_POLLS }; /* At the last empty transaction that was sent. */
enum { UNACKNOWLEDGED_POLLS = 20 };

enum verb_next my_judge_own(struct script *s)
{
    struct gtid_set gtids;
    struct undo u = {0};

    if ((s->run->stage & OWN_STAGE_ASKED) != 0) {
        script_take_own(s);
        return script_done(s);
    }
    if (gtid_set_parse(&gtids, s->run->verb.target) != 0 || !gtid_set_print(&gtids, u.gtids, sizeof(u.gtids))) {
        (void)TEXT_COPY(s->run->outcome.own.statement, "their set is too long to ask for them");
        return script_done(s);
    }
    u.own_n = gtid_set_count(&gtids);
    if (u.own_n == 0) return script_fail(s, "no GTID is named");
    (void)TEXT_COPY(s->run->outcome.own.gtids, u.gtids);
    return script_ask_own(s, &u);
}

/* --- COMMIT_EMPTY --- */

static void begin_logged(struct script *s)
{
    text_add(&s->sql, "SET SESSION sql_log_bin = 1, wait_timeout = 30;\n");
    script_signal_unless(s, "NOT @@GLOBAL.read_only", GUARD_WRITTEN);
    my_guard(s, true, NULL);
}

static enum verb_next commit_first(struct script *s, struct gtid_set *missing)
{
    char gtid[FSM_GTID_SIZE];

    s->run->mark[MARK_MISSING] = gtid_set_count(missing);
    s->run->mark[MARK_POLLS] = s->run->polls;
    s->run->stage &= ~(unsigned)STAGE_FOLLOWED;
    missing->sids_n = missing->sids[0].n = missing->iv_n = 1;
    missing->iv[0].last = missing->iv[0].first;
    MUST(gtid_set_print(missing, gtid, sizeof(gtid)));
    begin_logged(s);
    text_addf(&s->sql, "SET gtid_next = '%s';\nBEGIN;\nCOMMIT;\nSET gtid_next = AUTOMATIC;\n", gtid);
    return script_send_aside(s);
}

enum verb_next my_commit_empty(struct script *s)
{
    const struct view_facts *facts = s->facts;
    struct gtid_set missing, executed;

    if (gtid_set_parse(&missing, s->run->verb.target) != 0 || gtid_set_parse(&executed, facts->executed) != 0 ||
        gtid_set_subtract(&missing, &executed) != 0) {
        return script_fail(s, "its gtid_executed cannot be compared");
    }
    if (missing.sids_n == 0) return script_done(s);
    if (facts->read_only) return script_fail(s, "it is read-only");
    if (s->run->aside_error[0] != '\0') return script_fail(s, "%s", s->run->aside_error);
    /* A commit that waits cannot be killed. */
    if (facts->source_enabled && facts->source_clients < facts->mysql.acks_n) {
        return script_poll(s, "a semi-sync replica");
    }
    if (gtid_set_count(&missing) != s->run->mark[MARK_MISSING]) return commit_first(s, &missing);
    /* An acker that had the GTID when it connected is not sent it. Only the ack of a later one releases it (MS-8). */
    bool waits = facts->wait_sessions > 0 && s->run->polls >= s->run->mark[MARK_POLLS] + UNACKNOWLEDGED_POLLS;
    if (!waits || !script_once(s, STAGE_FOLLOWED)) return script_poll(s, "an empty transaction to be acknowledged");
    begin_logged(s);
    text_add(&s->sql, "FLUSH ENGINE LOGS;\n");
    return script_send_aside(s);
}

/* --- FORGET_OWN --- */

/* One guard for all that must not be torn: while this session lives, no newer leader acts here (S3). */
static enum verb_next reset_log(struct script *s)
{
    uint64_t file;

    if (!my_next_file(s, &file)) return script_fail(s, "it names no file of its binary log");
    my_need_tags(s, s->facts->executed);
    script_signal_unless(s, "@@GLOBAL.read_only", GUARD_OPEN);
    script_statement(s, "SET @regent_after = GTID_SUBTRACT(@@GLOBAL.gtid_executed, ");
    text_add_sql(&s->sql, s->run->verb.target);
    text_addf(&s->sql, ");\n%s TO %llu;\nSET GLOBAL gtid_purged = @regent_after;\n",
              words_for(s->facts, WORD_RESET_BINLOGS), (unsigned long long)file);
    return script_send(s);
}

/* The reset would take the statements of those that it has written since the judgement. */
static bool has_written_more(const struct script *s)
{
    struct gtid_set run, judged;

    if (gtid_set_parse(&run, s->facts->binlog) != 0 || gtid_set_parse(&judged, s->run->verb.target) != 0) return true;
    gtid_set_keep_run(&run, s->facts->mysql.uuid);
    return judged.iv_n == 0 || gtid_set_count(&run) != judged.iv[judged.iv_n - 1].last;
}

/* A reset frees the numbers, so a repeated attempt may find other transactions under them: it judges again. */
enum verb_next my_forget_own(struct script *s)
{
    struct verb_outcome *o = &s->run->outcome;
    const char *gtids = s->run->verb.target;

    if (s->facts->channels_n != 1 || s->facts->outside_n > 0) return script_fail(s, "its channels were changed");
    if (s->facts->executed[0] == '\0') return script_fail(s, "it has lost its gtid_executed: rebuild it");
    if (gtids[0] == '\0' || !script_contains(s, s->facts->executed, gtids)) return script_resume_applier(s);
    if (script_may_apply(s)) return script_hold_applier(s);
    if ((s->run->stage & OWN_STAGE_ASKED) == 0) return my_judge_own(s);
    if (script_once(s, STAGE_FILE)) {
        script_take_own(s);
        return my_ask_for_file(s);
    }
    o->diverged = !o->own.is_harmless || has_written_more(s) || !script_once(s, STAGE_RESET);
    return o->diverged ? script_fail(s, "it was written to meanwhile") : reset_log(s);
}
