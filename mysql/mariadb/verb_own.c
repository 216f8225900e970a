/* MariaDB's JUDGE_OWN and FORGET_OWN (mysql/verbs/own.h). PURE.
 *
 * A replica's own transaction takes the number of the master's next one, at which the applier then stops (GT-2). Only
 * RESET MASTER frees that number. A verb with a target is for a replica that has received such transactions from its
 * source: it goes back to that GTID.
 *
 * Failure modes: the manager is lost in between: each step shows on the server, and the next attempt continues behind
 * it; the server has written since it was judged: the verb fails, and resets nothing. */
#include "model/position.h"
#include "model/words.h"
#include "mysql/mariadb/verbs.h"
#include "mysql/verbs/own.h"

enum {
    STAGE_RESET = OWN_STAGE_FREE,
    STAGE_STATE = OWN_STAGE_FREE << 1,
    STAGE_RECEIVER = OWN_STAGE_FREE << 2,
};

/* Not in one statement: MariaDB 10.11 deadlocks when it reads a system variable for this one, and answers no client. */
static const char begin_log[] = "SET @regent = @@GLOBAL.gtid_slave_pos;\nSET GLOBAL gtid_binlog_state = @regent;\n";

static bool goes_back(const struct script *s)
{
    return s->run->verb.target[0] != '\0';
}

static bool has_any(const struct script *s)
{
    struct gtid_pos binlog, target;

    if (!goes_back(s)) return maria_has_written(s);
    if (gtid_pos_parse(&binlog, s->facts->binlog) != 0) return true;
    if (gtid_pos_parse(&target, s->run->verb.target) != 0) return true;
    const struct gtid_domain *last = gtid_pos_last(&binlog, target.d[0].domain);
    return last != NULL && last->server != target.d[0].server;
}

/* After which GTID they are read. A failed worker may have committed transactions of the master behind the first of
 * them, so then the reading begins earlier, at the first one of this server. */
static struct gtid_domain find_start(const struct script *s, struct gtid_domain last_kept, struct undo *u)
{
    if (goes_back(s) || !position_may_have_hole(s->facts)) return last_kept;
    uint64_t window_n = position_window_n(s->facts);
    u->own_author = last_kept.server = s->facts->server_id;
    last_kept.seq = last_kept.seq > window_n ? last_kept.seq - window_n : 1;
    return last_kept;
}

/* Fills 'u', and outcome.own.after. Returns NULL, or why they cannot be read. */
static const char *name_own(const struct script *s, struct undo *u)
{
    static const char too_long[] = "its position is too long to ask for them";
    struct gtid_pos binlog, kept;
    struct text after = TEXT_ON(s->run->outcome.own.after);
    uint16_t n = 0;

    if (gtid_pos_parse(&binlog, s->facts->binlog) != 0) return too_long;
    if (gtid_pos_parse(&kept, goes_back(s) ? s->run->verb.target : s->facts->executed) != 0) return too_long;
    for (uint16_t i = 0; i < binlog.n; i++) {
        const struct gtid_domain end = binlog.d[i], *last = gtid_pos_last(&kept, end.domain);
        uint64_t seq = last != NULL ? last->seq : 0;
        bool is_own = end.seq > seq && (goes_back(s) ? last != NULL : end.server == s->facts->server_id);
        if (!is_own || last != NULL) binlog.d[n++] = is_own ? find_start(s, *last, u) : end;
        if (!is_own) continue;
        if (u->own_n > 0) return "they are in several domains";
        u->own_n = end.seq;
        u->own_domain = end.domain;
        if (last != NULL) text_addf(&after, "%u-%u-%llu", last->domain, last->server, (unsigned long long)seq);
    }
    binlog.n = n;
    if (u->own_n == 0) return "their numbers are out of order";
    return gtid_pos_print(&binlog, u->after, sizeof(u->after)) ? NULL : too_long;
}

enum verb_next maria_judge_own(struct script *s)
{
    struct verb_own *own = &s->run->outcome.own;
    struct undo u = {0};

    if (position_has_hole(s->facts)) {
        (void)TEXT_COPY(own->statement, POSITION_HOLE);
    } else if ((s->run->stage & OWN_STAGE_ASKED) != 0) {
        script_take_own(s);
    } else if (has_any(s)) {
        const char *problem = name_own(s, &u);
        if (problem == NULL) return script_ask_own(s, &u);
        (void)TEXT_COPY(own->statement, problem);
    } else {
        own->is_harmless = true;
    }
    return script_done(s);
}

/* Once the applier stands, all that the reset removes is judged again. */
static enum verb_next judge_again(struct script *s)
{
    struct undo u = {0};
    const char *problem = name_own(s, &u);

    if (problem != NULL) return script_fail(s, "%s", problem);
    if (goes_back(s) && !script_contains(s, s->facts->executed, u.after)) {
        return script_fail(s, "it has written in another domain, too");
    }
    (void)TEXT_COPY(s->run->tail_end, s->facts->binlog);
    return script_ask_own(s, &u);
}

/* The executed position, with the target in its domain. */
static bool add_position(struct script *s)
{
    struct gtid_pos position, target;
    char text[FSM_GTID_SIZE];

    if (gtid_pos_parse(&position, s->facts->executed) != 0) return false;
    if (gtid_pos_parse(&target, s->run->verb.target) != 0) return false;
    for (uint16_t i = 0; i < position.n; i++) {
        if (position.d[i].domain == target.d[0].domain) position.d[i] = target.d[0];
    }
    if (!gtid_pos_print(&position, text, sizeof(text))) return false;
    text_addf(&s->sql, "SET GLOBAL gtid_slave_pos = '%s';\n", text);
    return true;
}

/* One guard for all that must not be torn: while this session lives, no newer leader acts here (S3). */
static enum verb_next reset_log(struct script *s)
{
    char unchanged[2 * FSM_GTID_SIZE + 64];
    struct text text = TEXT_ON(unchanged);

    script_take_own(s);
    s->run->outcome.diverged = !s->run->outcome.own.is_harmless;
    if (s->run->outcome.diverged) return script_fail(s, "it was written to meanwhile");
    text_add(&text, "@@GLOBAL.gtid_binlog_pos = ");
    text_add_sql(&text, s->run->tail_end);
    script_block_killing(s);
    script_signal_unless(s, WORDS_IS_READ_ONLY, GUARD_OPEN);
    if (goes_back(s)) script_on_channel(s, "STOP", s->facts->channels[0].name, "");
    script_guard(s);
    script_kill(s, s->dialect->sessions.is_dump); /* Newer servers reset no log that is in use. */
    script_signal_unless(s, unchanged, GUARD_WRITTEN);
    text_add(&s->sql, "RESET MASTER;\n");
    if (goes_back(s) && !add_position(s)) return script_fail(s, "its position is too long to be set");
    text_add(&s->sql, begin_log);
    script_kill(s, s->dialect->sessions.is_dump); /* One that came back at once would stay behind them. */
    return script_send(s);
}

/* Its source has reset its binary log, so it asks the master. It is no acker, and needs no relay log. */
static enum verb_next refetch(struct script *s)
{
    const char *channel = s->facts->channels[0].name;

    script_block(s);
    script_on_channel(s, "STOP", channel, "");
    script_set_semi_sync(s, WORD_REPLICA_ENABLED, "0");
    maria_change_source(s, channel, s->run->repl_user, s->run->repl_password);
    script_on_channel(s, "START", channel, s->run->verb.resumes ? "" : "IO_THREAD");
    s->run->secret = true;
    return script_send(s);
}

enum verb_next maria_forget_own(struct script *s)
{
    if (s->facts->channels_n != 1 || s->facts->outside_n > 0) return script_fail(s, "its channels were changed");
    s->run->outcome.diverged = position_has_hole(s->facts);
    if (s->run->outcome.diverged) return script_fail(s, POSITION_HOLE);
    if (has_any(s)) {
        bool is_judged = (s->run->stage & OWN_STAGE_ASKED) != 0;
        if (!is_judged) return script_may_apply(s) ? script_hold_applier(s) : judge_again(s);
        if (script_may_apply(s)) return script_fail(s, "its SQL thread was started meanwhile");
        return script_once(s, STAGE_RESET) ? reset_log(s) : script_fail(s, "it was written to meanwhile");
    }
    if (s->facts->binlog[0] == '\0' && script_once(s, STAGE_STATE)) {
        script_block(s);
        script_statement(s, begin_log);
        return script_send(s);
    }
    bool has_no_source = (goes_back(s) || s->run->verb.may_refetch) && !script_is_receiving(s->facts);
    return has_no_source && script_once(s, STAGE_RECEIVER) ? refetch(s) : script_resume_applier(s);
}

enum verb_next maria_commit_empty(struct script *s)
{
    return script_fail(s, "no transaction on its master cures a replica of MariaDB");
}
