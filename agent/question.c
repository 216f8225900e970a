/* Answers the leader's question for a dry run (plan/host.h), in a process of its own. Nothing is stored. */
#include <string.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "lib/base/text.h"

static _Noreturn void work(struct agent *a, const struct host_order *order)
{
    struct host_order as_job = *order;
    struct task task = {.site = &a->site, .order = &as_job, .result = &a->shared->answer};
    struct err e = {0};
    as_job.kind = JOB_REBUILD;
    if (task_try_restore(&task, &e) != 0) (void)TEXT_COPY(task.result->text, e.text);
    _exit(0);
}

void question_take(struct agent *a, const struct host_order *order)
{
    if (order->question == 0 || order->question == a->question) return;
    subprocess_cancel(a->answerer);
    memset(&a->shared->answer, 0, sizeof(a->shared->answer));
    pid_t pid = agent_fork(a);
    if (pid == 0) work(a, order);
    a->answerer = pid > 0 ? pid : 0;
    a->question = pid > 0 ? order->question : 0;
}

void question_ended(struct agent *a, int status)
{
    const struct task_result *result = &a->shared->answer;
    a->answerer = 0;
    a->report.answer = (struct host_answer){.question = a->question, .is_refused = status == 0 && result->is_final};
    (void)TEXT_COPY(a->report.answer.text, status == 0 ? result->text : "the agent's check was ended by a signal");
    a->has_news = true;
}
