/* Verbs: finds the module of the flavour that performs them. PURE. */
#include "mysql/verb.h"

#include "mysql/flavour.h"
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

enum verb_next verb_next(struct verb_run *run, const struct db_result *result)
{
    enum verb_next next = script_next(flavour_find(run->flavour)->dialect, run, result);

    run->asks_source = next == VERB_SEND_TO_SOURCE;
    return next;
}

/* Clients wait for these. Each second verb needs no other facts than the first has read, and checks them again after it
 * has acted. */
bool verb_shares_answer(enum verb_kind done, enum verb_kind next)
{
    static const enum verb_kind pairs[][2] = {
        {VERB_DRAIN, VERB_REVOKE},  {VERB_REVOKE, VERB_PROMOTE},     {VERB_APPLY, VERB_PROMOTE},
        {VERB_REVOKE, VERB_FOLLOW}, {VERB_ATTACHED, VERB_REIGN_ROW}, {VERB_REIGN_ROW, VERB_OPEN},
    };

    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        if (pairs[i][0] == done && (pairs[i][1] == next || next == VERB_none)) return true;
    }
    return false;
}

bool verb_start_from(struct verb_run *run, const struct db_result *answer)
{
    if (verb_next(run, NULL) != VERB_SEND || verb_next(run, answer) != VERB_SEND) return false;
    run->reading = (struct view_reading){0};
    return true;
}

void verb_positions(const struct verb_run *run, fsm_position_fn *each, void *arg)
{
    each(arg, run->verb.target);
    each(arg, run->reading.received);
    each(arg, run->reading.executed);
    each(arg, run->tail_end);
    each(arg, run->relay_log.whole);
}
