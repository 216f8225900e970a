/* `regent whatif`, for declared clusters and for a file. No sockets. */
#include <stdlib.h>

#include "fsm/invariant.h"
#include "fsm/site.h"
#include "manager/ops/answer_private.h"
#include "manager/ops/report_whatif.h"
#include "plan/evidence.h"
#include "plan/watch.h"

/* The planner runs for each host, on the leader's loop. So an answer ends with the cluster that reaches this number. */
enum { PAGE_SERVERS = 16 };

/* Its view is NULL until all servers were probed. 'cluster' may be NULL. */
static struct plan_input input_of(const struct answer_world *w, const struct fsm_cluster *cluster)
{
    struct plan_input input = {0};
    const char *next = NULL;
    uint8_t place = cluster != NULL ? fsm_cluster_index(w->state, cluster) : 0;
    bool is_seen = cluster != NULL && w->plan_input(w->ctx, place, &input, &next) && input.view != NULL;
    for (uint8_t i = 0; is_seen && i < cluster->servers_n; i++) {
        is_seen = evidence_self(input.view, i)->outcome != VIEW_NONE;
    }
    return is_seen ? input : (struct plan_input){.state = w->state, .cluster = place, .wall = w->wall};
}

/* After a new declaration or an election their reports take a moment, and a verdict needs them. */
static bool lacks_reports(const struct answer_world *w, const struct view *view)
{
    unsigned heard_n = 0, answering_n = 0;
    for (uint8_t m = 0; m < view->managers_n; m++) heard_n += evidence_heard(view, m);
    for (unsigned i = 0; i < w->node->members_n; i++) {
        answering_n += report_manager_answers(w->node, w->node->members[i].id);
    }
    return heard_n < answering_n;
}

/* Why the planner cannot be asked about a loss now; NULL: it can. */
static const char *find_obstacle(const struct answer_world *w, const struct fsm_cluster *c, const struct view *view)
{
    if (fsm_cluster_invariant(w->state, c) != NULL) return "It has an internal fault: see regent status.";
    if (!fsm_cluster_is_managed(c) && !c->watch_only) return "It is not registered yet: ask about its file.";
    if (view == NULL || lacks_reports(w, view)) return "Not every manager has reported on its servers yet: ask again.";
    if (c->flavour == FLAVOUR_NDB || c->watch_only) return NULL;
    if (c->plan != 0) return "A plan runs: ask again when it has ended.";
    return fsm_reign_current(c) == NULL ? "A failover did not finish: see regent status." : NULL;
}

/* Only a leader hears the other managers. */
static enum answer_kind say_no_leader(const struct answer_world *w, struct client_answer *a)
{
    return say(a, CLIENT_NO_LEADER, "%s knows no leader, so nothing that fails now would be replaced", w->node->name);
}

static enum answer_kind give(const struct answer_world *w, struct client_answer *a, json_t *clusters, json_t *next)
{
    return answer_give(w, a, json_pack("{s:o, s:o}", "clusters", clusters, "next", next));
}

static json_t *report_as_managed(const struct answer_world *w, const struct plan_input *input)
{
    struct whatif_model *model = calloc(1, sizeof *model);
    MUST(model != NULL);
    watch_model_build(input, model);
    json_t *json = report_whatif(w->node, &model->input, "It is only watched, so Regent does none of this now. "
                                                         "Assumed: Regent manages it, and has set up semi-sync.");
    free(model);
    return json;
}

enum answer_kind answer_whatif(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    if (!w->node->established) return say_no_leader(w, a);
    json_t *clusters = json_array();
    unsigned servers_n = 0;
    for (uint64_t place = r->number; place < fsm_places_end(w->state); place++) {
        const struct fsm_cluster *c = &w->state->clusters[place];
        if (!c->used || (r->cluster[0] != '\0' && !text_equal(r->cluster, c->name))) continue;
        if (servers_n >= PAGE_SERVERS) return give(w, a, clusters, json_integer((json_int_t)place));
        struct plan_input input = input_of(w, c);
        const char *obstacle = find_obstacle(w, c, input.view);
        if (obstacle != NULL) input.view = NULL;
        bool is_imagined = c->watch_only && obstacle == NULL;
        json_t *one = is_imagined ? report_as_managed(w, &input) : report_whatif(w->node, &input, obstacle);
        MUST(json_array_append_new(clusters, one) == 0);
        servers_n += c->servers_n;
    }
    return give(w, a, clusters, json_null());
}

static void add_assumptions(const struct fsm_cluster *declared, const struct fsm_cluster_spec *spec, struct text *t)
{
    if (declared == NULL) text_add(t, "Assumed: the cluster is declared, and its servers are healthy. None was read.");
    else text_add(t, "Assumed: the file is applied, new servers are healthy, and replicas have caught up.");
    if (declared != NULL && declared->watch_only) {
        text_add(t, " It is only watched: it is judged as managed, with all its servers healthy.");
    }
    if (spec->standby_of[0] != '\0' || (declared != NULL && fsm_site_is_standby(declared))) {
        text_add(t, " It is judged as the primary site.");
    }
}

enum answer_kind answer_whatif_file(const struct answer_world *w, const struct client_request *r,
                                    struct client_answer *a)
{
    if (!w->node->established) return say_no_leader(w, a);
    const struct fsm_cluster *declared = fsm_cluster_find(w->state, r->spec.name);
    const struct plan_input present = input_of(w, declared);
    struct fsm_result refusal;
    if (declared != NULL && declared->flavour != r->spec.flavour)
        return say(a, CLIENT_FAILED, "the flavour of %s cannot change", declared->name);
    if (declared != NULL && (present.view == NULL || fsm_cluster_invariant(w->state, declared) != NULL))
        return say(a, CLIENT_FAILED, "%s: %s", declared->name, find_obstacle(w, declared, present.view));
    char note[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(note);
    add_assumptions(declared, &r->spec, &t);
    struct whatif_model *model = calloc(1, sizeof *model);
    MUST(model != NULL);
    if (whatif_model_build(&present, &r->spec, (uint8_t)w->node->members_n, model, &refusal)) {
        give(w, a, json_pack("[o]", report_whatif(w->node, &model->input, note)), json_null());
    } else {
        answer_refuse(a, refusal.code, refusal.text);
    }
    free(model);
    return ANSWER_NOW;
}
