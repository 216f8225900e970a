/* One cluster as this manager sees it: seen.h. */
#include "manager/ops/seen.h"

#include <string.h>

#include "fsm/invariant.h"

/* Copies only the part of a view that the cluster uses: it has room for many more servers. */
static void copy_view(struct view *copy, const struct view *view, uint8_t servers_n)
{
    copy->managers_n = view->managers_n;
    copy->self = view->self;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        copy->managers[m].heard = view->managers[m].heard;
        copy->managers[m].id = view->managers[m].id;
        memcpy(copy->managers[m].name, view->managers[m].name, sizeof(copy->managers[m].name));
        memcpy(copy->managers[m].servers, view->managers[m].servers, servers_n * sizeof(copy->managers[m].servers[0]));
    }
}

/* Fresh memory for each cluster would cost more than all the rest of a status. Loop thread only. */
static void foresee(const struct plan_input *input, const struct fsm_cluster *cluster, struct foresight *out)
{
    static struct view view;
    static struct plan_update update;
    copy_view(&view, input->view, cluster->servers_n);
    plan_foresee(input, &view, &update, out);
}

static void foresee_no_failover(const char *rule, struct foresight *out)
{
    *out = (struct foresight){.is_known = true, .to = FSM_SERVER_NONE};
    TEXT_FORMAT(out->why, "its state breaks the invariant \"%s\"", rule);
}

void seen_fill(const struct answer_world *w, const struct fsm_cluster *cluster, struct seen *out)
{
    const char *next = NULL;
    *out = (struct seen){.report = {.state = w->state, .cluster = cluster, .node = w->node}};
    out->report.broken = fsm_cluster_invariant(w->state, cluster);
    if (!w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), &out->input, &next)) return;
    if (out->input.view == NULL) return;
    diagnose(cluster, out->input.view, &out->diagnosis);
    out->report.input = &out->input;
    out->report.view = out->input.view;
    out->report.diagnosis = &out->diagnosis;
    if (out->report.broken != NULL) foresee_no_failover(out->report.broken, &out->foresight);
    else foresee(&out->input, cluster, &out->foresight);
    out->report.foresight = &out->foresight;
}
