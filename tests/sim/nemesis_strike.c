/* Blows in the middle of a plan: as it is proposed, at its begin, and as each of its steps is committed, one of those
 * that take part is hit. See nemesis.h. Such a fault waits for its moment, so it follows the plan when that moves. */
#include <stdlib.h>

#include "fsm/kind.h"
#include "fsm/site_move.h"
#include "lib/base/text.h"
#include "tests/sim/nemesis_private.h"

/* --- the leader, as a plan begins --------------------------------------------------------------------------------- */

/* The same manager leads as a moment before; it dies, is frozen, or hands over. */
void nemesis_hit_leader(struct nemesis *n)
{
    struct manager *m = world_leader(n->world);
    if (!m) return;
    switch (draw_word(n->fault, "how", "kill,power,pause,transfer")) {
    case 0: sim_kill(n->sim, m->node); break;
    case 1: sim_host_off(n->sim, m->node); break;
    case 2: m->is_held = true; sim_pause(n->sim, m->node); break;
    default: nemesis_transfer(n); return;
    }
    int64_t after_us = nemesis_time(n, "for", 20 * SIM_MS, 10 * SIM_S);
    sim_after(n->sim, SIM_WORLD, after_us, m->is_held ? nemesis_resume_manager : nemesis_boot_manager, m);
}

/* --- the managers, between the proposal of a plan and its commit -------------------------------------------------- */

/* Blows between proposal and commit: the answers to the leader are lost at once, then the managers lose each other.
 * What was proposed is in the logs of most by then, and committed by another leader when they meet again: long after
 * the master that it replaces has come back (S6; plan/failover/reconsider.c). */
enum { HEARD_US = 20 * SIM_MS, APART_MIN_US = 5 * SIM_S, APART_MAX_US = 14 * SIM_S };

struct parting {
    struct nemesis *n;
    int64_t for_us;
};

static void part(void *arg)
{
    struct parting *p = arg;
    uint64_t managers = nemesis_all_managers(p->n);
    if (!p->n->is_over) nemesis_cut(p->n, managers, managers, p->for_us);
    free(p);
}

void nemesis_part_managers(struct nemesis *n)
{
    if (!n->moment.proposer) line_refuse(n->fault, "on", "proposal");
    uint64_t leader = UINT64_C(1) << n->moment.proposer->node;
    struct parting *p = malloc(sizeof *p);
    MUST(p);
    *p = (struct parting){n, draw_time(n->fault, "for", APART_MIN_US, APART_MAX_US)};
    nemesis_cut(n, nemesis_all_managers(n) & ~leader, leader, p->for_us);
    sim_after(n->sim, SIM_WORLD, HEARD_US, part, p);
}

/* --- every process that takes part, as a step begins -------------------------------------------------------------- */

static int64_t strike_us(struct nemesis *n)
{
    return nemesis_time(n, "for", 200 * SIM_MS, 4 * SIM_S);
}

/* What it has sent arrives when the network heals: a stale actor (S3). */
void nemesis_isolate_leader(struct nemesis *n)
{
    const struct manager *m = world_leader(n->world);
    if (!m) return;
    uint64_t leader = UINT64_C(1) << m->node;
    nemesis_cut_both(n, leader, nemesis_all_nodes(n) & ~leader, strike_us(n));
}

void nemesis_pause_leader(struct nemesis *n)
{
    struct manager *m = world_leader(n->world);
    if (!m) return;
    uint64_t leader = UINT64_C(1) << m->node;
    int64_t for_us = strike_us(n);
    m->is_held = true;
    sim_pause(n->sim, m->node);
    sim_after(n->sim, SIM_WORLD, for_us, nemesis_resume_manager, m);
    /* A resumed leader does not know yet that another one leads, and acts until it notices that the others are
     * missing (S3). */
    if (nemesis_flag(n, "deaf", 700000))
        nemesis_cut_both(n, leader, nemesis_all_managers(n) & ~leader, for_us + 2 * SIM_S);
}

/* False: the plan has no such server. */
static bool find_server(struct nemesis *n, uint8_t server, struct victim *v)
{
    if (!n->moment.site || server >= n->moment.site->servers_n) return false;
    *v = nemesis_server(n, n->moment.site, server);
    return true;
}

/* The old master of a switchover still works: it may be hit as a candidate is. */
static bool find_candidate(struct nemesis *n, struct victim *v)
{
    bool is_old = line_word(n->fault, "who", "candidate,old-master", 0) == 1;
    return find_server(n, is_old ? n->moment.from : n->moment.to, v);
}

static void restart(const struct victim *v)
{
    sim_kill(v->nemesis->sim, v->node);
    nemesis_later(v, strike_us(v->nemesis), nemesis_boot);
}

void nemesis_kill_candidate(struct nemesis *n)
{
    struct victim v;
    if (find_candidate(n, &v)) restart(&v);
}

void nemesis_freeze_candidate(struct nemesis *n)
{
    struct victim v;
    if (!find_candidate(n, &v)) return;
    sim_host_freeze(n->sim, v.node);
    nemesis_later(&v, strike_us(n), nemesis_go_on);
}

/* From the managers: it may be open without their knowledge (A8). */
void nemesis_hide_candidate(struct nemesis *n)
{
    struct victim v;
    if (find_candidate(n, &v)) nemesis_cut_both(n, UINT64_C(1) << v.node, nemesis_all_managers(n), strike_us(n));
}

void nemesis_restart_acker(struct nemesis *n)
{
    struct victim v;
    if (find_server(n, n->moment.acker, &v)) restart(&v);
}

/* The old one is there again, clients and all. */
void nemesis_return_master(struct nemesis *n)
{
    struct victim v;
    if (!find_server(n, n->moment.from, &v)) return;
    nemesis_later(&v, 0, nemesis_go_on);
    nemesis_later(&v, 0, nemesis_boot);
}

/* --- drawing them ------------------------------------------------------------------------------------------------- */

/* A moment, and what a strike that is drawn for it needs. */
struct occasion {
    struct moment moment;
    struct rng rng;
    int64_t from_us; /* Since when the strike would have had to wait, to meet this moment and no earlier one. */
    bool is_drawn;
};

/* False: faults have not begun, or are over. */
static bool find_occasion(struct nemesis *n, struct occasion *o, enum fsm_step step)
{
    enum { EARLIER_MAX_US = 5 * SIM_S };
    if (!n->has_begun || n->is_over) return false;
    int64_t *last_us = &n->moments_us[o->moment.site ? o->moment.site->index : CLUSTERS_MAX][step];
    int64_t now_us = world_time_us(n->world), half_us = (now_us - *last_us) / 2;
    o->from_us = (now_us - (half_us < EARLIER_MAX_US ? half_us : EARLIER_MAX_US)) / SIM_MS * SIM_MS;
    if (o->from_us <= *last_us) o->from_us = *last_us + 1;
    *last_us = now_us;
    o->is_drawn = n->is_drawing && now_us >= n->strikes_from_us;
    rng_init(&o->rng, n->world->seed, o->moment.name, (uint64_t)now_us);
    return true;
}

static struct line *add_strike(struct nemesis *n, const struct occasion *o, const char *name)
{
    struct line *fault = nemesis_add(n, name, o->from_us, o->moment.site);
    line_set(fault, "on", "%s", o->moment.name);
    return fault;
}

void nemesis_propose(struct nemesis *n, struct manager *leader)
{
    struct occasion o = {.moment = {"proposal", NULL, leader, FSM_SERVER_NONE, FSM_SERVER_NONE, FSM_SERVER_NONE}};
    if (!find_occasion(n, &o, fsm_step_none)) return;
    if (o.is_drawn && n->world->options.has_plots && rng_chance(&o.rng, 100000))
        (void)add_strike(n, &o, "part-managers");
    nemesis_meet(n, &o.moment);
}

void nemesis_strike(struct nemesis *n, struct site *site)
{
    struct occasion o = {.moment = {"failover", site, NULL, FSM_SERVER_NONE, FSM_SERVER_NONE, FSM_SERVER_NONE}};
    if (!find_occasion(n, &o, fsm_step_none)) return;
    if (o.is_drawn && rng_chance(&o.rng, 600000))
        (void)draw_log_time(add_strike(n, &o, "hit-leader"), "delay", 100, 400 * SIM_MS);
    nemesis_meet(n, &o.moment);
}

static void draw_at_step(struct nemesis *n, struct occasion *o, const struct fsm_plan *plan)
{
    enum { KILL, FREEZE, HIDE, ISOLATE_LEADER, PAUSE_LEADER, RESTART_ACKER, RETURN_MASTER };
    static const char *const names[] = {"kill-candidate", "freeze-candidate", "hide-candidate", "isolate-leader",
                                        "pause-leader",   "restart-acker",    "return-master"};
    const struct site *site = o->moment.site;
    bool is_open = plan->step == STEP_REPOINT; /* The new master is no sooner open than it is lost. */
    bool comes = rng_chance(&o->rng, is_open ? 250000 : 200000);
    uint64_t kind = rng_below(&o->rng, ARRAY_LEN(names));
    if (rng_chance(&o->rng, is_open ? 500000 : 300000)) kind = is_open ? KILL : PAUSE_LEADER;
    bool is_frozen = plan->from < site->servers_n &&
                     sim_host(n->sim, mysqld_node(site->servers[plan->from])) == SIM_HOST_FROZEN;
    if (is_frozen && rng_chance(&o->rng, 400000)) {
        kind = RETURN_MASTER;
        comes = true;
    }
    if (!comes) return;
    struct line *fault = add_strike(n, o, names[kind]);
    (void)draw_log_time(fault, "delay", 10, is_open ? 500 * SIM_MS : 50 * SIM_MS);
    if (kind <= HIDE && plan->kind == PLAN_SWITCHOVER && rng_chance(&o->rng, 350000))
        line_set(fault, "who", "old-master");
}

/* A whole site fails, or the head that is to be opened. */
static void draw_at_site_step(struct nemesis *n, struct occasion *o, const struct fsm_plan *plan)
{
    if (!rng_chance(&o->rng, 120000)) return;
    bool is_cut = rng_chance(&o->rng, 400000);
    struct line *fault = add_strike(n, o, is_cut ? "cut-site" : "lose-site");
    line_set(fault, "site", "%s", rng_chance(&o->rng, 600000) ? plan->site : o->moment.site->name);
    if (!is_cut) (void)draw_flag(fault, "master_only", 600000);
    (void)draw_log_time(fault, "delay", 10, 100 * SIM_MS);
}

void nemesis_step(struct nemesis *n, struct site *site, const struct fsm_plan *plan)
{
    struct occasion o = {.moment = {"", site, NULL, plan->from, plan->to, plan->acker}};
    struct text name = TEXT_ON(o.moment.name);
    text_addf(&name, "%s:%s", fsm_plan_kind_name(plan->kind), fsm_step_name(plan->step));
    if (!find_occasion(n, &o, plan->step)) return;
    bool strikes = o.is_drawn && n->world->options.has_plots;
    if (strikes && (fsm_plan_moves_master(plan) || fsm_plan_moves_site(plan))) draw_at_step(n, &o, plan);
    if (strikes && fsm_plan_moves_site(plan)) draw_at_site_step(n, &o, plan);
    nemesis_meet(n, &o.moment);
}
