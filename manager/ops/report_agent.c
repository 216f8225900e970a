/* Agents and their jobs as JSON: report.h. */
#include <stdlib.h>

#include "fsm/restore.h"
#include "lib/clock.h"
#include "manager/ops/report.h"
#include "plan/doubt.h"
#include "plan/jobs.h"

static json_t *time_of(struct wall time)
{
    char text[32];
    clock_print(time, text);
    return json_string(text);
}

static json_t *positions_of(const struct host_view *host)
{
    const struct host_positions *p = &host->report.gauges.positions;
    if (p->log[0] == '\0') return json_null();
    return json_pack("{s:o, s:I, s:o, s:I, s:I, s:I}", "log", report_string(p->log), "log_pos", (json_int_t)p->log_pos,
                     "source_log", report_string(p->source_log), "received_pos", (json_int_t)p->received_pos,
                     "executed_pos", (json_int_t)p->executed_pos, "age_ms",
                     (json_int_t)(p->age_ms + (uint64_t)host->age_ms));
}

static json_t *agent_of(const struct host_view *host, const char *problems)
{
    const struct host_report *r = &host->report;
    const struct host_gauges *g = &r->gauges;
    bool holds_vip = (int64_t)r->vip_left_ms > host->age_ms;
    return json_pack("{s:o, s:o, s:b, s:I, s:o, s:o, s:b, s:b, s:I, s:I, s:I, s:I, s:I, s:o, s:o, s:o, s:o}", "unit",
                     report_string(r->unit), "option_file", report_string(r->option_file), "connected",
                     host->is_connected, "age_ms", (json_int_t)host->age_ms, "version", report_string(r->program),
                     "mysqld_version", report_string(r->version), "mysqld_runs", r->is_running, "has_data",
                     g->has_data, "free_bytes", (json_int_t)g->free_bytes, "disk_bytes", (json_int_t)g->disk_bytes,
                     "data_bytes", (json_int_t)g->data_bytes, "sync_us", (json_int_t)g->sync_us, "clock_ms",
                     (json_int_t)host->clock_ms, "problems", report_lines(problems), "backups",
                     report_backup_list(g->backups, g->backups_n), "positions", positions_of(host),
                     "holds_vip", r->has_vip ? json_boolean(holds_vip) : json_null());
}

static json_t *job_of(const struct fsm_server *s, const struct host_view *host, bool is_compared)
{
    static const struct host_progress none = {0};
    const struct fsm_job *job = &s->job;
    bool is_reported = fsm_job_runs(job) && host != NULL && host->report.token == job->token;
    const struct host_progress *p = is_reported ? &host->report.progress : &none;
    bool is_working = is_reported && host->is_connected && host->report.state == PLAN_STATE_RUNNING;
    /* The comparison of a large copy takes hours, and is no reason to stop waiting. */
    is_working |= fsm_job_runs(job) && job->step == JOB_STEP_FOLLOW && is_compared;
    return json_pack("{s:I, s:b, s:s, s:s, s:s, s:b, s:o, s:o, s:o, s:o, s:I, s:I, s:I, s:o*}", "id",
                     (json_int_t)job->id, "working", is_working, "kind",
                     fsm_job_kind_name(job->kind), "step", fsm_job_step_name(job->step), "state",
                     fsm_plan_state_name(job->state), "retries", jobs_retries(s), "peer", report_string(job->peer),
                     "backup", report_string(job->backup), "text", report_string(job->text), "changed",
                     time_of(job->changed), "done_bytes", (json_int_t)p->done_bytes, "total_bytes",
                     (json_int_t)p->total_bytes, "left_s", (json_int_t)p->left_s, "restores_cluster",
                     fsm_job_restores_cluster(job) ? json_true() : NULL);
}

void report_add_agent(json_t *to, const struct fsm_cluster *cluster, uint8_t server, const struct plan_input *input)
{
    const struct fsm_server *s = &cluster->servers[server];
    const struct host_view *host = input != NULL ? input->hosts[server] : NULL;
    bool is_compared = input != NULL && input->view != NULL && doubt_is_compared(input, server);
    if (s->job.token != 0) MUST(json_object_set_new(to, "job", job_of(s, host, is_compared)) == 0);
    if (host == NULL) return;
    struct jobs_problems found;
    char problems[sizeof(found) + FSM_TEXT_SIZE];
    struct text text = TEXT_ON(problems);
    struct plan_update *scratch = malloc(sizeof(*scratch));
    MUST(scratch != NULL);
    jobs_find_problems(input, server, scratch, &found);
    free(scratch);
    text_addf(&text, "%s\n%s\n%s", found.host, found.disk, found.rebuild);
    if (found.needs_command) text_addf(&text, ": regent server rebuild %s %s", cluster->name, s->name);
    json_t *agent = agent_of(host, problems);
    const char *socket = host->report.beside_socket;
    if (socket[0] != '\0') MUST(json_object_set_new(agent, "beside_socket", report_string(socket)) == 0);
    MUST(json_object_set_new(to, "agent", agent) == 0);
}

json_t *report_restore(const struct fsm_cluster *cluster)
{
    enum fsm_plan_state state = fsm_is_restoring(cluster) ? PLAN_STATE_RUNNING : PLAN_STATE_FINISHED;
    if (fsm_restore_has_failed(cluster)) state = PLAN_STATE_FAILED;
    return json_pack("{s:I, s:s, s:o}", "job", (json_int_t)cluster->restore.job, "state", fsm_plan_state_name(state),
                     "text", report_string(cluster->restore.outcome));
}

json_t *report_stray_agent(const struct host_view *host)
{
    return json_pack("{s:o, s:o, s:b, s:b, s:o}", "cluster", report_string(host->report.cluster), "server",
                     report_string(host->report.server), "declared", 0, "enrolled", 0, "agent",
                     agent_of(host, host->report.gauges.problem));
}
