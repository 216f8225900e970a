/* What the loss of some hosts would do to a cluster. PURE.
 *
 * It is the decision of plan_step() on a view in which those hosts are silent, as after a loss of power. That is the
 * harder case: a process that has ended needs no fence. No plan depends on the answer. */
#ifndef REGENT_PLAN_WHATIF_H
#define REGENT_PLAN_WHATIF_H

#include "plan/plan.h"

struct whatif_loss {
    fsm_set servers;
    uint64_t nodes;      /* NDB: a bit for each place in cluster->nodes. */
    unsigned managers_n; /* Voters that answer now. */
    bool keeps_majority;
};

/* Of a standby site: the writes that it replicates. */
#define WHATIF_WRITES(X)                                                                                              \
    X(CONTINUE, continue)                                                                                             \
    X(PAUSE, pause) /* they resume without an operator */                                                             \
    X(STALL, stall) /* the master runs, and its commits wait */                                                       \
    X(STOP, stop)   /* there is no master */                                                                          \
    X(UNKNOWN, unknown)
#define FSM_ENUM_ITEM_whatif_writes(id, text) WRITES_##id,
FSM_ENUM(whatif_writes, WHATIF_WRITES);

struct whatif {
    enum whatif_writes writes;
    uint8_t master; /* Afterwards; FSM_SERVER_NONE: none, or not known. */
    fsm_set ackers; /* With which writes continue or resume. */
    bool may_lose;  /* Acknowledged writes may be on the lost hosts alone. */
    char text[3 * FSM_TEXT_SIZE];
};

/* Megabytes, of which only the part for the cluster's servers is written. All zero at first. */
struct whatif_scratch {
    struct view view;
    struct plan_update update;
};

/* For an NDB cluster, or one that has a current reign and no running plan. */
void whatif_judge(const struct plan_input *input, const struct whatif_loss *loss, struct whatif_scratch *scratch,
                  struct whatif *out);

/* A cluster file as if it had been applied a while ago. All zero at first; 'input' points into it. */
struct whatif_model {
    struct plan_input input;
    struct view view;
    struct plan_update update;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct fsm_state state;
};

/* 'present': of the cluster of that name; its view is NULL when there is none. Servers that it manages keep their
 * health, the others are healthy, and all have caught up. False: '*refusal' says what is wrong with the file. */
bool whatif_model_build(const struct plan_input *present, const struct fsm_cluster_spec *spec, uint8_t managers_n,
                        struct whatif_model *model, struct fsm_result *refusal);

#endif
