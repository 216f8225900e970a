/* A cluster that has transactions which a failover of its source has lost: ring.h. PURE. R2.
 *
 * The new master there has used their numbers again. With gtid_ignore_duplicates MariaDB takes a reader that is ahead
 * of it, and silently sends nothing of that domain. Once its numbers have passed the reader's, it refuses it for good.
 * On MySQL only the server that wrote them uses their numbers again. */
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"

/* True when the reader read the master that this failover has replaced, and has got no other source since. So it was
 * away, also if it was not declared lost, as a cluster without readers never is. */
static bool was_left_behind(const struct work *w, const struct work *from, const struct fsm_plan *failover)
{
    bool has_read_it = false;
    for (uint8_t i = 0; i < w->cluster->channels_n; i++) {
        const struct fsm_channel *ch = &w->cluster->channels[i];
        if (!text_equal(ch->spec.from, from->cluster->name)) continue;
        has_read_it |= ch->source.server_id == from->cluster->servers[failover->from].server_id;
        FOR_EACH_PLAN(w, p) {
            if (!link_is_plan_of(p, ch) || p->token < failover->token) continue;
            if (p->link.source.server_id != 0) return false;
            has_read_it = true; /* It has been cut since. */
        }
    }
    return has_read_it;
}

/* True when the reader has been away since before that promotion, and has no more than was undone on its server. */
static bool has_missed(const struct work *w, const struct work *from, const struct fsm_plan *failover,
                       const struct fsm_plan *promotion, const char *has)
{
    const struct fsm_cluster *c = from->cluster;
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, c, promotion->to);
    bool is_lost = w->cluster->ring.absence == ABSENCE_LOST && w->cluster->ring.since <= promotion->token;
    if (!is_lost && !was_left_behind(w, from, failover)) return false;
    if (saved == NULL || saved->id > promotion->token) return false;
    if (overrun_is_of_other_data(c, saved, promotion->target)) return false;
    return !position_is_ahead(c->flavour, has, saved->tail.until, c->servers[promotion->to].server_id);
}

/* A former master that was promoted again has written what is beyond the target of that promotion since. */
static bool may_be_of_later_reign(const struct work *w, const struct work *from, const struct fsm_plan *failover,
                                  uint8_t server, const char *has)
{
    uint32_t id = from->cluster->servers[server].server_id;
    FOR_EACH_PLAN(from, p) {
        if (p->token <= failover->token || !fsm_plan_is_promotion(p) || p->to != server) continue;
        if (failover->from == server && has_missed(w, from, failover, p, has)) continue;
        if (p->target[0] == '\0' || position_is_ahead(from->cluster->flavour, has, p->target, id)) return true;
    }
    return false;
}

/* A candidate that lags far enough also lacks writes of the masters before the one that it replaces. */
static bool was_master_before(const struct work *from, uint8_t server, const struct fsm_plan *failover)
{
    bool was_master = false, is_promoted_again = false;
    FOR_EACH_PLAN(from, p) {
        if (!fsm_plan_is_promotion(p)) continue;
        was_master |= p->token < failover->token && p->from == server;
        is_promoted_again |= p->token > failover->token && p->to == server;
    }
    /* Only that promotion tells the new writes of the present master from its old ones. */
    return was_master && (server != from->cluster->master || is_promoted_again);
}

static bool is_beyond_failover(const struct work *w, const struct work *from, uint8_t server, const char *has)
{
    FOR_EACH_PLAN(from, p) {
        if (p->kind != PLAN_FAILOVER || p->to == server || p->to == p->from) continue;
        if (p->step != STEP_REPOINT && p->step != STEP_DONE) continue; /* It has not replaced the master. */
        if (!position_is_ahead(from->cluster->flavour, has, p->target, from->cluster->servers[server].server_id))
            continue;
        if (p->from != server && !was_master_before(from, server, p)) continue;
        if (may_be_of_later_reign(w, from, p, server, has)) continue;
        if (p->from == server) MARK(ring_reader_beyond_failover);
        else MARK(ring_reader_has_earlier_reign);
        return true;
    }
    return false;
}

/* A replica sends also while the master is not read, and a link that runs is not judged again. So the last reading
 * counts then: a master gets nothing more from its predecessors. NULL: there is none. */
static const struct view_facts *find_master(const struct work *from)
{
    const struct fsm_cluster *c = from->cluster;
    if (c->master == FSM_SERVER_NONE) return NULL;
    if (work_reads(from, c->master)) return facts_of(from, c->master);
    const struct view_facts *last = evidence_last_facts(from->in->view, c->master);
    return last->set && text_equal(last->identity, c->servers[c->master].identity) ? last : NULL;
}

/* The oldest plans go first, unless they were kept, and many clusters share their list. */
static bool are_plans_kept_since(const struct work *from, const struct fsm_salvage *saved)
{
    FOR_EACH_PLAN(from, p) {
        if (p->kind == PLAN_REJOIN && p->token <= saved->id && !p->was_kept) return true;
    }
    return false;
}

/* MySQL: as overrun_find_reuse(), for a reader that was away longer than plans are kept. 'master' may be NULL. */
static uint8_t find_forgotten_reuse(const struct work *w, const struct work *from, const struct view_facts *master,
                                    const char *has)
{
    const struct fsm_state *state = w->in->state;
    enum fsm_flavour flavour = from->cluster->flavour;
    char part[FSM_GTID_SIZE];
    if (!traits_of(from->cluster)->has_gtid_sets || state->salvages_n == 0) return FSM_SERVER_NONE;
    if (!ring_part(state, ring_one(from->in->cluster), has, part)) return FSM_SERVER_NONE;
    for (const struct fsm_salvage *s = state->salvages; s < state->salvages + state->salvages_n; s++) {
        uint8_t author = fsm_server_find(from->cluster, s->server);
        bool was_lost = w->cluster->ring.absence == ABSENCE_LOST && w->cluster->ring.since <= s->id;
        if (!text_equal(s->cluster, from->cluster->name) || author == FSM_SERVER_NONE) continue;
        if (are_plans_kept_since(from, s) || overrun_is_of_other_data(from->cluster, s, has)) continue;
        if (s->tail.doubt[0] != '\0' && !was_lost) continue; /* After a discard the new ones follow at once. */
        if (!overrun_has_gtid_of(from, has, s)) continue;
        if (!position_contains(flavour, s->tail.until, part)) continue; /* The new ones follow a successor's row. */
        if (master != NULL && !overrun_has_gtid_of(from, master->binlog, s)) continue; /* They are still free. */
        MARK(ring_reader_outlasts_plans);
        return author;
    }
    return FSM_SERVER_NONE;
}

/* MySQL: the server of 'from' that has given the GTIDs of lost transactions in 'has' to new ones; or none. */
static uint8_t find_reuse(const struct work *w, const struct work *from, const struct view_facts *master,
                          const char *has)
{
    uint8_t author = overrun_find_reuse(from, has, has);
    if (author != FSM_SERVER_NONE) {
        MARK(ring_reader_has_reused);
        return author;
    }
    author = find_forgotten_reuse(w, from, master, has);
    return author != FSM_SERVER_NONE ? author : overrun_find_old_author_for_reader(from, has);
}

/* MariaDB: as is_beyond_failover(), for a former master that has been removed, so that its server_id is not known. */
static bool is_beyond_by_removed(const struct work *from, const struct view_facts *master, const char *has)
{
    const struct fsm_cluster *c = from->cluster;
    struct gtid_pos pos;
    if (c->removals == 0) return false; /* An unknown author is one of replayed statements then. */
    if (master == NULL || !traits_of(c)->has_gtid_domains || gtid_pos_parse(&pos, has) != 0) return false;
    const struct gtid_domain *last = gtid_pos_last(&pos, master->ring.domain); /* Each cluster has its own. */
    if (last == NULL || fsm_server_with_id(c, last->server) != FSM_SERVER_NONE) return false;
    FOR_EACH_PLAN(from, p) {
        if (p->kind != PLAN_FAILOVER || (p->step != STEP_REPOINT && p->step != STEP_DONE)) continue;
        if (!position_is_ahead(c->flavour, has, p->target, last->server)) continue;
        if (overrun_has_promoted_removed(from, p)) continue;
        MARK(ring_reader_has_tail_of_removed);
        return true;
    }
    return false;
}

/* The name of the server of 'from' whose lost transactions are in 'has'; NULL: there are none. */
static const char *find_lost_author(const struct work *w, const struct work *from, const char *has)
{
    const struct fsm_cluster *c = from->cluster;
    const struct view_facts *master = find_master(from);
    bool is_site = fsm_site_is_in_set(c); /* A standby is compared with the fork, and its tail is undone (G5). */
    uint8_t author = is_site ? FSM_SERVER_NONE : find_reuse(w, from, master, has);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool is_ahead = master != NULL && i != c->master &&
                        position_is_ahead(c->flavour, has, master->binlog, c->servers[i].server_id);
        if (is_ahead || i == author || (!is_site && is_beyond_failover(w, from, i, has))) return c->servers[i].name;
    }
    return !is_site && is_beyond_by_removed(from, master, has) ? "a removed server" : NULL;
}

bool ring_has_lost_tail(const struct work *w, const struct work *from, struct text *t)
{
    const struct fsm_cluster *c = from->cluster;
    char has[FSM_GTID_SIZE];
    if (c->master == FSM_SERVER_NONE) return false;
    ring_received(w->cluster, ring_master(w, w->in->cluster), has);
    const char *author = find_lost_author(w, from, has);
    if (author == NULL) return false;
    if (find_master(from) == NULL) {
        text_addf(t, "%s has transactions of %s that a failover of %s has lost, and could skip new ones: the "
                     "channel waits until the master there answers; see regent status",
                  w->cluster->name, author, c->name);
    } else if (!work_reads(from, c->master)) { /* An old reading is no reason for a rebuild. */
        text_addf(t, "%s has transactions of %s that the master of %s lacked when it was last read, and could skip "
                     "new ones: the channel waits until that master answers; see regent status",
                  w->cluster->name, author, c->name);
    } else {
        text_addf(t, "%s has transactions of %s that the master of %s lacks, and would skip new ones with the "
                     "same numbers: rebuild it from that cluster. ", w->cluster->name, author, c->name);
        ring_add_only_here(w, t);
    }
    return true;
}

/* --- a replica that has more than its own master --- */

static bool has_rejoined_since(const struct work *w, uint8_t server, uint64_t token)
{
    FOR_EACH_PLAN(w, p) {
        if (p->kind == PLAN_REJOIN && p->from == server && p->state == PLAN_STATE_FINISHED && p->token > token)
            return true;
    }
    return false;
}

/* Any other replica has only what its master has had, whatever its position looks like. */
static bool may_have_more_than_master(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        const struct fsm_finding *found = &p->found[server];
        if (p->kind != PLAN_FAILOVER && p->kind != PLAN_ADOPT) continue; /* A switchover leaves nothing behind. */
        if (has_rejoined_since(w, server, p->token)) continue; /* That has compared it with the master. */
        if (p->step != STEP_REPOINT && p->step != STEP_DONE) return true; /* Its candidate may have fetched more. */
        if (p->from == server || !found->set) return true;
        if (!position_contains(w->cluster->flavour, p->target, found->received)) return true;
    }
    return false;
}

static bool has_tail_of(const struct work *w, const struct work *from, const char *has)
{
    for (uint8_t i = 0; i < from->cluster->servers_n; i++) {
        if (is_beyond_failover(w, from, i, has)) return true;
    }
    if (from->in->view != NULL && is_beyond_by_removed(from, find_master(from), has)) return true;
    return overrun_find_reuse(from, has, has) != FSM_SERVER_NONE;
}

/* What w's master had when the replica already had its position; false: that is not known. */
static bool find_position_of_master(const struct work *w, uint8_t server, char has[FSM_GTID_SIZE])
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_observation *m = evidence_asked_last(c, w->in->view, c->master);
    const struct view_facts *last = find_master(w);
    if (m != NULL && evidence_is_after(m, o->facts.unmoved_ms > o->age_ms ? o->facts.unmoved_ms : o->age_ms)) {
        ring_received(c, &m->facts, has);
        return !evidence_is_foreign(c, c->master, &m->facts);
    }
    /* Only one that has missed the promotion has got nothing since. A head writes no row that would show that. */
    if (o->facts.reigns_denied || fsm_site_stays_closed(c) || filter_has_reign(&o->facts, c->epoch)) return false;
    if (last != NULL && filter_has_reign(last, c->epoch)) {
        ring_received(c, last, has);
        return true;
    }
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_FAILOVER || p->epoch != c->epoch || p->to != c->master) continue;
        return text_copy(has, FSM_GTID_SIZE, p->target);
    }
    return false;
}

/* A replica that executes nothing, or lacks the row of the reign, may still have received more since the master was
 * read. */
static bool is_relay_log_comparable(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_observation *m = evidence_asked_last(w->cluster, w->in->view, w->cluster->master);
    return evidence_feed(w->cluster, &o->facts) == NULL || (m != NULL && evidence_is_after(m, o->age_ms));
}

bool ring_would_keep_lost_tail(const struct work *w, uint8_t server, const char *has)
{
    ring_set sources = ring_upstream(w->in->state, w->in->cluster);
    char masters[FSM_GTID_SIZE];
    if (w->cluster->master == FSM_SERVER_NONE) return false;
    RING_EACH(i, sources) {
        const struct plan_input in = {.state = w->in->state, .cluster = i, .view = w->in->others[i]};
        const struct work from = {.in = &in, .cluster = &in.state->clusters[i]};
        if (i == w->in->cluster || fsm_site_is_in_set(from.cluster)) continue; /* Sites are compared with the fork. */
        if (!has_tail_of(w, &from, has) || !find_position_of_master(w, server, masters)) continue;
        if (has_tail_of(w, &from, masters)) continue; /* The whole cluster is cut off then, and still needs replicas. */
        MARK(ring_replica_has_lost_tail);
        return true;
    }
    return false;
}

bool ring_replica_has_lost_tail(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    char has[FSM_GTID_SIZE];
    if (c->master == FSM_SERVER_NONE || server == c->master || !facts_of(w, server)->set) return false;
    if (ring_is_empty(ring_upstream(w->in->state, w->in->cluster))) return false;
    if (!may_have_more_than_master(w, server)) return false;
    ring_executed(c, facts_of(w, server), has);
    if (is_relay_log_comparable(w, server)) (void)position_add(c->flavour, has, choose_received(w, server));
    return ring_would_keep_lost_tail(w, server, has);
}

/* --- a replica that has what its cluster's source would discard --- */

static bool may_have_unsent(const struct work *reader, uint8_t server, uint8_t author, const char *kept)
{
    const struct fsm_cluster *c = reader->cluster;
    const struct view_facts *f = facts_of(reader, server);
    char has[FSM_GTID_SIZE], part[FSM_GTID_SIZE];
    if (c->servers[server].state == SERVER_NEW) return false; /* It is compared with its master first. */
    if (!work_reads(reader, server)) {
        f = evidence_last_facts(reader->in->view, server);
        if (!filter_has_reign(f, c->epoch)) return may_have_more_than_master(reader, server);
    }
    ring_executed(c, f, has);
    if (!position_add(c->flavour, has, choose_received(reader, server))) return true;
    return !ring_part(reader->in->state, ring_one(author), has, part) || !position_contains(c->flavour, kept, part);
}

const struct fsm_server *ring_find_holder(const struct work *w, const char *kept)
{
    RING_EACH(c, ring_downstream(w->in->state, w->in->cluster)) {
        struct ring_other room;
        const struct work *reader = ring_other(w, c, &room);
        if (reader == NULL || c == w->in->cluster) continue;
        for (uint8_t i = 0; i < reader->cluster->servers_n; i++) {
            if (i == reader->cluster->master) continue; /* ring_sent() counts what that has. */
            if (may_have_unsent(reader, i, w->in->cluster, kept)) return &reader->cluster->servers[i];
        }
    }
    return NULL;
}
