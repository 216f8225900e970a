/* Replicas that are ahead of their master, and their quarantine. See ahead.h. PURE.
 *
 * Happy path: no replica is ahead. Failure mode: a busy replica always seems ahead of a master that was read before it.
 * So a reading of the master counts only if it was requested after the replica had answered. Another manager's reading
 * of the replica may be younger than it seems, so only the leader's own reading counts. */
#include "plan/rules/ahead.h"

#include "lib/base/mark.h"
#include "model/position.h"
#include "model/words.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/ring.h"

/* The newest reading of the master; NULL when it cannot be read, is another server, or is closed. */
static const struct view_observation *open_master(const struct work *w)
{
    uint8_t master = w->cluster->master;
    const struct view_observation *m = evidence_asked_last(w->cluster, w->in->view, master);
    bool is_usable = m != NULL && !m->facts.read_only && !evidence_is_foreign(w->cluster, master, &m->facts);
    return is_usable ? m : NULL;
}

/* MariaDB: after a reset its binary log has no domain to compare until the next write. */
static bool is_ahead(enum fsm_flavour flavour, const char *position, const struct view_facts *master)
{
    if (master->binlog[0] == '\0' && master->binlog_on) return position_has_own(flavour, position, "", master);
    return position_is_ahead_of(flavour, position, master);
}

/* G5: true when 'position' has more of a former primary site than the master, which gets nothing from there any more.
 * With gtid_ignore_duplicates MariaDB lets such a replica follow. On MySQL those transactions are errant. */
static bool is_beyond_site(const struct work *w, const char *position, const struct view_facts *master)
{
    const struct fsm_cluster *c = w->cluster;
    char masters[FSM_GTID_SIZE];
    struct gtid_pos pos;
    if (!traits_of(c)->has_gtid_domains || c->last_forked == 0) return false;
    if (fsm_site_stays_closed(c) || c->channels_n > 0 || master->outside_n > 0) return false; /* They may still come. */
    if (gtid_pos_parse(&pos, position) != 0) return false;
    ring_executed(c, master, masters);
    for (const struct gtid_domain *d = pos.d; d < pos.d + pos.n; d++) {
        if (fsm_server_with_id(c, d->server) != FSM_SERVER_NONE) continue; /* A tail, or an errant transaction. */
        if (position_is_ahead(c->flavour, position, masters, d->server)) return true;
    }
    return false;
}

/* True when only the order of two probes lets it seem ahead: the master has its position in the probe before. */
static bool is_only_read_later(const struct work *w, uint8_t server, const struct view_observation *master)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_earlier *e = evidence_earlier(w->cluster, w->in->view, server, 0, INT64_MAX);
    if (e == NULL || o->facts.channels_n != 1 || evidence_is_after(master, o->age_ms)) return false;
    return e->received[0] != '\0' && !is_ahead(w->cluster->flavour, e->received, &master->facts);
}

bool ahead_seems(const struct work *w, uint8_t server)
{
    const struct view_observation *master = open_master(w), *o = evidence_self(w->in->view, server);
    if (master == NULL || server == w->cluster->master || !evidence_reached(w->cluster, w->in->view, server))
        return false;
    const struct view_channel *ch = evidence_channel_from(w->cluster, &o->facts, w->cluster->master);
    if (ch == NULL || evidence_is_foreign(w->cluster, server, &o->facts)) return false;
    enum fsm_flavour flavour = w->cluster->flavour;
    if (o->facts.outside_n == 0 && is_beyond_site(w, ch->received, &master->facts)) return true;
    if (!is_ahead(flavour, ch->received, &master->facts) || is_only_read_later(w, server, master)) return false;
    /* On MySQL the replica itself may have used a number of the master. */
    return !errant_is_in(w, ch->received) || is_ahead(flavour, ch->retrieved, &master->facts);
}

bool ahead_of_master(const struct work *w, uint8_t server)
{
    if (!ahead_seems(w, server)) return false;
    const struct view_observation *master = open_master(w), *o = evidence_self(w->in->view, server);
    if (evidence_is_after(master, o->age_ms)) return true;
    /* The two may always be probed at the same moments. Then an earlier answer with the same position counts. */
    if (!evidence_is_after(master, o->facts.unmoved_ms) || errant_is_in(w, o->facts.executed)) return false;
    if (is_beyond_site(w, o->facts.executed, &master->facts)) return true;
    return is_ahead(w->cluster->flavour, o->facts.executed, &master->facts);
}

static void set_aside_beyond_site(struct work *w, uint8_t server)
{
    MARK(ahead_of_new_primary);
    struct text reason = work_set_state(w, server, SERVER_QUARANTINED);
    WORK_SAY(w, &reason, ahead_of_master);
    WORK_WHY(w, "%s has transactions of a former primary site that were lost: it no longer acknowledges commits, and "
                "is not promoted", work_name(w, server));
}

/* R2: once it has replicated past the tail, no position shows it any more. */
static bool set_aside_with_lost_tail(struct work *w, uint8_t server)
{
    if (!work_may_touch(w, server) || !work_reads(w, server) || !ring_replica_has_lost_tail(w, server)) return false;
    MARK(ahead_by_lost_tail_of_ring);
    struct text reason = work_set_state(w, server, SERVER_QUARANTINED);
    WORK_SAY(w, &reason, ahead_of_master);
    WORK_WHY(w, "%s has transactions that another cluster has lost: it no longer acknowledges commits, and is not "
                "promoted", work_name(w, server));
    return true;
}

bool ahead_set_aside(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (set_aside_with_lost_tail(w, i)) return true;
        if (s->state != SERVER_MEMBER || !ahead_of_master(w, i)) continue;
        if (is_beyond_site(w, choose_received(w, i), &open_master(w)->facts)) {
            set_aside_beyond_site(w, i);
            return true;
        }
        MARK(ahead_sets_aside);
        const char *master = work_name(w, w->cluster->master);
        const char *reset = words_for(words_speaker(w->cluster, w->in->view, w->cluster->master), WORD_RESET_BINLOGS);
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        WORK_SAY(w, &reason, ahead_of_log, master, reset, w->cluster->name, s->name);
        WORK_WHY(w, "%s is ahead of %s, whose binary log was reset: it no longer acknowledges commits, and is not "
                    "promoted", s->name,
                 master);
        return true;
    }
    return false;
}
