/* The leader's view: observations of every manager of every server of one cluster.
 *
 * PURE data. Filled by manager/observe.c from probes, the readings of verbs and the reports of other managers. It is
 * the only source of facts about servers for plan/rules/diagnose.c and the kinds of plans. Observations are never
 * replicated; decisions are (docs/internals/design.md). */
#ifndef REGENT_MODEL_VIEW_H
#define REGENT_MODEL_VIEW_H

#include <string.h>

#include "fsm/state.h"

enum {
    VIEW_MANAGERS_MAX = 7,
    VIEW_CHANNELS_MAX = 4, /* Channels of one server that we look at; channels_n counts all. */
    VIEW_VERSION_SIZE = 64,
    VIEW_ERROR_SIZE = 192,
    VIEW_ACCOUNTS_SIZE = 512, /* The errors of two accounts, with their names. */
    VIEW_STATE_SIZE = 64,
    VIEW_HOLDER_SIZE = 160,
    VIEW_REIGNS_SIZE = 128,
    VIEW_EVENTS_SIZE = 1152, /* 128 events that are switched off. */
    VIEW_EVENT_KEYS_MAX = 128,
    VIEW_FILTERS_SIZE = FSM_FILTERS_SIZE,
    VIEW_USER_SIZE = 128,
    VIEW_UUID_SIZE = FSM_UUID_SIZE,
};

/* MariaDB's error of a receiver; model/passing.h knows those of both flavours. */
enum { VIEW_ACCOUNT_LOCKED = 4151 };
enum { VIEW_LOST_EVENTS = 13119 }; /* An applier has met a gap in the binary log of an SQL node. */
#define VIEW_WAITS_FOR_SPACE "Waiting for someone to free space" /* State of a session or an applier. */

/* How the last attempt of a manager to probe a server ended. */
#define VIEW_OUTCOMES(X)                                                                                              \
    X(NONE, "not tried yet")                                                                                          \
    X(OK, "answered")                                                                                                 \
    X(REFUSED, "connection refused")         /* 2002/2003 with ECONNREFUSED */                                        \
    X(TIMED_OUT, "no answer in time")        /* connect or query */                                                   \
    X(LOST, "connection lost")               /* hang-up or 2006/2013; the next attempt says more */                   \
    X(UNREACHABLE, "host unknown or unreachable")                                                                     \
    X(LOGIN_REFUSED, "login refused")        /* 1044, 1045, 1698, TLS refused: alive, an alarm, not death */          \
    X(TOO_MANY, "too many connections")      /* 1040, 1203: alive */                                                  \
    X(FAILED, "query failed")                /* answered with an error: alive */                                      \
    X(UNSUPPORTED, "version not supported")                                                                           \
    X(DETACHED, "no data nodes")             /* An SQL node of NDB answers, and can do nothing: dead */

enum view_outcome {
#define X(id, text) VIEW_##id,
    VIEW_OUTCOMES(X)
#undef X
    VIEW_OUTCOMES_N
};

/* The error of a login that MySQL refuses for this reason. */
#define VIEW_OFFLINE "offline_mode is ON"
#define VIEW_FULL "all its connections are taken: end idle sessions there, or raise max_connections"

/* "connection refused", ...; "?" outside the enum. */
const char *view_outcome_text(enum view_outcome outcome);

/* True when the server gave any answer in the last attempt: it is not dead, whatever the answer was. */
static inline bool view_outcome_is_alive(enum view_outcome o)
{
    return o == VIEW_OK || o == VIEW_LOGIN_REFUSED || o == VIEW_TOO_MANY || o == VIEW_FAILED || o == VIEW_UNSUPPORTED;
}

enum view_io { VIEW_IO_NO = 0, VIEW_IO_CONNECTING, VIEW_IO_YES };

struct view_channel {
    char name[FSM_NAME_SIZE]; /* Empty: the default channel. */
    char source_host[FSM_ADDRESS_SIZE];
    uint16_t source_port;
    uint32_t source_server_id;
    char user[VIEW_USER_SIZE]; /* Its account; in this manager's own observations only. */
    char source_log[FSM_NAME_SIZE]; /* Received position in the source's binary log; "": not known. */
    uint64_t source_log_pos;
    enum view_io io;
    bool applier;           /* SQL thread runs. */
    uint32_t io_errno;
    uint32_t sql_errno;
    char error[VIEW_ERROR_SIZE]; /* The receiver's or the applier's last error. */
    char received[FSM_GTID_SIZE]; /* Gtid_IO_Pos: whole transactions received. */
    char retrieved[FSM_GTID_SIZE]; /* MySQL: Retrieved_Gtid_Set alone, which has nothing that was written here. */
    char source_uuid[VIEW_UUID_SIZE]; /* MySQL: Source_UUID; "": not known. */
    uint64_t heartbeats;
    uint32_t heartbeat_period_ms;
    uint64_t receive_mark; /* Changes whenever an event or a heartbeat arrived (built from counters and positions). */
    bool gtid;             /* Uses GTID slave_pos / auto position. */
    bool picks_source;     /* MySQL: SOURCE_CONNECTION_AUTO_FAILOVER. In this manager's own observations only. */
    int64_t lag_ms;        /* -1 unknown. */
    uint32_t delay_s;      /* MASTER_DELAY of a delayed replica. */
    char doing[VIEW_STATE_SIZE]; /* State of its applier, in the server's words. */
    char filters[VIEW_FILTERS_SIZE]; /* Settings of the channel that leave data out: "replicate_do_db=shop". */
    int64_t idle_ms;       /* Since receive_mark was last seen to change, at the manager's clock. -1 unknown. */
};

/* Commits that hang because of the server itself, not because of a missing acknowledgement
 * (mysql/commits.h). */
struct view_commits {
    uint32_t space_n;   /* Sessions that wait for free space on a disk. */
    uint32_t pending_n; /* Sessions at their commit, or writes behind a sync that hangs. */
    uint32_t locked_n;  /* Sessions that wait for a lock of the whole server: FLUSH TABLES WITH READ LOCK, a backup. */
    char holder[VIEW_HOLDER_SIZE]; /* The session that most likely holds it: "17 of dump@localhost, idle for 9 s".
                                    * Its id comes first, for the advice to KILL it. */
    bool has_locked_worker; /* MariaDB: a parallel worker waits for a lock. In this manager's own view only. */
    bool is_asked;      /* The last answer included it; else it is from an earlier one. */
    int64_t hung_ms;    /* How long there were such, and the binary log did not grow. -1: not known. */
    uint32_t open_rows; /* Rows that the open transactions have changed. */
    uint32_t oldest_s;  /* Age of the oldest statement at its commit. In this manager's own view only. */
    uint32_t writing_n; /* Writes before their commit that wait for no lock. Likewise. */
    uint32_t writing_s; /* Age of the oldest of them. Likewise. */
    uint64_t sync_mark; /* 0: InnoDB waits for no sync; else a number that changes with each sync. Likewise. */
    int64_t stuck_ms;   /* For how long one session was seen at its commit, while none ended or waited for an acker. */
};

/* Scheduled events of a server (mysql/mariadb/events.h). */
struct view_events {
    bool known;        /* False: the account may not read them, or too many are off. */
    bool scheduler;    /* event_scheduler: without it no event runs. */
    uint32_t on_n, off_n;
    uint32_t parked_n; /* Replicated, and kept from running because they run on the master. */
    char off[VIEW_EVENTS_SIZE]; /* The events that are off: "1A2B3C4D,...". */
    /* The same hashes: first of the events that are on, then of the parked ones. In this manager's own view only. */
    bool has_keys; /* False: they are too many. */
    uint32_t keys[VIEW_EVENT_KEYS_MAX];
};

/* Data that a server leaves out of its binary log, so that it reaches no replica. The setting is fixed at the server's
 * start. */
struct view_binlog {
    bool known;
    bool denied; /* The account may not read it. */
    char filters[VIEW_FILTERS_SIZE]; /* "binlog_ignore_db=billing"; empty: nothing, or not known. */
};

/* Facts that only MySQL has. */
struct view_mysql {
    char uuid[VIEW_UUID_SIZE]; /* server_uuid: in the GTIDs of the transactions that it writes itself. */
    uint32_t acks_n;           /* rpl_semi_sync_source_wait_for_replica_count; 0: there is no such setting. */
    uint32_t clients_ms;       /* Since source_clients was seen to change. In this manager's own view only. */
    bool admins_write;         /* read_only is on, and super_read_only is off. */
    bool drops_relay_log;      /* relay_log_recovery: a restart discards what it has received. */
    bool lacks_semi_sync;      /* One of the two plugins is not loaded. */
    bool has_master_plugin, has_slave_plugin; /* The older plugins, whose settings have other names. */
    bool lacks_guards;         /* It is enrolled, and a stored procedure of Regent is missing. */
    bool has_scheduler;        /* event_scheduler. In this manager's own view only. */
    bool is_offline;           /* offline_mode, from which the account of the probe is exempt. */
};

/* What matters between clusters. In this manager's own view only. */
struct view_ring {
    uint32_t domain;         /* MariaDB: gtid_domain_id */
    bool ignores_duplicates; /* MariaDB: gtid_ignore_duplicates */
    bool is_idempotent;      /* slave_exec_mode */
    bool has_no_workers;     /* MariaDB: slave_parallel_threads is 0 */
    uint32_t increment, offset; /* auto_increment_... */
    int64_t quiet_ms;           /* For so long before this reading it has written no transaction of its own. */
};

enum { VIEW_NDB_IDS_MAX = 48, VIEW_NDB_ROWS_MAX = 64 };
/* This row of ndb_apply_status has the cluster's own epoch at which its seeding ended. */
#define VIEW_NDB_SEED_ID UINT32_MAX
/* In this one an operator says how many statements behind an epoch are executed (docs/operate/ndb.md). */
#define VIEW_NDB_DECISION_ID (UINT32_MAX - 1)
/* A link that ignores a cluster's updates still brings its epochs. Meanwhile the true one is kept under a server id
 * with this bit, which NDB allows to no server. */
#define VIEW_NDB_PINNED 0x80000000u

/* Facts of an SQL node and its NDB cluster. In this manager's own view only. */
struct view_ndb {
    uint64_t incarnation; /* It changes with each start, and each time that the data nodes return. */
    uint64_t epoch;       /* No transaction of this SQL node is in a later one. */
    uint64_t logged;      /* The last epoch in its binary log; 0: none. */
    uint64_t whole_since; /* The first that this manager has seen there in this incarnation; 0: none. */
    bool has_epoch_in_file; /* The last is in the current file. A gap always ends a file. */
    bool has_more;          /* Something follows it in the log: a statement, or the next epoch. */
    bool ends_loose;        /* That was so in two probes, with no new epoch: it is a statement. */
    bool logs, logs_orig, logs_status, clears_status; /* ndb_log_bin, _orig, _apply_status; ndb_clear_apply_status */
    bool starts_replica, has_gtid;
    bool skips_ddl, skips_all; /* replica_skip_errors */
    bool skips_status;         /* Its link leaves ndb_apply_status out, to pass echoes. */
    bool is_before_until;      /* Its link was started with UNTIL, and is not there yet. */
    uint32_t unfit;            /* A bit for each row of model/ndb_settings.h that it has wrong. */
    bool has_index;            /* On the origins in ndb_binlog_index. */
    bool has_tables;           /* The cluster has NDB tables of applications. */
    uint8_t nodes[FSM_NODE_ID_MAX / 8 + 1]; /* A bit for each node that works. */
    uint8_t attached_n;                     /* 0: not known. */
    uint32_t attached[VIEW_NDB_IDS_MAX];    /* Server ids of the SQL nodes that the data nodes serve. */
    uint8_t applied_n;                      /* Rows of ndb_apply_status. */
    uint32_t applied_ids[VIEW_NDB_ROWS_MAX];
    uint64_t applied[VIEW_NDB_ROWS_MAX];
};

static inline uint64_t view_ndb_last(const struct view_ndb *ndb, const uint32_t *ids, unsigned ids_n, uint32_t bit)
{
    uint64_t last = 0;
    for (unsigned row = 0; row < ndb->applied_n; row++) {
        for (unsigned i = 0; i < ids_n; i++) {
            if (ndb->applied_ids[row] == (ids[i] | bit) && ndb->applied[row] > last) last = ndb->applied[row];
        }
    }
    return last;
}

static inline uint64_t view_ndb_pinned(const struct view_ndb *ndb, const uint32_t *ids, unsigned ids_n)
{
    return view_ndb_last(ndb, ids, ids_n, VIEW_NDB_PINNED);
}

/* The last epoch that was applied of the cluster whose SQL nodes have these ids; 0: none. */
static inline uint64_t view_ndb_applied(const struct view_ndb *ndb, const uint32_t *ids, unsigned ids_n)
{
    uint64_t pinned = view_ndb_pinned(ndb, ids, ids_n);
    return pinned != 0 ? pinned : view_ndb_last(ndb, ids, ids_n, 0);
}

#define VIEW_UNBOUNDED_MS INT64_C(1000000000000)

enum view_basis { BASIS_MEASURED = 0, BASIS_UNMEASURED, BASIS_STALLED };

/* What a replica has received and not executed (plan/backlog.h). In this manager's own view only. */
struct view_backlog {
    uint64_t transactions_n;
    int64_t least_ms, most_ms; /* Bounds of the time that it needs; most_ms may be VIEW_UNBOUNDED_MS. */
    int64_t age_ms;            /* Its oldest transaction has waited at least so long. */
    enum view_basis basis;     /* What is known of the applier's speed. */
};

/* A server's report of itself: the result of one probe. */
struct view_facts {
    bool set;
    char version[VIEW_VERSION_SIZE];
    bool supported;
    bool untested; /* Regent can read this version, but was never run with it. In this manager's own view only. */
    uint32_t server_id;
    char identity[FSM_NAME_SIZE]; /* regent.fence; empty when there is none. */
    uint64_t token;               /* regent.fence */
    uint64_t fence_epoch;         /* regent.fence: highest epoch stored. */
    uint64_t started_s;           /* Server's start, seconds since 1970 by its own clock: the incarnation. */
    bool read_only;
    char executed[FSM_GTID_SIZE]; /* Replica: gtid_slave_pos; else gtid_binlog_pos. Whole server: gtid_current_pos. */
    char binlog[FSM_GTID_SIZE];   /* gtid_binlog_pos */
    char applied[FSM_GTID_SIZE];  /* gtid_slave_pos, when writable or linked. In this manager's own view only. */
    /* Semi-sync. */
    bool source_enabled;   /* rpl_semi_sync_master_enabled */
    bool replica_enabled;  /* rpl_semi_sync_slave_enabled */
    bool source_on;        /* Rpl_semi_sync_master_status = ON */
    bool replica_on;       /* Rpl_semi_sync_slave_status = ON */
    uint32_t source_clients;
    uint64_t no_tx;        /* Commits that did not wait: grows only while not lossless. */
    uint32_t wait_sessions;/* Commits that wait now: on a busy master some do at nearly every moment, and yet flow. */
    uint64_t yes_tx;       /* Commits that were acknowledged. Unchanged while none is, whatever ends their waits. */
    /* Derived by this manager from successive probes; each -1 when unknown (also from a manager of an older
     * version). */
    int64_t stalled_ms;    /* For how long, at the time of the probe, commits had certainly waited without one being
                            * acknowledged. 0: none waits, or the wait has just begun. Does not grow with the age of the
                            * probe: what came later is unknown. */
    int64_t acked_ms;      /* Since a commit was acknowledged, at most, at the manager's clock. -1, too: not seen. */
    int64_t unmoved_ms;    /* Since 'executed' was seen to change, at the manager's clock. -1, too: another's view. */
    int64_t held_up_ms;    /* For so long it executed nothing, though it had received more. -1, too: it has executed
                            * all. Likewise. */
    int64_t unfed_ms;      /* Since its receiver was seen to get further in the source's log. Heartbeats do not count,
                            * the parts of a long transaction do. Likewise. */
    bool has_resumed;      /* It has replicated since the plan of 'token', and any maintenance. Own view only. */
    int64_t stopped_ms;    /* Between the first and the last probe that found the same threads stopped. Likewise. */
    uint64_t source_timeout_ms;
    bool after_sync;       /* wait point */
    bool wait_no_replica;
    uint32_t kill_conn_timeout_s;
    uint32_t net_timeout_s; /* slave_net_timeout. In this manager's own view only. */
    /* Settings that the rules need (A3, A20). */
    bool durable;          /* sync_binlog=1, innodb_flush_log_at_trx_commit=1 */
    bool relay_durable;    /* sync_relay_log=1 */
    bool log_replica_updates;
    bool gtid_strict;
    bool has_passed_own;   /* MariaDB: a worker has failed, and the last few transactions in its binary log follow one
                            * of its own. In this manager's own view only. */
    uint16_t workers_n;    /* MariaDB: slave_parallel_threads. In this manager's own view only. */
    bool binlog_on;
    bool has_binlog_failed; /* It is off only after an error (plan/binlog.h). In this manager's own view only. */
    bool resolves_names;   /* skip_name_resolve is off: each login waits for the server's name server. */
    uint32_t running_n;    /* Sessions that run a statement, this one and those that send the binary log included. */
    uint32_t sessions_n;   /* All its sessions. In this manager's own view only. */
    uint32_t sessions_max; /* max_connections. Likewise. */
    uint32_t temporary_n;  /* Temporary tables that its appliers have open. In this manager's own view only. */
    struct view_mysql mysql;
    struct view_ring ring;
    struct view_ndb ndb;
    struct view_commits commits;
    struct view_backlog backlog;
    struct view_events events;
    char reigns[VIEW_REIGNS_SIZE]; /* Newest epochs of which it has the reign row: "12,9,3". */
    bool reigns_read;              /* Also when it has none. In this manager's own view only. */
    bool reigns_denied;            /* The account may not read them. In this manager's own view only. */
    char filters[VIEW_FILTERS_SIZE]; /* Settings of the server that let any channel leave data out; empty: none. */
    struct view_binlog unlogged;
    uint8_t channels_n;    /* Channels of the server; at most VIEW_CHANNELS_MAX are described. */
    uint8_t outside_n;     /* Those from servers outside of the cluster: not counted above, and described behind the
                            * others. 0 in what a probe has just read (plan/outside.h). */
    struct view_channel channels[VIEW_CHANNELS_MAX];
};

/* Sets the channels with 'is_outside' apart from the others. Call it when all are described. */
static inline void view_set_outside(struct view_facts *facts, const bool is_outside[VIEW_CHANNELS_MAX])
{
    struct view_channel outside[VIEW_CHANNELS_MAX];
    uint8_t all_n = facts->channels_n, outside_n = 0, n = 0;
    for (uint8_t i = 0; i < all_n; i++) {
        if (is_outside[i]) outside[outside_n++] = facts->channels[i];
        else if (n++ != i) facts->channels[n - 1] = facts->channels[i];
    }
    for (uint8_t i = 0; i < outside_n; i++) facts->channels[n + i] = outside[i];
    facts->channels_n = n;
    facts->outside_n = outside_n;
    /* A server that replicates from no server of the cluster also counts what it wrote itself. */
    if (n == 0 && outside_n > 0) memcpy(facts->executed, facts->binlog, sizeof(facts->executed));
}

/* A link is the server's side of a channel between clusters. Its name is this prefix and the channel's. */
#define VIEW_LINK "regent-"
#define VIEW_TAIL_LINK VIEW_LINK "_tail" /* By which a candidate fetches from another cluster. */

#define VIEW_TOO_MANY_CHANNELS "it has too many channels (over 4), so Regent can do nothing on it: remove some"

static inline bool view_has_too_many_channels(const struct view_facts *facts)
{
    return facts->channels_n > VIEW_CHANNELS_MAX;
}

static inline bool view_is_link(const struct view_channel *channel)
{
    return strncmp(channel->name, VIEW_LINK, sizeof(VIEW_LINK) - 1) == 0;
}

/* The link with that whole name; with NULL the first one. NULL: there is none. */
static inline const struct view_channel *view_find_link(const struct view_facts *facts, const char *name)
{
    for (unsigned i = 0; i < (unsigned)facts->channels_n + facts->outside_n && i < VIEW_CHANNELS_MAX; i++) {
        const struct view_channel *channel = &facts->channels[i];
        if (view_is_link(channel) && (name == NULL || strcmp(channel->name, name) == 0)) return channel;
    }
    return NULL;
}

static inline const struct view_channel *view_first_link(const struct view_facts *facts)
{
    return view_find_link(facts, NULL);
}

/* The channel without a name, which is the link of an SQL node. NULL: there is none, or 'facts' is NULL. */
static inline const struct view_channel *view_find_default(const struct view_facts *facts)
{
    for (unsigned i = 0; facts != NULL && i < (unsigned)facts->channels_n + facts->outside_n; i++) {
        if (i < VIEW_CHANNELS_MAX && facts->channels[i].name[0] == '\0') return &facts->channels[i];
    }
    return NULL;
}

/* Of an SQL node: its start, and how often it has connected to the data nodes. */
static inline uint64_t view_ndb_incarnation(uint64_t started_s, uint64_t connects_n)
{
    return started_s << 16 | (connects_n & 0xffff);
}

static inline uint64_t view_ndb_started_s(uint64_t incarnation)
{
    return incarnation >> 16;
}

enum { VIEW_NET_TIMEOUT_S = 4 }; /* The longest slave_net_timeout that Regent leaves as it is. */

/* True when slave_net_timeout is too long and can be shortened: a receiver with rare heartbeats would leave its healthy
 * source again and again. */
static inline bool view_is_to_tune(const struct view_facts *facts)
{
    unsigned all_n = (unsigned)facts->channels_n + facts->outside_n;
    if (facts->net_timeout_s <= VIEW_NET_TIMEOUT_S || all_n > VIEW_CHANNELS_MAX) return false;
    for (unsigned i = 0; i < all_n; i++) {
        uint32_t period_ms = facts->channels[i].heartbeat_period_ms;
        if (period_ms == 0 || period_ms > VIEW_NET_TIMEOUT_S * 1000 / 2) return false;
    }
    return true;
}

/* The time limit of a probe, for a cluster with this timeout. Milliseconds. */
static inline uint32_t view_deadline_ms(uint32_t timeout_ms)
{
    return timeout_ms / 2 < 100 ? 100 : timeout_ms / 2;
}

/* What a manager knows of the device that powers off a server (F4). */
struct view_device {
    char error[FSM_TEXT_SIZE]; /* Why it cannot use the device; "": it can, or has not tried yet. */
    bool shares_host;          /* The device would power off this manager too. */
};

/* A manager's recent answers to proxies that check a master with hold=on. */
enum view_proxies { VIEW_PROXIES_NONE = 0, VIEW_PROXIES_SEND, VIEW_PROXIES_HOLD, VIEW_PROXIES_N };

/* One manager's view of one server. Ages are as of the moment of use: the receiver of a pushed observation adds the
 * time since it arrived. */
/* What will lock an account of Regent out of a server some day. */
struct view_password {
    bool expires;
    bool is_native; /* mysql_native_password on MySQL, which 8.4 no longer loads. */
};

struct view_observation {
    enum view_outcome outcome;
    int64_t age_ms;        /* Since the last attempt ended; -1: never. */
    int64_t ok_age_ms;     /* Since the last OK; -1: never. */
    int64_t alive_age_ms;  /* Since the last answer of any kind; -1: never. */
    /* From the request of the last attempt to its end, rounded up; for another manager's observation until it arrived.
     * Facts may be this much older than age_ms (plan/evidence.h). */
    int64_t took_ms;
    uint32_t far_ms;       /* Round trip to a server in another region, else 0. In this manager's own view only. */
    uint32_t refused_n;    /* REFUSED in a row, without another outcome between. */
    int64_t refused_span_ms; /* Between the first and the last of these. */
    int64_t failing_ms;    /* How long attempts have failed without an answer; 0 when the last one was answered. */
    int64_t back_ms;       /* Since it has answered after such attempts; -1: never. In this manager's own view only. */
    char error[VIEW_ERROR_SIZE];
    char accounts[VIEW_ACCOUNTS_SIZE]; /* Accounts that a failover needs and the server refuses (manager/accounts.h); of
                                       this manager's own observations only. */
    bool refuses_control;           /* The control account is among them. This is sent to the leader. */
    bool takes_no_connections;      /* New ones fail, while that of the probe works. Own view only. */
    bool says_offline, says_expired; /* It has refused for offline_mode, or for an expired password. Own view only. */
    struct view_password passwords; /* Of any account. In this manager's own view only. */
    struct view_device device;
    enum view_proxies proxies;
    struct view_facts facts; /* Of the last OK probe (facts.set false: none yet). */
};

/* True when the manager could never begin a probe, as without the credentials file. 'error' says why. */
static inline bool view_cannot_probe(const struct view_observation *o)
{
    return o->outcome == VIEW_NONE && o->age_ms < 0 && o->error[0] != '\0';
}

/* True when its receiver seems connected, and not even heartbeats arrive. It shows no lag until its timeout, which a
 * connection keeps from the time when it was made. */
static inline bool view_is_cut_off(const struct view_observation *o)
{
    const struct view_channel *ch = &o->facts.channels[0];
    if (o->outcome != VIEW_OK || o->facts.channels_n != 1 || ch->io != VIEW_IO_YES) return false;
    if (ch->heartbeat_period_ms == 0) return false;
    return ch->idle_ms - o->age_ms > VIEW_NET_TIMEOUT_S * 1000 + 2 * (int64_t)ch->heartbeat_period_ms;
}

/* The probe keeps its session, and so is not refused as new clients are. */
static inline bool view_is_full(const struct view_facts *f)
{
    return f->sessions_max > 0 && f->sessions_n >= f->sessions_max;
}

/* True when the server takes no sessions but those of administrators. */
static inline bool view_is_offline(const struct view_observation *o)
{
    if (o->outcome == VIEW_OK) return o->facts.mysql.is_offline;
    return o->outcome == VIEW_FAILED && o->says_offline;
}

struct view_manager {
    bool is_stuck;   /* It answers the leader, but stores no entry of the Raft log. It still observes. */
    bool heard;      /* This manager's observations arrived within their validity. */
    uint64_t id;
    char name[FSM_NAME_SIZE];
    int64_t transit_ms; /* The part of each took_ms that is allowed for the way of its report. */
    uint32_t far_ms;    /* Round trip to this manager when it is in another region, else 0. */
    struct view_observation servers[FSM_SERVERS_MAX];
};

/* The facts that a verb read from its server at its end. Probes never replace them: a server that restarts after
 * REVOKE reports less than it had received, and the proof needs the position at which its receiver stopped (A4). */
struct view_reading {
    bool set;
    struct mono asked_at;         /* When the request for these facts was sent. */
    char received[FSM_GTID_SIZE]; /* Executed, or received by any channel from the cluster. */
    char executed[FSM_GTID_SIZE]; /* Includes its own transactions after ATTACHED, REIGN_ROW, OPEN and CLOSE. */
    char coordinates[FSM_COORDINATES_SIZE]; /* The end of its binary log after PROMOTE or REIGN_ROW; may be empty. */
    char identity[FSM_NAME_SIZE]; /* This and the rest: as in view_facts. */
    uint32_t server_id;
    uint64_t started_s;
    uint64_t no_tx;
};

/* The positions in an earlier probe of this manager. */
struct view_earlier {
    int64_t age_ms, asked_ms; /* Since its answer, and since its request. */
    uint64_t no_tx;
    char binlog[FSM_GTID_SIZE];
    char received[FSM_GTID_SIZE]; /* By its first channel. */
};

enum { VIEW_EARLIER_MAX = 2 };

/* A busy master is ahead of any replica that is read at the same moment, and all probes may stay in step for good. So a
 * manager keeps earlier positions, while its probes find the same incarnation, token, semi-sync settings and source,
 * and none fails: in all that, the newest facts speak for those probes too. */
struct view_trail {
    int64_t steady_ms; /* Since the first answer of that run. */
    uint8_t n;
    struct view_earlier earlier[VIEW_EARLIER_MAX]; /* The younger one first. */
};

enum { VIEW_READERS_MAX = FSM_SERVERS_MAX + 8 };

/* The sessions to which a master sends its binary log, the youngest first. */
struct view_readers {
    bool denied; /* The account lacks PROCESS: it sees no sessions but its own. */
    bool has_proxy; /* This manager reaches that master through a proxy or tunnel. */
    uint8_t server, n;
    struct view_reader {
        uint64_t session;
        char user[VIEW_USER_SIZE];
        char address[FSM_NAME_SIZE]; /* host:port, as the master sees it. */
    } list[VIEW_READERS_MAX];
};

enum { VIEW_CLIENTS_SIZE = 160 };

/* MariaDB's accounts with READ_ONLY ADMIN, without those of Regent and the local administrators. */
struct view_privileged {
    bool is_known;
    bool is_used;                      /* One of them has a session. */
    char names[2 * VIEW_CLIENTS_SIZE]; /* Those with a session first. */
    char denied_to[VIEW_USER_SIZE];    /* The account that may not read them; else "". */
};

/* The clients that wrote on a server that is not the master. */
struct view_writer {
    char clients[VIEW_CLIENTS_SIZE]; /* "": not known. */
    bool is_seen;                    /* They were seen to write. Else they were only at work at that time. */
    bool is_new;                     /* The transaction came while the server was followed. */
    bool is_followed;                /* The server was read shortly before, so a further transaction is a new one. */
    uint64_t mark;                   /* Hash of its own GTIDs at the last look. */
    struct mono due_at;              /* Of the next look. */
};

/* Whether the master had transactions, and sessions that came and went. */
struct view_activity {
    uint64_t mark, ended_n;           /* Of the last sample. */
    struct mono written_at, ended_at; /* When each was last found changed. */
};

/* The result of the last watch before a switchover. */
struct view_watch {
    uint64_t epoch;                  /* 0: there is none. */
    char clients[VIEW_CLIENTS_SIZE]; /* Privileged ones. */
    bool is_seen;                    /* They were seen to write. Else they were only at work. */
    char error[VIEW_CLIENTS_SIZE];   /* Why the watch has failed; else "". */
    struct mono kept_until;
};

/* Kept by the leader alone (manager/writers.h). */
struct view_writers {
    struct view_privileged privileged;
    struct view_activity activity;
    struct view_watch watch;
    struct mono due_at;
    struct view_writer on[FSM_SERVERS_MAX];
};

/* One cluster, seen by all managers. The leader's own view is managers[self]. */
struct view {
    uint8_t managers_n; /* Configured managers (voters), heard or not: majorities count these. */
    uint8_t self;
    struct view_manager managers[VIEW_MANAGERS_MAX];
    struct view_reading readings[FSM_SERVERS_MAX]; /* The newest of each server, by this manager's verbs. */
    struct view_trail trails[FSM_SERVERS_MAX];
    /* The replication account that this manager's credentials file has for each server alone; "": none. */
    char own_users[FSM_SERVERS_MAX][VIEW_USER_SIZE];
    struct view_readers readers; /* As this manager has read them last. */
    struct view_writers writers;
};

#endif
