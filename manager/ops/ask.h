/* Gets the leader's answer to one request, as proto/client/ask.h does for `regent`, but on the loop.
 *
 * Happy path: this manager answers, or names the leader, to which the request is forwarded. Failure modes: there is no
 * leader, or the answer is lost: repeated under the same id for ASK_MS; then a read is answered from this manager's
 * memory, and a change that may have arrived has an unknown outcome. */
#ifndef REGENT_MANAGER_OPS_ASK_H
#define REGENT_MANAGER_OPS_ASK_H

#include "manager/ops/forward.h"
#include "manager/ops/serve.h"

enum { ASK_MS = 5000, ASK_PAUSE_MS = 50 };

/* The owner fills call.serve and 'forward'. Without that, only this manager is asked. */
struct ask {
    struct serve_call call;
    struct forward *forward;
    bool is_running;  /* A barrier, a proposal or a line points here. */
    bool is_answered; /* Then the owner releases 'answer'. */
    struct client_answer answer;
    struct mono due_at; /* Of the next try. */
    struct mono deadline;
    bool may_be_applied;
    uint64_t index; /* The highest that is known to be committed. */
};

/* Lets the first try come in 'delay_ms'. */
void ask_begin(struct ask *ask, const struct client_request *request, int64_t delay_ms);
/* Once a round: tries when that is due. */
void ask_run(struct ask *ask);

#endif
