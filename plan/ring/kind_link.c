/* LINK: a channel from another cluster gets the source that plan/due/link_choice.c chooses. PURE. R1.
 *
 * Happy path: REVOKE stops the receiver on the master, and lets the applier finish; REPOINT points the link at the new
 * source. A server that is not the master only drops its links.
 * Failure modes: the backlog takes long, or the choice has changed: the plan ends with the channel cut, and a later one
 * points it; the source refuses: the plan fails, and is repeated after a pause that doubles; the cluster needs another
 * plan: this one ends at once. */
#include "fsm/invariant.h"
#include "fsm/kind.h"
#include "fsm/words.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/broken.h"
#include "plan/doubt.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/relink.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"
#include "plan/rules/kind.h"
#include "plan/rules/ring.h"
#include "plan/standby.h"

enum {
    DRAIN_MS = 300,     /* For the applier, within the plan. */
    AWAITED_MS = 2000,  /* For a link that a failover of another cluster waits for, before one of this cluster. */
    GIVE_UP_MS = 6000,  /* Of a step. */
    AGAIN_MS = 250,     /* After the first plan with the same aim; then it doubles, */
    DOUBLINGS_MAX = 8,  /* up to a minute. The group remembers a limited number of plans, failovers among them. */
    LATELY_MS = 600000,
};

static const char leftover[] = "leftover-links";

/* --- its beginning --- */

/* True while the last plans for this channel, or for this server's leftovers, had the same aim and were recent.
 * Tries after a refusal count by themselves: after a long outage, the search for the logs would take minutes. */
static bool pauses(struct work *w, uint8_t server, const struct fsm_link *aim, const char *verdict)
{
    bool is_refused = text_equal(verdict, LINK_SOURCE_REFUSES);
    const struct fsm_plan *newest = NULL;
    uint64_t other = 0;
    unsigned n = 0;
    for (unsigned pass = 0; pass < 2; pass++) {
        FOR_EACH_PLAN(w, p) {
            if (p->token <= other) continue;
            bool is_its = p->kind == PLAN_LINK && text_equal(p->link.channel, aim->channel);
            bool is_same = is_its && p->from == server && fsm_source_equal(&p->link.source, &aim->source);
            if (pass == 0 && ((is_its && !is_same) || fsm_kind_of(p)->moves_mode)) other = p->token;
            if (pass == 0 || !is_same || work_since_ms(w, p) >= LATELY_MS) continue;
            if (text_equal(p->verdict, LINK_SOURCE_REFUSES) != is_refused) continue;
            n += n <= DOUBLINGS_MAX;
            newest = newest == NULL || p->token > newest->token ? p : newest;
        }
    }
    work_look_again(w);
    return n > 0 && work_since_ms(w, newest) < (int64_t)AGAIN_MS << (n - 1);
}

static bool propose(struct work *w, uint8_t server, const struct fsm_link *aim, const char *verdict)
{
    if (!work_is_read_since(w, server)) w->update->wake_ms = WORK_WAKE_MS;
    if (!work_is_read_since(w, server) || pauses(w, server, aim, verdict)) return false;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_LINK, server, FSM_SERVER_NONE, verdict);
    b->link = *aim;
    WORK_WHY(w, "a link of %s is changed (%s)", work_name(w, server), words_cause(verdict));
    return true;
}

static void fill_aim(const struct work *w, const struct fsm_channel *channel, const struct link_choice *choice,
                     struct fsm_link *aim)
{
    *aim = (struct fsm_link){0};
    (void)TEXT_COPY(aim->channel, channel->spec.name);
    if (choice->cluster == RING_NONE) return;
    const struct fsm_cluster *from = &w->in->state->clusters[choice->cluster];
    (void)TEXT_COPY(aim->source.cluster, from->name);
    aim->source.server_id = from->servers[choice->server].server_id;
}

/* One that the log names may not show yet. */
static bool may_have_tail_link(const struct work *w, uint8_t server)
{
    return view_find_link(facts_of(w, server), VIEW_TAIL_LINK) != NULL || ring_is_fetching(w, server);
}

/* On the master only that of a failover: another link without a channel was set up by an earlier group of managers, and
 * still carries data. */
static bool has_leftovers(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!work_reads(w, server) || w->cluster->servers[server].maintenance) return false;
    if (server == w->cluster->master) return may_have_tail_link(w, server);
    if (standby_kept_link(w->in, server) != NULL) return false;
    if (view_first_link(f) == NULL && !may_have_tail_link(w, server)) return false;
    return f->read_only && w->cluster->servers[server].identity[0] != '\0';
}

/* Its old channel must be gone: MariaDB's receivers share their semi-sync state (mysql/verbs/outside.c). */
static bool is_master_ready(const struct work *w)
{
    const struct view_facts *f = ring_master(w, w->in->cluster);
    if (f == NULL || w->cluster->servers[w->cluster->master].maintenance || fsm_is_in_place(w->cluster)) return false;
    return w->cluster->ring.absence != fsm_absence_none || follow_has_master(w);
}

bool link_begin(struct work *w)
{
    struct fsm_link aim = {0};
    if (w->in->state->version < 2) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (has_leftovers(w, i) && propose(w, i, &aim, leftover)) return true;
    }
    if (w->cluster->channels_n == 0 || ring_identify(w)) return w->update->propose;
    for (uint8_t i = 0; i < w->cluster->channels_n && is_master_ready(w); i++) {
        struct link_choice choice;
        link_choose(w, &w->cluster->channels[i], &choice);
        fill_aim(w, &w->cluster->channels[i], &choice, &aim);
        if (choice.verdict != NULL && propose(w, w->cluster->master, &aim, choice.verdict)) return true;
    }
    return false;
}

void link_begin_after_fetch(struct work *w)
{
    const struct fsm_link aim = {0};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!ring_is_fetching(w, i) || !has_leftovers(w, i)) continue;
        if (ring_executes_tail(w, i)) continue; /* Its relay log may be the last copy. */
        if (!propose(w, i, &aim, leftover)) continue;
        MARK(link_of_failed_fetch_is_dropped);
        return;
    }
}

/* R2: true when a failover of another cluster may be waiting for this channel to be cut. */
static bool is_cut_awaited(const struct work *w, const struct fsm_channel *channel)
{
    const struct fsm_state *state = w->in->state;
    const struct fsm_cluster *source = fsm_cluster_find(state, channel->source.cluster);
    if (source == NULL || fsm_site_is_in_set(w->cluster)) return false; /* G5: a standby is passed over. */
    RING_EACH(c, ring_others(state, w->in->cluster)) {
        const struct fsm_plan *p = fsm_plan_running(state, c);
        if (p == NULL || p->kind != PLAN_FAILOVER || p->step != STEP_PROMOTE) continue;
        if (collect_awaits(state, &state->clusters[c], channel)) return true;
        if (!fsm_cluster_feeds(source)) return true; /* The readers of a lost reader take its place. */
    }
    return false;
}

/* R2: a cut records what the master has, so no other server of its cluster may have got more from the ring. */
static bool has_all_of_cluster(const struct work *w, const struct view_facts *master)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_reign *reign = fsm_reign_current(c);
    if (fsm_has_unfinished_move(c)) return false;         /* Its candidate may have fetched more. */
    if (choose_may_have_missed_failover(w)) return false; /* Another server may have been master since. */
    if (reign != NULL && master->started_s == reign->started_s[c->master]) return true;
    return master->durable && doubt_has_all_commits(w, c->master); /* Else its restart may have taken some. */
}

void link_begin_awaited_cut(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *master = c->channels_n > 0 ? ring_master(w, w->in->cluster) : NULL;
    if (master == NULL || w->update->diagnosis.row == DIAGNOSIS_PROMOTED) return;
    if (c->paused || c->servers[c->master].maintenance || fsm_is_in_place(c)) return; /* S7 */
    for (const struct fsm_channel *ch = c->channels; ch < c->channels + c->channels_n; ch++) {
        struct fsm_link aim = {0};
        struct link_choice choice;
        if (!is_cut_awaited(w, ch) || !has_all_of_cluster(w, master)) continue;
        link_choose(w, ch, &choice);
        if (choice.verdict == NULL) continue; /* R1: its relay log may be the last copy. */
        (void)TEXT_COPY(aim.channel, ch->spec.name);
        if (!propose(w, c->master, &aim, "no-source")) continue;
        MARK(link_is_cut_on_unready_master);
        return;
    }
}

bool link_begin_removal(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->channels_n && ring_master(w, w->in->cluster) != NULL; i++) {
        struct fsm_link aim = {0};
        (void)TEXT_COPY(aim.channel, w->cluster->channels[i].spec.name);
        if (!w->cluster->channels[i].is_leaving) continue;
        if (propose(w, w->cluster->master, &aim, FSM_CHANNEL_REMOVED)) return true;
    }
    return false;
}

/* What an operator has stopped stays so. */
const char *relink_channel(const struct plan_input *input, const struct fsm_channel *channel,
                           struct fsm_cmd_plan_begin *begin)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct view_facts *master = ring_master(&w, input->cluster);
    const struct view_channel *link = master != NULL ? ring_link(master, channel) : NULL;
    if (link == NULL || link->io != VIEW_IO_YES || !link->applier) return "it does not run";
    begin->kind = PLAN_LINK;
    begin->from = w.cluster->master;
    begin->to = begin->acker = FSM_SERVER_NONE;
    (void)TEXT_COPY(begin->link.channel, channel->spec.name);
    begin->link.source = channel->source;
    return NULL;
}

/* --- its steps --- */

static void give_up(struct work *w, const char *why)
{
    const char *channel = w->plan->link.channel;
    struct text reason = work_fail(w);
    if (channel[0] == '\0')
        WORK_SAY(w, &reason, keeps_links, work_name(w, w->plan->from), why);
    else WORK_SAY(w, &reason, not_linked, channel, why);
}

/* False where no other plan would begin in its place. */
static bool may_yield(const struct work *w)
{
    /* That failover may be impossible, and one of another cluster waits for this link to be dropped or cut. */
    const struct fsm_channel *channel = fsm_channel_find(w->in->state, w->plan->link.channel, NULL);
    bool may_cut = channel != NULL && w->update->diagnosis.acts && work_reads(w, w->plan->from);
    bool is_awaited = ring_is_fetching(w, w->plan->from) || (may_cut && is_cut_awaited(w, channel));
    if (is_awaited && work_step_ms(w) < AWAITED_MS) return false;
    return w->cluster->ring.absence == fsm_absence_none && fsm_cluster_invariant(w->in->state, w->cluster) == NULL;
}

static bool is_overdue(const struct work *w)
{
    return work_step_ms(w) >= GIVE_UP_MS && !head_needs_time(w);
}

/* Asks for the verb, or ends the plan. Returns the verb to be filled, or NULL. */
static struct verb *ask(struct work *w, enum verb_kind kind)
{
    uint8_t server = w->plan->from;
    WORK_WHY(w, "%s on %s (%s)", words_verb(verb_name(kind)), work_name(w, server), repair_error(w, server, kind));
    if (is_overdue(w) || (kind == VERB_LINK && work_has_failed(w, server, kind))) {
        give_up(w, repair_error(w, server, kind));
        return NULL;
    }
    if (may_yield(w) && repair_yields(w)) return NULL;
    struct verb *v = work_ask(w, server, kind);
    if (v == NULL) return NULL;
    if (w->plan->link.channel[0] != '\0') ring_link_name(w->plan->link.channel, v->link);
    else if (server == w->cluster->master) (void)TEXT_COPY(v->link, VIEW_TAIL_LINK);
    return v;
}

static void drop(struct work *w)
{
    if (work_is_done(w, w->plan->from, VERB_UNLINK)) {
        struct fsm_cmd_plan_step *step = work_advance(w, STEP_DONE);
        const char *executed = work_reading(w, w->plan->from, VERB_UNLINK)->executed;
        if (ring_is_fetching(w, w->plan->from)) (void)TEXT_COPY(step->target, executed);
        return;
    }
    struct verb *v = ask(w, VERB_UNLINK);
    if (v == NULL) return;
    v->may_refetch = true;
    v->is_async = w->plan->from != w->cluster->master;
}

static bool is_still_chosen(const struct work *w, const struct fsm_channel *channel, const struct link_choice *choice)
{
    struct fsm_link aim;
    fill_aim(w, channel, choice, &aim);
    return aim.source.server_id != 0 && fsm_source_equal(&aim.source, &w->plan->link.source);
}

/* G4: the donor of a new primary site may have less than the relay log of its head. */
static bool salvages_first(struct work *w)
{
    if (w->cluster->site.stage != SITE_CATCHING_UP || w->plan->link.source.server_id == 0) return false;
    if (!head_salvages_link(w)) return false;
    MARK(link_salvages_first);
    if (is_overdue(w)) give_up(w, HEAD_SALVAGING);
    else if (may_yield(w)) (void)repair_yields(w);
    return true;
}

/* R2: the state takes no source in a cluster that fails over, not even the present one. */
static bool is_source_failing_over(const struct work *w, const struct link_choice *choice)
{
    const struct fsm_state *state = w->in->state;
    if (!fsm_plan_holds_reigns(fsm_plan_find(state, state->clusters[choice->cluster].plan))) return false;
    MARK(link_source_fails_over);
    return true;
}

static void cut(struct work *w, const struct fsm_channel *channel, const struct link_choice *choice)
{
    const struct view_reading *r = work_reading(w, w->plan->from, VERB_CUT);
    if (salvages_first(w)) return;
    if (!work_is_done(w, w->plan->from, VERB_CUT)) {
        struct verb *v = ask(w, VERB_CUT);
        if (v != NULL) v->patience_ms = DRAIN_MS;
        return;
    }
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    bool is_drained = position_contains(w->cluster->flavour, r->executed, r->received);
    bool may_point = is_drained || (choice->may_refetch && link != NULL && !link->applier);
    bool is_due = may_point && is_still_chosen(w, channel, choice) && !is_source_failing_over(w, choice);
    struct fsm_cmd_plan_step *step = work_advance(w, is_due ? STEP_REPOINT : STEP_DONE);
    (void)TEXT_COPY(step->target, r->received);
    TEXT_FORMAT(step->evidence, "%s: received %s, executed %s\n", work_name(w, w->plan->from),
                POSITION_PAIR(r->received, r->executed));
}

/* A catch-up that is set up again has the verdict of its repair. Only its source tells it from other links. A source
 * that is declared upstream needs no end: it has only updates that this cluster is to get. */
static bool is_catch_up(const struct work *w, uint8_t source)
{
    if (text_equal(w->plan->verdict, "catch-up")) return true;
    return !fsm_site_is_in_set(w->cluster) && !ring_has(ring_upstream(w->in->state, w->in->cluster), source);
}

static void point(struct work *w, const struct fsm_channel *channel, const struct link_choice *choice)
{
    uint8_t server = w->plan->from, cluster = ring_place(w->in->state, channel->source.cluster);
    if (work_is_done(w, server, VERB_LINK)) {
        work_advance(w, STEP_DONE)->started_s[server] = work_reading(w, server, VERB_LINK)->started_s;
        return;
    }
    const struct fsm_cluster *from = &w->in->state->clusters[cluster];
    uint8_t source = fsm_server_with_id(from, channel->source.server_id);
    if (source == FSM_SERVER_NONE || !fsm_cluster_feeds(from) || collect_awaits(w->in->state, from, channel)) {
        give_up(w, "its source has changed again");
        return;
    }
    /* A new leader first has to read the survivors: a catch-up must not begin without its end. */
    const struct verb_outcome *o = work_outcome(w, server, VERB_LINK);
    bool is_to_send = o == NULL || o->state == VERB_STATE_UNKNOWN;
    if (is_to_send && is_catch_up(w, cluster) && choice->until[0] == '\0') {
        if (work_step_ms(w) >= evidence_fresh_ms(w->cluster)) give_up(w, "there is nothing to catch up with any more");
        return;
    }
    struct verb *v = ask(w, VERB_LINK);
    ring_source(w, v, cluster, source);
    if (v == NULL) return;
    v->may_refetch = choice->may_refetch;
    (void)TEXT_COPY(v->until, choice->until);
}

static void step(struct work *w)
{
    const struct fsm_channel *channel = fsm_channel_find(w->in->state, w->plan->link.channel, NULL);
    struct link_choice choice;
    if (channel == NULL || text_equal(w->plan->verdict, FSM_CHANNEL_REMOVED)) {
        drop(w);
        return;
    }
    link_choose(w, channel, &choice);
    if (w->plan->step == STEP_REVOKE) cut(w, channel, &choice);
    else point(w, channel, &choice);
}

const struct plan_kind plan_kind_link = {.step = step, .servers = plan_kind_from};
