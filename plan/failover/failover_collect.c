/* FAILOVER in a ring: before its promotion the candidate fetches what only other clusters have. PURE. R2.
 *
 * A server whose position REVOKE did not read, above all the old master, may have sent another cluster transactions
 * that no replica has. On MariaDB the new master would reuse their numbers, and that cluster would skip the new ones.
 * So each such reader is cut first, by a plan of its own cluster, and commits what it has received. One that is
 * down cannot do that, and need not if the log says how much it has at most (plan/rules/ring_bound.c). The
 * candidate of another cluster is a reader too if it has fetched from this one (plan/rules/ring_fetch.c).
 *
 * Happy path: every channel reads an acker, and there is nothing to do. Failure modes: a reader is not cut, or cannot
 * send: the failover fails, unless an operator accepts the loss. A standby site is waited for only briefly: it has no
 * writes of its own, so the fork is committed, and what it has beyond is undone there (G5). */
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/fork.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/rules/ring.h"

enum {
    ACCEPT_MS = 3000,  /* Before an operator's --accept-loss is used. */
    STANDBY_MS = 3000, /* For a standby site that answers. */
};

/* The first reader that the failover waits for, or that has more of this cluster than the target. */
struct reader {
    uint8_t cluster;
    const struct fsm_channel *channel;
    bool is_cut;
    const char *received;         /* All that it has, if it is cut. */
    const struct fsm_plan *fetch; /* It has that by this failover of its own; NULL: by that channel. */
};

/* MariaDB: true when the reader has the test write of an earlier candidate, whose number is still free. */
static bool has_row_of_candidate(const struct work *w, const struct fsm_channel *channel)
{
    for (uint8_t i = 0; i < w->plan->ended_reigns_n; i++) {
        uint8_t candidate = w->plan->ended_reigns[i].master;
        uint32_t id = w->cluster->servers[candidate].server_id;
        if (candidate == w->plan->from) continue;
        if (position_is_ahead(w->cluster->flavour, channel->received, w->plan->target, id)) return true;
    }
    return false;
}

/* What other sites wrote before this one became primary is its history too, and a lagging candidate may lack it. */
static bool has_more_of_former_site(const struct work *w, const struct fsm_channel *channel)
{
    const struct fsm_cluster *reader = fsm_cluster_find(w->in->state, channel->spec.to);
    char handed_over[FSM_GTID_SIZE];
    if (reader == NULL || !fsm_site_is_same_set(reader, w->cluster)) return false;
    (void)TEXT_COPY(handed_over, w->cluster->site.due);
    if (!position_intersect(w->cluster->flavour, handed_over, channel->received)) return false;
    if (position_contains(w->cluster->flavour, w->plan->target, handed_over)) return false;
    MARK(collect_lacks_writes_of_former_site);
    return true;
}

static bool has_more(const struct work *w, const struct fsm_channel *channel)
{
    char own[FSM_GTID_SIZE];
    if (w->plan->from == w->plan->to) return has_row_of_candidate(w, channel); /* It has all that it sent itself. */
    if (has_more_of_former_site(w, channel)) return true;
    if (!ring_own_part(w, channel->received, w->plan->target, own)) return false;
    return !position_contains(w->cluster->flavour, w->plan->target, own);
}

/* A standby site is waited for only briefly. So is any reader by an old master that continues: no write is at stake. */
static bool is_passed_over(const struct work *w, uint8_t cluster)
{
    const struct fsm_cluster *to = &w->in->state->clusters[cluster];
    bool is_standby = fsm_site_is_same_set(to, w->cluster), continues = w->plan->from == w->plan->to;
    if (!is_standby && !continues) return false;
    if (is_standby && continues) return true; /* Its fork needs no wait. */
    if (fsm_is_forked(to) || fsm_site_stays_closed(w->cluster)) return true; /* It must not supply transactions. */
    return to->paused || ring_master(w, cluster) == NULL || work_step_ms(w) >= STANDBY_MS;
}

/* True unless all that the standby has is known to be in the target. */
static bool may_be_beyond(const struct work *w, const struct fsm_cluster *standby)
{
    const struct fsm_channel *channel = fsm_site_channel(standby);
    if (channel->epoch == 0) return true; /* It is a copy, of any server. */
    if (channel->source.server_id != 0 && !text_equal(channel->source.cluster, w->cluster->name)) return true;
    return collect_awaits(w->in->state, w->cluster, channel) || has_more(w, channel);
}

/* True when the standby may have what the candidate of that failover wrote. */
static bool may_have_read(const struct work *w, const struct fsm_cluster *standby, const struct fsm_plan *failed)
{
    const struct fsm_channel *channel = fsm_site_channel(standby);
    const struct fsm_finding *found = &w->plan->found[failed->to];
    const struct view_observation *head = ring_master_seen(w, fsm_cluster_index(w->in->state, standby));
    enum fsm_flavour flavour = w->cluster->flavour;
    uint32_t id = w->cluster->servers[failed->to].server_id, old_id = w->cluster->servers[failed->from].server_id;
    /* The old master has worked again, and the standby has followed it. */
    if (head != NULL && position_is_ahead(flavour, head->facts.binlog, failed->target, old_id)) return false;
    if (channel->source.server_id != id) return position_is_ahead(flavour, channel->received, failed->target, id);
    return !found->set || position_is_ahead(flavour, found->received, failed->target, id);
}

/* MariaDB: true when the candidate of that failover may have written, and this one continues the old master's
 * history. Both use the same numbers, so the target may seem to contain those writes. */
static bool is_dead_branch(const struct work *w, const struct fsm_plan *failed)
{
    bool is_listed = false;
    if (!traits_of(w->cluster)->has_gtid_domains || failed->kind != PLAN_FAILOVER) return false;
    if (failed->epoch <= w->cluster->epoch || failed->to == failed->from) return false;
    if (failed->step_at[STEP_ESTABLISH].us == 0) return false;
    for (uint8_t i = 0; i < w->plan->ended_reigns_n; i++) is_listed |= w->plan->ended_reigns[i].master == failed->to;
    uint32_t old_id = w->cluster->servers[w->plan->from].server_id;
    bool has_tail = position_is_ahead(w->cluster->flavour, w->plan->target, failed->target, old_id);
    return is_listed && (has_tail || w->plan->from == w->plan->to);
}

/* Where the history of the standby may leave that of the new master. False: it does not. */
static bool find_fork(const struct work *w, const struct fsm_cluster *standby, char at[FSM_GTID_SIZE])
{
    bool is_forked = w->plan->from != w->plan->to && may_be_beyond(w, standby);
    (void)text_copy(at, FSM_GTID_SIZE, w->plan->target);
    FOR_EACH_PLAN(w, p) {
        if (!is_dead_branch(w, p) || !may_have_read(w, standby, p)) continue;
        MARK(collect_forks_at_failed_candidate);
        (void)position_intersect(w->cluster->flavour, at, p->target);
        is_forked = true;
    }
    return is_forked;
}

/* Last, when the target is final. True when it proposed. */
static bool commit_fork(struct work *w)
{
    char at[FSM_GTID_SIZE];
    if (fsm_site_stays_closed(w->cluster)) return false;
    FOR_EACH_STANDBY(w->in->state, w->cluster, standby) {
        if (standby->epoch == 0 || fsm_is_forked(standby) || !find_fork(w, standby, at)) continue;
        fork_propose(w, standby, at);
        return true;
    }
    return false;
}

/* The loss of a cluster has cleared the sources of its channels, so this goes by what they may have been. */
static bool may_have_read_beyond_ackers(const struct work *w, const struct fsm_cluster *lost)
{
    for (uint8_t i = 0; i < w->plan->ended_reigns_n; i++) {
        if (!w->plan->ended_reigns[i].lossless) return true;
    }
    for (uint8_t i = 0; i < lost->channels_n; i++) {
        if (!text_equal(lost->channels[i].spec.source, FSM_SOURCE_ACKER)) return true;
    }
    return false;
}

/* A lost reader is not asked, but may have passed the transactions on. Its own readers are about to be cut. */
static bool may_have_it_second_hand(const struct work *w, const struct fsm_channel *channel)
{
    const struct fsm_state *state = w->in->state;
    uint8_t source = ring_place(state, channel->source.cluster);
    if (w->plan->from == w->plan->to || source == RING_NONE) return false;
    if (fsm_cluster_feeds(&state->clusters[source])) return false;
    if (!ring_has(ring_downstream(state, w->in->cluster), source)) return false;
    if (!may_have_read_beyond_ackers(w, &state->clusters[source])) return false;
    MARK(collect_awaits_reader_of_lost);
    return true;
}

/* An old master that continues has all that it sent. A candidate is waited for until it is the master. */
static bool find_fetcher(const struct work *w, uint8_t cluster, struct reader *r)
{
    const struct fsm_cluster *to = &w->in->state->clusters[cluster];
    const struct fsm_plan *p = w->plan->from != w->plan->to ? ring_find_fetch(w, cluster, w->plan->target) : NULL;
    if (p == NULL) return false;
    if (fsm_plan_is_fetching(p)) MARK(collect_awaits_fetching_candidate);
    else MARK(collect_needs_what_candidate_fetched);
    *r = (struct reader){cluster, to->channels, p->epoch == to->epoch, p->target, p};
    return true;
}

static bool find_reader(const struct work *w, struct reader *r)
{
    const struct fsm_state *state = w->in->state;
    ring_set ring = ring_others(state, w->in->cluster);
    r->channel = NULL;
    RING_EACH(c, ring) {
        const struct fsm_cluster *to = &state->clusters[c];
        if (!fsm_cluster_reads(to)) continue;
        if (is_passed_over(w, c)) continue;
        struct reader fetcher;
        if (find_fetcher(w, c, &fetcher) && (!fetcher.is_cut || r->channel == NULL)) *r = fetcher;
        if (r->channel != NULL && !r->is_cut) return true;
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (ring_is_bounded(w, c, ch, w->plan->target)) continue;
            bool is_awaited = collect_awaits(state, w->cluster, ch) || may_have_it_second_hand(w, ch);
            if (is_awaited || (r->channel == NULL && has_more(w, ch)))
                *r = (struct reader){c, ch, !is_awaited, ch->received, NULL};
            if (is_awaited) return true;
        }
    }
    return r->channel != NULL;
}

static struct verb *ask(struct work *w, enum verb_kind kind)
{
    struct verb *v = work_ask(w, w->plan->to, kind);
    if (v == NULL) return NULL;
    (void)TEXT_COPY(v->link, VIEW_TAIL_LINK);
    v->may_refetch = v->is_async = true;
    v->patience_ms = WORK_LOOK_MS;
    return v;
}

/* A reader can send only what it has executed. */
static bool is_reader_applying(const struct work *w, const struct reader *r)
{
    const struct view_facts *master = ring_master(w, r->cluster);
    const struct view_channel *link = ring_link(master, r->channel);
    char executed[FSM_GTID_SIZE];
    if (link == NULL || !link->applier) return false;
    ring_executed(w->cluster, master, executed);
    return !position_contains(w->cluster->flavour, executed, r->received);
}

/* The reader may have lost the rest with its relay log. Its own writes keep the candidate busy all the same. */
static bool has_all_of_reader(const struct work *w, const struct reader *r)
{
    const struct view_facts *master = ring_master(w, r->cluster);
    char executed[FSM_GTID_SIZE], own[FSM_GTID_SIZE];
    if (master == NULL || is_reader_applying(w, r)) return false;
    ring_executed(w->cluster, master, executed);
    if (!ring_own_part(w, executed, w->plan->target, own)) return false;
    ring_executed(w->cluster, facts_of(w, w->plan->to), executed);
    return position_contains(w->cluster->flavour, executed, own);
}

/* For a reader that executes nothing more. Its relay log may still have them. */
static const char *explain_lack(const struct work *w, const struct reader *r)
{
    const struct view_facts *master = ring_master(w, r->cluster);
    const struct view_channel *link = ring_link(master, r->channel);
    char has[FSM_GTID_SIZE];
    ring_executed(w->cluster, master, has);
    if (link == NULL || link->sql_errno == 0 || position_contains(w->cluster->flavour, has, link->received))
        return "its master does not have them any more";
    MARK(collect_reader_is_broken);
    if (traits_of(w->cluster)->start_discards_relay_log)
        return "a start of its broken channel discards them: save its relay log with mariadb-binlog";
    return "they are in the relay log of its broken channel: repair that; Regent retries";
}

static bool is_failing_over(const struct work *w, uint8_t cluster)
{
    return fsm_plan_holds_reigns(fsm_plan_running(w->in->state, cluster));
}

/* R1: the log names the source before the candidate reads it. Returns NULL once it does, or what is awaited. */
static const char *name_source(struct work *w, const struct reader *r)
{
    const struct fsm_cluster *gateway = &w->in->state->clusters[r->cluster];
    if (w->in->state->version < FSM_VERSION_RING_NOTES) return NULL;
    if (fsm_site_is_same_set(gateway, w->cluster)) return NULL; /* Only one of them writes. */
    if (text_equal(w->plan->link.source.cluster, gateway->name)) return NULL;
    if (is_failing_over(w, r->cluster)) return "that cluster fails over too";
    if (fsm_plan_is_fetching(w->plan)) (void)ask(w, VERB_UNLINK); /* It was begun for another reader. */
    else (void)TEXT_COPY(ring_propose(w, RING_ACT_FETCH, w->cluster)->name, gateway->name);
    return "no answer yet";
}

/* LINK, DRAIN and UNLINK on the candidate. Returns why it is not done yet. */
static const char *fetch(struct work *w, const struct reader *r)
{
    const struct fsm_cluster *gateway = &w->in->state->clusters[r->cluster];
    uint8_t to = w->plan->to;
    char wanted[FSM_GTID_SIZE];
    (void)TEXT_COPY(wanted, r->received);
    if (!ring_want(w->in->state, w->in->cluster, w->plan->target, wanted)) {
        return "MySQL would send that cluster's own updates with them";
    }
    if (work_is_done(w, to, VERB_DRAIN) || work_outcome(w, to, VERB_UNLINK) != NULL) {
        (void)ask(w, VERB_UNLINK);
        return work_error(w, to, VERB_UNLINK);
    }
    if (work_is_done(w, to, VERB_LINK) || work_outcome(w, to, VERB_DRAIN) != NULL) {
        const struct view_channel *link = view_find_link(facts_of(w, to), VIEW_TAIL_LINK);
        work_target(ask(w, VERB_DRAIN), wanted);
        if (link != NULL && link->error[0] != '\0') return link->error;
        if (!is_reader_applying(w, r)) {
            bool is_over = work_step_ms(w) >= WORK_GIVE_UP_MS && has_all_of_reader(w, r);
            return is_over ? explain_lack(w, r) : "they are on their way";
        }
        MARK(collect_reader_lags);
        return "that cluster's master lags: end any session that locks it; Regent retries";
    }
    const char *awaited = name_source(w, r);
    if (awaited != NULL) return awaited;
    struct verb *v = ask(w, VERB_LINK);
    ring_source(w, v, r->cluster, gateway->master);
    if (v != NULL) (void)TEXT_COPY(v->until, wanted);
    return work_error(w, to, VERB_LINK);
}

/* True while the candidate executes what a reader sends. */
static bool is_fetching(const struct work *w)
{
    uint8_t to = w->plan->to;
    if (work_outcome(w, to, VERB_DRAIN) == NULL) return false;
    if (failover_is_moving(w) || work_has_missed_probe(w, to)) return true;
    return work_reads(w, to) && ring_executes_tail(w, to);
}

static bool has_tried_in_vain(const struct work *w, enum verb_kind kind)
{
    const struct verb_outcome *o = work_outcome(w, w->plan->to, kind);
    return o != NULL && o->state != VERB_STATE_RUNNING && o->state != VERB_STATE_DONE;
}

/* True when a failover of the source waits for a link that brings nothing more. This plan then ends, so that the link
 * is dropped, and the next one fetches from the new master there. */
static bool holds_up_source(const struct work *w, const struct reader *r)
{
    uint8_t to = w->plan->to;
    const struct view_channel *link = view_find_link(facts_of(w, to), VIEW_TAIL_LINK);
    char executed[FSM_GTID_SIZE];
    if (!r->is_cut || !ring_is_fetching(w, to) || !is_failing_over(w, r->cluster)) return false;
    if (work_outcome(w, to, VERB_UNLINK) != NULL) return false; /* It is being dropped. */
    if (!work_reads(w, to) || ring_executes_tail(w, to) || (link != NULL && link->io == VIEW_IO_YES)) return false;
    if (!fsm_plan_is_fetching(w->plan)) return true; /* An earlier plan has left it. */
    ring_executed(w->cluster, facts_of(w, to), executed);
    if (position_contains(w->cluster->flavour, executed, r->received)) return false; /* It has succeeded. */
    return has_tried_in_vain(w, VERB_LINK) || has_tried_in_vain(w, VERB_DRAIN); /* Else it may be about to succeed. */
}

/* An operator has accepted only the loss that cannot be avoided. */
static bool is_accepted(const struct work *w, const struct reader *r)
{
    return w->plan->accept_loss && work_step_ms(w) >= ACCEPT_MS && (!is_fetching(w) || has_all_of_reader(w, r));
}

/* A link of this or an earlier attempt is dropped, and what it has brought becomes part of the target. */
static bool finish(struct work *w)
{
    uint8_t to = w->plan->to;
    const char *executed = work_reading(w, to, VERB_UNLINK)->executed;
    if (work_is_done(w, to, VERB_UNLINK)) {
        if (executed[0] != '\0' && !position_contains(w->cluster->flavour, w->plan->target, executed)) {
            (void)TEXT_COPY(work_advance(w, STEP_PROMOTE)->target, executed);
            return true;
        }
        if (!ring_is_fetching(w, to)) return false;
        (void)ring_propose(w, RING_ACT_FETCH, w->cluster);
        WORK_WHY(w, "recording that %s reads no other cluster", work_name(w, to));
        return true;
    }
    bool is_begun = work_outcome(w, to, VERB_LINK) != NULL || work_outcome(w, to, VERB_DRAIN) != NULL ||
                    work_outcome(w, to, VERB_UNLINK) != NULL;
    const struct view_observation *seen = evidence_self(w->in->view, to);
    bool has_link = view_find_link(&seen->facts, VIEW_TAIL_LINK) != NULL && work_outcome(w, to, VERB_PROMOTE) == NULL;
    if (!is_begun && !has_link && !ring_is_fetching(w, to)) return false;
    (void)ask(w, VERB_UNLINK);
    if (!failover_fail_if_stuck(w, VERB_UNLINK)) work_wait_for(w, to, VERB_UNLINK);
    return true;
}

/* True when the leader reaches the reader, and the candidate does not. */
static bool is_out_of_reach(const struct work *w, const struct reader *r)
{
    const struct verb_outcome *o = work_outcome(w, w->plan->to, VERB_LINK);
    if (!r->is_cut || ring_master(w, r->cluster) == NULL) return false;
    return o != NULL && o->state != VERB_STATE_DONE && !o->refused;
}

/* With this reason the next plan tries another candidate (choose_failed_turns_n). */
static void fail_out_of_reach(struct work *w, const char *reader, const char *error)
{
    char advice[FSM_TEXT_SIZE];
    const char *to = work_name(w, w->plan->to);
    MARK(collect_does_not_reach_reader);
    TEXT_FORMAT(advice, "let %s reach it, or bring back %s (last resort: regent failover %s --accept-loss)", to,
                work_name(w, w->plan->from), w->cluster->name);
    WORK_FAIL(w, cannot_fetch, to, reader, advice, error);
}

static void fail(struct work *w, const char *reader, const char *why)
{
    WORK_FAIL(w, not_collected, work_name(w, w->plan->to), reader, work_name(w, w->plan->from), w->cluster->name, why);
}

static const char *name_way(const struct reader *r, char way[FSM_TEXT_SIZE])
{
    struct text t = text_on(way, FSM_TEXT_SIZE);
    if (r->fetch != NULL) text_add(&t, "fetched in its own failover");
    else text_addf(&t, "channel %s", r->channel->spec.name);
    return way;
}

/* S7: no plan of the reader begins against its brakes. */
static const char *explain_uncut(const struct fsm_cluster *reader)
{
    if (!reader->paused && !fsm_is_in_place(reader)) return "it is not cut yet";
    MARK(collect_awaits_braked_reader);
    return "its channel is cut only when its pause or maintenance ends: end that";
}

/* The next failover there may wait for this one. Then nothing ends until the link of the failed one is dropped. */
static const char *explain_wait(const struct work *w, const struct reader *r, char why[FSM_TEXT_SIZE])
{
    const struct fsm_plan *p = r->fetch;
    if (p == NULL) return explain_uncut(&w->in->state->clusters[r->cluster]);
    if (p->state == PLAN_STATE_RUNNING || !fsm_plan_is_fetching(p) || p->to == FSM_SERVER_NONE)
        return "its failover has to end first";
    MARK(collect_awaits_failed_candidate);
    struct text t = text_on(why, FSM_TEXT_SIZE);
    text_addf(&t, "%s may have fetched them: it must be up, and not in maintenance",
              w->in->state->clusters[r->cluster].servers[p->to].name);
    return why;
}

bool collect_step(struct work *w)
{
    struct reader r;
    char way[FSM_TEXT_SIZE], wait[FSM_TEXT_SIZE];
    uint8_t to = w->plan->to;
    if (!find_reader(w, &r) || is_accepted(w, &r)) return finish(w) || commit_fork(w);
    if (work_is_done(w, to, VERB_UNLINK) && finish(w)) return true;
    const char *name = w->in->state->clusters[r.cluster].name;
    const char *why = r.is_cut ? fetch(w, &r) : explain_wait(w, &r, wait);
    WORK_WHY(w, "%s needs the transactions that only %s may have (%s): %s", work_name(w, to), name,
             name_way(&r, way), why);
    if (w->update->propose || w->plan->accept_loss) return true;
    if (holds_up_source(w, &r)) {
        MARK(collect_yields_to_source);
        fail(w, name, "that cluster fails over too");
        return true;
    }
    if (work_step_ms(w) < WORK_GIVE_UP_MS) return true;
    bool may_come = r.is_cut && !has_all_of_reader(w, &r);
    if (may_come && failover_is_moving(w)) return true;
    if (r.is_cut && failover_is_moving(w)) MARK(collect_gets_only_other_writes);
    /* The next plan would stop a long transaction, and begin it again. But only that plan can use the old master. */
    if (may_come && is_fetching(w) && !work_reads(w, w->plan->from)) {
        MARK(collect_awaits_long_transaction);
        return true;
    }
    if (is_out_of_reach(w, &r)) fail_out_of_reach(w, name, why);
    else fail(w, name, why);
    return true;
}

void collect_add_missed(const struct work *w, char evidence[FSM_EVIDENCE_SIZE])
{
    struct reader r;
    char way[FSM_TEXT_SIZE];
    struct text t = text_on(evidence, FSM_EVIDENCE_SIZE);
    if (!find_reader(w, &r)) return;
    text_addf(&t, "%s: may have transactions that %s lacks (%s); an operator accepted that\n",
              w->in->state->clusters[r.cluster].name, work_name(w, w->plan->to), name_way(&r, way));
}
