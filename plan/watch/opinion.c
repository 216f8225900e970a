/* The planner's decision about the model of a watched cluster, in words: plan/watch.h. PURE. */
#include "model/position.h"
#include "plan/due/admit.h"
#include "plan/foresee.h"
#include "plan/rules/choose.h"
#include "plan/watch/private.h"
#include "plan/zones.h"

static void add_unfit(const struct work *w, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->cluster->master) continue;
        const char *problem = work_reads(w, i) ? watch_member_problem(w, i) : "it cannot be read";
        if (problem == NULL) problem = choose_problem(w, i);
        if (problem != NULL) text_addf(t, "; not %s: %s", work_name(w, i), problem);
    }
}

static void add_merit(const struct work *w, uint8_t to, struct text *t)
{
    const struct fsm_cluster *c = w->cluster;
    bool is_preferred = c->backup != FSM_SERVER_NONE && zones_is_preferred(c, to, c->backup);
    text_addf(t, "; %s is %s", work_name(w, to),
              is_preferred ? "preferred by `promote`" : to == c->backup ? "the backup master" : "the best fit replica");
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (i == to || choose_problem_of_holder(w, i) != NULL) continue;
        if (position_contains(c->flavour, choose_received(w, to), choose_received(w, i))) continue;
        text_addf(t, ", and would first fetch what %s has received beyond it", work_name(w, i));
        return;
    }
    text_add(t, ", and no fit replica has received more");
}

/* The planner's whole sentence would advise commands that a watched cluster refuses. */
static const char *obstacle_of(const struct plan_update *decision)
{
    if (decision->about_why.brief != NULL) return decision->about_why.brief;
    return decision->why + decision->about_why.premise_len;
}

static bool lacks_heartbeats(const struct work *real, uint8_t server)
{
    return admit_problem(real, ADMIT_HEARTBEAT, server, real->cluster->master) != NULL;
}

static enum fsm_choice choice_of(const struct work *w)
{
    const struct fsm_command *c = &w->update->command;
    if (!w->update->diagnosis.acts) return CHOICE_KEEP;
    if (!w->update->propose || c->kind != CMD_PLAN_BEGIN) return CHOICE_REFUSE;
    if (c->u.plan_begin.kind != PLAN_FAILOVER && c->u.plan_begin.kind != PLAN_REOPEN) return CHOICE_REFUSE;
    return c->u.plan_begin.to == w->cluster->master ? CHOICE_REOPEN : CHOICE_PROMOTE;
}

void watch_form_opinion(const struct work *real, const struct work *model, struct fsm_opinion *o)
{
    enum diagnosis_row row = model->update->diagnosis.row;
    *o = (struct fsm_opinion){.choice = choice_of(model)};
    struct text why = TEXT_ON(o->why);
    (void)TEXT_COPY(o->verdict, diagnosis_name(row));
    text_add(&why, diagnosis_text(row));
    if (row == DIAGNOSIS_SILENT && work_select(real, ~(fsm_set)0, lacks_heartbeats) != 0) {
        text_add(&why, " (assumed: with these rare heartbeats an idle master that only the managers have lost looks "
                       "the same)");
    }
    if (o->choice == CHOICE_PROMOTE) {
        (void)TEXT_COPY(o->candidate, work_name(model, model->update->command.u.plan_begin.to));
        add_merit(model, model->update->command.u.plan_begin.to, &why);
    }
    if (o->choice == CHOICE_REFUSE) text_addf(&why, ", but %s", obstacle_of(model->update));
    if (o->choice == CHOICE_PROMOTE || o->choice == CHOICE_REFUSE) add_unfit(model, &why);
    text_mark_cut(&why);
}

void watch_foresee(const struct plan_input *real, struct whatif_model *m, struct diagnosis *diagnosis,
                   struct watch_outlook *outlook)
{
    const struct work w = watch_work_on(m);
    struct text t = TEXT_ON(outlook->text);
    struct foresight f;
    watch_model_build(real, m);
    diagnose(w.cluster, &m->view, diagnosis);
    diagnosis->acts = false;
    diagnosis->change[0] = '\0';
    plan_foresee(&m->input, &m->view, &m->update, &f);
    outlook->to = f.to;
    if (f.is_possible) text_addf(&t, "%s would take over", work_name(&w, f.to));
    else if (!f.is_known) text_addf(&t, "no failover: %s", diagnosis_text(diagnosis->row));
    else text_addf(&t, "no failover: %s", f.brief != NULL ? f.brief : f.why);
    add_unfit(&w, &t);
    text_mark_cut(&t);
}
