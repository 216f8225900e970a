/* The hooks before a failover or a switchover, on the leader: plan/gate.h.
 *
 * They run one after the other. Only exit code 1 of a hook that may veto holds the plan back; after any other failure
 * it begins. An automatic failover that was vetoed is asked about again after GATES_VETO_MS. Loop thread only. */
#ifndef REGENT_MANAGER_HOOKS_GATES_H
#define REGENT_MANAGER_HOOKS_GATES_H

#include "config/config.h"
#include "manager/group/consensus.h"
#include "plan/gate.h"

enum { GATES_VETO_MS = 10000 };

struct gates;

/* Borrows 'config' and 'consensus'. 'decided' runs when a gate has its answer. NULL when memory is out. */
struct gates *gates_new(const struct config *config, struct consensus *consensus,
                        void (*decided)(void *arg, uint8_t cluster), void *arg);
/* As gate_fn. */
enum gate_answer gates_ask(struct gates *gates, const struct fsm_command *command, struct text *why);
/* Once a round. True while a hook runs. */
bool gates_run(struct gates *gates, bool leads);
/* Kills the hooks that run. */
void gates_free(struct gates *gates);

#endif
