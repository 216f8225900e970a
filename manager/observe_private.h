/* Private to the files manager/observe*.c. */
#ifndef REGENT_MANAGER_OBSERVE_PRIVATE_H
#define REGENT_MANAGER_OBSERVE_PRIVATE_H

#include <errno.h>

#include "lib/base/text.h"
#include "manager/observe.h"
#include "mysql/probe.h"
#include "plan/backlog.h"

enum {
    OBSERVE_FAST_MS = 20,        /* Probe period of a suspicious cluster. */
    OBSERVE_SHARE_MS = 4,        /* That period is at least this for each cluster that is suspicious. */
    OBSERVE_IN_PLAN_MS = 100,    /* Of its servers where a probe would slow a plan down. */
    OBSERVE_SLOW_MS = 200,       /* The same when it stays suspicious for long. */
    OBSERVE_HOLD_MS = 100,       /* How long probes wait for a plan that clients wait for. */
    OBSERVE_HOLD_MYSQL_MS = 300, /* The same on MySQL, whose verbs take three times as long. */
    OBSERVE_FAST_FOR_MS = 10000, /* How long a suspicious cluster is probed at the fast rate. */
    OBSERVE_NAMES_MS = 30000,    /* A server's wait for its name servers: two tries of 5 s at each of three. */
    OBSERVE_BINLOG_MS = 60000,   /* Between two questions about the binary log, while there is no answer. */
    OBSERVE_GRANTS_MS = 10000,   /* Between two questions that show whether a grant is missing. */
    OBSERVE_REST_MS = 1000,      /* Longest time for which rounds pass over a cluster. */
    OBSERVE_TRAIL_MS = 250,      /* Least time between two earlier positions: a receiver may be that late. */
    OBSERVE_BEAT_MS = 10,        /* See observe_due_at(). */
    OBSERVE_REPORT_MS = 100,     /* Least time allowed for the way of a report; group/report_delay.h adds delays. */
    VIEW_HEARD_MS = 2000,        /* A manager without a report for this time (and four probe periods) is not heard. */
};

struct observe_server {
    struct observe *owner;
    uint8_t cluster, server;
    bool running;   /* A probe is outstanding, */
    bool is_pinged; /* or only a ping. */
    bool is_knocking;       /* A second connection is under way beside it (observe_knock.c), */
    struct mono knocked_at; /* since then. */
    struct mono due_at, started_at, ended_at, ok_at, alive_at, failing_since, refused_first;
    uint64_t mark[VIEW_CHANNELS_MAX];
    struct mono mark_at[VIEW_CHANNELS_MAX];
    struct mono held_up_since, fed_at; /* As view_facts.held_up_ms, unfed_ms. */
    /* Times; MONO_NEVER when the event did not happen or the state has ended. */
    struct mono hung_up_at;    /* The server closed the probe session, and was not reached since. */
    struct mono ok_asked_at;   /* The last probe with a complete answer was sent. */
    struct mono waiting_since; /* Commits have certainly waited since then, and none was acknowledged. */
    struct mono still_since;   /* The binary log has not grown since then, as far as probes show. */
    struct mono commits_asked_at;
    struct mono readers_asked_at;
    struct mono hung_since;    /* Sessions hang at their commit, and the binary log has not grown, since then. */
    struct mono stuck_since;   /* The same without those that wait for a lock or for space: view_commits.stuck_ms. */
    struct mono sync_since;    /* InnoDB has waited for the same sync since then. */
    struct mono acked_at;      /* A commit of this incarnation was acknowledged then, or later. */
    struct mono proxy_told_at; /* A proxy that can hold connections was last answered, */
    struct mono proxy_held_at; /* and since then every answer was to hold them. */
    struct mono clients_at;    /* The number of semi-sync clients was seen to change, or was seen first. */
    struct mono wrote_at;      /* A new transaction of its own was seen, or could not be ruled out. */
    struct mono resumed_at;    /* Since then both threads were seen to run, after the plan of its token had ended. */
    bool was_returning;        /* From a maintenance, at the last reading. */
    struct mono back_at;       /* It answered again, after attempts had failed. */
    struct mono stopped_at;    /* Since then the same threads were seen stopped. */
    struct mono moved_at;      /* The executed position was seen to change, or was seen first. */
    struct mono steady_at;     /* The times of view_trail. */
    struct { struct mono asked_at, ok_at; } earlier[VIEW_EARLIER_MAX];
    int64_t took_ms; /* Duration of the last probe with a complete answer. */
    bool knows_plugins;          /* From the last answer: for probe_write_again(). */
    struct mono binlog_asked_at; /* The question of probe_write_binlog() was sent to this incarnation. */
    struct mono pinged_at;       /* The last ping was answered, or else sent. */
    int64_t ping_took_ms;
    int64_t slowest_ms; /* Of its recent answers. */
    struct backlog_meter backlog;
    struct db_result *answer; /* Of the last probe, while a failover may be about to begin; else NULL. */
};

/* Ages of a pushed observation as of its arrival. */
struct observe_ages {
    int64_t age_ms, ok_age_ms, alive_age_ms, failing_ms, acked_ms;
    int64_t idle_ms[VIEW_CHANNELS_MAX];
};

/* The managers of the group in this round. */
struct observe_managers {
    struct port_manager managers[VIEW_MANAGERS_MAX];
    uint8_t n, self;
};

struct observe_cluster {
    uint8_t cluster;
    uint64_t version; /* Version of the declaration. */
    enum fsm_flavour flavour;
    uint32_t probe_ms, timeout_ms;
    uint8_t servers_n, master;
    bool is_standby; /* Its master is meant to be read-only. */
    fsm_set members;
    bool suspicious, suspected_by_leader;
    bool dirty;    /* To be pushed in this round. */
    bool pushable; /* A probe has ended since the last push. */
    struct mono fast_until, pushed_at;
    struct mono late_at;    /* An answer of the master was last found to be late. */
    uint64_t held_for;      /* The last plan that held the writes, */
    struct mono held_until; /* and until when probes wait for it. */
    struct observe_server servers[FSM_SERVERS_MAX];
    struct mono arrived[VIEW_MANAGERS_MAX]; /* Last report of each other manager. */
    struct observe_ages ages[VIEW_MANAGERS_MAX][FSM_SERVERS_MAX];
    char names[FSM_SERVERS_MAX][FSM_NAME_SIZE];
    struct view view;
};

/* Most rounds have nothing to do for a cluster. This is kept apart from it, so that they do not touch its memory. */
struct observe_rest {
    struct mono until;   /* MONO_NEVER: the next round looks at the cluster. */
    struct mono wake_at; /* When a round is needed for it; MONO_NEVER: an answer brings one. */
    bool is_suspicious, has_lost_far_master;
};

struct observe {
    const struct ports *ports;
    observe_changed_fn *changed;
    void *changed_arg;
    struct observe_cluster *clusters[FSM_CLUSTERS_MAX];
    unsigned places_end; /* No later cluster was ever observed. */
    struct observe_rest rests[FSM_CLUSTERS_MAX];
    unsigned suspicious_n;
    bool has_lost_far_master;
    uint64_t index;                /* Of the state, */
    struct observe_managers group; /* and the managers, on which these rest. */
    struct view_facts scratch;
    char sql[PROBE_SQL_SIZE]; /* Empty, or the probe of 'sql_flavour'. */
    char special_sql[PROBE_SQL_SIZE]; /* A probe with more questions, or fewer, until it is sent. */
    char prefixed_sql[PROBE_SQL_SIZE]; /* One of them behind the questions about its cluster, until it is sent. */
    enum fsm_flavour sql_flavour;
};

/* To be called when something has changed that a round acts on. */
static inline void observe_end_rest(struct observe *o, uint8_t cluster)
{
    o->rests[cluster].until = MONO_NEVER;
}

/* Takes the answer to a probe, or the failure of a ping. 'arg' is the struct observe_server. */
void observe_probe_answered(void *arg, const struct db_result *result);
/* Once a round, after the probes. Returns when the next round is needed; MONO_NEVER: no matter. */
struct mono observe_ping(struct observe_cluster *cl, struct mono now);
/* The same for the second connection to a far master. */
struct mono observe_knock(struct observe_cluster *cl, struct mono now);
/* Counts one more refusal, of a connection beside the probe. */
void observe_note_refused(struct observe_server *s);
/* True while a probe of the cluster is outstanding. */
bool observe_is_running(const struct observe_cluster *cl);
/* Begins to observe a declared cluster. Returns NULL when memory is out (retried in the next round). */
struct observe_cluster *observe_cluster_new(struct observe *o, uint8_t c, const struct fsm_cluster *declared);
/* Reads the managers of the group: once per round, not once per cluster. */
void observe_managers(struct observe *o, struct observe_managers *group);
/* Updates master and members of the cluster, and the managers. */
void observe_cluster_follow(struct observe_cluster *cl, const struct fsm_cluster *declared,
                            const struct observe_managers *group);
/* Moves channels from outside of the cluster behind the others, in the facts of 'server' that manager 'm' saw. */
void observe_set_outside(const struct observe *o, const struct observe_cluster *cl, uint8_t m, uint8_t server,
                         struct view_facts *facts);
/* Pushes this manager's observations when they changed, or once per probe period. */
void observe_push(struct observe *o, struct observe_cluster *cl, struct mono now);

/* observe_proxies.c */
enum view_proxies observe_proxies(const struct observe_server *s, struct mono now);

#endif
