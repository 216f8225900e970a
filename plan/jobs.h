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
/* The phase that this order has. */
enum host_options_phase jobs_options_phase(const struct fsm_cluster *cluster, uint8_t server);
/* Adds a question to that order, unless it has a job other than a proof. */
void jobs_add_question(const struct plan_input *input, const struct host_question *question, struct host_order *order);

/* Completes an operator's BEGIN or END. Returns FSM_OK, or the refusal with its text in 'update->why'. An empty
 * 'server' lets it choose one for a backup. */
enum fsm_code jobs_judge(const struct plan_input *input, bool anyway, struct fsm_cmd_job *job,
                         struct plan_update *update);

/* The servers for whose copies the enrolment of a standby site waits. */
fsm_set jobs_find_site_copies(const struct plan_input *input);

/* True when the failed job of 'server' is tried again. */
bool jobs_retries(const struct fsm_server *server);
/* True when this agent is not connected, or has not reported for some seconds. */
bool jobs_is_silent(const struct host_view *host);
/* True when the agent of 'server' reports, and can take jobs. */
bool jobs_has_agent(const struct plan_input *input, uint8_t server);
/* True when that agent is starting its mysqld, or will do so without an operator. */
bool jobs_starts_server(const struct plan_input *input, uint8_t server);

/* What an operator should know about an agent and its host. Each text may be empty. */
struct jobs_problems {
    char host[3 * FSM_TEXT_SIZE]; /* One a line. */
    bool is_silent;               /* The agent does not report, which 'host' says. */
    char disk[FSM_TEXT_SIZE];
    char rebuild[2 * FSM_TEXT_SIZE]; /* Why one that is needed does not run. */
    bool needs_command;              /* It runs when an operator asks for it. */
};
void jobs_find_problems(const struct plan_input *input, uint8_t server, struct plan_update *scratch,
                        struct jobs_problems *out);

#endif
