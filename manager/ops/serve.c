/* Carries out a request of any transport: serve.h. */
#include "manager/ops/serve.h"

#include <string.h>

#include "manager/ops/procedure/leader.h"

void serve_world(const struct serve *serve, struct answer_world *world)
{
    memset(world, 0, sizeof *world);
    serve->hooks.world(serve->hooks.arg, world);
}

static void on_result(void *arg, int status, const struct fsm_result *result)
{
    struct serve_call *call = arg;
    struct answer_world world;
    struct client_answer answer;
    serve_world(call->serve, &world);
    answer_result(&world, &call->request, status, result, &answer);
    call->answered(call->arg, &answer, false);
}

static void on_transferred(void *arg, int status, uint64_t index)
{
    struct serve_call *call = arg;
    struct answer_world world;
    struct client_answer answer;
    (void)index;
    serve_world(call->serve, &world);
    answer_transferred(&world, &call->request, status, &answer);
    call->answered(call->arg, &answer, false);
}

static void propose(struct serve_call *call)
{
    int rc = consensus_propose(call->serve->consensus, &call->serve->command, on_result, call);
    if (rc != 0) on_result(call, rc, &(struct fsm_result){0});
}

static void carry_out(struct serve_call *call)
{
    struct serve *s = call->serve;
    struct answer_world world;
    struct client_answer answer;
    serve_world(s, &world);
    if (call->request.end != END_AT_ONCE) {
        procedures_answer(s->hooks.procedures, &world, &call->request, &answer);
        call->answered(call->arg, &answer, false);
        return;
    }
    enum answer_kind kind = answer_request(&world, &call->request, &s->command, &answer, &call->next_index);
    if (kind == ANSWER_PROPOSE) {
        client_answer_fini(&answer);
        propose(call);
    } else if (kind == ANSWER_TRANSFER) {
        client_answer_fini(&answer);
        int rc = raft_node_transfer(consensus_node(s->consensus), call->next_index, on_transferred, call);
        if (rc != 0) on_transferred(call, rc, 0);
    } else {
        call->answered(call->arg, &answer, kind == ANSWER_FOLLOW);
    }
}

static void on_barrier(void *arg, int status, uint64_t index)
{
    struct serve_call *call = arg;
    (void)index;
    if (status == 0 && !call->is_abandoned) {
        carry_out(call);
        return;
    }
    struct client_answer answer = {.code = CLIENT_NO_LEADER};
    if (!call->is_abandoned) {
        struct answer_world world;
        serve_world(call->serve, &world);
        answer_not_leader(&world, &answer);
    }
    call->answered(call->arg, &answer, false);
}

/* Saves a commit. Not on a leader that may be cut off: a barrier that fails tells the client that nothing was done, a
 * proposal only that it is unknown. */
static bool propose_at_once(struct serve_call *call)
{
    struct serve *s = call->serve;
    struct answer_world world;
    struct client_answer answer;
    if (!answer_is_plain_change(&call->request) || call->request.end != END_AT_ONCE) return false;
    if (!raft_node_hears_majority(consensus_node(s->consensus))) return false;
    serve_world(s, &world);
    enum answer_kind kind = answer_request(&world, &call->request, &s->command, &answer, &call->next_index);
    client_answer_fini(&answer);
    if (kind == ANSWER_PROPOSE) propose(call);
    return kind == ANSWER_PROPOSE;
}

void serve_begin(struct serve_call *call)
{
    uint64_t term;
    struct consensus *consensus = call->serve->consensus;
    if (!answer_needs_barrier(&call->request) || !consensus_is_established(consensus, &term)) {
        carry_out(call);
        return;
    }
    if (propose_at_once(call)) return;
    int rc = raft_node_barrier(consensus_node(consensus), on_barrier, call);
    if (rc != 0) on_barrier(call, rc, 0);
}
