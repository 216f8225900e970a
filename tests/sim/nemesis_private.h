/* Shared by nemesis*.c, and private to them. */
#ifndef REGENT_TESTS_SIM_NEMESIS_PRIVATE_H
#define REGENT_TESTS_SIM_NEMESIS_PRIVATE_H

#include "tests/sim/check.h"
#include "tests/sim/nemesis.h"

struct victim {
    struct nemesis *nemesis;
    struct site *site;
    struct mysqld *m;
    sim_node node;
    struct line *fault; /* That has hit it. */
};

/* The faults of one cluster with leases: nemesis_lease.c. */
struct lease_plot {
    struct victim master;   /* At the last fault. */
    struct manager *leader; /* That is frozen beside it. */
    struct line *waiting;   /* The fault that waits for a moment of the master's agent. */
};

/* The operator of one cluster: nemesis_operator.c. */
struct on_call {
    struct nemesis *n;
    struct site *site;
    struct rng rng;
    struct line *maintenance; /* The last one that was asked for; NULL: none. */
    int64_t asked_us;
    uint8_t server;           /* That it restarts. */
    bool has_restarted;       /* In the present window. */
    unsigned kills_n;         /* Masters that are still to die. */
    unsigned full_s;          /* For so long the leader has found all connections of the master taken. */
    struct fsm_command command;
};

/* What a fault with "on=" has waited for. */
struct moment {
    char name[64];            /* "proposal", "failover", "switchover:freeze", "healing" */
    struct site *site;        /* NULL: of no single cluster. */
    struct manager *proposer; /* Of "proposal". */
    uint8_t from, to, acker;  /* Of the plan; FSM_SERVER_NONE: none. */
};

struct nemesis {
    struct world *world;
    struct sim *sim;
    struct line *fault;   /* The present one, */
    struct moment moment; /* and what it has waited for. */
    bool is_drawing;      /* Else the scenario lists all faults. */
    bool has_begun, is_over;
    int64_t strikes_from_us; /* None is drawn during a trial. */
    /* When each step was last committed, for each cluster; the last row is for proposals. */
    int64_t moments_us[CLUSTERS_MAX + 1][fsm_step_count];
    unsigned errants_n;
    struct on_call operators[CLUSTERS_MAX];
    struct lease_plot lease_plots[CLUSTERS_MAX];
};

typedef void fault_fn(struct nemesis *n);

/* --- nemesis.c --- */

/* Begins the faults that wait for this moment. */
void nemesis_meet(struct nemesis *n, const struct moment *moment);

/* Values of the present fault; as draw_*() of scenario.h. Short times are likelier. */
int64_t nemesis_time(struct nemesis *n, const char *key, int64_t low_us, int64_t high_us);
bool nemesis_flag(struct nemesis *n, const char *key, uint32_t ppm);
/* Some of 'among' (bits of nodes), each with this chance. */
uint64_t nemesis_some(struct nemesis *n, struct line *fault, const char *key, uint64_t among, uint32_t ppm);
/* The cluster that is the value of 'key': a name, or "primary". */
struct site *nemesis_site_of(struct nemesis *n, const char *key);
/* Its "cluster". */
struct site *nemesis_site(struct nemesis *n);
/* The node with the name that is the value of 'key'. */
sim_node nemesis_node(struct nemesis *n, const struct line *fault, const char *key);
/* Bits of nodes. */
uint64_t nemesis_all_managers(const struct nemesis *n);
uint64_t nemesis_all_nodes(const struct nemesis *n);

/* --- nemesis_mix.c --- */

/* Adds the faults that come at a time. Returns when the world heals. */
int64_t nemesis_draw(struct nemesis *n);
/* Adds one; 'site' may be NULL. */
struct line *nemesis_add(struct nemesis *n, const char *name, int64_t at_us, const struct site *site);
/* The stream from which the faults of one kind are drawn for a cluster. */
struct rng nemesis_rng(const struct site *site, const char *kind);

/* --- nemesis_manager.c: managers and the network --- */

fault_fn nemesis_kill_manager, nemesis_power_manager, nemesis_pause_manager, nemesis_crash_at_write,
    nemesis_manager_disk, nemesis_manager_clock, nemesis_partition, nemesis_isolate, nemesis_cut_pair,
    nemesis_bad_network, nemesis_regions;

/* Cuts the links from each node of 'from' to each of 'to' (bits of nodes), for a while. */
void nemesis_cut(struct nemesis *n, uint64_t from, uint64_t to, int64_t for_us);
/* The same in both directions. */
void nemesis_cut_both(struct nemesis *n, uint64_t a, uint64_t b, int64_t for_us);
/* Boots the manager 'arg' (a struct manager) if it is dead; resumes it. */
sim_fn nemesis_boot_manager, nemesis_resume_manager;

/* --- nemesis_operator.c --- */

/* Lets an operator look after each cluster, to the end of the world. */
void nemesis_operators_start(struct nemesis *n);
fault_fn nemesis_maintenance, nemesis_kill_masters, nemesis_remove_last;

/* --- nemesis_server.c --- */

/* Server number 'server' of the site. */
struct victim nemesis_server(struct nemesis *n, struct site *site, unsigned server);
/* The server that the value 'key' names: "master", "acker", or by its name. 'drawn': its number, if none is given. */
struct victim nemesis_who(struct nemesis *n, struct site *site, const char *key, unsigned drawn);
/* 'fn' gets a copy of the victim after a while; it frees it. */
void nemesis_later(const struct victim *v, int64_t us, sim_fn *fn);
/* For nemesis_later(): it is started, resumed, or repaired. */
sim_fn nemesis_boot, nemesis_go_on, nemesis_trouble_ends;
/* A person changes what commits wait for: semi-sync off when 'v' is the master, on when it is no acker (A6, A7). False:
 * there is nothing to be changed on it. */
bool nemesis_meddle_with(const struct victim *v);
/* An operator asks the leader to fail the cluster of 'v' over to server 'to' (FSM_SERVER_NONE: to any). */
void nemesis_ask_failover(const struct victim *v, uint8_t to);

fault_fn nemesis_transfer, nemesis_kill_server, nemesis_power_server, nemesis_pause_server, nemesis_stop_server,
    nemesis_server_disk, nemesis_server_applier, nemesis_server_logins, nemesis_server_clock, nemesis_purge,
    nemesis_errant, nemesis_flush, nemesis_meddle, nemesis_operator_failover;
/* Starts the dead process, on a host that is switched on; nothing when it lives. */
void nemesis_start_server(struct sim *sim, struct mysqld *m);
/* In a world that has healed a person changes what commits wait for, for good. */
fault_fn nemesis_meddle_late;
/* Its disk, its applier and its logins are well again. */
void nemesis_relieve(struct mysqld *m);
/* A master is lost. */
void nemesis_blow(struct nemesis *n);

/* --- nemesis_restart.c, nemesis_switchover.c --- */
fault_fn nemesis_restart_master, nemesis_promote_by_hand, nemesis_switchover;

/* --- nemesis_setup.c --- */
fault_fn nemesis_filter, nemesis_name_server, nemesis_misdirect, nemesis_other_group, nemesis_circle,
    nemesis_open_replica, nemesis_drop_reigns;

/* --- nemesis_strike.c --- */
fault_fn nemesis_hit_leader, nemesis_part_managers, nemesis_isolate_leader, nemesis_pause_leader,
    nemesis_kill_candidate, nemesis_freeze_candidate, nemesis_hide_candidate, nemesis_restart_acker,
    nemesis_return_master;

/* --- nemesis_linked.c --- */
fault_fn nemesis_lose_site, nemesis_cut_site, nemesis_site_switchover, nemesis_site_failover, nemesis_rebuild;
/* The operator 'arg' (a struct on_call) returns a lost cluster to its ring, and at the end rebuilds servers. */
sim_fn nemesis_look_after_links;

/* --- nemesis_trial.c --- */

fault_fn nemesis_trial;

/* --- nemesis_lease.c --- */
#define NEMESIS_LEASE_PLOTS "cut,deaf,late,deposed"
fault_fn nemesis_lease, nemesis_agent;
/* The master is cut off: from the managers, and continues; or from all, and is replaced. */
void nemesis_lease_trial(const struct victim *master, bool can_fail_over);

/* --- nemesis_plot.c --- */
fault_fn nemesis_plot_lag, nemesis_plot_acker, nemesis_plot_deaf, nemesis_plot_hide, nemesis_plot_wake,
    nemesis_plot_split, nemesis_plot_wait, nemesis_plot_alone;

#endif
