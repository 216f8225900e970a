/* An operator's regent channel heal and regent channel return: channels.h. PURE. R3, R4. */
#include <inttypes.h>

#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/ndb/ndb.h"
#include "plan/restarted.h"
#include "plan/rules/choose.h"

#define REFUSE(t, code, ...) (text_addf((t), __VA_ARGS__), (enum fsm_code)(code))

struct fsm_cmd_ring *ring_move(const struct work *w, enum fsm_absence to, struct fsm_command *command)
{
    struct fsm_cmd_ring *c = &command->u.ring;
    command->kind = CMD_RING;
    c->act = RING_ACT_MOVE;
    c->was = w->cluster->ring.absence;
    c->absence = to;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    if (c->was == fsm_absence_none) ring_find_before(w, c->position);
    return c;
}

/* R2: no failover waits for a lost reader. Returns a cluster whose failover waits for this one now, or NULL. */
static const struct fsm_cluster *find_waiting(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->channels_n && !traits_of(w->cluster)->has_sql_nodes; i++) {
        const struct fsm_channel *channel = &w->cluster->channels[i];
        uint8_t place = ring_place(w->in->state, channel->source.cluster);
        struct ring_other room;
        const struct work *from = ring_other(w, place, &room);
        if (from == NULL || ring_master(w, place) != NULL || !ring_answers(w, place)) continue;
        if (channel->source.server_id != from->cluster->servers[from->cluster->master].server_id) continue;
        if (!ring_replica_has_all(from, w->in->cluster, channel)) return from->cluster;
    }
    return NULL;
}

enum fsm_code ring_operator_heal(const struct plan_input *in, bool may_drop, bool may_mix, struct fsm_command *command,
                                 struct text *t)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    const char *name = w.cluster->name;
    char buffer[FSM_EVIDENCE_SIZE];
    struct text evidence = TEXT_ON(buffer);
    if (!fsm_cluster_is_linked(in->state, w.cluster)) return REFUSE(t, FSM_INVALID, "%s has no channel", name);
    if (fsm_site_is_in_set(w.cluster)) {
        return REFUSE(t, FSM_INVALID, "%s is not part of a ring: a lost standby site holds nothing up, and regent site "
                                      "failover replaces a lost primary site", name);
    }
    if (w.cluster->ring.absence != ABSENCE_LOST && !ring_is_lost(&w, 0, &evidence)) {
        const char *next = ring_answers(&w, in->cluster) ? "; to give it up, stop its servers first"
                                                         : " by the evidence so far; try again when this has changed";
        return REFUSE(t, FSM_UNSAFE, "%s is not lost%s:\n%s", name, next, buffer);
    }
    const struct fsm_cluster *waiting = find_waiting(&w);
    if (waiting != NULL && !may_drop) {
        return REFUSE(t, FSM_UNSAFE, "%s may have transactions that only the failed master of %s had: bring one of "
                      "them back. To let %s fail over without these: regent channel heal %s --accept-loss",
                      name, waiting->name, waiting->name, name);
    }
    if (may_drop) text_add(&evidence, "an operator accepts the loss of relay logs with its updates\n");
    if (may_mix) text_add(&evidence, "an operator lets survivors fetch updates that they are not declared to get\n");
    struct fsm_cmd_ring *c = ring_move(&w, ABSENCE_LOST, command);
    c->may_drop = may_drop || (c->was == ABSENCE_LOST && w.cluster->ring.may_drop);
    c->may_mix = may_mix || (c->was == ABSENCE_LOST && w.cluster->ring.may_mix);
    (void)TEXT_COPY(c->evidence, buffer);
    text_addf(t, "%s%s is lost to its ring: its readers stop receiving from it, and execute their relay logs\n"
                 "a survivor that is behind fetches its updates from the one that is ahead\n"
                 "the ring closes around it\n", buffer, name);
    if (c->may_drop) {
        text_addf(t, "until %s returns, each of its readers may discard a relay log with the last copy of its updates, "
                     "also one that is not blocked now\n", name);
    }
    if (c->may_mix && traits_of(w.cluster)->has_sql_nodes) {
        text_add(t, "each catch-up repeats the statements that it fetches: a TRUNCATE or DROP deletes the rows written "
                    "since\n");
    }
    return FSM_OK;
}

static enum fsm_code hold(const struct work *w, uint64_t unsent_n, const char *binlog, const char *kept, struct text *t)
{
    const char *name = w->cluster->name;
    const struct fsm_cluster *reader = ring_find_absent_reader(w);
    if (reader != NULL) {
        return REFUSE(t, FSM_UNSAFE,
                      "%s is held out of its ring: it may have unsent transactions, which is not known while %s is out "
                      "too.\nTo keep and send them: regent channel return %s --policy merge (a row that was changed on "
                      "both sides may stop a channel, or differ).\n", name, reader->name, name);
    }
    return REFUSE(t, FSM_UNSAFE,
                  "%s is held out of its ring: it has %" PRIu64 " transactions that no other cluster got (it is at %s, "
                  "they have %s).\nFirst read them in the binary log of its master.\n"
                  "If they are wanted: regent channel return %s --policy merge (a row that was changed on both sides "
                  "may stop a channel, or differ).\n"
                  "If not, this saves and undoes them: regent channel return %s --policy discard.\n",
                  name, unsent_n, POSITION_PAIR(binlog, kept), name, name);
}

static void add_steps(const struct work *w, uint64_t unsent_n, bool discards, bool misses, struct text *t)
{
    const char *name = w->cluster->name;
    if (unsent_n == 0) text_addf(t, "%s has no transaction that it had not sent\n", name);
    else text_addf(t, "%s has %" PRIu64 " transactions that it had not sent: they are %s\n", name, unsent_n,
                   discards ? "saved, and undone on its servers" : "merged");
    if (discards)
        text_addf(t, "%s is made read-only first; if they cannot be undone, it stays read-only and out\n", name);
    if (w->cluster->channels_n > 0)
        text_addf(t, "%s fetches what %s\n", name, misses ? "its channels bring" : "it has missed");
    if (misses) text_addf(t, "%s goes without some of what other clusters wrote meanwhile\n", name);
    bool is_open = !discards && !ring_master(w, w->in->cluster)->read_only;
    text_addf(t, "its readers return to it\nit %s writable\n", is_open ? "stays" : "becomes");
}

static uint8_t find_candidate_with(const struct work *w, const char *position)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!choose_was_promoted(w, i) || !work_reads(w, i)) continue;
        if (position_contains(w->cluster->flavour, facts_of(w, i)->binlog, position)) return i;
    }
    return FSM_SERVER_NONE;
}

static enum fsm_code judge_master(const struct work *w, const struct view_facts *master, const char *kept,
                                  struct text *t)
{
    const char *name = w->cluster->name, *server = work_name(w, w->cluster->master);
    const char *obstacle = master->read_only ? restarted_obstacle(w) : NULL;
    if (!position_contains(w->cluster->flavour, master->binlog, kept)) {
        uint8_t ahead = find_candidate_with(w, kept);
        if (ahead != FSM_SERVER_NONE) {
            MARK(ring_return_needs_replica);
            return REFUSE(t, FSM_UNSAFE, "other clusters have transactions of %s that its master %s lacks, and %s has "
                                         "them; regent failover %s", name, server, work_name(w, ahead), name);
        }
        text_addf(t, "other clusters have transactions of %s that its master %s lacks (they have %s, it has %s): "
                     "first read the GTIDs of its replicas. If one has them: regent failover %s. If not, rebuild %s "
                     "from a survivor. ", name, server, POSITION_PAIR(kept, master->binlog), name, name);
        ring_add_only_here(w, t);
        return FSM_UNSAFE;
    }
    if (obstacle == NULL) return FSM_OK;
    return REFUSE(t, FSM_UNSAFE, "its master %s cannot be made writable: %s; regent failover %s",
                  server, obstacle, name);
}

static bool has_any_lost_tail(const struct work *w, struct text *t)
{
    RING_EACH(c, ring_upstream(w->in->state, w->in->cluster)) {
        struct ring_other room;
        const struct work *from = ring_other(w, c, &room);
        /* A cluster that is away may never be back, and no rebuild from it is possible. Its link is judged anyway. */
        if (from == NULL || ring_master(w, c) == NULL) continue;
        if (ring_has_lost_tail(w, from, t)) return true;
    }
    return false;
}

/* R2: such a failover may have chosen its target without this cluster. What that loses shows only when it has ended. */
static const struct fsm_cluster *find_promoting(const struct work *w)
{
    RING_EACH(c, ring_upstream(w->in->state, w->in->cluster)) {
        const struct fsm_plan *p = fsm_plan_running(w->in->state, c);
        if (c == w->in->cluster || p == NULL || p->kind != PLAN_FAILOVER) continue;
        if (p->step != STEP_PROMOTE && p->step != STEP_ESTABLISH && p->step != STEP_OPEN) continue;
        MARK(ring_return_awaits_failover);
        return &w->in->state->clusters[c];
    }
    return NULL;
}

static enum fsm_code judge_discard(const struct work *w, const char *kept, struct text *t)
{
    const struct fsm_state *state = w->in->state;
    ring_set downstream = ring_downstream(state, w->in->cluster);
    ring_set readers = ring_common(ring_readers(state, w->in->cluster), downstream); /* Not those of a catch-up. */
    char executed[FSM_GTID_SIZE];
    const struct fsm_cluster *absent = ring_find_absent_reader(w);
    if (absent != NULL) {
        return REFUSE(t, FSM_UNSAFE, "%s is out of the ring too, and may have those transactions: return it first. "
                                     "Only --policy merge, which keeps them, need not wait for it", absent->name);
    }
    RING_EACH(c, readers) {
        const struct view_facts *master = ring_master(w, c);
        MUST(master != NULL); /* ring_sent() has read it. */
        ring_executed(&state->clusters[c], master, executed);
        if (position_contains(w->cluster->flavour, executed, kept)) continue;
        return REFUSE(t, FSM_UNSAFE, "a discard empties the binary logs of %s, and %s still needs them (it has "
                                     "executed %s of %s): let it catch up first, if need be on a new channel. Only "
                                     "--policy merge need not wait for that",
                      w->cluster->name, state->clusters[c].name, POSITION_PAIR(executed, kept));
    }
    const struct fsm_server *holder = ring_find_holder(w, kept);
    if (holder != NULL) {
        return REFUSE(t, FSM_UNSAFE, "%s of another cluster may have some of those transactions, and would keep them: "
                                     "bring it back, and if it has more than its master, rebuild or remove it first. "
                                     "Only --policy merge need not wait for that", holder->name);
    }
    if (w->cluster->reigns_n == 1) return FSM_OK;
    return REFUSE(t, FSM_UNSAFE, "an earlier epoch of %s has not ended, so nothing can be undone there: see regent "
                                 "status. Only --policy merge, which keeps those transactions, need not wait for that",
                  w->cluster->name);
}

enum fsm_code ring_begin_return(const struct work *w, enum fsm_policy policy, bool anyway, struct fsm_command *command,
                                struct text *t)
{
    const struct plan_input *in = w->in;
    const struct view_facts *master = ring_master(w, in->cluster);
    const char *name = w->cluster->name;
    char kept[FSM_GTID_SIZE], missed[2 * FSM_TEXT_SIZE];
    struct text why = TEXT_ON(missed);
    if (master == NULL) {
        return REFUSE(t, FSM_UNSAFE, "its master %s cannot be read: start it; if it is gone for good, regent failover "
                                     "%s first, which makes the new master writable",
                      work_name(w, w->cluster->master), name);
    }
    const char *problem = ring_sent(w, master->binlog, kept);
    if (problem != NULL) return REFUSE(t, FSM_UNSAFE, "what %s had sent is not known: %s", name, problem);
    enum fsm_code code = judge_master(w, master, kept, t);
    if (code != FSM_OK) return code;
    if (has_any_lost_tail(w, t)) return FSM_UNSAFE; /* It would wait for ever to catch up. */
    const struct fsm_cluster *promoting = anyway ? NULL : find_promoting(w);
    if (promoting != NULL) {
        return REFUSE(t, FSM_UNSAFE, "%s is failing over, and %s can be compared with it only afterwards: see regent "
                                     "status %s", promoting->name, name, promoting->name);
    }
    ring_set readers = ring_downstream(in->state, in->cluster);
    uint64_t unsent_n = !ring_is_empty(readers) ? position_lacks(w->cluster->flavour, kept, master->binlog) : 0;
    if (unsent_n > 0 && policy == POLICY_HOLD) return hold(w, unsent_n, master->binlog, kept, t);
    bool discards = unsent_n > 0 && policy == POLICY_DISCARD;
    code = discards ? judge_discard(w, kept, t) : FSM_OK;
    if (code != FSM_OK) return code;
    bool misses = ring_would_miss(w, &why);
    /* To keep out a cluster that takes writes would only hold these back too. */
    if (misses && !anyway && (master->read_only || discards)) {
        return REFUSE(t, FSM_UNSAFE, "%s. Only if %s does not need those rows: regent channel return %s --anyway",
                      missed, name, name);
    }
    if (command == NULL) return FSM_OK;
    struct fsm_cmd_ring *c = ring_move(w, discards ? ABSENCE_DISCARDING : ABSENCE_CATCHING_UP, command);
    struct text evidence = TEXT_ON(c->evidence);
    ring_find_due(w, c->due);
    add_steps(w, unsent_n, discards, misses, &evidence);
    text_add(t, c->evidence);
    return FSM_OK;
}

/* Ends the wait of a cluster that is catching up. */
static enum fsm_code open_anyway(const struct work *w, struct fsm_command *command, struct text *t)
{
    struct fsm_cmd_ring *c = ring_move(w, ABSENCE_OPENING, command);
    TEXT_FORMAT(c->evidence, "an operator lets %s become writable before it has caught up\n", w->cluster->name);
    text_add(t, c->evidence);
    return FSM_OK;
}

enum fsm_code ring_operator_return(const struct plan_input *in, enum fsm_policy policy, bool anyway,
                                   struct fsm_command *command, struct text *t)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    const char *name = w.cluster->name;
    if (w.cluster->ring.absence == fsm_absence_none) return REFUSE(t, FSM_INVALID, "%s is not out of a ring", name);
    if (w.cluster->ring.absence == ABSENCE_CATCHING_UP && anyway && !traits_of(w.cluster)->has_sql_nodes)
        return open_anyway(&w, command, t);
    if (w.cluster->ring.absence != ABSENCE_LOST) {
        return REFUSE(t, FSM_STALE, "%s is returning already: see regent ring status", name);
    }
    if (traits_of(w.cluster)->has_sql_nodes) return ndb_operator_return(&w, policy, command, t);
    return ring_begin_return(&w, policy, anyway, command, t);
}
