/* The limits of the group: shown, and set. No sockets. */
#include "fsm/limits.h"
#include "manager/ops/answer_private.h"

static json_t *list_limits(const struct fsm_state *state)
{
    json_t *list = json_array();
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        json_t *row = json_pack("{s:s, s:i, s:b, s:i, s:i, s:i}", "name", fsm_limit_name(limit), "value",
                                (int)fsm_limit(state, limit), "default", state->limits[limit] == 0, "used",
                                (int)fsm_limit_used(state, limit), "lowest", (int)fsm_limit_lowest(state, limit),
                                "ceiling", (int)fsm_limit_ceiling(limit));
        MUST(json_array_append_new(list, row) == 0);
    }
    return json_pack("{s:o}", "limits", list);
}

enum answer_kind answer_limits(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    (void)r;
    return answer_give(w, a, list_limits(w->state));
}

enum answer_kind answer_limits_set(const struct answer_world *w, const struct client_request *r,
                                   struct fsm_command *command, struct client_answer *a)
{
    (void)w;
    command->kind = CMD_LIMITS;
    command->u.limits = r->limits;
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        if (r->limits.values[limit] != 0) return ANSWER_PROPOSE;
    }
    return say(a, CLIENT_FAILED, "no limit is named: there are clusters, servers, events and plans");
}

static void say_dropped(struct text *t, uint32_t n, const char *what)
{
    if (n > 0) text_addf(t, "; %u old %s%s dropped", n, what, n == 1 ? " was" : "s were");
}

void answer_limits_applied(const struct answer_world *w, const struct client_request *r,
                           const struct fsm_result *result, struct client_answer *a)
{
    struct text t = TEXT_ON(a->text);
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        if (r->limits.values[limit] == 0) continue;
        text_addf(&t, "%s%s=%u%s", t.len == 0 ? "the group now has the limit " : ", ", fsm_limit_name(limit),
                  fsm_limit(w->state, limit), w->state->limits[limit] == 0 ? " (default)" : "");
    }
    say_dropped(&t, result->dropped_events_n, "event");
    say_dropped(&t, result->dropped_plans_n, "plan");
    attach(a, list_limits(w->state));
}
