/* Shared by the checkers, and private to them. */
#ifndef REGENT_TESTS_SIM_CHECK_PRIVATE_H
#define REGENT_TESTS_SIM_CHECK_PRIVATE_H

#include "tests/sim/check.h"

enum { CHECK_TERMS_MAX = 4096, CHECK_SNAPSHOT_EVERY = 64, CHECK_UNDONE_MAX = 1024 };

/* A row that a server answered with OK. */
struct row {
    uint64_t id;      /* 0: free slot. */
    bool is_lossless; /* The reign of its server was proven lossless when it answered. */
    bool is_acked;    /* The client has the OK. */
    bool is_false;    /* No acker had it, and commits were to wait for one. */
    bool is_meddled;  /* An operator had changed what commits wait for. */
    bool is_due;      /* The site that is becoming primary must open with it. */
    bool is_given_up; /* A site failover has gone on without it. */
    bool is_outlived; /* Its server was in check_lease.outlived. */
};

/* An operator's change on a master, after which a commit may be answered with OK that no acker has. S2 does not cover
 * such commits (docs/internals/design.md), but the managers must notice the change: they withdraw the proof. */
struct meddling {
    bool is_on;
    bool is_source;  /* Semi-sync is off; else 'stranger' acknowledges. */
    uint8_t stranger;
    uint32_t incarnation; /* Of the master then. */
    int64_t since_us;
    int64_t seen_us; /* When it was last seen in force. */
};

struct check_brakes {
    unsigned replaced_n;    /* Masters that were replaced automatically since the last release. */
    int64_t replaced_us[2]; /* Ring. */
    bool is_set;
    uint64_t granted[CLUSTER_SERVERS_MAX]; /* The token at which its maintenance began; 0: it has none. */
};

struct check_lease {
    uint64_t ended, ended_epoch; /* As committed: the newest lease that was ended, and the epoch of its master. */
    fsm_set stopped;             /* Replaced by a failover that promises that no client reaches them open, */
    fsm_set outlived;            /* and another server has been open since. */
    int64_t confirmable_us[CLUSTER_SERVERS_MAX]; /* Its confirmers have been able to renew its lease since. */
};

/* Of the running failover. */
struct check_received {
    uint64_t token;
    bool is_unproven;                             /* No acker proves what was acknowledged. */
    fsm_set sound;                                /* Replicas to which nothing has happened since it began; */
    uint32_t lives[CLUSTER_SERVERS_MAX];          /* their incarnations, */
    struct mysqld_trx last[CLUSTER_SERVERS_MAX];  /* and the old master's last transaction that they had then. */
};

/* Of a standby site. */
struct check_rebuild {
    int64_t looked_us;
    uint64_t trx_n;                         /* Of its head, */
    int64_t refused_us;                     /* and its first refusal with so many; 0: there was none. */
    int64_t unable_us[CLUSTER_SERVERS_MAX]; /* When each server of the primary site was last unable to feed it. */
    fsm_set copying;                        /* Its servers that are being rebuilt, as committed. */
};

struct check_site {
    struct check *check;
    struct site *site;
    struct sim_set nodes; /* Its servers'. */
    struct row *rows; /* Open addressing by id. */
    size_t rows_room, rows_n;
    bool was_open[CLUSTER_SERVERS_MAX];
    int64_t open_started_at_us[CLUSTER_SERVERS_MAX]; /* The start of the run in which it was last open, */
    uint64_t open_started_s[CLUSTER_SERVERS_MAX];    /* and the second that it reported for that. */
    uint64_t token[CLUSTER_SERVERS_MAX], term[CLUSTER_SERVERS_MAX]; /* Greatest under which it was changed. */
    /* As committed: of the newest index that any manager has applied. */
    uint8_t cluster; /* FSM_CLUSTERS_MAX: not declared yet. */
    uint8_t master;
    bool is_out_of_ring;
    bool stays_closed; /* Its master is a head. */
    uint8_t written; /* Master of the newest reign whose OPEN was committed, also when that plan has failed since. */
    uint64_t epoch, plan;
    uint64_t epoch_given; /* S1: the greatest that a plan was given. */
    bool is_judged; /* S6 is done with the running plan. */
    char verdict[FSM_NAME_SIZE]; /* That it was begun for. */
    fsm_set ackers;
    uint8_t k;
    bool is_lossless; /* The current reign is proven. */
    bool has_reign[CLUSTER_SERVERS_MAX]; /* It is master of a listed reign that is proven lossless. */
    bool was_proven[CLUSTER_SERVERS_MAX]; /* The last reign that listed it as master was, also when it has ended. */
    enum fsm_step step; /* Of the running plan. */
    uint64_t opens[CLUSTER_SERVERS_MAX]; /* Token of the plan whose committed step OPEN named it last. */
    uint64_t undoes[CLUSTER_SERVERS_MAX]; /* The same for UNDO. */
    fsm_set promoted_by_hand;
    fsm_set opened_by_hand; /* Replicas, until they are closed again. */
    struct meddling meddled[CLUSTER_SERVERS_MAX]; /* As masters. */
    fsm_set flagged_by_hand; /* Replicas whose semi-sync flag an operator has switched on. */
    bool has_failed_unproven; /* A failover has begun in a reign that its durability allows to be unproven. */
    bool loss_accepted; /* An operator has; S2 says nothing of this site any more. */
    int64_t healthy_since_us; /* S6: the master has been able to commit since. */
    int64_t silent_until_us;  /* S6: when last no follower had heard of it for the timeout; 0: never. */
    int64_t cut_until_us[CLUSTER_SERVERS_MAX]; /* S6: when each was last cut off from the leader; 0: never. */
    int64_t last_ok_us;
    uint64_t acks;
    struct check_brakes brakes; /* S7 */
    struct check_lease lease;
    struct check_received received;
    struct check_rebuild rebuild;
    /* S5: of each server, in its present life. */
    uint32_t lives[CLUSTER_SERVERS_MAX];
    uint64_t logged_n[CLUSTER_SERVERS_MAX];
    struct gtid_pos applied[CLUSTER_SERVERS_MAX];
    bool was_master[CLUSTER_SERVERS_MAX]; /* By a commit, and no replica since. */
    fsm_set rejoining;     /* The server that plan `rejoin` makes a replica now, */
    uint8_t rejoin_source; /* and of which one. */
    char saved[CLUSTER_SERVERS_MAX][FSM_GTID_SIZE]; /* The end of its newest whole salvage, by a commit. */
    struct mysqld_trx undone[CHECK_UNDONE_MAX];     /* The first that its servers have undone. */
    unsigned undone_n;
    struct gtid_pos old_data[CLUSTER_SERVERS_MAX];  /* The end of the binary log that its last rebuild has kept. */
    struct gtid_pos older_data[CLUSTER_SERVERS_MAX]; /* Likewise of an earlier rebuild, if it ends in its own write. */
    fsm_set needed_old_data;                        /* There it has the last copy of a write. */
    bool is_out[CLUSTER_SERVERS_MAX];     /* Quarantined, by a commit. */
    bool is_new[CLUSTER_SERVERS_MAX];     /* Not enrolled, by a commit. */
    bool awaits_copy[CLUSTER_SERVERS_MAX]; /* Not enrolled since its site has got new data. */
    bool has_returned[CLUSTER_SERVERS_MAX]; /* It has been a member since its agent last replaced its data. */
    int64_t step_since_us; /* L3: the running plan stands at its step since. */
    int64_t excused_us; /* When a plan last had a reason to wait (L3). */
    /* L1, L2: since when commits wait, there is no open master, a server is out of its place; 0: it is not so. */
    int64_t stalled_since_us, no_master_since_us, astray_since_us[CLUSTER_SERVERS_MAX];
    int64_t behind_since_us[CLUSTER_SERVERS_MAX]; /* L2: a member could replicate, and has not, since. */
    int64_t retry_us[CLUSTER_SERVERS_MAX];        /* L2: its next plan FOLLOW may wait until then, */
    uint8_t follows_failed_n[CLUSTER_SERVERS_MAX]; /* after so many failures in a row. */
    uint64_t live_epoch;
    uint64_t job_token[CLUSTER_SERVERS_MAX]; /* L2: the job of a server has had it since. */
    int64_t job_since_us[CLUSTER_SERVERS_MAX];
};

struct check {
    struct world *world;
    /* S4 */
    uint64_t *at_index;  /* Digest of the state behind each index; 0: not seen. */
    uint64_t *snapshots; /* Digest of the snapshot's bytes at each index % CHECK_SNAPSHOT_EVERY == 0. */
    size_t indexes_room;
    uint64_t applied[MANAGERS_MAX]; /* Last seen, of the present life. */
    uint32_t incarnation[MANAGERS_MAX];
    uint64_t leaders[CHECK_TERMS_MAX]; /* Id of the leader of a term; 0: none. */
    int64_t healed_us; /* The liveness phase began. */
    int64_t leaderless_since_us; /* In the liveness phase; 0: there is a leader. */
    int64_t lead_since_us, lead_before_us; /* The leader, and the one before, were established then. */
    uint64_t newest; /* Greatest index that any manager has applied. */
    unsigned primary;        /* Of a set of sites, as committed; */
    enum fsm_plan_kind move; /* and what has made it that, until it opens. */
    struct check_site sites[CLUSTERS_MAX];
};

/* check_site.c */
void check_site_init(struct check *check, struct check_site *cs, struct site *site);
void check_site_free(struct check_site *cs);
/* A server of it may have changed. */
void check_site_look(struct check_site *cs);
/* 'state' is the newest that is committed. */
void check_site_follow(struct check_site *cs, const struct fsm_state *state);
void check_site_end(struct check_site *cs);
/* Nothing has failed since it was declared. */
void check_site_calm(struct check_site *cs);

/* check_meddled.c: S2, where operators change what commits wait for. True while that is in force on 'server', and no
 * commit has withdrawn the proof of its reign since. */
bool check_is_meddled(struct check_site *cs, unsigned server);
/* The same for a write that is being answered: it also counts when the change was in force as it was logged. */
bool check_is_write_meddled(struct check_site *cs, unsigned server, const struct mysqld_trx *trx);
/* The reign of 'server' is not lossless any more, as committed. */
void check_meddle_reported(struct check_site *cs, unsigned server);
/* At the end: changes of long ago must have been reported. */
void check_meddle_end(struct check_site *cs);

/* check_received.c: S2, L1. As a failover begins; after a change of a server; after a command; when one has opened. */
void check_received_begin(struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan);
void check_received_look(struct check_site *cs);
void check_received_errant(struct check_site *cs, const struct mysqld *m);
void check_received_follow(const struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan);
void check_received_opening(const struct check_site *cs, unsigned server);

/* check_linked.c: R2. The server has just become writable. */
void check_ring_opening(const struct check_site *cs, unsigned server);

/* check_sites.c: G1 to G4. After each command; after a change of a server; when one has become writable. */
void check_sites_init(struct check_site *cs);
void check_sites_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c);
void check_sites_look(struct check_site *cs);
void check_sites_opening(const struct check_site *cs, unsigned server);
bool check_is_standby(const struct check_site *cs);
/* check_site.c. True when the master is what it is to be: open, or a head that runs. */
bool check_is_serving(const struct check_site *cs, unsigned master);

/* check_rebuild.c: G5. After each command; after a change of a server. */
void check_rebuild_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c);
void check_rebuild_look(struct check_site *cs);

/* check_brakes.c: S7. After each command, before check_site_follow() takes note of it; after a change of a server. */
void check_brakes_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c);
void check_brakes_change(struct check_site *cs, unsigned server, uint64_t token);

/* check_lease.c: S1, S6. After each command; after a change of a server. */
void check_lease_follow(struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan);
void check_lease_stopped(struct check_site *cs);
/* A plan or a person opens it as master. */
void check_lease_reopens(struct check_site *cs, uint8_t server);
/* Its lease has run out, so that no client reaches it. */
bool check_is_barred(const struct check_site *cs, unsigned server);

/* check_kept.c: S5. A server loses nothing, and 'cluster' reports what only replaced masters have. */
void check_kept_init(struct check_site *cs);
void check_kept(struct check_site *cs, unsigned server);
/* True when a client received OK for the row, and no operator had meddled with what its commit waited for. */
bool check_was_answered(struct check_site *cs, uint64_t id);
/* True when a site failover has gone on without the row. */
bool check_is_given_up(struct check_site *cs, uint64_t id);
/* It had reached the next primary site, and an unprotected failover there has lost it: standbys undo it (G5). */
bool check_is_lost_by_next_primary(struct check_site *cs, uint64_t id);
void check_kept_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *cluster);
void check_kept_demoted(struct check_site *cs, const struct fsm_cluster *cluster);

/* check_live.c: L3 after each command, before check_site_follow() takes note of its plan; L1, L2, L3 each second of the
 * liveness phase; the reports, at the end. */
void check_live_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *cluster);
void check_live_look(struct check_site *cs);
void check_live_end(struct check_site *cs);
/* True when the master is read-only after a restart that its clock hides, and status warns against opening it. */
bool check_live_hides_restart(const struct check_site *cs);

/* Digests for comparisons. */
uint64_t check_fold(uint64_t h, uint64_t value);
uint64_t check_fold_text(uint64_t h, const char *text);
uint64_t check_fold_bytes(uint64_t h, const void *data, size_t size);

/* 'node' is outside the core, and cut off from a manager of it, in one direction at least. */
bool check_is_cut_off(const struct world *world, sim_node node);

#endif
