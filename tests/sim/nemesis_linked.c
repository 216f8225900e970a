/* Clusters with channels between them: a whole site fails, and an operator deals with that. See nemesis.h. */
#include <string.h>

#include "fsm/phrase.h"
#include "lib/base/mark.h"
#include "lib/base/text.h"
#include "plan/channels.h"
#include "plan/doubt.h"
#include "plan/jobs.h"
#include "plan/plan.h"
#include "plan/site_move.h"
#include "plan/standby.h"
#include "tests/sim/check.h"
#include "tests/sim/nemesis_private.h"
#include "tests/sim/site.h"

enum { LOOK_US = 2 * SIM_S, SAID_SIZE = 4096 };

/* --- faults ------------------------------------------------------------------------------------------------------- */

/* Its "cluster" may only say whose plan it waits for; then "site" names the one that is hit. */
static struct site *find_hit(struct nemesis *n)
{
    return line_has(n->fault, "site") ? nemesis_site_of(n, "site") : nemesis_site(n);
}

void nemesis_lose_site(struct nemesis *n)
{
    struct site *site = find_hit(n);
    bool loses_power = draw_word(n->fault, "loss", "kill,power") == 1;
    int64_t for_us = nemesis_time(n, "for", 2 * SIM_S, 60 * SIM_S);
    struct rng rng = line_rng(n->fault, "boots");
    for (unsigned i = 0; i < site->servers_n; i++) {
        struct victim v = nemesis_server(n, site, i);
        if (line_flag(n->fault, "master_only", false) && i != check_master(n->world->check, site)) continue;
        if (loses_power) sim_host_off(n->sim, v.node);
        else sim_kill(n->sim, v.node);
        nemesis_later(&v, for_us + rng_log_between(&rng, SIM_MS, 5 * SIM_S), nemesis_boot);
    }
}

static uint64_t servers_of(const struct site *site)
{
    uint64_t nodes = 0;
    for (unsigned i = 0; i < site->servers_n; i++) nodes |= UINT64_C(1) << mysqld_node(site->servers[i]);
    return nodes;
}

/* Its clients stay with it, and so may some managers. Or only the sites lose each other, and all managers see both. */
void nemesis_cut_site(struct nemesis *n)
{
    uint64_t inside = servers_of(find_hit(n)), all = 0;
    for (unsigned i = 0; i < n->world->sites_n; i++) all |= servers_of(&n->world->sites[i]);
    if (nemesis_flag(n, "from_managers", 700000)) {
        all |= nemesis_all_managers(n);
        inside |= nemesis_some(n, n->fault, "with", nemesis_all_managers(n), 250000);
    }
    nemesis_cut_both(n, inside, all & ~inside, nemesis_time(n, "for", 2 * SIM_S, 60 * SIM_S));
}

/* --- the operator's commands -------------------------------------------------------------------------------------- */

struct request;
/* Judges as the leader does for the command line. True: 'command' is to be proposed. */
typedef bool judge_fn(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                      struct text *said);

struct request {
    const char *name;
    judge_fn *judge;
    struct site *site;
    uint8_t server;
    const struct site *to; /* The next primary. */
};

static void ask_as_leader(void *arg)
{
    static struct fsm_command command;
    static struct plan_input input;
    const struct request *r = arg;
    struct manager *m = world_leader(r->site->world);
    char buffer[SAID_SIZE];
    struct text said = TEXT_ON(buffer);
    if (!driver_input(m->driver, fsm_cluster_index(manager_state(m), site_cluster(r->site)), &input)) return;
    memset(&command, 0, sizeof command);
    bool is_granted = r->judge(r, &input, &command, &said);
    SIM_TRACE(m->sim, m->node, "an operator asks for %s %s: %s", r->name, r->site->name, is_granted ? "ok" : buffer);
    if (is_granted) site_send(r->site, &command);
}

static void ask(struct request r)
{
    struct world *w = r.site->world;
    if (site_cluster(r.site)) sim_run_as(w->sim, world_leader(w)->node, ask_as_leader, &r);
}

/* True when a failover has said that only --accept-loss ends the outage, although all servers are there. */
static bool is_master_apart(const struct plan_input *in)
{
    const struct fsm_plan *plans = fsm_plans_of(in->state, in->cluster);
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        bool is_recent = p->cluster == in->cluster && p->epoch > in->state->clusters[in->cluster].epoch;
        if (is_recent && phrase_has(p->reason, PHRASE_master_is_apart)) return true;
    }
    return false;
}

static bool judge_return(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                         struct text *said)
{
    if (ring_operator_return(in, POLICY_MERGE, false, command, said) == FSM_OK) return true;
    r->site->is_to_replace = strstr(said->base, "rebuild it from that cluster") != NULL;
    if (!strstr(said->base, "; regent failover ")) return false;
    memset(command, 0, sizeof *command); /* The operator does what the refusal says. */
    return plan_operator_failover(in, FSM_SERVER_NONE, is_master_apart(in), command, said) == FSM_OK;
}

static bool judge_repeating(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                            struct text *said)
{
    (void)r;
    if (!ring_return_needs_failover(in)) return false;
    MARK(sim_failover_is_repeated_for_return);
    return plan_operator_failover(in, FSM_SERVER_NONE, is_master_apart(in), command, said) == FSM_OK;
}

/* Only as the last failover has advised it, and never where no write may be lost. */
static bool judge_accepting_loss(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                                 struct text *said)
{
    const struct fsm_cluster *c = &in->state->clusters[in->cluster];
    const struct fsm_plan *plans = fsm_plans_of(in->state, in->cluster);
    (void)r;
    if (c->durability == DURABILITY_LOSSLESS) return false;
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->cluster != in->cluster || p->kind != PLAN_FAILOVER || p->epoch != c->epoch_used) continue;
        if (phrase_has(p->reason, PHRASE_master_is_apart))
            return plan_operator_failover(in, FSM_SERVER_NONE, true, command, said) == FSM_OK;
        if (!phrase_has(p->reason, PHRASE_same_gtids)) continue;
        uint8_t holder = fsm_server_find(c, PHRASE_FIELD(OF_PLAN, p->reason, "holder"));
        return plan_operator_failover(in, holder, true, command, said) == FSM_OK;
    }
    return false;
}

static bool judge_rebuild(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                       struct text *said)
{
    static struct plan_update update;
    command->kind = CMD_JOB;
    command->u.job = (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .flags = JOB_BY_OPERATOR};
    (void)TEXT_COPY(command->u.job.cluster, r->site->name);
    (void)TEXT_COPY(command->u.job.server, in->state->clusters[in->cluster].servers[r->server].name);
    enum fsm_code code = jobs_judge(in, false, &command->u.job, &update);
    text_add(said, update.why);
    return code == FSM_OK;
}

void nemesis_rebuild(struct nemesis *n)
{
    struct site *site = nemesis_site(n);
    uint8_t server = site_server_at(site, nemesis_who(n, site, "who", site->servers_n - 1).node);
    ask((struct request){.name = "a rebuild in", .judge = judge_rebuild, .site = site, .server = server});
}

static bool judge_trust(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                        struct text *said)
{
    if (!plan_operator_trust(in, r->server, said)) return false;
    doubt_fill_release(in, r->server, DOUBT_ACT_TRUST, command);
    return true;
}

static bool judge_site_switchover(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                                  struct text *said)
{
    uint8_t to = fsm_cluster_index(in->state, site_cluster(r->to));
    return plan_operator_site_switchover(in, to, 0, command, said) == FSM_OK;
}

/* The operator states that the primary is down only when that is true. Its servers come back read-only. */
static bool judge_site_failover(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                                struct text *said)
{
    uint8_t to = fsm_cluster_index(in->state, site_cluster(r->to));
    bool is_down = true;
    for (unsigned i = 0; i < r->site->servers_n; i++) is_down &= !mysqld_is_up(r->site->servers[i]);
    return plan_operator_site_failover(in, to, is_down, command, said) == FSM_OK;
}

/* Only when status advises it. */
static bool judge_stop_waiting(const struct request *r, const struct plan_input *in, struct fsm_command *command,
                               struct text *said)
{
    (void)r;
    if (!standby_is_refused(in)) return false;
    MARK(sim_site_stops_waiting);
    return plan_operator_site_stop_waiting(in, true, command, said) == FSM_OK;
}

static void move_primary(struct nemesis *n, const char *name, judge_fn *judge)
{
    struct world *w = n->world;
    if (w->options.topology != TOPOLOGY_SITES) line_refuse(n->fault, "the fault", "a world with sites");
    struct site *primary = check_primary(w->check);
    struct rng rng = line_rng(n->fault, "to");
    (void)line_text(n->fault, "to", w->sites[(primary->index + 1 + rng_below(&rng, w->sites_n - 1)) % w->sites_n].name);
    const struct site *to = nemesis_site_of(n, "to");
    if (to != primary) ask((struct request){.name = name, .judge = judge, .site = primary, .to = to});
}

void nemesis_site_switchover(struct nemesis *n)
{
    move_primary(n, "a site switchover from", judge_site_switchover);
}

void nemesis_site_failover(struct nemesis *n)
{
    move_primary(n, "a site failover from", judge_site_failover);
}

/* --- the operator on call ----------------------------------------------------------------------------------------- */

static void rebuild_quarantined(struct site *site, const struct fsm_cluster *c)
{
    /* A master in doubt is no donor. Status says to compare it, or to trust it; the model has no rows to spoil. */
    if (c->master < c->servers_n && fsm_doubt_keeps_out(&c->servers[c->master].doubt) && !fsm_site_is_standby(c))
        ask((struct request){.name = "trust in", .judge = judge_trust, .site = site, .server = c->master});
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool is_diverged_head = i == c->master && c->fork.stage == FORK_DIVERGED;
        if (c->servers[i].state != SERVER_QUARANTINED && !is_diverged_head) continue;
        if (fsm_job_runs(&c->servers[i].job)) continue;
        ask((struct request){.name = "a rebuild in", .judge = judge_rebuild, .site = site, .server = i});
    }
}

/* Status says to correct the cause, and then to start it. No agent rebuilds the last acker, or any server while the
 * master is closed. */
static void start_broken_appliers(struct site *site, const struct fsm_cluster *c)
{
    if (c->master < c->servers_n) mysqld_start_link_appliers(site->servers[c->master]);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool is_member = c->servers[i].state == SERVER_MEMBER;
        if (!is_member || mysqld_applier_error(site->servers[i]) != 1062) continue;
        mysqld_start_applier(site->servers[i], c->master < c->servers_n && mysqld_is_open(site->servers[c->master]));
    }
}

void nemesis_look_after_links(void *arg)
{
    struct on_call *o = arg;
    const struct world *w = o->n->world;
    const struct fsm_cluster *c = site_cluster(o->site);
    sim_after(w->sim, SIM_WORLD, LOOK_US, nemesis_look_after_links, o);
    if (!c || (!o->n->is_over && rng_chance(&o->rng, 700000))) return;
    if (c->ring.absence == ABSENCE_LOST)
        ask((struct request){.name = "the return of", .judge = judge_return, .site = o->site});
    if (w->is_settling && (c->ring.absence == ABSENCE_CATCHING_UP || c->ring.absence == ABSENCE_OPENING))
        ask((struct request){.name = "the failover again in", .judge = judge_repeating, .site = o->site});
    if (o->n->is_over && c->site.stage == SITE_CATCHING_UP)
        ask((struct request){.name = "the opening of", .judge = judge_stop_waiting, .site = o->site});
    if (w->is_settling && c->epoch_used > c->epoch && c->ring.absence != ABSENCE_LOST)
        ask((struct request){.name = "a failover with loss in", .judge = judge_accepting_loss, .site = o->site});
    if (w->is_settling) start_broken_appliers(o->site, c);
    if (w->is_settling && w->options.has_agents) rebuild_quarantined(o->site, c);
}
