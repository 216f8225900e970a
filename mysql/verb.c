/* Verbs: finds the module of the flavour that performs them. PURE. */
#include "mysql/verb.h"

#include "mysql/flavour.h"
#include "mysql/probe.h"
#include "mysql/verbs/verbs.h"

void verb_begin(struct verb_run *run, const struct verb *verb, enum fsm_flavour flavour, const char *repl_user,
                const char *repl_password)
{
    MUST(verb->kind > VERB_none && (int)verb->kind < VERB_SQL_KINDS_N);
    *run = (struct verb_run){
        .verb = *verb,
        .flavour = flavour,
        .repl_user = repl_user,
        .repl_password = repl_password,
        .left_ms = verb->deadline_ms,
        .outcome = {.kind = verb->kind, .token = verb->token, .step = verb->step, .state = VERB_STATE_RUNNING},
    };
}

/* For a flavour without a module: asks the server for its version, which the refusal names. */
static enum verb_next refuse(struct verb_run *run, const struct db_result *result)
{
    struct text sql = TEXT_ON(run->sql), error = TEXT_ON(run->outcome.error);
    struct view_facts facts;

    if (result == NULL && run->left_ms > 0) {
        probe_write(run->flavour, &sql);
        return VERB_SEND;
    }
    if (result != NULL) (void)probe_read(run->flavour, result, &facts, &error);
    else text_add(&error, "not in time: nothing was sent");
    run->outcome.state = VERB_STATE_FAILED;
    return VERB_END;
}

enum verb_next verb_next(struct verb_run *run, const struct db_result *result)
{
    const struct flavour *module = flavour_find(run->flavour);
    enum verb_next next = module != NULL ? script_next(module->dialect, run, result) : refuse(run, result);

    run->asks_source = next == VERB_SEND_TO_SOURCE;
    return next;
}

void verb_positions(const struct verb_run *run, fsm_position_fn *each, void *arg)
{
    each(arg, run->verb.target);
    each(arg, run->reading.received);
    each(arg, run->reading.executed);
    each(arg, run->tail_end);
    each(arg, run->relay_log.whole);
}
