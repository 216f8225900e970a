/* Shared by the files of plan/watch/. PURE. */
#ifndef REGENT_PLAN_WATCH_PRIVATE_H
#define REGENT_PLAN_WATCH_PRIVATE_H

#include "plan/rules/work.h"
#include "plan/watch.h"

static inline struct work watch_work_on(struct whatif_model *m)
{
    return (struct work){.in = &m->input, .cluster = &m->state.clusters[0], .update = &m->update};
}

/* Why Regent would not have made a member of this replica of the model: a static text, or NULL. */
const char *watch_member_problem(const struct work *model, uint8_t server);

/* Verdict, choice, candidate and reason, from the decision in model->update. */
void watch_form_opinion(const struct work *real, const struct work *model, struct fsm_opinion *opinion);

/* The servers that replicate from 'master', directly or not. Those of 'unread' are taken to do so. */
fsm_set watch_find_replicas(const struct work *real, uint8_t master, fsm_set unread);

/* The server that has become the master in place of the recorded one, or FSM_SERVER_NONE. */
uint8_t watch_find_successor(const struct work *real);

#endif
