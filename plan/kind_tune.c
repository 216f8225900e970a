/* TUNE: a member whose slave_net_timeout is too long gets a short one: after the enrolment, after a restart, or when it
 * was changed by hand. PURE.
 *
 * Happy path: PREPARE sets it; DONE. Failure modes: the server refuses, or the master needs attention: the plan ends at
 * once, because every other plan is more urgent, and is repeated after five minutes. */
#include "plan/evidence.h"
#include "plan/kind.h"

enum {
    GIVE_UP_MS = 3000,
    AGAIN_MS = 300000, /* The group remembers a limited number of plans, failovers among them. */
};

static bool is_due(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_observation *o = evidence_self(w->in->view, server);
    if (s->state != SERVER_MEMBER || s->maintenance || !evidence_ok(w->cluster, o)) return false;
    return view_is_to_tune(&o->facts) && text_equal(o->facts.identity, s->identity) && work_is_read_since(w, server);
}

static bool is_pausing(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_TUNE);
    return last != NULL && last->state != PLAN_STATE_FINISHED && work_since_ms(w, last) < AGAIN_MS;
}

bool tune_begin(struct work *w)
{
    if (w->in->state->version < 2 || w->update->diagnosis.row != DIAGNOSIS_OK) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_due(w, i) || is_pausing(w)) continue;
        struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_TUNE);
        struct text evidence = TEXT_ON(b->evidence);
        b->from = i;
        (void)TEXT_COPY(b->verdict, "long-net-timeout");
        text_addf(&evidence, "%s: slave_net_timeout is %u and is set to %d, so that a receiver leaves a silent master "
                             "soon\n", work_name(w, i), evidence_self(w->in->view, i)->facts.net_timeout_s,
                  VIEW_NET_TIMEOUT_S);
        WORK_WHY(w, "slave_net_timeout of %s is too long: it is corrected", work_name(w, i));
        return true;
    }
    return false;
}

static void step(struct work *w)
{
    uint8_t from = w->plan->from;
    if (work_is_done(w, from, VERB_TUNE)) {
        (void)work_advance(w, STEP_DONE);
        return;
    }
    const struct verb_outcome *o = work_outcome(w, from, VERB_TUNE);
    const char *error = o != NULL && o->error[0] != '\0' ? o->error : "no answer yet";
    bool is_urgent = w->update->diagnosis.acts || w->update->diagnosis.row == DIAGNOSIS_BLOCKED;
    if (is_urgent || work_step_ms(w) >= GIVE_UP_MS) {
        struct text reason = work_fail(w);
        text_addf(&reason, "slave_net_timeout of %s: %s; Regent retries in 5 minutes", work_name(w, from),
                  is_urgent ? "the master comes first" : error);
        return;
    }
    (void)work_ask(w, from, VERB_TUNE);
    WORK_WHY(w, "setting slave_net_timeout on %s (%s)", work_name(w, from), error);
}

const struct plan_kind plan_kind_tune = {.step = step, .servers = plan_kind_from};
