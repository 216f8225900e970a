/* One seed's world. See world.h. */
#include "tests/sim/world.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/text.h"
#include "tests/sim/agent.h"
#include "tests/sim/check.h"
#include "tests/sim/client.h"
#include "tests/sim/marks.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/site.h"
#include "tests/sim/topology.h"

enum { CALM_US = 15 * SIM_S, HEALED_US = 60 * SIM_S, SETTLED_S = 90 };

struct world *the_world;

/* --- for managers ------------------------------------------------------------------------------------------------- */

sim_node world_manager_node(const struct world *world, uint64_t id)
{
    MUST(id >= 1 && id <= world->managers_n);
    return world->managers[id - 1].node;
}

struct manager *world_manager(struct world *world, const char *name)
{
    for (unsigned i = 0; i < world->managers_n; i++)
        if (text_equal(world->managers[i].name, name)) return &world->managers[i];
    MUST_NOT_REACH();
}

sim_node world_node_named(const struct world *world, const char *name)
{
    for (sim_node n = 1; n < sim_nodes_n(world->sim); n++)
        if (text_equal(sim_node_name(world->sim, n), name)) return n;
    MUST_NOT_REACH();
}

void world_members(const struct world *world, struct raft_node_member *out, unsigned *n)
{
    *n = world->managers_n;
    for (unsigned i = 0; i < world->managers_n; i++) {
        out[i].id = world->managers[i].id;
        (void)TEXT_COPY(out[i].name, world->managers[i].name);
        (void)TEXT_COPY(out[i].address, world->managers[i].address);
    }
}

bool world_credentials_missing(const struct world *world)
{
    (void)world;
    return false;
}

void world_note_leader(struct world *world, struct manager *manager)
{
    world->stats.leader_changes++;
    check_leader(world->check, manager);
}

void world_note_applied(struct world *world, struct manager *manager)
{
    check_applied(world->check, manager);
}

void world_note_proposal(struct world *world, struct manager *leader)
{
    if (world->nemesis) nemesis_propose(world->nemesis, leader);
}

void world_note_plan(struct world *world, struct site *site)
{
    if (world->nemesis) nemesis_strike(world->nemesis, site);
}

void world_note_step(struct world *world, struct site *site, const struct fsm_plan *plan)
{
    if (world->nemesis) nemesis_step(world->nemesis, site, plan);
}

bool world_in_core(const struct world *world, sim_node node)
{
    return world->core >> node & 1;
}

struct manager *world_leader(struct world *world)
{
    struct manager *found = NULL;
    for (unsigned i = 0; i < world->managers_n; i++) {
        struct manager *m = &world->managers[i];
        bool runs = sim_process(world->sim, m->node) == SIM_RUNNING && sim_host(world->sim, m->node) == SIM_HOST_UP;
        bool is_newer = !found || m->status.term > found->status.term;
        if (runs && manager_leads(m) && is_newer) found = m;
    }
    return found;
}

void world_break(struct world *world, enum world_verdict verdict, const char *format, ...)
{
    va_list args;
    if (world->verdict != WORLD_OK) return;
    world->verdict = verdict;
    va_start(args, format);
    (void)vsnprintf(world->broken, sizeof world->broken, format, args);
    va_end(args);
    SIM_TRACE(world->sim, SIM_WORLD, "VIOLATION %s", world->broken);
}

/* --- making it ---------------------------------------------------------------------------------------------------- */

static void make_managers(struct world *w, struct line *line)
{
    struct raft_configuration first;
    raft_configuration_init(&first);
    struct rng rng = line_rng(line, "managers");
    w->managers_n = line_word(line, "managers", "3,5", rng_chance(&rng, 300000)) == 1 ? 5 : 3;
    for (unsigned i = 0; i < w->managers_n; i++) manager_init(&w->managers[i], w, i);
    for (unsigned i = 0; i < w->managers_n; i++)
        MUST(raft_configuration_add(&first, w->managers[i].id, w->managers[i].address, RAFT_VOTER) == 0);
    uint32_t threshold = (uint32_t)draw_log_number(line, "snapshot_threshold", 16, 2048);
    uint32_t trailing = (uint32_t)draw_log_number(line, "snapshot_trailing", 1, 2048);
    for (unsigned i = 0; i < w->managers_n; i++) {
        struct manager *m = &w->managers[i];
        disk_init(&m->disk, w->seed, i, &first);
        struct line *own = scenario_line(w->scenario, "manager", m->name);
        m->disk.fsync_us = (uint32_t)draw_log_number(own, "fsync_us", 100, 4000);
        m->disk.jitter_us = m->disk.fsync_us;
        m->config.snapshot_threshold = threshold;
        m->config.snapshot_trailing = trailing;
    }
    raft_configuration_close(&first);
}

static void boot_manager(void *arg)
{
    (void)manager_boot(arg);
}

static void after_event(void *arg)
{
    check_after_event(((struct world *)arg)->check);
}

/* The letters of the clusters: "a,c". One cluster is drawn more often than four. */
static void make_sites(struct world *w, struct line *line)
{
    static const char *const drawn[CLUSTERS_MAX + 1] = {"none", "a", "a,b", "a,b,c", "a,b,c,d"};
    struct rng rng = line_rng(line, "clusters");
    int64_t drawn_n = w->options.sites_max;
    for (unsigned i = 0; i < 2 && drawn_n > 0; i++) {
        int64_t n = rng_log_between(&rng, 1, w->options.sites_max);
        if (n < drawn_n) drawn_n = n;
    }
    if (topology_is_linked(w)) drawn_n = rng_chance(&rng, 350000) ? 3 : 2;
    struct value letters = line_text(line, "clusters", drawn[drawn_n]);
    for (char name[2] = "a"; name[0] < 'a' + CLUSTERS_MAX; name[0]++) {
        if (!list_has(letters.text, name)) continue;
        site_init(&w->sites[w->sites_n], w, w->sites_n, name[0]);
        w->sites_n++;
    }
    if (w->sites_n == 0 && !text_equal(letters.text, "none")) line_refuse(line, "clusters", "some of a,b,c,d, or none");
    if (topology_is_linked(w) && (w->sites_n < 2 || w->sites_n > LINKED_CLUSTERS_MAX))
        line_refuse(line, "clusters", "two or three in this topology");
}

static void take_options(struct world_options *o, struct line *line)
{
    enum { NO_AGENTS, AGENTS, LEASES, KINDS_N };
    struct rng rng = line_rng(line, "agents");
    unsigned agents = o->has_leases ? LEASES : o->has_agents ? AGENTS : NO_AGENTS;
    if (o->is_mixed) {
        agents = (unsigned)rng_below(&rng, KINDS_N);
        o->heals_all |= rng_chance(&rng, 500000);
        if (o->topology == TOPOLOGY_SEPARATE && rng_chance(&rng, 400000))
            o->topology = rng_chance(&rng, 350000) ? TOPOLOGY_RING : TOPOLOGY_SITES;
    }
    o->topology = (enum topology)line_word(line, "topology", "separate,ring,sites", o->topology);
    agents = line_word(line, "agents", "no,yes,with-leases", agents);
    o->has_agents = agents != NO_AGENTS;
    o->has_leases = agents == LEASES;
    o->has_foreign = line_flag(line, "foreign", o->has_foreign);
    o->checks_live = line_flag(line, "liveness", o->checks_live);
}

struct world *world_new(const struct world_options *options, struct scenario *scenario, uint64_t seed)
{
    struct world *w = calloc(1, sizeof *w);
    MUST(w);
    the_world = w;
    w->options = *options;
    w->seed = seed;
    w->scenario = scenario;
    w->sim = sim_new(seed);
    w->faults_begin_us = sim_now_us(w->sim) + CALM_US;
    scenario_begin(scenario, seed);
    struct line *line = scenario_line(scenario, "world", NULL);
    line_set(line, "seed", "%llu", (unsigned long long)seed);
    take_options(&w->options, line);
    w->raft_datagrams = draw_flag(line, "raft_datagrams", 300000);
    w->shares_account = draw_flag(line, "shared_account", 250000);
    w->draws_mistakes = !topology_is_linked(w) || draw_flag(line, "mistakes", 200000);
    make_managers(w, line);
    make_sites(w, line);
    w->check = check_new(w);
    w->nemesis = nemesis_new(w);
    if (w->options.has_agents) w->agents = sim_agents_new(w);
    sim_trace_on(w->sim, options->is_traced);
    sim_set_after_event(w->sim, after_event, w);
    return w;
}

void world_free(struct world *world)
{
    for (unsigned i = 0; i < world->sites_n; i++) site_free(&world->sites[i]);
    sim_free(world->sim);
    for (unsigned i = 0; i < world->managers_n; i++) manager_free(&world->managers[i]);
    nemesis_free(world->nemesis);
    sim_agents_free(world->agents);
    check_free(world->check);
    free(world);
    the_world = NULL;
}

/* --- its life ----------------------------------------------------------------------------------------------------- */

int64_t world_time_us(const struct world *world)
{
    return sim_now_us(world->sim) - world->faults_begin_us;
}

static bool is_over(const struct world *w)
{
    if (w->options.until_us != 0 && world_time_us(w) >= w->options.until_us) return true;
    return w->verdict != WORLD_OK || (w->options.until_mark && marks_is_reached(w->options.until_mark));
}

static void note_marks(const struct world *w)
{
    marks_note((unsigned)((world_time_us(w) + CALM_US) / SIM_S));
}

/* False when the run is over. Once a second it notes the marks, and checks liveness. */
static bool run_until(struct world *w, int64_t until_us)
{
    while (!is_over(w) && sim_now_us(w->sim) < until_us) {
        int64_t next_us = sim_now_us(w->sim) + SIM_S;
        while (w->verdict == WORLD_OK && sim_step(w->sim, next_us < until_us ? next_us : until_us)) {}
        if (w->verdict == WORLD_OK && w->is_healing) check_live(w->check);
        note_marks(w);
    }
    return !is_over(w);
}

/* For tests of what regent-sim does with a seed that fails. */
static void pretend(struct world *w)
{
    MUST(w->options.pretended != WORLD_CRASH);
    world_break(w, (enum world_verdict)w->options.pretended, "pretended: as --pretend asked for");
}

/* False when the run is over, or the condition has not come in time. */
static bool await(struct world *w, bool (*is_so)(const struct check *, struct text *))
{
    char why[sizeof w->broken];
    for (unsigned s = 0; s < SETTLED_S; s++) {
        struct text t = TEXT_ON(why);
        if (is_so(w->check, &t)) return true;
        if (!run_until(w, sim_now_us(w->sim) + SIM_S)) return false;
    }
    check_end(w->check);
    if (!check_linked_is_excused(w->check)) world_break(w, WORLD_LIVENESS, "L4: %s", why);
    return false;
}

/* L4: all channels work, and when the clients have stopped all clusters have the same rows. */
static bool settle(struct world *w)
{
    if (!topology_is_linked(w) || !w->options.checks_live || !w->is_all_healed || w->has_had_mistake) return true;
    w->is_settling = true;
    if (!await(w, check_linked_works)) return false;
    for (const struct site *site = w->sites; site < w->sites + w->sites_n; site++)
        for (unsigned i = 0; i < site->clients_n; i++) client_stop(site->clients[i]);
    return await(w, check_linked_is_equal);
}

static void live(struct world *w)
{
    for (unsigned i = 0; i < w->managers_n; i++) {
        struct line *line = scenario_line(w->scenario, "manager", w->managers[i].name);
        sim_after(w->sim, SIM_WORLD, draw_time(line, "boots", 0, 300 * SIM_MS), boot_manager, &w->managers[i]);
    }
    for (unsigned i = 0; i < w->sites_n; i++) site_start(&w->sites[i]);
    topology_start(w);
    if (!run_until(w, w->faults_begin_us)) return;
    check_calm(w->check);
    if (w->options.pretended != 0) pretend(w);
    int64_t heals_us = w->faults_begin_us + nemesis_start(w->nemesis);
    if (!run_until(w, heals_us)) return;
    w->is_healing = true;
    nemesis_heal(w->nemesis);
    if (run_until(w, heals_us + HEALED_US) && settle(w)) check_end(w->check);
}

static void note_traits(struct world *w)
{
    bool *traits = w->stats.traits;
    for (unsigned i = 0; i < w->sites_n; i++)
        traits[w->sites[i].flavour == FLAVOUR_MYSQL ? HAS_MYSQL : HAS_MARIADB] = true;
    traits[HAS_LIVENESS] = w->options.checks_live;
    traits[HAS_AGENTS] = w->options.has_agents;
    traits[HAS_LEASES] = w->options.has_leases;
    traits[HAS_RING] = w->options.topology == TOPOLOGY_RING;
    traits[HAS_SITES] = w->options.topology == TOPOLOGY_SITES;
}

void world_run(struct world *world)
{
    int64_t start_us = sim_now_us(world->sim);
    note_traits(world);
    live(world);
    note_marks(world);
    for (unsigned i = 0; i < world->sites_n; i++) client_end_outage(&world->sites[i]);
    world->stats.ended_us = world_time_us(world);
    world->stats.simulated_us = sim_now_us(world->sim) - start_us;
    world->stats.events = sim_events_n(world->sim);
    world->stats.digest = sim_digest(world->sim);
}
