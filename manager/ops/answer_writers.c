/* Holds a switchover back while an account writes that read_only does not stop. No sockets. */
#include "manager/ops/answer_private.h"
#include "plan/privileged.h"

bool answer_is_held_by_writer(const struct answer_world *w, const struct client_request *r,
                              const struct fsm_cluster *cluster, const struct view *view, struct client_answer *a)
{
    char why[sizeof a->text];
    struct text t = TEXT_ON(why);
    if (r->anyway || w->await_writers == NULL) return false;
    if (cluster->flavour != FLAVOUR_MARIADB) return false; /* super_read_only stops every account. */
    const char *master = cluster->servers[cluster->master].name;
    if (!w->await_writers(w->ctx, fsm_cluster_index(w->state, cluster), !r->dry_run)) {
        SAY_UNCHANGED(a, CLIENT_REFUSED, "the clients of %s are being watched; try again", master);
        attach(a, json_pack("{s:s, s:b}", "result", fsm_code_name(FSM_BUSY), "awaits_watch", 1));
        answer_offer_retry(w, r, a);
        return true;
    }
    if (!privileged_refuses_switchover(cluster, view, &t)) return false;
    answer_refuse(a, FSM_UNSAFE, why);
    json_t *json = json_pack("{s:s, s:s}", "result", fsm_code_name(FSM_UNSAFE), "needs", "anyway");
    if (r->dry_run) MUST(json_object_update_new(json, json_pack("{s:b, s:[]}", "dry_run", 1, "steps")) == 0);
    attach(a, json);
    return true;
}
