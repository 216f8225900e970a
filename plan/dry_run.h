/* The labels with which a line of a dry run may begin. The API gives such a line the code of its label
 * (manager/ops/steps.c), so write them only by these names. The rest of a line is free text. */
#ifndef REGENT_PLAN_DRY_RUN_H
#define REGENT_PLAN_DRY_RUN_H

#define DRY_WARNING "WARNING: "
#define DRY_LOSS_ACCEPTED "LOSS ACCEPTED: "
#define DRY_REFUSED "refused: "

#define DRY_STEP(name) #name ": "
#define DRY_STEPS(X)                                                                                                  \
    X(verify) X(prepare) X(hold) X(freeze) X(close) X(revoke) X(salvage) X(lease) X(device) X(proof) X(quarantine)    \
    X(apply) X(promote) X(establish) X(open) X(repoint)

#endif
