/* Requests about verifications. No sockets. */
#include "fsm/channel.h"
#include "fsm/verify.h"
#include "manager/ops/answer_private.h"

/* The cluster that the request's channel leads to, or else the one it names. NULL: '*a' says what is missing. */
static const struct fsm_cluster *find_subject(const struct answer_world *w, const struct client_request *r,
                                              const struct fsm_channel **channel, struct client_answer *a)
{
    const struct fsm_cluster *to = NULL;
    *channel = NULL;
    if (r->server[0] == '\0') return answer_find_cluster(w, r, a);
    *channel = fsm_channel_find(w->state, r->server, &to);
    if (*channel != NULL && (r->cluster[0] == '\0' || text_equal(r->cluster, to->name))) return to;
    if (*channel != NULL) say(a, CLIENT_FAILED, "channel %s leads to %s, not to %s", r->server, to->name, r->cluster);
    else say(a, CLIENT_FAILED, "there is no channel \"%s\": regent channel list", r->server);
    a->refusal = REFUSAL_NOT_FOUND;
    return NULL;
}

enum answer_kind answer_verification(const struct answer_world *w, const struct client_request *r,
                                     struct client_answer *a)
{
    const struct fsm_channel *channel;
    const struct fsm_cluster *cluster = find_subject(w, r, &channel, a);
    if (cluster == NULL) return ANSWER_NOW;
    const struct fsm_verify *v = fsm_verify_of(cluster, channel);
    json_t *verification = report_verification(v, true);
    if (v->state == VERIFY_RUNNING) {
        const char *progress = w->verify_progress(w->ctx, fsm_cluster_index(w->state, cluster), v->id);
        MUST(json_object_set_new(verification, "text", report_string(progress)) == 0);
    }
    return answer_give(w, a, json_pack("{s:s, s:s*, s:o}", "cluster", cluster->name, "channel",
                                       channel != NULL ? channel->spec.name : NULL, "verification", verification));
}

enum answer_kind answer_verify(const struct answer_world *w, const struct client_request *r,
                               struct fsm_command *command, struct client_answer *a)
{
    struct fsm_cmd_verify *c = &command->u.verify;
    const struct fsm_channel *channel;
    const struct fsm_cluster *cluster = find_subject(w, r, &channel, a);
    if (cluster == NULL) return ANSWER_NOW;
    json_t *table = json_string(r->text);
    if (table == NULL) return say(a, CLIENT_FAILED, "the name of the table is not UTF-8");
    json_decref(table);
    command->kind = CMD_VERIFY;
    c->act = r->op == CLIENT_VERIFY ? VERIFY_ACT_BEGIN : VERIFY_ACT_CANCEL;
    c->repairs = r->repairs;
    (void)TEXT_COPY(c->cluster, cluster->name);
    if (channel != NULL) (void)TEXT_COPY(c->channel, channel->spec.name);
    (void)TEXT_COPY(c->table, r->text);
    return ANSWER_PROPOSE;
}
