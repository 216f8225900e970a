/* Finds the manager that is nearest to the servers. See the header. PURE. */
#include "plan/nearest.h"

#include <string.h>

#include "lib/base/text.h"
#include "plan/evidence.h"

enum {
    LOOKS_MIN = 10,
    GAIN_MIN_MS = 10, /* And a third of this manager's distance, so that two about equal ones never take turns. */
};

static void follow_managers(struct nearest *n, const struct view *view)
{
    bool is_same = n->managers_n == view->managers_n && n->self == view->self;
    for (uint8_t m = 0; m < view->managers_n; m++) is_same = is_same && n->managers[m].id == view->managers[m].id;
    if (is_same) return;
    memset(n, 0, sizeof *n);
    n->managers_n = view->managers_n;
    n->self = view->self;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        n->managers[m].id = view->managers[m].id;
        (void)TEXT_COPY(n->managers[m].name, view->managers[m].name);
    }
}

void nearest_add(struct nearest *nearest, const struct fsm_cluster *cluster, const struct view *view)
{
    follow_managers(nearest, view);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!evidence_reached(cluster, view, i)) continue;
        bool counts = i == cluster->master || i == cluster->backup;
        nearest->servers_n += counts;
        for (uint8_t m = 0; m < view->managers_n; m++) {
            const struct view_manager *seen = &view->managers[m];
            nearest->managers[m].is_unfit |= !evidence_heard(view, m) || !evidence_ok(cluster, &seen->servers[i]);
            if (counts) nearest->managers[m].sum_ms += seen->servers[i].took_ms - seen->transit_ms;
        }
    }
}

void nearest_end_look(struct nearest *nearest)
{
    if (nearest->servers_n == 0) return;
    for (struct nearest_manager *m = nearest->managers; m < nearest->managers + nearest->managers_n; m++) {
        int64_t mean_ms = m->sum_ms / nearest->servers_n;
        if (nearest->looks_n == 0 || mean_ms < m->least_ms) m->least_ms = mean_ms;
        m->sum_ms = 0;
    }
    nearest->servers_n = 0;
    nearest->looks_n++;
}

bool nearest_is_calm(const struct fsm_cluster *cluster, const struct view *view)
{
    bool has_master = !cluster->paused && cluster->epoch != 0 && cluster->master != FSM_SERVER_NONE;
    return cluster->plan == 0 && (!has_master || evidence_reached(cluster, view, cluster->master));
}

static bool is_among(uint64_t id, const uint64_t *ids, unsigned ids_n)
{
    for (unsigned i = 0; i < ids_n; i++) {
        if (ids[i] == id) return true;
    }
    return false;
}

const struct nearest_manager *nearest_choose(const struct nearest *nearest, const uint64_t *ids, unsigned ids_n)
{
    const struct nearest_manager *own = &nearest->managers[nearest->self], *best = own;
    for (const struct nearest_manager *m = nearest->managers; m < nearest->managers + nearest->managers_n; m++) {
        if (!m->is_unfit && is_among(m->id, ids, ids_n) && m->least_ms < best->least_ms) best = m;
    }
    int64_t gain_ms = own->least_ms - best->least_ms;
    return nearest->looks_n >= LOOKS_MIN && gain_ms >= GAIN_MIN_MS && 3 * gain_ms >= own->least_ms ? best : NULL;
}

static bool reaches_the_same(const struct fsm_cluster *cluster, const struct view *view, uint8_t m)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (evidence_reached(cluster, view, i) && !evidence_ok(cluster, &view->managers[m].servers[i])) return false;
    }
    return true;
}

const struct view_manager *nearest_for_failover(const struct fsm_cluster *cluster, const struct view *view)
{
    if (cluster->paused || cluster->epoch == 0 || cluster->plan != 0) return NULL;
    if (cluster->master >= cluster->servers_n || cluster->backup >= cluster->servers_n) return NULL;
    const struct view_observation *master = evidence_self(view, cluster->master);
    if (!evidence_fails(cluster, master) || !evidence_reached(cluster, view, cluster->backup)) return NULL;
    if (master->failing_ms >= cluster->timeout_ms) return NULL; /* A master that stays away moves it only once. */
    const struct view_manager *best = NULL;
    int64_t best_ms = evidence_self(view, cluster->backup)->far_ms / 2;
    for (uint8_t m = 0; best_ms > 0 && m < view->managers_n; m++) {
        const struct view_manager *other = &view->managers[m];
        int64_t ms = other->servers[cluster->backup].took_ms - other->transit_ms;
        if (m == view->self || !evidence_heard(view, m) || ms >= best_ms) continue;
        if (!evidence_fails(cluster, &other->servers[cluster->master]) || !reaches_the_same(cluster, view, m)) continue;
        best = other;
        best_ms = ms;
    }
    return best;
}
