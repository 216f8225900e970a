/* The checker of S7: brakes hold, and a server in maintenance is neither needed nor changed. See check.h.
 *
 * It counts the replaced masters itself, and does not read the count in the state. */
#include "fsm/kind.h"
#include "tests/sim/check_private.h"

#define SPAN_US (INT64_C(30) * 60 * SIM_S)

static bool is_finishing(const struct fsm_cluster *c)
{
    for (uint8_t i = 0; i < c->reigns_n; i++)
        if (c->reigns[i].opened && c->reigns[i].epoch > c->epoch) return true;
    return false;
}

static void check_begin(struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    if (plan->by_operator || !fsm_plan_moves_master(plan) || plan->to == c->master || is_finishing(c)) return;
    if (cs->brakes.is_set)
        world_break(cs->site->world, WORLD_SAFETY, "S7: plan %llu replaces a fourth master of %s without an operator",
                    (unsigned long long)plan->token, c->name);
    if (c->servers[c->master].window.is_in_place || c->window.phase == WINDOW_ON)
        world_break(cs->site->world, WORLD_SAFETY, "S7: plan %llu replaces a master of %s that is in maintenance",
                    (unsigned long long)plan->token, c->name);
}

/* By the leaders' clocks, as documented. */
static void count(struct check_brakes *b, int64_t now_us)
{
    int64_t *oldest_us = &b->replaced_us[b->replaced_n % ARRAY_LEN(b->replaced_us)];
    b->is_set |= b->replaced_n++ >= ARRAY_LEN(b->replaced_us) && now_us - *oldest_us <= SPAN_US;
    *oldest_us = now_us;
}

static void follow_server(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c, uint8_t i)
{
    uint64_t *granted = &cs->brakes.granted[i];
    if (!c->servers[i].maintenance) *granted = 0;
    else if (*granted == 0) *granted = fsm_token_at(state, state->index);
    for (uint8_t r = 0; *granted != 0 && r < c->reigns_n; r++) {
        if (c->reigns[r].master != i && !fsm_set_has(c->reigns[r].ackers, i)) continue;
        world_break(cs->site->world, WORLD_SAFETY, "S7: %s is in maintenance, and epoch %llu needs it",
                    c->servers[i].name, (unsigned long long)c->reigns[r].epoch);
    }
}

void check_brakes_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    const struct fsm_event *e = fsm_event_at(state, state->events_n - 1);
    const struct fsm_plan *before = fsm_plan_find(state, cs->plan), *plan = fsm_plan_find(state, c->plan);
    if (e->index == state->index && text_equal(e->cluster, c->name) && text_equal(e->kind, "brake.released")) {
        cs->brakes.replaced_n = 0;
        cs->brakes.is_set = false;
    }
    if (e->index == state->index && text_equal(e->kind, "replica.stopped")) /* No fault does that. */
        world_break(cs->site->world, WORLD_LIVENESS, "L2: no operator has stopped it, but: %s", PHRASE_SHOWN(e->text));
    if (cs->epoch != 0 && c->master != cs->master && before && !before->by_operator) count(&cs->brakes, e->time.us);
    if (c->is_braked && !cs->brakes.is_set)
        world_break(cs->site->world, WORLD_LIVENESS, "L1: the brake of %s is set too early", c->name);
    if (plan && plan != before) check_begin(cs, c, plan);
    for (uint8_t i = 0; i < cs->site->servers_n; i++) follow_server(cs, state, c, i);
}

void check_brakes_change(struct check_site *cs, unsigned server, uint64_t token)
{
    if (cs->brakes.granted[server] == 0 || token < cs->brakes.granted[server]) return;
    world_break(cs->site->world, WORLD_SAFETY, "S7: plan %llu changes a server of %s that is in maintenance",
                (unsigned long long)token, cs->site->name);
}
