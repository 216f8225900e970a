/* A cluster that is out of its ring, and its way back: ring.h. PURE. R4.
 *
 * An operator begins it (ring_operator.c), or on_cluster_back: merge. A cluster that was only cut off takes writes all
 * the time, and has the usual plans beside these stages.
 *
 * First DISCARDING, if so chosen (kind_discard.c). CATCHING_UP: the closed
 * master gets its ackers and its links, and executes what it has missed. OPENING: its readers leave their detours; then
 * it opens. Each stage waits without a limit and says for what: the ring works without this cluster. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/channels.h"
#include "plan/evidence.h"
#include "plan/restarted.h"
#include "plan/rules/choose.h"
#include "plan/rules/ring.h"

enum { LAG_MS = 1000 };

const char *ring_sent(const struct work *w, const char *binlog, char kept[FSM_GTID_SIZE])
{
    const struct fsm_state *state = w->in->state;
    ring_set own = ring_one(w->in->cluster), readers = ring_downstream(state, w->in->cluster);
    char has[FSM_GTID_SIZE], part[FSM_GTID_SIZE];
    bool is_read = ring_rest(state, own, binlog, kept);
    RING_EACH(c, readers) {
        const struct fsm_cluster *to = &state->clusters[c];
        if (!fsm_cluster_reads(to)) continue;
        const struct view_facts *master = ring_master(w, c);
        if (master == NULL)
            return "the master of a cluster that gets its updates cannot be read: bring it back, or heal that cluster";
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (text_equal(ch->source.cluster, w->cluster->name)) return "a channel from it is not cut yet";
        }
        ring_received(to, master, has);
        is_read &= ring_part(state, own, has, part) && position_add(w->cluster->flavour, kept, part);
    }
    return is_read ? NULL : "the positions cannot be read";
}

const struct fsm_cluster *ring_find_absent_reader(const struct work *w)
{
    RING_EACH(c, ring_downstream(w->in->state, w->in->cluster)) {
        if (!fsm_cluster_reads(&w->in->state->clusters[c])) return &w->in->state->clusters[c];
    }
    return NULL;
}

/* --- what it waits for --- */

/* True when the master has executed what its source had at some manager's last reading. A busy source is always ahead
 * of that; then it must have what the ring had when the return began, and execute without a lag. */
static bool has_caught_up(const struct work *w, const struct fsm_channel *channel, const struct view_channel *link)
{
    const struct fsm_cluster *from = fsm_cluster_find(w->in->state, channel->source.cluster);
    const struct view *view = from != NULL ? w->in->others[fsm_cluster_index(w->in->state, from)] : NULL;
    char executed[FSM_GTID_SIZE];
    if (view == NULL || link == NULL || link->io != VIEW_IO_YES || !link->applier) return false;
    ring_executed(w->cluster, ring_master(w, w->in->cluster), executed);
    bool has_due = w->cluster->ring.due[0] != '\0' && position_contains(from->flavour, executed, w->cluster->ring.due);
    if (has_due && link->lag_ms >= 0 && link->lag_ms <= LAG_MS) return true;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[from->master];
        if (!evidence_heard(view, m) || !evidence_ok(from, o)) continue;
        if (position_contains(from->flavour, executed, o->facts.binlog)) return true;
    }
    return false;
}

static const struct fsm_channel *find_lagging(const struct work *w)
{
    const struct view_facts *master = ring_master(w, w->in->cluster);
    struct ring_routes routes;
    ring_route(w->in->state, w->in->cluster, &routes);
    for (uint8_t i = 0; i < w->cluster->channels_n; i++) {
        const struct fsm_channel *channel = &w->cluster->channels[i];
        if (routes.feeders[w->in->cluster][i] == RING_NONE) continue;
        if (master == NULL || !has_caught_up(w, channel, ring_link(master, channel))) return channel;
    }
    return NULL;
}

/* Its detour has ended, and it is a broken channel like any other. Only an operator starts that applier. */
static bool is_back_and_broken(const struct work *w, uint8_t reader, const struct fsm_channel *channel)
{
    const struct view_channel *link = ring_link(ring_master(w, reader), channel);
    if (link == NULL || link->sql_errno == 0 || link->io != VIEW_IO_YES) return false;
    if (link->source_server_id != channel->source.server_id) return false;
    MARK(return_passes_broken_reader);
    return true;
}

static const struct fsm_channel *find_away(const struct work *w)
{
    const struct fsm_state *state = w->in->state;
    RING_EACH(c, ring_readers(state, w->in->cluster)) {
        const struct fsm_cluster *to = &state->clusters[c];
        for (const struct fsm_channel *ch = to->channels; fsm_cluster_reads(to) && ch < to->channels + to->channels_n;
             ch++) {
            if (ch->is_leaving || !text_equal(ch->spec.from, w->cluster->name)) continue;
            if (!text_equal(ch->source.cluster, w->cluster->name)) return ch;
            if (ch->linked_s == 0 && !is_back_and_broken(w, c, ch)) return ch;
        }
    }
    return NULL;
}

/* Like cluster_timeout, the key is about the cluster that a channel comes from. */
bool ring_returns_by_itself(const struct plan_input *in)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    ring_set readers = ring_readers(in->state, in->cluster);
    unsigned merging_n = 0;
    if (w.cluster->ring.must_not_merge) return false;
    RING_EACH(c, readers) {
        const struct fsm_cluster *to = &in->state->clusters[c];
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (!text_equal(ch->spec.from, w.cluster->name)) continue;
            if (!ch->spec.merges) return false;
            merging_n++;
        }
    }
    /* One that is not read has nothing to merge. */
    for (uint8_t i = 0; i < w.cluster->channels_n; i++) merging_n += w.cluster->channels[i].spec.merges;
    return merging_n > 0;
}

/* R3: out of its ring no failover begins by itself, so none finishes one that has failed. */
bool ring_return_needs_failover(const struct plan_input *in)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    const struct fsm_ring *ring = &w.cluster->ring;
    if (ring->absence != ABSENCE_CATCHING_UP && ring->absence != ABSENCE_OPENING) return false;
    if (ring->is_open || w.cluster->plan != 0) return false; /* An open one keeps its failover. */
    const struct view_facts *master = ring_master(&w, in->cluster);
    return master != NULL && master->read_only && restarted_is_taken_over(&w);
}

static void add_merge(const struct work *w, const struct view_facts *master, struct text *t)
{
    if (master == NULL) {
        text_add(t, "it returns by itself when its master answers again");
        return;
    }
    text_addf(t, "its master answers again and %s; ", master->read_only ? "stays read-only" : "takes writes");
    if (ring_begin_return(w, POLICY_MERGE, false, NULL, t) == FSM_OK) text_add(t, "it returns by itself");
}

static void add_lost(const struct work *w, struct text *t)
{
    const struct fsm_plan *discard = work_newest_ended(w, PLAN_DISCARD);
    const struct view_facts *master = ring_master(w, w->in->cluster);
    if (master == NULL) text_add(t, "when its servers run again: ");
    else if (master->read_only) text_add(t, "its master answers again, and stays read-only until: ");
    else text_add(t, "its master answers again and takes writes, which no other cluster gets, until: ");
    text_addf(t, "regent channel return %s", w->cluster->name);
    if (discard != NULL && discard->token > w->cluster->ring.since) {
        text_addf(t, " --policy merge, but first read docs/operate/channels.md#the-cluster-returns; %s",
                  PHRASE_SHOWN(discard->reason));
    }
}

/* R3: out of its ring no failover begins by itself. A discard allows none. */
static void add_failover(const struct work *w, const char *when, struct text *t)
{
    if (w->cluster->ring.absence == ABSENCE_DISCARDING || w->cluster->ring.is_open) return;
    text_addf(t, "; %s, keep applications away until it has returned, and run regent failover %s", when,
              w->cluster->name);
}

static void add_unread(const struct work *w, struct text *t)
{
    text_addf(t, "its master %s cannot be read: bring it back", work_name(w, w->cluster->master));
    add_failover(w, "if it is gone for good", t);
}

static void add_obstacle(const struct work *w, const char *obstacle, struct text *t)
{
    text_addf(t, "its master cannot be made writable: %s", obstacle);
    add_failover(w, ring_return_needs_failover(w->in) ? "to finish that" : "if that lasts", t);
}

void ring_add_return(const struct work *w, struct text *t)
{
    const struct view_facts *master = ring_master(w, w->in->cluster);
    enum fsm_absence absence = w->cluster->ring.absence;
    const struct fsm_channel *awaited = absence == ABSENCE_CATCHING_UP ? find_lagging(w) : find_away(w);
    const char *obstacle = master != NULL && master->read_only ? restarted_obstacle(w) : NULL;
    uint8_t author = master != NULL && absence == ABSENCE_CATCHING_UP ? ring_find_awaited(w) : RING_NONE;
    if (absence == ABSENCE_LOST && ring_returns_by_itself(w->in)) add_merge(w, master, t);
    else if (absence == ABSENCE_LOST) add_lost(w, t);
    else if (master == NULL) add_unread(w, t);
    else if (absence == ABSENCE_DISCARDING) text_add(t, "the transactions that it had not sent are saved and undone");
    else if (obstacle != NULL) add_obstacle(w, obstacle, t);
    else if (awaited == NULL && author != RING_NONE)
        text_addf(t, "it waits for what %s wrote meanwhile; to go without that: regent channel return %s --anyway",
                  w->in->state->clusters[author].name, w->cluster->name);
    else if (awaited == NULL) text_add(t, "it is about to become writable");
    else if (absence == ABSENCE_CATCHING_UP) text_addf(t, "channel %s fetches what it has missed", awaited->spec.name);
    else text_addf(t, "it becomes writable when channel %s reads it again", awaited->spec.name);
}

/* --- its stages --- */

static bool move(struct work *w, enum fsm_absence to)
{
    (void)ring_move(w, to, work_propose(w, CMD_RING));
    return true;
}

static bool advance(struct work *w, const struct view_facts *master)
{
    enum fsm_absence absence = w->cluster->ring.absence;
    if (absence == ABSENCE_CATCHING_UP && find_lagging(w) == NULL && ring_find_awaited(w) == RING_NONE)
        return move(w, ABSENCE_OPENING);
    if (absence != ABSENCE_OPENING || find_away(w) != NULL) return false;
    if (!master->read_only) return move(w, fsm_absence_none);
    restarted_return(w, true);
    return true;
}

/* Records that it takes writes, or that an operator has made it read-only. True when it proposed. */
static bool note_open(struct work *w, const struct view_facts *master)
{
    const struct fsm_ring *ring = &w->cluster->ring;
    bool is_closed = master->read_only && w->update->diagnosis.row == DIAGNOSIS_CLOSED;
    if (w->in->state->version < FSM_VERSION_RING_NOTES || ring->absence == ABSENCE_OPENING) return false;
    if (ring->is_open ? !is_closed : master->read_only) return false;
    (void)ring_propose(w, ring->is_open ? RING_ACT_SILENT : RING_ACT_OPEN, w->cluster);
    return true;
}

static bool merge(struct work *w)
{
    char steps[FSM_EVIDENCE_SIZE];
    struct text unused = TEXT_ON(steps);
    if (w->cluster->ring.absence != ABSENCE_LOST || !ring_returns_by_itself(w->in)) return false;
    if (ring_begin_return(w, POLICY_MERGE, false, NULL, &unused) != FSM_OK) return false;
    return ring_begin_return(w, POLICY_MERGE, false, work_propose(w, CMD_RING), &unused) == FSM_OK;
}

/* True when the usual plans have to give it a writable master again. */
static bool needs_master(const struct work *w)
{
    const struct diagnosis *d = &w->update->diagnosis;
    return d->acts || d->row == DIAGNOSIS_RESTARTED || choose_unfinished_successor(w) != FSM_SERVER_NONE;
}

bool ring_return(struct work *w)
{
    enum fsm_absence absence = w->cluster->ring.absence;
    if (absence == fsm_absence_none) return false;
    if (w->cluster->ring.is_open && needs_master(w)) return false;
    const struct view_facts *master = ring_master(w, w->in->cluster);
    struct text why = work_why(w);
    text_addf(&why, "%s is out of its ring: ", w->cluster->name);
    ring_add_return(w, &why);
    if (absence != ABSENCE_LOST) work_look_again(w);
    if (master == NULL || !work_is_read_since(w, w->cluster->master)) return true;
    if (absence == ABSENCE_DISCARDING) {
        discard_begin(w);
        return true;
    }
    if (note_open(w, master) || merge(w)) return true;
    /* The applier of a link waits for acknowledgements like a client, so the ackers come first. */
    if (master->read_only && absence != ABSENCE_LOST && restarted_lacks_acker(w)) {
        restarted_return(w, false);
        return true;
    }
    if (advance(w, master)) return true;
    if (!master->read_only) return w->update->diagnosis.acts;
    if (!close_begin(w)) (void)link_begin(w);
    return true;
}
