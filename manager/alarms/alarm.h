/* One alarm, and its form as an event. */
#ifndef REGENT_MANAGER_ALARMS_ALARM_H
#define REGENT_MANAGER_ALARMS_ALARM_H

#include "fsm/command.h"
#include "manager/ops/problems/problem.h"

/* X(id, name, severity, the kind of its subject, the problem that stands for it when its event names none) */
#define ALARM_CAUSES(X)                                                                                               \
    X(NO_WRITES, "no_writes", "critical", "cluster", NO_WRITES)                                                       \
    X(AT_RISK, "at_risk", "warning", "cluster", NO_FAILOVER)                                                          \
    X(DEGRADED, "degraded", "warning", "cluster", DEGRADED)                                                           \
    X(SERVER, "server", "warning", "server", ATTENTION)                                                               \
    X(LAG, "lag", "warning", "server", LAG)                                                                           \
    X(FAILOVER_BUDGET, "failover_budget", "warning", "cluster", SLOW_FAILOVER)                                        \
    X(DISK, "disk", "warning", "server", DISK_LOW)                                                                    \
    X(CHANNEL, "channel", "warning", "channel", CHANNEL)                                                              \
    X(CHANNEL_DATA, "channel_data", "warning", "channel", CLUSTERS_DIFFER)                                            \
    X(HOOK, "hook", "warning", "cluster", HOOK)                                                                       \
    X(VERIFY, "verify", "warning", "cluster", VERIFY)                                                                 \
    X(ARCHIVE, "archive", "warning", "cluster", ARCHIVE_STOPPED)                                                      \
    X(ARCHIVE_GAP, "archive_gap", "warning", "cluster", ARCHIVE_GAP)                                                  \
    X(STORE, "store", "warning", "cluster", STORE_DAMAGED)                                                            \
    X(BACKUP, "backup", "warning", "cluster", BACKUP_MISSING)                                                         \
    X(PROOF, "backup_proof", "warning", "cluster", PROOF_FAILED)                                                      \
    X(PASSWORD, "password", "warning", "cluster", PASSWORD)                                                           \
    X(AGENT, "agent", "warning", "server", AGENT_DOWN)                                                                \
    X(AGENT_CERTIFICATE, "agent_certificate", "warning", "server", AGENT_CERTIFICATE)                                 \
    X(MANAGER, "manager", "warning", "manager", MANAGER_FAULT)                                                        \
    X(CERTIFICATE, "certificate", "warning", "manager", CERTIFICATE)                                                  \
    X(NO_LEADER, "no_leader", "critical", "manager", NO_QUORUM)

enum alarm_cause {
#define X(id, ...) ALARM_##id,
    ALARM_CAUSES(X)
#undef X
    ALARM_CAUSES_N
};

/* Kinds of events. An alarm that stays open is recorded again before its event leaves the state. */
#define ALARM_RAISED "alarm.raised"
#define ALARM_OPEN "alarm.open"
#define ALARM_RESOLVED "alarm.resolved"

struct alarm {
    enum alarm_cause cause;
    char cluster[FSM_NAME_SIZE]; /* Empty: it is about the managers. */
    char name[FSM_NAME_SIZE];    /* Of the server, channel or manager; empty: the whole cluster. */
    char text[REPORT_TEXT_SIZE];
    struct wall time; /* When it was raised; of an event, the time of that. */
    enum problem_code problem; /* May be none: older formats do not store it. */
};

/* Fills its problem and its text. */
void alarm_describe(struct alarm *alarm, const struct problem *problem);
/* The alarm of a manager that knows no leader. */
void alarm_of_no_leader(const struct answer_world *world, struct alarm *alarm);

/* Static texts. */
const char *alarm_cause_name(enum alarm_cause cause);
const char *alarm_severity(enum alarm_cause cause);
/* False: it has a server, a channel or a manager as its subject. */
bool alarm_is_of_cluster(enum alarm_cause cause);
/* True when both have one cause and one subject. */
bool alarm_is_same(const struct alarm *a, const struct alarm *b);

/* Fills text and evidence of its event. */
void alarm_write(const struct alarm *alarm, uint32_t version, struct fsm_cmd_event *event);
/* False when the event is none of an alarm. */
bool alarm_read(const struct fsm_event *event, struct alarm *alarm);
/* {id, severity, cause, cluster, server, channel, manager, time, text, problem, title, runbook} */
json_t *alarm_json(const struct alarm *alarm);

#endif
