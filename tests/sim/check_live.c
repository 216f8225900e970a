/* Liveness: L1, L2 and L3 of one cluster. See check.h.
 *
 * The expected result is computed here from the committed state and from the true state of the servers, by the rules of
 * docs/internals/design.md, not by the code of plan/; Regent's own reports come from the functions that answer
 * `regent status`.
 * Each expectation must be met when its condition has held for a while in the healed core. Problems that this version
 * leaves to an operator (docs/operate/rare-failures.md) are no violation as long as they are reported. But no report
 * excuses a replica that Regent could repair. */
#include <string.h>

#include "fsm/fencing.h"
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "fsm/site_move.h"
#include "lib/base/mark.h"
#include "manager/ops/report.h"
#include "plan/errant.h"
#include "tests/sim/check_private.h"
#include "tests/sim/client.h"
#include "tests/sim/next_step.h"
#include "tests/sim/topology.h"

enum {
    MASTER_US = 45 * SIM_S, /* L1: one plan that gives up (30 s at OPEN), the back-off (5 s), one that succeeds. */
    FLOW_US = 12 * SIM_S,   /* L1: commits that could be acknowledged, or need not be, wait no longer. */
    FLOWS_US = 2 * SIM_S,   /* A commit was answered this recently: they succeed. */
    PLACE_US = 30 * SIM_S,  /* L2 */
    RETRY_US = 15 * SIM_S,  /* L2: after the first plan FOLLOW that fails. */
    STEP_US = 45 * SIM_S,   /* L3: no step takes longer. */
    BACKLOG_US = 75 * SIM_S, /* L3: but a site failover gives the backlog of a head a minute. */
    TRY_US = 12 * SIM_S,    /* L3: for one leader (10 s before it gives a step up). */
    LEAD_US = 2900 * SIM_MS, /* L3: no leader gives a candidate up sooner (3 s). */
};

/* The leader's present report on a cluster. */
struct word {
    const struct fsm_cluster *cluster;
    struct report_cluster report;
    const char *why;
    enum report_state state;
    char text[FSM_TEXT_SIZE * 3];
};

static struct sim *sim_of(const struct check_site *cs)
{
    return cs->site->world->sim;
}

static const char *name_of(const struct check_site *cs, unsigned server)
{
    return sim_node_name(sim_of(cs), mysqld_node(cs->site->servers[server]));
}

/* It runs, within the core or outside. */
static bool runs(const struct check_site *cs, uint8_t server)
{
    sim_node node = mysqld_node(cs->site->servers[server]);
    bool is_running = sim_process(sim_of(cs), node) == SIM_RUNNING && sim_host(sim_of(cs), node) == SIM_HOST_UP;
    return is_running && mysqld_is_up(cs->site->servers[server]) && !check_is_barred(cs, server);
}

/* It is of the core, and runs: it counts as candidate, acker, proof. Nothing is asked of servers outside. */
static bool is_up(const struct check_site *cs, uint8_t server)
{
    return world_in_core(cs->site->world, mysqld_node(cs->site->servers[server])) && runs(cs, server);
}

/* Something that it sends reaches a follower, or a manager. */
static bool is_heard(const struct check_site *cs, uint8_t server)
{
    const struct world *w = cs->site->world;
    sim_node node = mysqld_node(cs->site->servers[server]);
    for (unsigned i = 0; i < w->managers_n; i++)
        if (!sim_link(w->sim, node, w->managers[i].node)->cut) return true;
    for (uint8_t i = 0; i < cs->site->servers_n; i++)
        if (i != server && runs(cs, i) && !sim_link(w->sim, node, mysqld_node(cs->site->servers[i]))->cut) return true;
    return false;
}

static bool is_read(const struct check_site *cs, uint8_t server)
{
    const struct world *w = cs->site->world;
    sim_node node = mysqld_node(cs->site->servers[server]);
    unsigned n = 0;
    for (unsigned i = 0; i < w->managers_n; i++) {
        sim_node m = w->managers[i].node;
        n += world_in_core(w, m) && !sim_link(w->sim, node, m)->cut && !sim_link(w->sim, m, node)->cut;
    }
    return n > w->managers_n / 2;
}

/* A master outside that a follower hears, and that too few managers can read: for all that anybody knows it commits its
 * clients' writes, so that it is neither replaced (S6) nor known to be closed. */
static bool is_veiled(const struct check_site *cs, const struct fsm_cluster *c)
{
    if (c->master >= c->servers_n || is_up(cs, c->master) || !runs(cs, c->master)) return false;
    if (is_read(cs, c->master)) return false;
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (runs(cs, i) && mysqld_follows(cs->site->servers[i], mysqld_node(cs->site->servers[c->master]))) return true;
    return false;
}

/* A master outside the core is open for the clients, which reach all servers: it is not replaced as long as it is heard
 * (S6). */
static bool has_open_master(const struct check_site *cs, const struct fsm_cluster *c)
{
    if (c->master >= c->servers_n || !runs(cs, c->master)) return false;
    return check_is_serving(cs, c->master) && (is_up(cs, c->master) || is_heard(cs, c->master));
}

/* '*since_us' as long as 'is_so'. True when it has been so for 'bound_us'. */
static bool lasts(const struct check_site *cs, int64_t *since_us, bool is_so, int64_t bound_us)
{
    int64_t now_us = sim_now_us(sim_of(cs));
    if (!is_so) *since_us = 0;
    else if (*since_us == 0) *since_us = now_us;
    return is_so && now_us - *since_us >= bound_us;
}

/* Fills '*word'. False while the leader has not looked at the cluster yet. */
static bool ask(const struct check_site *cs, struct word *word)
{
    const struct manager *leader = world_leader(cs->site->world);
    const struct fsm_state *state = leader ? manager_state(leader) : NULL;
    *word = (struct word){.cluster = state ? fsm_cluster_find(state, cs->site->name) : NULL};
    if (!word->cluster) return false;
    uint8_t at = fsm_cluster_index(state, word->cluster);
    const struct driver_decision *update = driver_update(leader->driver, at);
    const struct view *view = observe_view(leader->observe, at);
    if (!update || !view) return false;
    word->why = update->why;
    word->report = (struct report_cluster){
        .state = state, .cluster = word->cluster, .view = view, .diagnosis = &update->diagnosis};
    struct text text = TEXT_ON(word->text);
    word->state = report_cluster_state(&word->report, &text);
    return true;
}

/* --- L3: plans are carried on ------------------------------------------------------------------------------------- */

/* A candidate is given up, at the earliest, when a leader has tried for a while: a new leader that gives up at once has
 * not continued the plan. (At REVOKE positions may show at once that no server can be promoted.) */
static void check_failed(struct check_site *cs, const struct fsm_plan *plan)
{
    const struct check *check = cs->check;
    int64_t now_us = sim_now_us(sim_of(cs)), since_us = cs->step_since_us;
    int64_t lead_us = check->lead_since_us > since_us ? check->lead_since_us : since_us;
    int64_t before_us = check->lead_before_us > since_us ? check->lead_before_us : since_us;
    bool has_tried = now_us - lead_us >= LEAD_US || check->lead_since_us - before_us >= LEAD_US;
    if (plan->reason[0] == '\0')
        world_break(cs->site->world, WORLD_LIVENESS, "L3: plan %llu %s without a reason",
                    (unsigned long long)plan->token, fsm_plan_state_name(plan->state));
    if (plan->kind != PLAN_FAILOVER || plan->state != PLAN_STATE_FAILED || plan->step == STEP_REVOKE) return;
    const char *reason = PHRASE_SHOWN(plan->reason);
    if (strstr(reason, " fails: ")) return; /* It was asked, and said that it cannot. */
    if (strstr(reason, " fetched ")) return; /* It did, and has other transactions: waiting is useless. */
    if (strstr(reason, "logs are purged")) return; /* The requested transactions will not come. */
    if (strstr(reason, "fatal error 1236")) return; /* Likewise: the candidate has refused its acker. */
    if (strstr(reason, "history may differ")) return; /* Likewise. */
    if (strstr(reason, "that cluster fails over too")) return; /* Its source is gone, and waits for this end. */
    if (!has_tried && cs->site->world->options.checks_live)
        world_break(cs->site->world, WORLD_LIVENESS, "L3: plan %llu was given up at step %s by a leader that had just "
                    "come: %s", (unsigned long long)plan->token, fsm_step_name(plan->step), PHRASE_SHOWN(plan->reason));
}

/* L2: after a plan FOLLOW that the faults have spoilt, the next one waits 15 s, 30 s, then a minute. */
static void note_retry(struct check_site *cs, const struct fsm_plan *plan)
{
    if (plan->kind != PLAN_FOLLOW || plan->state == PLAN_STATE_RUNNING || plan->from >= CLUSTER_SERVERS_MAX) return;
    uint8_t *failed_n = &cs->follows_failed_n[plan->from];
    if (plan->state == PLAN_STATE_FINISHED) *failed_n = 0;
    else if (*failed_n < 3) ++*failed_n;
    if (cs->check->healed_us != 0 && cs->step_since_us > cs->check->healed_us) return;
    cs->retry_us[plan->from] = *failed_n == 0 ? 0 : sim_now_us(sim_of(cs)) + ((int64_t)RETRY_US << (*failed_n - 1));
}

void check_live_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    const struct fsm_plan *plan = fsm_plan_find(state, cs->plan);
    bool has_failed = plan && plan->state != PLAN_STATE_RUNNING && plan->state != PLAN_STATE_FINISHED;
    if (plan) note_retry(cs, plan);
    /* An operator's site failover ends any plan. */
    if (has_failed && !fsm_plan_moves_site(fsm_plan_find(state, c->plan))) check_failed(cs, plan);
    plan = fsm_plan_find(state, c->plan);
    bool is_new = c->plan != cs->plan;
    if (!plan || (!is_new && plan->step == cs->step)) return;
    bool is_again = plan->step == STEP_ESTABLISH && cs->step == STEP_OPEN; /* With another acker. */
    const struct fsm_kind *kind = fsm_kind_of(plan);
    if (!is_new && fsm_kind_step(kind, plan->step) < fsm_kind_step(kind, cs->step) && !is_again)
        world_break(cs->site->world, WORLD_LIVENESS, "L3: plan %llu goes back from step %s to %s",
                    (unsigned long long)plan->token, fsm_step_name(cs->step), fsm_step_name(plan->step));
    cs->step_since_us = sim_now_us(sim_of(cs));
}

/* A member of the core, neither the candidate of the plan nor who is replaced. */
static bool is_other(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan, uint8_t i)
{
    return i != plan->to && i != plan->from && c->servers[i].state == SERVER_MEMBER && is_up(cs, i);
}

/* True when a server of the core could replace a candidate that is outside. */
static bool is_spared(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (is_other(cs, c, plan, i) && mysqld_has_all(cs->site->servers[i], cs->site->servers[plan->to])) return true;
    }
    return false;
}

/* True when enough members of the core could acknowledge for 'master', which is one too. The master that is being
 * replaced cannot: it rejoins only beside a successor. */
static bool has_followers(const struct check_site *cs, const struct fsm_cluster *c, uint8_t master)
{
    unsigned n = 0;
    if (c->servers[master].state != SERVER_MEMBER || !is_up(cs, master)) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const struct mysqld *m = cs->site->servers[i];
        if (i == master || i == c->master || c->servers[i].state != SERVER_MEMBER) continue;
        if (!is_up(cs, i) || mysqld_is_open(m)) continue;
        n += !fsm_set_has(fsm_given_up_ackers(c, NULL, 0), i) && mysqld_can_follow(m, cs->site->servers[master]);
    }
    return n >= cs->site->acks_n;
}

/* True when some server of the core has the target of the plan, and enough others could acknowledge for it. */
static bool has_pair(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    const struct mysqld *to = cs->site->servers[plan->to];
    uint64_t n = mysqld_trx_n(to);
    while (n > 0 && !mysqld_is_within(to, plan->target, mysqld_trx(to, n - 1, NULL))) n--; /* The row of its reign. */
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (mysqld_applier_error(cs->site->servers[i]) != 0) continue; /* The target may be in its relay log. */
        bool has_target = n == 0 || mysqld_holds(cs->site->servers[i], mysqld_trx(to, n - 1, NULL));
        if (has_target && has_followers(cs, c, i)) return true;
    }
    return false;
}

/* A lossless cluster waits at ESTABLISH until a server can acknowledge, for the candidate or for another one. It does
 * not wait for a candidate outside the core, which its acker may not reach, when two servers of the core could replace
 * it. */
static bool waits_for_acker(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    unsigned others_n = 0;
    if (plan->step != STEP_ESTABLISH || c->durability != DURABILITY_LOSSLESS) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        others_n += is_other(cs, c, plan, i) && mysqld_can_follow(cs->site->servers[i], cs->site->servers[plan->to]);
    }
    if (is_up(cs, plan->to)) return others_n < cs->site->acks_n && !has_pair(cs, c, plan);
    return others_n <= cs->site->acks_n || !is_spared(cs, c, plan);
}

/* True for a candidate outside the core whose applier is blocked, when no server of the core has, or will have, what it
 * received. */
static bool waits_for_applier(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    return plan->step == STEP_APPLY && !is_up(cs, plan->to) && !is_spared(cs, c, plan);
}

/* The same for an acker from which the candidate fetches: what it alone has received may be acknowledged (A4). */
static bool waits_for_holder(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    fsm_set ackers = 0;
    for (uint8_t r = 0; r < plan->ended_reigns_n; r++) ackers |= plan->ended_reigns[r].ackers;
    if (plan->step != STEP_CATCH_UP || !fsm_set_has(ackers, plan->holder)) return false;
    if (is_up(cs, plan->holder) || !runs(cs, plan->holder)) return false;
    const struct mysqld *holder = cs->site->servers[plan->holder];
    if (!mysqld_is_applier_held(holder)) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (is_up(cs, i) && mysqld_has_all(cs->site->servers[i], holder)) return false;
    }
    MARK(sim_waits_for_held_holder);
    return true;
}

/* An operator made another server acknowledge, too: OPEN refuses, and says what to do (A6). */
static bool waits_for_stranger(const struct check_site *cs, const struct fsm_plan *plan)
{
    if (plan->step != STEP_ESTABLISH && plan->step != STEP_OPEN) return false;
    sim_node to = mysqld_node(cs->site->servers[plan->to]);
    for (uint8_t i = 0; i < cs->site->servers_n; i++)
        if (!fsm_set_has(fsm_plan_ackers(plan), i) && mysqld_acknowledges(cs->site->servers[i], to)) return true;
    return false;
}

static bool is_excused(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    if (plan->to == FSM_SERVER_NONE) return false; /* It has no candidate. */
    if (waits_for_applier(cs, c, plan) || waits_for_holder(cs, c, plan)) return true;
    return waits_for_acker(cs, c, plan) || waits_for_stranger(cs, plan);
}

/* True while a site failover waits for a blocked or slow head: its backlog may be the last copy (G4). */
static bool waits_for_head(const struct check_site *cs, const struct fsm_plan *plan)
{
    if (plan->kind != PLAN_SITE_FAILOVER || plan->step != STEP_CATCH_UP) return false;
    for (unsigned i = 0; i < cs->check->world->sites_n; i++) {
        const struct check_site *other = &cs->check->sites[i];
        if (other == cs || other->master >= other->site->servers_n) continue;
        const struct mysqld *head = other->site->servers[other->master];
        if (!mysqld_is_applier_held(head) && !mysqld_has_slow_disk(head)) continue;
        MARK(sim_waits_for_held_head);
        return true;
    }
    return false;
}

/* The time of a step is counted for each leader separately. */
static bool is_young_leader(const struct check_site *cs)
{
    return sim_now_us(sim_of(cs)) - cs->check->lead_since_us < TRY_US;
}

static void check_plan(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    const struct fsm_plan *plan = fsm_plan_find(state, c->plan);
    int64_t healed_us = cs->check->healed_us, since_us = cs->step_since_us;
    if (since_us < healed_us) since_us = healed_us;
    if (!plan) return;
    if (is_excused(cs, c, plan)) cs->excused_us = sim_now_us(sim_of(cs));
    if (sim_now_us(sim_of(cs)) - since_us < STEP_US) return;
    if (sim_now_us(sim_of(cs)) - cs->excused_us < TRY_US) return; /* What it waited for was just repaired. */
    if (is_young_leader(cs)) return;
    if (sim_now_us(sim_of(cs)) - since_us < BACKLOG_US && waits_for_head(cs, plan)) return;
    struct word word;
    (void)ask(cs, &word);
    world_break(cs->site->world, WORLD_LIVENESS, "L3: plan %llu of %s is stuck at step %s: %s",
                (unsigned long long)c->plan, cs->site->name, fsm_step_name(plan->step), word.why ? word.why : "");
}

/* --- L1: an open master ------------------------------------------------------------------------------------------- */

/* Enough ackers of the reign run, in the incarnation in which they acknowledged (A4). */
static bool is_proven_by_ackers(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_reign *r)
{
    unsigned there = 0, ackers = fsm_set_count(r->ackers);
    if (r->k == 0 || (!r->lossless && (r->opened || r->epoch <= c->epoch))) return false;
    if (r->opened && !fsm_fences_by_acks(c, r->master)) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool is_same = !r->lossless || r->started_s[i] == mysqld_started_s(cs->site->servers[i]);
        there += fsm_set_has(r->ackers, i) && is_up(cs, i) && is_same;
    }
    return there + r->k > ackers;
}

/* A follower that can be read has lost the master: without one the loss cannot be confirmed. */
static bool has_witness(const struct check_site *cs, const struct fsm_cluster *c)
{
    sim_node master = mysqld_node(cs->site->servers[c->master]);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool is_receiving = false;
        if (i == c->master || !is_up(cs, i)) continue;
        if (mysqld_source(cs->site->servers[i], &is_receiving) == master) return true;
    }
    return false;
}

/* The master's process is gone, which its host says to all who ask; no acker has to prove a reign that was not proven
 * lossless, where the cluster may lose writes that were acknowledged before. */
static bool is_gone(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_reign *r)
{
    sim_node node = mysqld_node(cs->site->servers[r->master]);
    bool may_lose = c->durability == DURABILITY_ASYNC || c->allow_unfenced;
    if (r->master != c->master || r->lossless || !may_lose) return false;
    if (sim_process(sim_of(cs), node) != SIM_DEAD || sim_host(sim_of(cs), node) != SIM_HOST_UP) return false;
    return is_read(cs, r->master) && has_witness(cs, c);
}

/* The lease of the master counts, and the core can end it (F3). */
static bool is_stoppable(const struct check_site *cs, const struct fsm_cluster *c)
{
    if (fsm_lease_phase(c) != LEASE_HELD && fsm_lease_phase(c) != LEASE_ENDED) return false;
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (c->lease.ports[i] != 0 && is_up(cs, i)) return true;
    return fsm_lease_confirmers(&c->lease) == 0;
}

/* A master outside the core, whose agent is dead. A host whose lease has run out refuses connections too. */
static bool is_fenced_by_policy(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_reign *r)
{
    if (!is_stoppable(cs, c)) return fsm_fence_suffices(c, FENCE_F1_ACKS_REVOKED) && is_proven_by_ackers(cs, c, r);
    return is_proven_by_ackers(cs, c, r) || (c->durability == DURABILITY_ASYNC && has_witness(cs, c));
}

/* They do, or its own master runs, or is gone; or it is a candidate's that has had no client. */
static bool is_accounted_for(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_reign *r)
{
    bool has_no_row = is_up(cs, r->master) && is_up(cs, c->master) &&
                      mysqld_can_follow(cs->site->servers[r->master], cs->site->servers[c->master]);
    if (!r->opened && r->epoch > c->epoch && (r->k == 0 || r->is_prepared || has_no_row)) return true;
    if (c->fence.lease_ms != 0 && r->master == c->master) return is_up(cs, r->master) || is_fenced_by_policy(cs, c, r);
    return (r->master == c->master && is_up(cs, r->master)) || is_proven_by_ackers(cs, c, r) || is_gone(cs, c, r);
}

static bool is_of_listed_master(const struct check_site *cs, const struct fsm_cluster *c, const struct gtid_domain *d)
{
    const struct mysqld_trx trx = {.domain = d->domain, .server = d->server, .seq = d->seq};
    for (uint8_t r = 0; r < c->reigns_n; r++) {
        struct mysqld *master = cs->site->servers[c->reigns[r].master];
        if (c->reigns[r].loss_accepted) continue;
        if (c->reigns[r].is_prepared) continue; /* The candidate of a switchover was never opened. */
        if (mysqld_file(master)->server_id == d->server || mysqld_holds(master, &trx)) return true;
    }
    return false;
}

/* MySQL's applier does not stop for an errant transaction, and hands it to the replicas below (A6). */
static bool is_errant(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    static struct gtid_pos logged;
    if (c->flavour == FLAVOUR_MARIADB) return false;
    mysqld_binlog_pos(cs->site->servers[server], &logged);
    for (unsigned i = 0; i < logged.n; i++) {
        if (is_of_listed_master(cs, c, &logged.d[i])) continue;
        if (mysqld_changes_no_row(cs->site->servers[server], &logged.d[i])) continue;
        MARK(sim_replica_is_errant);
        return true;
    }
    return false;
}

/* It can be promoted, or acknowledge for who is. */
static bool is_fit(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct mysqld *m = cs->site->servers[server];
    bool is_member = c->servers[server].state == SERVER_MEMBER && server != c->master;
    return is_member && is_up(cs, server) && !mysqld_is_open(m) && mysqld_applier_error(m) == 0 &&
           mysqld_knows_received(m) && !is_errant(cs, c, server);
}

static bool is_acker(const struct fsm_cluster *c, uint8_t server)
{
    for (uint8_t r = 0; r < c->reigns_n; r++)
        if (!c->reigns[r].loss_accepted && fsm_set_has(c->reigns[r].ackers, server)) return true;
    return false;
}

/* An acker outside that runs may be read, and counts then with what it holds. */
static bool may_tell(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    return is_up(cs, server) || (is_acker(c, server) && runs(cs, server));
}

/* No server that runs has what the master lacks: it would be the one to be promoted. */
static bool master_has_all(const struct check_site *cs, const struct fsm_cluster *c)
{
    const struct mysqld *master = cs->site->servers[c->master];
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool counts = i != c->master && may_tell(cs, c, i);
        if (counts && !mysqld_has_all(master, cs->site->servers[i])) return false;
    }
    return true;
}

/* The master runs, and a server can acknowledge for it when it continues. */
static bool could_go_on(const struct check_site *cs, const struct fsm_cluster *c)
{
    if (c->master >= c->servers_n || !is_up(cs, c->master) || !master_has_all(cs, c)) return false;
    unsigned ackers_n = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const struct mysqld *m = cs->site->servers[i];
        bool is_replica = i != c->master && c->servers[i].state == SERVER_MEMBER && is_up(cs, i) && !mysqld_is_open(m);
        bool counts = is_replica && !fsm_set_has(fsm_given_up_ackers(c, NULL, 0), i);
        if (counts && mysqld_can_follow(m, cs->site->servers[c->master]) && !is_errant(cs, c, i)) ackers_n++;
    }
    return c->durability != DURABILITY_LOSSLESS || ackers_n >= cs->site->acks_n;
}

/* Only the master itself proves what was acknowledged in its reign: then everything that it has counts. */
static bool is_sole_proof(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct fsm_reign *r = fsm_reign_current(c);
    return server == c->master && r && !is_proven_by_ackers(cs, c, r);
}

/* True when it has, or will have executed, everything that the running ackers hold: it can be promoted, or others can
 * fetch it there. Transactions in a relay log whose applier has stopped are not available: an operator has to repair it
 * (docs/operate/rare-failures.md). */
static bool has_target(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    if (!is_up(cs, server) || c->servers[server].state != SERVER_MEMBER || is_errant(cs, c, server)) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        /* MySQL: what only the closed master has is fetched from it, whatever else the candidate has. */
        bool is_fetched = c->flavour == FLAVOUR_MYSQL && is_up(cs, i) && is_fit(cs, c, server) &&
                          !cs->site->world->has_had_mistake; /* Such as a purge there. */
        bool counts = (is_acker(c, i) || (is_sole_proof(cs, c, i) && !is_fetched)) && runs(cs, i);
        if (counts && !mysqld_has_all(cs->site->servers[server], cs->site->servers[i])) return false;
    }
    return true;
}

/* By the promotion rules of the cluster file. */
static bool is_allowed(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct site *site = cs->site;
    if (site->failover_to_same_zone && site->zones[server] != site->zones[c->master]) return false;
    return site->promotions[server] != PROMOTION_NEVER;
}

/* Enough of them can be promoted, and acknowledge, with what 'holder' has. */
static bool could_go_on_from(const struct check_site *cs, const struct fsm_cluster *c, uint8_t holder)
{
    fsm_set unfenced = fsm_given_up_ackers(c, NULL, 0); /* They acknowledge for no other server. */
    unsigned fit_n = 0, ackers_n = 0;
    bool has_candidate = false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (!is_fit(cs, c, i) || !mysqld_can_follow(cs->site->servers[i], cs->site->servers[holder])) continue;
        fit_n++;
        has_candidate |= is_allowed(cs, c, i);
        ackers_n += !fsm_set_has(unfenced, i);
    }
    unsigned k = cs->site->acks_n;
    return has_candidate && ((fit_n > k && ackers_n >= k) || c->durability != DURABILITY_LOSSLESS);
}

/* Read-only in the incarnation in which it was opened: an operator closed it, and will open it again ("closed"). An
 * incarnation is the second of the start: a server whose clock was set back by as long as it had run, and that was
 * restarted then, looks the same (docs/operate/rare-failures.md). Not after a plan that failed: that one may have
 * closed it. */
static bool looks_closed_by_hand(const struct check_site *cs, const struct fsm_cluster *c)
{
    const struct fsm_reign *r = fsm_reign_current(c);
    if (!r || c->epoch_used > c->epoch || !runs(cs, c->master)) return false;
    return r->started_s[c->master] == mysqld_started_s(cs->site->servers[c->master]);
}

bool check_live_hides_restart(const struct check_site *cs)
{
    struct word word;
    if (!ask(cs, &word) || !looks_closed_by_hand(cs, word.cluster)) return false;
    return !mysqld_is_open(cs->site->servers[word.cluster->master]) && strstr(word.text, "do not make it writable");
}

/* A candidate outside the core was asked to open, and is heard: it may be open, so no other server is promoted (A8). */
static bool may_be_open_outside(const struct check_site *cs, const struct fsm_cluster *c)
{
    for (uint8_t i = 0; i < c->reigns_n; i++) {
        const struct fsm_reign *r = &c->reigns[i];
        bool is_asked = r->opened && r->epoch > c->epoch && !r->loss_accepted && !is_up(cs, r->master);
        if (is_asked && runs(cs, r->master) && is_heard(cs, r->master)) return true;
    }
    return false;
}

/* The leader is outside, and a manager of the core cannot send it its observations, while a majority, others outside
 * among them, follows it: Raft keeps it, and it may lack the views that a verdict needs
 * (docs/operate/rare-failures.md). */
static bool is_led_half_deaf(const struct check_site *cs)
{
    const struct manager *leader = world_leader(cs->site->world);
    return leader && check_is_cut_off(cs->site->world, leader->node);
}

/* The running servers have all acknowledged writes, and one of them can be promoted, or the master can continue. */
static bool could_have_master(const struct check_site *cs, const struct fsm_cluster *c)
{
    if (looks_closed_by_hand(cs, c) || may_be_open_outside(cs, c) || is_veiled(cs, c)) return false;
    if (is_led_half_deaf(cs)) return false;
    for (uint8_t i = 0; i < c->reigns_n; i++)
        if (!c->reigns[i].loss_accepted && !is_accounted_for(cs, c, &c->reigns[i])) return false;
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (has_target(cs, c, i) && could_go_on_from(cs, c, i)) return true;
    return could_go_on(cs, c);
}

/* True while the servers still have the set-up that enrolment needs. A restart undoes it. */
static bool could_be_enrolled(const struct check_site *cs)
{
    struct mysqld *master = cs->site->servers[0], *backup = cs->site->servers[1];
    if (!cs->site->is_late || is_led_half_deaf(cs)) return false;
    if (!is_up(cs, 0) || !mysqld_is_open(master) || mysqld_has_filter(master)) return false;
    if (cs->site->durability == DURABILITY_ASYNC) return true;
    return is_up(cs, 1) && mysqld_has_acker(master, backup) && mysqld_follows(backup, mysqld_node(master)) &&
           mysqld_can_follow(backup, master) && !mysqld_has_filter(backup);
}

static void check_master_opens(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    const struct fsm_plan *plan = fsm_plan_find(state, c->plan);
    bool waits = plan && is_excused(cs, c, plan);
    bool is_amiss = c->epoch != 0 && !has_open_master(cs, c) && !waits && (plan || could_have_master(cs, c));
    if (c->epoch == 0) is_amiss = could_be_enrolled(cs);
    if (!lasts(cs, &cs->no_master_since_us, is_amiss, MASTER_US) || (plan && is_young_leader(cs))) return;
    if (plan && waits_for_head(cs, plan)) return; /* L3 limits that wait. */
    struct word word;
    if (ask(cs, &word))
        world_break(cs->site->world, WORLD_LIVENESS, "L1: %s has no open master, and could have one: %s (%s: %s)",
                    cs->site->name, word.why, report_state_name(word.state), word.text);
}

/* k ackers of the reign, or replicas that can take their places, run in the core and follow. */
static bool has_acker(const struct check_site *cs, const struct fsm_cluster *c)
{
    const struct fsm_reign *r = fsm_reign_current(c);
    if (r == NULL) return false; /* It is not enrolled, so it has no master. */
    sim_node master = mysqld_node(cs->site->servers[c->master]);
    unsigned n = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool can_join = c->reigns_n == 1 && is_fit(cs, c, i) &&
                        mysqld_can_follow(cs->site->servers[i], cs->site->servers[c->master]);
        bool is_member = (fsm_set_has(r->ackers, i) || can_join) && c->servers[i].state == SERVER_MEMBER;
        if (is_member && is_up(cs, i) && mysqld_follows(cs->site->servers[i], master) && ++n >= r->k) return true;
    }
    return false;
}

/* A candidate outside the core runs, and was asked to open without an acker. To release the commits of the old master
 * could make two masters (A8). */
static bool may_write_alone_outside(const struct check_site *cs, const struct fsm_cluster *c)
{
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (!r->opened || r->epoch <= c->epoch || r->loss_accepted || r->k != 0) continue;
        if (is_up(cs, r->master) || !runs(cs, r->master)) continue;
        MARK(sim_candidate_may_write_alone);
        return true;
    }
    return false;
}

/* A prefer-lossless master takes writes whatever becomes of its ackers; a lossless one as long as k of them
 * follow. */
static void check_flow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    const struct fsm_plan *plan = fsm_plan_find(state, c->plan);
    bool is_led = c->epoch != 0 && has_open_master(cs, c) && is_up(cs, c->master) && !is_led_half_deaf(cs);
    bool is_stalled = is_led && !cs->stays_closed && mysqld_waiting_n(cs->site->servers[c->master]) > 0 &&
                      sim_now_us(sim_of(cs)) - cs->last_ok_us > FLOWS_US;
    bool is_replaced = plan && plan->kind == PLAN_FAILOVER;
    bool can_flow = c->durability != DURABILITY_LOSSLESS || has_acker(cs, c);
    bool is_amiss = is_stalled && can_flow && !is_replaced && !mysqld_is_full(cs->site->servers[c->master]);
    is_amiss = is_amiss && !may_write_alone_outside(cs, c);
    if (!lasts(cs, &cs->stalled_since_us, is_amiss, FLOW_US) || is_young_leader(cs)) return;
    struct word word;
    if (ask(cs, &word))
        world_break(cs->site->world, WORLD_LIVENESS, "L1: commits of %s wait, and need not: %s (%s: %s)",
                    cs->site->name, word.why, report_state_name(word.state), word.text);
}

/* A master whose storage hangs cannot be closed, so its clients stay until their own timeout, up to 10 s. */
static bool awaits_clients(const struct check_site *cs)
{
    for (unsigned i = 0; i < cs->site->clients_n; i++) {
        if (!client_waits_elsewhere(cs->site->clients[i], cs->master)) return false;
    }
    return cs->master < cs->site->servers_n && mysqld_can_acknowledge(cs->site->servers[cs->master]);
}

void check_writes_flow(struct check *check, const struct site *site)
{
    const struct check_site *cs = &check->sites[site->index];
    struct word word;
    if (!check->world->options.checks_live || sim_now_us(sim_of(cs)) - cs->last_ok_us <= FLOWS_US) return;
    if (awaits_clients(cs)) return;
    world_break(check->world, WORLD_LIVENESS, "L1: %s takes no writes, and could: %s", site->name,
                ask(cs, &word) ? word.why : "no manager watches it");
}

/* --- L2: every server is in its place, or reported
 * -------------------------------------------------------------------- */

/* The reason of a quarantine says what to do. */
static bool says_what_to_do(const char *reason)
{
    static const char *const words[] = {"rebuild", "rejoin", "bring", "check", "stop", "give", "enrol"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (strstr(reason, words[i])) return true;
    return false;
}

/* A stopped receiver is left alone for a reason that is reported, with what to do; or it is about to be started. NULL:
 * the first, or the leader cannot read that server, which is reported as well. */
static const char *find_promise(const struct check_site *cs, uint8_t server)
{
    static const char *const reasons[] = {"START SLAVE", "rebuild", "regent failover", "CHANGE MASTER", "Regent tries",
                                          "check the network", "START REPLICA", "CHANGE REPLICATION SOURCE",
                                          "raise max_connections", "bring back"};
    char buffer[FSM_TEXT_SIZE * 4];
    struct text text = TEXT_ON(buffer);
    struct word word;
    if (!ask(cs, &word) || !report_facts(word.report.view, server)) return NULL;
    (void)report_server_health(&word.report, server, &text);
    bool is_promised = strstr(buffer, "Regent makes it follow") != NULL;
    /* A master outside may never be read for long enough. */
    if (is_promised) return is_up(cs, word.cluster->master) ? "is stopped, though status says that it is made to "
                                                              "follow" : NULL;
    /* No cure of errant transactions is safe until the master is read. One in the core must be read. */
    if (!is_up(cs, word.cluster->master) && strstr(buffer, "find out why the managers cannot read")) return NULL;
    for (size_t i = 0; i < ARRAY_LEN(reasons); i++)
        if (strstr(buffer, reasons[i])) return NULL;
    SIM_TRACE(sim_of(cs), SIM_WORLD, "status of %s: %s", name_of(cs, server), buffer);
    return "does not replicate from the master, is not quarantined, and nothing says what to do";
}

static bool is_below_backup(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    bool is_receiving = false;
    if (!c->replicas_from_backup || c->backup >= c->servers_n) return false;
    return mysqld_source(cs->site->servers[server], &is_receiving) == mysqld_node(cs->site->servers[c->backup]) &&
           is_receiving;
}

/* The enrolment has missed it. */
static bool could_be_admitted(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct mysqld *m = cs->site->servers[server], *master = cs->site->servers[c->master];
    if (!cs->site->is_late || !is_up(cs, c->master) || mysqld_has_filter(m)) return false;
    return mysqld_follows(m, mysqld_node(master)) && mysqld_can_follow(m, master);
}

/* How a server that runs is out of its place; NULL: it is not. A receiver that tries is the network's. */
static const char *find_astray(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct mysqld *m = cs->site->servers[server];
    bool is_receiving = false;
    if (server == c->master) /* The rest is L1. */
        return cs->is_lossless && mysqld_has_filter(m) ? "does not log all data, and is called lossless" : NULL;
    /* A server whose waiting clients have taken all connections cannot be closed (docs/operate/rare-failures.md). */
    if (mysqld_is_open(m)) return mysqld_is_full(m) ? NULL : "is writable, and not the master";
    if (c->servers[server].state == SERVER_NEW && could_be_admitted(cs, c, server)) return "is ready, and no member";
    if (c->servers[server].state != SERVER_MEMBER) return NULL;
    if (mysqld_has_filter(m)) return "leaves data out, and is not quarantined";
    bool is_set = mysqld_source(m, &is_receiving) == mysqld_node(cs->site->servers[c->master]);
    if (is_below_backup(cs, c, server) && runs(cs, c->backup)) return NULL;
    return is_set && is_receiving ? NULL : find_promise(cs, server);
}

/* Both threads work, and its source is the master, or a backup that passes on what it gets. */
static bool replicates(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    struct mysqld *const *all = cs->site->servers;
    sim_node master = mysqld_node(all[c->master]);
    if (mysqld_follows(all[server], master)) return true;
    if (!is_below_backup(cs, c, server) || !runs(cs, c->backup)) return false;
    if (!is_up(cs, c->backup)) return true; /* One outside may be well for all that the managers see. */
    return mysqld_follows(all[server], mysqld_node(all[c->backup])) && mysqld_follows(all[c->backup], master);
}

/* A8: that candidate may have acknowledged writes, so no relay log is discarded until an operator's failover. */
static bool has_other_open_reign(const struct fsm_cluster *c)
{
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++)
        if (r->epoch != c->epoch && r->opened && !r->loss_accepted) return true;
    return false;
}

/* True when only an operator can make this member follow. What status says counts for nothing here. */
static bool needs_operator(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct mysqld *m = cs->site->servers[server], *master = cs->site->servers[c->master];
    if (c->paused || c->servers[server].maintenance || mysqld_is_open(m)) return true; /* A person has taken it over. */
    if (mysqld_applier_error(m) != 0) return true;
    if (!mysqld_has_all(master, m)) return true; /* A person's write, or a part of a tail. */
    if (mysqld_needs_purged(m, master)) return true;
    if (mysqld_is_full(master)) return true; /* No manager can log in. */
    if (fsm_set_has(fsm_given_up_ackers(c, NULL, 0), server)) return true; /* It may acknowledge for that reign. */
    return has_other_open_reign(c);
}

static bool is_left_behind(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    struct world *w = cs->site->world;
    if (server == c->master || c->servers[server].state != SERVER_MEMBER) return false;
    if (!has_open_master(cs, c) || !is_up(cs, c->master) || !is_up(cs, server)) return false;
    if (!world_in_core(w, world_leader(w)->node)) return false; /* It may reach neither of them. */
    if (sim_now_us(w->sim) < cs->retry_us[server]) return false;
    return !replicates(cs, c, server) && !needs_operator(cs, c, server);
}

/* Unlike the time of find_astray(), this one runs on while plans come and go. */
static void check_follows(struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    char buffer[FSM_TEXT_SIZE * 4];
    struct text text = TEXT_ON(buffer);
    struct word word;
    if (!lasts(cs, &cs->behind_since_us[server], is_left_behind(cs, c, server), PLACE_US) || !ask(cs, &word)) return;
    (void)report_server_health(&word.report, server, &text);
    world_break(cs->site->world, WORLD_LIVENESS, "L2: %s does not replicate from the master, and could: %s",
                name_of(cs, server), buffer);
}

/* The stored reason states only the fact. Status adds the step, unless Regent takes the server back by itself. */
static void check_quarantine_told(struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct fsm_server *s = &c->servers[server];
    struct word word;
    if (s->state != SERVER_QUARANTINED || fsm_server_is_errant(s) || s->job.kind == JOB_REBUILD) return;
    if (!ask(cs, &word) || word.cluster->servers[server].state != SERVER_QUARANTINED) return;
    if (next_step_is_told(&word.report, server)) return;
    world_break(cs->site->world, WORLD_LIVENESS, "L2: %s is quarantined, and not told what to do: %s", s->name,
                PHRASE_SHOWN(s->reason));
}

/* Its clients wait there, or write what no other server gets, so it is closed also while the cluster has no master. */
static bool is_replaced_and_open(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct mysqld *m = cs->site->servers[server];
    if (c->plan != 0 || !is_up(cs, server) || !fsm_server_is_replaced(&c->servers[server])) return false;
    return mysqld_is_open(m) && !mysqld_is_full(m) && !is_led_half_deaf(cs);
}

/* A person has switched semi-sync off on a master whose failover had opened a candidate. Regent replaces no master that
 * serves, and adds no replica to it while that candidate may have writes. Status must name the way out. */
static bool awaits_operators_failover(const struct check_site *cs, const struct fsm_cluster *c)
{
    struct word word;
    if (c->reigns_n == 1 || mysqld_has_source_flag(cs->site->servers[c->master]) || !ask(cs, &word)) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        char buffer[FSM_TEXT_SIZE * 4];
        struct text text = TEXT_ON(buffer);
        (void)report_server_health(&word.report, i, &text);
        if (!strstr(buffer, "did not finish") || !strstr(buffer, "regent failover")) continue;
        MARK(sim_job_awaits_failover);
        return true;
    }
    return false;
}

/* A person has switched semi-sync on on a rebuilt server, so it is not registered. Status must say what to undo. */
static bool awaits_end_of_acks(const struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    struct word word;
    if (c->servers[server].job.step != JOB_STEP_FOLLOW || !cs->site->world->has_had_mistake) return false;
    if (!ask(cs, &word)) return false;
    uint8_t cluster = fsm_cluster_index(word.report.state, word.cluster);
    const struct fsm_plan *refusal = plan_find_refused_fence(word.report.state, cluster, word.report.view, server);
    if (refusal == NULL || !strstr(PHRASE_SHOWN(refusal->reason), "acknowledge by itself")) return false;
    MARK(sim_job_awaits_end_of_acks);
    return true;
}

static void check_place(struct check_site *cs, const struct fsm_cluster *c, uint8_t server)
{
    const struct fsm_server *s = &c->servers[server];
    const char *how = has_open_master(cs, c) && c->plan == 0 && is_up(cs, server) ? find_astray(cs, c, server) : NULL;
    if (how == NULL && is_replaced_and_open(cs, c, server)) how = "was replaced, and is still writable";
    /* The last acker waits for a successor, and a donor for its receiver. */
    bool is_due = fsm_job_runs(&s->job) && s->job.kind != JOB_DONATE && !fsm_is_last_acker(c, server) &&
                  has_open_master(cs, c) && cs->site->world->is_all_healed && !awaits_operators_failover(cs, c) &&
                  !awaits_end_of_acks(cs, c, server);
    if (lasts(cs, &cs->job_since_us[server], is_due && cs->job_token[server] == s->job.token, PLACE_US))
        world_break(cs->site->world, WORLD_LIVENESS, "L2: the %s of %s stays at step %s",
                    fsm_job_kind_name(s->job.kind), name_of(cs, server), fsm_job_step_name(s->job.step));
    cs->job_token[server] = s->job.token;
    check_quarantine_told(cs, c, server);
    check_follows(cs, c, server);
    if (lasts(cs, &cs->astray_since_us[server], how != NULL, PLACE_US))
        world_break(cs->site->world, WORLD_LIVENESS, "L2: %s %s", name_of(cs, server), how);
}

/* --- L2: problems are reported ------------------------------------------------------------------------------------ */

static void check_server_told(struct check_site *cs, const struct word *word, uint8_t server)
{
    const struct fsm_cluster *c = word->cluster;
    const struct mysqld *m = cs->site->servers[server];
    char buffer[FSM_TEXT_SIZE * 4];
    struct text text = TEXT_ON(buffer);
    bool is_ok = text_equal(report_server_health(&word->report, server, &text), "ok");
    if (!is_ok) SIM_TRACE(sim_of(cs), SIM_WORLD, "status of %s: %s", name_of(cs, server), buffer);
    bool is_led = has_open_master(cs, c);
    bool follows = is_led && (mysqld_follows(m, mysqld_node(cs->site->servers[c->master])) ||
                              is_below_backup(cs, c, server));
    /* A server that is outside, or follows a master outside, may lose it and find it again between two probes. */
    bool is_fleeting = !is_led || !is_up(cs, c->master) || !is_up(cs, server);
    bool is_in_place =
        runs(cs, server) && (server == c->master ? check_is_serving(cs, server) : follows || is_fleeting);
    if (!is_ok && buffer[0] == '\0')
        world_break(cs->site->world, WORLD_LIVENESS, "L2: nothing says what is wrong with %s", name_of(cs, server));
    /* That advice depends on the servers' facts, so status has it, and the stored reason has not. */
    bool is_leader_outside = !world_in_core(cs->site->world, world_leader(cs->site->world)->node);
    /* No cure is safe until the master is read, which such a leader may fail to do. */
    bool names_cause = is_leader_outside && strstr(buffer, "find out why the managers cannot read");
    if (fsm_server_is_errant(&c->servers[server]) && !is_fleeting && !says_what_to_do(buffer) && !names_cause)
        world_break(cs->site->world, WORLD_LIVENESS, "L2: nothing says what to do with %s: %s", name_of(cs, server),
                    buffer);
    if (is_ok && !is_in_place)
        world_break(cs->site->world, WORLD_LIVENESS, "L2: %s is not in its place, and is shown as ok",
                    name_of(cs, server));
}

static void check_cluster_told(struct check_site *cs, const struct word *word)
{
    const struct fsm_cluster *c = word->cluster;
    bool is_open = has_open_master(cs, c);
    bool takes_writes = is_open && (cs->stays_closed || mysqld_can_acknowledge(cs->site->servers[c->master]));
    /* It answers, and all its connections are taken, or one outside answers too few managers: it is not known whether
     * it takes writes. And without writes no commit waits, so the loss of an acker does not show. */
    bool is_idle = is_open && mysqld_waiting_n(cs->site->servers[c->master]) == 0;
    bool is_unread = c->master < c->servers_n && !is_up(cs, c->master); /* Or now and then, behind links that lose. */
    bool is_unknown = is_idle || word->report.diagnosis->row == DIAGNOSIS_ALARM || is_unread;
    bool is_told = word->text[0] != '\0' && word->state != REPORT_OK &&
                   (word->state != REPORT_DEGRADED || is_unknown);
    if (!takes_writes && !is_told)
        world_break(cs->site->world, WORLD_LIVENESS, "L2: %s cannot be written to, and is shown as %s: %s",
                    cs->site->name, report_state_name(word->state), word->text);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

/* A failover in a ring waits for the readers (R2), and a cluster that is out of it for the operator (R4).
 * A primary site that has been open depends on no standby (G5). */
static bool depends_on_others(const struct check_site *cs)
{
    const struct world *w = cs->site->world;
    if (w->options.topology == TOPOLOGY_SITES && !check_is_standby(cs) && cs->check->move == fsm_plan_kind_none)
        return false;
    return topology_is_linked(w) && (!w->is_all_healed || w->has_had_mistake || cs->is_out_of_ring);
}

void check_live_look(struct check_site *cs)
{
    const struct fsm_state *state = manager_state(world_leader(cs->site->world));
    const struct fsm_cluster *c = fsm_cluster_find(state, cs->site->name);
    if (!c) return;
    if (c->epoch != cs->live_epoch) {
        memset(cs->astray_since_us, 0, sizeof cs->astray_since_us);
        memset(cs->behind_since_us, 0, sizeof cs->behind_since_us);
    }
    cs->live_epoch = c->epoch;
    check_kept_demoted(cs, c);
    if (!cs->site->world->options.checks_live || depends_on_others(cs)) return;
    check_plan(cs, state, c);
    check_master_opens(cs, state, c);
    check_flow(cs, state, c);
    for (uint8_t i = 0; i < c->servers_n && c->master < c->servers_n; i++) check_place(cs, c, i);
}

void check_live_end(struct check_site *cs)
{
    struct word word;
    bool is_watched = ask(cs, &word);
    if (!is_watched && cs->cluster != FSM_CLUSTERS_MAX)
        world_break(cs->site->world, WORLD_LIVENESS, "L1: no manager watches cluster %s", cs->site->name);
    if (!is_watched) return;
    SIM_TRACE(sim_of(cs), SIM_WORLD, "%s is %s: %s (%s)", cs->site->name, report_state_name(word.state), word.text,
              word.why);
    if (word.cluster->epoch == 0 && cs->stays_closed) return; /* The whole site is being rebuilt. */
    check_cluster_told(cs, &word);
    for (uint8_t i = 0; i < word.cluster->servers_n; i++) check_server_told(cs, &word, i);
}
