/* Verbs: the actions of a committed plan step on one server. PURE data.
 *
 * plan/ asks for verbs, manager/execute.c performs them statement by statement (mysql/verb.h writes the statements),
 * the result comes back to plan/ in a verb_outcome, and the facts that it read in the view (view_reading). A verb
 * carries its plan's token and acts only under it (S3). */
#ifndef REGENT_MODEL_VERB_H
#define REGENT_MODEL_VERB_H

#include "fsm/phrase.h"
#include "fsm/state.h"
#include "model/view.h"

#define VERB_KINDS(X)                                                                                                 \
    X(ENROL, enrol)          /* create regent.fence (unlogged) and, on the master, regent.reign; store identity */   \
    X(REVOKE, revoke)        /* store token and epoch durably, stop the receiver, confirm, read positions (A3) */     \
    X(APPLY, apply)          /* wait until 'target' is executed; applier must run */                                  \
    X(CATCH_UP, catch_up)    /* receive from 'source' until 'target' is executed, then stop the receiver */          \
    X(PROMOTE, promote)      /* executed contains received: stop replicating; semi-sync source on; stay read-only */ \
    X(FOLLOW, follow)        /* point at 'source'; as acker or not; until its receiver is connected */               \
    X(ATTACHED, attached)    /* on the new master: until 'k' ackers are attached and semi-sync is on */               \
    X(REIGN_ROW, reign_row)  /* first transaction of the reign, acknowledged; its own disposable session */          \
    X(OPEN, open)            /* semi-sync on, k ackers attached, token ours: read_only off */                        \
    X(ACKNOWLEDGE, acknowledge) /* on the master: for commits that wait although their acker has them */           \
    X(PROTECT, protect)      /* on an open master: semi-sync on, while exactly 'k' ackers are attached */            \
    X(COUNT, count)          /* on the master: a commit waits for 'k' acknowledgements (A9) */                        \
    X(TUNE, tune)            /* shorten slave_net_timeout; its former value is kept on the server */                  \
    X(CLEAR, clear)          /* drop the old channel of the new master (RESET SLAVE ALL), let its events run */        \
    X(CLOSE, close)          /* end all client sessions, read_only on, none left (F2); park its events */              \
    X(DETACH, detach)        /* semi-sync flag off, and no receiver runs that was started with it (A2) */             \
    X(LOCK_OUT, lock_out)    /* on the master: lock 'account', end its sessions; at most 'k' ackers remain (A2) */    \
    X(UNLOCK, unlock)        /* on the master: unlock 'account' */                                                    \
    X(SALVAGE, salvage)      /* both threads stopped: execute what the relay log still holds, before it is dropped */ \
    X(INSPECT, inspect)      /* on the master: no long transaction, statement or DDL runs */                          \
    X(ROTATE, rotate)        /* begin a new file of the binary log */                                                 \
    X(DRAIN, drain)          /* a replica has executed 'target'; with 'is_acker': has received it */                  \
    X(GRACE, grace)          /* on the master: running transactions get time to end */                                \
    X(SETTLE, settle)        /* on the master: so do the sessions that have begun since GRACE */                      \
    X(FREEZE, freeze)        /* on the master: park its events; read_only, and a lock that stops all accounts */      \
    X(THAW, thaw)            /* takes FREEZE back */                                                                  \
    X(EVICT, evict)          /* on a frozen master: end all client sessions */                                        \
    X(RELEASE, release)      /* end the lock of FREEZE, and the statements that wait for it; read_only stays */       \
    X(FETCH_TAIL, fetch_tail) /* a former master: read and judge what its binary log has after 'target' */            \
    X(UNDO, undo)            /* a former master: take back the rows of that tail, which ends at 'until' */            \
    X(REJOIN, rejoin)        /* a former master: back to 'target'; then a plain replica of 'source', if any */       \
    X(JUDGE_OWN, judge_own)  /* a replica: read its errant transactions; changes nothing, and stores no token */      \
    X(FORGET_OWN, forget_own) /* a replica: reset its binary log to a position without them */                        \
    X(COMMIT_EMPTY, commit_empty) /* on the master: an empty transaction for each GTID of 'target' */                 \
    X(CUT, cut)              /* stop the receiver of 'link', and read how much it has received */                     \
    X(LINK, link)            /* point 'link' at 'source', a server of another cluster; until it is connected */       \
    X(UNLINK, unlink)        /* drop 'link', or all links */                                                          \
    X(ENLIST, enlist)        /* an SQL node: as ENROL; then it writes a pulse (N4) */                                 \
    X(UNROUTE, unroute)      /* an SQL node: drop its link */                                                         \
    X(ROUTE, route)          /* an SQL node: find its position on 'source', and receive from there (N3) */            \
    X(POWER_OFF, power_off)  /* by the server's device, until that says off (F4). The last one: it needs no SQL */

enum verb_kind {
    VERB_none = 0,
#define X(id, name) VERB_##id,
    VERB_KINDS(X)
#undef X
    VERB_KINDS_N
};

enum {
    VERB_SQL_KINDS_N = VERB_POWER_OFF,
    VERB_DEVICE_MAX_MS = 300000, /* The longest time limit of a device: for `off`, for asking, for the last answer. */
};

/* "revoke", "reign_row", ...; "none" for VERB_none; "?" outside the enum. */
const char *verb_name(enum verb_kind kind);

/* True when its server may have no fence row yet. */
static inline bool verb_enrols(enum verb_kind kind)
{
    return kind == VERB_ENROL || kind == VERB_ENLIST;
}

enum { VERB_ORIGINS_MAX = 8 }; /* Clusters of one ring of NDB. */

/* A cluster of the ring, as an origin of updates. */
struct verb_origin {
    char name[FSM_NAME_SIZE];
    uint8_t ids_n;
    uint32_t ids[FSM_SQL_NODE_IDS_MAX];
    bool is_carried; /* Else the link ignores its ids. */
    bool is_new;     /* It is carried, and came by another route before. */
    bool is_fetched; /* It is lost, and the link catches up with it. */
    uint64_t has;    /* Its last epoch on the sink; 0: as ndb_apply_status says. */
    uint8_t via;       /* The origin from which the source's cluster gets its updates; else itself. */
    bool was_detoured; /* The link has read 'via' itself until now. */
};

/* With all but the first the link stays, and continues where it has stopped. */
enum verb_route_act { ROUTE_SET_UP = 0, ROUTE_PASS_GAP, ROUTE_PASS_ECHOES, ROUTE_END_ECHOES };

/* For ROUTE and UNROUTE. */
struct verb_route {
    uint8_t origins_n;
    struct verb_origin origins[VERB_ORIGINS_MAX];
    uint8_t source;        /* The origin that is read, */
    uint8_t source_server; /* and its SQL node. */
    uint32_t source_id;
    bool may_be_fresh;  /* The channel has never run. Without a position it begins at the end of the log, */
    uint64_t seeded_at; /* or behind this epoch. */
    uint64_t due;       /* Of the origin that is fetched. */
    uint64_t logged_by; /* The source's cluster had applied that by this epoch. */
    bool only_fetches;  /* The sink is not to get the source's own updates, */
    bool may_mix;       /* but for those in between. The catch-up may also repeat statements. */
    bool is_new_sink;   /* Another SQL node may have applied while this one was down. */
    enum verb_route_act act;
    uint64_t echoes_until;  /* ROUTE_PASS_ECHOES: not beyond this epoch, if it is still to come. */
    bool ends_behind_epoch; /* UNROUTE: not while a statement is the last that was executed. */
    bool drains;        /* UNROUTE: the relay log is executed first. */
};

/* MySQL: the semi-sync plugins at the last probe. Their settings are read much faster by name than by a search. */
struct verb_plugins {
    bool are_loaded;
    bool has_master, has_slave; /* As in view_mysql. */
};

static inline struct verb_plugins verb_plugins_of(const struct view_facts *facts)
{
    const struct view_mysql *my = &facts->mysql;
    return (struct verb_plugins){facts->set && !my->lacks_semi_sync, my->has_master_plugin, my->has_slave_plugin};
}

struct verb {
    enum verb_kind kind;
    uint8_t cluster;
    uint8_t server;
    uint64_t token;                /* Of the plan: the fencing token. */
    uint64_t term;                 /* Raft term of the leader that acts; filled by the executor. Of two leaders of one
                                      plan the server obeys that of the greater term (S3). */
    enum fsm_step step;            /* Intent under which it is performed. */
    uint64_t epoch;                /* Of the reign to come. */
    char identity[FSM_NAME_SIZE];  /* Expected (or, for ENROL, to be stored). */
    char target[FSM_GTID_SIZE];
    char source_host[FSM_ADDRESS_SIZE];
    uint16_t source_port;
    char cluster_name[FSM_NAME_SIZE];
    char master_name[FSM_NAME_SIZE]; /* REIGN_ROW */
    bool omits_epoch;                /* REIGN_ROW: it gets epoch 0, which no reign has. */
    char account[VIEW_USER_SIZE];  /* LOCK_OUT, UNLOCK. FOLLOW: a channel with another account is set up again. */
    char link[FSM_NAME_SIZE];      /* CUT, LINK, UNLINK: the whole name of a link. */
    uint8_t source_cluster;        /* LINK, ROUTE: its replication account logs in. */
    struct verb_route route;
    struct verb_plugins plugins;
    bool has_filters;              /* The cluster declares filters, */
    bool has_gaps;                 /* which leave gaps in the binary logs of its replicas (fsm/filters.h). */
    bool is_in_standby;            /* The master of its cluster is a head, and stays read-only. */
    bool is_mixed;                 /* FETCH_TAIL, UNDO: transactions of other clusters may lie among the tail. */
    bool is_async;                 /* PROMOTE: no semi-sync, no acker. LINK, UNLINK: the closed server has none. */
    bool is_acker;                 /* FOLLOW: replica flag on. FREEZE: it will follow while it is locked. */
    bool may_refetch; /* FOLLOW: a stopped relay log may be discarded, if 'target', which the source has, covers it.
                         CLEAR: the channel is stopped, and its relay log, which a salvage has too, is discarded.
                         LINK, UNLINK: the relay log may be discarded. */
    bool skips_relay_log;          /* FOLLOW, with 'may_refetch': a stopped applier is not started on the old relay log.
                                      'target' is then what the old source has. */
    bool keeps_backlog;            /* FOLLOW: the new source has all of the relay log, so it need not be executed
                                      first where the server keeps it. */
    bool has_new_password;         /* FOLLOW: a channel that works is set up again, too. */
    bool keeps_own_account;        /* FOLLOW: the shared account does not replace one that the source refuses. */
    bool resumes;                  /* FORGET_OWN: the applier is to run afterwards. DETACH: the receiver is. */
    bool spares_outside;           /* CLEAR: no receiver was stopped before, so those of other channels work. */
    bool has_events;               /* CLEAR: scheduled events that are parked are to run, */
    char events_off[VIEW_EVENTS_SIZE]; /* but for these (view_events.off). */
    /* CLEAR, THAW: the events of other clusters stay parked. They are known by name (fsm_cluster.foreign_events), or
     * by the id of the server that made them: "11,12". */
    char foreign_events[FSM_EVENT_KEYS_SIZE];
    char foreign_ids[FSM_GTID_SIZE];
    bool is_master;                /* ENROL: this server also creates regent.reign, logged. */
    bool takes_as_it_runs;         /* ENROL of a master: settings that only a restart changes do not keep it out. */
    bool is_for_ring;              /* ENROL: the server is prepared for channels between clusters. */
    bool keeps_former;             /* ENROL: the settings that Regent may change are saved on the server first. */
    bool is_to_adjust;             /* ENROL, TUNE: its channel gets GTID and heartbeats, once 'target' is executed. */
    char until[FSM_GTID_SIZE];     /* UNDO: the end of the saved tail. REJOIN: of the undone one. FOLLOW: where a
                                      switchover has frozen this server. LINK, CATCH_UP: all that is wanted; MariaDB
                                      fetches nothing else. Empty: none. */
    char source_log[FSM_NAME_SIZE]; /* ACKNOWLEDGE: an acker has received the master's binary log up to here. */
    uint64_t source_log_pos;
    uint8_t k;                     /* ATTACHED, OPEN, PROTECT; 0: degraded, semi-sync off. */
    uint8_t spares_n;              /* PROTECT: ackers that are attached beyond 'k'. */
    bool is_source_silent;         /* REVOKE: a STOP would wait for the old master. */
    bool ends_dumps;               /* PROMOTE: the connections of its stopped replicas are ended. */
    bool has_lost;                 /* ATTACHED, PROTECT: servers attached beyond 'k' are lost. */
    uint8_t outside_n;             /* Channels of the server from outside of the cluster: */
    char outside[VIEW_CHANNELS_MAX][FSM_NAME_SIZE]; /* their names. */
    bool has_proxy;                /* GRACE: SETTLE will follow. */
    bool is_candidate;             /* INSPECT: only the lock of a backup is in its way. */
    bool leaves_busy;              /* EVICT: sessions that are owed an answer are left to a later one. */
    bool keeps_link;               /* CLOSE: of a head, which continues to read its primary site. */
    bool ends_locks;               /* It ends sessions whose locks hold up the server for some seconds. */
    uint32_t limit_ms;             /* DRAIN: each progress renews its patience, but it waits no longer than this. */
    bool was_relaxed;              /* SALVAGE: the server may have crashed while it was not durable. */
    bool needs_open;               /* INSPECT: a master that is read-only is refused. */
    uint64_t started_s;            /* It fails on any other incarnation of the server; 0: each will do. */
    uint32_t patience_ms;          /* FREEZE, DRAIN: it fails when it has waited for so long. CUT: it ends. */
                                   /* GRACE, SETTLE, EVICT: the time that clients get. */
    uint32_t takeover_ms;          /* From its start; later the server refuses its token. 0: only the deadline holds. */
    uint32_t deadline_ms;          /* From its start; then it is cancelled and its outcome is unknown. */
};

/* The doubt of a tail that shows no other one. */
#define VERB_FROM_ELSEWHERE "they came from another server"

#define VERB_STATES(X) X(IDLE, idle) X(RUNNING, running) X(DONE, done) X(FAILED, failed) X(UNKNOWN, unknown)
enum verb_state {
#define X(id, name) VERB_STATE_##id,
    VERB_STATES(X)
#undef X
};

/* What JUDGE_OWN has read. */
struct verb_own {
    bool is_harmless;              /* All were read, and none changes a row. */
    char statement[FSM_TEXT_SIZE]; /* The one that decided, or why they cannot be read. Empty: there are none. */
    char gtids[FSM_GTID_SIZE];     /* MySQL: the transactions. */
    char after[FSM_NAME_SIZE];     /* MariaDB: the GTID before them; empty: they begin their domain. */
};

/* The result of the last verb asked of a server under a plan step. FAILED: it had no effect, or a known effect other
 * than the intended one. UNKNOWN: the session was lost; the state must be re-read (docs/internals/design.md). */
struct verb_outcome {
    enum verb_kind kind; /* VERB_none: nothing asked yet. */
    uint64_t token;
    enum fsm_step step;
    enum verb_state state;
    uint32_t attempts;
    struct mono began_at; /* Of the last attempt. */
    int64_t age_ms; /* Since it ended; since it started while RUNNING. */
    bool diverged;  /* FAILED because the server executed other transactions than its target: waiting is useless. */
    bool refused;   /* CATCH_UP, FOLLOW, FAILED: its source never had, or has purged, what it asks for. */
    bool restarted; /* FAILED because the server is not the incarnation that the verb expects. */
    bool forgotten; /* REVOKE, SALVAGE, FAILED: it receives no more, but its received position is lost. */
    bool busy;      /* APPLY, FAILED: not in time, but its applier runs, so it may still reach the target. */
    bool stuck;     /* REVOKE, DONE: its applier has stopped, so the rest of what it received stays in its relay log. */
    bool stale;     /* FAILED because the server holds a greater token: this leader is the stale one (S3). */
    bool broken;    /* FOLLOW, APPLY, FAILED: an error has stopped its applier. Kept during the next attempt. */
    bool was_needed; /* ACKNOWLEDGE, DONE: the commits were not answered without it. */
    bool boots_open; /* ENROL, DONE: its option files lack read_only. */
    uint64_t until, incarnation; /* ROUTE, DONE: as in struct fsm_route and struct view_ndb. */
    struct fsm_tail tail; /* FETCH_TAIL, DONE: the tail, and its bytes as in struct fsm_salvage. */
    char pieces[FSM_PIECES_MAX][FSM_PIECE_SIZE];
    struct verb_own own;
    enum phrase cause; /* FAILED: where a plan decides by it. Then 'error' has its mark too (fsm/phrase_old.c). */
    char error[FSM_TEXT_SIZE];
    char sessions[FSM_EVIDENCE_SIZE]; /* INSPECT, FAILED: those that are in the way, one a line. */
    char ended[FSM_TEXT_SIZE]; /* Sessions that it ended since their locks held up the server; else empty. */
};

#endif
