/* How the leader drives a rolling restart (fsm/roll.h). PURE. */
#ifndef REGENT_PLAN_ROLL_H
#define REGENT_PLAN_ROLL_H

#include "fsm/roll.h"
#include "plan/plan.h"

/* True when its maintenance was last asked for by a roll, and not by a command such as `server stop`. */
bool roll_owns_window(const struct fsm_server *server);
/* True when the halted roll is that of a change of options, and has skipped servers that needed no restart for it. */
bool roll_is_halted_and_partial(const struct fsm_cluster *cluster);

/* FSM_OK, or the refusal of this BEGIN with its text in 'why'. FSM_BUSY: ask again in a moment. */
enum fsm_code roll_judge(const struct plan_input *input, const struct fsm_cmd_roll *begin, struct text *why);
/* Appends the steps of a BEGIN that is not refused, one a line. */
void roll_preview(const struct plan_input *input, const struct fsm_cmd_roll *begin, struct text *steps);

/* After a plan_step() that has proposed nothing, and with its update: may propose the next command of the roll. */
void roll_step(const struct plan_input *input, struct plan_update *update);
/* Replaces that command by the one that halts the roll. */
void roll_halt(const struct plan_input *input, const char *why, struct plan_update *update);

/* Appends what a running roll waits for, if that is more than its step says. */
void roll_report_wait(const struct plan_input *input, struct text *t);

#endif
