/* Applying commands: dispatch, dedup, and the commands that touch no plan's step. PURE. */
#include "fsm/apply.h"

#include <string.h>

#include "fsm/internal.h"
#include "fsm/invariant.h"
#include "fsm/kind.h"
#include "fsm/version.h"

void fsm_init(struct fsm_state *state)
{
    memset(state, 0, sizeof(*state)); /* Padding too: states are compared by bytes. */
    fsm_init_zeroed(state);
}

void fsm_init_zeroed(struct fsm_state *state)
{
    state->version = FSM_VERSION_FIRST;
}

struct fsm_cluster *fsm_apply_cluster(struct fsm_apply *a, const char *name)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(a->state, name);

    if (cluster == NULL) {
        (void)FSM_REFUSE(a, FSM_NOT_FOUND, "there is no cluster \"%s\"", name);
        return NULL;
    }
    return &a->state->clusters[fsm_cluster_index(a->state, cluster)];
}

struct fsm_cluster *fsm_apply_server(struct fsm_apply *a, const char *cluster_name, const char *name, uint8_t *server)
{
    struct fsm_cluster *cluster = fsm_apply_cluster(a, cluster_name);

    if (cluster == NULL) return NULL;
    *server = fsm_server_find(cluster, name);
    if (*server != FSM_SERVER_NONE) return cluster;
    (void)FSM_REFUSE(a, FSM_NOT_FOUND, "cluster %s has no server \"%s\"", cluster_name, name);
    return NULL;
}

enum fsm_code fsm_refuse_busy(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    return FSM_REFUSE(a, FSM_BUSY, "plan %llu runs on %s: wait until it ends", (unsigned long long)cluster->plan,
                      cluster->name);
}

struct fsm_plan *fsm_apply_running(struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_plan *plan = fsm_plan_find(state, cluster->plan);

    return plan == NULL ? NULL : &state->plans[plan - state->plans];
}

static bool plan_uses(const struct fsm_plan *plan, uint8_t server)
{
    if (plan == NULL) return false;
    if ((fsm_kind_of(plan)->locks & FSM_LOCK_CHANNEL) != 0 && plan->from == server) return true;
    return plan->to == server || fsm_set_has(fsm_plan_ackers(plan), server) || plan->holder == server;
}

static enum fsm_code check_unused(struct fsm_apply *a, const struct fsm_cluster *cluster, uint8_t server)
{
    const char *name = cluster->servers[server].name;

    if (server == cluster->master) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is the master of %s: run regent switchover first", name, cluster->name);
    }
    if (!plan_uses(fsm_apply_running(a->state, cluster), server)) return FSM_OK;
    return FSM_REFUSE(a, FSM_BUSY, "plan %llu uses %s: wait until it ends", (unsigned long long)cluster->plan, name);
}

/* The next state is not the operator's choice: only an enrolled server can become a member. */
enum fsm_code fsm_server_release(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, const char *reason)
{
    struct fsm_server *s = &cluster->servers[server];
    enum fsm_code code = check_unused(a, cluster, server);

    if (code == FSM_OK) code = fsm_job_check_release(a, s);
    if (code != FSM_OK) return code;
    s->state = s->identity[0] != '\0' ? SERVER_MEMBER : SERVER_NEW;
    memset(&s->fork, 0, sizeof(s->fork));
    FSM_TEXT_SET(s->reason, "");
    if (a->state->version >= 2) fsm_reigns_clear(cluster, server);
    if (s->state == SERVER_MEMBER) FSM_RECORD(a, cluster, member_again, s->name);
    else FSM_RECORD(a, cluster, new_again, s->name);
    fsm_say_why(a, reason);
    return FSM_OK;
}

enum fsm_code fsm_apply_server_state(struct fsm_apply *a)
{
    const struct fsm_cmd_server_state *c = &a->command->u.server_state;
    uint8_t server = FSM_SERVER_NONE;
    struct fsm_cluster *cluster = fsm_apply_server(a, c->cluster, c->server, &server);
    enum fsm_code code;

    if (cluster == NULL) return FSM_NOT_FOUND;
    if (c->state <= fsm_server_state_none || c->state >= fsm_server_state_count) {
        return FSM_REFUSE(a, FSM_INVALID, "unknown server state");
    }
    if (c->state != SERVER_QUARANTINED) return fsm_server_release(a, cluster, server, c->reason);
    code = check_unused(a, cluster, server);
    if (code != FSM_OK) return code;
    if (c->reason[0] == '\0') return FSM_REFUSE(a, FSM_INVALID, "a quarantine needs a reason");
    fsm_quarantine(a, cluster, server, c->reason);
    return FSM_OK;
}

static enum fsm_code apply_pause(struct fsm_apply *a)
{
    const struct fsm_cmd_cluster_pause *c = &a->command->u.cluster_pause;
    struct fsm_cluster *cluster = fsm_apply_cluster(a, c->cluster);

    if (cluster == NULL) return FSM_NOT_FOUND;
    if (fsm_window_runs(&cluster->window)) return fsm_maintenance_pause(a, cluster);
    if (cluster->paused == c->paused) return FSM_OK;
    cluster->paused = c->paused;
    fsm_record(a, cluster, c->paused ? PHRASE_OF(paused) : PHRASE_OF(resumed));
    return FSM_OK;
}

static enum fsm_code apply_event(struct fsm_apply *a)
{
    const struct fsm_cmd_event *c = &a->command->u.event;
    const struct fsm_cluster *cluster = NULL;

    if (c->kind[0] == '\0') return FSM_REFUSE(a, FSM_INVALID, "an event needs a kind");
    if (c->cluster[0] != '\0') {
        cluster = fsm_apply_cluster(a, c->cluster);
        if (cluster == NULL) return FSM_NOT_FOUND;
    }
    fsm_event_add(a, cluster, c->kind);
    text_add(&a->event, c->text);
    fsm_say_evidence(a, c->evidence);
    return FSM_OK;
}

static enum fsm_code apply_digest(struct fsm_apply *a)
{
    if (a->command->u.digest.index < a->index) return FSM_OK;
    return FSM_REFUSE(a, FSM_INVALID, "the digest is of an index to come");
}

static enum fsm_code dispatch(struct fsm_apply *a)
{
    enum fsm_code code;

    if (a->command->id.client == 0) {
        return FSM_REFUSE(a, FSM_INVALID, "the command has no request id");
    }
    if (a->command->id.since >= a->index) { /* Else no id would ever expire. */
        return FSM_REFUSE(a, FSM_INVALID, "the request claims to know index %llu, which comes later than itself",
                          (unsigned long long)a->command->id.since);
    }
    code = fsm_version_check(a);
    if (code == FSM_OK) code = fsm_watch_check_command(a);
    if (code != FSM_OK) return code;
    switch (a->command->kind) {
    case CMD_CLUSTER_SET: return fsm_apply_cluster_set(a);
    case CMD_SERVER_STATE: return fsm_apply_server_state(a);
    case CMD_SERVER_CHANGE: return fsm_apply_server_change(a);
    case CMD_MAINTENANCE: return fsm_apply_maintenance(a);
    case CMD_ACK: return fsm_apply_ack(a);
    case CMD_LIMITS: return fsm_apply_limits(a);
    case CMD_JOB: return fsm_apply_job(a);
    case CMD_LEASE: return fsm_apply_lease(a);
    case CMD_VERIFY: return fsm_apply_verify(a);
    case CMD_DOUBT: return fsm_apply_doubt(a);
    case CMD_STOPPED: return fsm_apply_stopped(a);
    case CMD_WATCH: return fsm_apply_watch(a);
    case CMD_ROLL: return fsm_apply_roll(a);
    case CMD_OPTIONS: return fsm_apply_options(a);
    case CMD_CHANNELS: return fsm_apply_channels(a);
    case CMD_RING: return fsm_apply_ring(a);
    case CMD_PLAN_BEGIN: return fsm_apply_plan_begin(a);
    case CMD_PLAN_STEP: return fsm_apply_plan_step(a);
    case CMD_PLAN_END: return fsm_apply_plan_end(a);
    case CMD_CLUSTER_PAUSE: return apply_pause(a);
    case CMD_EVENT: return apply_event(a);
    case CMD_REIGN_PROOF: return fsm_apply_reign_proof(a);
    case CMD_MEMBER: return fsm_apply_member(a);
    case CMD_TOKEN: return fsm_apply_token(a);
    case CMD_VERSION: return fsm_apply_version(a);
    case CMD_DIGEST: return apply_digest(a);
    case CMD_RECOVERED: return fsm_apply_recovered(a);
    case CMD_SALVAGE: return fsm_apply_salvage(a);
    case CMD_CLUSTER_REMOVE: return fsm_apply_cluster_remove(a);
    case CMD_CLUSTER_CONFIRM: return fsm_apply_cluster_confirm(a);
    case CMD_NONE: break;
    }
    return FSM_REFUSE(a, FSM_UNKNOWN, "this version does not know command %d: upgrade this manager",
                      (int)a->command->kind);
}

#ifdef REGENT_CHECK_INVARIANTS
static unsigned count_broken_clusters(const struct fsm_state *state)
{
    unsigned n = 0;

    for (size_t i = 0; i < fsm_places_end(state); i++) {
        n += state->clusters[i].used && fsm_cluster_invariant(state, &state->clusters[i]) != NULL;
    }
    return n;
}
#endif

void fsm_apply(struct fsm_state *state, uint64_t index, const struct fsm_command *command, struct fsm_result *result)
{
    struct fsm_apply a = {.state = state, .index = index, .command = command, .result = result};
    const struct fsm_dedup *seen = command->id.client == 0 ? NULL : fsm_dedup_find(state, command->id);

    memset(result, 0, sizeof(*result));
    fsm_skip(state, index);
    if (seen != NULL) {
        result->code = (enum fsm_code)seen->code;
        result->index = seen->index;
        result->value = seen->value;
        result->repeated = true;
        return;
    }
    result->index = index;
    if (command->id.client != 0 && fsm_dedup_is_expired(state, command->id)) {
        /* Not added to the window: the id stays expired for ever, and must not displace younger ones. */
        result->code = FSM_REFUSE(&a, FSM_EXPIRED, "the request was made after index %llu, and what was applied up to "
                                  "index %llu is forgotten", (unsigned long long)command->id.since,
                                  (unsigned long long)state->dedup_floor);
        return;
    }
#ifdef REGENT_CHECK_INVARIANTS
    unsigned broken_n = count_broken_clusters(state); /* A snapshot may have brought them; no command may add one. */
#endif
    result->code = dispatch(&a);
    if (result->code == FSM_OK) fsm_graph_update(state);
    if (command->id.client != 0) fsm_dedup_add(state, command->id, result);
#ifdef REGENT_CHECK_INVARIANTS
    MUST(fsm_structure_problem(state) == NULL && fsm_group_invariant(state) == NULL);
    MUST(count_broken_clusters(state) <= broken_n);
#endif
}

void fsm_try(struct fsm_state *copy, const struct fsm_command *command, struct fsm_result *result)
{
    struct fsm_apply a = {.state = copy, .index = copy->index + 1, .command = command, .result = result};

    memset(result, 0, sizeof(*result));
    result->code = dispatch(&a);
    fsm_graph_update(copy);
}

void fsm_skip(struct fsm_state *state, uint64_t index)
{
    MUST(index > state->index);
    state->index = index;
}
