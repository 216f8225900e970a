/* Former masters that have skipped their own transactions: skipped.h. PURE.
 *
 * Happy path: a replica lacks only what is still on its way. Failure mode: with replicate_same_server_id, which no
 * statement shows, it does get them. So they count as skipped only when its receiver has passed them. */
#include "plan/rules/skipped.h"

#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"

static bool was_replaced(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (p->kind == PLAN_FAILOVER && p->from == server && p->to != server) return true;
    }
    if (!overrun_has_lost_earlier_reign(w, server, UINT64_MAX)) return false;
    MARK(skipped_suspects_earlier_master);
    return true;
}

/* A rebuild gives a server a new UUID, so one that no server has any more may have been its own. */
static bool lacks_own(const struct work *w, uint8_t server, const char *received, const char *sent)
{
    const struct fsm_state *state = w->in->state;
    char retired[FSM_GTID_SIZE];
    if (position_contains(w->cluster->flavour, received, sent)) return false;
    if (position_has_own(w->cluster->flavour, sent, received, facts_of(w, server))) return true;
    if (w->cluster->channels_n == 0) return false; /* The state has no UUIDs then, so all would look retired. */
    return ring_rest(state, ring_around(state, w->in->cluster), sent, retired) &&
           !position_contains(w->cluster->flavour, received, retired);
}

/* A source sends its log in order: a receiver with a transaction that came after this reading has passed all of it. */
static bool has_later(const struct work *w, const struct view_channel *ch, const struct view_facts *source)
{
    return position_has_own(w->cluster->flavour, ch->retrieved, source->binlog, facts_of(w, w->cluster->master));
}

/* A source sends heartbeats only at the end of its log. */
static bool is_at_end(const struct work *w, uint8_t server, const struct view_channel *ch, uint8_t source)
{
    int64_t heard_within_ms = ch->idle_ms + evidence_fresh_ms(w->cluster);
    if (ch->idle_ms < 0 || facts_of(w, server)->unfed_ms < heard_within_ms) return false; /* That was no heartbeat. */
    return facts_of(w, source)->unmoved_ms >= heard_within_ms;
}

static bool has_skipped(const struct work *w, uint8_t server, uint8_t source)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, server), source);
    if (ch == NULL || ch->io != VIEW_IO_YES || !work_reads(w, source)) return false;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[source];
        if (!evidence_heard(w->in->view, m) || !evidence_ok(w->cluster, o)) continue;
        if (!lacks_own(w, server, ch->received, o->facts.executed)) continue;
        if (has_later(w, ch, &o->facts)) return true;
        if (m == w->in->view->self && is_at_end(w, server, ch, source)) return true;
    }
    return false;
}

static bool is_suspect(const struct work *w, uint8_t server)
{
    if (server == w->cluster->master || !work_may_touch(w, server) || !work_reads_replica(w, server)) return false;
    return was_replaced(w, server) && work_is_read_since(w, server);
}

bool skipped_set_aside(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (!traits_of(c)->has_gtid_sets || fsm_site_is_in_set(c)) return false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (!is_suspect(w, i)) continue;
        bool has_backup = c->backup < c->servers_n && c->backup != i;
        if (!has_skipped(w, i, c->master) && !(has_backup && has_skipped(w, i, c->backup))) continue;
        MARK(skipped_sets_aside);
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        WORK_SAY(w, &reason, skipped_own);
        WORK_WHY(w, "%s has skipped transactions with its own server_id: it is not promoted", work_name(w, i));
        return true;
    }
    return false;
}
