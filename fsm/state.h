/* The replicated state: what the managers agree on.
 *
 * PURE: open structs of fixed size, no pointers, so that state can be copied, compared and snapshotted.
 * Only fsm_apply() (fsm/apply.h) changes it. Words, and rules A1-A9, F1-F5, S1-S6: docs/internals/design.md. */
#ifndef REGENT_FSM_STATE_H
#define REGENT_FSM_STATE_H

#include "fsm/job_state.h"
#include "fsm/options_state.h"
#include "fsm/ring_set.h"
#include "fsm/roll_state.h"
#include "fsm/types.h"
#include "fsm/watch_state.h"

/* An operator's request to remove a server. */
enum {
    FSM_LEAVE_ASKED = 1,
    FSM_LEAVE_GONE = 2,   /* The operator states that it will never run again. */
    FSM_LEAVE_ANYWAY = 4, /* A prefer-lossless cluster may be left without an acker. */
    FSM_LEAVE_ALL = 7,
};

/* ASKED: plans move the server's duties to others. ON: the operator has it. RETURNING: the window is over, and Regent
 * starts the server's replication even if it was stopped by hand. A whole cluster is only ever ON. */
#define FSM_WINDOW_PHASES(X) X(ASKED, asked) X(ON, on) X(RETURNING, returning)
#define FSM_ENUM_ITEM_fsm_window_phase(id, text) WINDOW_##id,
FSM_ENUM(fsm_window_phase, FSM_WINDOW_PHASES);

enum { FSM_REASON_SIZE = 128, FSM_WINDOW_MAX_S = 30 * 86400 };

/* The maintenance of a server or a cluster (fsm/maintenance.c); all zero: none. Since version 2. */
struct fsm_window {
    enum fsm_window_phase phase;
    bool is_in_place;  /* A master stays ASKED, and is not replaced. */
    bool may_degrade;  /* No other replica could acknowledge when the operator asked. */
    uint64_t left_ms;  /* At the index cluster->counted. */
    struct wall until; /* Only shown: a wall clock that jumps must not end a window. */
    char reason[FSM_REASON_SIZE];
};

static inline bool fsm_window_runs(const struct fsm_window *window)
{
    return window->phase == WINDOW_ASKED || window->phase == WINDOW_ON;
}

/* What a verification does about a replica whose data differs. The default is 0, which version 1 can hold. */
enum fsm_remedy { REMEDY_REPORT = 0, REMEDY_REPAIR, REMEDY_REBUILD, fsm_remedy_count };

/* The key "verify" of a cluster file. Since version 2, as all about verifications (fsm/verify.h). */
struct fsm_verify_spec {
    uint32_t every_ms; /* 0: on command only. */
    enum fsm_remedy policy;
};

/* INCOMPLETE: nothing differs, and a table or a replica was left out. */
#define FSM_VERIFY_STATES(X)                                                                                          \
    X(RUNNING, running) X(SAME, same) X(DIFFERS, differs) X(REPAIRED, repaired) X(INCOMPLETE, incomplete)             \
    X(FAILED, failed) X(CANCELLED, cancelled)
#define FSM_ENUM_ITEM_fsm_verify_state(id, text) VERIFY_##id,
FSM_ENUM(fsm_verify_state, FSM_VERIFY_STATES);

enum { FSM_REPORT_SIZE = 8192 };

/* The running or the last verification of a cluster or a channel; all zero: it has had none. */
struct fsm_verify {
    uint64_t id; /* fsm_token_at() of its beginning. */
    enum fsm_verify_state state;
    bool is_scheduled;
    bool repairs; /* By an operator's request, whatever the policy. */
    struct wall began, ended;
    struct wall all_ended;        /* Of the last one that was about all tables: the schedule counts from it. */
    char table[FSM_TEXT_SIZE];    /* Empty: all. */
    char text[FSM_TEXT_SIZE];     /* Its result as a message (fsm/phrase.h), */
    char report[FSM_REPORT_SIZE]; /* and in full, as JSON. The state only keeps it. */
};

/* What verifications know against the data of a server; all zero: nothing. */
struct fsm_difference {
    bool is_found;
    bool needs_rebuild;        /* By the policy. */
    char table[FSM_TEXT_SIZE]; /* Empty: several. */
    char first[FSM_TEXT_SIZE]; /* With needs_rebuild: table and key of the first difference. Since version 3. */
};

/* Why the data of a server is in doubt. HAND: an operator has rebuilt it, in a way that is not known. RESTART:
 * even a durable server loses rows in a crash if their engine has no transactions. ERROR: its applier has met other
 * data than the master had, and an operator may skip that transaction. SOURCE: it has read a replica with wrong data;
 * or it is the head of a standby site, and leaves data out itself. LINK: as ERROR, for the channel of such a head. */
enum {
    DOUBT_BY_UNDO = 1,
    DOUBT_BY_CUT = 2,
    DOUBT_BY_COPY = 4,
    DOUBT_BY_DUMP = 8,
    DOUBT_BY_HAND = 16,
    DOUBT_BY_CRASH = 32,
    DOUBT_BY_RESTART = 64,
    DOUBT_BY_REPEAT = 128,
    DOUBT_BY_ERROR = 256,
    DOUBT_BY_SOURCE = 512,
    DOUBT_BY_LINK = 1024,
    DOUBT_BY_MISSED_UNDO = 2048,
    DOUBT_BY_ANY = 4095,
    DOUBT_BY_ANY_ERROR = DOUBT_BY_ERROR | DOUBT_BY_LINK,
    /* These may hit all servers at once, which stay in use. */
    DOUBT_BY_ROUTINE = DOUBT_BY_RESTART | DOUBT_BY_REPEAT | DOUBT_BY_ERROR,
};

#define FSM_DOUBT_STATES(X)                                                                                           \
    X(CRASHED, crashed)           /* it does not replicate until it is known that it can be compared */              \
    X(OPEN, open)                 /* it replicates, and is neither candidate nor donor */                            \
    X(COUNTS, counts)             /* it is used as any other, and still compared */                                  \
    X(NOT_COMPARED, not_compared) /* it is used as any other; something could not be compared */                     \
    X(DIFFERS, differs)           /* it is quarantined */                                                            \
    X(IMPOSSIBLE, impossible)     /* likewise: it has crashed, and something could not be compared */
#define FSM_ENUM_ITEM_fsm_doubt_state(id, text) DOUBT_##id,
FSM_ENUM(fsm_doubt_state, FSM_DOUBT_STATES);

/* fsm/doubt.h; all zero: there is none. Since version 3. */
struct fsm_doubt {
    uint64_t id; /* fsm_token_at() of its newest cause. */
    enum fsm_doubt_state state;
    uint32_t causes;          /* DOUBT_BY_* */
    uint64_t cut_job;         /* The start that may have cut its binary log. */
    char text[FSM_TEXT_SIZE]; /* What differs, or why the last check did not finish. */
};

/* UNDOING: rows may be undone already, so there is no way back. DIVERGED: only new data helps. */
#define FSM_FORK_STAGES(X) X(UNCHECKED, unchecked) X(UNDOING, undoing) X(DIVERGED, diverged)
#define FSM_ENUM_ITEM_fsm_fork_stage(id, text) FORK_##id,
FSM_ENUM(fsm_fork_stage, FSM_FORK_STAGES);

/* Where the history of a site or a server may leave the primary's (fsm/fork.h); all zero: nowhere. Since version 3. */
struct fsm_fork {
    enum fsm_fork_stage stage;
    bool was_primary;        /* Its site was, and has lost that role in a site failover. */
    uint64_t since;          /* fsm_token_at() of the command that has asked for the check. */
    char at[FSM_GTID_SIZE];  /* Empty: the new primary is still catching up. */
    char why[FSM_TEXT_SIZE]; /* DIVERGED. A message: fsm_fork_show_cause(). */
};

/* The threads of a replica. APPLIER also stands for both. */
#define FSM_THREADS(X) X(RECEIVER, receiver) X(APPLIER, applier)
#define FSM_ENUM_ITEM_fsm_thread(id, text) THREAD_##id,
FSM_ENUM(fsm_thread, FSM_THREADS);

/* The key "promote" of a server, the most wanted first. None counts as NEUTRAL. Since version 3. */
#define FSM_PROMOTIONS(X) X(PREFER, prefer) X(NEUTRAL, neutral) X(LAST, last) X(NEVER, never)
#define FSM_ENUM_ITEM_fsm_promotion(id, text) PROMOTION_##id,
FSM_ENUM(fsm_promotion, FSM_PROMOTIONS);

/* What the group knows of a server's agent; none: it has never reported. FORGOTTEN: an operator has said that it is
 * gone for good. Since version 3. */
#define FSM_AGENTS(X) X(KNOWN, known) X(FORGOTTEN, forgotten)
#define FSM_ENUM_ITEM_fsm_agent(id, text) AGENT_##id,
FSM_ENUM(fsm_agent, FSM_AGENTS);

struct fsm_server {
    char name[FSM_NAME_SIZE];
    char address[FSM_ADDRESS_SIZE]; /* host:port, as declared. */
    enum fsm_role role;             /* Current: follows the committed decisions. */
    enum fsm_role declared;         /* As declared in the cluster file. */
    enum fsm_server_state state;
    char reason[FSM_TEXT_SIZE];     /* Why quarantined and what to do, as a message (fsm/phrase.h); else empty. */
    char identity[FSM_NAME_SIZE];   /* Random id in regent.fence of that server; empty until enrolled. */
    uint32_t server_id;             /* @@server_id; 0 until enrolled. */
    bool maintenance;               /* Its window is ON: no plan changes or chooses it. */
    struct fsm_window window;
    fsm_set stray_ackers;           /* Of its former reigns, never seen stopped (fsm/strays.c). Since version 2. */
    bool has_moved;                 /* Channels from it may name an earlier address. Since version 2. */
    bool is_judged;                 /* Its last quarantine came from reading its transactions. Since version 3. */
    bool ends_by_kill;              /* For fsm_fences_by_acks(). Since version 2. */
    bool is_abandoned;              /* It has the data from before a restore. This and the next: since version 3. */
    bool may_be_open;               /* That restore could not fence it. */
    uint32_t leaving;               /* FSM_LEAVE_*; 0: it stays. Since version 2. */
    enum fsm_thread stopped;        /* What an operator has stopped (fsm/stopped.c). Since version 3. */
    enum fsm_roll_step roll_step;   /* In the last rolling restart. Since version 3. */
    enum fsm_agent agent;           /* Lets a new leader notice a dead agent. Since version 3. */
    char uuid[FSM_UUID_SIZE];       /* MySQL's server_uuid, once its cluster has a channel. Since version 2. */
#define SETTING(type, member, ...) typeof(type) member;
#include "fsm/server_settings.h"
    struct fsm_job job;
    struct fsm_difference difference;
    struct fsm_doubt doubt;
    struct fsm_fork fork;
    uint64_t started_s; /* Its newest incarnation that the leader has recorded; 0: none. Since version 3. */
    uint64_t relaxed_s; /* An incarnation that was not durable, until its commits are on disk. Since version 3. */
    uint64_t options_change; /* The id of the last one in which it has had its turn. Since version 3. */
};

/* True when it is to give up its duties, and gets no new ones. */
static inline bool fsm_server_steps_down(const struct fsm_server *s)
{
    return s->leaving != 0 || s->window.phase == WINDOW_ASKED;
}

/* A reign that may still acknowledge: (epoch, master, k, A), A8. It is listed by the commit of its A, before any
 * receiver points at its master, and removed when its revocation or fencing is committed.
 *
 * While a failover runs, after REVOKE, the older reigns are in plan->ended_reigns and only the new one is listed. A
 * plan that ends before OPEN is done puts them back beside it. So after a plan that failed at OPEN the list holds the
 * reign of the master as before and that of the candidate, 'opened': either may be open, and the next failover must
 * fence both, or choose the candidate again. */
struct fsm_reign {
    uint64_t epoch;
    uint8_t master; /* Index into servers. */
    uint8_t k;
    fsm_set ackers;
    bool lossless; /* Commits waited for k ackers since 'since'; else F1 proves nothing (A7). */
    char since[FSM_GTID_SIZE];
    /* The basis of the proof: the incarnations (view_facts.started_s) of master and ackers and the master's no_tx
     * counter when it was made. Another incarnation proves nothing (A4), and a changed counter ends the proof (A7). 0:
     * not known. */
    uint64_t started_s[FSM_SERVERS_MAX];
    uint64_t no_tx;
    uint64_t token; /* Of the plan that began it, or opened it again. */
    bool opened;    /* Its master was given the step OPEN (or was adopted): clients may have written to it. */
    /* An operator accepted the loss of writes that it may still acknowledge; a newer reign is open. It no longer blocks
     * a failover, but none of its ackers is used (candidate, holder, acker) unless the plan revoked it. It is removed
     * from the list when enough ackers are revoked (in any later plan), when a CLOSE of its master is done, or when the
     * list is full and a new reign has to be added. */
    bool loss_accepted;
    /* A switchover has listed it to attach its acker in advance, and its master has written nothing. It is removed
     * when that acker follows the current master again. Since version 2. */
    bool is_prepared;
    /* Servers outside A that had their flag on at the enrolment, and were not seen stopped since. Since version 3. */
    fsm_set flagged;
};

/* A step's findings on one server; filled by the command that ends the step. */
struct fsm_finding {
    bool set;
    char received[FSM_GTID_SIZE]; /* Received whole transactions (relay log plus executed). */
    char executed[FSM_GTID_SIZE];
};

/* The nodes of an NDB cluster beside its SQL nodes. Regent only watches them. Since version 2. */
struct fsm_nodes {
    uint8_t n;
    struct fsm_node {
        char name[FSM_NAME_SIZE];
        char address[FSM_ADDRESS_SIZE]; /* Of a management node. */
        enum fsm_node_role role;
        uint32_t id; /* NodeId */
        char zone[FSM_NAME_SIZE]; /* Since version 3. */
    } list[FSM_NODES_MAX];
};

/* A channel between two clusters, as its file declares it. Since version 2, as all about channels. */
struct fsm_channel_spec {
    char name[FSM_NAME_SIZE];
    char from[FSM_NAME_SIZE], to[FSM_NAME_SIZE];
    enum fsm_positioning position;
    char source[FSM_NAME_SIZE]; /* "acker", "master", or a server of 'from'. NDB: "any", or the preferred one. */
    char sink[FSM_NAME_SIZE];   /* NDB: "any", or the preferred server of 'to'. Empty: the master. */
    uint32_t verify_every_ms;   /* Between comparisons of its clusters; 0: on command only. Since version 3. */
    uint32_t timeout_ms;        /* 'from' is lost after so long. */
    bool asks;                  /* Only an operator declares 'from' lost. */
    bool merges;                /* A lost cluster returns by itself. Since version 3. */
};

/* The server from which a channel receives. All zero: none, the channel is cut. */
struct fsm_source {
    char cluster[FSM_NAME_SIZE]; /* The declared one; another one while that is out of the ring. */
    uint32_t server_id;
};

/* What only a channel between NDB clusters has. Epochs are NDB's, and each cluster counts its own.
 * A plan has the route that it aims at, and a step what it has found. */
struct fsm_route {
    uint32_t sink_id;  /* The SQL node that receives; 0: the channel is cut. */
    uint32_t ids_mark; /* A hash of the ring's server ids, from which its ignore list was made. */
    ring_set carries;  /* The clusters whose updates it lets through (N1). */
    ring_set fetches;  /* The lost cluster that it catches up with, */
    uint64_t due;      /* up to this epoch of that cluster, */
    uint64_t until;    /* which this epoch of the source has. */
    ring_set carried, carried_from; /* 'carries' and the source cluster when it was last set up; empty: never. */
    uint64_t has;    /* While spec.from is out of the ring: the last of its epochs that this cluster has (N2). */
    uint64_t has_at; /* An epoch of this cluster by which all of them were applied; 0: 'has' is not known. */
};

/* A channel, kept in the cluster that it leads to. Its source is committed before a receiver points there, and is
 * cleared only when that receiver is confirmed stopped (R1). */
struct fsm_channel {
    struct fsm_channel_spec spec;
    bool is_leaving;
    uint64_t epoch; /* Rises with each source. */
    struct fsm_source source;
    uint64_t linked_s;            /* The incarnation of the master on which it was set up; 0: that is not done. */
    char received[FSM_GTID_SIZE]; /* All that the master had, relay log included, when the channel was last cut. */
    /* Its receiver has ended with its server, and got no more of the source cluster than this (R2); empty: it may
     * receive. Since version 3. */
    char at_most[FSM_GTID_SIZE];
    struct fsm_route route;
    struct fsm_verify verify;         /* Of its two clusters. This and the next: since version 3. */
    struct fsm_difference difference; /* Between them. It always has 'first'. */
};

/* A cluster's part in its ring; all zero: it takes part. */
struct fsm_ring {
    enum fsm_absence absence;
    uint64_t since;   /* fsm_token_at() of the command that set 'absence'. */
    bool may_drop;    /* By an operator: a relay log with its updates may be discarded. */
    bool may_mix;     /* By an operator: a survivor may fetch its updates with others that it is not to get. */
    bool is_undoing;  /* DISCARDING: rows may be undone already, so there is no way back. */
    char due[FSM_GTID_SIZE]; /* What the other clusters had written when its return began. */
    char before[FSM_GTID_SIZE]; /* What they had surely written before it fell silent. Since version 3. */
    bool is_open; /* It was seen to take writes outside the ring, so it keeps its failover. Since version 3. */
    bool must_not_merge; /* An operator has asked for a discard, so it does not return by itself. Since version 3. */
};

/* The stages of a site that has become primary; none: it was opened. CATCHING_UP: its master is still a head.
 * OPENING: that has all that is due, and reads no other site any more. */
#define FSM_SITE_STAGES(X) X(CATCHING_UP, catching_up) X(OPENING, opening)
#define FSM_ENUM_ITEM_fsm_site_stage(id, text) SITE_##id,
FSM_ENUM(fsm_site_stage, FSM_SITE_STAGES);

/* A cluster's part in a set of sites (fsm/site.h); all zero: it is in none. Since version 3. */
struct fsm_site {
    char primary[FSM_NAME_SIZE]; /* This and the epoch are the same in all clusters of the set. */
    uint64_t epoch;              /* Rises with each change of the primary. */
    char brought[FSM_GTID_SIZE]; /* What it has handed over as primary, or its head had when it was first linked. */
    bool is_unverified;          /* It came with data that was never compared with the primary's. */
    enum fsm_site_stage stage;   /* This and the rest: only of the primary. */
    char former[FSM_NAME_SIZE];  /* The last primary that took writes. */
    char due[FSM_GTID_SIZE];     /* What its master must have before it opens. From OPENING on: all that it got. */
    uint64_t failover;           /* Token of the site failover that last replaced it; 0: none, or a switchover. */
};

/* The work of a plan LINK or ROUTE. */
struct fsm_link {
    char channel[FSM_NAME_SIZE]; /* Empty: the links of a server that is not the master are dropped. */
    struct fsm_source source;    /* The one to come. */
    struct fsm_route route;      /* ROUTE. Its 'has' is the sink's epoch of that source when the plan began. */
};

struct fsm_plan {
    uint64_t token; /* fsm_token_at() of the command that began it; also its id. 0: slot unused. */
    enum fsm_plan_kind kind;
    enum fsm_plan_state state;
    enum fsm_step step; /* Intent: its verbs may be performed, no others. */
    uint8_t cluster;
    uint8_t from;   /* Old master, or the server to close, or to follow; FSM_SERVER_NONE if none. */
    uint8_t to;     /* Candidate; the end of REVOKE may choose another one. FOLLOW: the master. */
    uint8_t acker;  /* Acker of the reign to come; FSM_SERVER_NONE: degraded by policy. FOLLOW: 'from' when it is to
                       acknowledge, else NONE. */
    fsm_set partners; /* Further ackers of the reign to come, where k is above 1. Since version 2. */
    uint8_t k;        /* COUNT: the k to come. ENROL: that of the master, if above 1. Since version 2. */
    uint8_t holder; /* Server to catch up from; FSM_SERVER_NONE if none. */
    /* LINK, ROUTE. Since version 2. FAILOVER, since version 3: 'to' may read link.source.cluster, also after the plan
     * has failed (R1). */
    struct fsm_link link;
    char site[FSM_NAME_SIZE]; /* The cluster that is to be the primary site. Since version 3. */
    uint64_t epoch; /* Of the reign to come (FAILOVER, ENROL); of the current one (CLOSE, FOLLOW). */
    enum fsm_fence fence;
    bool accept_loss;   /* By an operator's request: promotion without proof is allowed and reported. */
    bool by_operator;
    bool is_early;           /* FAILOVER: it began before its verdict, and changes nothing without. Since version 3. */
    bool was_kept;           /* It has stayed at its turn, so later plans may be gone. Since version 3. */
    uint32_t kill_after_s;   /* SWITCHOVER: sessions in its way are ended after so long; 0: never. Since version 2. */
    uint64_t from_started_s; /* SWITCHOVER: the incarnation of the old master. Since version 2. */
    uint64_t to_started_s;   /* FAILOVER, REOPEN: the one that step PROMOTE has prepared; 0: none. Since version 3. */
    fsm_set crashed;    /* REVOKE found them after a restart that may have taken commits. Since version 3. */
    fsm_set revoked;    /* Ackers whose receivers are confirmed stopped. */
    uint8_t ended_reigns_n;     /* Reigns that the end of REVOKE took off the list; put back if OPEN is never done. */
    struct fsm_reign ended_reigns[FSM_REIGNS_MAX];
    uint8_t unproven;   /* Bit i: ended_reigns[i] was not fenced: listed as given up (loss_accepted) after OPEN. */
    char target[FSM_GTID_SIZE]; /* The position that the new master must have executed before it opens (A4). */
    char coordinates[FSM_COORDINATES_SIZE]; /* Of 'to', before its first client; empty: unknown. Since version 3. */
    struct fsm_finding found[FSM_SERVERS_MAX];
    struct wall started;
    struct wall ended;
    struct wall step_at[fsm_step_count]; /* When each step's intent was committed. */
    char verdict[FSM_NAME_SIZE];        /* Row of the diagnosis that matched. */
    char reason[FSM_TEXT_SIZE];         /* Why it failed or was aborted, and what to do: a message. */
};

enum { FSM_LAYER_ACKS = 1, FSM_LAYER_LEASE = 2, FSM_LAYER_DEVICE = 4, FSM_LAYERS_N = 3 };
enum { FSM_LEASE_MIN_MS = 2000, FSM_LEASE_MAX_MS = 300000 };

/* The key `fence` of a cluster file (fsm/fencing.h); all zero: the default. Since version 2. */
struct fsm_fence_policy {
    uint32_t ruled_out; /* FSM_LAYER_*: those that do not suffice. */
    uint32_t lease_ms;  /* 0: the master has no lease. */
    bool is_strict;     /* Only a leader renews it. */
    bool assumes_no_pause;
};

#define FSM_LEASE_PHASES(X) X(ASKED, asked) X(HELD, held) X(ENDED, ended)
#define FSM_ENUM_ITEM_fsm_lease_phase(id, text) LEASE_##id,
FSM_ENUM(fsm_lease_phase, FSM_LEASE_PHASES);

/* The newest lease (fsm/fencing.h); all zero: there never was one. Since version 2. */
struct fsm_lease {
    enum fsm_lease_phase phase; /* Read it by fsm_lease_phase(). */
    uint64_t epoch;             /* Of the master that has it. */
    uint64_t token;             /* fsm_token_at() of the command that has asked for it. */
    uint64_t ended;             /* No lease up to this token is confirmed any more. Never falls. */
    uint32_t length_ms;
    uint64_t ports[FSM_SERVERS_MAX]; /* Where the agents of its confirmers listen; 0: that server is none. */
};

/* COPYING: the other servers get the restored data. OPENING: the master is made writable. */
#define FSM_RESTORE_STAGES(X) X(COPYING, copying) X(OPENING, opening)
#define FSM_ENUM_ITEM_fsm_restore_stage(id, text) RESTORE_##id,
FSM_ENUM(fsm_restore_stage, FSM_RESTORE_STAGES);

/* The running or the last restore of a whole cluster; all zero: it has had none. Since version 3, as the next two. */
struct fsm_restore {
    enum fsm_restore_stage stage; /* None: it has ended. */
    uint64_t job;                 /* The id of its job. */
    uint64_t since;               /* fsm_token_at() of the command that has given up the old history. */
    char old_master[FSM_NAME_SIZE]; /* To which clients were sent before; "": these managers know none. */
    char outcome[FSM_TEXT_SIZE];    /* The agent's words for the moment that the data has reached. */
};

/* The last proof of a backup that came to a verdict. */
struct fsm_backup_proof {
    struct wall ended; /* 0 again when a server is found to differ. */
    bool has_failed;
    char text[FSM_TEXT_SIZE];
};

enum { FSM_BRANCHES_MAX = 4 };

/* GTIDs are used again after a loss, so they alone cannot tell whether an archive has the history of the cluster. */
struct fsm_history {
    uint64_t id;         /* New with each enrolment. */
    uint64_t branches_n; /* Failovers and discards since. */
    uint8_t kept_n;
    struct fsm_branch {
        char at[FSM_GTID_SIZE];
    } kept[FSM_BRANCHES_MAX]; /* The newest first. */
};

struct fsm_cluster {
    bool used;
#define SETTING(type, member, ...) typeof(type) member;
#define SETTING_PART(...)
#include "fsm/settings.h"
    bool paused;         /* No plan begins automatically. */
    struct fsm_window window; /* It sets 'paused' while it runs. This and the next four: since version 2. */
    bool stays_paused;        /* The value of 'paused' after that window. */
    uint64_t counted;         /* Raft index at which the time of its own and its servers' windows was last counted. */
    struct wall replaced_at[2]; /* The last automatic replacements of its master, the newest first. */
    bool is_braked;             /* A third one came too soon (fsm/brake.c). */
    fsm_set boots_open;  /* Servers whose option files lacked read_only at the enrolment. Since version 2. */
    bool is_confirmed;   /* An operator has confirmed that every server starts closed and without replication (A3). */
    bool untested_version; /* Servers may have a version that Regent was never run with. Since version 2. */
    bool has_vip;          /* Its agents have reported a virtual IP. Since version 3. */
    bool watch_only;       /* Regent changes nothing on its servers (W1). Since version 3. */
    uint8_t servers_n;
    struct fsm_server servers[FSM_SERVERS_MAX];
    struct fsm_nodes nodes;
    uint64_t removed_ids[FSM_SERVERS_MAX]; /* Of SQL nodes: logs may still hold them. 0: free. Since version 3. */
    uint8_t master; /* Index; FSM_SERVER_NONE before enrolment, unless it is watched. */
    uint8_t backup; /* Promoted first; FSM_SERVER_NONE if there is none. */
    uint64_t epoch; /* Of the current reign; 0 before enrolment. Never falls. */
    uint64_t epoch_used; /* Highest epoch ever given to a plan, also to a failed one; the next plan gets one more. */
    uint64_t epoch_undone; /* Of the last switchover or early failover that left the master open. Since version 2. */
    uint64_t epoch_early;  /* The last of those that was an early failover. Since version 3. */
    uint8_t reigns_n;
    struct fsm_reign reigns[FSM_REIGNS_MAX];
    uint64_t removals; /* Servers ever deleted; each time the places change (fsm/renumber.c). Since version 2. */
    uint8_t channels_n;
    struct fsm_ring ring;
    struct fsm_site site;
    struct fsm_fork fork;
    char last_fork[FSM_GTID_SIZE]; /* Where the primary's master began after its last failover, */
    uint64_t last_forked;          /* and fsm_token_at() of that commit. Both since version 3. */
    struct fsm_fence_policy fence;
    struct fsm_lease lease;
    struct fsm_verify_spec verify_spec;
    uint64_t plan; /* Token of the running plan, or 0. */
    uint64_t version; /* Raft index of the last change of the declaration. */
    struct fsm_restore restore;
    struct fsm_roll roll;
    struct fsm_backup_proof backup_proof;
    struct fsm_history history;
    /* Large and mostly empty. They stand together, because pages that are never written take no memory. */
    struct fsm_options_change options_change;
    struct fsm_channel channels[FSM_CHANNELS_MAX]; /* From other clusters. */
    char foreign_events[FSM_EVENT_KEYS_SIZE]; /* Scheduled events that belong to other clusters. Since version 3. */
    struct fsm_verify verify;
    struct fsm_watch watch;
};

/* An NDB cluster has no master and no epoch: its SQL nodes become members one by one. */
static inline bool fsm_cluster_is_managed(const struct fsm_cluster *cluster)
{
    return cluster->epoch != 0 || cluster->flavour == FLAVOUR_NDB;
}

/* The declared k. The default is stored as 0, which version 1 can hold. */
static inline uint8_t fsm_acks(uint32_t stored_n)
{
    return stored_n != 0 ? (uint8_t)stored_n : 1;
}

/* The ackers with which the master of the plan opens. */
static inline fsm_set fsm_plan_ackers(const struct fsm_plan *plan)
{
    return fsm_set_one(plan->acker) | plan->partners;
}

enum { FSM_WRITE_TIMEOUT_MS = 30000, FSM_WRITE_TIMEOUT_MIN_MS = 2000, FSM_WRITE_TIMEOUT_MAX_MS = 3600000 };
enum { FSM_REFUSED_MIN_MS = 20 };

/* How long commits may hang before their master is replaced. The default is stored as 0, which version 1 can hold. */
static inline uint32_t fsm_write_timeout_ms(uint32_t stored_ms)
{
    return stored_ms != 0 ? stored_ms : FSM_WRITE_TIMEOUT_MS;
}

enum { FSM_BUDGET_MS = 10000, FSM_BUDGET_MIN_MS = 1000, FSM_BUDGET_MAX_MS = 86400000 };

/* The longest forecast of a failover that raises no alarm. The default is stored as 0. */
static inline uint32_t fsm_failover_budget_ms(uint32_t stored_ms)
{
    return stored_ms != 0 ? stored_ms : FSM_BUDGET_MS;
}

enum { FSM_BACKUP_PERIOD_MAX_S = 3650 * 86400 };

static inline bool fsm_has_store(const struct fsm_cluster *cluster)
{
    return cluster->backup_store[0] != '\0';
}

/* True while only an operator begins a failover: the old master could come back open beside its successor (S1). */
static inline bool fsm_awaits_confirmation(const struct fsm_cluster *cluster)
{
    return cluster->boots_open != 0 && !cluster->is_confirmed;
}

/* True when F1 counts against 'server' as master. MySQL answers OK to its waiting commits on SIGTERM, so an operator
 * has to confirm that its unit ends it by SIGKILL, and does not start it again. */
static inline bool fsm_fences_by_acks(const struct fsm_cluster *cluster, uint8_t server)
{
    return cluster->flavour != FLAVOUR_MYSQL || cluster->servers[server].ends_by_kill;
}

/* True when a failover or a switchover began and did not finish: it may have left the master closed. */
static inline bool fsm_has_unfinished_move(const struct fsm_cluster *cluster)
{
    return cluster->epoch_used > cluster->epoch && cluster->epoch_used != cluster->epoch_undone;
}

/* True when a master with this 'fence_epoch' got a verb of an early failover after all, which may have closed it. */
static inline bool fsm_has_late_verb(const struct fsm_cluster *cluster, uint64_t fence_epoch)
{
    return cluster->epoch_early > cluster->epoch && fence_epoch == cluster->epoch_early;
}

/* True when no other reign than the current one is listed, but for those that were given up. */
static inline bool fsm_has_one_reign(const struct fsm_cluster *cluster)
{
    unsigned n = 0;

    for (uint8_t i = 0; i < cluster->reigns_n; i++) n += !cluster->reigns[i].loss_accepted;
    return n == 1;
}

/* True while the master is in maintenance, and stays master. */
static inline bool fsm_is_in_place(const struct fsm_cluster *cluster)
{
    return cluster->master < FSM_SERVERS_MAX && cluster->servers[cluster->master].window.is_in_place;
}

struct fsm_event {
    uint64_t index; /* Raft index. */
    struct wall time;
    char cluster[FSM_NAME_SIZE]; /* Empty: the group itself. */
    uint64_t epoch;
    char kind[FSM_NAME_SIZE]; /* Stable: "plan.begin", "plan.step", "server.quarantined", "verdict". */
    char text[FSM_EVENT_SIZE]; /* This and the evidence are messages: fsm/phrase.h. */
    char evidence[FSM_EVIDENCE_SIZE];
    char by[FSM_BY_SIZE]; /* As in its command. */
};

struct fsm_dedup {
    uint64_t client; /* 0: slot unused. */
    uint64_t seq;
    uint64_t index; /* At which it was applied. */
    int32_t code;   /* enum fsm_code. */
    uint64_t value; /* result.value at that time. */
};

/* A manager of the group. Only Raft's own configuration counts for votes; this table holds the intended roles (the
 * leader carries them out, one change at a time), and the address and name of each manager. */
struct fsm_member {
    uint64_t id; /* The Raft id. */
    char name[FSM_NAME_SIZE];
    char address[FSM_ADDRESS_SIZE];
    enum fsm_member_role role; /* As the leader last found it in the configuration: JOINING, STANDBY or VOTER. */
    enum fsm_member_role want; /* STANDBY, VOTER or GONE. */
    uint8_t hash[FSM_HASH_SIZE];   /* Of the token that it joined with; zeros: a first member. */
    uint8_t nonce[FSM_NONCE_SIZE]; /* Of the data directory that joined: only that one may repeat its join. */
};

/* An unused permission to join. The secret itself is never in the state. */
struct fsm_token {
    uint64_t id; /* Reserved for the new member. */
    char name[FSM_NAME_SIZE];
    char address[FSM_ADDRESS_SIZE]; /* The member must listen there; empty: anywhere. */
    uint8_t hash[FSM_HASH_SIZE];    /* SHA-256 of the secret. */
    struct wall expires;
};

/* The transactions that only a former master has. */
struct fsm_tail {
    uint32_t size; /* Bytes, as a binary log file; 0: too long to be saved. */
    uint32_t transactions;
    char after[FSM_GTID_SIZE];    /* The position at which its successor began. */
    char until[FSM_GTID_SIZE];    /* The end of its binary log. */
    char obstacle[FSM_TEXT_SIZE]; /* Why they cannot be undone; empty: they can. */
    char doubt[FSM_TEXT_SIZE];    /* Why a client may have received OK for them; empty: none has. */
};

/* A saved tail: fsm/salvage.h. It outlives its cluster, so it has names. Since version 2. */
struct fsm_salvage {
    uint64_t id; /* fsm_token_at() of its first piece. */
    struct wall time;
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    struct fsm_tail tail;
    bool is_undone;
    uint32_t pieces_n;
    char pieces[FSM_PIECES_MAX][FSM_PIECE_SIZE];
};

/* The limits that operators can set: fsm/limits.h. Since version 2. */
enum fsm_limit { LIMIT_CLUSTERS, LIMIT_SERVERS, LIMIT_EVENTS, LIMIT_PLANS, FSM_LIMITS_N };

/* The ends of all channels as places, so that the work for a cluster depends on the size of its ring, and not on that
 * of the group. It is not stored: it follows from the channels, after each command and each snapshot. */
struct fsm_graph {
    uint8_t from[FSM_CLUSTERS_MAX][FSM_CHANNELS_MAX]; /* spec.from of each channel of a cluster. */
    ring_set reads[FSM_CLUSTERS_MAX];                 /* The same as a set. */
    ring_set read_by[FSM_CLUSTERS_MAX];               /* The clusters that are declared to read it, */
    ring_set readers[FSM_CLUSTERS_MAX];               /* and with them those that read it on a detour. */
};
static_assert(FSM_CLUSTERS_MAX == RING_NONE, "a ring_set has a bit for each place");

struct fsm_state {
    uint64_t index; /* Last applied. */
    uint32_t version;       /* The active version of commands and snapshots: fsm/version.h. */
    uint64_t generation;    /* How often the group was recovered from one survivor (fsm/recover.c). */
    uint32_t former_generations_n; /* Of the groups whose clusters it has imported. Since version 3. */
    uint64_t version_since; /* Index of the command that raised it; 0: never raised. */
    struct fsm_cluster clusters[FSM_CLUSTERS_MAX];
    uint8_t last_block; /* No later one has a cluster. */
    struct fsm_graph graph;
    /* A ring for each block: its plans_next is overwritten next, unless that plan is kept (fsm/keep.c). */
    struct fsm_plan plans[FSM_ALL_PLANS_MAX];
    uint32_t plans_next[FSM_BLOCKS_MAX];
    struct fsm_dedup dedup[FSM_DEDUP_MAX];   /* Ring. */
    uint64_t dedup_n;
    uint64_t dedup_floor; /* Raft index of the youngest request id that has left the ring; 0: none has. */
    uint64_t members_next; /* The next unused id; only grows. 0: the first members are not recorded yet. */
    uint8_t members_n;
    struct fsm_member members[FSM_MEMBERS_MAX]; /* By id. */
    uint8_t tokens_n;
    struct fsm_token tokens[FSM_TOKENS_MAX]; /* By id. */
    uint32_t salvages_n;
    struct fsm_salvage salvages[FSM_SALVAGES_MAX]; /* By id. */
    uint32_t limits[FSM_LIMITS_N]; /* As operators have set them; 0: the default. */
    uint32_t events_room; /* For fsm_events_room(). This and the next: since version 2. */
    uint64_t events_base; /* The number of the event that got the first slot when the room last changed. */
    uint64_t events_n;    /* Ever recorded. They are numbered from 0. */
    struct fsm_event events[FSM_EVENTS_CEILING]; /* A ring, for fsm_event_at(). It stays last: fsm_state_size(). */
};

/* Slots in the ring of events. The smallest ring is stored as 0, which version 1 can hold. */
static inline uint32_t fsm_events_room(const struct fsm_state *state)
{
    return state->events_room != 0 ? state->events_room : FSM_EVENTS_MIN;
}

/* The number of the oldest event that is kept; events_n while there is none. It never falls. */
static inline uint64_t fsm_events_first(const struct fsm_state *state)
{
    uint32_t room = fsm_events_room(state);

    return state->events_n - state->events_base > room ? state->events_n - room : state->events_base;
}

static inline uint32_t fsm_event_slot(const struct fsm_state *state, uint64_t number)
{
    return (uint32_t)((number - state->events_base) % fsm_events_room(state));
}

/* The event with a number from fsm_events_first() to events_n - 1. The next command may move it. */
static inline const struct fsm_event *fsm_event_at(const struct fsm_state *state, uint64_t number)
{
    return &state->events[fsm_event_slot(state, number)];
}

/* The number of the oldest kept event of that Raft index or a later one; events_n when there is none. */
uint64_t fsm_events_from(const struct fsm_state *state, uint64_t index);

/* All bytes of the state behind so many are zero. */
static inline size_t fsm_state_size(const struct fsm_state *state)
{
    return offsetof(struct fsm_state, events) + fsm_events_room(state) * sizeof(struct fsm_event);
}

/* The token of a plan that a command at 'index' begins: greater than all earlier tokens, including those of earlier
 * generations of the group, which may have continued beyond this state. */
uint64_t fsm_token_at(const struct fsm_state *state, uint64_t index);

/* Finders; NULL or FSM_SERVER_NONE when there is none. The pointers live as long as 'state'. */
const struct fsm_cluster *fsm_cluster_find(const struct fsm_state *state, const char *name);
uint8_t fsm_cluster_index(const struct fsm_state *state, const struct fsm_cluster *cluster);
uint8_t fsm_server_find(const struct fsm_cluster *cluster, const char *name);
const struct fsm_plan *fsm_plan_find(const struct fsm_state *state, uint64_t token);
/* The running plan of the cluster at that place, or NULL. */
const struct fsm_plan *fsm_plan_running(const struct fsm_state *state, uint8_t cluster);
/* The value that 'last_block' must have. */
uint8_t fsm_find_last_block(const struct fsm_state *state);
void fsm_graph_update(struct fsm_state *state);

/* No cluster has this place, or a later one. */
static inline unsigned fsm_places_end(const struct fsm_state *state)
{
    return state->last_block == FSM_BLOCKS_MAX - 1 ? FSM_CLUSTERS_MAX : (state->last_block + 1u) * FSM_BLOCK_PLACES;
}

/* The same for plans. */
static inline unsigned fsm_plans_end(const struct fsm_state *state)
{
    return (state->last_block + 1u) * FSM_PLANS_MAX;
}

/* Where the FSM_PLANS_MAX slots begin that have the plans of the cluster at that place, among those of others. */
static inline unsigned fsm_plans_begin(uint8_t cluster)
{
    return cluster / (unsigned)FSM_BLOCK_PLACES * FSM_PLANS_MAX;
}

/* The first of these slots. */
static inline const struct fsm_plan *fsm_plans_of(const struct fsm_state *state, uint8_t cluster)
{
    return &state->plans[fsm_plans_begin(cluster)];
}

/* These finders, too, return NULL when there is none. */
const struct fsm_member *fsm_member_find(const struct fsm_state *state, uint64_t id);
const struct fsm_member *fsm_member_named(const struct fsm_state *state, const char *name);
const struct fsm_token *fsm_token_find(const struct fsm_state *state, uint64_t id);
/* True when 'id' belonged to a member that was removed, or was reserved for one that never joined. False for an 'id'
 * that this manager does not know yet. */
bool fsm_member_is_removed(const struct fsm_state *state, uint64_t id);
/* True when F1 proves that 'reign' acknowledges no more: |A|-k+1 of its ackers are in 'revoked' (A3, not under A7). For
 * a lossless reign an acker counts only in the incarnation of the proof, 'started_s' by server, 0: not known (A4); for
 * a given-up one in any, since the loss of its acknowledged writes was accepted. Planner and FSM must both use this
 * function. */
bool fsm_reign_is_revoked(const struct fsm_cluster *cluster, const struct fsm_reign *reign, fsm_set revoked,
                          const uint64_t started_s[FSM_SERVERS_MAX]);
/* In place of a start time: this acker proves its reign after a restart too. Since version 2. */
#define FSM_ANY_INCARNATION UINT64_MAX

/* The ackers of 'reign' whose incarnation is still that of its proof. */
fsm_set fsm_reign_intact(const struct fsm_reign *reign, const uint64_t started_s[FSM_SERVERS_MAX]);
/* Servers that may still acknowledge for a given-up reign of the list or, until OPEN is done, an unproven one of
 * plan->ended_reigns ('plan' may be NULL) and are not in 'revoked': none may become candidate, holder or acker. */
fsm_set fsm_given_up_ackers(const struct fsm_cluster *cluster, const struct fsm_plan *plan, fsm_set revoked);
/* Replicas that a switchover may have attached to its candidate (fsm_reign.is_prepared). */
fsm_set fsm_prepared_ackers(const struct fsm_cluster *cluster);
/* Ackers of former masters that were never seen stopped (fsm/strays.c). */
fsm_set fsm_stray_ackers(const struct fsm_cluster *cluster);
/* True when the plan may continue without its holder, and give up transactions that only the holder has: the candidate
 * itself has all acknowledged writes, because it was the only acker (A4); or loss is accepted. */
bool fsm_holder_is_dispensable(const struct fsm_cluster *cluster, const struct fsm_plan *plan);
/* Why its part in a reign keeps 'server' from being removed, and what to do: a static text, or NULL. Being an acker of
 * the current reign does not count: plans end that. */
const char *fsm_removal_problem(const struct fsm_cluster *cluster, uint8_t server, uint32_t leaving);
/* The same for its maintenance. */
const char *fsm_maintenance_problem(const struct fsm_cluster *cluster, uint8_t server);
/* True when a stop of 'server' that is seen now is to be recorded (fsm/stopped.c). */
bool fsm_stopped_can_begin(const struct fsm_cluster *cluster, uint8_t server);
/* True when A has the backup and k members without 'server', or commits wait for none. */
bool fsm_reign_can_spare(const struct fsm_cluster *cluster, const struct fsm_reign *reign, uint8_t server);
/* The current reign (that of cluster->epoch) in the list of A8, or NULL. */
const struct fsm_reign *fsm_reign_current(const struct fsm_cluster *cluster);
/* True when a failover came as far as opening its candidate, and did not finish. */
bool fsm_reign_is_superseded(const struct fsm_cluster *cluster);
/* The ackers of 'reign' (may be NULL) that commits wait for. None in a reign without acknowledgements (k is 0), and
 * none in an async cluster: its reigns list the backup, which follows first and acknowledges nothing. */
fsm_set fsm_reign_awaited(const struct fsm_cluster *cluster, const struct fsm_reign *reign);

#endif
