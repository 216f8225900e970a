/* The client protocol's messages as structs; bytes in proto/client.c, over frames of lib/net/frame.h. */
#ifndef REGENT_PROTO_CLIENT_H
#define REGENT_PROTO_CLIENT_H

#include "fsm/command.h"
#include "lib/base/err.h"
#include "lib/tls/renewal.h"
#include "proto/search.h"

enum client_op {
    CLIENT_none = 0,
#define OPERATION(id, number, traits) CLIENT_##id = (number),
#include "proto/operations.h"
    /* Counted, so that a table by operation does not compile while a number is left out or used twice. */
    CLIENT_OPS_N = 1
#define OPERATION(id, number, traits) +1
#include "proto/operations.h"
};

enum client_trait {
    OP_CHANGES = 1 << 0,
    OP_CLUSTER = 1 << 1,       /* Its functions are called only for a cluster that exists. */
    OP_ANY_CLUSTER = 1 << 2,   /* The same, if it names one. */
    OP_SERVER = 1 << 3,        /* The same for the cluster and its server. */
    OP_ONE_NAME = 1 << 4,      /* Without 'server', 'cluster' may name a server. */
    OP_NEEDS_MASTER = 1 << 5,  /* It has no meaning for NDB. */
    OP_NEEDS_READING = 1 << 6, /* It is judged by a probe that is younger than itself. */
    OP_DRY_RUN = 1 << 7,       /* It has one. Unless its row is a TRIAL, its judge answers that too. */
    OP_PLAIN = 1 << 8,         /* The state machine alone judges it. */
    OP_LEADS_OUT = 1 << 9,     /* It ends something, so it is allowed while its cluster breaks an invariant. */
    OP_LOCAL = 1 << 10,        /* Each manager answers for itself. */
    OP_FOR_LEADER = 1 << 11,   /* Only the leader takes it, although it changes no state. */
    OP_FRESH = 1 << 12,        /* `regent` wants no answer from the memory of one manager. */
    OP_SECRET = 1 << 13,       /* It carries one, so no manager forwards it. */
    OP_WHILE_WATCHED = 1 << 14, /* A change that a watched cluster takes. */
};

/* True when the operation has one of these traits. */
bool client_op_is(enum client_op op, unsigned traits);

/* Of TOKEN_CREATE (address or "", hash, ttl_s), MEMBER_SET (role that is wanted; none: the address is new) and
 * MEMBER_JOIN (address, role to become, secret, nonce, group). The member's name is request.server; the id of a join is
 * request.number. */
struct client_member {
    char address[FSM_ADDRESS_SIZE];
    enum fsm_member_role role;
    uint8_t hash[FSM_HASH_SIZE];     /* Of the secret, which the client keeps for itself. */
    uint8_t secret[FSM_HASH_SIZE];
    uint8_t nonce[FSM_NONCE_SIZE];   /* Of the data directory that joins. */
    uint64_t group;
    uint64_t ttl_s;
};

/* Of ACCOUNT_STORE: one group of a credentials file, for the manager that is asked. A secret: it is neither replicated
 * nor logged. */
struct client_account {
    char file[FSM_PATH_SIZE]; /* As the cluster file names it. */
    char group[3 * FSM_NAME_SIZE];
    char user[128];
    char password[256];
};

/* When an operation is done; manager/ops/procedure/stages.c has the way there. The numbers are sent. */
enum command_end {
    END_AT_ONCE,
    END_OF_PLAN,
    END_OF_JOB,
    END_OF_LEASE,       /* The master has none any more. */
    END_OF_PREPARATION, /* The server, or the cluster, is in maintenance. */
    END_OF_RETURN,      /* It is back from there. */
    END_OF_STOP,
    END_OF_START,
    END_OF_RESTART,
    END_OF_RESUMPTION, /* Of a replication that was stopped. */
    END_OF_ADDITION,
    END_OF_REMOVAL,
    END_OF_VERIFICATION,
    END_OF_RING, /* The channels are as they were asked for. */
    END_OF_ROLE, /* Of a manager. */
    END_OF_ROLL, /* Of a rolling restart. */
    END_OF_OPTIONS,
    ENDS_N,
};

struct client_request {
    enum client_op op;
    struct fsm_request_id id; /* For operations that change something. Its 'since': the index of an earlier answer. */
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    uint64_t number;      /* EVENTS: from this index; PLAN_*: token. SERVER_TRUST, SERVER_CHANGE: milliseconds since the
                             operator's command began, so that only a later reading is judged; 0: any recent one.
                             FAILOVER, SWITCHOVER, ADOPT: the epoch that is meant; 0: the current one. */
    enum fsm_server_act act; /* SERVER_CHANGE, with the new name or address in 'text'. */
    uint32_t leaving;        /* SERVER_CHANGE: FSM_LEAVE_*. */
    char zone[FSM_NAME_SIZE], promote[FSM_NAME_SIZE]; /* SERVER_CHANGE, SERVER_ADD: of a new server, as in its file. */
    uint32_t kill_after_s;   /* SWITCHOVER */
    uint32_t for_s;          /* MAINTENANCE_ON, with its reason in 'text' and 'number' as for SERVER_CHANGE. Without
                                'server', 'cluster' may name a server; also for MAINTENANCE_OFF. */
    bool in_place;           /* MAINTENANCE_ON. MAINTENANCE_OFF: a replica that was stopped by hand stays so. */
    bool repairs;            /* VERIFY, with the table or nothing in 'text'. */
    char program[FSM_NAME_SIZE]; /* CLUSTER_RESTART, as the next: see struct fsm_roll_options. */
    bool returns;
    char options[FSM_OPTIONS_SIZE]; /* CLUSTER_OPTIONS: the changes, for fsm_options_merge(). */
    bool follow;          /* EVENTS: keep sending. */
    bool dry_run, accept_loss, create, stale_ok;
    struct fsm_cluster_spec spec; /* CLUSTER_SET */
    char text[FSM_TEXT_SIZE];     /* NOTE */
    struct client_member member;  /* TOKEN_CREATE, MEMBER_SET, MEMBER_JOIN */
    struct client_account account; /* ACCOUNT_STORE */
    char renewal[RENEWAL_SIZE];    /* *_CERT; empty: it only asks. */
    /* CHANNEL_*: 'number' as for SERVER_CHANGE. REMOVE: the channel's name is 'server'. HEAL takes 'accept_loss'. */
    struct fsm_cmd_channels channels; /* CHANNEL_SET; without any, a dry run checks the declared ones. */
    enum fsm_policy policy;           /* CHANNEL_RETURN */
    bool is_down;                     /* SITE_FAILOVER */
    bool anyway;                      /* CHANNEL_HEAL, JOB, SWITCHOVER, MAINTENANCE_ON */
    /* JOB: BEGIN with kind, flags, peer and backup, or END; the leader fills in the rest. Without 'server' it chooses
     * one for a backup. AGENT_LIST with 'follow': the agents read the positions in their binary logs.
     * SERVER_ADD, with the address in 'text', declares a server if that rebuild can follow; the client asks for it. */
    struct fsm_cmd_job job;
    struct fsm_cmd_limits limits; /* LIMITS_SET */
    struct binlog_search search;  /* BINLOG_FIND, with 'number' as for SERVER_CHANGE. */
    /* Any but END_AT_ONCE: the leader is to make all changes on the way there, and answers how far it is. 'follow' then
     * says that the client knows of one that is made. */
    enum command_end end;
    /* From a client its login name; from then on as in struct fsm_command. Older managers refuse it, so it is sent only
     * to a group of FSM_VERSION_BY. */
    char by[FSM_BY_SIZE];
};

/* The name of the cluster that it is about, or "". */
static inline const char *client_request_cluster(const struct client_request *r)
{
    return r->op == CLIENT_CLUSTER_SET ? r->spec.name : r->cluster;
}

static inline bool client_request_rebuilds(const struct client_request *r)
{
    return r->op == CLIENT_JOB && r->job.act == JOB_ACT_BEGIN && r->job.kind == JOB_REBUILD;
}

static inline bool client_request_restores(const struct client_request *r)
{
    return client_request_rebuilds(r) && (r->job.flags & JOB_RESTORES_CLUSTER) != 0;
}

/* True when its requests have a struct client_member. */
bool client_op_has_member(enum client_op op);

/* True for a request that changes something: it needs an id, and only the leader takes it. */
bool client_request_changes(const struct client_request *r);

/* Exit codes of `regent`, and the code of every answer. */
enum client_code {
    CLIENT_OK = 0,
    CLIENT_FAILED = 1,
    CLIENT_USAGE = 2,
    CLIENT_NO_LEADER = 3,  /* no quorum or no leader */
    CLIENT_UNKNOWN = 4,    /* outcome unknown */
    CLIENT_REFUSED = 5,    /* refused by a safety rule */
    CLIENT_REDIRECT = 64,  /* never an exit code: ask 'leader' */
    CLIENT_MORE = 65,      /* EVENTS --follow: another answer follows */
    CLIENT_EXPIRED = 66,   /* never an exit code: the request id is older than the remembered ones; see FSM_EXPIRED */
};

/* Why a request has failed, with its name in JSON; each enum fsm_code has one of its own name. The place in this list
 * is sent, so new ones go to its end. */
#define CLIENT_REFUSALS(X)                                                                                            \
    X(FAILED, "failed") X(NO_LEADER, "no_leader") X(OUTCOME_UNKNOWN, "outcome_unknown")                               \
    X(NO_CLUSTER, "no_cluster") X(NO_SERVER, "no_server") X(NO_PLAN, "no_plan") X(NO_MEMBER, "no_member")             \
    X(NOT_FOUND, "not_found") X(EXISTS, "exists") X(INVALID, "invalid") X(BUSY, "busy") X(STALE, "stale")             \
    X(FULL, "full") X(UNSAFE, "unsafe") X(UNKNOWN, "unknown") X(EXPIRED, "expired")

enum client_refusal {
    REFUSAL_none = 0,
#define X(id, name) REFUSAL_##id,
    CLIENT_REFUSALS(X)
#undef X
    REFUSALS_N
};

struct client_answer {
    enum client_code code;
    enum client_refusal refusal; /* Where 'code' and the JSON do not tell it; read it by client_refusal_of(). */
    char text[1024];             /* For operators; empty when the JSON is enough. */
    size_t reason_at;            /* Not sent: where the words end with which many refusals begin. */
    char leader[FSM_ADDRESS_SIZE];
    uint64_t index;              /* Last applied by the manager that answers; 0: not stated. */
    char *json;                  /* malloc'd, NUL-terminated, or NULL; the holder frees it (client_answer_fini). */
};

/* refusal.c. None for an answer that is no failure. */
enum client_refusal client_refusal_of(const struct client_answer *a);
/* Its name; and back, with none for NULL or another text. */
const char *client_refusal_name(enum client_refusal refusal);
enum client_refusal client_refusal_named(const char *name);
/* For the decoder alone: what a manager that sends no code means by its sentence, or none. */
enum client_refusal client_refusal_of_old_text(const char *text);

/* FORWARDED: a request that a manager makes for a client of its API. */
enum { CLIENT_FRAME_REQUEST = 1, CLIENT_FRAME_ANSWER = 2, CLIENT_FRAME_FORWARDED = 3 };

/* Requests are small: a limit far below that of a frame also limits the memory that an unknown client can make us
 * allocate. */
enum { CLIENT_REQUEST_SIZE_MAX = 32 << 10 };

/* Encoders: '*data' is malloc'd, the caller frees it. -ENOMEM; -EMSGSIZE for an answer that no frame could hold. On
 * failure '*data' is NULL. Decoders take hostile bytes: -EPROTO with a text, and the output is all zero. */
int client_request_encode(const struct client_request *r, void **data, size_t *size) MUST_CHECK;
/* Also refuses a request of more than 32 KiB: no valid one is that long. */
int client_request_decode(struct client_request *r, const void *data, size_t size, struct err *e) MUST_CHECK;
/* Borrows a->json. */
int client_answer_encode(const struct client_answer *a, void **data, size_t *size) MUST_CHECK;
/* a->json is malloc'd: client_answer_fini(). An unknown code is refused. */
int client_answer_decode(struct client_answer *a, const void *data, size_t size, struct err *e) MUST_CHECK;
/* Frees a->json; harmless when repeated. */
void client_answer_fini(struct client_answer *a);

#endif
