/* For tests of limits: a group at version 2, and many commands without the fixture's copy of the state. */
#ifndef REGENT_TESTS_LIMITS_FIXTURE_H
#define REGENT_TESTS_LIMITS_FIXTURE_H

#include <stdio.h>

#include "fsm/limits.h"
#include "proto/convert.h"
#include "tests/unit/fsm_fixture.h"

/* Not by fsm_apply(), which in test builds checks all events after each of thousands. */
static inline void quickly(struct fixture *x)
{
    x->command.id = (struct fsm_request_id){7, ++x->seq, x->state->index};
    fsm_try(x->state, &x->command, &x->result);
    fsm_skip(x->state, ++x->index);
    if (x->result.code != FSM_OK) fail_msg("%s", x->result.text);
    memset(&x->command, 0, sizeof x->command);
}

static inline struct fixture *upgraded(struct fixture *x)
{
    x->command.kind = CMD_VERSION;
    x->command.u.version = (struct fsm_cmd_version){1, 2};
    quickly(x);
    return x;
}

/* Starts a LIMITS. */
static inline struct fixture *limit(struct fixture *x, enum fsm_limit which, uint32_t value)
{
    x->command.kind = CMD_LIMITS;
    x->command.u.limits.values[which] = value;
    return x;
}

/* Starts the declaration of a cluster with a name of its own. */
static inline struct fixture *further_cluster(struct fixture *x)
{
    (void)snprintf(fixture_spec(x, true)->name, FSM_NAME_SIZE, "c%03u", fsm_limit_used(x->state, LIMIT_CLUSTERS));
    return x;
}

static inline void grow_to(struct fixture *x, unsigned clusters_n)
{
    while (fsm_limit_used(x->state, LIMIT_CLUSTERS) < clusters_n) quickly(further_cluster(x));
}

/* Each has its number as its text. */
static inline void add_events(struct fixture *x, unsigned n)
{
    while (n-- > 0) {
        x->command.kind = CMD_EVENT;
        (void)TEXT_COPY(x->command.u.event.kind, "note");
        (void)snprintf(x->command.u.event.text, FSM_TEXT_SIZE, "%06llu", (unsigned long long)x->state->events_n);
        quickly(x);
    }
}

#endif
