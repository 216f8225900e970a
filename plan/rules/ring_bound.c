/* The most that a dead reader has got, so that no failover of its source has to wait for it: ring.h. PURE. R2.
 *
 * A receiver ends with its server, and only a plan LINK starts it again, which clears the bound first. So the reader
 * has no more than the source's master has at any later moment. A reader that is merely silent may still receive. */
#include "fsm/fencing.h"
#include "fsm/site.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/ring.h"

/* Between the first refusal and the reading of the master: a server closes its port before its receivers end. */
enum { ENDING_MS = 500 };

/* Its receiver was started by hand, or for lack of skip_slave_start; or the server runs where it cannot be read. */
static bool may_receive(const struct work *w, uint8_t reader, const struct fsm_channel *channel)
{
    const struct view_facts *sink = ring_master(w, reader);
    if (sink == NULL) return ring_master_unheard_ms(w, reader) == 0;
    const struct view_channel *link = ring_link(sink, channel);
    return link != NULL && link->io != VIEW_IO_NO;
}

/* The agent lifts a lease that was dropped only when it hears of that. */
static bool may_have_lease(const struct fsm_cluster *cluster)
{
    if (cluster->lease.token == 0 || cluster->lease.epoch != cluster->epoch) return false;
    if (fsm_lease_phase(cluster) == fsm_lease_phase_none) MARK(ring_reader_had_lease);
    return true;
}

static bool can_bound(const struct work *w, uint8_t reader)
{
    const struct fsm_cluster *to = &w->in->state->clusters[reader];
    const struct fsm_plan *plan = fsm_plan_running(w->in->state, reader);
    if (!ring_master_is_gone(w, reader)) return false;
    if (may_have_lease(to)) return false; /* Its expiry refuses connections, and stops no outbound one. */
    if (fsm_site_is_same_set(to, w->cluster)) return false; /* No failover waits for a standby. */
    if (plan != NULL && plan->kind == PLAN_LINK) return false; /* It may start the receiver in this epoch. */
    if (fsm_awaits_confirmation(to)) return false; /* Its servers may replicate as soon as they start. */
    if (!follow_has_master(w)) return false; /* A restarted or replaced master may lack what was sent. */
    const struct view_observation *sink = evidence_self(w->in->others[reader], to->master);
    int64_t refused_ms = sink->age_ms + sink->refused_span_ms, unheard_ms = ring_master_unheard_ms(w, reader);
    int64_t gone_ms = (unheard_ms < refused_ms ? unheard_ms : refused_ms) - ENDING_MS;
    return gone_ms > 0 && evidence_is_after(evidence_self(w->in->view, w->cluster->master), gone_ms);
}

bool ring_note_bound(struct work *w)
{
    ring_set readers = ring_readers(w->in->state, w->in->cluster);
    if (w->in->state->version < FSM_VERSION_RING_NOTES) return false;
    RING_EACH(c, readers) {
        const struct fsm_cluster *to = &w->in->state->clusters[c];
        const struct view_facts *master = ring_master(w, w->in->cluster);
        if (master == NULL || master->binlog[0] == '\0') return false;
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            bool has_bound = ch->at_most[0] != '\0';
            if (!text_equal(ch->source.cluster, w->cluster->name)) continue;
            if (has_bound ? !may_receive(w, c, ch) : !can_bound(w, c)) continue;
            struct fsm_cmd_ring *command = ring_propose(w, RING_ACT_BOUND, to);
            (void)TEXT_COPY(command->name, ch->spec.name);
            (void)TEXT_COPY(command->position, has_bound ? "" : master->binlog);
            command->channel_epoch = ch->epoch;
            WORK_WHY(w, "recording how much channel %s can have got", ch->spec.name);
            return true;
        }
    }
    return false;
}

bool ring_is_bounded(const struct work *w, uint8_t reader, const struct fsm_channel *channel, const char *position)
{
    char own[FSM_GTID_SIZE];
    if (channel->at_most[0] == '\0' || !text_equal(channel->source.cluster, w->cluster->name)) return false;
    if (may_receive(w, reader, channel)) return false;
    return ring_own_part(w, channel->at_most, position, own) && position_contains(w->cluster->flavour, position, own);
}
