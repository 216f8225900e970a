/* Questions about a head: head.h. PURE. */
#include "plan/rules/head.h"

#include <string.h>

#include "fsm/fork.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/ring.h"
#include "plan/standby.h"

enum {
    READ_MS = 1800000, /* For a head to read its relay log. Each attempt begins at its start. */
    APPLY_MS = 30000,  /* Its applier continues after the plan, and may wait for one that replaces an acker. */
    NEXT_MS = 1000,    /* For the next verb to begin. */
};

static bool has_executed(const struct work *w, const struct view_facts *head, const char *position)
{
    char all[FSM_GTID_SIZE];
    ring_executed(w->cluster, head, all);
    (void)position_add(w->cluster->flavour, all, head->executed); /* The binary log of a copy lacks idle domains. */
    return position_contains(w->cluster->flavour, all, position);
}

bool head_has(const struct work *w, const char *position)
{
    return has_executed(w, facts_of(w, w->cluster->master), position);
}

bool head_has_due(const struct work *w, const char *position)
{
    return position_contains(w->cluster->flavour, position, w->cluster->site.due);
}

bool head_would_lack_due(const struct work *w, const char *target)
{
    return w->cluster->site.stage == SITE_OPENING && !w->plan->accept_loss && !head_has_due(w, target);
}

bool head_lacks_source(const struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    return channel != NULL && ring_master(w, ring_place(w->in->state, channel->spec.from)) == NULL;
}

bool head_is_alone(const struct work *w)
{
    if (!fsm_site_stays_closed(w->cluster)) return false;
    const struct fsm_cluster *primary = fsm_site_primary(w->in->state, w->cluster);
    return (primary != NULL && primary->site.stage != fsm_site_stage_none) || head_lacks_source(w);
}

static bool has_forgotten(const struct work *w, const struct view_channel *link)
{
    return traits_of(w->cluster)->start_discards_relay_log && link->io == VIEW_IO_NO && link->received[0] == '\0';
}

const struct view_channel *head_forgotten_link(const struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    const struct view_channel *link = channel != NULL ? ring_link(facts_of(w, w->cluster->master), channel) : NULL;
    return link != NULL && has_forgotten(w, link) ? link : NULL;
}

/* The site of w's set that the link is pointed at, and its server. That need not be the committed source. Where the
 * server was removed: the site that the cluster reads now, or RING_NONE. */
static uint8_t find_source(const struct work *w, const struct view_channel *link, uint8_t *server)
{
    const struct fsm_state *state = w->in->state;
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    for (const struct fsm_cluster *c = state->clusters; c < state->clusters + fsm_places_end(state); c++) {
        if (!c->used || !fsm_site_is_same_set(w->cluster, c)) continue;
        for (*server = 0; *server < c->servers_n; ++*server) {
            if (!evidence_address(c->servers[*server].address, host, &port)) continue;
            if (link->source_port == port && text_equal(link->source_host, host)) return fsm_cluster_index(state, c);
        }
    }
    *server = FSM_SERVER_NONE;
    return channel != NULL ? ring_place(state, channel->spec.from) : RING_NONE;
}

/* True when the leader reads a server of that site which has what the link has received: its master, the sender, or
 * one whose position shows it. */
static bool is_at_source(const struct work *w, const struct view_channel *link)
{
    struct ring_other room;
    uint8_t sender;
    const struct work *from = ring_other(w, find_source(w, link, &sender), &room);
    for (uint8_t i = 0; from != NULL && i < from->cluster->servers_n; i++) {
        if (!work_reads(from, i)) continue;
        if (i == from->cluster->master || i == sender) return true;
        if (link->received[0] == '\0') continue;
        if (position_contains(w->cluster->flavour, facts_of(from, i)->binlog, link->received)) return true;
    }
    return false;
}

/* After a site failover the new primary opens without asking the former one for more. */
static bool is_passed_over(const struct work *w, uint8_t place)
{
    if (place == RING_NONE || w->cluster->site.stage != SITE_CATCHING_UP) return false;
    const struct fsm_cluster *source = &w->in->state->clusters[place];
    return text_equal(source->name, w->cluster->site.former) && source->site.failover != 0;
}

/* True when a successor of the head would get again what the link has received. */
static bool would_come_again(const struct work *w, const struct view_channel *link)
{
    uint8_t sender;
    return is_at_source(w, link) && !is_passed_over(w, find_source(w, link, &sender));
}

static bool has_received(const struct work *w, uint8_t server, const char *position)
{
    if (!work_may_touch(w, server) || !work_reads(w, server)) return false;
    return position_contains(w->cluster->flavour, choose_received(w, server), position);
}

static bool has_replica_with(const struct work *w, const char *position)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i != w->cluster->master && has_received(w, i, position)) return true;
    }
    return false;
}

/* True when a new primary waits for transactions of this standby that none of its replicas has. */
static bool is_only_donor(const struct work *w)
{
    const struct fsm_cluster *primary = fsm_site_primary(w->in->state, w->cluster);
    if (primary->site.stage != SITE_CATCHING_UP) return false;
    const struct fsm_channel *channel = fsm_site_channel(primary);
    if (channel == NULL || !text_equal(channel->spec.from, w->cluster->name)) return false;
    if (text_equal(primary->site.former, w->cluster->name) || has_replica_with(w, primary->site.due)) return false;
    const struct view_facts *its_head = ring_master(w, fsm_cluster_index(w->in->state, primary));
    if (its_head != NULL && has_executed(w, its_head, primary->site.due)) return false;
    MARK(head_is_only_donor);
    return true;
}

bool head_has_last_copy(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_channel *channel = fsm_site_channel(c);
    bool is_new_primary = c->site.stage == SITE_CATCHING_UP; /* Its channel may name a donor that lacks them too. */
    if (fsm_site_is_standby(c) && is_only_donor(w)) return true;
    if (!is_new_primary && (!fsm_site_is_standby(c) || !head_lacks_source(w))) return false;
    if (fsm_is_forked(c)) return false; /* G5: its primary has gone on without those writes. */
    const struct view_facts *head = evidence_last_facts(w->in->view, c->master);
    if (!head->set) return head_lacks_source(w) || is_passed_over(w, ring_place(w->in->state, c->site.former));
    const struct view_channel *link = channel != NULL ? ring_link(head, channel) : NULL;
    if (link == NULL || would_come_again(w, link)) return false;
    if (has_forgotten(w, link)) return true;
    if (has_executed(w, head, link->received)) return false; /* What it has executed is saved on its return. */
    for (uint8_t i = 0; i < c->servers_n; i++) {
        char all[FSM_GTID_SIZE];
        if (!work_may_touch(w, i) || !work_reads(w, i)) continue;
        ring_executed(c, head, all);
        (void)position_add(c->flavour, all, choose_received(w, i));
        if (position_contains(c->flavour, all, link->received)) return false; /* It has passed them on since. */
    }
    return true;
}

bool head_can_reach_due(const struct work *w, struct text *t)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->site.stage == fsm_site_stage_none) return true;
    if (c->site.stage == SITE_CATCHING_UP && !head_lacks_source(w)) return true;
    if (has_replica_with(w, c->site.due)) return true;
    if (has_received(w, c->master, c->site.due)) return true; /* It continues, or its successor fetches from it. */
    text_addf(t, "no replica has all transactions of the former primary site: bring back %s (last resort: regent "
                 "failover %s --accept-loss)", work_name(w, c->master), c->name);
    return false;
}

/* --- a relay log that MariaDB would discard (G4) --- */

static const struct view_channel *find_stranded(const struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    uint8_t sender;
    if (channel == NULL || !traits_of(w->cluster)->start_discards_relay_log) return NULL;
    const struct view_channel *link = ring_link(facts_of(w, w->cluster->master), channel);
    if (link == NULL || link->io != VIEW_IO_NO) return NULL;
    if (link->received[0] != '\0' && (link->applier || head_has(w, link->received))) return NULL;
    if (fsm_site_is_standby(w->cluster)) return is_at_source(w, link) ? NULL : link;
    /* A new primary site has only its present source to ask. Without GTID mode an earlier attempt has begun. */
    bool has_same_source = find_source(w, link, &sender) == ring_place(w->in->state, channel->spec.from);
    return link->gtid && has_same_source && !head_lacks_source(w) && would_come_again(w, link) ? NULL : link;
}

const struct view_channel *standby_stranded_link(const struct plan_input *in)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    return work_reads(&w, w.cluster->master) ? find_stranded(&w) : NULL;
}

/* Of the last verb that this step has asked of the head; NULL: there is none. */
static const struct verb_outcome *find_outcome(const struct work *w)
{
    enum verb_kind kind = w->in->outcomes[w->cluster->master].kind;
    return kind != VERB_none ? work_outcome(w, w->cluster->master, kind) : NULL;
}

static bool is_salvage_due(const struct work *w, const struct fsm_channel *channel)
{
    const struct verb_outcome *o = find_outcome(w);
    if (o == NULL) return find_stranded(w) != NULL;
    if (o->kind != VERB_SALVAGE || o->state == VERB_STATE_DONE) return false;
    /* A link that is being connected looks stranded for a moment. The verb refuses one whose IO thread runs. */
    const struct view_channel *link = ring_link(facts_of(w, w->cluster->master), channel);
    return o->state == VERB_STATE_RUNNING || link == NULL || link->io == VIEW_IO_NO;
}

bool head_salvages_link(struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    if (channel == NULL || !is_salvage_due(w, channel)) return false;
    MARK(head_salvages_link);
    struct verb *v = work_ask(w, w->cluster->master, VERB_SALVAGE);
    work_wait_for(w, w->cluster->master, VERB_SALVAGE);
    if (v == NULL) return true;
    ring_link_name(channel->spec.name, v->link);
    v->deadline_ms = READ_MS;
    return true;
}

bool head_needs_time(const struct work *w)
{
    if (w->cluster->site.stage != SITE_CATCHING_UP || w->plan->step != STEP_REVOKE) return false;
    const struct verb_outcome *o = find_outcome(w);
    if (o == NULL || !work_reads(w, w->cluster->master)) return false;
    bool is_first_try = o->state == VERB_STATE_RUNNING && o->attempts <= 1;
    if (o->kind != VERB_SALVAGE) return is_first_try;
    if (o->state == VERB_STATE_DONE) return o->age_ms < NEXT_MS;
    const struct view_channel *link = find_stranded(w);
    return work_step_ms(w) < APPLY_MS || (is_first_try && link != NULL && !link->applier);
}

/* --- the relay log of a former head (S5) --- */

/* The last cluster of a set is in none, once the lost site is removed. */
static bool is_of_site(const struct fsm_cluster *c, const struct view_channel *link)
{
    char prefix[FSM_NAME_SIZE];
    if (fsm_site_is_in_set(c)) return !text_equal(link->name, VIEW_TAIL_LINK);
    ring_link_name("site-", prefix);
    return c->channels_n == 0 && strncmp(link->name, prefix, strlen(prefix)) == 0;
}

/* True when a lossless site could not open without its former head. */
static bool is_needed_as_acker(const struct fsm_cluster *c)
{
    unsigned replicas_n = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) replicas_n += i != c->master && c->servers[i].state == SERVER_MEMBER;
    return c->durability == DURABILITY_LOSSLESS && replicas_n < fsm_acks(c->acks_n);
}

/* Only an operator replaces a head that was seen with the last copy. */
static bool was_replaced_by_operator(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->kind == PLAN_FAILOVER && p->from == server && (last == NULL || p->token > last->token)) last = p;
    }
    return last != NULL && last->by_operator;
}

static bool may_have_backlog(const struct work *w, uint8_t server, const struct view_channel *link)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_fork *fork = &c->servers[server].fork;
    char known[FSM_GTID_SIZE];
    if (link->received[0] == '\0') {
        /* Every restarted MariaDB looks like this, so that alone keeps no site closed. */
        if (is_needed_as_acker(c) && !was_replaced_by_operator(w, server)) return false;
        return traits_of(c)->start_discards_relay_log && link->io == VIEW_IO_NO;
    }
    ring_executed(c, facts_of(w, server), known);
    bool is_forked = fork->stage != fsm_fork_stage_none, has_opened = !fsm_site_stays_closed(c);
    if (is_forked || has_opened) (void)position_add(c->flavour, known, is_forked ? fork->at : c->site.due);
    if (position_contains(c->flavour, known, link->received)) return false;
    /* G5: beyond that position its successor has other transactions under these numbers. */
    return is_forked || has_opened || !head_has(w, link->received);
}

const struct view_channel *standby_kept_link(const struct plan_input *in, uint8_t server)
{
    const struct work *w = &(struct work){.in = in, .cluster = &in->state->clusters[in->cluster]};
    if (w->cluster->master == FSM_SERVER_NONE || server == w->cluster->master) return NULL;
    if (w->cluster->servers[server].state != SERVER_QUARANTINED || !work_reads(w, server)) return NULL;
    const struct view_channel *link = view_first_link(facts_of(w, server));
    if (link == NULL) return NULL;
    if (!is_of_site(w->cluster, link)) return ring_find_kept_link(w, server);
    if (!may_have_backlog(w, server, link) || is_at_source(w, link)) return NULL;
    MARK(former_head_keeps_link);
    return link;
}
