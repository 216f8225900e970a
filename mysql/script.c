/* Shared by the verbs of all flavours: script.h. PURE. */
#include "mysql/script.h"

#include "lib/base/mutant.h"

enum verb_next script_fail_stale(struct script *s)
{
    s->run->outcome.stale = true;
    return script_fail(s, "a newer plan holds this server: this manager is no longer the one that acts");
}

bool script_may_act(struct script *s)
{
    const struct verb_run *run = s->run;
    const struct view_facts *facts = s->facts;
    bool is_same_plan = facts->token == run->verb.token;
    bool is_stale = facts->token > run->verb.token || (is_same_plan && run->stored_term > run->verb.term);
    bool is_enrolled = !verb_enrols(run->verb.kind);

    if (is_stale && !MUTANT(ignore_token)) {
        script_fail_stale(s);
    } else if (is_enrolled && facts->identity[0] == '\0') {
        script_fail(s, "the server has no fence row: it is not registered");
    } else if (is_enrolled && !text_equal(facts->identity, run->verb.identity)) {
        script_fail(s, "another server answers at this address: its identity is %s, expected %s", facts->identity,
                    run->verb.identity);
    } else if (view_has_too_many_channels(facts)) {
        script_fail(s, VIEW_TOO_MANY_CHANNELS);
    } else {
        return true;
    }
    return false;
}

enum verb_next script_done(struct script *s)
{
    s->run->outcome.state = VERB_STATE_DONE;
    return VERB_END;
}

enum verb_next script_failed(struct script *s)
{
    s->run->outcome.state = VERB_STATE_FAILED;
    return VERB_END;
}

enum verb_next script_pause(struct script *s, uint32_t ms)
{
    s->run->wait_ms = ms < s->run->left_ms ? ms : s->run->left_ms;
    return VERB_WAIT;
}

static enum verb_next poll_again(struct script *s)
{
    struct verb_run *run = s->run;
    uint32_t wait_ms = run->polls < 10 ? 2 : run->polls < 40 ? 5 : 20;

    if (run->left_ms == 0) return script_failed(s);
    if (run->polls < UINT32_MAX) run->polls++;
    return script_pause(s, wait_ms);
}

/* The text becomes the outcome's error if the deadline passes while the verb waits. */
enum verb_next script_poll(struct script *s, const char *awaited)
{
    text_addf(&s->error, "not in time: waited for %s", awaited);
    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        const struct view_channel *channel = &s->facts->channels[c];
        uint32_t code = channel->sql_errno != 0 ? channel->sql_errno : channel->io_errno;
        if (code != 0) text_addf(&s->error, " (error %u: %s)", code, channel->error);
    }
    return poll_again(s);
}

/* Leaves out the errors of receivers: they have lost the old master, which does not explain why an applier is slow. */
enum verb_next script_poll_applier(struct script *s, const char *awaited)
{
    text_addf(&s->error, "not in time: waited for %s", awaited);
    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        const struct view_channel *channel = &s->facts->channels[c];
        if (channel->sql_errno != 0) text_addf(&s->error, " (error %u: %s)", channel->sql_errno, channel->error);
        else if (channel->applier && channel->doing[0] != '\0') text_addf(&s->error, " (it is at: %s)", channel->doing);
    }
    return poll_again(s);
}

bool script_once(struct script *s, unsigned bit)
{
    if ((s->run->stage & bit) != 0) return false;
    s->run->stage |= bit;
    return true;
}

uint64_t script_waited_ms(struct script *s)
{
    if (s->run->mark[0] == 0) s->run->mark[0] = s->run->left_ms;
    return s->run->mark[0] - s->run->left_ms;
}

bool script_is_stored(const struct script *s)
{
    return s->facts->token == s->run->verb.token && s->run->stored_term == s->run->verb.term;
}

bool script_needs_events(const struct verb_run *run)
{
    enum verb_kind kind = run->verb.kind;

    /* The step before PROMOTE has parked them. */
    if (kind == VERB_FREEZE) return !run->has_parked_events && run->verb.step != STEP_PROMOTE;
    return kind == VERB_CLOSE || kind == VERB_FETCH_TAIL || kind == VERB_REJOIN || kind == VERB_CLEAR ||
           kind == VERB_THAW || kind == VERB_RELEASE;
}

const char *script_cell(const struct db_result *result, unsigned row, const char *column)
{
    for (unsigned set = 0; set < result->sets_n; set++) {
        const char *cell = db_cell(result, set, row, column);
        if (cell != NULL) return cell;
    }
    return NULL;
}

const char *script_status(const struct db_result *result, const char *name)
{
    struct db_reader in = db_reader_of(result, "status_name");

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        if (db_is_name(db_text(&in, r, "status_name"), name)) return db_text(&in, r, "status_value");
    }
    return NULL;
}

unsigned script_channels(const struct view_facts *facts)
{
    return facts->channels_n < VIEW_CHANNELS_MAX ? facts->channels_n : (unsigned)VIEW_CHANNELS_MAX;
}

bool script_is_receiving(const struct view_facts *facts)
{
    for (unsigned c = 0; c < script_channels(facts); c++) {
        if (facts->channels[c].io != VIEW_IO_NO) return true;
    }
    return false;
}

bool script_is_applying(const struct view_facts *facts)
{
    for (unsigned c = 0; c < script_channels(facts); c++) {
        if (facts->channels[c].applier) return true;
    }
    return false;
}
