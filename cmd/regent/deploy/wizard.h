/* The questions of `regent configure`, at a terminal. */
#ifndef REGENT_CMD_WIZARD_H
#define REGENT_CMD_WIZARD_H

#include "deploy/configure/answers.h"

/* Asks on stderr, and repeats a question until its answer fits. -EINVAL when the input ends before the last one. */
int wizard_ask(struct answers *answers, struct err *e) MUST_CHECK;

#endif
