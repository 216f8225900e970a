/* One step of a job, done by a process of its own in plain blocking code.
 *
 * That process may be killed at any moment, by a newer order or with its host. So each step can be repeated from its
 * start, and finds out by the files what is done already. */
#ifndef REGENT_AGENT_TASK_H
#define REGENT_AGENT_TASK_H

#include "agent/site.h"
#include "lib/tls/tls.h"

/* In memory that the agent shares with that process. */
struct task_result {
    struct host_progress progress;
    bool is_final;
    char text[FSM_TEXT_SIZE];
};

struct task {
    struct site *site;
    const struct host_order *order;
    struct tls *tls;
    struct task_result *result;
    struct mono began; /* When the copy began. */
    struct mono phase_began;
};

/* Does the step of task->order. */
int task_run(struct task *task, struct err *e) MUST_CHECK;

/* As err_set(), for a failure that a retry would repeat. */
int task_refuse(const struct task *task, struct err *e, const char *format, ...) REGENT_PRINTF(3, 4);
/* The result, for the event. */
void task_say(const struct task *task, const char *format, ...) REGENT_PRINTF(2, 3);
/* Reports that 'done_bytes' of progress.total_bytes are copied. */
void task_progress(const struct task *task, uint64_t done_bytes);
/* Logs the time since the end of the last phase, so that a slow copy or restore can be explained. */
void task_end_phase(struct task *task, const char *name);
/* What --discard deletes. */
uint64_t task_discardable_bytes(const struct task *task);
/* Checks that 'bytes' fit into 'dir' and leave some room, when 'freed_bytes' are deleted first. */
int task_check_space(const struct task *task, const char *dir, uint64_t bytes, uint64_t freed_bytes,
                     struct err *e) MUST_CHECK;

/* --- the steps --- */
int task_start(struct task *task, struct err *e) MUST_CHECK;    /* task_start.c */
int task_upgrade(struct task *task, struct err *e) MUST_CHECK;  /* task_upgrade.c */
int task_donate(struct task *task, struct err *e) MUST_CHECK;   /* task_donate.c */
int task_foresee(struct task *task, struct err *e) MUST_CHECK;  /* task_copy.c: would a copy work after a discard? */
int task_copy(struct task *task, struct err *e) MUST_CHECK;     /* task_copy.c */
int task_try_keep(struct task *task, struct err *e) MUST_CHECK; /* task_swap.c: would a discard work? */
int task_discard(struct task *task, struct err *e) MUST_CHECK;  /* task_swap.c */
int task_swap(struct task *task, struct err *e) MUST_CHECK;     /* task_swap.c */
int task_clean(struct task *task, struct err *e) MUST_CHECK;    /* task_swap.c */
int task_follow(struct task *task, struct err *e) MUST_CHECK;   /* task_follow.c */
int task_pause(struct task *task, struct err *e) MUST_CHECK;    /* task_follow.c */
int task_backup(struct task *task, struct err *e) MUST_CHECK;   /* task_backup.c */

/* task_swap.c: S5. Fails if the place to which this job would move the old data is taken. */
int task_check_aside(const struct task *task, struct err *e) MUST_CHECK;

/* task_copy.c: the checks of a restore, for a dry run; it changes nothing. A failure that is not final says why the
 * outcome is not known. */
int task_try_restore(struct task *task, struct err *e) MUST_CHECK;

/* task_follow.c: points the channel of that mysqld at the order's peer. */
int task_change_source(const struct task *task, const struct db_endpoint *mysqld, struct err *e) MUST_CHECK;
/* task_backup.c: MySQL continues the CLONE of a backup whose process has ended. This ends it, and waits for that. */
int task_end_clone(const struct site *site, struct err *e) MUST_CHECK;

#endif
