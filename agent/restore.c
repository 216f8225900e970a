/* The history of a backup, before it replaces a server's data: restore.h. */
#include "agent/restore.h"

#include <errno.h>

#include "mysql/conn/history.h"

#define LEFT "; the server was left as it is. For a fresh copy: regent server rebuild %s %s"

static const char *position_of(const struct task *task, const struct manifest *m)
{
    return task->site->is_mariadb ? m->position : m->gtid_executed;
}

bool restore_can_check(const struct task *task, const struct manifest *m)
{
    return task->order->peer_address[0] != '\0' && position_of(task, m)[0] != '\0';
}

/* NULL: nothing. */
static const char *problem_of(enum history_verdict verdict)
{
    switch (verdict) {
    case HISTORY_DIVERGED: return "the backup has transactions that the master lacks";
    case HISTORY_PURGED: return "the master has purged binary logs that the backup needs";
    case HISTORY_OWN: return "it has written as master since the backup, and as a replica would skip those writes";
    case HISTORY_FITS: break;
    }
    return NULL;
}

static int ask(const struct task *task, const struct manifest *m, struct history_answer *answer, struct err *e)
{
    const struct host_order *o = task->order;
    const struct history_question question = {o->peer_address, o->user, o->password, task->site->is_mariadb,
                                              position_of(task, m), o->server_id};
    *answer = (struct history_answer){.verdict = HISTORY_FITS};
    if (!restore_can_check(task, m)) return 0;
    if (o->user[0] == '\0') return err_set(e, -ENOENT, "the leader cannot read the replication account");
    int rv = history_ask(&question, answer, e);
    return rv == 0 ? 0 : err_wrap(e, rv, "the master %s cannot be asked whether the backup can catch up", o->peer);
}

/* The order is as old as its step, and its master may have been replaced since. */
static const char *find_new_problem(const struct task *task, const struct manifest *m)
{
    struct history_answer answer;
    struct err ignored = {0};
    if ((task->order->flags & JOB_DISCARDS) != 0) return NULL; /* There is no old data left to spare. */
    return ask(task, m, &answer, &ignored) == 0 && !answer.is_read_only ? problem_of(answer.verdict) : NULL;
}

static int refuse_for(const struct task *task, const char *problem, struct err *e)
{
    const struct agent_config *config = task->site->config;
    return problem == NULL ? 0 : task_refuse(task, e, "%s" LEFT, problem, config->cluster, config->server);
}

int restore_check(const struct task *task, const struct manifest *m, struct err *e)
{
    struct history_answer answer;
    int rv = ask(task, m, &answer, e);
    return rv != 0 ? rv : refuse_for(task, problem_of(answer.verdict), e);
}

int restore_check_again(const struct task *task, const struct manifest *m, struct err *e)
{
    return refuse_for(task, find_new_problem(task, m), e);
}

int restore_check_started(const struct task *task, struct err *e)
{
    static struct manifest m;
    const struct agent_config *config = task->site->config;
    if (task->order->backup[0] == '\0' || task->site->is_mariadb) return 0;
    int rv = manifest_read_executed(&m, task->site, e);
    const char *problem = rv == 0 ? find_new_problem(task, &m) : NULL;
    if (problem == NULL) return rv;
    return err_set(e, -EPERM, "%s: regent server rebuild %s %s", problem, config->cluster, config->server);
}
