/* SHAPE: with "replicas_from: backup" replicas follow the backup while it works, and the master otherwise. PURE.
 *
 * All other plans point a replica at the master; this one moves it from there. It also brings the servers to the
 * master that a switchover or a rejoin has left elsewhere.
 * Happy path: REVOKE stops the replica's receiver, and waits until the new source has all that the replica received: a
 * source refuses a replica that is ahead of it. REPOINT changes the channel.
 * Failure modes: the plan fails, and a plan FOLLOW starts the receiver again, from the master. A replica with a backlog
 * stays where it is until it has applied that, because CHANGE MASTER discards the relay log. */
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/kind.h"
#include "plan/switchover/switchover.h"

enum { STEP_MS = 4000, RETRY_MS = 10000, CUT_OFF_MS = 20000 };

/* The source of a replica whose two threads run, and that has no backlog; else FSM_SERVER_NONE. */
static uint8_t find_source(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    if (!f->read_only) return FSM_SERVER_NONE; /* An operator may have promoted it. */
    if (f->channels_n != 1 || !ch->gtid) return FSM_SERVER_NONE; /* It would not find its place in another source. */
    if (ch->io == VIEW_IO_NO || !ch->applier) return FSM_SERVER_NONE; /* The move would start it. */
    if (!repair_has_no_lag(f) && !position_contains(w->cluster->flavour, f->executed, ch->received)) {
        return FSM_SERVER_NONE;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (evidence_channel_from(w->cluster, f, i) != NULL) return i;
    }
    return FSM_SERVER_NONE;
}

/* True when it passes nothing on. A lag is no failure, nor is a single manager's trouble to reach it. */
static bool has_backup_failed(const struct work *w)
{
    uint8_t backup = w->cluster->backup;
    if (backup == FSM_SERVER_NONE || w->cluster->servers[backup].state != SERVER_MEMBER) return true;
    if (fsm_server_steps_down(&w->cluster->servers[backup])) return true;
    if (!evidence_reached(w->cluster, w->in->view, backup)) return repair_is_lost(w, backup);
    const struct view_channel *ch = repair_receiver(w, backup);
    return (ch == NULL || !ch->applier) && work_is_read_since(w, backup);
}

/* True when its last move has pointed it at the backup, to which it does not get a connection. */
static bool has_not_arrived(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->backup);
    const struct fsm_plan *last = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->kind == PLAN_SHAPE && p->from == server && (last == NULL || p->token > last->token)) last = p;
    }
    if (last == NULL || last->state != PLAN_STATE_FAILED || last->to != w->cluster->backup) return false;
    return f->token == last->token && ch != NULL && ch->io == VIEW_IO_CONNECTING;
}

/* It has long had nothing from the backup, not even a heartbeat. */
static bool is_cut_off_from_backup(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, server), w->cluster->backup);
    return ch != NULL && ch->idle_ms >= (int64_t)w->cluster->timeout_ms + CUT_OFF_MS;
}

static uint8_t choose_source(const struct work *w, uint8_t server, uint8_t source)
{
    uint8_t master = w->cluster->master, backup = w->cluster->backup;
    if (!w->cluster->replicas_from_backup || server == backup || has_backup_failed(w)) return master;
    if (fsm_set_has(choose_ackers(w->cluster), server) || attach_has_claim(w, server, backup)) return master;
    if (source == backup) return is_cut_off_from_backup(w, server) || has_not_arrived(w, server) ? master : backup;
    bool is_sound = repair_is_current(w, backup) && !choose_is_errant(w, facts_of(w, backup)->binlog);
    return is_sound && facts_of(w, backup)->log_replica_updates ? backup : master;
}

/* It has rejoined through a replica for a failover that did not come. */
static bool is_where_it_rejoined(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = NULL;
    FOR_EACH_PLAN(w, p) {
        bool is_its = p->from == server && (p->kind == PLAN_REJOIN || p->kind == PLAN_SHAPE || p->kind == PLAN_FOLLOW);
        bool has_pointed_it = p->state == PLAN_STATE_FINISHED && (is_its || fsm_plan_is_promotion(p));
        if (has_pointed_it && (last == NULL || p->token > last->token)) last = p;
    }
    if (last == NULL || last->kind != PLAN_REJOIN || last->to == FSM_SERVER_NONE) return false;
    return evidence_channel_from(w->cluster, facts_of(w, server), last->to) != NULL;
}

/* Without that declaration only Regent's own work is undone, not a chain that an operator has built. */
static bool is_managed(const struct work *w, uint8_t server)
{
    if (server == w->cluster->master || !work_may_touch(w, server)) return false;
    if (w->cluster->replicas_from_backup || switchover_has_left(w, server)) return true;
    if (evidence_channel_from(w->cluster, facts_of(w, server), w->cluster->master) != NULL) return false;
    if (is_where_it_rejoined(w, server)) return true;
    const struct fsm_plan *last = fsm_plan_find(w->in->state, facts_of(w, server)->token);
    return last != NULL && last->kind == PLAN_SHAPE && last->to != w->cluster->master;
}

static bool begin(struct work *w)
{
    if (w->in->state->version < 2 || !follow_has_master(w)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_managed(w, i) || !fsm_set_has(choose_reached(w) & ~choose_given_up(w), i)) continue;
        bool is_left = switchover_has_left(w, i);
        uint8_t source = find_source(w, i), wanted = is_left ? w->cluster->master : choose_source(w, i, source);
        if (source == FSM_SERVER_NONE && !(is_left && facts_of(w, i)->channels_n == 0)) continue;
        if ((source == wanted && !is_left) || choose_is_errant(w, facts_of(w, i)->binlog)) continue;
        work_look_again(w);
        /* After a failed move to the backup only the next such move waits: until then it would receive nothing. */
        bool goes_back = has_not_arrived(w, i);
        if (!work_is_read_since(w, i) || (!goes_back && repair_pauses(w, PLAN_SHAPE, i, RETRY_MS, true))) continue;
        if (goes_back) MARK(shape_leaves_unreachable_backup);
        if (wanted == w->cluster->master) MARK(shape_to_master);
        (void)work_begin(w, PLAN_SHAPE, i, wanted, "other-source");
        WORK_WHY(w, "%s is to follow %s instead of %s", work_name(w, i), work_name(w, wanted), work_name(w, source));
        return true;
    }
    return false;
}

static bool has_source_all(const struct work *w)
{
    const char *received = work_reading(w, w->plan->from, VERB_REVOKE)->received;
    return repair_can_serve(w, w->plan->to, received);
}

static void step(struct work *w)
{
    uint8_t server = w->plan->from, source = w->plan->to;
    enum verb_kind verb = w->plan->step == STEP_REVOKE ? VERB_REVOKE : VERB_FOLLOW;
    if (verb == VERB_REVOKE && facts_of(w, server)->channels_n == 0) verb = VERB_EVICT; /* It was the master. */
    bool is_done = work_is_done(w, server, verb);
    WORK_WHY(w, "%s is to follow %s", work_name(w, server), work_name(w, source));
    if (is_done && (verb == VERB_FOLLOW || has_source_all(w))) {
        (void)work_advance(w, verb == VERB_FOLLOW ? STEP_DONE : STEP_REPOINT);
        return;
    }
    if (repair_yields(w)) return;
    if (work_step_ms(w) >= STEP_MS) {
        WORK_FAIL(w, does_not_follow, work_name(w, server), work_name(w, source),
                  is_done ? "it is ahead of that server" : repair_error(w, server, verb));
    } else if (repair_may_act(w)) {
        struct verb *v = work_ask(w, server, verb);
        if (verb == VERB_FOLLOW) work_source(w, v, source);
    }
}

const struct plan_kind plan_kind_shape = {.begin = begin, .step = step, .servers = plan_kind_from};
