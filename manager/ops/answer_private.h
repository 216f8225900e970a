/* The functions of proto/operations.h, and what they share. Private to manager/ops/. */
#ifndef REGENT_MANAGER_OPS_ANSWER_PRIVATE_H
#define REGENT_MANAGER_OPS_ANSWER_PRIVATE_H

#include <stdarg.h>
#include <stdio.h>

#include "manager/ops/answer.h"

enum { ANSWER_GREETED_MS = 1500 }; /* So long the agents may need to find a new leader. */

typedef enum answer_kind read_fn(const struct answer_world *w, const struct client_request *r, struct client_answer *a);
/* '*next' as '*next_index' of answer_request(). */
typedef enum answer_kind begin_fn(const struct answer_world *w, const struct client_request *r, struct client_answer *a,
                                  uint64_t *next);
/* Fills '*command' and returns ANSWER_PROPOSE, or refuses. */
typedef enum answer_kind judge_fn(const struct answer_world *w, const struct client_request *r,
                                  struct fsm_command *command, struct client_answer *a);
/* For a command that was applied. Unless it attaches JSON, the answer gets that of the result. */
typedef void applied_fn(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                        struct client_answer *a);
/* Appends the steps of a change that has succeeded in its trial. */
struct trial;
typedef void describe_fn(struct trial *t, const struct client_request *r, struct text *steps);

extern const struct operation {
    read_fn *read;
    begin_fn *begin;
    judge_fn *judge;
    applied_fn *applied;
    describe_fn *describe;
} operations[CLIENT_OPS_N];

#define READ(id, number, traits, answer) read_fn answer;
#define BEGIN(id, number, traits, answer) begin_fn answer;
#define CHANGE(id, number, traits, judge, answer) judge_fn judge; applied_fn answer;
#define TRIAL(id, number, traits, judge, answer, steps) CHANGE(id, number, traits, judge, answer) describe_fn steps;
#include "proto/operations.h"

/* answer.c. As attach(). Code OK, or NO_LEADER when the answer is only from this node's memory. */
enum answer_kind answer_give(const struct answer_world *w, struct client_answer *a, json_t *json);
/* Appends advice to the answer of a command that may have brought a new host. 'cluster' may be NULL. */
void answer_add_units(const struct fsm_cluster *cluster, const char *between, struct client_answer *a);
/* NULL: '*a' says that there is none. */
const struct fsm_cluster *answer_find_cluster(const struct answer_world *w, const struct client_request *r,
                                              struct client_answer *a);
/* True when the request has no meaning for its cluster, or that is only watched; '*a' says so. */
bool answer_is_ruled_out(const struct answer_world *w, const struct client_request *r, struct client_answer *a);
/* Makes the command of a change, or refuses it. Neither hooks nor the rules of the state are asked. */
enum answer_kind answer_judge(const struct answer_world *w, const struct client_request *r,
                              struct fsm_command *command, struct client_answer *a);

/* answer_dry.c */
enum answer_kind answer_dry_run(const struct answer_world *w, const struct client_request *r, struct client_answer *a);

/* answer_server.c */
/* For a request about a declared server. True when its readings are older than the request: '*a' then lets the client
 * retry. Otherwise '*input' is filled. */
bool answer_awaits_reading(const struct answer_world *w, const struct client_request *r, struct plan_input *input,
                           struct client_answer *a);

/* answer_job.c. The cluster and the server that a request names exist. */
enum answer_kind answer_job(const struct answer_world *w, const struct client_request *r, struct fsm_command *command,
                            struct client_answer *a);
/* For a new host whose agent is not connected. True while the command is young: '*a' then lets the client retry. */
bool answer_awaits_new_agent(const struct client_request *r, struct client_answer *a);

/* answer_watch.c. True: '*a' refuses the request, since its cluster is only watched. */
bool answer_is_only_watched(const struct answer_world *w, const struct client_request *r, struct client_answer *a);

/* answer_refusal.c */
enum client_code answer_code_of(enum fsm_code code);
/* The text of the FSM or the plan, or the meaning of the code. A refusal by a safety rule always says so. */
void answer_refuse(struct client_answer *a, enum fsm_code code, const char *text);
/* The rules of the state only say that something was not found; this finds out whether it is a cluster or a server. */
void answer_name_missing(const struct answer_world *w, const struct client_request *r, struct client_answer *a);
/* The text of a refusal without the words that only say that it is one. Borrowed from '*a'. */
const char *answer_reason(const struct client_answer *a);
/* Lets the client repeat a request that a short plan has held up. */
void answer_offer_retry(const struct answer_world *w, const struct client_request *r, struct client_answer *a);

static inline enum answer_kind say(struct client_answer *a, enum client_code code, const char *format, ...)
    REGENT_PRINTF(3, 4);

static inline enum answer_kind say(struct client_answer *a, enum client_code code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(a->text, sizeof(a->text), format, args);
    va_end(args);
    a->code = code;
    a->reason_at = 0;
    return ANSWER_NOW;
}

/* As say(), behind words that answer_reason() leaves out. */
#define SAY_UNCHANGED(a, code, ...) (say(a, code, __VA_ARGS__), answer_add_head(a, "nothing was changed"))
#define SAY_UNSAFE(a, ...) (say(a, CLIENT_REFUSED, __VA_ARGS__), answer_add_head(a, fsm_code_text(FSM_UNSAFE)))
enum answer_kind answer_add_head(struct client_answer *a, const char *head);

/* Puts '*json' into the answer and releases it. */
static inline void attach(struct client_answer *a, json_t *json)
{
    MUST(json != NULL);
    a->json = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    MUST(a->json != NULL);
}

/* Adds candidates and statements to the JSON of a dry run. 'command' is empty when the request is refused. */
void answer_add_preview(const struct plan_input *input, const struct client_request *r,
                        const struct fsm_command *command, struct client_answer *a);

/* The differences between a cluster and its file that `cluster apply` does not carry out, as a new array. */
json_t *not_done_list(const struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec);

/* For a request that would switch 'cluster' over. True: '*a' refuses it, or lets the client ask again. */
bool answer_is_held_by_writer(const struct answer_world *w, const struct client_request *r,
                              const struct fsm_cluster *cluster, const struct view *view, struct client_answer *a);
/* Gives the JSON of a change that has begun its "warning", if there is one. 'view' may be NULL. */
void answer_add_warning(const struct client_request *r, const struct fsm_cluster *cluster, const struct view *view,
                        json_t *json);

#endif
