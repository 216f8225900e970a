/* REVOKE: the position that the new master must reach, and the server from which it fetches the rest (A4). PURE. */
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "plan/doubt.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/failover/revoke.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"

bool revoke_may_execute(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    return fsm_set_has(choose_ackers(w->cluster), server) || f->channels_n != 1 || f->channels[0].delay_s == 0;
}

static bool add_found(const struct work *w, struct revoke *r, fsm_set servers)
{
    r->target[0] = '\0';
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(servers, i)) continue;
        if (!position_add(w->cluster->flavour, r->target, r->found[i].received)) return false;
    }
    return true;
}

bool revoke_has_target(const struct work *w, const struct revoke *r, uint8_t server)
{
    return position_contains(w->cluster->flavour, r->found[server].received, r->target);
}

bool revoke_has_written(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    bool is_replica = server != old_master(w) && !choose_was_promoted(w, server);
    if (choose_is_errant(w, f->binlog) || position_has_hole(f)) return true;
    if (!is_replica || !traits_of(w->cluster)->has_gtid_domains) return false;
    return position_is_own(w->cluster->flavour, f->binlog, f->executed, w->cluster->servers[server].server_id);
}

static bool has_executed_target(const struct work *w, const struct revoke *r, uint8_t server)
{
    return position_contains(w->cluster->flavour, r->found[server].executed, r->target);
}

bool revoke_is_taken(const struct work *w, const struct revoke *r, uint8_t server)
{
    return fsm_set_has(choose_given_up(w) & ~(r->done | r->stopped | r->quiet), server);
}

static bool is_fit_to_send(const struct work *w, const struct revoke *r, uint8_t server)
{
    if (w->cluster->servers[server].state != SERVER_MEMBER) return false; /* Its rows are not trusted. */
    if (revoke_is_taken(w, r, server)) return false; /* A8: it may still receive from an earlier master. */
    if (fsm_set_has(r->errant, server)) return false; /* It would pass its errant transactions on. */
    if (fsm_set_has(r->overtaken, server)) return false; /* It would send an old tail in place of newer writes. */
    if (filter_problem(w, server) != NULL) return false; /* Its position covers transactions that it has left out. */
    if (doubt_has_wrong_log(w, server)) return false;     /* Likewise, those that its source has left out. */
    if (overrun_problem(w, server) != NULL) return false; /* It would send undone transactions in place of new ones. */
    return !revoke_has_written(w, server); /* Its own writes would be fetched in place of the master's. */
}

bool revoke_keeps_backlog(const struct work *w, const struct revoke *r, uint8_t server)
{
    if (fsm_set_has(r->stuck, server)) return true;
    return !revoke_may_execute(w, server) && relay_log_has_long_delay(&facts_of(w, server)->channels[0]);
}

bool revoke_can_hold(const struct work *w, const struct revoke *r, uint8_t server)
{
    if (!revoke_has_target(w, r, server)) return false; /* A4: it may lack acknowledged transactions. */
    if (!is_fit_to_send(w, r, server)) return false;
    return !revoke_keeps_backlog(w, r, server) || has_executed_target(w, r, server); /* It cannot send its relay log. */
}

/* A closed master still applies what its channels bring. The clusters that answer send that again. */
static bool has_more_only_of_ring(const struct work *w, const struct revoke *r)
{
    ring_set linked = ring_others(w->in->state, w->in->cluster), others = {0};
    char own[FSM_GTID_SIZE];
    RING_EACH(c, linked) {
        if (ring_master(w, c) != NULL) ring_add(&others, c);
    }
    if (fsm_site_is_in_set(w->cluster) || ring_is_empty(others)) return false;
    if (!ring_rest(w->in->state, others, r->found[old_master(w)].received, own)) return false;
    if (!position_contains(w->cluster->flavour, r->target, own)) return false;
    if (position_conflicts(w->cluster->flavour, r->target, own)) return false;
    MARK(revoke_closed_master_ahead_in_ring);
    return true;
}

/* MariaDB: what the candidate of a failed failover has fetched from other clusters (R2) is in their domains. The
 * source takes such a replica only with gtid_ignore_duplicates. */
static bool is_ahead_only_in_ring(const struct work *w, const struct revoke *r, uint8_t server, uint8_t to)
{
    const char *theirs = r->found[server].executed;
    char own[FSM_GTID_SIZE];
    if (fsm_site_is_in_set(w->cluster) || choose_was_promoted(w, to)) return false;
    if (!facts_of(w, server)->ring.ignores_duplicates || !facts_of(w, to)->ring.ignores_duplicates) return false;
    if (!ring_rest(w->in->state, ring_others(w->in->state, w->in->cluster), r->found[to].received, own)) return false;
    if (!position_contains(w->cluster->flavour, theirs, own)) return false;
    if (position_conflicts(w->cluster->flavour, theirs, own)) return false;
    MARK(revoke_candidate_ahead_in_ring);
    return true;
}

/* MySQL: the candidate may have the reign row of a failover that did not finish, and the closed master transactions
 * that it never sent. GTID sets can be joined, so the two together suffice. On MariaDB they share a number. */
static bool completes_candidate(const struct work *w, const struct revoke *r, uint8_t server, uint8_t to)
{
    char both[FSM_GTID_SIZE];
    if (!is_fit_to_send(w, r, server)) return false;
    if (!traits_of(w->cluster)->has_gtid_sets && !is_ahead_only_in_ring(w, r, server, to)) return false;
    (void)TEXT_COPY(both, r->found[to].received);
    if (!position_add(w->cluster->flavour, both, r->found[server].executed)) return false;
    if (!position_contains(w->cluster->flavour, both, r->target)) return false;
    MARK(revoke_holder_completes);
    return true;
}

/* The followers that prove what was acknowledged cannot send it, because it stays in their relay logs. Other servers
 * have executed it: the closed master, which wrote it, or a server that lost its received position. */
static uint8_t find_other_holder(const struct work *w, struct revoke *r, uint8_t to)
{
    uint8_t from = old_master(w);
    if (r->is_closed && revoke_can_hold(w, r, from)) {
        MARK(revoke_holder_closed);
        return from;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == to || !fsm_set_has(r->partial, i) || !revoke_can_hold(w, r, i)) continue;
        r->found[i].set = true;
        return i;
    }
    if (r->is_closed && completes_candidate(w, r, from, to)) return from;
    /* The reverse: the master has continued with the candidate as acker, and an acker of that failover has its row. */
    for (uint8_t i = 0; traits_of(w->cluster)->has_gtid_sets && i < w->cluster->servers_n; i++) {
        if (i == to || !fsm_set_has(r->done & r->ackers & ~r->given_up, i)) continue;
        if (!completes_candidate(w, r, i, to)) continue;
        MARK(revoke_acker_completes);
        return i;
    }
    return FSM_SERVER_NONE;
}

/* As for purged binary logs: a fetch would be refused too. */
static bool has_refused(const struct work *w, uint8_t source, uint8_t to)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, to), source);
    return ch != NULL && passing_source_refuses(ch->io_errno);
}

/* After a failure the others get their turn. Else the best is one that has not refused the candidate, and has already
 * executed all of the target. */
static bool is_better_holder(const struct work *w, const struct revoke *r, uint8_t to, uint8_t server, uint8_t than)
{
    unsigned its = choose_failed_fetches_n(w, server), others = choose_failed_fetches_n(w, than);
    if (its != others) {
        MARK(revoke_tries_other_holder);
        return its < others;
    }
    if (has_refused(w, server, to) != has_refused(w, than, to)) {
        MARK(revoke_avoids_refusing_holder);
        return has_refused(w, than, to);
    }
    return has_executed_target(w, r, server) && !has_executed_target(w, r, than);
}

/* The server from which the candidate can fetch the target. */
static uint8_t find_holder(const struct work *w, struct revoke *r, uint8_t to, fsm_set among)
{
    uint8_t holder = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == to || !fsm_set_has(among, i) || !revoke_can_hold(w, r, i)) continue;
        if (holder == FSM_SERVER_NONE || is_better_holder(w, r, to, i, holder)) holder = i;
    }
    return holder != FSM_SERVER_NONE ? holder : find_other_holder(w, r, to);
}

/* MariaDB: the candidate of a failed failover has written its reign row under the first number of the old master's
 * tail, so it can fetch none of that. Where another server can be promoted, the failed fetch makes room for it. */
static bool has_row_before_tail(const struct work *w, const struct revoke *r, uint8_t to)
{
    const struct view_facts *f = facts_of(w, to);
    if (!traits_of(w->cluster)->has_gtid_domains || choose_indispensable(w) != to) return false;
    if (revoke_has_target(w, r, to)) return false;
    return position_is_own(w->cluster->flavour, f->binlog, f->executed, w->cluster->servers[to].server_id);
}

/* The replica with most of that tail, of those that an operator could promote; FSM_SERVER_NONE: none has any. */
static uint8_t find_tail_keeper(const struct work *w, const struct revoke *r, uint8_t to)
{
    uint8_t best = to;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(r->done, i) || !is_fit_to_send(w, r, i)) continue;
        if (choose_problem_of_named(w, i, true) != NULL) continue;
        if (!position_contains(w->cluster->flavour, r->found[best].received, r->found[i].received)) best = i;
    }
    return best != to ? best : FSM_SERVER_NONE;
}

/* Makes what 'sources' received the target. True when the candidate has it, or else '*holder'. */
static bool choose_among(const struct work *w, struct revoke *r, fsm_set sources, uint8_t to, uint8_t *holder)
{
    *holder = FSM_SERVER_NONE;
    if (!add_found(w, r, sources)) return false;
    /* MariaDB: the reign row of a candidate may have the number of the closed master's last transaction. */
    if (choose_was_promoted(w, to) && position_conflicts(w->cluster->flavour, r->found[to].received, r->target))
        return false;
    if (revoke_has_target(w, r, to)) return true;
    if (has_row_before_tail(w, r, to)) return false;
    /* A master that continues fetches nothing: a server that has more of its reigns is promoted instead. */
    if (to == old_master(w)) return false;
    *holder = find_holder(w, r, to, sources & ~r->set_aside);
    if (*holder != FSM_SERVER_NONE) MARK(revoke_holder);
    return *holder != FSM_SERVER_NONE;
}

/* True when this follower is ahead of the old master only by writes that were made on it by hand: the old master has
 * all that it received. Otherwise the old master lost data, and this may be the last copy of acknowledged
 * transactions. */
static bool is_ahead_by_hand(const struct work *w, const struct revoke *r, uint8_t server)
{
    const struct view_observation *seen = evidence_self(w->in->view, server);
    const struct view_facts *f = &seen->facts;
    const struct verb_outcome *o = work_outcome(w, server, VERB_REVOKE);
    if (o == NULL || !work_reads(w, server)) return false;
    if (!evidence_is_after(seen, o->age_ms) || f->channels_n != 1 || f->channels[0].received[0] == '\0') return false;
    return revoke_has_written(w, server) &&
           position_contains(w->cluster->flavour, r->found[old_master(w)].received, f->channels[0].received);
}

static fsm_set find_ahead_by_hand(const struct work *w, const struct revoke *r, fsm_set among)
{
    fsm_set all = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i != old_master(w) && fsm_set_has(among, i) && is_ahead_by_hand(w, r, i)) all |= FSM_BIT(i);
    }
    return all;
}

/* True when this follower is ahead of the old master only by writes that were made by hand on the holder from which it
 * fetched as a candidate. On MariaDB they hide how much it has of the master. But it has followed no master since, so
 * the target of that plan covers all that it acknowledged (A4). */
static bool has_fetched_too_much(const struct work *w, const struct revoke *r, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_plan *fetch = fsm_plan_failed_fetch(w->in->state, w->in->cluster, server);
    const char *its = r->found[server].received, *masters = r->found[old_master(w)].received;
    if (!traits_of(c)->has_gtid_domains || fetch == NULL || !work_reads(w, server)) return false;
    if (choose_was_promoted(w, server) || choose_was_promoted(w, fetch->holder)) return false;
    if (evidence_channel_from(c, facts_of(w, server), fetch->holder) == NULL) return false;
    if (position_is_ahead(c->flavour, its, masters, c->servers[old_master(w)].server_id)) return false;
    return position_contains(c->flavour, masters, fetch->target) && !position_contains(c->flavour, masters, its);
}

/* True when a switchover made it follow its candidate, and it has received a write that was made there by hand. It has
 * acknowledged nothing for a client, so it is left behind like any replica with such a write. */
static bool is_errant_by_switchover(const struct work *w, const struct revoke *r, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    if (!traits_of(c)->has_gtid_domains || !fsm_set_has(fsm_prepared_ackers(c), server)) return false;
    for (uint8_t i = 0; i < c->reigns_n; i++) {
        if (!c->reigns[i].is_prepared && fsm_set_has(c->reigns[i].ackers, server)) return false; /* A4 */
    }
    return choose_is_errant(w, r->found[server].received);
}

/* Sets aside those of 'sources' that have more than the 'kept' ones. False when these contradict each other. */
static bool keep_only(const struct work *w, struct revoke *r, fsm_set sources, fsm_set kept)
{
    if (!add_found(w, r, kept)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(sources & ~kept, i)) continue;
        if (position_contains(w->cluster->flavour, r->target, r->found[i].received)) continue;
        MARK(revoke_sets_aside);
        r->set_aside |= FSM_BIT(i);
    }
    return true;
}

static fsm_set find_senders(const struct work *w, const struct revoke *r, fsm_set among)
{
    fsm_set senders = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(among, i) && is_fit_to_send(w, r, i) && !revoke_keeps_backlog(w, r, i)) senders |= FSM_BIT(i);
    }
    return senders;
}

/* True when it has chosen a target without the replicas that would keep clients waiting. */
static bool leaves_slow_holder(const struct work *w, struct revoke *r, fsm_set sources, uint8_t to, uint8_t *holder)
{
    fsm_set slow = failover_slow_replicas(w, to) & sources, set_aside = r->set_aside;
    if (slow == 0 || !choose_among(w, r, sources, to, holder) || !fsm_set_has(slow, *holder)) return false;
    if (keep_only(w, r, sources, sources & ~slow) && choose_among(w, r, sources & ~slow, to, holder)) {
        MARK(revoke_leaves_slow_holder);
        r->too_slow = r->set_aside & ~set_aside;
        return true;
    }
    r->set_aside = set_aside;
    return false;
}

/* Earlier candidates with a tail that a later opening has left behind, if one of 'followers' can send the rest. */
static fsm_set find_superseded(const struct work *w, const struct revoke *r, fsm_set followers)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    fsm_set superseded = 0, senders = find_senders(w, r, followers);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_plan *p = fsm_set_has(r->done | r->partial, i) ? choose_find_superseding(w, i) : NULL;
        if (p == NULL || !position_has_own(flavour, r->found[i].received, p->target, facts_of(w, i))) continue;
        for (uint8_t k = 0; k < w->cluster->servers_n; k++) {
            if (k == i || !fsm_set_has(senders, k)) continue;
            if (position_contains(flavour, r->found[k].received, p->target)) superseded |= FSM_BIT(i);
        }
    }
    return superseded;
}

bool revoke_choose_target(const struct work *w, struct revoke *r, bool with_master, uint8_t to, uint8_t *holder)
{
    fsm_set followers = r->done & (~r->errant | r->ackers) & ~r->given_up;
    fsm_set sources = followers | (with_master ? FSM_BIT(old_master(w)) : 0);
    r->overtaken |= find_superseded(w, r, followers) & ~FSM_BIT(to);
    r->set_aside = r->errant | (r->overtaken & followers);
    sources &= ~r->overtaken;
    if (r->overtaken != 0) MARK(revoke_leaves_overtaken_tail);
    if (fsm_set_has(r->overtaken, to)) return false;
    if (to == old_master(w)) sources &= ~find_ahead_by_hand(w, r, sources);
    for (uint8_t i = 0; to == old_master(w) && i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(followers, i)) continue;
        if (has_fetched_too_much(w, r, i)) MARK(revoke_fetched_too_much);
        else if (is_errant_by_switchover(w, r, i)) MARK(revoke_errant_by_switchover);
        else continue;
        sources &= ~FSM_BIT(i);
        r->set_aside |= FSM_BIT(i);
    }
    if (MUTANT(target_own)) sources = FSM_BIT(to);
    if (leaves_slow_holder(w, r, sources, to, holder) || choose_among(w, r, sources, to, holder)) return true;

    /* Clients may have got OK for the tail, and from that candidate. Only an operator gives up either, and a replica
     * that can keep the tail comes first. */
    if (has_row_before_tail(w, r, to)) {
        MARK(revoke_row_before_tail);
        r->tail_keeper = find_tail_keeper(w, r, to);
        r->is_apart = !w->plan->accept_loss || r->tail_keeper != FSM_SERVER_NONE;
        if (r->is_apart) return false;
    }

    MARK(revoke_contradiction);
    /* No server can send the union. Followers that prove nothing are left behind: first those that cannot send what
     * they have, then all, since one of them has transactions of its own. */
    fsm_set kept = sources & (r->ackers | FSM_BIT(to) | FSM_BIT(old_master(w)));
    fsm_set senders = kept | find_senders(w, r, sources);
    if (keep_only(w, r, sources, senders) && choose_among(w, r, senders, to, holder)) return true;
    if (!keep_only(w, r, sources, kept)) return false;
    if (choose_among(w, r, kept, to, holder)) return true;
    /* No follower can send it: the closed master has at least what it acknowledged. */
    if (!r->is_closed || fsm_set_has(r->overtaken, old_master(w))) return false;
    if (choose_among(w, r, kept | FSM_BIT(old_master(w)), to, holder)) return true;
    /* Only an operator gives up what no other server has. That is saved when it rejoins (S5). */
    bool can_go_on = to != old_master(w) && choose_among(w, r, kept & ~FSM_BIT(old_master(w)), to, holder);
    if (can_go_on && has_more_only_of_ring(w, r)) return true;
    if (can_go_on && w->plan->accept_loss) {
        MARK(revoke_gives_up_closed_master);
        return true;
    }
    (void)add_found(w, r, kept | FSM_BIT(old_master(w))); /* The reason of the failure is judged by the whole. */
    bool conflicts = position_conflicts(w->cluster->flavour, r->found[to].received, r->target);
    r->is_apart = can_go_on && (conflicts || !revoke_has_target(w, r, old_master(w)));
    return false;
}
