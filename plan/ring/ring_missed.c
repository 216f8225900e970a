/* What the other clusters wrote while one was lost, and whether it gets that: ring.h. PURE. R4.
 *
 * Its applications may have gone on in any cluster of the ring, also in one that it is not declared to read. */
#include <inttypes.h>

#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/rules/ring.h"

/* Applications move before the verdict. So a position counts only if it has not changed since the lost master last
 * answered. */
void ring_find_before(const struct work *w, char before[FSM_GTID_SIZE])
{
    const struct view_observation *lost = ring_master_seen(w, w->in->cluster);
    ring_set others = ring_others(w->in->state, w->in->cluster);
    char part[FSM_GTID_SIZE];
    if (lost == NULL || w->in->state->version < FSM_VERSION_RING_NOTES) return;
    RING_EACH(c, others) {
        const struct view_observation *o = ring_master_seen(w, c);
        if (o == NULL || o->ok_age_ms + o->facts.ring.quiet_ms < lost->ok_age_ms) continue;
        if (ring_part(w->in->state, ring_one(c), o->facts.binlog, part))
            (void)position_add(w->cluster->flavour, before, part);
    }
}

static ring_set find_survivors(const struct work *w)
{
    ring_set others = ring_others(w->in->state, w->in->cluster), survivors = RING_EMPTY;
    RING_EACH(c, others) {
        if (fsm_cluster_feeds(&w->in->state->clusters[c])) ring_add(&survivors, c);
    }
    return survivors;
}

/* Adds the transactions of 'authors' that any survivor has. */
static void add_written(const struct work *w, ring_set authors, char written[FSM_GTID_SIZE])
{
    ring_set survivors = find_survivors(w);
    char part[FSM_GTID_SIZE];
    RING_EACH(c, survivors) {
        const struct view_facts *master = ring_master(w, c);
        if (master != NULL && ring_part(w->in->state, authors, master->binlog, part))
            (void)position_add(w->cluster->flavour, written, part);
    }
}

void ring_find_due(const struct work *w, char due[FSM_GTID_SIZE])
{
    add_written(w, ring_upstream(w->in->state, w->in->cluster), due);
}

/* For a cluster that is out of the ring too: true when it took writes for longer, and no survivor has them. */
static bool has_outlived(const struct work *w, uint8_t other)
{
    const struct fsm_ring *its = &w->in->state->clusters[other].ring;
    if (its->is_open) return true;
    return its->since > w->cluster->ring.since &&
           !ring_overlap(ring_downstream(w->in->state, other), find_survivors(w));
}

static bool would_miss(const struct work *w, uint8_t other, struct text *t)
{
    const struct fsm_cluster *its = &w->in->state->clusters[other];
    const char *name = w->cluster->name;
    char written[FSM_GTID_SIZE] = "", has[FSM_GTID_SIZE];
    if (!fsm_cluster_feeds(its) && has_outlived(w, other)) {
        text_addf(t, "%s is out of the ring too, and took writes for longer than %s: return it first", its->name, name);
        return true;
    }
    if (fsm_cluster_feeds(its) && ring_master(w, other) == NULL) {
        text_addf(t, "what %s wrote meanwhile is not known: bring its master back", its->name);
        return true;
    }
    if (ring_has(ring_upstream(w->in->state, w->in->cluster), other)) return false;
    add_written(w, ring_one(other), written);
    ring_executed(w->cluster, ring_master(w, w->in->cluster), has);
    (void)position_add(its->flavour, has, w->cluster->ring.before);
    uint64_t missed_n = position_lacks(its->flavour, has, written);
    if (missed_n == 0) return false;
    text_addf(t, "%s wrote up to %" PRIu64 " transactions meanwhile, and no channel brings them to %s: declare one "
                 "from %s to %s with regent channel add", its->name, missed_n, name, its->name, name);
    return true;
}

bool ring_would_miss(const struct work *w, struct text *t)
{
    ring_set others = ring_others(w->in->state, w->in->cluster);
    RING_EACH(c, others) {
        if (would_miss(w, c, t)) return true;
    }
    return false;
}

/* An author that was lost since then returns only after a cluster that takes writes (has_outlived). */
static bool returns_later(const struct work *w, uint8_t author)
{
    return w->cluster->ring.is_open && w->in->state->clusters[author].ring.absence == ABSENCE_LOST;
}

uint8_t ring_find_awaited(const struct work *w)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    ring_set others = ring_others(w->in->state, w->in->cluster);
    char has[FSM_GTID_SIZE], due[FSM_GTID_SIZE];
    ring_executed(w->cluster, ring_master(w, w->in->cluster), has);
    RING_EACH(c, others) {
        const struct view_facts *author = ring_master(w, c);
        if (!ring_part(w->in->state, ring_one(c), w->cluster->ring.due, due)) return c;
        /* A failover there may have dropped some of it. */
        if (author != NULL) (void)position_intersect(flavour, due, author->binlog);
        if (position_contains(flavour, has, due)) continue;
        if (!returns_later(w, c)) return c;
        MARK(ring_author_returns_later);
    }
    return RING_NONE;
}
