/* The last change of a cluster's options, in its status. */
#include "fsm/roll.h"
#include "manager/ops/report.h"
#include "plan/options.h"

static void add_turns(const struct fsm_cluster *cluster, struct text *t)
{
    const char *before = " on ";
    text_add(t, "setting the options");
    for (const struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
        if (s->options_change != cluster->options_change.id) continue;
        text_addf(t, "%s%s", before, s->name);
        before = ", ";
    }
}

static void add_remains(const struct fsm_cluster *cluster, const struct plan_input *input, struct text *t)
{
    const char *before = ". Not as declared, see regent status: ";
    for (uint8_t i = 0; input != NULL && i < cluster->servers_n; i++) {
        const struct host_options *found = options_found(input, i);
        if (cluster->servers[i].options_change != cluster->options_change.id) continue;
        /* Any finding counts: its agent may have failed to set the old value, or to write the option file. */
        if (found != NULL && found->text[0] == '\0') continue;
        text_addf(t, "%s%s", before, cluster->servers[i].name);
        before = ", ";
    }
}

json_t *report_options_change(const struct fsm_cluster *cluster, const struct plan_input *input)
{
    const struct fsm_options_change *change = &cluster->options_change;
    enum fsm_plan_state state = PLAN_STATE_RUNNING;
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    if (change->step == OPTIONS_SET) {
        add_turns(cluster, &t);
    } else if (change->step == OPTIONS_RESTART && fsm_roll_runs(cluster)) {
        report_roll_text(cluster, input, &t);
    } else if (change->step == OPTIONS_RESTART) {
        text_add(&t, cluster->roll.id > change->restart_token ? "checking the servers" : "a rolling restart is needed");
    } else if (change->step == OPTIONS_UNDO) {
        text_add(&t, "taking the change back");
    } else if (change->step == OPTIONS_DONE) {
        state = PLAN_STATE_FINISHED;
        text_addf(&t, "the options are set on all servers of %s, and declared", cluster->name);
    } else {
        state = PLAN_STATE_FAILED;
        text_addf(&t, "the change was taken back, and the declaration is as before: %s", change->why);
        add_remains(cluster, input, &t);
    }
    return json_pack("{s:I, s:s, s:o}", "id", (json_int_t)change->id, "state", fsm_plan_state_name(state), "text",
                     report_string(buffer));
}
