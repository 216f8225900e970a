/* The shared steps of FETCH_TAIL, UNDO and REJOIN. See tail.h. PURE. */
#include "mysql/verbs/tail.h"

#include "fsm/salvage.h"
#include "lib/base/mutant.h"
#include "lib/longtext.h"
#include "model/position.h"

enum {
    STAGE_EVENTS = 1u << 8, /* The lower ones are those of FOLLOW. */
    STAGE_PREPARED = 1u << 9,
    STAGE_REQUESTED = 1u << 10,
    STAGE_CUT_OFF = 1u << 11,
};

static enum verb_next request_tail(struct script *s, const struct tail_dialect *tail)
{
    struct undo u = {.only_fetches = s->run->verb.kind == VERB_FETCH_TAIL, .is_mixed = s->run->verb.is_mixed};
    bool is_whole = TEXT_COPY(u.user, s->run->repl_user) && TEXT_COPY(u.password, s->run->repl_password) &&
                    tail->name_tail(s, &u);
    if (!is_whole) return script_fail(s, "its position is too long for a request to undo what follows it");
    undo_write(&u, &s->sql);
    s->run->secret = true;
    (void)TEXT_COPY(s->run->tail_end, s->facts->binlog);
    script_block(s);
    tail->add_unchanged(s);
    script_guard(s);
    return script_send(s);
}

static enum verb_next take_tail(struct script *s)
{
    struct verb_outcome *o = &s->run->outcome;
    struct db_reader in = db_reader_of(s->result, undo_columns[UNDO_PIECE]);

    o->tail.size = db_read_u32(&in, 0, undo_columns[UNDO_SIZE]);
    o->tail.transactions = db_read_u32(&in, 0, undo_columns[UNDO_TRANSACTIONS]);
    (void)TEXT_COPY(o->tail.obstacle, db_text(&in, 0, undo_columns[UNDO_OBSTACLE]));
    (void)TEXT_COPY(o->tail.doubt, db_text(&in, 0, undo_columns[UNDO_DOUBT]));
    (void)TEXT_COPY(o->tail.after, s->run->verb.target);
    (void)TEXT_COPY(o->tail.until, s->run->tail_end);
    bool is_whole = in.set != NULL && fsm_tail_pieces(&o->tail) <= FSM_PIECES_MAX;
    for (uint32_t i = 0; is_whole && i < fsm_tail_pieces(&o->tail); i++) {
        is_whole = LONGTEXT_SET(o->pieces[i], db_text(&in, i, undo_columns[UNDO_PIECE])) && o->pieces[i][0] != '\0';
    }
    return is_whole ? script_done(s) : script_fail(s, "the end of its binary log did not arrive");
}

/* Its scheduled events run on its successor now, and read_only does not stop all of them. */
static bool must_park(struct script *s)
{
    return s->facts->events.on_n > 0 && script_once(s, STAGE_EVENTS);
}

enum verb_next script_tail(struct script *s, const struct tail_dialect *tail)
{
    bool undoes = s->run->verb.kind == VERB_UNDO;
    script_fn *prepare = undoes ? tail->before_undo : tail->before_fetch;

    if (undoes && (!text_equal(s->facts->binlog, s->run->verb.until) || s->facts->channels_n > 0)) {
        s->run->outcome.diverged = true;
        return script_fail(s, "it was changed after its transactions were saved");
    }
    /* A request that fails ends the verb, or begins it again. */
    if ((s->run->stage & STAGE_REQUESTED) != 0) return undoes ? script_done(s) : take_tail(s);
    if (!undoes && must_park(s)) return s->dialect->events_park(s);
    if (prepare != NULL && script_once(s, STAGE_PREPARED)) return prepare(s);
    s->run->stage |= STAGE_REQUESTED;
    return request_tail(s, tail);
}

enum verb_next script_fail_replay(struct script *s)
{
    bool is_mariadb = s->run->flavour == FLAVOUR_MARIADB; /* An error comes without facts. */
    const char *lift = is_mariadb ? "" : ", GLOBAL super_read_only = 0";

    s->run->outcome.refused = true;
    return script_fail(s, "%s: on that server, SET sql_log_bin = 0%s and GRANT %s ON *.* to this account "
                          "(docs/reference/accounts.md)", s->result->error, lift, is_mariadb ? "BINLOG REPLAY" :
                          "BINLOG_ADMIN");
}

/* --- REJOIN --- */

bool script_is_target(const struct script *s, const char *position)
{
    return script_contains(s, position, s->run->verb.target) && script_contains(s, s->run->verb.target, position);
}

enum verb_next script_cut_off_replicas(struct script *s)
{
    script_block_and_kill(s, s->dialect->sessions.is_dump);
    return script_send(s);
}

/* A replica that stayed connected would continue behind the tail. */
enum verb_next script_follow_from_target(struct script *s)
{
    if (script_once(s, STAGE_CUT_OFF)) return script_cut_off_replicas(s);
    return s->run->verb.source_host[0] != '\0' ? script_follow(s) : script_done(s);
}

enum verb_next script_fail_off_target(struct script *s)
{
    if (MUTANT(rejoin_ahead)) return script_done(s);
    s->run->outcome.diverged = true;
    return script_fail(s, "its binary log ends at %s, and not at %s",
                       POSITION_PAIR(s->facts->binlog, s->run->verb.target));
}

enum verb_next script_rejoin(struct script *s)
{
    const struct view_facts *facts = s->facts;

    if (facts->channels_n > 0 && s->dialect->has_written(s)) {
        s->run->outcome.diverged = true;
        return script_fail(s, "it was written to after it became a replica (%s)", facts->binlog);
    }
    if (facts->channels_n > 0) return script_follow(s);
    if (!facts->read_only) return script_fail(s, "it is writable: it must be made read-only first");
    if (facts->wait_sessions > 0) return script_fail(s, "commits wait there for an acknowledgement");
    return must_park(s) ? s->dialect->events_park(s) : s->dialect->rewind_log(s);
}
