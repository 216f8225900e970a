/* One alarm, and its form as an event. */
#ifndef REGENT_MANAGER_ALARMS_ALARM_H
#define REGENT_MANAGER_ALARMS_ALARM_H

#include "fsm/command.h"
#include "manager/ops/report.h"

/* X(id, name, severity, the kind of its subject) */
#define ALARM_CAUSES(X)                                                                                               \
    X(NO_WRITES, "no_writes", "critical", "cluster")                                                                  \
    X(AT_RISK, "at_risk", "warning", "cluster")                                                                       \
    X(DEGRADED, "degraded", "warning", "cluster")                                                                     \
    X(SERVER, "server", "warning", "server")                                                                          \
    X(LAG, "lag", "warning", "server")                                                                                \
    X(FAILOVER_BUDGET, "failover_budget", "warning", "cluster")                                                       \
    X(DISK, "disk", "warning", "server")                                                                              \
    X(CHANNEL, "channel", "warning", "channel")                                                                       \
    X(HOOK, "hook", "warning", "cluster")                                                                             \
    X(VERIFY, "verify", "warning", "cluster")                                                                         \
    X(PASSWORD, "password", "warning", "cluster")                                                                     \
    X(MANAGER, "manager", "warning", "manager")                                                                       \
    X(CERTIFICATE, "certificate", "warning", "manager")                                                               \
    X(NO_LEADER, "no_leader", "critical", "manager")

enum alarm_cause {
#define X(id, name, severity, subject) ALARM_##id,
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
};

/* Static texts. */
const char *alarm_cause_name(enum alarm_cause cause);
const char *alarm_severity(enum alarm_cause cause);
/* True when both have one cause and one subject. */
bool alarm_is_same(const struct alarm *a, const struct alarm *b);

/* Fills text and evidence of its event. */
void alarm_write(const struct alarm *alarm, uint32_t version, struct fsm_cmd_event *event);
/* False when the event is none of an alarm. */
bool alarm_read(const struct fsm_event *event, struct alarm *alarm);
/* {id, severity, cause, cluster, server, channel, manager, time, text} */
json_t *alarm_json(const struct alarm *alarm);

#endif
