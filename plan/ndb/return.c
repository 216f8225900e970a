/* An NDB cluster returns to its ring: ndb.h. PURE. R4.
 *
 * CATCHING_UP: its channels continue at the epochs that its data nodes have kept. OPENING: its readers return to it,
 * and pass the gaps that its restart has left. Regent cannot close an NDB cluster, so its operator keeps the
 * applications away until then. */
#include "plan/ndb/ndb.h"

#define REFUSE(t, code, ...) (text_addf((t), __VA_ARGS__), (enum fsm_code)(code))

uint64_t ndb_return_due(const struct fsm_cluster *cluster)
{
    uint64_t due = 0;
    return text_to_u64(cluster->ring.due, &due) ? due : 0;
}

/* The newest of its epochs that any reader has. */
static uint64_t find_sent(const struct work *w)
{
    uint64_t sent = 0;
    RING_EACH(c, ring_readers(w->in->state, w->in->cluster)) {
        const struct fsm_channel *channel = ndb_channel_from(w->in->state, c, w->in->cluster);
        uint64_t has = ndb_remains(w, channel);
        if (has == 0 && channel != NULL) has = ndb_has(w, ndb_newest(w, c, 0), w->in->cluster);
        if (has > sent) sent = has;
    }
    return sent;
}

void ndb_add_replacement(const struct work *w, struct text *t)
{
    const char *name = w->cluster->name;
    text_addf(t, "replace %s. Only it has the rows that were written there", name);
    if (find_sent(w) != 0) {
        text_add(t, " after its epoch ");
        ndb_add_epoch(t, find_sent(w));
    }
    text_addf(t, ": regent channel replace %s counts them, and saves them in a backup first", name);
}

/* In global checkpoints. Echoes are passed in rounds, and end only when the readers leave their detours. */
static unsigned lag_allowed(const struct work *w, const struct fsm_channel *channel)
{
    enum { IN_ECHOES = 20 };
    const struct fsm_plan *last = ndb_plan_before(w, channel->spec.name, UINT64_MAX);
    if (last == NULL || !text_equal(last->verdict, NDB_ECHO)) return 1;
    return IN_ECHOES;
}

/* The first channel into it that lags; NULL: none. */
static const struct fsm_channel *find_behind(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->channels_n; i++) {
        const struct fsm_channel *ch = &w->cluster->channels[i];
        uint8_t from = ndb_aim(w, ch).cluster;
        if (from == RING_NONE) continue;
        uint64_t has = ndb_has(w, ndb_newest(w, w->in->cluster, 0), from), logged = ndb_logged(w, from);
        if (ch->linked_s == 0 || logged == 0 || (has >> 32) + lag_allowed(w, ch) < logged >> 32) return ch;
    }
    return NULL;
}

/* The first channel from it that has applied no epoch since its return; NULL: none. A reader that is down is not
 * awaited. */
static const struct fsm_channel *find_away(const struct work *w)
{
    RING_EACH(c, ring_readers(w->in->state, w->in->cluster)) {
        const struct fsm_channel *ch = ndb_channel_from(w->in->state, c, w->in->cluster);
        const struct view_observation *first = ndb_observed(w, c, 0);
        if (ch == NULL || ch->is_leaving || !fsm_cluster_reads(&w->in->state->clusters[c])) continue;
        const struct view_facts *facts = ndb_newest(w, c, 0);
        if (facts == NULL && first != NULL && first->failing_ms >= FSM_LOST_MIN_MS) continue;
        bool is_linked = ch->linked_s != 0 && text_equal(ch->source.cluster, w->cluster->name);
        if (!is_linked || ndb_has(w, facts, w->in->cluster) <= ndb_return_due(w->cluster)) return ch;
        if (ndb_withholds(w, ch, facts)) return ch;
    }
    return NULL;
}

bool ndb_return(struct work *w)
{
    enum fsm_absence absence = w->cluster->ring.absence;
    if (absence != ABSENCE_CATCHING_UP && absence != ABSENCE_OPENING) return false;
    w->update->diagnosis.suspicious = true;
    if (ndb_newest(w, w->in->cluster, 0) == NULL) return false;
    if ((absence == ABSENCE_CATCHING_UP ? find_behind(w) : find_away(w)) != NULL) return false;
    struct fsm_cmd_ring *c =
        ring_move(w, absence == ABSENCE_CATCHING_UP ? ABSENCE_OPENING : fsm_absence_none, work_propose(w, CMD_RING));
    /* Data nodes that have crashed count again from their last global checkpoint. */
    uint64_t sent = find_sent(w), now = ndb_epoch(w, w->in->cluster);
    struct text due = TEXT_ON(c->due);
    if (absence == ABSENCE_CATCHING_UP) text_addf(&due, "%llu", (unsigned long long)(sent > now ? sent : now));
    WORK_WHY(w, "%s returns to its ring", w->cluster->name);
    return true;
}

static bool can_write_pulse(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_facts *facts = ndb_facts(w, w->in->cluster, i);
        if (facts != NULL && facts->ndb.logs && !facts->read_only) return true;
    }
    return false;
}

void ndb_add_return(const struct work *w, struct text *t)
{
    if (w->cluster->ring.absence == ABSENCE_LOST) {
        text_addf(t, "keep its applications away; when it runs again: regent channel return %s", w->cluster->name);
        return;
    }
    const struct fsm_channel *awaited = w->cluster->ring.absence == ABSENCE_OPENING ? find_away(w) : find_behind(w);
    text_add(t, "keep its applications away until that is done");
    if (awaited != NULL) text_addf(t, "; it waits for channel %s", awaited->spec.name);
    if (awaited == NULL || w->cluster->ring.absence != ABSENCE_OPENING || can_write_pulse(w)) return;
    text_add(t, ", for which Regent has to write a row: switch read_only off on a running SQL node with ndb_log_bin");
}

/* True when no SQL node has logged without a gap since the last epoch that was sent. No pulse is written meanwhile. */
static bool has_restarted(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_facts *facts = ndb_facts(w, w->in->cluster, i);
        if (facts != NULL && facts->ndb.has_epoch_in_file) return false;
    }
    return true;
}

static enum fsm_code check_servers(const struct work *w, struct text *t)
{
    const char *name = w->cluster->name;
    if (ndb_newest(w, w->in->cluster, 0) == NULL) {
        return REFUSE(t, FSM_UNSAFE, "no SQL node of %s has data nodes: start all, without --initial", name);
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!ndb_runs_unread(w, w->in->cluster, i)) continue;
        return REFUSE(t, FSM_UNSAFE, "%s does not answer, and may still apply: bring it back. If you cannot, stop its "
                                     "mysqld", work_name(w, i));
    }
    if (!ndb_is_ahead(w, w->in->cluster, find_sent(w))) return FSM_OK;
    return REFUSE(t, FSM_UNSAFE, "%s counts its epochs from the beginning, so its data nodes have lost their data: "
                                 "keep the binary logs of its SQL nodes, which alone have what it had not sent, and "
                                 "run regent channel replace %s", name, name);
}

enum fsm_code ndb_operator_return(const struct work *w, enum fsm_policy policy, struct fsm_command *command,
                                  struct text *t)
{
    const char *name = w->cluster->name;
    enum fsm_code code = check_servers(w, t);
    if (code != FSM_OK) return code;
    if (policy == POLICY_DISCARD) {
        return REFUSE(t, FSM_INVALID, "Regent undoes no rows in NDB: see what a merge would do, with regent channel "
                                      "return %s --policy merge --dry-run", name);
    }
    bool has_unsent = ndb_logged(w, w->in->cluster) > find_sent(w), has_gap = has_restarted(w);
    if (policy == POLICY_HOLD && (has_unsent || has_gap)) text_addf(t, "%s is held out of its ring.\n", name);
    if (has_unsent) text_addf(t, "%s has logged epochs that no other cluster got: a merge sends them\n", name);
    if (has_gap || has_unsent) {
        text_addf(t, "if its data nodes have crashed, %s has lost its last seconds, which others may have; if its SQL "
                     "nodes have, its last rows were never logged. These rows stay different\n", name);
    }
    if (policy == POLICY_HOLD && (has_unsent || has_gap)) {
        text_addf(t, "First decide whether rows may differ. If so: regent channel return %s --policy merge. If not, ",
                  name);
        ndb_add_replacement(w, t);
        text_add(t, "\n");
        return FSM_UNSAFE;
    }
    text_addf(t, "%s fetches what it has missed\nits readers return to it\n", name);
    (void)TEXT_COPY(ring_move(w, ABSENCE_CATCHING_UP, command)->evidence, t->base);
    return FSM_OK;
}
