/* What the leader knows about the backups of a cluster in its store. PURE. */
#ifndef REGENT_PLAN_BACKUPS_H
#define REGENT_PLAN_BACKUPS_H

#include "plan/plan.h"

/* The report of the agent that archives, or tries to; NULL: none does. */
const struct host_report *backups_archiver(const struct plan_input *input);
/* Its summary of the store; NULL: not known. */
const struct host_archive *backups_archive(const struct plan_input *input);

/* The server whose job is a running backup, else the backup that has ended last; NULL: there is none. */
const struct fsm_server *backups_last_taker(const struct fsm_cluster *cluster);
/* True from the beginning of a backup until the summary has it. */
bool backups_is_on_its_way(const struct plan_input *input);
/* Why a scheduled backup could not begin now: a static text, or NULL. */
const char *backups_find_hindrance(const struct plan_input *input, struct plan_update *scratch);

/* True for a scheduled backup that its agent has refused. An operator's may just have had a wrong name. */
static inline bool backups_was_refused(const struct fsm_job *job)
{
    return (job->flags & (JOB_IS_FINAL | JOB_BY_OPERATOR)) == JOB_IS_FINAL;
}

#endif
