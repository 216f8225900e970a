/* From a client's request to its answer: the logic of the client server, without its sockets.
 *
 * A transport decodes a request; manager/ops/serve.c asks answer_request(), and does what it says:
 *   ANSWER_NOW      send '*answer' (encode, client_answer_fini).
 *   ANSWER_PROPOSE  propose '*command' through the leader's path (its id is the request's: a repeated request gets the
 *                   first result again); then answer_result() makes the answer from the result.
 *   ANSWER_FOLLOW   send '*answer' (code CLIENT_MORE) and keep the connection: at once, and whenever state->index
 *                   grew, call answer_events_since() with the number that it gave last and send what it fills, until it
 *                   returns false. When the node stops being an established leader send answer_not_leader() and close.
 *   ANSWER_TRANSFER raft_node_transfer() to '*next_index' (0: any voter); then answer_transferred().
 * Every answer made here fits into one frame.
 * Before a read that must be up to date (every op but VERSION, and not request.stale_ok), an established leader asks
 * for a barrier (raft_node_barrier), and calls answer_request() when it is done; if it fails: answer_not_leader().
 * Nothing here blocks, proposes or keeps a pointer. */
#ifndef REGENT_MANAGER_OPS_ANSWER_H
#define REGENT_MANAGER_OPS_ANSWER_H

#include "manager/ops/report.h"
#include "plan/gate.h"
#include "plan/plan.h"
#include "proto/client.h"

struct answer_world {
    const struct fsm_state *state;
    const struct report_node *node;
    struct wall wall;
    void *ctx;
    /* Fills the input that plan_step() would get for cluster slot 'cluster' (view, outcomes, ...), and '*next' (may be
     * left NULL): the driver's last plan_update.why, borrowed. Returns false when the cluster was not observed yet. */
    bool (*plan_input)(void *ctx, uint8_t cluster, struct plan_input *out, const char **next);
    /* True when this manager could log in to servers with such credentials; else '*e' names the cause. */
    bool (*reads_account)(const char *defaults_file, const char *group, struct err *e);
    /* Keeps an account on the disk of this manager. Returns 0, or negative errno: -EEXIST when it has another one. */
    int (*store_account)(const struct client_account *account, struct err *e);
    int (*reload_accounts)(void *ctx, uint8_t cluster, struct err *e); /* As sessions_reload(). */
    bool (*is_rotating)(const char *defaults_file, const char *group); /* As credentials_are_rotating(), or NULL. */
    /* Hands r->renewal, if any, to the owner that 'r' names. '*used' gets its certificate, if it has one. */
    int (*offer_renewal)(void *ctx, const struct client_request *r, struct tls_identity *used, struct err *e);
    /* As agents_at(), agents_ask(), agents_search() and agents_want_positions() of manager/agents.h. */
    const struct host_view *(*agent_at)(void *ctx, unsigned i);
    const struct host_answer *(*ask_agent)(void *ctx, const struct host_view *host,
                                           const struct host_question *question, int64_t since_ms);
    json_t *(*search_archive)(void *ctx, const struct host_view *host, const struct binlog_search *search);
    void (*want_positions)(void *ctx, const struct host_view *host);
    /* As writers_await() of manager/writers.h. May be NULL. */
    bool (*await_writers)(void *ctx, uint8_t cluster, bool may_repeat);
    gate_fn *gate; /* May be NULL. */
    /* The answer of `alarm list`, and the history of a declared server, as new objects. */
    json_t *(*alarms)(void *ctx);
    json_t *(*history)(void *ctx, const char *cluster, const char *server);
    /* What a running verification of a cluster or its channels does now; borrowed. */
    const char *(*verify_progress)(void *ctx, uint8_t cluster, uint64_t id);
};

enum answer_kind { ANSWER_NOW = 0, ANSWER_PROPOSE, ANSWER_FOLLOW, ANSWER_TRANSFER };

/* True when the request needs a barrier before answer_request() on an established leader. */
bool answer_needs_barrier(const struct client_request *request);
/* True when its command is judged by the state machine alone, and answer_request() has no other effect. Then the commit
 * of that command can take the place of the barrier; any other answer still needs one. */
bool answer_is_plain_change(const struct client_request *request);

/* '*answer' is initialised here, always; '*command' only for ANSWER_PROPOSE. '*next_index' (ANSWER_FOLLOW) is the
 * argument for answer_events_since(). Not an established leader: CLIENT_REDIRECT with the leader's address, or
 * CLIENT_NO_LEADER with a text, unless request->stale_ok allows an answer from this node's memory (code
 * CLIENT_NO_LEADER, JSON with "stale": true). */
enum answer_kind answer_request(const struct answer_world *world, const struct client_request *request,
                                struct fsm_command *command, struct client_answer *answer, uint64_t *next_index);

/* The answer to a proposed request. 'status' as port_proposed_fn: 0 and '*result', or negative: -ENOTCONN (not leader,
 * not applied: redirect), -EAGAIN and -ENOSPC (not applied), others: outcome unknown. Codes: refused by a rule (UNSAFE,
 * BUSY, STALE) 5, other refusals 1. */
void answer_result(const struct answer_world *world, const struct client_request *request, int status,
                   const struct fsm_result *result, struct client_answer *answer);

/* The answer to a hand-over: 'status' as raft_node_transfer() returned it or reported it later. */
void answer_transferred(const struct answer_world *world, const struct client_request *request, int status,
                        struct client_answer *answer);

/* Events at index '*next_index' and later, of request->cluster or of all: fills '*answer' (CLIENT_MORE) and moves
 * '*next_index' on. Returns false, and fills nothing, when there is none. Bounded: when more are there than fit into
 * one answer, the rest comes with the next call ("more": true in the JSON). */
bool answer_events_since(const struct answer_world *world, const struct client_request *request, uint64_t *next_index,
                         struct client_answer *answer);

/* CLIENT_REDIRECT to the known leader, else CLIENT_NO_LEADER. */
void answer_not_leader(const struct answer_world *world, struct client_answer *answer);

#endif
