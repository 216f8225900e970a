/* Repeats the warnings of a dry run in the answer to the command itself. No sockets. */
#include "manager/ops/answer_private.h"
#include "plan/privileged.h"
#include "plan/temporary.h"

void answer_add_warning(const struct client_request *r, const struct fsm_cluster *cluster, const struct view *view,
                        json_t *json)
{
    char warning[2 * REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(warning);
    bool copies = r->op == CLIENT_JOB && (r->job.kind == JOB_BACKUP || r->job.kind == JOB_REBUILD);
    if (r->op == CLIENT_SWITCHOVER) (void)privileged_describe(view, "", &t);
    if (copies && temporary_count(cluster, view, FSM_SERVER_NONE) > 0) text_add(&t, TEMPORARY_COPY_WARNING);
    if (t.len > 0) MUST(json_object_set_new(json, "warning", report_string(warning)) == 0);
}
