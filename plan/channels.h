/* Channels between clusters as operators see and command them. PURE.
 *
 * 'in' has the views of all clusters that are concerned (plan_input.others). */
#ifndef REGENT_PLAN_CHANNELS_H
#define REGENT_PLAN_CHANNELS_H

#include "plan/plan.h"

/* --- ring_report.c --- */

struct channel_report {
    const char *state;  /* A static word: docs/operate/channels.md. */
    bool is_well;
    const char *source; /* The server that it reads; "": none. Borrowed from the state. */
    const char *sink;   /* The server that reads. Likewise. */
    int64_t lag_ms;     /* -1: not known. */
    int64_t behind;     /* Transactions of its source cluster that the sink has not executed; -1: not known. */
    char problem[3 * FSM_TEXT_SIZE];
};

/* For a channel that leads to in->cluster. */
void channel_report(const struct plan_input *in, const struct fsm_channel *channel, struct channel_report *report);
/* True when in->cluster is out of its ring, or waits for an operator's verdict on that; 't' gets what to do. */
bool ring_report(const struct plan_input *in, struct text *t);

/* Calls 'each' with the verbs that the servers of in->cluster would get for their links. */
void ring_preview(const struct plan_input *in, void (*each)(void *arg, const struct verb *, const struct view_facts *),
                  void *arg);

/* --- ndb/report.c --- */

/* For a data or management node of in->cluster, as its SQL nodes see it. */
bool ring_node_works(const struct plan_input *in, const struct fsm_node *node, bool *is_known);
/* Why Regent does not use the SQL node with these facts, and what to do: a static text, or NULL. */
const char *ring_sql_node_obstacle(const struct plan_input *in, uint8_t server, const struct view_facts *facts);

/* --- ring_return.c --- */

/* True when the lost in->cluster returns without a command: all channels from it say on_cluster_back: merge. */
bool ring_returns_by_itself(const struct plan_input *in);
/* True when the return of in->cluster continues only after an operator's failover. */
bool ring_return_needs_failover(const struct plan_input *in);

/* --- ring_operator.c --- */

/* Each fills the zeroed command, or refuses; 't' gets the steps, one a line, or the reason. */
enum fsm_code ring_operator_heal(const struct plan_input *in, bool may_drop, bool may_mix, struct fsm_command *command,
                                 struct text *t);
enum fsm_code ring_operator_return(const struct plan_input *in, enum fsm_policy policy, bool anyway,
                                   struct fsm_command *command, struct text *t);

/* --- ring_check.c --- */

/* A doubt refuses a new channel unless the operator insists. */
enum ring_level { RING_ADVICE, RING_DOUBT, RING_REFUSAL };

/* The point of a finding, and its repair. */
#define RING_NO_INDEX "index"
#define RING_CREATE_INDEX "CREATE INDEX orig_lookup ON mysql.ndb_binlog_index (orig_server_id, orig_epoch)"

struct ring_finding {
    enum ring_level level;
    const char *point;            /* A static word. */
    bool is_silent;               /* Advice on what does harm without an error, so that status repeats it. */
    const char *cluster, *server; /* Borrowed from the state. */
    char why[2 * FSM_TEXT_SIZE];
    char sql[FSM_TEXT_SIZE];      /* To be run on that server; may be empty. */
    char option[FSM_TEXT_SIZE];   /* For its option file; likewise. */
};

/* Calls 'each' for all that is wrong with the servers of in->cluster as a part of its ring. */
void ring_check(const struct plan_input *in, void (*each)(void *arg, const struct ring_finding *), void *arg);

#endif
