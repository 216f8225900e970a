/* What a failover owes to a replica that stays sound throughout.
 *
 * S2, where no acker proves what was acknowledged (async, --accept-loss): the new master opens with all that this
 * replica had received of the old one. L1: it is not quarantined if a lossless cluster cannot open without it. */
#include "plan/evidence.h"
#include "tests/sim/check_private.h"
#include "tests/sim/site.h"

static bool is_link_sound(struct sim *sim, sim_node a, sim_node b)
{
    const struct sim_link *there = sim_link(sim, a, b), *back = sim_link(sim, b, a);
    return !there->cut && !back->cut && there->loss_ppm == 0 && back->loss_ppm == 0;
}

/* It may lag, and its disk may be slow. */
static bool is_sound(const struct check_site *cs, uint8_t server)
{
    struct world *w = cs->site->world;
    const struct mysqld *m = cs->site->servers[server];
    const struct manager *leader = world_leader(w);
    if (!leader || sim_incarnation(w->sim, mysqld_node(m)) != cs->received.lives[server]) return false;
    if (!mysqld_is_up(m) || mysqld_applier_error(m) != 0) return false;
    const struct view *view = observe_view(leader->observe, cs->cluster);
    if (!view || !evidence_reached(&manager_state(leader)->clusters[cs->cluster], view, server)) return false;
    for (unsigned i = 0; i < cs->site->servers_n; i++) {
        if (i == server || i == cs->master) continue;
        if (!is_link_sound(w->sim, mysqld_node(m), mysqld_node(cs->site->servers[i]))) return false;
    }
    return is_link_sound(w->sim, mysqld_node(m), leader->node);
}

static bool find_last_received(const struct mysqld *m, uint32_t writer_id, struct mysqld_trx *last)
{
    struct gtid_pos received;
    mysqld_received_pos(m, &received);
    for (const struct gtid_domain *d = received.d; d < received.d + received.n; d++) {
        *last = (struct mysqld_trx){.domain = d->domain, .server = d->server, .seq = d->seq};
        if (d->server == writer_id) return true;
    }
    return false;
}

void check_received_begin(struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    struct check_received *r = &cs->received;
    *r = (struct check_received){.token = plan->token};
    r->is_unproven = c->durability == DURABILITY_ASYNC || plan->accept_loss;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const struct mysqld *m = cs->site->servers[i];
        if (i == plan->from || c->servers[i].state != SERVER_MEMBER || c->servers[i].maintenance) continue;
        if (!mysqld_can_follow(m, cs->site->servers[plan->from])) continue; /* It is errant, or its applier stands. */
        r->lives[i] = sim_incarnation(cs->site->world->sim, mysqld_node(m));
        if (!find_last_received(m, site_id(cs->site, plan->from), &r->last[i])) continue;
        if (is_sound(cs, i)) r->sound |= FSM_BIT(i);
    }
}

void check_received_look(struct check_site *cs)
{
    struct check_received *r = &cs->received;
    if (r->token != cs->plan) r->sound = 0;
    for (uint8_t i = 0; r->sound != 0 && i < cs->site->servers_n; i++) {
        if (fsm_set_has(r->sound, i) && !is_sound(cs, i)) r->sound &= ~FSM_BIT(i);
    }
}

/* As at the beginning: a server that fetches from it would get that write, too. */
void check_received_errant(struct check_site *cs, const struct mysqld *m)
{
    for (uint8_t i = 0; i < cs->site->servers_n; i++) {
        if (cs->site->servers[i] == m) cs->received.sound &= ~FSM_BIT(i);
    }
}

void check_received_follow(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    struct world *w = cs->site->world;
    fsm_set members = 0;
    if (!plan || plan->token != cs->received.token || !w->options.checks_live) return;
    if (c->durability != DURABILITY_LOSSLESS || cs->stays_closed || w->has_had_mistake) return;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (c->servers[i].state == SERVER_MEMBER) members |= FSM_BIT(i);
    }
    unsigned ackers_n = fsm_set_count(members & ~FSM_BIT(plan->from) & ~FSM_BIT(plan->to));
    if (ackers_n < cs->site->acks_n && (cs->received.sound & ~members) != 0)
        world_break(w, WORLD_LIVENESS, "L1: %s has quarantined a sound replica, and is left without ackers", c->name);
}

void check_received_opening(const struct check_site *cs, unsigned server)
{
    const struct check_received *r = &cs->received;
    const struct mysqld *opened = cs->site->servers[server];
    struct world *w = cs->site->world;
    if (!r->is_unproven || mysqld_fence(opened)->token != r->token) return;
    for (uint8_t i = 0; i < cs->site->servers_n; i++) {
        const struct mysqld *replica = cs->site->servers[i];
        if (!fsm_set_has(r->sound, i) || mysqld_holds(opened, &r->last[i])) continue;
        if (mysqld_needs_purged(opened, replica)) continue;
        world_break(w, WORLD_SAFETY, "S2: %s opens without %u-%u-%llu, which the sound replica %s had received",
                    sim_node_name(w->sim, mysqld_node(opened)), r->last[i].domain, r->last[i].server,
                    (unsigned long long)r->last[i].seq, sim_node_name(w->sim, mysqld_node(replica)));
    }
}
