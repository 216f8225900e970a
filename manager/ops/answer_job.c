/* Requests about agents and their jobs. No sockets. */
#include <stdlib.h>

#include "manager/ops/answer_private.h"
#include "plan/jobs.h"

enum {
    RETURN_MS = 4000,   /* From the last report of an agent, which reports every second, until it is connected again. */
    NEW_HOST_MS = 3000, /* The same from the beginning of a command, for an agent of which the leader keeps nothing. */
    PASSING_MS = 4500,  /* From the beginning of a command: for so long it waits for a hindrance that may pass. */
    START_MS = 30000,   /* The same for the start of a mysqld, which writes its redo log before it misses its data. */
};

static json_t *list_entry(const struct answer_world *w, const struct fsm_cluster *cluster, uint8_t server)
{
    struct plan_input input = {0};
    const char *next;
    bool is_seen = w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), &input, &next);
    json_t *out = json_pack("{s:s, s:s, s:b, s:b}", "cluster", cluster->name, "server", cluster->servers[server].name,
                            "declared", 1, "enrolled", cluster->servers[server].identity[0] != '\0');
    report_add_agent(out, cluster, server, is_seen ? &input : NULL);
    return out;
}

static json_t *store_entry(const struct answer_world *w, const struct fsm_cluster *cluster)
{
    struct plan_input input = {0};
    const char *next;
    bool is_seen = w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), &input, &next);
    return report_store(cluster, is_seen ? &input : NULL, true);
}

enum answer_kind answer_agent_list(const struct answer_world *w, const struct client_request *r,
                                   struct client_answer *a)
{
    json_t *list = json_array(), *stores = json_array();
    const struct host_view *host;
    if (r->follow) w->want_positions(w->ctx, NULL);
    for (unsigned c = 0; c < FSM_CLUSTERS_MAX; c++) {
        const struct fsm_cluster *cluster = &w->state->clusters[c];
        if (!cluster->used || (r->cluster[0] != '\0' && !text_equal(r->cluster, cluster->name))) continue;
        for (uint8_t i = 0; i < cluster->servers_n; i++)
            MUST(json_array_append_new(list, list_entry(w, cluster, i)) == 0);
        if (fsm_has_store(cluster)) MUST(json_array_append_new(stores, store_entry(w, cluster)) == 0);
    }
    for (unsigned i = 0; (host = w->agent_at(w->ctx, i)) != NULL; i++) {
        const struct fsm_cluster *cluster = fsm_cluster_find(w->state, host->report.cluster);
        if (r->cluster[0] != '\0' && !text_equal(r->cluster, host->report.cluster)) continue;
        if (cluster != NULL && fsm_server_find(cluster, host->report.server) != FSM_SERVER_NONE) continue;
        MUST(json_array_append_new(list, report_stray_agent(host)) == 0);
    }
    return answer_give(w, a, json_pack("{s:o, s:o}", "servers", list, "stores", stores));
}

static enum answer_kind ask_again(struct client_answer *a, const char *cluster)
{
    attach(a, json_pack("{s:s}", "result", fsm_code_name(FSM_BUSY)));
    return SAY_UNCHANGED(a, CLIENT_REFUSED, "plans run on %s, or its servers are not read yet; see `regent "
                                            "status`, and try again", cluster);
}

static bool ask_again_for_agent(struct client_answer *a, const char *server)
{
    attach(a, json_pack("{s:s}", "result", fsm_code_name(FSM_BUSY)));
    SAY_UNCHANGED(a, CLIENT_REFUSED, "the agent of %s is not connected at this moment; try again", server);
    return true;
}

bool answer_awaits_new_agent(const struct client_request *r, struct client_answer *a)
{
    return r->number != 0 && r->number < NEW_HOST_MS && ask_again_for_agent(a, r->server);
}

/* An agent connects again when its certificates or the CRL change, and when it is restarted. Without it the job would
 * be refused, or get a worse donor. 'needs_all': the leader chooses among the servers. */
static bool awaits_agent(const struct plan_input *input, const struct client_request *r, bool needs_all,
                         struct client_answer *a)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct fsm_server *s = &cluster->servers[i];
        const struct host_view *host = input->hosts[i];
        bool is_named = text_equal(s->name, r->server);
        if (host == NULL && is_named && s->identity[0] == '\0' && answer_awaits_new_agent(r, a)) return true;
        if (host == NULL || host->is_connected || host->age_ms >= RETURN_MS) continue;
        if (is_named || needs_all) return ask_again_for_agent(a, s->name);
    }
    return false;
}

static bool is_young(const struct client_request *r)
{
    return r->number != 0 && r->number < PASSING_MS;
}

/* The managers try again and again to start a server that has no usable data, which is when it is to be rebuilt. */
static bool awaits_start(const struct fsm_cluster *cluster, const struct client_request *r, struct client_answer *a)
{
    if (r->job.kind != JOB_REBUILD && r->job.kind != JOB_BESIDE) return false;
    if (r->number == 0 || r->number >= START_MS) return false;
    for (const struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        if (!text_equal(s->name, r->server) || s->job.kind != JOB_START || !fsm_job_runs(&s->job)) continue;
        attach(a, json_pack("{s:s, s:b}", "result", fsm_code_name(FSM_BUSY), "awaits_start", 1));
        SAY_UNCHANGED(a, CLIENT_REFUSED, "the agent of %s is starting its mysqld; try again", s->name);
        return true;
    }
    return false;
}

/* The restored master gets the leader's passwords alone, and other managers may hold other ones until the rotation has
 * ended. `anyway` is no way out: it also states that silent servers take no writes. */
static bool is_barred_by_rotation(const struct answer_world *w, const struct fsm_cluster *cluster,
                                  const struct fsm_cmd_job *job, struct client_answer *a)
{
    char why[2 * FSM_TEXT_SIZE];
    if (job->act != JOB_ACT_BEGIN || (job->flags & JOB_RESTORES_CLUSTER) == 0) return false;
    if (w->is_rotating == NULL || !w->is_rotating(cluster->defaults_file, cluster->group)) return false;
    TEXT_FORMAT(why, "%s: a change of passwords is unfinished, so the restored servers could refuse some managers: "
                "regent cluster accounts %s --rotate first. If its servers are lost, see docs/operate/passwords.md",
                cluster->name, cluster->name);
    answer_refuse(a, FSM_UNSAFE, why);
    return true;
}

enum answer_kind answer_job(const struct answer_world *w, const struct client_request *r, struct fsm_command *command,
                            struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    struct fsm_cmd_job *job = &command->u.job;
    struct client_request read = *r;
    struct plan_input input;
    if (r->job.act != JOB_ACT_BEGIN && r->job.act != JOB_ACT_END && r->job.act != JOB_ACT_FORGET)
        return say(a, CLIENT_FAILED, "only the leader advances a job");
    bool needs_source = r->job.kind == JOB_REBUILD || r->job.kind == JOB_BACKUP || r->job.kind == JOB_PROVE;
    bool judges_servers = r->job.act == JOB_ACT_BEGIN && needs_source;
    if ((!judges_servers && r->job.kind != JOB_STOP) || r->server[0] == '\0') read.number = 0;
    if (answer_awaits_reading(w, &read, &input, a)) return ANSWER_NOW;
    if (input.led_ms < ANSWER_GREETED_MS || (judges_servers && cluster->plan != 0)) return ask_again(a, cluster->name);
    if (r->job.act == JOB_ACT_BEGIN && awaits_agent(&input, r, judges_servers, a)) return ANSWER_NOW;
    if (r->job.act == JOB_ACT_BEGIN && awaits_start(cluster, r, a)) return ANSWER_NOW;
    command->kind = CMD_JOB;
    *job = r->job;
    TEXT_COPY(job->cluster, r->cluster);
    TEXT_COPY(job->server, r->server);
    struct plan_update *scratch = calloc(1, sizeof(*scratch));
    MUST(scratch != NULL);
    enum fsm_code code = jobs_judge(&input, r->anyway, job, scratch);
    bool may_pass = code != FSM_OK && is_young(r) && scratch->about_why.may_pass;
    if (may_pass) (void)ask_again(a, cluster->name);
    else if (code != FSM_OK) answer_refuse(a, code, scratch->why);
    free(scratch);
    return code == FSM_OK && !is_barred_by_rotation(w, cluster, job, a) ? ANSWER_PROPOSE : ANSWER_NOW;
}
