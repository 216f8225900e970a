/* The state of a channel between NDB clusters in one word, with what to do; and its dry run: ndb.h. PURE. */
#include "fsm/words.h"
#include "plan/ndb/ndb.h"

/* NULL: it runs. */
static const char *judge_link(const struct work *w, const struct fsm_channel *channel, const struct view_channel *link,
                              struct text *t)
{
    const char *sink = work_name(w, ndb_sink(w->cluster, channel));
    if (link->sql_errno != 0) {
        text_addf(t, "its SQL thread has stopped with error %u (%s); Regent skips nothing: remove the cause "
                     "(docs/operate/ndb.md), then START REPLICA on %s", link->sql_errno, link->error, sink);
        return "broken";
    }
    if (link->io == VIEW_IO_CONNECTING) text_add(t, "its IO thread is not connected yet");
    if (link->io == VIEW_IO_CONNECTING) return "waiting";
    if (link->io == VIEW_IO_YES && link->applier) return NULL;
    text_addf(t, "its %s was stopped by hand: START REPLICA on %s", link->applier ? "IO thread" : "SQL thread", sink);
    return "stopped";
}

static const char *lost_name(const struct work *w, ring_set fetches)
{
    return ring_is_empty(fetches) ? "" : w->in->state->clusters[ring_first(fetches)].name;
}

static const char *judge_change(const struct work *w, const struct fsm_channel *channel,
                                const struct ndb_choice *choice, struct text *t)
{
    const struct fsm_plan *last = ndb_plan_before(w, channel->spec.name, UINT64_MAX);
    if (last != NULL && last->state == PLAN_STATE_RUNNING) last = ndb_plan_before(w, channel->spec.name, last->token);
    if (last == NULL || last->state != PLAN_STATE_FAILED ||
        !ring_equal(last->link.route.carries, choice->link.route.carries)) {
        text_addf(t, "it is about to be changed (%s)%s", words_cause(choice->verdict),
                  w->cluster->paused ? " once its cluster is resumed" : "");
        return "waiting";
    }
    if (phrase_has(last->reason, PHRASE_would_repeat)) {
        text_addf(t, "%s. Count the statements there that %s has executed (docs/operate/ndb.md#schema-changes), and "
                     "with that as N run on %s: SET sql_log_bin = 0; REPLACE INTO mysql.ndb_apply_status VALUES (%u, "
                     "%llu, '', %u, N)", PHRASE_SHOWN(last->reason), w->cluster->name, work_name(w, last->to),
                  VIEW_NDB_DECISION_ID, (unsigned long long)choice->link.route.has, last->link.source.server_id);
        return "blocked";
    }
    if (!phrase_has(last->reason, PHRASE_would_mix)) {
        text_addf(t, "%s; Regent retries with each pair of SQL nodes", PHRASE_SHOWN(last->reason));
        if (phrase_has(last->reason, PHRASE_log_too_short)) {
            text_addf(t, ". If none has that epoch, %s cannot get what it lacks: ", w->cluster->name);
            ndb_add_replacement(w, t);
        }
        return "broken";
    }
    text_addf(t, "%s has updates of %s that %s lacks, and %s. That catch-up may also repeat statements such as "
                 "TRUNCATE: save their tables first. To take them all: regent channel heal %s --anyway",
              last->link.source.cluster, lost_name(w, last->link.route.fetches), w->cluster->name,
              phrase_detail(OF_PLAN, last->reason), lost_name(w, last->link.route.fetches));
    return "blocked";
}

/* A channel without a route is cut; one that has a route waits for another channel. */
static const char *judge_cut(const struct work *w, const struct fsm_channel *channel, struct text *t)
{
    const struct fsm_plan *refused = ndb_refused_catch_up(w, ring_place(w->in->state, channel->spec.from));
    if (refused != NULL && phrase_has(refused->reason, PHRASE_log_too_short)) {
        text_addf(t, "%s has updates of %s that %s lacks, but no longer in its binary logs. They come when %s returns "
                     "with its own: bring it back", refused->link.source.cluster, channel->spec.from,
                  w->cluster->name, channel->spec.from);
        return "blocked";
    }
    if (refused != NULL) {
        text_addf(t, "%s has updates of %s that %s lacks, but %s. They also come when %s returns. To fetch them now, "
                     "save the tables of such statements in %s, then: regent channel heal %s --anyway",
                  refused->link.source.cluster, channel->spec.from, w->cluster->name,
                  phrase_detail(OF_PLAN, refused->reason), channel->spec.from, w->cluster->name, channel->spec.from);
        return "blocked";
    }
    bool has_route = ndb_aim(w, channel).cluster != RING_NONE;
    if (has_route) text_add(t, "another channel still carries its updates");
    else text_addf(t, "%s is out of the ring, and this channel has no other cluster to read", channel->spec.from);
    return has_route ? "waiting" : "cut";
}

/* Until then the loss of the cluster in between could not be healed. */
static const char *judge_positions(const struct work *w, const struct fsm_channel *channel,
                                   const struct view_facts *sink, struct text *t)
{
    RING_EACH(c, channel->route.carries) {
        if (ndb_has(w, sink, c) != 0) continue;
        if (!fsm_cluster_feeds(&w->in->state->clusters[c])) continue;
        text_addf(t, "it has brought no epoch of %s yet", w->in->state->clusters[c].name);
        return "waiting";
    }
    return NULL;
}

/* N1. NULL: there is none. */
static const char *judge_second_link(const struct work *w, const struct fsm_channel *channel, struct text *t)
{
    uint8_t server = ndb_second_applier(w, channel);
    if (server == FSM_SERVER_NONE) return NULL;
    const struct fsm_plan *last = ndb_plan_before(w, "", UINT64_MAX);
    if (last != NULL && last->state == PLAN_STATE_RUNNING) last = ndb_plan_before(w, "", last->token);
    bool has_failed = last != NULL && last->state == PLAN_STATE_FAILED && last->from == server;
    text_addf(t, "%s has a link that belongs to no channel, so updates may be applied twice. ", work_name(w, server));
    if (!w->cluster->paused && !has_failed) {
        text_add(t, "Regent is about to drop it");
        return "waiting";
    }
    text_addf(t, "Regent %s: run STOP REPLICA on %s. If you cannot, stop its mysqld",
              w->cluster->paused ? "drops no link in a paused cluster" : "could not drop it, and retries",
              work_name(w, server));
    return "blocked";
}

static const char *judge(const struct work *w, const struct fsm_channel *channel, struct text *t)
{
    const struct view_facts *sink = ndb_facts(w, w->in->cluster, ndb_sink(w->cluster, channel));
    const struct view_channel *link = view_find_default(sink);
    struct ndb_choice choice;
    if (!fsm_cluster_reads(w->cluster)) text_addf(t, "%s is out of the ring", w->cluster->name);
    if (!fsm_cluster_reads(w->cluster)) return "cut";
    if (channel->is_leaving) {
        ndb_choose(w, channel, &choice);
        text_addf(t, "it is being removed%s%s", choice.problem[0] != '\0' ? ", but " : "", choice.problem);
        return "leaving";
    }
    if (ndb_newest(w, w->in->cluster, 0) == NULL) text_addf(t, "no SQL node of %s can be read", w->cluster->name);
    if (t->len > 0) return "unknown";
    const char *trouble = judge_second_link(w, channel, t);
    if (trouble != NULL) return trouble;
    ndb_choose(w, channel, &choice);
    text_add(t, choice.problem);
    if (t->len > 0) return "blocked";
    if (choice.verdict != NULL) return judge_change(w, channel, &choice, t);
    if (channel->source.server_id == 0) return judge_cut(w, channel, t);
    if (link == NULL) text_add(t, "its sink cannot be read");
    if (link == NULL) return "unknown";
    trouble = judge_link(w, channel, link, t);
    if (trouble != NULL) return trouble;
    if (!ring_is_empty(channel->route.fetches)) {
        text_addf(t, "it fetches the last updates of %s from %s", lost_name(w, channel->route.fetches),
                  channel->source.cluster);
        return "catching-up";
    }
    if (sink->ndb.skips_status || ndb_withholds(w, channel, sink)) {
        text_addf(t, "it passes what %s has logged during a detour", channel->source.cluster);
        return "catching-up";
    }
    if (text_equal(channel->source.cluster, channel->spec.from)) return judge_positions(w, channel, sink, t);
    text_addf(t, "it reads %s, because %s is out of the ring", channel->source.cluster, channel->spec.from);
    return "detour";
}

void ndb_channel_report(const struct work *w, const struct fsm_channel *channel, struct channel_report *report)
{
    const struct fsm_cluster *from = fsm_cluster_find(w->in->state, channel->source.cluster);
    uint8_t sink = ndb_sink(w->cluster, channel);
    const struct view_channel *link = view_find_default(ndb_facts(w, w->in->cluster, sink));
    struct text t = TEXT_ON(report->problem);
    const char *trouble = judge(w, channel, &t);
    report->is_well = trouble == NULL;
    report->state = trouble != NULL ? trouble : "ok";
    report->sink = sink != FSM_SERVER_NONE ? w->cluster->servers[sink].name : "";
    if (link != NULL) report->lag_ms = link->lag_ms;
    uint8_t source = from != NULL ? fsm_server_with_id(from, channel->source.server_id) : FSM_SERVER_NONE;
    if (source != FSM_SERVER_NONE) report->source = from->servers[source].name;
}

void ndb_preview(const struct work *w, void (*each)(void *arg, const struct verb *, const struct view_facts *),
                 void *arg)
{
    for (uint8_t i = 0; fsm_cluster_reads(w->cluster) && i < w->cluster->channels_n; i++) {
        struct ndb_choice choice;
        ndb_choose(w, &w->cluster->channels[i], &choice);
        if (choice.verdict == NULL) continue;
        struct verb verb = {.kind = VERB_UNROUTE, .server = choice.from};
        const struct view_facts *old = ndb_facts(w, w->in->cluster, choice.from);
        if (old != NULL && choice.from != choice.to) each(arg, &verb, old);
        if (choice.to == FSM_SERVER_NONE) continue;
        verb = (struct verb){.kind = VERB_ROUTE, .server = choice.to};
        ndb_fill_route(w, &w->cluster->channels[i], &choice.link, &verb);
        each(arg, &verb, ndb_facts(w, w->in->cluster, choice.to));
    }
}

bool ring_node_works(const struct plan_input *in, const struct fsm_node *node, bool *is_known)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    const struct view_facts *facts = ndb_newest(&w, in->cluster, 0);
    bool is_detached = false;
    for (uint8_t i = 0; i < w.cluster->servers_n; i++) {
        const struct view_observation *o = ndb_observed(&w, in->cluster, i);
        is_detached |= o != NULL && o->outcome == VIEW_DETACHED;
    }
    *is_known = facts != NULL || (is_detached && node->role == NODE_DATA);
    return facts != NULL && node->id <= FSM_NODE_ID_MAX && (facts->ndb.nodes[node->id / 8] >> node->id % 8 & 1) != 0;
}

const char *ring_sql_node_obstacle(const struct plan_input *in, uint8_t server, const struct view_facts *facts)
{
    return enlist_obstacle(&in->state->clusters[in->cluster], server, facts);
}
