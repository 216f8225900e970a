/* A problem as an operator is told of it: what is wrong, what Regent does about it, and the one next step.
 *
 * Status, alarms and mails are made from these. The step has to be safe at this moment, for a reader who knows nothing
 * else: one that could lose data is left to `regent explain` and the runbook. */
#ifndef REGENT_MANAGER_OPS_PROBLEMS_PROBLEM_H
#define REGENT_MANAGER_OPS_PROBLEMS_PROBLEM_H

#include "manager/ops/answer.h"

enum problem_severity { SEVERITY_CRITICAL, SEVERITY_WARNING, SEVERITY_INFO, SEVERITIES_N };

enum problem_code {
    PROBLEM_none,
#define PROBLEM(id, ...) PROBLEM_##id,
#include "manager/ops/problems/codes.h"
    PROBLEM_CODES_N
};

extern const struct problem_row {
    const char *code, *runbook, *title;
    enum problem_severity severity;
} problem_rows[PROBLEM_CODES_N];

struct problem {
    enum problem_code code;
    const char *subject; /* A server, node, channel or manager; "": the whole cluster, or the group. Borrowed. */
    char what[REPORT_TEXT_SIZE];
    char doing[2 * FSM_TEXT_SIZE];
    char next[2 * FSM_TEXT_SIZE]; /* Empty: nothing to do. */
    char command[FSM_TEXT_SIZE];  /* That takes the step; may be empty. */
    const char *operation;        /* The same as a route, for a button; or NULL. */
    bool is_operation_on_subject;
};

/* Appends all of it as one paragraph. */
void problem_describe(const struct problem *p, struct text *text);

struct problem_search {
    void (*found)(void *arg, const struct problem *problem);
    void *arg;
    uint32_t lag_max_ms;     /* 0: lag is no problem. */
    uint64_t quiet_events_n; /* So many of the youngest events are known to tell of no failed hook. */
    bool has_budget_alarm;   /* The alarm failover_budget of this cluster is open. */
};

/* Reports each fault of a cluster once, and not what follows from it. */
void problems_of_cluster(const struct problem_search *search, const struct report_cluster *c);
/* The same for the managers. */
void problems_of_group(const struct problem_search *search, const struct answer_world *w);
/* What this manager says while it knows no leader. */
void problem_of_no_quorum(const struct answer_world *w, struct problem *p);
/* The same while no leader lasts. */
void problem_of_changing_leaders(const struct answer_world *w, struct problem *p);

/* Both lists as JSON, worst first. */
json_t *problems_cluster_json(const struct report_cluster *c, uint64_t quiet_events_n);
json_t *problems_group_json(const struct answer_world *w);
uint64_t problems_count_quiet_events(const struct fsm_state *state);
/* True for "hook.failed" and "hook.retry". */
bool problems_is_of_failed_hook(const struct fsm_event *event);

#endif
