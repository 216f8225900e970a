/* The list of `regent cluster check`: all that a failover of a cluster rests on, and what else is recommended. PURE.
 *
 * One finding for each server and point: also for what is as it should be. The conditions of an enrolment are those of
 * plan/due/admit.h; plan/check/recommend.c adds what only a survey knows. Statements in findings are safe to run at
 * that moment, in the order of the list. It has stages: the master's waits are limited, each server is corrected, other
 * replicas stop acknowledging, the master waits for the backup. Within a stage only the order on one server matters. */
#ifndef REGENT_PLAN_CHECK_H
#define REGENT_PLAN_CHECK_H

#include "model/survey.h"
#include "plan/plan.h"

enum { CHECK_TEXT_SIZE = 320, CHECK_SQL_SIZE = 512 };

/* The points that keep failovers from beginning by themselves, until `regent cluster confirm`. */
#define CHECK_BOOTS_OPEN "read_only after a start"
#define CHECK_UNIT "systemd unit"

/* The points that the text calls otherwise than JSON. */
#define CHECK_IO_THREAD "receiver"
#define CHECK_SQL_THREAD "applier"
#define CHECK_ACKERS "attached ackers"
#define CHECK_BACKUP "backup"

enum check_level {
    CHECK_OK,
    CHECK_REGENT, /* Regent sets it at the enrolment, or soon after it. */
    CHECK_YOU,
    CHECK_UNKNOWN, /* 'why' says what hides it, and how to find out. */
    CHECK_LEVELS_N
};

struct check_finding {
    uint8_t server; /* FSM_SERVER_NONE: the cluster as a whole. */
    enum check_level level;
    bool hinders;      /* A failover cannot rely on it as it is. Else advice. */
    bool is_from_here; /* True for the host that asks: the managers' hosts may be let in, or refused. */
    const char *point; /* Static, as 'why'. */
    const char *why;
    char is[CHECK_TEXT_SIZE];
    char should[CHECK_TEXT_SIZE];
    char sql[CHECK_SQL_SIZE];       /* To be run on that server; "": none helps by itself. */
    char option[CHECK_TEXT_SIZE];   /* Lines for its option file. */
    const char *unit;               /* Lines for its systemd unit; static, or NULL. */
};

typedef void check_fn(void *arg, const struct check_finding *finding);

/* Judges the cluster of 'input' as it is declared: its state, and a view with the readings of this manager alone.
 * 'surveys': one for each server; those that are not set are not judged. Gives each finding to 'each', in the order in
 * which they are to be repaired. */
void check_cluster(const struct plan_input *input, const struct survey surveys[FSM_SERVERS_MAX], check_fn *each,
                   void *arg);

/* Which of the servers of 'cluster', by their channels in 'view', is the master, and which is its backup: the replica
 * that acknowledges, else one that keeps all data (FSM_SERVER_NONE: there is none). The declared roles do not count. */
void check_find_roles(const struct fsm_cluster *cluster, const struct view *view, uint8_t *master, uint8_t *backup);

#endif
