/* The code and the words of a refusal. */
#include <stdlib.h>

#include "fsm/kind.h"
#include "manager/ops/answer_private.h"

enum client_code answer_code_of(enum fsm_code code)
{
    switch (code) {
    case FSM_OK: return CLIENT_OK;
    case FSM_UNSAFE:
    case FSM_BUSY:
    case FSM_STALE: return CLIENT_REFUSED;
    case FSM_EXPIRED: return CLIENT_EXPIRED;
    case FSM_NOT_FOUND:
    case FSM_EXISTS:
    case FSM_INVALID:
    case FSM_FULL:
    case FSM_UNKNOWN:
    case FSM_CODES_N: break;
    }
    return CLIENT_FAILED;
}

void answer_refuse(struct client_answer *a, enum fsm_code code, const char *text)
{
    a->refusal = client_refusal_named(fsm_code_name(code));
    if (text[0] == '\0') say(a, answer_code_of(code), "%s", fsm_code_text(code));
    else if (code == FSM_UNSAFE) SAY_UNSAFE(a, "%s", text);
    else say(a, answer_code_of(code), "%s", text);
}

void answer_name_missing(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    if (a->refusal != REFUSAL_NOT_FOUND) return;
    const char *name = client_request_cluster(r);
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, name);
    if (cluster == NULL && name[0] != '\0') a->refusal = REFUSAL_NO_CLUSTER;
    if (cluster != NULL && r->server[0] != '\0' && fsm_server_find(cluster, r->server) == FSM_SERVER_NONE)
        a->refusal = REFUSAL_NO_SERVER;
    for (uint8_t i = 0; i < r->channels.specs_n; i++) {
        if (fsm_cluster_find(w->state, r->channels.specs[i].from) == NULL) a->refusal = REFUSAL_NO_CLUSTER;
        if (fsm_cluster_find(w->state, r->channels.specs[i].to) == NULL) a->refusal = REFUSAL_NO_CLUSTER;
    }
}

/* Regent's own repairs are short, so the client waits for them, but not for a plan that moves the master. It sends the
 * epoch back: a command that was meant for one master must not hit its successor. */
void answer_offer_retry(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    const struct fsm_cluster *c = fsm_cluster_find(w->state, client_request_cluster(r));
    const struct fsm_plan *plan = c != NULL ? fsm_plan_find(w->state, c->plan) : NULL;
    if (c == NULL || (plan != NULL && fsm_plan_moves_writes(plan))) return;
    json_t *json = a->json != NULL ? json_loads(a->json, 0, NULL) : json_object();
    uint64_t epoch = r->op == CLIENT_SITE_SWITCHOVER || r->op == CLIENT_SITE_FAILOVER ? c->site.epoch : c->epoch;
    MUST(json_object_set_new(json, "retry_epoch", json_integer((json_int_t)epoch)) == 0);
    free(a->json);
    attach(a, json);
}

enum answer_kind answer_add_head(struct client_answer *a, const char *head)
{
    char reason[sizeof a->text];
    (void)TEXT_COPY(reason, a->text);
    struct text t = TEXT_ON(a->text);
    text_addf(&t, "%s: ", head);
    a->reason_at = t.len;
    text_add(&t, reason);
    return ANSWER_NOW;
}

const char *answer_reason(const struct client_answer *a)
{
    return a->text + a->reason_at;
}
