/* Clusters that are only watched: what Regent would do with them, and what others do. PURE. W1.
 *
 * An opinion is the decision of plan_step() about a model: the real observations, with the settings that Regent would
 * have made or demanded as a matter of routine. No command and no verb for the model ever leaves it. */
#ifndef REGENT_PLAN_WATCH_H
#define REGENT_PLAN_WATCH_H

#include "plan/whatif.h"

/* 'model' is all zero, or was last built by this function. */
void watch_model_build(const struct plan_input *real, struct whatif_model *model);

/* What Regent would do if the master failed now, or about its failure. */
struct watch_outlook {
    uint8_t to; /* FSM_SERVER_NONE: no failover. */
    char text[3 * FSM_TEXT_SIZE];
};
/* Also gives the diagnosis of the master, which calls for no plan. 'model' is scratch. */
void watch_foresee(const struct plan_input *real, struct whatif_model *model, struct diagnosis *diagnosis,
                   struct watch_outlook *outlook);

/* For how long the leader has seen the same. All zero at first, and for a new leader. */
struct watch_memory {
    struct watch_spell {
        uint64_t mark; /* 0: nothing is seen. */
        int64_t since_ms;
    } trouble, choice, roles;
    uint64_t started_s[FSM_SERVERS_MAX]; /* Of each server while the master last worked; 0: not known. */
};

/* In place of plan_step(). It proposes only WATCH, and asks for no verb. 'model' is scratch. */
void watch_step(const struct plan_input *real, struct watch_memory *memory, struct whatif_model *model,
                struct plan_update *update);

/* True when the enrolment would begin if the cluster were managed; else scratch->why says why not. */
bool watch_can_enrol(const struct plan_input *real, struct plan_update *scratch);

#endif
