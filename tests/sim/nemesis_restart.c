/* A master loses power and is back before it is missed; often its disk has lost what it had confirmed (A4).
 * Or it dies, an operator promotes the backup by hand, and asks for its adoption later (S1).
 *
 * Each is the loss of one host, which S2 covers only while no second one fails. So it happens in a healed world, to a
 * cluster that is whole. */
#include <stdlib.h>

#include "lib/base/mark.h"
#include "plan/adopt.h"
#include "tests/sim/nemesis_private.h"

enum { BOOT_MS = 100, LOST_MAX = 100 };

static bool is_all_healed(const struct world *w, const struct site *site)
{
    for (unsigned i = 0; i < w->managers_n; i++)
        if (!world_in_core(w, w->managers[i].node)) return false;
    for (unsigned i = 0; i < site->servers_n; i++)
        if (!world_in_core(w, mysqld_node(site->servers[i]))) return false;
    return true;
}

static bool is_whole(struct world *w, const struct site *site)
{
    const struct manager *leader = world_leader(w);
    const struct fsm_cluster *c = leader ? fsm_cluster_find(manager_state(leader), site->name) : NULL;
    if (!c || c->plan != 0 || c->reigns_n != 1 || !c->reigns[0].lossless || !is_all_healed(w, site)) return false;
    if (c->reigns[0].ackers != fsm_set_one(c->backup) || !mysqld_is_open(site->servers[c->master])) return false;
    return mysqld_follows(site->servers[c->backup], mysqld_node(site->servers[c->master]));
}

void nemesis_restart_master(struct nemesis *n)
{
    struct site *site = nemesis_site(n);
    if (is_whole(n->world, site)) {
        struct mysqld *m = site->servers[check_master(n->world->check, site)];
        /* The disk loses data only where another server can take over alone. */
        bool loses = site->durability == DURABILITY_PREFER_LOSSLESS;
        SIM_TRACE(n->sim, mysqld_node(m), "FAULT restarts at once%s", loses ? ", without its last writes" : "");
        sim_host_off(n->sim, mysqld_node(m));
        if (loses) mysqld_lose_writes(m, LOST_MAX);
        mysqld_file(m)->boot_ms = BOOT_MS;
        nemesis_start_server(n->sim, m);
    }
}

static void on_adopted(void *arg, int status, const struct fsm_result *result)
{
    (void)arg, (void)status, (void)result; /* adopt() looks at the state. */
}

static void ask_adopt(void *arg)
{
    static struct fsm_command command;
    static struct plan_input input;
    const struct victim *v = arg;
    struct manager *m = world_leader(v->site->world);
    const struct fsm_state *state = manager_state(m);
    char said[1024];
    struct text dry = TEXT_ON(said);
    if (!driver_input(m->driver, fsm_cluster_index(state, fsm_cluster_find(state, v->site->name)), &input)) return;
    enum fsm_code code = plan_operator_adopt(&input, FSM_SERVER_NONE, false, &command, &dry);
    SIM_TRACE(m->sim, m->node, "an operator asks for the adoption: %s", said);
    if (code != FSM_OK) return;
    command.id = driver_request_id(m->driver);
    (void)manager_propose(m, &command, on_adopted, NULL);
}

static bool is_master(const struct victim *v)
{
    return v->m == v->site->servers[check_master(v->site->world->check, v->site)];
}

static void adopt(void *arg)
{
    struct victim *v = arg;
    const struct manager *leader = world_leader(v->site->world);
    if (leader && !is_master(v)) sim_run_as(v->nemesis->sim, leader->node, ask_adopt, v);
    free(v);
}

static void expect_adopted(void *arg)
{
    struct victim *v = arg;
    if (!is_master(v) && v->site->world->options.checks_live)
        world_break(v->site->world, WORLD_LIVENESS, "L1: the promoted server of %s was not adopted", v->site->name);
    free(v);
}

void nemesis_promote_by_hand(struct nemesis *n)
{
    struct victim v = nemesis_server(n, nemesis_site(n), 0);
    if (!is_whole(n->world, v.site)) return;
    uint8_t backup = check_acker(n->world->check, v.site);
    struct mysqld *old = v.site->servers[check_master(n->world->check, v.site)];
    v = nemesis_server(n, v.site, backup);
    if (!mysqld_promote(v.m)) return;
    SIM_TRACE(n->sim, v.node, "FAULT is promoted by hand, and its master is restarted");
    check_promoted(n->world->check, v.site, backup);
    sim_kill(n->sim, mysqld_node(old));
    nemesis_start_server(n->sim, old);
    for (int64_t s = 3; s <= 9; s += 3) nemesis_later(&v, s * SIM_S, adopt);
    /* SIGTERM may have answered the commits that the old master alone has: Regent rightly asks for --accept-loss. */
    if (v.site->flavour == FLAVOUR_MYSQL && !v.site->stops_by_kill && !mysqld_has_all(v.m, old)) {
        MARK(sim_adoption_not_due);
        return;
    }
    nemesis_later(&v, 20 * (int64_t)SIM_S, expect_adopted);
}
