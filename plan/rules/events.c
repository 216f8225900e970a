/* Scheduled events of a cluster. See events.h, mysql/mariadb/events.h. PURE.
 *
 * A replica does not know which of its parked events its master had switched off. So the events of a new master are
 * started only when a manager has read those of the old master; else they stay parked, and status says so. */
#include "plan/rules/events.h"

#include "fsm/site.h"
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

static const struct view_events *read_former_primary(const struct work *w)
{
    const struct fsm_cluster *former = fsm_cluster_find(w->in->state, w->cluster->site.former);
    if (former == NULL || former->master == FSM_SERVER_NONE) return NULL;
    const struct view *view =
        former == w->cluster ? w->in->view : w->in->others[fsm_cluster_index(w->in->state, former)];
    return view != NULL ? last_read(view, former->master) : NULL;
}

/* True for an open master that has no event but parked ones: it has not learnt which ones were off before it. */
static bool has_never_got_them(const struct work *w, uint8_t server, const struct view_events *events)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_SWITCHOVER);
    if (events->parked_n == 0 || events->on_n + events->off_n > 0) return false;
    /* FREEZE parks them before it closes the master. */
    if (last != NULL && last->from == server && last->state != PLAN_STATE_FINISHED) return false;
    return !evidence_last_facts(w->in->view, server)->read_only;
}

void events_hand_over(const struct work *w, struct verb *clear)
{
    bool opens_site = w->cluster->site.stage == SITE_OPENING;
    const struct view_events *old = opens_site ? read_former_primary(w) : last_read(w->in->view, find_origin(w));
    if (clear == NULL || old == NULL || fsm_site_stays_closed(w->cluster)) return;
    bool replaces = w->plan->kind == PLAN_FAILOVER && !opens_site && find_origin(w) != w->plan->to;
    if (replaces && has_never_got_them(w, find_origin(w), old)) return;
    clear->has_events = true;
    /* A master that continues knows which of its own events are off. */
    if (opens_site || find_origin(w) != w->plan->to) (void)TEXT_COPY(clear->events_off, old->off);
}

static uint8_t find_last_master_with_events(const struct work *w)
{
    for (uint8_t i = 0; w->in->view != NULL && i < w->cluster->servers_n; i++) {
        const struct view_events *events = last_read(w->in->view, i);
        const struct view_facts *f = facts_of(w, i);
        bool was_master = w->cluster->epoch != 0 ? i == w->cluster->master : f->set && f->channels_n == 0;
        if (was_master && events != NULL && events->on_n + events->off_n > 0) return i;
    }
    return FSM_SERVER_NONE;
}

const struct view_events *events_of_last_master(const struct work *w)
{
    uint8_t master = find_last_master_with_events(w);
    return master != FSM_SERVER_NONE ? last_read(w->in->view, master) : NULL;
}

void events_list_enabled(const struct work *w, char keys[FSM_EVENT_KEYS_SIZE])
{
    struct text t = text_on(keys, FSM_EVENT_KEYS_SIZE);
    uint8_t master = find_last_master_with_events(w);
    if (master == FSM_SERVER_NONE) return;
    const struct view_events *events = &facts_of(w, master)->events; /* Other managers send no keys. */
    for (uint32_t i = 0; events->has_keys && i < events->on_n; i++)
        text_addf(&t, "%s%X", i > 0 ? "," : "", events->keys[i]);
}

bool events_are_parked(const struct work *w)
{
    const struct view_events *newest = last_read(w->in->view, w->cluster->master);
    if (newest != NULL && events_would_start(w, newest->parked_n)) return true;
    return events_would_start(w, facts_of(w, w->cluster->master)->events.parked_n);
}

bool events_are_too_many(const struct view_events *events)
{
    return !events->known && events->off_n > 0;
}

uint32_t events_count_unmovable(const struct view_events *events)
{
    return events_are_too_many(events) && events->scheduler ? events->on_n : 0;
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

uint32_t events_count_stopped_by_move(const struct work *standby)
{
    const struct plan_input *in = standby->in;
    if (in == NULL || in->view == NULL || !fsm_site_is_standby(standby->cluster)) return 0;
    const struct fsm_cluster *primary = fsm_site_primary(in->state, standby->cluster);
    const struct view *view = in->others[fsm_cluster_index(in->state, primary)];
    if (view == NULL || primary->master == FSM_SERVER_NONE) return 0;
    const struct view_events *master = last_read(view, primary->master);
    const struct view_events *head = last_read(in->view, standby->cluster->master);
    return master != NULL && master->scheduler && head != NULL && !head->scheduler ? master->on_n : 0;
}

/* A probe reads only hashes of their names. */
#define EVENTS_ALTER "ALTER DEFINER='USER'@'HOST' EVENT DATABASE.NAME"

bool plan_report_events(const struct fsm_cluster *cluster, const struct view *view, const struct plan_input *in,
                        uint8_t server, struct text *t)
{
    const struct work w = {.in = in, .cluster = cluster};
    if (cluster->epoch == 0 || cluster->master >= cluster->servers_n || server >= cluster->servers_n) return false;
    const struct view_events *here = last_read(view, server), *master = last_read(view, cluster->master);
    const struct view_facts *f = words_speaker(cluster, view, server);
    const struct view_events *own = &evidence_self(view, server)->facts.events;
    uint32_t unmovable_n = events_count_unmovable(own);
    if (server == cluster->master && unmovable_n > 0) {
        text_addf(t, "its %u scheduled events would stop with a failover: " EVENTS_TOO_MANY, unmovable_n);
        return false;
    }
    if (events_are_too_many(own)) here = own; /* Its counts are right. */
    if (here == NULL) return false;
    uint32_t idle_n = server == cluster->master ? here->parked_n : 0;
    if (in != NULL) idle_n = events_count_idle(&w, idle_n);
    else if (cluster->channels_n > 0) idle_n = 0;
    if (idle_n > 0) {
        text_addf(t, "%u scheduled events do not run: they are %s since it was a replica (SHOW "
                     "EVENTS). " EVENTS_ALTER " ENABLE those that are to run, DISABLE the others",
                  idle_n, words_for(f, WORD_PARKED));
        if (cluster->channels_n > 0 || evidence_self(view, server)->facts.outside_n > 0)
            text_add(t, ", but leave those of other clusters as they are");
    }
    /* OFF is the default of MariaDB, so after a failover it may be off by mistake. */
    bool is_to_run = server == cluster->master && !fsm_site_stays_closed(cluster);
    if (is_to_run && (cluster->epoch > 1 || cluster->site.epoch > 1) && here->on_n > 0 && !here->scheduler) {
        text_addf(t, "its event_scheduler is OFF, so its %u scheduled events do not run: SET GLOBAL event_scheduler ="
                     " ON, and in its option file", here->on_n);
    }
    if (!is_to_run && here->on_n > 0) {
        text_addf(t, "%u scheduled events are ENABLED there as on a master: " EVENTS_ALTER " %s with %s",
                  here->on_n, words_for(f, WORD_DISABLE_ON_REPLICA),
                  ADVICE(f, "sql_log_bin = 0, ", ADVICE_BY_FLAVOUR("before its event_scheduler is switched on",
                                                                   "in maintenance, with super_read_only and "
                                                                   "event_scheduler OFF"),
                         ""));
        return true;
    }
    uint32_t stopped_n = server == cluster->master ? events_count_stopped_by_move(&w) : 0;
    if (stopped_n > 0) {
        text_addf(t, "its event_scheduler is OFF, so the %u scheduled events of %s would stop if this site took over:"
                     " SET GLOBAL event_scheduler = ON, and in its option file", stopped_n, cluster->site.primary);
    }
    bool is_next = server == cluster->backup && master != NULL && master->scheduler && master->on_n > 0;
    if (is_next && !here->scheduler) {
        text_addf(t, "its event_scheduler is OFF, so the %u scheduled events of the master would stop with a failover:"
                     " SET GLOBAL event_scheduler = ON, and in its option file", master->on_n);
    }
    return idle_n > 0;
}
