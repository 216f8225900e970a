/* The steps of a maintenance, for its dry run: preview.h. PURE. */
#include "plan/dry_run.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/explain/preview_duties.h"
#include "plan/jobs/jobs_private.h"
#include "plan/preview.h"
#include "plan/privileged.h"
#include "plan/rules/stopped.h"
#include "plan/temporary.h"

static void add_time(uint32_t s, struct text *t)
{
    if (s % 86400 == 0) text_addf(t, "%u d", s / 86400);
    else if (s % 3600 == 0) text_addf(t, "%u h", s / 3600);
    else if (s % 60 == 0) text_addf(t, "%u min", s / 60);
    else text_addf(t, "%u s", s);
}

void preview_add_successor(const struct work *w, uint8_t server, struct text *t)
{
    fsm_set awaited = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
    bool is_acker = fsm_set_has(awaited, server);
    if (!is_acker && server != w->cluster->backup) return;
    uint8_t next = attach_find_successor(w, server);
    if (next != FSM_SERVER_NONE) {
        text_addf(t, "%s replaces %s as the %s\n", work_name(w, next), work_name(w, server),
                  is_acker ? "semi-sync replica" : "backup master");
    } else if (is_acker && (awaited & ~FSM_BIT(server)) != 0) {
        text_addf(t, "%s stops acknowledging commits, and these continue: ", work_name(w, server));
        work_names(t, w->cluster, awaited & ~FSM_BIT(server));
        text_add(t, "\n");
    } else {
        text_addf(t, "%s is no longer the %s, and no replica is ready to replace it\n", work_name(w, server),
                  is_acker ? "semi-sync replica" : "backup master");
    }
}

static void add_move(const struct work *w, const struct fsm_cmd_maintenance *c, const struct fsm_cmd_plan_begin *move,
                     struct text *t)
{
    const char *to = work_name(w, move->to);
    text_addf(t, "%s is the master, so it is switched over first: %s takes over, and the replicas follow it\n",
              c->server, to);
    if (move->kill_after_s > 0)
        text_addf(t, "long transactions, DDL and locks get %u s, then their sessions are ended\n", move->kill_after_s);
    else text_add(t, "a long transaction, DDL or a lock stops the switchover, and the maintenance is withdrawn\n");
    privileged_add_warnings(w->in->view, t);
    if (w->cluster->durability == DURABILITY_ASYNC || c->may_degrade) return;
    if (move->acker != move->from) text_addf(t, "%s acknowledges for %s\n", work_name(w, move->acker), to);
    else text_addf(t, "%s acknowledges for %s until another replica has replaced it\n", c->server, to);
}

static void add_followers(const struct work *w, uint8_t server, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        const struct view_observation *o = evidence_best(w->cluster, w->in->view, i);
        if (o == NULL || i == w->cluster->master || s->state != SERVER_MEMBER || s->maintenance) continue;
        if (evidence_channel_from(w->cluster, &o->facts, server) == NULL) continue;
        text_addf(t, "%s replicates from %s, and follows another server first\n", s->name, work_name(w, server));
    }
}

void preview_maintenance_on(const struct plan_input *input, const struct fsm_cmd_maintenance *c,
                            const struct fsm_cmd_plan_begin *move, struct plan_update *scratch, struct text *t)
{
    const struct work w = jobs_work(input, scratch);
    uint8_t server = fsm_server_find(w.cluster, c->server);
    const struct fsm_window *window = server != FSM_SERVER_NONE ? &w.cluster->servers[server].window
                                                                : &w.cluster->window;
    const char *name = server != FSM_SERVER_NONE ? c->server : c->cluster;
    if (window->phase == WINDOW_ON) {
        text_addf(t, "%s is in maintenance already: only its time and its reason change\n", name);
    } else if (traits_of(w.cluster)->has_sql_nodes && server == FSM_SERVER_NONE) {
        text_addf(t, "%s is paused: no channel into it is moved, and it is not declared lost\n", name);
    } else if (traits_of(w.cluster)->has_sql_nodes) {
        text_addf(t, "the channels that use %s move to other SQL nodes\n", name);
    } else if (server == FSM_SERVER_NONE) {
        text_addf(t, "%s is paused: no plan begins automatically, even if its master dies\n", name);
    } else if (move->kind == PLAN_SWITCHOVER) {
        add_move(&w, c, move, t);
    } else if (server == w.cluster->master) {
        text_addf(t, "%s stays master, and is not replaced while it is down: writes fail meanwhile\n", name);
    } else {
        preview_add_successor(&w, server, t);
        add_followers(&w, server, t);
    }
    if (c->may_degrade)
        text_add(t, DRY_WARNING "too few replicas acknowledge meanwhile, so a failover may lose writes\n");
    text_addf(t, "%s is in maintenance for ", name);
    add_time(c->for_s, t);
    if (temporary_count(w.cluster, input->view, server) > 0) {
        text_add(t, "\n" DRY_WARNING);
        temporary_describe(w.cluster, input->view, server, t);
        text_add(t, "\n");
    } else {
        text_addf(t, ": %s may be stopped\n", server != FSM_SERVER_NONE ? "it" : "its servers");
    }
}

void preview_maintenance_off(const struct plan_input *input, const struct fsm_cmd_maintenance *c, struct text *t)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    uint8_t server = fsm_server_find(w.cluster, c->server);
    const struct fsm_server *s = server != FSM_SERVER_NONE ? &w.cluster->servers[server] : NULL;
    const char *name = s != NULL ? c->server : c->cluster, *master = work_name(&w, w.cluster->master);
    if (!fsm_window_runs(s != NULL ? &s->window : &w.cluster->window)) {
        text_addf(t, "%s is not in maintenance, so nothing changes\n", name);
        return;
    }
    text_addf(t, "the maintenance of %s ends\n", name);
    if (s == NULL && w.cluster->stays_paused) {
        text_addf(t, "%s stays paused, until regent cluster resume\n", name);
    } else if (traits_of(w.cluster)->has_sql_nodes) {
        text_addf(t, "channels may be moved to %s again\n", name);
    } else if (s == NULL) {
        text_addf(t, "plans begin automatically again, and stopped replicas follow %s\n", master);
        stopped_add_recorded(&w, t);
    } else if (w.cluster->paused) {
        text_addf(t, "%s is paused or in maintenance, so no plan brings %s back until that ends\n", c->cluster, name);
    } else if (server == w.cluster->master) {
        text_addf(t, "%s stays master, and is replaced again if it fails\n", name);
    } else if (s->state != SERVER_MEMBER) {
        text_addf(t, "%s stays %s: see regent status\n", name, fsm_server_state_name(s->state));
    } else {
        text_addf(t, "%s follows %s, also if it was stopped by hand, and catches up\n", name, master);
        text_addf(t, "%s may acknowledge and be promoted again\n", name);
    }
    if (s != NULL && input->view != NULL && !evidence_reached(w.cluster, input->view, server))
        text_addf(t, DRY_WARNING "%s does not answer now, and is back only when it runs\n", name);
}
