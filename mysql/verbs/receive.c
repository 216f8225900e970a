/* Verbs about receiving: REVOKE, SALVAGE, APPLY, DRAIN, CATCH_UP, FOLLOW, DETACH. PURE.
 *
 * MariaDB discards the relay log when either thread of a channel is started while both are stopped, and on every CHANGE
 * MASTER (RP-4, RP-9); MySQL on every CHANGE while both are stopped.
 * So only the receiver is stopped, and the applier keeps running until all that was received is executed. Only then is
 * anything else stopped or started; but MySQL can take a new source meanwhile (MR-8). A stopped applier is started only
 * while the receiver still runs. Failure mode: the applier has stopped with an error before it executed all that was
 * received: the verb fails and reports that, and the relay log stays. */
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "model/words.h"
#include "mysql/verbs/verbs.h"

enum {
    STAGE_STOPPED = 1u << 0,
    STAGE_FLAG = 1u << 1,
    STAGE_APPLIER = 1u << 2,
    STAGE_POINTED = 1u << 3,
    STAGE_RESTARTED = 1u << 4,
    STAGE_NO_SOURCE = 1u << 5,
    STAGE_SHARED = 1u << 6, /* The source has refused the server's own account. */
    STAGE_RESUMED = 1u << 7,
    STAGE_LOGGED = 1u << 20, /* REJOIN uses the bits between. */
    STAGE_STRICT = 1u << 21,
    STAGE_KILLED = 1u << 22,
    STAGE_PAUSED = 1u << 23,
};

/* True when the applier of the only channel can be started without its receiver. */
static bool can_continue(const struct script *s)
{
    return s->dialect->keeps_relay_log && s->facts->channels_n == 1;
}

/* A10: what a receiver wrote behind a torn event would be acknowledged, and could never be executed. MariaDB discards
 * such a relay log by itself. */
static bool may_be_torn(const struct script *s)
{
    if (s->dialect->execute_relay_log == NULL || MUTANT(behind_tear)) return false;
    return s->facts->channels_n == 1 && relay_log_may_be_torn(&s->facts->channels[0]);
}

enum verb_next script_send_start_applier(struct script *s)
{
    script_block(s);
    s->dialect->start_applier(s, s->facts->channels[0].name);
    return script_send(s);
}

static enum verb_next fail_not_applied(struct script *s)
{
    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        const struct view_channel *channel = &s->facts->channels[c];
        if (channel->applier || script_contains(s, s->facts->executed, channel->received)) continue;
        s->run->outcome.broken = channel->sql_errno != 0;
        if (s->dialect->keeps_relay_log) {
            return script_fail(s, "its SQL thread has stopped before it executed all that was received: repair the "
                                  "cause (error %u: %s)", channel->sql_errno, channel->error);
        }
        return script_fail(s,
                           "received up to %s, executed %s, and the SQL thread is stopped: starting it would discard "
                           "the relay log; save the relay log, then repair (error %u: %s)",
                           channel->received, s->facts->executed, channel->sql_errno, channel->error);
    }
    return script_fail(s, "received transactions are not executed and no SQL thread runs");
}

static bool is_from_source(const struct view_channel *channel, const struct verb *verb)
{
    return channel->source_port == verb->source_port && text_equal(channel->source_host, verb->source_host);
}

/* --- REVOKE --- */

/* REVOKE stops the channels from the source that the verb names. It stops all channels when the verb names no source,
 * or no channel matches: the server may know its master by another name, and stopping too many channels is safe,
 * stopping too few is not. */
static bool is_to_revoke(const struct script *s, const struct view_channel *channel)
{
    const struct verb *verb = &s->run->verb;

    if (verb->source_host[0] == '\0' || is_from_source(channel, verb)) return true;
    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        if (is_from_source(&s->facts->channels[c], verb)) return false;
    }
    return true;
}

static void add_stop_receivers(struct script *s)
{
    bool is_single = script_channels(s->facts) == 1;

    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        const struct view_channel *channel = &s->facts->channels[c];
        if (channel->io == VIEW_IO_NO || !is_to_revoke(s, channel)) continue;
        if (!channel->applier && is_single) s->dialect->start_applier(s, channel->name);
        /* Only the receiver: the applier must keep running, or the relay log would be lost. */
        script_on_channel(s, "STOP", channel->name, MUTANT(start_both) ? "" : "IO_THREAD");
        if (MUTANT(start_both)) script_on_channel(s, "START", channel->name, "SQL_THREAD");
    }
    script_set_semi_sync(s, WORD_REPLICA_ENABLED, "0");
}

static enum verb_next stop_receivers(struct script *s)
{
    script_block(s);
    add_stop_receivers(s);
    return script_send(s);
}

/* True when the server has one channel, and both of its threads run. */
static bool replicates_plainly(const struct view_facts *facts)
{
    const struct view_channel *channel = &facts->channels[0];

    return facts->channels_n == 1 && facts->outside_n == 0 && channel->applier && channel->io != VIEW_IO_NO;
}

/* The facts are from before the lock, so they decide only to stop a receiver. The script judges by the next ones. */
void script_revoke_with_takeover(struct script *s)
{
    if (s->run->verb.is_source_silent || MUTANT(keep_receiving)) return;
    if (replicates_plainly(s->facts)) add_stop_receivers(s);
}

/* MariaDB: as an acker's receiver ends, it logs in to its master, and waits a second for a silent one. The signal of a
 * STOP ends that wait, if it has begun by then (RP-24). So the receiver is killed a moment before. On 11.8.9
 * only an agent's firewall rule shortens the wait. */
static enum verb_next kill_receiver(struct script *s)
{
    enum { LOGIN_BEGINS_MS = 5 };

    if (script_once(s, STAGE_KILLED)) {
        MARK(verb_kills_receiver);
        script_block_and_kill(s, "COMMAND = 'Slave_IO'");
        return script_send(s);
    }
    s->run->stage |= STAGE_PAUSED;
    return script_pause(s, LOGIN_BEGINS_MS);
}

static enum verb_next switch_flag_off(struct script *s)
{
    if (!script_once(s, STAGE_FLAG)) return script_fail(s, "the semi-sync replica flag stays on");
    script_block(s);
    script_set_semi_sync(s, WORD_REPLICA_ENABLED, "0");
    return script_send(s);
}

/* A session that is ended within start_in_gap() leaves the mode off. True: a request is begun. */
static bool restores_strict_mode(struct script *s)
{
    if (!s->run->verb.has_gaps || s->facts->gtid_strict || !script_once(s, STAGE_STRICT)) return false;
    script_block(s);
    script_set_global(s, words_for(s->facts, WORD_GTID_MODE), "1");
    return true;
}

enum verb_next script_revoke(struct script *s)
{
    bool is_receiving = false;

    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        const struct view_channel *channel = &s->facts->channels[c];
        if (channel->io != VIEW_IO_NO && is_to_revoke(s, channel)) is_receiving = !MUTANT(keep_receiving);
    }
    bool would_wait = is_receiving && s->run->verb.is_source_silent && (s->run->stage & STAGE_PAUSED) == 0;
    /* The process list does not show which of several channels a receiver has. */
    if (would_wait && replicates_plainly(s->facts)) return kill_receiver(s);
    if (is_receiving && script_once(s, STAGE_STOPPED)) return stop_receivers(s);
    if (is_receiving) return script_poll(s, "the IO thread to stop");
    if (s->facts->replica_enabled) return switch_flag_off(s);
    if (restores_strict_mode(s)) return script_send(s); /* Its takeover may have ended that session. */
    for (unsigned c = 0; s->dialect->has_forgotten != NULL && c < script_channels(s->facts); c++) {
        s->run->outcome.forgotten |= is_to_revoke(s, &s->facts->channels[c]) && s->dialect->has_forgotten(s, c);
    }
    s->run->outcome.stuck = !script_has_all_received(s) && !script_is_applying(s->facts);
    /* Such a server could be neither promoted nor fetched from. */
    bool may_apply = s->run->outcome.stuck && can_continue(s) && s->facts->channels[0].sql_errno == 0;
    if (may_apply && !s->run->outcome.forgotten && script_once(s, STAGE_APPLIER)) return script_send_start_applier(s);
    if (!s->run->outcome.forgotten) return script_done(s);
    if (s->dialect->keeps_relay_log) {
        s->run->outcome.stuck = false; /* Only SALVAGE can tell. */
        return script_fail(s, "it was restarted, and has not executed its relay log yet: do not change its source");
    }
    return script_fail(s,
                       "it was restarted and may lack commits until its relay log, which may go beyond %s, is "
                       "executed: do not start its replication, that would discard the relay log",
                       s->facts->executed);
}

/* The same steps for the link of a head, as if that were the channel of a replica. */
static enum verb_next salvage_link(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const struct view_channel *link = view_find_link(facts, s->run->verb.link);
    struct view_facts replica = *facts;

    if (link == NULL) return script_done(s);
    if (!position_add(s->run->flavour, replica.executed, facts->applied)) {
        return script_fail(s, "its positions cannot be read");
    }
    replica.channels[0] = *link;
    replica.channels_n = 1;
    replica.outside_n = 0;
    replica.source_enabled = false; /* Semi-sync stays on: a head has its ackers. */
    s->facts = &replica;
    enum verb_next next = s->dialect->salvage(s);
    s->facts = facts;
    return next;
}

enum verb_next script_salvage(struct script *s)
{
    enum verb_next next = s->run->verb.link[0] != '\0' ? salvage_link(s) : s->dialect->salvage(s);

    /* Not stuck when only the deadline has passed: the applier still runs. */
    s->run->outcome.stuck = next == VERB_END && s->run->outcome.state == VERB_STATE_FAILED && s->run->left_ms > 0;
    return next;
}

/* --- no source any more --- */

/* True for a server that a failed plan promoted and that is still a semi-sync source: its applier would wait for acks
 * like every commit, and could not even be stopped (SS-15). No client waits there, since the server is closed and has
 * written nothing itself. */
static bool is_idle_source(const struct script *s)
{
    /* Clients wait for this old master to acknowledge, which needs no applier. The next step repeats the verb. */
    if (s->dialect->leaves_source_slowly && s->run->verb.step == STEP_OPEN && s->run->verb.until[0] != '\0') {
        return false;
    }
    return s->facts->source_enabled && s->facts->read_only && !s->dialect->has_written(s);
}

enum verb_next script_stop_being_source(struct script *s)
{
    script_block(s);
    script_signal_unless(s, WORDS_IS_READ_ONLY, GUARD_OPEN);
    script_set_semi_sync(s, WORD_SOURCE_ENABLED, "0");
    return script_send(s);
}

/* --- APPLY --- */

/* Polls while the applier runs. Every LOOK_POLLS polls it checks whether the lock of a report or a backup job holds the
 * applier up. */
static enum verb_next await_applier(struct script *s, const char *awaited)
{
    enum { LOOK_POLLS = 16 };

    if (script_has_holder(s) && script_may_end_holder(s)) return script_end_holder(s);
    if (!script_has_holder(s) && s->run->polls % LOOK_POLLS == LOOK_POLLS - 1) {
        s->run->polls++;
        return script_find_holder(s, false);
    }
    return script_poll_applier(s, awaited);
}

enum verb_next script_apply(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const char *target = s->run->verb.target;

    if (script_has_executed(s) && script_logs_position(s, STAGE_LOGGED)) return script_send(s);
    if (MUTANT(open_unapplied) || script_has_executed(s)) return script_done(s);
    if (script_is_past(s)) return script_fail_past(s, "not to be promoted");
    if (!script_contains(s, s->run->reading.received, target)) {
        return script_fail(s, "the target %s was not received: received is %s",
                           POSITION_PAIR(target, s->run->reading.received));
    }
    s->run->outcome.busy = script_is_applying(facts);
    /* The old master of a switchover that did not get to its end. */
    if (is_idle_source(s) && script_once(s, STAGE_NO_SOURCE)) {
        MARK(verb_applies_as_source);
        return script_stop_being_source(s);
    }
    if (s->run->outcome.busy) return await_applier(s, "the SQL thread to execute the target");
    if (may_be_torn(s)) return s->dialect->execute_relay_log(s);
    bool is_alone = facts->channels_n == 1 && facts->outside_n == 0;
    bool may_start = can_continue(s) || (is_alone && facts->channels[0].io != VIEW_IO_NO);
    if (may_start && script_once(s, STAGE_APPLIER)) return script_send_start_applier(s);
    return fail_not_applied(s);
}

static bool has_patience(struct script *s, const char *position)
{
    enum { MARK_LACKS = 1, MARK_MOVED_MS };
    const struct verb *verb = &s->run->verb;
    uint64_t *mark = s->run->mark, waited_ms = script_waited_ms(s);
    uint64_t lacks_n = position_lacks(s->run->flavour, position, verb->target);

    if (lacks_n < mark[MARK_LACKS]) mark[MARK_MOVED_MS] = waited_ms;
    mark[MARK_LACKS] = lacks_n;
    if (waited_ms < verb->patience_ms) return true;
    return waited_ms < verb->limit_ms && waited_ms - mark[MARK_MOVED_MS] < verb->patience_ms;
}

/* Unlike APPLY it waits beside a running receiver, and not for long. */
enum verb_next script_drain(struct script *s)
{
    const struct verb *verb = &s->run->verb;
    const char *position = verb->is_acker ? s->run->reading.received : s->facts->executed;

    if (script_contains(s, position, verb->target)) return script_done(s);
    if (script_has_holder(s) && !script_may_end_holder(s)) {
        script_name_holder(s, "its SQL thread");
        return script_failed(s);
    }
    if (has_patience(s, position) || script_has_holder(s)) return await_applier(s, "the master's writes");
    return script_fail(s, "it lags behind the master: try again when it has caught up (%s of %s)",
                       POSITION_PAIR(position, verb->target));
}

/* --- pointing at a source --- */

static const struct view_channel *the_channel(const struct script *s)
{
    return s->facts->channels_n == 1 ? &s->facts->channels[0] : NULL;
}

static const char *channel_name(const struct script *s)
{
    return s->facts->channels_n == 1 ? s->facts->channels[0].name : script_free_name(s->facts);
}

/* The account of this server alone; NULL: its channel gets the shared one. */
static const struct account *own_account(const struct script *s)
{
    const struct account *own = s->run->own != NULL ? &s->run->own[s->run->verb.server] : NULL;

    return own != NULL && own->user[0] != '\0' && (s->run->stage & STAGE_SHARED) == 0 ? own : NULL;
}

static enum verb_next point_at_source(struct script *s, const char *flag)
{
    const struct verb_run *run = s->run;
    const struct account *own = own_account(s);
    const char *name = channel_name(s);
    bool must_stop = the_channel(s) != NULL && !(s->dialect->keeps_relay_log && the_channel(s)->gtid);

    script_block(s);
    script_on_outside(s, "STOP");
    if (must_stop || may_be_torn(s)) script_on_channel(s, "STOP", name, ""); /* CHANGE then discards the relay log. */
    script_set_semi_sync(s, WORD_REPLICA_ENABLED, flag);
    s->dialect->make_reign(s); /* Not logged. Without the table the applier would stop at the next reign row. */
    script_on_outside(s, "START");
    if (own != NULL) s->dialect->change_source(s, name, own->user, own->password);
    else s->dialect->change_source(s, name, run->repl_user, run->repl_password);
    if (run->verb.has_gaps) s->dialect->start_in_gap(s, name);
    else if (run->verb.kind == VERB_CATCH_UP && run->verb.until[0] != '\0') s->dialect->start_until(s, name);
    else script_on_channel(s, "START", name, "");
    s->run->secret = true;
    return script_send(s);
}

/* For a channel with the right source whose receiver has ended, or runs with the wrong semi-sync flag: a flag takes
 * effect when a receiver starts (A2). The applier keeps running, so the relay log stays. */
static enum verb_next restart_receiver(struct script *s, const char *flag)
{
    enum { FINISH_MS = 2000 }; /* With the deadline of DETACH, within PLAN_LAST_VERB_MS. */

    script_block(s);
    /* This STOP comes first: it may outlast the deadline, and no later verb would start what was stopped before. */
    if (the_channel(s)->io != VIEW_IO_NO) script_on_channel(s, "STOP", channel_name(s), "IO_THREAD");
    /* A receiver that is left stopped looks like an operator's stop. A late start that acknowledges nothing does no
     * harm, and a later verb still ends this session first (S3). */
    if (the_channel(s)->io != VIEW_IO_NO && text_equal(flag, "0")) s->run->clock_left_ms += FINISH_MS;
    script_on_outside(s, "STOP");
    script_set_semi_sync(s, WORD_REPLICA_ENABLED, flag);
    script_on_outside(s, "START");
    script_on_channel(s, "START", channel_name(s), "IO_THREAD");
    return script_send(s);
}

/* True when the relay log outlasts the change of the source. */
static bool keeps_backlog(const struct script *s)
{
    const struct view_channel *channel = the_channel(s);

    if (!s->run->verb.keeps_backlog || !s->dialect->keeps_relay_log || channel == NULL) return false;
    if (!channel->applier) return false; /* With both threads stopped, CHANGE discards it. */
    if (!channel->gtid) return false;    /* Auto-position is set only while both are stopped. */
    if ((s->run->stage & STAGE_APPLIER) != 0) return false; /* An applier that had stopped may stop again at once. */
    return !may_be_torn(s); /* A10 */
}

/* Points the server's only channel at the verb's source. Called until the channel follows it. */
static enum verb_next point(struct script *s, bool is_acker)
{
    const struct view_facts *facts = s->facts;
    const struct view_channel *channel = the_channel(s);
    const char *flag = is_acker ? "1" : "0";

    if (facts->channels_n > 1) return script_fail(s, "the server has %u channels, expected one", facts->channels_n);
    if ((s->run->stage & STAGE_POINTED) != 0) {
        if (channel != NULL && channel->io == VIEW_IO_NO && channel->io_errno != 0) {
            s->run->outcome.refused = passing_source_refuses(channel->io_errno);
            return script_fail(s, "the IO thread stopped with error %u: %s", channel->io_errno, channel->error);
        }
        return script_poll(s, "the IO thread to connect");
    }
    bool skips = s->run->verb.skips_relay_log && channel != NULL && !channel->applier;
    if (channel != NULL && channel->io != VIEW_IO_NO && script_once(s, STAGE_STOPPED)) {
        script_block(s);
        if (!channel->applier && !skips) s->dialect->start_applier(s, channel->name); /* While the receiver runs. */
        script_on_channel(s, "STOP", channel->name, "IO_THREAD");
        return script_send(s);
    }
    if (channel != NULL && channel->io != VIEW_IO_NO) return script_poll(s, "the IO thread to stop");
    bool is_at_source = s->run->verb.may_refetch && script_contains(s, s->run->verb.target, s->run->reading.received);
    /* Another source may never have had the binary logs of a long backlog. */
    bool refetches = may_be_torn(s) && is_at_source && is_from_source(channel, &s->run->verb);
    if (refetches) MARK(verb_refetches_relay_log);
    /* A delayed replica would receive nothing until its delay is over. The plan knows that its source has it all. */
    refetches |= s->run->verb.has_new_password && s->run->verb.may_refetch;
    if (skips && !is_at_source) return script_fail(s, "it has received more since its old source was read");
    refetches |= skips;
    if (!script_has_all_received(s) && keeps_backlog(s)) MARK(verb_keeps_backlog);
    if (!script_has_all_received(s) && !refetches && !keeps_backlog(s)) {
        const char *awaited = "the SQL thread to execute what was received";
        if (script_is_applying(facts) && is_acker && s->run->verb.ends_locks) return await_applier(s, awaited);
        if (may_be_torn(s)) return s->dialect->execute_relay_log(s);
        if (script_is_applying(facts)) return script_poll(s, awaited);
        if (can_continue(s) && script_once(s, STAGE_APPLIER)) return script_send_start_applier(s);
        if (!is_at_source) return fail_not_applied(s);
    }
    /* Not checked before: a working applier writes the binlog before its position. */
    if (s->dialect->has_own_transactions(s)) {
        if (s->dialect->continues_after_own != NULL && s->dialect->continues_after_own(s)) return script_send(s);
        return script_fail(s, "the server has transactions of its own (%s): it must be rewound or rebuilt first",
                           facts->binlog);
    }
    if (script_logs_position(s, STAGE_LOGGED)) return script_send(s);
    s->run->stage |= STAGE_POINTED;
    return point_at_source(s, flag);
}

/* True when the channel is as it should be, except for its receiver. */
static bool is_set_up(const struct script *s)
{
    const struct view_channel *channel = the_channel(s);

    return channel != NULL && is_from_source(channel, &s->run->verb) && channel->gtid && channel->applier;
}

static bool is_following(const struct script *s)
{
    return is_set_up(s) && the_channel(s)->io != VIEW_IO_NO;
}

/* True when the source has answered the server's own account with an error: it is locked, expired or limited, or lacks
 * its privilege. Errors 2000 to 2999 are those of the network. */
static bool has_own_account_failed(const struct script *s)
{
    const struct view_channel *channel = the_channel(s);

    if ((s->run->stage & STAGE_POINTED) == 0 || own_account(s) == NULL || channel == NULL) return false;
    uint32_t error = channel->io != VIEW_IO_YES ? channel->io_errno : 0;
    if (error == 0 || passing_source_refuses(error) || error / 1000 == 2) return false;
    if (s->run->verb.keeps_own_account) MARK(verb_keeps_own_account);
    return !s->run->verb.keeps_own_account;
}

/* True when the source refuses the account that the channel had before, or the verb asks for another one. A restart of
 * the receiver would not help. */
static bool needs_other_account(const struct script *s)
{
    const struct view_channel *channel = the_channel(s);
    const char *wanted = s->run->verb.account;
    uint32_t error = channel->io == VIEW_IO_CONNECTING ? channel->io_errno : 0;
    bool is_refused = passing_is_login_refused(error);

    if ((s->run->stage & STAGE_POINTED) != 0) return false;
    return is_refused || s->run->verb.has_new_password || (wanted[0] != '\0' && !text_equal(channel->user, wanted));
}

/* The shared account follows the server's own one. So a lock of A2 that has stayed on the source delays no failover: it
 * is meant for a receiver that starts by itself, and this one starts with the flag of a committed step. */
static enum verb_next point_again(struct script *s, bool is_acker)
{
    if ((s->run->stage & STAGE_POINTED) != 0) {
        s->run->stage = (s->run->stage | STAGE_SHARED) & ~(unsigned)(STAGE_POINTED | STAGE_STOPPED);
    }
    s->run->stage |= STAGE_RESTARTED;
    return point(s, is_acker);
}

/* --- CATCH_UP, FOLLOW --- */

enum verb_next script_catch_up(struct script *s)
{
    if (restores_strict_mode(s)) return script_send(s);
    if (is_idle_source(s) && script_once(s, STAGE_NO_SOURCE)) return script_stop_being_source(s);
    if (script_has_executed(s)) {
        if (!script_is_receiving(s->facts)) return script_done(s);
        if (script_once(s, STAGE_FLAG)) return stop_receivers(s);
        return script_poll(s, "the IO thread to stop");
    }
    if (script_is_past(s)) {
        /* The source has sent other transactions than those of the target: stop before it sends more. */
        if (script_is_receiving(s->facts) && script_once(s, STAGE_FLAG)) return stop_receivers(s);
        return script_fail_past(s, "not caught up");
    }
    if (has_own_account_failed(s) || (is_following(s) && needs_other_account(s))) return point_again(s, false);
    if (is_following(s)) return await_applier(s, "the target to be received and executed");
    return point(s, false);
}

/* True when the receiver is as it should be and the applier is stopped: the applier is started before anything else is
 * changed. */
static bool is_halted(const struct script *s)
{
    const struct view_channel *channel = the_channel(s);

    return channel != NULL && is_from_source(channel, &s->run->verb) && channel->gtid && !channel->applier &&
           channel->io != VIEW_IO_NO && s->facts->outside_n == 0;
}

static enum verb_next start_applier(struct script *s)
{
    const struct view_channel *channel = the_channel(s);

    if (!script_once(s, STAGE_APPLIER)) {
        return script_fail(s, "the SQL thread stopped again with error %u: %s", channel->sql_errno, channel->error);
    }
    return script_send_start_applier(s);
}

/* True for the old master of a switchover that has written nothing since, and lacks its position as a replica. */
static bool is_at_freeze(const struct script *s)
{
    const struct verb *verb = &s->run->verb;

    if (s->dialect->resume_at_freeze == NULL) return false;
    return verb->kind == VERB_FOLLOW && verb->until[0] != '\0' && s->facts->channels_n == 0 &&
           script_contains(s, verb->until, s->facts->binlog) && script_contains(s, s->facts->binlog, verb->until) &&
           s->dialect->has_own_transactions(s);
}

enum verb_next script_follow(struct script *s)
{
    bool is_acker = s->run->verb.is_acker;
    const char *flag = is_acker ? "1" : "0";
    bool was_touched = (s->run->stage & (STAGE_POINTED | STAGE_RESTARTED)) != 0;

    if (restores_strict_mode(s)) return script_send(s);
    /* A4: after a restart that does not show, it would be trusted to have all that it acknowledged. */
    if (is_acker && script_is_in_first_second(s)) return script_poll(s, END_OF_FIRST_SECOND);
    if (is_at_freeze(s) && script_once(s, STAGE_RESUMED)) return s->dialect->resume_at_freeze(s);
    if (is_idle_source(s) && script_once(s, STAGE_NO_SOURCE)) return script_stop_being_source(s);
    if (has_own_account_failed(s)) return point_again(s, is_acker);
    /* An acker that is to become a plain replica is detached even when its applier does not start: until then no other
     * server can take its place. */
    bool is_to_detach = s->facts->replica_on && !is_acker && (s->run->stage & STAGE_APPLIER) != 0;
    if (is_halted(s) && !is_to_detach) return start_applier(s);
    /* The receiver gave up, or was stopped: restart it. If that fails, point() sets source, account and password. */
    bool has_ended = is_set_up(s) && !is_following(s) && !may_be_torn(s) && !s->dialect->has_own_transactions(s);
    bool may_be_in_gap = s->run->verb.has_gaps && script_has_all_received(s); /* Only point() gets it out. */
    if (has_ended && !may_be_in_gap && script_once(s, STAGE_RESTARTED)) return restart_receiver(s, flag);
    if (!is_following(s)) return point(s, is_acker);
    if (needs_other_account(s)) return point_again(s, is_acker);
    if (s->facts->channels[0].io != VIEW_IO_YES) return script_poll(s, "the IO thread to connect");
    /* S5: the receiver runs before the source has judged its position. Only one that accepts names its log. */
    bool is_judged = s->run->verb.kind == VERB_REJOIN && s->run->flavour == FLAVOUR_MARIADB;
    if (is_judged && the_channel(s)->source_log[0] == '\0') return script_poll(s, "the master to accept its position");
    if (s->facts->replica_enabled == is_acker && s->facts->replica_on == is_acker) return script_done(s);
    if (was_touched) return script_poll(s, "the semi-sync replica status to follow its flag");
    s->run->stage |= STAGE_RESTARTED;
    return restart_receiver(s, flag);
}

/* --- DETACH --- */

/* Without a running applier the receiver stays stopped: its start would discard the relay log. */
static enum verb_next end_receiver(struct script *s)
{
    if (the_channel(s)->applier) return restart_receiver(s, "0");
    script_block(s);
    script_on_channel(s, "STOP", channel_name(s), "IO_THREAD");
    script_set_semi_sync(s, WORD_REPLICA_ENABLED, "0");
    return script_send(s);
}

/* Unlike FOLLOW it needs no connection to the master, and starts nothing that an operator has stopped. */
enum verb_next script_detach(struct script *s)
{
    const struct view_facts *facts = s->facts;
    bool may_acknowledge = script_is_receiving(facts) && (facts->replica_on || facts->replica_enabled);

    if (facts->channels_n > 1) return script_fail(s, "the server has %u channels, expected one", facts->channels_n);
    if (may_acknowledge && script_once(s, STAGE_RESTARTED)) return end_receiver(s);
    if (may_acknowledge) return script_poll(s, "the semi-sync replica status to follow its flag");
    bool is_left = s->run->verb.resumes && script_is_applying(facts) && !script_is_receiving(facts);
    if (is_left && !may_be_torn(s) && script_once(s, STAGE_RESUMED)) {
        MARK(detach_resumes);
        return restart_receiver(s, "0");
    }
    return facts->replica_enabled ? switch_flag_off(s) : script_done(s);
}
