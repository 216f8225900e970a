/* One cluster as this manager sees it: seen.h. */
#include "manager/ops/seen.h"

#include <stdlib.h>

#include "fsm/invariant.h"

/* Fresh memory for each cluster would cost more than all the rest of a status. Loop thread only. */
static void foresee(const struct plan_input *input, const struct fsm_cluster *cluster, struct foresight *out)
{
    static struct view view;
    static struct plan_update update;
    foresee_copy_view(&view, input->view, cluster->servers_n);
    plan_foresee(input, &view, &update, out);
}

static void foresee_no_failover(const char *rule, struct foresight *out)
{
    *out = (struct foresight){.is_known = true, .to = FSM_SERVER_NONE};
    TEXT_FORMAT(out->why, "its state breaks the invariant \"%s\"", rule);
}

static void foresee_watched(struct seen *out)
{
    static struct whatif_model *model; /* As in foresee(), but most groups never need it. */
    if (model == NULL) model = calloc(1, sizeof *model);
    MUST(model != NULL);
    watch_foresee(&out->input, model, &out->diagnosis, &out->outlook);
    out->report.outlook = &out->outlook;
    out->foresight = (struct foresight){.is_known = true, .to = FSM_SERVER_NONE, .why = "the cluster is only watched"};
}

void seen_fill(const struct answer_world *w, const struct fsm_cluster *cluster, struct seen *out)
{
    const char *next = NULL;
    *out = (struct seen){.report = {.state = w->state, .cluster = cluster, .node = w->node}};
    out->report.broken = fsm_cluster_invariant(w->state, cluster);
    out->report.is_rotating = w->is_rotating != NULL && w->is_rotating(cluster->defaults_file, cluster->group);
    if (!w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), &out->input, &next)) return;
    if (out->input.view == NULL) return;
    diagnose(cluster, out->input.view, &out->diagnosis);
    out->report.input = &out->input;
    out->report.view = out->input.view;
    out->report.diagnosis = &out->diagnosis;
    if (out->report.broken != NULL) foresee_no_failover(out->report.broken, &out->foresight);
    else if (cluster->watch_only) foresee_watched(out);
    else foresee(&out->input, cluster, &out->foresight);
    out->report.foresight = &out->foresight;
}
