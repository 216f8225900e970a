/* Commands: the only way to change the replicated state.
 *
 * PURE. proto/command.h converts them to and from bytes. Every command is total: it is applied or refused, and a
 * refusal is a result with a code, never an error of the log. Every command has a request id; a repeated id gives the
 * first result again (LEADERSHIPLOST means unknown, so proposers repeat); an id that is older than the remembered ones
 * is EXPIRED. */
#ifndef REGENT_FSM_COMMAND_H
#define REGENT_FSM_COMMAND_H

#include "fsm/phrase.h"
#include "fsm/state.h"
#include "lib/base/text.h"

/* Result codes. A refusal changes only the dedup window. */
#define FSM_CODES(X)                                                                                                  \
    X(OK, "applied")                                                                                                  \
    X(NOT_FOUND, "no such cluster, server or plan")                                                                   \
    X(EXISTS, "a cluster of that name exists")                                                                        \
    X(INVALID, "the command does not fit the rules")                                                                  \
    X(BUSY, "another plan runs on the cluster")                                                                       \
    X(STALE, "the state moved on since the command was made")                                                         \
    X(FULL, "a limit is reached")                                                                                     \
    X(UNSAFE, "refused by a safety rule")                                                                             \
    X(UNKNOWN, "this version does not know the command")                                                              \
    X(EXPIRED, "the request is too old: the managers no longer know whether it was applied")

enum fsm_code {
#define X(id, text) FSM_##id,
    FSM_CODES(X)
#undef X
    FSM_CODES_N
};

const char *fsm_code_name(enum fsm_code code); /* "ok", "not_found", ... */
const char *fsm_code_text(enum fsm_code code);

struct fsm_request_id {
    uint64_t client; /* Random, non-zero, one a process. */
    uint64_t seq;    /* Grows with each command of that client. */
    uint64_t since;  /* An index that was committed when the id was made, before its first attempt; the same in all
                        attempts. The higher the better: see fsm_dedup_is_expired(). */
};

enum fsm_command_kind {
    CMD_NONE = 0,
    CMD_CLUSTER_SET = 1,  /* Declare a cluster, or change a declaration. */
    CMD_SERVER_STATE = 2, /* Quarantine a server, or clear it. */
    CMD_PLAN_BEGIN = 3,
    CMD_PLAN_STEP = 4, /* Ends the current step and is the intent of the next. */
    CMD_PLAN_END = 5,  /* Failed or aborted. */
    CMD_CLUSTER_PAUSE = 6,
    CMD_EVENT = 7, /* An event to remember; it changes nothing else. */
    CMD_REIGN_PROOF = 8, /* A7: the current reign is no longer proven lossless, or is again. */
    CMD_MEMBER = 9,      /* Changes the table of members. */
    CMD_TOKEN = 10,      /* Reserves an id for a new member. */
    CMD_VERSION = 11,    /* Raises the active version: fsm/version.h. */
    CMD_DIGEST = 12,     /* The digest of a majority's states at an index: manager/group/agreement.h. */
    CMD_RECOVERED = 13,  /* The group was recovered from one survivor: fsm/recover.c. */
    CMD_CLUSTER_REMOVE = 14, /* The group stops managing a cluster. Since version 2. */
    CMD_SALVAGE = 15,        /* A piece of the transactions that only a former master has. Since version 2. */
    CMD_CLUSTER_CONFIRM = 18, /* An operator vouches for the servers' option files. Since version 2. */
    CMD_SERVER_CHANGE = 20,  /* Adds, renames, moves or removes one server. Since version 2. */
    CMD_MAINTENANCE = 21,    /* Changes a window of maintenance. Since version 2. */
    CMD_ACK = 22,            /* An operator releases the brake after too many failovers. Since version 2. */
    CMD_CHANNELS = 23,       /* Declares channels between clusters, or changes them. Since version 2. */
    CMD_RING = 24,           /* A cluster leaves its ring or returns; a channel is removed. Since version 2. */
    CMD_JOB = 25,            /* Begins, advances or ends the job of a server's agent. Since version 2. */
    CMD_LEASE = 27,          /* Changes the lease of a master. Since version 2. */
    CMD_LIMITS = 28,         /* Changes limits of the group: fsm/limits.h. Since version 2. */
    CMD_VERIFY = 35,         /* Begins or ends a comparison of the servers' data. Since version 2. */
    CMD_DOUBT = 36,          /* Changes what is known about the data of one server. Since version 3. */
    CMD_STOPPED = 37,        /* An operator has stopped a replica, or started it again. Since version 3. */
    CMD_ROLL = 38,           /* Begins, advances or ends a rolling restart. Since version 3. */
    CMD_OPTIONS = 40,        /* Begins or advances a change of the servers' options. Since version 3. */
    CMD_WATCH = 41,          /* News of a cluster that is only watched, or the end of that. Since version 3. */
};

struct fsm_cluster_spec { /* The content of a cluster file. */
#define SETTING(type, member, ...) typeof(type) member;
#define SETTING_PART(...)
#include "fsm/settings.h"
    bool untested_version; /* From the command line, so a later declaration does not take it back. Since version 2. */
    bool watch_only;       /* Likewise; only for a new cluster. Since version 3. */
    /* From an export, for a new cluster: what the group that had it may have left on its servers. Since version 3. */
    uint32_t former_generations_n;
    uint32_t former_epoch;
    struct fsm_fence_policy fence;
    struct fsm_verify_spec verify_spec;
    uint8_t servers_n;
    struct fsm_server_spec {
        char name[FSM_NAME_SIZE];
        char address[FSM_ADDRESS_SIZE];
        enum fsm_role role;
#define SETTING(type, member, ...) typeof(type) member;
#include "fsm/server_settings.h"
    } servers[FSM_SERVERS_MAX];
    struct fsm_nodes nodes;
};

/* These copy and compare what fsm/settings.h lists. */
void fsm_settings_set(struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec);
void fsm_settings_get(const struct fsm_cluster *cluster, struct fsm_cluster_spec *spec);
bool fsm_settings_equal(const struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec);
/* These copy name, address and declared role, and what fsm/server_settings.h lists. */
void fsm_server_settings_set(struct fsm_server *server, const struct fsm_server_spec *spec);
void fsm_server_settings_get(const struct fsm_server *server, struct fsm_server_spec *spec);
/* Compares all of that but the role. */
bool fsm_server_settings_equal(const struct fsm_server *server, const struct fsm_server_spec *spec);

/* False: 'why' names the node and its problem. */
bool fsm_nodes_are_valid(const struct fsm_nodes *nodes, struct text *why);

/* Why the cluster cannot have its 'acks_n': a static text that completes "expected ...", or NULL. */
const char *fsm_spec_acks_problem(const struct fsm_cluster_spec *spec);

/* True for an absolute path, and for remote:path. A remote with options is refused: they may be secrets or programs. */
bool fsm_store_is_valid(const char *store);

struct fsm_cmd_cluster_set {
    struct fsm_cluster_spec spec;
    bool create; /* True: refuse if it exists (add). False: refuse if it does not and change it (apply). */
};

struct fsm_cmd_server_state {
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    enum fsm_server_state state;
    char reason[FSM_TEXT_SIZE];
};

/* ENROL: declares a new server, examines a waiting one again, takes a rebuilt one, or cancels a removal. LEAVE begins a
 * removal, DROP ends it. */
#define FSM_SERVER_ACTS(X) X(ENROL, enrol) X(RENAME, rename) X(MOVE, move) X(LEAVE, leave) X(DROP, drop)
#define FSM_ENUM_ITEM_fsm_server_act(id, text) SERVER_ACT_##id,
FSM_ENUM(fsm_server_act, FSM_SERVER_ACTS);

struct fsm_cmd_server_change {
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    enum fsm_server_act act;
    char to[FSM_ADDRESS_SIZE]; /* RENAME: the new name. MOVE, and ENROL of a new server: the address. */
    uint32_t server_id;        /* ENROL: of a server that the leader found rebuilt; else 0. */
    uint32_t leaving;          /* LEAVE: FSM_LEAVE_*. */
    char zone[FSM_NAME_SIZE];  /* ENROL of a new server, as the next. Since version 3. */
    enum fsm_promotion promote;
};

/* Operators propose ON and OFF, the leader the others: fsm/maintenance.c. */
#define FSM_MAINTENANCE_ACTS(X) X(ON, on) X(GRANT, grant) X(COUNT, count) X(OFF, off) X(BACK, back)
#define FSM_ENUM_ITEM_fsm_maintenance_act(id, text) MAINTENANCE_##id,
FSM_ENUM(fsm_maintenance_act, FSM_MAINTENANCE_ACTS);

/* Result value: 1 when a window has ended. */
struct fsm_cmd_maintenance {
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE]; /* Empty: the whole cluster. */
    enum fsm_maintenance_act act;
    uint32_t for_s;                /* ON */
    bool is_in_place, may_degrade; /* ON: as in struct fsm_window. OFF in place: a stop by hand stays. */
    char reason[FSM_REASON_SIZE];  /* ON, OFF */
    uint64_t counted;              /* ON, COUNT: cluster->counted, */
    uint64_t passed_ms;            /* and how long the proposer has known it, by its monotonic clock. */
};

/* JUDGE: an incident begins, or gets another opinion. SETTLE: this master works, which ends an incident. */
#define FSM_WATCH_ACTS(X) X(JUDGE, judge) X(SETTLE, settle) X(MANAGE, manage)
#define FSM_ENUM_ITEM_fsm_watch_act(id, text) WATCH_##id,
FSM_ENUM(fsm_watch_act, FSM_WATCH_ACTS);

/* A format that takes the name of the cluster twice. */
#define FSM_ONLY_WATCHED "%s is only watched, so Regent changes nothing there until: regent cluster manage %s"

struct fsm_cmd_watch {
    char cluster[FSM_NAME_SIZE];
    enum fsm_watch_act act;
    uint64_t changed;       /* Must be that of the cluster's watch, else STALE. */
    uint8_t master, backup; /* SETTLE, as the next. */
    struct fsm_baseline baseline;
    struct fsm_opinion opinion; /* SETTLE: its end; with a choice, also an incident that was not recorded yet. */
    char evidence[FSM_EVIDENCE_SIZE];
};

struct fsm_cmd_stopped {
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    enum fsm_thread thread; /* None: it was started again. */
};

/* BEGIN also resumes. CANCEL lets a running one end when no server is down, and gives a halted one up. */
#define FSM_ROLL_ACTS(X) X(BEGIN, begin) X(ADVANCE, advance) X(END, end) X(CANCEL, cancel)
#define FSM_ENUM_ITEM_fsm_roll_act(id, text) ROLL_ACT_##id,
FSM_ENUM(fsm_roll_act, FSM_ROLL_ACTS);

/* Result value: the roll's id. */
struct fsm_cmd_roll {
    char cluster[FSM_NAME_SIZE];
    enum fsm_roll_act act;
    struct fsm_roll_options options; /* BEGIN, as the next two. */
    bool is_anew;                    /* A halted one is not resumed. */
    fsm_set skipped;                 /* These need no restart. */
    uint64_t token;                  /* ADVANCE, END: the roll must still have it, else STALE. */
    char server[FSM_NAME_SIZE];      /* ADVANCE, as the next. */
    enum fsm_roll_step step;
    enum fsm_plan_state state;    /* END. CANCEL: ABORTED if it is not to be resumed. */
    char text[2 * FSM_TEXT_SIZE]; /* ADVANCE: a warning. END, CANCEL: why. */
};

/* Result value: the id of the change. */
struct fsm_cmd_options {
    char cluster[FSM_NAME_SIZE];
    uint64_t token;             /* The cluster's last change must still have it, else STALE. */
    enum fsm_options_step step; /* The next one. None: a change begins, with the next two. */
    char wanted[FSM_OPTIONS_SIZE];
    struct fsm_roll_options roll;
    char server[FSM_NAME_SIZE];  /* SET: whose turn it is. */
    char why[2 * FSM_TEXT_SIZE]; /* UNDO */
};

/* CONFIRM: the agent has read the server's unit, as an operator does for CLUSTER_CONFIRM.
 * VIP, NO_VIP: whether the agents of its cluster report a virtual IP. KNOW, FORGET: set fsm_server.agent. These four
 * since version 3. */
#define FSM_JOB_ACTS(X)                                                                                               \
    X(BEGIN, begin) X(ADVANCE, advance) X(END, end) X(CONFIRM, confirm) X(VIP, vip) X(NO_VIP, no_vip)                 \
    X(KNOW, know) X(FORGET, forget)
#define FSM_ENUM_ITEM_fsm_job_act(id, text) JOB_ACT_##id,
FSM_ENUM(fsm_job_act, FSM_JOB_ACTS);

/* The fields mean what they do in struct fsm_job. Result value: the job's id. */
struct fsm_cmd_job {
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    enum fsm_job_act act;
    uint64_t token;            /* The server's job must still have it, else STALE. */
    enum fsm_job_kind kind;    /* BEGIN */
    enum fsm_job_step step;    /* ADVANCE */
    enum fsm_plan_state state; /* END */
    uint32_t flags, server_id, delay_s;
    char peer[FSM_NAME_SIZE];
    char peer_site[FSM_NAME_SIZE];
    char backup[FSM_NAME_SIZE];
    char text[FSM_TEXT_SIZE];
    struct fsm_target restore_to;
};

/* FOUND: the differences are recorded before a repair changes a row (S5). */
#define FSM_VERIFY_ACTS(X) X(BEGIN, begin) X(FOUND, found) X(END, end) X(CANCEL, cancel)
#define FSM_ENUM_ITEM_fsm_verify_act(id, text) VERIFY_ACT_##id,
FSM_ENUM(fsm_verify_act, FSM_VERIFY_ACTS);

/* The fields mean what they do in struct fsm_verify. Result value: its id. */
struct fsm_cmd_verify {
    char cluster[FSM_NAME_SIZE];
    char channel[FSM_NAME_SIZE]; /* That leads to it; empty: its replicas are compared. Since version 3. */
    enum fsm_verify_act act;
    bool is_scheduled, repairs; /* BEGIN */
    char table[FSM_TEXT_SIZE];  /* BEGIN */
    uint64_t id, epoch;         /* FOUND and END, as the rest. STALE when the cluster has others. */
    enum fsm_verify_state state;
    char text[FSM_TEXT_SIZE];
    char report[FSM_REPORT_SIZE];
    uint8_t servers_n; /* Those about which there is news. */
    struct fsm_server_difference {
        char name[FSM_NAME_SIZE];
        struct fsm_difference difference;
    } servers[FSM_SERVERS_MAX];
};

/* START: a new incarnation was read. RELAX: one was read with settings that are not durable. RESULT: of a check. TRUST:
 * an operator vouches for the data. REBUILT: a server that was being rebuilt replicates again. These two also end
 * its quarantine. ERROR: its applier has stopped at a difference. SOURCE: as DOUBT_BY_SOURCE. */
#define FSM_DOUBT_ACTS(X)                                                                                             \
    X(START, start) X(RELAX, relax) X(RESULT, result) X(TRUST, trust) X(REBUILT, rebuilt) X(ERROR, error)            \
    X(SOURCE, source)
#define FSM_ENUM_ITEM_fsm_doubt_act(id, text) DOUBT_ACT_##id,
FSM_ENUM(fsm_doubt_act, FSM_DOUBT_ACTS);

#define FSM_CHECKS(X)                                                                                                 \
    X(FLUSH, flush)       /* its settings are durable again: its logs are flushed */                                 \
    X(SHUTDOWN, shutdown) /* its run that was not durable has ended with a shutdown */                               \
    X(ACCESS, access)     /* its tables and the master's can be read */                                              \
    X(PART, part)         /* what its causes may have changed is the same as on the master */                        \
    X(ALL, all)           /* all tables are */
#define FSM_ENUM_ITEM_fsm_check(id, text) CHECK_##id,
FSM_ENUM(fsm_check, FSM_CHECKS);

/* IMPOSSIBLE: it cannot be shown, and another try would not help. NOT_BEGUN: likewise, and no table was even read. */
#define FSM_OUTCOMES(X)                                                                                               \
    X(PASSED, passed) X(DIFFERS, differs) X(IMPOSSIBLE, impossible) X(NOT_BEGUN, not_begun) X(RETRY, retry)
#define FSM_ENUM_ITEM_fsm_outcome(id, text) OUTCOME_##id,
FSM_ENUM(fsm_outcome, FSM_OUTCOMES);

struct fsm_cmd_doubt {
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    enum fsm_doubt_act act;
    uint64_t id;    /* START, RELAX, FLUSH, SHUTDOWN: the incarnation. Other checks: the doubt's, else STALE. */
    uint64_t epoch; /* RESULT, as the rest. */
    enum fsm_check check;
    enum fsm_outcome outcome;
    char table[FSM_TEXT_SIZE]; /* As in struct fsm_difference. */
    char text[FSM_TEXT_SIZE];  /* Also of TRUST and REBUILT. */
};

/* Result value: 1 when the brake was set. */
struct fsm_cmd_ack {
    char cluster[FSM_NAME_SIZE];
};

enum { FSM_CHANNEL_SPECS_MAX = 32 };

struct fsm_cmd_channels { /* The content of a channel file. */
    bool create; /* True: refuse a name that exists (add). False: change that channel (apply). */
    uint8_t specs_n;
    struct fsm_channel_spec specs[FSM_CHANNEL_SPECS_MAX];
};

/* MOVE: the cluster's absence changes from 'was' to 'absence'. IDENTIFY: server 'name' has 'uuid'. REMOVE: channel
 * 'name' is to go. Since version 3, BOUND: channel 'name' has got at most 'position'. OPEN, SILENT: the lost cluster
 * takes writes; it no longer does. EVENTS: it has these 'foreign_events'. FORK: it, or its server 'name', is to be
 * checked against 'due'. DIVERGE: it has failed that check. FETCH: the candidate of its failover may read cluster
 * 'name'; without a name, that link is dropped. LIFT: its fork moves to fsm_fork_find_continuation(). */
#define FSM_RING_ACTS(X)                                                                                              \
    X(MOVE, move) X(IDENTIFY, identify) X(REMOVE, remove) X(BOUND, bound) X(OPEN, open) X(SILENT, silent)             \
    X(EVENTS, events) X(FORK, fork) X(DIVERGE, diverge) X(FETCH, fetch) X(LIFT, lift)
#define FSM_ENUM_ITEM_fsm_ring_act(id, text) RING_ACT_##id,
FSM_ENUM(fsm_ring_act, FSM_RING_ACTS);

/* An operator's choice for the transactions that a returning cluster had not sent. */
enum fsm_policy { POLICY_HOLD = 0, POLICY_MERGE, POLICY_DISCARD, fsm_policy_count };

struct fsm_cmd_ring {
    enum fsm_ring_act act;
    char cluster[FSM_NAME_SIZE]; /* REMOVE: unused. */
    char name[FSM_NAME_SIZE];
    char uuid[FSM_UUID_SIZE];
    enum fsm_absence was, absence;
    bool may_drop, may_mix; /* As in struct fsm_ring. */
    char due[FSM_GTID_SIZE]; /* Likewise. */
    char position[FSM_GTID_SIZE]; /* BOUND: fsm_channel.at_most. MOVE: fsm_ring.before. */
    uint64_t channel_epoch;       /* BOUND: refused as STALE if it has moved. */
    char foreign_events[FSM_EVENT_KEYS_SIZE];
    char evidence[FSM_EVIDENCE_SIZE];
};

struct fsm_cmd_plan_begin {
    char cluster[FSM_NAME_SIZE];
    enum fsm_plan_kind kind;
    uint64_t epoch; /* Expected current epoch: refused as STALE if it moved. */
    uint64_t removals; /* Likewise: after a removal the places below would mean other servers. Since version 2. */
    uint8_t from;
    uint8_t to;    /* FAILOVER, ENROL: proposed master. CLOSE: unused. FOLLOW: the master. */
    uint8_t acker; /* Proposed acker of the reign to come. FOLLOW, ADMIT: 'from' as a member of A, or NONE. */
    fsm_set partners; /* This and k: as in struct fsm_plan. Since version 2. */
    uint8_t k;
    bool accept_loss;
    bool by_operator;
    bool is_early;         /* As in struct fsm_plan. Since version 3. */
    uint32_t kill_after_s; /* SWITCHOVER. Since version 2. */
    uint32_t former_epoch; /* ENROL: the highest that its servers remember. Since version 3. */
    struct fsm_link link;  /* LINK, ROUTE. Since version 2. */
    char site[FSM_NAME_SIZE]; /* As in struct fsm_plan. Since version 3. */
    char verdict[FSM_NAME_SIZE];
    char evidence[FSM_EVIDENCE_SIZE];
};

/* Ends plan->step and moves to 'next'. The fields below 'next' are the findings of the ended step; each step uses
 * those that concern it, and fsm_apply() checks the rule that the step upholds. */
struct fsm_cmd_plan_step {
    uint64_t token;
    enum fsm_step done; /* Must equal the plan's step, else STALE. */
    enum fsm_step next;
    fsm_set revoked;        /* End of REVOKE. End of REPOINT, or while it lasts: those that follow 'to' with their flag
                               off; they leave A once k others have received the position read after that (A2).
                               FOLLOW: 'from' at most, which then follows as a plain replica. */
    enum fsm_fence fence;   /* End of REVOKE. */
    uint8_t to;             /* End of REVOKE: the choice of A4. */
    uint8_t holder;         /* End of REVOKE: source of what 'to' lacks; NONE if it lacks nothing. */
    uint8_t acker;          /* End of REVOKE (and whenever ESTABLISH is entered or repeated with another acker). */
    fsm_set partners;       /* FAILOVER: with 'acker', for ESTABLISH. Since version 2. */
    char target[FSM_GTID_SIZE]; /* End of REVOKE. End of VERIFY: "lossless since". */
    struct fsm_finding found[FSM_SERVERS_MAX]; /* End of REVOKE. */
    char identity[FSM_SERVERS_MAX][FSM_NAME_SIZE]; /* End of PREPARE; empty: not enrolled. */
    uint32_t server_id[FSM_SERVERS_MAX];           /* End of PREPARE. */
    fsm_set boots_open;                            /* End of PREPARE of an enrolment. Since version 2. */
    fsm_set flagged; /* Likewise: enrolled replicas that may acknowledge. Since version 3. */
    uint64_t started_s[FSM_SERVERS_MAX]; /* Incarnations. End of REVOKE: of those found. End of VERIFY, of ESTABLISH: of
                                            the new reign's master and ackers; without those of its master and of
                                            plan->acker it is not lossless. OPEN back to ESTABLISH: of the new
                                            acker. 0: not known. */
    uint64_t no_tx;                      /* End of VERIFY, of ESTABLISH: the master's counter. */
    struct fsm_route route;              /* ROUTE. End of REVOKE: has, has_at. Of REPOINT: until. Since version 2. */
    char donor[FSM_NAME_SIZE];           /* SITE_FAILOVER: the other standby that has the target. Since version 3. */
    char coordinates[FSM_COORDINATES_SIZE]; /* Before OPEN: as in struct fsm_plan. Since version 3. */
    fsm_set set_aside; /* Servers that the step leaves behind: they become QUARANTINED with 'reason'. */
    char reason[FSM_TEXT_SIZE];
    char evidence[FSM_EVIDENCE_SIZE];
};

struct fsm_cmd_plan_end {
    uint64_t token;
    enum fsm_plan_state state; /* FAILED or ABORTED. */
    bool by_operator;
    char reason[FSM_TEXT_SIZE];
};

struct fsm_cmd_cluster_remove {
    char cluster[FSM_NAME_SIZE];
};

struct fsm_cmd_cluster_confirm {
    char cluster[FSM_NAME_SIZE];
};

struct fsm_cmd_cluster_pause {
    char cluster[FSM_NAME_SIZE];
    bool paused;
};

struct fsm_cmd_event {
    char cluster[FSM_NAME_SIZE];
    char kind[FSM_NAME_SIZE];
    char text[FSM_TEXT_SIZE];
    char evidence[FSM_EVIDENCE_SIZE];
};

/* Withdraws the proof of the current reign, or restores it. BUSY while a plan of kind ENROL or FAILOVER runs.
 * Restoring: refused (UNSAFE) when the cluster is async or has no acker; needs 'since' and the incarnations of the
 * master and of every acker, or of k ackers where k is above 1.
 * Withdrawing: needs a reason; incarnations of 0 and a no_tx of 0 keep those of the last proof.
 * Event "reign.proven" or "reign.unproven"; none when a withdrawn proof is withdrawn again.
 * A7, S2: every window in which a write may be lost is opened by a committed command. */
struct fsm_cmd_reign_proof {
    char cluster[FSM_NAME_SIZE];
    uint64_t epoch;            /* Of the current reign; another one: STALE. */
    bool lossless;
    char since[FSM_GTID_SIZE]; /* When lossless: position that k ackers have received. */
    uint64_t started_s[FSM_SERVERS_MAX];
    uint64_t no_tx;
    char reason[FSM_TEXT_SIZE]; /* When not: the evidence, and its server. */
};

/* FIRST: 'members', of a group without a table. JOIN: the holder of token 'id' with its 'name', 'address', 'hash' and
 * 'nonce' becomes a member; 'role' is its intended role (STANDBY or VOTER); a repetition by the same data directory is
 * OK again. WANT: an operator (or the leader, for a new member that caught up) wants 'role': STANDBY, VOTER, GONE.
 * KEEP: the leader withdraws a WANT that it cannot carry out, with 'reason'. IS: the leader found 'role' in Raft's
 * configuration; GONE deletes a row whose want is GONE. MOVE: listens at 'address' from now on. REVOKE: the unused
 * token of 'name' is void; its id, the result's value, is never used again. */
#define FSM_MEMBER_ACTS(X)                                                                                            \
    X(FIRST, first) X(JOIN, join) X(WANT, want) X(KEEP, keep) X(IS, is) X(MOVE, move)                     \
    X(REVOKE, revoke)
#define FSM_ENUM_ITEM_fsm_member_act(id, text) MEMBER_ACT_##id,
FSM_ENUM(fsm_member_act, FSM_MEMBER_ACTS);

struct fsm_cmd_member {
    enum fsm_member_act act;
    uint64_t id;
    enum fsm_member_role role;
    char name[FSM_NAME_SIZE];
    char address[FSM_ADDRESS_SIZE];
    uint8_t hash[FSM_HASH_SIZE];
    uint8_t nonce[FSM_NONCE_SIZE];
    char reason[FSM_TEXT_SIZE];
    uint8_t members_n; /* FIRST. */
    struct fsm_first_member {
        uint64_t id;
        char name[FSM_NAME_SIZE];
        char address[FSM_ADDRESS_SIZE];
    } members[FSM_MEMBERS_MAX];
};

/* Result value: the reserved id. An unused token of the same name is void from then on. */
struct fsm_cmd_token {
    char name[FSM_NAME_SIZE];
    char address[FSM_ADDRESS_SIZE]; /* May be empty. */
    uint8_t hash[FSM_HASH_SIZE];
    struct wall expires;
};

struct fsm_cmd_version {
    uint32_t from; /* Must be the active one, else STALE. */
    uint32_t to;   /* Greater. */
};

/* Changes nothing here: each manager compares it with its own (manager/group/agreement.h). */
struct fsm_cmd_digest {
    uint64_t index; /* Before this command. */
    uint8_t digest[FSM_HASH_SIZE];
};

struct fsm_cmd_recovered {
    uint64_t survivor;   /* The one member that is left. */
    uint64_t group_id;   /* The new one; for the event. */
    uint64_t generation; /* One more than the state's, else STALE. */
};

#define FSM_LEASE_ACTS(X) X(ASK, ask) X(HOLD, hold) X(END, end) X(DROP, drop)
#define FSM_ENUM_ITEM_fsm_lease_act(id, text) LEASE_ACT_##id,
FSM_ENUM(fsm_lease_act, FSM_LEASE_ACTS);

struct fsm_cmd_lease {
    char cluster[FSM_NAME_SIZE];
    enum fsm_lease_act act;
    uint64_t epoch, token;           /* Must be those of the cluster and its lease, else STALE. */
    uint64_t removals;               /* ASK: likewise. */
    uint64_t ports[FSM_SERVERS_MAX]; /* ASK: as in struct fsm_lease. */
};

struct fsm_cmd_salvage {
    uint64_t token; /* Of a plan REJOIN or DISCARD at step PREPARE. */
    struct fsm_tail tail;
    uint32_t number; /* Of the piece; 0 begins a salvage. */
    char piece[FSM_PIECE_SIZE];
};

#define FSM_LIMIT_DEFAULT UINT32_MAX

/* Without any value it only gives the events the room that their default asks for. */
struct fsm_cmd_limits {
    uint32_t values[FSM_LIMITS_N]; /* 0: it stays. FSM_LIMIT_DEFAULT: it is no longer set. */
};

struct fsm_command {
    struct fsm_request_id id;
    struct wall time; /* Proposer's wall clock: the FSM reads no clock. */
    uint32_t version; /* Needed to understand the command; 0: what fsm_command_needs() says. */
    char by[FSM_BY_SIZE]; /* The operator: "api:anna", "certificate:ops login:anna". Empty: Regent itself. */
    enum fsm_command_kind kind;
    union {
        struct fsm_cmd_cluster_set cluster_set;
        struct fsm_cmd_server_state server_state;
        struct fsm_cmd_server_change server_change;
        struct fsm_cmd_maintenance maintenance;
        struct fsm_cmd_ack ack;
        struct fsm_cmd_job job;
        struct fsm_cmd_lease lease;
        struct fsm_cmd_verify verify;
        struct fsm_cmd_doubt doubt;
        struct fsm_cmd_stopped stopped;
        struct fsm_cmd_watch watch;
        struct fsm_cmd_roll roll;
        struct fsm_cmd_options options;
        struct fsm_cmd_channels channels;
        struct fsm_cmd_ring ring;
        struct fsm_cmd_plan_begin plan_begin;
        struct fsm_cmd_plan_step plan_step;
        struct fsm_cmd_plan_end plan_end;
        struct fsm_cmd_cluster_pause cluster_pause;
        struct fsm_cmd_cluster_remove cluster_remove;
        struct fsm_cmd_cluster_confirm cluster_confirm;
        struct fsm_cmd_event event;
        struct fsm_cmd_reign_proof reign_proof;
        struct fsm_cmd_member member;
        struct fsm_cmd_token token;
        struct fsm_cmd_version version;
        struct fsm_cmd_digest digest;
        struct fsm_cmd_recovered recovered;
        struct fsm_cmd_salvage salvage;
        struct fsm_cmd_limits limits;
    } u;
};

/* The first version that has the command's kind and all of its fields; 0 for a kind that this program does not know. */
uint32_t fsm_command_needs(const struct fsm_command *command);
/* The first version that has the kind; 0: this program does not know it. */
uint32_t fsm_kind_needs(uint32_t kind);

struct fsm_result {
    enum fsm_code code;
    uint64_t index;           /* At which the command was (first) applied. */
    uint64_t value;           /* PLAN_BEGIN: the plan's token. TOKEN, JOIN: the member's id. */
    bool repeated;            /* The id was seen before: nothing was applied now. */
    char text[FSM_TEXT_SIZE]; /* For an operator, when refused or without effect. Empty when repeated. */
    uint32_t dropped_events_n, dropped_plans_n; /* By LIMITS. No part of the state, so 0 when repeated. */
};

#endif
