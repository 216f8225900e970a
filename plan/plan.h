/* How the leader decides. PURE: plan_step() is a function of its arguments only.
 *
 * The shell (manager/driver.c, tests/sim/ later) performs an update in this order: propose the command and wait for its
 * commit; else perform the verbs; wake again at 'wake_ms'. While a proposal is in flight it does not call plan_step()
 * for that cluster. Level-triggered: a verb is asked for again until its outcome is there; the executor ignores a verb
 * that already runs. */
#ifndef REGENT_PLAN_PLAN_H
#define REGENT_PLAN_PLAN_H

#include "fsm/command.h"
#include "lib/base/text.h"
#include "model/verb.h"
#include "model/view.h"
#include "plan/diagnose.h"
#include "plan/host.h"

enum { PLAN_LAST_VERB_MS = 5000 }; /* A verb may still change a server for so long after the end of its plan. */

struct plan_input {
    const struct fsm_state *state;
    uint8_t cluster;
    const struct view *view;
    const struct verb_outcome *outcomes; /* [FSM_SERVERS_MAX], for this cluster. */
    const struct view *others[FSM_CLUSTERS_MAX]; /* Of the clusters of its ring, by place; NULL: not observed. */
    const struct host_view *hosts[FSM_SERVERS_MAX]; /* By server; NULL: no agent has reported to this leader. */
    const struct host_view *primary_hosts[FSM_SERVERS_MAX]; /* For a standby site: those of its primary. */
    int64_t step_ms;                     /* How long this leader has driven the current step of the running plan, */
    int64_t try_ms;                      /* and since the step last began: ESTABLISH begins again for each acker. */
    int64_t led_ms;                      /* How long it has led. */
    int64_t lease_ms;                    /* How long it has known the present token and phase of the lease. */
    uint64_t uncounted_ms;               /* How long this manager has known the present cluster->counted. */
    bool has_opening;                    /* It knows of a plan that has opened a master (fsm_find_opening()), */
    int64_t opening_ms;                  /* and for how long it has known the newest. */
    struct wall wall;                    /* For the commands' time. */
    int64_t paused_ms; /* The part of try_ms until this manager woke from its last pause; 0: it had none in it. */
    bool may_act; /* False in a round of clock doubt (docs/internals/design.md): diagnose, do not act. */
    uint64_t random[FSM_SERVERS_MAX][2]; /* Fresh random numbers, for identities. */
};

struct plan_update {
    bool propose;
    struct fsm_command command; /* id is filled by the shell. */
    uint8_t verbs_n;
    struct verb verbs[FSM_SERVERS_MAX];
    fsm_set rejecting; /* Servers whose agents are to get reject_order() now. */
    int64_t wake_ms; /* At the latest; 0: the usual round. */
    struct diagnosis diagnosis;
    char why[FSM_TEXT_SIZE]; /* Why nothing (or this) is done. */
    struct plan_why {
        const char *brake;  /* The one that holds back the replacement of the master; or NULL. */
        bool may_pass;      /* Of jobs_judge(): it also holds for a moment after a declaration has changed. */
        size_t premise_len; /* So much of 'why' only says that the master must be replaced. */
        const char *brief;  /* Why the master cannot be replaced, in a few words and without advice; or NULL. */
    } about_why;
};

void plan_step(const struct plan_input *input, struct plan_update *update);

/* True when 'verb' is left from an earlier plan, and must end since 'plan' runs. The others may finish their work. */
bool plan_overtakes(const struct fsm_plan *plan, const struct verb *verb);

/* The possible loss of a failover now, when no acker proves what the master committed last. */
struct plan_loss {
    bool is_possible;      /* False: all that was acknowledged is proven to be on an acker. */
    uint8_t server;        /* The replica that has received most; FSM_SERVER_NONE: not known. */
    uint64_t transactions; /* How many transactions it lacks of those that the master had committed */
    int64_t age_ms;        /* this long ago. Later commits come on top. */
};
void plan_possible_loss(const struct fsm_cluster *cluster, const struct view *view, struct plan_loss *loss);

/* Appends why a silent master is not replaced automatically, and what to do; nothing when it is replaced. */
void plan_report_silent(const struct fsm_cluster *cluster, struct text *t);

/* Fills the command that begins an operator's failover, or refuses with a code and a text. 'to': FSM_SERVER_NONE lets
 * the plan choose. 'dry' text: what the plan would do, one step a line, for --dry-run; it is filled either way. */
enum fsm_code plan_operator_failover(const struct plan_input *input, uint8_t to, bool accept_loss,
                                     struct fsm_command *command, struct text *dry);

/* As plan_operator_failover(), for a switchover. 'kill_after_s': as in struct fsm_plan. */
enum fsm_code plan_operator_switchover(const struct plan_input *input, uint8_t to, uint32_t kill_after_s,
                                       struct fsm_command *command, struct text *dry);

/* Appends what Regent does about commits that wait for an acknowledgement (plan/ackers/stall.c), or what an operator
 * has to do. True: they resume without an operator. */
bool plan_report_stalled(const struct fsm_state *state, uint8_t cluster, const struct view *view, struct text *t);

/* True when an operator may lift the quarantine of 'server'; else 't' gets the reason against it. */
bool plan_operator_trust(const struct plan_input *input, uint8_t server, struct text *t);

/* Says why the declared master, which answers, keeps its cluster from being enrolled; nothing when it does not. 'view'
 * may be NULL. */
void plan_report_unenrolled(const struct plan_input *in, struct text *t);

/* Says why a declared server of an enrolled cluster is no member yet, and what to do; nothing when it is about to
 * become one. 'view' may be NULL. */
void plan_report_waiting(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server,
                         struct text *t);

/* Fill the zeroed command of regent server rejoin, and of its option --rebuild. False: 't' has the refusal. */
bool plan_operator_rejoin(const struct plan_input *input, uint8_t server, bool discards, struct fsm_command *command,
                          struct text *t);
bool plan_operator_rebuild(const struct plan_input *input, uint8_t server, struct fsm_command *command, struct text *t);
/* Appends the steps by which an operator rebuilds the server of that name, one a line. */
void plan_report_rebuild(const struct fsm_cluster *cluster, const struct view *view, const char *server,
                         struct text *t);

/* Appends why a former master that is back does not become a replica by itself, or that it is about to; nothing for
 * other servers. By this manager's own view. */
void plan_report_returning(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server,
                           struct text *t);

enum replica_stop {
    REPLICA_STOP_OTHER,         /* The text, if there is one, names the obstacle. */
    REPLICA_STOP_BY_HAND,       /* An operator may simply start it. */
    REPLICA_STOP_AWAITS_MASTER, /* A start could discard its relay log. */
    REPLICA_STOP_IS_REPAIRED,   /* Regent starts it. */
};

/* Appends what Regent does about a stopped replica (plan/repair/kind_follow.c), or why it does nothing and what to do;
 * nothing when the replica is not stopped. By this manager's own view. */
enum replica_stop plan_report_stopped(const struct fsm_state *state, uint8_t cluster, const struct view *view,
                                      uint8_t server, struct text *t);

/* The plan that failed to create the row in regent.fence which 'server' still lacks; NULL: none. */
const struct fsm_plan *plan_find_refused_fence(const struct fsm_state *state, uint8_t cluster, const struct view *view,
                                               uint8_t server);

/* When the server still applies what it received from an earlier master, and can follow the present one only after
 * that: appends how far it is, and returns true. */
bool plan_report_backlog(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t);

/* Why commits on a master with these 'facts' may be answered without an acknowledgement, and what to do: a static text,
 * or NULL. */
const char *proof_source_problem(const struct view_facts *facts);
/* The same, or why they may be answered with fewer than 'k'. */
const char *proof_master_problem(const struct view_facts *facts, uint8_t k);
/* One of 'replicas' that no manager has read, and that may run; FSM_SERVER_NONE: none. */
uint8_t proof_find_unread(const struct fsm_cluster *cluster, const struct view *view, fsm_set replicas);

/* Appends why scheduled events do not run on 'server', or would not after a failover, and what to do; nothing when all
 * is well or not known. True: the operator is to alter events. */
bool plan_report_events(const struct fsm_cluster *cluster, const struct view *view,
                        const struct plan_input *in /* may be NULL */, uint8_t server, struct text *t);

#endif
