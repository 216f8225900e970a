/* Observation, part two: the table of all managers' observations, with ages as of the moment of use. */
#include "manager/observe_private.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "fsm/site.h"
#include "lib/net/round_trip.h"
#include "manager/sparse.h"
#include "plan/outside.h"

bool observe_is_running(const struct observe_cluster *cl)
{
    for (uint8_t i = 0; i < cl->servers_n; i++)
        if (cl->servers[i].running || cl->servers[i].is_knocking) return true;
    return false;
}

struct mono observe_due_at(const struct observe *observe, struct mono from, int64_t period_ms)
{
    struct mono at = mono_add_ms(from, period_ms);
    bool is_large = observe->places_end > FSM_BLOCK_PLACES;
    if (is_large && period_ms >= 10 * OBSERVE_BEAT_MS) at.us -= at.us % (OBSERVE_BEAT_MS * 1000);
    return at;
}

/* Clears the observations of the declared servers; the other entries are unused. Pages that are not written cost no
 * memory, and a follower never gets the observations of others. */
static void manager_clear(struct observe_cluster *cl, uint8_t m, bool was_used)
{
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        struct view_observation *v = &cl->view.managers[m].servers[i];
        if (was_used) memset(v, 0, sizeof *v);
        v->age_ms = v->ok_age_ms = v->alive_age_ms = -1;
    }
}

struct observe_cluster *observe_cluster_new(struct observe *o, uint8_t c, const struct fsm_cluster *declared)
{
    struct observe_cluster *cl = calloc(1, sizeof *cl);
    if (!cl) return NULL;
    struct mono now = o->ports->clock.now(o->ports->ctx);
    cl->cluster = c;
    cl->version = declared->version;
    cl->flavour = declared->flavour;
    cl->probe_ms = declared->probe_ms;
    cl->timeout_ms = declared->timeout_ms;
    cl->servers_n = declared->servers_n;
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        cl->servers[i] = (struct observe_server){.owner = o, .cluster = c, .server = i, .due_at = now};
        TEXT_COPY(cl->names[i], declared->servers[i].name);
    }
    return cl; /* follow_managers() clears the entries of each manager: memory of the others is never touched. */
}

void observe_managers(struct observe *o, struct observe_managers *group)
{
    group->self = 0;
    group->n = o->ports->peers.managers(o->ports->ctx, group->managers, VIEW_MANAGERS_MAX, &group->self);
    MUST(group->n >= 1 && group->n <= VIEW_MANAGERS_MAX && group->self < group->n);
}

static bool is_entry_of(const struct view_manager *entry, const struct port_manager *manager)
{
    return entry->id == manager->id && text_equal(entry->name, manager->name);
}

static bool is_in_group(const struct view_manager *entry, const struct observe_managers *group)
{
    for (uint8_t m = 0; m < group->n; m++)
        if (is_entry_of(entry, &group->managers[m])) return true;
    return false;
}

/* The entry that manager 'm' of the group has; for a new manager, a free one. Those before 'm' are taken. */
static uint8_t find_entry(const struct observe_cluster *cl, const struct observe_managers *group, uint8_t m)
{
    for (uint8_t k = m; k < VIEW_MANAGERS_MAX; k++)
        if (is_entry_of(&cl->view.managers[k], &group->managers[m])) return k;
    while (is_in_group(&cl->view.managers[m], group)) m++;
    MUST(m < group->n);
    return m;
}

static void swap_entries(struct observe_cluster *cl, uint8_t a, uint8_t b)
{
    struct view_manager *x = &cl->view.managers[a], *y = &cl->view.managers[b];
    sparse_swap(x, y, offsetof(struct view_manager, servers) + cl->servers_n * sizeof x->servers[0]);
    sparse_swap(cl->ages[a], cl->ages[b], sizeof cl->ages[a]);
    sparse_swap(&cl->arrived[a], &cl->arrived[b], sizeof cl->arrived[a]);
}

static void give_entry(struct observe_cluster *cl, uint8_t m, const struct port_manager *manager)
{
    struct view_manager *v = &cl->view.managers[m];
    v->is_stuck = manager->is_stuck;
    if (is_entry_of(v, manager)) return;
    manager_clear(cl, m, v->id != 0 || v->name[0] != '\0');
    v->id = manager->id;
    TEXT_COPY(v->name, manager->name);
    v->transit_ms = 0;
    v->far_ms = 0;
    cl->arrived[m] = MONO_NEVER;
}

/* When a voter goes or comes, the later ones move in the list, and their entries move with them. A blank entry would
 * look like servers that cannot be reached, and the last facts of a dead server cannot be read again. */
static void follow_managers(struct observe_cluster *cl, const struct observe_managers *group)
{
    static const struct port_manager none = {0};
    for (uint8_t m = 0; m < group->n; m++) {
        uint8_t has = find_entry(cl, group, m);
        if (has != m) swap_entries(cl, m, has);
        give_entry(cl, m, &group->managers[m]);
    }
    for (uint8_t m = group->n; m < cl->view.managers_n; m++) give_entry(cl, m, &none);
    cl->view.managers_n = group->n;
    cl->view.self = group->self;
}

void observe_cluster_follow(struct observe_cluster *cl, const struct fsm_cluster *declared,
                            const struct observe_managers *group)
{
    cl->master = declared->master;
    cl->is_standby = fsm_site_is_standby(declared);
    cl->members = 0;
    for (uint8_t i = 0; i < declared->servers_n; i++)
        if (declared->servers[i].state == SERVER_MEMBER) cl->members |= FSM_BIT(i);
    follow_managers(cl, group);
}

/* --- the view -------------------------------------------------------------------------------------------------- */

static int64_t age_of(struct mono now, struct mono at)
{
    return mono_is_set(at) ? mono_since_ms(now, at) : -1;
}

/* Time for which a channel had received nothing when the probe was sent, plus the age of the answer, which
 * plan/rules/diagnose.c subtracts. The duration of the probe must not count: a slow answer would make a follower look
 * as if it no longer heard its master. */
static int64_t idle_of(const struct observe_server *s, unsigned channel, struct mono now)
{
    int64_t idle_ms = age_of(now, s->mark_at[channel]);
    if (idle_ms < 0) return idle_ms;
    return idle_ms > s->took_ms ? idle_ms - s->took_ms : 0;
}

static void fill_trail_ages(const struct observe_server *s, struct view_trail *trail, struct mono now)
{
    trail->steady_ms = age_of(now, s->steady_at);
    for (uint8_t i = 0; i < trail->n; i++) {
        trail->earlier[i].age_ms = age_of(now, s->earlier[i].ok_at);
        trail->earlier[i].asked_ms = age_of(now, s->earlier[i].asked_at) + 1; /* Rounded up, as took_ms. */
    }
}

static void fill_own_ages(struct observe_cluster *cl, struct mono now)
{
    struct view_manager *mine = &cl->view.managers[cl->view.self];
    mine->heard = true;
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        const struct observe_server *s = &cl->servers[i];
        struct view_observation *v = &mine->servers[i];
        v->age_ms = age_of(now, s->ended_at);
        v->ok_age_ms = age_of(now, s->ok_at);
        v->alive_age_ms = age_of(now, s->alive_at);
        v->back_ms = age_of(now, s->back_at);
        v->proxies = observe_proxies(s, now);
        v->failing_ms = mono_is_set(s->failing_since) ? mono_since_ms(now, s->failing_since) : 0;
        fill_trail_ages(s, &cl->view.trails[i], now);
        v->facts.acked_ms = age_of(now, s->acked_at);
        v->facts.unmoved_ms = age_of(now, s->moved_at);
        v->facts.held_up_ms = age_of(now, s->held_up_since);
        v->facts.unfed_ms = age_of(now, s->fed_at);
        for (uint8_t c = 0; c < v->facts.channels_n + v->facts.outside_n && c < VIEW_CHANNELS_MAX; c++)
            v->facts.channels[c].idle_ms = idle_of(s, c, now);
    }
}

static int64_t aged(int64_t age_ms, int64_t by_ms)
{
    return age_ms < 0 ? -1 : age_ms + by_ms;
}

static void fill_reported_ages(struct observe_cluster *cl, uint8_t m, struct mono now)
{
    struct view_manager *report = &cl->view.managers[m];
    int64_t heard_ms = 4 * (int64_t)cl->probe_ms > VIEW_HEARD_MS ? 4 * (int64_t)cl->probe_ms : VIEW_HEARD_MS;
    int64_t by_ms = age_of(now, cl->arrived[m]);
    report->heard = by_ms >= 0 && by_ms <= heard_ms;
    if (by_ms < 0) return;
    for (uint8_t i = 0; i < cl->servers_n; i++) {
        const struct observe_ages *a = &cl->ages[m][i];
        struct view_observation *v = &report->servers[i];
        v->age_ms = aged(a->age_ms, by_ms);
        v->ok_age_ms = aged(a->ok_age_ms, by_ms);
        v->alive_age_ms = aged(a->alive_age_ms, by_ms);
        v->failing_ms = a->failing_ms > 0 ? a->failing_ms + by_ms : 0;
        v->facts.acked_ms = aged(a->acked_ms, by_ms);
        /* Includes the age of the probe, which plan/rules/diagnose.c subtracts: what arrived since then is unknown. */
        for (uint8_t c = 0; c < v->facts.channels_n && c < VIEW_CHANNELS_MAX; c++)
            v->facts.channels[c].idle_ms = aged(a->idle_ms[c], by_ms);
    }
}

static uint64_t declared_version(const struct observe *o, uint8_t c)
{
    return o->ports->consensus.state(o->ports->ctx)->clusters[c].version;
}

const struct view *observe_view(struct observe *observe, uint8_t cluster)
{
    MUST(cluster < FSM_CLUSTERS_MAX);
    struct observe_cluster *cl = observe->clusters[cluster];
    if (!cl || cl->view.managers_n == 0 || cl->version != declared_version(observe, cluster)) return NULL;
    struct mono now = observe->ports->clock.now(observe->ports->ctx);
    fill_own_ages(cl, now);
    for (uint8_t m = 0; m < cl->view.managers_n; m++)
        if (m != cl->view.self) fill_reported_ages(cl, m, now);
    return &cl->view;
}

static void facts_positions(const struct view_facts *f, fsm_position_fn *each, void *arg)
{
    each(arg, f->executed);
    each(arg, f->binlog);
    each(arg, f->applied);
    for (uint8_t c = 0; c < VIEW_CHANNELS_MAX; c++) {
        each(arg, f->channels[c].received);
        each(arg, f->channels[c].retrieved);
    }
}

void observe_positions(const struct observe *observe, fsm_position_fn *each, void *arg)
{
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) {
        const struct observe_cluster *cl = observe->clusters[c];
        for (uint8_t i = 0; cl && i < cl->servers_n; i++) {
            each(arg, cl->view.readings[i].received);
            each(arg, cl->view.readings[i].executed);
            for (uint8_t m = 0; m < cl->view.managers_n; m++)
                facts_positions(&cl->view.managers[m].servers[i].facts, each, arg);
        }
    }
}

/* --- exchange -------------------------------------------------------------------------------------------------- */

void observe_push(struct observe *o, struct observe_cluster *cl, struct mono now)
{
    bool due = cl->pushable && !mono_before(now, observe_due_at(o, cl->pushed_at, cl->probe_ms));
    if (!cl->dirty && !due) return;
    cl->dirty = cl->pushable = false;
    cl->pushed_at = now;
    fill_own_ages(cl, now);
    o->ports->peers.push(o->ports->ctx, cl->cluster, &cl->view.managers[cl->view.self], cl->servers_n, now);
}

void observe_push_all(struct observe *observe)
{
    for (uint8_t c = 0; c < observe->places_end; c++) {
        if (observe->clusters[c]) observe->clusters[c]->dirty = true;
        observe_end_rest(observe, c);
    }
}

static struct observe_cluster *cluster_by_name(struct observe *o, const char *name)
{
    const struct fsm_state *state = o->ports->consensus.state(o->ports->ctx);
    const struct fsm_cluster *declared = fsm_cluster_find(state, name);
    return declared ? o->clusters[fsm_cluster_index(state, declared)] : NULL;
}

/* Duration of another manager's probe. A manager of an older version does not report it. */
static int64_t reported_took_ms(const struct observe_cluster *cl, const struct view_observation *report)
{
    return report->took_ms > 0 ? report->took_ms : view_deadline_ms(cl->timeout_ms);
}

void observe_set_outside(const struct observe *o, const struct observe_cluster *cl, uint8_t m, uint8_t server,
                         struct view_facts *facts)
{
    const struct fsm_cluster *declared = &o->ports->consensus.state(o->ports->ctx)->clusters[cl->cluster];
    if (declared->used && declared->version == cl->version && cl->flavour != FLAVOUR_NDB) {
        outside_set_apart(declared, &cl->view.managers[m], server, facts);
    }
}

static void take_observation(struct observe_cluster *cl, uint8_t m, uint8_t i, const struct view_observation *report)
{
    struct observe_ages *a = &cl->ages[m][i];
    sparse_copy(&cl->view.managers[m].servers[i], report, sizeof *report);
    cl->view.managers[m].servers[i].took_ms = reported_took_ms(cl, report) + cl->view.managers[m].transit_ms;
    struct view_facts *facts = &cl->view.managers[m].servers[i].facts;
    facts->unmoved_ms = facts->held_up_ms = facts->unfed_ms = -1;
    *a = (struct observe_ages){report->age_ms,     report->ok_age_ms,      report->alive_age_ms,
                               report->failing_ms, report->facts.acked_ms, {0}};
}

/* Called when the observations of all servers were taken: only together they show which channels come from outside. */
static void take_channels(const struct observe *o, struct observe_cluster *cl, uint8_t m, uint8_t i)
{
    struct view_facts *facts = &cl->view.managers[m].servers[i].facts;
    observe_set_outside(o, cl, m, i, facts);
    for (uint8_t c = 0; c < VIEW_CHANNELS_MAX; c++) cl->ages[m][i].idle_ms[c] = facts->channels[c].idle_ms;
}

void observe_receive(struct observe *observe, const struct proto_observation *report)
{
    struct mono now = observe->ports->clock.now(observe->ports->ctx);
    struct observe_cluster *cl = cluster_by_name(observe, report->cluster);
    if (!cl || report->declaration != cl->version || report->servers_n != cl->servers_n) return;
    for (uint8_t i = 0; i < cl->servers_n; i++)
        if (!text_equal(cl->names[i], report->names[i])) return;
    uint8_t m = 0;
    while (m < cl->view.managers_n && cl->view.managers[m].id != report->manager_id) m++;
    if (m == cl->view.managers_n || m == cl->view.self) return;
    bool is_far = report->round_trip_ms > OBSERVE_REPORT_MS; /* One direction may take nearly all of it. */
    cl->view.managers[m].transit_ms = is_far ? report->round_trip_ms : OBSERVE_REPORT_MS;
    cl->view.managers[m].far_ms = round_trip_allowance_ms(report->round_trip_ms);
    for (uint8_t i = 0; i < cl->servers_n; i++) take_observation(cl, m, i, &report->servers[i]);
    for (uint8_t i = 0; i < cl->servers_n; i++) take_channels(observe, cl, m, i);
    cl->arrived[m] = mono_add_ms(now, -report->late_ms);
    observe->changed(observe->changed_arg, cl->cluster);
}
