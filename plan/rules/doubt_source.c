/* Servers that replicate wrong data without an error of their own: doubt.h. PURE. S9.
 *
 * A replica logs what it has executed, under the master's GTIDs. So a server that reads it gets the same rows and the
 * same position, and nothing on that server shows the fault. */
#include "fsm/filters.h"
#include "fsm/kind.h"
#include "model/position.h"
#include "plan/binlog.h"
#include "plan/doubt.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/ring.h"

bool doubt_is_read_lately(const struct work *w, uint8_t server)
{
    enum { LATELY_MS = 10000 };
    const struct view_observation *o = evidence_self(w->in->view, server);
    return o->facts.set && o->ok_age_ms <= LATELY_MS;
}

static bool is_quarantined_for(const struct fsm_server *s, enum phrase reason)
{
    return s->state == SERVER_QUARANTINED && phrase_has(s->reason, reason);
}

/* Its binary log lacks those rows also after the cause is gone. */
static const char *find_gap(const struct work *w, uint8_t source)
{
    const struct fsm_server *s = &w->cluster->servers[source];
    if (binlog_has_failed(w->in->view, source) || is_quarantined_for(s, PHRASE_binlog_failed)) {
        return "the binary log of its source has failed";
    }
    if (filter_problem(w, source) != NULL) return "its source has a filter or a skip setting";
    return is_quarantined_for(s, PHRASE_leaves_data_out) ? "its source has had a filter or a skip setting" : NULL;
}

/* A filter may have been set after the reader has stopped, or have been harmless while its source was the master. */
static const char *find_fault(const struct work *w, uint8_t source, bool is_receiving, bool counts_errant)
{
    const struct fsm_server *s = &w->cluster->servers[source];
    const struct view_facts *f = facts_of(w, source);
    if (source == w->cluster->master || !doubt_is_read_lately(w, source) || f->channels_n == 0) return NULL;
    bool is_judged = fsm_server_is_errant(s) && s->is_judged;
    if (position_has_hole(f)) return "the workers of its source have skipped a transaction";
    if (is_judged && position_may_have_hole(f)) return "the workers of its source may have skipped a transaction";
    if (is_receiving && find_gap(w, source) != NULL) return find_gap(w, source);
    return is_judged && counts_errant ? "its source has errant transactions that may change rows" : NULL;
}

/* No plan judges a head, and all of its site has what it has. */
static const char *find_fault_of_link(const struct work *w, const struct view_facts *head,
                                      const struct view_channel *link)
{
    if (position_may_have_hole_in(head, link)) return "its workers may have skipped a transaction";
    bool is_filtered = head->filters[0] != '\0' || !fsm_filters_allow(w->cluster->filters, link->filters);
    return is_filtered ? "it leaves data out by a filter or a skip setting" : NULL;
}

static const char *find_fault_of_head(const struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    if (!fsm_site_is_standby(w->cluster) || channel == NULL) return NULL;
    const struct view_facts *head = facts_of(w, w->cluster->master);
    const struct view_channel *link = doubt_is_read_lately(w, w->cluster->master) ? ring_link(head, channel) : NULL;
    const char *fault = link != NULL ? find_fault_of_link(w, head, link) : NULL;
    if (fault != NULL) return fault;
    struct ring_other room;
    const struct work *there = ring_primary_site(w, &room);
    if (there == NULL || !text_equal(channel->source.cluster, there->cluster->name)) return NULL;
    if (binlog_has_failed(there->in->view, there->cluster->master)) return "the primary site's binary log has failed";
    uint8_t source = fsm_server_with_id(there->cluster, channel->source.server_id);
    bool is_receiving = link != NULL && link->io != VIEW_IO_NO;
    return source != FSM_SERVER_NONE ? find_fault(there, source, is_receiving, true) : NULL;
}

const char *doubt_source_problem(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (traits_of(w->cluster)->has_sql_nodes || w->cluster->epoch == 0) return NULL;
    if (server == w->cluster->master) return find_fault_of_head(w);
    if (binlog_has_failed(w->in->view, w->cluster->master)) return "the binary log of the master has failed";
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_channel *ch = i != w->cluster->master ? evidence_channel_from(w->cluster, f, i) : NULL;
        if (ch == NULL) continue;
        /* Its own position shows errant transactions, except those in another domain of MariaDB. Without a proof it
         * may do so only while their author is read. */
        const struct fsm_reign *reign = fsm_reign_current(w->cluster);
        bool is_shown = reign != NULL && reign->lossless && choose_is_errant(w, f->executed);
        bool may_be_hidden = traits_of(w->cluster)->has_gtid_domains && !is_shown;
        bool is_receiving = doubt_is_read_lately(w, server) && ch->io != VIEW_IO_NO;
        const char *fault = find_fault(w, i, is_receiving, may_be_hidden);
        if (fault != NULL) return fault;
    }
    return NULL;
}
