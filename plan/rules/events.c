/* Scheduled events of a cluster. See events.h, mysql/mariadb/events.h. PURE.
 *
 * A replica does not know which of its parked events its master had switched off. So the events of a new master are
 * started only when a manager has read those of the old master; else they stay parked, and status says so. */
#include "plan/rules/events.h"

#include "model/advice.h"
#include "plan/evidence.h"

/* The newest reading of the events of 'server' by any manager; NULL: there is none. */
static const struct view_events *last_read(const struct view *view, uint8_t server)
{
    const struct view_observation *newest = NULL;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (!evidence_heard(view, m) || !o->facts.set || !o->facts.events.known || o->ok_age_ms < 0) continue;
        if (newest == NULL || o->ok_age_ms < newest->ok_age_ms) newest = o;
    }
    return newest != NULL ? &newest->facts.events : NULL;
}

/* The server on which the events ran last: they never reached the master of a switchover that failed at OPEN. */
static uint8_t find_origin(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_SWITCHOVER);
    if (last == NULL || last->step != STEP_OPEN || last->from == FSM_SERVER_NONE) return w->plan->from;
    for (uint8_t i = 0; i < w->plan->ended_reigns_n; i++) {
        if (w->plan->ended_reigns[i].epoch == last->epoch) return last->from;
    }
    return w->plan->from;
}

void events_hand_over(const struct work *w, struct verb *clear)
{
    const struct view_events *old = last_read(w->in->view, find_origin(w));
    if (clear == NULL || old == NULL) return;
    clear->has_events = true;
    /* A master that continues knows which of its own events are off. */
    if (find_origin(w) != w->plan->to) (void)TEXT_COPY(clear->events_off, old->off);
}

bool events_are_parked(const struct view *view, uint8_t server)
{
    const struct view_events *newest = last_read(view, server);
    return evidence_self(view, server)->facts.events.parked_n > 0 || (newest != NULL && newest->parked_n > 0);
}

bool events_are_unread(const struct work *w)
{
    const struct view_events *old = last_read(w->in->view, w->plan->from);
    const struct verb_outcome *clear = work_outcome(w, w->plan->to, VERB_CLEAR);
    if (old == NULL || old->on_n == 0 || clear == NULL) return false;
    return !evidence_is_after(evidence_self(w->in->view, w->plan->to), clear->age_ms);
}

void events_add_result(const struct work *w, struct text *t)
{
    const struct view_events *old = last_read(w->in->view, w->plan->from);
    const struct view_events *now = &facts_of(w, w->plan->to)->events;
    if (old == NULL || old->on_n == 0 || !now->known || events_are_unread(w)) return;
    text_addf(t, "scheduled events: %u ran on %s, %u run on %s", old->on_n, work_name(w, w->plan->from), now->on_n,
              work_name(w, w->plan->to));
    const char *parked = words_for(words_speaker(w->cluster, w->in->view, w->plan->to), WORD_PARKED);
    if (now->parked_n > 0) text_addf(t, ", %u are %s there", now->parked_n, parked);
    if (old->scheduler && !now->scheduler) text_add(t, ", but event_scheduler is OFF there");
    text_add(t, "\n");
}

void plan_report_events(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t)
{
    if (cluster->epoch == 0 || cluster->master >= cluster->servers_n || server >= cluster->servers_n) return;
    const struct view_events *here = last_read(view, server), *master = last_read(view, cluster->master);
    const struct view_facts *f = words_speaker(cluster, view, server);
    if (here == NULL) return;
    if (server == cluster->master && here->parked_n > 0) {
        text_addf(t, "%u scheduled events do not run: they are %s since it was a replica (SHOW "
                     "EVENTS). ALTER DEFINER=... EVENT ... ENABLE those that are to run, DISABLE the others",
                  here->parked_n, words_for(f, WORD_PARKED));
    }
    /* OFF is the default of MariaDB, so after a failover it may be off by mistake. */
    if (server == cluster->master && cluster->epoch > 1 && here->on_n > 0 && !here->scheduler) {
        text_addf(t, "its event_scheduler is OFF, so its %u scheduled events do not run: SET GLOBAL event_scheduler ="
                     " ON, and in its option file", here->on_n);
    }
    if (server != cluster->master && here->on_n > 0) {
        text_addf(t, "%u scheduled events are ENABLED there as on a master: ALTER DEFINER=... EVENT ... %s with %s",
                  here->on_n, words_for(f, WORD_DISABLE_ON_REPLICA),
                  ADVICE(f, "sql_log_bin = 0, ", ADVICE_BY_FLAVOUR("before its event_scheduler is switched on",
                                                                   "while event_scheduler and super_read_only are OFF"),
                         ""));
        return;
    }
    bool is_next = server == cluster->backup && master != NULL && master->scheduler && master->on_n > 0;
    if (is_next && !here->scheduler) {
        text_addf(t, "its event_scheduler is OFF, so the %u scheduled events of the master would stop with a failover:"
                     " SET GLOBAL event_scheduler = ON, and in its option file", master->on_n);
    }
}
