/* The operator on call, who looks at each cluster once a second, and the plot that needs one. See nemesis.h.
 *
 * The operator releases the brake, mostly at once, and aborts a plan or raises max_connections when Regent advises
 * that. In some clusters the operator also does maintenance: asks for it, restarts the server when it is granted, and
 * ends it or lets it expire. In others one master after the other dies. */
#include <string.h>

#include "plan/evidence.h"
#include "plan/maintenance.h"
#include "plan/servers.h"
#include "tests/sim/nemesis_private.h"
#include "tests/sim/site.h"
#include "tests/sim/topology.h"

enum { NOTICES_S = 3 };

static void ignore_result(void *arg, int status, const struct fsm_result *result)
{
    (void)arg;
    (void)status;
    (void)result;
}

/* As the leader knows it; NULL: none leads, or it is not enrolled. */
static const struct fsm_cluster *find_cluster(const struct on_call *o)
{
    const struct fsm_cluster *c = site_cluster(o->site);
    return c && c->epoch != 0 ? c : NULL;
}

/* The next look shows whether it has worked. */
static void send_command(void *arg)
{
    static struct plan_input input;
    struct on_call *o = arg;
    struct manager *m = world_leader(o->n->world);
    const struct fsm_state *state = manager_state(m);
    if (!driver_input(m->driver, fsm_cluster_index(state, fsm_cluster_find(state, o->site->name)), &input)) return;
    bool is_on = o->command.kind == CMD_MAINTENANCE && o->command.u.maintenance.act == MAINTENANCE_ON;
    if (is_on && maintenance_judge(&input, &o->command.u.maintenance) != NULL) return;
    if (o->command.kind == CMD_SERVER_CHANGE) {
        const char *problem = servers_judge(&input, (uint8_t)(o->site->servers_n - 1), &o->command.u.server_change);
        SIM_TRACE(m->sim, m->node, "an operator asks for a removal: %s", problem ? problem : "ok");
        if (problem) return;
    }
    o->command.id = driver_request_id(m->driver);
    o->command.time = input.wall;
    (void)manager_propose(m, &o->command, ignore_result, NULL);
}

static void ask(struct on_call *o)
{
    struct manager *leader = world_leader(o->n->world);
    if (leader) sim_run_as(o->n->sim, leader->node, send_command, o);
}

static void ask_maintenance(struct on_call *o, enum fsm_maintenance_act act, const char *server)
{
    struct fsm_cmd_maintenance *c = &o->command.u.maintenance;
    o->command.kind = CMD_MAINTENANCE;
    *c = (struct fsm_cmd_maintenance){.act = act, .is_in_place = true, .reason = "kernel"};
    c->for_s = (uint32_t)draw_number(o->maintenance, "for_s", 3, 20);
    (void)TEXT_COPY(c->cluster, o->site->name);
    (void)TEXT_COPY(c->server, server);
    ask(o);
}

static void restart(struct on_call *o, uint8_t server, bool is_killed)
{
    struct victim v = nemesis_server(o->n, o->site, server);
    if (sim_process(o->n->sim, v.node) == SIM_DEAD) return;
    SIM_TRACE(o->n->sim, v.node, "FAULT %s", is_killed ? "the next master dies" : "is stopped in maintenance");
    if (is_killed) sim_kill(o->n->sim, v.node);
    else mysqld_stop(v.m);
    int64_t down_us = is_killed ? rng_between(&o->rng, 1000, 3000) * SIM_MS
                                : draw_time(o->maintenance, "down_for", SIM_S, 3 * SIM_S);
    nemesis_later(&v, down_us, nemesis_boot);
}

/* The server whose window runs; servers_n: the whole cluster's; FSM_SERVER_NONE: none does. */
static uint8_t find_window(const struct fsm_cluster *c)
{
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (fsm_window_runs(&c->servers[i].window)) return i;
    return fsm_window_runs(&c->window) ? c->servers_n : FSM_SERVER_NONE;
}

static void maintain(struct on_call *o, const struct fsm_cluster *c, uint8_t server)
{
    bool is_whole = server == c->servers_n;
    const struct fsm_window *window = is_whole ? &c->window : &c->servers[server].window;
    int64_t ends_us = o->asked_us + draw_time(o->maintenance, "ended_after", SIM_S, 25 * SIM_S);
    if (o->n->is_over || sim_now_us(o->n->sim) >= ends_us) {
        ask_maintenance(o, MAINTENANCE_OFF, is_whole ? "" : c->servers[server].name);
    } else if (!o->has_restarted && (window->phase == WINDOW_ON || window->is_in_place)) {
        o->has_restarted = true;
        restart(o, is_whole ? o->server : server, false);
    }
}

void nemesis_maintenance(struct nemesis *n)
{
    struct site *site = nemesis_site(n);
    struct on_call *o = &n->operators[site->index];
    const struct fsm_cluster *c = find_cluster(o);
    if (!c || find_window(c) != FSM_SERVER_NONE) return;
    struct rng rng = line_rng(n->fault, "who");
    unsigned drawn = (unsigned)rng_below(&rng, site->servers_n);
    if (c->backup < c->servers_n && rng_chance(&rng, 400000)) drawn = c->backup;
    o->maintenance = n->fault;
    o->asked_us = sim_now_us(n->sim);
    o->server = site_server_at(site, nemesis_who(n, site, "who", drawn).node);
    o->has_restarted = false;
    ask_maintenance(o, MAINTENANCE_ON, nemesis_flag(n, "whole_cluster", 150000) ? "" : c->servers[o->server].name);
}

/* The checks know a server by its place, which only the removal of the last one leaves as it is. */
void nemesis_remove_last(struct nemesis *n)
{
    struct on_call *o = &n->operators[nemesis_site(n)->index];
    const struct fsm_cluster *c = find_cluster(o);
    struct fsm_cmd_server_change *change = &o->command.u.server_change;
    if (!c || c->servers_n != o->site->servers_n) return;
    o->command.kind = CMD_SERVER_CHANGE;
    *change = (struct fsm_cmd_server_change){.act = SERVER_ACT_LEAVE, .leaving = FSM_LEAVE_ASKED};
    if (nemesis_flag(n, "gone", 0)) change->leaving |= FSM_LEAVE_GONE;
    (void)TEXT_COPY(change->cluster, c->name);
    (void)TEXT_COPY(change->server, c->servers[c->servers_n - 1].name);
    ask(o);
}

void nemesis_kill_masters(struct nemesis *n)
{
    n->operators[nemesis_site(n)->index].kills_n = (unsigned)line_number(n->fault, "times", 1, 100, 6);
}

/* Each master dies when its cluster could replace it; the last one after the brake is set. */
static void kill_next(struct on_call *o, const struct fsm_cluster *c)
{
    const struct fsm_reign *reign = fsm_reign_current(c);
    unsigned followers_n = 0;
    if (c->plan != 0 || !mysqld_is_open(o->site->servers[c->master])) return;
    if (!reign->lossless && c->durability != DURABILITY_ASYNC) return;
    for (uint8_t i = 0; i < c->servers_n; i++)
        followers_n += c->servers[i].state == SERVER_MEMBER && i != c->master && mysqld_is_up(o->site->servers[i]);
    if (followers_n < (c->durability == DURABILITY_LOSSLESS ? 2u : 1u)) return;
    o->kills_n = c->is_braked ? 0 : o->kills_n - 1;
    restart(o, c->master, true);
}

static bool is_advised_to_abort(const struct on_call *o, const struct fsm_cluster *c)
{
    const struct manager *leader = world_leader(o->n->world);
    if (c->plan == 0) return false;
    const struct driver_decision *last = driver_update(leader->driver, fsm_cluster_index(manager_state(leader), c));
    return last && strstr(last->why, "regent plan abort");
}

/* Status then says to raise max_connections. */
static bool is_master_full(const struct on_call *o, const struct fsm_cluster *c)
{
    const struct manager *leader = world_leader(o->n->world);
    const struct view *view = observe_view(leader->observe, fsm_cluster_index(manager_state(leader), c));
    if (!view || c->master >= c->servers_n) return false;
    if (c->backup < c->servers_n && evidence_self(view, c->backup)->facts.channels[0].io_errno == 1040) return true;
    return evidence_self(view, c->master)->outcome == VIEW_TOO_MANY;
}

static void look(void *arg)
{
    struct on_call *o = arg;
    const struct fsm_cluster *c = find_cluster(o);
    sim_after(o->n->sim, SIM_WORLD, SIM_S, look, o);
    if (!c) return;
    o->full_s = o->n->is_over && is_master_full(o, c) ? o->full_s + 1 : 0;
    if (o->full_s == NOTICES_S) mysqld_allow_more_connections(o->site->servers[c->master]);
    if (c->is_braked && (o->n->is_over || rng_chance(&o->rng, o->kills_n > 0 ? 50000 : 600000))) {
        o->command.kind = CMD_ACK;
        (void)TEXT_COPY(o->command.u.ack.cluster, c->name);
        ask(o);
    } else if (is_advised_to_abort(o, c)) {
        o->command.kind = CMD_PLAN_END;
        o->command.u.plan_end = (struct fsm_cmd_plan_end){c->plan, PLAN_STATE_ABORTED, true, "aborted by an operator"};
        ask(o);
    } else if (o->maintenance && find_window(c) != FSM_SERVER_NONE) {
        maintain(o, c, find_window(c));
    } else if (o->kills_n > 0 && !o->n->is_over) {
        kill_next(o, c);
    }
}

void nemesis_operators_start(struct nemesis *n)
{
    for (unsigned i = 0; i < n->world->sites_n; i++) {
        struct on_call *o = &n->operators[i];
        o->n = n;
        o->site = &n->world->sites[i];
        o->rng = nemesis_rng(o->site, "on call");
        sim_after(n->sim, SIM_WORLD, SIM_S, look, o);
        if (topology_is_linked(n->world)) nemesis_look_after_links(o);
    }
}
