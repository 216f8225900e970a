/* One seed's world: managers, clusters of simulated servers, clients, faults, checks.
 *
 * world_new() takes it from a scenario, and draws from the seed what that leaves open (swarm: each seed has its own
 * sizes, rates and mix of faults);
 * world_run() lives through it: set-up and enrolment, the safety phase with faults, then the healing of a random core
 * and the liveness phase while the rest stays broken, then the checks of the end. It returns at the first violation. */
#ifndef REGENT_TESTS_SIM_WORLD_H
#define REGENT_TESTS_SIM_WORLD_H

#include "tests/sim/manager.h"
#include "tests/sim/mysqld.h"
#include "tests/sim/scenario.h"

enum { CLUSTERS_MAX = 4, CLUSTER_SERVERS_MAX = 6, CLUSTER_CLIENTS_MAX = 4 };

enum world_verdict { WORLD_OK = 0, WORLD_SAFETY = 1, WORLD_LIVENESS = 3 };
enum { WORLD_CRASH = 4 }; /* Never a verdict: the process ends. */

enum topology { TOPOLOGY_SEPARATE, TOPOLOGY_RING, TOPOLOGY_SITES }; /* tests/sim/topology.h */

/* What they say of the world counts where the scenario says nothing. */
struct world_options {
    bool is_traced;
    enum topology topology;
    unsigned acks_n;  /* The k of MySQL clusters; 0: drawn with the flavour, and 1 where that is given. */
    bool has_flavour; /* Else each cluster draws its own. */
    enum fsm_flavour flavour;
    unsigned sites_max; /* Clusters: 1 to so many; 0: managers alone. */
    bool has_plots;    /* Faults at moments chosen against a rule, too (nemesis_plot.c, nemesis_strike.c). */
    bool has_foreign;  /* As in struct mysqld_options. */
    bool has_agents;   /* tests/sim/agent.h */
    bool has_leases;   /* tests/sim/lease.h */
    bool heals_all;    /* Every manager and server heals, not only a core. */
    bool checks_live;  /* L1 to L3 in the liveness phase, too. */
    int pretended;     /* Each seed ends so, before its first fault: an enum world_verdict, or WORLD_CRASH; 0: not. */
    bool is_mixed;     /* The seed draws the topology, has_agents, has_leases and heals_all; an odd one has MySQL. */
    int64_t until_us;  /* The run ends so long after the faults have begun, without the checks of the end; 0: no. */
    const char *until_mark; /* Or when it has reached this mark; NULL: no. */
};

/* What a world has; a run counts its seeds by these. */
enum world_trait { HAS_MARIADB, HAS_MYSQL, HAS_LIVENESS, HAS_AGENTS, HAS_LEASES, HAS_RING, HAS_SITES, WORLD_TRAITS_N };

struct world_stats {
    bool traits[WORLD_TRAITS_N];
    int64_t simulated_us;
    int64_t ended_us; /* After the faults have begun. */
    int64_t outage_us; /* The longest time in which no client of one cluster, or of any of the sites, got an OK. */
    uint64_t events, failovers, faults, writes, acks, probes, leader_changes, restores;
    bool leader_changed_in_plan;
    uint64_t digest;
};

struct check;
struct nemesis;
struct agents;
struct client;

/* A cluster of the world. */
struct site {
    struct world *world;
    unsigned index;
    char name[FSM_NAME_SIZE];
    enum fsm_flavour flavour;
    bool stops_by_kill; /* MySQL: the units of its servers do, and the operator confirms it. */
    bool is_chained;    /* Its replicas are to follow the backup. */
    enum fsm_durability durability;
    uint32_t probe_ms, timeout_ms;
    struct fsm_fence_policy fence;
    bool ackers_in_other_zone, failover_to_same_zone;
    char zones[CLUSTER_SERVERS_MAX];                    /* One letter; 0: none. */
    enum fsm_promotion promotions[CLUSTER_SERVERS_MAX];
    unsigned servers_n, clients_n, acks_n;
    struct mysqld *servers[CLUSTER_SERVERS_MAX];
    struct client *clients[CLUSTER_CLIENTS_MAX];
    bool is_declared, is_confirmed;
    bool is_late; /* It is declared when the faults have begun. */
    bool is_to_replace; /* So the last refusal of its return to the ring says. */
    int64_t acked_us; /* When a client last got an OK; 0: none has, or they have stopped. */
    int64_t calm_us; /* When it last had no server in doubt, or an open master to compare one with. */
};

struct world {
    struct sim *sim;
    struct world_options options;
    uint64_t seed;
    struct scenario *scenario;
    int64_t faults_begin_us; /* The times of a scenario count from here. */
    bool raft_datagrams;
    bool shares_account; /* All servers replicate with the same one. */
    bool is_all_healed;  /* The core is every manager and server. */
    bool is_healing; /* The liveness phase has begun. */
    bool is_settling; /* It is over, and clusters with channels get more time. */
    bool draws_mistakes;  /* Of people: writes on a replica, purged logs, a broken applier, --accept-loss. */
    bool has_had_mistake; /* A channel may then need a person. */
    uint64_t core;   /* Nodes of the managers and servers that were healed, as bits; 0 before. */
    sim_node misdirected[SIM_NODES_MAX]; /* Where the address of a server leads the managers; SIM_WORLD: to itself. */
    unsigned managers_n;
    struct manager managers[MANAGERS_MAX];
    unsigned sites_n;
    struct site sites[CLUSTERS_MAX];
    struct check *check;
    struct nemesis *nemesis;
    struct agents *agents; /* NULL: there are none. */
    struct world_stats stats;
    enum world_verdict verdict;
    char broken[512]; /* First rule that was broken, with its number. */
};

/* The world that is being simulated: for what the production code asks of its host (tests/sim/host.c). */
extern struct world *the_world;

/* Never NULL; becomes the_world. It writes all that it draws into 'scenario'. */
struct world *world_new(const struct world_options *options, struct scenario *scenario, uint64_t seed);
void world_free(struct world *world);
/* Since the faults have begun; negative before. */
int64_t world_time_us(const struct world *world);
/* Runs it. The results are in world->stats, verdict and broken. */
void world_run(struct world *world);
/* Notes a violation; the first one counts. */
void world_break(struct world *world, enum world_verdict verdict, const char *format, ...) REGENT_PRINTF(3, 4);

/* --- for tests/sim/manager.c and what it stands on
 * ---------------------------------------------------------------------- */

/* Node of the manager with that Raft id. */
sim_node world_manager_node(const struct world *world, uint64_t id);
/* By its name, which is also its data_dir. */
struct manager *world_manager(struct world *world, const char *name);
/* The node of that name: hosts are named so. */
sim_node world_node_named(const struct world *world, const char *name);
/* Fills the list of managers that the group began with. */
void world_members(const struct world *world, struct raft_node_member *out, unsigned *n);
/* The managers' option files cannot be read. */
bool world_credentials_missing(const struct world *world);
/* A manager's leadership is established; a manager has applied a command or restored a snapshot. */
void world_note_leader(struct world *world, struct manager *manager);
void world_note_applied(struct world *world, struct manager *manager);
/* The leader has proposed a failover of its own accord; nothing is committed yet. */
void world_note_proposal(struct world *world, struct manager *leader);
/* A plan of kind failover begins. */
void world_note_plan(struct world *world, struct site *site);
/* A plan is at another step. */
void world_note_step(struct world *world, struct site *site, const struct fsm_plan *plan);
/* It is healed, and stays well. */
bool world_in_core(const struct world *world, sim_node node);
/* The manager that leads and is not paused; NULL: none. */
struct manager *world_leader(struct world *world);

#endif
