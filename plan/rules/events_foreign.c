/* Scheduled events that came through a channel, and belong to another cluster: events.h. PURE. R5.
 *
 * On a replica they are parked just like those of its own master. Their originator does not suffice to tell them apart:
 * that server may have been removed, and loading a dump overwrites it. So the log has their names, and the originator
 * only covers an event that is newer than the last probe. */
#include <inttypes.h>
#include <string.h>

#include "fsm/site.h"
#include "plan/evidence.h"
#include "plan/outside.h"
#include "plan/rules/events.h"
#include "plan/rules/ring.h"

static_assert(VIEW_EVENT_KEYS_MAX * sizeof("1A2B3C4D") <= FSM_EVENT_KEYS_SIZE, "all keys of a server fit the state");

static bool set_has(const char *set, uint32_t key)
{
    char name[sizeof("1A2B3C4D")];
    TEXT_FORMAT(name, "%" PRIX32, key);
    size_t len = strlen(name);
    for (const char *at = set; *at != '\0'; at++) {
        bool is_first = at == set || at[-1] == ',';
        if (is_first && strncmp(at, name, len) == 0 && (at[len] == ',' || at[len] == '\0')) return true;
    }
    return false;
}

static bool is_on(const struct view_events *events, uint32_t key)
{
    for (uint32_t i = 0; events->has_keys && i < events->on_n; i++) {
        if (events->keys[i] == key) return true;
    }
    return false;
}

/* The sites of one set have the same events. */
static ring_set without_own_sites(const struct work *w, ring_set clusters)
{
    ring_set rest = RING_EMPTY;
    RING_EACH(c, clusters) {
        if (!fsm_site_is_same_set(w->cluster, &w->in->state->clusters[c])) ring_add(&rest, c);
    }
    return rest;
}

enum upstream_copy { COPY_NONE, COPY_DISABLED, COPY_ENABLED };

/* An old reading will do: a cluster that is down keeps its events. */
static enum upstream_copy find_upstream_copy(const struct work *w, uint32_t key)
{
    ring_set owners = without_own_sites(w, ring_upstream(w->in->state, w->in->cluster));
    enum upstream_copy copy = COPY_NONE;
    RING_EACH(c, owners) {
        const struct view_observation *master = ring_master_seen(w, c);
        if (master == NULL) continue;
        if (is_on(&master->facts.events, key)) return COPY_ENABLED;
        if (set_has(master->facts.events.off, key)) copy = COPY_DISABLED;
    }
    return copy;
}

/* Its source is not known, and may own any parked event. */
static bool has_undeclared_link(const struct work *w)
{
    return w->cluster->master != FSM_SERVER_NONE &&
           outside_find_undeclared(w->cluster, facts_of(w, w->cluster->master)) != NULL;
}

/* Writes the keys of the master's parked events that belong to others, and returns their number. */
static uint32_t list_foreign(const struct work *w, char keys[FSM_EVENT_KEYS_SIZE])
{
    const struct view_events *events = &facts_of(w, w->cluster->master)->events;
    struct text t = text_on(keys, FSM_EVENT_KEYS_SIZE);
    uint32_t n = 0;
    for (uint32_t i = 0; events->has_keys && i < events->parked_n; i++) {
        uint32_t key = events->keys[events->on_n + i];
        bool is_known = set_has(w->cluster->foreign_events, key) || find_upstream_copy(w, key) != COPY_NONE;
        if (!is_known && !has_undeclared_link(w)) continue;
        text_addf(&t, "%s%" PRIX32, n++ > 0 ? "," : "", key);
    }
    return n;
}

bool events_would_start(const struct work *w, uint32_t parked_n)
{
    char keys[FSM_EVENT_KEYS_SIZE];
    if (parked_n == 0 || fsm_site_stays_closed(w->cluster)) return false;
    if (w->in->state->version < FSM_VERSION_RING_NOTES) return true; /* The log cannot name those of others. */
    return parked_n > list_foreign(w, keys);
}

uint32_t events_count_idle(const struct work *w, uint32_t parked_n)
{
    char keys[FSM_EVENT_KEYS_SIZE];
    if (parked_n == 0 || fsm_site_stays_closed(w->cluster)) return 0;
    const struct view_events *events = &facts_of(w, w->cluster->master)->events;
    /* Without their names, advice to enable them might run the events of another cluster twice. */
    if (w->cluster->channels_n > 0 && !events->has_keys) return 0;
    uint32_t elsewhere_n = list_foreign(w, keys);
    /* A disabled copy keeps an event parked, but does not show whose it is. */
    for (uint32_t i = 0; events->has_keys && i < events->parked_n; i++)
        elsewhere_n -= find_upstream_copy(w, events->keys[events->on_n + i]) == COPY_DISABLED;
    return parked_n > elsewhere_n ? parked_n - elsewhere_n : 0;
}

uint32_t events_count_shared(const struct view_events *a, const struct view_events *b)
{
    uint32_t n = 0;
    for (uint32_t i = 0; a->has_keys && i < a->on_n; i++) n += is_on(b, a->keys[i]);
    return n;
}

bool events_note_foreign(struct work *w)
{
    char keys[FSM_EVENT_KEYS_SIZE] = "";
    if (w->in->state->version < FSM_VERSION_RING_NOTES) return false;
    if (w->cluster->channels_n == 0 && w->cluster->foreign_events[0] == '\0' && !has_undeclared_link(w)) return false;
    /* A reader that has become a standby forgets them: it runs them when it is the primary. */
    if (!fsm_site_stays_closed(w->cluster)) {
        const struct view_facts *master = ring_master(w, w->in->cluster);
        if (master == NULL || !master->events.has_keys) return false;
        /* Its own events may be parked too. */
        if (master->read_only || !work_is_read_since(w, w->cluster->master)) return false;
        (void)list_foreign(w, keys);
    }
    if (text_equal(keys, w->cluster->foreign_events)) return false;
    (void)TEXT_COPY(ring_propose(w, RING_ACT_EVENTS, w->cluster)->foreign_events, keys);
    WORK_WHY(w, "recording which scheduled events belong to other clusters");
    return true;
}

void events_exclude_foreign(const struct work *w, struct verb *verb)
{
    struct text ids = TEXT_ON(verb->foreign_ids);
    ring_set owners = without_own_sites(w, ring_others(w->in->state, w->in->cluster));
    (void)TEXT_COPY(verb->foreign_events, w->cluster->foreign_events);
    RING_EACH(c, owners) {
        const struct fsm_cluster *owner = &w->in->state->clusters[c];
        for (uint8_t i = 0; i < owner->servers_n && ids.len + sizeof(",4294967295") < sizeof(verb->foreign_ids); i++)
            text_addf(&ids, "%s%" PRIu32, ids.len > 0 ? "," : "", owner->servers[i].server_id);
    }
}
