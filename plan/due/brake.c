/* Refusals by brakes: brake.h. PURE. S7. */
#include "plan/due/brake.h"

#include <string.h>

static const char refused[] = "brake.refused";

void brake_name(struct work *w, enum fsm_brake brake)
{
    struct text why = work_why(w);
    fsm_brake_describe(w->cluster, brake, &why);
    w->update->about_why.brake = fsm_brake_name(brake);
}

bool brake_refuses(struct work *w)
{
    enum fsm_brake brake = fsm_brake_find(w->cluster);
    if (brake != BRAKE_NONE) brake_name(w, brake);
    return brake != BRAKE_NONE;
}

/* Notes, alarms and hooks tell of a cluster, and change nothing in it. */
static bool is_aside(const struct fsm_event *e)
{
    return text_equal(e->kind, "note") || strncmp(e->kind, "alarm.", strlen("alarm.")) == 0 ||
           strncmp(e->kind, "hook.", strlen("hook.")) == 0;
}

/* A refusal is repeated in every round. It is news again only after something else has happened to the cluster. */
static bool is_recorded(const struct work *w, const char *message)
{
    const struct fsm_state *state = w->in->state;
    for (uint64_t n = state->events_n, first = fsm_events_first(state); n > first; n--) {
        const struct fsm_event *e = fsm_event_at(state, n - 1);
        if (!text_equal(e->cluster, w->cluster->name) || is_aside(e)) continue;
        return text_equal(e->kind, refused) && text_equal(e->text, message);
    }
    return false;
}

bool brake_report(struct work *w)
{
    if (w->in->state->version < 2 || w->update->about_why.brake == NULL) return false;
    char buffer[FSM_TEXT_SIZE];
    struct text message = TEXT_ON(buffer);
    WORK_SAY(w, &message, held_by_brake, w->update->about_why.brake);
    text_add(&message, w->update->why);
    if (is_recorded(w, buffer)) return false;
    /* The verdict of a paused cluster does not show whether its master would be replaced. */
    struct fsm_cluster resumed = *w->cluster;
    struct diagnosis d;
    resumed.paused = false;
    diagnose_verdict(&resumed, w->in->view, &d);
    if (w->cluster->paused && !d.acts) return false;
    diagnose_describe(&resumed, w->in->view, &d);
    struct fsm_cmd_event *e = &work_propose(w, CMD_EVENT)->u.event;
    (void)TEXT_COPY(e->cluster, w->cluster->name);
    (void)TEXT_COPY(e->kind, refused);
    (void)TEXT_COPY(e->text, buffer);
    struct text evidence = diagnose_begin_evidence(w->in->state, w->cluster, w->in->view, e->evidence);
    WORK_SAY(w, &evidence, braked, diagnosis_name(d.row));
    text_add(&evidence, d.evidence);
    return true;
}
