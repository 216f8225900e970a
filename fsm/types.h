/* The sizes, enums and sets of which the replicated state (fsm/state.h) is made. PURE. */
#ifndef REGENT_FSM_TYPES_H
#define REGENT_FSM_TYPES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/mtime.h"
#include "lib/base/must.h"
#include "lib/base/text.h"

enum {
    FSM_CLUSTERS_MAX = 255, /* A cluster's place is a byte, and 255 stands for none. */
    /* Places come in blocks, each with its own plans, so that the work for one cluster does not grow with the group.
     * Version 1 has only the first block. */
    FSM_BLOCK_PLACES = 64,
    FSM_BLOCKS_MAX = 4,
    FSM_SERVERS_MAX = 16,   /* Servers of one cluster. */
    FSM_ACKS_MAX = 7,       /* Acknowledgements that a commit waits for: k. */
    FSM_REIGNS_MAX = 4,     /* Reigns of one cluster that may still acknowledge (A8). */
    FSM_EVENTS_MIN = 1024,  /* Youngest events kept: at least, and in version 1, */
    FSM_EVENTS_CEILING = 16384, /* and at most. */
    FSM_PLANS_MAX = 128,    /* Youngest plans kept of each block (ended ones as history). */
    FSM_ALL_PLANS_MAX = FSM_BLOCKS_MAX * FSM_PLANS_MAX,
    FSM_DEDUP_MAX = 2048,   /* Youngest request ids kept. */
    FSM_NAME_SIZE = 64,
    FSM_ADDRESS_SIZE = 128, /* host:port */
    FSM_TEXT_SIZE = 256,    /* Reasons. */
    FSM_EVENT_SIZE = 320,   /* The text of an event: codes may be longer than their words. */
    FSM_GTID_SIZE = 512,
    FSM_EVIDENCE_SIZE = 1536,
    FSM_BY_SIZE = 120,
    FSM_COORDINATES_SIZE = 128, /* A place in a binary log, as FILE:POSITION. */
    FSM_PATH_SIZE = 256,
    FSM_FILTERS_SIZE = 160,
    FSM_OPTIONS_SIZE = 2048, /* All options that a cluster declares for its servers. */
    FSM_MEMBERS_MAX = 7,    /* Managers of the group, of every role. */
    FSM_TOKENS_MAX = 16,    /* Unused tokens kept. */
    FSM_HASH_SIZE = 32,     /* SHA-256. */
    FSM_NONCE_SIZE = 16,
    FSM_GENERATIONS_MAX = 1000, /* Times that a group can be recovered from one survivor. */
    FSM_SALVAGES_MAX = 32,        /* Youngest salvages kept, */
    FSM_SALVAGES_BYTES = 4 << 20, /* with so many bytes together. */
    FSM_PIECES_MAX = 32,          /* Pieces of one salvage, */
    FSM_PIECE_BYTES = 32 << 10,   /* each of so many bytes, but for the last. */
    FSM_PIECE_SIZE = 128,         /* Of a field with a piece as base64, or with its name (lib/longtext.h). */
    FSM_CHANNELS_MAX = 4,         /* Channels from other clusters into one cluster. */
    FSM_UUID_SIZE = 37,
    FSM_EVENT_KEYS_SIZE = 1152,   /* 128 scheduled events, each as a hash of its name: "1A2B3C4D,...". */
    FSM_SQL_NODE_IDS_MAX = 2 * FSM_SERVERS_MAX, /* Of one NDB cluster, with those that were removed. */
    FSM_NODES_MAX = 64,           /* Data and management nodes of one NDB cluster. */
    FSM_NODE_ID_MAX = 255,
};

/* Tokens of generation g are below (g + 1) times this: fsm_token_at(). */
#define FSM_TOKEN_STEP (UINT64_C(1) << 44)

#define FSM_SERVER_NONE ((uint8_t)0xff)

/* Each enum comes from one list, so that name, text and parse agree. NONE is 0 and never valid in state. */
#define FSM_FLAVOURS(X) X(MARIADB, mariadb) X(MYSQL, mysql) X(NDB, ndb)
#define FSM_DURABILITIES(X) X(LOSSLESS, lossless) X(PREFER_LOSSLESS, prefer-lossless) X(ASYNC, async)
/* SQL: every server of an NDB cluster. Since version 2. */
#define FSM_ROLES(X) X(MASTER, master) X(BACKUP, backup) X(REPLICA, replica) X(SQL, sql)
#define FSM_NODE_ROLES(X) X(DATA, data) X(MANAGEMENT, management)

/* NEW: declared, not yet enrolled, never written to. MEMBER: enrolled and trusted. QUARANTINED: never chosen; its
 * receiver is stopped when it is an acker of a listed reign (A8), it is closed when it is open, else it is not touched;
 * 'reason' says why and what to do. */
#define FSM_SERVER_STATES(X) X(NEW, new) X(MEMBER, member) X(QUARANTINED, quarantined)

/* ENROL: adopt a running cluster. FAILOVER: replace the master. CLOSE: make a server that another reign has
 * replaced read-only (it came back open). FOLLOW: make a member receive from the master again. DEGRADE: let the master
 * continue without an acker. PROTECT: let commits wait for an acker again. ADMIT: make a new server a member. REJOIN:
 * make a former master a replica. ATTACH: make another replica the backup. DETACH: take a former acker out of A.
 * ACCOUNT: give a replica its own replication account. SHAPE: move a replica between master and backup.
 * TUNE: correct a setting of a member. REOPEN: open a restarted master in its epoch.
 * SWITCHOVER: a working master hands over. ADOPT: a server that was promoted by hand becomes master.
 * COUNT: change how many acknowledgements a commit waits for. LINK: give a channel between clusters another source.
 * DISCARD: undo what a lost cluster had not sent. NDB clusters have only the next two kinds. ENLIST: an SQL node
 * becomes a member, or writes a pulse. ROUTE: as LINK. HALT: stop a crashed server that cannot be compared.
 * NEUTRALISE: judge the errant transactions of a replica. SITE_SWITCHOVER, SITE_FAILOVER: fsm/site_move.h. */
#define FSM_PLAN_KINDS(X)                                                                                             \
    X(ENROL, enrol) X(FAILOVER, failover) X(CLOSE, close) X(FOLLOW, follow) X(DEGRADE, degrade) X(PROTECT, protect) \
    X(ADMIT, admit) X(REJOIN, rejoin) X(ATTACH, attach) X(DETACH, detach) X(ACCOUNT, account) X(SHAPE, shape)         \
    X(TUNE, tune) X(REOPEN, reopen) X(SWITCHOVER, switchover) X(ADOPT, adopt) X(COUNT, count) X(LINK, link)           \
    X(DISCARD, discard) X(ENLIST, enlist) X(ROUTE, route) X(HALT, halt) X(NEUTRALISE, neutralise)                     \
    X(SITE_SWITCHOVER, site_switchover) X(SITE_FAILOVER, site_failover)

/* Steps of all kinds of plan, in the order in which a plan walks through those that it has.
 * ENROL: PREPARE, VERIFY, DONE.  FAILOVER: REVOKE, APPLY, [CATCH_UP], PROMOTE, ESTABLISH, OPEN, REPOINT, DONE.
 * CLOSE: SHUT, DONE.  FOLLOW: REPOINT, DONE.  DEGRADE: OPEN, DONE.  PROTECT: ESTABLISH, DONE.  ADMIT: PREPARE, DONE.
 * REJOIN: PREPARE, [APPLY], REPOINT, DONE.  ADOPT: REVOKE, REPOINT, DONE.  COUNT: ESTABLISH, DONE.
 * ATTACH: PREPARE, ESTABLISH, DONE.  DETACH: REVOKE, CATCH_UP, DONE.  ACCOUNT: PREPARE, REPOINT, DONE.
 * SHAPE: REVOKE, REPOINT, DONE.  TUNE: PREPARE, DONE.  REOPEN: REVOKE, PROMOTE, ESTABLISH, OPEN, DONE.
 * LINK, ROUTE: REVOKE, [REPOINT], DONE.  DISCARD: SHUT, [PREPARE, CATCH_UP], APPLY, REPOINT, DONE.
 * ENLIST: PREPARE, DONE.  HALT: REVOKE, DONE.  NEUTRALISE: PREPARE, [APPLY or CATCH_UP], DONE.
 * SWITCHOVER, in an order of its own: VERIFY, PREPARE, [HOLD], FREEZE, PROMOTE, then OPEN, REPOINT, DONE, or UNDO. */
#define FSM_STEPS(X)                                                                                                   \
    X(PREPARE, prepare)     /* install regent's schema, give each server its identity */                             \
    X(VERIFY, verify)       /* the acker set acknowledges for the master: lossless since g (A7) */                    \
    X(REVOKE, revoke)       /* end every listed reign: stop the receivers of its ackers (A3, A8) */                   \
    X(APPLY, apply)         /* candidate executes all that it received (A4) */                                        \
    X(CATCH_UP, catch_up)   /* candidate fetches the rest of the target from the server that holds it (A4) */        \
    X(PROMOTE, promote)     /* candidate stops replicating, semi-sync source on, still read-only */                  \
    X(ESTABLISH, establish) /* acker of the new reign attaches; reign row acknowledged (A5) */                       \
    X(OPEN, open)           /* candidate accepts writes (S1) */                                                      \
    X(REPOINT, repoint)     /* the other replicas follow the new master; its old channel is dropped. FOLLOW: one */  \
    X(SHUT, shut)           /* clients of a replaced master ended, read_only on (F2) */                              \
    X(DONE, done)                                                                                                     \
    X(FREEZE, freeze)       /* no account writes on the master; the candidate executes the rest. Since version 2 */   \
    X(UNDO, undo)           /* the master of a switchover that failed takes writes again. Since version 2 */       \
    X(HOLD, hold)           /* proxies let new connections wait; running requests end. Since version 3 */

#define FSM_PLAN_STATES(X) X(RUNNING, running) X(FINISHED, finished) X(FAILED, failed) X(ABORTED, aborted)

/* The fence layer that a promotion rests on (docs/internals/design.md). */
#define FSM_FENCES(X)                                                                                                  \
    X(F1_ACKS_REVOKED, acks-revoked) /* F1 */                                                                         \
    X(F2_CLOSED, closed)             /* F2: it is read-only without clients, or its process is gone */                \
    X(UNFENCED, unfenced)            /* none: the cluster file allows that. From here on: since version 2 */          \
    X(F3_LEASE, lease)               /* F3: the lease of its host has run out */                                      \
    X(F4_DEVICE, device)             /* F4: a device has switched its host off */                                      \
    X(NOT_NEEDED, not-needed)        /* none: the head of a standby site has answered no client. Since version 3 */

/* A manager's place in the Raft group. JOINING: admitted, not in the configuration yet. STANDBY: has the log, no vote.
 * GONE: the intended role while it is being removed; then the row is deleted, and its id is never used again. */
#define FSM_MEMBER_ROLES(X) X(JOINING, joining) X(STANDBY, standby) X(VOTER, voter) X(GONE, gone)

/* How a channel between clusters finds its place in a source. EPOCH is NDB's way. */
#define FSM_POSITIONINGS(X) X(GTID, gtid) X(EPOCH, epoch)

/* The stages of a cluster that is out of its ring, in their order; none: it takes part. LOST: its readers have other
 * sources. DISCARDING: what it had not sent is undone. CATCHING_UP: it reads the ring again. OPENING: its readers
 * return to it, and then it opens. */
#define FSM_ABSENCES(X) X(LOST, lost) X(DISCARDING, discarding) X(CATCHING_UP, catching_up) X(OPENING, opening)

/* Defines the enum, and two functions. NAME_name(): as operators see a value ("prefer-lossless"); "none" for 0; "?"
 * outside the enum. NAME_parse(): the value with that name, or 0. */
#define FSM_ENUM_TEXT(id, text) #text,
#define FSM_ENUM(NAME, LIST)                                                                                          \
    enum NAME { NAME##_none = 0, LIST(FSM_ENUM_ITEM_##NAME) NAME##_count };                                           \
    static inline const char *NAME##_name(enum NAME v)                                                                \
    {                                                                                                                 \
        static const char *const names[] = {"none", LIST(FSM_ENUM_TEXT)};                                             \
        return (size_t)v < ARRAY_LEN(names) ? names[v] : "?";                                                         \
    }                                                                                                                 \
    static inline enum NAME NAME##_parse(const char *name)                                                            \
    {                                                                                                                 \
        for (enum NAME v = NAME##_none; v < NAME##_count; v++) {                                                      \
            if (text_equal(NAME##_name(v), name)) return v;                                                           \
        }                                                                                                             \
        return NAME##_none;                                                                                           \
    }                                                                                                                 \
    static_assert(NAME##_count > 1, "an empty list")

#define FSM_ENUM_ITEM_fsm_flavour(id, text) FLAVOUR_##id,
#define FSM_ENUM_ITEM_fsm_durability(id, text) DURABILITY_##id,
#define FSM_ENUM_ITEM_fsm_role(id, text) ROLE_##id,
#define FSM_ENUM_ITEM_fsm_node_role(id, text) NODE_##id,
#define FSM_ENUM_ITEM_fsm_server_state(id, text) SERVER_##id,
#define FSM_ENUM_ITEM_fsm_plan_kind(id, text) PLAN_##id,
#define FSM_ENUM_ITEM_fsm_step(id, text) STEP_##id,
#define FSM_ENUM_ITEM_fsm_plan_state(id, text) PLAN_STATE_##id,
#define FSM_ENUM_ITEM_fsm_fence(id, text) FENCE_##id,
#define FSM_ENUM_ITEM_fsm_member_role(id, text) MEMBER_##id,
#define FSM_ENUM_ITEM_fsm_positioning(id, text) POSITIONING_##id,
#define FSM_ENUM_ITEM_fsm_absence(id, text) ABSENCE_##id,

FSM_ENUM(fsm_flavour, FSM_FLAVOURS);
FSM_ENUM(fsm_durability, FSM_DURABILITIES);
FSM_ENUM(fsm_role, FSM_ROLES);
FSM_ENUM(fsm_node_role, FSM_NODE_ROLES);
FSM_ENUM(fsm_server_state, FSM_SERVER_STATES);
FSM_ENUM(fsm_plan_kind, FSM_PLAN_KINDS);
FSM_ENUM(fsm_step, FSM_STEPS);
FSM_ENUM(fsm_plan_state, FSM_PLAN_STATES);
FSM_ENUM(fsm_fence, FSM_FENCES);
FSM_ENUM(fsm_member_role, FSM_MEMBER_ROLES);
FSM_ENUM(fsm_positioning, FSM_POSITIONINGS);
FSM_ENUM(fsm_absence, FSM_ABSENCES);

/* Set of servers of one cluster: bit i is servers[i]. */
typedef uint32_t fsm_set;
#define FSM_BIT(i) ((fsm_set)1u << (i))
static inline bool fsm_set_has(fsm_set s, uint8_t i) { return i < FSM_SERVERS_MAX && (s & FSM_BIT(i)) != 0; }
/* Of FSM_SERVER_NONE: the empty set. */
static inline fsm_set fsm_set_one(uint8_t server) { return server < FSM_SERVERS_MAX ? FSM_BIT(server) : 0; }
static inline unsigned fsm_set_count(fsm_set s)
{
    unsigned n = 0;

    for (; s != 0; s &= s - 1) n++; /* No __builtin_popcount: it calls libgcc. */
    return n;
}

#endif
