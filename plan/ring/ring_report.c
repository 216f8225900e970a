/* The state of a channel in one word, with what to do: channels.h. PURE. */
#include "fsm/fork.h"
#include "fsm/words.h"
#include "lib/base/mark.h"
#include "model/advice.h"
#include "model/position.h"
#include "plan/due/fork.h"
#include "plan/evidence.h"
#include "plan/ndb/ndb.h"

/* The link has no lag of its own while its source, a replica, is stalled by a lock. */
static int64_t source_lag_ms(const struct work *w, uint8_t from, uint8_t server)
{
    struct ring_other room;
    const struct work *f = ring_other(w, from, &room);
    if (f == NULL || server == FSM_SERVER_NONE || server == f->cluster->master || !work_reads(f, server)) return 0;
    const struct view_channel *feed = evidence_feed(f->cluster, facts_of(f, server));
    return feed != NULL ? feed->lag_ms - feed->delay_s * INT64_C(1000) : 0;
}

static void measure(const struct work *w, const struct fsm_channel *channel, struct channel_report *report)
{
    const struct fsm_state *state = w->in->state;
    uint8_t from = ring_place(state, channel->source.cluster);
    const struct view_facts *master = ring_master(w, w->in->cluster), *source = ring_master(w, from);
    const struct view_channel *link = ring_link(master, channel);
    char executed[FSM_GTID_SIZE];
    if (from == RING_NONE) return;
    uint8_t server = fsm_server_with_id(&state->clusters[from], channel->source.server_id);
    if (server != FSM_SERVER_NONE) report->source = state->clusters[from].servers[server].name;
    if (link != NULL) report->lag_ms = link->lag_ms;
    int64_t upstream_ms = source_lag_ms(w, from, server);
    if (report->lag_ms >= 0 && upstream_ms > report->lag_ms) report->lag_ms = upstream_ms;
    if (master == NULL || source == NULL) return;
    if (fsm_has_other_history(w->cluster)) return; /* G5: the same numbers may stand for other transactions. */
    ring_executed(w->cluster, master, executed);
    uint64_t n = position_lacks(w->cluster->flavour, executed, source->binlog);
    report->behind = n <= INT64_MAX ? (int64_t)n : -1;
}

static void add_start(const struct work *w, const struct view_channel *link, struct text *t)
{
    const struct view_facts *master = ring_master(w, w->in->cluster);
    text_addf(t, "START %s%s '%s' on %s", words_for(master, WORD_REPLICA), traits_of(w->cluster)->for_channel,
              link->name, work_name(w, w->cluster->master));
}

/* NULL: it runs. */
static const char *judge_link(const struct work *w, const struct view_channel *link, struct text *t)
{
    if (fsm_site_is_standby(w->cluster) && position_may_have_hole_in(ring_master(w, w->in->cluster), link)) {
        text_addf(t, "%s was written to, and its parallel workers may have skipped a transaction with the same number. "
                     "Do not start it again: make %s a new copy", work_name(w, w->cluster->master), w->cluster->name);
        return "broken";
    }
    if (link->sql_errno != 0) {
        text_addf(t, "its SQL thread has stopped with error %u (%s); Regent skips no transaction: remove the cause "
                     "(docs/operate/channels.md, \"Conflicts\"), then ", link->sql_errno, link->error);
        add_start(w, link, t);
        return "broken";
    }
    if (link->io != VIEW_IO_YES && link->io_errno != 0) {
        text_addf(t, "its IO thread has error %u (%s); Regent retries", link->io_errno, link->error);
        return "broken";
    }
    if (link->io == VIEW_IO_CONNECTING) text_add(t, "its IO thread is not connected yet");
    if (link->io == VIEW_IO_CONNECTING) return "waiting";
    if (link->io == VIEW_IO_YES && link->applier) return NULL;
    text_addf(t, "its %s was stopped by hand: ", link->applier ? "IO thread" : "SQL thread");
    add_start(w, link, t);
    return "stopped";
}

/* Logs expire, and a server begins a new one when it is rebuilt or its tail is undone. */
static const char *judge_refused(const struct work *w, const struct fsm_channel *channel, struct text *t)
{
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    const struct fsm_server *unasked = link_find_unasked(w, channel);
    MARK(channel_is_refused_by_all);
    if (unasked != NULL) text_addf(t, "%s cannot send, and may have the logs: bring it back first; ", unasked->name);
    text_addf(t, "each server of %s in service refuses it with error %u (%s); Regent retries. If none has the binary "
                 "logs that it needs, replace %s, which loses what only it has: " RING_SAVE_FIRST,
              channel->source.cluster, link->io_errno, link->error, w->cluster->name);
    return "broken";
}

static const char *judge_cut(const struct work *w, const struct fsm_channel *channel, struct text *t)
{
    const struct fsm_state *state = w->in->state;
    struct ring_routes routes;
    ring_route(state, w->in->cluster, &routes);
    if (routes.feeders[w->in->cluster][channel - w->cluster->channels] != RING_NONE) {
        text_add(t, "it has no source at the moment");
        return "waiting";
    }
    text_addf(t, "%s is out of the ring, and this channel has no other cluster to read", channel->spec.from);
    return "cut";
}

static const char *judge(const struct work *w, const struct fsm_channel *channel, struct text *t)
{
    const struct view_facts *master = ring_master(w, w->in->cluster);
    const struct view_channel *link = ring_link(master, channel);
    struct link_choice choice;
    if (!fsm_cluster_reads(w->cluster)) text_addf(t, "%s is out of the ring", w->cluster->name);
    if (!fsm_cluster_reads(w->cluster)) return "cut";
    if (master == NULL) text_addf(t, "the master of %s cannot be read", w->cluster->name);
    if (master == NULL) return "unknown";
    link_choose(w, channel, &choice);
    if (channel->is_leaving) text_add(t, "it is being removed");
    if (channel->is_leaving) return "leaving";
    if (choice.problem[0] != '\0') text_add(t, choice.problem);
    if (choice.problem[0] != '\0') return "blocked";
    bool is_in_ring = !fsm_site_is_in_set(w->cluster) && channel->source.server_id != 0; /* A standby is rebuilt. */
    if (is_in_ring && fork_is_refused_by_all(w, channel)) return judge_refused(w, channel, t);
    bool has_error = link != NULL && (link->sql_errno != 0 || (link->io != VIEW_IO_YES && link->io_errno != 0));
    if (has_error && (link->sql_errno != 0 || channel->source.server_id != 0)) return judge_link(w, link, t);
    if (choice.verdict != NULL) {
        text_addf(t, "it is about to be changed (%s)%s", words_cause(choice.verdict),
                  w->cluster->paused ? " once its cluster is resumed" : "");
        return "waiting";
    }
    if (link == NULL || channel->source.server_id == 0) return judge_cut(w, channel, t);
    if (!fsm_cluster_feeds(fsm_cluster_find(w->in->state, channel->source.cluster))) {
        text_addf(t, "it executes what it has received from %s", channel->source.cluster);
        return "waiting";
    }
    const char *trouble = judge_link(w, link, t);
    if (trouble != NULL || text_equal(channel->source.cluster, channel->spec.from)) return trouble;
    text_addf(t, "it reads %s, because %s is out of the ring", channel->source.cluster, channel->spec.from);
    return choice.until[0] != '\0' ? "catching-up" : "detour";
}

void channel_report(const struct plan_input *in, const struct fsm_channel *channel, struct channel_report *report)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    *report = (struct channel_report){.source = "", .lag_ms = -1, .behind = -1};
    if (traits_of(w.cluster)->has_sql_nodes) {
        ndb_channel_report(&w, channel, report);
        return;
    }
    report->sink = work_name(&w, w.cluster->master);
    struct text t = TEXT_ON(report->problem);
    const char *trouble = judge(&w, channel, &t);
    report->is_well = trouble == NULL;
    report->state = trouble != NULL ? trouble : "ok";
    measure(&w, channel, report);
}

bool ring_report(const struct plan_input *in, struct text *t)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    char evidence[FSM_EVIDENCE_SIZE];
    struct text unused = TEXT_ON(evidence);
    bool asks;
    if (w.cluster->ring.absence != fsm_absence_none) {
        text_add(t, w.cluster->ring.absence == ABSENCE_LOST ? "lost to its ring; " : "returns to its ring; ");
        (traits_of(w.cluster)->has_sql_nodes ? ndb_add_return : ring_add_return)(&w, t);
        return true;
    }
    if (in->view == NULL || !ring_has_timed_out(&w, &asks, &unused) || !asks) return false;
    text_addf(t, "no server answers, and its ring is interrupted: bring it back. Only if that takes too long: "
                 "regent channel heal %s", w.cluster->name);
    return true;
}

/* For a source that cannot send yet, such as the acker of a returning cluster. False: the channel has no route. */
static bool expect_source(const struct work *w, uint8_t channel, struct link_choice *choice)
{
    struct ring_routes routes;
    ring_route(w->in->state, w->in->cluster, &routes);
    choice->cluster = routes.feeders[w->in->cluster][channel];
    if (choice->cluster == RING_NONE) return false;
    const struct fsm_cluster *from = &w->in->state->clusters[choice->cluster];
    choice->server = from->backup != FSM_SERVER_NONE ? from->backup : from->master;
    return true;
}

void ring_preview(const struct plan_input *in, void (*each)(void *arg, const struct verb *, const struct view_facts *),
                  void *arg)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    const struct view_facts *master = ring_master(&w, in->cluster);
    if (traits_of(w.cluster)->has_sql_nodes && in->view != NULL) ndb_preview(&w, each, arg);
    for (uint8_t i = 0; master != NULL && i < w.cluster->channels_n; i++) {
        const struct fsm_channel *channel = &w.cluster->channels[i];
        struct verb verb = {.kind = channel->is_leaving ? VERB_UNLINK : VERB_CUT, .server = w.cluster->master};
        struct link_choice choice;
        link_choose(&w, channel, &choice);
        if (choice.verdict == NULL) continue;
        ring_link_name(channel->spec.name, verb.link);
        if (ring_link(master, channel) != NULL) each(arg, &verb, master);
        if (choice.cluster == RING_NONE && !expect_source(&w, i, &choice)) continue;
        verb.kind = VERB_LINK;
        ring_source(&w, &verb, choice.cluster, choice.server);
        (void)TEXT_COPY(verb.until, choice.until);
        each(arg, &verb, master);
    }
}
