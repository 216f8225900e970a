/* The end of a verb that a rig has performed, on a real or a simulated server. */
#ifndef REGENT_TESTS_RIG_RESULT_H
#define REGENT_TESTS_RIG_RESULT_H

#include "model/verb.h"

struct rig_result {
    struct verb_outcome outcome;
    struct view_reading reading;
};

#endif
