/* A watched cluster as it would be if Regent managed it: plan/watch.h. PURE.
 *
 * Imagined is what Regent sets, or has an operator set before the adoption. What needs other data or another
 * topology stays as it is, and so do all positions, threads and answers. */
#include "model/position.h"
#include "plan/due/admit.h"
#include "plan/errant.h"
#include "plan/explain/whatif_model.h"
#include "plan/foresee.h"
#include "plan/watch/private.h"

static void imagine_settings(const struct fsm_cluster *c, uint8_t server, struct view_facts *f)
{
    (void)TEXT_COPY(f->identity, c->servers[server].name);
    f->token = f->fence_epoch = 0; /* It may have been managed before. */
    f->no_tx = 0;                  /* Regent's semi-sync never times out, as that of another tool may have. */
    f->durable = f->relay_durable = true;
    f->mysql.lacks_semi_sync = f->mysql.admins_write = false;
    f->mysql.drops_relay_log = false; /* Common under other tools, and of no effect on a replica that keeps running. */
    f->log_replica_updates = true;    /* Off by default on MariaDB, and MHA does without: each opinion would refuse. */
    f->gtid_strict |= traits_of(c)->has_gtid_domains;
    if (server == c->master) f->channels_n = f->outside_n = 0;
    else f->read_only = true;
    for (uint8_t i = 0; i < f->channels_n && i < VIEW_CHANNELS_MAX; i++) {
        struct view_channel *ch = &f->channels[i];
        if (!ch->gtid && traits_of(c)->has_gtid_domains) (void)TEXT_COPY(ch->received, f->executed);
        ch->gtid = true;
        ch->heartbeat_period_ms = c->timeout_ms / 4;
    }
}

/* While the master answers, a replica that is not overdue by its real heartbeats would have heard Regent's. */
static void imagine_heartbeats(const struct fsm_cluster *c, const struct view *view, struct view_observation *o)
{
    if (evidence_best(c, view, c->master) == NULL) return;
    for (uint8_t i = 0; i < o->facts.channels_n && i < VIEW_CHANNELS_MAX; i++) {
        struct view_channel *ch = &o->facts.channels[i];
        if (ch->io != VIEW_IO_YES || evidence_reports_silence(c, ch)) continue;
        bool is_overdue = evidence_idle_ms(o, ch) >= (int64_t)ch->heartbeat_period_ms + c->timeout_ms;
        if (ch->heartbeat_period_ms == 0 || !is_overdue) ch->idle_ms = o->age_ms;
    }
}

static bool has_errant(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server), *master = facts_of(w, w->cluster->master);
    if (!traits_of(w->cluster)->has_gtid_domains) return errant_is_in(w, f->executed);
    return master->set && position_has_own(w->cluster->flavour, f->binlog, master->binlog, f);
}

const char *watch_member_problem(const struct work *w, uint8_t server)
{
    static const enum admit_point points[] = {ADMIT_BINLOG, ADMIT_CHANNELS, ADMIT_FILTER};
    const struct view_facts *f = facts_of(w, server);
    if (!f->set) return "the leader cannot reach it";
    if (!f->gtid_strict) return traits_of(w->cluster)->gtid_problem;
    if (evidence_feed(w->cluster, f) == NULL) return "it does not replicate directly from the master";
    for (size_t i = 0; i < ARRAY_LEN(points); i++) {
        const char *problem = admit_problem(w, points[i], server, w->cluster->master);
        if (problem != NULL) return problem;
    }
    return has_errant(w, server) ? "it has errant transactions" : NULL;
}

static void imagine_server(struct whatif_model *m, uint8_t server)
{
    struct fsm_cluster *c = &m->state.clusters[0];
    struct fsm_server *s = &c->servers[server];
    const struct view_facts *own = &evidence_self(&m->view, server)->facts;
    bool is_recorded = server == c->master && c->watch.baseline.server_id != 0;
    s->state = SERVER_MEMBER;
    s->ends_by_kill = true;
    s->server_id = is_recorded ? c->watch.baseline.server_id : own->server_id;
    s->started_s = is_recorded ? c->watch.baseline.started_s : own->started_s;
    (void)TEXT_COPY(s->identity, s->name);
    for (uint8_t i = 0; i < m->view.managers_n; i++) {
        imagine_heartbeats(c, &m->view, &m->view.managers[i].servers[server]);
        imagine_settings(c, server, &m->view.managers[i].servers[server].facts);
    }
}

void watch_model_build(const struct plan_input *real, struct whatif_model *m)
{
    struct fsm_cluster *c = &m->state.clusters[0];
    const struct work w = watch_work_on(m);
    *c = real->state->clusters[real->cluster];
    c->watch_only = false;
    m->state.version = real->state->version;
    m->state.index = real->state->index;
    m->input = (struct plan_input){.state = &m->state, .view = &m->view, .outcomes = m->outcomes,
                                   .led_ms = real->led_ms, .wall = real->wall, .may_act = true};
    foresee_copy_view(&m->view, real->view, c->servers_n);
    for (uint8_t i = 0; i < c->servers_n; i++) imagine_server(m, i);
    whatif_model_set_reign(m, c->watch.baseline.ackers);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (i != c->master && watch_member_problem(&w, i) != NULL) c->servers[i].state = SERVER_NEW;
    }
    /* Commits that really wait do so whatever semi-sync Regent would have set. */
    for (uint8_t i = 0; i < m->view.managers_n; i++) {
        const struct view_facts *seen = &real->view->managers[i].servers[c->master].facts;
        struct view_facts *imagined = &m->view.managers[i].servers[c->master].facts;
        if (seen->wait_sessions == 0) continue;
        imagined->source_enabled = true;
        if (imagined->source_clients == 0) imagined->source_clients = seen->source_clients;
    }
}
