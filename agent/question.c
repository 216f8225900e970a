/* Answers the leader's question for a dry run (plan/host.h), in a process of its own. Nothing is stored. */
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/options/compare.h"
#include "lib/base/text.h"

[[noreturn]] static void work(struct agent *a, const struct host_order *order)
{
    struct host_order as_job = *order;
    struct task task = {.site = &a->site, .order = &as_job, .result = &a->shared->answer};
    struct err e = {0};
    as_job.kind = JOB_REBUILD;
    int rv = task_try_restore(&task, &e);
    if (rv != 0) (void)TEXT_COPY(task.result->text, e.text);
    _exit(rv != 0);
}

[[noreturn]] static void check_options(struct agent *a, const char *wanted)
{
    struct err e = {0};
    int rv = site_read(&a->site, a->config, &e);
    if (rv == 0) rv = compare_wanted(&a->site, wanted, &a->shared->wanted, &e);
    if (rv != 0) TEXT_COPY_MARKED(a->shared->answer.text, e.text);
    _exit(rv != 0);
}

void question_take(struct agent *a, const struct host_order *order)
{
    uint64_t question = order->options.question != 0 ? order->options.question : order->question;
    if (question == 0 || question == a->question) return;
    subprocess_cancel(a->answerer);
    memset(&a->shared->answer, 0, sizeof(a->shared->answer));
    memset(&a->shared->wanted, 0, sizeof(a->shared->wanted));
    pid_t pid = agent_fork(a);
    if (pid == 0 && order->options.question != 0) check_options(a, order->options.asked);
    if (pid == 0) work(a, order);
    a->answerer = pid > 0 ? pid : 0;
    a->question = pid > 0 ? question : 0;
}

void question_ended(struct agent *a, int status)
{
    const struct task_result *result = &a->shared->answer;
    const struct host_answer *wanted = &a->shared->wanted;
    struct host_answer *answer = &a->report.answer;
    a->answerer = 0;
    *answer = (struct host_answer){.question = a->question, .is_refused = WIFEXITED(status) && result->is_final};
    answer->needs_restart = wanted->needs_restart;
    if (status == 0) (void)TEXT_COPY(answer->outcome, wanted->outcome[0] != '\0' ? wanted->outcome : result->text);
    else (void)TEXT_COPY(answer->text, WIFEXITED(status) ? result->text : "the agent's check was ended by a signal");
    a->has_news = true;
}
