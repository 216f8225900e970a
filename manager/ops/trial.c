/* Tries requests out: trial.h. */
#include "manager/ops/trial.h"

#include <stdlib.h>
#include <string.h>

#include "fsm/apply.h"
#include "manager/ops/answer_private.h"
#include "plan/preview.h"

static bool give_input(void *ctx, uint8_t cluster, struct plan_input *out, const char **next)
{
    const struct trial *t = ctx;
    (void)next;
    MUST(cluster == t->input.cluster);
    *out = t->input;
    out->state = t->world.state;
    return out->view != NULL;
}

/* Leaves out what is zero, as 'to' is: the room for servers and nodes that a cluster does not have costs no memory. */
static void copy_written(void *to, const void *from, size_t size)
{
    static const char zeros[512];
    for (size_t at = 0; at < size; at += sizeof zeros) {
        const char *piece = (const char *)from + at;
        size_t piece_size = size - at < sizeof zeros ? size - at : sizeof zeros;
        if (memcmp(piece, zeros, piece_size) != 0) memcpy((char *)to + at, piece, piece_size);
    }
}

/* A state has megabytes, and most of them are never used. */
static struct fsm_state *copy_state(const struct fsm_state *state)
{
    struct fsm_state *copy = calloc(1, sizeof(*copy));
    MUST(copy != NULL);
    copy->index = state->index;
    copy->version = state->version;
    copy->version_since = state->version_since;
    copy->generation = state->generation;
    copy->former_generations_n = state->former_generations_n;
    copy->last_block = state->last_block;
    copy->graph = state->graph;
    memcpy(copy->limits, state->limits, sizeof copy->limits);
    for (unsigned i = 0; i < fsm_places_end(state); i++) {
        if (state->clusters[i].used) copy_written(&copy->clusters[i], &state->clusters[i], sizeof copy->clusters[i]);
    }
    copy->salvages_n = state->salvages_n;
    memcpy(copy->salvages, state->salvages, state->salvages_n * sizeof(state->salvages[0]));
    return copy;
}

struct fsm_state *trial_copy_with_plans(const struct fsm_state *state)
{
    struct fsm_state *copy = copy_state(state);
    for (unsigned i = 0; i < fsm_plans_end(state); i++) {
        if (state->plans[i].token != 0) copy->plans[i] = state->plans[i];
    }
    memcpy(copy->plans_next, state->plans_next, sizeof(state->plans_next));
    return copy;
}

struct trial *trial_new(const struct answer_world *w, const struct fsm_cluster *cluster)
{
    struct trial *t = calloc(1, sizeof(*t));
    uint8_t place = fsm_cluster_index(w->state, cluster);
    const char *next = NULL;
    MUST(t != NULL);
    t->real = w;
    t->cluster = cluster;
    t->world = (struct answer_world){.state = w->state, .node = w->node, .wall = w->wall, .ctx = t,
                                     .plan_input = give_input, .is_rotating = w->is_rotating};
    if (!w->plan_input(w->ctx, place, &t->input, &next)) t->input = (struct plan_input){0};
    t->input.state = w->state;
    t->input.cluster = place;
    t->copy = copy_state(w->state);
    return t;
}

void trial_free(struct trial *t)
{
    free(t->copy);
    free(t);
}

/* The commands that are tried change their cluster, and may take the slot of a plan. */
static void rewind_copy(struct trial *t)
{
    const struct fsm_state *state = t->real->state;
    t->copy->clusters[t->input.cluster] = *t->cluster;
    for (unsigned i = fsm_plans_begin(t->input.cluster); i < fsm_plans_begin(t->input.cluster) + FSM_PLANS_MAX; i++) {
        if (t->copy->plans[i].token != state->plans[i].token) t->copy->plans[i] = state->plans[i];
    }
    memcpy(t->copy->plans_next, state->plans_next, sizeof(state->plans_next));
    t->copy->events_n = 0;
    t->copy->index = state->index;
}

bool trial_has_effect(const struct trial *t)
{
    return t->copy->events_n > 0;
}

struct plan_input trial_input(const struct trial *t)
{
    struct plan_input input = t->input;
    input.state = t->copy;
    return input;
}

static bool try_one(struct trial *t, const struct client_request *r, struct fsm_command *command,
                    struct client_answer *a)
{
    struct fsm_result result;
    a->reason_at = 0;
    if (answer_judge(&t->world, r, command, a) != ANSWER_PROPOSE) return false;
    command->id = (struct fsm_request_id){.client = 1};
    fsm_try(t->copy, command, &result);
    if (result.code == FSM_OK) return true;
    answer_refuse(a, result.code, result.text);
    attach(a, json_pack("{s:s}", "result", fsm_code_name(result.code)));
    if (result.code == FSM_BUSY) answer_offer_retry(t->real, r, a);
    return false;
}

/* A master that goes into maintenance is switched over next, and its maintenance is withdrawn if that fails. */
static bool try_move(struct trial *t, const struct client_request *r, struct client_answer *a)
{
    const struct fsm_cluster *after = &t->copy->clusters[t->input.cluster];
    if (after->master == FSM_SERVER_NONE) return true;
    if (fsm_server_find(after, t->command.u.maintenance.server) != after->master || fsm_is_in_place(after)) return true;
    struct client_request move = {.op = CLIENT_SWITCHOVER, .kill_after_s = r->kill_after_s};
    struct fsm_command *command = &t->scratch.command;
    (void)TEXT_COPY(move.cluster, after->name);
    if (try_one(t, &move, command, a)) {
        t->move = command->u.plan_begin;
        return true;
    }
    char why[sizeof a->text];
    (void)TEXT_COPY(why, answer_reason(a));
    say(a, a->code, "%s is the master, and cannot be switched over: %s", t->command.u.maintenance.server, why);
    return false;
}

/* The agent finds these out only when its job has begun. */
static bool try_copy(struct trial *t, struct client_answer *a)
{
    const struct plan_input input = trial_input(t);
    char why[2 * FSM_TEXT_SIZE];
    struct text text = TEXT_ON(why);
    if (preview_copy_fits(&input, &t->command.u.job, &text)) return true;
    answer_refuse(a, FSM_UNSAFE, why);
    return false;
}

static const struct host_view *find_agent(const struct answer_world *w, const struct client_request *r)
{
    const struct host_view *host;
    for (unsigned i = 0; (host = w->agent_at(w->ctx, i)) != NULL; i++) {
        if (!text_equal(host->report.cluster, r->cluster) || !text_equal(host->report.server, r->server)) continue;
        if (host->is_connected) return host;
    }
    return NULL;
}

/* The rebuild is judged in the state that the declaration leaves. */
static bool try_add(struct trial *t, const struct client_request *r, struct client_answer *a)
{
    struct client_request step = *r;
    uint8_t server = fsm_server_find(t->cluster, r->server);
    if (server != FSM_SERVER_NONE && t->cluster->servers[server].identity[0] != '\0') {
        say(a, CLIENT_REFUSED, "%s is a server of %s already: regent server rebuild gives it new data", r->server,
            r->cluster);
        return false;
    }
    step.op = CLIENT_SERVER_CHANGE;
    step.act = SERVER_ACT_ENROL;
    step.number = 0;
    if (!try_one(t, &step, &t->command, a)) return false;
    const struct host_view *host = find_agent(t->real, r);
    if (host == NULL && answer_awaits_new_agent(r, a)) return false;
    if (host == NULL && t->input.led_ms >= ANSWER_GREETED_MS) {
        say(a, CLIENT_REFUSED, "no agent reports for %s: on its host, start regent-agent with `cluster: %s` and "
                               "`server: %s` (docs/operate/agent.md)", r->server, r->cluster, r->server);
        return false;
    }
    t->input.hosts[fsm_server_find(&t->copy->clusters[t->input.cluster], r->server)] = host;
    step.op = CLIENT_JOB;
    step.job.act = JOB_ACT_BEGIN;
    step.job.kind = JOB_REBUILD;
    t->copy->index++; /* That of the declaration, which must not be newer than the state. */
    t->world.state = t->copy;
    bool is_possible = try_one(t, &step, &t->command, a) && try_copy(t, a);
    t->world.state = t->real->state;
    return is_possible;
}

bool trial_run(struct trial *t, const struct client_request *r, struct client_answer *a)
{
    struct client_request real = *r;
    real.dry_run = false;
    memset(a, 0, sizeof(*a));
    memset(&t->move, 0, sizeof(t->move));
    rewind_copy(t);
    if (answer_is_ruled_out(t->real, &real, a)) return false;
    if (r->op == CLIENT_SERVER_ADD) return try_add(t, &real, a);
    if (!try_one(t, &real, &t->command, a)) return false;
    if (r->op == CLIENT_MAINTENANCE_ON) return try_move(t, r, a);
    return !client_request_rebuilds(r) || try_copy(t, a);
}
