/* Brakes, the count of automatic failovers, and ACK: brake.h. PURE. S7.
 *
 * A cause that ends one master after the other, such as a query that crashes them, would use up all servers. So the
 * third replacement sets a brake. Time does not release it: the cause is still there until an operator has looked. */
#include "fsm/brake.h"

#include <string.h>

#include "fsm/internal.h"
#include "fsm/kind.h"
#include "lib/base/mutant.h"

#define SPAN_US (UINT64_C(30) * 60 * 1000000)

const char *fsm_brake_name(enum fsm_brake brake)
{
    static const char *const names[BRAKES_N] = {"none", "maintenance", "paused", "unconfirmed", "too-many-failovers"};

    MUST(brake < BRAKES_N);
    return names[brake];
}

bool fsm_brake_is_on(const struct fsm_cluster *cluster, enum fsm_brake brake)
{
    bool is_whole = fsm_window_runs(&cluster->window);

    switch (brake) {
    case BRAKE_MAINTENANCE: return is_whole || (fsm_is_in_place(cluster) && !MUTANT(in_place_replaced));
    case BRAKE_PAUSED: return is_whole ? cluster->stays_paused : cluster->paused;
    case BRAKE_UNCONFIRMED: return fsm_awaits_confirmation(cluster);
    case BRAKE_FAILOVERS: return cluster->is_braked && !MUTANT(brake_skipped);
    case BRAKE_NONE:
    case BRAKES_N: break;
    }
    return false;
}

bool fsm_has_open_successor(const struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        const struct fsm_reign *r = &cluster->reigns[i];

        if (r->opened && !r->loss_accepted && r->epoch > cluster->epoch && r->master != cluster->master) return true;
    }
    return false;
}

enum fsm_brake fsm_brake_find(const struct fsm_cluster *cluster)
{
    /* Past its point of no return a failover is finished: clients may write to its candidate. */
    if (!cluster->paused && fsm_has_open_successor(cluster)) return BRAKE_NONE;
    for (enum fsm_brake brake = BRAKE_MAINTENANCE; brake < BRAKES_N; brake++) {
        if (fsm_brake_is_on(cluster, brake)) return brake;
    }
    return BRAKE_NONE;
}

void fsm_brake_describe(const struct fsm_cluster *cluster, enum fsm_brake brake, struct text *t)
{
    const char *name = cluster->name;

    if (brake != BRAKE_FAILOVERS) text_addf(t, "brake %s: ", fsm_brake_name(brake));
    if (brake == BRAKE_PAUSED) {
        text_addf(t, "paused by an operator, until regent cluster resume %s", name);
    } else if (brake == BRAKE_UNCONFIRMED) {
        text_addf(t, "on command only (regent failover %s), until the option files are confirmed (regent cluster "
                     "confirm %s)", name, name);
    } else if (brake == BRAKE_FAILOVERS) {
        PHRASE_ADD(t, PHRASE_AS_SHOWN, brake_set, name);
    } else if (fsm_window_runs(&cluster->window)) {
        text_addf(t, "no failover or repair begins, until its time is over or regent maintenance off %s", name);
    } else {
        text_addf(t, "the master is not replaced, until its time is over or regent maintenance off %s %s", name,
                  fsm_server_name(cluster, cluster->master));
    }
}

enum fsm_code fsm_brake_check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    const struct fsm_kind *kind = fsm_kind_find(c->kind);
    bool replaces = kind != NULL && kind->has_epoch && cluster->epoch != 0 && c->to != cluster->master;
    enum fsm_brake brake = fsm_brake_find(cluster);

    if (c->by_operator || brake == BRAKE_NONE || (!replaces && !cluster->paused)) return FSM_OK;
    struct text refusal = TEXT_ON(a->result->text);
    fsm_brake_describe(cluster, brake, &refusal);
    return FSM_UNSAFE;
}

/* A time in the future was written by a clock that is ahead of this one. In doubt it counts. */
static bool is_recent(struct wall then, struct wall now)
{
    return then.us != 0 && (now.us < then.us || (uint64_t)now.us - (uint64_t)then.us <= SPAN_US);
}

void fsm_brake_count(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    bool is_third = is_recent(cluster->replaced_at[1], a->command->time);

    if (a->state->version < 2 || cluster->is_braked) return;
    cluster->replaced_at[1] = cluster->replaced_at[0];
    cluster->replaced_at[0] = a->command->time;
    if (!is_third) return;
    cluster->is_braked = true;
    FSM_RECORD(a, cluster, brake_set, cluster->name);
}

enum fsm_code fsm_apply_ack(struct fsm_apply *a)
{
    struct fsm_cluster *cluster = fsm_apply_cluster(a, a->command->u.ack.cluster);

    if (cluster == NULL) return FSM_NOT_FOUND;
    a->result->value = cluster->is_braked;
    if (!cluster->is_braked) return FSM_OK;
    cluster->is_braked = false;
    memset(cluster->replaced_at, 0, sizeof(cluster->replaced_at));
    FSM_RECORD(a, cluster, brake_released);
    return FSM_OK;
}
