/* The labels with which a line of a dry run may begin. The API gives such a line the code of its label
 * (manager/ops/steps.c), so write them only by these names. The rest of a line is free text. */
#ifndef REGENT_PLAN_DRY_RUN_H
#define REGENT_PLAN_DRY_RUN_H

#define DRY_WARNING "WARNING: "
#define DRY_LOSS_ACCEPTED "LOSS ACCEPTED: "
#define DRY_REFUSED "refused: "

#define DRY_STEP(name) DRY_LABEL_##name ": "
#define DRY_LABEL_verify "check"
#define DRY_LABEL_prepare "prepare"
#define DRY_LABEL_hold "hold"
#define DRY_LABEL_freeze "freeze"
#define DRY_LABEL_close "read-only"
#define DRY_LABEL_revoke "fence"
#define DRY_LABEL_salvage "recover"
#define DRY_LABEL_lease "lease"
#define DRY_LABEL_device "device"
#define DRY_LABEL_proof "lossless"
#define DRY_LABEL_quarantine "quarantine"
#define DRY_LABEL_apply "apply"
#define DRY_LABEL_promote "promote"
#define DRY_LABEL_establish "semi-sync"
#define DRY_LABEL_open "writable"
#define DRY_LABEL_repoint "repoint"
#define DRY_STEPS(X)                                                                                                  \
    X(verify) X(prepare) X(hold) X(freeze) X(close) X(revoke) X(salvage) X(lease) X(device) X(proof) X(quarantine)    \
    X(apply) X(promote) X(establish) X(open) X(repoint)

#endif
