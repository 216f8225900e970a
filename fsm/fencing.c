/* The policy for fencing, and the lease: fencing.h. PURE. F3. */
#include "fsm/fencing.h"

#include <string.h>

#include "fsm/internal.h"
#include "fsm/kind.h"
#include "fsm/site.h"
#include "lib/base/mark.h"

const char *const fsm_fence_layers[FSM_LAYERS_N] = {"acks", "lease", "device"};

/* --- the policy --- */

bool fsm_fence_suffices(const struct fsm_cluster *cluster, enum fsm_fence fence)
{
    uint32_t layer = fence == FENCE_F1_ACKS_REVOKED ? FSM_LAYER_ACKS
                     : fence == FENCE_F3_LEASE      ? FSM_LAYER_LEASE
                     : fence == FENCE_F4_DEVICE     ? FSM_LAYER_DEVICE
                                                    : 0;
    return (cluster->fence.ruled_out & layer) == 0;
}

bool fsm_reign_needs_no_fence(const struct fsm_state *state, const struct fsm_cluster *cluster,
                              const struct fsm_reign *reign)
{
    if (state->version < 3) return false; /* S4: older programs refuse a failover that passes over it. */
    return !reign->opened && reign->epoch > cluster->epoch; /* A7: else clients may have written there. */
}

bool fsm_fence_stops(enum fsm_fence fence)
{
    return fence == FENCE_F3_LEASE || fence == FENCE_F4_DEVICE;
}

static bool is_length(uint32_t ms)
{
    return ms >= FSM_LEASE_MIN_MS && ms <= FSM_LEASE_MAX_MS;
}

const char *fsm_fence_policy_problem(const struct fsm_fence_policy *p)
{
    if (p->ruled_out >= (1u << FSM_LAYERS_N) - 1) return "fence.suffice names no layer";
    if (p->lease_ms != 0) return is_length(p->lease_ms) ? NULL : "fence.lease is 2 s to 5 min";
    if (p->is_strict || p->assumes_no_pause) return "fence.lease_mode and fence.assume_no_pause need fence.lease";
    bool needs_lease = p->ruled_out == (FSM_LAYER_ACKS | FSM_LAYER_DEVICE);
    return needs_lease ? "fence.suffice names only the lease, which needs fence.lease" : NULL;
}

/* --- the lease --- */

enum fsm_lease_phase fsm_lease_phase(const struct fsm_cluster *cluster)
{
    return cluster->lease.epoch == cluster->epoch ? cluster->lease.phase : fsm_lease_phase_none;
}

static fsm_set with_port(const uint64_t ports[FSM_SERVERS_MAX])
{
    fsm_set servers = 0;

    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (ports[i] != 0) servers |= FSM_BIT(i);
    }
    return servers;
}

fsm_set fsm_lease_confirmers(const struct fsm_lease *lease)
{
    return with_port(lease->ports);
}

void fsm_lease_ask_again(const struct fsm_apply *a, struct fsm_cluster *cluster)
{
    if (fsm_lease_phase(cluster) == fsm_lease_phase_none) return;
    cluster->lease.phase = LEASE_ASKED;
    cluster->lease.token = fsm_token_at(a->state, a->index);
}

bool fsm_lease_waits_for(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    if (plan == NULL || !fsm_kind_of(plan)->moves_mode) return false;
    if (state->version < 3) return true; /* S4 */
    if (plan->kind == PLAN_CLOSE || plan->kind == PLAN_DISCARD) return plan->from == cluster->master;
    bool is_move = plan->kind == PLAN_FAILOVER || plan->kind == PLAN_SWITCHOVER;
    return !is_move || plan->step != STEP_REPOINT; /* The new master is open, and a lost replica may hold that up. */
}

/* True for a plan that opens only the process which was serving when it began, so the lease guards that one. */
static bool stays_guarded(const struct fsm_apply *a, const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    if (a->state->version < 3) return false; /* S4 */
    if (fsm_lease_phase(cluster) != LEASE_HELD) return false;
    if (plan->kind == PLAN_REOPEN) return text_equal(plan->verdict, FSM_SITE_PRIMARY);
    return fsm_plan_switches_over(plan) && !fsm_plan_switches_back(plan);
}

void fsm_lease_note_begun(const struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    bool replaces = (plan->kind == PLAN_FAILOVER && plan->to != plan->from) || plan->kind == PLAN_SITE_FAILOVER;

    if (replaces || !fsm_lease_waits_for(a->state, cluster, plan) || stays_guarded(a, cluster, plan)) return;
    /* The host of a master that is opened again may have rebooted, and so lost the rules of its lease. */
    fsm_lease_ask_again(a, cluster);
}

void fsm_lease_note_started(const struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_reign *reign,
                            uint64_t started_s)
{
    if (a->state->version < 3) return; /* S4 */
    if (started_s == 0 || started_s == reign->started_s[reign->master]) return;
    /* It has booted open, or a person has opened it. After a reboot only a running agent puts the rules back. */
    if (fsm_lease_phase(cluster) == LEASE_HELD) MARK(lease_lost_with_restart);
    fsm_lease_ask_again(a, cluster);
}

void fsm_lease_replace(struct fsm_cluster *cluster, enum fsm_fence fence)
{
    if (fence != FENCE_F2_CLOSED && fsm_lease_phase(cluster) != fsm_lease_phase_none) {
        cluster->lease.ended = cluster->lease.token;
    }
}

static void note_held(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    fsm_set confirmers = fsm_lease_confirmers(&cluster->lease);

    FSM_RECORD(a, cluster, lease_held, fsm_server_name(cluster, cluster->master),
               PHRASE_NUMBER(cluster->lease.length_ms));
    if (confirmers != 0) FSM_SAY(a, lease_confirmed, FSM_NAMES(a, cluster, confirmers));
    else FSM_SAY(a, lease_not_renewed);
}

static enum fsm_code ask(struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_cmd_lease *c)
{
    const struct fsm_fence_policy *policy = &cluster->fence;
    fsm_set confirmers = with_port(c->ports);

    if (policy->lease_ms == 0 || (confirmers == 0) != policy->is_strict || c->removals != cluster->removals) {
        return FSM_REFUSE(a, FSM_STALE, "the declaration of %s has changed", cluster->name);
    }
    if ((confirmers & ~fsm_set_all(cluster)) != 0 || fsm_set_has(confirmers, cluster->master)) {
        return FSM_REFUSE(a, FSM_INVALID, "a confirmer of the lease is no replica");
    }
    cluster->lease.phase = LEASE_ASKED;
    cluster->lease.epoch = cluster->epoch;
    cluster->lease.token = fsm_token_at(a->state, a->index);
    cluster->lease.length_ms = policy->lease_ms;
    memcpy(cluster->lease.ports, c->ports, sizeof(c->ports));
    return FSM_OK;
}

enum fsm_code fsm_apply_lease(struct fsm_apply *a)
{
    const struct fsm_cmd_lease *c = &a->command->u.lease;
    struct fsm_cluster *cluster = fsm_apply_cluster(a, c->cluster);

    if (cluster == NULL) return FSM_NOT_FOUND;
    const struct fsm_plan *plan = fsm_plan_find(a->state, cluster->plan);
    enum fsm_lease_phase phase = fsm_lease_phase(cluster);
    bool is_failover = plan != NULL && (plan->kind == PLAN_FAILOVER || plan->kind == PLAN_SITE_FAILOVER);
    bool is_replacing = is_failover && plan->step == STEP_REVOKE;
    if (cluster->epoch == 0 || c->epoch != cluster->epoch || c->token != cluster->lease.token) {
        return FSM_REFUSE(a, FSM_STALE, "the master of %s, or its lease, has changed", cluster->name);
    }
    if (c->act == LEASE_ACT_END && phase == LEASE_HELD && is_replacing) {
        cluster->lease.phase = LEASE_ENDED;
        cluster->lease.ended = cluster->lease.token;
        FSM_RECORD(a, cluster, lease_ended, fsm_server_name(cluster, cluster->master));
        return FSM_OK;
    }
    if (fsm_lease_waits_for(a->state, cluster, plan)) return FSM_REFUSE(a, FSM_BUSY, "a plan is changing read_only");
    if (c->act == LEASE_ACT_ASK) return ask(a, cluster, c);
    if (c->act == LEASE_ACT_HOLD && phase == LEASE_ASKED) {
        cluster->lease.phase = LEASE_HELD;
        note_held(a, cluster);
    } else if (c->act == LEASE_ACT_DROP && phase != fsm_lease_phase_none) {
        cluster->lease.phase = fsm_lease_phase_none;
        FSM_RECORD(a, cluster, lease_dropped, fsm_server_name(cluster, cluster->master));
    } else {
        return FSM_REFUSE(a, FSM_INVALID, "the lease is %s, so it cannot %s", fsm_lease_phase_name(phase),
                          fsm_lease_act_name(c->act));
    }
    return FSM_OK;
}
