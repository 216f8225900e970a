/* Parties: the ways to perform a verb. Each server has a slot in the executor (manager/execute.c), which uses them.
 *
 * The slot knows which verb is wanted, its deadline, its outcome, and when it is retried. The party performs the verb:
 * by SQL sessions with the server (manager/execute_sql.c), or by its device (manager/execute_device.c). A slot runs
 * one verb at a time. */
#ifndef REGENT_MANAGER_EXECUTE_PARTY_H
#define REGENT_MANAGER_EXECUTE_PARTY_H

#include "fsm/positions.h"
#include "manager/ports.h"
#include "model/verb.h"

/* The task that a slot gives to its parties. */
struct party_task {
    const struct ports *ports;
    uint8_t cluster, server;
    struct verb verb;     /* The verb that was begun last. */
    struct mono began_at; /* The party ends the verb within verb.deadline_ms after this. */
    /* The party calls it once for each verb that was begun and not cancelled, possibly within begin(). 'outcome' is
     * complete: DONE, FAILED or UNKNOWN. 'reading' has the facts that the verb read last, if any. */
    void (*ended)(void *slot, const struct verb_outcome *outcome, const struct view_reading *reading);
    void *slot;
};

/* Time left for the verb; may be negative. */
static inline int64_t party_left_ms(const struct party_task *task, struct mono now)
{
    return (int64_t)task->verb.deadline_ms - mono_since_ms(now, task->began_at);
}

/* Performs verbs by SQL: sends the statements of mysql/verb.h over sessions with the server. */
struct sql_party;
/* Borrows 'task' for its life. Never NULL. */
struct sql_party *party_sql_new(const struct party_task *task);
void party_sql_free(struct sql_party *s);
/* Begins task->verb. Not called while a verb runs, nor while one is ending. 'probed' is borrowed: the answer
 * to a probe that has just arrived, or NULL. */
void party_sql_begin(struct sql_party *s, const struct db_result *probed);
/* One round while a verb runs: does what is due, sets the next wake time. */
void party_sql_run(struct sql_party *s, struct mono now);
/* Cancels the running verb. A statement that was sent may still act; until its answer comes, the verb is ending. */
void party_sql_cancel(struct sql_party *s);
bool party_sql_is_ending(const struct sql_party *s);
/* Releases what is held on the server: no verb runs, and none is wanted any more. */
void party_sql_leave(struct sql_party *s);
/* Calls 'each' for each position that the party holds (manager/sweep.h). */
void party_sql_positions(const struct sql_party *s, fsm_position_fn *each, void *arg);
/* To be called when the idle control session with the server has ended, and the user lock with it. */
void party_sql_hangup(struct sql_party *s);

/* The same for POWER_OFF, which holds nothing on the server, and no position. */
void party_device_begin(const struct party_task *task);
void party_device_run(const struct party_task *task, struct mono now);
void party_device_cancel(const struct party_task *task);

#endif
