/* Whether a proxy or a virtual IP may send clients to a server. PURE.
 *
 * Every manager answers, from the committed state and its own probes. Nothing here decides which server is master: it
 * follows the plans, which name the new master only after the old one is fenced. */
#ifndef REGENT_PLAN_TRAFFIC_H
#define REGENT_PLAN_TRAFFIC_H

#include "model/view.h"

struct plan_input;

enum traffic_answer {
    TRAFFIC_UNSURE = 0, /* This manager does not know. */
    TRAFFIC_YES,
    TRAFFIC_NO,
    TRAFFIC_ANSWERS_N,
};

enum traffic_kind {
    TRAFFIC_PRIMARY,      /* Writes. */
    TRAFFIC_REPLICA,      /* Reads that may lag. */
    TRAFFIC_READ_ONLY,    /* Either of these two. */
    TRAFFIC_SYNCHRONOUS,  /* A replica that commits wait for. */
    TRAFFIC_ASYNCHRONOUS, /* Any other replica. */
    TRAFFIC_HEALTH,       /* The server answers. */
};

struct traffic_question {
    const struct fsm_state *state;
    const struct fsm_cluster *cluster;
    const struct view *view; /* May be NULL. */
    bool has_leader;         /* Else 'state' may be out of date. */
    uint8_t server;
    enum traffic_kind kind;
    int64_t lag_max_ms; /* -1: any lag, but no delayed replica. */
};

struct traffic_verdict {
    enum traffic_answer answer;
    const char *why; /* Static. */
    bool drains;     /* With TRAFFIC_YES: its sessions stay, and new connections are to wait. */
};

/* The verdict on one server. */
struct traffic_verdict traffic_judge(const struct traffic_question *q);
/* The same for TRAFFIC_PRIMARY and a proxy that can hold new connections. */
struct traffic_verdict traffic_judge_holding(const struct traffic_question *q);

/* True when an agent of the cluster has reported a virtual IP to this leader. */
bool traffic_is_vip_reported(const struct plan_input *input);
/* True when one is reported, and no agent would put it on the host of that server. */
bool traffic_lacks_vip(const struct plan_input *input, uint8_t server);
/* For a standby site: true when the agent that is to give its head the virtual IP is away. */
bool traffic_head_would_lack_vip(const struct plan_input *input);
/* The same for the master, which must exist; also when the address was reported only to an earlier leader. */
bool traffic_master_lacks_vip(const struct plan_input *input);

#endif
