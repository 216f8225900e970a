/* Raising the active version: see the header. */
#include "manager/group/upgrade.h"

#include <string.h>

#include "lib/log.h"

const struct hello *upgrade_find_hello(const struct hello *hellos, unsigned hellos_n, uint64_t id)
{
    for (unsigned i = 0; i < hellos_n; i++)
        if (hellos[i].manager_id == id) return &hellos[i];
    return NULL;
}

uint32_t upgrade_target(const struct upgrade_view *view)
{
    uint32_t lowest = UINT32_MAX, floor = 0;
    for (unsigned i = 0; i < view->members_n; i++) {
        const struct hello *hello = upgrade_find_hello(view->hellos, view->hellos_n, view->members[i]);
        if (hello == NULL) return 0;
        if (hello->version_max < lowest) lowest = hello->version_max;
        if (hello->version_min > floor) floor = hello->version_min;
    }
    return view->members_n > 0 && lowest > view->active && lowest >= floor ? lowest : 0;
}

static void proposed(void *arg, int status, const struct fsm_result *result)
{
    struct upgrade *u = arg;
    u->proposing = false;
    if (status == 0 && result->code == FSM_OK)
        log_info("version.raised", "version=%u index=%llu text=\"all managers speak it\"", u->command.u.version.to,
                 (unsigned long long)result->index);
}

void upgrade_run(struct upgrade *u, const struct ports *p, struct upgrade_view *view)
{
    const struct fsm_state *state = p->consensus.state(p->ctx);
    uint64_t term;
    struct mono now = p->clock.now(p->ctx);
    if (u->proposing || mono_before(now, u->next_at) || !p->consensus.is_established(p->ctx, &term)) return;
    view->active = state->version;
    uint32_t target = upgrade_target(view);
    if (target == 0) return;
    memset(&u->command, 0, sizeof u->command);
    u->command.kind = CMD_VERSION;
    u->command.id = (struct fsm_request_id){.client = p->clock.random(p->ctx), .seq = 1, .since = state->index};
    u->command.time = p->clock.wall(p->ctx);
    u->command.u.version = (struct fsm_cmd_version){.from = state->version, .to = target};
    u->next_at = mono_add_ms(now, UPGRADE_PAUSE_MS);
    u->proposing = p->consensus.propose(p->ctx, &u->command, proposed, u) == 0;
}
