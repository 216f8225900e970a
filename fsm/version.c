/* The version that a command needs, and raising the active version: fsm/version.h. PURE. */
#include "fsm/version.h"

#include "fsm/apply.h"
#include "fsm/channel.h"
#include "fsm/fencing.h"
#include "fsm/internal.h"
#include "fsm/kind.h"
#include "fsm/positions.h"
#include "fsm/verify.h"

uint32_t fsm_kind_needs(uint32_t kind)
{
    switch ((enum fsm_command_kind)kind) {
    case CMD_CLUSTER_SET:
    case CMD_SERVER_STATE:
    case CMD_PLAN_BEGIN:
    case CMD_PLAN_STEP:
    case CMD_PLAN_END:
    case CMD_CLUSTER_PAUSE:
    case CMD_EVENT:
    case CMD_REIGN_PROOF:
    case CMD_MEMBER:
    case CMD_TOKEN:
    case CMD_VERSION:
    case CMD_DIGEST:
    case CMD_RECOVERED: return 1;
    case CMD_CLUSTER_CONFIRM:
    case CMD_SERVER_CHANGE:
    case CMD_MAINTENANCE:
    case CMD_ACK:
    case CMD_LIMITS:
    case CMD_JOB:
    case CMD_LEASE:
    case CMD_VERIFY:
    case CMD_CHANNELS:
    case CMD_RING:
    case CMD_SALVAGE:
    case CMD_CLUSTER_REMOVE: return 2;
    case CMD_DOUBT: return FSM_VERSION_DOUBTS;
    case CMD_STOPPED: return FSM_VERSION_STOPPED;
    case CMD_NONE: break;
    }
    return 0;
}

static void note_name(void *needed, const char *field)
{
    if (fsm_position_is_name(field)) *(uint32_t *)needed = FSM_VERSION_LONG_TEXTS;
}

static bool has_ndb_parts(const struct fsm_cluster_spec *spec)
{
    for (uint8_t i = 0; i < spec->servers_n && i < FSM_SERVERS_MAX; i++) {
        if (spec->servers[i].role == ROLE_SQL) return true;
    }
    return spec->nodes.n != 0;
}

static bool has_devices(const struct fsm_cluster_spec *spec)
{
    for (uint8_t i = 0; i < spec->servers_n && i < FSM_SERVERS_MAX; i++) {
        if (spec->servers[i].device[0] != '\0') return true;
    }
    return false;
}

/* The version that has added the plan, or a field, of a command whose kind is older. */
static uint32_t content_needs(const struct fsm_command *command)
{
    const struct fsm_kind *plan = NULL;
    bool is_unfenced = false;

    if (command->kind == CMD_CLUSTER_SET && command->u.cluster_set.spec.filters[0] != '\0') return FSM_VERSION_FILTERS;
    if (command->kind == CMD_CLUSTER_SET && command->u.cluster_set.spec.failover_budget_ms != 0)
        return FSM_VERSION_BUDGET;
    if (command->kind == CMD_SERVER_STATE && command->u.server_state.is_errant) return FSM_VERSION_NEUTRALISE;
    if (command->kind == CMD_PLAN_STEP && command->u.plan_step.is_errant) return FSM_VERSION_NEUTRALISE;
    if (command->kind == CMD_PLAN_STEP && command->u.plan_step.next == STEP_HOLD) return FSM_VERSION_HOLD;
    if (command->kind == CMD_PLAN_STEP && command->u.plan_step.done == STEP_HOLD) return FSM_VERSION_HOLD;
    if (command->kind == CMD_CLUSTER_SET && command->u.cluster_set.spec.replicas_from_backup) return 2;
    if (command->kind == CMD_CLUSTER_SET && command->u.cluster_set.spec.write_timeout_ms != 0) return 2;
    if (command->kind == CMD_CLUSTER_SET && command->u.cluster_set.spec.refused_ms != 0) return 2;
    if (command->kind == CMD_CLUSTER_SET && command->u.cluster_set.spec.untested_version) return 2;
    if (command->kind == CMD_CLUSTER_SET && command->u.cluster_set.spec.acks_n != 0) return 2;
    if (command->kind == CMD_CLUSTER_SET && fsm_verify_is_declared(&command->u.cluster_set.spec.verify)) return 2;
    if (command->kind == CMD_PLAN_BEGIN && (command->u.plan_begin.partners | command->u.plan_begin.k) != 0) return 2;
    if (command->kind == CMD_CLUSTER_SET && fsm_fence_policy_is_set(&command->u.cluster_set.spec.fence)) return 2;
    if (command->kind == CMD_PLAN_STEP && fsm_fence_stops(command->u.plan_step.fence)) return 2;
    if (command->kind == CMD_PLAN_STEP && command->u.plan_step.partners != 0) return 2;
    if (command->kind == CMD_PLAN_STEP && fsm_step_is_short_cut(&command->u.plan_step)) return 2;
    if (command->kind == CMD_CLUSTER_SET && command->u.cluster_set.spec.flavour == FLAVOUR_MYSQL) return 2;
    if (command->kind == CMD_CLUSTER_SET && has_ndb_parts(&command->u.cluster_set.spec)) return 2;
    if (command->kind == CMD_CLUSTER_SET && has_devices(&command->u.cluster_set.spec)) return 2;
    if (command->kind == CMD_PLAN_STEP && fsm_route_is_set(&command->u.plan_step.route)) return 2;
    if (command->kind == CMD_PLAN_STEP && command->u.plan_step.boots_open != 0) return 2;
    if (command->kind == CMD_PLAN_BEGIN && command->u.plan_begin.removals != 0) return 2;
    if (command->kind == CMD_PLAN_BEGIN && command->u.plan_begin.kill_after_s != 0) return 2;
    if (command->kind == CMD_PLAN_BEGIN && fsm_link_is_set(&command->u.plan_begin.link)) return 2;
    if (command->kind == CMD_PLAN_BEGIN) plan = fsm_kind_find(command->u.plan_begin.kind);
    if (command->kind == CMD_CLUSTER_SET) is_unfenced = command->u.cluster_set.spec.allow_unfenced;
    if (command->kind == CMD_PLAN_STEP) is_unfenced = command->u.plan_step.fence == FENCE_UNFENCED;
    return plan != NULL ? plan->version : is_unfenced ? 2 : FSM_VERSION_FIRST;
}

static bool names_row(const struct fsm_cmd_verify *verify)
{
    for (uint8_t i = 0; i < verify->servers_n && i < FSM_SERVERS_MAX; i++) {
        if (verify->servers[i].difference.first[0] != '\0') return true;
    }
    return false;
}

uint32_t fsm_command_needs(const struct fsm_command *command)
{
    uint32_t needed = fsm_kind_needs((uint32_t)command->kind);

    if (command->kind == CMD_VERIFY && names_row(&command->u.verify)) return FSM_VERSION_FIRST_ROW;
    if (needed == FSM_VERSION_FIRST) needed = content_needs(command);
    if (needed == FSM_VERSION_FIRST) fsm_command_positions(command, note_name, &needed);
    return needed;
}

static uint32_t declared_version(const struct fsm_command *command)
{
    return command->version != 0 ? command->version : fsm_command_needs(command);
}

enum fsm_code fsm_version_check(struct fsm_apply *a)
{
    uint32_t declared = declared_version(a->command), active = a->state->version;

    if (declared > active) {
        return FSM_REFUSE(a, FSM_UNKNOWN, "the command needs version %u, and the group runs at version %u until all "
                          "managers are upgraded", declared, active);
    }
    if (fsm_command_needs(a->command) > declared) {
        return FSM_REFUSE(a, FSM_UNKNOWN, "version %u has no command %d", declared, (int)a->command->kind);
    }
    return FSM_OK;
}

bool fsm_command_is_beyond(const struct fsm_state *state, const struct fsm_command *command)
{
    const struct fsm_cmd_version *c = &command->u.version;

    if (command->kind != CMD_VERSION || c->to <= FSM_VERSION_MAX) return false;
    return c->from == state->version && fsm_dedup_find(state, command->id) == NULL;
}

enum fsm_code fsm_apply_version(struct fsm_apply *a)
{
    const struct fsm_cmd_version *c = &a->command->u.version;
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);

    if (c->from != a->state->version) {
        return FSM_REFUSE(a, FSM_STALE, "the group runs at version %u already", a->state->version);
    }
    if (c->to <= c->from) return FSM_REFUSE(a, FSM_INVALID, "there is no way down from version %u", c->from);
    MUST(c->to <= FSM_VERSION_MAX); /* fsm_command_is_beyond() */
    a->state->version = c->to;
    a->state->version_since = a->index;
    text_addf(&text, "the group runs at version %u now: managers that do not speak it cannot come back", c->to);
    fsm_event_add(a, &(struct fsm_note){NULL, "version.raised", buffer, ""});
    return FSM_OK;
}
