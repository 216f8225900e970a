/* Predicts what would happen if the master failed now, or will happen if it has failed. PURE.
 *
 * It is the decision of plan_step() on a view in which the master's process is gone. */
#ifndef REGENT_PLAN_FORESEE_H
#define REGENT_PLAN_FORESEE_H

#include "plan/forecast.h"

struct foresight {
    bool is_known;    /* False: a plan runs, the cluster has no master, or its master is lost without a verdict. */
    bool is_possible; /* A server would be promoted without an operator: */
    uint8_t to;       /* this server; else FSM_SERVER_NONE. */
    char why[FSM_TEXT_SIZE]; /* Why not, when it is not possible. */
    const char *brief;       /* The same in a few words and without advice; static. NULL for a rare reason. */
    struct forecast forecast; /* When it is possible. */
};

/* Copies only the part of a view that the cluster uses: it has room for many more servers. */
void foresee_copy_view(struct view *copy, const struct view *view, uint8_t servers_n);

/* 'view': a copy of input->view that may be changed; 'update': room for a decision that is not carried out. */
void plan_foresee(const struct plan_input *input, struct view *view, struct plan_update *update,
                  struct foresight *foresight);

#endif
