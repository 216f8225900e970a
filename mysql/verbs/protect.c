/* PROTECT: commits on an open master wait for its acker again (A7). COUNT: they wait for k ackers (A9). PURE.
 *
 * Happy path: exactly its ackers are attached (the master counts them while semi-sync is off, too), so semi-sync is
 * switched on without a time-out; from then on commits wait.
 * Failure modes: no acker is attached, or another server as well, whose acknowledgement would count (A6): nothing is
 * changed, except that the connection of a lost replica is ended; the master is read-only: the verb fails. */
#include "mysql/verbs/verbs.h"

enum { STAGE_SET = 1u << 0, STAGE_CUT_OFF = 1u << 1 };

/* True for a while after the replicas' connections were ended: living replicas may not be back yet. */
static bool is_settling(const struct script *s)
{
    return (s->run->stage & STAGE_CUT_OFF) != 0 && s->run->polls < 2 * LOST_POLLS;
}

static unsigned ackers_n(const struct script *s)
{
    return (unsigned)s->run->verb.k + s->run->verb.spares_n;
}

static enum verb_next switch_on(struct script *s)
{
    char condition[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(condition);

    text_addf(&text, "(SELECT COUNT(*) FROM %s WHERE VARIABLE_NAME = '%s' AND VARIABLE_VALUE + 0 = %u) = 1",
              s->dialect->status_table, words_for(s->facts, WORD_SOURCE_CLIENTS), ackers_n(s));
    script_block(s);
    script_signal_unless(s, condition, GUARD_NO_ACKER);
    script_set_lossless(s);
    return script_send(s);
}

enum verb_next script_protect(struct script *s)
{
    const struct view_facts *facts = s->facts;
    bool is_set = script_waits_for_ackers(facts) && facts->source_on && !script_counts_other_acks(s);
    bool has_ackers = facts->source_clients == ackers_n(s);

    if (facts->read_only && !s->run->verb.is_in_standby) {
        return script_fail(s, "not protected: the master is read-only");
    }
    if (is_set && has_ackers) return script_done(s);
    if (script_must_cut_off(s) && script_once(s, STAGE_CUT_OFF)) return script_cut_off(s);
    if (!has_ackers || is_settling(s)) return script_poll(s, "exactly its semi-sync replica to be attached");
    if (!script_once(s, STAGE_SET)) return script_fail(s, "semi-sync does not show as on after it was switched on");
    return switch_on(s);
}

/* Its reading has the commits that may have waited for fewer. A probe reads positions before settings, so the count is
 * set even when it seems right. */
enum verb_next script_count(struct script *s)
{
    (void)TEXT_COPY(s->run->reading.executed, s->facts->binlog);
    if (s->facts->mysql.acks_n == 0) return script_fail(s, "it has no setting for the number of acknowledgements");
    if (script_once(s, STAGE_SET)) {
        script_block(s);
        script_set_count(s);
        return script_send(s);
    }
    return script_counts_other_acks(s) ? script_fail(s, "the count does not show after it was set") : script_done(s);
}
