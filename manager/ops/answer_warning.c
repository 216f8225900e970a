/* Repeats the warnings of a dry run in the answer to the command itself. No sockets. */
#include "manager/ops/answer_private.h"
#include "plan/privileged.h"
#include "plan/temporary.h"
#include "plan/zones.h"

static void add_unmet_rules(const struct fsm_cluster *cluster, struct text *t)
{
    struct zones_finding found[ZONES_FAULTS_N];
    unsigned found_n = zones_check(cluster, cluster->master, found);
    for (unsigned i = 0; i < found_n; i++) text_addf(t, "%s%s %s", i > 0 ? " " : "", found[i].what, found[i].doing);
}

void answer_add_warning(const struct client_request *r, const struct fsm_cluster *cluster, const struct view *view,
                        json_t *json)
{
    char warning[2 * REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(warning);
    bool copies = r->op == CLIENT_JOB && (r->job.kind == JOB_BACKUP || r->job.kind == JOB_REBUILD);
    bool declares = r->op == CLIENT_CLUSTER_SET || r->op == CLIENT_SERVER_CHANGE || r->op == CLIENT_SERVER_ADD;
    if (declares || r->op == CLIENT_MAINTENANCE_ON) add_unmet_rules(cluster, &t);
    if (r->op == CLIENT_SWITCHOVER) (void)privileged_describe(view, "", &t);
    if (copies && temporary_count(cluster, view, FSM_SERVER_NONE) > 0) text_add(&t, TEMPORARY_COPY_WARNING);
    if (t.len > 0) MUST(json_object_set_new(json, "warning", report_string(warning)) == 0);
}
