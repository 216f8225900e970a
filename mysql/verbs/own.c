/* The shared steps of JUDGE_OWN and FORGET_OWN. See own.h. PURE. */
#include "mysql/verbs/own.h"

enum { STAGE_HELD = 1u << 1, STAGE_RESUMED = 1u << 2 };

enum verb_next script_ask_own(struct script *s, struct undo *u)
{
    if (!TEXT_COPY(u->user, s->run->repl_user) || !TEXT_COPY(u->password, s->run->repl_password)) {
        return script_fail(s, "name or password of the replication account are too long");
    }
    undo_write(u, &s->sql);
    s->dialect->write_probe(&s->sql, &s->run->verb, script_needs_events(s->run));
    MUST(!s->sql.cut);
    s->run->secret = true;
    s->run->stage |= OWN_STAGE_ASKED;
    return VERB_SEND;
}

void script_take_own(struct script *s)
{
    struct verb_own *own = &s->run->outcome.own;
    struct db_reader in = db_reader_of(s->result, undo_own_columns[UNDO_OWN_STATEMENT]);

    own->is_harmless = text_equal(db_text(&in, 0, undo_own_columns[UNDO_OWN_IS_HARMLESS]), "1");
    (void)TEXT_COPY(own->statement, db_text(&in, 0, undo_own_columns[UNDO_OWN_STATEMENT]));
}

bool script_may_apply(const struct script *s)
{
    return script_is_applying(s->facts) && (script_is_receiving(s->facts) || !script_has_all_received(s));
}

/* Without a receiver it is left to finish: MariaDB would discard the relay log at its next start. */
enum verb_next script_hold_applier(struct script *s)
{
    if (!script_is_receiving(s->facts) || !script_once(s, STAGE_HELD)) return script_poll(s, "the SQL thread to stop");
    return script_send_on_channel(s, "STOP", s->facts->channels[0].name, "SQL_THREAD");
}

enum verb_next script_resume_applier(struct script *s)
{
    bool is_due = s->run->verb.resumes && script_is_receiving(s->facts) && !script_is_applying(s->facts);

    if (!is_due || !script_once(s, STAGE_RESUMED)) return script_done(s);
    return script_send_start_applier(s);
}
