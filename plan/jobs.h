/* How the leader decides about the jobs of agents (fsm/job.h). PURE. */
#ifndef REGENT_PLAN_JOBS_H
#define REGENT_PLAN_JOBS_H

#include "plan/plan.h"

/* False when jobs_step() has nothing to look at: no agent, and no job. */
bool jobs_are_used(const struct plan_input *input);
/* As plan_step(), without verbs: begins, advances or ends one job of the cluster. */
void jobs_step(const struct plan_input *input, struct plan_update *update);

/* The order for the agent of 'server', without its account. */
void jobs_order(const struct plan_input *input, uint8_t server, struct host_order *order);
/* Adds a question to that order, unless it has a job. */
void jobs_add_question(const struct plan_input *input, const struct host_question *question, struct host_order *order);

/* Completes an operator's BEGIN or END. Returns FSM_OK, or the refusal with its text in 'update->why'. An empty
 * 'server' lets it choose one for a backup. */
enum fsm_code jobs_judge(const struct plan_input *input, bool anyway, struct fsm_cmd_job *job,
                         struct plan_update *update);

/* True when the failed job of 'server' is tried again. */
bool jobs_retries(const struct fsm_server *server);
/* Appends what an operator should know about the agent of 'server' and its host, one line each. */
void jobs_report_problems(const struct plan_input *input, uint8_t server, struct plan_update *scratch, struct text *t);

#endif
