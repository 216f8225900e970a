/* The hooks that run before a master is moved. They hold a plan back before it begins, so a veto changes nothing. */
#ifndef REGENT_PLAN_GATE_H
#define REGENT_PLAN_GATE_H

#include "fsm/command.h"
#include "lib/base/text.h"

/* The verdict of a failover that continues one which has opened its candidate. */
#define GATE_OPEN_SUCCESSOR "open-successor"

enum gate_answer { GATE_OPEN = 0, GATE_WAITING, GATE_VETOED };

/* Judges a command that is about to be proposed. Unless the answer is GATE_OPEN it fills 'why', and the command is
 * dropped: its maker decides again, on new evidence. */
typedef enum gate_answer gate_fn(void *ctx, const struct fsm_command *command, struct text *why);

#endif
