/* ENLIST: an SQL node becomes a member, or writes a pulse. PURE. N4.
 *
 * A pulse is one row in an NDB table, and so an epoch in the log of every SQL node. A link can only begin behind an
 * epoch, and an idle cluster logs none: without a pulse no reader would ever get past the restart of an SQL node,
 * and a channel that moves would repeat the statements since the last epoch, however long ago they ran. */
#include "fsm/words.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/ndb/ndb.h"
#include "plan/rules/kind.h"

enum { AGAIN_MS = 300, FREE_PULSES = 6, DOUBLINGS_MAX = 9, LATELY_MS = 600000 };

const char *enlist_obstacle(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts)
{
    uint32_t id = cluster->servers[server].server_id;
    uint8_t twin = fsm_server_with_id(cluster, facts->server_id);
    if (facts->server_id == 0 || facts->server_id >= VIEW_NDB_PINNED) return "its server_id is reserved: set another";
    if (twin != FSM_SERVER_NONE && twin != server) return "another SQL node has its server_id: give it one of its own";
    if (id == 0 || id == facts->server_id) return NULL;
    return "its server_id has changed, and other clusters keep their positions under the old one: set that again";
}

static void propose(struct work *w, uint8_t server, const char *verdict)
{
    (void)work_begin(w, PLAN_ENLIST, server, FSM_SERVER_NONE, verdict);
    WORK_WHY(w, "%s: %s", work_name(w, server), words_cause(verdict));
}

/* The servers take turns, so that one that fails keeps no other out. */
bool enlist_begin(struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_ENLIST);
    for (uint8_t n = 1; n <= w->cluster->servers_n; n++) {
        uint8_t i = (uint8_t)(((last != NULL ? last->from : w->cluster->servers_n - 1) + n) % w->cluster->servers_n);
        const struct view_observation *o = ndb_observed(w, w->in->cluster, i);
        if (!evidence_ok(w->cluster, o) || ndb_facts(w, w->in->cluster, i) != NULL) continue;
        if (w->cluster->servers[i].maintenance) continue;
        if (enlist_obstacle(w->cluster, i, &o->facts) != NULL || !work_is_read_since(w, i)) continue;
        if (work_backs_off(w, PLAN_ENLIST)) return false;
        propose(w, i, "new-sql-node");
        return true;
    }
    return false;
}

/* True when a cluster is set up to get its updates, and has no epoch of it, by which it could find them elsewhere. */
static bool is_unknown_downstream(const struct work *w)
{
    ring_set ring = ring_around(w->in->state, w->in->cluster);
    RING_EACH(c, ring) {
        const struct fsm_cluster *to = &w->in->state->clusters[c];
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (ch->linked_s == 0 || !ring_has(ch->route.carries, w->in->cluster)) continue;
            const struct view_facts *sink = ndb_facts(w, c, ndb_sink(to, ch));
            if (sink != NULL && ndb_has(w, sink, w->in->cluster) == 0) return true;
        }
    }
    return false;
}

static const char *find_need(const struct work *w, const struct view_facts *facts)
{
    if (!facts->ndb.has_epoch_in_file) return "no-epoch-logged";
    if (facts->ndb.ends_loose) return "statement-logged";
    bool is_opening = w->cluster->ring.absence == ABSENCE_OPENING;
    if (is_opening && facts->ndb.logged <= ndb_return_due(w->cluster)) return "returns";
    return is_unknown_downstream(w) ? "no-position-downstream" : NULL;
}

static bool pauses(const struct work *w)
{
    unsigned n = 0;
    FOR_EACH_PLAN(w, p) {
        n += p->kind == PLAN_ENLIST && work_since_ms(w, p) < LATELY_MS;
    }
    int64_t since_ms = work_since_ms(w, work_newest_ended(w, PLAN_ENLIST));
    unsigned free_n = FREE_PULSES + w->cluster->servers_n, doublings = n > free_n ? n - free_n : 0;
    return since_ms >= 0 && since_ms < (int64_t)AGAIN_MS << (doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX);
}

bool enlist_begin_pulse(struct work *w)
{
    for (uint8_t i = 0; fsm_cluster_feeds(w->cluster) && i < w->cluster->servers_n; i++) {
        const struct view_facts *facts = ndb_facts(w, w->in->cluster, i);
        const char *need = facts != NULL && facts->ndb.logs && !facts->read_only ? find_need(w, facts) : NULL;
        if (w->cluster->servers[i].maintenance) continue;
        if (need == NULL || pauses(w) || work_backs_off(w, PLAN_ENLIST)) continue;
        int64_t ended_ms = work_ended_ms(w);
        if (ended_ms >= 0 && !evidence_is_after(ndb_observed(w, w->in->cluster, i), ended_ms - AGAIN_MS)) continue;
        propose(w, i, need);
        return true;
    }
    return false;
}

static void step(struct work *w)
{
    uint8_t server = w->plan->from;
    const struct view_reading *reading = work_reading(w, server, VERB_ENLIST);
    bool is_done = work_is_done(w, server, VERB_ENLIST);
    uint32_t id = w->cluster->servers[server].server_id;
    if (is_done && reading->server_id != 0 && (id == 0 || id == reading->server_id)) {
        struct fsm_cmd_plan_step *next = work_advance(w, STEP_DONE);
        (void)TEXT_COPY(next->identity[server], reading->identity);
        next->server_id[server] = reading->server_id;
        return;
    }
    bool is_down = evidence_fails(w->cluster, ndb_observed(w, w->in->cluster, server)) &&
                   ndb_observed(w, w->in->cluster, server)->failing_ms >= w->cluster->timeout_ms;
    if (is_done || is_down || work_has_failed(w, server, VERB_ENLIST) || work_step_ms(w) >= WORK_MYSQL_ENROL_MS) {
        WORK_FAIL(w, failed_on, work_name(w, server),
                  is_done ? "its server_id has changed" : repair_error(w, server, VERB_ENLIST));
        return;
    }
    WORK_WHY(w, "enlisting %s", work_name(w, server));
    struct verb *v = work_ask(w, server, VERB_ENLIST);
    if (v == NULL || v->identity[0] != '\0') return;
    TEXT_FORMAT(v->identity, "%016llx%016llx", (unsigned long long)w->in->random[server][0],
                (unsigned long long)w->in->random[server][1]);
}

const struct plan_kind plan_kind_enlist = {.step = step, .servers = plan_kind_from};
