/* Replacing a master whose commits no acker proves: plan/rules/async.h. PURE. */
#include "plan/rules/async.h"

#include "fsm/fencing.h"
#include "lib/base/mark.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/stop.h"
#include "plan/series.h"
#include "plan/sick.h"
#include "plan/zones.h"

bool async_is_unprotected(const struct fsm_cluster *cluster)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    bool is_prefer = cluster->durability == DURABILITY_PREFER_LOSSLESS;
    bool may_lose = cluster->durability == DURABILITY_ASYNC || (is_prefer && cluster->allow_unfenced);
    return reign != NULL && !reign->lossless && may_lose && !fsm_site_stays_closed(cluster);
}

/* Writes that no acker acknowledged may be lost with the master, whatever is done about it. */
static bool has_unproven(const struct fsm_cluster *cluster)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    if (fsm_site_stays_closed(cluster)) return false;
    return reign != NULL && !reign->lossless && cluster->durability != DURABILITY_LOSSLESS;
}

enum fsm_fence async_fence(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (!async_is_unprotected(c)) return fsm_fence_none;
    if (stop_is_gone(w)) return FENCE_F2_CLOSED;
    enum diagnosis_row row = choose_row(w, c->master, c->epoch);
    bool is_refusing = row == DIAGNOSIS_GONE && stop_may_have_lease(w);
    bool is_lost = row == DIAGNOSIS_SILENT || is_refusing || sick_is_due(c, w->in->view, row);
    return is_lost && c->allow_unfenced ? FENCE_UNFENCED : fsm_fence_none;
}

void plan_report_silent(const struct fsm_cluster *cluster, struct text *t)
{
    if (!async_is_unprotected(cluster) || cluster->allow_unfenced) return;
    text_addf(t, "%s may still answer its clients, and cannot be fenced: stop its host, then regent failover %s "
                 "--accept-loss (with allow_unfenced: true in the cluster file neither is needed)",
              cluster->servers[cluster->master].name, cluster->name);
}

/* Of two servers that have received the same. */
static bool opens_sooner(const struct work *w, const struct fsm_finding *found, uint8_t server, uint8_t than)
{
    enum { LAG_MS = 2000 }; /* A busy replica always has a rest to execute. */
    if (series_is_older(w->in->view, than, server)) return false; /* The other one could not follow it. */
    if (position_contains(w->cluster->flavour, found[than].executed, found[than].received)) return false;
    return facts_of(w, than)->backlog.age_ms - facts_of(w, server)->backlog.age_ms >= LAG_MS;
}

uint8_t async_best_received(const struct work *w, const struct fsm_finding found[FSM_SERVERS_MAX], fsm_set among,
                            uint8_t to)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    uint8_t best = to;
    if (choose_unfinished_successor(w) != FSM_SERVER_NONE) return to; /* It may have written already. */
    if (to == choose_indispensable(w)) return to; /* It fetches the rest. */
    for (uint8_t i = 0; best != FSM_SERVER_NONE && i < w->cluster->servers_n; i++) {
        if (i == best || !fsm_set_has(among, i) || choose_problem(w, i) != NULL) continue;
        if (zones_is_preferred(w->cluster, best, i)) continue; /* That one fetches the rest. */
        if (choose_failed_turns_n(w, i) > choose_failed_turns_n(w, best)) continue; /* It could not fetch the rest. */
        const char *its = found[i].received, *most = found[best].received;
        if (!position_contains(flavour, its, most)) continue;
        bool wins_tie = (best != to && series_is_older(w->in->view, i, best)) || opens_sooner(w, found, i, best);
        if (position_contains(flavour, most, its) && !wins_tie) continue;
        MARK(async_other_received_more);
        best = i;
    }
    return best;
}

static bool is_known(const struct fsm_cluster *cluster, const struct view *view, uint8_t m, uint8_t server)
{
    const struct view_observation *o = &view->managers[m].servers[server];
    if (!evidence_heard(view, m) || !o->facts.set || o->ok_age_ms < 0) return false;
    return text_equal(o->facts.identity, cluster->servers[server].identity);
}

/* The newest reading of the server by any manager, however old; NULL: there is none. */
static const struct view_observation *last_read(const struct fsm_cluster *cluster, const struct view *view,
                                                uint8_t server)
{
    const struct view_observation *last = NULL;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (is_known(cluster, view, m, server) && (last == NULL || o->ok_age_ms < last->ok_age_ms)) last = o;
    }
    return last;
}

void async_add_last_seen(const struct work *w, struct fsm_cmd_plan_step *step, struct text *evidence)
{
    uint8_t from = w->plan->from;
    const struct view_observation *seen = last_read(w->cluster, w->in->view, from);
    text_addf(evidence, "%s: %s, ", work_name(w, from),
              step->fence == FENCE_UNFENCED   ? "not fenced, it may still answer clients"
              : fsm_fence_stops(step->fence) ? "stopped"
                                              : "its process is gone");
    if (seen == NULL) {
        text_add(evidence, "no manager knows its last position\n");
        return;
    }
    text_addf(evidence, "last seen at %s, %lld ms ago\n", seen->facts.binlog, (long long)seen->ok_age_ms);
    struct fsm_finding *f = &step->found[from];
    f->set = true;
    (void)TEXT_COPY(f->received, seen->facts.binlog);
    (void)TEXT_COPY(f->executed, seen->facts.binlog);
}

/* --- what a failover now may lose --- */

/* The oldest current reading of the master is the fairest: what it committed later may still be on its way to the
 * replicas. When the master cannot be read any more, the last reading counts. */
static const struct view_observation *master_read(const struct fsm_cluster *cluster, const struct view *view)
{
    const struct view_observation *oldest = NULL;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[cluster->master];
        if (!is_known(cluster, view, m, cluster->master) || !evidence_ok(cluster, o)) continue;
        if (oldest == NULL || o->ok_age_ms > oldest->ok_age_ms) oldest = o;
    }
    return oldest != NULL ? oldest : last_read(cluster, view, cluster->master);
}

static const char *received_by(const struct view_facts *f)
{
    bool has_received = f->channels_n > 0 && f->channels[0].received[0] != '\0';
    return has_received ? f->channels[0].received : f->executed;
}

/* True when its position does not say what a failover would keep: it cannot execute what it has received, or its
 * numbers are those of other transactions than the master's. */
static bool has_diverged(const struct fsm_cluster *c, const struct view_facts *f, const struct view_facts *master)
{
    if (f->channels_n > 0 && passing_applier_problem(f, &f->channels[0]) != NULL) return true;
    for (uint8_t i = 0; traits_of(c)->has_gtid_domains && i < c->servers_n; i++) {
        uint32_t id = c->servers[i].server_id;
        if (i != c->master && position_is_own(c->flavour, received_by(f), master->binlog, id)) return true;
    }
    return false;
}

void plan_possible_loss(const struct fsm_cluster *cluster, const struct view *view, struct plan_loss *loss)
{
    *loss = (struct plan_loss){.server = FSM_SERVER_NONE};
    if (view == NULL || cluster->master >= cluster->servers_n || !has_unproven(cluster)) return;
    loss->is_possible = true;
    const struct view_observation *master = master_read(cluster, view);
    for (uint8_t i = 0; master != NULL && i < cluster->servers_n; i++) {
        const struct view_observation *o = evidence_best(cluster, view, i);
        const struct fsm_server *s = &cluster->servers[i];
        if (i == cluster->master || o == NULL || s->state != SERVER_MEMBER || s->maintenance) continue;
        if (relay_log_has_long_delay(&o->facts.channels[0])) continue; /* Nothing is fetched from it. */
        if (has_diverged(cluster, &o->facts, &master->facts)) continue;
        uint64_t lacks = position_lacks(cluster->flavour, received_by(&o->facts), master->facts.binlog);
        if (loss->server != FSM_SERVER_NONE && lacks >= loss->transactions) continue;
        *loss = (struct plan_loss){true, i, lacks, master->ok_age_ms};
    }
}
