/* Chooses the source of a channel, and compares it with what is: ring.h. PURE. R1, R3.
 *
 * First the cluster: the declared one; while that is lost, a survivor that has more of its updates and would not send
 * them otherwise; then the detour. Then the server of that cluster. A source that still fits is kept. */
#include "fsm/fork.h"
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/advice.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/due/link_lag.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/head.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"
#include "plan/standby.h"

struct choosing {
    const struct work *w;
    const struct fsm_channel *channel;
    const struct view_facts *master; /* Of w's cluster. */
    const struct view_channel *link; /* NULL: it has none. */
    struct link_choice *choice;
    struct text problem;
    const char *cause; /* The verdict when a source is unfit; else NULL. */
};

/* --- the cluster --- */

/* The survivor that has most updates of 'lost' which this cluster neither has nor gets; RING_NONE: there is none. */
static uint8_t find_donor(const struct choosing *c, uint8_t lost, ring_set reaching)
{
    const struct fsm_state *state = c->w->in->state;
    ring_set ring = ring_without(ring_around(state, lost), c->w->in->cluster);
    char has[FSM_GTID_SIZE], its[FSM_GTID_SIZE], part[FSM_GTID_SIZE];
    uint8_t donor = RING_NONE;
    uint64_t most = 0;
    ring_received(c->w->cluster, c->master, has);
    for (unsigned pass = 0; pass < 2; pass++) {
        RING_EACH(i, ring) {
            bool is_due = fsm_cluster_feeds(&state->clusters[i]) && ring_has(reaching, i) == (pass == 0);
            const struct view_facts *f = is_due ? ring_master(c->w, i) : NULL;
            if (f == NULL) continue;
            ring_executed(&state->clusters[i], f, its);
            if (!ring_part(state, ring_one(lost), its, part)) continue;
            if (pass == 0) (void)position_add(c->w->cluster->flavour, has, part); /* That comes by itself. */
            uint64_t n = position_lacks(c->w->cluster->flavour, has, part);
            donor = n > most ? i : donor;
            most = n > most ? n : most;
        }
    }
    return donor;
}

static bool may_catch_up(struct choosing *c, const struct fsm_cluster *lost, uint8_t donor)
{
    const struct fsm_cluster *from = &c->w->in->state->clusters[donor];
    char has[FSM_GTID_SIZE];
    ring_executed(c->w->cluster, c->master, has);
    ring_executed(from, ring_master(c->w, donor), c->choice->until);
    if (ring_want(c->w->in->state, c->w->in->cluster, has, c->choice->until) || lost->ring.may_mix) return true;
    c->choice->until[0] = '\0';
    text_addf(&c->problem, "%s has updates of %s that %s lacks, but also others that %s is not declared to get, and "
                           "MySQL sends all or none: to take all, regent channel heal %s --anyway",
              from->name, lost->name, c->w->cluster->name, c->w->cluster->name, lost->name);
    return false;
}

static uint8_t choose_cluster(struct choosing *c)
{
    const struct fsm_state *state = c->w->in->state;
    uint8_t own = c->w->in->cluster, from = ring_place(state, c->channel->spec.from);
    struct ring_routes routes;
    ring_route(state, c->w->in->cluster, &routes);
    uint8_t routed = routes.feeders[own][c->channel - c->w->cluster->channels];
    if (routed == from || c->channel->is_leaving || !fsm_cluster_reads(c->w->cluster)) return routed;
    uint8_t donor = find_donor(c, from, ring_reaching(&routes, own));
    return donor != RING_NONE && may_catch_up(c, &state->clusters[from], donor) ? donor : routed;
}

/* --- the server --- */

static bool is_in_service(const struct work *f, uint8_t server)
{
    if (server >= f->cluster->servers_n) return false;
    const struct fsm_server *s = &f->cluster->servers[server];
    return s->state == SERVER_MEMBER && !s->maintenance && (server == f->cluster->master || !fsm_server_steps_down(s));
}

/* R2, MariaDB: the tail of an old master has the number of an unfinished failover's test write. If a reader got it,
 * the next failover would have to keep both, and no candidate could. In a proven reign no client has received OK for
 * that tail. In any other the failover has given it up, and it is sent only if that master is opened again. */
static bool withholds_tail(const struct work *f, const struct view_facts *master)
{
    const struct fsm_cluster *c = f->cluster;
    const struct fsm_reign *reign = fsm_reign_current(c);
    if (!traits_of(c)->has_gtid_domains || fsm_site_is_in_set(c)) return false; /* G5: a standby is forked instead. */
    if (reign == NULL) return false;
    if (!reign->lossless && !master->read_only) return false; /* Its commits need no acker. */
    if (reign->lossless && master->source_clients > 0 && master->wait_sessions == 0) return false; /* It works again. */
    FOR_EACH_PLAN(f, p) {
        if (p->kind != PLAN_FAILOVER || p->epoch <= c->epoch || p->from == p->to) continue;
        if (p->step != STEP_ESTABLISH && p->step != STEP_OPEN) continue;
        if (reign->lossless && !proof_is_still_fenced(f, p)) continue;
        if (!reign->lossless) MARK(link_awaits_failover_of_closed_master);
        MARK(link_awaits_next_failover);
        return true;
    }
    return false;
}

static bool can_send(const struct work *f, uint8_t server)
{
    if (!is_in_service(f, server) || !work_reads(f, server)) return false;
    const struct view_facts *facts = &evidence_self(f->in->view, server)->facts;
    const struct view_channel *feed = evidence_feed(f->cluster, facts);
    if (!facts->log_replica_updates) return false;
    if (ring_replica_has_lost_tail(f, server)) return false; /* R2: it would pass that on. */
    if (server == f->cluster->master) return !withholds_tail(f, facts);
    return feed != NULL && feed->io == VIEW_IO_YES && feed->applier;
}

/* A stopped receiver is left to the repairs of its cluster. But only an operator starts an applier again, or what was
 * stopped by hand. */
static bool keeps_sending(const struct work *f, uint8_t server)
{
    if (!is_in_service(f, server)) return false;
    if (server == f->cluster->master) return true;
    const struct view_channel *feed = evidence_feed(f->cluster, &evidence_self(f->in->view, server)->facts);
    bool is_halted = feed != NULL && !feed->applier && (feed->sql_errno != 0 || feed->io == VIEW_IO_YES);
    is_halted |= feed != NULL && feed->io == VIEW_IO_NO && f->cluster->servers[server].stopped != fsm_thread_none;
    return !repair_is_lost(f, server) && !(is_halted && f->cluster->plan == 0);
}

/* It still acknowledges, so the master takes writes that it does not pass on. Regent itself ends a short stop. */
static bool has_stopped_applier(const struct work *f, uint8_t acker)
{
    const struct view_channel *feed = work_reads(f, acker) ? evidence_feed(f->cluster, facts_of(f, acker)) : NULL;
    if (feed == NULL || feed->io != VIEW_IO_YES || feed->applier || f->cluster->plan != 0) return false;
    if (link_source_lags(f, acker)) return true;
    MARK(standby_bears_short_stop_of_acker);
    return false;
}

/* 'now': the present source, if it is of this cluster. FSM_SERVER_NONE: no server can send at the moment.
 * 'is_caught_up': the reader has executed its relay log, so a move does not leave it without a source for long. */
static uint8_t choose_server(const struct work *f, const char *declared, uint8_t now, bool is_caught_up)
{
    const struct fsm_cluster *from = f->cluster;
    uint8_t named = text_equal(declared, FSM_SOURCE_MASTER) ? from->master : fsm_server_find(from, declared);
    fsm_set ackers = fsm_reign_awaited(from, fsm_reign_current(from));
    bool may_read_master = ackers == 0 && fsm_durability_now(from) != DURABILITY_LOSSLESS;
    if (may_read_master && named == FSM_SERVER_NONE) named = from->master;
    if ((named == now && keeps_sending(f, now)) || can_send(f, named)) return named;
    if (named == from->master) return FSM_SERVER_NONE;
    if (fsm_set_has(ackers, now) && keeps_sending(f, now)) return now;
    if (fsm_set_has(ackers, from->backup) && can_send(f, from->backup)) return from->backup;
    for (uint8_t i = 0; i < from->servers_n; i++) {
        if (fsm_set_has(ackers, i) && can_send(f, i)) return i;
    }
    if (!can_send(f, from->master)) return FSM_SERVER_NONE;
    bool may_move = fsm_site_is_in_set(from) && (is_caught_up || now == from->master);
    if (may_move && work_select(f, ackers, has_stopped_applier) != 0) { /* G5, as for one that lags. */
        MARK(standby_passes_stopped_acker);
        return from->master;
    }
    /* Only a new primary site reads a standby, and no client can write until it has all that the head has. */
    if (!may_read_master && fsm_site_is_standby(from)) MARK(donor_head_stands_in_for_acker);
    return may_read_master || fsm_site_is_standby(from) ? from->master : FSM_SERVER_NONE;
}

static uint8_t replace_if_unfit(struct choosing *c, const struct work *f, uint8_t now, uint8_t best)
{
    fsm_set senders = 0;
    for (uint8_t i = 0; i < f->cluster->servers_n; i++) {
        if (can_send(f, i)) senders |= FSM_BIT(i);
    }
    uint8_t server = now != FSM_SERVER_NONE ? link_find_stand_in(c->w, c->channel, f, best, senders) : best;
    if (now != FSM_SERVER_NONE && link_is_stuck(c->w, c->channel)) c->cause = LINK_SOURCE_REFUSES;
    if (server != best) return server;
    server = link_avoid_lag(c->w, f, now, best, senders);
    if (server != best && server != now) c->cause = link_is_cut_off(c->w) ? LINK_SOURCE_SILENT : LINK_SOURCE_LAGS;
    return server;
}

static bool was_candidate(const struct fsm_plan *plan, uint8_t server)
{
    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) {
        if (plan->ended_reigns[i].master == server && server != plan->from) return true;
    }
    return false;
}

bool collect_awaits(const struct fsm_state *state, const struct fsm_cluster *from, const struct fsm_channel *channel)
{
    const struct fsm_plan *plan = fsm_plan_find(state, from->plan);
    if (plan == NULL || plan->kind != PLAN_FAILOVER || !fsm_plan_holds_reigns(plan)) return false;
    if (!text_equal(channel->source.cluster, from->name)) return false;
    uint8_t source = fsm_server_with_id(from, channel->source.server_id);
    /* MariaDB: an old master that continues would use the number of an earlier candidate's test write again. */
    if (plan->from == plan->to)
        return traits_of(from)->has_gtid_domains && was_candidate(plan, source) && !plan->found[source].set;
    if (source == FSM_SERVER_NONE || !plan->found[source].set) return true;
    if (fsm_set_has(plan->crashed, source)) { /* It may have lost what it had passed on. */
        MARK(collect_awaits_reader_of_crashed);
        return true;
    }
    /* The finding of an old master that was not closed is only its last reading, and its links continue in any case. */
    return source == plan->from || !position_contains(from->flavour, plan->target, plan->found[source].received);
}

static bool is_drained(const struct choosing *c)
{
    char executed[FSM_GTID_SIZE];
    ring_executed(c->w->cluster, c->master, executed);
    return c->link == NULL || position_contains(c->w->cluster->flavour, executed, c->link->received);
}

static bool is_receiving(const struct choosing *c)
{
    return c->link != NULL && c->link->io == VIEW_IO_YES;
}

/* A reader with a lost tail must leave its old source too, which may be master again and use the same numbers. */
static bool may_cut_for_tail(const struct choosing *c, const struct work *f)
{
    if (fsm_site_is_in_set(c->w->cluster)) return false; /* A standby is compared with the fork instead (G5). */
    if (!is_receiving(c)) return true;
    return f->cluster->plan == 0 && work_is_read_since(f, f->cluster->master); /* An old reading misleads. */
}

/* A replica may answer before its master, which would show a lost tail. A link that runs is not judged again. */
static bool awaits_first_probe(const struct work *f)
{
    return f->cluster->master != FSM_SERVER_NONE && evidence_is_untried(evidence_self(f->in->view, f->cluster->master));
}

static void choose_source(struct choosing *c)
{
    const struct fsm_source *now = &c->channel->source;
    struct ring_other room;
    uint8_t cluster = choose_cluster(c);
    const struct work *f = ring_other(c->w, cluster, &room);
    if (fsm_is_forked(c->w->cluster)) {
        text_addf(&c->problem, "%s may have transactions that the primary site lacks: see regent status",
                  c->w->cluster->name);
        return;
    }
    if (cluster == RING_NONE) return;
    const struct fsm_cluster *from = &c->w->in->state->clusters[cluster];
    const struct fsm_plan *plan = fsm_plan_find(c->w->in->state, from->plan);
    uint8_t server = text_equal(now->cluster, from->name) ? fsm_server_with_id(from, now->server_id) : FSM_SERVER_NONE;
    if (fsm_site_is_same_set(from, c->w->cluster) && from->site.stage != fsm_site_stage_none) return; /* Not open. */
    if (collect_awaits(c->w->in->state, from, c->channel)) return;
    bool is_settled = f != NULL && (plan == NULL || !fsm_plan_moves_master(plan) || plan->step == STEP_REPOINT);
    bool is_declared =
        text_equal(c->channel->spec.from, from->name) || text_equal(c->channel->spec.source, FSM_SOURCE_MASTER);
    /* An acker that refuses has no claim to stay: with several, the search for a stand-in would go round in circles. */
    bool is_refused = c->link != NULL && passing_source_refuses(c->link->io_errno);
    uint8_t kept = is_refused && f != NULL && can_send(f, server) ? FSM_SERVER_NONE : server;
    const char *declared = is_declared ? c->channel->spec.source : "";
    uint8_t best = is_settled ? choose_server(f, declared, kept, is_drained(c)) : FSM_SERVER_NONE;
    if (best != FSM_SERVER_NONE) best = replace_if_unfit(c, f, server, best);
    bool goes_on = best == server && (fsm_site_is_in_set(c->w->cluster) || is_receiving(c));
    bool has_tail = best != FSM_SERVER_NONE && !goes_on && ring_has_lost_tail(c->w, f, &c->problem);
    if (best != FSM_SERVER_NONE && !has_tail && !awaits_first_probe(f)) server = best;
    else if (has_tail && may_cut_for_tail(c, f)) server = FSM_SERVER_NONE;
    else if (server != FSM_SERVER_NONE && from->servers[server].state != SERVER_MEMBER) server = FSM_SERVER_NONE;
    /* The present source stays while no other can send, and a stopped link to it would be started again. */
    if (f != NULL && server == from->master && !is_receiving(c) && withholds_tail(f, facts_of(f, server))) {
        MARK(link_leaves_master_with_tail);
        server = FSM_SERVER_NONE;
    }
    if (best == FSM_SERVER_NONE && is_settled)
        text_addf(&c->problem, "no server of %s can send now: see regent status", from->name);
    if (server == FSM_SERVER_NONE) return;
    c->choice->cluster = cluster;
    c->choice->server = server;
}

/* --- what is to be done --- */

/* True when the relay log has nothing of a lost cluster that no survivor has executed. */
static bool may_refetch(const struct choosing *c)
{
    const struct fsm_state *state = c->w->in->state;
    ring_set ring = ring_around(state, c->w->in->cluster), lost = RING_EMPTY;
    char known[FSM_GTID_SIZE] = "", its[FSM_GTID_SIZE];
    if (c->link == NULL) return true;
    RING_EACH(i, ring) {
        const struct fsm_cluster *cluster = &state->clusters[i];
        if (!fsm_cluster_feeds(cluster) && !cluster->ring.may_drop && i != c->w->in->cluster) ring_add(&lost, i);
        const struct view_facts *f = ring_has(lost, i) ? NULL : ring_master(c->w, i);
        if (f != NULL) ring_executed(cluster, f, its);
        if (f != NULL) (void)position_add(cluster->flavour, known, its);
    }
    return ring_is_empty(lost) ||
           (ring_part(state, lost, c->link->received, its) && position_contains(c->w->cluster->flavour, known, its));
}

static const char *find_lost(const struct choosing *c)
{
    const struct fsm_state *state = c->w->in->state;
    ring_set upstream = ring_upstream(state, c->w->in->cluster);
    const struct fsm_cluster *from = fsm_cluster_find(state, c->channel->spec.from);
    RING_EACH(i, upstream) {
        if (fsm_cluster_feeds(from)) from = &state->clusters[i];
    }
    return from->name;
}

/* True while the link must stay as it is, because its relay log has the last copy of a lost cluster's updates. MariaDB
 * discards that log when a thread starts while both are stopped, and an applier may stop at any transaction. So there
 * even the receiver runs until all is executed. */
static bool keeps_last_copy(struct choosing *c)
{
    const struct view_channel *link = c->link;
    bool start_discards = traits_of(c->w->cluster)->start_discards_relay_log;
    if (c->choice->may_refetch || is_drained(c)) return false;
    if (link->applier || (!start_discards && link->sql_errno == 0)) return start_discards && link->io != VIEW_IO_NO;
    text_addf(&c->problem, "its relay log on %s has the last copy of updates of %s, and its SQL thread is stopped "
                           "(error %u): ", work_name(c->w, c->w->cluster->master), find_lost(c), link->sql_errno);
    if (start_discards && link->io == VIEW_IO_NO) {
        text_add(&c->problem, "do not start it, which would discard that log; save the log with mariadb-binlog, then");
    } else {
        text_addf(&c->problem, "remove the cause (docs/operate/channels.md, \"Conflicts\") and start the SQL thread of "
                               "'%s'; do not stop its IO thread. To give those updates up:", link->name);
    }
    text_addf(&c->problem, " regent channel heal %s --accept-loss", find_lost(c));
    return start_discards && link->io != VIEW_IO_NO;
}

/* As in ring_has_lost_tail(), for a head that has used numbers of its primary's domain. */
static bool would_skip_as_head(const struct choosing *c)
{
    const struct view_facts *source = ring_master(c->w, c->choice->cluster);
    char own[FSM_GTID_SIZE];
    if (!c->master->ring.ignores_duplicates || !standby_was_written_to(c->w->in, own)) return false;
    return source == NULL || source->ring.domain == c->master->ring.domain;
}

/* The relay log of a restarted head may have the last copy, and the source could not send it again. */
static bool would_discard_unread(const struct choosing *c)
{
    struct ring_other room;
    if (head_forgotten_link(c->w) == NULL || !head_lacks_source(c->w)) return false;
    const struct work *source = ring_other(c->w, c->choice->cluster, &room);
    return source == NULL || !work_reads(source, c->choice->server);
}

/* False while the relay log has to be executed first. */
static bool can_point(struct choosing *c)
{
    const struct view_channel *link = c->link;
    if (fsm_site_stays_closed(c->w->cluster) && !c->master->read_only) return false; /* It is closed first. */
    if (head_lacks_source(c->w) && !is_drained(c)) return false; /* Its relay log may be the last copy. */
    if (would_discard_unread(c)) return false;
    if (would_skip_as_head(c)) {
        text_addf(&c->problem, "%s was written to, and would skip transactions of its primary site with the same "
                               "numbers: see regent status", c->w->cluster->name);
        return false;
    }
    if (fsm_site_is_standby(c->w->cluster) && !c->master->log_replica_updates) { /* A master needed none. */
        text_addf(&c->problem, "the replicas of %s would get nothing: %s", work_name(c->w, c->w->cluster->master),
                  ADVICE(c->master, "restart it with ", ADVICE_LOG_UPDATES, " = 1"));
        return false;
    }
    bool may_get_twice = !fsm_site_is_in_set(c->w->cluster);
    if (may_get_twice && traits_of(c->w->cluster)->has_gtid_domains && !c->master->ring.ignores_duplicates) {
        text_addf(&c->problem, "gtid_ignore_duplicates is off on %s: see regent channel check",
                  work_name(c->w, c->w->cluster->master));
        return false;
    }
    if (is_drained(c) || link->io != VIEW_IO_NO) return true;
    if (link->applier) return false;
    return c->choice->may_refetch || (!traits_of(c->w->cluster)->start_discards_relay_log && link->sql_errno == 0);
}

/* A plan LINK stops the link first, and so does a switchover, which drops it. One that fails may leave it stopped. */
static const struct fsm_plan *find_failed_plan(const struct choosing *c)
{
    enum { LATELY_MS = 600000 }; /* Later, a stop is more likely an operator's. */
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(c->w, p) {
        bool has_linked = link_is_plan_of(p, c->channel);
        bool has_unlinked = p->kind == PLAN_SWITCHOVER && p->step_at[STEP_PREPARE].us != 0;
        if (p->from != c->w->cluster->master || (!has_linked && !has_unlinked)) continue;
        if (newest == NULL || p->token > newest->token) newest = p;
    }
    if (newest == NULL || newest->state == PLAN_STATE_FINISHED) return NULL;
    if (newest->kind == PLAN_LINK && newest->state == PLAN_STATE_RUNNING) return NULL;
    if (newest->state != PLAN_STATE_RUNNING && work_since_ms(c->w, newest) >= LATELY_MS) return NULL;
    if (newest->kind == PLAN_LINK) MARK(link_left_by_link);
    else MARK(link_left_by_switchover);
    return newest;
}

/* A link that still runs is set up again too, once. Else that plan would explain a stop by an operator. */
static bool is_to_renew(const struct choosing *c)
{
    if (c->link->io != VIEW_IO_YES || !c->link->applier || c->w->cluster->paused) return false;
    if (!is_drained(c)) return false; /* It would receive nothing until its backlog is applied. */
    const struct fsm_plan *failed = find_failed_plan(c);
    if (failed == NULL || text_equal(failed->verdict, "retry")) return false;
    MARK(link_outlives_failed_plan);
    return true;
}

/* For a link whose source is the committed one. What an operator has stopped stays so, and so does an applier that has
 * met a conflict. */
static const char *judge_link(const struct choosing *c)
{
    const struct view_channel *link = c->link;
    if (link == NULL) return "link-missing";
    const struct fsm_cluster *from = &c->w->in->state->clusters[c->choice->cluster];
    if (!link_is_at(link, &from->servers[c->choice->server])) return "source-changed";
    if (c->channel->linked_s != c->master->started_s && (link->io == VIEW_IO_NO || c->channel->linked_s == 0)) {
        /* A plan that has closed the master may have killed the applier within a transaction. */
        bool is_killed = c->channel->linked_s == 0 && passing_is_killed(link->sql_errno);
        return link->sql_errno == 0 || is_killed ? "link-stopped" : NULL;
    }
    if (link->sql_errno != 0) return NULL;
    bool is_refused =
        link->io != VIEW_IO_YES && link->io_errno != 0 && (link->io == VIEW_IO_NO || link->io_errno / 1000 != 2);
    if (is_refused) return "receiver-failed";
    if (link->io == VIEW_IO_NO && find_failed_plan(c) != NULL) return "link-stopped";
    if (is_to_renew(c)) return "retry";
    /* MariaDB stops at the end of a catch-up, and the donor may have got more since. */
    bool has_paused = link->io == VIEW_IO_NO && !text_equal(c->channel->source.cluster, c->channel->spec.from);
    return has_paused ? "link-stopped" : NULL;
}

static const char *judge(struct choosing *c)
{
    const struct fsm_state *state = c->w->in->state;
    const struct fsm_source *now = &c->channel->source;
    bool has_receiver = c->link != NULL && c->link->io != VIEW_IO_NO;
    if (c->channel->is_leaving) return FSM_CHANNEL_REMOVED;
    if (keeps_last_copy(c)) {
        c->choice->cluster = c->choice->server = RING_NONE;
        return NULL;
    }
    if (c->choice->cluster == RING_NONE) return now->server_id != 0 || has_receiver ? "no-source" : NULL;
    const struct fsm_cluster *from = &state->clusters[c->choice->cluster];
    bool is_same = text_equal(now->cluster, from->name) && now->server_id == from->servers[c->choice->server].server_id;
    const char *verdict = is_same ? judge_link(c) : "source-changed";
    if (!is_same && !text_equal(c->channel->spec.from, from->name))
        verdict = c->choice->until[0] != '\0' ? "catch-up" : "detour";
    if (verdict != NULL && c->cause != NULL) verdict = c->cause;
    if (verdict == NULL || can_point(c)) return verdict;
    c->choice->cluster = c->choice->server = RING_NONE;
    /* The backlog may outlast the record of the plan that has stopped the receiver. A committed cut stays. */
    if (is_same && c->link != NULL && c->link->applier && find_failed_plan(c) != NULL) {
        MARK(link_is_cut_for_backlog);
        return "no-source";
    }
    return !is_same && (now->server_id != 0 || has_receiver) ? "no-source" : NULL;
}

void link_choose(const struct work *w, const struct fsm_channel *channel, struct link_choice *choice)
{
    struct choosing c = {.w = w, .channel = channel, .master = ring_master(w, w->in->cluster), .choice = choice};
    *choice = (struct link_choice){.cluster = RING_NONE, .server = FSM_SERVER_NONE};
    c.problem = TEXT_ON(choice->problem);
    if (c.master == NULL) return;
    c.link = ring_link(c.master, channel);
    choice->may_refetch = may_refetch(&c);
    choose_source(&c);
    choice->verdict = judge(&c);
}
