/* The version that a command needs, and raising the active version: fsm/version.h. PURE. */
#include "fsm/version.h"

#include "fsm/apply.h"
#include "fsm/fencing.h"
#include "fsm/internal.h"
#include "fsm/kind.h"
#include "fsm/positions.h"

static uint32_t newer(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

/* Counts a field that version 'since' has added. 'content': 0 when it is empty, else the version of its own fields. */
static uint32_t with_field(uint32_t needed, uint32_t content, uint32_t since)
{
    return content == 0 ? needed : newer(needed, newer(content, since));
}

#include "fsm/command.needs.h" /* Made from the tags @since of proto/command.proto. */

uint32_t fsm_kind_needs(uint32_t kind)
{
#define X(id, since) [id] = (since),
    static const uint32_t versions[] = {COMMAND_KINDS(X)};
#undef X
    return kind < ARRAY_LEN(versions) ? versions[kind] : 0;
}

static void note_name(void *needed, const char *field)
{
    if (fsm_position_is_name(field)) *(uint32_t *)needed = FSM_VERSION_LONG_TEXTS;
}

/* These know the values that are newer than their field. */
static uint32_t spec_needs(const struct fsm_cluster_spec *spec)
{
    for (uint8_t i = 0; i < spec->servers_n && i < FSM_SERVERS_MAX; i++) {
        if (spec->servers[i].role == ROLE_SQL) return 2;
    }
    return spec->flavour == FLAVOUR_MYSQL ? 2 : FSM_VERSION_FIRST;
}

static uint32_t step_needs(const struct fsm_cmd_plan_step *step)
{
    if (step->done == STEP_HOLD || step->next == STEP_HOLD) return FSM_VERSION_HOLD;
    if (step->fence == FENCE_UNFENCED || fsm_fence_stops(step->fence)) return 2;
    return fsm_step_is_short_cut(step) ? 2 : FSM_VERSION_FIRST;
}

static uint32_t begin_needs(const struct fsm_cmd_plan_begin *begin)
{
    const struct fsm_kind *kind = fsm_kind_find(begin->kind);

    return kind != NULL ? kind->version : FSM_VERSION_FIRST;
}

static uint32_t job_needs(const struct fsm_cmd_job *job)
{
    if (job->act == JOB_ACT_VIP || job->act == JOB_ACT_NO_VIP) return FSM_VERSION_VIP;
    if (job->act == JOB_ACT_KNOW || job->act == JOB_ACT_FORGET) return FSM_VERSION_AGENTS;
    return job->kind > JOB_BACKUP || job->flags > JOB_FLAGS_OF_VERSION_2 ? FSM_VERSION_BACKUPS : FSM_VERSION_FIRST;
}

uint32_t fsm_command_needs(const struct fsm_command *command)
{
    uint32_t needed = fsm_kind_needs((uint32_t)command->kind);

    if (needed == 0) return 0;
    needed = newer(needed, needs_command_command(command));
    if (command->kind == CMD_CLUSTER_SET) needed = newer(needed, spec_needs(&command->u.cluster_set.spec));
    if (command->kind == CMD_PLAN_STEP) needed = newer(needed, step_needs(&command->u.plan_step));
    if (command->kind == CMD_PLAN_BEGIN) needed = newer(needed, begin_needs(&command->u.plan_begin));
    if (command->kind == CMD_JOB) needed = newer(needed, job_needs(&command->u.job));
    if (command->kind == CMD_RING && command->u.ring.act >= RING_ACT_BOUND)
        needed = newer(needed, FSM_VERSION_RING_NOTES);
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

    if (c->from != a->state->version) {
        return FSM_REFUSE(a, FSM_STALE, "the group runs at version %u already", a->state->version);
    }
    if (c->to <= c->from) return FSM_REFUSE(a, FSM_INVALID, "there is no way down from version %u", c->from);
    MUST(c->to <= FSM_VERSION_MAX); /* fsm_command_is_beyond() */
    a->state->version = c->to;
    a->state->version_since = a->index;
    FSM_RECORD(a, NULL, version_raised, PHRASE_NUMBER(c->to));
    return FSM_OK;
}
