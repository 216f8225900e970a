/* Requests about verifications. No sockets. */
#include "manager/ops/answer_private.h"

enum answer_kind answer_verification(const struct answer_world *w, const struct client_request *r,
                                     struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    json_t *verification = report_verification(cluster, true);
    if (cluster->verify.state == VERIFY_RUNNING) {
        const char *progress = w->verify_progress(w->ctx, fsm_cluster_index(w->state, cluster));
        MUST(json_object_set_new(verification, "text", report_string(progress)) == 0);
    }
    return answer_give(w, a, json_pack("{s:s, s:o}", "cluster", cluster->name, "verification", verification));
}

enum answer_kind answer_verify(const struct answer_world *w, const struct client_request *r,
                               struct fsm_command *command, struct client_answer *a)
{
    struct fsm_cmd_verify *c = &command->u.verify;
    (void)w;
    json_t *table = json_string(r->text);
    if (table == NULL) return say(a, CLIENT_FAILED, "the name of the table is not UTF-8");
    json_decref(table);
    command->kind = CMD_VERIFY;
    c->act = r->op == CLIENT_VERIFY ? VERIFY_ACT_BEGIN : VERIFY_ACT_CANCEL;
    c->repairs = r->repairs;
    (void)TEXT_COPY(c->cluster, r->cluster);
    (void)TEXT_COPY(c->table, r->text);
    return ANSWER_PROPOSE;
}
